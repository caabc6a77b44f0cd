/* ORDERED: a service starts only while all that it requires works, directly or not, and stops only
 * after all that requires it has stopped or was fenced.
 *
 * No service waits for a signal or a timeout of another one. Each reads the ledger: it stops while
 * something beneath it is going, and it neither stops nor starts while something above it is
 * active. Requirements have no circles, so the top of a stack can always stop and its bottom can
 * always start. If a dependant cannot be stopped, the service beneath it gives up its goal, nothing
 * is going any more, and the same rules start the others again.
 *
 * The instances of a clone are stopped and started one by one. If the clone has neither addresses
 * nor roles, a dependant needs only the instance on its own node (dependency_is_local).
 *
 * A dependant in another group that an operator has paused, or a frozen one, is in that person's
 * hands, and holds nothing up. */
#ifndef CORE_PLAN_ORDER_H
#define CORE_PLAN_ORDER_H

#include "orchestrator/core/rules/rule_trace.h"

/* Returns the member on whose node the group of this service is or will be, or NONE. */
int32_t order_place_of_group(const struct core *core, int32_t service);

/* A pause covers a whole group, and so does the request that moves or restarts a part of it. */
bool order_is_paused_for(const struct core *core, int32_t user, int32_t base);

/* ---- what lies beneath a service */

struct going {
    int32_t service; /* It is about to be stopped, or is active nowhere; NONE: None is. */
    bool is_gone;    /* It has no goal, so there is no start to wait for. */
    bool is_urgent;  /* Its outage justifies switching a node off. */
    uint64_t index;  /* This entry has begun its latest step. */
};

/* Is its goal only to place it where it runs already, which its dependants do not notice? */
bool order_takes_over(const struct core *core, const struct service *s);

struct going order_find_going(const struct core *core, int32_t service);
struct going order_find_going_on(const struct core *core, int32_t service, int32_t node);

/* Does a spread service have enough members that work, without this one? */
bool order_has_enough(const struct core *core, const struct service *s, int32_t except);

/* Returns a member whose restart takes away what others require, or NONE. */
int32_t order_find_restarted(const struct core *core, const struct service *s);

struct missing {
    int32_t service; /* It does not work; NONE: All do. */
    bool is_coming;  /* Ephor is about to put that right, for all of them. */
};

/* What does this service lack for a start on this node? With NONE, any node will do. */
struct missing order_find_missing(const struct core *core, int32_t service, int32_t node,
                                  struct decision *d);
/* The same, as long as its group may still come to that node. */
struct missing order_find_missing_without_group(const struct core *core, int32_t service,
                                                int32_t node, struct decision *d);
void order_explain_missing(const struct core *core, int32_t missing, enum rule rule,
                           struct rule_trace *trace, struct decision *d);

/* Has its stop just failed? That may still have ended it, which only new results can show. */
bool order_awaits_recheck(const struct core *core, int32_t member, struct decision *d);

/* Returns a service that this one comes `after`, and that is about to be started or restarted, or
 * NONE. That one may itself wait for this one, so no wait for it is longer than EARLIER_MS. */
enum { EARLIER_MS = 60000 };
int32_t order_find_earlier(const struct core *core, int32_t service, struct decision *d);

/* ---- what lies above it */

/* Would a restart of this member take away what other services require? */
bool order_is_needed(const struct core *core, int32_t member);

/* Has the node returned that its open move has left without a stop? */
bool order_has_origin_back(const struct core *core, const struct service *s);

/* Returns a dependant that may be active, or NONE. */
int32_t order_find_active_user(const struct core *core, int32_t service);

/* Returns a dependant that needs this member and may be active, or NONE. */
int32_t order_find_user_of(const struct core *core, int32_t member);

struct stop_terms {
    uint64_t index;      /* A stop that has failed after this entry is not tried again. */
    bool backs_off;      /* Nor is one that failed earlier, until its time has come. */
    int64_t outage_ms;   /* That does not hold for one from before this outage, or request. */
    bool may_fence_lost; /* A node that cannot be reached may be switched off. */
    bool may_fence_any;
    bool with_group; /* The followers have to stop, too. */
};

/* Settles the decision if a dependant cannot be stopped on these terms. */
bool order_is_blocked(const struct core *core, int32_t service, struct stop_terms terms,
                      struct rule_trace *trace, struct decision *d);

/* The same for the dependants that need this member. */
bool order_is_blocked_on(const struct core *core, int32_t member, struct stop_terms terms,
                         struct rule_trace *trace, struct decision *d);

/* May the stop of this service be enforced in a move from its active member, for this reason? */
bool order_is_urgent(const struct core *core, int32_t service, int32_t target, enum rule rule);

/* Each try interrupts the dependants that can be stopped. */
enum { RETRY_FOR_OTHERS_MS = 60000 };

/* Returns when the failed stop of its active member may be tried again. */
int64_t order_retry_ms(const struct core *core, const struct service *s);

/* Is this instance of a clone being started, or only waiting for what is being started beneath it?
 */
bool order_awaits_launch(const struct core *core, int32_t member);

#endif
