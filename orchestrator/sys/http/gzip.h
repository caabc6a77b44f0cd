/* Bytes as gzip: pages for HTTP, snapshots. Takes a while for much: on a thread of the loop's pool.
 */
#ifndef SYS_HTTP_GZIP_H
#define SYS_HTTP_GZIP_H

#include "orchestrator/base/buf.h"

#include <stdbool.h>

/* Appends to `to`. 0, ERR_LIMIT or ERR_NOMEM. */
int gzip_pack(const void *data, size_t size, struct buf *to);

/* Appends what the bytes stand for, as much as `to` takes and as is whole. Of anybody: false if
 * they are no gzip. */
bool gzip_unpack_some(const void *data, size_t size, struct buf *to);

/* What one gzip_pack made of up to 4 GiB, on the heap for the caller, and its size. NULL: it is
 * damaged, or out of memory. */
void *gzip_unpack(const void *data, size_t size, size_t *unpacked_size);

#endif
