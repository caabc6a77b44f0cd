#include "orchestrator/quorum/pair/dropped_file.h"

#include "orchestrator/base/durable_file.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"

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
    int error = durable_file_prepare(state_dir, "dropped", bytes.data, bytes.len);
    free(bytes.data);
    return error == 0 ? ERR_OK
                      : err_set(e, ERR_IO, "write %s: %s", paths.prepared, strerror(error));
}

int dropped_file_load(const char *state_dir, bool is_log_empty, Ephor__DroppedHistories **list,
                      struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = 32 << 20,
                                          .flags = FILE_BINARY | FILE_NO_LINK};
    struct paths paths;
    struct buf bytes;
    *list = NULL;
    find_paths(state_dir, &paths);
    int error = 0;
    if (!is_log_empty)
        unlink(paths.prepared);
    else if (access(paths.prepared, F_OK) == 0)
        error = durable_file_commit(state_dir, "dropped");
    if (error != 0)
        return err_set(e, ERR_IO, "rename %s: %s", paths.prepared, strerror(error));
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
