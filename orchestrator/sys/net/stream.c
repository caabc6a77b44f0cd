/* The socket belongs to OpenSSL's BIO while there is TLS, which reads and writes it itself. */
#include "orchestrator/sys/net/stream.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/address_search.h"
#include "orchestrator/sys/net/tcp_probe.h"
#include "orchestrator/sys/net/udp_peer.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/cert.h"
#include "orchestrator/sys/tls/tls_words.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { READ_SIZE = 16 << 10, READS_MAX = 16, STEP_SIZE = 1024, REFUSALS_MAX = 4 };

enum phase { RESOLVING, CONNECTING, SECURING, OPEN, ENDED };

struct stream {
    struct loop *loop;
    const struct stream_ops *ops;
    void *data;
    enum phase phase;
    int depth; /* callbacks under way */
    bool is_freed;
    bool is_datagram, accepts_any_sender;
    bool is_tcp_probe;
    bool is_http2;
    bool is_secure;    /* TLS from the start */
    bool wants_secure; /* when all was sent */
    bool is_connected;
    bool tls_verify;
    uint16_t port;
    int fd;
    struct udp_peer peer;
    struct watch *watch;
    struct address_search *search; /* NULL: host is an address */
    int refusals;                  /* of datagrams */
    struct tcp_probe *tcp_probe;   /* in place of fd and watch */
    struct tls_trust *trust;
    SSL *ssl;
    struct buf in, out;
    int64_t step_us; /* when the present step began */
    struct stream_times times;
    struct server_certificate certificate;
    char *ca_path, *name, *cert, *key; /* NULL: none */
    const char *alert;                 /* by which the server ended TLS: OpenSSL's words */
    char host[STREAM_HOST_SIZE];
};

/* ---------------------------------------------------------------- life */

static void close_socket(struct stream *s)
{
    if (s->watch != NULL)
        watch_close(s->watch);
    else if (s->fd >= 0)
        close(s->fd);
    tcp_probe_end(s->tcp_probe);
    s->tcp_probe = NULL;
    s->watch = NULL;
    s->fd = -1;
}

static void stream_close(struct stream *s)
{
    SSL_free(s->ssl);
    s->ssl = NULL;
    close_socket(s);
    address_search_free(s->search);
    s->search = NULL;
    s->phase = ENDED;
}

static void write_out(struct stream *s);

static void free_if_over(struct stream *s)
{
    if (!s->is_freed || s->depth > 0)
        return;
    buf_close(&s->in);
    buf_close(&s->out);
    free(s->ca_path);
    free(s->name);
    free(s->cert);
    if (s->key != NULL)
        explicit_bzero(s->key, strlen(s->key));
    free(s->key);
    free(s);
}

void stream_free(struct stream *stream)
{
    if (stream == NULL)
        return;
    if (stream->phase == OPEN && stream->out.size > 0)
        write_out(stream); /* a goodbye, if it fits */
    stream_close(stream);
    stream->is_freed = true;
    free_if_over(stream);
}

/* What follows a callback looks at the phase: the stream may have been freed inside. */
static void enter(struct stream *s)
{
    s->depth++;
}

static void leave(struct stream *s)
{
    s->depth--;
    free_if_over(s);
}

