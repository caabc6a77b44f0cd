#include "orchestrator/sys/http/http_options.h"

#include "orchestrator/base/file.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/sys/http/http_proxy.h"
#include "orchestrator/sys/http/old_curl.h"

#include <stdlib.h>
#include <string.h>

enum { URL_MAX = 2048, URL_SHOWN_SIZE = 200, COOKIE_SIZE = 16 << 10 };

static bool add_header(struct http_options *options, const char *line)
{
    struct curl_slist *headers = curl_slist_append(options->headers, line);
    if (headers != NULL)
        options->headers = headers;
    return headers != NULL;
}

/* A value may be a token of any length. */
static bool add_secret_header(struct http_options *options, const char *prefix, size_t size,
                              const char *value)
{
    struct buf line;
    buf_init(&line, strlen(prefix) + size);
    bool is_added = buf_format(&line, "%s%.*s", prefix, (int)size, value) == ERR_OK &&
                    add_header(options, line.data);
    file_close(&line);
    return is_added;
}

static bool is_given(const char *text)
{
    return text != NULL && text[0] != '\0';
}

/* After the virtual host: headers are one list. */
static bool set_headers(struct http_options *options, const struct http_request *request)
{
    const char *at = is_given(request->headers) ? request->headers : "";
    bool is_set = true, has_type = false;
    for (; *at != '\0' && is_set; at += strcspn(at, "\n"), at += *at == '\n') {
        has_type = has_type || strncasecmp(at, "Content-Type:", 13) == 0;
        is_set = add_secret_header(options, "", strcspn(at, "\n"), at);
    }
    if (request->body != NULL && !has_type)
        is_set = is_set && add_header(options, "Content-Type: application/json");
    if (is_given(request->password) && !is_given(request->user))
        is_set = is_set && add_secret_header(options, "Authorization: Bearer ",
                                             strlen(request->password), request->password);
    return is_set &&
           curl_easy_setopt(options->easy, CURLOPT_HTTPHEADER, options->headers) == CURLE_OK;
}

static bool set_login(CURL *easy, const struct http_request *request)
{
    const char *password = request->password;
    curl_easy_setopt(easy, CURLOPT_HTTPAUTH,
                     (long)(request->is_digest ? CURLAUTH_DIGEST : CURLAUTH_BASIC));
    return curl_easy_setopt(easy, CURLOPT_USERNAME, request->user) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PASSWORD, is_given(password) ? password : "") == CURLE_OK;
}

static bool set_blob(CURL *easy, CURLoption option, const char *pem)
{
    struct curl_blob blob = {(void *)(uintptr_t)pem, strlen(pem), CURL_BLOB_COPY};
    return curl_easy_setopt(easy, option, &blob) == CURLE_OK;
}

/* POST and PUT have a body, if need be an empty one: servers want its length (RFC 9110, 8.6). Of a
 * POST curl has to know itself: after a redirect it becomes a GET, as in browsers. */
static bool set_method(CURL *easy, const struct http_request *request)
{
    const char *method = is_given(request->method) ? request->method : "";
    bool is_post = strcmp(method, "POST") == 0 || (method[0] == '\0' && request->body != NULL);
    bool is_set = true;
    if (request->body != NULL || is_post || strcmp(method, "PUT") == 0) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)request->body_size);
        is_set = curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS,
                                  request->body == NULL ? "" : request->body) == CURLE_OK;
    }
    if (strcmp(method, "HEAD") == 0)
        curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    if (method[0] != '\0' && !is_post)
        is_set = is_set && curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method) == CURLE_OK;
    return is_set;
}

static bool set_cookies(CURL *easy, const char *lines)
{
    char line[COOKIE_SIZE];
    bool is_set = curl_easy_setopt(easy, CURLOPT_COOKIEFILE, "") == CURLE_OK;
    for (const char *at = lines; *at != '\0' && is_set;
         at += strcspn(at, "\n"), at += *at == '\n') {
        text_format(line, sizeof(line), "%.*s", (int)strcspn(at, "\n"), at);
        is_set = curl_easy_setopt(easy, CURLOPT_COOKIELIST, line) == CURLE_OK;
    }
    return is_set;
}

