/* Turns Icinga 2's objects into definitions, and reports those that have no counterpart. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/icinga.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- names and settings */

/* Icinga allows any name, but ours appear in comments and lists. */
static const char *clean(struct nagios *nagios, const char *text)
{
    char line[NAGIOS_NAME_SIZE];
    nagios_copy_line(line, sizeof(line), text != NULL ? text : "");
    return conf_arena_text(&nagios->arena, line);
}

/* Returns a key of `definitions`. That of a service is also its key among the assignments. */
static const char *make_key(struct nagios *nagios, const char *host, const char *service)
{
    return conf_arena_format(&nagios->arena, "%s%s%s", clean(nagios, host),
                             service[0] != '\0' ? "\n" : "", clean(nagios, service));
}

static struct nagios_definition *find_definition(const struct icinga *icinga, const char *key)
{
    const struct nagios_entry *entry = nagios_find(&icinga->definitions, key);
    return entry == NULL ? NULL : entry->value;
}

static void set_text(struct nagios *nagios, struct nagios_definition *definition,
                     const char *setting, const char *text)
{
    if (text != NULL && text[0] != '\0')
        nagios_set_literal(nagios, definition, setting, clean(nagios, text));
}

static void add_name(struct nagios *nagios, struct nagios_definition *definition,
                     const char *setting, const char *name)
{
    const char *list = nagios_get(definition, setting);
    char longer[16 * NAGIOS_NAME_SIZE];
    if (text_format(longer, sizeof(longer), "%s" NAGIOS_LITERAL "%s", list != NULL ? list : "",
                    clean(nagios, name)))
        nagios_set_literal(nagios, definition, setting, longer);
    else
        nagios_note(nagios, &definition->place, "left out: %s beyond %zu bytes", setting,
                    sizeof(longer));
}

static void join_group(struct icinga *icinga, struct nagios_definition *member, const char *name)
{
    struct nagios *nagios = icinga->nagios;
    bool is_host = member->type == NAGIOS_HOST;
    const char *key = make_key(nagios, name, nagios_type_names[member->type]);
    add_name(nagios, member, is_host ? "hostgroups" : "servicegroups", name);
    if (nagios_add(nagios, &icinga->groups, key)->count++ == 0)
        set_text(
            nagios,
            nagios_define(nagios, is_host ? NAGIOS_HOSTGROUP : NAGIOS_SERVICEGROUP, &member->place),
            is_host ? "hostgroup_name" : "servicegroup_name", name);
}

/* ---------------------------------------------------------------- hosts and services */

static void report_unused(struct nagios *nagios, const json_t *object,
                          const struct nagios_place *at)
{
    if (json_text(object, "event_command")[0] != '\0')
        nagios_note(nagios, at, "left out: the event_command '%.60s'; see restart in ephor.conf(5)",
                    json_text(object, "event_command"));
    if (icinga_number(object, "acknowledgement") > 0)
        nagios_note(nagios, at, "left out: the acknowledgement of '%.100s'; use 'ephorctl ack'",
                    json_text(object, "__name"));
    if (json_flag(object, "volatile") && json_flag(object, "enable_active_checks"))
        nagios_note(
            nagios, at,
            "left out: 'volatile' of active checks; Ephor notifies about changes of the state");
    nagios_hint(nagios, at,
                "display names, notes, URLs, icons, and variables that no command "
                "uses are not imported");
}

static void copy_settings(struct nagios *nagios, const json_t *object,
                          struct nagios_definition *definition)
{
    static const char *const numbers[][2] = {{"check_interval", "check_interval"},
                                             {"retry_interval", "retry_interval"},
                                             {"max_check_attempts", "max_check_attempts"},
                                             {"enable_active_checks", "active_checks_enabled"},
                                             {"enable_passive_checks", "passive_checks_enabled"},
                                             {"enable_notifications", "notifications_enabled"},
                                             {"volatile", "is_volatile"},
                                             {"enable_flapping", "flap_detection_enabled"}};
    char text[32];
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        const json_t *value = json_object_get(object, numbers[i][0]);
        if (value != NULL && !json_is_number(value) && !json_is_boolean(value))
            nagios_note(nagios, &definition->place,
                        NAGIOS_MISSING
                        "the %s of '%.100s' has the wrong type; save the answers unchanged",
                        numbers[i][0], json_text(object, "name"));
        text_format(text, sizeof(text), "%.12g",
                    json_is_true(value) ? 1 : json_number_value(value));
        nagios_set_literal(nagios, definition, numbers[i][1], text);
    }
    set_text(nagios, definition, "check_command", json_text(object, "check_command"));
    set_text(nagios, definition, "check_period", json_text(object, "check_period"));
}

