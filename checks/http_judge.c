#include "checks/http_judge.h"

#include "checks/http_page.h"
#include "checks/json_value.h"
#include "checks/match.h"
#include "checks/params.h"
#include "checks/range.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/gzip.h"

#include <stdlib.h>
#include <string.h>

enum {
    VALUE_SIZE = MATCH_TERM_SIZE,
    SECOND_US = 1000000,
    BAD_REQUEST = 400,
    UNAUTHORIZED = 401,
    TOO_MANY_REQUESTS = 429
};
enum { UTF8_GROWTH = 3 /* bytes for one of another character set */ };

static void use_body(struct http_answer *answer, const struct buf *body)
{
    answer->body = buf_string(body);
    answer->body_size = body->size;
}

/* Some servers have their pages only compressed, whatever a client asks for. */
void http_content_init(struct http_content *content, const struct http_answer *answer,
                       size_t size_max)
{
    content->answer = *answer;
    buf_init(&content->unpacked, size_max);
    buf_init(&content->decoded, UTF8_GROWTH * size_max);
    if (size_max > 0 && text_starts_with(answer->body, "\x1f\x8b") &&
        gzip_unpack_some(answer->body, answer->body_size, &content->unpacked))
        use_body(&content->answer, &content->unpacked);
    content->answer.is_body_cut |= size_max > 0 && content->unpacked.size >= size_max;
    content->undecoded = content->answer.body;
    content->undecoded_size = content->answer.body_size;
    if (size_max > 0 && http_page_decode(answer->content_type, content->undecoded,
                                         content->undecoded_size, &content->decoded))
        use_body(&content->answer, &content->decoded);
}

void http_content_close(struct http_content *content)
{
    buf_close(&content->unpacked);
    buf_close(&content->decoded);
}

/* What it wants of this client, which says nothing about how others fare; NULL: nothing. */
static const char *refusal(const struct http_wish *wish, const struct http_answer *answer)
{
    static const char certificate[] = "SSL certificate"; /* as nginx says it, with this status */
    if (answer->status == UNAUTHORIZED)
        return wish->has_login ? "it refuses the login, see user and secret_file"
                               : "it wants a login, see user and secret_file";
    if (answer->status == BAD_REQUEST &&
        memmem(answer->body, answer->body_size, certificate, sizeof(certificate) - 1) != NULL)
        return "it wants another client certificate, see tls_cert and tls_key";
    return NULL;
}

static bool has_value(const struct http_answer *answer, const char *path, const char *wanted)
{
    char value[VALUE_SIZE];
    return json_value_find(answer->body, answer->body_size, path, value, sizeof(value)) &&
           strcmp(value, wanted) == 0;
}

/* Patroni answers 503 for a stopped server, too. From 3.0.4 on it names the state of the
 * replication, unless there is none. */
static bool is_replica_of_patroni(const struct http_answer *answer)
{
    enum { UNAVAILABLE = 503, STATUS_SIZE_MAX = 16 << 10 };
    char version[VALUE_SIZE];
    return answer->status == UNAVAILABLE && answer->body_size <= STATUS_SIZE_MAX &&
           json_value_find(answer->body, answer->body_size, "patroni.version", version,
                           sizeof(version)) &&
           has_value(answer, "state", "running") && has_value(answer, "role", "replica") &&
           (strverscmp(version, "3.0.4") < 0 ||
            has_value(answer, "replication_state", "streaming"));
}

const char *http_describe_status(int status, const char *wanted, char text[ERR_TEXT_SIZE])
{
    char shown[MATCH_SHOWN_SIZE];
    text_format(text, ERR_TEXT_SIZE, "HTTP %d, wanted %s", status,
                match_describe(wanted, "or", shown));
    return text;
}

