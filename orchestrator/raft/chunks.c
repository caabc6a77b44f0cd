#include "orchestrator/raft/chunks.h"

#include "orchestrator/raft/progress.h"
#include "orchestrator/raft/update.h"

void chunks_send(struct raft *raft, struct raft_update *update, uint32_t i, uint64_t offset,
                 uint32_t size)
{
    struct progress *p = &raft->progress[i];
    struct raft_message *m =
        update_message(raft, update, RAFT_SNAPSHOT, raft->config.membership.members[i].id);
    if (m == NULL)
        return;
    m->index = p->snapshot.index;
    m->index_term = p->snapshot.term;
    m->snapshot = &p->snapshot;
    m->sent_ms = raft->now_ms;
    m->commit = raft->commit;
    m->has_lost = progress_must_remind(raft, p);
    m->offset = offset;
    m->size = size;
    if (size == 0)
        return;
    p->sent_ms = raft->now_ms;
    p->chunk_sent = offset + size;
}

void chunks_begin(struct raft *raft, struct raft_update *update, uint32_t i)
{
    struct progress *p = &raft->progress[i];
    PRE(raft->snapshot.index > 0);
    p->flow = FLOW_SNAPSHOT;
    p->snapshot = raft->snapshot;
    p->chunk_acked = p->chunk_sent = 0;
    p->inflight_bytes = 0;
    p->is_probing = false;
    chunks_send(raft, update, i, 0, 0);
}

void chunks_heartbeat(struct raft *raft, struct raft_update *update, uint32_t i)
{
    struct progress *p = &raft->progress[i];
    if (raft->now_ms - p->sent_ms >= raft->params.election_ms)
        p->chunk_acked = p->chunk_sent = 0; /* The next answer says where to go on. */
    chunks_send(raft, update, i, p->chunk_acked, 0);
}
