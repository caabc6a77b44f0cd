/* Rule 44. A lapse is a move by rule 19 away from a member whose checks passed until its node was
 * reachable again: the lease was too short for a lossy network or an overloaded machine. Delaying
 * such moves would leave clients without an address, so the leases get longer instead. */
#ifndef CORE_RULES_LAPSES_H
#define CORE_RULES_LAPSES_H

#include "orchestrator/core/core.h"

/* Addresses leave this member by rule 19. */
void lapses_note_move(struct core *core, int32_t member);

/* Counts the lapses of a service and updates service_more.stretches. Returns when time alone may
 * change that, or NEVER_MS. */
int64_t lapses_review(struct core *core, struct service *service, struct effects *effects);

/* Describes the problem, or returns NULL if the service has none. */
const char *lapses_problem(const struct core *core, const struct service *service,
                           char text[LINE_SIZE]);

#endif
