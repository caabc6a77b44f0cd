/* Opening, formats and damage. Nobody's safety hangs on this file: what cannot be read is moved
 * aside and told, and a new one begins. Damage found by SQLite later comes here, too. */
#include "orchestrator/status/archive/archive_file.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive_blocks.h"
#include "orchestrator/sys/now.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { BUSY_MS = 2000, DAMAGED_MAX = 2 };

#define NAME "archive.db"
#define DAMAGED NAME ".damaged-"

/* From each format to the next; never to be changed, only to be added to. */
static const char *const formats[] = {
    /* 1. at_ms, from_ms: ms since the epoch; at_s: seconds, the beginning of the time counted. */
    "CREATE TABLE objects (id INTEGER PRIMARY KEY AUTOINCREMENT, hash INTEGER NOT NULL UNIQUE,"
    " kind INTEGER NOT NULL, name TEXT NOT NULL);"
    "CREATE INDEX objects_by_name ON objects (name);"
    "CREATE TABLE known (from_ms INTEGER PRIMARY KEY, until_ms INTEGER NOT NULL);"
    "CREATE TABLE changes (object INTEGER NOT NULL, at_ms INTEGER NOT NULL, state INTEGER NOT NULL,"
    " planned INTEGER NOT NULL, holder INTEGER, PRIMARY KEY (object, at_ms)) WITHOUT ROWID;"
    "CREATE TABLE journal (wall_ms INTEGER NOT NULL, idx INTEGER NOT NULL, line INTEGER NOT NULL,"
    " term INTEGER NOT NULL, severity INTEGER NOT NULL, event TEXT NOT NULL, object TEXT NOT NULL,"
    " text TEXT NOT NULL, PRIMARY KEY (wall_ms, idx, line)) WITHOUT ROWID;"
    "CREATE TABLE minutes (at_s INTEGER NOT NULL, object INTEGER NOT NULL, ok INTEGER NOT NULL,"
    " warning INTEGER NOT NULL, critical INTEGER NOT NULL, unknown INTEGER NOT NULL,"
    " min_ms INTEGER NOT NULL, mean_ms INTEGER NOT NULL, max_ms INTEGER NOT NULL,"
    " PRIMARY KEY (at_s, object)) WITHOUT ROWID;"
    "CREATE TABLE hours (at_s INTEGER NOT NULL, object INTEGER NOT NULL, ok INTEGER NOT NULL,"
    " warning INTEGER NOT NULL, critical INTEGER NOT NULL, unknown INTEGER NOT NULL,"
    " min_ms INTEGER NOT NULL, mean_ms INTEGER NOT NULL, max_ms INTEGER NOT NULL,"
    " PRIMARY KEY (at_s, object)) WITHOUT ROWID;"
    "CREATE TABLE newest (object INTEGER PRIMARY KEY, results BLOB NOT NULL);",
    /* 2 */
    "CREATE INDEX changes_by_time ON changes (at_ms);",
    /* 3 */
    "CREATE INDEX journal_by_index ON journal (idx);",
};
enum { FORMAT = sizeof(formats) / sizeof(formats[0]) };

/* Earlier versions ignore this table, so it needs no format of its own. */
#define SERVICE_KNOWN_TABLE                                                  \
    "CREATE TABLE IF NOT EXISTS service_known (from_ms INTEGER PRIMARY KEY," \
    " until_ms INTEGER NOT NULL);"

static const char *const tables[] = {"objects", "known", "changes", "journal",
                                     "minutes", "hours", "newest"};
enum { TABLES = sizeof(tables) / sizeof(tables[0]) };

/* ---------------------------------------------------------------- SQLite in our words */

/* ---------------------------------------------------------------- opening */

static int set_up(struct archive_file *file, struct errbuf *e)
{
    char sql[256];
    int64_t page_size;
    sqlite3_extended_result_codes(file->db, 1);
    sqlite3_busy_timeout(file->db, BUSY_MS);
    int err = archive_file_number(file, "PRAGMA page_size", 4096, &page_size, e);
    text_format(
        sql, sizeof(sql),
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY;"
        "PRAGMA max_page_count = %lld; PRAGMA journal_size_limit = 67108864;" ARCHIVE_CACHE,
        (long long)(file->limits.size_max / page_size));
    return err != ERR_OK ? err : archive_file_run(file, sql, "open", e);
}

static int migrate(struct archive_file *file, struct errbuf *e)
{
    char sql[4096];
    int64_t format;
    int err = archive_file_number(file, "PRAGMA user_version", 0, &format, e);
    if (err == ERR_OK && format > FORMAT)
        return err_set(e, ERR_UNSUPPORTED,
                       "%s was written by a newer version: use that version, or move the file away "
                       "to start a new one",
                       file->path);
    if (err == ERR_OK && format < 0)
        return err_set(e, ERR_CORRUPT, "open %s: the file is damaged (format %lld)", file->path,
                       (long long)format);
    file->is_new = format == 0;
    for (; err == ERR_OK && format < FORMAT; format++) {
        text_format(sql, sizeof(sql), "BEGIN IMMEDIATE; %s PRAGMA user_version = %d; COMMIT",
                    formats[format], (int)format + 1);
        err = archive_file_run(file, sql, "prepare", e);
        if (err != ERR_OK)
            sqlite3_exec(file->db, "ROLLBACK", NULL, NULL, NULL);
    }
    return err;
}

