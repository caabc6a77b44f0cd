#include "orchestrator/sys/process/own_dir.h"

#include "orchestrator/base/text.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_roots_alone(int dir)
{
    struct stat st;
    return fstat(dir, &st) == 0 && st.st_uid == 0 && (st.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static int open_next(int dir, const char *name, bool is_last, mode_t mode)
{
    /* who is not root can give nothing away */
    int links = geteuid() != 0 || is_roots_alone(dir) ? 0 : O_NOFOLLOW;
    if (is_last && mkdirat(dir, name, mode) != 0 && errno != EEXIST)
        return -1;
    return openat(dir, name, O_DIRECTORY | O_CLOEXEC | links | (is_last ? O_RDONLY : O_PATH));
}

int own_dir_open(const char *path, mode_t mode, struct errbuf *e)
{
    char rest[4096], *save = NULL;
    int dir = open(path[0] == '/' ? "/" : ".", O_PATH | O_DIRECTORY | O_CLOEXEC);
    text_copy(rest, sizeof(rest), path);
    for (char *name = strtok_r(rest, "/", &save), *next; name != NULL && dir >= 0; name = next) {
        next = strtok_r(NULL, "/", &save);
        int inner = open_next(dir, name, next == NULL, mode);
        int errno_value = errno;
        close(dir);
        dir = inner;
        errno = errno_value;
    }
    if (dir >= 0)
        return dir;
    bool is_link = errno == ELOOP || errno == ENOTDIR;
    return err_set(e, err_from_errno(errno), "cannot make %s: %s", path,
                   is_link ? "a part of it is not a directory, or is a link that another user than "
                             "root could have created"
                           : strerror(errno));
}

/* A file with another name elsewhere could be anybody's. */
static void give_file(int dir_fd, const char *name, uid_t from, uid_t uid, gid_t gid)
{
    struct stat st;
    int fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return;
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1 && st.st_uid != uid &&
        (st.st_uid == from || strstr(name, ".db") != NULL))
        (void)!fchown(fd, uid, gid); /* who cannot open it then says so */
    close(fd);
}

int own_dir_give(int dir_fd, uid_t uid, gid_t gid)
{
    struct stat st;
    if (fstat(dir_fd, &st) != 0)
        return err_from_errno(errno);
    int copy = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = copy < 0 ? NULL : fdopendir(copy);
    for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;)
        give_file(dir_fd, entry->d_name, st.st_uid, uid, gid);
    if (dir != NULL)
        closedir(dir);
    if (st.st_uid == uid && st.st_gid == gid)
        return ERR_OK;
    return fchown(dir_fd, uid, gid) == 0 ? ERR_OK : err_from_errno(errno);
}
