/* The built-in checks tell the cause by their reason. A plugin tells it to people, and "timed out"
 * may as well be about a backup. So words count only from the network plugins of Monitoring
 * Plugins, whose messages in the C locale the table knows. */
#include "checks/cause.h"

#include "orchestrator/base/text.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

static Ephor__Cause cause_of_reason(const char *reason)
{
    static const struct {
        const char *reason;
        Ephor__Cause cause;
    } causes[] = {
        {"refused", EPHOR__CAUSE__CAUSE_REFUSED}, {"timeout", EPHOR__CAUSE__CAUSE_SILENT},
        {"hung", EPHOR__CAUSE__CAUSE_HUNG},       {"unreachable", EPHOR__CAUSE__CAUSE_UNREACHABLE},
        {"closed", EPHOR__CAUSE__CAUSE_BROKEN},   {"slow", EPHOR__CAUSE__CAUSE_SLOW},
        {"resolve", EPHOR__CAUSE__CAUSE_NAME},    {"certificate", EPHOR__CAUSE__CAUSE_CERTIFICATE},
        {"nobody", EPHOR__CAUSE__CAUSE_SILENT},   {"stale", EPHOR__CAUSE__CAUSE_REPORTED},
        {"agent", EPHOR__CAUSE__CAUSE_WRONG},     {"role", EPHOR__CAUSE__CAUSE_WRONG},
        {"loss", EPHOR__CAUSE__CAUSE_LOSS},       {"refusal", EPHOR__CAUSE__CAUSE_WRONG},
        {"protocol", EPHOR__CAUSE__CAUSE_WRONG},
    };
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++)
        if (strcmp(reason, causes[i].reason) == 0)
            return causes[i].cause;
    return EPHOR__CAUSE__CAUSE_NONE;
}

/* The loss that a ping tells, in percent: "Packet loss = 40%", "lost 40%"; -1: it tells none. */
static long packet_loss(const char *line)
{
    static const char *const prefixes[] = {"packet loss = ", "lost "};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        const char *at = strcasestr(line, prefixes[i]);
        char *end = NULL;
        long percent = at == NULL ? 0 : strtol(at + strlen(prefixes[i]), &end, 10);
        if (end != NULL && *end == '.')
            end += strspn(end, ".0123456789");
        if (end != NULL && *end == '%' && percent >= 0 && percent <= 100)
            return percent;
    }
    return -1;
}

/* The first that is in the line counts. Every answer of check_http ends in its response time. */
static Ephor__Cause cause_of_line(const char *line)
{
    static const struct {
        const char *words;
        Ephor__Cause cause;
    } causes[] = {
        {"refused", EPHOR__CAUSE__CAUSE_REFUSED},
        {"' (111)", EPHOR__CAUSE__CAUSE_REFUSED}, /* check_mysql gives the number of the error. */
        {"no route to host", EPHOR__CAUSE__CAUSE_UNREACHABLE},
        {"unreachable", EPHOR__CAUSE__CAUSE_UNREACHABLE},
        {"invalid hostname", EPHOR__CAUSE__CAUSE_NAME},
        {"name or service not known", EPHOR__CAUSE__CAUSE_NAME},
        {"name resolution", EPHOR__CAUSE__CAUSE_NAME},
        {"resolve", EPHOR__CAUSE__CAUSE_NAME},
        {"host not found", EPHOR__CAUSE__CAUSE_NAME},
        {"unknown host", EPHOR__CAUSE__CAUSE_NAME},
        {"certificate", EPHOR__CAUSE__CAUSE_CERTIFICATE},
        {"reset by peer", EPHOR__CAUSE__CAUSE_BROKEN},
        {"broken pipe", EPHOR__CAUSE__CAUSE_BROKEN},
        {"no data received", EPHOR__CAUSE__CAUSE_BROKEN},
        {"timed out", EPHOR__CAUSE__CAUSE_SILENT},
        {"timeout", EPHOR__CAUSE__CAUSE_SILENT},
        {"not found", EPHOR__CAUSE__CAUSE_WRONG},
        {"200 OK", EPHOR__CAUSE__CAUSE_SLOW},
        {"HTTP/", EPHOR__CAUSE__CAUSE_WRONG},
        {"second response time", EPHOR__CAUSE__CAUSE_SLOW},
    };
    long percent = packet_loss(line);
    if (percent >= 0)
        return percent == 100 ? EPHOR__CAUSE__CAUSE_SILENT
               : percent > 0  ? EPHOR__CAUSE__CAUSE_LOSS
                              : EPHOR__CAUSE__CAUSE_SLOW;
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++)
        if (strcasestr(line, causes[i].words) != NULL)
            return causes[i].cause;
    return EPHOR__CAUSE__CAUSE_NONE;
}

