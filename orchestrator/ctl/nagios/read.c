/* Nagios configuration as text: lines to definitions. What Nagios itself would refuse is noted, and
 * reading goes on. */
#include "orchestrator/base/charset.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/import.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { LINE_MAX_BYTES = 16 << 20 /* of a file: members of a group may be one line */ };

struct reader {
    struct nagios *nagios;
    struct nagios_place place;            /* of the line */
    struct nagios_definition *definition; /* that the line belongs to; NULL: to none */
    bool is_latin;                        /* the line has letters that are not UTF-8 */
    bool is_skipping;                     /* it belongs to one that is not imported */
};

static char *trim(char *text)
{
    text += strspn(text, " \t");
    size_t size = strlen(text);
    while (size > 0 && (text[size - 1] == ' ' || text[size - 1] == '\t'))
        size--;
    text[size] = '\0';
    return text;
}

/* Over blanks. Text of a web page has some that are none for Nagios: these become plain ones. */
static char *skip_blanks(char *text)
{
    for (size_t size = 1; size > 0; text += size) {
        size = *text == ' ' || *text == '\t' ? 1 : charset_blank(text, strlen(text));
        memset(text, ' ', size);
    }
    return text;
}

static void make_plain(char *text)
{
    text = skip_blanks(text);
    while (*text != '\0' && *text != ' ' && *text != '\t' && charset_blank(text, strlen(text)) == 0)
        text++;
    skip_blanks(text);
}

/* The first word; *rest is what follows, without blanks around. */
static char *split_word(char *text, char **rest)
{
    char *end = text + strcspn(text, " \t");
    *rest = *end == '\0' ? end : trim(end + 1);
    *end = '\0';
    return text;
}

/* A ';' begins a comment anywhere, and "\;" is one that does not. */
static void cut_comment(char *text)
{
    char *to = text;
    for (const char *at = text; *at != '\0' && *at != ';'; at++) {
        if (at[0] == '\\' && at[1] == ';')
            at++;
        *to++ = *at;
    }
    *to = '\0';
}

/* ---------------------------------------------------------------- definitions */

const char *const nagios_type_names[NAGIOS_TYPES] = {
    [NAGIOS_COMMAND] = "command",
    [NAGIOS_HOST] = "host",
    [NAGIOS_HOSTGROUP] = "hostgroup",
    [NAGIOS_CONTACT] = "contact",
    [NAGIOS_CONTACTGROUP] = "contactgroup",
    [NAGIOS_TIMEPERIOD] = "timeperiod",
    [NAGIOS_SERVICEGROUP] = "servicegroup",
    [NAGIOS_SERVICE] = "service",
    [NAGIOS_HOSTDEPENDENCY] = "hostdependency",
    [NAGIOS_SERVICEDEPENDENCY] = "servicedependency",
    [NAGIOS_HOSTESCALATION] = "hostescalation",
    [NAGIOS_SERVICEESCALATION] = "serviceescalation",
};

static enum nagios_type type_of(const char *word)
{
    for (int i = 0; i < NAGIOS_TYPES; i++)
        if (strcmp(nagios_type_names[i], word) == 0)
            return (enum nagios_type)i;
    return NAGIOS_NONE;
}

struct nagios_definition *nagios_define(struct nagios *nagios, enum nagios_type type,
                                        const struct nagios_place *at)
{
    struct nagios_definition *fresh = conf_arena_take(&nagios->arena, sizeof(*fresh));
    fresh->place = *at;
    fresh->type = type;
    if (nagios->first[type] == NULL)
        nagios->first[type] = fresh;
    else
        nagios->last[type]->next = fresh;
    nagios->last[type] = fresh;
    nagios->definition_count++;
    return fresh;
}

/* Behind "define". */
static void begin_definition(struct reader *reader, char *text)
{
    struct nagios *nagios = reader->nagios;
    text[strcspn(text, "{")] = '\0';
    const char *word = trim(text);
    enum nagios_type type = type_of(word);
    reader->is_skipping = true;
    if (type == NAGIOS_NONE && strstr(word, "extinfo") != NULL) {
        nagios_hint(nagios, &reader->place, "a '%.40s' has icons and notes only", word);
        return;
    }
    if (type == NAGIOS_NONE) {
        nagios_note(nagios, &reader->place, "a '%.40s' is not imported", word);
        return;
    }
    if (nagios->definition_count == NAGIOS_DEFINITIONS_MAX) {
        nagios_note(nagios, &reader->place, "left out: more than %d definitions",
                    NAGIOS_DEFINITIONS_MAX);
        return;
    }
    reader->is_skipping = false;
    reader->definition = nagios_define(nagios, type, &reader->place);
}

