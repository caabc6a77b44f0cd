/* Pings share sockets, called lanes, because opening one costs more than an echo. The buffers of a
 * socket are shared too, and an echo to a dead neighbour stays in them for seconds. So a lane
 * carries few pings at a time, and takes no more after one was lost.
 *
 * To a firewall or NAT, the pings of a lane are one connection, which goes on after new ones are
 * blocked. So a lane takes pings only for a second. */
#include "orchestrator/sys/net/ping.h"

#include "orchestrator/sys/loop/loop_state.h"
#include "orchestrator/sys/net/ping_socket.h"
#include "orchestrator/sys/now.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LANE_WIDTH = 32, LANE_LIFE_MS = 1000, ROUTE_GATEWAY = 2 /* RTF_GATEWAY */ };

struct ping_lane {
    struct ping_lanes *lanes;
    LIST_ENTRY(ping_lane) link; /* while it has room, and is not spent */
    struct ping_socket socket;
    struct watch *watch;
    struct ping *pings[LANE_WIDTH]; /* by their sequence numbers */
    uint32_t count;
    int64_t opened_ms;
    bool is_listed, is_spent;
};

struct ping {
    struct ping_lane *lane; /* NULL: The result is known. */
    uint16_t sequence;
    struct timer *timer;
    int err;
    ping_cb *cb;
    void *data;
};

/* ---------------------------------------------------------------- lanes */

static void lane_review(struct ping_lane *lane)
{
    bool has_room = !lane->is_spent && lane->count < LANE_WIDTH;
    if (has_room && !lane->is_listed)
        LIST_INSERT_HEAD(&lane->lanes->with_room[lane->socket.is_v6], lane, link);
    if (!has_room && lane->is_listed)
        LIST_REMOVE(lane, link);
    lane->is_listed = has_room;
    if (!lane->is_spent || lane->count > 0)
        return;
    watch_free(lane->watch);
    close(lane->socket.fd);
    free(lane);
}

static void close_lanes(struct ping_lanes *lanes)
{
    for (size_t i = 0; i < 2; i++)
        for (struct ping_lane *lane = LIST_FIRST(&lanes->with_room[i]), *next; lane != NULL;
             lane = next) {
            next = LIST_NEXT(lane, link);
            lane->is_spent = true;
            lane_review(lane);
        }
}

/* The caller reviews the lane. */
static void leave_lane(struct ping *ping, int err)
{
    ping->lane->pings[ping->sequence % LANE_WIDTH] = NULL;
    ping->lane->count--;
    ping->lane->is_spent |= err != ERR_OK;
    ping->lane = NULL;
    ping->err = err;
}

static void on_answer(void *data, const struct ping_answer *answer)
{
    struct ping *ping = ((struct ping_lane *)data)->pings[answer->sequence % LANE_WIDTH];
    if (ping == NULL || ping->sequence != answer->sequence)
        return;
    leave_lane(ping, answer->err);
    timer_start(ping->timer, 0, 0);
}

static void on_readable(void *data, int events)
{
    struct ping_lane *lane = data;
    (void)events;
    ping_socket_read(&lane->socket, on_answer, lane);
    lane_review(lane);
}

static int lane_open(struct ping_lane **out, struct loop *loop, bool is_v6)
{
    struct ping_lane *lane = calloc(1, sizeof(*lane));
    int err = lane == NULL ? ERR_NOMEM : ping_socket_open(&lane->socket, is_v6);
    if (err == ERR_OK &&
        (lane->watch = watch_new(loop, lane->socket.fd, on_readable, lane)) == NULL) {
        close(lane->socket.fd);
        err = ERR_NOMEM;
    }
    if (err != ERR_OK) {
        free(lane);
        return err;
    }
    lane->opened_ms = now_mono_ms();
    lane->lanes = &loop->ping_lanes;
    lane->lanes->close = close_lanes;
    watch_set(lane->watch, WATCH_READ | WATCH_CHANGES);
    *out = lane;
    return ERR_OK;
}

