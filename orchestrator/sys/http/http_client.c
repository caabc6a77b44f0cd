/* The HTTP client over libcurl's multi interface: the options of a call, and its answer. */
#include "orchestrator/sys/http/http_client.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/url.h"
#include "orchestrator/sys/http/http_errors.h"
#include "orchestrator/sys/http/http_names.h"
#include "orchestrator/sys/http/http_options.h"
#include "orchestrator/sys/http/http_phases.h"
#include "orchestrator/sys/http/http_sockets.h"
#include "orchestrator/sys/http/http_steps.h"
#include "orchestrator/sys/http/http_trust.h"
#include "orchestrator/sys/http/old_curl.h"
#include "orchestrator/sys/net/known_names.h"
#include "orchestrator/sys/now.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>

enum { CONNECTIONS_KEPT = 256, SPARE_MAX = 64, PROXY_LOGIN_REQUIRED = 407 };
enum { ADDRESS_FRESH_MS = 60000 }; /* The cache of libcurl has the same limit. */
enum { CURL_CONNECT_MS = 300000 }; /* This is the default of CURLOPT_CONNECTTIMEOUT. */

struct http_client {
    CURLM *multi;
    struct http_sockets *sockets;
    struct http_names names;
    struct tls_trust *trust;
    struct tls_sessions *sessions;
    struct http_call *spare[SPARE_MAX]; /* with their handles: making one costs more than a call */
    size_t spare_count;
    /* These serve an old libcurl: old_curl.h. */
    struct loop *loop;
    LIST_HEAD(http_calls, http_call) abandoned;
    uint32_t opened_s[HAS_CURL_7_80 ? 1 : UINT16_MAX + 1]; /* of connections, by their local port */
};

struct http_call {
    struct http_client *client;
    CURL *easy;
    struct http_options options;
    struct buf headers, cookies, body;
    size_t drain_left;
    bool is_body_cut;
    bool is_stranger; /* there is no status */
    bool has_headers; /* all of them */
    char error[CURL_ERROR_SIZE];
    struct http_phases phases;
    bool wants_certificate, wants_headers, wants_cookies;
    http_answer_cb *cb;
    void *data;
    struct http_steps steps;
    uint32_t keepalive_s;
    int64_t end_ms;         /* of a call that may resume a TLS session */
    struct timer *deadline; /* NULL: libcurl keeps the time */
    LIST_ENTRY(http_call) link;
    struct name_wait *wait; /* libcurl gets the call when this has ended. */
    struct curl_slist *pins;
    char host[DNS_NAME_SIZE];
    uint16_t port;
    bool follows_redirects;
    bool is_bare;     /* The handle keeps the options of a bare request for the next one. */
    bool is_answered; /* After a failure, libcurl would keep its errno without a reset. */
};

static void reset_handle(struct http_call *call)
{
    curl_easy_setopt(call->easy, CURLOPT_COOKIEFILE, NULL); /* reset loses its list */
    curl_easy_reset(call->easy);
    curl_easy_setopt(call->easy, CURLOPT_COOKIELIST, "ALL"); /* forgotten, too */
    call->is_bare = false;
}

static void call_destroy(struct http_call *call)
{
    curl_easy_cleanup(call->easy);
    free(call);
}

static void call_free(struct http_call *call)
{
    struct http_client *client = call->client;
    timer_free(call->deadline);
    known_names_cancel(call->wait);
    http_phases_close(&call->phases);
    if (!call->is_bare || !call->is_answered)
        reset_handle(call);
    if (call->pins != NULL)
        curl_easy_setopt(call->easy, CURLOPT_RESOLVE, NULL);
    http_options_close(&call->options);
    curl_slist_free_all(call->pins);
    buf_close(&call->headers);
    buf_close(&call->cookies);
    buf_close(&call->body);
    *call = (struct http_call){.client = client, .easy = call->easy, .is_bare = call->is_bare};
    if (client->spare_count < SPARE_MAX)
        client->spare[client->spare_count++] = call;
    else
        call_destroy(call);
}

static struct http_call *call_new(struct http_client *client)
{
    if (client->spare_count > 0)
        return client->spare[--client->spare_count];
    struct http_call *call = calloc(1, sizeof(*call));
    if (call == NULL || (call->easy = curl_easy_init()) == NULL) {
        free(call);
        return NULL;
    }
    call->client = client;
    return call;
}

static void remove_call(struct http_call *call)
{
    if (call->phases.is_abandoned)
        LIST_REMOVE(call, link);
    curl_multi_remove_handle(call->client->multi, call->easy);
    call_free(call);
}

