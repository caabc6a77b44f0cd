#include "orchestrator/quorum/members/votes.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"

enum {
    CAUGHT_UP = 128, /* entries that a member may be behind when it gets its vote */
    AWAY_MS = 5000,  /* The third of three keeps its vote through a shorter absence. */
};

static bool runs_raft_with(const struct quorum *q, uint32_t rules)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    return status.external == NULL && q->machine.core != NULL && q->machine.core->rules >= rules;
}

/* Returns NULL if the state machine knows nothing about this member. */
static const struct controller_state *state_of(const struct quorum *q,
                                               const Ephor__ClusterMember *member)
{
    if (q->machine.core == NULL || member->wanted == EPHOR__MEMBER_KIND__WITNESS ||
        member->seat == 0 || member->seat > CONTROLLERS_MAX)
        return NULL;
    return &q->machine.core->controllers[member->seat - 1];
}

static bool is_caught_up(const struct quorum *q, const Ephor__ClusterMember *member)
{
    struct engine_peer peer;
    struct engine_status status;
    engine_status(q->engine, &status);
    /* A controller that does not know of a takeover could still take over itself. */
    uint64_t least_index = engine_members(q->engine)->alone_wall_ms != 0 ? status.members_index : 0;
    return engine_peer(q->engine, member->id, &peer) && !peer.is_snapshotting &&
           peer.match_index >= least_index && now_mono_ms() - peer.answered_ms < 2 * q->fresh_ms &&
           peer.match_index + CAUGHT_UP >= engine_commit_index(q->engine);
}

/* The vote of a controller that is stopping would only be missed. One that knows only older rules
 * ends as soon as it has the log. */
static bool can_vote(const struct quorum *q, const Ephor__ClusterMember *member)
{
    const struct controller_state *c = state_of(q, member);
    return member->incarnation != 0 && is_caught_up(q, member) &&
           (c == NULL || (c->presence == PRESENCE_THERE && !c->is_stopping &&
                          c->rules >= q->machine.core->rules));
}

/* ---------------------------------------------------------------- the mark of a pair */

static bool is_fit_for_pair(const struct quorum *q, const Ephor__Membership *m)
{
    for (size_t i = 0; i < m->n_members; i++)
        if ((m->members[i]->kind != m->members[i]->wanted && !m->members[i]->is_set_aside) ||
            m->members[i]->kind == EPHOR__MEMBER_KIND__WITNESS)
            return false;
    return roster_voters(m) == 2 && runs_raft_with(q, RULES_PAIR);
}

/* A change of the voters applies before it is committed, and may need only one of the two. So the
 * mark is set for both and cleared by changes of its own, which need both. */
static Ephor__Membership *mark_pair(const struct quorum *q, bool is_pair, uint32_t only)
{
    Ephor__Membership *m = message_copy(engine_members(q->engine));
    m->is_pair = is_pair;
    m->marked_only = only;
    return m;
}

Ephor__Membership *votes_suspend_pair(const struct quorum *q, char text[VOTES_TEXT_SIZE])
{
    text_copy(text, VOTES_TEXT_SIZE, "the pair is suspended for a change of the cluster");
    return mark_pair(q, false, 0);
}

/* ---------------------------------------------------------------- giving a vote */

/* The partner of a sole voter may have a history of its own, which only those two can settle. */
static bool gets_vote(const struct quorum *q, const Ephor__ClusterMember *member)
{
    return member->kind == EPHOR__MEMBER_KIND__LEARNER && member->wanted != member->kind &&
           !(member->is_set_aside && engine_members(q->engine)->alone_wall_ms != 0) &&
           can_vote(q, member);
}

/* The only voter relies on the mark at once, since the other machine may fail again before the next
 * change. That one cannot yet: this leader could lose the entry in a crash, and go on alone. */
static Ephor__Membership *give_vote(const struct quorum *q, size_t i, char text[VOTES_TEXT_SIZE])
{
    if (engine_members(q->engine)->is_pair)
        return votes_suspend_pair(q, text);
    Ephor__Membership *m = message_copy(engine_members(q->engine));
    m->members[i]->kind = m->members[i]->wanted;
    m->members[i]->is_set_aside = false;
    m->alone_wall_ms = 0;
    m->is_pair = is_fit_for_pair(q, m);
    m->marked_only = m->is_pair ? q->controller : 0;
    text_format(text, VOTES_TEXT_SIZE, "controller %s has caught up and votes now",
                m->members[i]->name);
    return m;
}

/* ---------------------------------------------------------------- withdrawing a vote */

bool votes_may_shrink(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    uint32_t entitled = 0, set_aside = 0;
    for (size_t i = 0; i < m->n_members; i++) {
        if (m->members[i]->wanted == EPHOR__MEMBER_KIND__WITNESS)
            return false;
        entitled += votes_is_entitled(m->members[i]);
        set_aside += m->members[i]->is_set_aside != 0;
    }
    bool has_tie_breaker = m->gateway[0] != '\0' || m->fences;
    return (entitled == 2 || (entitled == 3 && set_aside == 0 && has_tie_breaker)) &&
           runs_raft_with(q, RULES_ALONE);
}

static bool is_leaving(const struct quorum *q, const Ephor__ClusterMember *member)
{
    const struct controller_state *c = state_of(q, member);
    struct engine_peer peer;
    if (c == NULL || !engine_peer(q->engine, member->id, &peer))
        return false;
    int64_t since_ms = peer.answered_ms > q->base_mono_ms ? peer.answered_ms : q->base_mono_ms;
    return (c->presence == PRESENCE_THERE && c->is_stopping) ||
           (c->presence == PRESENCE_ABSENT && now_mono_ms() - since_ms >= AWAY_MS);
}

