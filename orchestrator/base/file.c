#include "orchestrator/base/file.h"

#include "orchestrator/base/charset.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { GROWTH_MIN = 2048 };

const struct file_kind file_of_system = {.size_max = 1 << 20, .flags = FILE_MAY_BE_EMPTY};

static bool has(const struct file_kind *kind, enum file_flag flag)
{
    return (kind->flags & flag) != 0;
}

/* ---------------------------------------------------------------- type, mode and size */

static int fail_system(const char *path, const struct file_kind *kind, int error, struct errbuf *e)
{
    const char *remedy = "check the path";
    if (error == EACCES)
        remedy = "change its owner, or run this as a user who may read it";
    else if (error == ENOENT && kind->how_to_make != NULL)
        remedy = kind->how_to_make;
    int err = error == EACCES ? ERR_DENIED : error == ENOENT ? ERR_NOT_FOUND : ERR_IO;
    return err_set(e, err, "%.400s: %s; %s", path, strerror(error), remedy);
}

static int fail_size(const char *path, const struct file_kind *kind, struct errbuf *e)
{
    bool is_mib = kind->size_max >= 1 << 20;
    return err_set(e, ERR_LIMIT, "%.400s: is larger than %zu %s; check the path, or shorten it",
                   path, kind->size_max >> (is_mib ? 20 : 10), is_mib ? "MiB" : "KiB");
}

int file_judge(const char *path, const struct file_kind *kind, mode_t mode, uint64_t size,
               struct errbuf *e)
{
    if (S_ISDIR(mode) || (!S_ISREG(mode) && !has(kind, FILE_MAY_BE_PIPE)))
        return err_set(e, ERR_UNSUPPORTED, "%.400s: is not a file but a %s; name a regular file",
                       path, S_ISDIR(mode) ? "directory" : "pipe or device");
    if (!S_ISREG(mode))
        return ERR_OK;
    if ((has(kind, FILE_PRIVATE) && (mode & (S_IRWXG | S_IRWXO)) != 0) ||
        (has(kind, FILE_NOT_PUBLIC) && (mode & S_IROTH) != 0))
        return err_set(e, ERR_REFUSED,
                       "%.400s: other users can read it (mode %04o); run: chmod 600 %.400s", path,
                       mode & ALLPERMS, path);
    return size > kind->size_max ? fail_size(path, kind, e) : ERR_OK;
}

static bool is_omitted(const char *path, const struct file_kind *kind)
{
    return has(kind, FILE_OPTIONAL) &&
           (strcmp(path, "/dev/null") == 0 || (access(path, F_OK) != 0 && errno == ENOENT));
}

int file_check(const char *path, const struct file_kind *kind, struct errbuf *e)
{
    struct stat status;
    if (is_omitted(path, kind))
        return ERR_OK;
    if (stat(path, &status) != 0)
        return fail_system(path, kind, errno, e);
    return file_judge(path, kind, status.st_mode, (uint64_t)status.st_size, e);
}

const char *file_path_for_library(const char *path)
{
    struct stat status;
    bool may_block =
        stat(path, &status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode);
    return may_block ? "/dev/null" : path;
}

/* ---------------------------------------------------------------- bytes */

void file_close(struct buf *content)
{
    if (content->data != NULL)
        explicit_bzero(content->data, content->capacity);
    buf_close(content);
}

/* Makes room for `size` bytes and a NUL. realloc() would free the old bytes without wiping them. */
static bool make_room(struct buf *content, size_t size)
{
    if (size < content->capacity)
        return true;
    struct buf larger = {.data = calloc(1, size + 1), .capacity = size + 1, .size_max = size};
    if (larger.data == NULL)
        return false;
    buf_append(&larger, content->data, content->size);
    file_close(content);
    *content = larger;
    return true;
}

static void set_size(struct buf *content, size_t size)
{
    explicit_bzero(content->data + size, content->capacity - size);
    content->size = size;
}

/* The expected size is only a guess: files grow, and pipes and the files of /proc have none. */
static int read_bytes(int fd, const char *path, const struct file_kind *kind, size_t expected,
                      struct buf *content, struct errbuf *e)
{
    for (size_t room = expected + 1; content->size <= kind->size_max;) {
        if (content->size == room || room == 1)
            room = 2 * room + GROWTH_MIN;
        if (!make_room(content, room))
            return fail_system(path, kind, ENOMEM, e);
        ssize_t size = read(fd, content->data + content->size, room - content->size);
        if (size == 0)
            return ERR_OK;
        if (size > 0)
            buf_commit(content, (size_t)size);
        else if (errno != EINTR)
            return fail_system(path, kind, errno, e);
    }
    return fail_size(path, kind, e);
}