static void step(struct stream *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void step(struct stream *s, const char *fmt, ...)
{
    char text[STEP_SIZE];
    va_list ap;
    if (s->ops->on_step == NULL || s->is_freed)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    s->ops->on_step(s->data, text);
}

/* Bytes for people: "> EHLO x\r\n". */
static void step_bytes(struct stream *s, char way, const char *bytes, size_t size)
{
    if (s->is_http2) { /* A token in compressed headers could not be masked. */
        step(s, "%c %zu bytes", way, size);
        return;
    }
    char text[STEP_SIZE];
    size_t used = 0;
    if (s->ops->on_step == NULL)
        return;
    for (size_t i = 0; i < size && used + 8 < sizeof(text); i++) {
        unsigned char c = (unsigned char)bytes[i];
        if (c == '\r' || c == '\n')
            text_format(text + used, sizeof(text) - used, "%s", c == '\r' ? "\\r" : "\\n");
        else if (c < ' ' || c > '~')
            text_format(text + used, sizeof(text) - used, "\\x%02x", c);
        else
            text_format(text + used, sizeof(text) - used, "%c", c);
        used += strlen(text + used);
    }
    text[used] = '\0';
    step(s, "%c %s (%zu bytes)", way, text, size);
}

static void fail(struct stream *s, int err, const char *text)
{
    if (s->phase == ENDED)
        return;
    char copy[ERR_TEXT_SIZE];
    text_copy(copy, sizeof(copy), text);
    stream_close(s);
    step(s, "ended: %s", copy);
    if (!s->is_freed)
        s->ops->on_end(s->data, err, copy);
}

static void fail_errno(struct stream *s, int errno_value)
{
    int err = err_from_errno(errno_value);
    fail(s, err,
         err == ERR_REFUSED   ? "connection refused"
         : err == ERR_TIMEOUT ? "no answer"
                              : strerror(errno_value));
}

static int64_t end_step(struct stream *s)
{
    int64_t now_us = now_mono_us();
    int64_t took_us = now_us - s->step_us;
    s->step_us = now_us;
    return took_us;
}

static void report_open(struct stream *s)
{
    s->phase = OPEN; /* on_ready sees to it what is waited for: many end right here */
    s->ops->on_open(s->data);
}

/* ---------------------------------------------------------------- TLS */

/* Returns the certificate that is not valid now. OpenSSL verifies the times from the root down. */
static const X509 *find_untimely(const SSL *ssl)
{
    const STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);
    int64_t now_s = now_wall_ms() / 1000;
    for (int i = sk_X509_num(chain) - 1; i >= 0; i--) {
        const X509 *cert = sk_X509_value(chain, i);
        if (cert_starts_wall_s(cert) > now_s || cert_expires_wall_s(cert) <= now_s)
            return cert;
    }
    return NULL;
}

static void fail_tls(struct stream *s)
{
    char text[ERR_TEXT_SIZE];
    long verified = SSL_get_verify_result(s->ssl);
    unsigned long error = ERR_get_error();
    const char *reason = ERR_reason_error_string(error);
    ERR_clear_error();
    if (s->tls_verify && verified != X509_V_OK) {
        s->certificate = server_certificate_read(s->ssl);
        if (verified == X509_V_ERR_CERT_HAS_EXPIRED || verified == X509_V_ERR_CERT_NOT_YET_VALID)
            tls_words_verify(text, sizeof(text), "the server's", (int)verified,
                             find_untimely(s->ssl));
        else
            text_format(text, sizeof(text), "the server's certificate: %s",
                        X509_verify_cert_error_string(verified));
        fail(s, ERR_DENIED, text);
        return;
    }
    text_format(text, sizeof(text), "no TLS: %s",
                reason != NULL ? reason : "the server closed the connection");
    fail(s, ERR_PROTOCOL, text);
}

static void shake_hands(struct stream *s)
{
    ERR_clear_error();
    int result = SSL_do_handshake(s->ssl);
    int error = result == 1 ? SSL_ERROR_NONE : SSL_get_error(s->ssl, result);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
        watch_set(s->watch, error == SSL_ERROR_WANT_READ ? WATCH_READ : WATCH_WRITE);
        return;
    }
    if (error != SSL_ERROR_NONE) {
        fail_tls(s);
        return;
    }
    s->certificate = server_certificate_read(s->ssl);
    s->times.tls_us = end_step(s);
    step(s, "%s, %s in %.1f ms", SSL_get_version(s->ssl), SSL_get_cipher_name(s->ssl),
         (double)s->times.tls_us / 1e3);
    if (s->is_http2 && !tls_trust_has_http2(s->ssl))
        fail(s, ERR_PROTOCOL,
             "the server does not select h2 by ALPN, which gRPC clients require: enable HTTP/2 "
             "where TLS ends");
    else
        report_open(s);
}

