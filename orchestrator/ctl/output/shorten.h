/* Fitting texts into the columns of a terminal. What is omitted is always marked with "…", so that
 * a shortened name or address cannot be mistaken for another one. */
#ifndef CTL_OUTPUT_SHORTEN_H
#define CTL_OUTPUT_SHORTEN_H

#include <stddef.h>

/* The columns that it takes on a terminal. */
size_t shorten_width(const char *text);

/* The width that keeps the IP address at its start whole; 0 if it starts with none. */
size_t shorten_address_width(const char *text);

/* The results are allocated; NULL: out of memory. The width is at least 1. */

/* Omits the middle: names often differ only at their end. */
char *shorten_name(const char *text, size_t width);

/* Omits whole words at the end; a single word that is too wide is treated as a name. */
char *shorten_words(const char *text, size_t width);

/* Omits nothing: replaces spaces with line breaks. A word that is too wide stays whole. */
char *shorten_wrap(const char *text, size_t width);

#endif
