/* With TLS 1.3 a client has finished its handshake before the server judges its certificate. The
 * rejection then races with the client's first request. The server here decides at a moment that
 * the test chooses, and resets the connection. Only an alert about the certificate is UNKNOWN: a
 * server that merely goes away at the same moment is down. */
#include "tests/harness/harness.h"
#include "tests/unit/database_fixture.h"

#include <dlfcn.h>
#include <netinet/tcp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

enum moment { BEFORE_REQUEST, AFTER_REQUEST, MOMENTS };
enum ending { REJECTS, CRASHES, SHUTS_DOWN, ENDINGS };

static const struct {
    const char *type, *tls, *param;
} clients[] = {
    {"http", "tls=yes", "database="},        {"etcd", "tls=yes", "database="},
    {"redis", "tls=yes", "database="},       {"mysql", "tls=start", "database="},
    {"postgres", "tls=start", "database="},
#ifdef TEST_WITH_MARIADB
    {"mysql", "tls=start", "user=ephor"},
#endif
#ifdef TEST_WITH_PQ
    {"postgres", "tls=start", "user=ephor"},
#endif
};
enum { CLIENTS = sizeof(clients) / sizeof(clients[0]) };

static struct database t;
static struct pki_pair identity;
static enum moment moment;
static enum ending ending;
static pid_t server;    /* 0 in the server, and after it has ended */
static int go_ahead[2]; /* the server waits for a byte from this pipe */
static struct timer *later;

/* ---------------------------------------------------------------- the server */

static int judge_client(X509_STORE_CTX *store, void *data)
{
    char byte;
    (void)data;
    if (read(go_ahead[0], &byte, 1) != 1 || ending == CRASHES)
        _exit(0);
    X509_STORE_CTX_set_error(store, ending == REJECTS ? X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY
                                                      : X509_V_OK);
    return ending != REJECTS;
}

static void negotiate_tls(int fd, const char *type)
{
    static const char greeting[] = "\x4a\0\0\0\x0a"
                                   "8.0.36\0\1\0\0\0saltsalt\0\xff\xff\x21\2\0\x0f\0\x15"
                                   "\0\0\0\0\0\0\0\0\0\0saltsaltsalt\0mysql_native_password";
    _Static_assert(sizeof(greeting) == 4 + 0x4a, "its length is in its first byte");
    char request[36];
    if (strcmp(type, "mysql") == 0) {
        send(fd, greeting, sizeof(greeting), 0);
        recv(fd, request, 36, MSG_WAITALL);
    } else if (strcmp(type, "postgres") == 0) {
        recv(fd, request, 8, MSG_WAITALL);
        send(fd, "S", 1, 0);
    }
}

static void serve(int listener, const char *type)
{
    const struct linger reset = {.l_onoff = 1};
    const int on = 1;
    int fd = accept(listener, NULL, NULL);
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    negotiate_tls(fd, type);
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    BIO *cert = BIO_new_mem_buf(identity.cert_pem, -1),
        *key = BIO_new_mem_buf(identity.key_pem, -1);
    SSL_CTX_use_certificate(context, PEM_read_bio_X509(cert, NULL, NULL, NULL));
    SSL_CTX_use_PrivateKey(context, PEM_read_bio_PrivateKey(key, NULL, NULL, NULL));
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(context, judge_client, NULL);
    SSL *ssl = SSL_new(context);
    SSL_set_fd(ssl, fd);
    if (SSL_accept(ssl) == 1)
        SSL_shutdown(ssl);
    else if (strcmp(type, "mysql") == 0) /* MariaDB adds an error without TLS. */
        send(fd, "\x16\0\0\2\xff\x13\4#08S01Bad handshake", 26, 0);
    _exit(0);
}

/* ---------------------------------------------------------------- the moment */

static void let_server_end(void *data)
{
    (void)data;
    ck_assert_int_eq(write(go_ahead[1], "", 1), 1);
    ck_assert_int_eq(waitpid(server, NULL, 0), server);
    server = 0;
}

/* This replaces OpenSSL's function for all libraries of the process. The timer fires once the
 * client waits for its answer. */
__attribute__((visibility("default"))) int SSL_write(SSL *ssl, const void *bytes, int size)
{
    int (*original)(SSL *, const void *, int);
    void *symbol = dlsym(RTLD_NEXT, "SSL_write");
    memcpy(&original, &symbol, sizeof(symbol));
    if (server != 0 && moment == BEFORE_REQUEST)
        let_server_end(NULL);
    else if (server != 0)
        timer_start(later, 0, 0);
    return original(ssl, bytes, size);
}

/* ---------------------------------------------------------------- the test */

static void set_up(void)
{
    database_init(&t);
    identity = database_make_client("/dev/null");
    later = timer_new(t.observe.context.loop, let_server_end, NULL);
    ck_assert_int_eq(pipe2(go_ahead, O_CLOEXEC), 0);
}

static void tear_down(void)
{
    close(go_ahead[0]);
    close(go_ahead[1]);
    timer_free(later);
    pki_pair_close(&identity);
    database_close(&t);
}

static uint16_t start_server(const char *type)
{
    uint16_t port;
    int listener = listen_anywhere(&port);
    server = fork();
    if (server < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (server == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        serve(listener, type);
    }
    close(listener);
    return port;
}

TEST(only_an_alert_excuses_a_reset, .rows = CLIENTS * MOMENTS * ENDINGS)
{
    struct question q;
    char url[64];
    int client = _i / (MOMENTS * ENDINGS);
    const char *type = clients[client].type;
    moment = (enum moment)(_i % MOMENTS);
    ending = (enum ending)(_i / MOMENTS % ENDINGS);
    uint16_t port = start_server(type);
    QUESTION(&q, type, port, clients[client].tls, clients[client].param, "tls_cert=c", "tls_key=k");
    if (strcmp(type, "http") == 0) {
        snprintf(url, sizeof(url), "https://127.0.0.1:%u/", (unsigned)port);
        q.check.kind = EPHOR__CHECK_KIND__HTTP;
        q.check.url = url;
    }
    const struct observation *o = ask_as(&t, &q, &identity);
    ck_assert_msg(server == 0, "%s sent no request: %s", type, o->output);
    bool is_right = ending != REJECTS ? o->state == EPHOR__STATE__STATE_CRITICAL
                                      : o->state == EPHOR__STATE__STATE_UNKNOWN &&
                                            strstr(o->output, "rejects the client cert") != NULL;
    ck_assert_msg(is_right, "%s %s, moment %d, ending %d: state %d, %s", type,
                  clients[client].param, moment, ending, o->state, o->output);
}

SUITE(.setup = set_up, .teardown = tear_down);
