/* Rule 33: so many commands run on nodes at once, on each and in all. When thousands of services
 * fail together, the others wait for their turn: an actor that is busy with commands would extend
 * no leases, and sshd has a limit of its own. Planned moves of addresses take turns, too, so that
 * the clients of the first address do not wait for the thousandth. */
#ifndef CORE_RULES_COMMAND_LIMIT_H
#define CORE_RULES_COMMAND_LIMIT_H

#include "orchestrator/core/rules/rule_trace.h"

/* Count what is under way: node.commands, core.commands, core.handovers. */
void command_limit_count(struct core *core);

/* May a command begin on this node? Otherwise settles the decision by rule 33. */
bool command_limit_has_room(const struct core *core, int32_t node, struct rule_trace *trace,
                            struct decision *decision);

/* The same for the planned move of a service that moves without commands. */
bool command_limit_may_hand_over(const struct core *core, struct rule_trace *trace,
                                 struct decision *decision);

/* Look again at as many as may begin now. False: nobody waits. */
bool command_limit_wake(struct core *core);

#endif