/* Controllers that stop together keep their votes, since it is not known which will return. Before
 * the first entry of this term, the state may describe an earlier run. */
static bool loses_vote(const struct quorum *q, const Ephor__ClusterMember *member)
{
    const Ephor__Membership *m = engine_members(q->engine);
    if (member->id == q->controller || member->kind != EPHOR__MEMBER_KIND__VOTER ||
        !is_leaving(q, member) || q->stop.has_begun || !q->is_storage_ok ||
        q->machine.term != q->term || !votes_may_shrink(q))
        return false;
    for (size_t i = 0; i < m->n_members; i++) {
        const Ephor__ClusterMember *other = m->members[i];
        if (other != member && other->id != q->controller && votes_is_entitled(other) &&
            (other->kind != EPHOR__MEMBER_KIND__VOTER || !can_vote(q, other)))
            return false;
    }
    return true;
}

/* The other one of a pair first has to store that it no longer blocks the quorum. This leader keeps
 * the mark meanwhile, because that machine may go off at any moment. */
static Ephor__Membership *withdraw_vote(const struct quorum *q, size_t i,
                                        char text[VOTES_TEXT_SIZE])
{
    const Ephor__Membership *now = engine_members(q->engine);
    if (roster_voters(now) == 2 && now->marked_only != q->controller) {
        text_format(text, VOTES_TEXT_SIZE, "controller %s is leaving the pair",
                    now->members[i]->name);
        return mark_pair(q, true, q->controller);
    }
    Ephor__Membership *m = message_copy(now);
    if (roster_voters(now) == 2) {
        roster_leave_alone(m, q->controller, now_wall_ms());
    } else {
        m->members[i]->kind = EPHOR__MEMBER_KIND__LEARNER;
        m->members[i]->is_set_aside = true;
    }
    text_format(text, VOTES_TEXT_SIZE, "controller %s has no vote until it is back",
                m->members[i]->name);
    return m;
}

/* ---------------------------------------------------------------- a gateway that fails */

/* While the two disagree about the tie-breaker, neither may keep addresses. */
static Ephor__Membership *exchange_gateway(const struct quorum *q, char text[VOTES_TEXT_SIZE])
{
    if (engine_members(q->engine)->is_pair)
        return votes_suspend_pair(q, text);
    Ephor__Membership *m = message_copy(engine_members(q->engine));
    char *before = m->gateway;
    m->gateway = m->failed_gateway;
    m->failed_gateway = before;
    m->uses_beacons = !m->uses_beacons;
    text_format(text, VOTES_TEXT_SIZE,
                m->uses_beacons ? "the gateway %s is the tie-breaker again"
                                : "the gateway %s does not answer, and is no tie-breaker meanwhile",
                roster_gateway(m));
    return m;
}

/* ---------------------------------------------------------------- the leader's duty */

Ephor__Membership *votes_next_change(const struct quorum *q, char text[VOTES_TEXT_SIZE])
{
    const Ephor__Membership *now = engine_members(q->engine);
    for (size_t i = 0; i < now->n_members; i++)
        if (gets_vote(q, now->members[i]))
            return give_vote(q, i, text);
    for (size_t i = 0; i < now->n_members; i++)
        if (loses_vote(q, now->members[i]))
            return withdraw_vote(q, i, text);
    if (now->may_be_kept && q->resignation.obeyed_term == q->term) {
        Ephor__Membership *m = message_copy(now);
        m->may_be_kept = false;
        text_copy(text, VOTES_TEXT_SIZE, "all holders of addresses know of the takeover");
        return m;
    }
    if (gateway_test_wants_change(q))
        return exchange_gateway(q, text);
    if ((now->is_pair && now->marked_only == 0) || !is_fit_for_pair(q, now))
        return NULL;
    text_copy(text, VOTES_TEXT_SIZE,
              "the two controllers are a pair: each keeps the addresses without the other");
    return mark_pair(q, true, 0);
}

uint32_t votes_find_awaited(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__ClusterMember *partner = roster_partner(m, q->controller);
    return q->is_leading && m->alone_wall_ms != 0 && partner != NULL ? partner->id : 0;
}

/* The third of three gets the log only from the leader of a whole pair. It would otherwise store a
 * history that may be abandoned, and its campaigns would pass for signs of life of the partner. A
 * log that is being repaired has outdated members. */
bool votes_may_exchange(const struct quorum *q, uint32_t id)
{
    struct engine_status status;
    if (q->resignation.has_given_up)
        return false;
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__ClusterMember *other = roster_find(m, id), *self = roster_find(m, q->controller);
    if (other == NULL || !other->is_set_aside || self == NULL || !votes_is_entitled(self))
        return true;
    engine_status(q->engine, &status);
    return status.lost_index != 0 || (m->alone_wall_ms == 0 && (!m->is_pair || q->is_leading));
}

void votes_tell_left_out(struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    uint32_t partner = votes_find_awaited(q);
    if (partner == 0 || !q->is_storage_ok)
        return;
    for (size_t i = 0; i < m->n_members; i++)
        if (m->members[i]->is_set_aside)
            cluster_talk(q, m->members[i]->id, TALK_OF(AWAITS_PARTNER, awaits_partner, partner));
}
