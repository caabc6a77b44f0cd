/* The event stream (server-sent events): the parts of a page as they change, or journal lines.
 * Who connects gets every part at once, so that nothing can be missed in between. */
#ifndef STATUS_API_SSE_H
#define STATUS_API_SSE_H

#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/http/http_server.h"

/* Fewer than one address may have connections (http_limits_default), so that a proxy for hundreds
 * of people can still ask for pages. */
enum { SSE_CLIENTS_MAX = 640, SSE_LOCAL_MIN = 32 };

struct sse;

struct sse *sse_new(struct loop *loop, const struct feed *feed); /* NULL: out of memory */

/* After the servers: their end ends the streams. */
void sse_free(struct sse *sse);

uint32_t sse_count(const struct sse *sse);

/* Does this request for events want a stream, and no page? */
bool sse_is_wanted(const struct http_request *request);

/* Make a stream of this request; false (and the request stays the caller's) if there are too many.
 * ?page=PATH and the other words of that page's address say what is looked at. ?topic=journal is
 * for the lines of the journal; Last-Event-ID says which one was seen last. */
bool sse_add(struct sse *sse, struct http_request *request);

/* Something in the feed changed: clients hear of it within a moment. */
void sse_changed(struct sse *sse);

/* Ends the streams whose readers are no longer permitted. */
void sse_review(struct sse *sse,
                bool (*is_permitted)(void *data, const struct http_request *request), void *data);

#endif
