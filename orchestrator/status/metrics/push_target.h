/* One target to which metrics are pushed. */
#ifndef STATUS_METRICS_PUSH_TARGET_H
#define STATUS_METRICS_PUSH_TARGET_H

#include "orchestrator/status/metrics/push.h"
#include "orchestrator/sys/http/http_client.h"

struct batch { /* a request's body that waits */
    struct batch *next;
    size_t size;
    char bytes[];
};

struct push_target {
    struct push_target *next;
    struct push *push;
    Ephor__PushTarget *about; /* a copy */
    char instance[64], url[1200];
    struct timer *timer, *retry;
    struct http_call *call; /* NULL: none is under way */
    struct batch *first, *last;
    size_t waiting_bytes;
    struct buf before; /* remote write: the last page */
    bool is_making;    /* a thread makes batches of a page */
    bool is_ending;
    bool is_marking;    /* remote write, at the end: what waits says that its series have ended */
    bool is_in_trouble; /* it was told that nothing arrives */
    bool is_waiting;    /* to try again */
    int64_t back_off_ms;
    struct push_count count;
};

struct push {
    struct loop *loop;
    struct http_client *http;
    push_page_cb *page;
    void *data;
    struct push_target *targets;
    struct timer *end;
    void (*on_end)(void *data);
    void *end_data;
};

/* NULL: out of memory. It begins at once. */
struct push_target *push_target_new(struct push *push, const Ephor__PushTarget *about,
                                    const char *instance);

/* It is removed from push.targets once no request is under way, which may be at once. */
void push_target_end(struct push_target *target);

/* Has push.on_end called if no target is left. */
void push_report_end(struct push *push);

#endif
