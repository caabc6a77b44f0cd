/* libcurl, blocking. Event streams are taken apart as the standard of
 * server-sent events says: lines of "field: value", an empty line ends an event. */
#include "orchestrator/sys/http/api_client.h"

#include "config.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/old_curl.h"

#include <curl/curl.h>
#include <errno.h>
#include <string.h>

enum { URL_SIZE = 2048, EVENT_MAX = 1 << 20, CONNECT_MS = 5000, HEADER_SIZE = 4096 };
enum { LARGE_BODY_SIZE = 32 << 10 };

struct call {
    const struct api_server *server;
    CURL *curl;
    struct curl_slist *headers;
    char details[CURL_ERROR_SIZE];
};

bool api_is_remote(const char *socket_path)
{
    return text_starts_with(socket_path, "https://") || text_starts_with(socket_path, "http://");
}

static const char *advice(int errno_value)
{
    if (errno_value == ENOENT || errno_value == ECONNREFUSED)
        return "; is it running? (systemctl status ephor)";
    if (errno_value == EACCES || errno_value == EPERM)
        return "; try again with sudo, or as an operator of the configuration";
    return "";
}

static const char *product_of(const struct call *call)
{
    return call->server->product != NULL ? call->server->product : "ephord";
}

static int no_connection(const struct call *call, struct errbuf *e)
{
    long os_errno = 0;
    curl_easy_getinfo(call->curl, CURLINFO_OS_ERRNO, &os_errno);
    int err = os_errno == ENOENT                                                 ? ERR_NOT_FOUND
              : os_errno == ECONNREFUSED || api_is_remote(call->server->address) ? ERR_REFUSED
                                                                                 : ERR_DENIED;
    return err_set(e, err, "cannot reach %s at %s: %s%s", product_of(call), call->server->address,
                   os_errno == 0 ? "no connection" : strerror((int)os_errno),
                   call->server->product == NULL ? advice((int)os_errno) : "");
}

/* The words for a call that got no answer. */
static int no_answer(const struct call *call, CURLcode code, struct errbuf *e)
{
    const char *why = call->details[0] != '\0' ? call->details : curl_easy_strerror(code);
    if (code == CURLE_COULDNT_CONNECT)
        return no_connection(call, e);
    if (code == CURLE_COULDNT_RESOLVE_HOST)
        return err_set(e, ERR_NOT_FOUND, "cannot reach %s at %s: %s", product_of(call),
                       call->server->address, why);
    if (code == CURLE_OPERATION_TIMEDOUT)
        return err_set(e, ERR_TIMEOUT, "%s at %s does not answer", product_of(call),
                       call->server->address);
    if (code == CURLE_PEER_FAILED_VERIFICATION)
        return err_set(e, ERR_DENIED,
                       "the identity of %s cannot be verified: %s; pass the CA that signed its "
                       "certificate with --ca FILE, and use the name in the certificate",
                       call->server->address, why);
    if (code == CURLE_SSL_CACERT_BADFILE)
        return err_set(e, ERR_INVALID, "'%s' is not a file with certificates",
                       call->server->ca_file);
    return err_set(e, ERR_PROTOCOL, "%s at %s: %s", product_of(call), call->server->address, why);
}

static void add_header(struct call *call, const char *header)
{
    struct curl_slist *longer = curl_slist_append(call->headers, header);
    if (longer != NULL)
        call->headers = longer;
}

/* The other side is always verified. */
static void secure(struct call *call)
{
    char header[HEADER_SIZE];
    curl_easy_setopt(call->curl, CURLOPT_SSL_VERIFYPEER, 1L);
    curl_easy_setopt(call->curl, CURLOPT_SSL_VERIFYHOST, 2L);
    curl_easy_setopt(call->curl, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    if (call->server->ca_file != NULL)
        curl_easy_setopt(call->curl, CURLOPT_CAINFO, call->server->ca_file);
    curl_easy_setopt(call->curl, CURLOPT_USERNAME, call->server->user);
    curl_easy_setopt(call->curl, CURLOPT_PASSWORD, call->server->password);
    if (call->server->token != NULL &&
        text_format(header, sizeof(header), "Authorization: Bearer %s", call->server->token))
        add_header(call, header);
}

static int open_call(struct call *call, const struct api_server *server, const char *path,
                     struct errbuf *e)
{
    char url[URL_SIZE];
    const char *socket_path = server->address;
    bool is_remote = api_is_remote(socket_path);
    *call = (struct call){.server = server, .curl = curl_easy_init()};
    CURL *curl = call->curl;
    if (curl == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    text_format(url, sizeof(url), "%s%s", is_remote ? socket_path : "http://localhost", path);
    curl_easy_setopt(curl, CURLOPT_URL, url);
    if (is_remote)
        secure(call);
    else
        curl_easy_setopt(curl, CURLOPT_UNIX_SOCKET_PATH, socket_path);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "ephorctl/" PACKAGE_VERSION);
    http_allow_protocols(curl, text_starts_with(socket_path, "https:") ? CURLPROTO_HTTPS
                                                                       : CURLPROTO_HTTP);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, call->details);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
    return ERR_OK;
}

static CURLcode perform(struct call *call)
{
    curl_easy_setopt(call->curl, CURLOPT_HTTPHEADER, call->headers);
    return curl_easy_perform(call->curl);
}

