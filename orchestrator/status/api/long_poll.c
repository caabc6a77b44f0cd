/* Requests that wait, and tags. */
#include "orchestrator/status/api/long_poll.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    LOOK_MS = 200,
    MEASURED_MS = 10000, /* output and duration of checks are at most so old for who shows a tag */
};

struct waiting {
    struct http_request *http; /* NULL: a free place */
    long_poll_cb *cb;
    bool needs_policy;
    uint64_t index;
    int64_t deadline_ms;
};

struct long_poll {
    const struct feed *feed;
    long_poll_cb *cb;
    void *data;
    struct timer *timer;
    struct waiting waiting[NEWER_MAX];
    uint32_t count;
};

static void end(struct long_poll *n, struct waiting *w)
{
    struct http_request *http = w->http;
    w->http = NULL;
    if (--n->count == 0)
        timer_stop(n->timer);
    w->cb(n->data, http);
}

static bool is_satisfied(const struct long_poll *n, const struct waiting *w)
{
    const struct machine *machine = &n->feed->machine;
    return w->needs_policy ? machine->policy != NULL : machine->index > w->index;
}

void long_poll_settle(struct long_poll *n)
{
    for (uint32_t i = 0; i < NEWER_MAX && n->count > 0; i++)
        if (n->waiting[i].http != NULL && is_satisfied(n, &n->waiting[i]))
            end(n, &n->waiting[i]);
}

static void on_look(void *data)
{
    struct long_poll *n = data;
    int64_t now_ms = now_mono_ms();
    for (uint32_t i = 0; i < NEWER_MAX; i++)
        if (n->waiting[i].http != NULL && now_ms >= n->waiting[i].deadline_ms)
            end(n, &n->waiting[i]);
}

static bool start(struct long_poll *n, struct waiting request, int64_t wait_ms)
{
    struct waiting *w = n->waiting;
    if (is_satisfied(n, &request)) {
        request.cb(n->data, request.http);
        return true;
    }
    if (n->count == NEWER_MAX)
        return false;
    while (w->http != NULL)
        w++;
    *w = request;
    w->deadline_ms = now_mono_ms() + wait_ms;
    if (n->count++ == 0)
        timer_start(n->timer, LOOK_MS, LOOK_MS);
    return true;
}

bool long_poll_start(struct long_poll *n, struct http_request *http, uint64_t index,
                     int64_t wait_ms)
{
    return start(n, (struct waiting){.http = http, .cb = n->cb, .index = index}, wait_ms);
}

bool long_poll_await_policy(struct long_poll *n, struct http_request *http, int64_t wait_ms,
                            long_poll_cb *cb)
{
    return start(n, (struct waiting){.http = http, .cb = cb, .needs_policy = true}, wait_ms);
}

struct long_poll *long_poll_new(struct loop *loop, const struct feed *feed, long_poll_cb *cb,
                                void *data)
{
    struct long_poll *n = calloc(1, sizeof(*n));
    if (n == NULL)
        return NULL;
    *n = (struct long_poll){.feed = feed, .cb = cb, .data = data};
    n->timer = timer_new(loop, on_look, n);
    PRE(n->timer != NULL);
    return n;
}

void long_poll_free(struct long_poll *n)
{
    if (n == NULL)
        return;
    for (uint32_t i = 0; i < NEWER_MAX; i++)
        if (n->waiting[i].http != NULL)
            end(n, &n->waiting[i]);
    timer_free(n->timer);
    free(n);
}

/* ---------------------------------------------------------------- tags */

/* Weak, for two answers with the same tag may differ in what is measured. */
void long_poll_tag(const struct feed *feed, int64_t now_wall_ms, char tag[TAG_SIZE])
{
    text_format(tag, TAG_SIZE, "W/\"%" PRIx64 "-%" PRIu64 "-%" PRIu64 "-%" PRIx64 "\"",
                (uint64_t)feed->started_wall_ms, feed->machine.index, feed->changes,
                (uint64_t)(now_wall_ms / MEASURED_MS));
}

bool long_poll_is_known(const char *if_none_match, const char *tag)
{
    return if_none_match != NULL && strstr(if_none_match, tag + strlen("W/")) != NULL;
}
