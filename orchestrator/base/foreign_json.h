/* Reads JSON that other software has written. One odd value, such as the binary output of a health
 * check, must not make the whole document unreadable. So this accepts more than Jansson does:
 *
 *   a byte order mark                                      is skipped
 *   \u0000, half a surrogate pair, a byte that is no UTF-8 becomes U+FFFD
 *   a number beyond 64 bits, NaN and Infinity              become texts
 *
 * What decides about access, such as a token, is read strictly, and not here. */
#ifndef BASE_FOREIGN_JSON_H
#define BASE_FOREIGN_JSON_H

#include <jansson.h>
#include <stddef.h>

/* Works as json_loadb, with its flags. error->position counts the bytes of the original. A NUL
 * need not follow the bytes, and error may be NULL. */
json_t *foreign_json_read(const char *bytes, size_t size, size_t flags, json_error_t *error);

#endif
