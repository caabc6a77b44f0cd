/* Every page, a function each. name is what its address has behind the folder; false: there is
 * nothing of that name, and nothing was written. */
#ifndef STATUS_PAGES_H
#define STATUS_PAGES_H

#include "orchestrator/status/api/page_routes.h"
#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/pages/page_pieces.h"

typedef bool page_fn(struct page *p, const char *name);

#define PAGE_FUNCTION(unused, name, text, path, answer, write, ...) page_fn write;
PAGE_LIST(PAGE_FUNCTION, )
#undef PAGE_FUNCTION

page_fn page_wall; /* The overview has this form for large screens. */

/* Does a page need lines that are older than the newest? Then also which. */
bool events_ask_older(const struct page_request *request, struct archive_ask *ask);
bool reports_ask_older(const struct view *view, const struct page_request *request,
                       struct archive_ask *ask);

#endif
