#include "orchestrator/sys/base64.h"

#include <limits.h>
#include <openssl/evp.h>

void base64_encode(struct buf *out, const void *bytes, size_t size)
{
    char *to = size > INT_MAX / 2 ? NULL : buf_reserve(out, (size + 2) / 3 * 4);
    if (to == NULL)
        out->failed = true;
    else
        buf_commit(out, (size_t)EVP_EncodeBlock((unsigned char *)to, bytes, (int)size));
}

bool base64_decode(struct buf *out, const char *text, size_t size)
{
    if (size == 0)
        return true;
    char *to = size % 4 != 0 || size > INT_MAX ? NULL : buf_reserve(out, size / 4 * 3);
    if (to == NULL)
        return false;
    int decoded = EVP_DecodeBlock((unsigned char *)to, (const unsigned char *)text, (int)size);
    if (decoded != (int)(size / 4 * 3))
        return false;
    size_t padding = text[size - 1] != '=' ? 0 : text[size - 2] != '=' ? 1 : 2;
    buf_commit(out, (size_t)decoded - padding);
    return true;
}
