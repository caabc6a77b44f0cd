#include "orchestrator/status/passive/passive_json.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/moment.h"
#include "orchestrator/base/text.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { FIGURES_MAX = 1 << 20 }; /* No request is as long. */

static const char *text_of(const json_t *json, const char *key)
{
    const char *text = json_string_value(json_object_get(json, key));
    return text == NULL ? "" : text;
}

/* Numbers and thresholds may be numbers or texts; null is none. */
static void put_value(struct buf *out, const json_t *value)
{
    if (json_is_string(value))
        buf_text(out, json_string_value(value));
    else if (json_is_number(value))
        buf_format(out, "%.15g", json_number_value(value));
}

/* The unit in which Icinga 2 keeps the value, as plugins write it. */
static const char *unit_of(const json_t *figure)
{
    static const char *const units[][2] = {
        {"seconds", "s"}, {"bytes", "B"}, {"percent", "%"}, {"bits", "b"}};
    const char *unit = text_of(figure, "unit");
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
        if (strcmp(unit, units[i][0]) == 0)
            return units[i][1];
    return json_is_true(json_object_get(figure, "counter")) ? "c" : unit;
}

static void put_figure(struct buf *out, const json_t *figure)
{
    static const char *const bounds[] = {"warn", "crit", "min", "max"};
    if (json_is_string(figure)) {
        buf_format(out, " %s", json_string_value(figure));
    } else if (json_is_object(figure)) {
        buf_text(out, " '");
        for (const char *c = text_of(figure, "label"); *c != '\0'; c++)
            buf_append(out, *c == '\'' ? "''" : c, *c == '\'' ? 2 : 1);
        buf_text(out, "'=");
        put_value(out, json_object_get(figure, "value"));
        buf_text(out, unit_of(figure));
        for (size_t i = 0; i < sizeof(bounds) / sizeof(bounds[0]); i++) {
            buf_text(out, ";");
            put_value(out, json_object_get(figure, bounds[i]));
        }
    }
}

/* Figures stand behind the first line, as plugins print them. */
static void put_output(struct passive_line *line, const json_t *json)
{
    const json_t *figures = json_object_get(json, "performance_data");
    const char *text = text_of(json, "plugin_output");
    struct buf joined;
    buf_init(&joined, FIGURES_MAX);
    if (json_is_array(figures))
        for (size_t i = 0; i < json_array_size(figures); i++)
            put_figure(&joined, json_array_get(figures, i));
    else
        put_figure(&joined, figures);
    passive_set_output(line, text, buf_string(&joined) + (joined.size > 0));
    buf_close(&joined);
}

static int read_state(const json_t *code, Ephor__State *state, struct errbuf *e)
{
    if (json_is_string(code))
        return passive_parse_state(json_string_value(code), json_string_length(code), state, e);
    if (!json_is_number(code))
        return err_set(e, ERR_INVALID, "exit_status is %s: set it to 0, 1, 2 or 3",
                       code == NULL ? "missing" : "not a number");
    double number = json_number_value(code);
    *state = number >= 0 && number <= 3 ? (Ephor__State)number : EPHOR__STATE__STATE_UNKNOWN;
    return ERR_OK;
}

/* A date without an offset is no timestamp, because the zone of its sender is unknown. */
static int64_t read_time_s(const json_t *time)
{
    struct moment moment;
    const char *text = json_string_value(time);
    if (text == NULL)
        return passive_time(json_number_value(time));
    if (moment_parse(text, &moment) == ERR_OK && moment.has_date && moment.has_offset)
        return passive_time((double)moment_wall_s(&moment));
    return passive_time(strtod(text, NULL));
}

bool passive_is_json(const char *body)
{
    return body[strspn(body, " \t\r\n[")] == '{';
}

/* ---------------------------------------------------------------- which check is meant */

/* Takes "HOST" or "HOST!SERVICE". */
static void set_names(struct passive_line *line, const char *names, bool *is_service)
{
    const char *name = strchr(names, '!');
    text_format(line->node, sizeof(line->node), "%.*s", (int)strcspn(names, "!"), names);
    if (name != NULL)
        text_copy(line->name, sizeof(line->name), name + 1);
    *is_service |= name != NULL;
}

