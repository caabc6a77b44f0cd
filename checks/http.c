/* HTTP: does a request bring an accepted status, the wanted text or value, in time, with a
 * certificate that lasts? Times of each step become performance data. */
#include "checks/check_ops.h"
#include "checks/client_cert.h"
#include "checks/failure.h"
#include "checks/json_value.h"
#include "checks/params.h"
#include "checks/range.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/gzip.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    BODY_MAX = 64 << 10,
    TEXT_BODY_MAX = 4 << 20, /* what is wanted may be in the last line */
    JSON_BODY_MAX = 1 << 20,
    VALUE_SIZE = 512,
    FIGURE_SIZE = 200,
    FRACTION_DIGITS = 6,
    BAD_REQUEST = 400,
    UNAUTHORIZED = 401
};
static const int64_t DAY_MS = 86400000;

struct http_run {
    struct check_run *run;
    struct http_call *call;
    int64_t timeout_ms;
    int status_min, status_max;
    bool has_login;
    int64_t warning_days, critical_days; /* 0 = do not look */
    char *wanted;                        /* NULL = any body */
    struct json_wish *json;              /* NULL = it is not looked at */
    char figure[FIGURE_SIZE];            /* its value, for the performance data */
};

struct json_wish { /* the texts are behind it */
    const char *path, *expect, *warning, *critical, *secret_file;
};

static void http_free(struct http_run *http)
{
    free(http->wanted);
    free(http->json);
    free(http);
}

/* Some servers have their pages only compressed, whatever a client asks for. */
static void unpack_body(const struct http_run *http, struct http_answer *answer, struct buf *page)
{
    static const char gzip[] = {0x1f, (char)0x8b};
    bool is_looked_at = http->wanted != NULL || http->json != NULL;
    buf_init(page, http->json == NULL ? TEXT_BODY_MAX : JSON_BODY_MAX);
    if (!is_looked_at || answer->body_size < sizeof(gzip) ||
        memcmp(answer->body, gzip, sizeof(gzip)) != 0 ||
        !gzip_unpack_some(answer->body, answer->body_size, page))
        return;
    answer->body = buf_string(page);
    answer->body_size = page->size;
}

/* What it wants of this client, which says nothing about how others fare; NULL: nothing. */
static const char *refusal(const struct http_run *http, const struct http_answer *answer)
{
    static const char certificate[] = "SSL certificate"; /* as nginx says it, with this status */
    if (answer->status == UNAUTHORIZED)
        return http->has_login ? "it refuses the login, see user and secret_file"
                               : "it wants a login, see user and secret_file";
    if (answer->status == BAD_REQUEST &&
        memmem(answer->body, answer->body_size, certificate, sizeof(certificate) - 1) != NULL)
        return "it wants another client certificate, see tls_cert and tls_key";
    return NULL;
}

/* An answer came; now its status, body and certificate. The worst of them is said. */
static void say_answer(struct http_run *http, const struct http_answer *answer)
{
    char duration[32];
    check_format_us(duration, sizeof(duration), answer->total_us);
    bool is_wanted = answer->status >= http->status_min && answer->status <= http->status_max;
    const char *why = is_wanted ? NULL : refusal(http, answer);
    if (why != NULL) {
        check_set_result(http->run, EPHOR__STATE__STATE_UNKNOWN, "refusal", "HTTP %d: %s",
                         answer->status, why);
        return;
    }
    if (!is_wanted) {
        check_set_result(http->run, EPHOR__STATE__STATE_CRITICAL, "status", "HTTP %d, wanted %d-%d",
                         answer->status, http->status_min, http->status_max);
        return;
    }
    if (http->wanted != NULL &&
        memmem(answer->body, answer->body_size, http->wanted, strlen(http->wanted)) == NULL) {
        check_set_result(http->run, EPHOR__STATE__STATE_CRITICAL, "body",
                         "HTTP %d in %s, but '%.200s' is not in the first %zu bytes of the body",
                         answer->status, duration, http->wanted, answer->body_size);
        return;
    }
    check_set_result(http->run, EPHOR__STATE__STATE_OK, NULL, "HTTP %d in %s, %zu%s bytes",
                     answer->status, duration, answer->body_size, answer->is_body_cut ? "+" : "");
}

