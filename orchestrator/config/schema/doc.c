/* The merged files, and how the value of a setting is found. */
#include "orchestrator/config/schema/doc.h"

#include "checks/match.h"
#include "orchestrator/base/contract.h"

#include <string.h>

struct conf_scope conf_scope_top(const struct conf_doc *doc, const char *group)
{
    return (struct conf_scope){.doc = doc,
                               .prefix = group,
                               .own =
                                   *group == '\0' ? doc->root : conf_value_child(doc->root, group)};
}

struct conf_scope conf_scope_of(const struct conf_doc *doc, const char *prefix,
                                const struct conf_value *own)
{
    const struct conf_value *other = NULL;
    CONF_EACH_GROUP(group, conf_doc_map(doc, "defaults"))
    {
        const struct conf_row *row = conf_row_find(&doc->index, "defaults", group->name);
        if (row != NULL && row->like != NULL && strcmp(row->like, prefix) == 0)
            other = group;
    }
    return (struct conf_scope){.doc = doc, .prefix = prefix, .own = own, .other = other};
}

/* A group is bad when anything in it is; its good settings hold nevertheless. */
static bool is_good(const struct conf_value *value)
{
    return value != NULL && (!value->is_bad || value->kind == CONF_GROUP);
}

struct conf_value *conf_setting(const struct conf_scope *scope, const char *name)
{
    struct conf_value *value = conf_value_child(scope->own, name);
    if (value == NULL)
        value = conf_value_child(scope->other, name);
    if (value != NULL)
        return is_good(value) ? value : NULL;
    uint32_t place = conf_row_place(&scope->doc->index, scope->prefix, name);
    PRE(scope->doc->index.places[place] != NULL);
    return scope->doc->fallbacks[place];
}

int64_t conf_setting_number(const struct conf_scope *scope, const char *name)
{
    const struct conf_value *value = conf_setting(scope, name);
    return value == NULL ? 0 : value->number;
}

uint32_t conf_setting_u32(const struct conf_scope *scope, const char *name)
{
    int64_t number = conf_setting_number(scope, name);
    PRE(number >= 0 && number <= UINT32_MAX);
    return (uint32_t)number;
}

bool conf_setting_bool(const struct conf_scope *scope, const char *name)
{
    return conf_setting_number(scope, name) != 0;
}

const char *conf_setting_text(const struct conf_scope *scope, const char *name)
{
    const struct conf_value *value = conf_setting(scope, name);
    return value == NULL || value->kind != CONF_STRING ? "" : value->text;
}

int conf_setting_choice(const struct conf_scope *scope, const char *name)
{
    const struct conf_row *row = conf_row_find(&scope->doc->index, scope->prefix, name);
    PRE(row != NULL && row->choices != NULL);
    return conf_row_choice(row, conf_setting_text(scope, name));
}

bool conf_setting_is(const struct conf_scope *scope, const char *name, const char *word)
{
    PRE(conf_row_choice(conf_row_find(&scope->doc->index, scope->prefix, name), word) >= 0);
    return strcmp(conf_setting_text(scope, name), word) == 0;
}

const char *conf_value_absolute(struct arena *arena, const struct conf_value *value)
{
    if (value->text[0] == '/' || value->text[0] == '\0' || value->file == NULL)
        return value->text;
    const char *directory = value->file->directory;
    return conf_arena_format(arena, "%s%s%s", directory, strcmp(directory, "/") == 0 ? "" : "/",
                             value->text);
}

const char *conf_value_match(struct arena *arena, enum conf_type type,
                             const struct conf_value *value)
{
    char list[MATCH_TERM_SIZE];
    const char *text = "";
    if (value->kind == CONF_STRING && type == CONF_TYPE_STATUS)
        return conf_arena_text(arena, match_split(value->text, list, sizeof(list)));
    if (value->kind == CONF_STRING)
        return value->text;
    CONF_EACH_TEXT(term, value)
    text = conf_arena_format(arena, "%s" MATCH_TERM "%s", text, term->text);
    return text;
}

const char *conf_setting_path(const struct conf_scope *scope, const char *name)
{
    const struct conf_value *value = conf_setting(scope, name);
    return value == NULL || value->kind != CONF_STRING
               ? ""
               : conf_value_absolute(scope->doc->arena, value);
}

struct conf_value *conf_action_command(struct conf_value *action)
{
    struct conf_value *command = action;
    if (action != NULL && action->kind == CONF_GROUP)
        command = conf_value_child(action, "command");
    return command != NULL && !command->is_bad && conf_value_is_sequence(command) ? command : NULL;
}

struct conf_value *conf_doc_map(const struct conf_doc *doc, const char *map)
{
    struct conf_value *value = conf_value_child(doc->root, map);
    return value != NULL && value->kind == CONF_GROUP ? value : NULL;
}

struct conf_value *conf_next_group(struct conf_value *child)
{
    while (child != NULL && child->kind != CONF_GROUP)
        child = child->next;
    return child;
}

struct conf_value *conf_next_text(struct conf_value *child)
{
    while (child != NULL && (child->kind != CONF_STRING || child->is_bad))
        child = child->next;
    return child;
}
