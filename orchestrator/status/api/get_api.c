/* The reading part of the API. */
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/status/actions.h"
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/simulate.h"
#include "orchestrator/status/view/archived_lines.h"
#include "orchestrator/status/view/incidents.h"
#include "orchestrator/status/view/slices.h"

#include <stdlib.h>

enum { JOURNAL_DEFAULT = 100, ROWS_MAX = 1000, ROWS_AT_ONCE = 100 };

enum { SILENCES_AT_ONCE = 2 * SILENCES_MAX };

/* 0: all; -1: the parameter is invalid. */
static int64_t read_rows(const struct context *c, const char *key)
{
    const char *text = http_query(c->request, key);
    int64_t rows = 0;
    return text == NULL || text_parse_int(text, 1, ROWS_MAX, &rows) ? rows : -1;
}

static bool write_status(struct context *c, void *state, int64_t end_ms)
{
    struct api_cursor *cursor = state;
    cursor->about = http_query(c->request, "about");
    cursor->rows = (uint32_t)read_rows(c, "rows");
    cursor->silences = (uint32_t)read_rows(c, "silences");
    if (!api_status_continue(&c->view, cursor, end_ms, &c->body))
        return false;
    reply_give(&c->routes->counts, c->handler, c->request, 200, TYPE_JSON, &c->body);
    return true;
}

void get_status(struct context *c)
{
    static const struct sliced_answer status = {sizeof(struct api_cursor), write_status, NULL};
    int64_t rows = read_rows(c, "rows"), silences = read_rows(c, "silences");
    if (rows < 0) {
        context_error(c, 400, "bad_request", "'rows' has to be a number from 1 to 1000");
    } else if (silences < 0) {
        context_error(c, 400, "bad_request", "'silences' has to be a number from 1 to 1000");
    } else if (rows == 0 || rows > ROWS_AT_ONCE ||
               (silences == 0 &&
                c->view.feed->machine.notifications.silence_count > SILENCES_AT_ONCE)) {
        slices_start(c, &status);
    } else { /* an operator does not wait behind the long answers of programs */
        api_status_brief(&c->view, (uint32_t)rows, (uint32_t)silences, &c->body);
        context_send(c, 200, TYPE_JSON);
    }
}

/* One object of the status, by its name. */
static void get_one(struct context *c, const char *noun,
                    int32_t (*find)(const struct core *core, const char *name),
                    void (*write)(const struct view *view, int32_t i, struct buf *out))
{
    char message[LINE_SIZE];
    int32_t i = c->view.core == NULL ? NONE : find(c->view.core, c->rest);
    if (i == NONE) {
        text_format(message, sizeof(message), "there is no %s '%.200s'", noun, c->rest);
        context_error(c, 404, "not_found", message);
        return;
    }
    write(&c->view, i, &c->body);
    context_send(c, 200, TYPE_JSON);
}

void get_one_service(struct context *c)
{
    get_one(c, "service", core_find_service, api_service);
}

void get_one_node(struct context *c)
{
    get_one(c, "node", core_find_node, api_node);
}

void get_one_check(struct context *c)
{
    get_one(c, "check", core_find_check, api_check);
}

/* ?to=MOMENT, or another key: lines before it. False: it was answered with what is wrong. */
static bool read_moment(struct context *c, const char *key, int64_t *wall_ms)
{
    const char *text = http_query(c->request, key);
    char message[LINE_SIZE];
    if (text == NULL || text_parse_wall(text, wall_ms))
        return true;
    text_format(message, sizeof(message), "'%s' has to be a moment such as 2026-11-23T10:00:00Z",
                key);
    context_error(c, 400, "bad_request", message);
    return false;
}

/* ?object=NAME&at=MOMENT: what was known then. */
static void get_was(struct context *c)
{
    struct archive_ask ask = {.question = ARCHIVE_LINES, .count = LINES_FOUND_MAX};
    const char *name = http_query(c->request, "object");
    name = name == NULL ? http_query(c->request, "service") : name;
    if (!read_moment(c, "at", &ask.to_ms))
        return;
    if (name == NULL) {
        context_error(c, 400, "bad_request", "'object' is missing: ask for ?object=NAME");
    } else if (c->view.older == NULL) {
        api_was_wish(&c->view, name, &ask.wish);
        ask.to_ms++;
        archived_lines_fetch(c, &ask);
    } else {
        api_was(&c->view, name, ask.to_ms, &c->body);
        context_send(c, 200, TYPE_JSON);
    }
}

void get_why(struct context *c)
{
    const char *name = http_query(c->request, "service");
    char message[LINE_SIZE];
    int32_t service = name == NULL ? NONE : context_service(c, name);
    if (http_query(c->request, "at") != NULL) {
        get_was(c);
    } else if (name == NULL) {
        context_error(c, 400, "bad_request", "'service' is missing: ask for ?service=NAME");
    } else if (service == NONE) {
        text_format(message, sizeof(message), "there is no service '%.100s'", name);
        context_error(c, 404, "not_found", message);
    } else {
        api_why(&c->view, service, &c->body);
        context_send(c, 200, TYPE_JSON);
    }
}

