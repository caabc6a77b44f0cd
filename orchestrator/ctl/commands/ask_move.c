/* ephorctl switchover, switchover, failback, drain: services that go elsewhere because somebody
 * wants it. Each shows what will happen, from the rules themselves, asks, and most stay until it is
 * over.
 */
#include "orchestrator/base/text.h"
#include "orchestrator/core/words.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/output/columns.h"
#include "orchestrator/sys/now.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { WAIT_MAX_MS = 180000, LOOK_US = 50000, WORD_SIZE = 128 };

struct move {
    const char *service, *to; /* to NULL: the daemon chooses */
    char before[64];          /* where it is active now */
    bool is_stopped;          /* the operator declares that it was stopped there */
};

enum move_kind { MOVE_FAILOVER, MOVE_SWITCHOVER, MOVE_FAILBACK };

/* ---------------------------------------------------------------- of one service */

/* The declaration has a question of its own: a wrong answer can corrupt data. */
static bool ask_is_stopped(const struct ctl *ctl, const json_t *service, const struct move *move)
{
    char question[3 * WORD_SIZE];
    if (!move->is_stopped)
        return true;
    if (!ctl->is_json && json_text(service, "unconfirmed_stop")[0] != '\0')
        printf("Ephor cannot confirm the stop on %s, and will skip it. If %s still runs there, it "
               "will be active on two nodes.\n",
               move->before, move->service);
    text_format(question, sizeof(question), "Have you made sure that %s is stopped on %s?",
                move->service,
                json_number(service, "rule") == RULE_PROBE_FIRST || move->before[0] == '\0'
                    ? "all other nodes"
                    : move->before);
    return ask_yes(ctl, question);
}

/* What will happen, and whether it is wanted. */
static int ask(const struct ctl *ctl, const json_t *service, const struct move *move)
{
    char word[WORD_SIZE], encoded[3 * WORD_SIZE], query[4 * WORD_SIZE];
    if (!ctl->is_json) {
        printf("%s is ", move->service);
        out_state(ctl, service_state(service));
        printf(" and %s%s. What will happen:\n",
               move->before[0] != '\0' ? "active on " : "has no active member", move->before);
        text_format(word, sizeof(word), "%s%s%s", move->service, move->to == NULL ? "" : "@",
                    move->to == NULL ? "" : move->to);
        text_format(query, sizeof(query), "failover=%s&stopped=%d",
                    ctl_encode(encoded, sizeof(encoded), word), move->is_stopped);
        int code = print_forecast(ctl, query);
        if (code != CTL_OK && !(code == CTL_REFUSED && ctl->says_yes))
            return code; /* nobody is asked for what would be refused */
    }
    return ask_is_stopped(ctl, service, move) && ask_yes(ctl, "Move it?") ? CTL_OK : CTL_FAILED;
}

/* The figures, instead of a forecast that would only repeat the refusal. */
static int ask_for_loss(const struct ctl *ctl, const json_t *service, const struct move *move)
{
    FOR_EACH_JSON (member, json_object_get(service, "members")) {
        if (ctl->is_json || json_flag(member, "active"))
            continue;
        const char *reason = json_text(member, "unready_reason");
        out_line("%s on %s: %s", move->service, json_text(member, "node"),
                 reason[0] != '\0' ? reason : "it is not known to be behind the primary");
    }
    return ask_is_stopped(ctl, service, move) &&
                   ask_yes(ctl, "Move it, and lose the writes that the new primary lacks?")
               ? CTL_OK
               : CTL_FAILED;
}

static bool may_move_back(const json_t *service)
{
    FOR_EACH_JSON (member, json_object_get(service, "members"))
        if (json_flag(member, "may_return"))
            return true;
    return false;
}

