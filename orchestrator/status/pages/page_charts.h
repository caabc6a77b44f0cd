/* The section "Graphs" of checks, services and nodes. Its values come from the disk, so the request
 * waits for them (series/get_series.c). It is left out of live updates, which must not wait;
 * charts.js reloads it instead. */
#ifndef STATUS_PAGES_PAGE_CHARTS_H
#define STATUS_PAGES_PAGE_CHARTS_H

#include "orchestrator/status/pages/page_writer.h"
#include "orchestrator/status/series/series.h"

/* What the page needs, for the caller to free; NULL: it has no graphs. */
struct series_query *page_charts_query(const struct feed *feed, const struct page_request *request,
                                       int64_t now_ms);

/* Writes nothing without view->graphs. */
void piece_charts(struct page *p);

#endif
