/* Selectors: terms with blanks between them, each a label or label=value, with '!' for not. */
#include "orchestrator/base/selector.h"

#include "orchestrator/base/charset.h"
#include "orchestrator/base/text.h"

#include <ctype.h>
#include <string.h>

static bool is_plain(char c)
{
    return c != '\0' && (isalnum((unsigned char)c) || strchr("-_.:/@+", c) != NULL);
}

bool label_is_flat(const char *value)
{
    while (is_plain(*value))
        value++;
    return *value == '\0';
}

/* Invisible characters are encoded too, so that values which differ also look different. */
bool label_encode(char value[LABEL_SIZE], const char *text)
{
    char clean[2 * LABEL_SIZE];
    const char *at = clean;
    size_t used = 0;
    if (label_is_flat(text))
        return text_copy(value, LABEL_LENGTH_MAX + 1, text);
    text_sanitize(clean, sizeof(clean), text, strlen(text));
    for (int length = 0; *at != '\0' && length < LABEL_LENGTH_MAX; length++) {
        size_t size = 1;
        while ((at[size] & 0xc0) == 0x80)
            size++;
        bool is_kept = size == 1 ? is_plain(*at) : charset_blank(at, size) == 0;
        if (used + size * (is_kept ? 1 : 3) >= LABEL_SIZE)
            break;
        for (; size > 0; size--, at++, used += is_kept ? 1 : 3)
            if (is_kept)
                value[used] = *at;
            else
                text_format(value + used, 4, "%%%02X", iscntrl(*at & 0xff) ? ' ' : *at & 0xff);
    }
    value[used] = '\0';
    return *at == '\0';
}

const char *label_decode(char text[LABEL_SIZE], const char *value)
{
    size_t used = 0;
    for (; *value != '\0' && used < LABEL_SIZE - 1; value++) {
        unsigned char byte = (unsigned char)*value;
        if (byte == '%' && value[1] != '\0' &&
            text_parse_hex((const char[]){value[1], value[2], '\0'}, &byte, 1))
            value += 2;
        text[used++] = (char)byte;
    }
    text[used] = '\0';
    return text;
}

const char *label_flatten(char flat[LABEL_SIZE], const char *value)
{
    char text[LABEL_SIZE];
    text_copy(flat, LABEL_LENGTH_MAX + 1, label_decode(text, value));
    for (char *c = flat; *c != '\0'; c++)
        if (!is_plain(*c))
            *c = '_';
    return flat;
}

/* Each text has only one spelling, so that values can be compared without decoding them. */
bool selector_is_value(const char *text)
{
    char decoded[LABEL_SIZE], value[LABEL_SIZE];
    if (label_is_flat(text))
        return text[0] != '\0' && strlen(text) <= LABEL_LENGTH_MAX;
    return label_encode(value, label_decode(decoded, text)) && strcmp(value, text) == 0;
}

static bool read_term(const char *text, size_t size, struct selector_term *term)
{
    term->is_not = *text == '!';
    text += term->is_not;
    size -= term->is_not;
    const char *sign = memchr(text, '=', size);
    size_t name_size = sign == NULL ? size : (size_t)(sign - text);
    size_t value_size = sign == NULL ? 0 : size - name_size - 1;
    if (name_size >= LABEL_NAME_SIZE || value_size >= LABEL_SIZE)
        return false;
    text_format(term->name, sizeof(term->name), "%.*s", (int)name_size, text);
    text_format(term->value, sizeof(term->value), "%.*s", (int)value_size,
                text + size - value_size);
    return sign == NULL ? text_is_dotted_name(term->name)
                        : text_is_name(term->name) && selector_is_value(term->value);
}

bool selector_read(const char *text, struct selector *selector)
{
    selector->count = 0;
    if (strcmp(text, "*") == 0)
        return true;
    for (text += strspn(text, " "); *text != '\0'; text += strspn(text, " ")) {
        size_t size = strcspn(text, " ");
        if (selector->count == SELECTOR_TERMS_MAX ||
            !read_term(text, size, &selector->terms[selector->count++]))
            return false;
        text += size;
    }
    return selector->count > 0;
}

/* Selectors for release 0.3.0 name the flat values. */
static bool is_named(const char *value, const char *wanted)
{
    char flat[LABEL_SIZE];
    return strcmp(value, wanted) == 0 ||
           (!label_is_flat(value) && strcmp(label_flatten(flat, value), wanted) == 0);
}

/* A label that is false is as one that is not there. */
bool selector_matches(const struct selector *selector, selector_label_fn *find, const void *object)
{
    for (uint32_t i = 0; i < selector->count; i++) {
        const struct selector_term *term = &selector->terms[i];
        char value[LABEL_SIZE] = "false";
        find(object, term->name, value);
        bool holds =
            term->value[0] == '\0' ? strcmp(value, "false") != 0 : is_named(value, term->value);
        if (holds == term->is_not)
            return false;
    }
    return true;
}
