/* Fields of forms, by name: text stays text; `for` is a duration ("2h"), `from` a date with a time
 * as browsers write it, in the zone `tz` or in UTC; `on` is 0 or 1. What is empty was not said. */
#include "orchestrator/status/api/form.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/page.h"
#include "orchestrator/status/view/locale.h"

#include <string.h>

enum { VALUE_SIZE = 4096 };

static bool find_handler(const char *name, enum handler *handler)
{
    static const struct {
        const char *name;
        enum handler handler;
    } known[] = {{"acknowledge", HANDLER_ACKNOWLEDGE},
                 {"downtime", HANDLER_DOWNTIME},
                 {"recheck", HANDLER_RECHECK},
                 {"restart", HANDLER_RESTART},
                 {"stop", HANDLER_STOP},
                 {"start", HANDLER_START},
                 {"switchover", HANDLER_FAILOVER},
                 {"maintenance", HANDLER_MAINTENANCE},
                 {"pause", HANDLER_PAUSE},
                 {"resume", HANDLER_RESUME},
                 {"announce", HANDLER_ANNOUNCE}};
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
        if (strcmp(known[i].name, name) == 0) {
            *handler = known[i].handler;
            return true;
        }
    return false;
}

static json_t *read_duration(const char *text)
{
    int64_t ms;
    return text_parse_duration(text, &ms) ? json_integer(ms) : NULL;
}

static json_t *read_moment(const char *text)
{
    int64_t wall_ms;
    return text_parse_wall(text, &wall_ms) ? json_integer(wall_ms) : NULL;
}

static json_t *read_flag(const char *text)
{
    return strcmp(text, "0") == 0 || strcmp(text, "1") == 0 ? json_boolean(text[0] == '1') : NULL;
}

static json_t *read_number(const char *text)
{
    int64_t number;
    return text_parse_int(text, 1, INT64_MAX, &number) ? json_integer(number) : NULL;
}

/* Browsers end the lines of a text area with CR LF. */
static json_t *read_lines(const char *text)
{
    char lines[VALUE_SIZE];
    size_t size = 0;
    for (; *text != '\0'; text++)
        if (*text != '\r')
            lines[size++] = *text;
    lines[size] = '\0';
    return json_string(lines);
}

/* Converts what was read as UTC. */
static bool apply_zone(const struct http_request *request, json_t *json, struct errbuf *e)
{
    char zone[ZONE_NAME_SIZE], from[VALUE_SIZE];
    int64_t wall_ms;
    if (!http_form(request, "from", from, sizeof(from)) || from[0] == '\0')
        return true;
    if (http_form(request, "tz", zone, sizeof(zone)) && locale_parse_time(zone, from, &wall_ms))
        return json_integer_set(json_object_get(json, "from_ms"), wall_ms) == 0;
    err_set(e, ERR_INVALID, "'tz' has to be a time zone such as Europe/Berlin");
    return false;
}

static void copy_field(const struct http_request *request, const char *name, json_t *json)
{
    char value[VALUE_SIZE];
    json_t *text = http_form(request, name, value, sizeof(value)) ? json_string(value) : NULL;
    json_object_set_new(json, name, text != NULL ? text : json_null()); /* null is rejected */
}

/* Returns the values of the ticked boxes. */
static json_t *read_chosen(const struct http_request *request)
{
    _Static_assert((int)PUBLIC_SERVICES_MAX <= (int)PAGE_ROWS_MAX, "each service has a box");
    char value[VALUE_SIZE], name[24];
    json_t *chosen = json_array();
    for (int row = 0; row < PAGE_ROWS_MAX; row++) {
        text_format(name, sizeof(name), "chosen%d", row);
        if (http_form(request, name, value, sizeof(value)) && value[0] != '\0')
            json_array_append_new(chosen, json_string(value));
    }
    return chosen;
}

/* Of the page /acknowledge: the ticked rows, or its filter. */
static void read_bulk(const struct http_request *request, json_t *json)
{
    static const char *const filters[] = {"state", "service", "node", "label"};
    char value[VALUE_SIZE];
    int64_t before_ms;
    if (!http_form(request, "bulk", value, sizeof(value)) || value[0] == '\0')
        return;
    for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++)
        json_object_del(json, filters[i]);
    if (strcmp(value, "all") == 0) {
        json_object_set_new(json, "all", json_true());
        for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++)
            copy_field(request, filters[i], json);
        if (http_form(request, "before", value, sizeof(value)) &&
            text_parse_int(value, 1, INT64_MAX, &before_ms))
            json_object_set_new(json, "before_ms", json_integer(before_ms));
        return;
    }
    json_object_set_new(json, "objects", read_chosen(request));
}

json_t *form_read(const struct http_request *request, enum handler *handler, struct errbuf *e)
{
    static const struct {
        const char *name, *key;
        json_t *(*read)(const char *text);
        const char *right;
    } fields[] = {
        {"object", "object", json_string, "text"},
        {"reason", "reason", json_string, "text"},
        {"for", "for_ms", read_duration, "a time such as 2h"},
        {"from", "from_ms", read_moment, "a date with a time, such as 2026-12-24T22:00"},
        {"on", "on", read_flag, "0 or 1"},
        {"service", "service", json_string, "text"},
        {"node", "node", json_string, "text"},
        {"hours", "hours", json_string, "text"},
        {"zone", "zone", json_string, "text"},
        {"title", "title", json_string, "text"},
        {"state", "state", json_string, "text"},
        {"text", "text", read_lines, "a shorter text"},
        {"number", "number", read_number, "a number from 1"},
    };
    char value[VALUE_SIZE];
    if (!http_form(request, "what", value, sizeof(value)) || !find_handler(value, handler)) {
        err_set(e, ERR_INVALID,
                "'what' has to be acknowledge, downtime, recheck, restart, switchover, "
                "maintenance, pause, resume or announce");
        return NULL;
    }
    json_t *json = json_object();
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        bool fits = http_form(request, fields[i].name, value, sizeof(value));
        if (fits && value[0] == '\0')
            continue;
        if (!fits || json_object_set_new(json, fields[i].key, fields[i].read(value)) != 0) {
            err_set(e, ERR_INVALID, "'%s' has to be %s, not '%.60s'", fields[i].name,
                    fields[i].right, value);
            json_decref(json);
            return NULL;
        }
    }
    read_bulk(request, json);
    if (*handler == HANDLER_DOWNTIME &&
        (!http_form(request, "label", value, sizeof(value)) || value[0] != '\0')) {
        json_object_del(json, "object");
        copy_field(request, "label", json);
    }
    if (*handler == HANDLER_ANNOUNCE)
        json_object_set_new(json, "services", read_chosen(request));
    if (*handler == HANDLER_FAILOVER) /* ONE-PRIMARY: a click never declares a service stopped. */
        json_object_set_new(json, "stopped", json_false());
    if (apply_zone(request, json, e))
        return json;
    json_decref(json);
    return NULL;
}