static struct ping_lane *find_young_lane(struct ping_lanes *lanes, bool is_v6)
{
    int64_t now_ms = now_mono_ms();
    for (struct ping_lane *lane = LIST_FIRST(&lanes->with_room[is_v6]), *next; lane != NULL;
         lane = next) {
        if (now_ms - lane->opened_ms < LANE_LIFE_MS)
            return lane;
        next = LIST_NEXT(lane, link);
        lane->is_spent = true;
        lane_review(lane);
    }
    return NULL;
}

/* ---------------------------------------------------------------- pings */

static bool send_on(struct ping_lane *lane, struct ping *ping, const struct sockaddr_storage *to)
{
    do
        ping->sequence = ++lane->socket.sequence;
    while (lane->pings[ping->sequence % LANE_WIDTH] != NULL);
    lane->pings[ping->sequence % LANE_WIDTH] = ping;
    lane->count++;
    ping->lane = lane;
    int err = ping_socket_send(&lane->socket, ping->sequence, to);
    if (err != ERR_OK)
        leave_lane(ping, err);
    lane_review(lane);
    return err == ERR_OK;
}

void ping_drop(struct ping *ping)
{
    if (ping == NULL)
        return;
    struct ping_lane *lane = ping->lane;
    if (lane != NULL) {
        leave_lane(ping, ERR_TIMEOUT);
        lane_review(lane);
    }
    timer_free(ping->timer);
    free(ping);
}

/* A busy loop runs its timers first, so the answer may already be waiting. */
static void on_timer(void *data)
{
    struct ping *ping = data;
    if (ping->lane != NULL)
        on_readable(ping->lane, WATCH_READ);
    const struct ping ended = *ping;
    ping_drop(ping);
    ended.cb(ended.data, ended.lane != NULL ? ERR_TIMEOUT : ended.err);
}

/* Only on a new lane is a failure certain to concern this host. */
int ping_start(struct ping **out, struct loop *loop, const char *address, int64_t timeout_ms,
               ping_cb *cb, void *data)
{
    struct sockaddr_storage to;
    *out = NULL;
    if (loop_parse_address(address, 0, &to) == 0)
        return ERR_INVALID;
    struct ping *ping = malloc(sizeof(*ping));
    if (ping == NULL)
        return ERR_NOMEM;
    *ping = (struct ping){.timer = timer_new(loop, on_timer, ping), .cb = cb, .data = data};
    bool is_v6 = to.ss_family == AF_INET6;
    struct ping_lane *lane = find_young_lane(&loop->ping_lanes, is_v6);
    int err = ping->timer == NULL ? ERR_NOMEM : ERR_OK;
    if (err == ERR_OK && (lane == NULL || !send_on(lane, ping, &to)) &&
        (err = lane_open(&lane, loop, is_v6)) == ERR_OK)
        send_on(lane, ping, &to);
    if (err != ERR_OK) {
        ping_drop(ping);
        return err;
    }
    timer_start(ping->timer, ping->lane != NULL ? timeout_ms : 0, 0);
    *out = ping;
    return ERR_OK;
}

bool ping_gateway(char *address, size_t size)
{
    FILE *routes = fopen("/proc/net/route", "re");
    char line[256];
    bool is_found = false;
    if (routes == NULL)
        return false;
    while (!is_found && fgets(line, sizeof(line), routes) != NULL) {
        char *at = line + strcspn(line, "\t"); /* interface, destination, gateway, flags: in hex */
        unsigned long destination = strtoul(at, &at, 16);
        unsigned long gateway = strtoul(at, &at, 16);
        unsigned long flags = strtoul(at, &at, 16);
        struct in_addr in = {.s_addr = (in_addr_t)gateway};
        is_found = destination == 0 && gateway != 0 && (flags & ROUTE_GATEWAY) != 0 &&
                   inet_ntop(AF_INET, &in, address, (socklen_t)size) != NULL;
    }
    fclose(routes);
    return is_found;
}
