/* The requests that change something: who may, and what they must look like. */
#ifndef STATUS_ACTIONS_H
#define STATUS_ACTIONS_H

#include "orchestrator/status/api/routes.h"

/* Read the body, check who asks, propose. Takes the request. */
void actions_start(struct routes *routes, struct http_request *request, enum handler handler);

/* The same for what a form of a page asks for (form.h). */
void actions_start_form(struct routes *routes, struct http_request *request);

/* Is whoever asks one of those who may act? If not, the request is answered and gone. */
bool actions_are_open_to(struct routes *routes, struct http_request *request, enum handler handler);

/* For requests with a body of their own. Who asks, if that is an operator or has a token of this
 * role; otherwise the request is answered and gone. */
bool actions_find_author(struct routes *routes, struct http_request *request, enum handler handler,
                         enum token_role role, char author[NAME_SIZE]);

/* The caller's; NULL: see e. */
struct json_t *actions_read_json(const struct http_request *request, struct errbuf *e);

#endif
