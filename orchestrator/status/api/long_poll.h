/* Long polling: requests that wait until the log has advanced (?index=N), and tags (ETag), with
 * which an unchanged answer costs nothing. */
#ifndef STATUS_API_LONG_POLL_H
#define STATUS_API_LONG_POLL_H

#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/http/http_server.h"
#include "orchestrator/sys/loop/loop.h"

enum { NEWER_MAX = 128, NEWER_WAIT_MS = 30000, NEWER_WAIT_MAX_MS = 300000, TAG_SIZE = 64 };

struct long_poll;

/* Answer the request (given back) from what is known now. */
typedef void long_poll_cb(void *data, struct http_request *http);

/* NULL: out of memory. feed and data are borrowed for life. */
struct long_poll *long_poll_new(struct loop *loop, const struct feed *feed, long_poll_cb *cb,
                                void *data);
void long_poll_free(struct long_poll *long_poll); /* gives back all that wait; NULL is fine */

/* Takes the request until more than entry `index` was applied here, or for wait_ms; cb may run at
 * once. False: too many wait, and the request is still the caller's. */
bool long_poll_start(struct long_poll *long_poll, struct http_request *http, uint64_t index,
                     int64_t wait_ms);

/* The same until there is a policy, with a callback of its own that gets the same data. */
bool long_poll_await_policy(struct long_poll *long_poll, struct http_request *http, int64_t wait_ms,
                            long_poll_cb *cb);

/* Facts were applied. */
void long_poll_settle(struct long_poll *long_poll);

/* The tag of every answer that shows the state: another one when the state is, and by and by for
 * what is measured all the time. */
void long_poll_tag(const struct feed *feed, int64_t now_wall_ms, char tag[TAG_SIZE]);

/* Does If-None-Match name this tag? */
bool long_poll_is_known(const char *if_none_match, const char *tag);

#endif
