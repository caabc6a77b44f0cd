#include "orchestrator/config/expand/profile.h"

#include "orchestrator/config/schema/validate.h"

#include <string.h>

const char conf_profile_requirements[] =
    "The fast profile requires, between all controllers and nodes:\n"
    "  - a round trip below 10 ms, and no packet loss: one lost packet can move an address\n"
    "  - no pauses above 100 ms, such as live migration or snapshots of virtual machines\n"
    "  - nft on the nodes, and disks of controllers that sync within 10 ms\n"
    "During an overload Ephor falls back to the default timing and reports it.\n";

/* Timeouts of checks stay: they would not fall back, and a busy service is not a dead one. */
static const struct fast_default {
    const char *prefix, *name, *text;
} defaults[] = {
    {"vips.*", "lease", "200ms"}, {"checks.*", "interval", "250ms"}, {"checks.*", "retry", "50ms"}};

enum { DEFAULTS = sizeof(defaults) / sizeof(defaults[0]) };

static bool says(const struct conf_scope *scope, const char *name, const char *text)
{
    return strcmp(conf_setting_text(scope, name), text) == 0;
}

bool conf_profile_is_fast(const struct conf_doc *doc)
{
    struct conf_scope recovery = conf_scope_top(doc, "recovery");
    return says(&recovery, "profile", "fast");
}

bool conf_profile_may_hasten(const struct conf_doc *doc)
{
    struct conf_scope quorum = conf_scope_top(doc, "quorum");
    return says(&quorum, "engine", "raft") && says(&quorum, "timing", "lan") &&
           conf_setting(&quorum, "election") == NULL && conf_setting(&quorum, "heartbeat") == NULL;
}

bool conf_profile_changes(const struct conf_row *row)
{
    for (size_t i = 0; i < DEFAULTS && row->path != NULL; i++) {
        const char *name = conf_row_name(row, defaults[i].prefix);
        if (name != NULL && strcmp(name, defaults[i].name) == 0)
            return true;
    }
    return false;
}

/* They get the place of recovery.profile, for messages and the dump. */
static void add_defaults(struct conf_issues *issues, struct conf_doc *doc, const char *prefix,
                         struct conf_value *object)
{
    struct conf_scope scope = conf_scope_of(doc, prefix, object);
    const struct conf_value *profile = conf_value_child(conf_doc_map(doc, "recovery"), "profile");
    for (const struct fast_default *d = defaults; d < defaults + DEFAULTS; d++) {
        if (strcmp(d->prefix, prefix) != 0 || conf_value_child(scope.own, d->name) != NULL ||
            conf_value_child(scope.other, d->name) != NULL)
            continue;
        struct conf_value *value =
            conf_value_new(doc->arena, CONF_STRING, d->name, profile->file, profile->line);
        value->text = d->text;
        conf_value_append(doc->arena, object, value);
        conf_validate_value(issues, doc, conf_row_find(&doc->index, prefix, d->name), value);
    }
}

static void hasten_checks(struct conf_issues *issues, struct conf_doc *doc,
                          const struct conf_value *names)
{
    if (names == NULL || !conf_value_is_sequence(names))
        return;
    CONF_EACH_TEXT(name, names)
    {
        struct conf_value *check = conf_value_child(conf_doc_map(doc, "checks"), name->text);
        if (check == NULL || check->kind != CONF_GROUP)
            continue;
        struct conf_scope scope = conf_scope_of(doc, "checks.*", check);
        if (conf_setting_bool(&scope, "failover") && says(&scope, "scope", "member") &&
            !says(&scope, "type", "passive") && !says(&scope, "type", "compare"))
            add_defaults(issues, doc, "checks.*", check);
    }
}

void conf_profile_apply(struct conf_issues *issues, struct conf_doc *doc)
{
    if (!conf_profile_is_fast(doc))
        return;
    CONF_EACH_GROUP(vip, conf_doc_map(doc, "vips"))
    add_defaults(issues, doc, "vips.*", vip);
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    {
        struct conf_scope scope = conf_scope_of(doc, "services.*", service);
        const struct conf_value *vips = conf_value_child(service, "vips");
        if (vips != NULL && vips->count > 0 && says(&scope, "mode", "act"))
            hasten_checks(issues, doc, conf_value_child(service, "checks"));
    }
}
