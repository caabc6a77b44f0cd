/* HTTP: does a request bring an accepted status, the wanted text or value, in time, with a
 * certificate that lasts? Steps, such as a login, may precede it, and a logout may follow. The
 * times of the phases become performance data.
 *
 * A kept connection may lead to an old process, or a firewall may have forgotten it. A request that
 * fails on one, or waits for half of its time, is therefore repeated on a new one. A
 * request that must not be repeated gets a connection of its own. */
#include "checks/check_ops.h"
#include "checks/client_cert.h"
#include "checks/failure.h"
#include "checks/http_ask.h"
#include "checks/http_judge.h"
#include "checks/http_session.h"
#include "checks/match.h"
#include "checks/params.h"

#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/tls/tls_sessions.h"

#include <stdlib.h>
#include <string.h>

enum {
    BODY_MAX = 64 << 10,
    TEXT_BODY_MAX = 4 << 20, /* what is wanted may be in the last line */
    JSON_BODY_MAX = 1 << 20,
    DRAIN_MAX = 1 << 20, /* Beyond that, a new connection is cheaper. */
    URL_SIZE = 2048,
    LOGOUT_MIN_MS = 1000, /* A logout after a timeout delays the result by so much. */
    NOT_FOUND = 404,
    SERVER_ERROR = 500,
};

struct http_run {
    struct check_run *run;
    struct http_call *call;
    struct http_call *repetition;  /* of that call, on a new connection */
    struct timer *patience;        /* with a kept connection; NULL without keepalive */
    int64_t asked_us, repeated_us; /* when these two calls began */
    int64_t timeout_ms, end_us;
    int64_t warning_days, critical_days; /* 0 = do not look */
    struct http_wish wish;
    const char *password;
    struct http_answer sum;       /* the times and the certificate of all requests so far */
    struct http_session *session; /* NULL: the check has no steps */
    Ephor__Check *check;          /* a copy, if it may need more than one request */
    struct http_ways ways;
    char figure[HTTP_FIGURE_SIZE]; /* the JSON value, for the performance data */
    char texts[];                  /* of the wish: the policy may be replaced during the run */
};

static void drop_call(struct http_call **call)
{
    if (*call == NULL)
        return;
    http_close_connection(*call);
    http_drop(*call);
    *call = NULL;
}

static void http_free(struct http_run *http)
{
    drop_call(&http->call);
    drop_call(&http->repetition);
    timer_free(http->patience);
    http_session_free(http->session);
    ephor__check__free_unpacked(http->check, NULL);
    free(http);
}

/* ---------------------------------------------------------------- performance data */

static void add_figures(struct http_run *http, const struct http_answer *answer)
{
    http_report_size(http->run, answer);
    char *out = http->run->observation.perfdata;
    failure_measure_certificate(http->run, &http->sum.certificate, http->warning_days,
                                http->critical_days);
    size_t used = strlen(out);
    text_copy(out + used, RESULTS_PERFDATA_SIZE - used, http->figure);
}

static void add_to_sum(struct http_answer *sum, const struct http_answer *answer)
{
    sum->total_us += answer->total_us;
    sum->resolve_us += answer->resolve_us;
    sum->connect_us += answer->connect_us;
    sum->tls_us += answer->tls_us;
    sum->first_byte_us += answer->first_byte_us;
    server_certificate_merge(&sum->certificate, &answer->certificate);
}

/* ---------------------------------------------------------------- requests */

static bool is_in_step(const struct http_run *http)
{
    return http->session != NULL && (http->session->number > 0 || http->session->is_logout);
}

/* How many bytes of the body are searched; 0: none. */
static size_t search_size(const struct http_run *http)
{
    if (is_in_step(http) || http->wish.path[0] != '\0')
        return JSON_BODY_MAX;
    return http->wish.body[0] != '\0' ? TEXT_BODY_MAX : 0;
}

static int prepare_step(struct http_run *http, struct http_request *request, struct errbuf *e)
{
    struct http_session *session = http->session;
    int err = http_session_prepare(session, request, e);
    request->on_step = NULL; /* Headers would show tokens before they are known to be secrets. */
    http->wish.secrets = session->secrets;
    http->wish.secret_count = session->secret_count;
    check_trace(http->run, "> %s", is_in_step(http) ? session->step.url : http->check->url);
    return err;
}

