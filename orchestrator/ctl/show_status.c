/* ephorctl status: what is the case, at a glance. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/columns.h"
#include "orchestrator/ctl/roll.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LATE_MS = 1000,
    SHORT_MAX = 20 /* lines of a kind; with more problems, only a summary that fits on a screen */
};

/* ---------------------------------------------------------------- the head */

/* What somebody can do about it. */
static const char *advise(const char *lack)
{
    if (strcmp(lack, "plugins") == 0)
        return "the limit of running plugins is reached: raise local.checks_running_max, or use "
               "shorter timeouts";
    if (strcmp(lack, "connections") == 0)
        return "the limit of open connections is reached: use shorter timeouts";
    return "the processor is busy: use longer intervals or fewer plugins";
}

/* Only when it matters. */
static void print_lateness(const json_t *status)
{
    const json_t *schedule = json_object_get(status, "schedule");
    int64_t failover_ms = json_integer_value(json_object_get(schedule, "late_failover_ms"));
    int64_t other_ms = json_integer_value(json_object_get(schedule, "late_other_ms"));
    if (failover_ms < LATE_MS && other_ms < LATE_MS)
        return;
    printf("CHECKS ARE LATE here: %lld are waiting; checks with failover are %.1f s late, the "
           "others %.1f s (%s)\n",
           (long long)json_integer_value(json_object_get(schedule, "waiting")),
           (double)failover_ms / 1000.0, (double)other_ms / 1000.0,
           advise(json_text(schedule, "lack")));
}

/* Of Ephor, or of one object. */
static void print_pause(const json_t *pause)
{
    const char *object = json_text(pause, "object");
    char text[32];
    if (!json_is_object(pause))
        return;
    printf("%s%sPAUSED by ", object, object[0] != '\0' ? " is " : "");
    out_text(json_text(pause, "author"));
    printf(" %s ago", out_age(json_object_get(pause, "since"), text));
    if (json_text(pause, "reason")[0] != '\0') {
        fputs(": ", stdout);
        out_text(json_text(pause, "reason"));
    }
    if (json_is_string(json_object_get(pause, "until")))
        printf("; until %s", out_clock(json_object_get(pause, "until"), text));
    printf("; no automatic actions %s('ephorctl resume%s%s' ends it)\n",
           object[0] != '\0' ? "there " : "", object[0] != '\0' ? " " : "", object);
}

static void print_pauses(const json_t *cluster)
{
    size_t i;
    const json_t *pause;
    print_pause(json_object_get(cluster, "paused"));
    json_array_foreach(json_object_get(cluster, "pauses"), i, pause) print_pause(pause);
}

/* Who leads, who is there, and whether all have the same policy. */
static void print_controllers(const json_t *status)
{
    const json_t *cluster = json_object_get(status, "cluster"), *controller;
    const char *leader = json_text(cluster, "leader"), *stray = "";
    const json_t *quorum = json_object_get(cluster, "quorum");
    size_t i, there = 0, count = json_array_size(json_object_get(status, "controllers"));
    json_array_foreach(json_object_get(status, "controllers"), i, controller)
    {
        there += json_flag(controller, "there");
        if (json_flag(controller, "file_differs"))
            stray = json_text(controller, "name");
    }
    printf("leader %s (term %lld)", leader[0] != '\0' ? leader : "none",
           json_number(cluster, "term"));
    if (leader[0] == '\0' && json_number(quorum, "voters") > 1)
        printf("  controllers %lld/%lld, %lld needed", json_number(quorum, "reached"),
               json_number(quorum, "voters"), json_number(quorum, "needed"));
    else if (count > 0)
        printf("  controllers %zu/%zu", there, count);
    printf("  policy %.8s", json_text(cluster, "policy_digest"));
    printf(stray[0] != '\0' ? ", the file of %s differs" : " in sync", stray);
}

/* Each controller's version while they differ, as during an upgrade. */
static void print_versions(const json_t *controllers)
{
    const char *common = "";
    const json_t *controller;
    bool differ = false;
    size_t i;
    json_array_foreach(controllers, i, controller)
    {
        const char *version = json_text(controller, "version");
        differ |= version[0] != '\0' && common[0] != '\0' && strcmp(version, common) != 0;
        common = version[0] != '\0' ? version : common;
    }
    if (!differ) {
        fputs(common[0] != '\0' ? "  version " : "", stdout);
        out_text(common);
    }
    for (i = 0; differ && i < json_array_size(controllers); i++) {
        controller = json_array_get(controllers, i);
        printf("%s%s ", i == 0 ? "\nversions differ: " : ", ", json_text(controller, "name"));
        out_text(json_text(controller, "version")[0] != '\0' ? json_text(controller, "version")
                                                             : "unknown");
    }
    putchar('\n');
}

