#include "orchestrator/discovery/reading.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/dns_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <netdb.h>

enum { LOOKUPS_MAX = 16 };

void reading_set_deadline(struct reading *reading, int64_t wait_ms)
{
    reading->deadline_ms = now_mono_ms() + wait_ms + reading->source->timeout_ms;
}

int64_t reading_remaining_ms(const struct reading *reading)
{
    int64_t remaining_ms = reading->deadline_ms - now_mono_ms();
    return remaining_ms > 1 ? remaining_ms : 1;
}

int reading_fail_timeout(const struct reading *reading, struct errbuf *e)
{
    char timeout[32];
    return err_set(e, ERR_TIMEOUT, "no complete answer within the timeout of %s",
                   text_from_duration(timeout, sizeof(timeout), reading->source->timeout_ms));
}

/* ---------------------------------------------------------------- host names */

struct resolution {
    struct reading *reading;
    size_t next, end, running;
};

struct lookup {
    struct resolution *resolution;
    struct target *target;
};

static void start_lookup(struct lookup *lookup);

static void on_resolved(void *data, int err, const struct addrinfo *list)
{
    struct lookup *lookup = data;
    struct reading *reading = lookup->resolution->reading;
    for (; err == ERR_OK && list != NULL; list = list->ai_next) {
        const void *address = list->ai_addr, *bytes;
        if (list->ai_family == AF_INET)
            bytes = &((const struct sockaddr_in *)address)->sin_addr;
        else
            bytes = &((const struct sockaddr_in6 *)address)->sin6_addr;
        targets_offer_address(&reading->targets, lookup->target, list->ai_family, bytes);
    }
    start_lookup(lookup);
    if (--lookup->resolution->running == 0)
        loop_stop(reading->loop);
}

static void start_lookup(struct lookup *lookup)
{
    struct resolution *resolution = lookup->resolution;
    const struct reading *reading = resolution->reading;
    char room[DNS_NAME_SIZE];
    while (resolution->next < resolution->end) {
        size_t index = resolution->next++ % targets_count(&reading->targets);
        lookup->target = targets_at(&reading->targets, index);
        if (lookup->target->host != NULL &&
            loop_resolve_all(reading->loop, dns_name_encode(lookup->target->host, room), 0,
                             on_resolved, lookup) == ERR_OK) {
            resolution->running++;
            return;
        }
    }
}

static void on_deadline(void *loop)
{
    loop_stop(loop);
}

/* Each reading begins elsewhere in the list, so that a slow resolver starves no name for ever. */
void reading_resolve_hosts(struct reading *reading)
{
    size_t count = targets_count(&reading->targets), first = (size_t)now_mono_us() % (count + 1);
    struct resolution resolution = {reading, first, first + count, 0};
    struct lookup lookups[LOOKUPS_MAX];
    for (size_t i = 0; i < LOOKUPS_MAX; i++) {
        lookups[i].resolution = &resolution;
        start_lookup(&lookups[i]);
    }
    if (resolution.running == 0)
        return;
    struct timer *deadline = timer_new(reading->loop, on_deadline, reading->loop);
    PRE(deadline != NULL);
    timer_start(deadline, reading_remaining_ms(reading), 0);
    loop_run(reading->loop);
    timer_free(deadline);
}
