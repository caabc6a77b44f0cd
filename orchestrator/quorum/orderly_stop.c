#include "orchestrator/quorum/orderly_stop.h"

#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/quorum.h"

/* The other half of the supervisor's limit is left for long leases. */
enum { RESIGN_MAX_MS = 2500 };

struct others { /* the members that vote, including witnesses, without this controller */
    uint32_t count, linked;
    uint32_t staying, able; /* linked and not stopping; of these, the ones that can lead */
    uint32_t unconfirmed;   /* Of those, so many have not reported to the present leader. */
};

static struct others count_others(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    struct others others = {0};
    bool is_leader_logged = q->machine.core->leader == cluster_seat_of(q, q->leader);
    for (size_t i = 0; i < m->n_members; i++) {
        const Ephor__ClusterMember *member = m->members[i];
        uint32_t seat = cluster_seat_of(q, member->id);
        if (member->id == q->controller || member->kind == EPHOR__MEMBER_KIND__LEARNER)
            continue;
        others.count++;
        if (!cluster_is_linked(q, member->id) || seat < 1 || seat > CONTROLLERS_MAX)
            continue;
        const struct controller_state *c = &q->machine.core->controllers[seat - 1];
        bool can_lead = member->kind == EPHOR__MEMBER_KIND__VOTER;
        bool stays = !c->is_stopping && !(can_lead && c->presence == PRESENCE_ABSENT);
        others.linked++;
        others.staying += stays;
        others.able += stays && can_lead;
        others.unconfirmed +=
            stays && can_lead && (c->presence == PRESENCE_UNCONFIRMED || !is_leader_logged);
    }
    return others;
}

/* How many voters a leader needs, including itself. */
static uint32_t count_needed(const struct quorum *q, const struct others *others)
{
    const Ephor__Membership *m = engine_members(q->engine);
    struct engine_status status;
    uint32_t voters = others->count;
    engine_status(q->engine, &status);
    for (size_t i = 0; i < m->n_members; i++)
        voters += m->members[i]->id == q->controller &&
                  m->members[i]->kind != EPHOR__MEMBER_KIND__LEARNER;
    return status.external != NULL ? 1 : voters / 2 + 1;
}

static bool lacks_lease(const struct core *core, uint32_t lease_ms)
{
    for (int32_t i = 0; i < core_vip_count(core); i++)
        if (vip_awaits_stop_lease(core, core_vip(core, i), lease_ms))
            return true;
    return false;
}

/* A partner that has just returned counts, because it is about to get its vote. */
static bool can_resign(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__ClusterMember *self = roster_find(m, q->controller);
    if (self == NULL || self->kind != EPHOR__MEMBER_KIND__VOTER || !q->is_storage_ok ||
        !votes_may_shrink(q) || now_mono_ms() - q->stop.begun_ms >= RESIGN_MAX_MS)
        return false;
    for (size_t i = 0; i < m->n_members; i++) {
        const Ephor__ClusterMember *other = m->members[i];
        uint32_t seat = cluster_seat_of(q, other->id);
        if (other != self && votes_is_entitled(other) &&
            (!cluster_is_linked(q, other->id) || seat > CONTROLLERS_MAX ||
             q->machine.core->controllers[seat - 1].is_stopping))
            return false;
    }
    return true;
}

static bool reaches_holders(const struct core *core, uint32_t seat, uint32_t own_seat)
{
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        int32_t holder = core_vip(core, i)->holder;
        if (holder != NONE && core_node(core, holder)->reach_by[own_seat - 1] == REACH_UP &&
            core_node(core, holder)->reach_by[seat - 1] != REACH_UP)
            return false;
    }
    return true;
}

/* Only another leader can withdraw this vote. It must know of the stop, or it could hand the
 * leadership back, and it must be logged in to the nodes, or leases would expire. */
static void hand_over(struct quorum *q)
{
    const struct core *core = q->machine.core;
    const Ephor__Membership *m = engine_members(q->engine);
    if (!q->is_leading || q->change_is_pending || !core->controllers[q->seat - 1].is_stopping)
        return;
    for (size_t i = 0; i < m->n_members; i++) {
        uint32_t id = m->members[i]->id;
        if (id != q->controller && m->members[i]->kind == EPHOR__MEMBER_KIND__VOTER &&
            reaches_holders(core, cluster_seat_of(q, id), q->seat) &&
            engine_transfer(q->engine, id) == ERR_OK)
            return;
    }
}

static bool is_prepared(struct quorum *q)
{
    const struct core *core = q->machine.core;
    struct orderly_stop *stop = &q->stop;
    if (core == NULL || core->rules < RULES_STOP_LEASE || !q->is_storage_ok ||
        stop->configured_lease_ms == 0 || !lacks_lease(core, stop->configured_lease_ms))
        return true;
    const struct controller_state *own = &core->controllers[q->seat - 1];
    struct others others = count_others(q);
    uint32_t needed = count_needed(q, &others);
    if (!own->is_member || others.linked + 1 < needed)
        return true; /* Nothing can be committed. */
    /* The other one of a pair extends the leases, and has to take over if this machine stays off.
     */
    bool is_pair = roster_is_pair_for(engine_members(q->engine), q->controller) && others.able == 1;
    if (!is_pair && (others.staying < needed || others.able == 0))
        stop->lease_ms = stop->configured_lease_ms;
    /* The link to a leader that was lost a moment ago still looks open. */
    if (!is_pair && others.staying - others.unconfirmed < needed)
        return false;
    /* Of controllers that stop together, the later one in the log sees the earlier one. */
    return stop->lease_ms == 0 && own->is_stopping && own->run == q->proposals.run;
}

void orderly_stop_work(struct quorum *q)
{
    if (!q->stop.has_begun || q->stop.is_prepared)
        return;
    if (can_resign(q)) {
        hand_over(q);
        return;
    }
    if (!is_prepared(q))
        return;
    Ephor__Stop stop = EPHOR__STOP__INIT;
    q->stop.is_prepared = true;
    process_send(q->process, MESSAGE_OF(PREPARE_STOP, prepare_stop, &stop), -1);
}
