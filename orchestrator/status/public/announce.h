/* Requests of operators for the public page, from the API or from a form. */
#ifndef STATUS_PUBLIC_ANNOUNCE_H
#define STATUS_PUBLIC_ANNOUNCE_H

#include "orchestrator/status/api/routes.h"

#include <jansson.h>

/* Takes the request, whose author may operate, and its body. */
void announce_start(struct routes *routes, struct http_request *request, char *author,
                    json_t *body);

#endif
