/* The archive's file, archive.db: an SQLite database that one worker at a time uses. All of this
 * may block. */
#ifndef STATUS_ARCHIVE_FILE_H
#define STATUS_ARCHIVE_FILE_H

#include "orchestrator/base/err.h"
#include "orchestrator/status/archive/archive_batch.h"

#include <limits.h>
#include <sqlite3.h>

/* KiB that stay in memory between two batches. */
#define ARCHIVE_CACHE "PRAGMA cache_size = -512"

/* The times in which the states of services are known: those of both tables, which may overlap. */
#define ARCHIVE_SERVICE_TIMES "(SELECT * FROM known UNION ALL SELECT * FROM service_known)"

struct archive_file {
    sqlite3 *db; /* NULL: closed */
    char path[PATH_MAX];
    struct archive_limits limits;
    bool is_new;     /* made by this opening: it knows nothing of before */
    bool lacks_room; /* the last batch had none */
};

/* Open dir/archive.db, or make it; bring an older one to the format of today. A damaged one is
 * moved aside, and a new one begins; `told` then says so ("" if not). */
int archive_file_open(struct archive_file *file, const char *dir,
                      const struct archive_limits *limits, char told[ERR_TEXT_SIZE],
                      struct errbuf *e);
void archive_file_close(struct archive_file *file);

/* The file is damaged (ERR_CORRUPT): as at archive_file_open. */
int archive_file_renew(struct archive_file *file, char told[ERR_TEXT_SIZE], struct errbuf *e);

/* Copies what can be read of a damaged file into this one, which is new, and describes the result
 * in `text`. */
void archive_file_salvage(struct archive_file *file, const char *damaged, char *text, size_t size);

/* Is the structure of one table sound? step: 0, 1, ... ; ERR_NOT_FOUND: that was the last one. */
int archive_file_check(struct archive_file *file, int step, struct errbuf *e);

/* Write all of a batch, or nothing. */
int archive_file_write(struct archive_file *file, const struct batch *batch, struct errbuf *e);

/* Let go of what is too old, a day of it at most, and of the oldest if the file is about to be
 * full.
 */
int archive_file_trim(struct archive_file *file, int64_t wall_ms, struct errbuf *e);

/* Read back the last month into an empty archive. */
int archive_file_load(struct archive_file *file, struct archive *to, int64_t wall_ms,
                      struct errbuf *e);

/* Answer as JSON. */
int archive_file_ask(struct archive_file *file, const struct archive_ask *ask, struct buf *out,
                     struct errbuf *e);

int64_t archive_file_bytes(struct archive_file *file);

/* For those who read and write it. */
int archive_file_error(const struct archive_file *file, const char *doing, struct errbuf *e);
int archive_file_run(struct archive_file *file, const char *sql, const char *doing,
                     struct errbuf *e);

/* The first number of a statement's first row; `none` if there is none. */
int archive_file_number(struct archive_file *file, const char *sql, int64_t none, int64_t *value,
                        struct errbuf *e);

#endif