/* Names that mean the same. */
static const char *canonical_name(enum nagios_type type, const char *name)
{
    enum {
        HOST = 1 << NAGIOS_HOST,
        CONTACT = 1 << NAGIOS_CONTACT,
        SERVICE = 1 << NAGIOS_SERVICE,
        DEPENDENCY = 1 << NAGIOS_HOSTDEPENDENCY | 1 << NAGIOS_SERVICEDEPENDENCY,
        ESCALATION = 1 << NAGIOS_HOSTESCALATION | 1 << NAGIOS_SERVICEESCALATION
    };
    static const struct {
        unsigned types;
        const char *name, *same;
    } names[] = {{HOST | SERVICE, "normal_check_interval", "check_interval"},
                 {HOST | SERVICE, "retry_check_interval", "retry_interval"},
                 {HOST, "checks_enabled", "active_checks_enabled"},
                 {HOST, "host_groups", "hostgroups"},
                 {CONTACT, "contact_groups", "contactgroups"},
                 {SERVICE, "hosts", "host_name"},
                 {SERVICE, "service_groups", "servicegroups"},
                 {SERVICE | DEPENDENCY, "description", "service_description"},
                 {SERVICE | DEPENDENCY | ESCALATION, "host", "host_name"},
                 {SERVICE | DEPENDENCY | ESCALATION, "hostgroup", "hostgroup_name"},
                 {SERVICE | DEPENDENCY | ESCALATION, "hostgroups", "hostgroup_name"},
                 {DEPENDENCY, "master_host", "host_name"},
                 {DEPENDENCY, "master_host_name", "host_name"},
                 {DEPENDENCY, "master_description", "service_description"},
                 {DEPENDENCY, "master_service_description", "service_description"},
                 {DEPENDENCY, "dependent_host", "dependent_host_name"},
                 {DEPENDENCY, "dependent_hostgroup", "dependent_hostgroup_name"},
                 {DEPENDENCY, "dependent_hostgroups", "dependent_hostgroup_name"},
                 {DEPENDENCY | ESCALATION, "servicegroup", "servicegroup_name"},
                 {DEPENDENCY | ESCALATION, "servicegroups", "servicegroup_name"},
                 {DEPENDENCY, "dependent_servicegroup", "dependent_servicegroup_name"},
                 {DEPENDENCY, "dependent_servicegroups", "dependent_servicegroup_name"},
                 {DEPENDENCY, "dependent_description", "dependent_service_description"},
                 {DEPENDENCY, "notification_failure_options", "notification_failure_criteria"},
                 {DEPENDENCY, "execution_failure_options", "execution_failure_criteria"}};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if ((names[i].types >> type & 1) != 0 && strcmp(names[i].name, name) == 0)
            return names[i].same;
    return name;
}

/* Groups may have these several times. */
static bool is_added_up(const struct nagios_definition *definition, const char *name)
{
    return (definition->type == NAGIOS_HOSTGROUP || definition->type == NAGIOS_CONTACTGROUP ||
            definition->type == NAGIOS_SERVICEGROUP) &&
           text_has_word("members hostgroup_members contactgroup_members "
                         "servicegroup_members",
                         name);
}

static struct nagios_setting *store(struct nagios *nagios, struct nagios_definition *definition,
                                    const char *name, const char *value)
{
    struct nagios_setting **at = &definition->first;
    while (*at != NULL && strcmp((*at)->name, name) != 0)
        at = &(*at)->next;
    if (*at == NULL) {
        *at = conf_arena_take(&nagios->arena, sizeof(**at));
        (*at)->name = conf_arena_text(&nagios->arena, name);
    }
    (*at)->value = conf_arena_text(&nagios->arena, value);
    return *at;
}

void nagios_set_literal(struct nagios *nagios, struct nagios_definition *definition,
                        const char *name, const char *value)
{
    store(nagios, definition, name, value)->is_literal = true;
}

