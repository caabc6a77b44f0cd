/* A command that there is not: which one may be meant, by what other tools call it or by a typing
 * mistake. Whoever has to ask has no time for a manual. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/complete.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

enum { TYPOS_MAX = 2, WORD_SIZE = 64 };

/* Parts of words that Nagios, Icinga, Pacemaker and Keepalived have for it; the first one that is
 * found counts. */
static const struct meaning {
    const char *part, *subcommand;
} meanings[] = {
    {"acknowledg", "ack"},     {"silence", "ack"},
    {"mute", "ack"},           {"snooze", "ack"},
    {"downtime", "downtime"},  {"suppress", "downtime"},
    {"disable", "downtime"},   {"reschedul", "recheck"},
    {"recheck", "recheck"},    {"nrpe", "check"},
    {"plugin", "check"},       {"schedul", "downtime"},
    {"histor", "history"},     {"trend", "history"},
    {"timeline", "history"},   {"explain", "why"},
    {"reason", "why"},         {"describe", "why"},
    {"diagnos", "why"},        {"info", "why"},
    {"contact", "why"},        {"notif", "why"},
    {"escalat", "why"},        {"problem", "status"},
    {"alert", "status"},       {"tactical", "status"},
    {"overview", "status"},    {"dashboard", "status"},
    {"summary", "status"},     {"show", "status"},
    {"list", "status"},        {"uptime", "availability"},
    {"avail", "availability"}, {"sla", "availability"},
    {"host", "nodes"},         {"machine", "nodes"},
    {"resource", "services"},  {"tail", "journal"},
    {"log", "journal"},        {"migrate", "switchover"},
    {"move", "switchover"},    {"relocate", "switchover"},
    {"standby", "drain"},      {"maint", "drain"},
    {"stonith", "fence"},      {"reload", "config"},
    {"verify", "config"},      {"validate", "config"},
    {"edit", "config"},
};

static const char *by_meaning(const char *typed)
{
    char word[WORD_SIZE];
    text_copy(word, sizeof(word), typed);
    for (char *c = word; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    for (size_t i = 0; i < sizeof(meanings) / sizeof(meanings[0]); i++)
        if (strstr(word, meanings[i].part) != NULL)
            return meanings[i].subcommand;
    return NULL;
}

static const char *by_spelling(const char *typed)
{
    const struct subcommand *subcommand;
    const char *nearest = NULL;
    size_t least = TYPOS_MAX + 1;
    for (size_t i = 0; (subcommand = subcommand_at(i)) != NULL; i++) {
        size_t distance = text_distance(typed, subcommand->name);
        if (distance < least && distance < strlen(typed)) {
            least = distance;
            nearest = subcommand->name;
        }
    }
    return nearest;
}

int no_subcommand(const char *typed)
{
    const char *meant = by_meaning(typed);
    const struct subcommand *subcommand;
    if (meant == NULL)
        meant = by_spelling(typed);
    fprintf(stderr, "ephorctl: there is no command %s", typed);
    if (meant == NULL) {
        fputs("\nTry 'ephorctl status' to see problems, 'ephorctl --help' for all commands.\n",
              stderr);
        return CTL_USAGE;
    }
    size_t i = 0;
    while ((subcommand = subcommand_at(i)) != NULL && strcmp(subcommand->name, meant) != 0)
        i++;
    fprintf(stderr, "; did you mean '%s'?\n", meant);
    if (subcommand != NULL) {
        help_print_wrapped(stderr, "  ephorctl ", subcommand->synopsis, 6);
        help_print_wrapped(stderr, "          ", subcommand->help, 10);
    }
    return CTL_USAGE;
}
