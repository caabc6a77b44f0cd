/* Candidates and their votes. Each candidacy begins with a question that changes nothing (§9.6). */
#ifndef RAFT_ELECTION_H
#define RAFT_ELECTION_H

#include "orchestrator/raft/server.h"

/* The timeout is over. */
void election_tick(struct raft *raft, struct raft_update *update);

/* What has kept this server from being elected may be over, so it asks without a new timeout. */
void election_retry(struct raft *raft, struct raft_update *update);

/* Campaign at once, on behalf of the leader (§3.10). */
void election_on_timeout_now(struct raft *raft, struct raft_update *update,
                             const struct raft_message *m);

/* RAFT_STAND and RAFT_GO_ALONE, for clusters of two voters. */
void election_stand(struct raft *raft, struct raft_update *update, uint64_t above);
enum raft_result election_go_alone(struct raft *raft, struct raft_update *update,
                                   const struct raft_membership *m, uint32_t size,
                                   bool may_be_stale);

bool election_ignores(const struct raft *raft, const struct raft_message *m); /* a candidate */
void election_on_prevote(struct raft *raft, struct raft_update *update,
                         const struct raft_message *m);
void election_on_vote(struct raft *raft, struct raft_update *update, const struct raft_message *m);
void election_on_reply(struct raft *raft, struct raft_update *update, const struct raft_message *m);

/* Writes have become durable: the own vote may count now. */
void election_on_persisted(struct raft *raft, struct raft_update *update);

#endif
