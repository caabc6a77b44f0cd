/* Replication positions: read regularly on every member, and when a move asks for them. */
#ifndef ACTOR_POSITIONS_H
#define ACTOR_POSITIONS_H

struct actor;

/* The readers point into the active policy. Close them before it is replaced, unless only
 * discovered nodes change, which are never replicas: then they keep their rounds and samples. */
void positions_adopt(struct actor *actor);
void positions_close(struct actor *actor);

void positions_note_promotion(struct actor *actor, const char *service);

/* Begin and report what is due. */
void positions_run(struct actor *actor);

#endif
