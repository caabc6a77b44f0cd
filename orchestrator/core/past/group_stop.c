#include "orchestrator/core/past/group_stop.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/state/stale.h"

enum { RETRY_MS = 60000 };

bool planned_move_was_blocked_by(const struct core *core, int32_t follower)
{
    const struct service *s = core_service(core, follower);
    return core->rules >= RULES_HEALTH && s->cause == RULE_ORDERED && s->active != NONE &&
           s->from == s->active && dependency_head(core, follower) != follower &&
           core_member_more(core, core_member(core, s->active))->failed_stops > 0;
}

bool planned_move_backs_off(const struct core *core, int32_t head, enum rule cause,
                            struct rule_trace *trace, struct decision *d)
{
    const struct service *h = core_service(core, head);
    char wait[32];
    if (dependency_head(core, head) != head || h->active == NONE || cause == RULE_OPERATOR ||
        cause == RULE_DRAIN ||
        !planned_move_is_optional(core, head, core_member(core, h->active)->node, cause))
        return false;
    for (int32_t i = NONE; (i = dependency_next_follower(core, head, i)) != NONE;) {
        if (!planned_move_was_blocked_by(core, i))
            continue;
        const struct service *s = core_service(core, i);
        int64_t retry_ms = core_service_more(core, s)->moved_ms +
                           unconfirmed_stop_delay_ms(core, core_member(core, s->active), RETRY_MS);
        if (core->at_ms >= retry_ms)
            continue;
        rule_wake(d, retry_ms);
        rule_decide(d, trace, RULE_TOGETHER,
                    "the last stop of %s failed; the next try to move is in %s", service_name(s),
                    rule_time_left(core, trace, retry_ms, wait));
        return true;
    }
    return false;
}

bool planned_move_is_blocked_by(const struct core *core, int32_t follower)
{
    int32_t head = dependency_head(core, follower);
    const struct service *s = core_service(core, follower), *h = core_service(core, head);
    int32_t node = core_member(core, s->from)->node;
    return core->rules >= RULES_HEALTH && s->cause == RULE_ORDERED && h->phase == PHASE_CLEARING &&
           !h->is_stop_failed && h->from != NONE && core_member(core, h->from)->node == node &&
           !core_node(core, node)->in_maintenance &&
           planned_move_is_optional(core, head, node, (enum rule)h->cause) &&
           planned_move_is_optional(core, follower, node, (enum rule)h->cause);
}

bool planned_move_awaits_stop(const struct core *core, int32_t service)
{
    for (int32_t i = NONE; (i = dependency_next_user(core, service, i)) != NONE;) {
        const struct service *s = core_service(core, i);
        if ((s->phase == PHASE_CLEARING || s->phase == PHASE_STOPPING) && s->from != NONE &&
            planned_move_is_blocked_by(core, i))
            return true;
    }
    return false;
}

void move_cancel_group(struct core *core, int32_t follower, struct effects *effects)
{
    int32_t head = dependency_head(core, follower);
    struct service *h = core_service(core, head);
    journal_add(effects, SEVERITY_WARNING, EVENT_HOLD, service_name(h),
                "not moved (rule %d): %s belongs with it, and could not be stopped", RULE_TOGETHER,
                service_name(core_service(core, follower)));
    journal_identify(effects, RULE_TOGETHER, "", "");
    /* A failover may need this move of the budget, and the target, which is not to blame. */
    if (h->cause == RULE_FAILBACK || h->cause == RULE_BETTER_MEMBER)
        budget_refund(&core_change_service(core, h)->moves);
    move_look_around(core, h->target);
    h->target = NONE;
    move_cancel(core, h);
    for (int32_t i = NONE; (i = dependency_next_follower(core, head, i)) != NONE;)
        if (core_service(core, i)->phase == PHASE_CLEARING &&
            core_service(core, i)->cause == RULE_ORDERED)
            move_cancel(core, core_service(core, i));
    stale_services(core);
}