/* ------------------------------------------------------------------ the answer */

/* A step that did not happen (no TLS, failed before) has 0. What came before the first one that
 * is watched is the resolution of the name. */
static void fill_times(struct http_call *call, struct http_answer *answer)
{
    const int64_t *spent_us = call->phases.spent_us;
    curl_off_t total_us = 0;
    int64_t rest_us;
    http_phases_enter(&call->phases, call->phases.phase); /* counts the last one */
    curl_easy_getinfo(call->easy, CURLINFO_TOTAL_TIME_T, &total_us);
    answer->total_us = rest_us = (int64_t)total_us;
    for (int i = CLIENT_CONNECTING; i < CLIENT_PHASES; i++)
        rest_us -= spent_us[i];
    answer->resolve_us = rest_us > 0 ? rest_us : 0;
    answer->connect_us = spent_us[CLIENT_CONNECTING];
    answer->tls_us = spent_us[CLIENT_SECURING];
    answer->first_byte_us = spent_us[CLIENT_ASKING] + spent_us[CLIENT_WAITING];
}

static void fill_headers(struct http_call *call, struct http_answer *answer)
{
    struct curl_slist *cookies = NULL;
    char *type = NULL;
    if (call->wants_cookies)
        curl_easy_getinfo(call->easy, CURLINFO_COOKIELIST, &cookies);
    for (const struct curl_slist *cookie = cookies; cookie != NULL; cookie = cookie->next)
        buf_format(&call->cookies, "%s\n", cookie->data);
    curl_slist_free_all(cookies);
    curl_easy_getinfo(call->easy, CURLINFO_CONTENT_TYPE, &type);
    answer->content_type = type == NULL ? "" : type;
    curl_off_t retry_after_s = 0;
    curl_easy_getinfo(call->easy, CURLINFO_RETRY_AFTER, &retry_after_s);
    answer->retry_after_s = retry_after_s > 0 ? retry_after_s : 0;
    long logins = 0;
    curl_easy_getinfo(call->easy, CURLINFO_HTTPAUTH_AVAIL, &logins);
    answer->offers_digest = ((unsigned long)logins & CURLAUTH_DIGEST) != 0;
    answer->headers = buf_string(&call->headers);
    answer->cookies = buf_string(&call->cookies);
}

static void fill_redirects(const struct http_call *call, struct http_answer *answer)
{
    char *last = NULL, *next = NULL;
    long count = 0;
    curl_easy_getinfo(call->easy, CURLINFO_REDIRECT_COUNT, &count);
    if (count > 0)
        curl_easy_getinfo(call->easy, CURLINFO_EFFECTIVE_URL, &last);
    curl_easy_getinfo(call->easy, CURLINFO_REDIRECT_URL, &next);
    answer->final_url = last == NULL ? "" : last;
    answer->next_url = next == NULL ? "" : next;
}

/* Connecting lasts until the proxy has opened the tunnel. */
static void blame_proxy(struct http_call *call, struct http_answer *answer)
{
    bool is_early = answer->phase <= CLIENT_CONNECTING && answer->err != ERR_INVALID;
    answer->is_proxied = true;
    if (answer->err == ERR_OK ? answer->status != PROXY_LOGIN_REQUIRED : !is_early)
        return;
    http_options_blame_proxy(&call->options, answer->err, call->error, sizeof(call->error));
    long refusal = 0; /* With ERR_IO, the status is the proxy's answer to CONNECT. */
    curl_easy_getinfo(call->easy, CURLINFO_HTTP_CONNECTCODE, &refusal);
    if (refusal >= 400)
        answer->status = (int)refusal;
    answer->err = ERR_IO;
    answer->text = call->error;
}

