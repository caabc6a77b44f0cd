/* What an import of Nagios' configuration keeps by name, and what it has to say. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/import.h"

#include <search.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SUMMARY_MAX = 20 /* lines of a sort that somebody reads on a terminal */ };

/* ---------------------------------------------------------------- maps */

static int compare(const void *a, const void *b)
{
    return strcmp(((const struct nagios_entry *)a)->key, ((const struct nagios_entry *)b)->key);
}

static void keep(void *entry)
{
    (void)entry; /* the arena has it */
}

struct nagios_entry *nagios_find(const struct nagios_map *map, const char *key)
{
    struct nagios_entry wanted = {.key = key};
    struct nagios_entry *const *found = tfind(&wanted, &map->root, compare);
    return found == NULL ? NULL : *found;
}

struct nagios_entry *nagios_add(struct nagios *nagios, struct nagios_map *map, const char *key)
{
    struct nagios_entry *entry = nagios_find(map, key);
    if (entry != NULL)
        return entry;
    entry = conf_arena_take(&nagios->arena, sizeof(*entry));
    entry->key = conf_arena_text(&nagios->arena, key);
    PRE(tsearch(entry, &map->root, compare) != NULL);
    if (map->last == NULL)
        map->first = entry;
    else
        map->last->next = entry;
    map->last = entry;
    map->count++;
    return entry;
}

void nagios_map_close(struct nagios_map *map)
{
    tdestroy(map->root, keep);
    *map = (struct nagios_map){0};
}

void nagios_init(struct nagios *nagios)
{
    *nagios = (struct nagios){.interval_length_s = 60,
                              .service_timeout_s = 60,
                              .host_timeout_s = 30,
                              .date_format = "%m-%d-%Y\\ %H:%M:%S"};
}

void nagios_close(struct nagios *nagios)
{
    nagios_map_close(&nagios->files);
    nagios_map_close(&nagios->notes);
    nagios_map_close(&nagios->hints);
    nagios_map_close(&nagios->templates);
    nagios_map_close(&nagios->assignments);
    nagios_map_close(&nagios->labels);
    nagios_map_close(&nagios->receivers);
    nagios_map_close(&nagios->groups);
    for (int i = 0; i < NAGIOS_TYPES; i++)
        nagios_map_close(&nagios->by_name[i]);
    arena_close(&nagios->arena);
}

/* ---------------------------------------------------------------- notes */

enum sort { CHANGED = 1, LEFT_OUT = 2, MISSING = 4 };

static enum sort sort_of(const char *note)
{
    if (text_starts_with(note, NAGIOS_MISSING))
        return MISSING;
    return text_starts_with(note, "left out: ") ? LEFT_OUT : CHANGED;
}

void nagios_copy_line(char *line, size_t size, const char *text)
{
    text_sanitize(line, size, text, strlen(text));
    while ((line = strchr(line, '\n')) != NULL)
        *line = ' ';
}

__attribute__((format(printf, 4, 0))) static void add_note(struct nagios *nagios,
                                                           struct nagios_map *notes,
                                                           const struct nagios_place *at,
                                                           const char *fmt, va_list args)
{
    char raw[512], text[512];
    vsnprintf(raw, sizeof(raw), fmt, args);
    nagios_copy_line(text, sizeof(text), raw);
    enum sort sort = sort_of(text);
    nagios->is_incomplete |= sort == MISSING;
    /* Graver notes have a higher limit, so that the others cannot displace them. */
    if (notes->count >= NAGIOS_NOTES_MAX * (uint32_t)sort && nagios_find(notes, text) == NULL)
        snprintf(text, sizeof(text), "more of other kinds");
    struct nagios_entry *entry = nagios_add(nagios, notes, text);
    if (entry->count++ > 0 || at == NULL)
        return;
    struct nagios_place *place = entry->value = conf_arena_take(&nagios->arena, sizeof(*place));
    *place = *at;
}

void nagios_note(struct nagios *nagios, const struct nagios_place *at, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_note(nagios, &nagios->notes, at, fmt, args);
    va_end(args);
}

void nagios_hint(struct nagios *nagios, const struct nagios_place *at, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_note(nagios, &nagios->hints, at, fmt, args);
    va_end(args);
}

/* max: of each sort, and then how many more there are. */
static void tell(const struct nagios_map *notes, int sorts, const char *prefix, uint32_t max,
                 struct buf *out)
{
    uint32_t count = 0;
    for (const struct nagios_entry *note = notes->first; note != NULL; note = note->next) {
        const struct nagios_place *place = note->value;
        int sort = (int)sort_of(note->key);
        if ((sorts & sort) == 0 || count++ >= max)
            continue;
        buf_format(out, "%s%5u x %s", prefix, note->count, note->key);
        if (place != NULL)
            buf_format(out, " (%s%s:%u)", note->count > 1 ? "first " : "", place->file,
                       place->line);
        buf_text(out, "\n");
    }
    if (count > max)
        buf_format(out, "%s        and %u more, at the end of the configuration\n", prefix,
                   count - max);
}

void nagios_write_notes(const struct nagios *nagios, const char *prefix, struct buf *out)
{
    tell(&nagios->notes, MISSING, prefix, UINT32_MAX, out);
    tell(&nagios->notes, LEFT_OUT, prefix, UINT32_MAX, out);
    tell(&nagios->notes, CHANGED, prefix, UINT32_MAX, out);
    tell(&nagios->hints, LEFT_OUT | CHANGED, prefix, UINT32_MAX, out);
}

