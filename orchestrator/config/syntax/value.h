/* The configuration as a tree of values, each with the file and line it came from, merged from all
 * files. Everything lives in one arena and dies with it. The tree knows no settings; what a value
 * means is in schema.h.
 * A group may have bases: groups that have what it does not say itself. conf_value_child() and
 * conf_value_next() look there, too; who walks over first and next alone sees what is said in
 * the group itself. The bases of a list are its elements as written, if selectors replaced them. */
#ifndef CONFIG_SYNTAX_VALUE_H
#define CONFIG_SYNTAX_VALUE_H

#include "orchestrator/base/arena.h"
#include "orchestrator/base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    CONF_FILES_MAX = 50000, /* read in one load */
    CONF_PATH_SIZE = 256,   /* "services.web.members[1].node", longer ones are cut */
    CONF_QUOTE_SIZE = 100,  /* of a value repeated in a message */
};

/* As arena_take, but never NULL: without memory this process ends. */
void *conf_arena_take(struct arena *arena, size_t size);
char *conf_arena_text(struct arena *arena, const char *text);
char *conf_arena_format(struct arena *arena, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

struct conf_file {
    const char *name;      /* as messages show it */
    const char *directory; /* relative paths in the file start here; absolute where it is known */
    uint32_t order;        /* of reading */
    const char *path;      /* by which it was opened */
    const char *text;
    size_t size;
    struct conf_file *next; /* that was read */
};

enum conf_kind {
    CONF_BOOL,
    CONF_INT,
    CONF_FLOAT,
    CONF_STRING,
    CONF_ARRAY,
    CONF_LIST,
    CONF_GROUP,
};

struct conf_value {
    const char *name;             /* NULL in arrays and lists */
    const struct conf_file *file; /* NULL: a default of the schema */
    struct conf_value *parent, *next, *first, *last;
    const char *text;
    union {
        int64_t number; /* CONF_BOOL, CONF_INT, a duration in ms */
        double real;    /* CONF_FLOAT */
    };
    struct conf_value **bases; /* the first that has it counts; a NULL behind them; NULL: none */
    struct conf_names *names;  /* to find one among many children; NULL: they are few */
    uint32_t line;
    uint32_t count; /* of children */
    uint32_t order; /* among those of the parent, from 0 */
    enum conf_kind kind : 8;
    uint8_t initials; /* of the children's names, as bits: mostly nobody has the name asked for */
    bool is_bad : 1;  /* told already, not to be used */
    bool is_applied : 1;    /* element that a selector added; its place is that selector's */
    bool may_grow : 1;      /* A selector in this list may match discovered nodes. */
    bool is_standalone : 1; /* of a check and its node; see expand/implied.h */
    bool is_renamed : 1;    /* the file calls it by an earlier name */
};

struct conf_value *conf_value_new(struct arena *arena, enum conf_kind kind, const char *name,
                                  const struct conf_file *file, uint32_t line);

/* False: there is one of that name already, which is the one that will be found. */
bool conf_value_append(struct arena *arena, struct conf_value *parent, struct conf_value *child);

/* No other child of its parent may have that name, which has to stay. */
void conf_value_rename(struct arena *arena, struct conf_value *value, const char *name);

/* The child of that name, bad or not; NULL if none or if value is NULL or no group. */
struct conf_value *conf_value_child(const struct conf_value *value, const char *name);
struct conf_value *conf_value_own(const struct conf_value *value, const char *name); /* no base's */

/* A walk over all that conf_value_child() finds in the group: the child behind this one, first with
 * NULL; NULL at the end. */
struct conf_value *conf_value_next(const struct conf_value *group, const struct conf_value *child);

static inline uint32_t
conf_count(const struct conf_value *value) /* of its children; NULL has none */
{
    return value == NULL ? 0 : value->count;
}

/* The messages of protobuf-c have no constant texts. */
static inline char *conf_borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

bool conf_value_is_sequence(const struct conf_value *value); /* array or list */

/* Mark it and all above it. */
void conf_value_mark_bad(struct conf_value *value);

/* "services.web.members[1].node" */
const char *conf_value_path(const struct conf_value *value, char path[CONF_PATH_SIZE]);

/* The value as a message quotes it: one line, short, printable. */
const char *conf_value_quote(const struct conf_value *value, char quote[CONF_QUOTE_SIZE]);
const char *conf_text_quote(const char *text, char quote[CONF_QUOTE_SIZE]);

/* The name among `names` that was perhaps meant: ", did you mean 'x'?" or "". */
struct conf_guess {
    const char *wanted;
    const char *best;
    size_t distance;
};
void conf_guess_init(struct conf_guess *guess, const char *wanted);
void conf_guess_try(struct conf_guess *guess, const char *name);
const char *conf_guess_text(const struct conf_guess *guess, char text[CONF_QUOTE_SIZE]);

#endif
