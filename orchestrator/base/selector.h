/* What objects are meant, by their labels: "os=linux !container". */
#ifndef BASE_SELECTOR_H
#define BASE_SELECTOR_H

#include <stdbool.h>
#include <stdint.h>

enum { SELECTOR_TERMS_MAX = 8, LABEL_SIZE = 64 };

struct selector_term {
    bool is_not;
    char name[LABEL_SIZE];
    char value[LABEL_SIZE]; /* "": any */
};

struct selector { /* all terms must hold; none: "*", all objects */
    struct selector_term terms[SELECTOR_TERMS_MAX];
    uint32_t count;
};

/* False if the text is no selector. */
bool selector_read(const char *text, struct selector *selector);

/* Writes the value of a label, if the object has it. */
typedef void selector_label_fn(const void *object, const char *name, char value[LABEL_SIZE]);

bool selector_matches(const struct selector *selector, selector_label_fn *find, const void *object);

/* May it be the value of a label? */
bool selector_is_value(const char *text);

#endif
