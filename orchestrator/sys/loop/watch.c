/* Descriptors that become ready: epoll, without a detour. */
#include "orchestrator/sys/loop/loop_state.h"

#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { READY_MAX = 64 }; /* told in one turn; the others come in the next */

struct watch {
    struct watches *watches;
    struct watch *previous, *next;
    watch_cb *cb;
    void *data;
    int fd;
    int events; /* WATCH_NONE: the kernel does not know it */
};

static bool keeps_running(int events)
{
    return events != WATCH_NONE && !(events & WATCH_CHANGES);
}

static void note_events(struct watch *watch, int events)
{
    struct watches *all = watch->watches;
    bool before = keeps_running(watch->events), now = keeps_running(events);
    watch->events = events;
    if (!before && now && all->active++ == 0)
        uv_ref((uv_handle_t *)&all->uv);
    if (before && !now && --all->active == 0)
        uv_unref((uv_handle_t *)&all->uv);
}

void watch_set(struct watch *watch, int events)
{
    struct epoll_event event = {.data.ptr = watch};
    int before = watch->events;
    if (events == before)
        return;
    event.events = (events & WATCH_READ ? EPOLLIN : 0) | (events & WATCH_WRITE ? EPOLLOUT : 0) |
                   (events & WATCH_CHANGES ? EPOLLET : 0);
    int what = events == WATCH_NONE   ? EPOLL_CTL_DEL
               : before == WATCH_NONE ? EPOLL_CTL_ADD
                                      : EPOLL_CTL_MOD;
    epoll_ctl(watch->watches->epoll, what, watch->fd, &event);
    note_events(watch, events);
}

/* An error is told once, by letting both read and write find it. */
static void call_back(struct watch *watch, uint32_t ready)
{
    int events = WATCH_NONE;
    if (watch->events == WATCH_NONE)
        return; /* paused or freed by one that was told before it */
    if (ready & EPOLLERR && !(watch->events & WATCH_CHANGES)) {
        watch_set(watch, WATCH_NONE);
        watch->cb(watch->data, WATCH_READ | WATCH_WRITE);
        return;
    }
    if (ready & (EPOLLIN | EPOLLHUP | EPOLLERR))
        events |= WATCH_READ;
    if (ready & (EPOLLOUT | EPOLLHUP))
        events |= WATCH_WRITE;
    events &= watch->events; /* as it was told since */
    if (events != WATCH_NONE)
        watch->cb(watch->data, events);
}

static void on_ready(uv_poll_t *uv, int status, int uv_events)
{
    struct watches *all = uv->data;
    struct epoll_event ready[READY_MAX];
    (void)status, (void)uv_events;
    int count = epoll_wait(all->epoll, ready, READY_MAX, 0);
    all->is_telling = true;
    for (int i = 0; i < count; i++)
        call_back(ready[i].data.ptr, ready[i].events);
    all->is_telling = false;
    while (all->gone != NULL) {
        struct watch *watch = all->gone;
        all->gone = watch->next;
        free(watch);
    }
}

int watches_open(struct watches *watches, uv_loop_t *uv)
{
    *watches = (struct watches){.epoll = epoll_create1(EPOLL_CLOEXEC)};
    if (watches->epoll < 0)
        return ERR_NOMEM;
    if (uv_poll_init(uv, &watches->uv, watches->epoll) != 0) {
        close(watches->epoll);
        return ERR_NOMEM;
    }
    watches->uv.data = watches;
    uv_poll_start(&watches->uv, UV_READABLE, on_ready);
    uv_unref((uv_handle_t *)&watches->uv);
    return ERR_OK;
}

void watches_close(struct watches *watches)
{
    while (watches->first != NULL)
        watch_free(watches->first);
    uv_close((uv_handle_t *)&watches->uv, NULL);
    close(watches->epoll);
}

struct watch *watch_new(struct loop *loop, int fd, watch_cb *cb, void *data)
{
    struct watches *all = &loop->watches;
    struct watch *watch = calloc(1, sizeof(*watch));
    if (watch == NULL)
        return NULL;
    *watch = (struct watch){.watches = all, .next = all->first, .cb = cb, .data = data, .fd = fd};
    if (all->first != NULL)
        all->first->previous = watch;
    all->first = watch;
    return watch;
}

/* The kernel does not know it any more. */
static void forget(struct watch *watch)
{
    struct watches *all = watch->watches;
    if (watch->previous != NULL)
        watch->previous->next = watch->next;
    else
        all->first = watch->next;
    if (watch->next != NULL)
        watch->next->previous = watch->previous;
    if (!all->is_telling) {
        free(watch);
        return;
    }
    watch->next = all->gone; /* it may be among the ready ones */
    all->gone = watch;
}

void watch_free(struct watch *watch)
{
    if (watch == NULL)
        return;
    watch_set(watch, WATCH_NONE);
    forget(watch);
}

void watch_close(struct watch *watch)
{
    close(watch->fd); /* which takes it from the epoll instance, too */
    note_events(watch, WATCH_NONE);
    forget(watch);
}
