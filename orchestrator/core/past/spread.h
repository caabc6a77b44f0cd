/* Active/active: a service works on all its members, and its addresses are spread over those that
 * are fit: each address has a place of its own, and none is moved without need.
 * A member's share is the load of its addresses over its capacity. An address goes where the share
 * is smallest afterwards. One that has to leave its member (down, drained, out of reach) does so
 * under the rules of a move; when a member is fit again it gets one address at a time (rule 25). */
#ifndef CORE_PAST_SPREAD_H
#define CORE_PAST_SPREAD_H

#include "orchestrator/core/past/past.h"
#include "orchestrator/core/rules/rule_trace.h"

/* What is done about it now, for people: it never acts. */
void spread_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                   struct decision *decision);

/* Make one transition, if the state allows one. True if there was one. */
bool spread_advance(struct core *core, int32_t service, struct effects *effects);

#endif
