/* What agents say that were asked: the resource agent of a service, by its action "monitor" on a
 * node, and the fence agent of a device, by "status". */
#ifndef CHECKS_AGENT_H
#define CHECKS_AGENT_H

#include "checks/check_ops.h"
#include "orchestrator/sys/process/exec.h"

/* The agent has exited. Fills in state, reason and text. */
/* role: what the agent should say. */
void agent_judge(const struct exec_result *result, Ephor__AgentRole role,
                 struct observation *observation);
void agent_judge_device(const struct exec_result *result, struct observation *observation);

#endif
