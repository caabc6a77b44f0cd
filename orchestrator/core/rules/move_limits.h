/* Rules 10 and 11: what slows down a service that flaps. */
#ifndef CORE_RULES_MOVE_LIMITS_H
#define CORE_RULES_MOVE_LIMITS_H

#include "orchestrator/core/rules/rule_trace.h"

/* Are the automatic moves of this window used up? Then settles the decision by rule 10. */
bool move_limits_has_none_left(const struct core *core, const struct service *service,
                               struct rule_trace *trace, struct decision *decision);

/* The same, or was it moved too often a moment ago? Then settles it by rule 11. */
bool move_limits_slow_down(const struct core *core, const struct service *service,
                           struct rule_trace *trace, struct decision *decision);

/* The moves and restarts that were only reported in mode observe must not delay real ones. */
void move_limits_forget(struct core *core, struct service *s);

/* Returns when a move is allowed that the limits put off until next_ms. The default ones only slow
 * the repair of a service that is down. */
int64_t move_limits_relax(const struct core *core, const struct service *s, int64_t next_ms);

#endif
