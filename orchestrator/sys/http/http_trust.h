/* The CA certificates of an HTTP call. Debian's libcurl reads them again for each connection, and
 * the system's bundle takes many times as long as the handshake. */
#ifndef SYS_HTTP_HTTP_TRUST_H
#define SYS_HTTP_HTTP_TRUST_H

#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/tls/tls_trust.h"

#include <curl/curl.h>
#include <openssl/x509.h>

/* What libcurl would trust for the request. The caller gives it to the call's connections, and
 * frees it. NULL: none is needed, or libcurl is left to read the file and to report its problem. */
X509_STORE *http_trust_use(struct tls_trust *trust, CURL *easy, const struct http_request *request);

/* Requests with the same result may share TLS sessions. */
uint64_t http_trust_hash(const X509_STORE *cas, const struct http_request *request);

#endif
