#include "orchestrator/ctl/cluster/backup_files.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/store/store_file.h"
#include "orchestrator/consensus/store/store_tools.h"
#include "orchestrator/sys/process/own_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

enum { PART_SIZE = 1 << 20, BUSY_MS = 10000 };
enum area { AREA_CONFIG, AREA_HISTORY };

/* A directory has one empty part, and a link one with its target. Parents come first. */
#define SCHEMA                                                                                   \
    "CREATE TABLE " STORE_BACKUP_TABLE " (area INTEGER, name TEXT, part INTEGER, mode INTEGER, " \
    "owner TEXT, grp TEXT, checksum INTEGER, bytes BLOB)"
enum column { NAME, PART, MODE, OWNER, GROUP, CHECKSUM, BYTES, AREA };
#define COLUMNS "name, part, mode, owner, grp, checksum, bytes, area"

static const char *const databases[] = {"archive.db", "series.db"};

static int fail(const char *doing, const char *path, struct errbuf *e)
{
    return err_set(e, err_from_errno(errno), "cannot %s %s: %s", doing, path, strerror(errno));
}

static int64_t checksum_of(const char *name, const void *bytes, size_t size)
{
    return (int64_t)(XXH3_64bits_withSeed(bytes, size, XXH3_64bits(name, strlen(name))) >> 1);
}

/* ---------------------------------------------------------------- saving */

struct saving {
    const char *path;
    sqlite3 *db;
    sqlite3_stmt *insert;
    char *buffer;
    struct errbuf *e;
};

static int add_part(struct saving *s, const char *name, int64_t part, size_t size)
{
    sqlite3_bind_text(s->insert, NAME + 1, name, -1, SQLITE_TRANSIENT);
    sqlite3_bind_int64(s->insert, PART + 1, part);
    sqlite3_bind_int64(s->insert, CHECKSUM + 1, checksum_of(name, s->buffer, size));
    sqlite3_bind_blob(s->insert, BYTES + 1, s->buffer, (int)size, SQLITE_STATIC);
    int rc = sqlite3_step(s->insert);
    int err = rc == SQLITE_DONE ? ERR_OK : store_file_error(s->db, rc, "write", s->path, s->e);
    sqlite3_reset(s->insert);
    return err;
}

/* Another machine may have other numbers for the same users. */
static void describe(struct saving *s, enum area area, const struct stat *status)
{
    const struct passwd *user = getpwuid(status->st_uid);
    const struct group *group = getgrgid(status->st_gid);
    sqlite3_bind_int(s->insert, AREA + 1, (int)area);
    sqlite3_bind_int(s->insert, MODE + 1, (int)status->st_mode);
    sqlite3_bind_text(s->insert, OWNER + 1, user == NULL ? "" : user->pw_name, -1,
                      SQLITE_TRANSIENT);
    sqlite3_bind_text(s->insert, GROUP + 1, group == NULL ? "" : group->gr_name, -1,
                      SQLITE_TRANSIENT);
}

/* This closes the descriptor. */
static int add_content(struct saving *s, int fd, const char *path, const char *name)
{
    int err = ERR_OK;
    for (int64_t part = 0; err == ERR_OK; part++) {
        ssize_t size = read(fd, s->buffer, PART_SIZE);
        if (size == 0 && part > 0)
            break;
        err = size < 0 ? fail("read", path, s->e) : add_part(s, name, part, (size_t)size);
    }
    close(fd);
    return err;
}

static void leave_out(const char *path, const char *why)
{
    fprintf(stderr, "warning: the backup lacks %s: %s\n", path, why);
}

static int add_entry(struct saving *s, const FTSENT *entry, const char *name, size_t *count)
{
    describe(s, AREA_CONFIG, entry->fts_statp);
    if (entry->fts_info == FTS_D)
        return add_part(s, name, 0, 0);
    if (entry->fts_info == FTS_SL) {
        ssize_t size = readlink(entry->fts_path, s->buffer, PATH_MAX);
        return size < 0 ? fail("read", entry->fts_path, s->e) : add_part(s, name, 0, (size_t)size);
    }
    int fd = open(entry->fts_path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        leave_out(entry->fts_path, strerror(errno));
        return ERR_OK;
    }
    ++*count;
    return add_content(s, fd, entry->fts_path, name);
}