/* What most requests do not have. */
static int set_more(struct http_options *options, const struct http_request *request)
{
    CURL *easy = options->easy;
    bool is_set = set_headers(options, request) && set_method(easy, request);
    if (is_given(request->user))
        is_set = is_set && set_login(easy, request);
    if (is_given(request->cert))
        is_set = is_set && set_blob(easy, CURLOPT_SSLCERT_BLOB, request->cert) &&
                 set_blob(easy, CURLOPT_SSLKEY_BLOB, request->key);
    if (request->redirects_max > 0) {
        curl_easy_setopt(easy, CURLOPT_HTTP09_ALLOWED, 0L); /* on_body sees the first status only */
        curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L);
        /* libcurl counts the answer to a challenge as a redirect. */
        curl_easy_setopt(easy, CURLOPT_MAXREDIRS,
                         (long)request->redirects_max + request->is_digest);
    }
    if (request->cookies != NULL || request->redirects_max > 0)
        is_set = is_set && set_cookies(easy, request->cookies == NULL ? "" : request->cookies);
    if (request->http2)
        curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2TLS);
    return is_set ? ERR_OK : ERR_NOMEM;
}

/* Ask for virtual_host at the address in the URL: the URL gets the name (for SNI and certificate),
 * CURLOPT_CONNECT_TO the address, and the Host header is exactly what was given. Another host, to
 * which that one redirects, is looked up. */
static int set_virtual_host(struct http_options *options, CURLU *url, const char *virtual_host)
{
    char header[512], target[800], name[256];
    char *host = NULL;
    if (curl_url_get(url, CURLUPART_HOST, &host, 0) != CURLUE_OK)
        return ERR_INVALID;
    bool fits = text_format(header, sizeof(header), "Host: %s", virtual_host) &&
                text_copy(name, sizeof(name), virtual_host);
    char *colon = strrchr(name, ':');
    if (colon != NULL && strchr(colon, ']') == NULL) /* not the colons of [::1] */
        *colon = '\0';
    fits = text_format(target, sizeof(target), "%s::%s:", name, host) && fits;
    curl_free(host);
    if (!fits || curl_url_set(url, CURLUPART_HOST, name, 0) != CURLUE_OK)
        return ERR_INVALID;
    options->headers = curl_slist_append(NULL, header);
    options->connect_to = curl_slist_append(NULL, target);
    if (options->headers == NULL || options->connect_to == NULL)
        return ERR_NOMEM;
    curl_easy_setopt(options->easy, CURLOPT_HTTPHEADER, options->headers);
    curl_easy_setopt(options->easy, CURLOPT_CONNECT_TO, options->connect_to);
    return ERR_OK;
}

static int set_url(struct http_options *options, const struct http_request *request,
                   struct errbuf *e)
{
    if (!is_given(request->virtual_host) && strlen(request->url) <= URL_MAX) /* curl looks itself */
        return curl_easy_setopt(options->easy, CURLOPT_URL, request->url) == CURLE_OK ? ERR_OK
                                                                                      : ERR_NOMEM;
    CURLU *url = curl_url();
    char *whole = NULL;
    if (url == NULL)
        return ERR_NOMEM;
    int err = ERR_OK;
    CURLUcode code = strlen(request->url) > URL_MAX
                         ? CURLUE_MALFORMED_INPUT
                         : curl_url_set(url, CURLUPART_URL, request->url, 0);
    if (code != CURLUE_OK) {
        char shown[URL_SHOWN_SIZE];
        mask_sanitize(shown, sizeof(shown), request->url, strlen(request->url));
        err = err_set(e, ERR_INVALID, "URL '%s': %s", shown, curl_url_strerror(code));
    }
    if (err == ERR_OK && request->virtual_host != NULL && request->virtual_host[0] != '\0') {
        err = set_virtual_host(options, url, request->virtual_host);
        if (err == ERR_INVALID)
            err_set(e, err, "'%.200s' is not a host name", request->virtual_host);
    }
    if (err == ERR_OK && curl_url_get(url, CURLUPART_URL, &whole, 0) != CURLUE_OK)
        err = ERR_NOMEM;
    if (err == ERR_OK && curl_easy_setopt(options->easy, CURLOPT_URL, whole) != CURLE_OK)
        err = ERR_NOMEM;
    curl_free(whole);
    curl_url_cleanup(url);
    return err;
}

