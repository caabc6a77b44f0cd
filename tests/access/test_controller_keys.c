/* Controllers accept only the keys that the log pins. The handshake runs in memory, and the mesh
 * receives its hellos from the test. */
#include "orchestrator/quorum/mesh/mesh_accept.h"
#include "orchestrator/sys/pki/pki.h"
#include "orchestrator/sys/tls/tls_handshake.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"

#include <string.h>

/* ---------------------------------------------------------------- the handshake */

/* It trusts the CA of the cluster besides its own, so that only its peer has a reason to refuse. */
static struct tls_identity *issue(const struct pki_pair *ca, const struct pki_pair *cluster_ca)
{
    struct tls_identity *identity;
    struct pki_pair pair;
    struct errbuf e;
    char trusted[4096];
    snprintf(trusted, sizeof(trusted), "%s%s", ca->cert_pem, cluster_ca->cert_pem);
    ck_assert_int_eq(pki_issue(ca, &(struct pki_request){.name = "c"}, &pair, &e), ERR_OK);
    ck_assert_int_eq(tls_identity_load(trusted, pair.cert_pem, pair.key_pem, &identity, &e),
                     ERR_OK);
    pki_pair_close(&pair);
    return identity;
}

static bool is_same_key(void *known, const uint8_t fingerprint[TLS_FINGERPRINT_SIZE])
{
    return memcmp(known, fingerprint, TLS_FINGERPRINT_SIZE) == 0;
}

static bool shake_hands(SSL *from, SSL *to)
{
    char bytes[8192];
    bool is_done = SSL_do_handshake(from) == 1;
    BIO_write(SSL_get_rbio(to), bytes, BIO_read(SSL_get_wbio(from), bytes, sizeof(bytes)));
    return is_done;
}

enum { NO_FLAW, SERVER_KEY, CLIENT_KEY, SERVER_CA, CLIENT_CA, NO_CERTIFICATE, FLAWS };

TEST(both_ends_need_the_ca_and_a_pinned_key, .rows = FLAWS)
{
    struct pki_pair cas[2];
    struct errbuf e;
    uint8_t pin[TLS_FINGERPRINT_SIZE], known[TLS_FINGERPRINT_SIZE];
    ck_assert(pki_create_ca("ours", &cas[0], &e) == ERR_OK &&
              pki_create_ca("other", &cas[1], &e) == ERR_OK);
    struct tls_identity *ids[] = {issue(&cas[_i == CLIENT_CA], cas),
                                  issue(&cas[_i == SERVER_CA], cas)};
    memcpy(known, tls_identity_fingerprint(ids[0]), sizeof(known));
    memcpy(pin, tls_identity_fingerprint(ids[1]), sizeof(pin));
    known[sizeof(known) - 1] ^= _i == CLIENT_KEY;
    pin[sizeof(pin) - 1] ^= _i == SERVER_KEY;
    struct tls_guard client = {.alpn = (const uint8_t *)"\1a", .alpn_size = 2}, server = client;
    client.pin = pin;
    server.is_known = is_same_key;
    server.known_data = known;
    SSL *ends[] = {tls_identity_ssl(ids[0], &client, false),
                   tls_identity_ssl(ids[1], &server, true)};
    if (_i == NO_CERTIFICATE)
        SSL_certs_clear(ends[0]);
    shake_hands(ends[0], ends[1]);
    shake_hands(ends[1], ends[0]);
    ck_assert((shake_hands(ends[0], ends[1]) && shake_hands(ends[1], ends[0])) == (_i == NO_FLAW));
    for (int i = 0; i < 2; i++) {
        SSL_free(ends[i]);
        tls_identity_free(ids[i]);
        pki_pair_close(&cas[i]);
    }
}

/* ---------------------------------------------------------------- the hello */

WRAPPED(tls_server_new);
WRAPPED(tls_link_adopt);
WRAPPED(tls_link_peer);
WRAPPED(tls_link_send);
WRAPPED(tls_link_free);

struct tls_link {
    struct tls_peer peer;
    const struct tls_link_ops *ops; /* NULL: the mesh has closed the link */
    void *data;
};

static const struct tls_server_ops *server_ops;

struct tls_server *__wrap_tls_server_new(struct loop *loop, int fd,
                                         const struct tls_server_params *params,
                                         const struct tls_server_ops *ops, void *data,
                                         struct errbuf *e)
{
    (void)loop, (void)fd, (void)params, (void)data, (void)e;
    server_ops = ops;
    return NULL;
}

