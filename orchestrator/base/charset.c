#include "orchestrator/base/charset.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <stdbool.h>
#include <string.h>

enum { REPLACEMENT = 0xfffd, MARK = 0xfeff };

/* ---------------------------------------------------------------- encodings */

/* The code at text and its length; a length of 0: it is not UTF-8. */
static uint32_t read_code(const char *text, size_t size, size_t *length)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    unsigned char first = (unsigned char)text[0];
    size_t n = first < 0x80 ? 1 : first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    uint32_t code = n == 1 ? first : first & (0x7fU >> n);
    *length = 0;
    if ((first >= 0x80 && first < 0xc2) || first > 0xf4 || n > size)
        return 0;
    for (size_t i = 1; i < n; i++) {
        if (((unsigned char)text[i] & 0xc0) != 0x80)
            return 0;
        code = code << 6 | ((unsigned char)text[i] & 0x3f);
    }
    if (code < least[n] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
        return 0;
    *length = n;
    return code;
}

static size_t write_code(char *to, uint32_t code)
{
    size_t n = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    static const unsigned char first[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = n; i-- > 1; code >>= 6)
        to[i] = (char)(0x80 | (code & 0x3f));
    to[0] = (char)(first[n] | code);
    return n;
}

static bool begins_with(const char *text, size_t size, const char *mark)
{
    return size >= strlen(mark) && memcmp(text, mark, strlen(mark)) == 0;
}

static bool is_utf16(const char *text, size_t size)
{
    return begins_with(text, size, "\xff\xfe") || begins_with(text, size, "\xfe\xff");
}

static uint32_t read_unit(const char *text, bool is_big)
{
    return (uint32_t)(unsigned char)text[is_big] | (uint32_t)(unsigned char)text[!is_big] << 8;
}

size_t charset_room(const char *text, size_t size)
{
    return is_utf16(text, size) ? size + size / 2 : size;
}

size_t charset_decode(char *text, size_t size, size_t room)
{
    if (begins_with(text, size, "\xef\xbb\xbf")) {
        memmove(text, text + 3, size - 3);
        return size - 3;
    }
    if (!is_utf16(text, size))
        return size;
    PRE(room >= charset_room(text, size));
    /* Two bytes become three at most: what is written never reaches what is still to be read. */
    bool is_big = text[0] == '\xfe';
    const char *at = memmove(text + room - size, text, size), *end = at + size;
    char *to = text;
    for (at += 2; end - at >= 2;) {
        uint32_t code = read_unit(at, is_big);
        at += 2;
        uint32_t low = code >= 0xd800 && code < 0xdc00 && end - at >= 2 ? read_unit(at, is_big) : 0;
        if (low >= 0xdc00 && low < 0xe000) {
            code = 0x10000 + ((code - 0xd800) << 10) + low - 0xdc00;
            at += 2;
        } else if (code >= 0xd800 && code < 0xe000) {
            code = REPLACEMENT;
        }
        to += write_code(to, code);
    }
    return (size_t)(to - text);
}

void charset_decode_buf(struct buf *text)
{
    size_t size = text->size, room = charset_room(text->data, size);
    if (size == 0 || buf_reserve(text, room - size + 1) == NULL)
        return;
    size_t decoded = charset_decode(text->data, size, room);
    if (decoded > size)
        buf_commit(text, decoded - size);
    else
        buf_cut(text, decoded);
}

