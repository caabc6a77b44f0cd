#include "orchestrator/core/ledger/stop_request.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

/* Clones are not probed, so only their checks show an instance. One that begins to pass so soon
 * after the request may still show the start that the request has interrupted. */
enum { LAST_PASS_MS = 60000 };

static bool has_request(const struct core *core, int32_t service)
{
    return core_service_more(core, core_service(core, service))->stop.since_ms != 0;
}

/* Returns a stopped service that this one follows or requires, or NONE. */
static int32_t find_stopped_base(const struct core *core, int32_t service)
{
    int32_t head = dependency_head(core, service);
    if (head != service && core_service(core, head)->is_stopped)
        return head;
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;)
        if (core_service(core, i)->is_stopped)
            return i;
    return NONE;
}

void stop_request_spread(struct core *core)
{
    bool has_grown = false;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        s->is_stopped = has_request(core, i) && !s->is_observed;
        has_grown |= s->is_stopped;
    }
    while (has_grown) {
        has_grown = false;
        for (int32_t i = 0; i < core_service_count(core); i++) {
            struct service *s = core_service(core, i);
            if (s->is_stopped || !s->is_tied || s->is_observed ||
                find_stopped_base(core, i) == NONE)
                continue;
            s->is_stopped = has_grown = true;
        }
    }
}

/* Ties have no circles. */
int32_t stop_request_find(const struct core *core, int32_t service)
{
    if (!core_service(core, service)->is_stopped)
        return NONE;
    while (service != NONE && !has_request(core, service))
        service = find_stopped_base(core, service);
    return service;
}

/* ---------------------------------------------------------------- the state of the service */

bool stop_request_is_defied(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    int32_t asked = stop_request_find(core, m->service);
    if (asked != NONE && ledger_instance_of(core, member)->is_halted)
        return m->verdict == STATE_OK &&
               m->since_ms >
                   core_service_more(core, core_service(core, asked))->stop.since_ms + LAST_PASS_MS;
    return asked != NONE && s->active == NONE && !ledger_is_moving(s) && service_has_stop(s) &&
           probe_applies(core, m->service) && probe_of(core, member)->instance == INSTANCE_FOUND &&
           !ledger_needs_stop(core, member) && !ledger_is_busy(m);
}

static bool may_run(const struct core *core, const struct service *s, int32_t member)
{
    const struct member_instance *instance = ledger_instance_of(core, member);
    if (node_is_off(core_node_of(core, member)))
        return false;
    return s->active == member || ledger_needs_stop(core, member) ||
           stop_request_is_defied(core, member) || (s->is_clone && !instance->is_halted);
}

static bool has_failed_stop(const struct core *core, const struct service *s, int32_t member)
{
    return (s->active == member && ledger_has_failed_stop(s)) ||
           ledger_instance_of(core, member)->failed_halts > 0 ||
           core_member_more(core, core_member(core, member))->failed_stops > 0;
}

int32_t stop_request_find_stuck(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && s->is_stopped; i++)
        if (may_run(core, s, i) &&
            (has_failed_stop(core, s, i) || stop_request_is_defied(core, i) ||
             node_is_unreachable(core_node_of(core, i))))
            return i;
    return NONE;
}

enum stop_stage stop_request_stage(const struct core *core, const struct service *s)
{
    if (!s->is_stopped)
        return stop_request_excuses(core, s) ? STOP_STAGE_STARTING : STOP_STAGE_NONE;
    if (stop_request_is_stuck(core, s))
        return STOP_STAGE_STUCK;
    bool is_left = s->active != NONE || ledger_is_moving(s) || activity_has_commands(core, s);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        is_left |= may_run(core, s, i);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        is_left |= core_vip(core, i)->phase != VIP_FREE;
    return is_left ? STOP_STAGE_STOPPING : STOP_STAGE_STOPPED;
}

static bool is_order(enum rule rule)
{
    return rule == RULE_STOPPED || rule == RULE_ORDERED || rule == RULE_TOGETHER ||
           rule == RULE_WAITING || rule == RULE_BUSY;
}

static bool awaits_failed_base(const struct core *core, int32_t service)
{
    int32_t head = dependency_head(core, service);
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;)
        if (core_service(core, i)->verdict == STATE_CRITICAL || awaits_failed_base(core, i))
            return true;
    return head != service && core_service(core, head)->verdict == STATE_CRITICAL;
}

/* The checks of an address still show the stop for a moment after its return. Returns until when
 * that is expected, or 0. */
static int64_t find_address_grace_ms(const struct core *core, const struct service *s)
{
    int64_t until_ms = 0;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        bool is_awaited = vip->phase == VIP_GRANTED && vip->denied_ms == 0;
        for (int32_t c = vip->checks; c != NONE; c = core_check(core, c)->next)
            is_awaited |= vip->phase == VIP_HELD && core_check(core, c)->verdict != STATE_OK;
        if (is_awaited && vip->since_ms + ANNOUNCED_MS > until_ms)
            until_ms = vip->since_ms + ANNOUNCED_MS;
    }
    return until_ms > core->at_ms ? until_ms : 0;
}

/* If a service that it waits for has failed, its own outage is no longer planned either. */
static bool is_starting(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (awaits_failed_base(core, service) || fence_awaited(core, service) != NONE)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_instance_of(core, i)->is_halted &&
            is_order((enum rule)core_member(core, i)->rule))
            return true;
    return activity_is_open(core, s) || (s->active == NONE && is_order((enum rule)s->rule));
}

enum state stop_request_review(struct core *core, int32_t service, enum state state)
{
    struct service *s = core_service(core, service);
    if (!stop_request_excuses(core, s))
        return state;
    bool is_up = state <= STATE_WARNING && !activity_is_open(core, s) && s->rule != RULE_STOPPED;
    int64_t grace_ms = s->is_stopped ? 0 : find_address_grace_ms(core, s);
    bool is_resting = s->is_stopped || grace_ms > 0 || (!is_up && is_starting(core, service));
    if (grace_ms > 0 && grace_ms < s->wake_ms)
        s->wake_ms = grace_ms;
    core_change_service(core, s)->is_resting = is_resting;
    if (s->is_stopped)
        return stop_request_is_stuck(core, s) ? STATE_WARNING : STATE_OK;
    return is_resting && state == STATE_CRITICAL ? STATE_UNKNOWN : state;
}

void stop_request_note_failure(struct core *core, struct service *s)
{
    if (core_service_more(core, s)->is_resting)
        core_change_service(core, s)->is_resting = false;
}

/* ---------------------------------------------------------------- requests */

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
    stop_request_spread(core);
    stale_service(core, (int32_t)(s - core_service(core, 0)));
    stale_tied(core);
}

static const char *find_refusal(const struct service *s)
{
    if (s->is_observed)
        return "it is only observed (mode = \"observe\")";
    if (!stop_request_has_command(s) && s->vips == NONE)
        return "it has no address, and no agent or command that stops it";
    return NULL;
}

bool stop_request_is_possible(const struct service *s)
{
    return find_refusal(s) == NULL;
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
    const char *refusal = find_refusal(s);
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
    bool had_request = has_request(core, service);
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

void stop_request_apply(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t service = core_find_service(core, f->request.service);
    if (service == NONE)
        journal_reply(effects, false, "there is no service '%s'", f->request.service);
    else if (f->request.verb == VERB_STOP)
        stop(core, service, f, effects);
    else
        start(core, service, f, effects);
}
