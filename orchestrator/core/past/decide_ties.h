/* Rules 26 and 27: what follows for a service from its ties with others. */
#ifndef CORE_PAST_DECIDE_TIES_H
#define CORE_PAST_DECIDE_TIES_H

#include "orchestrator/core/rules/rule_trace.h"

/* These apply `requires` and `after`, `together`, and `apart`. They return true if that has settled
 * the decision. */
bool decide_order(const struct core *core, int32_t service, struct rule_trace *trace,
                  struct decision *decision);
bool decide_follow(const struct core *core, int32_t service, struct rule_trace *trace,
                   struct decision *decision);
bool decide_part(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *decision);

/* Do its ties let this service stay on its active member? */
bool decide_ties_are_met(const struct core *core, int32_t service);

/* Returns true with a decision that acts, if the service returns now. */
bool way_back_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                     struct decision *d);

#endif
