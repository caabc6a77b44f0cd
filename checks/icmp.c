/* ICMP: does a host answer to pings, all of them, and how fast? */
#include "checks/check_ops.h"
#include "checks/failure.h"
#include "checks/params.h"
#include "checks/range.h"

#include "orchestrator/base/dns_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/address_search.h"
#include "orchestrator/sys/net/ping.h"
#include "orchestrator/sys/now.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>

enum { PACKETS_MAX = 20, BETWEEN_MS = 100, ADDRESS_TEXT_SIZE = 64, RANGE_SIZE = 64 };

struct icmp_run;

struct packet {
    struct icmp_run *icmp;
    struct ping *ping;
    int64_t sent_us, took_us; /* took 0: no answer */
};

struct icmp_run {
    struct check_run *run;
    struct timer *timer; /* to the next packet; until there is an address, to the end */
    struct address_search *search;
    int64_t timeout_ms, end_ms;
    bool is_unreachable; /* says the last ping */
    uint32_t count, sent, ended;
    struct packet packets[PACKETS_MAX];
    char address[ADDRESS_TEXT_SIZE];
    char warning[RANGE_SIZE], critical[RANGE_SIZE];
};

static void icmp_free(struct icmp_run *icmp)
{
    timer_free(icmp->timer);
    address_search_free(icmp->search);
    for (uint32_t i = 0; i < icmp->sent; i++)
        ping_drop(icmp->packets[i].ping);
    free(icmp);
}

static void end_with(struct icmp_run *icmp)
{
    struct check_run *run = icmp->run;
    icmp_free(icmp);
    check_finish(run);
}

static void judge(struct icmp_run *icmp)
{
    struct observation *o = &icmp->run->observation;
    char duration[32];
    uint32_t answered = 0;
    int64_t sum_us = 0;
    for (uint32_t i = 0; i < icmp->count; i++) {
        answered += icmp->packets[i].took_us > 0;
        sum_us += icmp->packets[i].took_us;
    }
    double loss = 100.0 * (icmp->count - answered) / icmp->count;
    int64_t mean_us = answered == 0 ? 0 : sum_us / answered;
    check_format_us(duration, sizeof(duration), mean_us);
    if (answered == 0 && icmp->is_unreachable)
        failure_describe(icmp->run, ERR_UNREACHABLE, "there is no route to it", CLIENT_ASKING, 0);
    else if (answered == 0)
        failure_describe(icmp->run, ERR_TIMEOUT, "", CLIENT_ASKING, icmp->timeout_ms);
    else
        check_set_result(icmp->run,
                         range_breaks(icmp->critical, loss)  ? EPHOR__STATE__STATE_CRITICAL
                         : range_breaks(icmp->warning, loss) ? EPHOR__STATE__STATE_WARNING
                                                             : EPHOR__STATE__STATE_OK,
                         answered < icmp->count ? "loss" : NULL,
                         "%u of %u pings answered, in %s on average", answered, icmp->count,
                         duration);
    if (answered > 0) /* `slow` is about the round trip, not about the pauses between pings. */
        icmp->run->started_us = now_mono_us() - mean_us;
    o->packets = (uint8_t)icmp->count;
    o->lost_packets = (uint8_t)(icmp->count - answered);
    char time[32] = "U"; /* unknown */
    if (answered > 0)
        text_format(time, sizeof(time), "%.6fs", (double)mean_us / 1e6);
    text_format(o->perfdata, sizeof(o->perfdata), "loss=%.0f%%;%s;%s;0;100 time=%s;;;0;%.3f", loss,
                icmp->warning, icmp->critical, time, (double)icmp->timeout_ms / 1e3);
}

static void on_ping(void *data, int err)
{
    struct packet *packet = data;
    struct icmp_run *icmp = packet->icmp;
    packet->ping = NULL;
    packet->took_us = err == ERR_OK ? now_mono_us() - packet->sent_us + 1 : 0;
    icmp->is_unreachable = err == ERR_UNREACHABLE;
    if (err == ERR_OK)
        check_trace(icmp->run, "ping %d is answered in %.1f ms", (int)(packet - icmp->packets) + 1,
                    (double)packet->took_us / 1e3);
    else
        check_trace(icmp->run, "ping %d has no answer: %s", (int)(packet - icmp->packets) + 1,
                    err_text(err));
    if (++icmp->ended < icmp->count)
        return;
    judge(icmp);
    end_with(icmp);
}

/* All of them end at the same moment, that of the check. One that a lagging checker sends late
 * still gets time for its answer. */