void nagios_write_summary(const struct nagios *nagios, struct buf *out)
{
    struct buf text;
    uint32_t services = nagios->assignments.count;
    buf_init(&text, NAGIOS_OUTPUT_MAX);
    tell(&nagios->notes, MISSING, "", SUMMARY_MAX, &text);
    tell(&nagios->notes, LEFT_OUT, "", SUMMARY_MAX, &text);
    if (services > nagios->written[2])
        buf_format(out, "Left out, with %u of %u services:\n", services - nagios->written[2],
                   services);
    else if (text.size > 0)
        buf_text(out, "Left out:\n");
    buf_text(out, buf_string(&text));
    buf_clear(&text);
    tell(&nagios->notes, CHANGED, "", SUMMARY_MAX, &text);
    if (text.size > 0)
        buf_format(out, "Changed:\n%s", buf_string(&text));
    if (nagios->hints.count > 0)
        buf_format(out, "Minor remarks, at the end of the configuration: %u\n",
                   nagios->hints.count);
    buf_close(&text);
}

/* ---------------------------------------------------------------- settings without use */

bool nagios_wants(struct nagios *nagios, enum nagios_type type, const struct nagios_place *at,
                  const char *name, const char *value)
{
    static const char *const wanted[NAGIOS_TYPES] = {
        [NAGIOS_COMMAND] = "use command_name command_line",
        [NAGIOS_HOST] =
            "use host_name alias display_name address address6 parents hostgroups check_command "
            "check_interval retry_interval check_period max_check_attempts "
            "active_checks_enabled "
            "passive_checks_enabled check_freshness freshness_threshold "
            "notifications_enabled notification_interval notification_options "
            "notification_period contacts contact_groups",
        [NAGIOS_HOSTGROUP] = "use hostgroup_name members hostgroup_members",
        [NAGIOS_CONTACT] = "use contact_name contactgroups email pager "
                           "service_notification_commands service_notification_options "
                           "service_notification_period service_notifications_enabled "
                           "host_notification_commands host_notification_options "
                           "host_notification_period host_notifications_enabled",
        [NAGIOS_CONTACTGROUP] = "use contactgroup_name members contactgroup_members",
        [NAGIOS_SERVICEGROUP] = "use servicegroup_name members servicegroup_members",
        [NAGIOS_SERVICE] =
            "use host_name hostgroup_name service_description display_name "
            "check_command check_interval retry_interval check_period max_check_attempts "
            "active_checks_enabled passive_checks_enabled check_freshness "
            "freshness_threshold notifications_enabled notification_interval "
            "notification_options notification_period "
            "contacts contact_groups servicegroups flap_detection_enabled is_volatile",
        [NAGIOS_HOSTDEPENDENCY] = "use dependent_host_name dependent_hostgroup_name "
                                  "host_name hostgroup_name",
        [NAGIOS_SERVICEDEPENDENCY] =
            "use host_name hostgroup_name servicegroup_name service_description "
            "dependent_host_name dependent_hostgroup_name dependent_servicegroup_name "
            "dependent_service_description "
            "notification_failure_criteria execution_failure_criteria",
        [NAGIOS_HOSTESCALATION] = "use host_name hostgroup_name contacts contact_groups "
                                  "first_notification last_notification notification_interval",
        [NAGIOS_SERVICEESCALATION] =
            "use host_name hostgroup_name servicegroup_name service_description contacts "
            "contact_groups first_notification last_notification notification_interval",
    };
    static const char idle[] =
        "2d_coords 3d_coords action_url alias can_submit_commands dependency_period "
        "first_notification_delay "
        "event_handler_enabled execution_failure_criteria failure_prediction_enabled "
        "flap_detection_enabled flap_detection_options gd2_image high_flap_threshold "
        "hourly_value icon_image icon_image_alt importance inherits_parent initial_state "
        "is_volatile low_flap_threshold minimum_importance notes notes_url "
        "notification_failure_criteria obsess obsess_over_host obsess_over_service "
        "parallelize_check process_perf_data retain_nonstatus_information "
        "retain_status_information stalking_options statusmap_image vrml_image";
    if (type == NAGIOS_TIMEPERIOD || text_has_word(wanted[type], name))
        return true;
    if (strcmp(name, "first_notification_delay") == 0 && strtod(value, NULL) > 0)
        nagios_note(nagios, at,
                    "first_notification_delay '%.60s' is not imported: receivers have 'after'",
                    value);
    else if (text_has_word(idle, name) || (strcmp(value, "0") == 0 && *name == 'c'))
        nagios_hint(nagios, at, "settings that Ephor does not need, such as icons and retention");
    else if (strcmp(name, "event_handler") == 0)
        nagios_note(nagios, at,
                    "event_handler '%.60s' is not imported: see restart in ephor.conf(5)", value);
    else
        nagios_note(nagios, at, "%.60s is not imported", name);
    return false;
}

const char *nagios_take_name(struct nagios *nagios, struct nagios_map *taken, const char *text)
{
    char slug[NAME_SIZE], other[NAME_SIZE];
    name_from_text(slug, text);
    struct nagios_entry *first = nagios_add(nagios, taken, slug);
    if (first->count++ == 0)
        return first->key;
    for (;;) {
        text_format(other, sizeof(other), "%.36s-%u", slug, ++first->count - 1);
        struct nagios_entry *entry = nagios_add(nagios, taken, other);
        if (entry->count++ == 0)
            return entry->key;
    }
}

const char *nagios_group_label(struct nagios *nagios, const char *group)
{
    struct nagios_entry *entry = nagios_add(nagios, &nagios->groups, group);
    if (entry->value == NULL)
        entry->value = (void *)(uintptr_t)nagios_take_name(nagios, &nagios->labels, group);
    return entry->value;
}
