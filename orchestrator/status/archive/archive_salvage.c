/* What a damaged file still tells goes into the new one, in slices: where one cannot be read, only
 * that one is lost. Rows keep their numbers, for the new file is empty. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/sys/now.h"

enum { SALVAGE_MS = 60000, SLICES_MAX = 10000, IDS = 500, DAY_S = 86400 };

/* Of ?1 to ?2, the second one left out; of one that is empty there is nothing behind it either. */
static const struct table {
    const char *newest; /* where the slices begin, downwards */
    int64_t step;
    const char *copy;
} tables[] = {
    {"SELECT max(id) FROM old.objects", IDS,
     "INSERT OR IGNORE INTO objects SELECT * FROM old.objects WHERE id >= ?1 AND id < ?2"},
    {"SELECT max(from_ms) FROM old.known", (int64_t)DAY_S * 1000,
     "INSERT OR IGNORE INTO known SELECT * FROM old.known WHERE from_ms >= ?1 AND from_ms < ?2"},
    {"SELECT max(from_ms) FROM old.service_known", (int64_t)DAY_S * 1000,
     "INSERT OR IGNORE INTO service_known SELECT * FROM old.service_known WHERE from_ms >= ?1 AND"
     " from_ms < ?2"},
    {"SELECT max(id) FROM objects", IDS,
     "INSERT OR IGNORE INTO changes SELECT * FROM old.changes WHERE object >= ?1 AND object < ?2"},
    {"SELECT max(wall_ms) FROM old.journal", (int64_t)DAY_S * 1000,
     "INSERT OR IGNORE INTO journal SELECT * FROM old.journal WHERE wall_ms >= ?1 AND wall_ms < "
     "?2"},
    {"SELECT max(at_s) FROM old.hours", DAY_S,
     "INSERT OR IGNORE INTO hours SELECT * FROM old.hours WHERE at_s >= ?1 AND at_s < ?2"},
};

struct salvage {
    struct archive_file *file;
    int64_t deadline_ms;
    const char *obstacle; /* why the copy was ended early; NULL: it was not */
};

static void copy_slice(struct salvage *s, const char *sql, int64_t from, int64_t until)
{
    struct errbuf e;
    sqlite3_stmt *statement = NULL;
    if (sqlite3_prepare_v2(s->file->db, sql, -1, &statement, NULL) == SQLITE_OK) {
        sqlite3_bind_int64(statement, 1, from);
        sqlite3_bind_int64(statement, 2, until);
        if (sqlite3_step(statement) != SQLITE_DONE && /* an error undoes this slice alone */
            archive_file_error(s->file, "copy", &e) == ERR_NO_SPACE)
            s->obstacle = "there was no room";
    }
    sqlite3_finalize(statement);
    if (now_mono_ms() >= s->deadline_ms)
        s->obstacle = "it took too long";
}

static void copy_slices(struct salvage *s, const struct table *table, int64_t until)
{
    int64_t keep = s->file->limits.keep_ms / (table->step == DAY_S ? 1000 : 1);
    int64_t oldest = table->step == IDS || until < keep ? 0 : until - keep;
    until++;
    for (int i = 0; i < SLICES_MAX && until > oldest && now_mono_ms() < s->deadline_ms; i++) {
        copy_slice(s, table->copy, until - table->step, until);
        until -= table->step;
    }
}

static void copy_table(struct salvage *s, const struct table *table)
{
    struct errbuf e;
    int64_t newest, now = now_wall_ms() / (table->step == DAY_S ? 1000 : 1);
    if (archive_file_number(s->file, table->newest, -1, &newest, &e) != ERR_OK || newest < 0)
        return;
    if (table->step != IDS && newest > now) /* The newest row may be from a wrong clock. */
        copy_slices(s, table, now);
    copy_slices(s, table, newest);
}

static void describe(const struct salvage *s, int64_t rows, char *text, size_t size)
{
    struct errbuf e;
    int64_t lines = 0;
    archive_file_number(s->file, "SELECT count(*) FROM journal", 0, &lines, &e);
    if (s->obstacle != NULL)
        text_format(text, size, "a new one has begun, but %s to copy all that could be read",
                    s->obstacle);
    else if (rows == 0)
        text_copy(text, size, "nothing of it could be read, and an empty one has begun");
    else
        text_format(text, size,
                    "a new one has begun, with %lld lines of the journal and what else could be "
                    "read",
                    (long long)lines);
}

void archive_file_salvage(struct archive_file *file, const char *damaged, char *text, size_t size)
{
    struct errbuf e;
    struct salvage s = {.file = file, .deadline_ms = now_mono_ms() + SALVAGE_MS};
    int before = sqlite3_total_changes(file->db);
    sqlite3_stmt *attach = NULL;
    if (sqlite3_prepare_v2(file->db, "ATTACH ?1 AS old", -1, &attach, NULL) == SQLITE_OK)
        sqlite3_bind_text(attach, 1, damaged, -1, SQLITE_STATIC);
    bool is_there = sqlite3_step(attach) == SQLITE_DONE;
    sqlite3_finalize(attach);
    for (size_t i = 0; is_there && i < sizeof(tables) / sizeof(tables[0]); i++)
        copy_table(&s, &tables[i]);
    if (is_there)
        archive_file_run(file, "DETACH old", "leave", &e);
    describe(&s, sqlite3_total_changes(file->db) - before, text, size);
}
