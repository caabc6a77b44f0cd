#include "orchestrator/core/past/move_guards.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/past/strays.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/rules/dependencies.h"

static int32_t next_active_user(const struct core *core, int32_t service, int32_t i)
{
    while ((i = dependency_next_user(core, service, i)) != NONE) {
        const struct service *user = core_service(core, i);
        if (ledger_is_moving(user) || (user->active != NONE && !ledger_has_failed_stop(user)))
            break;
    }
    return i;
}

bool dependency_is_cleared(const struct core *core, int32_t service)
{
    return next_active_user(core, service, NONE) == NONE;
}

int64_t dependency_clear_ms(const struct core *core, int32_t service)
{
    int64_t clear_ms = 0;
    for (int32_t i = NONE; (i = next_active_user(core, service, i)) != NONE;) {
        int64_t stop_ms =
            service_settings(core_service(core, i))->stop_timeout_ms + (int64_t)CLEAR_SLACK_MS;
        clear_ms = stop_ms > clear_ms ? stop_ms : clear_ms;
    }
    return clear_ms;
}

/* Is this follower being stopped because its head fails over from the same node? Once the head has
 * arrived, that only holds for a follower that is down. */
static bool dependency_follows_failover(const struct core *core, const struct service *s)
{
    const struct member *from = core_member(core, s->from);
    const struct service *head = core_service(core, dependency_head(core, from->service));
    struct ledger_goal goal = ledger_goal(head);
    if (core->rules < RULES_HEALTH || head == s || goal.urgency != MOVE_FAILURE ||
        goal.origin == NONE)
        return false;
    return core_member(core, goal.origin)->node == from->node && goal.member != NONE &&
           goal.member != goal.origin &&
           (ledger_is_moving(head) || from->verdict == STATE_CRITICAL);
}

/* A planned move is not worth a node that can still be asked, nor is a service that has no other
 * place. */
static bool fence_has_cause(const struct core *core, const struct service *s)
{
    bool is_failure = ledger_goal(s).urgency == MOVE_FAILURE && s->target != s->from;
    return is_failure || dependency_follows_failover(core, s) ||
           !node_is_reached(core_node(core, core_member(core, s->from)->node));
}

bool fence_is_worth(const struct core *core, const struct service *s)
{
    return fence_can(core, core_member(core, s->from)->node) && fence_has_cause(core, s);
}

bool move_can_isolate(const struct core *core, const struct service *s)
{
    return fence_has_cause(core, s) && isolation_is_possible(core, s->from, NULL);
}

bool move_can_go_on(const struct core *core, const struct service *s)
{
    return s->fencing == FENCING_NONE || fence_is_worth(core, s) || move_can_isolate(core, s);
}

bool move_is_old_node_back(const struct core *core, const struct service *s)
{
    const struct node *node = s->from == NONE ? NULL : core_node_of(core, s->from);
    return core->rules >= RULES_SAFE && node != NULL && service_has_stop(s) &&
           s->from != s->target && node->reach == REACH_UP && node->reach_since_ms > s->since_ms;
}

bool move_is_target_off(const struct core *core, const struct service *s)
{
    bool is_there = s->phase == PHASE_STARTING || move_takes_vips(s) || s->phase == PHASE_VERIFYING;
    return is_there && core_node_of(core, s->target)->fence == FENCE_DONE;
}

enum rival move_find_rival(struct core *core, const struct service *s)
{
    struct decision unused;
    if (s->target == NONE)
        return RIVAL_NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        strays_prepare_stop(core, i);
    return unconfirmed_stop_comes_first(core, s)
               ? RIVAL_PASSING
               : instances_find_rival(core, s->target, NULL, &unused);
}
