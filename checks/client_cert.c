#include "checks/client_cert.h"

#include "checks/params.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/pki.h"

#include <string.h>

bool client_cert_is_there(struct check_run *run, const Ephor__Check *check)
{
    struct errbuf e = {.text = ""};
    struct pki_info info;
    const char *cert = check_param(check, "tls_cert"), *key = check_param(check, "tls_key");
    if (cert[0] == '\0')
        return true;
    if (pki_read(check_secret_of(run->context, cert), &info, &e) != ERR_OK)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "local",
                         "the client certificate '%s' cannot be used on this controller: %s", cert,
                         e.text);
    else if (check_secret_of(run->context, key)[0] == '\0')
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "local",
                         "the key '%s' of the client certificate is not on this controller", key);
    else
        run->client_cert_end_ms = info.expires_wall_s * 1000;
    return run->client_cert_end_ms != 0;
}

/* OpenSSL's words for the alerts that a server sends about it. */
static const char *find_alert(const char *text)
{
    static const char *const alerts[] = {
        "bad certificate",     "certificate required", "certificate expired",
        "certificate unknown", "certificate revoked",  "unsupported certificate",
        "unknown ca",
    };
    const char *alert = strstr(text, " alert ");
    for (size_t i = 0; alert != NULL && i < sizeof(alerts) / sizeof(alerts[0]); i++)
        if (strncmp(alert + 7, alerts[i], strlen(alerts[i])) == 0)
            return alerts[i];
    return NULL;
}

bool client_cert_is_refused(struct check_run *run, const char *text)
{
    const char *alert = find_alert(text);
    if (alert == NULL)
        return false;
    if (run->client_cert_end_ms == 0)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "refusal",
                         "the server requires a client certificate: set tls_cert and tls_key");
    else if (run->client_cert_end_ms <= now_wall_ms())
        check_set_result(
            run, EPHOR__STATE__STATE_UNKNOWN, "refusal",
            "the server rejects the client certificate, which has expired: renew the file in "
            "tls_cert, then reload");
    else
        check_set_result(
            run, EPHOR__STATE__STATE_UNKNOWN, "refusal",
            "the server rejects the client certificate (%s): the one in tls_cert must be "
            "issued for clients by a CA that the server trusts",
            alert);
    return true;
}
