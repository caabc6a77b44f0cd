/* A planned move of a group is cancelled if a follower cannot be stopped. */
#ifndef CORE_PAST_GROUP_STOP_H
#define CORE_PAST_GROUP_STOP_H

#include "orchestrator/core/rules/rule_trace.h"

/* Should the group stay, because this follower could not be stopped? A drain goes on, because the
 * services that were stopped for it could not be started there again. */
bool planned_move_is_blocked_by(const struct core *core, int32_t follower);

/* Did its last stop fail? Then the next automatic move waits, however well the follower works. */
bool planned_move_was_blocked_by(const struct core *core, int32_t follower);

/* Is a stop still open that would cancel the move of this service if it failed? */
bool planned_move_awaits_stop(const struct core *core, int32_t service);

/* Each attempt interrupts the followers that do stop. This settles the decision while it waits. */
bool planned_move_backs_off(const struct core *core, int32_t head, enum rule cause,
                            struct rule_trace *trace, struct decision *d);

/* The group of this follower stays where it is. */
void move_cancel_group(struct core *core, int32_t follower, struct effects *effects);

#endif
