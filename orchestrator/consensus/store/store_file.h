/* The file under a store: directory, LOCK, creation, opening, and SQLite's errors in our words. */
#ifndef CONSENSUS_STORE_STORE_FILE_H
#define CONSENSUS_STORE_STORE_FILE_H

#include "orchestrator/base/err.h"

#include <limits.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

/* Files are created with format 1, and get a later one when the cluster adopts later decision rules
 * (journal_row.format). A version without these rules then refuses the file before it votes.
 * A copy of an external engine's log has format 2 at least, so that no earlier version runs Raft on
 * it. */
enum { STORE_FORMAT_FIRST = 1, STORE_FORMAT_EXTERNAL = 2, STORE_FORMAT = 5 };

/* What to do about damage; ends every message that names some. */
#define STORE_DAMAGE_ADVICE                                                                       \
    "nothing was changed; keep a copy of the directory, then restore a backup (ephorctl cluster " \
    "restore) or, if other controllers have the log, remove this one there and add it again"

/* dir/name, or ERR_LIMIT if that is too long. */
int store_file_path(char path[PATH_MAX], const char *dir, const char *name, struct errbuf *e);

/* Take dir/LOCK for as long as *fd is open. ERR_AGAIN names the process that has it. */
int store_file_lock(const char *dir, int *fd, struct errbuf *e);

/* When root makes a file in dir: it belongs to whom dir belongs to, as one of the daemon's own
 * would. */
void store_file_give(int fd, const char *dir, const char *path);

/* Open dir/log.db for writing; create it if the directory has none. Checks SQLite's own structure,
 * the format, the schema and the owner; not the content. */
int store_file_open(const char *dir, uint32_t controller, bool joins, sqlite3 **db,
                    struct errbuf *e);

/* Open a log, or a copy of one, for reading, also beside a running controller. Nothing in it is
 * checked. ERR_NOT_FOUND: there is none. */
int store_file_read(const char *path, sqlite3 **db, struct errbuf *e);

/* Does this version know the format? To be asked before anything else is read: a newer version may
 * have changed all but this. */
int store_file_check_format(sqlite3 *db, const char *path, struct errbuf *e);

/* The error for SQLite's code rc as db has just returned it; "write /dir/log.db: reason". */
int store_file_error(sqlite3 *db, int rc, const char *doing, const char *path, struct errbuf *e);

/* Runs a query up to its first row, and returns SQLite's code. The caller finalizes *row. */
int store_file_query(sqlite3 *db, const char *sql, sqlite3_stmt **row);

/* One number; ERR_NOT_FOUND if the statement has no row. */
int store_file_number(sqlite3 *db, const char *sql, int64_t *value, const char *path,
                      struct errbuf *e);

/* Makes a file or a directory durable. */
int store_file_sync(const char *path, struct errbuf *e);

/* ERR_NO_SPACE if the file system of dir is about to be full. */
int store_file_check_room(const char *dir, struct errbuf *e);

#endif
