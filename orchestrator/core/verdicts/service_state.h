/* The state of a service as the views show it, from its members, addresses and open actions. */
#ifndef CORE_VERDICTS_SERVICE_STATE_H
#define CORE_VERDICTS_SERVICE_STATE_H

#include "orchestrator/core/core.h"

enum state service_state_judge(const struct core *core, int32_t service);

#endif