/* Returns what the move still waits for, or NULL if it has ended. */
static const char *find_stage(const json_t *service)
{
    const char *phase = json_text(service, "phase");
    if (service == NULL || strcmp(phase, "stopped") == 0)
        return NULL;
    bool is_over = strcmp(phase, "steady") == 0 || strcmp(phase, "placing") == 0;
    if (is_over && strcmp(json_text(service, "group"), "moving") == 0)
        return "moving the rest of its group";
    if (is_over && strcmp(json_text(service, "group"), "incomplete") == 0)
        return NULL;
    if (is_over && json_flag(service, "dependants_busy"))
        return "starting its dependants";
    return strcmp(phase, "steady") != 0 || may_move_back(service) ? phase : NULL;
}

/* By rule 47, the chosen member may be the active one. */
static int report_end(const struct ctl *ctl, const struct move *move, const json_t *service,
                      int64_t duration_ms)
{
    const char *active = json_text(service, "active");
    bool is_there = move->to != NULL ? strcmp(active, move->to) == 0
                                     : active[0] != '\0' && strcmp(active, move->before) != 0;
    bool is_whole = strcmp(json_text(service, "group"), "incomplete") != 0;
    if (!ctl->is_json)
        printf("%s is active on %s%s, after %.1f s\n", move->service,
               active[0] != '\0' ? active : "no node",
               is_whole || active[0] == '\0' ? "" : " without the rest of its group",
               (double)duration_ms / 1000);
    if (!(is_there && is_whole) && !ctl->is_json)
        puts("The move has failed; 'ephorctl journal' shows why.");
    return is_there && is_whole ? CTL_OK : CTL_FAILED;
}

static int wait_for_end(const struct ctl *ctl, const struct move *move, json_t *were_on)
{
    int64_t start_ms = now_mono_ms();
    char last[32] = "";
    while (now_mono_ms() - start_ms < WAIT_MAX_MS) {
        json_t *status;
        int code = ctl_get_about(ctl, move->service, &status);
        if (code != CTL_OK)
            return code;
        const json_t *service =
            json_find(json_object_get(status, "services"), "name", move->service);
        const char *stage = find_stage(service);
        print_switched_off(ctl, status, were_on);
        if (stage == NULL) {
            code = report_end(ctl, move, service, now_mono_ms() - start_ms);
            json_decref(status);
            return code;
        }
        if (!ctl->is_json && strcmp(stage, last) != 0)
            printf("%s\n", stage);
        text_copy(last, sizeof(last), stage);
        json_decref(status);
        fflush(stdout);
        usleep(LOOK_US);
    }
    out_error("the move of %s has not ended after %d s; see 'ephorctl why %s'", move->service,
              WAIT_MAX_MS / 1000, move->service);
    return CTL_FAILED;
}

/* An earlier ephord lacks the field "unconfirmed_stop", and rejects the field "stopped". */
static json_t *make_move(const json_t *service, const char *to, const char *reason, bool is_stopped)
{
    json_t *body = json_pack("{s:s}", "service", json_text(service, "name"));
    if (to != NULL)
        json_object_set_new(body, "node", json_string(to));
    if (reason != NULL)
        json_object_set_new(body, "reason", json_string(reason));
    if (json_object_get(service, "unconfirmed_stop") != NULL)
        json_object_set_new(body, "stopped", json_boolean(is_stopped));
    return body;
}

json_t *make_planned_move(const json_t *status, const char *name, const char *to,
                          const char *reason)
{
    const json_t *service = json_find(json_object_get(status, "services"), "name", name);
    const char *active = json_text(service, "active");
    const json_t *node = json_find(json_object_get(status, "nodes"), "name", active);
    bool may_be_skipped = json_number(service, "rule") == RULE_STOP_FAILED ||
                          json_is_false(json_object_get(node, "reachable"));
    if (json_object_get(service, "unconfirmed_stop") != NULL || !may_be_skipped)
        return make_move(service, to, reason, false);
    out_error("%s may still run on %s, and this version of ephord would skip the stop: stop it "
              "there, then run 'ephorctl switchover %s --stopped'",
              name, active, name);
    return NULL;
}

