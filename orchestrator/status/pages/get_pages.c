/* Pages for people, what they are made with, and what keeps them fresh. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/assets.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/pages/page_actions.h"
#include "orchestrator/status/pages/page_request.h"
#include "orchestrator/status/simulate.h"
#include "orchestrator/status/view/archived_lines.h"
#include "orchestrator/status/view/forecasts.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

static void make_tag(char tag[20], const char *text)
{
    text_format(tag, 20, "%016llx", (unsigned long long)XXH3_64bits(text, strlen(text)));
}

void context_tag_assets(struct routes *routes)
{
    make_tag(routes->style_tag, asset_css);
    make_tag(routes->script_tag, asset_js);
}

static void on_forecast(void *data)
{
    struct deferred *r = data;
    r->routes->resume(
        &(struct context){.routes = r->routes, .request = r->request, .has_forecast = true});
    free(r);
}

bool context_await_forecast(struct context *c)
{
    const struct feed *feed = c->routes->feed;
    struct page_request page;
    struct failure failure;
    if (!page_request_read(&page, c->request, http_path(c->request)) ||
        !page_shows_forecast(feed->machine.core, &page, &failure))
        return false;
    struct deferred *r = context_defer(c);
    if (r == NULL || forecasts_await(feed->forecasts, failure, on_forecast, r))
        return true;
    free(r);
    return false;
}

void get_page(struct context *c)
{
    static const char *const types[] = {TYPE_HTML, TYPE_TEXT, TYPE_JSON, "text/csv; charset=utf-8"};
    struct page_assets assets = context_assets(c);
    struct page_request page;
    struct archive_ask ask;
    struct page_visitor visitor = context_visitor(c);
    bool has_format = page_request_read(&page, c->request, http_path(c->request));
    page.visitor = &visitor;
    if (!has_format)
        context_problem(c, 400, "bad_request", "'format' has to be html, txt, json or csv");
    else if (c->view.older == NULL && page_asks_older(&c->view, &page, &ask))
        archived_lines_fetch(c, &ask);
    else if (!page_write(&c->view, &page, &assets, NULL, &c->body))
        context_not_found(c, N_("there is no object of that name"));
    else
        context_send(c, 200, types[page.format]);
}

void get_action_page(struct context *c)
{
    const struct feed *feed = c->routes->feed;
    struct page_request page;
    struct action_wish wish;
    bool is_due = c->preview == NULL && feed->has_tokens && c->view.core != NULL;
    if (is_due && !access_may_preview(c->routes, c->request, c->handler))
        return;
    if (is_due && feed_leader(feed) != NULL &&
        page_request_read(&page, c->request, http_path(c->request)) &&
        page_action_wish(c->view.core, &page, &wish))
        simulate_preview(c, wish.kind, wish.text);
    else
        get_page(c);
}

void get_events(struct context *c)
{
    if (!sse_is_wanted(c->request))
        get_page(c);
    else if (sse_add(c->routes->sse, c->request))
        reply_count(&c->routes->counts, c->handler, 200);
    else
        context_error(c, 503, "too_many", "too many clients already follow the events");
}

static void send_asset(struct context *c, const char *type, const char *text)
{
    buf_text(&c->body, text);
    reply_send(&c->routes->counts, c->handler, c->request, 200, type,
               http_query(c->request, "v") != NULL, &c->body);
}

void get_style(struct context *c)
{
    send_asset(c, "text/css; charset=utf-8", asset_css);
}

void get_script(struct context *c)
{
    send_asset(c, "text/javascript; charset=utf-8", asset_js);
}