/* The message of a network plugin also comes through check_nrpe, a script or a passive result. */
static bool is_signed(const char *output)
{
    static const char *const patterns[] = {"CHECK_NRPE*",
                                           "PING CRITICAL - *",
                                           "PING WARNING - *",
                                           "HTTP CRITICAL*",
                                           "HTTP WARNING*",
                                           "TCP CRITICAL - *",
                                           "TCP WARNING - *",
                                           "CRITICAL - Socket timeout*",
                                           "CRITICAL - Host Unreachable*",
                                           "CRITICAL - *: rta nan, lost 100%*",
                                           "connect to address * and port *",
                                           "* - Certificate '*' expire*",
                                           "*the certificate expires in *"};
    for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++)
        if (fnmatch(patterns[i], output, 0) == 0)
            return true;
    return false;
}

/* From version 3 on, the plugins have only a summary in their first line. */
static Ephor__Cause cause_of_words(const struct observation *o)
{
    char line[RESULTS_OUTPUT_SIZE];
    if (!o->has_known_words && !is_signed(o->output))
        return EPHOR__CAUSE__CAUSE_REPORTED;
    for (const char *at = o->output; *at != '\0'; at += strspn(at, "\n")) {
        size_t size = strcspn(at, "\n");
        text_format(line, sizeof(line), "%.*s", (int)size, at);
        if (cause_of_line(line) != EPHOR__CAUSE__CAUSE_NONE)
            return cause_of_line(line);
        at += size;
    }
    return EPHOR__CAUSE__CAUSE_REPORTED;
}

Ephor__Cause cause_of(const struct observation *o)
{
    if (o->state == EPHOR__STATE__STATE_OK || strcmp(o->reason, "elsewhere") == 0)
        return EPHOR__CAUSE__CAUSE_NONE;
    if (strcmp(o->reason, "unasked") == 0)
        return (Ephor__Cause)o->session_cause;
    Ephor__Cause cause = cause_of_reason(o->reason);
    if (cause == EPHOR__CAUSE__CAUSE_SILENT && o->may_be_local)
        return EPHOR__CAUSE__CAUSE_REPORTED;
    if (cause != EPHOR__CAUSE__CAUSE_NONE)
        return cause;
    if (o->state == EPHOR__STATE__STATE_UNKNOWN && o->reason[0] != '\0')
        return o->has_run_on_node ? EPHOR__CAUSE__CAUSE_REPORTED : EPHOR__CAUSE__CAUSE_LOCAL;
    if (o->reason[0] != '\0' && strcmp(o->reason, "pipe-held") != 0)
        return EPHOR__CAUSE__CAUSE_WRONG; /* A built-in check got an answer, whatever it said. */
    return cause_of_words(o);
}

static enum resource resource_of_figure(const Ephor__Check *check)
{
    static const char *const types[RESOURCE_COUNT] = {[RESOURCE_DISK] = "disk",
                                                      [RESOURCE_MEMORY] = "memory",
                                                      [RESOURCE_LOAD] = "load",
                                                      [RESOURCE_PROCESSES] = "process",
                                                      [RESOURCE_FILE] = "file"};
    for (enum resource resource = 0; resource < RESOURCE_COUNT && check->n_argv > 0; resource++)
        if (types[resource] != NULL && strcmp(check->argv[0], types[resource]) == 0)
            return resource;
    return RESOURCE_NONE;
}

/* The names are those of host.c. */
static enum resource resource_of_item(const char *item)
{
    static const struct {
        const char *pattern;
        enum resource resource;
    } kinds[] = {
        {"/* mount", RESOURCE_MOUNT},  {"/*", RESOURCE_DISK},     {"*[.~]*", RESOURCE_UNIT},
        {"systemd", RESOURCE_UNIT},    {"md*", RESOURCE_RAID},    {"clock", RESOURCE_CLOCK},
        {"load", RESOURCE_LOAD},       {"oom", RESOURCE_OOM},     {"memory", RESOURCE_MEMORY},
        {"pressure", RESOURCE_MEMORY}, {"swap", RESOURCE_MEMORY}, {"forecast", RESOURCE_TREND}};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        if (fnmatch(kinds[i].pattern, item, FNM_NOESCAPE) == 0)
            return kinds[i].resource;
    return RESOURCE_NONE;
}

enum resource cause_find_resource(const Ephor__Check *check, const struct observation *o)
{
    bool is_foreign = check->kind == EPHOR__CHECK_KIND__PLUGIN ||
                      check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN ||
                      check->kind == EPHOR__CHECK_KIND__PASSIVE;
    if (o->state == EPHOR__STATE__STATE_OK)
        return RESOURCE_UNSTATED;
    if (check->kind == EPHOR__CHECK_KIND__NODE_FIGURE && o->has_unrelated_items &&
        o->item_count > 0)
        return resource_of_item(o->items[0].name);
    if (check->kind == EPHOR__CHECK_KIND__NODE_FIGURE) /* Without figures, nothing was measured. */
        return o->perfdata[0] == '\0' ? RESOURCE_NONE : resource_of_figure(check);
    if (strcmp(o->reason, "trend") == 0)
        return RESOURCE_TREND;
    return is_foreign ? RESOURCE_UNSTATED : RESOURCE_NONE;
}