static int64_t time_left_ms(const struct http_run *http)
{
    int64_t left_ms = (http->end_us - now_mono_us() + 999) / 1000;
    return left_ms > 0 ? left_ms : 1;
}

/* RFC 9110, 9.2.2 lists these methods. */
static bool is_idempotent(const struct http_request *request)
{
    if (request->method == NULL || request->method[0] == '\0')
        return request->body == NULL;
    return text_has_word("GET HEAD OPTIONS TRACE PUT DELETE", request->method);
}

static void on_answer(void *data, const struct http_answer *answer);
static void on_repeated(void *data, const struct http_answer *answer);
static void on_logout(void *data, const struct http_answer *answer);

static int start_call(struct http_run *http, const Ephor__Check *check, bool is_repetition,
                      struct errbuf *e)
{
    char vhost[HTTP_VHOST_SIZE];
    const struct check_context *context = http->run->context;
    struct http_request request = {
        .url = check->url,
        .virtual_host = http_ask_name(check, &http->ways, vhost),
        .ca_path = check->tls_ca,
        .tls_verify = check->tls_verify,
        .wants_certificate = check->tls_warning_days > 0 || check->tls_critical_days > 0,
        .is_fresh = is_repetition,
        .timeout_ms = time_left_ms(http),
        .body_max = search_size(http) > 0 ? search_size(http) : BODY_MAX,
        .on_step = context->on_step,
        .step_data = context->step_data,
    };
    if (check->n_params > 0 || check->secret_file[0] != '\0')
        http_ask_add_params(context, check, &http->ways, &request);
    int err = http->session == NULL ? ERR_OK : prepare_step(http, &request, e);
    if (err != ERR_OK)
        return err;
    if (http->session != NULL && http->session->is_logout)
        return http_start(&http->call, context->http, &request, on_logout, http, e);
    request.may_resume =
        check->interval_ms > 0 && check->interval_ms < TLS_SESSION_MS && is_idempotent(&request);
    if (check->keepalive && is_idempotent(&request)) {
        request.keepalive_s = HTTP_KEEPALIVE_S;
        request.drain_max = is_repetition ? 0 : DRAIN_MAX;
    }
    return is_repetition
               ? http_start(&http->repetition, context->http, &request, on_repeated, http, e)
               : http_start(&http->call, context->http, &request, on_answer, http, e);
}

/* Returns false if it could not be started, and makes that the result. */
static bool start_request(struct http_run *http, const Ephor__Check *check)
{
    struct errbuf e = {.text = ""};
    if (http->session != NULL)
        http_session_advance(http->session);
    if (http->patience != NULL) {
        http->asked_us = now_mono_us();
        timer_start(http->patience, time_left_ms(http) / 2, 0);
    }
    int err = start_call(http, check, false, &e);
    if (err == ERR_OK)
        return true;
    mask_text_with_all(e.text, http->wish.secrets, http->wish.secret_count);
    check_set_result(http->run, EPHOR__STATE__STATE_UNKNOWN,
                     err == ERR_NOMEM ? "local" : "unsupported", "%s", e.text);
    return false;
}

/* Returns true if the call is being repeated, because it uses a kept connection. */
static bool repeat_call(struct http_run *http, const struct http_call *call)
{
    struct errbuf e;
    if (http->repetition == NULL && http->patience != NULL && http_is_on_kept_connection(call)) {
        http->repeated_us = now_mono_us();
        start_call(http, http->check, true, &e);
    }
    return http->repetition != NULL;
}

/* The first call goes on, because the server may only be slow. */
static void on_patience(void *data)
{
    struct http_run *http = data;
    if (http->call != NULL)
        repeat_call(http, http->call);
}

/* ---------------------------------------------------------------- answers */

static void judge_failure(struct http_run *http, const struct http_answer *answer)
{
    char text[ERR_TEXT_SIZE];
    failure_describe(http->run, answer->err, failure_of_http(text, sizeof(text), answer),
                     answer->phase, http->timeout_ms);
    if (answer->is_stranger ||
        http->session != NULL) /* The output may quote the server or a URL. */
        mask_text_with_all(http->run->observation.output, http->wish.secrets,
                           http->wish.secret_count);
}

