/* ephorctl simulate: what would be done if. Also what the others print before they ask: the plan of
 * a move is a forecast of it. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/output/columns.h"
#include "orchestrator/ctl/output/terminal.h"

#include <stdio.h>
#include <string.h>

enum { QUERY_SIZE = 900 };

static bool is_refused(const json_t *lines)
{
    return json_find(lines, "event", "refused") != NULL;
}

static void print_lines(const json_t *lines)
{
    FOR_EACH_JSON (line, lines) {
        const char *event = json_text(line, "event");
        double after_s = (double)json_number(line, "after_ms") / 1000;
        if (strcmp(event, "diagnosis") == 0)
            continue;
        out_line("  %+8.2f s  %-9s %s: %s", after_s, event, json_text(line, "object"),
                 json_text(line, "text"));
    }
}

static void print_services(const struct ctl *ctl, const json_t *services)
{
    FOR_EACH_JSON (service, services) {
        const char *active = json_text(service, "active");
        long long rule = json_number(service, "rule");
        printf("%s would be ", json_text(service, "name"));
        out_state(ctl, service_state(service));
        printf(" and %s%s (", active[0] != '\0' ? "active on " : "have no active member", active);
        if (rule != 0)
            printf("rule %lld, %s: ", rule, json_text(service, "rule_name"));
        out_line("%s).", json_text(service, "reason"));
        if (active[0] != '\0' && !json_flag(service, "has_spare"))
            puts("No other member would be fit to take over after that.");
    }
}

/* An earlier ephord does not report them, and neither does the simulation of a failure. */
static void print_interruptions(const json_t *interruptions)
{
    struct capture capture;
    if (interruptions == NULL)
        return;
    terminal_begin_wrapping(&capture);
    FOR_EACH_JSON (interruption, interruptions)
        out_line("%s", json_text(interruption, "text"));
    puts(json_array_size(interruptions) == 0 ? "No service that works now is interrupted."
                                             : "Open connections may break.");
    puts("\nStep by step:");
    terminal_end_wrapping(&capture);
}

int print_forecast(const struct ctl *ctl, const char *query)
{
    char path[QUERY_SIZE + 32];
    json_t *answer;
    text_format(path, sizeof(path), "/api/v1/simulate?%s", query);
    int code = ctl_get(ctl, path, &answer);
    if (code != CTL_OK)
        return code;
    const json_t *lines = json_object_get(answer, "lines"), *then = json_object_get(answer, "then");
    code = is_refused(lines) || is_refused(then) ? CTL_REFUSED : CTL_OK;
    if (ctl->is_json) {
        out_json(answer);
    } else {
        if (code == CTL_OK)
            print_interruptions(json_object_get(answer, "interruptions"));
        if (json_array_size(lines) == 0)
            puts("Ephor would take no action.");
        print_lines(lines);
        if (json_array_size(then) > 0)
            puts("And then:");
        print_lines(then);
        if (json_flag(answer, "is_cut"))
            puts("  ... and more");
        if (!json_flag(answer, "ends"))
            puts("It would not reach a stable state: do not rely on this result.");
        print_services(ctl, json_object_get(answer, "services"));
    }
    json_decref(answer);
    return code;
}

static void add_wish(char query[QUERY_SIZE], const char *name, const char *value)
{
    char encoded[QUERY_SIZE];
    size_t used = strlen(query);
    if (value != NULL)
        text_format(query + used, QUERY_SIZE - used, "%s%s=%s", used > 0 ? "&" : "", name,
                    ctl_encode(encoded, sizeof(encoded), value));
}

int simulate(const struct ctl *ctl)
{
    char query[QUERY_SIZE] = "";
    const struct wishes *w = &ctl->wishes;
    add_wish(query, "fail", w->fail);
    add_wish(query, "down", w->down);
    add_wish(query, "stuck", w->stuck);
    add_wish(query, "maintenance", w->drain);
    add_wish(query, "failover", w->failover);
    add_wish(query, "restart_helps", w->restart_helps ? "1" : NULL);
    if (query[0] == '\0') {
        out_error("specify what to simulate: --fail SERVICE[@NODE], --down NODE, --stuck NODE, "
                  "--drain NODE or --failover SERVICE[@NODE]");
        return CTL_USAGE;
    }
    return print_forecast(ctl, query);
}