static void report(struct http_call *call, CURLcode code)
{
    struct http_answer answer = {.err = ERR_OK};
    long status = 0;
    if (call->is_body_cut)
        code = CURLE_OK; /* The rest is not wanted, however it has ended. */
    curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &status);
    answer.err = http_error_of(&call->phases, code);
    mask_text(call->error); /* libcurl quotes URLs and parts of answers */
    answer.text = http_error_words(&call->phases, code, call->error);
    if (call->is_stranger) {
        answer.err = ERR_PROTOCOL;
        answer.text = "this is not HTTP";
    } else if (code == CURLE_OK && !call->has_headers) {
        answer.err = ERR_CLOSED;
        answer.text = "the server closed the connection in the middle of the headers";
    } else if (code == CURLE_OK && status < 100) { /* An old libcurl accepts that. */
        answer.err = ERR_PROTOCOL;
        answer.text = "the status line is malformed";
    }
    long redirects = 0;
    curl_easy_getinfo(call->easy, CURLINFO_REDIRECT_COUNT, &redirects);
    answer.port = redirects > 0 || call->port == 80 || call->port == 443 ? 0 : call->port;
    answer.is_stranger = call->is_stranger;
    answer.status = (int)status;
    answer.body = buf_string(&call->body);
    answer.body_size = call->body.size;
    answer.is_body_cut = call->is_body_cut;
    answer.phase = call->phases.phase;
    fill_headers(call, &answer);
    fill_redirects(call, &answer);
    fill_times(call, &answer);
    answer.is_connected = http_phases_connected(&call->phases);
    if (call->wants_certificate || answer.err == ERR_DENIED)
        answer.certificate = call->phases.certificate;
    if (call->options.proxy != NULL)
        blame_proxy(call, &answer);
    call->is_answered = answer.err == ERR_OK;
    call->cb(call->data, &answer);
}

static void on_deadline(void *data)
{
    report(data, CURLE_OPERATION_TIMEDOUT);
    http_drop(data);
}

/* Some servers issue tickets, and then fail each handshake that has one. */
static bool repeat_in_full(struct http_call *call, CURLcode code)
{
    if (code == CURLE_OK || call->is_body_cut || !http_phases_end_resumption(&call->phases) ||
        now_mono_ms() >= call->end_ms)
        return false;
    curl_multi_remove_handle(call->client->multi, call->easy);
    call->phases.alert = 0;
    buf_clear(&call->headers);
    if (HAS_CURL_QUICK_EXIT)
        curl_easy_setopt(call->easy, CURLOPT_TIMEOUT_MS, (long)(call->end_ms - now_mono_ms() + 1));
    return curl_multi_add_handle(call->client->multi, call->easy) == CURLM_OK;
}

/* Tell every call that is over. A callback may start others, or drop them. */
static void report_finished(void *data)
{
    struct http_client *client = data;
    CURLMsg *message;
    int left;
    while ((message = curl_multi_info_read(client->multi, &left)) != NULL) {
        struct http_call *call = NULL;
        if (message->msg != CURLMSG_DONE)
            continue;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, (char **)&call);
        CURLcode code = message->data.result;
        if (!call->phases.is_abandoned && repeat_in_full(call, code))
            continue;
        if (!call->phases.is_abandoned)
            report(call, code);
        remove_call(call);
    }
}

/* ------------------------------------------------------------------ the client */

void http_client_disable_name_cache(struct http_client *client)
{
    client->names.is_disabled = true;
}

struct http_client *http_client_new(struct loop *loop)
{
    struct http_client *client = calloc(1, sizeof(*client));
    if (client == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(client);
        return NULL;
    }
    client->loop = loop;
    client->multi = curl_multi_init();
    if (client->multi != NULL)
        client->sockets = http_sockets_new(loop, client->multi, report_finished, client);
    client->trust = tls_trust_new();
    client->sessions = tls_sessions_new();
    if (client->sockets == NULL || client->trust == NULL || client->sessions == NULL) {
        http_client_free(client);
        return NULL;
    }
    http_client_keep(client, CONNECTIONS_KEPT);
    /* A connection that calls share could not be closed when one of them fails. */
    curl_multi_setopt(client->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
    return client;
}

void http_client_keep(struct http_client *client, size_t connections)
{
    curl_multi_setopt(client->multi, CURLMOPT_MAXCONNECTS, (long)connections);
}

void http_client_free(struct http_client *client)
{
    if (client == NULL)
        return;
    while (!LIST_EMPTY(&client->abandoned))
        remove_call(LIST_FIRST(&client->abandoned));
    while (client->spare_count > 0)
        call_destroy(client->spare[--client->spare_count]);
    curl_multi_cleanup(client->multi);
    http_names_close(&client->names);
    tls_trust_free(client->trust);
    tls_sessions_free(client->sessions);
    curl_global_cleanup();
    http_sockets_free(client->sockets);
    free(client);
}

/* ------------------------------------------------------------------ a call */

/* An empty line is behind them. To curl, half of them is an answer as well. */
static size_t on_header(char *line, size_t one, size_t size, void *data)
{
    struct http_call *call = data;
    (void)one;
    if (call->phases.phase != CLIENT_READING)
        http_phases_enter(&call->phases, CLIENT_READING);
    if (line[0] == '\r' || line[0] == '\n')
        call->has_headers = true;
    else if (size > 5 && memcmp(line, "HTTP/", 5) == 0) /* another answer, after a redirect */
        call->has_headers = false;
    if (call->wants_headers)
        buf_append(&call->headers, line, size);
    return size;
}

static size_t on_body(char *bytes, size_t one, size_t size, void *data)
{
    struct http_call *call = data;
    size_t room = call->body.size_max - call->body.size;
    long status = 1;
    (void)one;
    if (call->body.size == 0)
        curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &status);
    call->is_stranger = status == 0;
    if (size <= room && !call->is_stranger)
        return buf_append(&call->body, bytes, size) == ERR_OK ? size : 0;
    buf_append(&call->body, bytes, size < room ? size : room);
    call->is_body_cut = true;
    if (call->is_stranger || size - room > call->drain_left)
        return 0; /* that is enough: hang up */
    call->drain_left -= size - room;
    return size;
}

