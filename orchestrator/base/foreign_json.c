/* Most documents need no repair. For the others, Jansson pulls a repaired text piece by piece, so
 * that no copy is made, and nothing behind the end of the value is looked at. */
#include "orchestrator/base/foreign_json.h"

#include "orchestrator/base/charset.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { NUMBER_SIZE = 512, ESCAPE_SIZE = 6, PAIR_SIZE = 2 * ESCAPE_SIZE, CHARACTER_MAX = 4 };

static const char replacement[] = "\xef\xbf\xbd";

struct repair {
    const char *at, *end;
    bool is_in_text;
};

/* Returns the code of "\uXXXX", or -1 if that is not there. */
static long read_escape(const char *at, const char *end)
{
    char digits[ESCAPE_SIZE - 1] = "";
    if (end - at < ESCAPE_SIZE || at[0] != '\\' || at[1] != 'u')
        return -1;
    memcpy(digits, at + 2, sizeof(digits) - 1);
    return strspn(digits, "0123456789abcdefABCDEF") == sizeof(digits) - 1 ? strtol(digits, NULL, 16)
                                                                          : -1;
}

/* Returns the size of the next character of a text, or of its escape. */
static size_t measure_character(const struct repair *r, bool *is_valid)
{
    enum { HIGH = 0xd800, LOW = 0xdc00, HALF_MASK = 0xfc00, SURROGATE_MASK = 0xf800 };
    size_t left = (size_t)(r->end - r->at), size = 1;
    long code = read_escape(r->at, r->end);
    *is_valid = true;
    if (code >= 0) {
        if ((code & HALF_MASK) == HIGH &&
            (read_escape(r->at + ESCAPE_SIZE, r->end) & HALF_MASK) == LOW)
            return PAIR_SIZE;
        *is_valid = code != 0 && (code & SURROGATE_MASK) != HIGH;
        return ESCAPE_SIZE;
    }
    if (*r->at == '\\' && left > 1)
        return 2;
    while (size < left && size < CHARACTER_MAX && (*r->at & 0xc0) == 0xc0 &&
           (r->at[size] & 0xc0) == 0x80)
        size++;
    *is_valid = charset_find_flaw(r->at, size) == NULL;
    return size;
}

static bool needs_quotes(const char *word)
{
    char *end;
    errno = 0;
    if (strcmp(word, "NaN") == 0 || strcmp(word + (word[0] == '-'), "Infinity") == 0)
        return true;
    (void)!strtoll(word, &end, 10);
    if (*end == '\0')
        return errno == ERANGE;
    return end != word && isinf(strtod(word, &end)) && *end == '\0';
}

/* Copies a number, a word such as "true", or one other byte. */
static size_t copy_word(struct repair *r, char *to)
{
    char word[NUMBER_SIZE];
    size_t size = 0;
    while (r->at + size < r->end && size < sizeof(word) - 1 &&
           strchr(" \t\r\n\"{}[],:", r->at[size]) == NULL)
        size++;
    size += size == 0;
    *(char *)mempcpy(word, r->at, size) = '\0';
    r->at += size;
    r->is_in_text = word[0] == '"';
    if (!needs_quotes(word)) {
        memcpy(to, word, size);
        return size;
    }
    to[0] = '"';
    *(char *)mempcpy(to + 1, word, size) = '"';
    return size + 2;
}

static size_t on_pull(void *buffer, size_t room, void *data)
{
    struct repair *r = data;
    bool is_valid;
    if (r->at == r->end || room < NUMBER_SIZE + 2) /* Jansson has room for 1,024 bytes. */
        return 0;
    if (!r->is_in_text)
        return copy_word(r, buffer);
    size_t size = measure_character(r, &is_valid);
    size_t copied = is_valid ? size : sizeof(replacement) - 1;
    memcpy(buffer, is_valid ? r->at : replacement, copied);
    r->is_in_text = *r->at != '"';
    r->at += size;
    return copied;
}

json_t *foreign_json_read(const char *bytes, size_t size, size_t flags, json_error_t *error)
{
    static const char mark[] = "\xef\xbb\xbf";
    json_error_t unused = {};
    size_t skipped = size >= 3 && memcmp(bytes, mark, 3) == 0 ? 3 : 0;
    struct repair repair = {.at = bytes + skipped, .end = bytes + size};
    error = error == NULL ? &unused : error;
    json_t *json = json_loadb(repair.at, size - skipped, flags, error);
    error->position += (int)skipped;
    if (json != NULL)
        return json;
    json = json_load_callback(on_pull, &repair, flags, error);
    error->position = (int)(repair.at - bytes);
    return json;
}