static bool is_file(const struct stat *status, const char *path)
{
    struct stat other;
    return stat(path, &other) == 0 && other.st_dev == status->st_dev &&
           other.st_ino == status->st_ino;
}

/* Backups that are kept in this directory would double its size each time. */
static bool is_database(const char *path)
{
    static const char magic[] = "SQLite format 3";
    char head[sizeof(magic)];
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    bool is_one = fd >= 0 && read(fd, head, sizeof(head)) == (ssize_t)sizeof(head) &&
                  memcmp(head, magic, sizeof(magic)) == 0;
    if (fd >= 0)
        close(fd);
    return is_one;
}

static int add_config(struct saving *s, const struct backup_places *places, size_t *count)
{
    char *roots[] = {(char *)(uintptr_t)places->config_dir, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    int err = walk == NULL ? fail("read", places->config_dir, s->e) : ERR_OK;
    for (FTSENT *entry; err == ERR_OK && (entry = fts_read(walk)) != NULL;) {
        int kind = entry->fts_info;
        if (kind == FTS_DNR || kind == FTS_ERR || kind == FTS_NS)
            leave_out(entry->fts_path, strerror(entry->fts_errno));
        else if (kind == FTS_D && is_file(entry->fts_statp, places->state_dir))
            fts_set(walk, entry, FTS_SKIP);
        else if (entry->fts_level > 0 && (kind == FTS_D || kind == FTS_SL ||
                                          (kind == FTS_F && !is_file(entry->fts_statp, s->path) &&
                                           !is_database(entry->fts_path))))
            err = add_entry(s, entry, entry->fts_path + strlen(places->config_dir) + 1, count);
    }
    if (walk != NULL)
        fts_close(walk);
    return err;
}

/* The status process writes all the time, so the file is read through SQLite. */
static int copy_database(const char *from, const char *to, struct errbuf *e)
{
    sqlite3 *db = NULL;
    char *sql = sqlite3_mprintf("VACUUM INTO %Q", to);
    int rc = sqlite3_open_v2(from, &db, SQLITE_OPEN_READONLY, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_busy_timeout(db, BUSY_MS);
    if (rc == SQLITE_OK)
        rc = sql == NULL ? SQLITE_NOMEM : sqlite3_exec(db, sql, NULL, NULL, NULL);
    int err = rc == SQLITE_OK ? ERR_OK : store_file_error(db, rc, "copy", from, e);
    sqlite3_free(sql);
    sqlite3_close(db);
    return err;
}

/* The log is what brings a cluster back, so a history that cannot be read does not stop this. */
static int add_database(struct saving *s, const char *state_dir, const char *name, size_t *count)
{
    char path[PATH_MAX], copy[PATH_MAX];
    struct stat status;
    struct errbuf e;
    text_format(path, sizeof(path), "%s/history/%s", state_dir, name);
    if (stat(path, &status) != 0) {
        if (errno != ENOENT)
            leave_out(path, strerror(errno));
        return ERR_OK;
    }
    text_format(copy, sizeof(copy), "%s.XXXXXX", s->path);
    int fd = mkostemp(copy, O_CLOEXEC);
    if (fd < 0)
        return fail("write", copy, s->e);
    int err = copy_database(path, copy, &e);
    unlink(copy);
    if (err != ERR_OK) {
        leave_out(path, e.text);
        close(fd);
        return ERR_OK;
    }
    describe(s, AREA_HISTORY, &status);
    ++*count;
    return add_content(s, fd, path, name);
}

int backup_files_add(const char *backup, const struct backup_places *places,
                     struct backup_counts *counts, struct errbuf *e)
{
    struct saving s = {.path = backup, .buffer = malloc(PART_SIZE), .e = e};
    int rc = s.buffer == NULL ? SQLITE_NOMEM
                              : sqlite3_open_v2(backup, &s.db, SQLITE_OPEN_READWRITE, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_exec(s.db, "PRAGMA journal_mode = MEMORY; BEGIN; " SCHEMA, NULL, NULL, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_prepare_v2(s.db,
                                "INSERT INTO " STORE_BACKUP_TABLE " (" COLUMNS
                                ") VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
                                -1, &s.insert, NULL);
    int err = rc == SQLITE_OK ? ERR_OK : store_file_error(s.db, rc, "write", backup, e);
    if (err == ERR_OK && places->config_dir != NULL)
        err = add_config(&s, places, &counts->config);
    for (size_t i = 0; err == ERR_OK && i < sizeof(databases) / sizeof(databases[0]); i++)
        err = add_database(&s, places->state_dir, databases[i], &counts->history);
    sqlite3_finalize(s.insert);
    if (err == ERR_OK && (rc = sqlite3_exec(s.db, "COMMIT", NULL, NULL, NULL)) != SQLITE_OK)
        err = store_file_error(s.db, rc, "write", backup, e);
    sqlite3_close(s.db);
    free(s.buffer);
    return err;
}

/* ---------------------------------------------------------------- restoring */

struct restoring {
    const char *dir; /* NULL: The rows are only verified. */
    int dir_fd, fd;  /* The second is that of the file that is being written, or -1. */
    char name[PATH_MAX];
    size_t *count;
    struct errbuf *e;
};

static const char *text_at(sqlite3_stmt *row, enum column column)
{
    const char *text = (const char *)sqlite3_column_text(row, (int)column);
    return text == NULL ? "" : text;
}

/* Returns the directory that has the last part of the name, without following any link. */
static int open_parent(int dir_fd, const char *name)
{
    int fd = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (const char *slash; fd >= 0 && (slash = strchr(name, '/')) != NULL; name = slash + 1) {
        char part[NAME_MAX + 1];
        text_format(part, sizeof(part), "%.*s", (int)(slash - name), name);
        int next = strcmp(part, "..") == 0
                       ? -1
                       : openat(fd, part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        close(fd);
        fd = next;
    }
    return fd;
}

static int fail_at(struct restoring *r)
{
    return err_set(r->e, err_from_errno(errno), "cannot write %s/%s: %s", r->dir, r->name,
                   strerror(errno));
}

/* Returns a descriptor of the new file or directory. It is -1 for a link and after an error. */
static int create(int parent, const char *base, sqlite3_stmt *row)
{
    mode_t mode = (mode_t)sqlite3_column_int(row, MODE);
    int fd = -1;
    errno = 0;
    if (S_ISLNK(mode))
        (void)!symlinkat(text_at(row, BYTES), parent, base); /* The caller reads errno. */
    else if (!S_ISDIR(mode))
        fd = openat(parent, base, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    else if (mkdirat(parent, base, 0700) == 0)
        fd = openat(parent, base, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return -1;
    const struct passwd *user = getpwnam(text_at(row, OWNER));
    const struct group *group = getgrnam(text_at(row, GROUP));
    /* Who is not root keeps the files, and an unknown group gets no rights. */
    (void)!fchown(fd, user == NULL ? (uid_t)-1 : user->pw_uid,
                  group == NULL ? (gid_t)-1 : group->gr_gid);
    fchmod(fd, mode & (group == NULL ? 0707 : 0777));
    return fd;
}

static int end_file(struct restoring *r)
{
    int err = r->fd >= 0 && fsync(r->fd) != 0 ? fail_at(r) : ERR_OK;
    if (r->fd >= 0)
        close(r->fd);
    r->fd = -1;
    return err;
}

static int begin_file(struct restoring *r, sqlite3_stmt *row)
{
    bool is_dir = S_ISDIR(sqlite3_column_int(row, MODE));
    text_copy(r->name, sizeof(r->name), text_at(row, NAME));
    int parent = open_parent(r->dir_fd, r->name);
    r->fd = parent < 0 ? -1 : create(parent, basename(r->name), row);
    /* A link in the place of a directory is the operator's, and nothing is written through it. */
    bool is_there = r->fd < 0 && (errno == EEXIST || (parent < 0 && errno == ENOTDIR));
    int err = r->fd >= 0 || is_there || errno == 0 ? ERR_OK : fail_at(r);
    *r->count += !is_dir && !is_there;
    if (!is_dir && is_there)
        printf("%s/%s exists and stays as it is\n", r->dir, r->name);
    if (parent >= 0)
        close(parent);
    return err;
}

static int restore_row(struct restoring *r, sqlite3_stmt *row)
{
    int err = ERR_OK;
    if (sqlite3_column_int64(row, PART) == 0 && (err = end_file(r)) == ERR_OK)
        err = begin_file(r, row);
    const void *bytes = sqlite3_column_blob(row, BYTES);
    size_t size = (size_t)sqlite3_column_bytes(row, BYTES);
    errno = ENOSPC; /* of a short write */
    if (err == ERR_OK && r->fd >= 0 && size > 0 && write(r->fd, bytes, size) != (ssize_t)size) {
        err = fail_at(r);
        unlinkat(r->dir_fd, r->name, 0);
    }
    return err;
}

static int verify_row(const char *backup, sqlite3_stmt *row, struct errbuf *e)
{
    const void *bytes = sqlite3_column_blob(row, BYTES);
    size_t size = (size_t)sqlite3_column_bytes(row, BYTES);
    if (checksum_of(text_at(row, NAME), bytes, size) == sqlite3_column_int64(row, CHECKSUM))
        return ERR_OK;
    return err_set(e, ERR_CORRUPT, "%s is damaged: use another backup", backup);
}

/* Backups of earlier versions have no table of files. */
static int read_rows(const char *backup, enum area area, struct restoring *r)
{
    sqlite3 *db = NULL;
    sqlite3_stmt *row = NULL;
    int err = store_file_read(backup, &db, r->e), rc = SQLITE_DONE;
    int found = err != ERR_OK ? SQLITE_ERROR
                              : sqlite3_table_column_metadata(db, NULL, STORE_BACKUP_TABLE, NULL,
                                                              NULL, NULL, NULL, NULL, NULL);
    if (found == SQLITE_CORRUPT)
        rc = found;
    else if (found == SQLITE_OK) /* Earlier backups lack the table. */
        rc = sqlite3_prepare_v2(db, "SELECT " COLUMNS " FROM " STORE_BACKUP_TABLE " ORDER BY rowid",
                                -1, &row, NULL);
    while (err == ERR_OK && row != NULL && (rc = sqlite3_step(row)) == SQLITE_ROW) {
        if (r->dir == NULL)
            err = verify_row(backup, row, r->e);
        else if (sqlite3_column_int(row, AREA) != (int)area)
            continue;
        else if (r->dir_fd < 0 &&
                 (r->dir_fd = own_dir_open(r->dir, area == AREA_CONFIG ? 0755 : 0750, r->e)) < 0)
            err = r->dir_fd;
        else
            err = restore_row(r, row);
    }
    if (err == ERR_OK && rc != SQLITE_DONE)
        err = store_file_error(db, rc, "read", backup, r->e);
    sqlite3_finalize(row);
    sqlite3_close(db);
    return err;
}

static int restore(const char *backup, enum area area, struct restoring r)
{
    r.dir_fd = r.fd = -1;
    int err = read_rows(backup, area, &r);
    int last = end_file(&r);
    if (r.dir_fd >= 0)
        close(r.dir_fd);
    return err != ERR_OK ? err : last;
}

int backup_files_verify(const char *backup, struct errbuf *e)
{
    return restore(backup, AREA_CONFIG, (struct restoring){.e = e});
}

int backup_files_restore_config(const char *backup, const char *config_dir,
                                struct backup_counts *counts, struct errbuf *e)
{
    return restore(backup, AREA_CONFIG,
                   (struct restoring){.dir = config_dir, .count = &counts->config, .e = e});
}

/* SQLite would replay a write-ahead log that is left of another database into the restored one. */
int backup_files_restore_history(const char *backup, const char *state_dir,
                                 struct backup_counts *counts, struct errbuf *e)
{
    char dir[PATH_MAX], path[PATH_MAX];
    text_format(dir, sizeof(dir), "%s/history", state_dir);
    for (size_t i = 0; i < sizeof(databases) / sizeof(databases[0]); i++) {
        text_format(path, sizeof(path), "%s/%s-wal", dir, databases[i]);
        if (access(path, F_OK) == 0) {
            printf("%s has a history, which stays as it is\n", dir);
            return ERR_OK;
        }
    }
    return restore(backup, AREA_HISTORY,
                   (struct restoring){.dir = dir, .count = &counts->history, .e = e});
}
