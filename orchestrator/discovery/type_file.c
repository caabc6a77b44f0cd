/* A file with target groups. It is polled with stat, which unlike inotify also works on network
 * file systems and through symbolic links that are replaced. */
#include "orchestrator/base/file.h"
#include "orchestrator/discovery/types.h"
#include "orchestrator/sys/now.h"

#include <poll.h>
#include <sys/stat.h>
#include <xxhash.h>

enum {
    POLL_MS = 100,
    WRITER_PAUSE_MS = 500, /* A writer that truncates the file in place gets this long to go on. */
};

static uint64_t version_of(const char *path)
{
    struct stat file;
    if (stat(path, &file) != 0)
        return 1;
    const int64_t marks[] = {(int64_t)file.st_ino, file.st_size, file.st_ctim.tv_sec,
                             file.st_ctim.tv_nsec};
    return XXH3_64bits(marks, sizeof(marks)) | 1;
}

static bool wait_for_change(const char *path, uint64_t version, int64_t wait_ms)
{
    for (int64_t end_ms = now_mono_ms() + wait_ms; version_of(path) == version;) {
        if (now_mono_ms() >= end_ms)
            return false;
        poll(NULL, 0, POLL_MS);
    }
    return true;
}

static int read_file(struct reading *reading, const char *path, struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = READING_SIZE_MAX, .flags = FILE_MAY_BE_EMPTY};
    struct buf text;
    reading->version = version_of(path);
    int err = file_read(path, &kind, &text, e);
    if (err == ERR_OK) {
        err = target_groups_parse(&reading->targets, buf_string(&text), text.size, e);
        if (err != ERR_OK)
            err_wrap(e, "%s", path);
    }
    file_close(&text);
    return err;
}

int source_read_file(struct reading *reading, struct errbuf *e)
{
    const char *path = source_param(reading->source, "path", "");
    wait_for_change(path, reading->previous_version, reading->source->interval_ms);
    reading_set_deadline(reading, 0);
    int err = read_file(reading, path, e);
    while (err != ERR_OK && reading_remaining_ms(reading) > WRITER_PAUSE_MS &&
           wait_for_change(path, reading->version, WRITER_PAUSE_MS)) {
        targets_close(&reading->targets);
        targets_init(&reading->targets, reading->source);
        err = read_file(reading, path, e);
    }
    return err;
}