/* Returns NULL if the key is taken. */
static struct nagios_definition *define_checkable(struct icinga *icinga, const char *key,
                                                  const json_t *host, const json_t *object,
                                                  const struct nagios_place *at)
{
    struct nagios *nagios = icinga->nagios;
    struct nagios_entry *entry = nagios_add(nagios, &icinga->definitions, key);
    const char *period = json_text(object, "check_period");
    if (entry->value != NULL) {
        nagios_note(nagios, at,
                    NAGIOS_MISSING "'%.100s' differs from another name only in control "
                                   "characters or after %d bytes; rename it",
                    key, NAGIOS_NAME_SIZE - 1);
        return NULL;
    }
    struct nagios_definition *definition = entry->value =
        nagios_define(nagios, object == host ? NAGIOS_HOST : NAGIOS_SERVICE, at);
    copy_settings(nagios, object, definition);
    if (period[0] != '\0' && json_object_get(icinga->objects[ICINGA_PERIOD], period) == NULL)
        nagios_note(nagios, at,
                    NAGIOS_MISSING "the time period '%.60s'; import "
                                   "/v1/objects/timeperiods, too",
                    period);
    FOR_EACH_JSON (group, json_object_get(object, "groups"))
        join_group(icinga, definition, json_string_value(group));
    definition->lacks_check = !icinga_define_command(icinga, host, object, definition);
    report_unused(nagios, object, at);
    return definition;
}

static void define_host(struct icinga *icinga, const json_t *host, const struct nagios_place *at)
{
    struct nagios *nagios = icinga->nagios;
    const char *name = json_text(host, "name"), *address = json_text(host, "address");
    struct nagios_definition *definition =
        define_checkable(icinga, make_key(nagios, name, ""), host, host, at);
    if (definition == NULL)
        return;
    set_text(nagios, definition, "host_name", name);
    set_text(nagios, definition, "address",
             address[0] != '\0' ? address : json_text(host, "address6"));
}

static void define_service(struct icinga *icinga, const json_t *service,
                           const struct nagios_place *at)
{
    struct nagios *nagios = icinga->nagios;
    const char *name = json_text(service, "name"), *host_name = json_text(service, "host_name");
    const json_t *host = json_object_get(icinga->objects[ICINGA_HOST], host_name);
    if (host == NULL) {
        nagios_note(nagios, at,
                    NAGIOS_MISSING "the host of a service; import /v1/objects/hosts, "
                                   "too, without a filter");
        return;
    }
    struct nagios_definition *definition =
        define_checkable(icinga, make_key(nagios, host_name, name), host, service, at);
    if (definition == NULL)
        return;
    set_text(nagios, definition, "service_description", name);
    add_name(nagios, definition, "host_name", host_name);
}

/* ---------------------------------------------------------------- dependencies */

/* Returns why Ephor would suppress notifications that Icinga sends, or NULL. */
static const char *find_obstacle(const json_t *dependency, const struct nagios_definition *child,
                                 const struct nagios_definition *parent)
{
    if (child == NULL || parent == NULL || parent->lacks_check)
        return "refers to a check that is not imported";
    if (child->type != parent->type)
        return "is between a host and a service";
    if (!json_flag(dependency, "disable_notifications") && !json_flag(dependency, "disable_checks"))
        return "suppresses nothing";
    if (json_text(dependency, "period")[0] != '\0')
        return "has a period";
    if (child->type == NAGIOS_SERVICE && json_text(dependency, "redundancy_group")[0] != '\0')
        return "has a redundancy_group";
    FOR_EACH_JSON (state, json_object_get(dependency, "states"))
        if (json_string_length(state) > 0 &&
            text_has_word("Critical Down", json_string_value(state)))
            return "accepts a parent that is down";
    return NULL;
}

static void define_dependency(struct icinga *icinga, const json_t *dependency,
                              const struct nagios_place *at)
{
    struct nagios *nagios = icinga->nagios;
    const char *host = json_text(dependency, "child_host_name");
    const char *child_key = make_key(nagios, host, json_text(dependency, "child_service_name"));
    const char *parent_key = make_key(nagios, json_text(dependency, "parent_host_name"),
                                      json_text(dependency, "parent_service_name"));
    struct nagios_definition *child = find_definition(icinga, child_key);
    const char *obstacle = find_obstacle(dependency, child, find_definition(icinga, parent_key));
    if (strcmp(parent_key, host) == 0) /* Every service depends on its node. */
        return;
    if (obstacle != NULL) {
        nagios_note(nagios, at, "left out: the dependency '%.60s' %s",
                    json_text(dependency, "name"), obstacle);
    } else if (child->type == NAGIOS_HOST) {
        add_name(nagios, child, "parents", parent_key);
    } else {
        struct nagios_definition *definition = nagios_define(nagios, NAGIOS_SERVICEDEPENDENCY, at);
        nagios_set_literal(nagios, definition, "child", child_key);
        nagios_set_literal(nagios, definition, "parent", parent_key);
    }
}

/* ---------------------------------------------------------------- other types */

