#include "orchestrator/consensus/store/stop_snapshot.h"

#include "orchestrator/base/log.h"
#include "orchestrator/consensus/store/store_file.h"
#include "orchestrator/consensus/store/store_verify.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NAME "stop.snapshot"

enum { STATE_SIZE_MAX = 1 << 30 };

struct header { /* The numbers are little-endian, and the state follows. */
    char magic[8];
    uint64_t index, term, entry_checksum, checksum;
};

static struct header make_header(const struct engine_mark *mark, const void *state, size_t size)
{
    const struct store_snapshot summed = {mark->index, mark->term ^ mark->checksum, state, size};
    return (struct header){.magic = "EPHSTP1",
                           .index = htole64(mark->index),
                           .term = htole64(mark->term),
                           .entry_checksum = htole64(mark->checksum),
                           .checksum = htole64(store_checksum_of_snapshot(&summed))};
}

struct engine_mark stop_snapshot_mark(uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    const struct store_entry entry = {index, term, STORE_KIND_DATA, bytes, size};
    return (struct engine_mark){index, term, store_checksum_of_entry(&entry)};
}

bool stop_snapshot_follows(const struct engine_mark *mark, const struct log_entry *entry)
{
    return entry != NULL && entry->kind == RAFT_ENTRY_DATA && entry->term == mark->term &&
           stop_snapshot_mark(mark->index, entry->term, entry->bytes, entry->size).checksum ==
               mark->checksum;
}

/* ---------------------------------------------------------------- writing */

static bool write_all(int fd, const void *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = write(fd, (const char *)bytes + done, size - done);
        if (n < 0 && errno != EINTR)
            return false;
        done += n < 0 ? 0 : (size_t)n;
    }
    return true;
}

static int write_file(const char *path, const struct header *header, const void *state, size_t size,
                      struct errbuf *e)
{
    int err = ERR_OK;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 || !write_all(fd, header, sizeof(*header)) || !write_all(fd, state, size))
        err = err_set(e, err_from_errno(errno), "write %s: %s", path, strerror(errno));
    if (fd >= 0)
        close(fd);
    return err;
}

int stop_snapshot_write(const char *dir, const struct engine_mark *mark, const void *state,
                        size_t size, struct errbuf *e)
{
    char path[PATH_MAX];
    int err = store_file_path(path, dir, FILE_NAME, e);
    if (err != ERR_OK)
        return err;
    if (size > STATE_SIZE_MAX)
        return err_set(e, ERR_LIMIT, "a state of %zu bytes is too large for %s", size, path);
    const struct header header = make_header(mark, state, size);
    unlink(path);
    err = write_file(path, &header, state, size, e);
    if (err == ERR_OK)
        err = store_file_check_room(dir, e);
    if (err != ERR_OK)
        unlink(path);
    return err;
}

/* ---------------------------------------------------------------- reading */

static struct kept_snapshot *read_file(int fd, struct engine_mark *mark)
{
    struct header header;
    struct stat st;
    if (fstat(fd, &st) != 0 || st.st_size < (off_t)sizeof(header) ||
        st.st_size - (off_t)sizeof(header) > STATE_SIZE_MAX ||
        read(fd, &header, sizeof(header)) != (ssize_t)sizeof(header))
        return NULL;
    size_t size = (size_t)st.st_size - sizeof(header);
    struct kept_snapshot *kept = malloc(sizeof(*kept) + size);
    if (kept == NULL)
        return NULL;
    *mark = (struct engine_mark){le64toh(header.index), le64toh(header.term),
                                 le64toh(header.entry_checksum)};
    *kept = (struct kept_snapshot){.index = mark->index, .term = mark->term, .size = size};
    if (read(fd, kept->bytes, size) == (ssize_t)size) {
        const struct header expected = make_header(mark, kept->bytes, size);
        if (memcmp(&header, &expected, sizeof(header)) == 0)
            return kept;
    }
    free(kept);
    return NULL;
}

struct kept_snapshot *stop_snapshot_take(const char *dir, struct engine_mark *mark)
{
    char path[PATH_MAX];
    struct errbuf e;
    if (store_file_path(path, dir, FILE_NAME, &e) != ERR_OK)
        return NULL;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0)
        return NULL;
    struct kept_snapshot *kept = unlink(path) == 0 ? read_file(fd, mark) : NULL;
    close(fd);
    if (kept == NULL)
        log_info("snapshot", "%s cannot be used; the log is applied instead", path);
    return kept;
}