void charset_append_guessed(struct buf *out, const char *bytes, size_t size)
{
    struct buf text;
    buf_init(&text, 2 * size + 16);
    if (size >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0'))
        buf_text(&text, bytes[0] == '\0' ? "\xfe\xff" : "\xff\xfe");
    buf_append(&text, bytes, size);
    charset_decode_buf(&text);
    const char *at = buf_string(&text), *end = at + text.size;
    for (const char *flaw; (flaw = charset_find_flaw(at, (size_t)(end - at))) != NULL;
         at = flaw + 1) {
        char letter[4] = "";
        buf_append(out, at, (size_t)(flaw - at));
        buf_append(out, letter, charset_write_latin(letter, *flaw));
    }
    buf_append(out, at, (size_t)(end - at));
    out->failed = out->failed || text.failed;
    buf_close(&text);
}

void charset_end_lines(char *text)
{
    if (strchr(text, '\n') == NULL)
        for (char *c = text; (c = strchr(c, '\r')) != NULL;)
            *c = '\n';
}

size_t charset_write_latin(char to[4], char letter)
{
    /* From 0x80 on; the others are as in Unicode. 0: there is none. */
    static const uint16_t codes[32] = {
        0x20ac, 0,      0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
        0x2039, 0x0152, 0,      0x017d, 0,      0,      0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
        0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0,      0x017e, 0x0178};
    uint32_t code = (unsigned char)letter;
    if (code >= 0x80 && code < 0xa0)
        code = codes[code - 0x80] != 0 ? codes[code - 0x80] : REPLACEMENT;
    return write_code(to, code);
}

const char *charset_find_flaw(const char *text, size_t size)
{
    size_t length = 1;
    for (const char *at = text; at < text + size; at += length) {
        length = 1;
        if ((unsigned char)*at < 0x80)
            continue;
        read_code(at, (size_t)(text + size - at), &length);
        if (length == 0)
            return at;
    }
    return NULL;
}

/* ---------------------------------------------------------------- characters */

/* Those that word processors, web pages and keyboards put in place of ASCII. */
static const struct {
    uint32_t code;
    bool is_blank;
    const char *name;
} names[] = {
    {0x00a0, true, "a no-break space"},
    {0x00ab, false, "a French quote"},
    {0x00ad, true, "a soft hyphen"},
    {0x00bb, false, "a French quote"},
    {0x2007, true, "a figure space"},
    {0x2009, true, "a thin space"},
    {0x200b, true, "a zero-width space"},
    {0x2013, false, "an en dash"},
    {0x2014, false, "an em dash"},
    {0x2018, false, "a curly quote"},
    {0x2019, false, "a curly quote"},
    {0x201c, false, "a curly quote"},
    {0x201d, false, "a curly quote"},
    {0x201e, false, "a low quote"},
    {0x2026, false, "an ellipsis"},
    {0x2028, true, "a line separator"},
    {0x202f, true, "a narrow no-break space"},
    {0x2060, true, "a word joiner"},
    {0x2212, false, "a minus sign"},
    {0x3000, true, "an ideographic space"},
    {MARK, true, "a byte order mark"},
    {0xff1a, false, "a full-width colon"},
    {0xff1b, false, "a full-width semicolon"},
    {0xff1d, false, "a full-width equals sign"},
};
enum { NAMES = sizeof(names) / sizeof(names[0]) };

static size_t find_name(uint32_t code)
{
    size_t i = 0;
    while (i < NAMES && names[i].code != code)
        i++;
    return i;
}

size_t charset_blank(const char *text, size_t size)
{
    size_t length;
    if (size == 0 || (unsigned char)text[0] < 0x80)
        return 0;
    size_t i = find_name(read_code(text, size, &length));
    return length > 0 && i < NAMES && names[i].is_blank ? length : 0;
}

const char *charset_name(const char *text, size_t size, char name[CHARSET_NAME_SIZE])
{
    size_t length;
    uint32_t code = read_code(text, size, &length);
    size_t i = find_name(code);
    if (length == 0)
        text_format(name, CHARSET_NAME_SIZE, "the byte 0x%02x, which is not UTF-8",
                    (unsigned)(unsigned char)text[0]);
    else if (i < NAMES)
        text_format(name, CHARSET_NAME_SIZE, "%s (U+%04X)", names[i].name, (unsigned)code);
    else
        text_format(name, CHARSET_NAME_SIZE, "'%.*s' (U+%04X)", (int)length, text, (unsigned)code);
    return name;
}

uint32_t charset_column(const char *text, const char *at)
{
    uint32_t column = 1;
    for (; at > text && at[-1] != '\n'; at--)
        column += ((unsigned char)at[-1] & 0xc0) != 0x80;
    return column;
}

void charset_show(char *dst, size_t dst_size, const char *src)
{
    size_t used = 0, left = strlen(src), size, length;
    dst[0] = '\0';
    for (; left > 0; src += size, left -= size) {
        char shown[16];
        size = charset_blank(src, left);
        if (size > 0) {
            text_format(shown, sizeof(shown), "<U+%04X>", (unsigned)read_code(src, left, &length));
        } else {
            read_code(src, left, &length);
            size = length > 0 ? length : 1;
            text_format(shown, sizeof(shown), "%.*s", (int)size, src);
        }
        if (used + strlen(shown) >= dst_size)
            return;
        text_copy(dst + used, dst_size - used, shown);
        used += strlen(shown);
    }
}
