/* RFC 4253, sections 4.2, 6 and 7.1; RFC 5656, section 4; RFC 8731. */
#include "orchestrator/sys/ssh/certificate_scan.h"

#include <openssl/evp.h>

enum { KEXINIT = 20, ECDH_INIT = 30, ECDH_REPLY = 31, COOKIE_SIZE = 16, SCAN_SIZE_MAX = 65536 };

static const unsigned char zeros[COOKIE_SIZE];

static const char certificate_types[] =
    "ssh-ed25519-cert-v01@openssh.com,ecdsa-sha2-nistp256-cert-v01@openssh.com,"
    "ecdsa-sha2-nistp384-cert-v01@openssh.com,ecdsa-sha2-nistp521-cert-v01@openssh.com,"
    "rsa-sha2-512-cert-v01@openssh.com,rsa-sha2-256-cert-v01@openssh.com";

static const struct exchange {
    const char *name, *algorithm, *curve;
} exchanges[] = {
    {"curve25519-sha256", "X25519", NULL}, {"curve25519-sha256@libssh.org", "X25519", NULL},
    {"ecdh-sha2-nistp256", "EC", "P-256"}, {"ecdh-sha2-nistp384", "EC", "P-384"},
    {"ecdh-sha2-nistp521", "EC", "P-521"},
};

void certificate_scan_init(struct certificate_scan *scan)
{
    scan->has_version = scan->has_offer = false;
    buf_init(&scan->in, SCAN_SIZE_MAX);
    buf_init(&scan->out, SCAN_SIZE_MAX);
    buf_text(&scan->out, "SSH-2.0-ephor_keyscan\r\n");
}

void certificate_scan_close(struct certificate_scan *scan)
{
    buf_close(&scan->in);
    buf_close(&scan->out);
}

static const struct exchange *choose_exchange(struct ssh_wire names)
{
    while (names.size > 0) {
        const unsigned char *comma = memchr(names.at, ',', names.size);
        struct ssh_wire name =
            ssh_wire_take(&names, comma == NULL ? names.size : (size_t)(comma - names.at));
        for (size_t i = 0; i < sizeof(exchanges) / sizeof(exchanges[0]); i++)
            if (ssh_wire_is(name, exchanges[i].name))
                return &exchanges[i];
        ssh_wire_take(&names, 1);
    }
    return NULL;
}

/* Empties the body. */
static void put_packet(struct buf *out, unsigned char type, struct buf *body)
{
    unsigned char padding = (unsigned char)(12 - (body->size + 10) % 8);
    ssh_wire_put_size(out, 2 + body->size + padding);
    buf_append(out, &padding, 1);
    buf_append(out, &type, 1);
    buf_append(out, buf_string(body), body->size);
    buf_append(out, zeros, padding);
    out->failed |= body->failed;
    buf_clear(body);
}

static void put_public_value(struct buf *body, const struct exchange *exchange)
{
    unsigned char *value = NULL;
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, exchange->algorithm, exchange->curve);
    size_t size = key == NULL ? 0 : EVP_PKEY_get1_encoded_public_key(key, &value);
    if (size > 0)
        ssh_wire_put_string(body, value, size);
    body->failed |= size == 0;
    OPENSSL_free(value);
    EVP_PKEY_free(key);
}

/* Ciphers and MACs are never used, so the answer repeats the server's own lists. */
static int answer_offer(struct buf *out, struct ssh_wire offer, struct errbuf *e)
{
    struct buf body;
    ssh_wire_take(&offer, COOKIE_SIZE);
    const struct exchange *exchange = choose_exchange(ssh_wire_string(&offer));
    struct ssh_wire types = ssh_wire_string(&offer);
    if (memmem(types.at, types.size, "-cert-", strlen("-cert-")) == NULL)
        return err_set(e, ERR_DENIED,
                       "no host certificate: set HostCertificate in its sshd_config");
    if (exchange == NULL)
        return err_set(e, ERR_UNSUPPORTED,
                       "host certificates need curve25519-sha256 or ecdh-sha2-* in KexAlgorithms");
    buf_init(&body, SCAN_SIZE_MAX);
    buf_append(&body, zeros, COOKIE_SIZE);
    ssh_wire_put_string(&body, exchange->name, strlen(exchange->name));
    ssh_wire_put_string(&body, certificate_types, strlen(certificate_types));
    buf_append(&body, offer.at, offer.size);
    put_packet(out, KEXINIT, &body);
    put_public_value(&body, exchange);
    put_packet(out, ECDH_INIT, &body);
    buf_close(&body);
    return ERR_OK;
}

int certificate_scan_advance(struct certificate_scan *scan, struct ssh_wire *certificate,
                             struct errbuf *e)
{
    while (!scan->in.failed && !scan->out.failed) {
        const char *text = buf_string(&scan->in);
        if (!scan->has_version) {
            const char *newline = memchr(text, '\n', scan->in.size);
            if (newline == NULL)
                return ERR_AGAIN;
            scan->has_version = strncmp(text, "SSH-", 4) == 0;
            buf_consume(&scan->in, (size_t)(newline - text) + 1);
            continue;
        }
        struct ssh_wire rest = {(const unsigned char *)text, scan->in.size, false};
        struct ssh_wire packet = ssh_wire_string(&rest);
        if (rest.is_cut)
            return ERR_AGAIN;
        size_t padding = (size_t)ssh_wire_number(&packet, 1);
        uint64_t type = ssh_wire_number(&packet, 1);
        if (packet.is_cut || padding > packet.size || (type == KEXINIT && scan->has_offer))
            break;
        packet.size -= padding;
        if (type == ECDH_REPLY) {
            *certificate = ssh_wire_string(&packet);
            return ERR_OK;
        }
        scan->has_offer |= type == KEXINIT;
        int err = type == KEXINIT ? answer_offer(&scan->out, packet, e) : ERR_OK;
        if (err != ERR_OK)
            return err;
        buf_consume(&scan->in, scan->in.size - rest.size);
    }
    return err_set(e, ERR_PROTOCOL, "invalid answer to the request for its host certificate");
}
