/* The state of an event loop, in the types of libuv. */
#ifndef SYS_LOOP_LOOP_STATE_H
#define SYS_LOOP_LOOP_STATE_H

#include "orchestrator/sys/loop/loop.h"

#include <stddef.h>
#include <sys/queue.h>
#include <uv.h>

struct spawner;
struct launcher;

/* All watches of a loop. They have an epoll instance of their own, which libuv watches: libuv asks
 * the kernel five times for each descriptor that comes and goes, and a check has several. */
struct watches {
    uv_poll_t uv;
    int epoll;
    size_t active; /* those that wait for something keep the loop running */
    struct watch *first;
    struct watch *gone; /* freed while ready ones are told */
    bool is_telling;
};

/* 0 or ERR_NOMEM. */
int watches_open(struct watches *watches, uv_loop_t *uv);

/* Frees those that are left. uv is closed, its memory is in use until the loop's next turn. */
void watches_close(struct watches *watches);

struct tcp_probes { /* sockets that can connect again */
    struct tcp_probe *spare;
    size_t spare_count;
};

void tcp_probes_close(struct tcp_probes *tcp_probes);

struct ping_lanes { /* sockets that pings share, for IPv4 and IPv6 */
    LIST_HEAD(ping_lane_list, ping_lane) with_room[2];
    void (*close)(struct ping_lanes *lanes); /* NULL before the first ping */
};

struct call { /* one that may wait in a queue */
    struct call *next;
    void (*cb)(void *data);
    void *data;
    bool is_waiting;
};

struct calls {
    struct call *first, **tail;
};

struct loop {
    uv_loop_t uv;
    struct watches watches;
    struct tcp_probes tcp_probes;
    struct ping_lanes ping_lanes;
    struct spawner *spawner;   /* NULL before the first program */
    struct launcher *launcher; /* If there is one, it starts programs instead of the spawner. */
    uv_check_t awake;          /* after each wait, if there are timers with slack */
    struct timer *slack_timers;
    uv_prepare_t end; /* of a turn, while a call waits for it */
    struct calls ends;
    /* Timers without a delay. libuv before 1.45 runs one that starts itself again and again,
     * without a look at descriptors in between. */
    uv_idle_t soon;
    struct calls due, due_now;
    struct known_names *names;
    uint32_t resolving; /* names */
    uint32_t threads;
};

/* Starts programs for everybody on this loop; made when it is first asked for. NULL: no memory. */
struct spawner *loop_spawner(struct loop *loop);

#endif