void __wrap_tls_link_adopt(struct tls_link *link, const struct tls_link_ops *ops, void *data)
{
    link->ops = ops;
    link->data = data;
}

const struct tls_peer *__wrap_tls_link_peer(const struct tls_link *link)
{
    return &link->peer;
}

int __wrap_tls_link_send(struct tls_link *link, const void *bytes, size_t size)
{
    (void)link, (void)bytes, (void)size;
    return ERR_OK;
}

void __wrap_tls_link_free(struct tls_link *link)
{
    link->ops = NULL;
}

/* In cluster 7, the members 1 and 2 have their numbers as keys, and the storage 5. */
static const struct greeting {
    uint32_t id;
    uint8_t key;
    uint64_t cluster, storage;
    enum mesh_channel channel;
    bool are_hints, is_welcome;
} greetings[] = {
    {1, 1, 7, 5, MESH_LOG, false, true},  {2, 2, 0, 5, MESH_TALK, false, true},
    {1, 2, 7, 5, MESH_LOG, false, false}, {1, 2, 7, 5, MESH_LOG, true, false},
    {3, 3, 7, 5, MESH_LOG, false, false}, {1, 1, 8, 5, MESH_LOG, false, false},
    {1, 1, 7, 6, MESH_LOG, false, false}, {1, 1, 7, 6, MESH_LOG, true, true},
    {1, 1, 7, 0, MESH_LOG, true, false},  {1, 1, 7, 5, MESH_WATCH, false, false},
};

static struct mesh mesh;

static void open_mesh(void)
{
    static const struct mesh_ops ops = {.on_frame = NULL};
    static struct mesh_peer peers[2];
    struct errbuf e;
    mesh = (struct mesh){.loop = loop_new(), .params.cluster = 7, .ops = &ops, .peer_count = 2};
    for (uint8_t i = 0; i < 2; i++) {
        peers[i] = (struct mesh_peer){.mesh = &mesh, .id = i + 1U, .incarnation = 5};
        peers[i].fingerprint[TLS_FINGERPRINT_SIZE - 1] = (uint8_t)peers[i].id;
        mesh.peers[i] = &peers[i];
    }
    mesh_serve(&mesh, &e);
}

static bool greet(struct tls_link *link, const struct greeting *greeting, uint64_t run)
{
    Ephor__Hello hello = EPHOR__HELLO__INIT;
    uint8_t bytes[MESH_HELLO_MAX_BYTES];
    hello.id = greeting->id;
    hello.cluster = greeting->cluster;
    hello.incarnation = greeting->storage;
    hello.run = run;
    link->peer.fingerprint[TLS_FINGERPRINT_SIZE - 1] = greeting->key;
    snprintf(link->peer.alpn, sizeof(link->peer.alpn), "%s", mesh_protocol(greeting->channel));
    server_ops->on_link(&mesh, link, &link->peer);
    link->ops->on_frame(link->data, bytes, ephor__hello__pack(&hello, bytes));
    return link->ops != NULL;
}

TEST(a_member_needs_its_own_key_and_storage, .rows = COUNT_OF(greetings), .setup = open_mesh)
{
    static struct tls_link link;
    mesh.are_hints = greetings[_i].are_hints;
    ck_assert(greet(&link, &greetings[_i], 1) == greetings[_i].is_welcome);
    ck_assert(server_ops->is_known(&mesh, link.peer.fingerprint) == (greetings[_i].key <= 2));
}

TEST(a_second_copy_and_a_removed_member_lose_their_links, .setup = open_mesh)
{
    static struct tls_link old, restarted, talk, other;
    ck_assert(greet(&other, &greetings[1], 2) && greet(&old, &greetings[0], 1));
    ck_assert(greet(&restarted, &greetings[0], 2) && greet(&talk, &greetings[0], 2));
    ck_assert(old.ops == NULL && restarted.ops != NULL);
    ck_assert(!greet(&old, &greetings[0], 1));
    mesh_drop_inbound(restarted.data);
    mesh_drop_inbound(talk.data);
    ck_assert(greet(&old, &greetings[0], 1) && other.ops != NULL);
    mesh.peer_count = 1;
    mesh_drop_strangers(&mesh);
    ck_assert(old.ops != NULL && other.ops == NULL);
}
