/* Receivers: what each way of telling needs, when and of what they may be told, and their part of
 * the policy. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/expand/labels.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/machine/notifications.h"
#include "orchestrator/machine/policy/receiver_roles.h"

#include <string.h>

enum { REPEAT_MS = 4 * 3600 * 1000, REPEAT_ALERTMANAGER_MS = 60 * 1000 };

/* ---------------------------------------------------------------- rules */

static const struct way { /* by enum Ephor__ReceiverKind */
    const char *needs;
    const char *settings[6];
} ways[] = {
    {"to", {"to", "from", "server"}},
    {"url", {"url", "template", "pager"}},
    {"command", {"command", "to", "pager"}},
    {"url", {"url"}},
};

static bool is_among(const char *const *names, const char *name)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

static bool says(const struct conf_value *value)
{
    return value != NULL &&
           (conf_value_is_sequence(value) ? value->count > 0 : value->text != NULL && *value->text);
}

/* What the other ways take does nothing here, unless it says no more than the default. */
static void check_way(struct conf_issues *issues, struct conf_value *receiver,
                      const struct conf_scope *scope)
{
    static const char *const all[] = {"to", "from", "server", "url", "template", "command", NULL};
    int kind = conf_setting_choice(scope, "type");
    if (kind < 0)
        return;
    const struct conf_value *needed = conf_value_child(receiver, ways[kind].needs);
    bool is_secret = kind == EPHOR__RECEIVER_KIND__WEBHOOK && /* who knows the URL may post there */
                     says(conf_value_child(receiver, "secret"));
    if (!says(needed) && (needed == NULL || !needed->is_bad) && !is_secret)
        conf_issue(issues, receiver, ways[kind].needs, "is missing; type \"%s\" needs it",
                   conf_setting_text(scope, "type"));
    for (const char *const *name = all; *name != NULL; name++) {
        const struct conf_value *value = conf_value_child(receiver, *name);
        const struct conf_row *row = conf_row_find(&scope->doc->index, "receivers.*", *name);
        bool is_default = value != NULL && value->kind == CONF_STRING && row->fallback != NULL &&
                          strncmp(row->fallback + 1, value->text, strlen(value->text)) == 0;
        if (says(value) && !is_default && !is_among(ways[kind].settings, *name))
            conf_warn(issues, value, "has no effect with type \"%s\"",
                      conf_setting_text(scope, "type"));
    }
    const struct conf_value *pager = conf_value_child(receiver, "pager");
    if (pager != NULL && conf_setting_bool(scope, "pager") &&
        !is_among(ways[kind].settings, "pager"))
        conf_warn(issues, pager, "has no effect with type \"%s\"",
                  conf_setting_text(scope, "type"));
}

static void check_address(struct conf_issues *issues, struct conf_value *to)
{
    const char *sign = strchr(to->text, '@');
    if (sign == NULL || sign == to->text || sign[1] == '\0' ||
        strpbrk(to->text, " \t\n<>,") != NULL)
        conf_issue(issues, to, NULL, "'%.80s' is not an e-mail address such as ops@example.org",
                   to->text);
}

static void check_url(struct conf_issues *issues, struct conf_value *url, const char *const *begins)
{
    if (!says(url) || url->is_bad)
        return;
    for (const char *const *begin = begins; *begin != NULL; begin++)
        if (text_starts_with(url->text, *begin) && url->text[strlen(*begin)] != '\0' &&
            strpbrk(url->text, " \t\n") == NULL)
            return;
    conf_issue(issues, url, NULL, "'%.80s' is not an address that begins with %s or %s", url->text,
               begins[0], begins[1]);
}

