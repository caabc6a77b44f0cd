/* Figures of a node: load, memory, disks, processes, a file. The program on the node tells plain
 * numbers (actions/scripts/check.sh), which are judged here by the ranges of the policy. */
#ifndef CHECKS_FIGURE_H
#define CHECKS_FIGURE_H

#include "checks/check_ops.h"
#include "orchestrator/sys/process/exec.h"

/* Judge what came for this check of kind NODE_FIGURE: any bytes. Fills in state, reason, text and
 * performance data; the rest of the observation stays. */
void figure_judge(const Ephor__Check *check, const struct exec_result *result,
                  struct observation *observation);

#endif
