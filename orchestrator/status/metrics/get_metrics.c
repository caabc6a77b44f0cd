/* The page of metrics. */
#include "orchestrator/status/accept.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/view/slices.h"
#include "orchestrator/sys/http/gzip.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>

enum { PACKED_FROM = 16 * 1024, PACKING_MAX = 4 };

/* ---------------------------------------------------------------- the page */

static struct metrics collect(struct routes *routes, const struct view *view,
                              struct push_count pushes[PUSH_TARGETS_MAX])
{
    routes->counts.refused = 0;
    for (uint32_t i = 0; i < routes->server_count; i++)
        routes->counts.refused += http_server_refused(routes->servers[i]);
    routes->counts.streams = sse_count(routes->sse);
    return (struct metrics){.view = view,
                            .http = &routes->counts,
                            .pushes = pushes,
                            .push_count = push_counts(routes->push, pushes),
                            .perfdata_series_max = routes->perfdata_series_max,
                            .has_thresholds = routes->perfdata_thresholds};
}

void routes_write_metrics(void *data, struct buf *out)
{
    struct routes *routes = data;
    struct view view;
    if (routes->feed->is_linked && !routes->feed->is_fed) {
        out->failed = true; /* the state is on its way: without it all series would seem to end */
        return;
    }
    if (view_init(&view, routes->feed, now_wall_ms()) != ERR_OK) {
        out->failed = true;
        return;
    }
    struct push_count pushes[PUSH_TARGETS_MAX];
    const struct metrics metrics = collect(routes, &view, pushes);
    metrics_write(&metrics, METRICS_TEXT, out);
    view_close(&view);
}

/* ---------------------------------------------------------------- packed, on a thread */

struct packing {
    struct routes *routes; /* these two are not for the thread */
    struct http_request *request;
    const char *type;
    struct buf page, packed;
};

static void pack(void *data)
{
    struct packing *packing = data;
    if (gzip_pack(packing->page.data, packing->page.size, &packing->packed) != ERR_OK)
        buf_clear(&packing->packed);
}

static void on_packed(void *data)
{
    static const char *const headers[] = {
        "Content-Encoding",       "gzip",    "Vary", "Accept-Encoding",
        "X-Content-Type-Options", "nosniff", NULL};
    struct packing *packing = data;
    struct routes *routes = packing->routes;
    bool is_packed = packing->packed.size > 0;
    const struct buf *body = is_packed ? &packing->packed : &packing->page;
    routes->packing--;
    if (!routes->is_ending) { /* else the request is gone with its server */
        reply_count(&routes->counts, HANDLER_METRICS, 200);
        http_answer(packing->request,
                    &(struct http_answer){.status = 200,
                                          .type = packing->type,
                                          .headers = headers + (is_packed ? 0 : 4),
                                          .body = body->data,
                                          .size = body->size});
    }
    buf_close(&packing->page);
    buf_close(&packing->packed);
    free(packing);
}

/* Takes the page if it returns true. */
static bool start_packing(struct context *c, const char *type)
{
    if (c->body.failed || c->body.size < PACKED_FROM || c->routes->packing >= PACKING_MAX ||
        accept_quality(http_header(c->request, "Accept-Encoding"), "gzip") <= 0)
        return false;
    struct packing *packing = calloc(1, sizeof(*packing));
    if (packing == NULL)
        return false;
    *packing =
        (struct packing){.routes = c->routes, .request = c->request, .type = type, .page = c->body};
    buf_init(&packing->packed, METRICS_LIMIT);
    if (loop_work(c->routes->loop, pack, on_packed, packing) != ERR_OK) {
        free(packing);
        return false;
    }
    c->routes->packing++;
    buf_init(&c->body, 0);
    return true;
}

static bool write_slice(struct context *c, void *cursor, int64_t end_ms)
{
    enum metrics_format format = metrics_choose(http_header(c->request, "Accept"));
    const char *type = format == METRICS_OPEN ? METRICS_OPEN_TYPE : METRICS_TEXT_TYPE;
    struct push_count pushes[PUSH_TARGETS_MAX];
    const struct metrics metrics = collect(c->routes, &c->view, pushes);
    if (!metrics_continue(&metrics, format, cursor, end_ms, &c->body))
        return false;
    if (!start_packing(c, type))
        reply_give(&c->routes->counts, c->handler, c->request, 200, type, &c->body);
    return true;
}

static void close_cursor(void *cursor)
{
    metrics_cursor_close(cursor);
}

void get_metrics(struct context *c)
{
    static const struct sliced_answer page = {sizeof(struct metrics_cursor), write_slice,
                                              close_cursor};
    slices_start(c, &page);
}
