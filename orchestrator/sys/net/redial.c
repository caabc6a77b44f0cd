#include "orchestrator/sys/net/redial.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/sys/net/tcp_prompt.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

struct redial {
    struct loop *loop;
    const struct sockaddr *address;
    socklen_t size;
    struct timer *timer;
    int fd;
    struct watch *watch;
    redial_cb *cb;
    void *data;
};

/* Returns the socket, or -1. */
static int detach(struct redial *redial)
{
    int fd = redial->fd;
    watch_free(redial->watch);
    redial->watch = NULL;
    redial->fd = -1;
    return fd;
}

static void hang_up(struct redial *redial)
{
    int fd = detach(redial);
    if (fd >= 0)
        close(fd);
}

static void on_answer(void *data, int events)
{
    struct redial *redial = data;
    (void)events;
    redial->cb(redial->data, detach(redial));
}

/* A local failure is ignored, because the caller's own socket is still waiting. */
static void on_timer(void *data)
{
    struct redial *redial = data;
    hang_up(redial);
    redial->fd = socket(redial->address->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (redial->fd < 0)
        return;
    tcp_make_prompt(redial->fd);
    if (connect(redial->fd, redial->address, redial->size) == 0 || errno == EINPROGRESS)
        redial->watch = watch_new(redial->loop, redial->fd, on_answer, redial);
    if (redial->watch != NULL)
        watch_set(redial->watch, WATCH_WRITE);
}

struct redial *redial_start(struct loop *loop, const struct sockaddr *address, socklen_t size,
                            int64_t pace_ms, redial_cb *cb, void *data)
{
    struct redial *redial = malloc(sizeof(*redial));
    PRE(redial != NULL);
    *redial = (struct redial){.loop = loop,
                              .address = address,
                              .size = size,
                              .timer = timer_new(loop, on_timer, redial),
                              .fd = -1,
                              .cb = cb,
                              .data = data};
    PRE(redial->timer != NULL);
    timer_start(redial->timer, pace_ms, pace_ms);
    return redial;
}

void redial_free(struct redial *redial)
{
    if (redial == NULL)
        return;
    hang_up(redial);
    timer_free(redial->timer);
    free(redial);
}
