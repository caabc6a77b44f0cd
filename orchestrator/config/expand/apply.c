/* What selectors mean: a check with `apply` goes into the lists of the nodes or services that it
 * finds, behind what stands there, in the order of the checks; a member with `select` becomes one
 * for each node that it finds, in the order of the nodes. From here on it is as if somebody had
 * written them all by hand. */
#include "orchestrator/config/expand/template.h"

#include "orchestrator/config/expand/label_index.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <string.h>

/* What can be selected. */
struct targets {
    const struct conf_value *map;
    struct label_index index;
    const char *noun;
    bool needs_vips;
};

struct apply {
    struct conf_issues *issues;
    struct conf_doc *doc;
    struct targets nodes, services, with_vips;
    const struct conf_value **member_of; /* by order of nodes: the last list that has it */
    uint32_t added;
    int64_t checks_max; /* in one list */
    bool is_full;
};

static const struct conf_value *array_of(const struct conf_value *group, const char *name)
{
    const struct conf_value *array = conf_value_child(group, name);
    return array != NULL && conf_value_is_sequence(array) ? array : NULL;
}

static struct targets find_targets(const struct conf_doc *doc, const char *name, const char *noun)
{
    const struct conf_value *map = conf_doc_map(doc, name);
    return (struct targets){.map = map, .index = label_index_make(doc->arena, map), .noun = noun};
}

static struct conf_value *next_match(const struct targets *targets, struct label_search *search)
{
    struct conf_value *object = label_search_next(search);
    while (object != NULL && targets->needs_vips && conf_count(array_of(object, "vips")) == 0)
        object = label_search_next(search);
    return object;
}

/* False if there is no end of it, which is told once. */
static bool count_added(struct apply *apply, struct conf_value *selector)
{
    if (++apply->added <= INSTANCES_MAX)
        return true;
    if (apply->is_full)
        return false;
    apply->is_full = true;
    conf_issue(apply->issues, selector, NULL,
               "selectors match more than %d checks and members in total; that is too many",
               INSTANCES_MAX);
    return false;
}

/* ---------------------------------------------------------------- checks */

/* The list `checks` of the object itself: a template's is for others, too. */
static struct conf_value *own_list(struct apply *apply, struct conf_value *object,
                                   const struct conf_value *list, const struct conf_value *selector)
{
    struct arena *arena = apply->doc->arena;
    struct conf_value *own = conf_value_own(object, "checks");
    if (own != NULL)
        return own;
    const struct conf_value *from = list == NULL ? selector : list;
    own = conf_value_new(arena, CONF_ARRAY, "checks", from->file, from->line);
    conf_value_append(arena, object, own);
    CONF_EACH_TEXT(name, list)
    {
        struct conf_value *copy = conf_arena_take(arena, sizeof(*copy));
        *copy = *name;
        conf_value_append(arena, own, copy);
        copy->parent = name->parent; /* what is wrong with it is told of the template, once */
        copy->order = name->order;
        apply->added++;
    }
    return own;
}

static void add_check(struct apply *apply, const struct conf_value *check,
                      struct conf_value *selector, struct conf_value *object)
{
    struct conf_value *list = conf_value_child(object, "checks");
    if (list != NULL && !conf_value_is_sequence(list))
        return;
    CONF_EACH_TEXT(name, list)
    if (strcmp(name->text, check->name) == 0)
        return;
    if (!count_added(apply, selector))
        return;
    list = own_list(apply, object, list, selector);
    if (list->count == apply->checks_max) {
        conf_issue(apply->issues, selector, NULL, "'%s' has %lld checks already; that is too many",
                   object->name, (long long)apply->checks_max);
        return;
    }
    struct conf_value *name =
        conf_value_new(apply->doc->arena, CONF_STRING, NULL, selector->file, selector->line);
    name->text = check->name;
    name->is_applied = true;
    conf_value_append(apply->doc->arena, list, name);
}

/* An exception that excepts nothing is easily overlooked, because the check runs. */
static void check_exceptions(struct apply *apply, const struct targets *targets,
                             const struct conf_value *text, const struct selector *selector)
{
    bool follows_all = false;
    CONF_EACH_TEXT(other, text->parent)
    follows_all |= strcmp(other->text, "*") == 0;
    for (const struct selector_term *t = selector->terms; t < selector->terms + selector->count;
         t++)
        if (t->is_not && follows_all)
            conf_warn(apply->issues, text,
                      "'%s' excepts nothing, because \"*\" selects all: remove the \"*\"",
                      text->text);
        else if (t->is_not && conf_count(conf_doc_map(apply->doc, "discover")) == 0 &&
                 conf_value_child(targets->map, t->name) == NULL &&
                 !label_index_has_label(&targets->index, t->name))
            conf_warn(apply->issues, text, "'!%s' excepts nothing: no %s has this label or name",
                      t->name, targets->noun);
}

