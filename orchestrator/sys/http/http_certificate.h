/* The certificate of HTTPS servers. It can be renewed while they serve: connections that are open
 * keep what they began with. */
#ifndef SYS_HTTP_HTTP_CERTIFICATE_H
#define SYS_HTTP_HTTP_CERTIFICATE_H

#include "orchestrator/base/err.h"

#include <stddef.h>

struct http_certificate;

/* None yet; NULL: out of memory. */
struct http_certificate *http_certificate_new(void);
void http_certificate_free(struct http_certificate *certificate); /* after its servers */

/* PEM texts: the certificate with those between it and the CA, and its key. On failure the one from
 * before stays. */
int http_certificate_set(struct http_certificate *certificate, const void *cert, size_t cert_size,
                         const void *key, size_t key_size, struct errbuf *e);

#endif
