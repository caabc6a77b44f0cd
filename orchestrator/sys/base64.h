/* Base64 with padding (RFC 4648, 4). */
#ifndef SYS_BASE64_H
#define SYS_BASE64_H

#include "orchestrator/base/buf.h"

/* Both append to `out`; see out->failed. */
void base64_encode(struct buf *out, const void *bytes, size_t size);
bool base64_decode(struct buf *out, const char *text, size_t size); /* false: it is none */

/* The alphabet for URLs, without padding (RFC 4648, 5). The text must have enough room. */
void base64url_encode(char *text, size_t text_size, const void *bytes, size_t size);
bool base64url_decode(struct buf *out, const char *text, size_t size);

#endif
