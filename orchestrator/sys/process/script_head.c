#include "orchestrator/sys/process/script_head.h"

#include "orchestrator/base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum { HEAD_SIZE = 256 /* The kernel reads no more. */ };

enum head { HEAD_UNREADABLE, HEAD_BINARY, HEAD_MARKED, HEAD_PLAIN, HEAD_INTERPRETER };

static enum head read_head(const char *path, char head[HEAD_SIZE])
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return HEAD_UNREADABLE;
    ssize_t size = read(fd, head, HEAD_SIZE - 1);
    close(fd);
    if (size <= 0) /* An empty plugin would always be OK. */
        return HEAD_UNREADABLE;
    head[size] = '\0';
    if (text_starts_with(head, "\xef\xbb\xbf") || text_starts_with(head, "\xff\xfe"))
        return HEAD_MARKED;
    if (text_starts_with(head, "#!"))
        return HEAD_INTERPRETER;
    return strlen(head) < (size_t)size ? HEAD_BINARY : HEAD_PLAIN;
}

bool script_head_is_missing(const char *path)
{
    char head[HEAD_SIZE];
    return read_head(path, head) == HEAD_PLAIN;
}

const char *script_head_explain(const char *path, int errno_value, char text[ERR_TEXT_SIZE])
{
    char head[HEAD_SIZE], interpreter[HEAD_SIZE];
    enum head kind =
        errno_value == ENOENT || errno_value == ENOEXEC ? read_head(path, head) : HEAD_UNREADABLE;
    const char *why = strerror(errno_value);
    if (kind == HEAD_INTERPRETER) {
        const char *name = head + 2 + strspn(head + 2, " \t");
        size_t size = strcspn(name, " \t\r\n");
        text_format(interpreter, sizeof(interpreter), "its interpreter '%.*s' %s", (int)size, name,
                    errno_value == ENOENT ? "is not installed" : "cannot be executed");
        why = name[size] == '\r' ? "it has the line ends of Windows (CRLF); save it with LF"
                                 : interpreter;
    } else if (kind == HEAD_MARKED) {
        why = "it begins with a byte order mark; save it as UTF-8 without one";
    } else if (kind == HEAD_BINARY) {
        why = "it was built for another processor or system, or is no program";
    }
    text_format(text, ERR_TEXT_SIZE, "start '%s': %s", path, why);
    return text;
}
