/* What a drill measured: what the client saw, and what the journal says of the steps. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/drill/drill.h"

#include <stdio.h>
#include <string.h>

static int64_t moment_of(const json_t *line)
{
    return out_moment_ms(json_object_get(line, "at"));
}

/* The lines of one way: after what was there before, up to its end or to the next way. */
static json_t *steps_of(const struct drill *d, uint32_t i, const json_t *status,
                        const json_t *journal)
{
    json_t *steps = json_array();
    size_t count = SIZE_MAX;
    int64_t end = i + 1 < d->way_count ? d->ways[i + 1].after : INT64_MAX;
    FOR_EACH_JSON (line, json_object_get(journal, "lines")) {
        int64_t index = json_integer_value(json_object_get(line, "index"));
        const char *text = json_text(line, "text");
        bool is_request = line_is_of(line, "operator") && text_has_word(text, d->service);
        if (index <= d->ways[i].after || index > end ||
            !(is_request || line_is_about(line, status, d->service)))
            continue;
        json_array_append(steps, line);
        if (line_is_of(line, "service") && strcmp(json_text(line, "severity"), "info") == 0)
            count = json_array_size(steps);
    }
    while (json_array_size(steps) > count) /* The last such line ends the move. */
        json_array_remove(steps, count);
    return steps;
}

static int64_t decided_ms(const json_t *steps)
{
    FOR_EACH_JSON (line, steps)
        if (line_is_of(line, "decision"))
            return moment_of(line);
    return 0;
}

static void measure(struct way *way, const json_t *steps)
{
    const json_t *last = json_array_get(steps, json_array_size(steps) - 1);
    int64_t begin_ms = decided_ms(steps);
    bool is_active = way->is_done && begin_ms > 0 && line_is_of(last, "service");
    way->active_ms = is_active ? moment_of(last) - begin_ms : -1;
}

/* -1: nothing was tried */
static int64_t outage_ms(const struct drill *d, const struct way *way)
{
    return d->probe.name[0] == '\0' ? -1 : way->tally.outage_us / 1000;
}

/* ---------------------------------------------------------------- for people */

static double seconds(int64_t ms)
{
    return (double)ms / 1000;
}

static void print_way(const struct drill *d, const struct way *way, const json_t *steps)
{
    printf("\n%s to %s: %s", way->from, way->to, way->is_done ? "done" : way->flaw);
    if (way->active_ms >= 0)
        printf(", active %.3f s after the decision", seconds(way->active_ms));
    if (way->resolved_ms >= 0)
        printf("; %s led there %.3f s after the request", d->probe.moving_name,
               seconds(way->resolved_ms));
    if (d->probe.name[0] != '\0')
        printf("; %s without an answer for %.3f s (%u of %u tries failed)",
               d->probe.is_exempt ? "this exempt machine was" : "clients were",
               seconds(outage_ms(d, way)), way->tally.failed, way->tally.tries);
    putchar('\n');
    FOR_EACH_JSON (line, steps)
        out_line("  %+8.3f s  %-9s %s: %s", seconds(moment_of(line) - decided_ms(steps)),
                 json_text(line, "event"), json_text(line, "object"), json_text(line, "text"));
}

static void print_place(const struct drill *d)
{
    if (d->interrupts > 1)
        printf("\nits last move may still be in progress; 'ephorctl status' shows the result\n");
    else if (d->active[0] == '\0')
        printf("\n%s has no active member; see 'ephorctl why %s'\n", d->service, d->service);
    else if (strcmp(d->active, d->home) == 0)
        printf("\n%s is active on %s, as before\n", d->service, d->active);
    else
        printf("\n%s is active on %s now; 'ephorctl switchover %s --to %s' moves it back\n",
               d->service, d->active, d->service, d->home);
}

/* One line for scripts: the same keys each time, one of a kind. */
static void print_summary(const struct drill *d)
{
    static const char *const names[WAYS_MAX] = {"there", "back"};
    printf("drill service=%s result=%s active=%s", d->service, d->is_done ? "ok" : "failed",
           d->active[0] == '\0' ? "none" : d->active);
    for (uint32_t i = 0; i < d->way_count; i++) {
        const struct way *way = &d->ways[i];
        printf(" %s=%s %s_active_ms=%lld %s_outage_ms=%lld %s_failed=%u", names[i], way->to,
               names[i], (long long)way->active_ms, names[i], (long long)outage_ms(d, way),
               names[i], way->tally.failed);
        if (d->probe.moving_name != NULL)
            printf(" %s_resolved_ms=%lld", names[i], (long long)way->resolved_ms);
    }
    printf(" mechanism=%s\n", probe_mechanism_word(&d->probe));
}

/* ---------------------------------------------------------------- for machines */

static json_t *way_as_json(const struct drill *d, const struct way *way, json_t *steps)
{
    return json_pack("{s:s, s:s, s:b, s:s, s:I, s:I, s:I, s:i, s:i, s:O}", "from", way->from, "to",
                     way->to, "done", way->is_done, "text", way->flaw, "active_ms",
                     (json_int_t)way->active_ms, "outage_ms", (json_int_t)outage_ms(d, way),
                     "resolved_ms", (json_int_t)way->resolved_ms, "tries", (int)way->tally.tries,
                     "failed", (int)way->tally.failed, "steps", steps);
}

void drill_report(struct drill *d)
{
    json_t *status = NULL, *journal = NULL, *ways = json_array();
    ctl_get_past(&d->plain, &status, &journal);
    for (uint32_t i = 0; i < d->way_count; i++) {
        json_t *steps = steps_of(d, i, status, journal);
        measure(&d->ways[i], steps);
        if (!d->ctl->is_json)
            print_way(d, &d->ways[i], steps);
        json_array_append_new(ways, way_as_json(d, &d->ways[i], steps));
        json_decref(steps);
    }
    if (d->ctl->is_json) {
        json_t *result = json_pack("{s:s, s:b, s:s, s:s, s:s, s:O}", "service", d->service, "done",
                                   d->is_done, "active", d->active, "probe", d->probe.name,
                                   "mechanism", probe_mechanism_word(&d->probe), "ways", ways);
        out_json(result);
        json_decref(result);
    } else {
        print_place(d);
        print_summary(d);
    }
    json_decref(ways);
    json_decref(status);
    json_decref(journal);
}
