/* gzip by zlib, at its quickest: pages of metrics and states repeat themselves so much that more
 * gains little. */
#include "orchestrator/sys/http/gzip.h"

#include "orchestrator/base/err.h"

#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <zlib.h>

enum {
    WINDOW_BITS = 15,
    GZIP_HEADER = 16,
    MEMORY_LEVEL = 8,
    SIZE_BYTES = 4,     /* at the end: how much it was, the lowest byte first */
    INFLATE_MAX = 1032, /* bytes that one byte can become */
};

int gzip_pack(const void *data, size_t size, struct buf *to)
{
    z_stream stream = {.next_in = (Bytef *)(uintptr_t)data, .avail_in = (uInt)size};
    if (size > UINT_MAX)
        return ERR_LIMIT;
    if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, WINDOW_BITS + GZIP_HEADER, MEMORY_LEVEL,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        return ERR_NOMEM;
    uLong bound = deflateBound(&stream, size);
    char *room = buf_reserve(to, bound);
    int err = room == NULL ? ERR_LIMIT : ERR_OK;
    if (err == ERR_OK) {
        stream.next_out = (Bytef *)room;
        stream.avail_out = (uInt)bound;
        err = deflate(&stream, Z_FINISH) == Z_STREAM_END ? ERR_OK : ERR_LIMIT;
    }
    if (err == ERR_OK)
        buf_commit(to, stream.total_out);
    deflateEnd(&stream);
    return err;
}

bool gzip_unpack_some(const void *data, size_t size, struct buf *to)
{
    enum { STEP_SIZE = 64 << 10 };
    z_stream stream = {.next_in = (Bytef *)(uintptr_t)data, .avail_in = (uInt)size};
    if (size > UINT_MAX || inflateInit2(&stream, WINDOW_BITS + GZIP_HEADER) != Z_OK)
        return false;
    int err = Z_OK;
    while (err == Z_OK && to->size < to->size_max) {
        size_t step = to->size_max - to->size < STEP_SIZE ? to->size_max - to->size : STEP_SIZE;
        char *room = buf_reserve(to, step);
        if (room == NULL)
            break;
        stream.next_out = (Bytef *)room;
        stream.avail_out = (uInt)step;
        err = inflate(&stream, Z_NO_FLUSH);
        buf_commit(to, step - stream.avail_out);
    }
    inflateEnd(&stream);
    return stream.total_out > 0 || err == Z_STREAM_END;
}

void *gzip_unpack(const void *data, size_t size, size_t *unpacked_size)
{
    z_stream stream = {.next_in = (Bytef *)(uintptr_t)data, .avail_in = (uInt)size};
    size_t said = 0;
    if (size < SIZE_BYTES || size > UINT_MAX)
        return NULL;
    for (int i = 0; i < SIZE_BYTES; i++)
        said |= (size_t)((const uint8_t *)data)[size - SIZE_BYTES + (size_t)i] << 8 * i;
    unsigned char *bytes = said / INFLATE_MAX > size ? NULL : malloc(said + 1);
    if (bytes == NULL)
        return NULL;
    int err = inflateInit2(&stream, WINDOW_BITS + GZIP_HEADER);
    if (err == Z_OK) {
        stream.next_out = bytes;
        stream.avail_out = (uInt)said;
        err = inflate(&stream, Z_FINISH);
        inflateEnd(&stream);
    }
    if (err == Z_STREAM_END && stream.total_out == said && stream.avail_in == 0) {
        *unpacked_size = said;
        return bytes;
    }
    free(bytes);
    return NULL;
}
