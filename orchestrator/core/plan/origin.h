/* Has the member that a move leaves become as good as before, so that the move is needless? These
 * questions are only for a service whose goal has an origin. */
#ifndef CORE_PLAN_ORIGIN_H
#define CORE_PLAN_ORIGIN_H

#include "orchestrator/core/rules/decide.h"

bool origin_has_recovered(const struct core *core, const struct service *s);

/* Its start has failed, but it has begun to serve since then, which is worth more than its stop. */
bool origin_has_started_after_all(const struct core *core, const struct service *s);

/* Its monitor has lost its result with the node, and is about to give the answer. */
bool origin_awaits_monitor(const struct core *core, const struct service *s, struct decision *d);

#endif
