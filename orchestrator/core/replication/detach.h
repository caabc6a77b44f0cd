/* Rule 51. A commit needs k of the n standbys. Once n - k + 1 of them are disconnected for good,
 * the old primary can acknowledge nothing more, and one of them has each write that it did
 * acknowledge. */
#ifndef CORE_REPLICATION_DETACH_H
#define CORE_REPLICATION_DETACH_H

#include "orchestrator/core/replication/replication.h"

enum { DETACH_AGAIN_MS = 10000 };

/* Returns NULL if the service has no such command. */
struct replication *detach_of(const struct core *core, int32_t service);

/* Returns why the standbys of this primary cannot be detached now, or NULL. */
const char *detach_find_flaw(const struct core *core, const struct replication *r, int32_t primary);

void detach_begin_all(struct core *core, struct replication *r);

/* Updates r->detaching. It becomes DETACHING_UNUSED if too few standbys can still succeed. */
void detach_review(struct core *core, struct replication *r);

/* Might the old primary still send writes to standbys that are not detached? */
bool detach_is_relied_on(const struct core *core, const struct replication *r);

/* These are for COMMAND_DETACH. The first two return whether it has begun, or ended. */
bool detach_begin(struct core *core, int32_t member, struct effects *effects);
bool detach_advance(struct core *core, int32_t member, struct effects *effects);
void detach_outcome(struct core *core, int32_t member, const struct fact *f,
                    struct effects *effects);

#endif
