/* Announcements and probes between lines. Switches limit the rate of ARP and neighbour discovery,
 * so these are paced. Only the first announcement of an address is not, because clients wait for
 * it. */
#include "actions/node/holder_packets.h"

#include "actions/node/holder_leader.h"

enum {
    BURST_EVERY_MS = 20,
    ANNOUNCEMENTS_MAX = 10, /* in a burst */
    PROBES_MAX = 40,
    PROBE_PACKETS = 2,
    PROBE_WAIT_MS = 600,   /* after each of them */
    PROBE_VALID_MS = 5000, /* An older result says nothing about the present. */
};

void holder_begin_probe(struct lease *lease, int64_t at_ms)
{
    lease->probe = (struct probe){.due_ms = at_ms > 0 ? at_ms : 1};
}

static bool awaits_probe(const struct lease *lease)
{
    return lease->probe.due_ms > 0 && lease->probe.sent < PROBE_PACKETS;
}

bool holder_probe_has_ended(const struct holder *holder, struct lease *lease)
{
    if (lease->probe.due_ms == 0 || awaits_probe(lease) || holder->now_ms < lease->probe.due_ms)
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
            (lease->probe.sent > 0 && (awaits_probe(lease) || now_ms < lease->probe.due_ms)))
            return true;
    return false;
}

int64_t holder_next_packet_ms(const struct holder *holder)
{
    int64_t next_ms = INT64_MAX;
    FOR_EACH_LEASE (holder, lease) {
        if (lease->awaits_announcement)
            return holder->packets_ms;
        if (awaits_probe(lease) && lease->probe.due_ms < next_ms)
            next_ms = lease->probe.due_ms;
    }
    return next_ms > holder->packets_ms ? next_ms : holder->packets_ms;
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
    FOR_EACH_LEASE (holder, lease) {
        if (!leads || !lease->is_here || lease->valid_until_ms <= holder->now_ms)
            lease->awaits_announcement = false;
        if (lease->awaits_announcement && announcements < ANNOUNCEMENTS_MAX) {
            announcements++;
            lease->awaits_announcement = false;
            lease->packet = PACKET_ANNOUNCEMENT;
        } else if (awaits_probe(lease) && lease->probe.due_ms <= holder->now_ms &&
                   probes < PROBES_MAX) {
            probes++;
            lease->probe.sent++;
            lease->probe.due_ms = holder->now_ms + PROBE_WAIT_MS;
            lease->packet = PACKET_PROBE;
        }
    }
    return holder_await(holder, NEED_PACKETS, end_burst);
}

enum holder_need holder_send_packets(struct holder *holder)
{
    holder->packets_ms = holder->now_ms + BURST_EVERY_MS;
    return holder_await(holder, NEED_MEMORY, choose_packets);
}
