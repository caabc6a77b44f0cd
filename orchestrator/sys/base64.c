#include "orchestrator/sys/base64.h"

#include "orchestrator/base/contract.h"

#include <limits.h>
#include <openssl/evp.h>
#include <string.h>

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

static const char url_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

void base64url_encode(char *text, size_t text_size, const void *bytes, size_t size)
{
    const unsigned char *from = bytes;
    PRE((size * 4 + 2) / 3 < text_size);
    for (size_t bit = 0; bit < size * 8; bit += 6) {
        size_t at = bit / 8;
        unsigned pair = from[at] * 256u + (at + 1 < size ? from[at + 1] : 0u);
        *text++ = url_digits[pair >> (10 - bit % 8) & 63];
    }
    *text = '\0';
}

bool base64url_decode(struct buf *out, const char *text, size_t size)
{
    unsigned bits = 0;
    for (size_t i = 0; i < size; i++) {
        const char *digit = memchr(url_digits, text[i], sizeof(url_digits) - 1);
        if (digit == NULL)
            return false;
        bits = bits << 6 | (unsigned)(digit - url_digits);
        if (i % 4 != 0)
            buf_append(out, &(unsigned char){(unsigned char)(bits >> (6 - i % 4 * 2))}, 1);
    }
    return size % 4 != 1 && !out->failed;
}