static void judge_step(struct http_run *http, const struct http_content *content)
{
    const struct http_step *step = &http->session->step;
    const struct http_wish wish = {
        .status = http_step_status(step), .has_login = http->wish.has_login, .body = step->body};
    struct errbuf e;
    http_judge_answer(http->run, &wish, content);
    check_trace(http->run, "< %s", http->run->observation.output);
    if (http->run->observation.state != EPHOR__STATE__STATE_OK)
        return;
    int err = http_session_store(http->session, &content->answer, &e);
    if (err == ERR_NOMEM)
        check_set_result(http->run, EPHOR__STATE__STATE_UNKNOWN, "local", "%s", e.text);
    else if (err != ERR_OK)
        check_set_result(http->run, EPHOR__STATE__STATE_CRITICAL, "body", "HTTP %d, but %s",
                         content->answer.status, e.text);
}

static void judge_answer(struct http_run *http, const struct http_answer *answer)
{
    struct http_content content;
    http_content_init(&content, answer, search_size(http));
    if (is_in_step(http)) {
        judge_step(http, &content);
    } else {
        content.answer.total_us = http->sum.total_us;
        http_judge_answer(http->run, &http->wish, &content);
        http_judge_json(http->run, &http->wish, &content.answer, http->figure);
        add_figures(http, answer);
    }
    http_content_close(&content);
}

static bool is_step_passed(const struct http_run *http)
{
    return is_in_step(http) && http->run->observation.state == EPHOR__STATE__STATE_OK;
}

/* Returns true if the call has failed, and then closes its connection. */
static bool judge_call(struct http_run *http, struct http_call *call,
                       const struct http_answer *answer)
{
    struct check_run *run = http->run;
    run->observation.item_count = 0;
    http->figure[0] = '\0';
    add_to_sum(&http->sum, answer);
    http_report_times(run, &http->sum, http->timeout_ms);
    if (answer->err == ERR_OK)
        judge_answer(http, answer);
    else
        judge_failure(http, answer);
    if (answer->is_proxied)
        http_judge_proxy(run, answer, http->ways.is_forwarded, http->check->failover);
    if (!is_step_passed(http))
        failure_judge_certificate(run, &http->sum.certificate, http->warning_days,
                                  http->critical_days);
    if (observation_vote(&run->observation) <= EPHOR__STATE__STATE_WARNING)
        return false;
    http_close_connection(call);
    return true;
}

/* ---------------------------------------------------------------- the logout */

/* Sessions pile up, but the server serves its clients. */
static void warn_of_logout(struct http_run *http, char *why)
{
    struct observation *o = &http->run->observation;
    mask_text_with_all(why, http->wish.secrets, http->wish.secret_count);
    if (o->state != EPHOR__STATE__STATE_OK)
        return;
    check_set_result(http->run, EPHOR__STATE__STATE_WARNING, "status", "the logout failed: %s\n%s",
                     why, o->output);
    observation_add_item(o, "logout", o->state);
}

/* Starts the next request of the logout, or ends the run. */
static void finish(struct http_run *http)
{
    struct check_run *run = http->run;
    struct errbuf e;
    if (http->patience != NULL)
        timer_stop(http->patience);
    if (http->session != NULL && !http->session->is_logout && time_left_ms(http) < LOGOUT_MIN_MS)
        http->end_us = now_mono_us() + (int64_t)LOGOUT_MIN_MS * 1000;
    while (http->session != NULL && http_session_advance_logout(http->session)) {
        http->asked_us = now_mono_us();
        if (start_call(http, http->check, false, &e) == ERR_OK)
            return;
        warn_of_logout(http, e.text);
    }
    http_free(http);
    check_finish(run);
}

