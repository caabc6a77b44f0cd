/* Metrics on their way to where they are wanted: a Pushgateway, anything that takes the text by
 * POST, or a receiver of Prometheus' remote write. One request is under way for each target; a
 * receiver that is down delays none of the others. */
#ifndef STATUS_PUSH_H
#define STATUS_PUSH_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/status/metrics/metrics.h"
#include "orchestrator/sys/loop/loop.h"

enum { PUSH_TARGETS_MAX = 8 };

struct push;

/* Write the page as it is now, in METRICS_TEXT; see out->failed. */
typedef void push_page_cb(void *data, struct buf *out);

struct push *push_new(struct loop *loop, push_page_cb *page, void *data); /* NULL: no memory */

/* The targets of a (new) configuration. Those that did not change keep what waits. */
void push_setup(struct push *push, const Ephor__Setup *setup);

/* What was done so far; returns how many targets there are. */
uint32_t push_counts(const struct push *push, struct push_count to[PUSH_TARGETS_MAX]);

/* End: a Pushgateway is told to forget what this controller said, which takes it a second at most.
 * cb is called when nothing is under way any more, never from in here; then it may be freed. */
void push_stop(struct push *push, void (*cb)(void *data), void *data);
void push_free(struct push *push); /* NULL is fine */

#endif
