/* Gives the outcome of an order to the address, node, member or service that waits for it. */
#ifndef CORE_RECOVERY_OUTCOMES_H
#define CORE_RECOVERY_OUTCOMES_H

#include "orchestrator/core/core.h"

void recovery_outcome(struct core *core, const struct fact *fact, struct effects *effects);

#endif
