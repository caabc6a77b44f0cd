/* The pages of availability wait for the archive. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/tallies.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/pages/page_request.h"

#include <stdlib.h>
#include <string.h>

enum { MONTHS = 12 };

static void on_answer(void *data, const struct buf *answer, const char *trouble)
{
    struct deferred *r = data;
    const struct older older = {.lines = r->routes->feed->lines,
                                .trouble = trouble,
                                .tallies = trouble == NULL ? answer : NULL};
    r->routes->resume(
        &(struct context){.routes = r->routes, .request = r->request, .older = &older});
    free(r);
}

/* Of one service: the outages of the period, and the months up to the current one. */
static void ask_about_one(struct archive_ask *ask, const struct core *core, const char *name,
                          int64_t now_ms)
{
    char month[16];
    int64_t from_ms, to_ms;
    tallies_ask_name(ask, core, name);
    ask->tallies.wants_outages = true;
    for (int back = 0; back <= MONTHS; back++)
        if (tallies_read_period(tallies_month(month, now_ms, back), now_ms, &from_ms, &to_ms))
            tallies_ask_period(ask, from_ms, to_ms);
}

void get_availability_page(struct context *c)
{
    struct archive_ask ask = {.question = ARCHIVE_TALLIES};
    struct page_request page;
    int64_t from_ms, to_ms, now_ms = c->view.now_wall_ms;
    if (c->view.older != NULL || !page_request_read(&page, c->request, http_path(c->request))) {
        get_page(c);
        return;
    }
    if (!tallies_read_period(page.period[0] == '\0' ? "30d" : page.period, now_ms, &from_ms,
                             &to_ms)) {
        context_problem(c, 400, "bad_request",
                        "'period' has to be a time such as 30d, or a month that has begun, such "
                        "as 2026-11");
        return;
    }
    tallies_ask_period(&ask, from_ms, to_ms);
    if (c->handler == HANDLER_UPTIME)
        ask_about_one(&ask, c->view.core, page.path + strlen("/availability/"), now_ms);
    struct deferred *r = context_defer(c);
    if (r != NULL)
        archive_start(c->routes->feed->archive, &ask, on_answer, r);
}
