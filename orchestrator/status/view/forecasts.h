/* "If this fails now": core/failure_outcome.h for one node or service. Results are cached until
 * the state changes, since a page that is open is rendered again every second. */
#ifndef STATUS_VIEW_FORECASTS_H
#define STATUS_VIEW_FORECASTS_H

#include "orchestrator/core/failure_outcome.h"
#include "orchestrator/machine/machine.h"

enum { FORECAST_ROWS_MAX = 100 };

struct forecast_row {
    int32_t service;
    struct failure_outcome outcome;
};

struct forecast_result {
    uint32_t counts[FAILURE_RESULT_COUNT]; /* of all services */
    bool is_complete;
    uint32_t row_count;
    struct forecast_row rows[]; /* the failing service, then the affected ones, worst first */
};

struct forecasts;

struct forecasts *forecasts_new(void); /* NULL: out of memory */
void forecasts_free(struct forecasts *forecasts);

/* Borrowed until the next call. NULL: out of memory. */
const struct forecast_result *forecasts_get(struct forecasts *forecasts,
                                            const struct machine *machine, struct failure failure,
                                            bool has_external_quorum);

#endif