static void close_call(struct call *call)
{
    curl_slist_free_all(call->headers);
    curl_easy_cleanup(call->curl);
}

static size_t on_body(char *bytes, size_t one, size_t size, void *data)
{
    (void)one;
    return buf_append(data, bytes, size) == ERR_OK ? size : 0;
}

int api_call(const char *socket_path, const char *path, const char *body, int64_t timeout_ms,
             struct api_answer *answer, struct errbuf *e)
{
    struct api_server server = {.address = socket_path};
    return api_call_server(&server, path, body, timeout_ms, answer, e);
}

int api_call_server(const struct api_server *server, const char *path, const char *body,
                    int64_t timeout_ms, struct api_answer *answer, struct errbuf *e)
{
    struct call call;
    long status = 0;
    buf_init(&answer->body, server->body_max > 0 ? server->body_max : API_BODY_MAX);
    int err = open_call(&call, server, path, e);
    if (err != ERR_OK)
        return err;
    curl_easy_setopt(call.curl, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
    curl_easy_setopt(call.curl, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(call.curl, CURLOPT_WRITEDATA, &answer->body);
    if (body != NULL) {
        add_header(&call, "Content-Type: application/json");
        /* ephord closes the connection when it refuses a large body. A client that is still sending
         * then gets a broken pipe instead of the reason. */
        if (server->product == NULL && strlen(body) > LARGE_BODY_SIZE)
            add_header(&call, "Expect: 100-continue");
        curl_easy_setopt(call.curl, CURLOPT_POSTFIELDS, body);
    }
    CURLcode code = perform(&call);
    err = code == CURLE_OK ? ERR_OK : no_answer(&call, code, e);
    if (answer->body.failed)
        err = err_set(e, ERR_PROTOCOL, "the answer of %s is larger than %zu MiB", server->address,
                      answer->body.size_max >> 20);
    curl_easy_getinfo(call.curl, CURLINFO_RESPONSE_CODE, &status);
    answer->status = (uint32_t)status;
    close_call(&call);
    if (err != ERR_OK)
        buf_close(&answer->body);
    return err;
}

void api_answer_close(struct api_answer *answer)
{
    buf_close(&answer->body);
}

/* ---------------------------------------------------------------- event streams */

struct events {
    struct buf in;
    struct buf text;
    char id[64], name[32];
    api_event_cb *cb;
    void *data;
    bool is_ended;
};

/* One line; an empty one ends an event. */
static void take_line(struct events *s, const char *line)
{
    if (line[0] == '\0') {
        if (s->text.size > 0 && !s->is_ended)
            s->is_ended = !s->cb(s->data, s->id, s->name, buf_string(&s->text));
        buf_clear(&s->text);
        s->name[0] = '\0';
    } else if (text_starts_with(line, "data: ")) {
        if (s->text.size > 0)
            buf_text(&s->text, "\n");
        buf_text(&s->text, line + 6);
    } else if (text_starts_with(line, "id: ")) {
        text_copy(s->id, sizeof(s->id), line + 4);
    } else if (text_starts_with(line, "event: ")) {
        text_copy(s->name, sizeof(s->name), line + 7);
    }
}

static size_t on_event_bytes(char *bytes, size_t one, size_t size, void *data)
{
    struct events *s = data;
    (void)one;
    if (buf_append(&s->in, bytes, size) != ERR_OK)
        return 0;
    size_t used = 0;
    for (char *end;
         !s->is_ended && (end = memchr(s->in.data + used, '\n', s->in.size - used)) != NULL;) {
        *end = '\0';
        take_line(s, s->in.data + used);
        used = (size_t)(end - s->in.data) + 1;
    }
    buf_consume(&s->in, used);
    return s->is_ended ? 0 : size;
}

int api_stream(const struct api_server *server, const char *path, const char *last_id,
               api_event_cb *cb, void *data, struct errbuf *e)
{
    struct events s = {.cb = cb, .data = data};
    struct call call;
    char header[128];
    int err = open_call(&call, server, path, e);
    if (err != ERR_OK)
        return err;
    buf_init(&s.in, EVENT_MAX);
    buf_init(&s.text, EVENT_MAX);
    if (last_id[0] != '\0') {
        text_format(header, sizeof(header), "Last-Event-ID: %s", last_id);
        add_header(&call, header);
    }
    curl_easy_setopt(call.curl, CURLOPT_FAILONERROR, 1L);
    curl_easy_setopt(call.curl, CURLOPT_LOW_SPEED_LIMIT, 1L); /* the daemon pings more often */
    curl_easy_setopt(call.curl, CURLOPT_LOW_SPEED_TIME, 60L);
    curl_easy_setopt(call.curl, CURLOPT_WRITEFUNCTION, on_event_bytes);
    curl_easy_setopt(call.curl, CURLOPT_WRITEDATA, &s);
    CURLcode code = perform(&call);
    if (s.is_ended)
        err = ERR_OK;
    else if (code == CURLE_OK || code == CURLE_PARTIAL_FILE || code == CURLE_RECV_ERROR)
        err = err_set(e, ERR_CLOSED, "ephord at %s closed the stream", server->address);
    else
        err = no_answer(&call, code, e);
    close_call(&call);
    buf_close(&s.in);
    buf_close(&s.text);
    return err;
}
