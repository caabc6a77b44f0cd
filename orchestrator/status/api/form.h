/* What people ask for with a form of a page, in the words that programs use: one judge for both. */
#ifndef STATUS_API_FORM_H
#define STATUS_API_FORM_H

#include "orchestrator/status/api/route_list.h"
#include "orchestrator/sys/http/http_server.h"

#include <jansson.h>

/* The body that the API would have got, and what answers that there. NULL: see e. The field `back`
 * names the page that is shown once it is done. */
json_t *form_read(const struct http_request *request, enum handler *handler, struct errbuf *e);

#endif