static int open_it(struct archive_file *file, struct errbuf *e)
{
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    int rc = sqlite3_open_v2(file->path, &file->db, flags, NULL);
    if (file->db == NULL)
        return err_set(e, ERR_NOMEM, "open %s: out of memory", file->path);
    int err = rc == SQLITE_OK ? set_up(file, e) : archive_file_error(file, "open", e);
    if (err == ERR_OK)
        err = migrate(file, e);
    if (err == ERR_OK)
        err = archive_file_run(file, SERVICE_KNOWN_TABLE ARCHIVE_BLOCKS_TABLE, "prepare", e);
    if (err != ERR_OK)
        archive_file_close(file);
    return err;
}

void archive_file_close(struct archive_file *file)
{
    sqlite3_close(file->db);
    file->db = NULL;
}

/* ---------------------------------------------------------------- damage */

static int is_damaged_one(const struct dirent *entry)
{
    size_t size = strlen(entry->d_name);
    return text_starts_with(entry->d_name, DAMAGED) &&
           (size < 4 || strcmp(entry->d_name + size - 4, "-wal") != 0);
}

/* Makes room for one more. This precedes the renaming, because with a wrong clock the name of the
 * newest file does not sort last. */
static void drop_old_damaged(const char *dir)
{
    struct dirent **list;
    char path[PATH_MAX];
    int count = scandir(dir, &list, is_damaged_one, alphasort);
    for (int i = 0; i < count; i++) {
        if (i <= count - DAMAGED_MAX &&
            text_format(path, sizeof(path), "%s/%s", dir, list[i]->d_name))
            unlink(path);
        if (i <= count - DAMAGED_MAX &&
            text_format(path, sizeof(path), "%s/%s-wal", dir, list[i]->d_name))
            unlink(path);
        free(list[i]);
    }
    if (count >= 0)
        free(list);
}

int archive_file_renew(struct archive_file *file, char told[ERR_TEXT_SIZE], struct errbuf *e)
{
    char dir[PATH_MAX], aside[PATH_MAX], from[PATH_MAX], to[PATH_MAX], date[32];
    time_t now = (time_t)(now_wall_ms() / 1000);
    struct tm tm;
    archive_file_close(file);
    text_copy(dir, sizeof(dir), file->path);
    *strrchr(dir, '/') = '\0';
    gmtime_r(&now, &tm);
    strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &tm);
    if (!text_format(aside, sizeof(aside), "%s/" DAMAGED "%s", dir, date) ||
        !text_format(from, sizeof(from), "%s-wal", file->path) ||
        !text_format(to, sizeof(to), "%s-wal", aside))
        return err_set(e, ERR_LIMIT, "'%s' is too long for a path", file->path);
    drop_old_damaged(dir);
    if (rename(file->path, aside) != 0)
        return err_set(e, err_from_errno(errno), "move the damaged %s away: %s", file->path,
                       strerror(errno));
    rename(from, to); /* what SQLite had not brought into the file yet, if there is any */
    text_format(from, sizeof(from), "%s-shm", file->path);
    unlink(from);
    char result[160] = "no new one could be created";
    int err = open_it(file, e);
    if (err == ERR_OK)
        archive_file_salvage(file, aside, result, sizeof(result));
    text_format(told, ERR_TEXT_SIZE, "the file was damaged: %s; the old one is %.700s", result,
                aside);
    return err;
}

int archive_file_open(struct archive_file *file, const char *dir,
                      const struct archive_limits *limits, char told[ERR_TEXT_SIZE],
                      struct errbuf *e)
{
    *file = (struct archive_file){.limits = *limits};
    told[0] = '\0';
    if (!text_format(file->path, sizeof(file->path), "%s/" NAME, dir))
        return err_set(e, ERR_LIMIT, "'%s' is too long for a path", dir);
    int err = open_it(file, e);
    return err == ERR_CORRUPT ? archive_file_renew(file, told, e) : err;
}

int archive_file_check(struct archive_file *file, int step, struct errbuf *e)
{
    char sql[64];
    sqlite3_stmt *statement = NULL;
    if (step >= TABLES)
        return ERR_NOT_FOUND;
    text_format(sql, sizeof(sql), "PRAGMA quick_check('%s')", tables[step]);
    int rc = sqlite3_prepare_v2(file->db, sql, -1, &statement, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(statement);
    const char *said =
        rc == SQLITE_ROW ? (const char *)sqlite3_column_text(statement, 0) : "nothing";
    int err = ERR_OK;
    if (rc != SQLITE_ROW)
        err = archive_file_error(file, "check", e);
    else if (said == NULL || strcmp(said, "ok") != 0)
        err = err_set(e, ERR_CORRUPT, "check %s: the file is damaged (%.200s)", file->path,
                      said == NULL ? "" : said);
    sqlite3_finalize(statement);
    return err;
}

int64_t archive_file_bytes(struct archive_file *file)
{
    struct errbuf e;
    int64_t pages = 0, size = 0;
    archive_file_number(file, "PRAGMA page_count", 0, &pages, &e);
    archive_file_number(file, "PRAGMA page_size", 0, &size, &e);
    return pages * size;
}