static void begin_tls(struct stream *s)
{
    struct errbuf e = {.text = "TLS is not possible here"};
    int err = s->trust == NULL ? ERR_UNSUPPORTED
                               : tls_trust_client(s->trust, s->ca_path, s->tls_verify,
                                                  s->name == NULL ? s->host : s->name, &s->ssl, &e);
    if (err == ERR_OK && s->cert != NULL)
        err = tls_trust_show(s->ssl, s->cert, s->key == NULL ? "" : s->key, &e);
    if (err == ERR_OK && s->is_http2 &&
        SSL_set_alpn_protos(s->ssl, (const uint8_t *)"\2h2", 3) != 0)
        err = ERR_NOMEM;
    if (err != ERR_OK || SSL_set_fd(s->ssl, s->fd) != 1) {
        fail(s, err == ERR_OK ? ERR_NOMEM : err, e.text);
        return;
    }
    s->phase = SECURING;
    s->wants_secure = false;
    s->step_us = now_mono_us();
    shake_hands(s);
}

/* ---------------------------------------------------------------- bytes */

/* What a read or write of TLS that did not do anything means: wait (0), the end, or a failure. */
static ssize_t tls_result(struct stream *s, int result)
{
    int error = SSL_get_error(s->ssl, result);
    unsigned long reason = ERR_peek_error();
    if (ERR_GET_REASON(reason) > SSL_AD_REASON_OFFSET)
        s->alert = ERR_reason_error_string(reason);
    ERR_clear_error();
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
        errno = EAGAIN;
    else if (error == SSL_ERROR_ZERO_RETURN || (error == SSL_ERROR_SYSCALL && errno == 0))
        return 0;
    else if (error != SSL_ERROR_SYSCALL)
        errno = ECONNRESET;
    return -1;
}

static ssize_t write_some(struct stream *s, const char *bytes, size_t size)
{
    if (s->ssl == NULL)
        return send(s->fd, bytes, size, MSG_NOSIGNAL);
    ERR_clear_error();
    errno = 0;
    int n = SSL_write(s->ssl, bytes, size > INT32_MAX ? INT32_MAX : (int)size);
    return n > 0 ? n : tls_result(s, n);
}

static ssize_t read_some(struct stream *s, char *bytes, size_t size)
{
    if (s->ssl == NULL)
        return udp_peer_receive(&s->peer, s->fd, bytes, size);
    ERR_clear_error();
    errno = 0;
    int n = SSL_read(s->ssl, bytes, (int)size);
    return n > 0 ? n : tls_result(s, n);
}

/* As far as the socket takes it. Calls nobody back. */
static void write_out(struct stream *s)
{
    while (s->out.size > 0) {
        ssize_t n = write_some(s, s->out.data, s->out.size);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno != EAGAIN)
            buf_clear(&s->out); /* what the server said before it went may still be there to read */
        if (n <= 0)
            break;
        buf_consume(&s->out, (size_t)n);
    }
    watch_set(s->watch, WATCH_READ | (s->out.size > 0 || s->wants_secure ? WATCH_WRITE : 0));
}

/* As long as something of it is used: a server may say several things at once. */
static void give_input(struct stream *s)
{
    size_t used = 1;
    while (used > 0 && s->in.size > 0 && s->phase == OPEN && !s->wants_secure) {
        used = s->ops->on_input(s->data, buf_string(&s->in), s->in.size);
        if (s->is_freed)
            return;
        buf_consume(&s->in, s->is_datagram || used > s->in.size ? s->in.size : used);
    }
}

