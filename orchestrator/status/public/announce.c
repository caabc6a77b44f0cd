/* The API of announcements, for operators. */
#include "orchestrator/status/public/announce.h"

#include "orchestrator/base/jsonw.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/public/announce_request.h"
#include "orchestrator/sys/now.h"

void announce_start(struct routes *routes, struct http_request *request, char *author, json_t *body)
{
    const struct core *core = routes->feed->machine.core;
    struct announce_request asked;
    struct errbuf e = {.text = ""};
    int err = announce_request_read(&asked, body, now_wall_ms(), &e);
    json_decref(body);
    asked.m.author = author;
    if (err != ERR_OK)
        context_refuse(routes, request, HANDLER_ANNOUNCE, 400, "bad_request", e.text);
    else if (core != NULL && core->rules < RULES_SAFE)
        context_refuse(routes, request, HANDLER_ANNOUNCE, 409, "refused",
                       "announcements are possible once all controllers have been upgraded");
    else
        requests_start_fact(routes->requests, request, HANDLER_ANNOUNCE,
                            FACT_OF(ANNOUNCE, announce, &asked.m));
}

/* ---------------------------------------------------------------- the list */

static void write_time(struct jsonw *w, const char *key, int64_t wall_ms)
{
    char iso[40];
    jsonw_text(w, key, wall_ms <= 0 ? NULL : view_iso_time(wall_ms, iso));
}

static void write_announcement(struct jsonw *w, const Ephor__Announcement *a, int64_t now_ms)
{
    const Ephor__AnnouncementUpdate *newest = a->updates[a->n_updates - 1];
    jsonw_object(w, NULL);
    jsonw_int(w, "number", (int64_t)a->number);
    jsonw_text(w, "kind", announcement_is_maintenance(a) ? "maintenance" : "incident");
    jsonw_text(w, "state", announcement_phase_name(newest->phase));
    jsonw_bool(w, "ended", announcement_has_ended(a, now_ms));
    jsonw_text(w, "title", a->title);
    jsonw_text(w, "text", newest->text);
    write_time(w, "updated", newest->wall_ms);
    write_time(w, "from", a->from_wall_ms);
    write_time(w, "until", a->until_wall_ms);
    jsonw_array(w, "services");
    for (size_t i = 0; i < a->n_services; i++)
        jsonw_text(w, NULL, a->services[i]);
    jsonw_array_end(w);
    jsonw_object_end(w);
}

void get_announcements(struct context *c)
{
    const struct announcements *all = &c->routes->feed->machine.announcements;
    struct jsonw w = jsonw_begin(&c->body);
    jsonw_array(&w, "announcements");
    for (uint32_t i = all->count; i-- > 0;)
        write_announcement(&w, all->list[i], c->view.now_wall_ms);
    jsonw_array_end(&w);
    jsonw_end(&w);
    context_send(c, 200, TYPE_JSON);
}
