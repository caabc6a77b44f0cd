#include "orchestrator/raft/election_timer.h"

#include "orchestrator/raft/membership.h"
#include "orchestrator/raft/update.h"

enum {
    WITNESS_PATIENCE = 3, /* election timeouts that a witness gives the voters */
    GAPS_FREE = 3,        /* hiccups, after which each gap doubles the patience */
    GAPS_MAX = GAPS_FREE + 3,
    FORGOTTEN_AFTER = 10, /* election timeouts without another one, for one gap */
};

/* splitmix64: small, and good enough that two servers rarely draw the same timeout. */
static uint64_t draw(struct raft *raft)
{
    uint64_t z = raft->random += 0x9e3779b97f4a7c15u;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return z ^ (z >> 31);
}

int64_t election_patience_ms(const struct raft *raft)
{
    return raft->params.election_ms
           << (raft->late_count > GAPS_FREE ? raft->late_count - GAPS_FREE : 0);
}

/* One of the times of raft_haste, if it is set. No haste on a network that is often late. */
static int64_t timeout_ms(const struct raft *raft, int64_t haste_ms)
{
    return haste_ms > 0 && raft->late_count <= GAPS_FREE ? haste_ms : election_patience_ms(raft);
}

/* A lost TCP segment costs 200 ms and more, and another leader would lose as many. A few gaps are
 * hiccups of a process, gap after gap is the network. More patience is always safe: what a leader
 * may do without confirmation depends on the minimum election timeout only. */
void election_note_gap(struct raft *raft, int64_t gap_ms)
{
    int64_t election_ms = raft->params.election_ms, since_ms = raft->now_ms - raft->late_ms;
    if (gap_ms > election_ms / 2 && (since_ms >= election_ms || raft->late_count == 0)) {
        raft->late_count += raft->late_count < GAPS_MAX;
        raft->late_ms = raft->now_ms;
    } else if (raft->late_count > 0 && since_ms > FORGOTTEN_AFTER * election_ms) {
        raft->late_count--;
        raft->late_ms = raft->now_ms;
    }
}

/* What loyalty lasts longer than a timeout, for clocks that run at different rates. */
static int64_t margin_ms(const struct raft *raft)
{
    return raft->params.election_ms / 50 + 1;
}

/* Timeouts are drawn again each time from a range as wide as the minimum, so that split votes are
 * rare and soon resolved (§3.4). */
void election_arm(struct raft *raft)
{
    int64_t election_ms = raft->params.election_ms;
    int64_t patience_ms = timeout_ms(raft, raft->haste.election_ms);
    int64_t wait_ms = patience_ms + (int64_t)(draw(raft) % (uint64_t)patience_ms);
    /* A campaign while the others are still loyal is refused, and in haste there is no time for a
     * second one. They heard the leader's last message a little later, perhaps. */
    int64_t earliest_ms = patience_ms + 2 * margin_ms(raft);
    if (patience_ms < election_ms && wait_ms < earliest_ms)
        wait_ms += 2 * margin_ms(raft);
    if (membership_is_witness(raft))
        wait_ms += WITNESS_PATIENCE * election_ms;
    raft->deadline_ms = raft->now_ms + wait_ms;
}

void election_hasten(struct raft *raft, const struct raft_haste *haste)
{
    bool is_changed = raft->haste.election_ms != haste->election_ms;
    raft->haste = *haste;
    if (is_changed && raft->role != RAFT_LEADER)
        election_arm(raft);
}

void election_follow(struct raft *raft, struct raft_update *update, uint64_t term, uint32_t leader)
{
    if (term > raft->term) {
        raft->term = term;
        raft->voted_for = 0; /* one vote a term (§3.4) */
        update_hard(raft, update);
    }
    if (raft->role != RAFT_FOLLOWER || leader != raft->leader)
        election_arm(raft);
    raft->role = RAFT_FOLLOWER;
    raft->leader = leader;
    raft->votes = 0;
    raft->is_transfer = false;
    raft->transfer_to = 0;
    raft->transfer_is_sent = false;
}

/* A leader that is alive is not to be disturbed: who heard from one within the minimum election
 * timeout grants no vote (§4.2.3). One percent more, for clocks that run at different
 * rates: leadership that was confirmed less than that timeout ago is then the only one. */
bool election_is_loyal(const struct raft *raft)
{
    int64_t loyal_ms = timeout_ms(raft, raft->haste.loyal_ms) + margin_ms(raft);
    return raft->role == RAFT_LEADER || raft->now_ms < raft->received_ms + loyal_ms;
}
