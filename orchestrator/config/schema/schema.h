/* Every setting is one row of a table (rows.h). The validator, the defaults, the dump and ephord
 * --print-schema, from which the reference of settings is generated, all read these rows. */
#ifndef CONFIG_SCHEMA_SCHEMA_H
#define CONFIG_SCHEMA_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum conf_type {
    CONF_TYPE_GROUP,
    CONF_TYPE_MAP,  /* a group of groups with names of the user's choice */
    CONF_TYPE_LIST, /* of groups */
    CONF_TYPE_BOOL,
    CONF_TYPE_INT,
    CONF_TYPE_DURATION,
    CONF_TYPE_CHOICE,
    CONF_TYPE_TEXT,
    CONF_TYPE_NAME,
    CONF_TYPE_DOTTED_NAME, /* of a node or a check */
    CONF_TYPE_PATH,
    CONF_TYPE_PATTERN,   /* of paths */
    CONF_TYPE_USER,      /* name or number of a user or group; "" where that has a meaning */
    CONF_TYPE_HOST,      /* host name or IP address */
    CONF_TYPE_ENDPOINT,  /* host:port */
    CONF_TYPE_LISTEN,    /* IP address:port */
    CONF_TYPE_ADDRESS,   /* IP address of a VIP */
    CONF_TYPE_INTERFACE, /* of the network */
    CONF_TYPE_PORT,      /* of TCP, as an element of an array */
    CONF_TYPE_NETWORK,   /* an IP address, perhaps with a prefix length */
    CONF_TYPE_HOST_KEY,  /* of SSH: type and base64 */
    CONF_TYPE_JUMP,      /* [USER@]HOST[:PORT], or "" */
    CONF_TYPE_STATUS,    /* "200", "200-399" or "200,401" */
    CONF_TYPE_RANGE,     /* of the plugin interface: "10", "5:20", "@10:20" */
    CONF_TYPE_PERCENT,   /* "99.9%" */
    CONF_TYPE_SHARE,     /* a whole number, or "80%": see SHARE_BASE */
    CONF_TYPE_HOURS,     /* of the week: "mon-fri 08:00-18:00" */
    CONF_TYPE_LINK,      /* a URL for browsers, or "" */
    CONF_TYPE_CANARY,
    CONF_TYPE_AGREE,
    CONF_TYPE_VANTAGE, /* a text, or an array of names */
    CONF_TYPE_OBSERVERS,
    CONF_TYPE_LEASE,  /* a duration, or "keep": then its number is 0 */
    CONF_TYPE_WORD,   /* of a command */
    CONF_TYPE_ARRAY,  /* of `element`s */
    CONF_TYPE_ACTION, /* a command, or a group of command and timeout */
    CONF_TYPE_PARAMS, /* texts with names of the user's choice */
    CONF_TYPE_LABELS, /* likewise, or true or false, for selectors */
    CONF_TYPE_LABEL,  /* the value of one */
    CONF_TYPE_SELECTOR,
};

enum {
    CONF_REQUIRED = 1,
    CONF_IN_DEFAULTS = 2, /* may stand in the group of `defaults` for this noun */
    CONF_HAS_MACROS = 4,
    CONF_NO_EMPTY = 8,    /* text that must not be "" */
    CONF_FOR_OTHERS = 16, /* what it says goes into other settings; the dump has it there */
    CONF_PARAM = 32,      /* of a check: its kind gets it as "name=value" */
    CONF_MATCH = 64,      /* a text that may also be an array of terms, see checks/match.h */
    CONF_NOT_IN_SOURCE =
        1024, /* It is local, or the source of the policy has its effect instead. */
};

struct conf_row {
    const char *path; /* '*' stands for a name, "[]" for an element */
    enum conf_type type;
    enum conf_type element; /* of an array; CONF_TYPE_DOTTED_NAME also for the names in a map */
    unsigned flags;
    int64_t min, max;     /* of the number, milliseconds, bytes of text, elements or entries */
    const char *choices;  /* "a|b|c" */
    const char *fallback; /* as libconfig text; NULL: none */
    const char *only;     /* NULL: it is for all types of checks; see conf_row_types */
    const char *like;     /* its settings are those of this path */
    const char *formerly; /* its earlier name: still accepted, and what older controllers know */
    const char *help;
    size_t field; /* its place in a message of the policy; 0: Code in config/builder/ reads it. */
    bool is_text_field;
};

/* Each table ends with a row without a path. NULL: there are no more tables. */
const struct conf_row *conf_table_at(size_t i);
#define CONF_EACH_ROW(row)                                                                   \
    for (size_t row##_table = 0; conf_table_at(row##_table) != NULL; row##_table++)          \
        for (const struct conf_row *(row) = conf_table_at(row##_table); (row)->path != NULL; \
             (row)++)

/* To find rows by their paths at once: each setting of each object is looked up. */
enum { CONF_INDEX_SIZE = 1024 /* at least twice the rows */ };
struct conf_index {
    const struct conf_row *places[CONF_INDEX_SIZE];
};
void conf_index_init(struct conf_index *index);

/* The row of the setting `name` in the group that `prefix` describes ("" or "checks.*"). */
const struct conf_row *conf_row_find(const struct conf_index *index, const char *prefix,
                                     const char *name);

/* Its place in the index, which is empty if there is no such setting. */
uint32_t conf_row_place(const struct conf_index *index, const char *prefix, const char *name);

/* The row of a setting by its earlier name. */
const struct conf_row *conf_row_find_former(const char *prefix, const char *name);

/* The earlier name of the setting with this last word of its path. */
const char *conf_row_former_name(const char *name);

/* If the row is a setting directly in that group: its name there; otherwise NULL. */
const char *conf_row_name(const struct conf_row *row, const char *prefix);

/* What the settings in this row's group, map entries or list elements have as prefix. */
enum { CONF_PREFIX_SIZE = 64 };
const char *conf_row_prefix(const struct conf_row *row, char prefix[CONF_PREFIX_SIZE]);

/* Some settings take a name or a path. In others, such as URLs, patterns and commands on nodes, a
 * slash does not refer to the directory of the file. */
bool conf_word_is_path(const struct conf_row *row, const char *text);

/* Position of text among the choices, -1: none. */
int conf_row_choice(const struct conf_row *row, const char *text);

/* The types of checks that a row with `only` belongs to, as "a|b". */
enum { CONF_TYPES_SIZE = 512 };
const char *conf_row_types(const struct conf_row *row, char types[CONF_TYPES_SIZE]);

/* Does it belong to checks of this type? */
bool conf_row_is_for(const struct conf_row *row, const char *type);

/* Does this setting bind Ephor more once it is written, even with its default value? */
bool conf_row_binds_if_written(const struct conf_row *row);

/* "a duration such as \"10s\"" */
const char *conf_type_text(enum conf_type type);

#endif
