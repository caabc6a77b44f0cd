/* When a server gives up its leader: randomised timeouts (§3.4), and loyalty to a leader that is
 * alive (§4.2.3). */
#ifndef RAFT_ELECTION_TIMER_H
#define RAFT_ELECTION_TIMER_H

#include "orchestrator/raft/server.h"

/* Follow: adopt the term if it is newer, and this leader (0: not known). A leader steps down. */
void election_follow(struct raft *raft, struct raft_update *update, uint64_t term, uint32_t leader);

/* How long this server waits for a leader, or as leader for a quorum: the minimum election timeout,
 * or more on a network on which words are often late. */
int64_t election_patience_ms(const struct raft *raft);

/* A leader, or for a leader its quorum, was heard again after so long. */
void election_note_gap(struct raft *raft, int64_t gap_ms);

/* The next timeout, counted from now. */
void election_arm(struct raft *raft);

/* RAFT_HASTEN. A changed timeout counts from now. */
void election_hasten(struct raft *raft, const struct raft_haste *haste);

/* Is this server bound to the leader that it has or had: heard from it so recently that it must
 * not help anybody else to lead? */
bool election_is_loyal(const struct raft *raft);

#endif
