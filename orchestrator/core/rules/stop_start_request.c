/* An operator's `stop` and `start`, with their refusals. */
#include "orchestrator/core/rules/requests.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/state/stale.h"

static bool is_left_alone(const struct core *core, int32_t service, char reason[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    struct decision d = {.wake_ms = NEVER_MS};
    bool is_held = !decide_is_allowed(core, service, NULL, &d);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && !is_held; i++)
        is_held = (s->is_clone || core_is_active(core, i)) &&
                  decide_is_held(core, core_member(core, i)->node, service, NULL, &d);
    if (is_held)
        text_format(reason, LINE_SIZE, "%s: %.160s", service_name(s), d.text);
    return is_held;
}

static void set_request(struct core *core, struct service *s, const struct stop_request *request)
{
    core_change_service(core, s)->stop = *request;
    stale_link_stops(core);
    stale_service(core, (int32_t)(s - core_service(core, 0)));
    stale_tied(core);
}

/* A repeated request tries failed stops again at once. */
static void forget_failures(struct core *core, struct service *s)
{
    ledger_forget_failed_stop(s);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->has_more) {
            core_change_member(core, core_member(core, i))->failed_stops = 0;
            core_change_member(core, core_member(core, i))->instance.halt_again_ms = 0;
        }
}

/* What a pause keeps running would lose what it requires, so the request would do harm. */
static bool meets_pause(const struct core *core, int32_t service, char reason[LINE_SIZE])
{
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (stop_request_find(core, i) == service && is_left_alone(core, i, reason))
            return true;
    return false;
}

static void stop(struct core *core, int32_t service, const struct fact *f, struct effects *effects)
{
    struct service *s = core_service(core, service);
    const struct stop_request before = core_service_more(core, s)->stop;
    struct stop_request request = {.since_ms = before.since_ms != 0 ? before.since_ms
                                               : core->at_ms > 0    ? core->at_ms
                                                                    : 1};
    const char *refusal = stop_request_find_refusal(s);
    char reason[LINE_SIZE];
    uint32_t others = 0;
    text_copy(request.author, sizeof(request.author), f->request.author);
    text_copy(request.reason, sizeof(request.reason), f->request.reason);
    set_request(core, s, &request);
    if (refusal != NULL || meets_pause(core, service, reason)) {
        set_request(core, s, &before);
        journal_reply(effects, false, "%s cannot be stopped: %s", service_name(s),
                      refusal != NULL ? refusal : reason);
        return;
    }
    for (int32_t i = 0; i < core_service_count(core); i++) {
        if (stop_request_find(core, i) != service)
            continue;
        others += i != service;
        forget_failures(core, core_service(core, i));
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, service_name(s),
                "stop requested by %s%s%s", request.author, request.reason[0] ? ": " : "",
                request.reason);
    journal_reply(effects, true, "%s %s%s",
                  stop_request_has_command(s) ? "stopping" : "releasing the addresses of",
                  service_name(s), others > 0 ? ", and the services that need it" : "");
}

static void start(struct core *core, int32_t service, const struct fact *f, struct effects *effects)
{
    struct service *s = core_service(core, service);
    bool had_request = core_service_more(core, s)->stop.since_ms != 0;
    char reason[LINE_SIZE];
    if (had_request) {
        set_request(core, s, &(struct stop_request){0});
        journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, service_name(s),
                    "start requested by %s%s%s", f->request.author,
                    f->request.reason[0] ? ": " : "", f->request.reason);
    }
    int32_t other = stop_request_find(core, service);
    if (other != NONE)
        journal_reply(effects, had_request, "%s stays stopped with %s: run 'ephorctl start %s'",
                      service_name(s), service_name(core_service(core, other)),
                      service_name(core_service(core, other)));
    else if (!had_request)
        journal_reply(effects, true, "%s was not stopped on request", service_name(s));
    else if (is_left_alone(core, service, reason))
        journal_reply(effects, true, "%s starts when this has ended: %s", service_name(s), reason);
    else
        journal_reply(effects, true, "starting %s", service_name(s));
}

void request_stop_or_start(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t service = core_find_service(core, f->request.service);
    if (service == NONE)
        journal_reply(effects, false, "there is no service '%s'", f->request.service);
    else if (f->request.verb == VERB_STOP)
        stop(core, service, f, effects);
    else
        start(core, service, f, effects);
}
