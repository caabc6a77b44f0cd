/* What has to be worked out anew. A step looks only at what it changed: a check whose opinions
 * changed, its target, the service of that, and whatever's time has come. All of this is scratch,
 * no state: everything worked out anew gives the same (the explorer sees to that). */
#ifndef CORE_STATE_STALE_H
#define CORE_STATE_STALE_H

#include "orchestrator/core/core.h"

/* Make the lists of checks by target, of members by node, and of VIPs by service. */
void stale_link(struct core *core);

/* Derives is_stopped of all services from the requests and the ties. */
void stale_link_stops(struct core *core);
void stale_link_appended(struct core *core, const struct core_shape *before);

void stale_service(struct core *core, int32_t service); /* NONE is fine */
void stale_services(struct core *core);                 /* all */
void stale_node(struct core *core, int32_t node);       /* the services that use it */
void stale_tied(struct core *core);                     /* those that have ties, or that inhibit */

/* SAME: tied services read much of each other's state, so any change of it makes them all stale.
 * This returns a digest of that state, or 0 for a service without ties. */
uint64_t stale_digest_tied(const struct core *core, int32_t service);

/* This service comes to the node or leaves it: who shares it may be fit there now, or not any more,
 * if it has room for so many only, or if they are to be apart. */
void stale_shared(struct core *core, int32_t node, int32_t service);

/* This service went down or came back, which matters to those that need it (rule 41). */
void stale_dependents(struct core *core, int32_t service);

/* This node went down or came back: what is behind it is judged anew. */
void stale_behind(struct core *core, int32_t node);

/* Services whose time has come; and if one that has ties is to be looked at, all that have some. */
void stale_due(struct core *core);

/* Words (uint64_t) that the marks of a state of this shape take. */
size_t stale_words(const struct core_shape *shape);

/* The first service from this one on that is to be decided about; NONE: there is none. */
int32_t stale_next(const struct core *core, int32_t service);

/* It was decided about; said before, for that may be a reason to do so again. */
void stale_settle(struct core *core, int32_t service);

bool stale_has(const struct core *core, int32_t service);

/* A service is unplanned from each time that it becomes stale, and from its time to be looked at
 * again, until the planner has found no step for it. No rule of the state machine may read these
 * marks, because only the leader clears them. */
void stale_replan(struct core *core, int32_t service);
void stale_find_unplanned(struct core *core);
int32_t stale_next_unplanned(const struct core *core, int32_t service);
bool stale_is_unplanned(const struct core *core, int32_t service);
void stale_note_plan(struct core *core, int32_t service, int64_t wake_ms);

/* Behind that: when it is due again, whether it is busy (it moves, restarts a member or runs a
 * hook), and whether it is critical. */
void stale_note(struct core *core, int32_t service);

/* The first busy, and the first critical service from this one on; NONE. */
int32_t stale_next_busy(const struct core *core, int32_t service);
int32_t stale_next_working(const struct core *core, int32_t service); /* runs commands */
int32_t stale_next_handover(const struct core *core, int32_t service);
int32_t stale_next_waiting(const struct core *core, int32_t service); /* for its turn */
int32_t stale_next_alike(const struct core *core, int32_t service);   /* under rule 40 */
int32_t stale_next_critical(const struct core *core, int32_t service);

#endif
