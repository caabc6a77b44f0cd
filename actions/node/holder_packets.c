/* Announcements and probes between lines. Switches limit the rate of ARP and neighbour discovery,
 * and may disable a port that exceeds it. So packets are paced, for each address and in all. Only
 * the first one for a new address never waits, because clients wait for it.
 *
 * A switch may answer a broadcast from its cache, for a machine that is dead. An answer therefore
 * only makes its MAC a suspect, and the address is taken if that also answers a unicast. */
#include "actions/node/holder_packets.h"

#include "actions/node/holder_leader.h"
#include "actions/node/holder_leases.h"
#include "orchestrator/base/text.h"

#include <string.h>
#include <sys/param.h>

enum {
    BURST_EVERY_MS = 20,
    ANNOUNCEMENTS_MAX = 30, /* packets in a burst */
    PROBES_MAX = 40,
    PACE_MIN = 6,      /* packets a second; with those of a pair's controller, they stay below 15 */
    TURN_MS = 1050,    /* This is a second, with a margin for packets that leave late. */
    ECHO_MS = 500,     /* The leader requests an announcement so soon after each acquisition. */
    PROBE_PACKETS = 2, /* to all, and to each suspect */
    PROBE_WAIT_MS = 600, /* after each broadcast */
    SETTLE_MS = 100,     /* Further answers to a broadcast must not pass for those to a unicast. */
    UNICAST_WAIT_MS = 200,
    PROBE_VALID_MS = 5000, /* An older result says nothing about the present. */
};

static void take_turn(const struct holder *holder, struct lease *lease)
{
    memmove(lease->turns_ms, lease->turns_ms + 1, sizeof(lease->turns_ms) - sizeof(int64_t));
    lease->turns_ms[HOLDER_PACKETS_A_SECOND - 1] = holder->now_ms + TURN_MS;
}

/* A switch that drops what exceeds its limit would drop the same addresses in each round. So all
 * packets that no acquisition waits for share a pace, after a burst of one for each address. */
static int64_t pace_step_us(const struct holder *holder)
{
    return 1000000 / MAX(PACE_MIN, holder->count / 4);
}

static int64_t pace_free_ms(const struct holder *holder)
{
    return (holder->paced_us - (holder->count + 2) * pace_step_us(holder)) / 1000;
}

static void pace_packet(struct holder *holder)
{
    int64_t now_us = holder->now_ms * 1000, step_us = pace_step_us(holder);
    holder->paced_us =
        MIN(MAX(holder->paced_us, now_us), now_us + (holder->count + 2) * step_us) + step_us;
}

/* ---------------------------------------------------------------- announcements */

static uint8_t kinds_of(const struct lease *lease)
{
    return lease->address.is_v6 ? PACKET_TO_ALL : PACKET_ANNOUNCEMENT;
}

static bool choose_announcement(struct holder *holder, struct lease *lease, unsigned kind)
{
    if ((lease->unannounced & kind) == 0 || lease->turns_ms[0] > holder->now_ms)
        return false;
    take_turn(holder, lease);
    pace_packet(holder);
    lease->unannounced &= (uint8_t)~kind;
    lease->packet |= kind;
    return true;
}

void holder_announce_acquired(struct holder *holder, struct lease *lease, enum packet kinds)
{
    lease->unannounced = lease->first_kinds = kinds_of(lease) & (uint8_t)kinds;
    lease->acquired_ms = holder->now_ms;
    lease->turns_ms[0] = 0;
    for (unsigned kind = PACKET_TO_ALL; kind <= PACKET_REPLY; kind <<= 1)
        choose_announcement(holder, lease, kind);
}

void holder_request_announcement(const struct holder *holder, struct lease *lease)
{
    uint8_t sent = holder->now_ms - lease->acquired_ms < ECHO_MS ? lease->first_kinds : 0;
    lease->unannounced |= kinds_of(lease) & (uint8_t)~sent;
}

/* ---------------------------------------------------------------- probes */

void holder_begin_probe(struct lease *lease, int64_t at_ms)
{
    lease->probe = (struct probe){.due_ms = at_ms > 0 ? at_ms : 1};
}