static void on_logout(void *data, const struct http_answer *answer)
{
    struct http_run *http = data;
    char why[ERR_TEXT_SIZE];
    const char *wanted = http_step_status(&http->session->step);
    http->call = NULL;
    http->run->started_us += now_mono_us() - http->asked_us; /* It does not count for `slow`. */
    if (answer->err != ERR_OK)
        failure_of_http(why, sizeof(why), answer);
    else
        http_describe_status(answer->status, wanted, why);
    if (answer->err != ERR_OK || !match_accepts_status(wanted, answer->status))
        warn_of_logout(http, why);
    finish(http);
}

/* ---------------------------------------------------------------- whose failure it is */

/* Neither a wrong password nor the failure of another server must cause a failover. Servers reject
 * a login in many ways: with 400 (RFC 6749, 5.2), with 403, or by showing the form again. */
static void blame_request(struct http_run *http, const struct http_answer *answer)
{
    const struct http_session *session = http->session;
    struct observation *o = &http->run->observation;
    char step[16] = "the request", reason[OBSERVATION_REASON_SIZE];
    bool is_down = observation_vote(o) == EPHOR__STATE__STATE_CRITICAL;
    bool may_be_refusal = is_down && answer->err == ERR_OK && answer->status < SERVER_ERROR &&
                          answer->status != NOT_FOUND;
    if (is_in_step(http))
        text_format(step, sizeof(step), "step %u", session->number);
    text_copy(reason, sizeof(reason), o->reason);
    if (may_be_refusal && is_in_step(http) && session->sends_secret)
        check_set_result(http->run, EPHOR__STATE__STATE_UNKNOWN, "refusal",
                         "%s: the login failed, see user and secret_file: %s", step, o->output);
    else if (may_be_refusal && session->is_sent_back)
        check_set_result(http->run, EPHOR__STATE__STATE_UNKNOWN, "refusal",
                         "the server redirects back to the login, see user and secret_file: %s",
                         o->output);
    else if (is_down && session->is_elsewhere)
        check_set_result(http->run, EPHOR__STATE__STATE_UNKNOWN, "refusal",
                         "%s, on another server: %s", step, o->output);
    else if (is_in_step(http))
        check_set_result(http->run, o->state, reason, "%s: %s", step, o->output);
    if (o->state == EPHOR__STATE__STATE_UNKNOWN) /* The certificate is not this target's. */
        o->item_count = 0;
    if (is_in_step(http))
        observation_add_item(o, step, o->state);
}

/* A request without the login may be rejected in any way, even by closing the connection. */
static void on_own_server(void *data, const struct http_answer *answer)
{
    struct http_run *http = data;
    http->call = NULL;
    if (answer->err == ERR_REFUSED || answer->err == ERR_UNREACHABLE ||
        answer->err == ERR_TIMEOUT) {
        http->run->observation.item_count = 0;
        judge_failure(http, answer);
    }
    finish(http);
}

/* The other server may have failed together with the check's own one, and may have used up the
 * time. Returns true if the request has started. */
static bool ask_own_server(struct http_run *http)
{
    const Ephor__Check *check = http->check;
    char url[URL_SIZE], vhost[HTTP_VHOST_SIZE];
    struct errbuf e;
    struct http_request request = {.url = url,
                                   .method = "HEAD",
                                   .route = http_ask_route(check),
                                   .virtual_host = http_ask_name(check, &http->ways, vhost),
                                   .ca_path = check->tls_ca,
                                   .tls_verify = check->tls_verify,
                                   .timeout_ms = check->timeout_ms,
                                   .body_max = BODY_MAX};
    text_format(url, sizeof(url), "%.*s", (int)strcspn(check->url, "?{"), check->url);
    check_trace(http->run, "> %s", url);
    return http_start(&http->call, http->run->context->http, &request, on_own_server, http, &e) ==
           ERR_OK;
}

/* Returns true if a further request has started. */
static bool continue_session(struct http_run *http, const struct http_answer *answer)
{
    char vhost[HTTP_VHOST_SIZE];
    http_session_follow(http->session, http->check->url,
                        http_ask_name(http->check, &http->ways, vhost), answer);
    if (!is_step_passed(http))
        http_session_salvage(http->session, answer);
    else if (start_request(http, http->check))
        return true;
    blame_request(http, answer);
    return http->session->is_elsewhere && !http->session->has_reached_own && ask_own_server(http);
}

