#include "orchestrator/config/groups/overrides.h"

#include "orchestrator/config/expand/labels.h"
#include "orchestrator/config/expand/macro.h"
#include "orchestrator/config/rules/rules.h"

#include <string.h>

static bool selects(const struct conf_value *override, const struct conf_value *node)
{
    struct selector selector;
    CONF_EACH_TEXT(text, conf_value_child(override, "select"))
    if (selector_read(text->text, &selector) && conf_selector_matches(&selector, node))
        return true;
    return false;
}

const struct conf_value *conf_override_find(const struct conf_value *check,
                                            const struct conf_value *node)
{
    CONF_EACH_GROUP(override, node == NULL ? NULL : conf_value_child(check, "overrides"))
    if (selects(override, node))
        return override;
    return NULL;
}

static void copy_into(struct arena *arena, struct conf_value *parent,
                      const struct conf_value *value)
{
    struct conf_value *copy = conf_arena_take(arena, sizeof(*copy));
    *copy = *value;
    copy->first = copy->last = NULL;
    copy->names = NULL;
    copy->count = 0;
    conf_value_append(arena, parent, copy);
    for (const struct conf_value *child = value->first; child != NULL; child = child->next)
        copy_into(arena, copy, child);
}

/* The first matching group of `items` decides, so those of the override come first. */
static void put_before(struct arena *arena, struct conf_value *variant,
                       const struct conf_value *own, const struct conf_value *shared)
{
    struct conf_value *list = conf_value_new(arena, own->kind, own->name, own->file, own->line);
    conf_value_append(arena, variant, list);
    for (const struct conf_value *v = own->first; v != NULL; v = v->next)
        copy_into(arena, list, v);
    for (const struct conf_value *v = shared == NULL ? NULL : shared->first; v != NULL; v = v->next)
        copy_into(arena, list, v);
}

const struct conf_value *conf_override_apply(struct arena *arena, const struct conf_value *check,
                                             const struct conf_value *override)
{
    struct conf_value *variant =
        conf_value_new(arena, CONF_GROUP, check->name, override->file, override->line);
    for (const struct conf_value *v = override->first; v != NULL; v = v->next)
        if (strcmp(v->name, "items") == 0 || strcmp(v->name, "exclude") == 0)
            put_before(arena, variant, v, conf_value_child(check, v->name));
        else if (strcmp(v->name, "select") != 0)
            copy_into(arena, variant, v);
    for (const struct conf_value *v = NULL; (v = conf_value_next(check, v)) != NULL;)
        if (conf_value_own(variant, v->name) == NULL)
            copy_into(arena, variant, v);
    return variant;
}

/* ---------------------------------------------------------------- rules */

static void check_settings(struct conf_issues *issues, const struct conf_doc *doc,
                           const struct conf_value *check, const struct conf_value *override)
{
    const struct conf_scope scope = conf_scope_of(doc, "checks.*", check);
    const char *type = conf_setting_text(&scope, "type");
    for (struct conf_value *v = override->first; v != NULL; v = v->next) {
        const struct conf_row *row = conf_row_find(&doc->index, "checks.*", v->name);
        if (row != NULL && strcmp(v->name, "select") != 0 && !conf_row_is_for(row, type))
            conf_issue(issues, v, NULL, "is no setting of checks of type \"%s\"%s", type,
                       strcmp(type, "host") == 0     ? "; override items instead"
                       : strcmp(type, "plugin") == 0 ? "; override args, and use $ARG1$ in command"
                                                     : "");
    }
    struct conf_value *args = conf_value_child(override, "args");
    uint32_t wanted = conf_count(conf_value_child(check, "args"));
    if (args != NULL && args->count != wanted)
        conf_issue(issues, args, NULL, "has %u values, but the args of the check have %u",
                   args->count, wanted);
    CONF_EACH_TEXT(arg, args)
    if (conf_setting_choice(&scope, "scope") >= 0)
        conf_macro_check(issues, arg, (Ephor__Scope)conf_setting_choice(&scope, "scope"), NULL);
}

static bool is_used(const struct label_index *nodes, const struct conf_value *check,
                    const struct conf_value *override)
{
    struct selector selector;
    CONF_EACH_TEXT(text, conf_value_child(override, "select"))
    {
        if (!selector_read(text->text, &selector))
            continue;
        struct label_search search = label_search_begin(nodes, &selector);
        for (const struct conf_value *node; (node = label_search_next(&search)) != NULL;)
            if (conf_override_find(check, node) == override)
                return true;
    }
    return false;
}

void conf_rules_overrides(struct conf_issues *issues, const struct conf_doc *doc,
                          struct label_index *nodes, const struct conf_value *check)
{
    const struct conf_value *list = conf_value_child(check, "overrides");
    if (list == NULL || list->is_bad)
        return;
    const struct conf_scope scope = conf_scope_of(doc, "checks.*", check);
    if (conf_setting_is(&scope, "scope", "vip"))
        conf_warn(issues, list,
                  "it has no effect, because a check of a VIP has no node; remove it");
    if (nodes->entries == NULL)
        *nodes = label_index_make(issues->arena, conf_doc_map(doc, "nodes"));
    CONF_EACH_GROUP(override, list)
    {
        check_settings(issues, doc, check, override);
        if (!is_used(nodes, check, override) && conf_value_child(override, "select") != NULL)
            conf_warn(issues, conf_value_child(override, "select"),
                      "matches no configured node, or only those of earlier overrides");
    }
}
