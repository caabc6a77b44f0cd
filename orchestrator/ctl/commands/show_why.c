/* ephorctl why: the rules as they were looked at for a service; what is known about a node, an
 * address, a check or a controller; what is wrong with it, who sees that, and what to do. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/words.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/output/columns.h"
#include "orchestrator/ctl/output/terminal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIAGNOSIS_TITLE "Diagnosis: "

/* Prints what is wrong, who sees that, and what to do. `part` names the thing, or is "". Returns
 * the diagnosis, or NULL if there is none. */
static const json_t *print_diagnosis_of(const json_t *thing, const char *part, const char *indent)
{
    const json_t *diagnosis = json_object_get(thing, "diagnosis");
    if (!json_is_object(diagnosis))
        return NULL;
    const char *evidence = json_text(diagnosis, "evidence");
    out_line("%s" DIAGNOSIS_TITLE "%s (%s)", indent,
             diagnosis_label_of(json_text(diagnosis, "kind")), json_text(diagnosis, "help"));
    if (evidence[0] != '\0' || part[0] != '\0')
        out_line("%s  %s%s%s", indent, part, part[0] != '\0' && evidence[0] != '\0' ? ": " : "",
                 evidence);
    if (json_text(diagnosis, "next")[0] != '\0')
        out_line("%s  Next: %s", indent, json_text(diagnosis, "next"));
    return diagnosis;
}

static const json_t *print_diagnosis(const json_t *thing, const char *indent)
{
    return print_diagnosis_of(thing, "", indent);
}

static bool is_critical(const json_t *thing)
{
    return strcmp(json_text(thing, "state"), "critical") == 0;
}

/* An object without a diagnosis of its own begins with that of its worst part. */
static bool is_worse(const json_t *part, const json_t *worst)
{
    return json_is_object(json_object_get(part, "diagnosis")) &&
           (worst == NULL || (is_critical(part) && !is_critical(worst)));
}

static void print_census(const json_t *check, const char *before)
{
    const json_t *census = json_object_get(check, "census");
    if (!json_is_object(census))
        return;
    out_line("%s%s", before, json_text(census, "text"));
}

/* A heading precedes the first row, so that an empty list has none. */
static void print_heading_once(const char **heading)
{
    if (*heading != NULL)
        printf("\n%s\n", *heading);
    *heading = NULL;
}

static void print_checks(const struct ctl *ctl, const json_t *status, const char *prefix,
                         const char *heading)
{
    FOR_EACH_JSON (check, json_object_get(status, "checks")) {
        if (!text_starts_with(json_text(check, "id"), prefix))
            continue;
        print_heading_once(&heading);
        printf("   %s ", json_text(check, "id"));
        out_state(ctl, json_text(check, "state"));
        out_line(": %s", json_text(check, "output"));
        print_census(check, "      observers: ");
    }
}

/* ---------------------------------------------------------------- a service */

/* Does it serve, or could it, and what is to be said of that. */
static void print_part(const json_t *member)
{
    bool is_active = json_flag(member, "active"), is_fit = json_flag(member, "fit");
    const char *note = json_text(member, !is_fit && !is_active ? "unfit_reason" : "text");
    const char *unready = json_text(member, "unready_reason");
    const char *membership = json_text(member, "membership");
    out_line("%s%s%s%s%s",
             membership[0] != '\0' ? membership
             : is_active           ? "active"
             : is_fit              ? "fit to take over"
                                   : "not fit",
             note[0] != '\0' ? ": " : "", note, unready[0] != '\0' ? "; not ready: " : "", unready);
    if (json_text(member, "warning")[0] != '\0')
        out_line("      warning: %s", json_text(member, "warning"));
}

static const json_t *print_service_diagnosis(const json_t *service)
{
    const json_t *own = print_diagnosis(service, ""), *worst = NULL;
    if (own != NULL)
        return own;
    FOR_EACH_JSON (member, json_object_get(service, "members"))
        if (is_worse(member, worst))
            worst = member;
    return print_diagnosis_of(worst, json_text(worst, "node"), "");
}

