/* The chunks in which the leader sends its snapshot to members[i]; install.h has the protocol. */
#ifndef RAFT_CHUNKS_H
#define RAFT_CHUNKS_H

#include "orchestrator/raft/server.h"

void chunks_begin(struct raft *raft, struct raft_update *update, uint32_t i);
void chunks_heartbeat(struct raft *raft, struct raft_update *update, uint32_t i);
void chunks_send(struct raft *raft, struct raft_update *update, uint32_t i, uint64_t offset,
                 uint32_t size);

#endif
