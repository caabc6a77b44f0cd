/* What would be done if: simulation/forecast.h on a copy of the state, asked for by names. */
#ifndef STATUS_SIMULATE_H
#define STATUS_SIMULATE_H

#include "orchestrator/status/context.h"

/* Takes a request for ?fail=SERVICE[@NODE],...&down=NODE,...&stuck=NODE,...&maintenance=NODE,...
 * &failover=SERVICE[@NODE]&restart_helps=1, and answers it when the simulation has ended. */
void simulate_start(struct context *c);

#endif