/* Reads a text in quotes, or a name in filter_vars. Returns a new reference, or NULL. */
static json_t *read_operand(const char **at, const json_t *variables)
{
    char name[64];
    json_error_t error;
    size_t size = strcspn(*at, " \t\n&)");
    json_t *value = NULL;
    if (**at == '"') {
        value = json_loads(*at, JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, &error);
        size = value == NULL ? 0 : (size_t)error.position;
    } else if (text_format(name, sizeof(name), "%.*s", (int)size, *at)) {
        value = json_incref(json_object_get(variables, name));
    }
    *at += size;
    return value;
}

/* Understands comparisons of names that are joined by &&, which is what senders write. */
static bool read_filter(const char *at, const json_t *variables, struct passive_line *line,
                        bool *is_service)
{
    static const char gaps[] = " \t\n()";
    for (;; at += strlen("&&")) {
        char field[32];
        at += strspn(at, gaps);
        size_t size = strcspn(at, " \t\n=");
        text_format(field, sizeof(field), "%.*s", (int)size, at);
        at += size + strspn(at + size, gaps);
        if (!text_starts_with(at, "=="))
            return false;
        at += 2 + strspn(at + 2, gaps);
        json_auto_t *operand = read_operand(&at, variables);
        const char *value = json_string_value(operand);
        if (value == NULL)
            return false;
        *is_service |= strcmp(field, "service.name") == 0;
        if (strcmp(field, "service.name") == 0)
            text_copy(line->name, sizeof(line->name), value);
        else if (strcmp(field, "host.name") == 0 || strcmp(field, "service.host_name") == 0 ||
                 strcmp(field, "service.__name") == 0)
            set_names(line, value, is_service);
        else
            return false;
        at += strspn(at, gaps);
        if (!text_starts_with(at, "&&"))
            return *at == '\0';
    }
}

static int read_target(const struct passive_query *query, const json_t *json,
                       struct passive_line *line, bool *is_service, struct errbuf *e)
{
    const char *names = query->service != NULL ? query->service
                        : query->host != NULL  ? query->host
                                               : text_of(json, "service");
    const char *filter = query->filter != NULL ? query->filter : text_of(json, "filter");
    names = names[0] != '\0' ? names : text_of(json, "host");
    set_names(line, names, is_service);
    if (names[0] == '\0' && filter[0] != '\0' &&
        (!read_filter(filter, json_object_get(json, "filter_vars"), line, is_service) ||
         line->node[0] == '\0' || (!*is_service && strcmp(text_of(json, "type"), "Service") == 0)))
        return err_set(e, ERR_INVALID,
                       "the filter does not name one check: write host.name==\"HOST\" && "
                       "service.name==\"SERVICE\"");
    if (line->node[0] == '\0')
        return err_set(e, ERR_INVALID,
                       "the URL does not name the check: add ?service=HOST!SERVICE or ?host=HOST");
    return ERR_OK;
}

int passive_from_json(const char *body, size_t size, const struct passive_query *query,
                      struct passive_line *line, struct errbuf *e)
{
    json_error_t error;
    bool is_service = false;
    *line = (struct passive_line){.name = PASSIVE_HOST};
    json_t *json =
        foreign_json_read(body, size, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, &error);
    if (json == NULL)
        return err_set(e, ERR_INVALID, "invalid JSON in line %d, column %d: %s", error.line,
                       error.column, error.text);
    int err = json_is_object(json)
                  ? read_target(query, json, line, &is_service, e)
                  : err_set(e, ERR_INVALID, "the JSON is a list: send one object in each request");
    if (err == ERR_OK)
        err = read_state(json_object_get(json, "exit_status"), &line->state, e);
    if (!is_service)
        line->state = passive_host_state(line->state);
    line->time_s = read_time_s(json_object_get(json, "execution_end"));
    put_output(line, json);
    json_decref(json);
    return err;
}
