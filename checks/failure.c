#include "checks/failure.h"

#include "checks/client_cert.h"
#include "checks/kinds/stranger.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { DAY_MS = 24 * 3600 * 1000 };

/* What libraries say, and what that means. */
static const char *explain(const char *text)
{
    static const struct {
        const char *words, *meaning;
    } meanings[] = {
        {"wrong version number", "no TLS: the server answers without it"},
        {"no application protocol", "the server does not offer the required version of HTTP"},
        {"unexpected eof", "no TLS: the server closed the connection"},
        {"SSL_ERROR_SYSCALL", "no TLS: the server closed the connection"},
    };
    for (size_t i = 0; i < sizeof(meanings) / sizeof(meanings[0]); i++)
        if (strstr(text, meanings[i].words) != NULL)
            return meanings[i].meaning;
    return text;
}

static const char *hung(char *text, size_t size, enum request_phase phase, int64_t timeout_ms)
{
    static const char *const what[CLIENT_PHASES] = {
        [CLIENT_RESOLVING] = "the name does not resolve",
        [CLIENT_CONNECTING] = "no connection",
        [CLIENT_ASKING] = "no answer",
        [CLIENT_SECURING] = "connected, but the TLS handshake did not end",
        [CLIENT_WAITING] = "connected, but no answer",
        [CLIENT_READING] = "the answer began, but did not end",
    };
    char duration[32];
    text_from_duration(duration, sizeof(duration), timeout_ms);
    text_format(text, size, "%s within %s", what[phase], duration);
    return text;
}

void failure_describe(struct check_run *run, int err, const char *text, enum request_phase phase,
                      int64_t timeout_ms)
{
    static const struct {
        int err;
        Ephor__State state;
        const char *reason;
    } meanings[] = {
        {ERR_TIMEOUT, EPHOR__STATE__STATE_CRITICAL, "timeout"},
        {ERR_REFUSED, EPHOR__STATE__STATE_CRITICAL, "refused"},
        {ERR_UNREACHABLE, EPHOR__STATE__STATE_CRITICAL, "unreachable"},
        {ERR_CLOSED, EPHOR__STATE__STATE_CRITICAL, "closed"},
        {ERR_DENIED, EPHOR__STATE__STATE_CRITICAL, "certificate"},
        {ERR_PROTOCOL, EPHOR__STATE__STATE_CRITICAL, "protocol"},
        {ERR_LIMIT, EPHOR__STATE__STATE_CRITICAL, "protocol"},
        {ERR_NOT_FOUND, EPHOR__STATE__STATE_UNKNOWN, "resolve"},
        {ERR_INVALID, EPHOR__STATE__STATE_UNKNOWN, "unsupported"},
    };
    Ephor__State state = EPHOR__STATE__STATE_UNKNOWN;
    const char *reason = "local";
    char within[96];
    if ((err == ERR_CLOSED || err == ERR_PROTOCOL) && client_cert_is_refused(run, text))
        return;
    for (size_t i = 0; i < sizeof(meanings) / sizeof(meanings[0]); i++) {
        if (meanings[i].err == err) {
            state = meanings[i].state;
            reason = meanings[i].reason;
        }
    }
    if (err == ERR_TIMEOUT) {
        text = hung(within, sizeof(within), phase, timeout_ms);
        reason = phase >= CLIENT_SECURING ? "hung" : reason;
    }
    check_set_result(run, state, reason, "%s", explain(text));
}

const char *failure_of_http(char *text, size_t size, const struct http_answer *answer)
{
    char words[STRANGER_WORDS_SIZE];
    if (answer->is_stranger)
        text_format(text, size, "%s: %s", answer->text,
                    stranger_words(words, answer->body, answer->body_size));
    else if (answer->err == ERR_REFUSED && answer->port != 0)
        text_format(text, size, "connection refused, port %u", answer->port);
    else
        text_copy(text, size, answer->err == ERR_REFUSED ? "connection refused" : answer->text);
    return text;
}

