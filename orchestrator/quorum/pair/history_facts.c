/* Tells the state machine when the controllers part and meet again, and what was dropped meanwhile.
 * core/rules/data_hold.h draws the consequences. */
#include "orchestrator/consensus/lineage.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/machine/log_forks.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/pair/dropped_file.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>

int history_facts_open(struct quorum *q, struct errbuf *e)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    return dropped_file_load(q->pair.state_dir, status.last_index == 0, &q->pair.unreported, e);
}

static bool has_rules(const struct quorum *q)
{
    return q->machine.core != NULL && q->machine.core->rules >= RULES_ALONE;
}

static Ephor__DroppedHistory *find_unreported(const struct quorum *q)
{
    const Ephor__DroppedHistories *all = q->pair.unreported;
    for (size_t i = 0; all != NULL && i < all->n_list; i++)
        if (!log_forks_contain(q->machine.dropped, all->list[i]->id))
            return all->list[i];
    return NULL;
}

/* ---------------------------------------------------------------- the sole voter */

/* Returns the seat of the last other voter, or 0 unless this controller goes on without it. */
static uint32_t find_absent_partner(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    if (m->alone_wall_ms == 0 || m->n_generations < 2 || !has_rules(q) || !cluster_is_alone(q))
        return 0;
    const Ephor__Generation *before = m->generations[m->n_generations - 2];
    for (size_t i = 0; i < before->n_voters; i++)
        if (before->voters[i] != q->controller)
            return cluster_seat_of(q, before->voters[i]);
    return 0;
}

/* 'cluster recover' begins a new lineage, and leaves no partner that could return. */
static bool is_newly_recovered(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    return m->n_generations == 1 && has_rules(q) &&
           q->machine.core->parting.generation != m->generations[0]->id;
}

bool history_facts_are_pending(const struct quorum *q)
{
    return (q->machine.term != q->term && find_absent_partner(q) != 0) || is_newly_recovered(q);
}

static void on_parted(void *data, int err, uint64_t index)
{
    struct quorum *q = data;
    (void)err, (void)index;
    q->pair.partings_pending--;
}

/* It bypasses the queue of proposals, whose older facts could begin a move before the hold. */
static void propose_parting(struct quorum *q, Ephor__Parting *parting)
{
    Ephor__HistoryChange change = EPHOR__HISTORY_CHANGE__INIT;
    change.body_case = EPHOR__HISTORY_CHANGE__BODY_PARTING;
    change.parting = parting;
    Ephor__Fact *fact = FACT_OF(HISTORY_CHANGE, history_change, &change);
    Ephor__Gap gap;
    proposals_stamp(q, fact, &gap);
    fact->wall_ms = now_wall_ms();
    ProtobufCBinaryData bytes = message_to_bytes(fact);
    q->pair.partings_pending++;
    engine_propose(q->engine, bytes.data, bytes.len, on_parted, q);
    free(bytes.data);
}

/* While this controller was not heard on the link, its partner may have stood in. */
static bool has_unreported_break(const struct quorum *q)
{
    const struct core *core = q->machine.core;
    int64_t doubted_ms = q->pair.beacons.view.doubted_ms;
    if (doubted_ms == 0 || now_mono_ms() - doubted_ms > q->fresh_ms ||
        core->parting.hold != DATA_HOLD_NONE || core->parting.is_accepted)
        return false;
    for (uint32_t i = 0; i < core->shape.replications; i++) {
        const struct replication *r = replication_at(core, i);
        int32_t primary = replication_primary(core, r);
        if (!r->is_unwatched && primary != NONE && !node_is_reached(core_node_of(core, primary)))
            return true;
    }
    return false;
}

