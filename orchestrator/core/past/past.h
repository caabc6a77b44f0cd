/* The life cycle of rules 14 to 18: each service runs a script of phases, and each member one of
 * steps. Stored logs and controllers of earlier releases depend on its exact results, so nothing in
 * this folder may change what it does; tests/past/ compares it with the releases.
 *
 * This is the only header of the folder that other code may include, and only the core may. */
#ifndef CORE_PAST_PAST_H
#define CORE_PAST_PAST_H

#include "orchestrator/core/life_cycle.h"

extern const struct life_cycle past_life_cycle;

/* Returns the service whose restart waits for the stop of this one, or NONE. */
int32_t restart_order_find_waiting(const struct core *core, int32_t service);

/* ---- Active/active addresses, which the planner does not place yet. */

/* Its holder did not take this address: it goes to another one. */
void spread_refused(struct core *core, struct vip *vip, struct effects *effects);

/* What is done about it now, for people: it never acts. */
void spread_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                   struct decision *decision);

/* Make one transition, if the state allows one. True if there was one. */
bool spread_advance(struct core *core, int32_t service, struct effects *effects);

#endif
