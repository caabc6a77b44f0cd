/* From a path to what answers it. */
#include "orchestrator/status/api/routes.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/status/actions.h"
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/pages/page_request.h"
#include "orchestrator/status/passive/passive.h"
#include "orchestrator/status/series/get_series.h"
#include "orchestrator/sys/now.h"

#include <inttypes.h>
#include <string.h>

enum { PAGE_LIMIT = 32 << 20 };

#define API_PREFIX "/api/v1/"

enum way { WAY_GET, WAY_PLAIN, WAY_SHOW, WAY_PAGE, WAY_QUICK, WAY_POST };

static const struct route {
    const char *path;
    enum way way;
    void (*answer)(struct context *c);
} table[] = {/* by enum handler */
#define ROUTE(name, text, path, way, answer) {path, WAY_##way, answer},
             ROUTE_LIST(ROUTE)
#undef ROUTE
};

static bool is_at(const struct route *route, const char *path, const char **rest)
{
    size_t size = strlen(route->path);
    bool is_prefix = size > 1 && route->path[size - 1] == '/';
    *rest = path + (is_prefix ? size : 0);
    bool has_index = route->answer == get_public;
    return is_prefix ? text_starts_with(path, route->path) && (has_index || (*rest)[0] != '\0')
                     : strcmp(path, route->path) == 0;
}

/* "/vips.csv" is the page "/vips". */
static bool is_twin_at(const struct route *route, const char *path)
{
    char stem[64];
    enum page_format format;
    const char *rest;
    return route->way == WAY_PAGE && text_copy(stem, sizeof(stem), path) &&
           page_take_ending(stem, &format) && is_at(route, stem, &rest);
}

/* HANDLER_OTHER: there is nothing at this path. */
static enum handler find_route(const char *path, const char **rest)
{
    for (enum handler i = 0; i < HANDLER_OTHER; i++)
        if (is_at(&table[i], path, rest) || is_twin_at(&table[i], path))
            return i;
    return HANDLER_OTHER;
}

void post_action(struct context *c)
{
    actions_start(c->routes, c->request, c->handler);
}

void post_form(struct context *c)
{
    actions_start_form(c->routes, c->request);
}

void post_passive(struct context *c)
{
    passive_start(c->routes, c->request);
}

static bool is_binary(enum handler handler)
{
    return handler == HANDLER_CONFIG_POLICY || handler == HANDLER_CONFIG_FILES ||
           handler == HANDLER_CONFIG_STATE;
}

static size_t limit_of(enum handler handler)
{
    if (handler == HANDLER_METRICS)
        return METRICS_LIMIT;
    return handler == HANDLER_STATUS || is_binary(handler) ? API_BODY_LIMIT : PAGE_LIMIT;
}

static void answer_quickly(struct context *c)
{
    const struct feed *feed = c->routes->feed;
    c->view = (struct view){.feed = feed, .core = feed->machine.core, .now_wall_ms = now_wall_ms()};
    buf_init(&c->body, PAGE_LIMIT);
    table[c->handler].answer(c);
    buf_close(&c->body);
}

/* Is it for programs, and nothing but the state? What shows more than that has no tag. */
static bool is_tagged(enum handler handler)
{
    return handler == HANDLER_STATUS || handler == HANDLER_WHY || handler == HANDLER_JOURNAL ||
           handler == HANDLER_INCIDENTS || handler == HANDLER_CLUSTER ||
           handler == HANDLER_CONFIG || handler == HANDLER_ONE_SERVICE ||
           handler == HANDLER_ONE_NODE || handler == HANDLER_ONE_CHECK;
}

/* Who leads, and how far the log was applied here. True: whoever asks has that answer already. */
static bool answer_as_before(struct context *c)
{
    const struct feed *feed = c->routes->feed;
    const char *leader = feed_leader(feed);
    char tag[TAG_SIZE], index[24];
    if (!text_starts_with(http_path(c->request), API_PREFIX))
        return false;
    text_format(index, sizeof(index), "%" PRIu64, feed->machine.index);
    http_add_header(c->request, "X-Ephor-Applied-Index", index);
    if (leader != NULL)
        http_add_header(c->request, "X-Ephor-Leader", leader);
    if (!is_tagged(c->handler))
        return false;
    long_poll_tag(feed, now_wall_ms(), tag);
    http_add_header(c->request, "ETag", tag);
    if (!long_poll_is_known(http_header(c->request, "If-None-Match"), tag))
        return false;
    buf_init(&c->body, 0);
    context_send(c, 304, TYPE_JSON);
    return true;
}

/* Of what is asked for by programs only the whole status tells problems. */
static bool tells_problems(enum handler handler)
{
    return handler == HANDLER_STATUS ||
           (!is_tagged(handler) && handler != HANDLER_ROLL && handler != HANDLER_MEMBERS &&
            handler != HANDLER_SIMULATE && !is_binary(handler));
}

static void answer_from_view(struct context *c, const char *refusal)
{
    uint32_t problems_max = refusal != NULL || tells_problems(c->handler) ? PROBLEMS_MAX : 0;
    if (view_init_large(&c->view, c->routes->feed, now_wall_ms(), problems_max) != ERR_OK) {
        context_error(c, 503, "out_of_memory", "out of memory");
        return;
    }
    c->view.older = c->older;
    c->view.graphs = c->graphs;
    c->view.preview = c->preview;
    c->view.lines = c->older == NULL ? c->view.lines : c->older->lines;
    buf_init(&c->body, limit_of(c->handler));
    if (refusal != NULL)
        context_problem(c, 503, "not_confirmed", refusal);
    else if (c->handler == HANDLER_OTHER)
        context_not_found(c, N_("there is nothing at this path"));
    else
        table[c->handler].answer(c);
    buf_close(&c->body);
    view_close(&c->view);
}

