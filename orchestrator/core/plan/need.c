#include "orchestrator/core/plan/need.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/tie_walk.h"

static int32_t node_of_goal(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int32_t member = ledger_progress(s) < GOAL_BETWEEN ? s->active : ledger_goal(s).member;
    member = member == NONE ? s->from : member;
    return member == NONE ? NONE : core_member(core, member)->node;
}

/* A service in between passes on the need of its own node. */
static int32_t find_need(const struct core *core, int32_t user, int32_t base, int32_t node)
{
    int32_t between = tie_walk_find_first(core, user, base);
    if (between == NONE || (between == base && !dependency_is_local(core, user, base)))
        return NEEDS_WHOLE;
    if (between == base)
        return node == NONE ? NEEDS_ANY : dependency_member_on(core, base, node);
    if (!dependency_is_local(core, user, between) ||
        (node != NONE && dependency_member_on(core, between, node) == NONE))
        node = node_of_goal(core, between);
    return find_need(core, between, base, node);
}

/* Any member will do, so the need is for the one that will last longest. The wish to stop one
 * never raises its rank, or what blocks that stop would come and go with the wish. */
static int32_t find_last(const struct core *core, const struct service *s)
{
    int32_t last = NEEDS_ANY;
    for (int32_t i = s->member_first, best = -1; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        bool is_there =
            !node_is_unreachable(core_node_of(core, i)) && !ledger_instance_of(core, i)->is_halted;
        bool works = m->verdict <= STATE_WARNING && !node_is_unreachable(core_node_of(core, i));
        int32_t rank = !ledger_is_interrupted(core, i)      ? (works      ? 4
                                                               : is_there ? 2
                                                                          : 0)
                       : ledger_running(m) == COMMAND_CLEAR ? 2 + works
                                                            : 1;
        last = rank > best ? i : last;
        best = rank > best ? rank : best;
    }
    return last;
}

/* Most services are needed as a whole by all, which takes no search. */
int32_t need_of(const struct core *core, int32_t user, int32_t base, int32_t node)
{
    if (!dependency_may_be_local(core_service(core, base)))
        return NEEDS_WHOLE;
    int32_t need = find_need(core, user, base, node);
    return need == NEEDS_ANY && node != NONE ? find_last(core, core_service(core, base)) : need;
}

int32_t need_of_active(const struct core *core, int32_t user, int32_t base)
{
    int32_t active = core_service(core, user)->active;
    return active == NONE ? NEEDS_WHOLE
                          : need_of(core, user, base, core_member(core, active)->node);
}