/* Does it find any service or node? */
static void check_selector(struct conf_issues *issues, const struct conf_doc *doc,
                           const struct conf_value *text)
{
    static const char *const maps[] = {"services", "nodes"};
    struct selector selector;
    if (text->is_bad || strcmp(text->text, SELECT_EPHOR) == 0 ||
        !selector_read(text->text, &selector) || conf_models_may_match(doc, &selector))
        return;
    for (size_t i = 0; i < 2; i++)
        CONF_EACH_GROUP(object, conf_doc_map(doc, maps[i]))
    if (conf_selector_matches(&selector, object))
        return;
    conf_warn(issues, text, "'%s' matches no service and no node", text->text);
}

static const struct conf_value *array_of(const struct conf_value *group, const char *name)
{
    const struct conf_value *array = conf_value_child(group, name);
    return array != NULL && conf_value_is_sequence(array) ? array : NULL;
}

/* Marks the objects that the selector finds, and returns how many of them were not marked yet. */
static size_t mark_selected(const char *text, const struct conf_value *objects, bool *is_found)
{
    struct selector selector;
    size_t count = 0;
    if (!selector_read(text, &selector))
        return 0;
    CONF_EACH_GROUP(object, objects)
    {
        if (is_found[object->order] || !conf_selector_matches(&selector, object))
            continue;
        is_found[object->order] = true;
        count++;
    }
    return count;
}

/* Where teams divide the objects by labels, a mistyped label would hide an outage from all. */
static void check_coverage(struct conf_issues *issues, struct conf_doc *doc, const char *map)
{
    const struct conf_value *objects = conf_doc_map(doc, map);
    size_t count = 0;
    if (objects == NULL)
        return;
    bool *is_found = conf_arena_take(doc->arena, objects->count + 1);
    CONF_EACH_GROUP(receiver, conf_doc_map(doc, "receivers"))
    {
        if (conf_count(array_of(receiver, "select")) == 0)
            return;
        CONF_EACH_TEXT(selector, array_of(receiver, "select"))
        count += mark_selected(selector->text, objects, is_found);
    }
    CONF_EACH_GROUP(object, objects)
    {
        if (count == 0 || is_found[object->order])
            continue;
        conf_warn(issues, object,
                  "no receiver selects it (%zu of the %s in all): correct its labels, or add a "
                  "receiver without select",
                  objects->count - count, map);
        return;
    }
}

static void check_operators(struct conf_issues *issues, const struct conf_value *receivers)
{
    enum { FEW_TEAMS = 32 };
    size_t teams = 0;
    CONF_EACH_GROUP(receiver, receivers)
    {
        teams += conf_count(array_of(receiver, "select")) > 0;
        CONF_EACH_TEXT(selector, array_of(receiver, "select"))
        if (strcmp(selector->text, SELECT_EPHOR) == 0)
            return;
    }
    if (teams > FEW_TEAMS)
        conf_warn(issues, receivers,
                  "all %zu teams get the warnings of Ephor itself: add \"%s\" to the select of "
                  "those who operate it",
                  teams, SELECT_EPHOR);
}

void conf_rules_receivers(struct conf_issues *issues, struct conf_doc *doc)
{
    static const char *const mail[] = {"smtp://", "smtps://", NULL};
    static const char *const web[] = {"http://", "https://", NULL};
    CONF_EACH_GROUP(receiver, conf_doc_map(doc, "receivers"))
    {
        struct conf_scope scope = conf_scope_of(doc, "receivers.*", receiver);
        const struct conf_value *command = array_of(receiver, "command");
        check_way(issues, receiver, &scope);
        if (conf_setting_choice(&scope, "type") == EPHOR__RECEIVER_KIND__EMAIL)
            CONF_EACH_TEXT(to, array_of(receiver, "to"))
        check_address(issues, to);
        if (says(conf_value_child(receiver, "from")))
            check_address(issues, conf_value_child(receiver, "from"));
        check_url(issues, conf_value_child(receiver, "server"), mail);
        check_url(issues, conf_value_child(receiver, "url"), web);
        if (says(command) && !command->is_bad && command->first->text[0] != '/')
            conf_issue(issues, command->first, NULL,
                       "'%.80s' is not an absolute path; every controller needs the program at the "
                       "same path",
                       command->first->text);
        CONF_EACH_TEXT(selector, array_of(receiver, "select"))
        check_selector(issues, doc, selector);
    }
    check_operators(issues, conf_doc_map(doc, "receivers"));
    check_coverage(issues, doc, "nodes");
    check_coverage(issues, doc, "services");
}