static void apply_check(struct apply *apply, const struct conf_value *check)
{
    struct conf_scope settings = conf_scope_of(apply->doc, "checks.*", check);
    int scope = conf_setting_choice(&settings, "scope");
    const struct targets *targets = scope == EPHOR__SCOPE__NODE  ? &apply->nodes
                                    : scope == EPHOR__SCOPE__VIP ? &apply->with_vips
                                                                 : &apply->services;
    const struct conf_value *selectors = array_of(check, "apply");
    CONF_EACH_TEXT(text, selectors)
    {
        struct selector selector;
        struct conf_value *object;
        uint32_t found = 0;
        if (scope < 0 || apply->is_full || !selector_read(text->text, &selector))
            continue;
        struct label_search search = label_search_begin(&targets->index, &selector);
        for (; !text->is_bad && (object = next_match(targets, &search)) != NULL; found++)
            if (targets != &apply->nodes || conf_check_fits_node(&settings, object))
                add_check(apply, check, text, object);
        if (found == 0 &&
            (targets != &apply->nodes || !conf_models_may_match(apply->doc, &selector)) &&
            (targets != &apply->services || !conf_model_services_may_match(apply->doc, &selector)))
            conf_warn(apply->issues, text, "'%s' matches no %s%s", text->text, targets->noun,
                      conf_value_child(check, "scope") == NULL ? "; for nodes, add scope = \"node\""
                                                               : "");
        else
            check_exceptions(apply, targets, text, &selector);
    }
    CONF_EACH_TEXT(name, array_of(check, "nodes"))
    {
        struct conf_value *node = conf_refer(apply->issues, name, apply->nodes.map, "node");
        if (node != NULL && node->kind == CONF_GROUP)
            add_check(apply, check, name, node);
    }
}

/* ---------------------------------------------------------------- members */

static void add_members(struct apply *apply, struct conf_value *list, struct conf_value *from,
                        struct conf_value *text)
{
    struct arena *arena = apply->doc->arena;
    struct selector selector;
    struct conf_value *node;
    uint32_t found = 0;
    if (!selector_read(text->text, &selector))
        return;
    struct label_search search = label_search_begin(&apply->nodes.index, &selector);
    for (; (node = label_search_next(&search)) != NULL; found++) {
        if (apply->member_of[node->order] == list)
            continue;
        if (!count_added(apply, text))
            return;
        apply->member_of[node->order] = list;
        struct conf_value *member = conf_value_new(arena, CONF_GROUP, NULL, text->file, text->line);
        struct conf_value *name =
            conf_value_new(arena, CONF_STRING, "node", text->file, text->line);
        name->text = node->name;
        conf_value_append(arena, member, name);
        member->bases = conf_arena_take(arena, 2 * sizeof(*member->bases));
        member->bases[0] = from;
        conf_value_append(arena, list, member);
    }
    if (conf_models_may_match(apply->doc, &selector))
        list->may_grow = true;
    else if (found == 0)
        conf_warn(apply->issues, text, "'%s' matches no node", text->text);
}

/* Those that are named are not found once more, wherever they stand. */
static void note_named(struct apply *apply, const struct conf_value *list)
{
    CONF_EACH_GROUP(member, list)
    {
        const struct conf_value *name = conf_value_own(member, "node");
        const struct conf_value *node = name == NULL || name->kind != CONF_STRING
                                            ? NULL
                                            : conf_value_child(apply->nodes.map, name->text);
        if (node != NULL)
            apply->member_of[node->order] = list;
    }
}

static void select_members(struct apply *apply, struct conf_value *list)
{
    struct conf_value *member = list->first, *next;
    while (member != NULL && conf_value_own(member, "select") == NULL)
        member = member->next;
    if (member == NULL)
        return;
    note_named(apply, list);
    member = list->first;
    list->bases = conf_arena_take(apply->doc->arena, (list->count + 1) * sizeof(*list->bases));
    list->first = list->last = NULL;
    list->count = 0;
    for (; member != NULL; member = next) {
        struct conf_value *select = conf_value_own(member, "select");
        next = member->next;
        list->bases[member->order] = member;
        if (select != NULL && conf_value_own(member, "node") != NULL)
            conf_issue(apply->issues, select, NULL,
                       "this member has a node, too; use either node or select");
        if (select == NULL || conf_value_own(member, "node") != NULL) {
            conf_value_append(apply->doc->arena, list, member);
            continue;
        }
        CONF_EACH_TEXT(text, array_of(member, "select"))
        add_members(apply, list, member, text);
    }
}

/* Each list once, where it stands. */
static void select_in(struct apply *apply, const struct conf_value *services)
{
    CONF_EACH_GROUP(service, services)
    {
        struct conf_value *list = conf_value_own(service, "members");
        if (list != NULL && conf_value_is_sequence(list))
            select_members(apply, list);
    }
}

void conf_apply(struct conf_issues *issues, struct conf_doc *doc)
{
    struct apply apply = {.issues = issues, .doc = doc};
    apply.checks_max = conf_row_find(&doc->index, "nodes.*", "checks")->max;
    apply.nodes = find_targets(doc, "nodes", "node");
    apply.services = find_targets(doc, "services", "service");
    apply.with_vips =
        (struct targets){apply.services.map, apply.services.index, "service with VIPs", true};
    apply.member_of =
        conf_arena_take(doc->arena, (apply.nodes.map == NULL ? 1 : apply.nodes.map->count + 1) *
                                        sizeof(*apply.member_of));
    select_in(&apply, conf_value_child(conf_doc_map(doc, "templates"), "services"));
    select_in(&apply, conf_doc_map(doc, "services"));
    CONF_EACH_GROUP(check, conf_doc_map(doc, "checks"))
    apply_check(&apply, check);
}