static void read_all(struct stream *s)
{
    for (int i = 0; i < READS_MAX && s->phase == OPEN && !s->wants_secure; i++) {
        char *room = buf_reserve(&s->in, READ_SIZE);
        if (room == NULL) {
            fail(s, ERR_LIMIT, "the answer is too long");
            return;
        }
        ssize_t n = read_some(s, room, READ_SIZE);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno == EAGAIN)
            return;
        if (n < 0 && s->alert != NULL) {
            fail(s, ERR_PROTOCOL, s->alert);
            return;
        }
        if (n < 0) {
            int errno_value = errno;
            if (!s->is_datagram || s->refusals++ == REFUSALS_MAX || !stream_next_address(s))
                fail_errno(s, errno_value);
            return;
        }
        if (n == 0 && !s->is_datagram) {
            fail(s, ERR_CLOSED, "the server closed the connection");
            return;
        }
        if (s->times.first_byte_us == 0)
            s->times.first_byte_us = end_step(s);
        buf_commit(&s->in, (size_t)n);
        step_bytes(s, '<', room, (size_t)n);
        give_input(s);
    }
}

static int error_of(int fd)
{
    int errno_value = 0;
    socklen_t size = sizeof(errno_value);
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &errno_value, &size) == 0 ? errno_value : errno;
}

static void on_connected(struct stream *s, int errno_value)
{
    if (errno_value != 0) {
        fail_errno(s, errno_value);
        return;
    }
    s->is_connected = !s->is_datagram;
    s->times.connect_us = end_step(s);
    step(s, "connected in %.1f ms", (double)s->times.connect_us / 1e3);
    if (s->is_secure)
        begin_tls(s);
    else
        report_open(s);
}

static void on_ready(void *data, int events)
{
    struct stream *s = data;
    enter(s);
    if (s->phase == CONNECTING)
        on_connected(s, error_of(s->fd));
    else if (s->phase == SECURING)
        shake_hands(s);
    else if (s->phase == OPEN) {
        if (events & WATCH_WRITE)
            write_out(s);
        if (s->wants_secure && s->out.size == 0)
            begin_tls(s);
        else if (events & WATCH_READ)
            read_all(s);
    }
    if (s->phase == OPEN)
        write_out(s); /* all that was said meanwhile, in one piece */
    leave(s);
}

static void on_probed(void *data, int errno_value)
{
    struct stream *s = data;
    enter(s);
    on_connected(s, errno_value);
    leave(s);
}

/* ---------------------------------------------------------------- the beginning */

