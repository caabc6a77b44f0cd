/* Every page, a function each. name is what its address has behind the folder; false: there is
 * nothing of that name, and nothing was written. */
#ifndef STATUS_PAGES_H
#define STATUS_PAGES_H

#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/pages/page_pieces.h"

typedef bool page_fn(struct page *p, const char *name);

page_fn page_overview, page_services, page_service, page_nodes, page_node, page_checks, page_check,
    page_vips, page_vip, page_cluster, page_events, page_reports, page_report, page_config,
    page_search, page_silence, page_acknowledge;

page_fn page_map, page_wall, page_availability, page_service_availability, page_service_forecast,
    page_node_forecast;

/* Does a page need lines that are older than the newest? Then also which. */
bool events_ask_older(const struct page_request *request, struct archive_ask *ask);
bool reports_ask_older(const struct view *view, const struct page_request *request,
                       struct archive_ask *ask);

#endif
