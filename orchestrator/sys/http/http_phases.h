/* The phases of an HTTP call: how long each took, which one hung, and what TLS showed. Read from
 * curl's callbacks, because the times that curl reports for a failed call depend on its version. */
#ifndef SYS_HTTP_HTTP_PHASES_H
#define SYS_HTTP_HTTP_PHASES_H

#include "orchestrator/sys/net/request_phase.h"
#include "orchestrator/sys/tls/tls_sessions.h"

#include <curl/curl.h>
#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

struct http_phases {
    CURL *easy;
    enum request_phase phase;
    bool is_new;        /* a connection was started for this call */
    bool is_resolving;  /* a thread may be looking up a name */
    bool is_abandoned;  /* it must not connect any more */
    int64_t entered_us; /* 0: still in the first phase */
    int64_t spent_us[CLIENT_PHASES];
    X509_STORE *cas; /* for new connections, owned; NULL: those of libcurl */
    SSL_CTX *tls;    /* of the newest connection, NULL: none yet */
    int alert;       /* by which the server ended TLS; 0: it did not */
    struct server_certificate certificate;

    struct tls_sessions *sessions; /* NULL: Each handshake is a full one. */
    uint64_t demands;              /* a hash of what the request demands of any server */
    uint64_t session_key;          /* of the newest connection; 0: none has begun TLS */
    bool offers_session, has_ticket;
    struct server_certificate session_certificate;
};

/* Sets curl's callbacks. phases is borrowed until http_phases_close. */
void http_phases_watch(struct http_phases *phases, CURL *easy);

void http_phases_enter(struct http_phases *phases, enum request_phase phase);

/* The connection is ready, and the request follows. Before libcurl 7.80, the caller reports that.
 */
void http_phases_ready(struct http_phases *phases);

/* After a failed write, an old libcurl does not read the alert that explains it. */
void http_phases_read_alert(struct http_phases *phases);

/* After a failure. Returns true if it may only be that the server cannot resume a session. */
bool http_phases_end_resumption(struct http_phases *phases);

/* Something accepted a connection that was started for this call. */
bool http_phases_connected(const struct http_phases *phases);

/* A connection may outlive its call: its callbacks no longer use phases. */
void http_phases_close(struct http_phases *phases);

#endif
