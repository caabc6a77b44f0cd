/* Has a node answered since another one was lost? What takes several nodes away at once is noticed
 * one by one, and a service is not to go from one lost node to the next. */
#ifndef CORE_RULES_TARGET_NODE_H
#define CORE_RULES_TARGET_NODE_H

#include "orchestrator/core/rules/rule_trace.h"

/* For a member that is to take over from a node that is out of reach or shutting down. Settles the
 * decision if its node has to be asked first. */
bool target_node_has_answered(const struct core *core, int32_t member, int32_t lost,
                              struct rule_trace *trace, struct decision *decision);

/* Ask the node that the decision waits for. */
void answered_ask(struct core *core, const struct decision *decision);

bool answered_outcome(struct core *core, const struct fact *fact);

#endif
