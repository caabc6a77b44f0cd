#include "orchestrator/quorum/pair/dropped_file.h"

#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct paths {
    char valid[PATH_MAX], prepared[PATH_MAX];
};

static void find_paths(const char *state_dir, struct paths *paths)
{
    text_format(paths->valid, PATH_MAX, "%s/dropped", state_dir);
    text_format(paths->prepared, PATH_MAX, "%s/dropped.new", state_dir);
}

static bool sync_directory(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_synced = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0)
        close(fd);
    return is_synced;
}

void dropped_file_name_copy(const char *state_dir, char path[PATH_MAX])
{
    bool fits = text_format(path, PATH_MAX, "%s/log.db.abandoned", state_dir);
    for (unsigned n = 2; fits && access(path, F_OK) == 0; n++)
        fits = text_format(path, PATH_MAX, "%s/log.db.abandoned.%u", state_dir, n);
}

int dropped_file_prepare(const char *state_dir, const Ephor__DroppedHistories *list,
                         struct errbuf *e)
{
    struct paths paths;
    find_paths(state_dir, &paths);
    ProtobufCBinaryData bytes = message_to_bytes(list);
    errno = ENOSPC; /* A short write sets none. */
    int fd = open(paths.prepared, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool is_stored = fd >= 0 && write(fd, bytes.data, bytes.len) == (ssize_t)bytes.len &&
                     fsync(fd) == 0 && sync_directory(state_dir);
    int err =
        is_stored ? ERR_OK : err_set(e, ERR_IO, "write %s: %s", paths.prepared, strerror(errno));
    if (fd >= 0)
        close(fd);
    free(bytes.data);
    return err;
}

int dropped_file_load(const char *state_dir, bool is_log_empty, Ephor__DroppedHistories **list,
                      struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = 1 << 20, .flags = FILE_BINARY | FILE_NO_LINK};
    struct paths paths;
    struct buf bytes;
    *list = NULL;
    find_paths(state_dir, &paths);
    if (!is_log_empty)
        unlink(paths.prepared);
    else if (access(paths.prepared, F_OK) == 0 &&
             (rename(paths.prepared, paths.valid) != 0 || !sync_directory(state_dir)))
        return err_set(e, ERR_IO, "rename %s: %s", paths.prepared, strerror(errno));
    int err = file_read(paths.valid, &kind, &bytes, e);
    if (err == ERR_OK)
        *list = ephor__dropped_histories__unpack(NULL, bytes.size, (const uint8_t *)bytes.data);
    if (err == ERR_OK && *list == NULL)
        err = err_set(e, ERR_CORRUPT,
                      "%s is damaged: back up the data of all services on this machine, then "
                      "delete the file",
                      paths.valid);
    file_close(&bytes);
    return err == ERR_NOT_FOUND ? ERR_OK : err;
}

void dropped_file_remove(const char *state_dir)
{
    struct paths paths;
    find_paths(state_dir, &paths);
    unlink(paths.valid);
}