static void set(struct nagios *nagios, struct nagios_definition *definition, const char *name,
                const char *value)
{
    const char *before = is_added_up(definition, name) ? nagios_get(definition, name) : NULL;
    if (before != NULL && strcmp(value, "null") == 0)
        return;
    if (before != NULL && strlen(before) + strlen(value) > NAGIOS_VALUE_MAX) {
        nagios_note(nagios, &definition->place, "left out: members beyond %d bytes",
                    NAGIOS_VALUE_MAX);
        return;
    }
    if (before != NULL)
        value = conf_arena_format(&nagios->arena, "%s,%s", before, value);
    store(nagios, definition, name, value);
}

/* "day 1 - 5 00:00-24:00": a date has blanks, and goes up to the first time. */
static char *split_period(char *text, char **rest)
{
    char *at = strchr(text, ':');
    size_t size = strcspn(text, " \t");
    while (at != NULL && at > text && at[-1] != ' ' && at[-1] != '\t')
        at--;
    if (at == NULL || at == text || (size == 5 && strncmp(text, "alias", size) == 0))
        return split_word(text, rest);
    at[-1] = '\0';
    *rest = at;
    return trim(text);
}

static void take_setting(struct reader *reader, char *text)
{
    struct nagios *nagios = reader->nagios;
    struct nagios_definition *definition = reader->definition;
    char *value;
    if (definition == NULL)
        return;
    char *word = definition->type == NAGIOS_TIMEPERIOD ? split_period(text, &value)
                                                       : split_word(text, &value);
    if (word[0] == '_') /* Nagios does not tell their cases apart */
        for (char *at = word; *at != '\0'; at++)
            *at = (char)toupper((unsigned char)*at);
    const char *name = canonical_name(definition->type, word);
    if (strlen(value) > NAGIOS_VALUE_MAX && !is_added_up(definition, name))
        nagios_note(nagios, &reader->place, "left out: %.60s, which has more than %d bytes", name,
                    NAGIOS_VALUE_MAX);
    else if (strcmp(name, "register") == 0)
        definition->is_abstract = nagios_number(value) <= 0;
    else if (strcmp(name, "name") == 0)
        definition->name = conf_arena_text(&nagios->arena, value);
    else if (name[0] == '_' || nagios_wants(nagios, definition->type, &reader->place, name, value))
        set(nagios, definition, name, value);
}

/* ---------------------------------------------------------------- nagios.cfg, resource.cfg */

static void set_user(struct nagios *nagios, const char *number, const char *value)
{
    int64_t n;
    char digits[8];
    text_copy(digits, sizeof(digits), number);
    digits[strcspn(digits, "$")] = '\0';
    if (text_parse_int(digits, 1, NAGIOS_USERS_MAX, &n))
        nagios->users[n] = conf_arena_text(&nagios->arena, value);
}

static void set_seconds(const char *text, uint32_t *seconds)
{
    int n = nagios_number(text);
    if (n > 0)
        *seconds = n < 3600 ? (uint32_t)n : 3600;
}

static void set_date_format(struct nagios *nagios, const char *name)
{
    nagios->date_format = strcmp(name, "euro") == 0             ? "%d-%m-%Y\\ %H:%M:%S"
                          : strcmp(name, "iso8601") == 0        ? "%Y-%m-%d\\ %H:%M:%S"
                          : strcmp(name, "strict-iso8601") == 0 ? "%Y-%m-%dT%H:%M:%S"
                                                                : "%m-%d-%Y\\ %H:%M:%S";
}

static void take_main_setting(struct reader *reader, const char *name, const char *value)
{
    static const char *const files[] = {"cfg_file",     "cfg_dir",     "resource_file",
                                        "include_file", "include_dir", NULL};
    struct nagios *nagios = reader->nagios;
    for (size_t i = 0; files[i] != NULL; i++)
        if (strcmp(files[i], name) == 0 && value[0] != '\0')
            nagios_add(nagios, &nagios->files, value)->value =
                (void *)(uintptr_t)reader->place.file;
    if (strncmp(name, "$USER", 5) == 0)
        set_user(nagios, name + 5, value);
    else if (strcmp(name, "service_check_timeout") == 0)
        set_seconds(value, &nagios->service_timeout_s);
    else if (strcmp(name, "host_check_timeout") == 0)
        set_seconds(value, &nagios->host_timeout_s);
    else if (strcmp(name, "interval_length") == 0 && strtod(value, NULL) >= 1)
        nagios->interval_length_s = strtod(value, NULL);
    else if (strcmp(name, "date_format") == 0)
        set_date_format(nagios, value);
    else if (strcmp(name, "use_regexp_matching") == 0)
        nagios->has_regexps = nagios_number(value) > 0;
    else if (strcmp(name, "use_true_regexp_matching") == 0)
        nagios->has_only_regexps = nagios_number(value) > 0;
}

