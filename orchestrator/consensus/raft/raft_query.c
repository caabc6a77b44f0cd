/* What can be asked of an engine; nothing here changes it. */
#include "orchestrator/consensus/raft/engine_state.h"
#include "orchestrator/consensus/store/journal_tail.h"
#include "orchestrator/sys/now.h"

/* Alone also while the storage fails: nobody else can lead a quorum of one, and leases that were
 * granted must not end because of this machine's disk. */
int64_t raft_engine_fresh_since(const void *self)
{
    const struct raft_engine *engine = self;
    if (engine->is_closing || !engine->has_led)
        return 0;
    if (drive_is_alone(engine))
        return now_mono_ms();
    int64_t since_ms =
        engine->is_leading ? raft_fresh_since(engine->raft, now_mono_ms()) : INT64_MIN;
    return since_ms > 0 ? since_ms : 0;
}

bool drive_others_are_quorum(const struct raft_engine *engine)
{
    const Ephor__Membership *m = engine->roster.now;
    int64_t since_ms = now_mono_ms() - engine->raft_params.election_ms;
    struct raft_peer peer;
    uint32_t count = 0;
    for (size_t i = 0; i < m->n_members; i++)
        count += m->members[i]->kind != EPHOR__MEMBER_KIND__LEARNER &&
                 raft_peer(engine->raft, m->members[i]->id, &peer) && peer.answered_ms > since_ms;
    return 2 * count > roster_voters(m);
}

bool raft_engine_wants_snapshot(const void *self)
{
    const struct raft_engine *engine = self;
    /* Whoever has not been told its members yet could not keep them in it. */
    return !engine->has_failed && engine->applied_roster.now->n_members > 0 &&
           engine->applied <= raft_applied(engine->raft) &&
           snapshot_plan_wants(&engine->snapshots, engine->applied, engine->cache.size_bytes);
}

uint64_t raft_engine_commit_index(const void *self)
{
    const struct raft_engine *engine = self;
    uint64_t commit = raft_commit(engine->raft);
    return commit > engine->apply_to ? commit : engine->apply_to;
}

uint64_t raft_engine_incarnation(const void *self)
{
    const struct raft_engine *engine = self;
    return store_state(engine->store)->incarnation;
}

const Ephor__Membership *raft_engine_members(const void *self)
{
    const struct raft_engine *engine = self;
    return engine->roster.now;
}

void raft_engine_status(const void *self, struct engine_status *status)
{
    const struct raft_engine *engine = self;
    int64_t contact_ms = raft_contact_ms(engine->raft, now_mono_ms());
    int64_t proven_ms = raft_proven_ms(engine->raft, now_mono_ms());
    uint32_t rival_weight = lineage_rival_weight(&engine->rivalry, now_mono_ms());
    *status = (struct engine_status){.term = raft_term(engine->raft),
                                     .has_own_vote = raft_has_own_vote(engine->raft),
                                     .own_term = raft_own_term(engine->raft),
                                     .contact_ms = contact_ms > 0 ? contact_ms : 0,
                                     .proven_ms = proven_ms > 0 ? proven_ms : 0,
                                     .heard_ms = raft_heard_ms(engine->raft),
                                     .is_distant = raft_is_distant(engine->raft),
                                     .rival_term = engine->rivalry.rival_term,
                                     .rival_weight = rival_weight,
                                     .commit_index = raft_engine_commit_index(engine),
                                     .applied_index = engine->applied,
                                     .first_index = raft_first_index(engine->raft),
                                     .last_index = raft_last_index(engine->raft),
                                     .members_index = raft_membership_index(engine->raft),
                                     .snapshot_index = raft_snapshot(engine->raft)->index,
                                     .leader = raft_leader(engine->raft),
                                     .role = raft_role_name(raft_role(engine->raft)),
                                     .is_working = engine->is_leading,
                                     .lost_index = raft_lost_index(engine->raft)};
}

uint32_t raft_engine_leader(const void *self)
{
    const struct raft_engine *engine = self;
    return raft_leader(engine->raft);
}

bool raft_engine_peer(const void *self, uint32_t id, struct engine_peer *peer)
{
    const struct raft_engine *engine = self;
    struct raft_peer known;
    if (!raft_peer(engine->raft, id, &known))
        return false;
    *peer = (struct engine_peer){.match_index = known.match_index,
                                 .answered_ms = known.answered_ms > 0 ? known.answered_ms : 0,
                                 .is_snapshotting = known.is_snapshotting};
    return true;
}

int raft_engine_journal_read(void *self, uint32_t count, engine_journal_cb *cb, void *data)
{
    struct raft_engine *engine = self;
    return journal_tail_read(engine->store, engine->is_writing ? round_rows(engine->round) : NULL,
                             &engine->rows, count, cb, data);
}
