/* Replication positions: read regularly on every member, and when a move asks for them. */
#ifndef ACTOR_POSITIONS_H
#define ACTOR_POSITIONS_H

struct actor;

/* For the active policy, into which they point: close them before that is replaced. */
void positions_adopt(struct actor *actor);
void positions_close(struct actor *actor);

/* Begin and report what is due. */
void positions_run(struct actor *actor);

#endif
