/* ephorctl stop, start: keep a service and all that needs it stopped, and end that. A forecast of
 * the request names the services that it concerns, and the command waits for each of them. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    SILENCE_MAX_MS = 300000, /* This is longer than the default timeout of an agent. */
    RETRY_MS = 2000, /* After a failed start, Ephor tries the next member within this time. */
    LOOK_US = 100000,
    WORD_SIZE = 128,
};

enum progress { PROGRESS_OPEN, PROGRESS_WAITS, PROGRESS_FAILS, PROGRESS_REACHED, PROGRESS_COUNT };

static bool has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(json_text(object, key), text) == 0;
}

static bool has_stage(const json_t *service, const char *stage)
{
    return has_text(json_object_get(service, "stop"), "stage", stage);
}

/* ---------------------------------------------------------------- the preview */

/* An earlier ephord knows neither the request nor its forecast. */
static int check_rules(const struct ctl *ctl)
{
    json_t *status;
    int code = ctl_get_about(ctl, ctl->operands[0], &status);
    if (code != CTL_OK)
        return code;
    long long rules = json_number(json_object_get(status, "cluster"), "rules");
    if (json_find(json_object_get(status, "services"), "name", ctl->operands[0]) == NULL) {
        out_error("there is no service '%s'", ctl->operands[0]);
        code = CTL_FAILED;
    } else if (rules < RULES_PLANNER) {
        out_error("'ephorctl %s' is possible once all controllers have been upgraded",
                  ctl->subcommand);
        code = CTL_REFUSED;
    }
    json_decref(status);
    return code;
}

/* A repeated stop also concerns what an earlier one has left running. */
static bool is_concerned(const json_t *service, const char *asked, bool is_stop)
{
    bool is_stopped = !has_text(service, "stopped_with", "");
    return is_stopped == is_stop &&
           (json_flag(service, "was_stopped") != is_stop || has_text(service, "name", asked) ||
            has_text(service, "stopped_with", asked));
}

static const char *remark_on(const json_t *service)
{
    if (has_text(service, "stop_means", "demote"))
        return " (it is only demoted, and its servers keep running, because it has no stop "
               "command)";
    return has_text(service, "stop_means", "release")
               ? " (only its addresses, because it has no stop command)"
               : "";
}

/* `names` gets a key for each service that the request would stop or start, with a remark. */
static int find_services(const struct ctl *ctl, bool is_stop, json_t *names)
{
    char encoded[3 * WORD_SIZE], path[4 * WORD_SIZE];
    json_t *forecast;
    text_format(path, sizeof(path), "/api/v1/simulate?%s=%s", ctl->subcommand,
                ctl_encode(encoded, sizeof(encoded), ctl->operands[0]));
    int code = ctl_get(ctl, path, &forecast);
    if (code != CTL_OK)
        return code;
    const json_t *refusal = json_find(json_object_get(forecast, "lines"), "event", "refused");
    if (refusal != NULL)
        out_error("%s", json_text(refusal, "text"));
    FOR_EACH_JSON (service, json_object_get(forecast, "services"))
        if (is_concerned(service, ctl->operands[0], is_stop))
            json_object_set_new(names, json_text(service, "name"), json_string(remark_on(service)));
    json_decref(forecast);
    return refusal == NULL ? CTL_OK : CTL_REFUSED;
}

static bool confirm_stop(const struct ctl *ctl, json_t *names)
{
    if (!ctl->is_json) {
        printf("This stops, until 'ephorctl start %s':\n", ctl->operands[0]);
        for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at))
            out_line("  %s%s", json_object_iter_key(at),
                     json_string_value(json_object_iter_value(at)));
    }
    return ask_yes(ctl, json_object_size(names) == 1 ? "Stop it?" : "Stop them?");
}

/* ---------------------------------------------------------------- the result */

static bool runs_commands(const json_t *service)
{
    FOR_EACH_JSON (member, json_object_get(service, "members"))
        if (!has_text(member, "step", "idle"))
            return true;
    return !has_text(service, "phase", "steady") && !has_text(service, "phase", "placing") &&
           !has_text(service, "phase", "stopped");
}

static enum progress judge_wait(const json_t *service)
{
    long long rule = json_number(service, "rule");
    return rule == RULE_PAUSED || rule == RULE_FROZEN ? PROGRESS_FAILS : PROGRESS_WAITS;
}

static enum progress judge_stop(const json_t *service)
{
    if (has_stage(service, "stopped"))
        return PROGRESS_REACHED;
    if (has_stage(service, "stopping"))
        return runs_commands(service) ? PROGRESS_OPEN : judge_wait(service);
    return PROGRESS_FAILS;
}

static enum progress judge_start(const json_t *service)
{
    if (json_is_string(json_object_get(json_object_get(service, "stop"), "author")))
        return PROGRESS_FAILS;
    if (runs_commands(service))
        return PROGRESS_OPEN;
    if (has_stage(service, "starting"))
        return judge_wait(service);
    return has_text(service, "state", "ok") || has_text(service, "state", "warning")
               ? PROGRESS_REACHED
               : PROGRESS_FAILS;
}

