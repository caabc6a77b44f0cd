#include "orchestrator/core/ledger/refuge.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"

int32_t refuge_find(const struct core *core, int32_t head)
{
    const struct service *s = core_service(core, head);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_instance_of(core, i)->is_refuge)
            return i;
    return NONE;
}

static void set_refuge(struct core *core, int32_t member, bool is_refuge)
{
    if (member != NONE)
        core_change_member(core, core_member(core, member))->instance.is_refuge = is_refuge;
}

/* A return is tried once, and a stop on request ends what the drain has begun. */
void refuge_note_goal(struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (s->cause != RULE_DRAIN && s->cause != RULE_DRAIN_UNDONE && s->cause != RULE_STOPPED)
        return;
    set_refuge(core, refuge_find(core, service), false);
    if (s->cause == RULE_DRAIN && !s->is_observed && s->from != NONE &&
        core_member(core, s->from)->verdict != STATE_CRITICAL)
        set_refuge(core, s->from, true);
}

void refuge_note_arrival(struct core *core, int32_t service)
{
    int32_t head = dependency_head(core, service), refuge = refuge_find(core, head);
    int32_t node = core_member(core, core_service(core, service)->active)->node;
    for (int32_t i = head; i != NONE && refuge != NONE;
         i = dependency_next_of_group(core, head, i)) {
        const struct service *s = core_service(core, i);
        if (i != service && !s->is_stopped &&
            (ledger_progress(s) < GOAL_SERVING || !dependency_is_on(core, i, node)))
            return;
    }
    set_refuge(core, refuge, false);
}
