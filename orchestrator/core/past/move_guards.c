#include "orchestrator/core/past/move_guards.h"

#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/isolation.h"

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
        instances_prepare_stop(core, i);
    return unconfirmed_stop_comes_first(core, s)
               ? RIVAL_PASSING
               : instances_find_rival(core, s->target, NULL, &unused);
}
