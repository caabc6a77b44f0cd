/* "If this fails now": simulation/failure_outcome.h for one node or service. Simulations run on a
 * worker. Results are cached until the state changes, since an open page is rendered every second.
 */
#ifndef STATUS_VIEW_FORECASTS_H
#define STATUS_VIEW_FORECASTS_H

#include "orchestrator/simulation/failure_outcome.h"
#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/loop/loop.h"

enum { FORECAST_ROWS_MAX = 100 };

struct forecast_row {
    int32_t service;
    struct failure_outcome outcome;
};

struct forecast_result {
    uint32_t counts[FAILURE_RESULT_COUNT]; /* of all services that the failure concerns */
    bool is_complete;
    uint32_t row_count;
    struct forecast_row rows[]; /* the failing service, then the affected ones, worst first */
};

struct forecasts;

typedef void forecasts_cb(void *data);

struct forecasts *forecasts_new(const struct feed *feed); /* NULL: out of memory */
void forecasts_free(struct forecasts *forecasts);

/* Moves simulations to a worker; until then they run at once. on_result is called after each.
 * Returns 0 or ERR_NOMEM. */
int forecasts_start(struct forecasts *forecasts, struct loop *loop, forecasts_cb *on_result,
                    void *data);
void forecasts_stop(struct forecasts *forecasts); /* also ends all waiting */

/* Returns the newest result under the active policy, or NULL, and orders a new one if the state has
 * changed since. The result is borrowed until the next call. */
const struct forecast_result *forecasts_get(struct forecasts *forecasts, struct failure failure);

/* Calls cb once the result includes all facts so far, or cannot be computed. Returns false, and
 * does not call it, if there is nothing to wait for. */
bool forecasts_await(struct forecasts *forecasts, struct failure failure, forecasts_cb *cb,
                     void *data);

#endif
