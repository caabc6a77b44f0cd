/* What the ledger records of a move under the planner: its goal, its commands, and their outcomes.
 * Only steps.c and requests of operators take a step. The other functions record facts.
 */
#ifndef CORE_LEDGER_MOVE_RECORD_H
#define CORE_LEDGER_MOVE_RECORD_H

#include "orchestrator/core/ledger/steps.h"

void move_take_step(struct core *core, const struct plan_step *step, struct effects *effects);

/* Returns false if no such order is open. */
bool move_take_outcome(struct core *core, int32_t service, const struct fact *f,
                       struct effects *effects);

/* The target of the open move has failed, which gives up its node for the whole group. */
void move_note_failure(struct core *core, int32_t service, const char *why,
                       struct effects *effects);

/* Records the end of an isolation or a comparison, or a foreign address. Returns whether it has. */
bool move_review(struct core *core, int32_t service, struct effects *effects);

/* Would ACTION_CALM change anything for this service, which has an active member? */
bool move_remembers_failure(const struct core *core, const struct service *s);

#endif
