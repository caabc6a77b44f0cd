/* Reads a file with a secret into memory, and wipes that memory. */
#include "orchestrator/base/charset.h"
#include "orchestrator/base/log.h"
#include "orchestrator/supervisor/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SECRET_SIZE_MAX = 4 << 20 };

uint8_t *secrets_read_file(const char *path, size_t *size)
{
    struct buf content;
    buf_init(&content, SECRET_SIZE_MAX);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t n = fd < 0 ? -1 : 1;
    while (n > 0) {
        char *room = buf_reserve(&content, 4096);
        n = room == NULL ? -1 : read(fd, room, 4096);
        if (n > 0)
            buf_commit(&content, (size_t)n);
    }
    if (n < 0)
        log_error("secrets", "cannot read %s: %s", path, strerror(errno));
    if (fd >= 0)
        close(fd);
    charset_decode_buf(&content);
    *size = content.size;
    return (uint8_t *)content.data; /* plain malloc memory: the caller frees it */
}

void secrets_wipe(ProtobufCBinaryData *bytes)
{
    if (bytes->data != NULL)
        explicit_bzero(bytes->data, bytes->len);
    free(bytes->data);
}
