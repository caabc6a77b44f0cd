/* The actor's side of the monitor (monitored_hosts.h). The actor alone decides which of the two has
 * the session of a node. It passes on the monitor's reports only for the nodes that the monitor has
 * at that moment, so that a late report cannot overwrite one of its own.
 *
 * The actor borrows a monitored host while an order or a roll names it, and when a lease loop may
 * have left something there. */
#ifndef ACTOR_DELEGATION_H
#define ACTOR_DELEGATION_H

#include "orchestrator/actor/actor.h"

/* Divides the nodes of a new policy, before they are adopted. */
void delegation_divide(struct actor *actor, const Ephor__Policy *few,
                       const ProtobufCBinaryData *policy);

/* Informs the monitor and the checkers. With `repeats`, the monitor reports all nodes again. */
void delegation_send(struct actor *actor, bool repeats);

/* The monitor answers this with the state of each session, for the status process. */
void delegation_send_lead(struct actor *actor);

/* Borrows the nodes that the message needs, or passes it on. The actor handles it afterwards. */
void delegation_on_quorum(struct actor *actor, const Ephor__Message *m);

void delegation_link(struct actor *actor, int fd); /* Takes the link to a new monitor. */
void delegation_run(struct actor *actor);          /* Gives back nodes that are no longer needed. */
void delegation_close(struct actor *actor);

#endif