static int read_path(const char *path, const struct file_kind *kind, struct buf *content,
                     struct errbuf *e)
{
    if (has(kind, FILE_MAY_BE_PIPE) && strcmp(path, "-") == 0)
        return read_bytes(STDIN_FILENO, path, kind, 0, content, e);
    int fd =
        open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | (has(kind, FILE_NO_LINK) ? O_NOFOLLOW : 0) |
                       (has(kind, FILE_MAY_BE_PIPE) ? 0 : O_NONBLOCK));
    if (fd < 0)
        return fail_system(path, kind, errno, e);
    struct stat status = {0};
    int err = fstat(fd, &status) != 0
                  ? fail_system(path, kind, errno, e)
                  : file_judge(path, kind, status.st_mode, (uint64_t)status.st_size, e);
    if (err == ERR_OK)
        err = read_bytes(fd, path, kind, (size_t)status.st_size, content, e);
    close(fd);
    return err;
}

/* ---------------------------------------------------------------- text */

static bool decode(struct buf *content)
{
    size_t room = charset_room(content->data, content->size);
    if (!make_room(content, room))
        return false;
    set_size(content, charset_decode(content->data, content->size, room));
    return true;
}

static bool is_blank(const struct buf *content)
{
    return strspn(buf_string(content), " \t\r\n") == content->size;
}

static void keep_first_line(const struct file_kind *kind, struct buf *content)
{
    const char *text = buf_string(content);
    size_t size = strcspn(text, "\r\n");
    while (has(kind, FILE_TRIMMED) && size > 0 && (unsigned char)text[size - 1] <= ' ')
        size--;
    set_size(content, size);
}

static int finish_text(const char *path, const struct file_kind *kind, struct buf *content,
                       struct errbuf *e)
{
    bool has_nul = strlen(buf_string(content)) < content->size, is_empty = is_blank(content);
    if (has(kind, FILE_FIRST_LINE))
        keep_first_line(kind, content);
    if (content->size > 0 && content->size < kind->line_min)
        return err_set(e, ERR_LIMIT, "%.400s: line 1 has %zu characters, and needs at least %zu",
                       path, content->size, kind->line_min);
    if (kind->line_max > 0 && content->size > kind->line_max)
        return err_set(e, ERR_LIMIT, "%.400s: line 1 has %zu characters; shorten it to %zu", path,
                       content->size, kind->line_max);
    if (has_nul && has(kind, FILE_PLAIN))
        return err_set(e, ERR_INVALID, "%.400s: a NUL byte ends its text early; save it as UTF-8",
                       path);
    if (has(kind, FILE_PLAIN) && strchr(content->data, '\n') == NULL &&
        strcspn(content->data, "\r") + 1 < content->size)
        return err_set(e, ERR_INVALID, "%.400s: its lines end with CR alone; save it with LF",
                       path);
    if (has(kind, FILE_MAY_BE_EMPTY) || !is_blank(content))
        return ERR_OK;
    if (!is_empty)
        return err_set(e, ERR_INVALID, "%.400s: line 1 is empty; move the secret there", path);
    return err_set(e, ERR_INVALID, "%.400s: is empty; %s", path,
                   kind->how_to_make != NULL ? kind->how_to_make : "check the path, or restore it");
}

int file_read(const char *path, const struct file_kind *kind, struct buf *content, struct errbuf *e)
{
    buf_init(content, 0);
    if (is_omitted(path, kind))
        return ERR_OK;
    int err = read_path(path, kind, content, e);
    if (err == ERR_OK && !has(kind, FILE_BINARY) && !decode(content))
        err = fail_system(path, kind, ENOMEM, e);
    if (err == ERR_OK)
        err = finish_text(path, kind, content, e);
    if (err != ERR_OK && err != ERR_INVALID)
        file_close(content);
    return err;
}

char *file_read_string(const char *path, const struct file_kind *kind, struct errbuf *e)
{
    struct buf content;
    char *text = NULL;
    if (file_read(path, kind, &content, e) == ERR_OK) {
        text = strdup(buf_string(&content));
        if (text == NULL)
            fail_system(path, kind, ENOMEM, e);
    }
    file_close(&content);
    return text;
}