/* A forecast costs a copy of the state and some time: not for strangers. */
void get_simulate(struct context *c)
{
    uid_t uid;
    gid_t gid;
    pid_t pid;
    if (!http_peer(c->request, &uid, &gid, &pid) &&
        !access_is_given(c->routes, c->request, c->handler, TOKEN_READ, NULL))
        return;
    if (feed_leader(c->routes->feed) == NULL)
        context_error(c, 503, "unavailable", "there is no leader, so Ephor would take no action");
    else
        simulate_start(c);
}

void get_cluster(struct context *c)
{
    api_cluster(&c->view, &c->body);
    context_send(c, 200, TYPE_JSON);
}

void get_config(struct context *c)
{
    api_config(&c->view, &c->body);
    context_send(c, 200, TYPE_JSON);
}

/* A policy as it is in the log: that in force, or an earlier one. It has the arguments of plugins,
 * which are not for all. */
void get_policy(struct context *c)
{
    const struct machine *machine = &c->routes->feed->machine;
    int64_t number = (int64_t)machine_policy_number(machine);
    if (!actions_are_open_to(c->routes, c->request, c->handler))
        return;
    if (!context_read_number(c, "number", 1, INT64_MAX, &number))
        return;
    const struct past_policy *past = history_find(&machine->history, (uint64_t)number);
    if (machine->core == NULL)
        context_error(c, 503, "unavailable", "there is no policy yet");
    else if (past == NULL)
        context_error(c, 404, "not_found",
                      "there is no policy of that number, or it is no longer stored");
    else if ((uint64_t)number != machine_policy_number(machine) && past->bytes == NULL)
        context_error(c, 404, "not_found", "the text of that policy is no longer stored");
    else {
        ProtobufCBinaryData bytes = {.data = past->bytes, .len = past->size};
        if ((uint64_t)number == machine_policy_number(machine))
            bytes = machine_written_policy(machine);
        ProtobufCBinaryData known =
            policy_in_form(&bytes, access_policy_form(&c->routes->access, c->request));
        bytes = policy_export(&known);
        free(known.data);
        buf_append(&c->body, bytes.data, bytes.len);
        free(bytes.data);
        context_send(c, 200, "application/x-protobuf");
    }
}

/* The answer has only the digest if no controller has stored the files of the active policy. */
void get_files(struct context *c)
{
    struct machine *machine = &c->routes->feed->machine;
    Ephor__StoredFiles none = EPHOR__STORED_FILES__INIT;
    if (!actions_are_open_to(c->routes, c->request, c->handler))
        return;
    if (machine->core == NULL) {
        context_error(c, 503, "unavailable", "there is no policy yet");
        return;
    }
    const Ephor__StoredFiles *stored = stored_files_find(&machine->files, machine->policy_digest);
    none.digest = machine->policy_digest;
    stored = stored == NULL ? &none : stored;
    char *room = buf_reserve(&c->body, ephor__stored_files__get_packed_size(stored));
    if (room != NULL)
        buf_commit(&c->body, ephor__stored_files__pack(stored, (uint8_t *)room));
    context_send(c, 200, "application/x-protobuf");
}

void get_journal(struct context *c)
{
    const char *object = http_query(c->request, "object");
    bool is_past = http_query(c->request, "to") != NULL;
    int64_t count = JOURNAL_DEFAULT;
    struct archive_ask ask = {.question = ARCHIVE_LINES, .to_ms = INT64_MAX};
    if (!context_read_number(c, "count", 0, API_JOURNAL_MAX, &count))
        return;
    if (!read_moment(c, "to", &ask.to_ms))
        return;
    if ((!is_past || c->view.older != NULL) &&
        api_journal(&c->view, (uint32_t)count, object == NULL ? "" : object, &c->body)) {
        context_send(c, 200, TYPE_JSON);
        return;
    }
    ask.count = (uint32_t)count;
    if (object != NULL)
        line_wish_about(&ask.wish, object);
    archived_lines_fetch(c, &ask);
}

/* What the newest lines do not have is looked for among all that are kept. */
void get_incidents(struct context *c)
{
    int64_t number = 0;
    struct archive_ask ask = {
        .question = ARCHIVE_LINES, .to_ms = INT64_MAX, .count = LINES_FOUND_MAX};
    if (!context_read_number(c, "number", 1, INT64_MAX, &number))
        return;
    bool is_enough = number > 0 || c->view.older != NULL || lines_count(c->view.lines) < LINES_MAX;
    if (is_enough && api_incidents(&c->view, (uint64_t)number, &c->body)) {
        context_send(c, 200, TYPE_JSON);
    } else if (c->view.older == NULL) {
        ask.index = (uint64_t)number;
        ask.wish.fits = number > 0 ? NULL : incidents_need;
        archived_lines_fetch(c, &ask);
    } else {
        const char *trouble = c->view.older->trouble;
        char message[LINE_SIZE];
        text_format(
            message, sizeof(message),
            "no incident of that number is in the journal; 'ephorctl report' lists them%s%s",
            trouble == NULL ? "" : "; older ones are unknown: ", trouble == NULL ? "" : trouble);
        context_error(c, 404, "not_found", message);
    }
}
