/* Requests that wait for time series: /api/v1/series (get_series of context.h), and pages. */
#ifndef STATUS_SERIES_GET_SERIES_H
#define STATUS_SERIES_GET_SERIES_H

#include "orchestrator/status/context.h"

/* True: the page has graphs, and will be answered with them by routes.resume. Needs no
 * view, which is expensive and would be out of date by then. */
bool series_delay_page(struct context *c);

#endif