/* Returns a suspect that still has to answer and was asked less often than this, or -1. */
static int find_suspect(const struct probe *probe, int sent)
{
    for (int i = 0; i < probe->suspect_count && probe->mac[0] == '\0'; i++)
        if (probe->suspects[i].sent < sent)
            return i;
    return -1;
}

/* The second broadcast lies between the unicasts, so that a short outage does not swallow both. */
static enum packet next_probe_packet(const struct probe *probe)
{
    if (probe->due_ms == 0)
        return PACKET_NONE;
    if (find_suspect(probe, 1) >= 0)
        return probe->has_asked_router ? PACKET_UNICAST_PROBE : PACKET_ROUTER_PROBE;
    if (probe->sent < PROBE_PACKETS)
        return PACKET_PROBE;
    return find_suspect(probe, PROBE_PACKETS) >= 0 ? PACKET_UNICAST_PROBE : PACKET_NONE;
}

static int64_t next_probe_ms(const struct lease *lease)
{
    enum packet packet = next_probe_packet(&lease->probe);
    int64_t free_ms = MAX(lease->probe.quiet_ms, lease->turns_ms[0]);
    if (packet == PACKET_NONE)
        return INT64_MAX;
    return packet == PACKET_PROBE ? MAX(lease->probe.due_ms, free_ms) : free_ms;
}

static void choose_probe_packet(const struct holder *holder, struct lease *lease)
{
    struct probe *probe = &lease->probe;
    lease->packet = next_probe_packet(probe);
    take_turn(holder, lease);
    probe->is_unicast = lease->packet == PACKET_UNICAST_PROBE;
    probe->stray_count = 0;
    probe->has_asked_router |= lease->packet == PACKET_ROUTER_PROBE;
    probe->quiet_ms = holder->now_ms + (probe->is_unicast ? UNICAST_WAIT_MS : SETTLE_MS);
    if (lease->packet == PACKET_PROBE) {
        /* With a suspect, the limit on the rate has already made the probe last long enough. */
        probe->due_ms = holder->now_ms + (probe->suspect_count > 0 ? SETTLE_MS : PROBE_WAIT_MS);
        probe->sent++;
    } else if (probe->is_unicast) {
        int unasked = find_suspect(probe, 1);
        struct suspect *suspect =
            &probe->suspects[unasked >= 0 ? unasked : find_suspect(probe, PROBE_PACKETS)];
        memcpy(probe->asked_mac, suspect->mac, HOLDER_MAC_BYTES);
        suspect->sent++;
    }
}

static bool is_running(const struct probe *probe, int64_t now_ms)
{
    return next_probe_packet(probe) != PACKET_NONE || now_ms < MAX(probe->due_ms, probe->quiet_ms);
}

bool holder_probe_has_ended(const struct holder *holder, struct lease *lease)
{
    if (lease->probe.due_ms == 0 || is_running(&lease->probe, holder->now_ms))
        return false;
    if (holder->now_ms - lease->probe.due_ms <= PROBE_VALID_MS)
        return true;
    lease->probe = (struct probe){.due_ms = 0};
    return false;
}

bool holder_is_probing(const struct holder *holder, int64_t now_ms)
{
    FOR_EACH_LEASE (holder, lease)
        if ((lease->cutover.is_pinned && holder->is_leader) ||
            (lease->probe.sent > 0 && is_running(&lease->probe, now_ms)))
            return true;
    return false;
}

static struct suspect *suspect_with(struct probe *probe, const uint8_t *mac)
{
    for (int i = 0; i < probe->suspect_count; i++)
        if (memcmp(probe->suspects[i].mac, mac, HOLDER_MAC_BYTES) == 0)
            return &probe->suspects[i];
    return NULL;
}

static void format_mac(char text[HOLDER_MAC_SIZE], const uint8_t *mac)
{
    text_format(text, HOLDER_MAC_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2],
                mac[3], mac[4], mac[5]);
}

/* A bond may answer a unicast with the MAC of another of its ports, so any answer counts then. An
 * answer that cannot be verified for lack of room counts too. */
