/* Ways to answer. */
#include "orchestrator/status/context.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/credentials.h"
#include "orchestrator/status/pages/page_request.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { PROBLEM_SIZE_MAX = 64 << 10 };

struct page_assets context_assets(const struct context *c)
{
    return (struct page_assets){c->routes->style_tag, c->routes->script_tag};
}

void context_send(struct context *c, uint32_t status, const char *type)
{
    if (locale_is_active())
        http_add_header(c->request, "Vary", "Accept, Accept-Language, Cookie");
    reply_send(&c->routes->counts, c->handler, c->request, status, type, false, &c->body);
}

void context_error(struct context *c, uint32_t status, const char *code, const char *message)
{
    reply_error(&c->routes->counts, c->handler, c->request, status, code, message);
}

bool context_wants_html(const struct http_request *request)
{
    const char *accept = http_header(request, "Accept");
    return accept != NULL && strstr(accept, "text/html") != NULL;
}

struct page_visitor context_visitor(const struct context *c)
{
    struct page_visitor visitor = {.back = "/"};
    struct person person;
    if (credentials_find_person(c->routes, c->request, &person)) {
        text_copy(visitor.name, sizeof(visitor.name), person.name);
        visitor.role = person.has_role ? token_role_name(person.role) : "none";
        visitor.cannot_act = !person.has_role || person.role < TOKEN_OPERATE;
        visitor.can_log_out = person.session != 0;
        return visitor;
    }
    visitor.can_log_in = c->routes->access.people.has_oidc;
    if (http_method(c->request) == HTTP_POST)
        http_form(c->request, "back", visitor.back, sizeof(visitor.back));
    else if (c->handler != HANDLER_LOGIN && c->handler != HANDLER_CALLBACK)
        text_copy(visitor.back, sizeof(visitor.back), http_path(c->request));
    if (strcmp(visitor.back, "/ack") == 0 || text_starts_with(visitor.back, "/ack?"))
        text_copy(visitor.back, sizeof(visitor.back), "/");
    return visitor;
}

void context_show_alone(struct context *c, const char *title, page_body_fn *body, const void *data)
{
    struct view view = {
        .feed = c->routes->feed, .state = STATE_UNKNOWN, .now_wall_ms = now_wall_ms()};
    struct page_assets assets = context_assets(c);
    struct page_visitor visitor = context_visitor(c);
    struct page_request page;
    struct locale_scope scope;
    page_request_read(&page, c->request, "/");
    page.format = PAGE_HTML;
    page.visitor = &visitor;
    locale_begin(&scope, &page.locale);
    page_alone(&view, &page, &assets, title, body, data, &c->body);
    context_send(c, 200, TYPE_HTML);
    locale_end(&scope);
}

void context_problem(struct context *c, uint32_t status, const char *code, const char *message)
{
    if (!context_wants_html(c->request)) {
        context_error(c, status, code, message);
        return;
    }
    struct page_assets assets = context_assets(c);
    struct page_visitor visitor = context_visitor(c);
    struct page_request page;
    struct locale_scope scope;
    page_request_read(&page, c->request, "/");
    page.format = PAGE_HTML;
    page.visitor = &visitor;
    locale_begin(&scope, &page.locale);
    page_error(&c->view, &page, &assets, status, message, &c->body);
    context_send(c, status, TYPE_HTML);
    locale_end(&scope);
}

void context_not_found(struct context *c, const char *message)
{
    context_problem(c, 404, "not_found", message);
}

bool context_read_number(struct context *c, const char *key, int64_t min, int64_t max,
                         int64_t *number)
{
    const char *text = http_query(c->request, key);
    char message[LINE_SIZE];
    if (text == NULL || text_parse_int(text, min, max, number))
        return true;
    text_format(message, sizeof(message),
                max == INT64_MAX ? "'%s' has to be a number from %lld"
                                 : "'%s' has to be a number from %lld to %lld",
                key, (long long)min, (long long)max);
    context_error(c, 400, "bad_request", message);
    return false;
}

struct deferred *context_defer(struct context *c)
{
    struct deferred *later = malloc(sizeof(*later));
    if (later == NULL)
        context_error(c, 503, "out_of_memory", "out of memory");
    else
        *later = (struct deferred){c->routes, c->request, c->handler};
    return later;
}

bool context_is_form(const struct http_request *request)
{
    return http_method(request) == HTTP_POST && !text_starts_with(http_path(request), "/api/");
}

void context_refuse(struct routes *routes, struct http_request *request, enum handler handler,
                    uint32_t status, const char *code, const char *message)
{
    struct context c = {.routes = routes, .request = request, .handler = handler};
    c.view =
        (struct view){.feed = routes->feed, .state = STATE_UNKNOWN, .now_wall_ms = now_wall_ms()};
    buf_init(&c.body, PROBLEM_SIZE_MAX);
    context_problem(&c, status, code, message);
    buf_close(&c.body);
}

int32_t context_service(const struct context *c, const char *name)
{
    return c->view.core == NULL ? NONE : core_find_service(c->view.core, name);
}
