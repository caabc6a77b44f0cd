#include "orchestrator/sys/http/http_errors.h"

#include "orchestrator/base/err.h"

#include <openssl/err.h>

static int err_of_connect(CURL *easy)
{
    long errno_value = 0;
    curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &errno_value);
    int err = err_from_errno((int)errno_value);
    return err == ERR_OK ? ERR_REFUSED : err;
}

int http_error_of(const struct http_phases *phases, CURLcode code)
{
    switch ((int)code) {
    case CURLE_OK:
        return ERR_OK;
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
        return ERR_NOT_FOUND;
    case CURLE_COULDNT_CONNECT:
        return err_of_connect(phases->easy);
    case CURLE_OPERATION_TIMEDOUT: /* giving up on a name says nothing about the target */
        return phases->phase == CLIENT_RESOLVING ? ERR_NOT_FOUND : ERR_TIMEOUT;
    case CURLE_TOO_MANY_REDIRECTS:
        return ERR_LIMIT;
    case CURLE_PEER_FAILED_VERIFICATION:
        return ERR_DENIED;
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_PARTIAL_FILE:
        return ERR_CLOSED;
    case CURLE_UNSUPPORTED_PROTOCOL: /* of the URL, or what answers is no HTTP */
        return phases->phase > CLIENT_CONNECTING ? ERR_PROTOCOL : ERR_INVALID;
    case CURLE_URL_MALFORMAT:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM: /* our own one */
        return ERR_INVALID;
    case CURLE_OUT_OF_MEMORY:
        return ERR_NOMEM;
    default: /* TLS and HTTP that make no sense, in many variants */
        return ERR_PROTOCOL;
    }
}

/* Of a server that does not like what it was shown, curl often sees only the end. */
const char *http_error_words(const struct http_phases *phases, CURLcode code,
                             const char *said_by_curl)
{
    int alert = phases->alert;
    const char *said =
        alert == 0
            ? NULL
            : ERR_reason_error_string(ERR_PACK(ERR_LIB_SSL, 0, SSL_AD_REASON_OFFSET + alert));
    if (said != NULL)
        return said;
    if (code == CURLE_OPERATION_TIMEDOUT && phases->phase == CLIENT_RESOLVING)
        return "the name does not resolve in time";
    if (code == CURLE_GOT_NOTHING)
        return "the server closed the connection without an answer";
    if (code == CURLE_PARTIAL_FILE)
        return "the server closed the connection in the middle of the answer";
    return said_by_curl[0] != '\0' ? said_by_curl : curl_easy_strerror(code);
}