/* ---------------------------------------------------------------- the policy */

/* The numbers of all objects that one of the selectors finds. */
static uint32_t *find_objects(struct conf *conf, const Ephor__Receiver *receiver, const char *map,
                              size_t *count)
{
    const struct conf_value *objects = conf_doc_map(&conf->doc, map);
    size_t room = receiver->n_select == 0 || objects == NULL ? 0 : objects->count;
    bool *is_found = conf_arena_take(&conf->arena, room + 1);
    for (size_t i = 0; i < receiver->n_select; i++)
        *count += mark_selected(receiver->select[i], objects, is_found);
    uint32_t *numbers = conf_arena_take(&conf->arena, (*count + 1) * sizeof(numbers[0]));
    for (uint32_t i = 0, used = 0; used < *count; i++)
        if (is_found[i])
            numbers[used++] = i;
    return numbers;
}

/* The name of one that came along, or a path. */
static const char *template_of(const struct conf_scope *scope)
{
    const char *text = conf_setting_text(scope, "template");
    return strchr(text, '/') == NULL ? text : conf_setting_path(scope, "template");
}

static void fill_way(struct conf *conf, const struct conf_scope *scope, Ephor__Receiver *receiver)
{
    bool is_mail = receiver->kind == EPHOR__RECEIVER_KIND__EMAIL;
    receiver->to = conf_build_texts(conf, scope, "to", &receiver->n_to);
    receiver->url = conf_borrow(conf_setting_text(scope, is_mail ? "server" : "url"));
    if (receiver->kind == EPHOR__RECEIVER_KIND__WEBHOOK)
        receiver->template_ = conf_borrow(template_of(scope));
    receiver->command = conf_build_texts(conf, scope, "command", &receiver->n_command);
}

static Ephor__Receiver *build_receiver(struct conf *conf, const struct conf_value *from)
{
    struct conf_scope scope = conf_scope_of(&conf->doc, "receivers.*", from);
    Ephor__Receiver *receiver = conf_arena_take(&conf->arena, sizeof(*receiver));
    ephor__receiver__init(receiver);
    receiver->name = conf_borrow(from->name);
    conf_build_fields(&scope, "receivers", receiver);
    fill_way(conf, &scope, receiver);
    receiver->severity = conf_setting_is(&scope, "severity", "critical")
                             ? EPHOR__STATE__STATE_CRITICAL
                             : EPHOR__STATE__STATE_WARNING;
    receiver->repeat_ms =
        conf_setting(&scope, "repeat") != NULL                 ? conf_setting_u32(&scope, "repeat")
        : receiver->kind == EPHOR__RECEIVER_KIND__ALERTMANAGER ? REPEAT_ALERTMANAGER_MS
                                                               : REPEAT_MS;
    receiver->hours = conf_build_hours(&conf->arena, &scope, &receiver->n_hours);
    receiver->select = conf_build_texts(conf, &scope, "select", &receiver->n_select);
    receiver->services = find_objects(conf, receiver, "services", &receiver->n_services);
    receiver->nodes = find_objects(conf, receiver, "nodes", &receiver->n_nodes);
    return receiver;
}

void conf_build_receivers(struct conf *conf, Ephor__Policy *policy)
{
    const struct conf_value *receivers = conf_doc_map(&conf->doc, "receivers");
    size_t room = receivers == NULL ? 1 : receivers->count + 1;
    policy->receivers = conf_arena_take(&conf->arena, room * sizeof(policy->receivers[0]));
    CONF_EACH_GROUP(receiver, receivers)
    policy->receivers[policy->n_receivers++] = build_receiver(conf, receiver);
}