void failure_add_said(struct check_run *run, const char *bytes, size_t size, const char *expect)
{
    char words[STRANGER_WORDS_SIZE], text[RESULTS_OUTPUT_SIZE], reason[OBSERVATION_REASON_SIZE];
    bool is_wrong = expect[0] != '\0' && memchr(bytes, '\n', size) != NULL;
    if (size == 0)
        return;
    text_copy(text, sizeof(text), run->observation.output);
    text_copy(reason, sizeof(reason), is_wrong ? "wrong" : run->observation.reason);
    check_set_result(run, run->observation.state, reason, "%s: only %s came%s%.200s%s", text,
                     stranger_words(words, bytes, size), is_wrong ? ", wanted '" : "",
                     is_wrong ? expect : "", is_wrong ? "'" : "");
}

static const char *describe_expiry(char *text, size_t size, int64_t left_ms)
{
    if (left_ms <= 0)
        return "has expired";
    if (left_ms < DAY_MS)
        return "expires in less than a day";
    text_format(text, size, "expires in %lld day%s", (long long)(left_ms / DAY_MS),
                left_ms / DAY_MS == 1 ? "" : "s");
    return text;
}

static double in_days(int64_t ms)
{
    return (double)ms / DAY_MS;
}

void failure_measure_certificate(struct check_run *run,
                                 const struct server_certificate *certificate, int64_t warning_days,
                                 int64_t critical_days)
{
    char *perfdata = run->observation.perfdata;
    size_t used = strlen(perfdata);
    struct certificate_limits limits =
        server_certificate_limits(certificate, warning_days, critical_days);
    if (certificate->end_ms != 0)
        text_format(perfdata + used, RESULTS_PERFDATA_SIZE - used,
                    " certificate=%.2fd;%.4g:;%.4g:", in_days(certificate->end_ms - now_wall_ms()),
                    in_days(limits.warning_ms), in_days(limits.critical_ms));
}

/* Problems show only the first line; the second one is the server's answer. The end, to the second,
 * identifies the certificate among the items of several checks. */
void failure_judge_certificate(struct check_run *run, const struct server_certificate *certificate,
                               int64_t warning_days, int64_t critical_days)
{
    struct observation *o = &run->observation;
    int64_t left_ms = certificate->end_ms - now_wall_ms();
    Ephor__State state = EPHOR__STATE__STATE_WARNING;
    struct certificate_limits limits =
        server_certificate_limits(certificate, warning_days, critical_days);
    if (left_ms < limits.critical_ms || left_ms <= 0)
        state = EPHOR__STATE__STATE_CRITICAL;
    else if (left_ms >= limits.warning_ms)
        return;
    bool is_worse = o->state == EPHOR__STATE__STATE_OK ||
                    (o->state == EPHOR__STATE__STATE_WARNING && state != o->state) ||
                    (o->serves && left_ms <= 0);
    bool is_cause = left_ms <= 0 && strcmp(o->reason, "certificate") == 0;
    bool is_watched = warning_days > 0 || critical_days > 0;
    if (certificate->end_ms == 0 || !((is_worse && is_watched) || is_cause))
        return;
    const char *of = certificate->is_ca ? " " : " of ";
    char answer[RESULTS_OUTPUT_SIZE], expiry[48], end[40], item[OBSERVATION_ITEM_SIZE];
    text_copy(answer, sizeof(answer), o->output);
    answer[strcspn(answer, "\n")] = '\0';
    check_set_result(
        run, state, "certificate",
        "the %scertificate%s%s %s, on %.19sZ\n%s\nwarning below %.4g days, critical below %.4g",
        certificate->is_ca ? "CA " : "", certificate->subject[0] == '\0' ? "" : of,
        certificate->subject, describe_expiry(expiry, sizeof(expiry), left_ms),
        text_from_wall(end, sizeof(end), certificate->end_ms), answer, in_days(limits.warning_ms),
        in_days(limits.critical_ms));
    o->serves = state == EPHOR__STATE__STATE_CRITICAL && left_ms > 0;
    text_format(item, sizeof(item), "certificate until %.19sZ", end);
    observation_add_item(o, item, state);
}
