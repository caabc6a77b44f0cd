#undef _FORTIFY_SOURCE /* it would define these functions as well */
#include "tests/paxos/faulty_io.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

static struct {
    _Atomic uint64_t device, inode, writes;
    _Atomic int fault;
} files[FAULTY_FILES];

void faulty_io_watch(uint32_t file, const char *path)
{
    struct stat status = {0};
    (void)stat(path, &status);
    files[file].device = status.st_dev;
    files[file].inode = status.st_ino;
    files[file].fault = IO_WORKS;
}

void faulty_io_set(uint32_t file, enum io_fault fault)
{
    files[file].fault = (int)fault;
}

uint64_t faulty_io_writes(uint32_t file)
{
    return files[file].writes;
}

static ssize_t transfer(int fd, struct iovec bytes, off64_t offset, bool is_write)
{
    struct stat status = {0};
    (void)fstat(fd, &status);
    for (uint32_t i = 0; i < FAULTY_FILES; i++) {
        if (files[i].device != status.st_dev || files[i].inode != status.st_ino)
            continue;
        files[i].writes += is_write;
        while (files[i].fault == IO_HANGS)
            (void)poll(NULL, 0, 5);
        if (files[i].fault == IO_FAILS) {
            errno = EIO;
            return -1;
        }
        if (files[i].fault == IO_DROPS_WRITES && is_write)
            return (ssize_t)bytes.iov_len;
    }
    return is_write ? pwritev64(fd, &bytes, 1, offset) : preadv64(fd, &bytes, 1, offset);
}

/* Where off_t has 64 bits by a switch, the headers give these the names pread64 and pwrite64. */
ssize_t pread(int fd, void *bytes, size_t size, off_t offset)
{
    return transfer(fd, (struct iovec){bytes, size}, offset, false);
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset)
{
    return transfer(fd, (struct iovec){(void *)(uintptr_t)bytes, size}, offset, true);
}
