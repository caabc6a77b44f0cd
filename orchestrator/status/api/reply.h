/* HTTP responses of the status process: the headers that all have in common, and the counters. */
#ifndef STATUS_API_REPLY_H
#define STATUS_API_REPLY_H

#include "orchestrator/base/buf.h"
#include "orchestrator/status/api/route_list.h"
#include "orchestrator/status/metrics/metrics.h"
#include "orchestrator/sys/http/http_server.h"

void reply_counts_init(struct http_counts *counts);
void reply_count(struct http_counts *counts, enum handler handler, uint32_t status);

/* Answer with body; the request is gone afterwards. A body that grew over its limit becomes a
 * 500. type is a content type; is_lasting: it may be kept for ever under this address. */
void reply_send(struct http_counts *counts, enum handler handler, struct http_request *request,
                uint32_t status, const char *type, bool is_lasting, const struct buf *body);

/* The same without a copy, which takes long for megabytes. The body is empty afterwards. */
void reply_give(struct http_counts *counts, enum handler handler, struct http_request *request,
                uint32_t status, const char *type, struct buf *body);

/* {"error":{"code","message"}} */
void reply_error(struct http_counts *counts, enum handler handler, struct http_request *request,
                 uint32_t status, const char *code, const char *message);

/* It was done: look there. */
void reply_redirect(struct http_counts *counts, enum handler handler, struct http_request *request,
                    const char *path);

/* The headers of pages and streams: nothing from elsewhere runs, nothing is kept. */
extern const char *const reply_headers[];

#endif
