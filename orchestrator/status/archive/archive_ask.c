/* Reading the past for people: a history of changes and lines, or the shares of a period. A long
 * journal is looked through for as long as somebody waits for it; then the answer says that there
 * is more. */
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/archive/archive_query.h"
#include "orchestrator/sys/now.h"

enum { ASK_MS = 5000, HOUR_S = 3600, DAY_S = 86400, TIMES_SIZE = 16 << 20 };

static void read_service_times(struct query *q)
{
    struct known_time last = {0, 0};
    sqlite3_stmt *s = query_prepare(q, "SELECT * FROM " ARCHIVE_SERVICE_TIMES
                                       " WHERE until_ms > ?1 AND from_ms < ?2 ORDER BY from_ms");
    sqlite3_bind_int64(s, 1, q->ask->from_ms);
    sqlite3_bind_int64(s, 2, q->ask->to_ms);
    while (query_next(q, s)) {
        struct known_time time = {sqlite3_column_int64(s, 0), sqlite3_column_int64(s, 1)};
        time.from_ms = time.from_ms > last.until_ms ? time.from_ms : last.until_ms;
        if (time.until_ms <= time.from_ms)
            continue;
        buf_append(&q->service_times, &time, sizeof(time));
        last = time;
    }
    q->is_cut = q->is_cut || q->service_times.failed;
    sqlite3_finalize(s);
}

static void read_times(struct query *q)
{
    int64_t last_ms = 0;
    sqlite3_stmt *s = query_prepare(q, "SELECT from_ms, until_ms FROM known WHERE until_ms > ?1"
                                       " AND from_ms < ?2 ORDER BY from_ms");
    sqlite3_bind_int64(s, 1, q->ask->from_ms);
    sqlite3_bind_int64(s, 2, q->ask->to_ms);
    while (query_next(q, s)) {
        struct known_time time = {sqlite3_column_int64(s, 0), sqlite3_column_int64(s, 1)};
        if (time.from_ms < last_ms || time.until_ms < time.from_ms)
            continue; /* the file is wrong */
        buf_append(&q->times, &time, sizeof(time));
        last_ms = time.until_ms;
    }
    q->is_cut = q->is_cut || q->times.failed;
    sqlite3_finalize(s);
    read_service_times(q);
}

/* ---------------------------------------------------------------- what changed */

/* An object by its name, and what belongs to it: "web" has members "web/n1", checks "web/n1/http"
 * and those of its node or address, "node/web/ping". ('0' comes behind '/'.) */
#define IS_ASKED                                                                               \
    "(o.name = ?4 OR (o.name > ?4 || '/' AND o.name < ?4 || '0') OR (o.name > 'node/' || ?4 "  \
    "|| '/' AND o.name < 'node/' || ?4 || '0') OR (o.name > 'vip/' || ?4 || '/' AND o.name < " \
    "'vip/' || ?4 || '0'))"
#define CHANGE_COLUMNS                                                                        \
    "SELECT c.at_ms, o.kind, o.name, c.state, c.planned, (SELECT name FROM objects WHERE id " \
    "= c.holder) FROM "

static void write_changes(struct query *q)
{
    bool is_one = q->ask->object[0] != '\0';
    sqlite3_stmt *s = query_prepare(
        q, is_one ? "SELECT * FROM (" CHANGE_COLUMNS "objects o JOIN changes c ON"
                    " c.object = o.id WHERE " IS_ASKED " AND c.at_ms >= ?1 AND c.at_ms < ?2"
                    " ORDER BY c.at_ms DESC LIMIT ?3) ORDER BY 1"
                  : "SELECT * FROM (" CHANGE_COLUMNS "changes c JOIN objects o ON"
                    " o.id = c.object WHERE c.at_ms >= ?1 AND c.at_ms < ?2"
                    " ORDER BY c.at_ms DESC LIMIT ?3) ORDER BY 1");
    sqlite3_bind_int64(s, 1, q->ask->from_ms);
    sqlite3_bind_int64(s, 2, q->ask->to_ms);
    sqlite3_bind_int64(s, 3, q->ask->count);
    if (is_one)
        sqlite3_bind_text(s, 4, q->ask->object, -1, SQLITE_STATIC);
    jsonw_array(&q->w, "changes");
    while (query_next(q, s)) {
        uint8_t state = query_state(s, 3);
        struct change change = {.state = state};
        batch_read_planned(&change, sqlite3_column_int(s, 4));
        jsonw_object(&q->w, NULL);
        query_write_time(&q->w, "at", sqlite3_column_int64(s, 0));
        jsonw_text(&q->w, "kind", query_kind_name(sqlite3_column_int(s, 1)));
        jsonw_text(&q->w, "object", query_text(s, 2));
        jsonw_text(&q->w, "state", state == PAST_GONE ? "gone" : state_name((enum state)state));
        jsonw_bool(&q->w, "planned", change.is_planned);
        if (change.failing_percent > 0)
            jsonw_int(&q->w, "failing_percent", change.failing_percent);
        jsonw_text(&q->w, "holder", (const char *)sqlite3_column_text(s, 5));
        jsonw_object_end(&q->w);
    }
    jsonw_array_end(&q->w);
    sqlite3_finalize(s);
}

