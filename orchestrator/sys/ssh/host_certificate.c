#include "orchestrator/sys/ssh/host_certificate.h"

#include "orchestrator/base/text.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

enum { HOST_CERTIFICATE = 2, KEY_SIZE_MAX = 4096, RSA_BITS_MIN = 1024, PRINCIPAL_SIZE = 256 };

/* Signatures with SHA-1 are missing on purpose, as in the default of CASignatureAlgorithms. */
static const struct scheme {
    const char *signature, *key, *digest, *curve;
    int key_fields;
} schemes[] = {
    {"ssh-ed25519", "ssh-ed25519", NULL, NULL, 1},
    {"ecdsa-sha2-nistp256", "ecdsa-sha2-nistp256", "SHA256", "P-256", 2},
    {"ecdsa-sha2-nistp384", "ecdsa-sha2-nistp384", "SHA384", "P-384", 2},
    {"ecdsa-sha2-nistp521", "ecdsa-sha2-nistp521", "SHA512", "P-521", 2},
    {"rsa-sha2-256", "ssh-rsa", "SHA256", NULL, 2},
    {"rsa-sha2-512", "ssh-rsa", "SHA512", NULL, 2},
};
enum { SCHEMES = sizeof(schemes) / sizeof(schemes[0]) };

struct certificate {
    struct buf key; /* as a server shows it without a certificate */
    uint64_t purpose, from_s, until_s;
    struct ssh_wire principals, options, authority, signed_part, signature;
    const struct scheme *scheme; /* of the signature; NULL: It is not supported. */
};

/* ---------------------------------------------------------------- reading */

static bool read_key(struct ssh_wire *wire, struct buf *key)
{
    struct ssh_wire type = ssh_wire_string(wire);
    ssh_wire_string(wire); /* the nonce */
    for (const struct scheme *s = schemes; s < schemes + SCHEMES; s++) {
        char name[64];
        text_format(name, sizeof(name), "%s-cert-v01@openssh.com", s->key);
        if (!ssh_wire_is(type, name))
            continue;
        ssh_wire_put_string(key, s->key, strlen(s->key));
        for (int i = 0; i < s->key_fields; i++) {
            struct ssh_wire field = ssh_wire_string(wire);
            ssh_wire_put_string(key, field.at, field.size);
        }
        return !key->failed;
    }
    return false;
}

static bool read_certificate(struct ssh_wire wire, struct certificate *c)
{
    c->signed_part = wire;
    if (!read_key(&wire, &c->key))
        return false;
    ssh_wire_take(&wire, 8); /* the serial number */
    c->purpose = ssh_wire_number(&wire, 4);
    ssh_wire_string(&wire); /* the key's id */
    c->principals = ssh_wire_string(&wire);
    c->from_s = ssh_wire_number(&wire, 8);
    c->until_s = ssh_wire_number(&wire, 8);
    c->options = ssh_wire_string(&wire);
    ssh_wire_string(&wire); /* extensions */
    ssh_wire_string(&wire); /* reserved */
    c->authority = ssh_wire_string(&wire);
    c->signed_part.size -= wire.size;
    struct ssh_wire signature = ssh_wire_string(&wire);
    struct ssh_wire name = ssh_wire_string(&signature);
    c->signature = ssh_wire_string(&signature);
    for (const struct scheme *s = schemes; s < schemes + SCHEMES; s++)
        if (ssh_wire_is(name, s->signature))
            c->scheme = s;
    return !signature.is_cut && wire.size == 0;
}

/* ---------------------------------------------------------------- the signature */

static BIGNUM *read_integer(struct ssh_wire *wire)
{
    struct ssh_wire bytes = ssh_wire_string(wire);
    return BN_bin2bn(bytes.at, (int)bytes.size, NULL);
}

static EVP_PKEY *build_key(const char *algorithm, OSSL_PARAM_BLD *builder)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(builder);
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, algorithm, NULL);
    if (params != NULL && context != NULL && EVP_PKEY_fromdata_init(context) == 1)
        EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, params);
    EVP_PKEY_CTX_free(context);
    OSSL_PARAM_free(params);
    return key;
}

/* Returns NULL if it is not a key of this scheme. */
static EVP_PKEY *load_authority(const struct scheme *scheme, struct ssh_wire wire)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM_BLD *builder =
        ssh_wire_is(ssh_wire_string(&wire), scheme->key) ? OSSL_PARAM_BLD_new() : NULL;
    if (builder == NULL)
        return NULL;
    if (strcmp(scheme->key, "ssh-rsa") == 0) {
        BIGNUM *exponent = read_integer(&wire);
        BIGNUM *modulus = read_integer(&wire);
        if (exponent != NULL && modulus != NULL && BN_num_bits(modulus) >= RSA_BITS_MIN &&
            OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, exponent) == 1 &&
            OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, modulus) == 1)
            key = build_key("RSA", builder);
        BN_free(exponent);
        BN_free(modulus);
    } else {
        if (scheme->curve != NULL) {
            ssh_wire_string(&wire); /* The type has already named the curve. */
            OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, scheme->curve, 0);
        }
        struct ssh_wire point = ssh_wire_string(&wire);
        if (OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point.at,
                                             point.size) == 1)
            key = build_key(scheme->curve != NULL ? "EC" : "ED25519", builder);
    }
    OSSL_PARAM_BLD_free(builder);
    return key;
}

