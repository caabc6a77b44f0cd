/* Selectors: terms with blanks between them, each a label or label=value, with '!' for not. */
#include "orchestrator/base/selector.h"

#include "orchestrator/base/text.h"

#include <ctype.h>
#include <string.h>

bool selector_is_value(const char *text)
{
    size_t size = strlen(text);
    for (const char *c = text; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && strchr("-_.:/@+", *c) == NULL)
            return false;
    return size > 0 && size < LABEL_SIZE;
}

static bool read_term(const char *text, size_t size, struct selector_term *term)
{
    term->is_not = *text == '!';
    text += term->is_not;
    size -= term->is_not;
    const char *sign = memchr(text, '=', size);
    size_t name_size = sign == NULL ? size : (size_t)(sign - text);
    size_t value_size = sign == NULL ? 0 : size - name_size - 1;
    if (name_size >= LABEL_SIZE || value_size >= LABEL_SIZE)
        return false;
    text_format(term->name, sizeof(term->name), "%.*s", (int)name_size, text);
    text_format(term->value, sizeof(term->value), "%.*s", (int)value_size,
                text + size - value_size);
    return text_is_name(term->name) && (sign == NULL || selector_is_value(term->value));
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

/* A label that is false is as one that is not there. */
bool selector_matches(const struct selector *selector, selector_label_fn *find, const void *object)
{
    for (uint32_t i = 0; i < selector->count; i++) {
        const struct selector_term *term = &selector->terms[i];
        char value[LABEL_SIZE] = "false";
        find(object, term->name, value);
        bool holds =
            term->value[0] == '\0' ? strcmp(value, "false") != 0 : strcmp(value, term->value) == 0;
        if (holds == term->is_not)
            return false;
    }
    return true;
}
