/* What operators ask of one service, with the refusals. */
#ifndef CORE_RULES_REQUESTS_H
#define CORE_RULES_REQUESTS_H

#include "orchestrator/core/core.h"

/* An operator moves a service. */
void request_failover(struct core *core, const struct fact *fact, struct effects *effects);

/* An operator restarts a member: that on the node of the request, or the active one. */
void restart_request(struct core *core, const struct fact *fact, struct effects *effects);
void request_stop_or_start(struct core *core, const struct fact *f, struct effects *effects);

#endif