static void write_lines(struct query *q)
{
    struct buf found, texts;
    const struct line_record *records;
    buf_init(&found, LINES_MAX * sizeof(*records));
    buf_init(&texts, LINES_MAX * 2 * LINE_SIZE);
    query_lines(q, &found, &texts);
    records = (const void *)found.data;
    jsonw_array(&q->w, "lines");
    for (size_t i = 0; i < found.size / sizeof(*records); i++) {
        struct line line = line_recorded(&records[i], texts.data);
        api_line_begin(&q->w, &line);
        jsonw_object_end(&q->w);
    }
    jsonw_array_end(&q->w);
    buf_close(&found);
    buf_close(&texts);
}

/* The beginnings of all times of ?3 seconds from ?1 to ?2; and those of one check among them. */
#define SLOTS                                                                                   \
    "WITH RECURSIVE slots (t) AS (SELECT ?1 UNION ALL SELECT t + ?3 FROM slots WHERE t + ?3 < " \
    "?2) "
#define OF_CHECK " AND object = (SELECT id FROM objects WHERE kind = 3 AND name = ?4) ORDER BY t"

/* Results of the check of that name, by five minutes or, of more than two days, by the hour. Each
 * time is looked for by itself, for those of all checks stand together. */
static void write_results(struct query *q)
{
    static const char *const columns[] = {"ok",     "warning", "critical", "unknown",
                                          "min_ms", "mean_ms", "max_ms"};
    int64_t to_s = q->ask->to_ms / 1000, from_s = q->ask->from_ms / 1000;
    bool by_hour = to_s - from_s > 2 * DAY_S;
    int64_t step_s = by_hour ? HOUR_S : RUNS_S;
    int64_t oldest_s = to_s - (by_hour ? q->file->limits.keep_ms / 1000 : 2 * DAY_S);
    sqlite3_stmt *s = query_prepare(
        q, by_hour ? SLOTS "SELECT r.* FROM slots JOIN hours r ON at_s = t" OF_CHECK
                   : SLOTS "SELECT r.* FROM slots JOIN minutes r ON at_s = t" OF_CHECK);
    from_s = from_s > oldest_s ? from_s : oldest_s;
    sqlite3_bind_int64(s, 1, (from_s + step_s - 1) / step_s * step_s);
    sqlite3_bind_int64(s, 2, to_s);
    sqlite3_bind_int64(s, 3, step_s);
    sqlite3_bind_text(s, 4, q->ask->object, -1, SQLITE_STATIC);
    jsonw_int(&q->w, "results_step_s", step_s);
    jsonw_array(&q->w, "results");
    while (query_next(q, s)) {
        jsonw_object(&q->w, NULL);
        query_write_time(&q->w, "at", sqlite3_column_int64(s, 0) * 1000);
        for (int i = 0; i < (int)(sizeof(columns) / sizeof(columns[0])); i++)
            jsonw_int(&q->w, columns[i], sqlite3_column_int64(s, i + 2));
        jsonw_object_end(&q->w);
    }
    jsonw_array_end(&q->w);
    sqlite3_finalize(s);
}

/* ---------------------------------------------------------------- the answer */

static void write_json(struct query *q, struct buf *out)
{
    const struct archive_ask *ask = q->ask;
    jsonw_init(&q->w, out);
    jsonw_object(&q->w, NULL);
    query_write_time(&q->w, "from", ask->from_ms);
    query_write_time(&q->w, "to", ask->to_ms);
    read_times(q);
    jsonw_int(&q->w, "watched_ms", query_watched(q, ARCHIVE_CHECK, ask->from_ms, ask->to_ms));
    if (ask->question == ARCHIVE_SHARES) {
        query_write_shares(q);
    } else {
        write_changes(q);
        write_lines(q);
        write_results(q);
    }
    jsonw_bool(&q->w, "complete", !q->is_cut);
    jsonw_object_end(&q->w);
    buf_text(out, "\n");
}

int archive_file_ask(struct archive_file *file, const struct archive_ask *ask, struct buf *out,
                     struct errbuf *e)
{
    struct query q = {.file = file, .ask = ask, .e = e, .deadline_ms = now_mono_ms() + ASK_MS};
    buf_init(&q.times, TIMES_SIZE);
    buf_init(&q.service_times, TIMES_SIZE);
    if (ask->question == ARCHIVE_TALLIES) {
        read_times(&q);
        query_answer_tallies(&q, out);
    } else if (ask->question == ARCHIVE_LINES)
        query_answer_lines(&q, out);
    else
        write_json(&q, out);
    buf_close(&q.times);
    buf_close(&q.service_times);
    return q.err;
}
