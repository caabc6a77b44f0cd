#include "orchestrator/sys/http/http_phases.h"

#include "orchestrator/sys/http/http_sockets.h"
#include "orchestrator/sys/http/old_curl.h"
#include "orchestrator/sys/now.h"

#include <openssl/err.h>
#include <string.h>
#include <xxhash.h>

void http_phases_enter(struct http_phases *phases, enum request_phase phase)
{
    int64_t now_us = now_mono_us();
    if (phases->entered_us != 0)
        phases->spent_us[phases->phase] += now_us - phases->entered_us;
    phases->entered_us = now_us;
    phases->phase = phase;
}

bool http_phases_connected(const struct http_phases *phases)
{
    return phases->is_new && phases->phase >= CLIENT_SECURING;
}

/* Only after a redirect to another host does this follow another phase. */
static int on_resolve(void *resolver, void *reserved, void *data)
{
    struct http_phases *phases = data;
    (void)resolver, (void)reserved;
    phases->is_resolving = true;
    http_phases_enter(phases, CLIENT_RESOLVING);
    return 0;
}

/* A name may have several addresses, which curl tries side by side. */
static int on_socket(void *data, curl_socket_t fd, curlsocktype purpose)
{
    struct http_phases *phases = data;
    (void)purpose;
    if (phases->is_abandoned)
        return CURL_SOCKOPT_ERROR;
    http_sockets_delay_acks(fd);
    phases->is_resolving = false;
    phases->is_new = true;
    http_phases_enter(phases, CLIENT_CONNECTING);
    return CURL_SOCKOPT_OK;
}

/* Each redirect may lead to another server. */
static void note_certificate(struct http_phases *phases, const SSL *ssl)
{
    struct server_certificate certificate =
        SSL_session_reused(ssl) == 1 ? phases->session_certificate : server_certificate_read(ssl);
    server_certificate_merge(&phases->certificate, &certificate);
}

/* libcurl has no callback between making a connection's object and its handshake. */
static void offer_session(struct http_phases *phases, SSL *ssl)
{
    const char *url = NULL;
    curl_easy_getinfo(phases->easy, CURLINFO_EFFECTIVE_URL, &url);
    const char *host = url == NULL ? NULL : strstr(url, "//");
    if (host == NULL)
        return;
    host += 2;
    phases->has_ticket = false;
    phases->session_key = XXH3_64bits_withSeed(host, strcspn(host, "/?"), phases->demands) | 1;
    phases->offers_session = tls_sessions_offer(phases->sessions, phases->session_key, ssl,
                                                &phases->session_certificate);
}

static int on_session(SSL *ssl, SSL_SESSION *session)
{
    struct http_phases *phases = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    if (phases == NULL || phases->session_key == 0 || phases->has_ticket)
        return 0;
    phases->has_ticket = true;
    return tls_sessions_keep(phases->sessions, phases->session_key, ssl, session);
}

bool http_phases_end_resumption(struct http_phases *phases)
{
    bool is_refused = phases->offers_session && phases->phase == CLIENT_SECURING;
    if (phases->session_key != 0)
        tls_sessions_suspend(phases->sessions, phases->session_key);
    phases->sessions = NULL;
    phases->session_key = 0;
    phases->offers_session = false;
    return is_refused;
}

static void on_tls(const SSL *ssl, int what, int value)
{
    struct http_phases *phases = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    bool is_alert = (what & SSL_CB_READ_ALERT) == SSL_CB_READ_ALERT;
    if (phases != NULL && phases->sessions != NULL && what == SSL_CB_HANDSHAKE_START &&
        SSL_in_before(ssl))
        offer_session(phases, (SSL *)(uintptr_t)ssl);
    if (phases != NULL && is_alert && (value & 0xff) != SSL_AD_CLOSE_NOTIFY)
        phases->alert = value & 0xff;
    if (phases != NULL && what == SSL_CB_WRITE_ALERT &&
        (value & 0xff) == SSL_AD_CERTIFICATE_EXPIRED)
        note_certificate(phases, ssl);
    /* Simple servers end a body by closing without close_notify. Browsers and libcurl 7 accept
     * that. A body that is shorter than its length or its chunks remains an error. */
    if (what == SSL_CB_HANDSHAKE_DONE)
        SSL_set_options((SSL *)(uintptr_t)ssl, SSL_OP_IGNORE_UNEXPECTED_EOF);
}

static void forget_tls(struct http_phases *phases)
{
    if (phases->tls == NULL)
        return;
    SSL_CTX_set_app_data(phases->tls, NULL);
    SSL_CTX_free(phases->tls);
    phases->tls = NULL;
}

/* The socket is connected, the handshake begins. */
static CURLcode on_tls_context(CURL *easy, void *context, void *data)
{
    struct http_phases *phases = data;
    (void)easy;
    forget_tls(phases);
    SSL_CTX_up_ref(context);
    phases->tls = context;
    SSL_CTX_set_app_data(context, phases);
    SSL_CTX_set_info_callback(context, on_tls);
    if (phases->sessions != NULL) {
        SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);
        SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
        SSL_CTX_sess_set_new_cb(context, on_session);
    }
    if (phases->cas != NULL) {
        SSL_CTX_set1_verify_cert_store(context, phases->cas);
        SSL_CTX_set1_chain_cert_store(context, phases->cas); /* completes a client certificate */
    }
    http_phases_enter(phases, CLIENT_SECURING);
    return CURLE_OK;
}

/* This also covers a kept connection; CURLINFO_CERTINFO has only what came in this call. */
static SSL *find_tls(const struct http_phases *phases)
{
    struct curl_tlssessioninfo *info = NULL;
    curl_easy_getinfo(phases->easy, CURLINFO_TLS_SSL_PTR, &info);
    return info != NULL && info->backend == CURLSSLBACKEND_OPENSSL ? info->internals : NULL;
}

void http_phases_read_alert(struct http_phases *phases)
{
    SSL *ssl = find_tls(phases);
    char byte;
    if (ssl != NULL)
        SSL_peek(ssl, &byte, 1);
    ERR_clear_error();
}

void http_phases_ready(struct http_phases *phases)
{
    http_phases_enter(phases, phases->is_new ? CLIENT_WAITING : CLIENT_ASKING);
    const SSL *ssl = find_tls(phases);
    if (ssl != NULL)
        note_certificate(phases, ssl);
}

#if HAS_CURL_7_80
static int on_ready(void *data, char *peer, char *own, int peer_port, int own_port)
{
    (void)peer, (void)own, (void)peer_port, (void)own_port;
    http_phases_ready(data);
    return CURL_PREREQFUNC_OK;
}
#endif

void http_phases_watch(struct http_phases *phases, CURL *easy)
{
    phases->easy = easy;
    curl_easy_setopt(easy, CURLOPT_RESOLVER_START_FUNCTION, on_resolve);
    curl_easy_setopt(easy, CURLOPT_RESOLVER_START_DATA, phases);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, on_socket);
    curl_easy_setopt(easy, CURLOPT_SOCKOPTDATA, phases);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_tls_context);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, phases);
#if HAS_CURL_7_80
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_ready);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, phases);
#endif
}

void http_phases_close(struct http_phases *phases)
{
    forget_tls(phases);
    X509_STORE_free(phases->cas);
}
