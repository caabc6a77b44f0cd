/* Which definitions a list of Nagios' configuration names. With use_regexp_matching, a name that
 * has one of "*", "?", "+" and "\." is a regular expression; with use_true_regexp_matching, each
 * is. */
#include "orchestrator/ctl/nagios/import.h"

#include <string.h>

void nagios_pattern_open(struct nagios *nagios, const struct nagios_place *at, const char *name,
                         bool is_regexp, struct nagios_pattern *pattern)
{
    pattern->name = name;
    pattern->is_all = !nagios->is_icinga && strcmp(name, "*") == 0;
    pattern->is_regexp = false;
    if (pattern->is_all || !nagios->has_regexps ||
        !(is_regexp || nagios->has_only_regexps || strpbrk(name, "*?+") != NULL ||
          strstr(name, "\\.") != NULL))
        return;
    pattern->is_regexp = regcomp(&pattern->regexp, name, REG_EXTENDED | REG_NOSUB) == 0;
    if (!pattern->is_regexp)
        nagios_note(nagios, at, "'%.100s' is not a regular expression", name);
}

bool nagios_pattern_matches(const struct nagios_pattern *pattern, const char *text)
{
    if (pattern->is_regexp)
        return regexec(&pattern->regexp, text, 0, NULL, 0) == 0;
    return pattern->is_all || strcmp(pattern->name, text) == 0;
}

void nagios_pattern_close(struct nagios_pattern *pattern)
{
    if (pattern->is_regexp)
        regfree(&pattern->regexp);
    pattern->is_regexp = false;
}

/* In lists of hosts and contacts, Nagios also takes the names behind a regular expression for one.
 */
static bool is_sticky(enum nagios_type type)
{
    return type == NAGIOS_HOST || type == NAGIOS_CONTACT;
}

/* To the next name of the list; false: there is none. */
static bool begin_name(struct nagios *nagios, struct nagios_match *match)
{
    const struct nagios_map *map = &nagios->by_name[match->type];
    struct nagios_pattern *pattern = &match->pattern;
    bool was_regexp = pattern->is_regexp;
    nagios_pattern_close(pattern);
    if (!nagios_next_name(&match->list, match->name, sizeof(match->name)))
        return false;
    nagios_pattern_open(nagios, &match->at->place, match->name,
                        was_regexp && is_sticky(match->type), pattern);
    match->is_out = match->name[0] == '!' && !pattern->is_regexp && !nagios->is_icinga;
    match->has_any = false;
    match->next = pattern->is_regexp || pattern->is_all
                      ? map->first
                      : nagios_find(map, match->name + match->is_out);
    return true;
}

struct nagios_definition *nagios_match_next(struct nagios *nagios, struct nagios_match *match)
{
    for (;;) {
        bool is_single = !match->pattern.is_regexp && !match->pattern.is_all;
        while (match->next != NULL) {
            const struct nagios_entry *entry = match->next;
            match->next = is_single ? NULL : entry->next;
            struct nagios_definition *definition = entry->value;
            if (!is_single && !nagios_pattern_matches(&match->pattern, entry->key))
                continue;
            match->has_any = true;
            if (is_single || !definition->is_abstract) /* patterns match what Nagios shows */
                return definition;
        }
        if (match->name[0] != '\0' && !match->has_any && !match->pattern.is_all)
            nagios_note(nagios, &match->at->place, "there is no %s '%.100s'",
                        nagios_type_names[match->type], match->name + match->is_out);
        if (!begin_name(nagios, match))
            return NULL;
    }
}
