/* The requests of the sources that speak HTTP. Redirects are followed only without credentials,
 * because they could carry those to another server. */
#include "orchestrator/base/file.h"
#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/secret_file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/discovery/json_list.h"
#include "orchestrator/discovery/reading.h"
#include "orchestrator/sys/http/http_client.h"

enum {
    CREDENTIAL_MAX = 2 * FILE_SECRET_MAX,
    ERROR_BODY_MAX = 64 << 10,
    CALLS_MAX = 16,
    REDIRECTS_MAX = 10
};

struct credentials {
    struct buf user, password, headers, cert, key;
};

struct lane {
    struct exchange *exchange;
    struct http_call *call; /* NULL: it is idle */
};

struct exchange {
    struct http_request request;
    const char *urls; /* those that have not been requested yet */
    size_t wanted;
    struct reading *reading;
    reading_answer_fn *parse;
    void *data;
    int err;
    struct errbuf *e;
};

void reading_url_init(const struct reading *reading, struct buf *url)
{
    buf_init(url, READING_URL_MAX);
    buf_text(url, source_param(reading->source, "url", ""));
    while (url->size > 0 && url->data[url->size - 1] == '/')
        buf_cut(url, url->size - 1);
}

void reading_url_add(struct buf *url, const char *prefix, const char *value)
{
    if (value[0] != '\0')
        buf_text(url, prefix);
    url_encode(url, value);
}

static int read_certificate(const Ephor__Source *source, struct credentials *to, struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = FILE_SECRET_MAX};
    const char *path = source_param(source, "tls_cert", NULL);
    if (path == NULL)
        return ERR_OK;
    int err = file_read(path, &kind, &to->cert, e);
    return err != ERR_OK ? err : file_read(source_param(source, "tls_key", ""), &kind, &to->key, e);
}

static int read_credentials(const struct reading *reading, struct credentials *to, struct errbuf *e)
{
    const char *token_file = source_param(reading->source, "token_file", NULL);
    secret_file_values(reading->secret, "header", &to->headers);
    if (token_file != NULL) {
        static const struct file_kind kind = {.size_max = FILE_SECRET_MAX};
        int err = file_read(token_file, &kind, &to->password, e);
        size_t size = strcspn(buf_string(&to->password), " \t\r\n");
        if (err != ERR_OK)
            return err;
        if (size == 0)
            return err_set(e, ERR_INVALID, "%s does not begin with a token", token_file);
        buf_cut(&to->password, size);
        mask_add(to->password.data, size);
        return ERR_OK;
    }
    bool has_user = secret_file_value(reading->secret, "user", &to->user);
    secret_file_value(reading->secret, has_user ? "password" : "token", &to->password);
    /* Without its token Consul would answer with an empty list. */
    if (reading->source->secret_file[0] != '\0' && to->password.size + to->headers.size == 0)
        return err_set(e, ERR_INVALID, "%s needs token=, header=, or user= and password=",
                       reading->source->secret_file);
    return ERR_OK;
}

/* Kubernetes explains a failure in JSON, and Consul in plain text. */
static int fail_status(const struct http_answer *answer, struct errbuf *e)
{
    char quote[READING_QUOTE_SIZE];
    json_t *json = answer->body_size < ERROR_BODY_MAX
                       ? foreign_json_read(answer->body, answer->body_size, 0, NULL)
                       : NULL;
    const char *text = json != NULL ? json_member_text(json, "message") : answer->body;
    mask_sanitize(quote, sizeof(quote), text, text[0] == '<' ? 0 : strcspn(text, "\r\n"));
    json_decref(json);
    return err_set(e, ERR_REFUSED, "HTTP status %d%s%s", answer->status,
                   quote[0] != '\0' ? ": " : "", quote);
}

