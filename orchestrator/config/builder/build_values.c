/* Builds the values that several kinds of objects have: commands, hours and lists of texts. */
#include "orchestrator/config/builder/build.h"
#include "orchestrator/machine/hours.h"

#include <stdlib.h>
#include <string.h>

Ephor__Action *conf_build_action(struct conf *conf, const char *prefix, struct conf_value *from)
{
    if (from == NULL && conf->no_action != NULL)
        return conf->no_action;
    Ephor__Action *action = conf_arena_take(&conf->arena, sizeof(*action));
    ephor__action__init(action);
    if (from == NULL)
        return conf->no_action = action;
    struct conf_scope scope = conf_scope_of(&conf->doc, prefix, from);
    const struct conf_value *command = conf_action_command(from);
    action->argv = conf_arena_take(&conf->arena, (command->count + 1) * sizeof(char *));
    CONF_EACH_TEXT(word, command)
    action->argv[action->n_argv++] = conf_borrow(word->text);
    action->timeout_ms = conf_setting_u32(&scope, "timeout");
    return action;
}

Ephor__Hours **conf_build_hours(struct arena *arena, const struct conf_scope *scope, size_t *count)
{
    const struct conf_value *array = conf_setting(scope, "hours");
    Ephor__Hours **list = conf_arena_take(arena, (conf_count(array) + 1) * sizeof(list[0]));
    CONF_EACH_TEXT(text, array)
    {
        Ephor__Hours *hours = conf_arena_take(arena, sizeof(*hours));
        char normal[HOURS_TEXT_SIZE];
        ephor__hours__init(hours);
        hours_read(hours_normalize(text->text, normal), hours);
        list[(*count)++] = hours;
    }
    return list;
}

char **conf_build_texts(struct conf *conf, const struct conf_scope *scope, const char *name,
                        size_t *count)
{
    const struct conf_value *array = conf_setting(scope, name);
    char **texts = conf_arena_take(&conf->arena, (array->count + 1) * sizeof(char *));
    CONF_EACH_TEXT(text, array)
    texts[(*count)++] = conf_borrow(text->text);
    return texts;
}

void conf_build_fields(const struct conf_scope *scope, const char *group, void *message)
{
    for (const struct conf_row *row = conf_row_find(&scope->doc->index, "", group);
         row->path != NULL; row++) {
        const char *name = row->field == 0 ? NULL : conf_row_name(row, scope->prefix);
        void *field = (char *)message + row->field;
        if (name == NULL)
            continue;
        if (row->is_text_field)
            *(char **)field =
                conf_borrow(row->type == CONF_TYPE_PATH ? conf_setting_path(scope, name)
                                                        : conf_setting_text(scope, name));
        else
            *(uint32_t *)field = row->type == CONF_TYPE_CHOICE
                                     ? (uint32_t)conf_setting_choice(scope, name)
                                     : conf_setting_u32(scope, name);
    }
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

char **conf_build_labels(struct conf *conf, const struct conf_value *node, size_t *count)
{
    const struct conf_value *labels = conf_value_child(node, "labels"), *label = NULL;
    size_t room = 1;
    if (labels == NULL)
        return NULL;
    while ((label = conf_value_next(labels, label)) != NULL)
        room++;
    char **texts = conf_arena_take(&conf->arena, room * sizeof(char *));
    while ((label = conf_value_next(labels, label)) != NULL)
        if (label->kind == CONF_STRING)
            texts[(*count)++] = conf_arena_format(&conf->arena, "%s=%s", label->name, label->text);
    qsort(texts, *count, sizeof(char *), compare_texts);
    return texts;
}
