#include "orchestrator/status/nagios/external_command.h"

#include "orchestrator/base/text.h"

#include <string.h>

enum { NODE = EXTERNAL_NODE, HOST = EXTERNAL_HOST_CHECKS, SERVICES = EXTERNAL_SERVICES };

#define PERIOD ";start;end;fixed;trigger;duration;[author];[comment]"
#define FILTER ";[service];[start];[comment]"
#define FLAGS ";sticky;notify;persistent"
#define NOTE ";[author];[comment]"
#define SWITCH(name, fields, parts)                                     \
    {"DISABLE_" name "NOTIFICATIONS", fields, EXTERNAL_DISABLE, parts}, \
    {                                                                   \
        "ENABLE_" name "NOTIFICATIONS", fields, EXTERNAL_ENABLE, parts  \
    }

static const struct syntax {
    const char *name;
    const char *fields; /* Those in brackets may be empty. */
    enum external_verb verb;
    unsigned parts;
} syntaxes[] = {
    {"SCHEDULE_HOST_DOWNTIME", "host" PERIOD, EXTERNAL_DOWNTIME, NODE},
    {"SCHEDULE_HOST_SVC_DOWNTIME", "host" PERIOD, EXTERNAL_DOWNTIME, SERVICES},
    {"SCHEDULE_SVC_DOWNTIME", "host;service" PERIOD, EXTERNAL_DOWNTIME, SERVICES},
    {"SCHEDULE_HOSTGROUP_HOST_DOWNTIME", "hostgroup" PERIOD, EXTERNAL_DOWNTIME, NODE},
    {"SCHEDULE_HOSTGROUP_SVC_DOWNTIME", "hostgroup" PERIOD, EXTERNAL_DOWNTIME, SERVICES},
    {"SCHEDULE_SERVICEGROUP_HOST_DOWNTIME", "servicegroup" PERIOD, EXTERNAL_DOWNTIME, NODE},
    {"SCHEDULE_SERVICEGROUP_SVC_DOWNTIME", "servicegroup" PERIOD, EXTERNAL_DOWNTIME, SERVICES},
    {"DEL_DOWNTIME_BY_HOST_NAME", "host" FILTER, EXTERNAL_END_DOWNTIME, NODE | SERVICES},
    {"DEL_DOWNTIME_BY_HOSTGROUP_NAME", "hostgroup;[host]" FILTER, EXTERNAL_END_DOWNTIME,
     NODE | SERVICES},
    SWITCH("", "", NODE),
    SWITCH("HOST_", "host", HOST),
    SWITCH("HOST_SVC_", "host", SERVICES),
    SWITCH("SVC_", "host;service", SERVICES),
    SWITCH("HOSTGROUP_HOST_", "hostgroup", HOST),
    SWITCH("HOSTGROUP_SVC_", "hostgroup", SERVICES),
    SWITCH("SERVICEGROUP_HOST_", "servicegroup", HOST),
    SWITCH("SERVICEGROUP_SVC_", "servicegroup", SERVICES),
    {"ACKNOWLEDGE_HOST_PROBLEM", "host" FLAGS NOTE, EXTERNAL_ACKNOWLEDGE, NODE},
    {"ACKNOWLEDGE_SVC_PROBLEM", "host;service" FLAGS NOTE, EXTERNAL_ACKNOWLEDGE, SERVICES},
    {"ACKNOWLEDGE_HOST_PROBLEM_EXPIRE", "host" FLAGS ";end" NOTE, EXTERNAL_ACKNOWLEDGE, NODE},
    {"ACKNOWLEDGE_SVC_PROBLEM_EXPIRE", "host;service" FLAGS ";end" NOTE, EXTERNAL_ACKNOWLEDGE,
     SERVICES},
    {"REMOVE_HOST_ACKNOWLEDGEMENT", "host", EXTERNAL_END_ACKNOWLEDGEMENT, NODE},
    {"REMOVE_SVC_ACKNOWLEDGEMENT", "host;service", EXTERNAL_END_ACKNOWLEDGEMENT, SERVICES},
    {"SCHEDULE_HOST_CHECK", "host", EXTERNAL_RECHECK, NODE},
    {"SCHEDULE_FORCED_HOST_CHECK", "host", EXTERNAL_RECHECK, NODE},
    {"SCHEDULE_HOST_SVC_CHECKS", "host", EXTERNAL_RECHECK, NODE},
    {"SCHEDULE_FORCED_HOST_SVC_CHECKS", "host", EXTERNAL_RECHECK, NODE},
    {"SCHEDULE_SVC_CHECK", "host;service", EXTERNAL_RECHECK, SERVICES},
    {"SCHEDULE_FORCED_SVC_CHECK", "host;service", EXTERNAL_RECHECK, SERVICES},
};

