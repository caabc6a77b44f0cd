#include "orchestrator/core/rules/target_node.h"

#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/state/stale.h"

bool target_node_has_answered(const struct core *core, int32_t member, int32_t lost,
                              struct rule_trace *trace, struct decision *d)
{
    int32_t i = core_member(core, member)->node;
    const struct node *node = core_node(core, i), *other = core_node(core, lost);
    bool is_leaving = shutdown_drains(core, other);
    int64_t since_ms = is_leaving ? other->leaving_ms : other->reach_since_ms;
    /* The cable that a node has lost may also be the leader's only one. */
    int32_t left = dependency_member_on(core, core_member(core, member)->service, lost);
    bool is_unplugged =
        !node_is_unreachable(other) && !is_leaving && carrier_is_missing(core, left);
    if (is_unplugged)
        since_ms = core_member_more(core, core_member(core, left))->carrier_ms + 1;
    if (core->rules < RULES_SAFE || (!node_is_unreachable(other) && !is_leaving && !is_unplugged) ||
        node->answered_ms >= since_ms)
        return true;
    if (node->ask_order == 0 || node->asked_ms < since_ms)
        d->ask = i + 1;
    if (is_leaving)
        rule_decide(d, trace, RULE_WAITING, "checking %s first: it may be shutting down like %s",
                    node->name, other->name);
    else
        rule_decide(d, trace, RULE_OUT_OF_REACH, "checking %s first: it may have failed like %s",
                    node->name, other->name);
    return false;
}

void answered_ask(struct core *core, const struct decision *d)
{
    if (d->ask == 0)
        return;
    struct node *node = core_busy_node(core, d->ask - 1);
    node->ask_order = core->index;
    node->asked_ms = core->at_ms;
}

bool answered_outcome(struct core *core, const struct fact *f)
{
    int32_t i = core_find_node(core, f->outcome.node);
    struct node *node = i == NONE ? NULL : core_node(core, i);
    if (node == NULL || node->ask_order == 0 || node->ask_order != f->outcome.order)
        return false;
    node->answered_ms = node->asked_ms;
    node->ask_order = 0;
    stale_node(core, i); /* Whoever waits for the answer has a member there. */
    return true;
}
