/* After a promotion, each other member of a replicated service runs the command `rejoin`, which
 * makes it follow the new primary. A member that is away does so when it is back. It also
 * repairs a standby whose position command asks for that. */
#ifndef CORE_REPLICATION_REJOIN_H
#define CORE_REPLICATION_REJOIN_H

#include "orchestrator/core/core.h"

/* Of an idle member: begin if that is due, or lower *wake_ms to when it will be. True: it begins.
 */
bool rejoin_begin(struct core *core, int32_t member, int64_t *wake_ms, struct effects *effects);

/* Of a member that is rejoining: end that when its time is over or its node is gone. */
bool rejoin_advance(struct core *core, int32_t member, struct effects *effects);

void rejoin_outcome(struct core *core, int32_t member, const struct fact *f,
                    struct effects *effects);

/* Has a member been promoted, or has the primary lost data, since this member's open rejoin was
 * ordered? It could then discard writes that were never given up, and must not begin any more. */
bool rejoin_is_superseded(const struct core *core, int32_t member);

#endif
