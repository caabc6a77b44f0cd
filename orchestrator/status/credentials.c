#include "orchestrator/status/credentials.h"

#include <string.h>

bool credentials_are_private(const struct access *access, const struct http_request *request)
{
    return access->takes_insecure || http_is_private(request);
}

const struct token *credentials_find_token(const struct access *access,
                                           const struct http_request *request, bool takes_password)
{
    char text[TOKEN_TEXT_SIZE];
    const struct token *token =
        token_from_header(http_header(request, "Authorization"), takes_password, text)
            ? callers_find_token(&access->callers, text)
            : NULL;
    explicit_bzero(text, sizeof(text));
    return token;
}

/* A proxy may pass on a header Authorization that was meant for itself. */
bool credentials_find_person(const struct routes *routes, const struct http_request *request,
                             struct person *person)
{
    const struct access *access = &routes->access;
    return people_identify(&access->people, &routes->feed->machine, request, person) &&
           credentials_are_private(access, request) &&
           credentials_find_token(access, request, false) == NULL;
}