/* ---------------------------------------------------------------- lines */

static void take_line(struct reader *reader, char *text)
{
    bool is_inside = reader->definition != NULL || reader->is_skipping;
    if (is_inside || strncmp(text, "define", 6) == 0)
        make_plain(text);
    text = trim(text);
    if (is_inside || strncmp(text, "$USER", 5) != 0) /* a password may have a ';' */
        cut_comment(text);
    text = trim(text);
    char *equals = strchr(text, '=');
    if (text[0] == '\0' || text[0] == '#')
        return;
    if (reader->is_latin)
        nagios_note(reader->nagios, &reader->place,
                    "letters that are not UTF-8 were read as Latin-1: if they are others, convert "
                    "the file, as with 'iconv -f cp1251 -t utf-8 %.200s', and import again",
                    reader->place.file);
    if (is_inside && text[0] == '}') {
        reader->definition = NULL;
        reader->is_skipping = false;
    } else if (is_inside) {
        take_setting(reader, text);
    } else if (strncmp(text, "define", 6) == 0 && (text[6] == ' ' || text[6] == '\t')) {
        begin_definition(reader, text + 7);
    } else if (equals != NULL) {
        *equals = '\0';
        take_main_setting(reader, trim(text), trim(equals + 1));
    } else {
        nagios_note(reader->nagios, &reader->place,
                    "a line that is neither a definition nor a "
                    "setting");
    }
}

static void append_text(struct reader *reader, struct buf *line, const char *text, size_t size)
{
    while (size > 0) {
        const char *flaw = charset_find_flaw(text, size);
        size_t good = flaw == NULL ? size : (size_t)(flaw - text);
        char *to = buf_reserve(line, 3 * good + 4);
        if (to == NULL)
            return;
        buf_commit(line, text_sanitize(to, 3 * good + 1, text, good));
        text += good;
        size -= good;
        if (size > 0) {
            buf_commit(line, charset_write_latin(line->data + line->size, *text++));
            size--;
            reader->is_latin = true;
        }
    }
}

/* A '\' at the end goes on with the next line, without the blanks at its beginning; "\\" is one '\'
 * that does not. Returns whether it goes on. */
static bool append_line(struct reader *reader, struct buf *line, const char *text, size_t size)
{
    while (line->size > 0 && size > 0 && (text[0] == ' ' || text[0] == '\t')) {
        text++;
        size--;
    }
    while (size > 0 && text[size - 1] == '\r')
        size--;
    bool is_open = size > 0 && text[size - 1] == '\\';
    bool is_doubled = is_open && size > 1 && text[size - 2] == '\\';
    size -= is_open;
    append_text(reader, line, text, size);
    return is_open && !is_doubled;
}

void nagios_read(struct nagios *nagios, const char *name, const char *text, size_t size)
{
    struct reader reader = {.nagios = nagios};
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    reader.place.file = conf_arena_text(&nagios->arena, name);
    uint32_t number = 0;
    for (const char *end = text + size; text < end;) {
        const char *stop = memchr(text, '\n', (size_t)(end - text));
        size_t length = (size_t)((stop == NULL ? end : stop) - text);
        number++;
        if (line.size == 0) {
            reader.place.line = number;
            reader.is_latin = false;
        }
        bool goes_on = append_line(&reader, &line, text, length);
        text += length + 1;
        if (goes_on && text < end)
            continue;
        if (line.failed)
            nagios_note(nagios, &reader.place, "left out: a line that is too long");
        else if (line.size > 0)
            take_line(&reader, line.data);
        buf_clear(&line);
    }
    if (reader.definition != NULL || reader.is_skipping)
        nagios_note(nagios, &reader.place, "a definition without its '}'");
    buf_close(&line);
}
