/* A connection to a server of somebody else, as a client: resolves the name, connects (TCP or UDP),
 * does TLS at once or later. Never blocks; has no deadline of its own. */
#ifndef SYS_NET_STREAM_H
#define SYS_NET_STREAM_H

#include "orchestrator/base/err.h"
#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/net/request_phase.h"
#include "orchestrator/sys/tls/server_certificate.h"
#include "orchestrator/sys/tls/tls_trust.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { STREAM_OUT_MAX = 1 << 20, STREAM_HOST_SIZE = 256 };

struct stream;

struct stream_params { /* borrowed during stream_open */
    const char *host;  /* name or literal */
    uint16_t port;
    bool is_datagram;
    bool accepts_any_sender; /* of datagrams, see udp_peer.h */
    bool is_tcp_probe;       /* nothing more, see tcp_probe.h; free it in on_open */
    bool is_http2;           /* With TLS, the server has to select it by ALPN. */
    bool is_secure;          /* TLS from the start */
    struct tls_trust *trust; /* borrowed for life; NULL: no TLS, also later */
    const char *name;        /* that its certificate is to have; NULL or "": host */
    const char *ca_path;     /* see tls_trust.h */
    bool tls_verify;
    const char *cert, *key; /* PEM, to show to a server that asks; NULL or "": none */
    size_t in_max;          /* bytes that may come without being used, then on_end with ERR_LIMIT */
};

/* All on the loop, never from inside stream_open. The stream may be freed inside of each. */
struct stream_ops {
    void (*on_open)(void *data); /* also when TLS of stream_secure is there */
    /* All that came and was not used; a NUL is behind it. Returns how much is used now. Datagrams
     * come one by one and are used. */
    size_t (*on_input)(void *data, const char *bytes, size_t size);
    /* Over, or never there; once. ERR_CLOSED: the server closed it; ERR_NOT_FOUND: the name does
     * not resolve; ERR_DENIED: the certificate; ERR_PROTOCOL: TLS; ERR_IO, ERR_NOMEM, ERR_LIMIT:
     * our side; else as err_from_errno. text is for people. */
    void (*on_end)(void *data, int err, const char *text);
    void (*on_step)(void *data, const char *text); /* what happens, for people; may be NULL */
};

/* NULL: out of memory. */
struct stream *stream_open(struct loop *loop, const struct stream_params *params,
                           const struct stream_ops *ops, void *data);

/* Copied. ERR_LIMIT: more than STREAM_OUT_MAX would wait. */
int stream_send(struct stream *stream, const void *bytes, size_t size);

/* Of a datagram stream: ask at the next address of the name from here on, since this one does not
 * answer. on_open follows, as it does when one refuses. False: there is no other one. */
bool stream_next_address(struct stream *stream);

/* TLS from here on, after what was sent; on_open follows. Not twice. */
void stream_secure(struct stream *stream);

/* What came and was not used, e.g. when it ended. Borrowed. */
const char *stream_unused(const struct stream *stream, size_t *size);

struct stream_times { /* how long each step took; 0: it did not happen */
    int64_t resolve_us, connect_us, tls_us, first_byte_us;
};
const struct stream_times *stream_times(const struct stream *stream);
bool stream_is_connected(const struct stream *stream); /* somebody accepted it */
enum request_phase stream_phase(const struct stream *stream);
const struct server_certificate *stream_certificate(const struct stream *stream);

void stream_free(struct stream *stream); /* NULL is fine */

#endif
