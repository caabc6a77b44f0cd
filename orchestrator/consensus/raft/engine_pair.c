/* The part of engine.h for clusters of two voters, which only Raft has. */
#include "orchestrator/base/contract.h"
#include "orchestrator/consensus/engine_handle.h"
#include "orchestrator/consensus/raft/engine_state.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/proto/raft_message.h"

#include <stdlib.h>

/* NULL: another engine runs, or Raft does not work at present. */
static struct raft_engine *find_raft(const struct engine *engine)
{
    struct raft_engine *raft = engine->self;
    if (engine->ops != &raft_engine_ops || engine_is_frozen(engine))
        return NULL;
    return raft->has_failed || raft->is_closing ? NULL : raft;
}

void engine_stand(struct engine *engine, uint64_t above)
{
    struct raft_engine *raft = find_raft(engine);
    struct raft_event event = {.type = RAFT_STAND, .stand_above = above};
    if (raft == NULL)
        return;
    drive_step(raft, &event);
    turn_end_start(raft->proposals_due);
}

void engine_set_weight(struct engine *engine, uint32_t weight)
{
    struct raft_engine *raft = find_raft(engine);
    if (raft != NULL)
        raft->rivalry.weight = weight;
}

void engine_yield(struct engine *engine, bool yields)
{
    struct raft_engine *raft = find_raft(engine);
    struct raft_event event = {.type = RAFT_YIELD, .yields = yields};
    if (raft != NULL)
        drive_step(raft, &event);
}

bool engine_read_ahead(const struct engine *engine, uint64_t index, engine_entry_cb *cb, void *data)
{
    const struct raft_engine *raft = find_raft(engine);
    if (raft == NULL || raft->applied < raft_snapshot(raft->raft)->index)
        return false;
    for (uint64_t i = (index > raft->applied ? index : raft->applied) + 1;
         i <= log_cache_last(&raft->cache); i++) {
        const struct log_entry *entry = log_cache_at(&raft->cache, i);
        if (entry->kind == RAFT_ENTRY_DATA)
            cb(data, i, entry->term, entry->bytes, entry->size);
    }
    return true;
}

static struct proposal *make_change(const Ephor__Membership *members, engine_propose_cb *cb,
                                    void *data)
{
    ProtobufCBinaryData bytes = message_to_bytes(members);
    struct proposal *proposal = proposal_new(RAFT_ENTRY_CONFIG, bytes.data, bytes.len, cb, data);
    PRE(proposal != NULL);
    free(bytes.data);
    return proposal;
}

bool engine_go_alone(struct engine *engine, const Ephor__Membership *members, engine_propose_cb *cb,
                     void *data)
{
    struct raft_engine *raft = find_raft(engine);
    struct raft_membership membership;
    struct errbuf e;
    if (raft == NULL || raft->is_leading || raft->waiting.head != NULL ||
        membership_from_message(members, &membership, &e) != ERR_OK)
        return false;
    proposal_push(&raft->waiting, make_change(members, cb, data));
    struct raft_event event = {.type = RAFT_GO_ALONE,
                               .change = {&membership, (uint32_t)raft->waiting.head->entry->size,
                                          lineage_is_stale(members)}};
    if (drive_step(raft, &event) != RAFT_OK) {
        proposal_free(proposal_pop(&raft->waiting));
        return false;
    }
    proposal_push(&raft->inflight, proposal_pop(&raft->waiting));
    raft->has_led = false; /* An earlier term must not count as fresh now that it is alone. */
    turn_end_start(raft->proposals_due);
    return true;
}
