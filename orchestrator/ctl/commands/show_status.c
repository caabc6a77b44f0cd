/* ephorctl status: what is the case, at a glance. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/commands/roll.h"
#include "orchestrator/ctl/output/columns.h"
#include "orchestrator/ctl/output/problems.h"
#include "orchestrator/ctl/output/terminal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LATE_MS = 1000,
    SHORT_MAX = 20,  /* lines of a kind; with more problems, only their causes are listed */
    PIPE_CAUSES = 7, /* that are listed then if there is no terminal */
    CAUSES_MIN = 3,  /* that matter more than the next step and the counts */
    PROMPT_ROWS = 2, /* of the terminal, which stay free for the shell */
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
    int64_t failover_ms = json_number(schedule, "late_failover_ms");
    int64_t other_ms = json_number(schedule, "late_other_ms");
    if (failover_ms < LATE_MS && other_ms < LATE_MS)
        return;
    printf("CHECKS ARE LATE here: %lld are waiting; checks with failover are %.1f s late, the "
           "others %.1f s (%s)\n",
           json_number(schedule, "waiting"), (double)failover_ms / 1000.0,
           (double)other_ms / 1000.0, advise(json_text(schedule, "lack")));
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

void print_pauses(const json_t *cluster, bool is_brief)
{
    const json_t *pauses = json_object_get(cluster, "pauses");
    size_t count = json_array_size(pauses), shown = is_brief && count > 2 ? 1 : count;
    print_pause(json_object_get(cluster, "paused"));
    for (size_t i = 0; i < shown; i++)
        print_pause(json_array_get(pauses, i));
    if (shown < count)
        printf("%zu more objects are PAUSED\n", count - shown);
}

/* The leader, how many controllers are connected, and whether their files agree. */
static void print_controllers(const json_t *status, bool is_wide)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const char *leader = json_text(cluster, "leader");
    char stray[256] = "";
    const json_t *quorum = json_object_get(cluster, "quorum");
    size_t there = 0, count = json_array_size(json_object_get(status, "controllers"));
    FOR_EACH_JSON (controller, json_object_get(status, "controllers")) {
        there += json_flag(controller, "there");
        size_t used = strlen(stray);
        if (json_flag(controller, "file_differs"))
            text_format(stray + used, sizeof(stray) - used, "%s%s", used == 0 ? "" : ", ",
                        json_text(controller, "name"));
    }
    printf("leader %s", leader[0] != '\0' ? leader : "none");
    if (is_wide)
        printf(" (term %lld)", json_number(cluster, "term"));
    if (leader[0] == '\0' && json_number(quorum, "voters") > 1)
        printf("  controllers %lld/%lld, %lld needed", json_number(quorum, "reached"),
               json_number(quorum, "voters"), json_number(quorum, "needed"));
    else if (count > 0)
        printf("  controllers %zu/%zu", there, count);
    fputs("  configuration", stdout);
    if (is_wide)
        printf(" %.8s", json_text(cluster, "policy_digest"));
    printf(stray[0] != '\0' ? " differs on %s" : " in sync", stray);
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

void print_weak_points(const json_t *points)
{
    FOR_EACH_JSON (point, points)
        out_line("Weak point: %s.", json_text(point, "text"));
}

/* The headline is shorter than the situation, and earlier controllers send only that. */
static void print_situation(const json_t *status, bool is_cramped)
{
    if (is_cramped || json_text(status, "situation")[0] == '\0') {
        out_line(". %s", json_text(status, "headline"));
        return;
    }
    out_line(". %s", json_text(status, "situation"));
    out_line("%s.", json_text(status, "situation_counts"));
}

static void print_head(const struct ctl *ctl, const json_t *status, bool is_brief, bool is_cramped)
{
    const json_t *cluster = json_object_get(status, "cluster");
    if (json_is_object(json_object_get(status, "observer"))) {
        out_state(ctl, json_text(status, "state"));
        printf("  %s.\nAn observer decides nothing. 'ephorctl status' on a controller shows the "
               "cluster.\n\n",
               json_text(status, "headline"));
        return;
    }
    fputs("cluster ", stdout); /* A service often has the same name. */
    out_text(json_text(cluster, "name"));
    fputs(": ", stdout);
    out_state(ctl, json_text(status, "state"));
    print_situation(status, is_cramped);
    print_controllers(status, ctl->format == FORMAT_WIDE);
    print_versions(json_object_get(status, "controllers"));
    print_pauses(cluster, is_brief);
    print_roll_line(json_object_get(status, "roll"));
    print_lateness(status);
    if (!is_brief)
        print_weak_points(json_object_get(cluster, "weak_points"));
    putchar('\n');
}

