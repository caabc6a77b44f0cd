/* What the archive's file tells: the history of objects, and for how much of a time they were up.
 */
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/tallies.h"
#include "orchestrator/status/context.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { COUNT_DEFAULT = 100, COUNT_MAX = 2000, SHARES_MAX = 10000 };
static const int64_t DAY_MS = INT64_C(86400000);

static void on_answer(void *data, const struct buf *answer, const char *trouble)
{
    struct deferred *r = data;
    if (trouble == NULL)
        reply_send(&r->routes->counts, r->handler, r->request, 200, TYPE_JSON, false, answer);
    else
        reply_error(&r->routes->counts, r->handler, r->request, 503, "unavailable", trouble);
    free(r);
}

static void start(struct context *c, const struct archive_ask *ask)
{
    struct deferred *r = context_defer(c);
    if (r != NULL)
        archive_start(c->routes->feed->archive, ask, on_answer, r);
}

/* from, to, and the name; false: it was answered with what is wrong. */
static bool read_ask(struct context *c, const char *name_key, struct archive_ask *ask)
{
    const char *from = http_query(c->request, "from"), *to = http_query(c->request, "to");
    const char *name = http_query(c->request, name_key);
    if ((from != NULL && !text_parse_wall(from, &ask->from_ms)) ||
        (to != NULL && !text_parse_wall(to, &ask->to_ms)) || ask->from_ms >= ask->to_ms) {
        context_error(c, 400, "bad_request",
                      "'from' and 'to' have to be moments such as 2026-11-23T10:00:00Z, in this "
                      "order");
        return false;
    }
    if (name != NULL && !text_copy(ask->object, sizeof(ask->object), name)) {
        context_error(c, 400, "bad_request", "no name is as long as this one");
        return false;
    }
    return true;
}

void get_history(struct context *c)
{
    struct archive_ask ask = {.to_ms = now_wall_ms() + 1, .count = COUNT_DEFAULT};
    int64_t count = COUNT_DEFAULT;
    if (!context_read_number(c, "count", 1, COUNT_MAX, &count))
        return;
    ask.count = (uint32_t)count;
    if (!read_ask(c, "object", &ask))
        return;
    if (ask.object[0] != '\0')
        line_wish_about(&ask.wish, ask.object);
    start(c, &ask);
}

void get_availability(struct context *c)
{
    int64_t now_ms = now_wall_ms();
    struct archive_ask ask = {.question = ARCHIVE_SHARES,
                              .from_ms = now_ms - 30 * DAY_MS,
                              .to_ms = now_ms,
                              .count = SHARES_MAX};
    const char *period = http_query(c->request, "period");
    const char *after = http_query(c->request, "after");
    text_copy(ask.after, sizeof(ask.after), after == NULL ? "" : after);
    const char *kind = http_query(c->request, "kind");
    ask.kind = kind != NULL && strcmp(kind, "node") == 0 ? ARCHIVE_NODE : ARCHIVE_SERVICE;
    if (kind != NULL && ask.kind != ARCHIVE_NODE && strcmp(kind, "service") != 0) {
        context_error(c, 400, "bad_request", "'kind' has to be service or node");
        return;
    }
    if (period != NULL && !tallies_read_period(period, now_ms, &ask.from_ms, &ask.to_ms)) {
        context_error(c, 400, "bad_request",
                      "'period' has to be a time such as 30d, or a month that has begun, such as "
                      "2026-11");
        return;
    }
    if (read_ask(c, "service", &ask))
        start(c, &ask);
}
