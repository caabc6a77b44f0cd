/* The end of each step: the life cycle, role leases, probes and fences go as far as they can. */
#ifndef CORE_SETTLE_H
#define CORE_SETTLE_H

#include "orchestrator/core/ledger/steps.h"

/* Carry every restart, move, grant and fence as far as the state allows, and decide anew where
 * nothing is under way. core->index is the id of the orders that this creates. */
void recovery_settle(struct core *core, struct effects *effects);

/* These settle one service only, so that many steps cost no more than their own services. The
 * second one returns false if the ledger refuses the step. recovery_settle has to follow. */
void settle_if_stale(struct core *core, int32_t service, struct effects *effects);
bool settle_take_step(struct core *core, const struct plan_step *step, struct effects *effects);

#endif