const json_t *find_best_member(const json_t *service)
{
    const json_t *best = NULL;
    FOR_EACH_JSON (member, json_object_get(service, "members")) {
        bool can = json_flag(member, "fit") || json_flag(member, "active");
        if (can &&
            (best == NULL || json_number(member, "priority") > json_number(best, "priority")))
            best = member;
    }
    return best;
}

/* Returns the node of the best member, or prints an error if that member is active already. */
static const char *home_of(const json_t *service)
{
    const json_t *best = find_best_member(service);
    if (best != NULL && !json_flag(best, "active"))
        return json_text(best, "node");
    out_error("%s is already on its preferred member: no fit member has a higher priority",
              json_text(service, "name"));
    return NULL;
}

static int request_move(const struct ctl *ctl, const json_t *status, const json_t *service,
                        struct move *move, enum move_kind kind)
{
    move->is_stopped = ctl->is_stopped ||
                       (kind == MOVE_FAILOVER && json_text(service, "unconfirmed_stop")[0] != '\0');
    json_t *body = kind == MOVE_FAILOVER || move->is_stopped
                       ? make_move(service, move->to, ctl->reason, move->is_stopped)
                       : make_planned_move(status, move->service, move->to, ctl->reason);
    if (body == NULL)
        return CTL_REFUSED;
    if (ctl->accepts_loss)
        json_object_set_new(body, "accept_loss", json_true());
    int code = ctl->accepts_loss ? ask_for_loss(ctl, service, move) : ask(ctl, service, move);
    if (code == CTL_OK)
        code = ctl_post(ctl, route_path(HANDLER_FAILOVER), json_incref(body), NULL);
    json_decref(body);
    return code;
}

static int move_service(const struct ctl *ctl, enum move_kind kind)
{
    struct move move = {.service = ctl->operands[0], .to = ctl->to};
    json_t *status;
    int code = ctl_get_about(ctl, move.service, &status);
    if (code != CTL_OK)
        return code;
    const json_t *service = json_find(json_object_get(status, "services"), "name", move.service);
    text_copy(move.before, sizeof(move.before), json_text(service, "active"));
    if (service == NULL) {
        out_error("there is no service '%s'", move.service);
        code = CTL_FAILED;
    } else if (kind == MOVE_FAILBACK) {
        move.to = home_of(service);
        code = move.to == NULL ? CTL_FAILED : CTL_OK;
    }
    if (code == CTL_OK)
        code = request_move(ctl, status, service, &move, kind);
    json_t *were_on = json_object();
    print_switched_off(ctl, status, were_on);
    if (code == CTL_OK && (kind != MOVE_FAILOVER || ctl->waits))
        code = wait_for_end(ctl, &move, were_on);
    json_decref(were_on);
    json_decref(status);
    return code;
}

int ask_failover(const struct ctl *ctl)
{
    return move_service(ctl, MOVE_FAILOVER);
}

int ask_switchover(const struct ctl *ctl)
{
    return move_service(ctl, MOVE_SWITCHOVER);
}

int ask_failback(const struct ctl *ctl)
{
    return move_service(ctl, MOVE_FAILBACK);
}

/* ---------------------------------------------------------------- of a whole node */

static bool is_active_on(const json_t *service, const char *node)
{
    const json_t *member = json_find(json_object_get(service, "members"), "node", node);
    return member != NULL && json_flag(member, "active");
}

/* What is active nowhere may stay so; it is not on its way. */
static bool is_moving(const json_t *service)
{
    const char *phase = json_text(service, "phase");
    return (strcmp(phase, "steady") != 0 && strcmp(phase, "placing") != 0 &&
            strcmp(phase, "stopped") != 0) ||
           may_move_back(service);
}

