/* What a client reports about the certificates of a server: the one that needs attention first. */
#ifndef SYS_TLS_SERVER_CERTIFICATE_H
#define SYS_TLS_SERVER_CERTIFICATE_H

#include <stdbool.h>
#include <stdint.h>

/* A longer subject would push the date of expiry out of the line that the cluster stores. */
enum { SERVER_SUBJECT_SIZE = 49 };
enum { CERTIFICATE_WARNING_DAYS = 14, CERTIFICATE_CRITICAL_DAYS = 3 }; /* the defaults of checks */

struct server_certificate {
    int64_t end_ms;                    /* wall clock; 0: there is no certificate */
    int64_t lifetime_ms;               /* 0: unknown */
    char subject[SERVER_SUBJECT_SIZE]; /* its common name, else its first DNS name, else "" */
    bool is_ca;                        /* It is an intermediate or root certificate. */
};

struct ssl_st; /* OpenSSL's */

/* Looks at the chain that was verified, not at the one that was sent: servers also send expired
 * cross-signatures, which clients ignore. Without such a chain, only the server's own certificate
 * counts. This also works after the handshake has failed because of an expired certificate. */
struct server_certificate server_certificate_read(const struct ssl_st *ssl);

struct certificate_limits { /* of the time that is left */
    int64_t warning_ms, critical_ms;
};

/* The default number of days shrinks to a sixth (warning) and a twentieth (critical) of a short
 * lifetime, because such certificates are renewed when a third is left. Other numbers are exact. */
struct certificate_limits server_certificate_limits(const struct server_certificate *certificate,
                                                    int64_t warning_days, int64_t critical_days);

/* Replaces *first if `other` is in a worse state by the default limits, or in the same state and
 * expires earlier. So a short-lived certificate does not hide the end of its CA. */
void server_certificate_merge(struct server_certificate *first,
                              const struct server_certificate *other);

#endif
