/* Incidents as JSON. */
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/view/incidents.h"

#include <stdlib.h>

static void write_timeline(struct jsonw *w, const struct view *view,
                           const struct incident *incident)
{
    const struct lines *lines = view->lines;
    jsonw_array(w, "timeline");
    for (uint32_t i = 0; i < lines_count(lines); i++) {
        if (!incidents_has(view, incident, lines_at(lines, i)))
            continue;
        api_line_begin(w, lines_at(lines, i));
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

static void write_incident(struct jsonw *w, const struct view *view,
                           const struct incident *incident, bool is_whole)
{
    jsonw_object(w, NULL);
    jsonw_int(w, "number", (int64_t)incident->number);
    jsonw_text(w, "service", incident->name);
    api_write_time(w, "began", incident->seen_wall_ms);
    api_write_time(w, "decided", incident->decided_wall_ms);
    api_write_time(w, "over", incident->over_wall_ms);
    jsonw_text(w, "cause", incident->cause);
    jsonw_text(w, "end", incident->over_wall_ms == 0 ? "" : incident->end);
    if (is_whole)
        write_timeline(w, view, incident);
    jsonw_object_end(w);
}

static void keep_number(struct incidents *all, uint64_t number)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].number == number)
            all->list[count++] = all->list[i];
    all->count = count;
}

bool api_incidents(const struct view *view, uint64_t number, struct buf *out)
{
    struct incidents *all = calloc(1, sizeof(*all));
    if (all == NULL)
        return false;
    incidents_find(all, view);
    if (number != 0)
        keep_number(all, number);
    bool is_found = number == 0 || all->count > 0;
    struct jsonw w = jsonw_begin(out);
    jsonw_array(&w, "incidents");
    for (uint32_t i = 0; i < all->count; i++)
        write_incident(&w, view, &all->list[i], number != 0);
    jsonw_array_end(&w);
    jsonw_end(&w);
    free(all);
    if (!is_found)
        buf_clear(out);
    return is_found;
}