static int judge(const struct exchange *x, const struct http_answer *answer)
{
    /* libcurl's words for these two contain durations, so each failure would be a new fact. */
    if (answer->err == ERR_TIMEOUT)
        return reading_fail_timeout(x->reading, x->e);
    if (answer->err != ERR_OK && answer->phase <= CLIENT_CONNECTING &&
        strstr(answer->text, " ms") != NULL)
        return err_set(x->e, answer->err, "cannot connect to its url: %s", err_text(answer->err));
    if (answer->err != ERR_OK)
        return err_set(x->e, answer->err, "%s", answer->text);
    if (answer->final_url[0] != '\0' && !url_is_https(answer->final_url) &&
        url_is_https(source_param(x->reading->source, "url", "")))
        return err_set(x->e, ERR_DENIED, "it redirects from https to http");
    if (answer->status != 200)
        return fail_status(answer, x->e);
    if (answer->is_body_cut)
        return err_set(x->e, ERR_LIMIT, "the answer is larger than %d MiB", READING_SIZE_MAX >> 20);
    return x->parse(x->reading, answer, x->data, x->e);
}

static void on_answer(void *data, const struct http_answer *answer);

static void start_call(struct lane *lane)
{
    struct exchange *x = lane->exchange;
    struct http_request request = x->request;
    char url[READING_URL_MAX];
    size_t size = strcspn(x->urls, "\n");
    if (x->err != ERR_OK || size == 0)
        return;
    text_format(url, sizeof(url), "%.*s", (int)size, x->urls);
    x->urls += size + (x->urls[size] == '\n');
    request.url = url;
    request.timeout_ms = reading_remaining_ms(x->reading);
    x->err = http_start(&lane->call, x->reading->http, &request, on_answer, lane, x->e);
}

static void on_answer(void *data, const struct http_answer *answer)
{
    struct lane *lane = data;
    struct exchange *x = lane->exchange;
    lane->call = NULL;
    if (x->err == ERR_OK && x->wanted > 0) {
        x->err = judge(x, answer);
        x->wanted--;
        start_call(lane);
    }
    if (x->err != ERR_OK || x->wanted == 0)
        loop_stop(x->reading->loop);
}

static void run_calls(struct exchange *x)
{
    struct lane lanes[CALLS_MAX];
    http_client_keep(x->reading->http, CALLS_MAX);
    for (size_t i = 0; i < CALLS_MAX; i++) {
        lanes[i] = (struct lane){.exchange = x};
        start_call(&lanes[i]);
    }
    if (x->err == ERR_OK && x->wanted > 0)
        loop_run(x->reading->loop);
    for (size_t i = 0; i < CALLS_MAX; i++)
        if (lanes[i].call != NULL)
            http_drop(lanes[i].call);
}

int reading_get(struct reading *reading, const char *url, reading_answer_fn *parse, void *data,
                struct errbuf *e)
{
    return reading_get_many(reading, url, 1, parse, data, e);
}

int reading_get_many(struct reading *reading, const char *urls, size_t wanted,
                     reading_answer_fn *parse, void *data, struct errbuf *e)
{
    struct exchange x = {
        .urls = urls, .wanted = wanted, .reading = reading, .parse = parse, .data = data, .e = e};
    struct credentials credentials = {.cert.data = NULL};
    if (reading->http == NULL && (reading->http = http_client_new(reading->loop)) == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    buf_init(&credentials.user, CREDENTIAL_MAX);
    buf_init(&credentials.password, CREDENTIAL_MAX);
    buf_init(&credentials.headers, CREDENTIAL_MAX);
    x.err = read_credentials(reading, &credentials, e);
    if (x.err == ERR_OK)
        x.err = read_certificate(reading->source, &credentials, e);
    bool may_follow = credentials.headers.size + credentials.cert.size + credentials.password.size +
                          credentials.user.size ==
                      0;
    buf_text(&credentials.headers, "Accept: application/json");
    x.request = (struct http_request){.cert = buf_string(&credentials.cert),
                                      .key = buf_string(&credentials.key),
                                      .ca_path = source_param(reading->source, "tls_ca", ""),
                                      .route = HTTP_PROXY,
                                      .tls_verify = true,
                                      .keepalive_s = HTTP_KEEPALIVE_S,
                                      .headers = buf_string(&credentials.headers),
                                      .user = buf_string(&credentials.user),
                                      .password = buf_string(&credentials.password),
                                      .redirects_max = may_follow ? REDIRECTS_MAX : 0,
                                      .wants_headers = true,
                                      .body_max = READING_SIZE_MAX};
    run_calls(&x);
    file_close(&credentials.cert);
    file_close(&credentials.key);
    file_close(&credentials.user);
    file_close(&credentials.password);
    file_close(&credentials.headers);
    return x.err;
}
