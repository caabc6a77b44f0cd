#include "orchestrator/sys/id_token.h"

#include "config.h"
#include "orchestrator/sys/base64.h"

#include <openssl/err.h>
#include <string.h>
#ifdef HAVE_JOSE
#include <jose/jws.h>
#endif

enum { PART_MAX = 256 << 10, KEYS_MAX = 32, CLOCKS_DIFFER_S = 60 };

const char *claim_text(const json_t *claims, const char *name)
{
    const char *text = json_string_value(json_object_get(claims, name));
    return text == NULL ? "" : text;
}

static bool is_text(const json_t *value, const char *text)
{
    return json_is_string(value) && strcmp(json_string_value(value), text) == 0;
}

bool claim_contains(const json_t *value, const char *text)
{
    for (size_t i = 0; i < json_array_size(value); i++)
        if (is_text(json_array_get(value, i), text))
            return true;
    return is_text(value, text);
}

static json_t *decode_part(const json_t *jws, const char *name)
{
    const char *text = claim_text(jws, name);
    struct buf bytes;
    buf_init(&bytes, PART_MAX);
    json_t *json = base64url_decode(&bytes, text, strlen(text))
                       ? json_loadb(buf_string(&bytes), bytes.size, JSON_REJECT_DUPLICATES, NULL)
                       : NULL;
    buf_close(&bytes);
    return json;
}

/* "none" and the algorithms with shared secrets are left out: RFC 8725, 3.1. */
static const char *key_type_of(const char *algorithm)
{
    static const char *const allowed[] = {"RS256", "RS384", "RS512", "PS256", "PS384",
                                          "PS512", "ES256", "ES384", "ES512"};
    for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++)
        if (strcmp(allowed[i], algorithm) == 0)
            return algorithm[0] == 'E' ? "EC" : "RSA";
    return NULL;
}

static bool is_signed_by(const json_t *jws, const json_t *key)
{
#ifdef HAVE_JOSE
    bool is_signed = jose_jws_ver(NULL, jws, NULL, key, false);
    ERR_clear_error(); /* The next TLS connection would take these errors for its own. */
    return is_signed;
#else
    (void)jws, (void)key;
    return false;
#endif
}

static int check_signature(const json_t *jws, const json_t *header, const json_t *keys,
                           struct errbuf *e)
{
    const char *type = key_type_of(claim_text(header, "alg")), *id = claim_text(header, "kid");
    if (type == NULL)
        return err_set(
            e, ERR_DENIED,
            "the ID token has the algorithm '%.20s': choose RS256, PS256 or ES256 at the provider",
            claim_text(header, "alg"));
    if (json_object_get(header, "crit") != NULL)
        return err_set(e, ERR_DENIED, "the ID token requires an unknown extension");
    for (size_t i = 0; i < json_array_size(keys) && i < KEYS_MAX; i++) {
        const json_t *key = json_array_get(keys, i);
        if (strcmp(claim_text(key, "kty"), type) == 0 &&
            (id[0] == '\0' || strcmp(claim_text(key, "kid"), id) == 0) && is_signed_by(jws, key))
            return ERR_OK;
    }
    return err_set(e, ERR_DENIED, "the ID token is not signed by a key of the provider");
}

static const char *find_flaw(const json_t *claims, const struct id_token_rules *rules)
{
    const json_t *audience = json_object_get(claims, "aud"),
                 *party = json_object_get(claims, "azp");
    double now_s = (double)rules->wall_s;
    if (!is_text(json_object_get(claims, "iss"), rules->issuer))
        return "comes from another issuer";
    if (!claim_contains(audience, rules->client_id) ||
        ((party != NULL || json_array_size(audience) > 1) && !is_text(party, rules->client_id)))
        return "is for another client";
    if (json_number_value(json_object_get(claims, "exp")) <= now_s - CLOCKS_DIFFER_S)
        return "has expired: compare the clocks of controller and provider";
    if (json_number_value(json_object_get(claims, "nbf")) > now_s + CLOCKS_DIFFER_S)
        return "is not valid yet: compare the clocks of controller and provider";
    if (!is_text(json_object_get(claims, "nonce"), rules->nonce))
        return "belongs to another login";
    return claim_text(claims, "sub")[0] == '\0' ? "has no subject" : NULL;
}

json_t *id_token_verify(const char *token, const struct id_token_rules *rules, struct errbuf *e)
{
    const char *first = strchr(token, '.'), *second = first == NULL ? NULL : strchr(first + 1, '.');
    if (second == NULL || strchr(second + 1, '.') != NULL) {
        err_set(e, ERR_DENIED, "the ID token is missing, malformed or encrypted");
        return NULL;
    }
    json_auto_t *jws =
        json_pack("{s:s%, s:s%, s:s}", "protected", token, (size_t)(first - token), "payload",
                  first + 1, (size_t)(second - first - 1), "signature", second + 1);
    json_auto_t *header = decode_part(jws, "protected");
    if (check_signature(jws, header, json_object_get(rules->keys, "keys"), e) != ERR_OK)
        return NULL;
    json_auto_t *claims = decode_part(jws, "payload");
    const char *flaw = find_flaw(claims, rules);
    if (flaw != NULL)
        err_set(e, ERR_DENIED, "the ID token %s", flaw);
    return flaw == NULL ? json_incref(claims) : NULL;
}
