#include "orchestrator/checker/host_watch.h"

#include "orchestrator/base/dns_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/address_search.h"
#include "orchestrator/sys/net/ping.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>

enum {
    PING_MS = 1000,
    ANSWERING_EVERY = 5, /* Of so many turns, the hosts that answer get one. */
};

struct host {
    struct host *next;
    struct host_watch *watch;
    char name[DNS_NAME_SIZE];
    char address[64]; /* It is empty until the name is resolved. */
    struct address_search *search;
    struct question question;
    struct ping *ping;
    uint64_t asked_turn;
    bool is_awaited, is_silent;
};

struct host_watch {
    struct loop *loop;
    struct neighbours *neighbours;
    host_watch_cb *cb;
    void *data;
    struct host *hosts;
    struct timer *change; /* What has happened to one host may have happened to all. */
    bool has_lost;        /* That change was a silence, and not a return. */
    uint64_t turn;
};

static void note_answer(struct host *host)
{
    struct host_watch *watch = host->watch;
    Ephor__Hosts returned = EPHOR__HOSTS__INIT;
    char *name = host->name;
    host->is_awaited = false;
    if (!host->is_silent)
        return;
    host->is_silent = watch->has_lost = false;
    timer_start(watch->change, 0, 0);
    returned.hosts = &name;
    returned.n_hosts = 1;
    watch->cb(watch->data, &returned);
}

static void on_neighbour(void *data, const uint8_t mac[MAC_SIZE])
{
    (void)mac;
    note_answer(data);
}

static void on_pinged(void *data, int err)
{
    struct host *host = data;
    host->ping = NULL;
    if (err == ERR_OK)
        note_answer(host);
}

static void ask(struct host *host)
{
    struct host_watch *watch = host->watch;
    struct segment segment;
    host->asked_turn = watch->turn;
    if (!neighbour_parse_address(host->address, &host->question.address))
        return;
    int err = segment_find(&host->question.address, &segment);
    host->is_awaited = !segment.has_address;
    if (segment.has_address || err == ERR_CLOSED ||
        (err == ERR_OK &&
         neighbours_ask(watch->neighbours, &host->question, &segment) != ERR_DENIED))
        return;
    ping_drop(host->ping);
    if (ping_start(&host->ping, watch->loop, host->address, PING_MS, on_pinged, host) != ERR_OK)
        host->ping = NULL;
}

static void on_change(void *data)
{
    struct host_watch *watch = data;
    for (struct host *host = watch->hosts; host != NULL; host = host->next)
        if (host->is_silent != watch->has_lost && !host->is_awaited)
            ask(host);
}

static void on_address(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct host *host = data;
    if (err == ERR_OK && getnameinfo(address, size, host->address, sizeof(host->address), NULL, 0,
                                     NI_NUMERICHOST) == 0)
        ask(host);
}

/* Takes the host out of the list, or makes a new one. Returns NULL if memory runs out. */
static struct host *take_host(struct host_watch *watch, const char *name)
{
    for (struct host **at = &watch->hosts; *at != NULL; at = &(*at)->next) {
        struct host *known = *at;
        if (strcmp(known->name, name) == 0) {
            *at = known->next;
            return known;
        }
    }
    struct host *host = calloc(1, sizeof(*host));
    if (host == NULL)
        return NULL;
    host->watch = watch;
    host->question = (struct question){.names_us = true, .cb = on_neighbour, .data = host};
    text_copy(host->name, sizeof(host->name), name);
    host->search = address_search_start(watch->loop, name, 0, ADDRESS_FOR_UDP, on_address, host);
    return host;
}

static void drop_hosts(struct host_watch *watch)
{
    while (watch->hosts != NULL) {
        struct host *host = watch->hosts;
        watch->hosts = host->next;
        address_search_free(host->search);
        neighbours_end(watch->neighbours, &host->question);
        ping_drop(host->ping);
        free(host);
    }
}

static void adopt_hosts(struct host_watch *watch, const Ephor__Hosts *hosts)
{
    struct host *list = NULL;
    for (size_t i = hosts->n_hosts; i > 0; i--) {
        struct host *host = take_host(watch, hosts->hosts[i - 1]);
        if (host == NULL)
            continue;
        host->next = list;
        list = host;
    }
    drop_hosts(watch);
    watch->hosts = list;
}

static void ask_next(struct host_watch *watch, bool is_silent)
{
    struct host *next = NULL;
    for (struct host *host = watch->hosts; host != NULL; host = host->next)
        if (host->is_silent == is_silent && (next == NULL || host->asked_turn < next->asked_turn))
            next = host;
    if (next != NULL)
        ask(next);
}

void host_watch_ask(struct host_watch *watch, const Ephor__Hosts *hosts)
{
    adopt_hosts(watch, hosts);
    watch->turn++;
    for (struct host *host = watch->hosts; host != NULL; host = host->next) {
        if (host->is_awaited && !host->is_silent) {
            host->is_silent = watch->has_lost = true;
            timer_start(watch->change, 0, 0);
        }
        host->is_awaited = false;
    }
    ask_next(watch, true);
    if (watch->turn % ANSWERING_EVERY == 0)
        ask_next(watch, false);
}

struct host_watch *host_watch_new(struct loop *loop, struct neighbours *neighbours,
                                  host_watch_cb *cb, void *data)
{
    struct host_watch *watch = calloc(1, sizeof(*watch));
    if (watch == NULL)
        return NULL;
    *watch = (struct host_watch){.loop = loop,
                                 .neighbours = neighbours,
                                 .cb = cb,
                                 .data = data,
                                 .change = timer_new(loop, on_change, watch)};
    if (watch->change != NULL)
        return watch;
    free(watch);
    return NULL;
}

void host_watch_free(struct host_watch *watch)
{
    if (watch == NULL)
        return;
    drop_hosts(watch);
    timer_free(watch->change);
    free(watch);
}