/* A good answer whose body does not say what it should. */
static void judge_json(struct http_run *http, const struct http_answer *answer)
{
    const struct json_wish *wish = http->json;
    char value[VALUE_SIZE], shown[VALUE_SIZE], text[RESULTS_OUTPUT_SIZE], *end;
    if (wish == NULL || http->run->observation.state != EPHOR__STATE__STATE_OK)
        return;
    bool is_found =
        json_value_find(answer->body, answer->body_size, wish->path, value, sizeof(value));
    text_copy(shown, sizeof(shown), value);
    mask_text_with(shown, check_secret_of(http->run->context, wish->secret_file));
    if (!is_found) {
        check_set_result(http->run, EPHOR__STATE__STATE_CRITICAL, "body", "HTTP %d, but %s",
                         answer->status, shown);
        return;
    }
    double number = strtod(value, &end);
    bool is_number = end != value && *end == '\0';
    bool has_ranges = wish->warning[0] != '\0' || wish->critical[0] != '\0';
    if ((wish->expect[0] != '\0' && strcmp(value, wish->expect) != 0) || (has_ranges && !is_number))
        check_set_result(http->run, EPHOR__STATE__STATE_CRITICAL, "body",
                         "%s is '%.200s', wanted %s", wish->path, shown,
                         has_ranges ? "a number" : wish->expect);
    else if (range_breaks(wish->critical, number))
        check_set_result(
            http->run, EPHOR__STATE__STATE_CRITICAL, "threshold", "%s",
            check_format_violation(text, sizeof(text), wish->path, number, "", wish->critical));
    else if (range_breaks(wish->warning, number))
        check_set_result(
            http->run, EPHOR__STATE__STATE_WARNING, "threshold", "%s",
            check_format_violation(text, sizeof(text), wish->path, number, "", wish->warning));
    else
        check_set_result(http->run, EPHOR__STATE__STATE_OK, NULL, "HTTP %d, %s is %.200s",
                         answer->status, wish->path, shown);
    if (is_number)
        text_format(http->figure, sizeof(http->figure), " value=%.10g;%s;%s", number, wish->warning,
                    wish->critical);
}

/* As "%.6f" of seconds, which would take a fortieth of the whole check. */
static char *put_seconds(char *at, const char *before, int64_t us)
{
    char digits[20];
    size_t count = 0;
    at = stpcpy(at, before);
    for (uint64_t rest = us < 0 ? 0 : (uint64_t)us; rest > 0 || count <= FRACTION_DIGITS;
         rest /= 10)
        digits[count++] = (char)('0' + rest % 10);
    while (count > 0) {
        *at++ = digits[--count];
        if (count == FRACTION_DIGITS)
            *at++ = '.';
    }
    return at;
}

/* Where the time went, also when nothing came of it. It fits whatever the numbers are. */
static void fill_times(struct http_run *http, const struct http_answer *answer)
{
    char *at = put_seconds(http->run->observation.perfdata, "time=", answer->total_us);
    at = put_seconds(at, "s;;;0;", http->timeout_ms * 1000) - 3; /* milliseconds are enough */
    at = put_seconds(at, " time_resolve=", answer->resolve_us);
    at = put_seconds(at, "s;;;0 time_connect=", answer->connect_us);
    at = put_seconds(at, "s;;;0 time_tls=", answer->tls_us);
    at = put_seconds(at, "s;;;0 time_firstbyte=", answer->first_byte_us);
    stpcpy(at, "s;;;0");
}

static void add_figures(struct http_run *http, const struct http_answer *answer)
{
    char *out = http->run->observation.perfdata;
    size_t used = strlen(out), size = RESULTS_PERFDATA_SIZE;
    text_format(out + used, size - used, " size=%zuB;;;0 status=%d", answer->body_size,
                answer->status);
    used = strlen(out);
    if (answer->certificate.end_ms != 0)
        text_format(out + used, size - used, " certificate=%.2fd;%lld:;%lld:",
                    (double)(answer->certificate.end_ms - now_wall_ms()) / (double)DAY_MS,
                    (long long)http->warning_days, (long long)http->critical_days);
    used = strlen(out);
    text_format(out + used, size - used, "%s", http->figure);
}

static void on_answer(void *data, const struct http_answer *answer)
{
    struct http_run *http = data;
    struct check_run *run = http->run;
    char text[ERR_TEXT_SIZE];
    fill_times(http, answer);
    if (answer->err != ERR_OK) {
        failure_describe(run, answer->err, failure_of_http(text, sizeof(text), answer),
                         answer->phase, http->timeout_ms);
        if (answer->is_stranger) /* the output quotes what the server sent instead of HTTP */
            mask_text(run->observation.output);
    } else {
        struct http_answer unpacked = *answer;
        struct buf page;
        unpack_body(http, &unpacked, &page);
        say_answer(http, &unpacked);
        judge_json(http, &unpacked);
        buf_close(&page);
        failure_judge_certificate(run, &answer->certificate, http->warning_days,
                                  http->critical_days);
        add_figures(http, answer);
    }
    http_free(http);
    check_finish(run);
}