static void send_next(struct icmp_run *icmp)
{
    struct packet *packet = &icmp->packets[icmp->sent];
    int64_t now_ms = now_mono_ms(), left_ms = icmp->end_ms - now_ms;
    int64_t least_ms = icmp->timeout_ms / 4 + 1;
    *packet = (struct packet){.icmp = icmp, .sent_us = now_mono_us()};
    int err = ping_start(&packet->ping, icmp->run->context->loop, icmp->address,
                         left_ms > least_ms ? left_ms : least_ms, on_ping, packet);
    if (err != ERR_OK) {
        check_set_result(
            icmp->run, EPHOR__STATE__STATE_UNKNOWN, "local", "a ping cannot be sent: %s",
            err == ERR_DENIED ? "it needs CAP_NET_RAW, or the group of the checker's user in "
                                "net.ipv4.ping_group_range"
                              : err_text(err));
        end_with(icmp);
        return;
    }
    check_trace(icmp->run, "ping %u to %s", icmp->sent + 1, icmp->address);
    if (++icmp->sent == icmp->count)
        return;
    /* The schedule starts checks at multiples of BETWEEN_MS, so all pings share their wake-ups. */
    int64_t between_ms = BETWEEN_MS * 3 / 2 - (now_ms + BETWEEN_MS / 2) % BETWEEN_MS;
    int64_t most_ms = icmp->timeout_ms / 2 / icmp->count;
    timer_start(icmp->timer, between_ms < most_ms ? between_ms : most_ms, 0);
}

static void on_timer(void *data)
{
    struct icmp_run *icmp = data;
    if (icmp->address[0] != '\0') {
        send_next(icmp);
        return;
    }
    if (address_search_is_resolved(icmp->search))
        failure_describe(icmp->run, ERR_TIMEOUT, "", CLIENT_ASKING, icmp->timeout_ms);
    else
        failure_describe(icmp->run, ERR_NOT_FOUND, "the name does not resolve in time",
                         CLIENT_RESOLVING, 0);
    end_with(icmp);
}

static void on_address(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct icmp_run *icmp = data;
    if (err != ERR_OK || getnameinfo(address, size, icmp->address, sizeof(icmp->address), NULL, 0,
                                     NI_NUMERICHOST) != 0) {
        failure_describe(icmp->run, err == ERR_AGAIN ? err : ERR_NOT_FOUND,
                         err == ERR_AGAIN ? "too many names are waiting for the resolver"
                                          : "the name does not resolve",
                         CLIENT_RESOLVING, 0);
        end_with(icmp);
        return;
    }
    timer_stop(icmp->timer);
    send_next(icmp);
}

static int icmp_start(struct check_run *run, const Ephor__Check *check)
{
    struct icmp_run *icmp = calloc(1, sizeof(*icmp));
    if (icmp == NULL)
        return ERR_NOMEM;
    unsigned long count = strtoul(check_param(check, "packets"), NULL, 10);
    icmp->run = run;
    run->impl = icmp;
    icmp->count = count == 0 ? 1 : count > PACKETS_MAX ? PACKETS_MAX : (uint32_t)count;
    icmp->timeout_ms = check->timeout_ms;
    icmp->end_ms = now_mono_ms() + check->timeout_ms;
    text_copy(icmp->warning, sizeof(icmp->warning), check_param(check, "warning"));
    text_copy(icmp->critical, sizeof(icmp->critical), check_param(check, "critical"));
    icmp->timer = timer_new(run->context->loop, on_timer, icmp);
    if (icmp->timer == NULL) {
        free(icmp);
        return ERR_NOMEM;
    }
    struct sockaddr_storage address;
    if (loop_parse_address(check->host, 0, &address) > 0) { /* never too late to resolve */
        text_copy(icmp->address, sizeof(icmp->address), check->host);
        timer_start(icmp->timer, 0, 0);
        return ERR_OK;
    }
    timer_start(icmp->timer, check->timeout_ms, 0);
    char room[DNS_NAME_SIZE];
    icmp->search = address_search_start(run->context->loop, dns_name_encode(check->host, room), 0,
                                        ADDRESS_FOR_PING, on_address, icmp);
    if (icmp->search != NULL)
        return ERR_OK;
    icmp_free(icmp);
    return ERR_NOMEM;
}

static void icmp_cancel(struct check_run *run)
{
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
    icmp_free(run->impl);
    if (check_finish_later(run) != ERR_OK)
        check_finish(run);
}

const struct check_ops check_icmp_ops = {icmp_start, icmp_cancel};
