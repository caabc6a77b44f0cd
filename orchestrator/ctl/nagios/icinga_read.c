/* Collects the objects in answers of Icinga 2's API, and rejects errors and incomplete answers. */
#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/icinga.h"

#include <string.h>

#define CHECKABLE                                                                             \
    "name,last_check_result,check_command,check_interval,retry_interval,check_timeout,"       \
    "check_period,max_check_attempts,enable_active_checks,enable_passive_checks,groups,vars," \
    "command_endpoint"

const struct icinga_type_row icinga_types[ICINGA_TYPES] = {
    [ICINGA_HOST] = {"Host", "hosts", CHECKABLE ",address,address6"},
    [ICINGA_SERVICE] = {"Service", "services", CHECKABLE ",host_name"},
    [ICINGA_COMMAND] = {"CheckCommand", "checkcommands", "execute,env,vars,timeout"},
    [ICINGA_DEPENDENCY] = {"Dependency", "dependencies",
                           "child_host_name,child_service_name,parent_host_name,"
                           "parent_service_name"},
    [ICINGA_PERIOD] = {"TimePeriod", "timeperiods", "name,ranges"},
    [ICINGA_ZONE] = {"Zone", "zones", "endpoints,parent"},
    [ICINGA_NOTIFICATION] = {"Notification", "notifications", "host_name,service_name"},
    [ICINGA_DOWNTIME] = {"Downtime", "downtimes", ""},
    [ICINGA_SCHEDULED_DOWNTIME] = {"ScheduledDowntime", "scheduleddowntimes", ""},
    [ICINGA_COMMENT] = {"Comment", "comments", ""},
};

void icinga_init(struct icinga *icinga, struct nagios *nagios)
{
    *icinga = (struct icinga){.nagios = nagios};
    nagios->is_icinga = true;
    nagios->interval_length_s = 1;
    nagios->host_timeout_s = nagios->service_timeout_s;
    for (int type = 0; type < ICINGA_TYPES; type++)
        icinga->objects[type] = json_object();
}

void icinga_close(struct icinga *icinga)
{
    for (int type = 0; type < ICINGA_TYPES; type++)
        json_decref(icinga->objects[type]);
    nagios_map_close(&icinga->zones);
    nagios_map_close(&icinga->definitions);
    nagios_map_close(&icinga->groups);
}

static int read_object(struct icinga *icinga, const json_t *object, struct errbuf *e)
{
    const char *type_name = json_text(object, "type"), *name = json_text(object, "name");
    json_t *attributes = json_object_get(object, "attrs");
    char key[NAGIOS_NAME_SIZE];
    int type = 0;
    if (!json_is_object(attributes) || type_name[0] == '\0' || name[0] == '\0')
        return err_set(e, ERR_PROTOCOL,
                       "a result lacks 'name', 'type' or 'attrs'; save the answers of "
                       "/v1/objects/TYPE unchanged");
    while (type < ICINGA_TYPES && strcmp(icinga_types[type].name, type_name) != 0)
        type++;
    if (type == ICINGA_TYPES) {
        nagios_note(icinga->nagios, NULL, "left out: objects of type '%.40s'", type_name);
        return ERR_OK;
    }
    for (const char *list = icinga_types[type].attributes;
         nagios_next_name(&list, key, sizeof(key));)
        if (json_object_get(attributes, key) == NULL)
            return err_set(e, ERR_PROTOCOL,
                           "the %s '%.100s' lacks '%s'; query /v1/objects/%s without 'attrs'",
                           type_name, name, key, icinga_types[type].plural);
    if (json_object_set(icinga->objects[type], name, attributes) != 0)
        return err_set(e, ERR_NOMEM, "out of memory");
    return ERR_OK;
}

static int read_answer(struct icinga *icinga, const json_t *answer, struct errbuf *e)
{
    const json_t *results = json_object_get(answer, "results");
    int err = ERR_OK;
    if (json_object_get(answer, "error") != NULL)
        return err_set(e, ERR_DENIED,
                       "Icinga answered with error %.0f, '%.100s'; check the URL, the password, "
                       "and that the ApiUser has the permission \"objects/query/*\"",
                       icinga_number(answer, "error"), json_text(answer, "status"));
    if (!json_is_array(results))
        return err_set(e, ERR_PROTOCOL,
                       "there is no array 'results'; save the answers of /v1/objects/TYPE "
                       "unchanged");
    for (size_t i = 0; i < json_array_size(results) && err == ERR_OK; i++)
        err = read_object(icinga, json_array_get(results, i), e);
    icinga->answer_count++;
    return err;
}

/* Advances `*at` to the next answer, or to the error. */
static int parse_answer(struct icinga *icinga, const char **at, const char *end, struct errbuf *e)
{
    json_error_t error;
    if (text_starts_with(*at, "<h1>Unauthorized"))
        return err_set(e, ERR_DENIED, "Icinga rejected the login; check the user and the password");
    if (**at != '{')
        return err_set(e, ERR_PROTOCOL,
                       "expected an answer of Icinga's API, {\"results\": ...}; its configuration "
                       "files cannot be imported, so name the API: https://HOST:5665");
    json_t *answer = foreign_json_read(*at, (size_t)(end - *at),
                                       JSON_DISABLE_EOF_CHECK | JSON_DECODE_INT_AS_REAL, &error);
    if (answer == NULL) {
        *at += error.position;
        return err_set(e, ERR_PROTOCOL, "invalid JSON: %s; save the answer again", error.text);
    }
    int err = read_answer(icinga, answer, e);
    json_decref(answer);
    if (err == ERR_OK)
        *at += (size_t)error.position + strspn(*at + error.position, " \t\r\n");
    return err;
}

int icinga_read(struct icinga *icinga, const char *text, size_t size, struct errbuf *e)
{
    const char *at = text + strspn(text, " \t\r\n"), *end = text + size;
    int err = at < end ? ERR_OK : err_set(e, ERR_PROTOCOL, "the answer is empty; save it again");
    while (at < end && err == ERR_OK)
        err = parse_answer(icinga, &at, end, e);
    if (err == ERR_OK)
        return ERR_OK;
    size_t line = 1;
    for (; text < at; text++)
        line += *text == '\n';
    err_wrap(e, "line %zu", line);
    return err;
}
