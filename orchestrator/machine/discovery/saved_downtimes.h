/* A mistake in a policy can remove discovered nodes at once. Their maintenance and downtimes are
 * kept, so that a rollback does not send clients to a drained node. */
#ifndef MACHINE_DISCOVERY_SAVED_DOWNTIMES_H
#define MACHINE_DISCOVERY_SAVED_DOWNTIMES_H

#include "orchestrator/machine/machine.h"

/* Call this before an operator's policy, whose state is `next`, becomes the active one. */
void saved_downtimes_store(struct machine *machine, const struct core *next);

/* Call this after nodes were discovered. */
void saved_downtimes_restore(struct machine *machine);

/* So much real time has passed while core time stood still. */
void saved_downtimes_skip(struct machine *machine, int64_t skipped_ms);

#endif