void print_status_head(const struct ctl *ctl, const json_t *status, bool is_brief)
{
    print_head(ctl, status, is_brief, false);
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
                       const struct column *columns, bool has_members)
{
    const json_t *array = json_object_get(status, key);
    const json_t **rows = worst_first(array);
    struct table table;
    table_begin(&table, ctl, columns);
    size_t well = 0, bad = 0, shown = 0, total = count_rows(status, key);
    for (size_t i = 0; rows != NULL && i < json_array_size(array); i++) {
        bool is_quiet = row_is_well(rows[i]) && !json_flag(rows[i], "maintenance") &&
                        json_object_get(rows[i], "stop") == NULL;
        size_t *kind = is_quiet ? &well : &bad;
        if (++*kind > SHORT_MAX && ctl->format != FORMAT_WIDE)
            continue;
        shown++;
        table_add(&table, rows[i]);
        table_add_branches(&table, has_members ? json_object_get(rows[i], "members") : NULL);
    }
    table_print(&table);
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
    bool is_well = (size_t)json_number(counts, "ok") == count_rows(status, key);
    printf("%s (ephorctl %s%s)\n", separator[0] == '\0' ? "none" : "", key,
           is_well ? "" : " --problems");
}

/* ---------------------------------------------------------------- as much as fits */

/* Each level omits what the one before it omits, and more. */
enum detail {
    DETAIL_ALL,
    DETAIL_TABLES,   /* Consequences have no lines of their own. */
    DETAIL_SERVICES, /* Nodes are only counted; members and silences are omitted. */
    DETAIL_COUNTS,   /* Services are only counted, too. */
};

struct layout {
    enum detail detail;
    struct cause_layout causes;
};

static void print_layout(const struct ctl *ctl, const json_t *status, const struct layout *layout)
{
    struct capture capture;
    enum detail detail = layout->detail;
    terminal_begin_wrapping(&capture);
    print_head(ctl, status, detail >= DETAIL_SERVICES, layout->causes.is_bare);
    if (detail == DETAIL_ALL)
        print_problems(ctl, status);
    else
        print_causes(ctl, status, &layout->causes);
    terminal_end_wrapping(&capture);
    if (layout->causes.is_bare)
        return;
    if (detail == DETAIL_COUNTS && count_rows(status, "services") > 0) {
        print_counts(status, "services");
    } else if (count_rows(status, "services") > 0) {
        print_rows(ctl, status, "services", service_columns, detail < DETAIL_SERVICES);
        putchar('\n');
    }
    if (detail >= DETAIL_SERVICES) {
        print_counts(status, "nodes");
    } else {
        print_rows(ctl, status, "nodes", node_columns, false);
        print_silences(status, ctl->format == FORMAT_WIDE ? SIZE_MAX : SHORT_MAX);
        putchar('\n');
    }
    if (detail == DETAIL_ALL)
        puts("What happened before: ephorctl report");
}

/* Omits the least important part that is left. Returns false if nothing more can be omitted. */
static bool reduce_layout(struct layout *layout)
{
    if (layout->detail < DETAIL_COUNTS)
        layout->detail++;
    else if (layout->causes.complete > 0)
        layout->causes.complete--;
    else if (layout->causes.count <= CAUSES_MIN && !layout->causes.is_bare)
        layout->causes.is_bare = true;
    else if (layout->causes.count > 1)
        layout->causes.count--;
    else
        return false;
    return true;
}

/* On a tiny terminal even the shortest layout loses its end, so that its first line is visible. */
static void print_first_lines(const char *text, size_t count)
{
    for (; count > 0 && *text != '\0'; count--) {
        size_t size = strcspn(text, "\n");
        printf("%.*s\n", (int)size, text);
        text += size + (text[size] == '\n');
    }
}

/* Returns false without memory. */
static bool print_fitted(const struct ctl *ctl, const json_t *status, bool has_many,
                         struct terminal_size size)
{
    size_t rows = size.rows > PROMPT_ROWS ? size.rows - PROMPT_ROWS : 1;
    size_t problems = json_array_size(json_object_get(status, "problems"));
    size_t causes = problems < rows ? problems : rows;
    struct layout layout = {has_many ? DETAIL_TABLES : DETAIL_ALL,
                            {.count = causes, .complete = causes, .columns = size.columns}};
    for (bool is_done = false; !is_done;) {
        struct capture capture;
        if (!capture_begin(&capture))
            return false;
        print_layout(ctl, status, &layout);
        if (layout.detail != DETAIL_ALL)
            puts("All details: ephorctl status -o wide");
        char *text = capture_end_wrapped(&capture, size.columns);
        if (text == NULL)
            return false;
        is_done = terminal_count_lines(text) <= rows || !reduce_layout(&layout);
        if (is_done)
            print_first_lines(text, rows);
        free(text);
    }
    return true;
}

static void print_all(const struct ctl *ctl, const json_t *status)
{
    struct terminal_size size;
    bool is_wide = ctl->format == FORMAT_WIDE;
    bool has_many = json_number(json_object_get(status, "summary"), "problems") > SHORT_MAX;
    bool is_terminal = terminal_get_size(fileno(stdout), &size);
    const struct layout layout = {has_many && !is_wide ? DETAIL_COUNTS : DETAIL_ALL,
                                  {.count = PIPE_CAUSES, .columns = size.columns}};
    if (is_wide || !is_terminal || !print_fitted(ctl, status, has_many, size))
        print_layout(ctl, status, &layout);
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
    text_format(path, sizeof(path),
                is_whole ? "/api/v1/status" : "/api/v1/status?rows=%d&silences=%d", SHORT_MAX,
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
