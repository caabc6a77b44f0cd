/* What maintenance has to know about the members of a replicated service: a synchronous primary
 * commits nothing while it has too few standbys. */
#ifndef CORE_REPLICATION_STANDBYS_H
#define CORE_REPLICATION_STANDBYS_H

#include "orchestrator/core/replication/replication.h"

/* How many standbys the primary of this member's service needs to commit; 0: none. */
uint32_t standbys_needed(const struct core *core, int32_t member);

/* Would the other members be fewer than a primary and `needed` standbys that can confirm a write?
 * Writes the reason if so. */
bool standbys_are_too_few(const struct core *core, int32_t member, uint32_t needed,
                          char why[LINE_SIZE]);

/* Does the same without counting on the members in this site. */
bool standbys_are_too_few_outside(const struct core *core, int32_t member, uint8_t site,
                                  uint32_t needed, char why[LINE_SIZE]);

/* Has this member yet to become a standby of the current primary? */
bool standbys_must_rejoin(const struct core *core, int32_t member);

/* Does a member other than the active one report that it is a primary? */
bool standbys_include_primary(const struct core *core, int32_t service);

#endif
