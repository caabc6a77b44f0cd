#include "orchestrator/base/escapes.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>

enum { CODE_MAX = 0x10ffff, HIGH_SURROGATE = 0xd800, LOW_SURROGATE = 0xdc00 };

struct escape {
    size_t size; /* in the text; 0: there is no escape */
    uint32_t code;
    bool is_byte; /* otherwise the code is that of a Unicode character */
};

static bool begins_with(const char *text, size_t size, const char *prefix)
{
    return size >= strlen(prefix) && memcmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns the number of digits that were read. */
static size_t read_number(const char *text, size_t size, uint32_t base, uint32_t *number)
{
    size_t count = 0;
    for (*number = 0; count < size && *number <= CODE_MAX; count++) {
        int c = tolower((unsigned char)text[count]);
        if (base == 16 ? !isxdigit(c) : !isdigit(c))
            break;
        *number = *number * base + (uint32_t)(isdigit(c) ? c - '0' : c - 'a' + 10);
    }
    return count;
}

/* A prefix and a fixed number of hexadecimal digits. */
static struct escape read_hex(const char *text, size_t size, const char *prefix, size_t digits)
{
    struct escape e = {.is_byte = digits == 2};
    size_t head = strlen(prefix);
    if (size >= head + digits && begins_with(text, size, prefix) &&
        read_number(text + head, digits, 16, &e.code) == digits)
        e.size = head + digits;
    return e;
}

static struct escape read_backslash(const char *text, size_t size)
{
    if (size < 2 || text[0] != '\\')
        return (struct escape){0};
    if (text[1] == 't' || text[1] == ' ' || ispunct((unsigned char)text[1]))
        return (struct escape){2, text[1] == 't' ? '\t' : (unsigned char)text[1], true};
    if (text[1] == 'x')
        return read_hex(text, size, "\\x", 2);
    struct escape e = read_hex(text, size, "\\u", 4);
    struct escape low = read_hex(text + e.size, size - e.size, "\\u", 4);
    if (low.size > 0 && (e.code & ~0x3ffu) == HIGH_SURROGATE &&
        (low.code & ~0x3ffu) == LOW_SURROGATE) { /* RFC 8259, section 7 */
        e.code = 0x10000 + ((e.code & 0x3ff) << 10 | (low.code & 0x3ff));
        e.size += low.size;
    }
    return e;
}

static struct escape read_entity(const char *text, size_t size)
{
    static const char *const names[] = {"\"&quot;", "&&amp;", "'&apos;", "<&lt;", ">&gt;"};
    struct escape e = {0};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (begins_with(text, size, names[i] + 1))
            return (struct escape){strlen(names[i] + 1), (unsigned char)names[i][0], true};
    if (!begins_with(text, size, "&#"))
        return e;
    size_t head = begins_with(text, size, "&#x") ? 3 : 2;
    size_t end = head + read_number(text + head, size - head, head == 3 ? 16 : 10, &e.code);
    if (end > head && end < size && text[end] == ';' && e.code <= CODE_MAX)
        e.size = end + 1;
    return e;
}

static struct escape read_escape(enum escapes kind, const char *text, size_t size)
{
    if (kind == ESCAPES_BACKSLASH)
        return read_backslash(text, size);
    if (kind == ESCAPES_HTML)
        return text[0] == '&' ? read_entity(text, size) : (struct escape){0};
    if (kind == ESCAPES_FORM && text[0] == '+')
        return (struct escape){1, ' ', true};
    return read_hex(text, size, "%", 2);
}

/* UTF-8 is never longer than the escape of the character. */
static size_t write_code(char *to, struct escape e)
{
    static const uint32_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    size_t size = e.is_byte || e.code < 0x80 ? 1 : e.code < 0x800 ? 2 : e.code < 0x10000 ? 3 : 4;
    for (size_t i = size - 1; i > 0; i--, e.code >>= 6)
        to[i] = (char)(0x80 | (e.code & 0x3f));
    to[0] = (char)(leads[size] | e.code);
    return size;
}

bool escapes_are_in(enum escapes kind, const char *text, size_t size)
{
    static const char signs[ESCAPES_KINDS] = {[ESCAPES_URL] = '%',
                                              [ESCAPES_FORM] = '+',
                                              [ESCAPES_BACKSLASH] = '\\',
                                              [ESCAPES_HTML] = '&'};
    const char *end = text + size;
    for (const char *at = text; (at = memchr(at, signs[kind], (size_t)(end - at))) != NULL; at++)
        if (read_escape(kind, at, (size_t)(end - at)).size > 0)
            return true;
    return false;
}

size_t escapes_decode(enum escapes kind, const char *text, size_t size, char *bytes,
                      size_t *origins)
{
    size_t used = 0;
    for (size_t at = 0; at < size;) {
        struct escape e = read_escape(kind, text + at, size - at);
        if (e.size == 0)
            e = (struct escape){1, (unsigned char)text[at], true};
        size_t count = write_code(bytes + used, e);
        for (size_t i = 0; origins != NULL && i < count; i++)
            origins[used + i] = at;
        used += count;
        at += e.size;
    }
    if (origins != NULL)
        origins[used] = size;
    return used;
}