static void print_decision(const json_t *status, const json_t *rules, bool is_brief)
{
    bool has_leader = json_text(json_object_get(status, "cluster"), "leader")[0] != '\0';
    printf("How Ephor %s%s:\n", has_leader ? "decides" : "decided while there was a leader",
           is_brief     ? " (-o wide shows all rules)"
           : has_leader ? ", rule by rule (-> decides)"
                        : ", rule by rule");
    FOR_EACH_JSON (rule, rules)
        if (!is_brief || json_flag(rule, "decides"))
            print_rule(rule);
    FOR_EACH_JSON (rule, rules)
        if (json_flag(rule, "decides") && json_number(rule, "rule") == RULE_PAUSED)
            print_pauses(json_object_get(status, "cluster"), false);
}

static void print_members(const struct ctl *ctl, const json_t *service, const json_t *printed)
{
    FOR_EACH_JSON (member, json_object_get(service, "members")) {
        printf("   %-12s ", json_text(member, "node"));
        out_state(ctl, member_state(member));
        printf(", priority %lld, ", json_number(member, "priority"));
        print_part(member);
        if (!json_equal(json_object_get(member, "diagnosis"), printed))
            print_diagnosis(member, "      "); /* else it stands above */
    }
}

/* Who was granted each, and what is seen of it. */
static void print_vips(const struct ctl *ctl, const json_t *status, const json_t *service)
{
    char prefix[160];
    if (json_array_size(json_object_get(service, "vips")) > 0)
        puts("\nAddresses:");
    FOR_EACH_JSON (vip, json_object_get(service, "vips")) {
        const char *holder = json_text(vip, "holder");
        printf("   %-12s %s, %s%s%s\n", json_text(vip, "name"), json_text(vip, "address"),
               json_text(vip, "phase"), holder[0] != '\0' ? " by " : "", holder);
        text_format(prefix, sizeof(prefix), "vip/%s/", json_text(vip, "name"));
        print_checks(ctl, status, prefix, NULL);
    }
}

static int why_service(const struct ctl *ctl, const json_t *status, const char *name)
{
    char path[256], encoded[160], age[32];
    json_t *why;
    text_format(path, sizeof(path), "/api/v1/why?service=%s",
                ctl_encode(encoded, sizeof(encoded), name));
    int code = ctl_get(ctl, path, &why);
    if (code != CTL_OK)
        return code;
    if (ctl->is_json) {
        out_json(why);
        json_decref(why);
        return CTL_OK;
    }
    const json_t *service = json_array_get(json_object_get(why, "services"), 0);
    const char *active = json_text(service, "active");
    printf("%s: ", name);
    out_state(ctl, service_state(service));
    printf(" for %s, %s%s, %s\n\n", out_age(json_object_get(service, "since"), age),
           active[0] != '\0' ? "active on " : "no active member", active,
           json_text(service, "phase"));
    const json_t *diagnosis = print_service_diagnosis(service);
    if (diagnosis != NULL)
        putchar('\n');
    print_decision(status, json_object_get(why, "rules"), out_is_brief(ctl));
    puts("\nMembers:");
    print_members(ctl, service, diagnosis);
    print_vips(ctl, status, service);
    json_decref(why);
    return CTL_OK;
}

/* ---------------------------------------------------------------- a check, a controller */

static void print_placement(const json_t *placement)
{
    size_t i;
    const json_t *name;
    if (placement == NULL)
        return;
    printf("\nRuns on");
    json_array_foreach(json_object_get(placement, "runs_on"), i, name)
    {
        printf(i == 0 ? " " : ", ");
        out_text(json_is_string(name) ? json_string_value(name) : "");
    }
    out_line(": %s.", json_text(placement, "reason"));
}

static void why_check(const struct ctl *ctl, const json_t *check)
{
    out_text(json_text(check, "id"));
    printf(": ");
    out_state(ctl, json_text(check, "state"));
    out_line(": %s", json_text(check, "output"));
    print_diagnosis(check, "");
    print_placement(json_object_get(check, "placement"));
    puts("\nWhat each controller sees:");
    FOR_EACH_JSON (opinion, json_object_get(check, "opinions")) {
        const char *suspect = json_text(opinion, "suspect");
        const char *state = json_text(opinion, "state");
        const char *cause = json_text(opinion, "cause");
        printf("   %-12s ", json_text(opinion, "controller"));
        if (state[0] == '\0')
            printf("no result yet");
        else
            out_state(ctl, state);
        if (suspect[0] != '\0')
            printf(", now %s", suspect);
        if (strcmp(cause, "none") != 0)
            printf(" (%s)", cause_label_of(cause));
        puts(json_flag(opinion, "counts") ? "" : ", does not count");
    }
    print_census(check, "   observers: ");
}

