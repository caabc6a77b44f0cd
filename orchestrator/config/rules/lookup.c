/* Questions about the objects of a configuration, which its rules and its build both ask. */
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/rules/rules.h"

#include <string.h>

enum { GUESSES_MAX = 20 }; /* errors with one: it looks at all names, of which there may be many */

struct conf_value *conf_refer(struct conf_issues *issues, struct conf_value *name,
                              const struct conf_value *map, const char *noun)
{
    char quote[CONF_QUOTE_SIZE], text[CONF_QUOTE_SIZE];
    struct conf_guess guess;
    struct conf_value *found = conf_value_child(map, name->text);
    if (found != NULL)
        return found->kind == CONF_GROUP ? found : NULL;
    conf_guess_init(&guess, name->text);
    CONF_EACH_GROUP(other, issues->errors < GUESSES_MAX ? map : NULL)
    conf_guess_try(&guess, other->name);
    conf_issue(issues, name, NULL, "there is no %s '%s'%s", noun,
               conf_text_quote(name->text, quote), conf_guess_text(&guess, text));
    return NULL;
}

bool conf_is_repeated(struct conf_issues *issues, const struct conf_value *array,
                      struct conf_value *name)
{
    CONF_EACH_TEXT(other, array)
    {
        if (other == name)
            return false;
        if (strcmp(other->text, name->text) == 0) {
            conf_issue(issues, name, NULL, "'%s' is here twice", name->text);
            return true;
        }
    }
    return false;
}

bool conf_service_is_plain(const struct conf_value *service)
{
    for (const struct conf_value *child = service->first; child != NULL; child = child->next)
        if (strcmp(child->name, "members") != 0 && strcmp(child->name, "checks") != 0 &&
            strcmp(child->name, "vips") != 0 && strcmp(child->name, "labels") != 0)
            return false;
    return true;
}

bool conf_lease_may_rely_on_promises(const struct conf_doc *doc, const struct conf_scope *vip)
{
    return conf_setting_bool(vip, "promises") && !conf_profile_is_fast(doc) &&
           conf_setting_u32(vip, "lease") >= CONF_FALLBACK_LEASE_MS;
}

int conf_node_transport(const struct conf_doc *doc, const struct conf_value *node)
{
    struct conf_scope scope = conf_scope_of(doc, "nodes.*", node);
    return conf_setting_choice(&scope, "transport");
}

struct conf_scope conf_scope_ssh(const struct conf_doc *doc, const struct conf_value *node)
{
    struct conf_scope scope = conf_scope_top(doc, "ssh");
    scope.other = scope.own;
    scope.own = conf_value_child(node, "ssh");
    return scope;
}

int conf_service_run(const struct conf_scope *service)
{
    bool is_said = conf_setting(service, "run") != NULL;
    if (is_said)
        return conf_setting_choice(service, "run");
    /* Most agents must not start it twice: a file system, for example. */
    return conf_value_child(service->own, "agent") != NULL &&
                   !conf_setting_bool(service, "promotable") &&
                   !conf_setting_is(service, "active", "all")
               ? EPHOR__RUN_MODE__ACTIVE_ONLY
               : EPHOR__RUN_MODE__EVERYWHERE;
}

struct conf_value *conf_service_action(const struct conf_value *service)
{
    static const char *const names[] = {"restart", "start", "stop", "promote",
                                        "demote",  "agent", "vips"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct conf_value *value = conf_value_child(service, names[i]);
        if (conf_count(value) > 0)
            return value;
    }
    return NULL;
}
