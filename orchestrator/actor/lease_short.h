/* Short leases, of the fast profile (core/rules/profile.h). A hold line may always give less than
 * the grant allows, and lease_expiry.c waits for what each line gave. So the choice is made line by
 * line: short while everything is on time, the granted lease at the first sign of overload. */
#ifndef ACTOR_LEASE_SHORT_H
#define ACTOR_LEASE_SHORT_H

#include "orchestrator/actor/node.h"

/* The shortest one that a line to this node would give now; 0: it would give none. */
uint32_t short_lease_choose(const struct actor_node *node);

/* The lease of this order in a line with short leases, or without. */
uint32_t short_lease_of(const struct pending_order *pending, bool is_short);

/* Until the next line, or until short leases expire if that is sooner; 0: none are in use. */
int64_t short_lease_period_ms(const struct actor_node *node);

/* A hold line was sent to the node. Prepares its shell if short leases may follow. */
void short_lease_note_line(struct actor_node *node, bool is_short);

/* The node has answered, before anything else is made of that. is_held: the newest hold line. */
void short_lease_note_answer(struct actor_node *node, bool is_held);

/* A timer of this process has fired so much too late. */
void short_lease_note_lateness(struct actor *actor, int64_t late_ms);

/* Report a node as unreachable as soon as its short leases have expired without an answer. Its
 * session stays open: a late answer shows an overload. */
void short_lease_check(struct actor_node *node);

#endif
