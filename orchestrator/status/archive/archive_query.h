/* Reading the archive's file for people; for archive_ask.c, archive_lines.c and archive_shares.c.
 */
#ifndef STATUS_ARCHIVE_QUERY_H
#define STATUS_ARCHIVE_QUERY_H

#include "orchestrator/base/jsonw.h"
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/archive/past.h"

struct query {
    struct archive_file *file;
    const struct archive_ask *ask;
    struct buf times;         /* of the period, in which somebody looked: struct known_time */
    struct buf service_times; /* likewise, in which the states of services are known */
    struct jsonw w;
    struct errbuf *e;
    int err;
    int64_t deadline_ms; /* monotonic */
    bool is_cut;         /* there is more than was read */
};

/* NULL after an error, which the others take. */
sqlite3_stmt *query_prepare(struct query *q, const char *sql);

/* The next row; false: there is none, or the time is up. */
bool query_next(struct query *q, sqlite3_stmt *statement);

/* The same for what would be wrong in part: however long it takes. */
bool query_next_of_all(struct query *q, sqlite3_stmt *statement);

/* For how long the states of that kind of object are known. */
int64_t query_watched(const struct query *q, int kind, int64_t from_ms, int64_t until_ms);

const char *query_text(sqlite3_stmt *statement, int column);
uint8_t query_state(sqlite3_stmt *statement, int column);
void query_write_time(struct jsonw *w, const char *key, int64_t wall_ms);
const char *query_kind_name(int kind);

/* Append the lines that the question wants, as records (line_record), the oldest first. */
void query_lines(struct query *q, struct buf *found, struct buf *texts);

/* The answer to ARCHIVE_LINES. */
void query_answer_lines(struct query *q, struct buf *out);

/* "objects" of ARCHIVE_SHARES, and "next": the last one, if some are left for another answer. */
void query_write_shares(struct query *q);

/* The answer to ARCHIVE_TALLIES. */
void query_answer_tallies(struct query *q, struct buf *out);

#endif
