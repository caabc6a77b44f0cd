/* Rule 57. A drain is complete only when the whole group has been started on another node. Until
 * then, work on the drained node cannot have begun, so that node is the last place to try. */
#ifndef CORE_LEDGER_REFUGE_H
#define CORE_LEDGER_REFUGE_H

#include "orchestrator/core/core.h"

/* Call these when a service gets a goal, and when it has reached one. */
void refuge_note_goal(struct core *core, int32_t service);
void refuge_note_arrival(struct core *core, int32_t service);

/* Returns the member that an incomplete drain has left, or NONE. */
int32_t refuge_find(const struct core *core, int32_t head);

#endif
