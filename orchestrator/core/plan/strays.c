/* A stray is an instance that may be active although its service belongs elsewhere: a move has left
 * it without a stop, or its node has started it. The ledger says when its stop is due.
 *
 * ORDERED holds for strays, too. Next to an active member, a stray is a danger and has only the
 * users on its own node. While the service has no other instance, any dependant may be using it. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/plan/next_step.h"
#include "orchestrator/core/plan/order.h"
#include "orchestrator/core/recovery/findings.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/tie_walk.h"

/* A move may have gone on without the stop, while the node was away. */
static bool is_being_left(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (!ledger_is_moving(s) || !service_has_stop(s))
        return false;
    return ledger_progress(s) < GOAL_BETWEEN
               ? s->active == member
               : ledger_goal(s).origin == member && ledger_goal(s).member != member &&
                     core_member_more(core, m)->unconfirmed_stop_ms != 0;
}

/* A failed stop is no stop, so it holds the instances beneath it. */
static bool is_in_the_way(const struct core *core, int32_t member, int32_t base)
{
    const struct member *m = core_member(core, member);
    bool is_stuck =
        findings_show_active(core, member) && core_member_more(core, m)->failed_stops > 0;
    return (instances_is_stray(core, member) || ledger_needs_stop(core, member) ||
            is_being_left(core, member)) &&
           (is_stuck || instances_is_in_hand(core, member)) && m->service != base &&
           tie_walk_find_first(core, m->service, base) != NONE;
}

static bool awaits_users(const struct core *core, const struct member *m)
{
    const struct service *s = core_service(core, m->service);
    if (!s->has_users)
        return false;
    for (int32_t i = core_node(core, m->node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        if (is_in_the_way(core, i, m->service))
            return true;
    /* Nothing stops the dependants of a group that is taken over where it runs. */
    int32_t head = dependency_head(core, m->service);
    for (int32_t i = head; i != NONE; i = dependency_next_of_group(core, head, i))
        if (ledger_is_moving(core_service(core, i)) && (i == m->service || !ledger_is_moving(s)) &&
            order_takes_over(core, core_service(core, i)))
            return false;
    bool has_lapsed = ledger_progress(s) == GOAL_SET && ledger_was_moved_by(s, RULE_ROLE_LEASE);
    return (s->active == NONE || ledger_progress(s) == GOAL_BETWEEN || has_lapsed) &&
           order_find_active_user(core, m->service) != NONE;
}

bool plan_stray(const struct core *core, int32_t member, struct decision *d, enum action *action)
{
    const struct member *m = core_member(core, member);
    if (ledger_is_busy(m) || !unconfirmed_stop_is_due(core, member) || awaits_users(core, m))
        return false;
    if (!instances_stop_takes_turn(core, member) || command_limit_has_room(core, m->node, NULL, d))
        *action = ACTION_STOP_STRAY;
    return true;
}
