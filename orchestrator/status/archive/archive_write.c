/* Writing a batch, and letting go of what is old. Rows are written so that to write them again
 * changes nothing: after trouble all that is known is written anew. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive_blocks.h"
#include "orchestrator/status/archive/archive_file.h"

enum { DAY_S = 86400, HOUR_S = 3600, WEEK_S = 7 * DAY_S, TRIM_STEPS = 16, HOURS_MAX = 200 };
static const int64_t DAY_MS = (int64_t)DAY_S * 1000;

/* ---------------------------------------------------------------- one statement, many rows */

struct writer {
    struct archive_file *file;
    sqlite3_stmt *statement;
    struct errbuf *e;
    int err;
};

static void begin(struct writer *w, const char *sql)
{
    if (w->err == ERR_OK &&
        sqlite3_prepare_v2(w->file->db, sql, -1, &w->statement, NULL) != SQLITE_OK)
        w->err = archive_file_error(w->file, "write", w->e);
}

static void number(struct writer *w, int place, int64_t value)
{
    sqlite3_bind_int64(w->statement, place, value);
}

static void text(struct writer *w, int place, const char *value)
{
    sqlite3_bind_text(w->statement, place, value, -1, SQLITE_STATIC);
}

/* Write the row that is bound. */
static void row(struct writer *w)
{
    if (sqlite3_step(w->statement) != SQLITE_DONE)
        w->err = archive_file_error(w->file, "write", w->e);
    sqlite3_reset(w->statement);
}

static void end(struct writer *w)
{
    sqlite3_finalize(w->statement);
    w->statement = NULL;
}

