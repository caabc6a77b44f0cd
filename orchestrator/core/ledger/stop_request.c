#include "orchestrator/core/ledger/stop_request.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fence_rule.h"

/* Clones are not probed, so only their checks show an instance. One that begins to pass so soon
 * after the request may still show the start that the request has interrupted. */
enum { LAST_PASS_MS = 60000 };

static bool has_request(const struct core *core, int32_t service)
{
    return core_service_more(core, core_service(core, service))->stop.since_ms != 0;
}

/* Ties have no circles. */
int32_t stop_request_find(const struct core *core, int32_t service)
{
    if (!core_service(core, service)->is_stopped)
        return NONE;
    while (service != NONE && !has_request(core, service))
        service = dependency_find_stopped(core, service);
    return service;
}

void stop_request_explain(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d)
{
    const struct service *asked = core_service(core, stop_request_find(core, service));
    const struct stop_request *stop = &core_service_more(core, asked)->stop;
    rule_decide(d, trace, RULE_STOPPED, "%s was stopped by %s%s%s", service_name(asked),
                stop->author, stop->reason[0] != '\0' ? ": " : "", stop->reason);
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
            is_order((enum rule)core_member(core, i)->rule) &&
            !node_is_unreachable(core_node_of(core, i)) &&
            dependency_find_failed_base(core, i) == NONE)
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

const char *stop_request_find_refusal(const struct service *s)
{
    if (s->is_observed)
        return "it is only observed (mode = \"observe\")";
    if (!stop_request_has_command(s) && s->vips == NONE)
        return "it has no address, and no agent or command that stops it";
    return NULL;
}