void history_facts_part(struct quorum *q, bool is_new_term)
{
    Ephor__Parting parting = EPHOR__PARTING__INIT;
    struct engine_status status;
    parting.partner = find_absent_partner(q);
    if (!q->is_leading || (parting.partner == 0 && !is_newly_recovered(q)))
        return;
    const Ephor__Generation *generation = lineage_newest(engine_members(q->engine));
    const struct parting *known = &q->machine.core->parting;
    const Ephor__DroppedHistory *own = find_unreported(q);
    engine_status(q->engine, &status);
    parting.generation = generation->id;
    parting.origin = generation->origin;
    parting.index = generation->first_index;
    parting.controller = q->seat;
    parting.run = q->proposals.run;
    parting.has_rival = status.rival_weight >= STAKE_PROMOTED * WEIGHT_STAKE ||
                        (own != NULL && own->stake != STAKE_NONE);
    bool is_known = known->generation == generation->id && known->partner == parting.partner &&
                    (!parting.has_rival || known->hold == DATA_HOLD_RIVAL) &&
                    !has_unreported_break(q);
    parting.uses_beacons = pair_beacons_are_used(q);
    parting.is_proven = !is_new_term && is_known && pair_beacons_have_proof(q);
    if (is_new_term || ((!is_known || parting.is_proven) && q->pair.partings_pending == 0))
        propose_parting(q, &parting);
}

/* ---------------------------------------------------------------- the partner */

static bool is_vote_committed(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__ClusterMember *self = roster_find(m, q->controller);
    struct engine_status status;
    engine_status(q->engine, &status);
    return self != NULL && self->kind == EPHOR__MEMBER_KIND__VOTER && m->alone_wall_ms == 0 &&
           status.lost_index == 0 && status.members_index <= status.applied_index;
}

/* A report is kept until the reunion, because the log that has it could be abandoned in turn. */
static void report_return(struct quorum *q)
{
    const struct parting *parting = &q->machine.core->parting;
    Ephor__HistoryChange change = EPHOR__HISTORY_CHANGE__INIT;
    if (find_unreported(q) != NULL) {
        change.body_case = EPHOR__HISTORY_CHANGE__BODY_DROPPED;
        change.dropped = find_unreported(q);
    } else if (parting->partner == q->seat && is_vote_committed(q)) {
        change.body_case = EPHOR__HISTORY_CHANGE__BODY_REUNION;
        change.reunion = parting->generation;
    } else if (q->pair.unreported != NULL && parting->partner == 0 && is_vote_committed(q)) {
        dropped_file_remove(q->pair.state_dir);
        ephor__dropped_histories__free_unpacked(q->pair.unreported, NULL);
        q->pair.unreported = NULL;
    }
    if (change.body_case != EPHOR__HISTORY_CHANGE__BODY__NOT_SET)
        proposals_add_state(q, PROPOSAL_FORWARDED, FACT_OF(HISTORY_CHANGE, history_change, &change),
                            &q->pair.is_return_proposed);
}

/* ---------------------------------------------------------------- operators */

static void on_request_applied(struct quorum *q, int err, uint64_t index)
{
    struct history_request *request = &q->pair.request;
    bool has_reply = err == ERR_OK && q->effects->has_reply;
    (void)index;
    request->is_open = false;
    cluster_answer(q, 0, request->sequence, has_reply && q->effects->is_accepted,
                   has_reply ? q->effects->reply
                             : "the result is unknown; see 'ephorctl status', and try again");
}

static void propose_request(struct quorum *q)
{
    struct history_request *request = &q->pair.request;
    Ephor__HistoryChange change = EPHOR__HISTORY_CHANGE__INIT;
    if (!request->is_open || request->is_proposed)
        return;
    request->is_proposed = true;
    if (request->clears) {
        change.body_case = EPHOR__HISTORY_CHANGE__BODY_CLEARED_BY;
        change.cleared_by = request->author;
    } else {
        change.body_case = EPHOR__HISTORY_CHANGE__BODY_ACCEPTED_BY;
        change.accepted_by = request->author;
    }
    proposals_add(q, PROPOSAL_FORWARDED, FACT_OF(HISTORY_CHANGE, history_change, &change), NULL, 0,
                  on_request_applied);
}

void history_facts_work(struct quorum *q)
{
    if (!has_rules(q) || (cluster_is_alone(q) && !q->is_leading))
        return;
    history_facts_part(q, false);
    if (q->leader != 0 && !q->pair.is_return_proposed)
        report_return(q);
    propose_request(q);
}