/* The records of a part of a batch while all goes well. */
#define EACH(type, r, part)                                                          \
    for (const struct type *r = (const void *)(part)->data, *r##_end = end_of(part); \
         w->err == ERR_OK && r < r##_end; r++)

/* An empty one is nowhere. */
static const void *end_of(const struct buf *part)
{
    return part->size == 0 ? part->data : part->data + part->size;
}

/* ---------------------------------------------------------------- the parts of a batch */

static void write_objects(struct writer *w, const struct batch *batch)
{
    begin(w, "INSERT OR IGNORE INTO objects (hash, kind, name) VALUES (?1, ?2, ?3)");
    EACH(batch_object, object, &batch->objects)
    {
        number(w, 1, (int64_t)object->id);
        number(w, 2, object->kind);
        text(w, 3, batch->names.data + object->name_at);
        row(w);
    }
    end(w);
}

static void write_changes(struct writer *w, const struct batch *batch)
{
    begin(w, "INSERT OR REPLACE INTO changes SELECT id, ?2, ?3, ?4,"
             " (SELECT id FROM objects WHERE hash = ?5) FROM objects WHERE hash = ?1");
    EACH(batch_change, change, &batch->changes)
    {
        number(w, 1, (int64_t)change->object);
        number(w, 2, change->wall_ms);
        number(w, 3, change->state);
        number(w, 4, batch_write_planned(change));
        if (change->holder == 0)
            sqlite3_bind_null(w->statement, 5);
        else
            number(w, 5, (int64_t)change->holder);
        row(w);
    }
    end(w);
}

static void write_lines(struct writer *w, const struct batch *batch)
{
    int64_t newest_ms = 0;
    begin(w, "INSERT OR IGNORE INTO journal VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)");
    EACH(line_record, record, &batch->lines)
    {
        struct line line = line_recorded(record, batch->names.data);
        number(w, 1, line.wall_ms);
        number(w, 2, (int64_t)line.index);
        number(w, 3, line.number);
        number(w, 4, (int64_t)line.term);
        number(w, 5, line.severity);
        text(w, 6, line.event);
        text(w, 7, line.object);
        text(w, 8, line.text);
        row(w);
        newest_ms = line.wall_ms;
    }
    end(w);
    if (w->err == ERR_OK && newest_ms > 0)
        w->err = archive_blocks_add(w->file, newest_ms, w->e);
}

/* A time that was counted in two parts, for ephord began anew, is put together. */
#define ADD_UP                                                                                   \
    " ON CONFLICT (at_s, object) DO UPDATE SET"                                                  \
    " mean_ms = (mean_ms * (ok + warning + critical + unknown) + excluded.mean_ms *"             \
    " (excluded.ok + excluded.warning + excluded.critical + excluded.unknown)) /"                \
    " (ok + warning + critical + unknown + excluded.ok + excluded.warning + excluded.critical +" \
    " excluded.unknown), ok = ok + excluded.ok, warning = warning + excluded.warning,"           \
    " critical = critical + excluded.critical, unknown = unknown + excluded.unknown,"            \
    " min_ms = min(min_ms, excluded.min_ms), max_ms = max(max_ms, excluded.max_ms)"

static void write_runs(struct writer *w, const struct batch *batch)
{
    begin(w, "INSERT INTO minutes SELECT ?2, id, ?3, ?4, ?5, ?6, ?7, ?8, ?9 FROM objects"
             " WHERE hash = ?1" ADD_UP);
    EACH(batch_runs, runs, &batch->runs)
    {
        number(w, 1, (int64_t)runs->object);
        number(w, 2, batch->runs_from_s);
        for (int i = 0; i < 4; i++)
            number(w, 3 + i, runs->runs[i]);
        number(w, 7, runs->min_ms);
        number(w, 8, runs->mean_ms);
        number(w, 9, runs->max_ms);
        row(w);
    }
    end(w);
}

static void write_rings(struct writer *w, const struct batch *batch)
{
    const uint64_t *at = (const void *)batch->rings.data, *all = end_of(&batch->rings);
    begin(w, "INSERT OR REPLACE INTO newest SELECT id, ?2 FROM objects WHERE hash = ?1");
    while (w->err == ERR_OK && at < all) {
        const struct batch_ring *ring = (const void *)at;
        at += sizeof(*ring) / sizeof(*at);
        number(w, 1, (int64_t)ring->object);
        sqlite3_bind_blob(w->statement, 2, at, (int)(ring->count * sizeof(*at)), SQLITE_STATIC);
        row(w);
        at += ring->count;
    }
    end(w);
}

/* The time that goes on becomes longer; it may have lost its beginning by now. */
static void write_times(struct writer *w, const struct batch *batch)
{
    EACH(known_time, time, &batch->times)
    {
        begin(w, "UPDATE known SET until_ms = max(until_ms, ?2) WHERE until_ms >= ?1 AND"
                 " from_ms = (SELECT max(from_ms) FROM known WHERE from_ms <= ?2)");
        number(w, 1, time->from_ms);
        number(w, 2, time->until_ms);
        row(w);
        end(w);
        if (w->err != ERR_OK || sqlite3_changes(w->file->db) > 0)
            continue;
        begin(w, "INSERT INTO known VALUES (?1, ?2)");
        number(w, 1, time->from_ms);
        number(w, 2, time->until_ms);
        row(w);
        end(w);
    }
}

static void write_service_times(struct writer *w, const struct batch *batch)
{
    begin(w, "INSERT INTO service_known VALUES (?1, ?2)"
             " ON CONFLICT (from_ms) DO UPDATE SET until_ms = max(until_ms, ?2)");
    EACH(known_time, time, &batch->service_times)
    {
        number(w, 1, time->from_ms);
        number(w, 2, time->until_ms);
        row(w);
    }
    end(w);
}

/* What is later than this moment. What an object was last it is since then. */
static void cut(struct writer *w, int64_t wall_ms)
{
    static const char *const statements[] = {
        "DELETE FROM known WHERE from_ms > ?1",
        "UPDATE known SET until_ms = ?1 WHERE until_ms > ?1",
        "DELETE FROM service_known WHERE from_ms > ?1",
        "UPDATE service_known SET until_ms = ?1 WHERE until_ms > ?1",
        ("DELETE FROM changes WHERE at_ms > ?1 AND EXISTS (SELECT 1 FROM changes AS later WHERE"
         " later.object = changes.object AND later.at_ms > changes.at_ms)"),
        "UPDATE OR REPLACE changes SET at_ms = ?1 WHERE at_ms > ?1",
        "DELETE FROM minutes WHERE at_s > ?1 / 1000",
        "DELETE FROM hours WHERE at_s > ?1 / 1000",
    };
    for (size_t i = 0; w->err == ERR_OK && i < sizeof(statements) / sizeof(statements[0]); i++) {
        begin(w, statements[i]);
        number(w, 1, wall_ms);
        row(w);
        end(w);
    }
}

int archive_file_write(struct archive_file *file, const struct batch *batch, struct errbuf *e)
{
    struct writer w = {.file = file, .e = e};
    /* What refers to thousands of objects finds them in memory while it is written, and only then.
     */
    sqlite3_exec(file->db, "PRAGMA cache_size = -32768", NULL, NULL, NULL);
    w.err = archive_file_run(file, "BEGIN IMMEDIATE", "write", e);
    if (batch->cut_ms > 0)
        cut(&w, batch->cut_ms);
    write_objects(&w, batch);
    write_changes(&w, batch);
    write_lines(&w, batch);
    write_runs(&w, batch);
    write_rings(&w, batch);
    write_times(&w, batch);
    write_service_times(&w, batch);
    if (w.err == ERR_OK)
        w.err = archive_file_run(file, "COMMIT", "write", e);
    if (w.err != ERR_OK)
        sqlite3_exec(file->db, "ROLLBACK", NULL, NULL, NULL);
    sqlite3_exec(file->db, ARCHIVE_CACHE "; PRAGMA shrink_memory", NULL, NULL, NULL);
    file->lacks_room = w.err == ERR_NO_SPACE;
    return w.err;
}

/* ---------------------------------------------------------------- what is old */

/* Run a statement with one number, ?1. */
static int run_with(struct archive_file *file, const char *sql, int64_t value, struct errbuf *e)
{
    sqlite3_stmt *statement = NULL;
    int rc = sqlite3_prepare_v2(file->db, sql, -1, &statement, NULL);
    if (rc == SQLITE_OK) {
        sqlite3_bind_int64(statement, 1, value);
        rc = sqlite3_step(statement);
    }
    int err = rc == SQLITE_DONE || rc == SQLITE_ROW ? ERR_OK : archive_file_error(file, "trim", e);
    sqlite3_finalize(statement);
    return err;
}

/* The first hour from here on of which there is something; 0: there is none, or it has not ended.
 */
static int next_hour(struct archive_file *file, int64_t from_s, int64_t now_s, int64_t *hour_s,
                     struct errbuf *e)
{
    char sql[128];
    text_format(sql, sizeof(sql),
                "SELECT min(at_s) / 3600 * 3600 FROM minutes WHERE at_s >= %lld AND at_s <= %lld",
                (long long)from_s, (long long)(now_s - HOUR_S - RUNS_S));
    int err = archive_file_number(file, sql, 0, hour_s, e);
    if (*hour_s + HOUR_S + RUNS_S > now_s)
        *hour_s = 0;
    return err;
}

/* Results by the hour, of the hours that have ended since the last one; many at most, for a clock
 * or the file may be wrong. */
static int add_up_hours(struct archive_file *file, int64_t now_s, struct errbuf *e)
{
    char sql[128];
    int64_t from_s = 0, hour_s = 0;
    text_format(sql, sizeof(sql), "SELECT max(at_s) + 3600 FROM hours WHERE at_s <= %lld",
                (long long)now_s);
    int err = archive_file_number(file, sql, 0, &from_s, e);
    for (int i = 0; err == ERR_OK && i < HOURS_MAX; i++) {
        err = next_hour(file, from_s > 0 ? from_s : 1, now_s, &hour_s, e);
        if (err != ERR_OK || hour_s == 0)
            break;
        err = run_with(file,
                       "INSERT OR REPLACE INTO hours SELECT ?1, object, sum(ok), sum(warning),"
                       " sum(critical), sum(unknown), min(min_ms),"
                       " sum(mean_ms * (ok + warning + critical + unknown)) /"
                       " max(sum(ok + warning + critical + unknown), 1), max(max_ms)"
                       " FROM minutes WHERE at_s >= ?1 AND at_s < ?1 + 3600 GROUP BY object",
                       hour_s, e);
        from_s = hour_s + HOUR_S;
    }
    return err;
}

/* Let go of a table's rows before `until`, but of a day at most: a clock that is wrong for an hour
 * must not cost years. */
static int trim_results(struct archive_file *file, const char *oldest_sql, const char *delete_sql,
                        int64_t until_s, struct errbuf *e)
{
    int64_t oldest_s;
    int err = archive_file_number(file, oldest_sql, until_s, &oldest_s, e);
    if (err != ERR_OK || oldest_s >= until_s)
        return err;
    return run_with(file, delete_sql, oldest_s + DAY_S < until_s ? oldest_s + DAY_S : until_s, e);
}

#define OLDEST_OF(table) "SELECT min(at_s) FROM " table
#define DELETE_OF(table) "DELETE FROM " table " WHERE at_s < ?1"

/* What an object was when the time that is kept begins has to stay. */
static int trim_changes(struct archive_file *file, int64_t until_ms, struct errbuf *e)
{
    static const char *const statements[] = {
        "DELETE FROM journal WHERE wall_ms < ?1",
        "DELETE FROM journal_blocks WHERE last_ms < ?1",
        ("DELETE FROM changes WHERE at_ms < ?1 AND EXISTS (SELECT 1 FROM changes AS later WHERE"
         " later.object = changes.object AND later.at_ms > changes.at_ms AND later.at_ms <= ?1)"),
        "DELETE FROM changes WHERE at_ms < ?1 AND state = 4", /* PAST_GONE */
        "DELETE FROM known WHERE until_ms <= ?1",
        "UPDATE OR REPLACE known SET from_ms = ?1 WHERE from_ms < ?1",
        ("INSERT OR REPLACE INTO service_known SELECT ?1, max(until_ms) FROM service_known"
         " WHERE from_ms <= ?1 AND until_ms > ?1 GROUP BY from_ms <= ?1"),
        "DELETE FROM service_known WHERE from_ms < ?1",
    };
    int64_t oldest_ms;
    int err = archive_file_number(file, "SELECT min(from_ms) FROM " ARCHIVE_SERVICE_TIMES, until_ms,
                                  &oldest_ms, e);
    if (err != ERR_OK || oldest_ms >= until_ms)
        return err;
    until_ms = oldest_ms + DAY_MS < until_ms ? oldest_ms + DAY_MS : until_ms;
    for (size_t i = 0; err == ERR_OK && i < sizeof(statements) / sizeof(statements[0]); i++)
        err = run_with(file, statements[i], until_ms, e);
    return err;
}

/* Is less than a tenth of what it may have left? */
static int is_about_to_be_full(struct archive_file *file, bool *is_full, struct errbuf *e)
{
    int64_t pages, unused = 0, pages_max = 0;
    int err = archive_file_number(file, "PRAGMA page_count", 0, &pages, e);
    if (err == ERR_OK)
        err = archive_file_number(file, "PRAGMA freelist_count", 0, &unused, e);
    if (err == ERR_OK)
        err = archive_file_number(file, "PRAGMA max_page_count", 0, &pages_max, e);
    *is_full = err == ERR_OK && pages - unused > pages_max / 10 * 9;
    return err;
}

/* The oldest goes first where there is most of it: results, then everything. */
static int trim_to_size(struct archive_file *file, int64_t wall_ms, struct errbuf *e)
{
    int64_t now_s = wall_ms / 1000, before = -1;
    bool is_full = true;
    int err = is_about_to_be_full(file, &is_full, e);
    is_full = is_full || file->lacks_room;
    for (int step = 0; err == ERR_OK && is_full && step < TRIM_STEPS; step++) {
        if (before == sqlite3_total_changes(file->db))
            break; /* there is nothing that may go */
        before = sqlite3_total_changes(file->db);
        err = trim_results(file, OLDEST_OF("minutes"), DELETE_OF("minutes"), now_s - DAY_S, e);
        if (err == ERR_OK && before == sqlite3_total_changes(file->db))
            err = trim_results(file, OLDEST_OF("hours"), DELETE_OF("hours"), now_s - WEEK_S, e);
        if (err == ERR_OK && before == sqlite3_total_changes(file->db))
            err = trim_changes(file, wall_ms - 7 * DAY_MS, e);
        if (err == ERR_OK)
            err = is_about_to_be_full(file, &is_full, e);
    }
    return err;
}

static int trim_by_age(struct archive_file *file, int64_t wall_ms, struct errbuf *e)
{
    int64_t now_s = wall_ms / 1000, keep_s = file->limits.keep_ms / 1000;
    int64_t results_s = file->limits.keep_results_ms / 1000;
    int err = add_up_hours(file, now_s, e);
    if (err == ERR_OK)
        err = trim_results(file, OLDEST_OF("minutes"), DELETE_OF("minutes"), now_s - results_s, e);
    if (err == ERR_OK)
        err = trim_results(file, OLDEST_OF("hours"), DELETE_OF("hours"), now_s - keep_s, e);
    if (err == ERR_OK)
        err = trim_changes(file, wall_ms - file->limits.keep_ms, e);
    if (err == ERR_OK)
        err =
            archive_file_run(file,
                             "DELETE FROM newest WHERE object NOT IN (SELECT object FROM changes);"
                             "DELETE FROM objects WHERE id NOT IN (SELECT object FROM changes)",
                             "trim", e);
    return err;
}

/* Discovery can remove thousands of nodes a day, which would displace the history of all others.
 * Only the nodes, checks and members that were removed last are kept, and nodes that held
 * something. */
static int trim_removed(struct archive_file *file, int64_t wall_ms, struct errbuf *e)
{
    enum { REMOVED_PER_MIB = 20 };
    _Static_assert(ARCHIVE_NODE == 1 && ARCHIVE_CHECK == 3 && ARCHIVE_MEMBER == 4 && PAST_GONE == 4,
                   "the statements contain these numbers");
    static const char find[] =
        "CREATE TEMP TABLE removed AS SELECT id,"
        " CASE kind WHEN 4 THEN replace(name, '/', ' on ') ELSE name END AS name,"
        " (SELECT min(at_ms) FROM changes WHERE object = id) / 1000 - 3600 AS from_s"
        " FROM objects CROSS JOIN changes ON object = id"
        " AND at_ms = (SELECT max(at_ms) FROM changes WHERE object = id)"
        " WHERE kind IN (1, 3, 4) AND state = 4"
        " AND id NOT IN (SELECT holder FROM changes WHERE holder NOT NULL)"
        " ORDER BY at_ms DESC LIMIT -1 OFFSET ?1";
    static const char drop[] =
        "DELETE FROM minutes WHERE at_s >= (SELECT min(from_s) FROM removed)"
        " AND object IN (SELECT id FROM removed);"
        "DELETE FROM hours WHERE at_s >= (SELECT min(from_s) FROM removed)"
        " AND object IN (SELECT id FROM removed);"
        "DELETE FROM changes WHERE object IN (SELECT id FROM removed);"
        "DELETE FROM newest WHERE object IN (SELECT id FROM removed);"
        "DELETE FROM objects WHERE id IN (SELECT id FROM removed);"
        "DELETE FROM journal WHERE wall_ms >= (SELECT min(from_s) * 1000 FROM removed)"
        " AND object IN (SELECT name FROM removed EXCEPT SELECT name FROM objects);"
        "DROP TABLE removed";
    (void)wall_ms;
    int err = run_with(file, find, file->limits.size_max * REMOVED_PER_MIB >> 20, e);
    return err != ERR_OK ? err : archive_file_run(file, drop, "trim", e);
}

static int in_transaction(struct archive_file *file,
                          int (*trim)(struct archive_file *, int64_t, struct errbuf *),
                          int64_t wall_ms, struct errbuf *e)
{
    int err = archive_file_run(file, "BEGIN IMMEDIATE", "trim", e);
    if (err != ERR_OK)
        return err;
    err = trim(file, wall_ms, e);
    if (err == ERR_OK)
        err = archive_file_run(file, "COMMIT", "trim", e);
    if (err != ERR_OK)
        sqlite3_exec(file->db, "ROLLBACK", NULL, NULL, NULL);
    return err;
}

/* Room comes first: to add up hours takes some. */
int archive_file_trim(struct archive_file *file, int64_t wall_ms, struct errbuf *e)
{
    int err = in_transaction(file, trim_removed, wall_ms, e);
    if (err == ERR_OK)
        err = in_transaction(file, trim_to_size, wall_ms, e);
    return err != ERR_OK ? err : in_transaction(file, trim_by_age, wall_ms, e);
}
