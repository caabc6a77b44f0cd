/* TLS sessions of a client, by a key for the server and for all that the client demands of it. A
 * resumed handshake shows no certificate, so a session keeps what its full handshake has shown, and
 * ends soon after that. */
#ifndef SYS_TLS_TLS_SESSIONS_H
#define SYS_TLS_TLS_SESSIONS_H

#include "orchestrator/sys/tls/server_certificate.h"

/* A client that connects at shorter intervals than this sees a new certificate within a minute. */
enum { TLS_SESSION_MS = 30000 };

/* Servers behind one address may share their tickets, but not their certificates. So many full
 * handshakes in a row have to show the same one before each session. */
enum { TLS_FULL_HANDSHAKES = 4 };

struct ssl_session_st; /* OpenSSL's */
struct tls_sessions;

struct tls_sessions *tls_sessions_new(void);           /* NULL: out of memory */
void tls_sessions_free(struct tls_sessions *sessions); /* NULL is fine */

/* Before a handshake. Returns true and fills in the certificate if it offers a session. */
bool tls_sessions_offer(struct tls_sessions *sessions, uint64_t key, struct ssl_st *ssl,
                        struct server_certificate *certificate);

/* Once for each connection. Returns true if it has taken the caller's reference to the session. */
bool tls_sessions_keep(struct tls_sessions *sessions, uint64_t key, struct ssl_st *ssl,
                       struct ssl_session_st *session);

/* After a failure, the handshakes with this server are full ones for a while. */
void tls_sessions_suspend(struct tls_sessions *sessions, uint64_t key);

#endif
