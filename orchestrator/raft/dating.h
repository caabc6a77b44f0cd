/* When was a message of the leader sent, by the clock of the follower? It may have waited in a
 * socket or in the network for any time. The result is only sound with two voters. */
#ifndef RAFT_DATING_H
#define RAFT_DATING_H

#include "orchestrator/raft/server.h"

/* For each APPEND of the present term, before its entries are taken. */
void dating_on_append(struct raft *raft, const struct raft_message *m);

#endif