static void describe(const json_t *status, const json_t *service, bool is_stop,
                     enum progress progress, char text[ERR_TEXT_SIZE])
{
    const char *name = json_text(service, "name"), *active = json_text(service, "active");
    const json_t *problem = json_find(json_object_get(status, "problems"), "object", name);
    const char *next = json_text(json_object_get(problem, "diagnosis"), "next");
    const char *why = problem != NULL ? json_text(problem, "text") : json_text(service, "reason");
    if (progress == PROGRESS_REACHED && is_stop)
        text_format(text, ERR_TEXT_SIZE, "%s is stopped", name);
    else if (progress == PROGRESS_REACHED)
        text_format(text, ERR_TEXT_SIZE, "%s is up%s%s%s", name, active[0] == '\0' ? "" : " on ",
                    active, has_text(service, "state", "ok") ? "" : ", with a warning");
    else
        text_format(text, ERR_TEXT_SIZE, "%s has not %s: %s%s%s", name,
                    is_stop ? "stopped" : "started", why, next[0] == '\0' ? "" : ". Next: ", next);
}

struct wait {
    bool is_stop;
    json_t *names;   /* The value of each is why it has not arrived, or null if it has. */
    json_t *printed; /* This has the last line about each, because a group may start twice. */
    int64_t news_ms;
};

static int look(const struct ctl *ctl, struct wait *w, size_t counts[PROGRESS_COUNT])
{
    for (void *at = json_object_iter(w->names); at != NULL;
         at = json_object_iter_next(w->names, at)) {
        const char *name = json_object_iter_key(at);
        char text[ERR_TEXT_SIZE];
        json_t *status;
        int code = ctl_get_about(ctl, name, &status);
        if (code != CTL_OK)
            return code;
        const json_t *service = json_find(json_object_get(status, "services"), "name", name);
        enum progress progress = w->is_stop ? judge_stop(service) : judge_start(service);
        describe(status, service, w->is_stop, progress, text);
        if (service == NULL)
            text_format(text, sizeof(text), "%s was removed from the configuration", name);
        json_decref(status);
        counts[progress]++;
        json_object_iter_set_new(w->names, at,
                                 progress == PROGRESS_REACHED ? json_null() : json_string(text));
        if (progress != PROGRESS_REACHED || has_text(w->printed, name, text))
            continue;
        if (json_object_get(w->printed, name) == NULL)
            w->news_ms = now_mono_ms();
        json_object_set_new(w->printed, name, json_string(text));
        if (!ctl->is_json)
            out_line("%s", text);
    }
    return CTL_OK;
}

/* Services that wait for a failed one would wait forever, so one failure ends the wait as soon as
 * no command runs any more. */
static int wait_for_services(const struct ctl *ctl, struct wait *w)
{
    int64_t start_ms = now_mono_ms(), hopeful_ms = start_ms;
    w->news_ms = start_ms;
    while (now_mono_ms() - w->news_ms < SILENCE_MAX_MS && now_mono_ms() - hopeful_ms < RETRY_MS) {
        size_t counts[PROGRESS_COUNT] = {0};
        int code = look(ctl, w, counts);
        bool is_done = counts[PROGRESS_REACHED] == json_object_size(w->names);
        if (is_done && !ctl->is_json)
            printf("done after %.1f s\n", (double)(now_mono_ms() - start_ms) / 1000);
        if (is_done || code != CTL_OK)
            return code;
        if (counts[PROGRESS_OPEN] > 0 || counts[PROGRESS_FAILS] == 0)
            hopeful_ms = now_mono_ms();
        fflush(stdout);
        usleep(LOOK_US);
    }
    for (void *at = json_object_iter(w->names); at != NULL;
         at = json_object_iter_next(w->names, at))
        if (json_is_string(json_object_iter_value(at)))
            out_error("%s", json_string_value(json_object_iter_value(at)));
    out_error("the request remains valid; 'ephorctl why %s' shows what Ephor does next",
              ctl->operands[0]);
    return CTL_FAILED;
}

int ask_stop(const struct ctl *ctl)
{
    struct wait w = {.is_stop = strcmp(ctl->subcommand, "stop") == 0,
                     .names = json_object(),
                     .printed = json_object()};
    int code = check_rules(ctl);
    if (code == CTL_OK)
        code = find_services(ctl, w.is_stop, w.names);
    if (code == CTL_OK && w.is_stop && !confirm_stop(ctl, w.names))
        code = CTL_FAILED;
    if (code == CTL_OK)
        code = ctl_request(ctl, w.is_stop ? HANDLER_STOP : HANDLER_START,
                           json_pack("{s:s}", "service", ctl->operands[0]));
    if (code == CTL_OK) /* Without names, the request of another service keeps it stopped. */
        code = json_object_size(w.names) == 0 ? CTL_FAILED : wait_for_services(ctl, &w);
    json_decref(w.names);
    json_decref(w.printed);
    return code;
}
