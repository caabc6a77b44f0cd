/* "status --internals": what ephord itself needs. */
#include "orchestrator/ctl/ctl.h"

#include <stdio.h>

static long long number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static void print_size(const char *what, long long bytes)
{
    if (bytes < 0)
        printf("  %-20s unknown\n", what);
    else
        printf("  %-20s %8.1f MiB\n", what, (double)bytes / (1 << 20));
}

static void print_memory(const json_t *internals)
{
    size_t i;
    const json_t *process;
    puts("Memory");
    json_array_foreach(json_object_get(internals, "processes"), i, process)
    {
        char name[64];
        snprintf(name, sizeof(name), "%.20s %lld", json_text(process, "role"),
                 number(process, "instance"));
        print_size(number(process, "instance") > 0 ? name : json_text(process, "role"),
                   number(process, "memory_bytes"));
    }
    print_size("results of checks", number(internals, "results_bytes"));
    print_size("together", number(internals, "memory_bytes"));
    printf("  %lld checks, %lld bytes for each\n", number(internals, "checks"),
           number(internals, "memory_bytes_per_check"));
}

static void print_checkers(const json_t *internals)
{
    size_t i;
    const json_t *checker;
    json_array_foreach(json_object_get(internals, "checkers"), i, checker)
        printf("Checker %lld\n  %lld running, %lld waiting\n  %lld started, %.1f ms late on "
               "average, %lld by more than 100 ms, %lld by more than 1 s\n",
               number(checker, "instance"), number(checker, "running"), number(checker, "queued"),
               number(checker, "starts"), (double)number(checker, "late_mean_us") / 1000.0,
               number(checker, "late_over_100_ms"), number(checker, "late_over_1_s"));
}

static void print_archive(const json_t *archive)
{
    puts("History");
    if (!json_flag(archive, "kept")) {
        puts("  none on this controller");
        return;
    }
    print_size("file", number(archive, "bytes"));
    if (!json_flag(archive, "ok")) {
        printf("  new events are not stored: ");
        out_text(json_text(archive, "trouble"));
        putchar('\n');
    }
}

int show_internals(const struct ctl *ctl)
{
    json_t *internals;
    int code = ctl_get(ctl, "/api/v1/internals", &internals);
    if (code != CTL_OK)
        return code;
    const json_t *log = json_object_get(internals, "log");
    if (ctl->is_json) {
        out_json(internals);
    } else {
        print_memory(internals);
        print_checkers(internals);
        printf("Log\n  %lld entries, the last snapshot at %lld\n  policy %lld bytes, state %lld "
               "bytes\n",
               number(log, "entries"), number(log, "snapshot_index"), number(log, "policy_bytes"),
               number(log, "state_bytes"));
        print_archive(json_object_get(internals, "archive"));
    }
    json_decref(internals);
    return CTL_OK;
}