static void why_controller(const json_t *controller)
{
    const char *trouble = json_text(controller, "trouble");
    printf("%s: controller, %s, %s", json_text(controller, "name"),
           json_flag(controller, "there") ? "connected" : "not connected",
           json_flag(controller, "sees") ? "its check results count"
                                         : "its check results do not count");
    if (trouble[0] != '\0')
        printf(": ");
    out_line("%s", trouble);
    print_diagnosis(controller, "");
    if (json_text(controller, "warning")[0] != '\0')
        out_line("warning: %s", json_text(controller, "warning"));
}

/* ---------------------------------------------------------------- a node, an address */

static void print_leaderless(const json_t *status)
{
    const json_t *quorum = json_object_get(json_object_get(status, "cluster"), "quorum");
    const json_t *since = json_object_get(quorum, "leaderless_since");
    char clock[32];
    if (json_is_string(since))
        printf("There is no leader since %s, so Ephor decides nothing. Checks and SSH show what "
               "this controller sees.\n",
               out_clock(since, clock));
}

static void print_node_diagnosis(const json_t *status, const json_t *node)
{
    const char *name = json_text(node, "name"), *part = "its controller";
    const json_t *controller = json_find(json_object_get(status, "controllers"), "name", name);
    const json_t *worst = is_worse(controller, NULL) ? controller : NULL;
    if (print_diagnosis(node, "") != NULL)
        return;
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const json_t *member = json_find(json_object_get(service, "members"), "node", name);
        if (!is_worse(member, worst))
            continue;
        worst = member;
        part = json_text(service, "name");
    }
    print_diagnosis_of(worst, part, "");
}

static void why_node(const struct ctl *ctl, const json_t *status, const json_t *node)
{
    const char *name = json_text(node, "name");
    const json_t *reachable = json_object_get(node, "reachable");
    char prefix[160];
    printf("%s: node is ", name);
    out_state(ctl, json_text(node, "state"));
    bool is_seen_only = strcmp(json_text(node, "transport"), "none") == 0;
    printf(", %s", is_seen_only               ? "is only monitored"
                   : json_is_true(reachable)  ? "reachable over SSH"
                   : json_is_false(reachable) ? "unreachable over SSH"
                                              : "not reached yet");
    printf(" (");
    out_text(is_seen_only ? "transport \"none\"" : json_text(node, "channel"));
    puts(strcmp(json_text(node, "lease_program"), "ephor-node") == 0 ? "), with ephor-node" : ")");
    print_node_diagnosis(status, node);
    print_leaderless(status);
    const json_t *discovered = json_object_get(node, "discovered");
    if (discovered != NULL)
        out_line("Discovered by source %s: %s", json_text(discovered, "source"),
                 json_text(discovered, "text"));
    if (json_flag(node, "maintenance"))
        out_line("In maintenance by %s: %s", json_text(node, "maintenance_author"),
                 json_text(node, "maintenance_reason"));
    text_format(prefix, sizeof(prefix), "node/%s/", name);
    print_checks(ctl, status, prefix, "Its checks:");
    const char *heading = "Services with a member there:";
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const json_t *member = json_find(json_object_get(service, "members"), "node", name);
        if (member == NULL)
            continue;
        print_heading_once(&heading);
        printf("   %-16s ", json_text(service, "name"));
        out_state(ctl, member_state(member));
        fputs(", ", stdout);
        print_part(member);
    }
}

/* The address `name` and the service it belongs to; NULL if there is none. */
static const json_t *find_vip(const json_t *status, const char *name, const json_t **service)
{
    FOR_EACH_JSON (candidate, json_object_get(status, "services")) {
        const json_t *vips = json_object_get(candidate, "vips");
        const json_t *vip = json_find(vips, "name", name);
        if (vip == NULL)
            vip = json_find(vips, "address", name);
        *service = candidate;
        if (vip != NULL)
            return vip;
    }
    return NULL;
}

