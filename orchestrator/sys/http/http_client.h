/* An HTTP client on the loop: one question, one answer. It speaks http and https only,
 * reads at most body_max bytes and then hangs up.
 * Names are resolved on threads of their own, so that nothing blocks the loop. */
#ifndef SYS_HTTP_HTTP_CLIENT_H
#define SYS_HTTP_HTTP_CLIENT_H

#include "orchestrator/base/err.h"
#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/net/request_phase.h"
#include "orchestrator/sys/tls/server_certificate.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct http_client;
struct http_call;

/* NULL: out of memory. Free it when no call is under way. */
struct http_client *http_client_new(struct loop *loop);
void http_client_free(struct http_client *client); /* NULL is fine */

/* Each later call resolves its host again. Otherwise libcurl keeps addresses for a minute. */
void http_client_disable_name_cache(struct http_client *client);

/* Sets how many idle connections stay open. Beyond that, the oldest one is closed. */
void http_client_keep(struct http_client *client, size_t connections);

/* A kept connection shows the certificate of its beginning: after so long a new one is made. */
enum { HTTP_KEEPALIVE_S = 600 };
enum { HTTP_HEADERS_MAX = 64 << 10 };

/* A failure of the proxy (http_proxy.h) is ERR_IO. Redirects take the route of the first URL. */
enum http_route {
    HTTP_DIRECT,
    HTTP_PROXY,  /* It uses the proxy of the environment, if there is one. */
    HTTP_TUNNEL, /* It requires that proxy and asks it for a tunnel, so only the server answers. */
};

struct http_request { /* all borrowed during http_start */
    const char *url;
    const char *virtual_host; /* asked for by this name (Host, SNI, certificate) at the URL's
                                 address; may have a port; NULL or "" = the URL's */
    const char *ca_path;      /* CA bundle, NULL or "" = the system's */
    enum http_route route;
    bool tls_verify;
    bool wants_certificate; /* fill in the answer's certificate */
    const char *cert, *key; /* PEM, to show to a server that asks; NULL or "": none */
    uint32_t keepalive_s;   /* reuse a connection that is no older, and leave it open; 0: neither */
    bool is_fresh;          /* with keepalive_s: make a new connection, and leave that open */
    bool may_resume;        /* a TLS session of tls_sessions.h; the request may be sent twice */
    const char *method;     /* NULL or "": GET, or POST if there is a body */
    const char *body;       /* to send; NULL: none */
    size_t body_size;
    const char
        *headers; /* lines "Name: value"; NULL or "": none. Bodies are JSON if none says so */
    const char *user,
        *password;          /* NULL or "": none. Basic authentication, or Bearer without user */
    bool is_digest;         /* Digest authentication replaces Basic. */
    uint32_t redirects_max; /* to follow; beyond that they are answers */
    bool http2;             /* prefer HTTP/2 */
    bool wants_headers;     /* fill in the answer's headers */
    const char *cookies;    /* of an earlier answer, or ""; NULL: the answer needs none */
    int64_t timeout_ms;     /* for everything, name resolution included */
    size_t body_max;
    size_t drain_max; /* So many further bytes are discarded in order to keep the connection. */
    void (*on_step)(void *data, const char *text); /* what happens, for people; NULL: nobody asks */
    void *step_data;
};

struct http_answer {
    int err;          /* 0, or why there is no answer: ERR_TIMEOUT, ERR_REFUSED, ERR_UNREACHABLE,
                         ERR_CLOSED, ERR_NOT_FOUND (name), ERR_DENIED (certificate), ERR_PROTOCOL,
                         ERR_INVALID (URL or CA file), ERR_NOMEM, ERR_IO */
    const char *text; /* for people, if err is not 0 */
    enum request_phase phase; /* the last one */
    uint16_t port;            /* It is 0 for the usual one, and after a redirect. */
    int status;
    const char *body; /* NUL-terminated; may hold other NULs */
    size_t body_size;
    const char *content_type; /* "": none */
    const char *headers;   /* lines, with trailers and those of redirects, up to HTTP_HEADERS_MAX */
    const char *cookies;   /* lines that end with a tab, the name, a tab and the value */
    const char *final_url; /* of the last redirect that was followed; "": none */
    const char *next_url;  /* of a redirect that was not followed; "": none */
    int64_t retry_after_s; /* of the header Retry-After; 0: none */
    bool offers_digest;    /* in the header WWW-Authenticate */
    bool is_body_cut;
    bool is_proxied;
    bool is_stranger;  /* it speaks something else than HTTP: err is ERR_PROTOCOL, body what came */
    bool is_connected; /* somebody accepted the connection, made for this call */
    int64_t resolve_us, connect_us, tls_us, first_byte_us, total_us; /* each step by itself */
    struct server_certificate certificate;
};

/* Exactly once, never from inside http_start. The answer is borrowed. */
typedef void http_answer_cb(void *data, const struct http_answer *answer);

/* 0 and *call (valid until the callback ran), or ERR_NOMEM, or with e: ERR_INVALID (URL, proxy),
 * ERR_UNSUPPORTED (libcurl is not installed). */
int http_start(struct http_call **call, struct http_client *client,
               const struct http_request *request, http_answer_cb *cb, void *data,
               struct errbuf *e);

/* Does the call use a connection of an earlier one? This may be asked during its callback. */
bool http_is_on_kept_connection(const struct http_call *call);

/* No later call will use its connection. This is for its callback, or precedes http_drop. */
void http_close_connection(struct http_call *call);

/* Drop it: unlike elsewhere there is no callback any more. */
void http_drop(struct http_call *call);

#endif