/* How many services are active there, or on their way; those that cannot leave are told. */
static size_t count_left(const struct ctl *ctl, const json_t *status, bool tells, size_t *moving)
{
    size_t left = 0;
    *moving = 0;
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        bool is_here = is_active_on(service, ctl->operands[0]);
        *moving += is_moving(service);
        left += is_here;
        if (is_here && tells)
            out_line("%s stays: %s", json_text(service, "name"), json_text(service, "reason"));
    }
    return left;
}

/* `leaving` collects the services that ran during the drain. Returns how many of them run nowhere.
 */
static size_t count_down(const json_t *status, json_t *leaving, bool tells)
{
    size_t down = 0;
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const char *name = json_text(service, "name");
        bool is_active = false;
        FOR_EACH_JSON (member, json_object_get(service, "members"))
            is_active |= json_flag(member, "active");
        if (is_active || is_moving(service))
            json_object_set_new(leaving, name, json_true());
        if (is_active || json_object_get(leaving, name) == NULL ||
            strcmp(json_text(service, "state"), "critical") != 0)
            continue;
        down++;
        if (tells)
            out_line("%s is down: %s", name, json_text(service, "reason"));
    }
    return down;
}

/* The rejoin starts a demoted server, also if a person has just stopped its unit. */
static bool is_rejoining(const json_t *status, const char *node)
{
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const json_t *member = json_find(json_object_get(service, "members"), "node", node);
        if (member != NULL && strcmp(json_text(member, "step"), "rejoining") == 0)
            return true;
    }
    return false;
}

static int wait_for_drain(const struct ctl *ctl, json_t *leaving, json_t *were_on)
{
    int64_t start_ms = now_mono_ms(), still_ms = start_ms;
    bool is_stalled = false, rejoins = false;
    while (now_mono_ms() - start_ms < WAIT_MAX_MS) {
        json_t *status;
        size_t moving;
        int code = ctl_get_about(ctl, ctl->operands[0], &status);
        if (code != CTL_OK)
            return code;
        size_t down = count_down(status, leaving, false);
        size_t left = count_left(ctl, status, false, &moving) + down;
        /* A start that keeps failing is tried again for ever, which is no progress. */
        is_stalled |= down > 0 && moving == 0;
        if (moving > 0 && !is_stalled)
            still_ms = now_mono_ms();
        rejoins = left == 0 && is_rejoining(status, ctl->operands[0]);
        /* After a failed stop, dependants start again only when new results have come. */
        bool is_over = moving == 0 && !rejoins &&
                       (left == 0 || now_mono_ms() - still_ms > (down > 0 ? 12000 : 2000));
        print_switched_off(ctl, status, were_on);
        if (is_over && !ctl->is_json) {
            count_left(ctl, status, true, &moving);
            count_down(status, leaving, true);
        }
        json_decref(status);
        if (is_over && left == 0 && !ctl->is_json)
            printf("no service is active on %s, after %.1f s\n", ctl->operands[0],
                   (double)(now_mono_ms() - start_ms) / 1000);
        if (is_over)
            return left == 0 ? CTL_OK : CTL_FAILED;
        usleep(LOOK_US);
    }
    out_error("%s on %s after %d s",
              rejoins ? "a database is still rejoining" : "services are still active",
              ctl->operands[0], WAIT_MAX_MS / 1000);
    return CTL_FAILED;
}

int ask_drain(const struct ctl *ctl)
{
    if (ctl->is_site)
        return drain_site(ctl);
    if (rejects_site(ctl))
        return CTL_USAGE;
    int code = ctl->is_off ? CTL_OK : ask_to_empty(ctl);
    if (code == CTL_OK)
        code = set_maintenance(ctl);
    if (code != CTL_OK || ctl->is_off)
        return code;
    json_t *leaving = json_object(), *were_on = json_object();
    code = wait_for_drain(ctl, leaving, were_on);
    json_decref(leaving);
    json_decref(were_on);
    return code;
}
