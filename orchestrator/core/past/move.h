/* The move of a service from its active member to another one, phase by phase. */
#ifndef CORE_PAST_MOVE_H
#define CORE_PAST_MOVE_H

#include "orchestrator/core/core.h"
#include "orchestrator/core/rules/rule_trace.h"

/* Begin to move the service to target; NONE: stop it, and it is active nowhere then. cause: the
 * rule; automatic moves spend the budgets. why: "to NODE: reason", for the journal. */
void move_begin(struct core *core, int32_t service, int32_t target, enum rule cause,
                const char *why, struct effects *effects);

/* Make one transition of an open move, if the state allows one. True if there was one. */
bool move_advance(struct core *core, int32_t service, struct effects *effects);

/* The target cannot take over: let go of what it may have; then it is decided anew. */
void move_give_up(struct core *core, int32_t service, const char *why, struct effects *effects);

/* How an order of a move, or of the hook behind it, ended. False: no such order is open. */
bool move_outcome(struct core *core, int32_t service, const struct fact *fact,
                  struct effects *effects);

#endif
