/* The state of a service as the views show it, from its members, addresses and open actions. */
#ifndef CORE_VERDICTS_SERVICE_STATE_H
#define CORE_VERDICTS_SERVICE_STATE_H

#include "orchestrator/core/core.h"

enum state service_state_judge(const struct core *core, int32_t service);

/* Returns when a demoted service has waited for other services so long that it counts as down,
 * although its standbys pass their checks; NEVER_MS if it does not wait. */
int64_t service_state_stalled_ms(const struct core *core, const struct service *s);

#endif
