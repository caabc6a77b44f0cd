/* Validates ID tokens as OpenID Connect Core 1.0, 3.1.3.7, requires. libjose verifies the
 * signatures; a build without it accepts no token. */
#ifndef SYS_ID_TOKEN_H
#define SYS_ID_TOKEN_H

#include "orchestrator/base/err.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct id_token_rules {
    const json_t *keys; /* the JWK Set of the issuer */
    const char *issuer, *client_id, *nonce;
    int64_t wall_s;
};

/* Returns the claims, which the caller frees, or NULL with the reason in e. */
json_t *id_token_verify(const char *token, const struct id_token_rules *rules, struct errbuf *e);

/* Returns a member of an object as text, or "". */
const char *claim_text(const json_t *claims, const char *name);

/* Is the value this text, or an array that contains it? */
bool claim_contains(const json_t *value, const char *text);

#endif