/* 0 or an errno value. */
static int start_connect(struct stream *s, const struct sockaddr *address, socklen_t size)
{
    int on = 1;
    s->phase = CONNECTING;
    s->times.resolve_us = end_step(s);
    step(s, "connecting to %s port %u", s->host, (unsigned)s->port);
    if (s->is_tcp_probe)
        return tcp_probe_start(&s->tcp_probe, s->loop, address, size, on_probed, s);
    s->fd = socket(address->sa_family,
                   (s->is_datagram ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (s->fd < 0)
        return errno;
    if ((connect(s->fd, address, size) != 0 && errno != EINPROGRESS) ||
        (s->accepts_any_sender && udp_peer_detach(&s->peer, s->fd) != 0))
        return errno;
    if (s->is_secure)
        setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    s->watch = watch_new(s->loop, s->fd, on_ready, s);
    if (s->watch == NULL)
        return ENOMEM;
    watch_set(s->watch, WATCH_WRITE);
    return 0;
}

bool stream_next_address(struct stream *s)
{
    const struct sockaddr *address;
    socklen_t size;
    bool is_under_way = false;
    for (int i = 0; i < REFUSALS_MAX && !is_under_way; i++) {
        if (s->search == NULL || !address_search_next(s->search, &address, &size))
            return false;
        close_socket(s);
        is_under_way = start_connect(s, address, size) == 0;
    }
    return is_under_way;
}

static void on_address(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct stream *s = data;
    char text[STREAM_HOST_SIZE + 40];
    text_format(text, sizeof(text), "name '%s' does not resolve", s->host);
    enter(s);
    int errno_value = err == ERR_OK ? start_connect(s, address, size) : 0;
    if (err != ERR_OK)
        fail(s, err, err == ERR_NOT_FOUND ? text : "too many names are waiting for the resolver");
    else if (errno_value != 0 && !(s->is_datagram && stream_next_address(s)))
        fail_errno(s, errno_value);
    leave(s);
}

/* An address is connected to at once. What fails at once is tried again, and told, in the next
 * turn. */
static bool begin(struct stream *s)
{
    struct sockaddr_storage address;
    socklen_t size = loop_parse_address(s->host, s->port, &address);
    s->step_us = now_mono_us();
    if (size > 0 && start_connect(s, (const struct sockaddr *)&address, size) == 0)
        return true;
    close_socket(s);
    s->phase = RESOLVING;
    if (size == 0)
        step(s, "looking up %s", s->host);
    s->search =
        address_search_start(s->loop, s->host, s->port,
                             s->is_datagram ? ADDRESS_FOR_UDP : ADDRESS_FOR_TCP, on_address, s);
    return s->search != NULL;
}

/* A copy of what is there. False: out of memory. */
static bool keep_text(char **copy, const char *text)
{
    if (text != NULL && text[0] != '\0')
        *copy = strdup(text);
    return text == NULL || text[0] == '\0' || *copy != NULL;
}

struct stream *stream_open(struct loop *loop, const struct stream_params *params,
                           const struct stream_ops *ops, void *data)
{
    struct stream *s = calloc(1, sizeof(*s));
    if (s == NULL)
        return NULL;
    s->loop = loop;
    s->ops = ops;
    s->data = data;
    s->fd = -1;
    s->port = params->port;
    s->is_datagram = params->is_datagram;
    s->accepts_any_sender = params->is_datagram && params->accepts_any_sender;
    s->is_tcp_probe = params->is_tcp_probe;
    s->is_secure = params->is_secure;
    s->trust = params->trust;
    s->is_http2 = params->is_http2;
    s->tls_verify = params->tls_verify;
    buf_init(&s->in, params->in_max + READ_SIZE);
    buf_init(&s->out, STREAM_OUT_MAX);
    text_copy(s->host, sizeof(s->host), params->host);
    if (keep_text(&s->ca_path, params->ca_path) && keep_text(&s->name, params->name) &&
        keep_text(&s->cert, params->cert) && keep_text(&s->key, params->key) && begin(s))
        return s;
    stream_free(s);
    return NULL;
}

int stream_send(struct stream *stream, const void *bytes, size_t size)
{
    step_bytes(stream, '>', bytes, size);
    if (stream->phase == OPEN && stream->is_datagram)
        return udp_peer_send(&stream->peer, stream->fd, bytes, size) < 0 ? err_from_errno(errno)
                                                                         : ERR_OK;
    int err = buf_append(&stream->out, bytes, size);
    if (err == ERR_OK && stream->phase == OPEN && stream->depth == 0)
        write_out(stream);
    return err;
}

void stream_secure(struct stream *stream)
{
    stream->wants_secure = true;
    buf_clear(&stream->in); /* nothing that came in the clear counts as said under TLS */
    if (stream->phase == OPEN)
        write_out(stream);
}

const char *stream_unused(const struct stream *stream, size_t *size)
{
    *size = stream->in.size;
    return buf_string(&stream->in);
}

const struct stream_times *stream_times(const struct stream *stream)
{
    return &stream->times;
}

bool stream_is_connected(const struct stream *stream)
{
    return stream->is_connected;
}

enum request_phase stream_phase(const struct stream *stream)
{
    if (stream->is_datagram && stream->phase >= OPEN)
        return CLIENT_ASKING;
    if (stream->phase >= OPEN)
        return stream->is_connected ? CLIENT_WAITING : CLIENT_CONNECTING;
    if (stream->phase == RESOLVING)
        return address_search_is_resolved(stream->search) ? CLIENT_CONNECTING : CLIENT_RESOLVING;
    return stream->phase == CONNECTING ? CLIENT_CONNECTING : CLIENT_SECURING;
}

const struct server_certificate *stream_certificate(const struct stream *stream)
{
    return &stream->certificate;
}