/* The empty texts keep libcurl from reading the environment. */
static int set_proxy(struct http_options *options, const struct http_request *request,
                     struct errbuf *e)
{
    CURL *easy = options->easy;
    struct http_proxy proxy;
    int err = ERR_OK;
    proxy.url[0] = '\0';
    if (request->route != HTTP_DIRECT)
        err = http_proxy_choose(request->url, request->route == HTTP_TUNNEL, &proxy, e);
    if (err != ERR_OK)
        return err;
    if (curl_easy_setopt(easy, CURLOPT_PROXY, proxy.url) != CURLE_OK ||
        curl_easy_setopt(easy, CURLOPT_NOPROXY, "") != CURLE_OK)
        return ERR_NOMEM;
    if (proxy.url[0] == '\0')
        return ERR_OK;
    curl_easy_setopt(easy, CURLOPT_HTTPPROXYTUNNEL, request->route == HTTP_TUNNEL ? 1L : 0L);
    curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    if (proxy.login[0] != '\0' &&
        curl_easy_setopt(easy, CURLOPT_PROXYUSERPWD, proxy.login) != CURLE_OK)
        return ERR_NOMEM;
    if (request->route == HTTP_PROXY && !url_is_https(request->url) &&
        !add_header(options, "Cache-Control: no-cache"))
        return ERR_NOMEM;
    options->proxy = strdup(proxy.url);
    return options->proxy == NULL ? ERR_NOMEM : ERR_OK;
}

void http_options_blame_proxy(const struct http_options *options, int err, char *text, size_t size)
{
    long status = 0;
    curl_easy_getinfo(options->easy,
                      err == ERR_OK ? CURLINFO_RESPONSE_CODE : CURLINFO_HTTP_CONNECTCODE, &status);
    if (status >= 300)
        text_format(text, size, "the proxy %s answers %ld: %s", options->proxy, status,
                    status == 401 || status == 407 ? "it wants another user or password"
                    : status >= 500                ? "it cannot reach the server"
                                                   : "it must allow CONNECT to this host and port");
    else
        text_format(text, size, "no connection through the proxy %s: %s", options->proxy,
                    err == ERR_NOT_FOUND ? "the name does not resolve" : err_text(err));
}

bool http_options_are_bare(const struct http_request *r)
{
    return text_starts_with(r->url, "http://") && strlen(r->url) <= URL_MAX &&
           r->route == HTTP_DIRECT && r->keepalive_s == 0 && r->drain_max == 0 &&
           r->redirects_max == 0 && r->body == NULL && r->cookies == NULL && r->on_step == NULL &&
           !r->http2 && !r->wants_headers && !is_given(r->virtual_host) && !is_given(r->method) &&
           !is_given(r->headers) && !is_given(r->user) && !is_given(r->password) &&
           !is_given(r->cert);
}

static void set_connection(CURL *easy, const struct http_request *request)
{
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_HTTP09_ALLOWED, 1L); /* on_body refuses it, and has seen it */
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "ephor");
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT,
                     request->keepalive_s > 0 && !request->is_fresh ? 0L : 1L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, request->keepalive_s > 0 ? 0L : 1L);
#if HAS_CURL_7_80
    curl_easy_setopt(easy, CURLOPT_MAXLIFETIME_CONN, (long)request->keepalive_s);
#endif
    if (http_options_are_bare(request)) /* One write does not need that system call. */
        curl_easy_setopt(easy, CURLOPT_TCP_NODELAY, 0L);
    http_allow_protocols(easy, CURLPROTO_HTTP | CURLPROTO_HTTPS);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, request->tls_verify ? 1L : 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, request->tls_verify ? 2L : 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L); /* See tls_sessions.h instead. */
}

int http_options_set(struct http_options *options, CURL *easy, const struct http_request *request,
                     struct errbuf *e)
{
    *options = (struct http_options){.easy = easy};
    set_connection(easy, request);
    int err = set_url(options, request, e);
    if (err == ERR_OK)
        err = set_proxy(options, request, e);
    return err == ERR_OK ? set_more(options, request) : err;
}

void http_options_close(struct http_options *options)
{
    curl_slist_free_all(options->headers);
    curl_slist_free_all(options->connect_to);
    free(options->proxy);
}