static const char *put_text(char **at, const char *text)
{
    const char *put = *at;
    size_t size = strlen(text) + 1;
    memcpy(*at, text, size);
    *at += size;
    return put;
}

/* False: out of memory. */
static bool keep_wish(struct http_run *http, const Ephor__Check *check)
{
    const char *path = check_param(check, "json"), *expect = check_param(check, "expect");
    const char *warning = check_param(check, "warning"), *critical = check_param(check, "critical");
    if (path[0] == '\0')
        return true;
    http->json = malloc(sizeof(*http->json) + strlen(path) + strlen(expect) + strlen(warning) +
                        strlen(critical) + strlen(check->secret_file) + 5);
    if (http->json == NULL)
        return false;
    char *at = (char *)(http->json + 1);
    http->json->path = put_text(&at, path);
    http->json->expect = put_text(&at, expect);
    http->json->warning = put_text(&at, warning);
    http->json->critical = put_text(&at, critical);
    http->json->secret_file = put_text(&at, check->secret_file);
    return true;
}

static struct http_run *http_new(struct check_run *run, const Ephor__Check *check)
{
    struct http_run *http = calloc(1, sizeof(*http));
    if (http == NULL)
        return NULL;
    http->run = run;
    http->timeout_ms = check->timeout_ms;
    http->status_min = (int)check->http_status_min;
    http->status_max = (int)check->http_status_max;
    http->has_login = check->secret_file[0] != '\0' || check_param(check, "user")[0] != '\0';
    http->warning_days = check->tls_warning_days;
    http->critical_days = check->tls_critical_days;
    if (check->http_body[0] != '\0') {
        http->wanted = strdup(check->http_body);
        if (http->wanted == NULL) {
            free(http);
            return NULL;
        }
    }
    if (keep_wish(http, check))
        return http;
    http_free(http);
    return NULL;
}

static void add_params(const struct check_context *context, const Ephor__Check *check,
                       struct http_request *request)
{
    const char *send = check_param(check, "send");
    request->method = check_param(check, "method");
    request->headers = check_param(check, "headers");
    request->user = check_param(check, "user");
    request->password = check_secret_of(context, check->secret_file);
    request->cert = check_secret_of(context, check_param(check, "tls_cert"));
    request->key = check_secret_of(context, check_param(check, "tls_key"));
    request->redirects_max = (uint32_t)strtoul(check_param(check, "redirects"), NULL, 10);
    request->http2 = strcmp(check_param(check, "http2"), "1") == 0;
    if (send[0] != '\0') {
        request->body = send;
        request->body_size = strlen(send);
    }
}

static int http_check_start(struct check_run *run, const Ephor__Check *check)
{
    struct errbuf e = {.text = ""};
    if (!client_cert_is_there(run, check))
        return check_finish_later(run);
    struct http_run *http = http_new(run, check);
    if (http == NULL)
        return ERR_NOMEM;
    struct http_request request = {
        .url = check->url,
        .virtual_host = check->http_host,
        .ca_path = check->tls_ca,
        .tls_verify = check->tls_verify,
        .wants_certificate = check->tls_warning_days > 0 || check->tls_critical_days > 0,
        .keepalive_s = check->keepalive ? HTTP_KEEPALIVE_S : 0,
        .timeout_ms = check->timeout_ms,
        .body_max = http->json != NULL     ? JSON_BODY_MAX
                    : http->wanted != NULL ? TEXT_BODY_MAX
                                           : BODY_MAX,
        .on_step = run->context->on_step,
        .step_data = run->context->step_data,
    };
    if (check->n_params > 0 || check->secret_file[0] != '\0')
        add_params(run->context, check, &request);
    int err = http_start(&http->call, run->context->http, &request, on_answer, http, &e);
    run->impl = http;
    if (err == ERR_OK)
        return ERR_OK;
    http_free(http);
    if (err == ERR_NOMEM)
        return err;
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported", "%s", e.text);
    return check_finish_later(run);
}

static void http_check_cancel(struct check_run *run)
{
    struct http_run *http = run->impl;
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
    http_drop(http->call);
    http_free(http);
    if (check_finish_later(run) != ERR_OK)
        check_finish(run);
}

const struct check_ops check_http_ops = {http_check_start, http_check_cancel};
