#include "orchestrator/sys/tls/server_certificate.h"

#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/cert.h"

#include <openssl/ssl.h>

enum { DAY_MS = 24 * 3600 * 1000, WARNING_SHARE = 6, CRITICAL_SHARE = 20 };

struct server_certificate server_certificate_read(const SSL *ssl)
{
    const STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);
    long result = SSL_get_verify_result(ssl);
    bool has_expired =
        result == X509_V_ERR_CERT_HAS_EXPIRED && SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE;
    if (chain == NULL || (result != X509_V_OK && !has_expired))
        return cert_describe(SSL_get0_peer_certificate(ssl));
    struct server_certificate first = {.end_ms = 0};
    for (int i = 0; i < sk_X509_num(chain); i++) {
        struct server_certificate next = cert_describe(sk_X509_value(chain, i));
        next.is_ca = i > 0;
        server_certificate_merge(&first, &next);
    }
    return first;
}

static int64_t limit_ms(int64_t days, int64_t default_days, int64_t share_ms)
{
    return days == default_days && share_ms > 0 && share_ms < days * DAY_MS ? share_ms
                                                                            : days * DAY_MS;
}

struct certificate_limits server_certificate_limits(const struct server_certificate *certificate,
                                                    int64_t warning_days, int64_t critical_days)
{
    int64_t lifetime_ms = certificate->lifetime_ms;
    return (struct certificate_limits){
        limit_ms(warning_days, CERTIFICATE_WARNING_DAYS, lifetime_ms / WARNING_SHARE),
        limit_ms(critical_days, CERTIFICATE_CRITICAL_DAYS, lifetime_ms / CRITICAL_SHARE)};
}

static int urgency(const struct server_certificate *certificate)
{
    int64_t left_ms = certificate->end_ms - now_wall_ms();
    struct certificate_limits limits =
        server_certificate_limits(certificate, CERTIFICATE_WARNING_DAYS, CERTIFICATE_CRITICAL_DAYS);
    return (left_ms < limits.warning_ms) + (left_ms < limits.critical_ms);
}

void server_certificate_merge(struct server_certificate *first,
                              const struct server_certificate *other)
{
    if (other->end_ms == 0)
        return;
    int lead = first->end_ms == 0 ? 1 : urgency(other) - urgency(first);
    if (lead > 0 || (lead == 0 && other->end_ms < first->end_ms))
        *first = *other;
}
