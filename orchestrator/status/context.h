/* What one request is answered from, and the ways to answer it. The functions of route_list.h get
 * it; each answers exactly once (or hands the request on to somebody who will). */
#ifndef STATUS_CONTEXT_H
#define STATUS_CONTEXT_H

#include "orchestrator/status/api/routes.h"
#include "orchestrator/status/view/view.h"

#define TYPE_HTML "text/html; charset=utf-8"
#define TYPE_JSON "application/json"
#define TYPE_TEXT "text/plain; charset=utf-8"

struct context {
    struct routes *routes;
    struct http_request *request;
    enum handler handler;
    const char *rest;          /* of the path behind a prefix */
    struct view view;          /* not for POST; of PLAIN and QUICK only feed, core and time */
    const struct older *older; /* lines that the view is to have; NULL: the newest */
    const struct series_answer *graphs; /* likewise; NULL: none */
    const struct json_t *preview;       /* likewise */
    bool has_forecast;                  /* it has waited for that of its page */
    struct buf body;                    /* to be filled and sent; not for POST */
};

/* Send c->body. */
void context_send(struct context *c, uint32_t status, const char *type);

/* {"error":{"code","message"}} */
void context_error(struct context *c, uint32_t status, const char *code, const char *message);

/* The same, as a page for people with a browser. */
void context_problem(struct context *c, uint32_t status, const char *code, const char *message);
void context_not_found(struct context *c, const char *message);

bool context_wants_html(const struct http_request *request);
struct page_visitor context_visitor(const struct context *c);

/* Sends a page that reveals nothing of the cluster but its body. */
void context_show_alone(struct context *c, const char *title, page_body_fn *body, const void *data);

/* Reads an optional number from the query. Returns false after it has answered with an error. */
bool context_read_number(struct context *c, const char *key, int64_t min, int64_t max,
                         int64_t *number);

struct deferred { /* a request that is answered later */
    struct routes *routes;
    struct http_request *request;
    enum handler handler;
};

/* The caller frees the result. Without memory it answers with an error and returns NULL. */
struct deferred *context_defer(struct context *c);

/* Style and script are asked for under addresses that change with what they say. */
void context_tag_assets(struct routes *routes);
struct page_assets context_assets(const struct context *c);

/* Returns true if it took the request, because the page has to wait for a simulation. */
bool context_await_forecast(struct context *c);

/* Is it asked for by a form of a page? Programs ask below /api/. */
bool context_is_form(const struct http_request *request);

/* Say why something is not done, as context_problem; whoever asks may know nothing of the cluster.
 */
void context_refuse(struct routes *routes, struct http_request *request, enum handler handler,
                    uint32_t status, const char *code, const char *message);

/* NONE: there is no service of that name. */
int32_t context_service(const struct context *c, const char *name);

#define ROUTE(name, text, path, way, answer) void answer(struct context *c);
ROUTE_LIST(ROUTE)
#undef ROUTE

#endif
