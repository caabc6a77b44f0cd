#include "orchestrator/status/passive/passive.h"

#include "checks/params.h"
#include "checks/passive_order.h"
#include "orchestrator/base/charset.h"
#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/status/actions.h"
#include "orchestrator/status/passive/passive_json.h"
#include "orchestrator/status/passive/passive_match.h"
#include "orchestrator/status/view/ids.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/results.h"

#include <stdlib.h>
#include <string.h>

enum { RESULTS_MAX = 1024, TROUBLES_MAX = 20, ANSWER_MAX = 16 << 10, POLICY_WAIT_MS = 3000 };

struct passive { /* of one request */
    struct routes *routes;
    const struct machine *machine;
    Ephor__Check **checks; /* of type passive, in the order of the policy */
    size_t check_count;
    struct passive_index *index;
    const Ephor__Check **meant; /* by the line at hand */
    Ephor__PassiveResult *results;
    Ephor__PassiveResult **pointers;
    size_t count, late_count;
    uint32_t line_number; /* 0 in JSON */
    struct buf troubles;  /* elements of a JSON array */
    struct jsonw writer;  /* into them */
    uint32_t trouble_count;
    char first[ERR_TEXT_SIZE]; /* of them */
    char overflow[LINE_SIZE];  /* which results did not fit; "": all did */
};

/* ---------------------------------------------------------------- who may */

static bool refuse(struct routes *routes, struct http_request *request, uint32_t status,
                   const char *code, const char *text)
{
    reply_error(&routes->counts, HANDLER_PASSIVE, request, status, code, text);
    return false;
}

static bool is_allowed(struct routes *routes, struct http_request *request)
{
    uid_t uid;
    gid_t gid;
    pid_t pid;
    if (http_peer(request, &uid, &gid, &pid))
        return actions_are_open_to(routes, request, HANDLER_PASSIVE);
    enum secret secret = access_knows_passive_secret(&routes->access, request);
    if (secret == SECRET_RIGHT)
        return true;
    if (secret == SECRET_TOO_OFTEN)
        return refuse(routes, request, 429, "too_many_attempts",
                      "too many wrong secrets from this address: try again in a minute");
    if (secret == SECRET_IN_THE_CLEAR)
        return refuse(routes, request, 403, "insecure",
                      "this secret was sent without encryption and is rejected: send results over "
                      "https (http.tls_cert), or set http.insecure_tokens = true");
    if (secret == SECRET_WRONG)
        access_note_wrong_secret(routes, request);
    if (routes->access.callers.token_count > 0)
        return access_is_given(routes, request, HANDLER_PASSIVE, TOKEN_OPERATE, NULL);
    return refuse(
        routes, request, 403, "no_secret",
        routes->access.callers.passive_secret[0] == '\0'
            ? "results are accepted over the network only if http.passive_secret_file is set"
            : "the header Authorization has to be 'Bearer ' and the content of "
              "http.passive_secret_file");
}

/* ---------------------------------------------------------------- for which check */

static void add_trouble(struct passive *p, const char *text)
{
    char placed[ERR_TEXT_SIZE];
    if (p->trouble_count++ >= TROUBLES_MAX)
        return;
    if (p->line_number > 0) {
        text_format(placed, sizeof(placed), "line %u: %s", p->line_number, text);
        text = placed;
    }
    if (p->trouble_count == 1)
        text_copy(p->first, sizeof(p->first), text);
    jsonw_text(&p->writer, NULL, text);
}

/* The table also has the results that were sent to other controllers. */
static uint32_t find_stored_s(const struct passive *p, const char *id)
{
    const struct results *table = p->routes->feed->results;
    int32_t check = core_find_check(p->machine->core, id);
    struct result result;
    bool is_stored = table != NULL && check != NONE &&
                     results_read(table, (uint32_t)check, &result) &&
                     machine_is_same_check(p->machine, result.policy_index, (uint32_t)check);
    return is_stored ? result.found_s : 0;
}

static uint32_t find_recent_s(const struct recent_results *recent, uint64_t check)
{
    for (uint32_t age = 1; age <= RECENT_RESULTS_MAX; age++) {
        uint32_t i = (recent->next - age) % RECENT_RESULTS_MAX;
        if (recent->checks[i] == check)
            return recent->found_s[i];
    }
    return 0;
}

