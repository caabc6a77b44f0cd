/* What would be done if: simulation/forecast.h on a copy of the state, asked for by names. */
#ifndef STATUS_SIMULATE_H
#define STATUS_SIMULATE_H

#include "orchestrator/simulation/forecast.h"
#include "orchestrator/status/context.h"

/* Takes a request for ?fail=SERVICE[@NODE],...&down=NODE,...&stuck=NODE,...&maintenance=NODE,...
 * &failover=SERVICE[@NODE]&restart_helps=1, and answers it when the simulation has ended. */
void simulate_start(struct context *c);

/* Takes the request for a page, and resumes it with that answer as context.preview. The wish is
 * written as in the query. */
void simulate_preview(struct context *c, enum forecast_kind kind, const char *wish);

#endif
