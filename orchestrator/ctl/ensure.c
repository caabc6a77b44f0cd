/* The state is read linearizably, so a command sees what an earlier one did on another controller.
 * In any doubt the command runs, and reports its own errors. */
#include "orchestrator/ctl/ensure.h"

#include "orchestrator/base/zone.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/ctl/setup/tie_breaker.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/cluster_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MINUTE_MS = 60000 };

/* `name` is the operand that follows the subcommand or verb. */
typedef bool holds_fn(const struct ctl *ctl, const json_t *state, const char *name);

static const json_t *find_named(const json_t *state, const char *list, const char *name)
{
    return json_find(json_object_get(state, list), "name", name);
}

static bool has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(json_text(object, key), text) == 0;
}

/* ---------------------------------------------------------------- services and nodes */

static bool is_on_target(const struct ctl *ctl, const json_t *status, const char *name)
{
    const json_t *service = find_named(status, "services", name);
    return has_text(service, "phase", "steady") && has_text(service, "active", ctl->to);
}

static bool is_at_home(const struct ctl *ctl, const json_t *status, const char *name)
{
    const json_t *service = find_named(status, "services", name);
    (void)ctl;
    return has_text(service, "phase", "steady") && json_flag(find_best_member(service), "active");
}

static bool has_maintenance(const struct ctl *ctl, const json_t *status, const char *name)
{
    bool exists = false;
    FOR_EACH_JSON (node, json_object_get(status, "nodes")) {
        if (!has_text(node, ctl->is_site ? "site" : "name", name))
            continue;
        if (json_flag(node, "maintenance") == ctl->is_off)
            return false;
        exists = true;
    }
    return exists;
}

static bool is_drained(const struct ctl *ctl, const json_t *status, const char *name)
{
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        if (ctl->is_off && ctl->is_site && has_text(service, "returns_to", name))
            return false;
        FOR_EACH_JSON (member, json_object_get(service, "members"))
            if (!ctl->is_off && json_flag(member, "active") &&
                has_text(member, ctl->is_site ? "site" : "node", name))
                return false;
    }
    return has_maintenance(ctl, status, name);
}

/* ---------------------------------------------------------------- silences */

/* A downtime that begins now is met by one of that length that has begun earlier. */
static bool has_period(const struct ctl *ctl, const json_t *downtime)
{
    int64_t from_ms = out_moment_ms(json_object_get(downtime, "from")), wanted_ms;
    char zone[ZONE_NAME_SIZE];
    if (ctl->roll.hours.count > 0)
        return ctl->roll.hours.count == 1 && find_local_zone(zone, sizeof(zone)) &&
               has_text(downtime, "zone", zone);
    if (out_moment_ms(json_object_get(downtime, "until")) - from_ms != ctl->span_ms)
        return false;
    if (ctl->at != NULL)
        return read_begin(ctl->at, &wanted_ms) && llabs(from_ms - wanted_ms) < MINUTE_MS;
    return from_ms == out_moment_ms(json_object_get(downtime, "since")) || from_ms <= now_wall_ms();
}

static bool has_silence(const struct ctl *ctl, const json_t *status, const char *name)
{
    bool is_downtime = strcmp(ctl->subcommand, "downtime") == 0;
    char normal[HOURS_TEXT_SIZE];
    const char *hours =
        ctl->roll.hours.count > 0 ? hours_normalize(ctl->roll.hours.items[0], normal) : "";
    FOR_EACH_JSON (silence, json_object_get(status, "silences")) {
        if (has_text(silence, "object", name) && has_text(silence, "hours", hours) &&
            has_text(silence, "kind", "downtime") == is_downtime &&
            (ctl->is_off || !is_downtime || has_period(ctl, silence)))
            return !ctl->is_off;
    }
    return ctl->is_off;
}

/* ---------------------------------------------------------------- the cluster */

static bool is_given_address(const struct ctl *ctl, const char *address)
{
    char given[CLUSTER_ADDRESS_SIZE];
    return ctl->operand_count == 3 && cluster_address(given, ctl->operands[2]) &&
           strcmp(given, address) == 0;
}

static bool is_founded(const struct ctl *ctl, const json_t *none, const char *name)
{
    struct cluster_files files;
    struct errbuf e;
    (void)none;
    if (cluster_files_open(cluster_dir(ctl), &files, &e) != ERR_OK)
        return false;
    bool is_same = strcmp(files.self.name, name) == 0 && is_given_address(ctl, files.self.address);
    cluster_files_close(&files);
    return is_same;
}

static bool is_added(const struct ctl *ctl, const json_t *cluster, const char *name)
{
    const json_t *member = find_named(cluster, "members", name);
    if (strcmp(ctl->kind, "observer") == 0)
        return find_named(cluster, "observers", name) != NULL;
    return has_text(member, "wanted", ctl->kind) &&
           is_given_address(ctl, json_text(member, "address"));
}

static bool is_removed(const struct ctl *ctl, const json_t *cluster, const char *name)
{
    (void)ctl;
    return find_named(cluster, "members", name) == NULL &&
           find_named(cluster, "observers", name) == NULL;
}

static bool is_promoted(const struct ctl *ctl, const json_t *cluster, const char *name)
{
    (void)ctl;
    return has_text(find_named(cluster, "members", name), "wanted", "voter");
}

