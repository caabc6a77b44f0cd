/* Reading back what views show at once: the last month of every object, and the newest results. */
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/archive/archive_memory.h"

#include <string.h>

static const int64_t MONTH_MS = INT64_C(31) * 86400 * 1000;

struct reader {
    struct archive_file *file;
    struct archive *to;
    struct errbuf *e;
    int err;
};

static sqlite3_stmt *prepare(struct reader *r, const char *sql)
{
    sqlite3_stmt *statement = NULL;
    if (r->err == ERR_OK && sqlite3_prepare_v2(r->file->db, sql, -1, &statement, NULL) != SQLITE_OK)
        r->err = archive_file_error(r->file, "read", r->e);
    return statement;
}

/* Is there another row? */
static bool next(struct reader *r, sqlite3_stmt *statement)
{
    int rc = r->err == ERR_OK ? sqlite3_step(statement) : SQLITE_DONE;
    if (rc != SQLITE_ROW && rc != SQLITE_DONE)
        r->err = archive_file_error(r->file, "read", r->e);
    return rc == SQLITE_ROW;
}

static void read_known(struct reader *r)
{
    sqlite3_stmt *s = prepare(r, "SELECT from_ms, until_ms FROM (SELECT * FROM known ORDER BY"
                                 " from_ms DESC LIMIT 256) ORDER BY from_ms");
    while (next(r, s))
        known_add(&r->to->known, sqlite3_column_int64(s, 0), sqlite3_column_int64(s, 1));
    sqlite3_finalize(s);
    s = prepare(r, "SELECT * FROM " ARCHIVE_SERVICE_TIMES " ORDER BY from_ms");
    while (next(r, s))
        known_join(&r->to->service_known, sqlite3_column_int64(s, 0), sqlite3_column_int64(s, 1));
    sqlite3_finalize(s);
}

/* The changes of one object since `from`, and the one before. */
static void read_changes(struct reader *r, sqlite3_stmt *s, int64_t object, int64_t from_ms,
                         struct past *past, const struct known *known)
{
    sqlite3_bind_int64(s, 1, object);
    sqlite3_bind_int64(s, 2, from_ms);
    while (next(r, s)) {
        int state = sqlite3_column_int(s, 1);
        struct change change = {
            .wall_ms = sqlite3_column_int64(s, 0),
            .state = (uint8_t)(state < 0 || state > PAST_GONE ? STATE_UNKNOWN : state)};
        batch_read_planned(&change, sqlite3_column_int(s, 2));
        const char *name = (const char *)sqlite3_column_text(s, 3);
        if (name != NULL)
            change.holder = archive_holder(r->to, name);
        past_add(past, &change, known);
    }
    sqlite3_reset(s);
}

static void read_objects(struct reader *r, int64_t wall_ms)
{
    sqlite3_stmt *objects = prepare(r, "SELECT id, hash, kind FROM objects WHERE kind < 5");
    sqlite3_stmt *changes = prepare(
        r, "SELECT at_ms, state, planned, (SELECT name FROM objects WHERE id = holder) FROM changes"
           " WHERE object = ?1 AND at_ms >= coalesce((SELECT max(at_ms) FROM changes"
           " WHERE object = ?1 AND at_ms <= ?2), 0) ORDER BY at_ms");
    while (next(r, objects)) {
        int kind = sqlite3_column_int(objects, 2);
        kind = kind < 0 || kind >= ARCHIVE_KINDS ? 0 : kind;
        struct objects *all = &r->to->kinds[kind];
        struct past *past = objects_add(all, (uint64_t)sqlite3_column_int64(objects, 1));
        if (past == NULL)
            r->err = err_set(r->e, ERR_NOMEM, "read %s: out of memory", r->file->path);
        else
            read_changes(r, changes, sqlite3_column_int64(objects, 0), wall_ms - MONTH_MS, past,
                         archive_known(r->to, (enum archive_kind)kind));
    }
    sqlite3_finalize(objects);
    sqlite3_finalize(changes);
}

static void read_results(struct reader *r)
{
    struct ids *ids = &r->to->kinds[ARCHIVE_CHECK].ids;
    sqlite3_stmt *s =
        prepare(r, "SELECT hash, results FROM newest JOIN objects ON id = object WHERE kind = 3");
    rings_adopt(&r->to->rings, ids->count, NULL);
    while (next(r, s)) {
        int64_t check = ids_find(ids, (uint64_t)sqlite3_column_int64(s, 0), ids->count);
        if (check != IDS_NONE)
            rings_fill(&r->to->rings, (uint32_t)check, sqlite3_column_blob(s, 1),
                       (size_t)sqlite3_column_bytes(s, 1));
    }
    sqlite3_finalize(s);
}

int archive_file_load(struct archive_file *file, struct archive *to, int64_t wall_ms,
                      struct errbuf *e)
{
    struct reader r = {.file = file, .to = to, .e = e};
    read_known(&r);
    read_objects(&r, wall_ms);
    read_results(&r);
    return r.err;
}
