#include "orchestrator/status/public/announce_request.h"

#include "orchestrator/base/text.h"

#include <jansson.h>
#include <string.h>

/* clean has three times the size, which is enough for any replacement. */
static int read_text(const char *key, const char *text, char *clean, size_t size, struct errbuf *e)
{
    if (text_sanitize(clean, 3 * size, text, strnlen(text, size)) >= size || strlen(text) >= size)
        return err_set(e, ERR_INVALID, "'%s' is longer than %zu bytes", key, size - 1);
    return ERR_OK;
}

static int read_phase(const char *text, Ephor__AnnouncedPhase *phase, struct errbuf *e)
{
    for (*phase = 1; announcement_phase_name(*phase) != NULL; (*phase)++)
        if (strcmp(text, announcement_phase_name(*phase)) == 0)
            return ERR_OK;
    return err_set(
        e, ERR_INVALID,
        "'state' has to be investigating, identified, monitoring, scheduled or resolved");
}

static int read_services(const json_t *list, struct announce_request *asked, struct errbuf *e)
{
    bool is_valid = json_is_array(list) && json_array_size(list) <= PUBLIC_SERVICES_MAX;
    asked->m.services = asked->services;
    for (size_t i = 0; is_valid && i < json_array_size(list); i++) {
        const char *name = json_string_value(json_array_get(list, i));
        is_valid = name != NULL && text_is_dotted_name(name);
        text_copy(asked->names[i], NAME_SIZE, is_valid ? name : "");
        asked->services[asked->m.n_services++] = asked->names[i];
    }
    return is_valid ? ERR_OK
                    : err_set(e, ERR_INVALID, "'services' has to be an array of at most %d names",
                              PUBLIC_SERVICES_MAX);
}

static int check_complete(const Ephor__Announce *m, int64_t now_ms, struct errbuf *e)
{
    enum { LATE_MS = 600000 }; /* "now" may be meant by another clock */
    if (m->remove)
        return m->number > 0 ? ERR_OK : err_set(e, ERR_INVALID, "'number' is missing");
    if (m->number == 0 && m->title[0] == '\0')
        return err_set(e, ERR_INVALID, "'title' is missing");
    if (m->text[0] == '\0')
        return err_set(e, ERR_INVALID, "'text' is missing");
    if (strchr(m->title, '\n') != NULL)
        return err_set(e, ERR_INVALID, "'title' has to be one line");
    if (m->from_wall_ms != 0 && m->from_wall_ms < now_ms - LATE_MS)
        return err_set(e, ERR_INVALID, "the start is in the past: omit it to begin now");
    return ERR_OK;
}

static int read_asked(json_t *json, struct announce_request *asked, struct errbuf *e)
{
    const char *title = "", *text = "", *state = NULL;
    json_int_t number = 0, from_ms = 0, for_ms = 0;
    json_t *services = NULL;
    json_error_t error;
    int remove = 0;
    if (json_unpack_ex(json, &error, 0, "{s?I s?b s?s s?s s?s s?o s?I s?I !}", "number", &number,
                       "remove", &remove, "title", &title, "text", &text, "state", &state,
                       "services", &services, "from_ms", &from_ms, "for_ms", &for_ms) != 0)
        return err_set(e, ERR_INVALID, "the body is not an announcement: %s", error.text);
    if (number < 0 || from_ms < 0 || for_ms < 0)
        return err_set(e, ERR_INVALID, "'number', 'from_ms' and 'for_ms' cannot be negative");
    if (read_text("title", title, asked->title, ANNOUNCEMENT_TITLE_SIZE, e) != ERR_OK ||
        read_text("text", text, asked->text, ANNOUNCEMENT_TEXT_SIZE, e) != ERR_OK ||
        (state != NULL && read_phase(state, &asked->m.phase, e) != ERR_OK) ||
        (services != NULL && read_services(services, asked, e) != ERR_OK))
        return ERR_INVALID;
    asked->m.number = (uint64_t)number;
    asked->m.remove = remove != 0;
    asked->m.title = asked->title;
    asked->m.text = asked->text;
    asked->m.from_wall_ms = from_ms;
    asked->m.for_ms = for_ms;
    return ERR_OK;
}

int announce_request_read(struct announce_request *asked, json_t *json, int64_t now_ms,
                          struct errbuf *e)
{
    ephor__announce__init(&asked->m);
    int err = read_asked(json, asked, e);
    return err != ERR_OK ? err : check_complete(&asked->m, now_ms, e);
}
