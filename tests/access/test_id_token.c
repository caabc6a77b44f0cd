/* Each rule of OpenID Connect Core 1.0, 3.1.3.7, with a token that breaks only this rule. */
#include "orchestrator/sys/id_token.h"

#include "config.h"
#include "orchestrator/base/text.h"
#include "tests/access/issuer.h"
#include "tests/harness/harness.h"

#include <string.h>

#ifdef HAVE_JOSE

/* A flaw of NULL expects a valid token. */
static void expect(const char *token, const json_t *keys, const char *flaw)
{
    struct id_token_rules rules = {keys, ISSUER, "ephor", issuer_nonce, 1000};
    struct errbuf e = {.text = "accepted"};
    json_auto_t *claims = id_token_verify(token, &rules, &e);
    ck_assert_msg(flaw == NULL ? claims != NULL : claims == NULL && strstr(e.text, flaw) != NULL,
                  "%s", e.text);
}

static const struct {
    struct issuer_changes changes;
    const char *flaw;
} tokens[] = {
    {{.claims = ""}, NULL},
    {{.claims = "'iss':'" ISSUER "/'"}, "another issuer"},
    {{.claims = "'iss':null"}, "another issuer"},
    {{.claims = "'aud':['ephor']"}, NULL},
    {{.claims = "'aud':'ephor2'"}, "another client"},
    {{.claims = "'aud':['other'], 'azp':'ephor'"}, "another client"},
    {{.claims = "'aud':null"}, "another client"},
    {{.claims = "'aud':['other', 'ephor']"}, "another client"},
    {{.claims = "'aud':['other', 'ephor'], 'azp':'ephor'"}, NULL},
    {{.claims = "'azp':'other'"}, "another client"},
    {{.claims = "'exp':941"}, NULL},
    {{.claims = "'exp':940"}, "expired"},
    {{.claims = "'exp':'2000'"}, "expired"},
    {{.claims = "'exp':null"}, "expired"},
    {{.claims = "'nbf':1060"}, NULL},
    {{.claims = "'nbf':1061"}, "not valid yet"},
    {{.claims = "'nonce':'other'"}, "another login"},
    {{.claims = "'nonce':null"}, "another login"},
    {{.claims = "'sub':''"}, "no subject"},
    {{.claims = "'sub':null"}, "no subject"},
    {{.header = "'alg':'HS256'"}, "algorithm"},
    {{.header = "'crit':['new']"}, "extension"},
    {{.header = "'kid':null"}, NULL},
    {{.header = "'kid':'k2'"}, "not signed"},
    {{.key = "'kty':'RSA'"}, "not signed"},
};

static void expect_of_issuer(const char *flaw)
{
    const char *token = issuer_sign();
    json_auto_t *keys = issuer_keys();
    expect(token, keys, flaw);
}

TEST(an_id_token_has_to_meet_every_rule, .rows = COUNT_OF(tokens))
{
    issuer_changes = tokens[_i].changes;
    expect_of_issuer(tokens[_i].flaw);
}

TEST(each_asymmetric_algorithm_is_accepted)
{
    static const char *const names[] = {"ES256", "ES384", "ES512", "RS256", "RS384",
                                        "RS512", "PS256", "PS384", "PS512"};
    static char header[32];
    issuer_changes.header = header;
    for (int i = 0; i < COUNT_OF(names); i++) {
        text_format(header, sizeof(header), "'alg':'%s'", names[i]);
        expect_of_issuer(NULL);
    }
}

TEST(the_signature_has_to_be_of_one_of_the_first_32_keys)
{
    issuer_sign();
    json_auto_t *other = issuer_keys();
    const char *token = issuer_sign();
    json_auto_t *keys = issuer_keys();
    expect(token, other, "not signed");
    expect(token, NULL, "not signed");
    for (int place = 2; place <= 33; place++) {
        json_array_insert(json_object_get(keys, "keys"), 0,
                          json_array_get(json_object_get(other, "keys"), 0));
        if (place >= 32)
            expect(token, keys, place == 32 ? NULL : "not signed");
    }
}

TEST(a_changed_or_unsigned_token_is_refused)
{
    char text[4096], *token = issuer_sign();
    json_auto_t *keys = issuer_keys();
    expect("", keys, "malformed");
    expect("a.b", keys, "malformed");
    text_format(text, sizeof(text), "%s.", token);
    expect(text, keys, "malformed");
    text_format(text, sizeof(text), "%.*s.e30%s", (int)strcspn(token, "."), token,
                strrchr(token, '.'));
    expect(text, keys, "not signed");
    strrchr(token, '.')[1] = '\0';
    expect(token, keys, "not signed");
    text_format(text, sizeof(text), "eyJhbGciOiJub25lIn0%s", strchr(token, '.'));
    expect(text, keys, "algorithm 'none'");
}

#endif