static int why_vip(const struct ctl *ctl, const json_t *status, const json_t *vip,
                   const json_t *service)
{
    char age[32];
    const char *holder = json_text(vip, "holder");
    printf("%s: %s on %s is %s for %s, %s%s\n", json_text(vip, "name"), json_text(vip, "address"),
           json_text(vip, "interface"), json_text(vip, "phase"),
           out_age(json_object_get(vip, "since"), age),
           holder[0] != '\0' ? "holder " : "no node may hold it", holder);
    printf("It belongs to the service %s:\n\n", json_text(service, "name"));
    return why_service(ctl, status, json_text(service, "name"));
}

/* A node that a notification has named may have been removed since. */
static int why_missing(const struct ctl *ctl, const char *name)
{
    char path[512], object[400], clock[32], hint[2 * LINE_SIZE] = "";
    json_t *journal;
    ctl_encode(object, sizeof(object), name);
    text_format(path, sizeof(path), "/api/v1/journal?count=5&object=%s", object);
    if (ctl_get(ctl, path, &journal) != CTL_OK)
        return CTL_FAILED;
    FOR_EACH_JSON (line, json_object_get(journal, "lines"))
        if (strcmp(json_text(line, "event"), "discovery") == 0)
            text_format(hint, sizeof(hint), "; at %s: %s; see 'ephorctl discover'",
                        out_clock(json_object_get(line, "at"), clock), json_text(line, "text"));
    json_decref(journal);
    out_error("there is no service, node, address, check or controller '%s'%s", name, hint);
    return CTL_FAILED;
}

/* What is neither service, node nor address. */
static int why_other(const struct ctl *ctl, const json_t *status, const char *name)
{
    const json_t *check = json_find(json_object_get(status, "checks"), "id", name);
    const json_t *controller = json_find(json_object_get(status, "controllers"), "name", name);
    if (check == NULL && controller == NULL)
        return why_missing(ctl, name);
    if (ctl->is_json)
        out_json(check != NULL ? check : controller);
    else if (check != NULL)
        why_check(ctl, check);
    else
        why_controller(controller);
    return CTL_OK;
}

static int show_why_now(const struct ctl *ctl)
{
    const char *name = ctl->operands[0];
    const json_t *service = NULL;
    json_t *status;
    int code = ctl_get_about(ctl, name, &status);
    if (code != CTL_OK)
        return code;
    const json_t *node = json_find(json_object_get(status, "nodes"), "name", name);
    if (json_find(json_object_get(status, "services"), "name", name) != NULL) {
        code = why_service(ctl, status, name);
    } else if (node != NULL && ctl->is_json) {
        out_json(node);
    } else if (node != NULL) {
        why_node(ctl, status, node);
    } else {
        const json_t *vip = find_vip(status, name, &service);
        if (vip != NULL && ctl->is_json)
            out_json(vip);
        else if (vip != NULL)
            code = why_vip(ctl, status, vip, service);
        else
            code = why_other(ctl, status, name);
    }
    if (!ctl->is_json && code == CTL_OK)
        print_recipients(status, name);
    json_decref(status);
    return code;
}

/* If the start of the output scrolls away, its first diagnosis is printed again at the end. */
static void repeat_diagnosis(struct capture *capture)
{
    struct terminal_size size;
    if (capture->stream == NULL || fflush(capture->stream) != 0)
        return;
    const char *start = strstr(capture->text, "\n" DIAGNOSIS_TITLE), *end = start;
    if (start == NULL)
        return;
    do
        end += 1 + strcspn(end + 1, "\n");
    while (text_starts_with(end, "\n  "));
    terminal_get_size(fileno(capture->previous), &size);
    char *rest = terminal_wrap(start, size.columns);
    char *diagnosis = strndup(start, (size_t)(end - start)); /* Printing may move the text. */
    if (rest != NULL && diagnosis != NULL && terminal_count_lines(rest) >= size.rows)
        puts(diagnosis);
    free(diagnosis);
    free(rest);
}

int show_why(const struct ctl *ctl)
{
    struct capture capture = {.stream = NULL};
    if (!ctl->is_json)
        terminal_begin_wrapping(&capture);
    int code = ctl->at != NULL ? show_why_at(ctl) : show_why_now(ctl);
    if (out_is_brief(ctl))
        repeat_diagnosis(&capture);
    terminal_end_wrapping(&capture);
    return code;
}
