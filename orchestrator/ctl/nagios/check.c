/* Checks of Nagios' hosts and services as those of ephor.conf(5). */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/import.h"

#include <stdlib.h>
#include <string.h>

enum {
    SECOND = 1000,
    MINUTE = 60 * SECOND,
    TIMEOUT_MAX_S = 3600,
    FLAP_CHECKS = 20, /* among so many Nagios looks for changes */
    DAY = 24 * 3600 * SECOND,
    TOLD_AS_SIZE = 160 /* of a passive check in ephor.conf(5) */
};

#define FRESH_MAX_MS (49.0 * DAY) /* likewise */

static void put_duration(struct buf *out, const char *name, double ms, int64_t min_ms)
{
    char text[32];
    int64_t whole_ms = ms >= DAY ? DAY : ms <= (double)min_ms ? min_ms : (int64_t)ms;
    buf_format(out, "%s = \"%s\";", name, text_from_duration(text, sizeof(text), whole_ms));
}

/* In units of interval_length; usual: what Nagios takes if it is not said. */
static double interval_ms(const struct nagios *nagios, const struct nagios_definition *of,
                          const char *name, double usual)
{
    const char *text = nagios_get(of, name);
    double units = text == NULL ? 0 : strtod(text, NULL);
    return (units > 0 ? units : usual) * nagios->interval_length_s * SECOND;
}

/* Also what has a check_period without hours: such services only get results of others. */
enum nagios_way nagios_way(struct nagios *nagios, const struct nagios_definition *of)
{
    if (nagios_is_on(of, "active_checks_enabled", true) &&
        nagios_hours(nagios, nagios_get(of, "check_period")) != NULL)
        return NAGIOS_WAY_ASKED;
    return nagios_is_on(of, "passive_checks_enabled", true) ? NAGIOS_WAY_TOLD : NAGIOS_WAY_NONE;
}

/* What Nagios runs when results are missing is check_dummy as a rule, which says no more than the
 * state that it is given. '\0': it is something else. */
static char stale_state(const struct nagios *nagios, const struct nagios_definition *of)
{
    const char *check = nagios_get(of, "check_command");
    char name[256];
    if (check == NULL)
        return '3';
    text_format(name, sizeof(name), "%.*s", (int)strcspn(check, "!"), check);
    const char *line = nagios_command_line(nagios, of, name);
    const char *state = line == NULL ? NULL : strstr(line, "check_dummy ");
    if (state == NULL)
        return '\0';
    state += strlen("check_dummy ");
    state += strspn(state, " '\"");
    if (text_starts_with(state, "$ARG1$"))
        state = check[strlen(name)] == '!' ? check + strlen(name) + 1 : "3";
    return *state >= '0' && *state <= '3' ? *state : '\0';
}

static void put_freshness(struct nagios *nagios, const struct nagios_definition *of,
                          struct buf *out)
{
    static const char *const states[] = {"", "warning", "critical", "unknown"};
    const char *threshold = nagios_get(of, "freshness_threshold");
    double ms = threshold == NULL ? 0 : strtod(threshold, NULL) * SECOND;
    const char *hours = nagios_hours(nagios, nagios_get(of, "check_period"));
    char state = stale_state(nagios, of), text[32];
    if (!(ms >= SECOND))
        ms = interval_ms(nagios, of, "check_interval", 5);
    if (!nagios_is_on(of, "check_freshness", false) || state == '0' || ms > FRESH_MAX_MS ||
        hours == NULL) {
        buf_text(out, "fresh = \"0s\";"); /* for ever */
        return;
    }
    if (state == '\0')
        nagios_note(nagios, &of->place,
                    "a passive check without results is unknown; Nagios runs its check_command");
    buf_format(out, "fresh = \"%s\"; stale_state = \"%s\";",
               text_from_duration(text, sizeof(text), ms < SECOND ? SECOND : (int64_t)ms),
               states[state == '\0' ? 3 : state - '0']);
    buf_text(out, hours);
}

static bool put_passive(struct nagios *nagios, const struct nagios_definition *of, struct buf *out)
{
    char name[TOLD_AS_SIZE];
    bool is_host = of->type == NAGIOS_HOST;
    text_copy(name, sizeof(name), is_host ? "host" : nagios_get(of, "service_description"));
    buf_text(out, is_host ? "type = \"passive\"; scope = \"node\"; alias = "
                          : "type = \"passive\"; alias = ");
    buf_quote(out, name);
    buf_text(out, ";\n    ");
    buf_text(out, nagios_is_on(of, "is_volatile", false) ? "volatile = true; " : "");
    put_freshness(nagios, of, out);
    return !out->failed;
}

void nagios_put_flaps(const struct nagios *nagios, const struct nagios_definition *service,
                      struct buf *out)
{
    char window[32];
    double ms = FLAP_CHECKS * interval_ms(nagios, service, "check_interval", 5);
    int64_t whole_ms = ms >= 7.0 * DAY    ? INT64_C(7) * DAY
                       : ms < 10 * MINUTE ? 10 * MINUTE
                                          : (int64_t)ms;
    if (!nagios_is_on(service, "flap_detection_enabled", true))
        buf_text(out, " flaps_max = 0;");
    else
        buf_format(out, " flaps_max = 3; flaps_window = \"%s\";",
                   text_from_duration(window, sizeof(window), whole_ms));
}

bool nagios_check(struct nagios *nagios, const struct nagios_definition *host,
                  const struct nagios_definition *service, struct buf *out)
{
    const struct nagios_definition *of = service != NULL ? service : host;
    const char *text = nagios_get(of, "max_check_attempts");
    int attempts = text == NULL ? 0 : nagios_number(text);
    double timeout_s = service != NULL ? nagios->service_timeout_s : nagios->host_timeout_s;
    if (of->timeout_s > 0)
        timeout_s = of->timeout_s < TIMEOUT_MAX_S ? of->timeout_s : TIMEOUT_MAX_S;
    if (nagios_way(nagios, of) == NAGIOS_WAY_TOLD)
        return put_passive(nagios, of, out);
    buf_text(out, service != NULL ? "" : "scope = \"node\"; ");
    if (!nagios_command(nagios, host, service, out))
        return false;
    buf_text(out, "\n    ");
    const char *interval = nagios_get(of, "check_interval");
    if (interval != NULL && !(strtod(interval, NULL) > 0))
        nagios_hint(nagios, &of->place,
                    "check_interval 0: Nagios checks only on demand, Ephor checks regularly");
    put_duration(out, "interval", interval_ms(nagios, of, "check_interval", 5), 100);
    put_duration(out, " retry", interval_ms(nagios, of, "retry_interval", 1), 50);
    put_duration(out, " timeout", timeout_s * SECOND, 10);
    if (interval_ms(nagios, of, "check_interval", 5) > DAY || of->timeout_s > TIMEOUT_MAX_S)
        nagios_note(nagios, &of->place, "intervals are limited to a day, and timeouts to an hour");
    if (nagios->is_icinga && service != NULL)
        buf_text(out, " timeout_state = \"unknown\";");
    if (attempts > 0)
        buf_format(out, " fall = %d;", attempts < ATTEMPTS_MAX ? attempts : ATTEMPTS_MAX);
    buf_text(out, nagios_hours(nagios, nagios_get(of, "check_period")));
    return !out->failed;
}
