/* Rules 23 and 31: whether a node should be switched off, and whether that is allowed now.
 * recovery/fence.h does it. */
#ifndef CORE_RULES_FENCE_RULE_H
#define CORE_RULES_FENCE_RULE_H

#include "orchestrator/core/rules/rule_trace.h"

/* Is it off, or can it be switched off? */
bool fence_can(const struct core *core, int32_t node);

/* Something of the service may go on there ("run", "answer"), and the node cannot be asked: can the
 * service be got away from it? Otherwise settles it by rule 16 or 31. */
bool fence_frees(const struct core *core, int32_t node, const struct service *service,
                 const char *what, struct rule_trace *trace, struct decision *decision);

/* Does anything wait for this node to be off? */
struct fence_wish {
    int64_t since_ms;
    int32_t service; /* that waits for it; NONE: none of this policy */
    bool is_spared;  /* by rule 31 */
    bool may_wait;   /* until it is known whether rule 31 spares the node */
    char why[LINE_SIZE];
};
bool fence_is_wanted(const struct core *core, int32_t node, struct fence_wish *wish);

/* The node that has to be off, or to answer again, before the move of this service goes on; NONE.
 */
int32_t fence_awaited(const struct core *core, int32_t service);

/* May it be switched off now? For a node of which that is wanted. */
void fence_decide(const struct core *core, int32_t node, struct rule_trace *trace,
                  struct decision *decision);

/* Should the node of this member be switched off for its service now? That is a step of the
 * planner. */
bool fence_is_due(const struct core *core, int32_t member, struct decision *decision);

/* Might any service or address wait for a node to be off? This is much cheaper than asking of each
 * node. */
bool fence_may_be_wanted(const struct core *core);

/* A node costs the budget once, however often its devices have to be asked. One that is off
 * already costs nothing, because the budget protects machines that may be healthy. */
static inline bool fence_is_paid(const struct node *node)
{
    return node->fence_tries > 0 || node->power == POWER_OFF;
}

/* Returns when the budget allows the power-off of this node. */
int64_t fence_affordable_ms(const struct core *core, const struct node *node);

/* Returns whether its devices have failed and wait for their next try, which the decision says. */
bool fence_explain_failure(const struct core *core, int32_t node, struct rule_trace *trace,
                           struct decision *d);

#endif