/* ---------------------------------------------------------------- the end of a request */

static void end_request(struct http_run *http, const struct http_answer *answer)
{
    drop_call(&http->call);
    drop_call(&http->repetition);
    if (http->session == NULL || !continue_session(http, answer))
        finish(http);
}

static void on_answer(void *data, const struct http_answer *answer)
{
    struct http_run *http = data;
    struct http_call *call = http->call;
    const struct http_answer sum = http->sum;
    http->call = NULL;
    struct errbuf e;
    if (http->check != NULL && http_ways_change(&http->ways, http->check, answer) &&
        start_call(http, http->check, false, &e) == ERR_OK)
        return;
    if (judge_call(http, call, answer) && repeat_call(http, call))
        http->sum = sum;
    else
        end_request(http, answer);
}

static void on_repeated(void *data, const struct http_answer *answer)
{
    struct http_run *http = data;
    struct http_call *call = http->repetition;
    http->repetition = NULL;
    http->run->started_us += http->repeated_us - http->asked_us; /* It does not count for `slow`. */
    judge_call(http, call, answer);
    end_request(http, answer);
}

/* ---------------------------------------------------------------- the run */

static struct http_run *allocate_with_texts(const Ephor__Check *check, const char *password)
{
    char range[HTTP_RANGE_SIZE];
    const char *const texts[] = {http_wanted_status(check, range),
                                 check->http_body,
                                 check_param(check, "json"),
                                 check_param(check, "expect"),
                                 check_param(check, "warning"),
                                 check_param(check, "critical"),
                                 password};
    enum { COUNT = sizeof(texts) / sizeof(texts[0]) };
    size_t size = 0;
    for (size_t i = 0; i < COUNT; i++)
        size += strlen(texts[i]) + 1;
    struct http_run *http = calloc(1, sizeof(*http) + size);
    if (http == NULL)
        return NULL;
    const char **const copies[COUNT] = {
        &http->wish.status,  &http->wish.body,     &http->wish.path, &http->wish.expect,
        &http->wish.warning, &http->wish.critical, &http->password};
    char *at = http->texts;
    for (size_t i = 0; i < COUNT; i++) {
        *copies[i] = at;
        at = stpcpy(at, texts[i]) + 1;
    }
    return http;
}

static struct http_run *http_new(struct check_run *run, const Ephor__Check *check)
{
    const char *steps = check_param(check, "steps"), *user = check_param(check, "user");
    struct http_run *http =
        allocate_with_texts(check, check_secret_of(run->context, check->secret_file));
    if (http == NULL)
        return NULL;
    http->run = run;
    http->timeout_ms = check->timeout_ms;
    http->end_us = now_mono_us() + http->timeout_ms * 1000;
    http->warning_days = check->tls_warning_days;
    http->critical_days = check->tls_critical_days;
    http->wish.has_login = check->secret_file[0] != '\0' || user[0] != '\0';
    http->wish.secrets = &http->password;
    http->wish.secret_count = 1;
    if (steps[0] == '\0' && !check->keepalive && !http_ways_may_change(check))
        return http;
    http->check = message_copy(check);
    if (steps[0] != '\0')
        http->session = http_session_new(steps, check_param(check, "logout"), user, http->password);
    if (check->keepalive)
        http->patience = timer_new(run->context->loop, on_patience, http);
    if ((steps[0] == '\0' || http->session != NULL) &&
        (!check->keepalive || http->patience != NULL))
        return http;
    http_free(http);
    return NULL;
}

static int http_check_start(struct check_run *run, const Ephor__Check *check)
{
    if (!client_cert_is_there(run, check))
        return check_finish_later(run);
    struct http_run *http = http_new(run, check);
    if (http == NULL)
        return ERR_NOMEM;
    run->impl = http;
    if (start_request(http, check))
        return ERR_OK;
    http_free(http);
    return check_finish_later(run);
}

static void http_check_cancel(struct check_run *run)
{
    struct http_run *http = run->impl;
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
    http_free(http);
    if (check_finish_later(run) != ERR_OK)
        check_finish(run);
}

const struct check_ops check_http_ops = {http_check_start, http_check_cancel};
