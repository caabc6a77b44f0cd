/* The targets together. */
#include "orchestrator/status/metrics/push_target.h"

#include "orchestrator/base/log.h"

#include <stdlib.h>
#include <string.h>

static void on_end(void *data)
{
    struct push *push = data;
    push->on_end(push->end_data);
}

struct push *push_new(struct loop *loop, push_page_cb *page, void *data)
{
    struct push *push = calloc(1, sizeof(*push));
    if (push == NULL)
        return NULL;
    *push = (struct push){.loop = loop, .page = page, .data = data};
    push->end = timer_new(loop, on_end, push);
    if (push->end != NULL)
        return push;
    free(push);
    return NULL;
}

static bool is_same(const Ephor__PushTarget *a, const Ephor__PushTarget *b)
{
    return strcmp(a->name, b->name) == 0 && a->kind == b->kind && strcmp(a->url, b->url) == 0 &&
           strcmp(a->job, b->job) == 0 && strcmp(a->user, b->user) == 0 &&
           strcmp(a->secret, b->secret) == 0 && strcmp(a->tls_ca, b->tls_ca) == 0 &&
           a->interval_ms == b->interval_ms && a->timeout_ms == b->timeout_ms &&
           a->buffer_bytes == b->buffer_bytes && strcmp(a->cluster, b->cluster) == 0;
}

static bool is_wanted(const struct push_target *target, const Ephor__Setup *setup)
{
    for (size_t i = 0; i < setup->n_pushes; i++)
        if (is_same(target->about, setup->pushes[i]) &&
            strcmp(target->instance, setup->controller_name) == 0)
            return true;
    return false;
}

static bool is_there(const struct push *push, const Ephor__PushTarget *about)
{
    for (const struct push_target *t = push->targets; t != NULL; t = t->next)
        if (!t->is_ending && is_same(t->about, about))
            return true;
    return false;
}

/* Who pushes nowhere needs no client. */
static bool has_client(struct push *push)
{
    if (push->http == NULL)
        push->http = http_client_new(push->loop);
    return push->http != NULL;
}

void push_setup(struct push *push, const Ephor__Setup *setup)
{
    for (struct push_target *t = push->targets, *next; t != NULL; t = next) {
        next = t->next;
        if (!t->is_ending && !is_wanted(t, setup))
            push_target_end(t);
    }
    for (size_t i = 0; i < setup->n_pushes && i < PUSH_TARGETS_MAX; i++) {
        if (is_there(push, setup->pushes[i]))
            continue;
        struct push_target *target =
            has_client(push) ? push_target_new(push, setup->pushes[i], setup->controller_name)
                             : NULL;
        if (target == NULL) {
            log_error("push", "no metrics are pushed to %s: out of memory", setup->pushes[i]->name);
            continue;
        }
        struct push_target **last = &push->targets;
        while (*last != NULL)
            last = &(*last)->next;
        *last = target;
    }
}

uint32_t push_counts(const struct push *push, struct push_count to[PUSH_TARGETS_MAX])
{
    uint32_t count = 0;
    for (const struct push_target *t = push->targets; t != NULL && count < PUSH_TARGETS_MAX;
         t = t->next) {
        if (t->is_ending)
            continue;
        to[count] = t->count;
        to[count].target = t->about->name;
        to[count++].waiting_bytes = t->waiting_bytes;
    }
    return count;
}

void push_stop(struct push *push, void (*cb)(void *data), void *data)
{
    push->on_end = cb;
    push->end_data = data;
    for (struct push_target *t = push->targets, *next; t != NULL; t = next) {
        next = t->next;
        if (!t->is_ending)
            push_target_end(t);
    }
    push_report_end(push);
}

void push_free(struct push *push)
{
    if (push == NULL)
        return;
    http_client_free(push->http);
    timer_free(push->end);
    free(push);
}
