/* The end of each step: the life cycle, role leases, probes and fences go as far as they can. */
#ifndef CORE_SETTLE_H
#define CORE_SETTLE_H

#include "orchestrator/core/core.h"

/* Carry every restart, move, grant and fence as far as the state allows, and decide anew where
 * nothing is under way. core->index is the id of the orders that this creates. */
void recovery_settle(struct core *core, struct effects *effects);

#endif