/* This substitute for CURLOPT_MAXLIFETIME_CONN closes an old connection after this call. */
static void limit_lifetime(struct http_call *call)
{
    struct http_client *client = call->client;
    uint32_t now_s = (uint32_t)(now_mono_ms() / 1000);
    long port = 0;
    curl_easy_getinfo(call->easy, CURLINFO_LOCAL_PORT, &port);
    if ((size_t)port >= sizeof(client->opened_s) / sizeof(client->opened_s[0]))
        return;
    if (call->phases.is_new)
        client->opened_s[port] = now_s;
    else if (now_s - client->opened_s[port] > call->keepalive_s)
        curl_easy_setopt(call->easy, CURLOPT_FORBID_REUSE, 1L);
}

static int on_debug(CURL *easy, curl_infotype type, char *bytes, size_t size, void *data)
{
    struct http_call *call = data;
    if (call->phases.is_abandoned)
        return 0;
    if (!HAS_CURL_7_80 && type == CURLINFO_HEADER_OUT &&
        (size < 8 || memcmp(bytes, "CONNECT ", 8) != 0)) {
        http_phases_ready(&call->phases);
        limit_lifetime(call);
    }
    if (!HAS_CURL_7_80 && type == CURLINFO_TEXT &&
        memmem(bytes, size, "SSL_write", strlen("SSL_write")) != NULL)
        http_phases_read_alert(&call->phases);
    return call->steps.tell == NULL ? 0 : http_steps_debug(easy, type, bytes, size, &call->steps);
}

/* A timeout within an old libcurl would wait for the resolver's thread, and block the loop. */
static bool set_timeout(struct http_call *call, int64_t timeout_ms)
{
    if (!HAS_CURL_QUICK_EXIT) {
        call->deadline = timer_new(call->client->loop, on_deadline, call);
        if (call->deadline != NULL && timeout_ms > 0)
            timer_start(call->deadline, timeout_ms, 0);
        return call->deadline != NULL;
    }
#if HAS_CURL_QUICK_EXIT
    curl_easy_setopt(call->easy, CURLOPT_QUICK_EXIT, 1L);
#endif
    curl_easy_setopt(call->easy, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
    /* Below its default, this option would only add a second timer. */
    curl_easy_setopt(call->easy, CURLOPT_CONNECTTIMEOUT_MS,
                     timeout_ms > CURL_CONNECT_MS ? (long)timeout_ms : 0L);
    return true;
}

static void set_callbacks(struct http_call *call, const struct http_request *request)
{
    CURL *easy = call->easy;
    curl_easy_setopt(easy, CURLOPT_PRIVATE, call);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, call->error);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, call);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, call);
    call->keepalive_s = request->keepalive_s;
    call->drain_left = request->drain_max;
    call->wants_certificate = request->wants_certificate;
    call->wants_headers = request->wants_headers;
    call->wants_cookies = request->cookies != NULL;
    http_phases_watch(&call->phases, easy);
    if (request->on_step == NULL && HAS_CURL_7_80)
        return;
    call->steps = (struct http_steps){request->on_step, request->step_data};
    curl_easy_setopt(easy, CURLOPT_VERBOSE, 1L);
    curl_easy_setopt(easy, CURLOPT_DEBUGFUNCTION, on_debug);
    curl_easy_setopt(easy, CURLOPT_DEBUGDATA, call);
}

static void pin_addresses(struct http_call *call, const char *addresses)
{
    call->pins = http_names_pin(NULL, call->host, call->port, addresses);
    if (call->follows_redirects) /* The usual one leads to https on the same host. */
        call->pins = http_names_pin(call->pins, call->host, 443, addresses);
    curl_easy_setopt(call->easy, CURLOPT_RESOLVE, call->pins);
}