void holder_note_neighbour(struct holder *holder, const struct node_address *address,
                           const uint8_t *mac)
{
    struct lease *lease = holder_find(holder, address);
    if (lease == NULL || lease->probe.sent == 0)
        return;
    struct probe *probe = &lease->probe;
    bool is_stray = mac != NULL && probe->stray_count > 0;
    bool is_proof = probe->is_unicast && !is_stray;
    probe->stray_count -= is_stray;
    if (mac == NULL && is_proof && suspect_with(probe, probe->asked_mac) != NULL)
        mac = probe->asked_mac;
    if (mac == NULL || (!is_proof && suspect_with(probe, mac) != NULL))
        return;
    if (is_proof || probe->suspect_count == HOLDER_SUSPECTS_MAX) {
        format_mac(probe->mac, mac);
        return;
    }
    struct suspect *suspect = &probe->suspects[probe->suspect_count++];
    memcpy(suspect->mac, mac, HOLDER_MAC_BYTES);
    suspect->sent = 0;
}

/* A real holder answers both questions, so one answer is left over in whichever order they come. */
void holder_note_broadcast(struct holder *holder, const struct node_address *address)
{
    struct lease *lease = holder_find(holder, address);
    if (lease != NULL && lease->probe.is_unicast)
        lease->probe.stray_count++;
}

void holder_note_router(struct holder *holder, const struct node_address *router,
                        const uint8_t *mac)
{
    char text[HOLDER_MAC_SIZE];
    const struct lease *own = holder_find(holder, router);
    format_mac(text, mac);
    FOR_EACH_LEASE (holder, lease) {
        struct probe *probe = &lease->probe;
        struct suspect *suspect = suspect_with(probe, mac);
        if (suspect == NULL || lease == own || lease->address.is_v6 != router->is_v6 ||
            strcmp(lease->address.device, router->device) != 0)
            continue;
        *suspect = probe->suspects[--probe->suspect_count];
        if (strcmp(probe->mac, text) == 0)
            probe->mac[0] = '\0';
    }
}

/* ---------------------------------------------------------------- bursts */

int64_t holder_next_packet_ms(const struct holder *holder)
{
    int64_t next_ms = INT64_MAX;
    FOR_EACH_LEASE (holder, lease) {
        int64_t due_ms = lease->unannounced != 0 ? lease->turns_ms[0] : next_probe_ms(lease);
        next_ms = MIN(next_ms, lease->is_here ? MAX(due_ms, pace_free_ms(holder)) : due_ms);
    }
    return MAX(next_ms, holder->packets_ms);
}

static enum holder_need end_burst(struct holder *holder)
{
    FOR_EACH_LEASE (holder, lease)
        lease->packet = PACKET_NONE;
    return NEED_NOTHING;
}

/* Packet sockets bypass the guard. A late announcement must not lead clients to a node whose lease
 * has ended, or which another leader has told to release the address. */
static enum holder_need choose_packets(struct holder *holder)
{
    char why[LINE_SIZE];
    int announcements = 0, probes = 0;
    if (!holder_has_failed(holder))
        holder_read_memory(holder);
    bool leads = !holder_has_failed(holder) && holder_standing(holder, why) == STANDING_LEADS;
    FOR_EACH_LEASE (holder, lease)
        if (!leads || !lease->is_here || lease->valid_until_ms <= holder->now_ms)
            lease->unannounced = PACKET_NONE;
    for (unsigned kind = PACKET_TO_ALL; kind <= PACKET_REPLY; kind <<= 1)
        FOR_EACH_LEASE (holder, lease)
            if (announcements < ANNOUNCEMENTS_MAX && pace_free_ms(holder) <= holder->now_ms)
                announcements += choose_announcement(holder, lease, kind);
    FOR_EACH_LEASE (holder, lease) {
        if (lease->packet != PACKET_NONE || probes == PROBES_MAX ||
            next_probe_ms(lease) > holder->now_ms ||
            (lease->is_here && pace_free_ms(holder) > holder->now_ms))
            continue;
        probes++;
        choose_probe_packet(holder, lease);
        if (lease->is_here)
            pace_packet(holder);
    }
    return holder_await(holder, NEED_PACKETS, end_burst);
}

enum holder_need holder_send_packets(struct holder *holder)
{
    holder->packets_ms = holder->now_ms + BURST_EVERY_MS;
    return holder_await(holder, NEED_MEMORY, choose_packets);
}