static void index_zone(struct icinga *icinga, const json_t *zone, const struct nagios_place *at)
{
    (void)at;
    FOR_EACH_JSON (endpoint, json_object_get(zone, "endpoints"))
        if (json_is_string(endpoint))
            nagios_add(icinga->nagios, &icinga->zones, json_string_value(endpoint))->value =
                (void *)(uintptr_t)zone;
}

static void define_period(struct icinga *icinga, const json_t *period,
                          const struct nagios_place *at)
{
    struct nagios *nagios = icinga->nagios;
    json_t *ranges = json_object_get(period, "ranges"), *times;
    const char *day, *name = json_text(period, "name");
    if (json_array_size(json_object_get(period, "includes")) > 0) {
        nagios_note(nagios, at, "time period '%.60s' includes others: imported as 24x7", name);
        return;
    }
    struct nagios_definition *definition = nagios_define(nagios, NAGIOS_TIMEPERIOD, at);
    json_object_foreach(ranges, day, times) if (json_is_string(times))
        nagios_set_literal(nagios, definition, day, json_string_value(times));
    FOR_EACH_JSON (excluded, json_object_get(period, "excludes"))
        add_name(nagios, definition, "exclude", json_string_value(excluded));
    set_text(nagios, definition, "timeperiod_name", name);
}

/* Only Icinga can expand a notification's command, but labels preserve who is responsible. */
static void label_recipients(struct icinga *icinga, const json_t *notification,
                             const struct nagios_place *at)
{
    struct nagios *nagios = icinga->nagios;
    struct nagios_definition *object =
        find_definition(icinga, make_key(nagios, json_text(notification, "host_name"),
                                         json_text(notification, "service_name")));
    char label[NAGIOS_NAME_SIZE];
    if (object == NULL || !nagios_is_on(object, "notifications_enabled", true))
        return;
    for (int i = 0; i < 2; i++) {
        FOR_EACH_JSON (recipient, json_object_get(notification, i == 0 ? "users" : "user_groups")) {
            text_format(label, sizeof(label), "tell-%s",
                        clean(nagios, json_string_value(recipient)));
            join_group(icinga, object, label);
            nagios_note(nagios, at,
                        "left out: notifications by '%.60s'; add a receiver with "
                        "select = [ \"%s\" ]",
                        json_text(notification, "command"), nagios_group_label(nagios, label));
        }
    }
}

static void report_downtime(struct icinga *icinga, const json_t *downtime,
                            const struct nagios_place *at)
{
    if (json_text(downtime, "scheduled_by")[0] == '\0')
        nagios_note(icinga->nagios, at,
                    "left out: the %sdowntime '%.100s'; see 'ephorctl downtime --help'",
                    json_object_get(downtime, "ranges") != NULL ? "recurring " : "",
                    json_text(downtime, "comment"));
}

static void report_comment(struct icinga *icinga, const json_t *comment,
                           const struct nagios_place *at)
{
    (void)comment;
    nagios_note(icinga->nagios, at, "left out: comments");
}

/* ---------------------------------------------------------------- all objects */

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Icinga's order changes with each start. Sorting gives the same names in every import. */
static void visit(struct icinga *icinga, enum icinga_type type,
                  void (*define)(struct icinga *, const json_t *, const struct nagios_place *))
{
    struct nagios *nagios = icinga->nagios;
    json_t *objects = icinga->objects[type], *object;
    const char *name,
        **names = conf_arena_take(&nagios->arena, (json_object_size(objects) + 1) * sizeof(name));
    size_t count = 0;
    json_object_foreach(objects, name, object) names[count++] = name;
    qsort(names, count, sizeof(name), compare_names);
    for (size_t i = 0; i < count; i++) {
        object = json_object_get(objects, names[i]);
        const json_t *source = json_object_get(object, "source_location");
        double line = icinga_number(source, "first_line");
        struct nagios_place at = {
            clean(nagios, source != NULL ? json_text(source, "path") : names[i]),
            line > 0 && line < UINT32_MAX ? (uint32_t)line : 0};
        define(icinga, object, &at);
    }
    /* An empty answer does not name its type, so only their number shows that one was not saved. */
    if (count == 0 && icinga->answer_count < ICINGA_TYPES)
        nagios_note(nagios, NULL, "left out: any /v1/objects/%s, because the files contain none",
                    icinga_types[type].plural);
}

void icinga_define(struct icinga *icinga)
{
    visit(icinga, ICINGA_ZONE, index_zone);
    visit(icinga, ICINGA_PERIOD, define_period);
    visit(icinga, ICINGA_HOST, define_host);
    visit(icinga, ICINGA_SERVICE, define_service);
    visit(icinga, ICINGA_DEPENDENCY, define_dependency);
    visit(icinga, ICINGA_NOTIFICATION, label_recipients);
    visit(icinga, ICINGA_SCHEDULED_DOWNTIME, report_downtime);
    visit(icinga, ICINGA_DOWNTIME, report_downtime);
    visit(icinga, ICINGA_COMMENT, report_comment);
}
