/* Base64 with padding (RFC 4648, 4). */
#ifndef SYS_BASE64_H
#define SYS_BASE64_H

#include "orchestrator/base/buf.h"

/* Both append to `out`; see out->failed. */
void base64_encode(struct buf *out, const void *bytes, size_t size);
bool base64_decode(struct buf *out, const char *text, size_t size); /* false: it is none */

#endif
