/* The actor's beat checks the deadlines of everything that is under way. While there is no such
 * work it rests: it then comes rarely, and does not measure how late it is, because no answer can
 * be mistaken for overdue. */
#ifndef ACTOR_BEAT_H
#define ACTOR_BEAT_H

#include <stdbool.h>

struct actor;

enum { BEAT_MS = 50, BEAT_REST_MS = 1000 };

/* Call this wherever work with a deadline may begin outside the beat. */
void beat_resume(struct actor *actor);
void beat_rest_if_idle(struct actor *actor);

/* The first step of a beat. Returns whether it is so late that nodes must not be blamed. */
bool beat_note_lateness(struct actor *actor);

#endif
