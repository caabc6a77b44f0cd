/* Templates of Nagios' configuration: "use a,b" takes what a definition does not say itself, from a
 * first. "+x" adds to what is inherited, "null" inherits nothing. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/import.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DEPTH_MAX = 100, NAME_MAX_BYTES = 256 };

enum phase { PHASE_NEW, PHASE_BUSY, PHASE_DONE };

static struct nagios_setting *find_setting(const struct nagios_definition *definition,
                                           const char *name)
{
    for (struct nagios_setting *s = definition->first; s != NULL; s = s->next)
        if (strcmp(s->name, name) == 0)
            return s;
    return NULL;
}

/* Elsewhere a '+' is just one, as in a telephone number. */
static bool adds(const struct nagios_setting *setting)
{
    static const char lists[] = "host_name hostgroup_name hostgroups servicegroups parents members "
                                "hostgroup_members contacts contact_groups contactgroups "
                                "contactgroup_members dependent_host_name";
    return setting->value[0] == '+' && text_has_word(lists, setting->name);
}

const char *nagios_get(const struct nagios_definition *definition, const char *name)
{
    const struct nagios_setting *setting = find_setting(definition, name);
    if (setting != NULL && setting->is_literal)
        return setting->value;
    if (setting == NULL || strcmp(setting->value, "null") == 0)
        return NULL;
    return setting->value + adds(setting);
}

bool nagios_is_set(const struct nagios_definition *definition, const char *name)
{
    return find_setting(definition, name) != NULL;
}

int nagios_number(const char *text)
{
    long number = strtol(text, NULL, 10);
    return number < INT_MIN ? INT_MIN : number > INT_MAX ? INT_MAX : (int)number;
}

bool nagios_is_on(const struct nagios_definition *definition, const char *name, bool usual)
{
    const char *value = nagios_get(definition, name);
    return value == NULL ? usual : nagios_number(value) > 0;
}

bool nagios_next_name(const char **list, char *name, size_t size)
{
    if (*list != NULL && text_starts_with(*list, NAGIOS_LITERAL)) {
        size_t length = strcspn(++*list, NAGIOS_LITERAL);
        text_format(name, size, "%.*s", (int)length, *list);
        *list += length;
        return true;
    }
    while (*list != NULL) {
        const char *at = *list + strspn(*list, " \t");
        size_t length = strcspn(at, ",");
        *list = at[length] == ',' ? at + length + 1 : NULL;
        while (length > 0 && (at[length - 1] == ' ' || at[length - 1] == '\t'))
            length--;
        if (length == 0 || length >= size)
            continue;
        memcpy(name, at, length);
        name[length] = '\0';
        return true;
    }
    return false;
}

/* The template's lists stay open with their '+', for what the next template has. */
static void take_setting(struct nagios *nagios, struct nagios_definition *to,
                         const struct nagios_setting *from)
{
    struct nagios_setting *own = find_setting(to, from->name);
    if (own == NULL) {
        own = conf_arena_take(&nagios->arena, sizeof(*own));
        *own = (struct nagios_setting){.name = from->name, .value = from->value, .next = to->first};
        to->first = own;
    } else if (adds(own) && strcmp(from->value, "null") != 0) {
        if (strlen(own->value) + strlen(from->value) > NAGIOS_VALUE_MAX)
            nagios_note(nagios, &to->place, "an inherited value of more than %d bytes",
                        NAGIOS_VALUE_MAX);
        else
            own->value = conf_arena_format(&nagios->arena, "%s,%s", from->value, own->value + 1);
    }
}

static void inherit(struct nagios *nagios, struct nagios_definition *definition, int depth)
{
    char name[NAME_MAX_BYTES], key[NAME_MAX_BYTES + 8];
    const char *use = nagios_get(definition, "use");
    if (definition->phase == PHASE_DONE)
        return;
    if (definition->phase == PHASE_BUSY || depth == DEPTH_MAX) {
        nagios_note(nagios, &definition->place,
                    "left out: a template that uses itself, through others");
        return;
    }
    definition->phase = PHASE_BUSY;
    while (nagios_next_name(&use, name, sizeof(name))) {
        snprintf(key, sizeof(key), "%d %s", (int)definition->type, name);
        const struct nagios_entry *entry = nagios_find(&nagios->templates, key);
        struct nagios_definition *from = entry == NULL ? NULL : entry->value;
        if (from == NULL) {
            nagios_note(nagios, &definition->place, "there is no template '%s'", name);
            continue;
        }
        inherit(nagios, from, depth + 1);
        for (const struct nagios_setting *s = from->first; s != NULL; s = s->next)
            if (strcmp(s->name, "use") != 0)
                take_setting(nagios, definition, s);
    }
    definition->phase = PHASE_DONE;
}

void nagios_inherit(struct nagios *nagios)
{
    char key[NAME_MAX_BYTES + 8];
    for (int type = 0; type < NAGIOS_TYPES; type++)
        for (struct nagios_definition *d = nagios->first[type]; d != NULL; d = d->next) {
            if (d->name == NULL || strlen(d->name) >= NAME_MAX_BYTES)
                continue;
            snprintf(key, sizeof(key), "%d %s", type, d->name);
            struct nagios_entry *entry = nagios_add(nagios, &nagios->templates, key);
            if (entry->value == NULL)
                entry->value = d;
            else
                nagios_note(nagios, &d->place, "a second template '%s'", d->name);
        }
    for (int type = 0; type < NAGIOS_TYPES; type++)
        for (struct nagios_definition *d = nagios->first[type]; d != NULL; d = d->next)
            inherit(nagios, d, 0);
}
