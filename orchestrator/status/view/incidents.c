/* Finding incidents. */
#include "orchestrator/status/view/incidents.h"

#include "orchestrator/base/text.h"

#include <string.h>

static bool is_of(const struct line *line, enum event event)
{
    return strcmp(line->event, event_name(event)) == 0;
}

static bool says(const struct line *line, const char *text)
{
    return strstr(line->text, text) != NULL;
}

/* The service that a line is about: itself, one of its members or addresses. NONE: none is. */
static int32_t service_of(const struct core *core, const struct line *line)
{
    char name[ID_SIZE];
    int32_t vip = core_find_vip(core, line->object);
    if (vip != NONE)
        return core_vip(core, vip)->service;
    text_copy(name, sizeof(name), line->object);
    name[strcspn(name, " /")] = '\0'; /* "web on n1", "web/n1/http" */
    return core_find_service(core, name);
}

/* Does it tell of something that concerns all services? */
static bool is_common(const struct line *line)
{
    static const enum event events[] = {EVENT_LEADER, EVENT_NODE,      EVENT_REACH,
                                        EVENT_SIGHT,  EVENT_CALM,      EVENT_OPERATOR,
                                        EVENT_FREEZE, EVENT_DIAGNOSIS, EVENT_CONTROLLER};
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
        if (is_of(line, events[i]))
            return true;
    return false;
}

bool incidents_has(const struct view *view, const struct incident *incident,
                   const struct line *line)
{
    return line->wall_ms >= incident->seen_wall_ms - LINES_BEFORE_MS &&
           (incident->over_wall_ms == 0 || line->wall_ms <= incident->over_wall_ms) &&
           (service_of(view->core, line) == incident->service || is_common(line));
}

static bool is_member(const char *object)
{
    return strstr(object, " on ") != NULL;
}

/* A standby's failure is only a warning, and restarting it does not concern clients either. */
static bool begins(const struct line *line)
{
    if (is_member(line->object))
        return is_of(line, EVENT_MEMBER) && line->severity == SEVERITY_ERROR &&
               text_starts_with(line->text, "is critical");
    return (is_of(line, EVENT_DECISION) && !says(line, "(rule 4,") && !says(line, "(rule 17,")) ||
           (is_of(line, EVENT_OUTCOME) && line->severity != SEVERITY_INFO);
}

static const char *end_of(const struct core *core, const struct incident *incident,
                          const struct line *line)
{
    const struct service *s = core_service(core, incident->service);
    bool is_decided = incident->decided_wall_ms != 0 && !s->is_observed;
    if (is_of(line, EVENT_SERVICE) && text_starts_with(line->text, "is active on"))
        return line->text;
    if (is_of(line, EVENT_MEMBER) && says(line, "works again after the restart"))
        return "works again after the restart";
    if (is_of(line, EVENT_VIP) && says(line, "is held by") && (!is_decided || s->is_spread))
        return line->text;
    if (is_of(line, EVENT_MEMBER) && !is_decided &&
        (text_starts_with(line->text, "is ok") || text_starts_with(line->text, "is warning")))
        return "works again without an action";
    return NULL;
}

bool incidents_need(const struct line_wish *wish, const struct line *line)
{
    static const enum event events[] = {EVENT_MEMBER, EVENT_DECISION, EVENT_OUTCOME, EVENT_SERVICE,
                                        EVENT_VIP};
    (void)wish;
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
        if (is_of(line, events[i]))
            return true;
    return false;
}

static struct incident *find_open(struct incidents *all, int32_t service)
{
    for (uint32_t i = all->count; i > 0; i--)
        if (all->list[i - 1].service == service)
            return all->list[i - 1].over_wall_ms == 0 ? &all->list[i - 1] : NULL;
    return NULL;
}

static struct incident *add(struct incidents *all, int32_t service, const struct line *line)
{
    if (all->count == INCIDENTS_MAX) {
        all->count--;
        memmove(all->list, all->list + 1, all->count * sizeof(all->list[0]));
    }
    struct incident *incident = &all->list[all->count++];
    *incident = (struct incident){.service = service,
                                  .number = line->index,
                                  .seen_wall_ms = line->wall_ms,
                                  .object = line->object,
                                  .cause = line->text};
    return incident;
}

void incidents_find(struct incidents *all, const struct view *view)
{
    const struct lines *lines = view->lines;
    all->count = 0;
    for (uint32_t i = 0; view->core != NULL && i < lines_count(lines); i++) {
        const struct line *line = lines_at(lines, i);
        int32_t service = service_of(view->core, line);
        struct incident *open = service == NONE ? NULL : find_open(all, service);
        if (open == NULL && service != NONE && begins(line))
            open = add(all, service, line);
        if (open != NULL && !is_member(open->object) && begins(line))
            open->object = line->object;
        if (open == NULL || (is_member(line->object) && strcmp(line->object, open->object) != 0))
            continue;
        if (is_of(line, EVENT_DECISION) && open->decided_wall_ms == 0)
            open->decided_wall_ms = line->wall_ms;
        open->end = end_of(view->core, open, line);
        if (open->end != NULL)
            open->over_wall_ms = line->wall_ms;
    }
}