static void on_addresses(void *data, const char *addresses)
{
    struct http_call *call = data;
    call->wait = NULL;
    pin_addresses(call, addresses);
    if (curl_multi_add_handle(call->client->multi, call->easy) == CURLM_OK)
        return;
    report(call, CURLE_OUT_OF_MEMORY);
    call_free(call);
}

/* A name without a known address is left to libcurl, whose timeout covers the lookup. */
static bool begin_call(struct http_call *call, const struct http_request *request)
{
    struct known_names *names = loop_names(call->client->loop);
    const char *known = NULL;
    const char *url = call->options.proxy != NULL ? call->options.proxy : request->url;
    if (url_find_host(url, call->host, sizeof(call->host), &call->port) != NULL)
        known = known_names_use(names, call->host, ADDRESS_FRESH_MS);
    if (call->port == 0)
        call->port = url_is_https(url) ? 443 : 80;
    call->follows_redirects = request->redirects_max > 0;
    if (known != NULL && known[0] != '\0') {
        call->wait = known_names_wait(names, call->host, ADDRESS_FRESH_MS, on_addresses, call);
        return call->wait != NULL;
    }
    if (known != NULL)
        pin_addresses(call, known);
    return curl_multi_add_handle(call->client->multi, call->easy) == CURLM_OK;
}

int http_start(struct http_call **call, struct http_client *client,
               const struct http_request *request, http_answer_cb *cb, void *data, struct errbuf *e)
{
    int err = ERR_NOMEM;
    *call = NULL;
    struct http_call *c = call_new(client);
    if (c == NULL)
        return err_set(e, err, "%s", err_text(err));
    c->cb = cb;
    c->data = data;
    buf_init(&c->headers, HTTP_HEADERS_MAX);
    buf_init(&c->cookies, HTTP_HEADERS_MAX);
    buf_init(&c->body, request->body_max);
    bool is_bare = http_options_are_bare(request);
    if (c->is_bare && !is_bare)
        reset_handle(c);
    if (!set_timeout(c, request->timeout_ms))
        goto fail;
    http_names_use(&client->names, c->easy, request->url);
    if (c->is_bare) {
        c->phases.easy = c->easy;
        err = curl_easy_setopt(c->easy, CURLOPT_URL, request->url) == CURLE_OK ? ERR_OK : ERR_NOMEM;
    } else {
        set_callbacks(c, request);
        c->phases.cas = http_trust_use(client->trust, c->easy, request);
        err = http_options_set(&c->options, c->easy, request, e);
    }
    if (!is_bare && request->may_resume && request->keepalive_s == 0 && c->options.proxy == NULL) {
        c->phases.sessions = client->sessions;
        c->phases.demands = http_trust_hash(c->phases.cas, request);
        c->end_ms = now_mono_ms() + request->timeout_ms;
    }
    c->is_bare = is_bare;
    if (err == ERR_OK && !begin_call(c, request))
        err = ERR_NOMEM;
    if (err != ERR_OK)
        goto fail;
    *call = c;
    return ERR_OK;

fail:
    if (err == ERR_NOMEM)
        err_set(e, err, "%s", err_text(err));
    call_free(c);
    return err;
}

bool http_is_on_kept_connection(const struct http_call *call)
{
    return !call->phases.is_new && call->phases.phase >= CLIENT_ASKING;
}

/* The option acts on a call that is under way. A finished one has returned its connection to the
 * pool, from which libcurl removes only those that it finds dead. */
void http_close_connection(struct http_call *call)
{
    curl_socket_t fd = CURL_SOCKET_BAD;
    if (call->keepalive_s == 0)
        return;
    curl_easy_setopt(call->easy, CURLOPT_FORBID_REUSE, 1L);
    curl_easy_getinfo(call->easy, CURLINFO_ACTIVESOCKET, &fd);
    if (fd != CURL_SOCKET_BAD)
        shutdown(fd, SHUT_RDWR);
}

/* An abandoned call fails by itself when its name is resolved, and is removed then. */
void http_drop(struct http_call *call)
{
    if (HAS_CURL_QUICK_EXIT || !call->phases.is_resolving) {
        remove_call(call);
        return;
    }
    timer_stop(call->deadline);
    call->phases.is_abandoned = true;
    LIST_INSERT_HEAD(&call->client->abandoned, call, link);
}
