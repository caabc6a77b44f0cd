/* Reads rows of the archive within the time limit of a request. */
#include "orchestrator/status/archive/archive_query.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

sqlite3_stmt *query_prepare(struct query *q, const char *sql)
{
    sqlite3_stmt *statement = NULL;
    if (q->err == ERR_OK && sqlite3_prepare_v2(q->file->db, sql, -1, &statement, NULL) != SQLITE_OK)
        q->err = archive_file_error(q->file, "read", q->e);
    return statement;
}

bool query_next_of_all(struct query *q, sqlite3_stmt *statement)
{
    if (q->err != ERR_OK)
        return false;
    int rc = sqlite3_step(statement);
    if (rc != SQLITE_ROW && rc != SQLITE_DONE)
        q->err = archive_file_error(q->file, "read", q->e);
    return rc == SQLITE_ROW;
}

bool query_next(struct query *q, sqlite3_stmt *statement)
{
    q->is_cut = q->is_cut || now_mono_ms() > q->deadline_ms;
    return !q->is_cut && query_next_of_all(q, statement);
}

const char *query_text(sqlite3_stmt *statement, int column)
{
    const char *text = (const char *)sqlite3_column_text(statement, column);
    return text == NULL ? "" : text;
}

uint8_t query_state(sqlite3_stmt *statement, int column)
{
    int state = sqlite3_column_int(statement, column);
    return (uint8_t)(state < 0 || state > PAST_GONE ? STATE_UNKNOWN : state);
}

void query_write_time(struct jsonw *w, const char *key, int64_t wall_ms)
{
    char text[32];
    jsonw_text(w, key, wall_ms <= 0 ? NULL : text_from_wall(text, sizeof(text), wall_ms));
}

const char *query_kind_name(int kind)
{
    static const char *const names[ARCHIVE_KINDS] = {"service", "node", "vip", "check", "member"};
    return names[kind < 0 || kind >= ARCHIVE_KINDS ? 0 : kind];
}

int64_t query_watched(const struct query *q, int kind, int64_t from_ms, int64_t until_ms)
{
    const struct buf *times = kind == ARCHIVE_SERVICE ? &q->service_times : &q->times;
    return times_within((const void *)times->data, times->size / sizeof(struct known_time), from_ms,
                        until_ms);
}