/* SSH has two integers where OpenSSL expects DER. Returns its size, or 0. */
static size_t encode_ecdsa(struct ssh_wire wire, unsigned char **der)
{
    ECDSA_SIG *signature = ECDSA_SIG_new();
    BIGNUM *r = read_integer(&wire);
    BIGNUM *s = read_integer(&wire);
    int size = 0;
    if (signature != NULL && ECDSA_SIG_set0(signature, r, s) == 1) {
        size = i2d_ECDSA_SIG(signature, der);
    } else {
        BN_free(r);
        BN_free(s);
    }
    ECDSA_SIG_free(signature);
    return size < 0 ? 0 : (size_t)size;
}

static bool is_signed(const struct certificate *c)
{
    unsigned char *der = NULL;
    size_t size = c->scheme->curve == NULL ? c->signature.size : encode_ecdsa(c->signature, &der);
    EVP_PKEY *key = load_authority(c->scheme, c->authority);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_valid =
        key != NULL && context != NULL &&
        EVP_DigestVerifyInit_ex(context, NULL, c->scheme->digest, NULL, NULL, key, NULL) == 1 &&
        EVP_DigestVerify(context, der == NULL ? c->signature.at : der, size, c->signed_part.at,
                         c->signed_part.size) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    OPENSSL_free(der);
    ERR_clear_error();
    return is_valid;
}

/* ---------------------------------------------------------------- judging */

/* A certificate without principals is refused, because its owner could pose as every node. */
static bool names_host(struct ssh_wire principals, const char *host)
{
    while (principals.size > 0 && !principals.is_cut) {
        struct ssh_wire name = ssh_wire_string(&principals);
        char text[PRINCIPAL_SIZE] = "";
        memcpy(text, name.at, name.size < sizeof(text) ? name.size : 0);
        if (strlen(text) == name.size && known_hosts_match_principal(host, text))
            return true;
    }
    return false;
}

/* Returns NULL if it has none. */
static const char *find_flaw(const struct known_key *keys, const struct certificate *c,
                             uint64_t now_s)
{
    /* The signature is not compared, because anyone can turn one of ECDSA into another. */
    if (known_hosts_revokes_prefix(keys, c->signed_part.at, c->signed_part.size))
        return "is @revoked in known_hosts; replace it";
    if (known_hosts_lists(keys, KNOWN_REVOKED, c->key.data, c->key.size))
        return "is for a key that is @revoked in known_hosts; replace the key";
    if (known_hosts_lists(keys, KNOWN_REVOKED, c->authority.at, c->authority.size))
        return "is from an authority that is @revoked in known_hosts; sign it again";
    if (!known_hosts_lists(keys, KNOWN_AUTHORITY, c->authority.at, c->authority.size))
        return "is not from a @cert-authority that known_hosts lists for this address";
    if (c->scheme == NULL)
        return "has an unsupported signature; use Ed25519, ECDSA or rsa-sha2-512";
    if (!is_signed(c))
        return "has an invalid signature; sign it again";
    if (c->purpose != HOST_CERTIFICATE)
        return "is that of a user; sign it with ssh-keygen -h";
    if (c->options.size > 0)
        return "has critical options; sign it without -O";
    if (now_s < c->from_s)
        return "is not valid yet; check the clocks";
    return now_s >= c->until_s ? "has expired; renew it" : NULL;
}

int host_certificate_accept(struct known_key **keys, struct ssh_wire bytes, const char *host,
                            int64_t wall_ms, struct errbuf *e)
{
    struct certificate c = {.scheme = NULL};
    int err = ERR_OK;
    buf_init(&c.key, KEY_SIZE_MAX);
    const char *flaw = !read_certificate(bytes, &c)
                           ? "cannot be read"
                           : find_flaw(*keys, &c, (uint64_t)(wall_ms / 1000));
    if (flaw != NULL)
        err = err_set(e, ERR_DENIED, "host certificate %s", flaw);
    else if (!names_host(c.principals, host))
        err = err_set(e, ERR_DENIED,
                      "host certificate lacks a principal; sign it with ssh-keygen -n %s", host);
    else
        known_hosts_add(keys, c.key.data, c.key.size);
    buf_close(&c.key);
    return err;
}
