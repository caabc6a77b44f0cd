/* Decisions: what the policy makes of verdicts. Pure functions of the state: the same ones decide,
 * explain and simulate. Rules are numbered as in ephord(8), "WHEN EPHOR ACTS". */
#ifndef CORE_RULES_DECIDE_H
#define CORE_RULES_DECIDE_H

#include "orchestrator/core/rules/rule_trace.h"

/* Should this member be restarted now? (Rules 1-3, 8, 9.) */
void decide_member(const struct core *core, int32_t member, struct rule_trace *trace,
                   struct decision *decision);

/* May anything be done automatically now, with this service (or NONE)? Otherwise settles the
 * decision by rule 2, 3, 20 or 22. */
bool decide_is_allowed(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *decision);

/* The same while rule 21 may hold, which is for what fails on nodes that can still be asked. */
bool decide_is_automatic(const struct core *core, int32_t service, struct rule_trace *trace,
                         struct decision *decision);

/* May an operator be moving this address by hand? It must have a holder. */
bool decide_is_vip_paused(const struct core *core, const struct vip *vip);

/* Has somebody taken all hands off this node, or off the member of this service (or NONE) on it?
 * Then settles the decision by rule 3 or 22. */
bool decide_is_held(const struct core *core, int32_t node, int32_t service,
                    struct rule_trace *trace, struct decision *decision);

/* Returns what forbids a restart of this member, or NULL. */
const char *decide_restart_obstacle(const struct core *core, const struct rule_trace *trace,
                                    int32_t member, struct decision *decision,
                                    char text[LINE_SIZE]);

/* Could this member be restarted, as far as its node and its limits are concerned? */
bool decide_can_restart(const struct core *core, int32_t member);

/* Does this rule doubt that the member itself is to blame for its failure? */
bool decide_doubts_failure(enum rule rule);

/* Does this rule hold the move of a failed member as well as its restart? */
bool decide_is_general(enum rule rule);

/* May this node be left because something failed there? Otherwise settles it by rule 29. */
bool decide_may_leave(const struct core *core, int32_t node, struct rule_trace *trace,
                      struct decision *decision);

/* Can the service end on its active node? Otherwise this settles it by rule 16, 23 or 31. */
bool decide_can_leave(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *decision);

/* May its active member's node neither be asked nor be switched off, so that it has to stay? */
bool decide_is_stuck(const struct core *core, int32_t service);

/* The node on which a failover would skip the stop if a person declared the service stopped: the
 * stop has failed there, or the node can neither be reached nor be switched off. NULL: none. */
const char *decide_skippable_stop(const struct core *core, int32_t service);

/* Has this active member failed, while a working standby only needs its addresses? Unless the file
 * sets restart_tries, clients then wait only for a restart that is quick. */
bool decide_may_hand_over(const struct core *core, int32_t member);

#endif
