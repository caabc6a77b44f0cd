/* Who gets a vote: a member whose log has caught up, and which can follow the rules. The log, the
 * clock and what the others answered are played. */
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/engine_request.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"

#include <stdlib.h>

enum { OTHER = 2, NOW_MS = 1000, RULES = 12 };

static struct quorum q;
static struct core core;
static Ephor__ClusterMember self = EPHOR__CLUSTER_MEMBER__INIT, other = EPHOR__CLUSTER_MEMBER__INIT,
                            *list[] = {&self, &other};
static Ephor__Membership members = EPHOR__MEMBERSHIP__INIT;
static bool has_vote, is_pair; /* in the change that was proposed last */
static uint32_t marked_only;
static size_t member_count;
static uint64_t members_index;

/* ---------------------------------------------------------------- what is played */

int64_t now_mono_ms(void)
{
    return NOW_MS;
}

int64_t now_wall_ms(void)
{
    return NOW_MS;
}

const Ephor__Membership *engine_members(const struct engine *engine)
{
    (void)engine;
    return &members;
}

uint64_t engine_incarnation(const struct engine *engine)
{
    (void)engine;
    return self.incarnation;
}

uint64_t engine_commit_index(const struct engine *engine)
{
    (void)engine;
    return 1;
}

void engine_status(const struct engine *engine, struct engine_status *status)
{
    (void)engine;
    *status = (struct engine_status){.members_index = members_index};
}

void engine_request_start(struct quorum *quorum, uint32_t from,
                          const Ephor__ClusterRequest *request, void (*done)(struct quorum *quorum))
{
    (void)quorum, (void)from, (void)request, (void)done;
    ck_abort_msg("nobody asks for another engine");
}

bool engine_peer(const struct engine *engine, uint32_t id, struct engine_peer *peer)
{
    (void)engine;
    ck_assert_uint_eq(id, OTHER);
    *peer = (struct engine_peer){.match_index = 1, .answered_ms = NOW_MS};
    return true;
}

/* That it is asked for is enough: it is never decided. */
void engine_change(struct engine *engine, const Ephor__Membership *m, engine_propose_cb *cb,
                   void *data)
{
    (void)engine, (void)cb;
    has_vote = m->n_members > 1 && m->members[1]->kind == m->members[1]->wanted;
    is_pair = m->is_pair && m->marked_only == 0;
    marked_only = m->marked_only;
    member_count = m->n_members;
    free(data);
}

void takeover_on_request(struct quorum *quorum, const Ephor__ClusterRequest *request)
{
    (void)quorum, (void)request;
    ck_abort_msg("nobody asks for a takeover");
}

int engine_transfer(struct engine *engine, uint32_t to)
{
    (void)engine, (void)to;
    return ERR_OK;
}

int leader_handover_to_any(struct quorum *quorum)
{
    (void)quorum;
    return ERR_OK;
}

int cluster_talk(struct quorum *quorum, uint32_t to, const Ephor__Talk *talk)
{
    (void)quorum, (void)to, (void)talk;
    return ERR_OK;
}

void cluster_reply(struct quorum *quorum, uint32_t to, const Ephor__ClusterReply *reply)
{
    (void)quorum, (void)to, (void)reply;
}

const uint8_t *tls_identity_fingerprint(const struct tls_identity *identity)
{
    (void)identity;
    return NULL;
}

bool registry_work_is_for(const struct quorum *quorum, const Ephor__ClusterRequest *r)
{
    (void)quorum, (void)r;
    return false;
}

const char *registry_work_clash(const struct quorum *quorum, const Ephor__ClusterRequest *r)
{
    (void)quorum, (void)r;
    return NULL;
}

void registry_work_start(struct quorum *quorum, uint32_t from, const Ephor__ClusterRequest *r,
                         registry_then *then_)
{
    (void)quorum, (void)from, (void)r, (void)then_;
}

/* ---------------------------------------------------------------- the tests */

static void setup(void)
{
    self.id = self.seat = 1;
    other.id = other.seat = OTHER;
    self.incarnation = other.incarnation = 7;
    other.kind = EPHOR__MEMBER_KIND__LEARNER;
    other.wanted = EPHOR__MEMBER_KIND__VOTER;
    members.cluster = 1;
    members.members = list;
    members.n_members = 2;
    core.rules = RULES;
    q.machine.core = &core;
    q.controller = 1;
    q.fresh_ms = NOW_MS;
    q.is_leading = true;
}

static bool gets_vote(enum presence presence, uint32_t rules)
{
    core.controllers[OTHER - 1].presence = (uint8_t)presence;
    core.controllers[OTHER - 1].rules = rules;
    q.change_is_pending = has_vote = false;
    cluster_work(&q);
    return has_vote;
}

TEST(who_cannot_follow_the_rules_gets_no_vote)
{
    ck_assert(!gets_vote(PRESENCE_UNCONFIRMED, 0)); /* it has not said */
    ck_assert(!gets_vote(PRESENCE_THERE, RULES - 1));
    ck_assert(!gets_vote(PRESENCE_ABSENT, RULES));
    ck_assert(gets_vote(PRESENCE_THERE, RULES));
    ck_assert(gets_vote(PRESENCE_THERE, RULES + 1));
}

TEST(a_witness_follows_none)
{
    other.wanted = EPHOR__MEMBER_KIND__WITNESS;
    ck_assert(gets_vote(PRESENCE_UNCONFIRMED, 0));
}

TEST(without_a_policy_there_are_none)
{
    q.machine.core = NULL;
    ck_assert(gets_vote(PRESENCE_UNCONFIRMED, 0));
}

TEST(after_a_takeover_the_vote_needs_its_entry)
{
    members.alone_wall_ms = 1;
    members_index = 2;
    ck_assert(!gets_vote(PRESENCE_THERE, RULES));
    members_index = 1;
    ck_assert(gets_vote(PRESENCE_THERE, RULES));
}

TEST(the_mark_of_a_pair_has_changes_of_its_own)
{
    core.rules = RULES_PAIR;
    ck_assert(gets_vote(PRESENCE_THERE, RULES_PAIR) && !is_pair);
    ck_assert(marked_only != 0 && marked_only == q.controller);
    other.kind = EPHOR__MEMBER_KIND__VOTER;
    ck_assert(gets_vote(PRESENCE_THERE, RULES_PAIR) && is_pair);
    Ephor__ClusterRequest removal = EPHOR__CLUSTER_REQUEST__INIT;
    char name[] = "c2";
    removal.verb = EPHOR__CLUSTER_VERB__CLUSTER_REMOVE;
    removal.name = other.name = name;
    members.is_pair = true;
    q.change_is_pending = false;
    cluster_on_request(&q, 0, &removal);
    ck_assert(member_count == 2 && !is_pair);
    members.is_pair = q.change_is_pending = false;
    cluster_go_on(&q);
    ck_assert_uint_eq(member_count, 1);
}

TEST(older_rules_know_no_pair)
{
    other.kind = EPHOR__MEMBER_KIND__VOTER;
    ck_assert(!gets_vote(PRESENCE_THERE, RULES));
}

SUITE(.setup = setup);
