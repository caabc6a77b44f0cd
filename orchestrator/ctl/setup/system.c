#include "orchestrator/ctl/setup/system.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { FILE_SIZE_MAX = 64 << 20 };

const struct file_kind system_bytes = {.size_max = FILE_SIZE_MAX,
                                       .flags = FILE_MAY_BE_EMPTY | FILE_BINARY};
const struct file_kind system_text = {.size_max = FILE_SIZE_MAX, .flags = FILE_MAY_BE_EMPTY};

int system_run(const char *const *argv, enum system_output output)
{
    posix_spawn_file_actions_t actions;
    pid_t pid;
    int status;
    fflush(stdout);
    posix_spawn_file_actions_init(&actions);
    if (output == SYSTEM_QUIET)
        posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    int error =
        posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)(uintptr_t)argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) {
        out_error("cannot run %s: %s%s", argv[0], strerror(error),
                  text_starts_with(argv[0], "ssh") ? "; install openssh-client" : "");
        return -1;
    }
    return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : 128;
}

static int fail(const char *doing, const char *path, struct errbuf *e)
{
    int error = errno;
    return err_set(e, err_from_errno(error), "cannot %s %s: %s%s", doing, path, strerror(error),
                   error == EACCES ? "; run this as root" : "");
}

int system_replace(const char *path, const struct buf *bytes, struct errbuf *e)
{
    char real[PATH_MAX], temporary[PATH_MAX + 8];
    struct stat old;
    if (realpath(path, real) == NULL || stat(real, &old) != 0)
        return fail("find", path, e);
    text_format(temporary, sizeof(temporary), "%s.XXXXXX", real);
    int fd = mkostemp(temporary, O_CLOEXEC);
    bool is_done =
        fd >= 0 && fchown(fd, old.st_uid, old.st_gid) == 0 && fchmod(fd, old.st_mode & 07777) == 0;
    if (is_done) {
        errno = ENOSPC; /* of a short write */
        is_done = write(fd, buf_string(bytes), bytes->size) == (ssize_t)bytes->size &&
                  fsync(fd) == 0 && rename(temporary, real) == 0;
    }
    int err = is_done ? ERR_OK : fail("write", path, e);
    if (fd >= 0)
        close(fd);
    if (fd >= 0 && !is_done)
        unlink(temporary);
    return err;
}

int system_create(const char *path, mode_t mode, const struct buf *bytes, struct errbuf *e)
{
    char dir[PATH_MAX];
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        text_format(dir, sizeof(dir), "%.*s", (int)(slash - path), path);
        if (access(dir, F_OK) != 0 && (mkdir(dir, 0755) != 0 || chmod(dir, 0755) != 0))
            return fail("make", dir, e);
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return fail("write", path, e);
    errno = ENOSPC; /* of a short write */
    bool is_done = write(fd, buf_string(bytes), bytes->size) == (ssize_t)bytes->size &&
                   fchmod(fd, mode) == 0 && fsync(fd) == 0;
    int err = is_done ? ERR_OK : fail("write", path, e);
    close(fd);
    if (!is_done)
        unlink(path);
    return err;
}

const char *system_sibling(char path[PATH_MAX], const char *other, const char *name)
{
    size_t size = strlen(other);
    while (size > 1 && other[size - 1] == '/')
        size--;
    while (size > 0 && other[size - 1] != '/')
        size--;
    text_format(path, PATH_MAX, "%.*s%s", (int)size, other, name);
    return path;
}