static bool is_leader(const struct ctl *ctl, const json_t *cluster, const char *name)
{
    (void)ctl;
    return has_text(cluster, "leader", name);
}

static bool has_engine(const struct ctl *ctl, const json_t *cluster, const char *name)
{
    (void)ctl;
    return has_text(json_object_get(cluster, "log"), "engine", name);
}

/* A strict gateway always counts, so that an unchanged playbook never weakens an upgraded pair. */
bool ensure_has_tie_breaker(const struct ctl *ctl, const json_t *cluster, const char *wanted)
{
    const json_t *has = cluster_find_tie_breaker(cluster);
    char bare[ADDRESS_SIZE], one[ADDRESS_SIZE], other[ADDRESS_SIZE];
    if (ctl->setup.is_strict && json_is_false(json_object_get(has, "strict")))
        return false;
    if (has_text(has, "gateway", ""))
        return has != NULL && strcmp(wanted, json_flag(has, "fence") ? "fence" : "none") == 0;
    return conf_format_address(tie_breaker_drop_zone(wanted, bare), one) &&
           conf_format_address(json_text(has, "gateway"), other) && strcmp(one, other) == 0;
}

/* ---------------------------------------------------------------- the option */

static const struct goal {
    const char *subcommand, *verb; /* The state of a verb is that of the cluster. */
    holds_fn *holds;               /* NULL: The command calls ensure_report. */
} goals[] = {
    {"switchover", NULL, is_on_target},
    {"failover", NULL, is_on_target},
    {"failback", NULL, is_at_home},
    {"maintenance", NULL, has_maintenance},
    {"drain", NULL, is_drained},
    {"ack", NULL, has_silence},
    {"downtime", NULL, has_silence},
    {"setup", NULL, NULL},
    {"node", NULL, NULL},
    {"cluster", "init", is_founded},
    {"cluster", "add", is_added},
    {"cluster", "remove", is_removed},
    {"cluster", "promote", is_promoted},
    {"cluster", "transfer", is_leader},
    {"cluster", "engine", has_engine},
    {"cluster", "tie-breaker", ensure_has_tie_breaker},
};

static const struct goal *find_goal(const struct ctl *ctl)
{
    for (const struct goal *goal = goals; goal < goals + sizeof(goals) / sizeof(goals[0]); goal++)
        if (strcmp(goal->subcommand, ctl->subcommand) == 0 &&
            (goal->verb == NULL || strcmp(goal->verb, ctl->operands[0]) == 0))
            return goal;
    return NULL;
}

static const char *find_misuse(const struct ctl *ctl, const struct goal *goal)
{
    if (ctl->operand_count <= (goal->verb != NULL))
        return "needs the name of an object";
    if (goal->holds == is_on_target && ctl->to == NULL)
        return "needs --to NODE";
    if (goal->holds == is_added && ctl->out == NULL)
        return "needs --out FILE for the bundle";
    return NULL;
}

static int read_state(const struct ctl *ctl, const struct goal *goal, json_t **state)
{
    struct ctl reading = *ctl;
    reading.is_consistent = true;
    reading.patience_ms = ELECTION_MS;
    *state = NULL;
    if (goal->holds == is_founded)
        return CTL_OK;
    if (ctl->is_site)
        return ctl_get(&reading, "/api/v1/status", state);
    return goal->verb != NULL ? ctl_get(&reading, "/api/v1/cluster", state)
                              : ctl_get_about(&reading, ctl->operands[0], state);
}

/* Keeps the operands whose state does not hold, and returns false if there is none. */
static bool keep_pending(struct ctl *ctl, const struct goal *goal, const json_t *state)
{
    int count = 0;
    if (goal->verb != NULL)
        return !goal->holds(ctl, state, ctl->operands[1]);
    for (int i = 0; i < ctl->operand_count; i++)
        if (!goal->holds(ctl, state, ctl->operands[i]))
            ctl->operands[count++] = ctl->operands[i];
    ctl->operand_count = count;
    return count > 0;
}

void ensure_report(const struct ctl *ctl, bool has_changed)
{
    const char *word = has_changed ? "changed" : "unchanged";
    json_t *json = json_pack("{s:s, s:b}", "message", word, "changed", has_changed);
    if (ctl->ensures && ctl->is_json)
        out_json(json);
    else if (ctl->ensures)
        puts(word);
    json_decref(json);
}

int ensure_run(const struct ctl *ctl, int (*run)(const struct ctl *ctl))
{
    const struct goal *goal = find_goal(ctl);
    struct ctl pending = *ctl;
    json_t *state;
    if (goal == NULL) {
        out_error("--ensure is not for this verb; see AUTOMATION in ephorctl(8)");
        return CTL_USAGE;
    }
    if (goal->holds == NULL)
        return run(ctl);
    const char *misuse = find_misuse(ctl, goal);
    if (misuse != NULL) {
        out_error("--ensure %s", misuse);
        return CTL_USAGE;
    }
    int code = read_state(ctl, goal, &state);
    bool changes = code == CTL_OK && keep_pending(&pending, goal, state);
    json_decref(state);
    /* For all other commands, ctl_post prints the document. */
    pending.is_quiet = ctl->is_json && (goal->holds == is_founded || goal->holds == is_added);
    if (changes)
        code = run(&pending);
    if (code == CTL_OK && (!changes || !ctl->is_json || pending.is_quiet))
        ensure_report(ctl, changes);
    return code;
}