/* refusal: why it must not be answered; NULL: it may. */
static void answer_get(struct context *c, const char *refusal)
{
    struct locale locale;
    struct locale_scope scope;
    if (refusal == NULL && c->older == NULL && answer_as_before(c))
        return;
    if (refusal == NULL && c->handler != HANDLER_OTHER && table[c->handler].way == WAY_PLAIN) {
        answer_quickly(c);
        return;
    }
    bool is_page = c->handler != HANDLER_OTHER && table[c->handler].way == WAY_PAGE;
    if (refusal == NULL && is_page && !c->has_forecast && context_await_forecast(c))
        return;
    if (refusal == NULL && c->graphs == NULL && series_delay_page(c))
        return;
    bool is_localized = is_page && page_request_locale(c->request, &locale);
    if (is_localized)
        locale_begin(&scope, &locale);
    answer_from_view(c, refusal);
    if (is_localized)
        locale_end(&scope);
}

void routes_answer_confirmed(void *data, struct http_request *request, const char *refusal)
{
    struct context c = {.routes = data, .request = request};
    c.handler = find_route(http_path(request), &c.rest);
    answer_get(&c, refusal);
}

static void resume(struct context *c)
{
    c->handler = find_route(http_path(c->request), &c->rest);
    answer_get(c, NULL);
}

/* At once, or once it is sure that nothing is missed. */
static void start_confirmed(struct context *c)
{
    const char *text = http_query(c->request, "consistent");
    bool is_wanted = text != NULL && strcmp(text, "1") == 0;
    if (text != NULL && !is_wanted && strcmp(text, "0") != 0)
        context_error(c, 400, "bad_request", "'consistent' has to be 0 or 1");
    else if (!is_wanted || c->handler == HANDLER_OTHER)
        answer_get(c, NULL);
    else if (table[c->handler].way == WAY_SHOW || table[c->handler].way == WAY_PAGE)
        consistent_start(c->routes->consistent, c->request);
    else
        context_error(
            c, 400, "bad_request",
            "'consistent' applies only to requests for the state of the cluster: omit it here");
}

void routes_answer_change(void *data, struct http_request *request)
{
    struct context c = {.routes = data, .request = request};
    c.handler = find_route(http_path(request), &c.rest);
    if (access_may_read(c.routes, request, c.handler)) /* Its token may have ended meanwhile. */
        start_confirmed(&c);
}

/* Can it be answered without a look at everything? Hundreds may begin to follow at once. */
static bool is_quick(const struct context *c)
{
    return c->handler != HANDLER_OTHER &&
           (table[c->handler].way == WAY_QUICK ||
            (c->handler == HANDLER_EVENTS && sse_is_wanted(c->request)));
}

/* ?index=N: at once, or when more than entry N was applied here. */
static void start_get(struct context *c)
{
    const char *text = http_query(c->request, "index");
    const char *wait = http_query(c->request, "wait");
    int64_t index = 0, wait_ms = NEWER_WAIT_MS;
    bool is_state = c->handler != HANDLER_OTHER && table[c->handler].way == WAY_SHOW;
    if (is_quick(c))
        answer_quickly(c);
    else if (text == NULL || !is_state || !text_starts_with(http_path(c->request), API_PREFIX))
        start_confirmed(c);
    else if (!text_parse_int(text, 0, INT64_MAX, &index))
        context_error(c, 400, "bad_request", "'index' has to be a number from 0");
    else if (wait != NULL && (!text_parse_duration(wait, &wait_ms) || wait_ms > NEWER_WAIT_MAX_MS))
        context_error(c, 400, "bad_request", "'wait' has to be a time up to 5m, such as 30s");
    else if (!long_poll_start(c->routes->long_poll, c->request, (uint64_t)index, wait_ms))
        context_error(c, 503, "too_many", "too many requests are already waiting: omit 'index'");
}

void routes_answer(void *data, struct http_request *request)
{
    struct context c = {.routes = data, .request = request};
    bool is_get = http_method(request) == HTTP_GET;
    http_set_base(request, c.routes->feed->page_base);
    c.handler = find_route(http_path(request), &c.rest);
    bool is_known = c.handler != HANDLER_OTHER;
    bool wants_post = is_known && table[c.handler].way == WAY_POST;
    if (c.routes->is_ending)
        context_error(&c, 503, "unavailable", "ephord is shutting down");
    else if (!is_known && !is_get)
        context_error(&c, 404, "not_found", "there is nothing at this path");
    else if (is_known && is_get == wants_post)
        context_error(&c, 405, "method_not_allowed",
                      wants_post ? "this changes something: use POST"
                                 : "this can only be read: use GET");
    else if (wants_post)
        table[c.handler].answer(&c);
    else if (access_may_read(c.routes, request, c.handler))
        start_get(&c);
}

static bool hides_route(const char *base)
{
    for (enum handler i = 0; i < HANDLER_OTHER && base[0] != '\0'; i++)
        if (text_starts_with(table[i].path, base) &&
            strcspn(table[i].path + strlen(base), "/") == 0)
            return true;
    return false;
}

void routes_set_url(struct routes *routes, const char *url)
{
    struct feed *feed = routes->feed;
    text_copy(feed->page_url, sizeof(feed->page_url), url);
    if (!url_find_base(url, feed->page_base) || !hides_route(feed->page_base))
        return;
    log_warning("http",
                "http.url: the path '%s' is ignored, because Ephor uses it itself: choose another, "
                "such as /ephor",
                feed->page_base);
    feed->page_base[0] = '\0';
}

void routes_init(struct routes *routes)
{
    routes->resume = resume;
    reply_counts_init(&routes->counts);
    context_tag_assets(routes);
}
