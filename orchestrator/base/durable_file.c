#include "orchestrator/base/durable_file.h"

#include "orchestrator/base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

static int sync_directory(const char *dir)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno;
    int error = fsync(fd) == 0 ? 0 : errno;
    close(fd);
    return error;
}

int durable_file_prepare(const char *dir, const char *name, const void *bytes, size_t size)
{
    char path[PATH_MAX];
    if (!text_format(path, sizeof(path), "%s/%s.new", dir, name))
        return ENAMETOOLONG;
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return errno;
    ssize_t written = write(fd, bytes, size);
    int error = written < 0 || fsync(fd) != 0 ? errno : (size_t)written < size ? ENOSPC : 0;
    close(fd);
    return error != 0 ? error : sync_directory(dir);
}

int durable_file_commit(const char *dir, const char *name)
{
    char from[PATH_MAX], to[PATH_MAX];
    if (!text_format(from, sizeof(from), "%s/%s.new", dir, name))
        return ENAMETOOLONG;
    text_format(to, sizeof(to), "%s/%s", dir, name);
    return rename(from, to) != 0 ? errno : sync_directory(dir);
}

int durable_file_replace(const char *dir, const char *name, const void *bytes, size_t size)
{
    int error = durable_file_prepare(dir, name, bytes, size);
    return error != 0 ? error : durable_file_commit(dir, name);
}

int durable_file_remove(const char *dir, const char *name)
{
    char path[PATH_MAX];
    if (!text_format(path, sizeof(path), "%s/%s", dir, name))
        return ENAMETOOLONG;
    return unlink(path) != 0 && errno != ENOENT ? errno : sync_directory(dir);
}
