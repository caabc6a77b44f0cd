/* What objects are meant, by their labels: "os=linux !container". A word that is no label of any
 * object can be the name of one; the selector_label_fn decides that. */
#ifndef BASE_SELECTOR_H
#define BASE_SELECTOR_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SELECTOR_TERMS_MAX = 8,
    LABEL_NAME_SIZE = 64,
    LABEL_LENGTH_MAX = 63, /* characters of a value */
    LABEL_SIZE = 3 * LABEL_LENGTH_MAX + 1,
};

struct selector_term {
    bool is_not;
    char name[LABEL_NAME_SIZE];
    char value[LABEL_SIZE]; /* "": any */
};

struct selector { /* all terms must hold; none: "*", all objects */
    struct selector_term terms[SELECTOR_TERMS_MAX];
    uint32_t count;
};

/* False if the text is no selector. */
bool selector_read(const char *text, struct selector *selector);

#define SELECTOR_NAMED "=" /* No term can ask for this value. */

/* Writes the value of a label if the object has it, or SELECTOR_NAMED for the object's name. */
typedef void selector_label_fn(const void *object, const char *name, char value[LABEL_SIZE]);

bool selector_matches(const struct selector *selector, selector_label_fn *find, const void *object);

/* May it be the value of a label? */
bool selector_is_value(const char *text);

/* A value is stored as a selector spells it: one word, in which %XX stands for a byte that is not
 * a letter of any script, a digit or one of -_.:/@+. Returns false if the text had to be cut. */
bool label_encode(char value[LABEL_SIZE], const char *text);
const char *label_decode(char text[LABEL_SIZE], const char *value);

/* Returns the value as release 0.3.0 stored it: at most 63 bytes of ASCII, with _ for others. */
const char *label_flatten(char flat[LABEL_SIZE], const char *value);
bool label_is_flat(const char *value);

#endif
