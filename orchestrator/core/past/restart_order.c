#include "orchestrator/core/past/restart_order.h"

#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/pause.h"

/* NEVER-WORSE: A service is left alone where it could not be started again. An order to stop it on
 * an unreachable node would even get that node switched off. */
static bool can_restart_along(const struct core *core, int32_t service, int32_t required)
{
    const struct service *s = core_service(core, service);
    int32_t member = s->active != NONE || s->phase == PHASE_STEADY ? s->active : s->target;
    struct decision held = {.wake_ms = NEVER_MS};
    if (core->rules < RULES_RESTART_ORDER || member == NONE || !service_has_stop(s) ||
        s->is_observed != core_service(core, required)->is_observed)
        return false;
    if (s->phase != PHASE_STEADY && s->cause == RULE_RESTART_FIRST)
        return true;
    const struct node *node = core_node_of(core, member);
    return node_standing(node) == STANDING_USABLE && node->verdict != STATE_CRITICAL &&
           pause_of(core, service) == NULL && !data_hold_applies(core, service) &&
           instances_find_rival(core, member, NULL, &held) != RIVAL_LASTING &&
           (s->active == NONE || !instances_is_pinned(core, s)) &&
           !decide_is_held(core, core_member(core, member)->node, service, NULL, &held);
}

int32_t restart_order_next_to_stop(const struct core *core, int32_t service, int32_t i)
{
    while ((i = dependency_next_user(core, service, i)) != NONE)
        if (!core_service(core, i)->is_stop_failed && can_restart_along(core, i, service))
            break;
    return i;
}

bool restart_order_waits(const struct core *core, int32_t service, int64_t *deadline_ms)
{
    for (int32_t i = NONE; (i = restart_order_next_to_stop(core, service, i)) != NONE;) {
        uint8_t phase = core_service(core, i)->phase;
        if (core->at_ms >= *deadline_ms && (phase == PHASE_CLEARING || phase == PHASE_STOPPING))
            *deadline_ms = core->at_ms + CLEAR_SLACK_MS;
        if (core->at_ms < *deadline_ms)
            return true;
    }
    return false;
}

static bool is_clearing(const struct core *core, const struct service *s)
{
    return (s->phase == PHASE_CLEARING && s->cause == RULE_RESTART_FIRST) ||
           (s->active != NONE && core_member(core, s->active)->step == STEP_CLEARING);
}

int32_t restart_order_find_waiting(const struct core *core, int32_t service)
{
    if (core->rules >= RULES_PLANNER)
        return NONE;
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;)
        if (is_clearing(core, core_service(core, i)) && can_restart_along(core, service, i))
            return i;
    return NONE;
}

bool restart_order_is_suspended(const struct service *s)
{
    return s->cause == RULE_RESTART_FIRST && s->from != NONE &&
           (s->active == NONE || s->phase != PHASE_STEADY);
}

bool restart_order_has_suspended(const struct core *core, int32_t service)
{
    for (int32_t i = NONE; (i = dependency_next_user(core, service, i)) != NONE;)
        if (restart_order_is_suspended(core_service(core, i)))
            return true;
    return false;
}

/* The checks may never notice a quick restart. Clients do not wait for the whole grace then,
 * provided that the command has succeeded. */
bool restart_order_holds_starts(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (core->rules < RULES_RESTART_ORDER || s->active == NONE)
        return false;
    const struct member *m = core_member(core, s->active);
    return m->step == STEP_CLEARING || m->step == STEP_RESTARTING ||
           (m->step == STEP_CONFIRMING && core_member_more(core, m)->is_restart_doubtful);
}

bool restart_order_has_failed_start(const struct core *core, const struct service *s, int32_t node)
{
    if (core->rules < RULES_RESTART_ORDER || s->cause != RULE_ORDERED || s->active != NONE ||
        s->phase != PHASE_STEADY || s->from == NONE)
        return false;
    const struct member *m = core_member(core, s->from);
    return m->node == node && core_member_more(core, m)->avoid_until_ms > core->at_ms;
}

void restart_order_give_up(struct core *core, int32_t service)
{
    for (int32_t i = NONE; (i = dependency_next_user(core, service, i)) != NONE;) {
        if (!restart_order_is_suspended(core_service(core, i)))
            continue;
        core_service(core, i)->cause = RULE_ORDERED;
        restart_order_give_up(core, i);
    }
}
