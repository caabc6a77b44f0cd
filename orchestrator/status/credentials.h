/* Finds the token or the person of a request. access.h decides what they may do. */
#ifndef STATUS_CREDENTIALS_H
#define STATUS_CREDENTIALS_H

#include "orchestrator/status/api/routes.h"

/* Is the connection safe enough for credentials? */
bool credentials_are_private(const struct access *access, const struct http_request *request);

/* The token may have expired. Returns NULL if it is missing or unknown. */
const struct token *credentials_find_token(const struct access *access,
                                           const struct http_request *request, bool takes_password);

/* Returns false for an anonymous request, and for a program with a token. */
bool credentials_find_person(const struct routes *routes, const struct http_request *request,
                             struct person *person);

#endif