/* Returns false if the body is not as wanted, and makes that the result. */
static bool judge_body(struct check_run *run, const struct http_wish *wish,
                       const struct http_content *content, const char *duration)
{
    struct match match = {.wanted = wish->body, .compare = match_contains};
    struct match_term failed;
    int status = content->answer.status;
    match_see(&match, content->undecoded, content->undecoded_size);
    if (content->decoded.size > 0) /* The declared character set may be wrong for a part. */
        match_see(&match, content->decoded.data, content->decoded.size);
    bool has_all = match_has_all(&match, &failed);
    if (match.has_given_up && (has_all || (failed.is_pattern && !failed.is_negated))) {
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported", "HTTP %d, but %s", status,
                         MATCH_GAVE_UP);
        return false;
    }
    bool is_unseen = content->answer.is_body_cut && match_has_negation(wish->body);
    if (has_all && is_unseen)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
                         "HTTP %d, but only the first %zu bytes are searched for what must be "
                         "absent; request a smaller page",
                         status, content->undecoded_size);
    if (has_all)
        return !is_unseen;
    char term[MATCH_SHOWN_SIZE];
    text_format(term, sizeof(term), "%s'%.*s'", failed.is_pattern ? "the pattern " : "",
                failed.size < 200 ? (int)failed.size : 200, failed.text);
    if (failed.is_negated)
        check_set_result(run, EPHOR__STATE__STATE_CRITICAL, "body",
                         "HTTP %d in %s, but %s is in the body", status, duration, term);
    else
        check_set_result(run, EPHOR__STATE__STATE_CRITICAL, "body",
                         "HTTP %d in %s, but %s is not in the first %zu bytes of the body%s",
                         status, duration, term, content->undecoded_size,
                         status / 100 == 3 ? "; to follow this redirect, set redirects = 10" : "");
    return false;
}

/* With "!401", the user has said what that status means. */
static bool is_named_as_failure(const char *wanted, int status)
{
    char term[sizeof(MATCH_TERM "!-2147483648")];
    text_format(term, sizeof(term), MATCH_TERM "!%d", status);
    return strstr(wanted, term) != NULL;
}

void http_judge_answer(struct check_run *run, const struct http_wish *wish,
                       const struct http_content *content)
{
    const struct http_answer *answer = &content->answer;
    char duration[32];
    check_format_us(duration, sizeof(duration), answer->total_us);
    bool is_wanted = match_accepts_status(wish->status, answer->status);
    bool is_excusable = !is_wanted && !is_named_as_failure(wish->status, answer->status);
    const char *why = is_excusable ? refusal(wish, answer) : NULL;
    if (why != NULL) {
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "refusal", "HTTP %d: %s", answer->status,
                         why);
        return;
    }
    if (is_excusable && answer->status == TOO_MANY_REQUESTS) {
        check_set_result(run, EPHOR__STATE__STATE_WARNING, "status",
                         "HTTP %d: it asks for fewer requests", answer->status);
        return;
    }
    if (!is_wanted) {
        char text[ERR_TEXT_SIZE];
        check_set_result(run, EPHOR__STATE__STATE_CRITICAL,
                         is_replica_of_patroni(answer) ? "secondary" : "status", "%s",
                         http_describe_status(answer->status, wish->status, text));
        return;
    }
    if (!judge_body(run, wish, content, duration))
        return;
    check_set_result(run, EPHOR__STATE__STATE_OK, NULL, "HTTP %d in %s, %zu%s bytes",
                     answer->status, duration, content->undecoded_size,
                     answer->is_body_cut ? "+" : "");
}

