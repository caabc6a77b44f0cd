/* Rule 27 for restarts. The active member waits in STEP_CLEARING while the services that require it
 * are stopped. Each of them makes a move to nowhere with the cause RULE_RESTART_FIRST, and is then
 * "suspended": its start on the same node belongs to the restart, so a pause of the cluster does
 * not hold it. */
#ifndef CORE_PAST_RESTART_ORDER_H
#define CORE_PAST_RESTART_ORDER_H

#include "orchestrator/core/past/past.h"

enum { RULES_RESTART_ORDER = 17 };

/* Returns the next service after `i` that has to stop before this one is restarted, or NONE. */
int32_t restart_order_next_to_stop(const struct core *core, int32_t service, int32_t i);

/* Returns whether the restart still waits for such a service. The deadline is renewed while a stop
 * is in progress, because a chain takes longer than its first link. */
bool restart_order_waits(const struct core *core, int32_t service, int64_t *deadline_ms);

bool restart_order_is_suspended(const struct service *s);
bool restart_order_has_suspended(const struct core *core, int32_t service);

/* Returns whether a restart of this service keeps those that require it from starting. */
bool restart_order_holds_starts(const struct core *core, int32_t service);

/* Returns whether a suspended service has just failed to start again on this node. */
bool restart_order_has_failed_start(const struct core *core, const struct service *s, int32_t node);

/* The restart did not help. The suspended services are from now on placed like any other. */
void restart_order_give_up(struct core *core, int32_t service);

#endif