void print_status_head(const struct ctl *ctl, const json_t *status)
{
    const json_t *cluster = json_object_get(status, "cluster");
    if (json_is_object(json_object_get(status, "observer"))) {
        out_state(ctl, json_text(status, "state"));
        printf("  %s.\nAn observer decides nothing. 'ephorctl status' on a controller shows the "
               "cluster.\n\n",
               json_text(status, "headline"));
        return;
    }
    out_text(json_text(cluster, "name"));
    fputs("  ", stdout);
    out_state(ctl, json_text(status, "state"));
    printf("  %s\n", json_text(status, "headline"));
    print_controllers(status);
    print_versions(json_object_get(status, "controllers"));
    print_pauses(cluster);
    print_roll_line(json_object_get(status, "roll"));
    print_lateness(status);
    putchar('\n');
}

/* ---------------------------------------------------------------- services and nodes */

/* How many of them there are; the array may have only some. */
static size_t count_rows(const json_t *status, const char *key)
{
    const json_t *counts = json_object_get(json_object_get(status, "summary"), key), *count;
    const char *state;
    long long total = 0;
    json_object_foreach((json_t *)(uintptr_t)counts, state, count) total +=
        json_integer_value(count);
    return counts == NULL ? json_array_size(json_object_get(status, key)) : (size_t)total;
}

/* The worst first; only some, unless all are wanted. */
static void print_rows(const struct ctl *ctl, const json_t *status, const char *key,
                       const struct column *columns)
{
    const json_t *array = json_object_get(status, key), *member;
    const json_t **rows = worst_first(array);
    struct table *table = table_new(ctl, columns);
    size_t m, well = 0, bad = 0, shown = 0, total = count_rows(status, key);
    for (size_t i = 0; rows != NULL && i < json_array_size(array); i++) {
        bool is_quiet = row_is_well(rows[i]) && !json_flag(rows[i], "maintenance");
        size_t *kind = is_quiet ? &well : &bad;
        if (++*kind > SHORT_MAX && ctl->format != FORMAT_WIDE)
            continue;
        shown++;
        struct libscols_line *line = table_add(table, NULL, rows[i]);
        json_array_foreach(json_object_get(rows[i], "members"), m, member)
            table_add(table, line, member);
    }
    table_print(table);
    free(rows);
    if (shown < total)
        printf("and %zu more %s; 'ephorctl %s' lists all\n", total - shown, key, key);
}

/* "services: 200 critical, 9800 ok; 'ephorctl services --problems' lists them" */
static void print_counts(const json_t *status, const char *key)
{
    static const char *const states[] = {"critical", "unknown", "warning", "ok"};
    const json_t *counts = json_object_get(json_object_get(status, "summary"), key);
    const char *separator = "";
    printf("%s: ", key);
    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        if (json_number(counts, states[i]) == 0)
            continue;
        printf("%s%lld %s", separator, json_number(counts, states[i]), states[i]);
        separator = ", ";
    }
    printf("%s (ephorctl %s --problems)\n", separator[0] == '\0' ? "none" : "", key);
}

static void print_all(const struct ctl *ctl, const json_t *status)
{
    bool is_brief = ctl->format != FORMAT_WIDE &&
                    json_number(json_object_get(status, "summary"), "problems") > SHORT_MAX;
    print_status_head(ctl, status);
    print_problems(ctl, status, is_brief);
    if (is_brief) {
        print_counts(status, "services");
        print_counts(status, "nodes");
        return;
    }
    print_rows(ctl, status, "services", service_columns);
    putchar('\n');
    print_rows(ctl, status, "nodes", node_columns);
    print_silences(status, ctl->format == FORMAT_WIDE ? SIZE_MAX : SHORT_MAX);
    puts("\nWhat happened before: ephorctl report");
}

/* ---------------------------------------------------------------- the subcommand */

static int nagios_code(const char *state)
{
    return strcmp(state, "ok") == 0         ? 0
           : strcmp(state, "warning") == 0  ? 1
           : strcmp(state, "critical") == 0 ? 2
                                            : 3;
}

int show_status(const struct ctl *ctl)
{
    char path[64];
    json_t *status;
    if (wants_rows(ctl)) {
        out_error("the status consists of several tables: use services, nodes, vips or checks with "
                  "this output");
        return CTL_USAGE;
    }
    if (ctl->wants_internals)
        return show_internals(ctl);
    bool is_whole = ctl->is_json || ctl->format == FORMAT_WIDE;
    text_format(path, sizeof(path), is_whole ? "/api/v1/status" : "/api/v1/status?rows=%d",
                SHORT_MAX);
    int code = ctl_get(ctl, path, &status);
    if (code != CTL_OK)
        return ctl->wants_exit_code ? 3 : code;
    if (ctl->is_json)
        out_json(status);
    else
        print_all(ctl, status);
    if (ctl->wants_exit_code)
        code = nagios_code(json_text(status, "state"));
    json_decref(status);
    return code;
}
