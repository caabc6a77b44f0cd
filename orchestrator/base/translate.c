/* Lookup in a compiled catalogue: GNU gettext manual, "The Format of GNU MO Files". The gettext of
 * the C library is not used, because it needs an installed locale for each language. */
#include "orchestrator/base/translate.h"

#include <stddef.h>
#include <string.h>

enum { COUNT_AT = 8, ORIGINALS_AT = 12, TRANSLATIONS_AT = 16 };

static _Thread_local const struct catalogue *selected;

const struct catalogue *text_select_catalogue(const struct catalogue *catalogue)
{
    const struct catalogue *previous = selected;
    selected = catalogue;
    return previous;
}

static size_t read_number(size_t offset)
{
    const unsigned char *at = (const unsigned char *)selected + offset;
    return (size_t)at[0] | (size_t)at[1] << 8 | (size_t)at[2] << 16 | (size_t)at[3] << 24;
}

/* A table has a length and an offset for each string. */
static const char *read_string(size_t table_at, size_t index)
{
    return (const char *)selected + read_number(read_number(table_at) + 8 * index + 4);
}

/* The originals are sorted. The empty one stands for the catalogue's header. */
static const char *find(const char *key, size_t *size)
{
    size_t low = 0, high = selected == NULL || key[0] == '\0' ? 0 : read_number(COUNT_AT);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(key, read_string(ORIGINALS_AT, middle));
        if (order == 0) {
            *size = read_number(read_number(TRANSLATIONS_AT) + 8 * middle);
            return read_string(TRANSLATIONS_AT, middle);
        }
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

const char *text_translate_within(const char *key, const char *text)
{
    size_t size;
    const char *found = find(key, &size);
    return found == NULL ? text : found;
}

const char *text_translate(const char *text)
{
    return text_translate_within(text, text);
}

const char *text_translate_plural(const char *one, const char *many, int64_t count)
{
    size_t size;
    const char *forms = find(one, &size); /* separated by NUL */
    if (forms == NULL || strlen(forms) == size)
        return count == 1 ? one : many;
    return count == 1 ? forms : forms + strlen(forms) + 1;
}