/* These fields of a downtime only decide whether Ephor can express it. */
struct conditions {
    int64_t fixed, trigger, duration_s;
};

/* Returns the text up to one of the separators, without blanks around it, or "" at the end. */
static const char *cut(char **rest, const char *separators)
{
    char *text = strsep(rest, separators);
    if (text == NULL)
        return "";
    for (size_t size = strlen(text); size > 0 && strchr(" \t\r\n", text[size - 1]) != NULL;)
        text[--size] = '\0';
    return text + strspn(text, " \t");
}

/* Returns false if the field needs a number, and the value is none. */
static bool set_field(struct external_command *c, struct conditions *conditions, const char *name,
                      const char *value)
{
    const struct {
        const char *name;
        const char **text;
        int64_t *number;
    } fields[] = {
        {"host", &c->host, NULL},
        {"service", &c->service, NULL},
        {"hostgroup", &c->host_group, NULL},
        {"servicegroup", &c->service_group, NULL},
        {"author", &c->author, NULL},
        {"comment", &c->comment, NULL},
        {"start", NULL, &c->start_s},
        {"end", NULL, &c->end_s},
        {"fixed", NULL, &conditions->fixed},
        {"trigger", NULL, &conditions->trigger},
        {"duration", NULL, &conditions->duration_s},
    };
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        if (!text_has_word(name, fields[i].name))
            continue;
        if (fields[i].text == NULL)
            return text_parse_int(value, 0, UINT32_MAX, fields[i].number);
        *fields[i].text = value;
    }
    return true;
}

static int read_fields(char *rest, const struct syntax *syntax, struct external_command *c,
                       struct errbuf *e)
{
    struct conditions conditions = {.fixed = 1};
    char copy[128], *names = copy;
    text_copy(copy, sizeof(copy), syntax->fields);
    *c = (struct external_command){syntax->verb, syntax->parts, "", "", "", "", "", "", 0, 0};
    for (const char *name = cut(&names, ";"); name[0] != '\0'; name = cut(&names, ";")) {
        const char *value = cut(&rest, strcmp(name, "[comment]") == 0 ? "" : ";");
        /* An empty variable in a script must not select all hosts. */
        if (value[0] == '\0' && name[0] != '[')
            return err_set(e, ERR_INVALID, "'%s' is missing; the fields are %s", name,
                           syntax->fields);
        if (value[0] != '\0' && !set_field(c, &conditions, name, value))
            return err_set(e, ERR_INVALID,
                           "'%s' is '%.40s', not a number up to %u; the fields are %s", name, value,
                           UINT32_MAX, syntax->fields);
    }
    if (c->verb == EXTERNAL_DOWNTIME && c->end_s <= c->start_s)
        return err_set(e, ERR_INVALID, "the end of the downtime has to be after its start");
    /* A silence for the whole period would hide more than was requested. */
    if (conditions.trigger != 0 ||
        (conditions.fixed == 0 && conditions.duration_s < c->end_s - c->start_s))
        return err_set(e, ERR_INVALID,
                       "flexible and triggered downtimes are not supported: set 'fixed' to 1 and "
                       "'trigger' to 0");
    return ERR_OK;
}

int external_command_parse(char *line, struct external_command *command, struct errbuf *e)
{
    const char *end = line + strcspn(line, "\r\n");
    if (end[strspn(end, " \t\r\n")] != '\0')
        return err_set(e, ERR_INVALID, "there are several lines: send one command at a time");
    if (strchr(cut(&line, "]"), '[') == NULL || line == NULL)
        return err_set(e, ERR_INVALID, "this is not a command: write [TIME] NAME;FIELD;...");
    const char *name = cut(&line, ";");
    for (size_t i = 0; i < sizeof(syntaxes) / sizeof(syntaxes[0]); i++)
        if (strcmp(name, syntaxes[i].name) == 0)
            return read_fields(line, &syntaxes[i], command, e);
    return err_set(e, ERR_INVALID,
                   "this command is not supported; from-nagios.md lists the others");
}