void http_judge_json(struct check_run *run, const struct http_wish *wish,
                     const struct http_answer *answer, char figure[HTTP_FIGURE_SIZE])
{
    char value[VALUE_SIZE], shown[VALUE_SIZE], text[RESULTS_OUTPUT_SIZE], *end;
    if (wish->path[0] == '\0' || run->observation.state != EPHOR__STATE__STATE_OK)
        return;
    struct match match = {.wanted = wish->expect, .compare = match_equals};
    bool is_found =
        json_value_match(answer->body, answer->body_size, wish->path, value, sizeof(value), &match);
    text_copy(shown, sizeof(shown), value);
    mask_text_with_all(shown, wish->secrets, wish->secret_count);
    if (!is_found && answer->is_body_cut)
        text_format(shown, sizeof(shown),
                    "the body has more than the %zu bytes that 'json' reads; request a smaller one",
                    answer->body_size);
    if (!is_found) {
        check_set_result(run, EPHOR__STATE__STATE_CRITICAL, "body", "HTTP %d, but %s",
                         answer->status, shown);
        return;
    }
    double number = strtod(value, &end);
    bool is_number = end != value && *end == '\0';
    bool has_ranges = wish->warning[0] != '\0' || wish->critical[0] != '\0';
    if (match.has_given_up)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported", "%s", MATCH_GAVE_UP);
    else if (!match_has_any(&match) || (has_ranges && !is_number))
        check_set_result(run, EPHOR__STATE__STATE_CRITICAL, "body", "%s is '%.200s', wanted %s",
                         wish->path, shown,
                         has_ranges && !is_number ? "a number"
                                                  : match_describe(wish->expect, "or", text));
    else if (range_breaks(wish->critical, number))
        check_set_result(
            run, EPHOR__STATE__STATE_CRITICAL, "threshold", "%s",
            check_format_violation(text, sizeof(text), wish->path, number, "", wish->critical));
    else if (range_breaks(wish->warning, number))
        check_set_result(
            run, EPHOR__STATE__STATE_WARNING, "threshold", "%s",
            check_format_violation(text, sizeof(text), wish->path, number, "", wish->warning));
    else
        check_set_result(run, EPHOR__STATE__STATE_OK, NULL, "HTTP %d, %s is %.200s", answer->status,
                         wish->path, shown);
    if (is_number)
        text_format(figure, HTTP_FIGURE_SIZE, " value=%.10g;%s;%s", number, wish->warning,
                    wish->critical);
}

/* printf would take a twentieth of the whole check. */
static char *put_number(char *at, const char *before, uint32_t number)
{
    char digits[sizeof("4294967295")] = "", *first = digits + sizeof(digits) - 1;
    do {
        *--first = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return stpcpy(stpcpy(at, before), first);
}

const char *http_wanted_status(const Ephor__Check *check, char room[HTTP_RANGE_SIZE])
{
    const char *list = check_param(check, "status");
    if (list[0] != '\0')
        return list;
    char *end = put_number(room, "", check->http_status_min);
    if (check->http_status_max != check->http_status_min)
        put_number(end, "-", check->http_status_max);
    return room;
}

/* The point replaces a leading 1, which keeps the zeros of the fraction. */
static char *put_seconds(char *at, const char *before, int64_t us)
{
    us = us < 0 ? 0 : us;
    char *point = put_number(at, before, (uint32_t)(us / SECOND_US));
    char *end = put_number(point, "", (uint32_t)(SECOND_US + us % SECOND_US));
    *point = '.';
    return end;
}

void http_report_times(struct check_run *run, const struct http_answer *answer, int64_t timeout_ms)
{
    char *at = put_seconds(run->observation.perfdata, "time=", answer->total_us);
    at = put_seconds(at, "s;;;0;", timeout_ms * 1000) - 3; /* milliseconds are enough */
    at = put_seconds(at, " time_resolve=", answer->resolve_us);
    at = put_seconds(at, "s;;;0 time_connect=", answer->connect_us);
    at = put_seconds(at, "s;;;0 time_tls=", answer->tls_us);
    at = put_seconds(at, "s;;;0 time_firstbyte=", answer->first_byte_us);
    stpcpy(at, "s;;;0");
}

void http_report_size(struct check_run *run, const struct http_answer *answer)
{
    char *at = run->observation.perfdata + strlen(run->observation.perfdata);
    at = put_number(at, " size=", (uint32_t)answer->body_size);
    put_number(at, "B;;;0 status=", (uint32_t)answer->status);
}

/* ---------------------------------------------------------------- proxies */

enum { FORBIDDEN = 403, SERVER_ERROR = 500 };

/* What may be a fault of the proxy must cause no failover, but may raise an alarm. */
void http_judge_proxy(struct check_run *run, const struct http_answer *answer, bool is_forwarded,
                      bool has_failover)
{
    const struct observation *o = &run->observation;
    bool may_fail_over = has_failover && observation_vote(o) == EPHOR__STATE__STATE_CRITICAL;
    if (answer->err == ERR_IO) {
        if (answer->status >= SERVER_ERROR && !has_failover)
            check_set_result(run, EPHOR__STATE__STATE_CRITICAL, "unreachable", "%s", o->output);
    } else if (is_forwarded && (may_fail_over || answer->status == FORBIDDEN)) {
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "refusal", "the server or its proxy: %s",
                         o->output);
    }
}
