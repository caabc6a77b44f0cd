/* Replication positions: read regularly on every member, and when a move asks for them. */
#ifndef ACTOR_POSITIONS_H
#define ACTOR_POSITIONS_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stddef.h>

struct actor;

struct former_readers {
    struct position_reader *readers;
    size_t count;
};

/* The readers point into the active policy. Stop them before it is replaced, unless only
 * discovered nodes change, which are never replicas: then they keep their rounds and samples.
 * positions_adopt frees the former ones. */
struct former_readers positions_stop(struct actor *actor);
void positions_adopt(struct actor *actor, struct former_readers former);
void positions_close(struct actor *actor);

/* Returns a warning if an outsider can confirm this member's commits (base/followers.h), or "". */
const char *positions_warning(const struct actor *actor, size_t member, char line[LINE_SIZE]);

void positions_take_duties(struct actor *actor, const Ephor__Lead *lead);
void positions_note_promotion(struct actor *actor, const char *service);

/* Begin and report what is due. */
void positions_run(struct actor *actor);

#endif
