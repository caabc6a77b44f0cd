/* All files of one configuration, merged, with the defaults of the schema; and how the value of a
 * setting is found in it: its own, or that of `defaults`, or the schema's. */
#ifndef CONFIG_SCHEMA_DOC_H
#define CONFIG_SCHEMA_DOC_H

#include "orchestrator/config/schema/schema.h"
#include "orchestrator/config/syntax/issues.h"

struct conf_doc {
    struct arena *arena;
    struct conf_index index; /* of the schema */
    uint32_t file_count;
    struct conf_file *files;       /* The main file is the first. */
    struct conf_value *root;       /* of all files */
    struct conf_value **fallbacks; /* by the places of the index; NULL: there is none */
    bool is_partial;               /* something could not be read */
};

/* Where settings are looked up. */
struct conf_scope {
    const struct conf_doc *doc;
    const char *prefix;             /* of the schema: "checks.*" */
    const struct conf_value *own;   /* the group; NULL: none */
    const struct conf_value *other; /* the group to look in next; NULL: none */
};

struct conf_scope conf_scope_top(const struct conf_doc *doc, const char *group);
struct conf_scope conf_scope_of(const struct conf_doc *doc, const char *prefix,
                                const struct conf_value *own); /* with its `defaults` */

/* The value in force, or NULL: none, or a bad one. */
struct conf_value *conf_setting(const struct conf_scope *scope, const char *name);

/* The same, of a setting whose type is known and which has a value: by a default of the schema,
 * because it is required, or else 0, false or "". */
int64_t conf_setting_number(const struct conf_scope *scope, const char *name);
uint32_t conf_setting_u32(const struct conf_scope *scope, const char *name);
bool conf_setting_bool(const struct conf_scope *scope, const char *name);
const char *conf_setting_text(const struct conf_scope *scope, const char *name);

/* A choice: the value of its enum, for rows that have one (rows.h); or whether it is this word. */
int conf_setting_choice(const struct conf_scope *scope, const char *name);
bool conf_setting_is(const struct conf_scope *scope, const char *name, const char *word);

/* Relative to the directory of the file that says so; "" stays "". Lives in the arena. */
const char *conf_value_absolute(struct arena *arena, const struct conf_value *value);
const char *conf_setting_path(const struct conf_scope *scope, const char *name);

/* The command of an action, which is one or a group with one; NULL: none, or a bad one. */
struct conf_value *conf_action_command(struct conf_value *action);

/* The child groups of root.map, NULL if there is no such (good) map. */
struct conf_value *conf_doc_map(const struct conf_doc *doc, const char *map);

/* A walk over the children of value (may be NULL) that are groups. */
struct conf_value *conf_next_group(struct conf_value *child);
#define CONF_EACH_GROUP(child, value)                                                            \
    for (struct conf_value * (child) = conf_next_group((value) == NULL ? NULL : (value)->first); \
         (child) != NULL; (child) = conf_next_group((child)->next))

/* Likewise over the texts of an array. */
struct conf_value *conf_next_text(struct conf_value *child);
#define CONF_EACH_TEXT(child, value)                                                            \
    for (struct conf_value * (child) = conf_next_text((value) == NULL ? NULL : (value)->first); \
         (child) != NULL; (child) = conf_next_text((child)->next))

/* Returns a setting with CONF_MATCH as checks/match.h reads it. */
const char *conf_value_match(struct arena *arena, enum conf_type type,
                             const struct conf_value *value);

#endif
