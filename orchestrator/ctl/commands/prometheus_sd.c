/* "prometheus-sd": what /api/v1/prometheus/sd says, for file_sd. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool write_all(int fd, const struct buf *bytes)
{
    for (size_t at = 0; at < bytes->size;) {
        ssize_t n = write(fd, bytes->data + at, bytes->size - at);
        if (n <= 0)
            return false;
        at += (size_t)n;
    }
    return fsync(fd) == 0 && fchmod(fd, 0644) == 0;
}

int replace_file(const char *path, const struct buf *bytes)
{
    char fresh[4096];
    if (!text_format(fresh, sizeof(fresh), "%s.new", path)) {
        out_error("the name of the file is too long");
        return CTL_USAGE;
    }
    int fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
    bool ok = fd >= 0 && write_all(fd, bytes);
    int error = errno;
    if (fd >= 0)
        close(fd);
    if (ok && rename(fresh, path) == 0)
        return CTL_OK;
    out_error("cannot write %s: %s", path, strerror(ok ? errno : error));
    if (fd >= 0)
        unlink(fresh);
    return CTL_FAILED;
}

int prometheus_sd(const struct ctl *ctl)
{
    char path[128] = "/api/v1/prometheus/sd";
    struct buf bytes;
    int64_t port;
    if (ctl->operand_count == 1) {
        if (!text_parse_int(ctl->operands[0], 1, UINT16_MAX, &port)) {
            out_error("'%s' is no port: it has to be a number from 1 to 65535", ctl->operands[0]);
            return CTL_USAGE;
        }
        text_format(path, sizeof(path), "/api/v1/prometheus/sd?role=service&port=%lld",
                    (long long)port);
    }
    int code = ctl_fetch(ctl, path, &bytes);
    if (code != CTL_OK)
        return code;
    if (ctl->out != NULL)
        code = replace_file(ctl->out, &bytes);
    else
        fwrite(bytes.data, 1, bytes.size, stdout);
    buf_close(&bytes);
    return code;
}
