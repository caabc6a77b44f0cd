/* Runs statements on the file of the archive, and describes their errors. */
#include "orchestrator/status/archive/archive_file.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>

int archive_file_error(const struct archive_file *file, const char *doing, struct errbuf *e)
{
    int rc = sqlite3_extended_errcode(file->db);
    int system = sqlite3_system_errno(file->db);
    if ((rc & 0xff) == SQLITE_FULL || system == ENOSPC || system == EDQUOT)
        return err_set(e, ERR_NO_SPACE, "%s %s: no space left; free some space on its file system",
                       doing, file->path);
    if ((rc & 0xff) == SQLITE_CORRUPT || (rc & 0xff) == SQLITE_NOTADB)
        return err_set(e, ERR_CORRUPT, "%s %s: the file is damaged (%s)", doing, file->path,
                       sqlite3_errmsg(file->db));
    return err_set(e, ERR_IO, "%s %s: %s%s%s", doing, file->path, sqlite3_errmsg(file->db),
                   system == 0 ? "" : ", ", system == 0 ? "" : strerror(system));
}

int archive_file_run(struct archive_file *file, const char *sql, const char *doing,
                     struct errbuf *e)
{
    int rc = sqlite3_exec(file->db, sql, NULL, NULL, NULL);
    return rc == SQLITE_OK ? ERR_OK : archive_file_error(file, doing, e);
}

int archive_file_number(struct archive_file *file, const char *sql, int64_t none, int64_t *value,
                        struct errbuf *e)
{
    sqlite3_stmt *statement = NULL;
    int err = ERR_OK;
    *value = none;
    int rc = sqlite3_prepare_v2(file->db, sql, -1, &statement, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(statement);
    if (rc == SQLITE_ROW && sqlite3_column_type(statement, 0) != SQLITE_NULL)
        *value = sqlite3_column_int64(statement, 0);
    else if (rc != SQLITE_ROW && rc != SQLITE_DONE)
        err = archive_file_error(file, "read", e);
    sqlite3_finalize(statement);
    return err;
}
