#include "orchestrator/core/rules/command_limit.h"

#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/state/stale.h"

static void count_service(struct core *core, const struct service *s)
{
    const int32_t moved[] = {s->from, s->target};
    core->commands++;
    for (int i = 0; i < 2 && activity_is_move_by_command(s); i++)
        if (moved[i] != NONE)
            core_busy_node(core, core_member(core, moved[i])->node)->commands++;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (activity_is_command(core_member(core, i)))
            core_busy_node(core, core_member(core, i)->node)->commands++;
}

static uint32_t count_addresses(const struct core *core, const struct service *s)
{
    uint32_t count = 0;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        count++;
    return count;
}

void command_limit_count(struct core *core)
{
    core->commands = core->handovers = 0;
    for (int32_t i = 0; (i = stale_next_handover(core, i)) != NONE; i++)
        core->handovers += count_addresses(core, core_service(core, i));
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++)
        core_node(core, i)->commands = 0;
    for (int32_t i = 0; (i = stale_next_working(core, i)) != NONE; i++)
        count_service(core, core_service(core, i));
}

static bool is_full(const struct core *core, int32_t node)
{
    return core->commands >= COMMANDS_MAX || core_node(core, node)->commands >= COMMANDS_NODE_MAX;
}

bool command_limit_has_room(const struct core *core, int32_t i, struct rule_trace *trace,
                            struct decision *d)
{
    const struct node *node = core_node(core, i);
    if (core->rules < RULES_SAFE || !is_full(core, i))
        return true;
    rule_decide(d, trace, RULE_BUSY, "%u commands are running on %s and %u in total: waiting",
                node->commands, node->name, core->commands);
    return false;
}

bool command_limit_may_hand_over(const struct core *core, struct rule_trace *trace,
                                 struct decision *d)
{
    if (core->handovers < HANDOVERS_MAX)
        return true;
    rule_decide(d, trace, RULE_BUSY, "%u addresses are being moved: waiting", core->handovers);
    return false;
}

static bool may_begin_command(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if ((activity_moves_by_command(s) || m->rule == RULE_BUSY) && !is_full(core, m->node))
            return true;
    }
    return false;
}

/* A service also has the rule of its active member, if that waits for a restart. */
static bool awaits_handover(const struct core *core, const struct service *s)
{
    return s->rule == RULE_BUSY && !ledger_is_moving(s) && s->active != NONE &&
           !activity_moves_by_command(s) && core_member(core, s->active)->rule != RULE_BUSY;
}

bool command_limit_wake(struct core *core)
{
    uint32_t commands = core->commands, handovers = core->handovers;
    bool has_woken = false;
    for (int32_t i = 0; (i = stale_next_waiting(core, i)) != NONE; i++) {
        const struct service *s = core_service(core, i);
        if (handovers < HANDOVERS_MAX && awaits_handover(core, s))
            handovers += count_addresses(core, s);
        else if (commands < COMMANDS_MAX && may_begin_command(core, s))
            commands++;
        else
            continue;
        stale_service(core, i);
        has_woken = true;
    }
    return has_woken;
}