/* Remembers the time of a result, or returns false if the check has a newer one. */
static bool accept_time(struct passive *p, const char *id, int64_t time_s)
{
    struct recent_results *recent = &p->routes->recent_results;
    uint64_t check = ids_of(id, 0);
    int64_t now_s = now_wall_ms() / 1000;
    if (time_s > 0 && (passive_is_late(time_s, find_recent_s(recent, check), now_s) ||
                       passive_is_late(time_s, find_stored_s(p, id), now_s)))
        return false;
    uint32_t i = recent->next++ % RECENT_RESULTS_MAX;
    recent->checks[i] = check;
    recent->found_s[i] = passive_found_s(time_s, now_s);
    return true;
}

static int add_result(struct passive *p, const Ephor__Check *check, const struct passive_line *line,
                      struct errbuf *e)
{
    char at[32];
    if (!accept_time(p, check->id, line->time_s)) {
        p->late_count++;
        return err_set(e, ERR_INVALID, "the result of %s is ignored, because %s has a newer one",
                       text_from_wall(at, sizeof(at), line->time_s * 1000), check->id);
    }
    char *output = strdup(line->output);
    if (output == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    mask_plugin_output(output);
    Ephor__PassiveResult *result = &p->results[p->count];
    ephor__passive_result__init(result);
    result->check = check->id;
    result->state = line->state;
    result->output = output;
    result->time_s = line->time_s;
    if (line->time_s == 0 && check_param(check, "volatile")[0] != '\0')
        result->time_s = now_wall_ms() / 1000; /* This distinguishes events with the same text. */
    p->pointers[p->count++] = result;
    return ERR_OK;
}

/* Several services may have a check of that name on the node: then all are meant. */
static void take_line(struct passive *p, const struct passive_line *line)
{
    struct errbuf e;
    size_t room = RESULTS_MAX - p->count - p->late_count;
    size_t count = room == 0 ? 1 : passive_match(p->index, line, p->meant, &e);
    if (count == 0)
        add_trouble(p, e.text);
    if (count > room && p->overflow[0] == '\0')
        text_format(
            p->overflow, sizeof(p->overflow),
            "there are more than %d results: send those from line %u on in a separate request",
            RESULTS_MAX, p->line_number);
    if (count > room)
        add_trouble(p, p->overflow);
    for (size_t i = 0; i < count && i < room; i++)
        if (add_result(p, p->meant[i], line, &e) != ERR_OK)
            add_trouble(p, e.text);
}

/* ---------------------------------------------------------------- the request */

static void take_lines(struct passive *p, const struct http_request *request, const char *body,
                       size_t size)
{
    const char *node = http_query(request, "node");
    const char *at = body, *counted = body;
    struct passive_line line;
    struct errbuf e;
    int found;
    p->line_number = 1;
    while ((found = passive_next(&at, body + size, node == NULL ? "" : node, &line, &e)) != 0) {
        for (; counted < at - 1; counted++)
            p->line_number += *counted == '\n';
        if (found > 0)
            take_line(p, &line);
        else
            add_trouble(p, e.text);
    }
}

static void take_object(struct passive *p, const struct http_request *request, const char *body,
                        size_t size)
{
    struct passive_line line;
    struct errbuf e;
    const struct passive_query query = {http_query(request, "service"), http_query(request, "host"),
                                        http_query(request, "filter")};
    if (passive_from_json(body, size, &query, &line, &e) == ERR_OK)
        take_line(p, &line);
    else
        add_trouble(p, e.text);
}

/* Returns false when out of memory. */
static bool take_body(struct passive *p, const struct http_request *request)
{
    size_t size;
    const char *body = http_body(request, &size);
    struct buf text;
    buf_init(&text, 3 * size + 1);
    charset_append_guessed(&text, body, size);
    bool is_decoded = !text.failed;
    if (is_decoded && text.size > 0) {
        charset_end_lines(text.data);
        if (passive_is_json(text.data))
            take_object(p, request, text.data, text.size);
        else
            take_lines(p, request, text.data, text.size);
    }
    buf_close(&text);
    return is_decoded;
}

static bool is_passive(Ephor__CheckKind kind)
{
    return kind == EPHOR__CHECK_KIND__PASSIVE;
}

static bool find_checks(struct passive *p)
{
    const ProtobufCBinaryData policy = machine_policy_bytes(p->machine);
    p->checks = policy_take_checks(&policy, is_passive, &p->check_count);
    p->results = calloc(RESULTS_MAX, sizeof(*p->results));
    p->pointers = calloc(RESULTS_MAX, sizeof(*p->pointers));
    p->meant = calloc(p->check_count + 1, sizeof(const Ephor__Check *));
    if (p->checks != NULL)
        p->index = passive_index_new(p->machine->policy, p->checks, p->check_count);
    return p->index != NULL && p->meant != NULL && p->results != NULL && p->pointers != NULL;
}

static void answer(struct routes *routes, struct http_request *request, const struct passive *p)
{
    struct buf body;
    struct jsonw error;
    /* A late result is no error: the queue of its sender would repeat it for ever. */
    uint32_t status = p->overflow[0] != '\0' ? 413 : p->count + p->late_count == 0 ? 400 : 200;
    const char *message = p->trouble_count > 0 ? p->first : "there is no result in it";
    buf_init(&body, ANSWER_MAX);
    buf_format(&body, "{\"taken\":%zu,\"refused\":%u,\"why\":[%s]", p->count, p->trouble_count,
               buf_string(&p->troubles));
    if (status != 200) { /* as all errors are told */
        buf_text(&body, ",\"error\":");
        jsonw_init(&error, &body);
        jsonw_object(&error, NULL);
        jsonw_text(&error, "code", status == 413 ? "too_many_results" : "no_result");
        jsonw_text(&error, "message", status == 413 ? p->overflow : message);
        jsonw_object_end(&error);
    }
    buf_text(&body, "}\n");
    reply_send(&routes->counts, HANDLER_PASSIVE, request, status, "application/json", false, &body);
    buf_close(&body);
}

static void passive_close(struct passive *p)
{
    for (size_t i = 0; i < p->count; i++)
        free(p->results[i].output);
    policy_free_checks(p->checks, p->check_count);
    passive_index_free(p->index);
    free(p->meant);
    free(p->results);
    free(p->pointers);
    buf_close(&p->troubles);
}

/* Checkers receive the policy only after the controller has caught up with the log. */
static bool are_checkers_ready(const struct feed *feed)
{
    for (uint32_t i = 0; i < feed->process_count; i++)
        if (feed->processes[i].role == EPHOR__ROLE__CHECKER && !feed->processes[i].is_up)
            return false;
    return feed->has_caught_up && feed->process_count > 0;
}

static void take_request(void *data, struct http_request *request)
{
    struct routes *routes = data;
    struct passive p = {.routes = routes, .machine = &routes->feed->machine};
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    Ephor__PassiveResults results = EPHOR__PASSIVE_RESULTS__INIT;
    if (p.machine->policy == NULL) {
        reply_error(&routes->counts, HANDLER_PASSIVE, request, 503, "unavailable",
                    "there is no policy yet: send it again");
        return;
    }
    if (http_query(request, "retries") != NULL && !are_checkers_ready(routes->feed)) {
        reply_error(&routes->counts, HANDLER_PASSIVE, request, 503, "unavailable",
                    "the checkers are starting: send it again");
        return;
    }
    buf_init(&p.troubles, ANSWER_MAX / 2);
    jsonw_init(&p.writer, &p.troubles);
    if (!find_checks(&p) || !take_body(&p, request)) {
        reply_error(&routes->counts, HANDLER_PASSIVE, request, 503, "out_of_memory",
                    "out of memory");
        passive_close(&p);
        return;
    }
    results.results = p.pointers;
    results.n_results = p.count;
    m.body_case = EPHOR__MESSAGE__BODY_PASSIVE_RESULTS;
    m.passive_results = &results;
    if (p.count == 0 || requests_report(routes->requests, request, &m))
        answer(routes, request, &p);
    else
        reply_error(&routes->counts, HANDLER_PASSIVE, request, 503, "unavailable",
                    "the quorum process is not there: send it again");
    passive_close(&p);
}

/* Few senders try again, so a result that arrives right after the start waits for the policy. */
void passive_start(struct routes *routes, struct http_request *request)
{
    if (is_allowed(routes, request) &&
        !long_poll_await_policy(routes->long_poll, request, POLICY_WAIT_MS, take_request))
        take_request(routes, request);
}
