/* A new setting is a row and a run of "make update-reference". The settings of a group follow it
 * directly. The help of a row is its entry in the manual: a newline separates paragraphs, and a
 * name such as "checks.md" becomes a link. The values, limits and default are added from the row.
 */
#ifndef CONFIG_SCHEMA_ROWS_H
#define CONFIG_SCHEMA_ROWS_H

#include "orchestrator/config/config.h"
#include "orchestrator/config/schema/schema.h"
#include "orchestrator/config/syntax/value.h"
#include "orchestrator/core/limits.h"

#define MS 1
#define SECOND 1000
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

/* What the core keeps of a name or address (core/limits.h), and what Linux and DNS allow. */
enum {
    TEXT_MAX = 4096,
    QUERY_MAX = 16384,
    HOST_MAX = 253,
    INTERFACE_MAX = 15,
    WORDS_MAX = 256,
    ENTRIES_MAX = 1000,
    OBJECTS_MAX = 10000,
    SERVICES_MAX = 100000,
    PARAMS_MAX = 32,
    LABELS_MAX = 32,
    SELECTORS_MAX = 100,
    DISKS_MAX = 32,
    HOST_KEY_MAX = 4000, /* RSA with 16,384 bits has 2,800 */
    PROCESS_MAX = 15
};

/* Each macro takes the path and the limits of its type, and then any other fields. */
#define GROUP(p, ...) {.path = p, .type = CONF_TYPE_GROUP, __VA_ARGS__}
#define MAP(p, ...) {.path = p, .type = CONF_TYPE_MAP, .max = OBJECTS_MAX, __VA_ARGS__}
#define BOOL(p, ...) {.path = p, .type = CONF_TYPE_BOOL, __VA_ARGS__}
#define INT(p, lo, hi, ...) {.path = p, .type = CONF_TYPE_INT, .min = lo, .max = hi, __VA_ARGS__}
#define SHARE(p, lo, hi, ...) \
    {.path = p, .type = CONF_TYPE_SHARE, .min = lo, .max = hi, __VA_ARGS__}
#define DURATION(p, lo, hi, ...) \
    {.path = p, .type = CONF_TYPE_DURATION, .min = lo, .max = hi, __VA_ARGS__}
#define CHOICE(p, c, ...) {.path = p, .type = CONF_TYPE_CHOICE, .choices = c, __VA_ARGS__}
/* A choice whose position is cast to an enum. Each word is followed by its value, and the compiler
 * checks that the two agree. */
#define AT(position, value)                             \
    (0 * sizeof(struct {                                \
         _Static_assert((value) == (position), #value); \
         int unused;                                    \
     }))
#define ENUM2(a, x, b, y) (&(a "|" b)[AT(0, x) + AT(1, y)])
#define ENUM3(a, x, b, y, c, z) (&ENUM2(a, x, b "|" c, y)[AT(2, z)])
#define ENUM4(a, x, b, y, c, z, d, w) (&ENUM3(a, x, b, y, c "|" d, z)[AT(3, w)])
#define TEXT(p, t, hi, ...) {.path = p, .type = CONF_TYPE_##t, .max = hi, __VA_ARGS__}
#define ARRAY(p, e, hi, ...) \
    {.path = p, .type = CONF_TYPE_ARRAY, .element = CONF_TYPE_##e, .max = hi, __VA_ARGS__}
#define COMMAND(p, ...)         \
    {.path = p,                 \
     .type = CONF_TYPE_ARRAY,   \
     .element = CONF_TYPE_WORD, \
     .min = 1,                  \
     .max = WORDS_MAX,          \
     __VA_ARGS__}
#define USE(p)                                                                                  \
    ARRAY(p, NAME, 32, .flags = CONF_FOR_OTHERS | CONF_NOT_IN_SOURCE, .fallback = "[]",         \
          .help = "Templates that provide the settings missing here. If several have one, the " \
                  "first is used.")
#define NOTES(p)                                                                                   \
    TEXT(p ".description", TEXT, NOTE_SIZE - 1, .fallback = "\"\"",                                \
         .help = "What it is for. Its page and its notifications show this text."),                \
        TEXT(p ".runbook", LINK, NOTE_SIZE - 1, .fallback = "\"\"",                                \
             .help = "URL of the instructions for its problems, to which pages and notifications " \
                     "link.")
#define LABELS(p, ...) {.path = p, .type = CONF_TYPE_LABELS, .max = LABELS_MAX, __VA_ARGS__}
#define ACTION(p, ...) \
    {.path = p, .type = CONF_TYPE_ACTION, .min = 1, .max = WORDS_MAX, __VA_ARGS__}
/* The value goes into this field as it is, a choice as its position, and a path made absolute. */
#define FIELD(message, name)                   \
    .field = offsetof(Ephor__##message, name), \
    .is_text_field =                           \
        _Generic(((Ephor__##message *)0)->name, char *: true, int: false, unsigned: false)
#define END {.path = NULL}

extern const struct conf_row conf_controller_rows[], conf_view_rows[], conf_cluster_rows[],
    conf_node_rows[], conf_discovery_rows[], conf_receiver_rows[], conf_check_rows[],
    conf_service_rows[];

#endif
