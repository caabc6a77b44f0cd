/* Which rule and which setting leave a service down in a failure scenario. */
#ifndef SIMULATION_FAILURE_BLAME_H
#define SIMULATION_FAILURE_BLAME_H

#include "orchestrator/simulation/failure_world.h"

/* Fill in rule, setting, reason and is_unavoidable of a service that is down now. */
void failure_blame(const struct failure_world *world, int32_t service,
                   struct failure_outcome *outcome);

#endif
