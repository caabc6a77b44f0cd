/* Decodes the escapes with which servers and programs quote a text, and records where each byte
 * came from. Anything that is not a complete escape stays as it is. */
#ifndef BASE_ESCAPES_H
#define BASE_ESCAPES_H

#include <stdbool.h>
#include <stddef.h>

enum escapes {
    ESCAPES_URL,       /* %2F */
    ESCAPES_FORM,      /* those of URLs, and '+' for a space */
    ESCAPES_BACKSLASH, /* of JSON, C and Python: \" \/ \t \u00e4 \xc3 */
    ESCAPES_HTML,      /* &quot; &#39; &#x27; */
    ESCAPES_KINDS
};

bool escapes_are_in(enum escapes kind, const char *text, size_t size);

/* Writes at most `size` bytes to `bytes`, without a terminator, and returns their number. Unless it
 * is NULL, `origins` gets the offset in `text` of each of them and of their end. */
size_t escapes_decode(enum escapes kind, const char *text, size_t size, char *bytes,
                      size_t *origins);

#endif
