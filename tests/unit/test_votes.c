/* Who gets a vote: a member whose log has caught up, and which can follow the rules. The log, the
 * clock and what the others answered are played. */
#include "orchestrator/consensus/roster.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/engine_request.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>

enum { OTHER = 2, THIRD = 3, NOW_MS = 100000, RULES = 12 };

static struct quorum q;
static struct core core;
static Ephor__ClusterMember self = EPHOR__CLUSTER_MEMBER__INIT, other = EPHOR__CLUSTER_MEMBER__INIT,
                            third = EPHOR__CLUSTER_MEMBER__INIT, *list[] = {&self, &other, &third};
static Ephor__Membership members = EPHOR__MEMBERSHIP__INIT;
static bool has_vote, is_pair; /* in the change that was proposed last */
static uint32_t marked_only;
static size_t member_count;
static uint64_t members_index;
static int64_t third_away_ms;
static bool uses_beacons;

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
    ck_assert_uint_ge(id, OTHER);
    *peer = (struct engine_peer){.match_index = 1,
                                 .answered_ms = NOW_MS - (id == THIRD ? third_away_ms : 0)};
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
    uses_beacons = m->uses_beacons;
    free(data);
}

void takeover_on_request(struct quorum *quorum, const Ephor__ClusterRequest *request)
{
    (void)quorum, (void)request;
    ck_abort_msg("nobody asks for a takeover");
}

bool gateway_test_wants_change(const struct quorum *quorum)
{
    (void)quorum;
    return false;
}

void takeover_stamp(const struct quorum *quorum, Ephor__Membership *m, Ephor__Origin origin)
{
    (void)quorum, (void)m, (void)origin;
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

int64_t presence_silence_ms(const struct quorum *quorum, const Ephor__ClusterMember *member)
{
    (void)quorum;
    return member->id == THIRD ? third_away_ms : 0;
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
    q.fresh_ms = 300;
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

/* A letter for each member: Voter, Learner, set Aside, Witness. Then the mark: + for a pair, 1 or 2
 * for a pair only for that controller, ! for a sole voter, and - for none. */
static void arrange(const char *board)
{
    static char address[] = "192.0.2.7:7473";
    members.n_members = strlen(board) - 1;
    for (uint32_t i = 0; i < members.n_members; i++) {
        list[i]->incarnation = list[i]->id = list[i]->seat = i + 1;
        list[i]->address = address;
        list[i]->wanted = board[i] == 'W' ? EPHOR__MEMBER_KIND__WITNESS : EPHOR__MEMBER_KIND__VOTER;
        list[i]->kind =
            strchr("LA", board[i]) != NULL ? EPHOR__MEMBER_KIND__LEARNER : list[i]->wanted;
        list[i]->is_set_aside = board[i] == 'A';
        core.controllers[i].presence = PRESENCE_THERE;
        core.controllers[i].rules = core.rules = RULES_ALONE;
    }
    char mark = board[members.n_members];
    members.is_pair = strchr("+12", mark) != NULL;
    members.marked_only = strchr("12", mark) != NULL ? (uint32_t)(mark - '0') : 0;
    members.alone_wall_ms = mark == '!';
    q.is_storage_ok = true;
}

static void expect_next(const char *expected)
{
    char text[VOTES_TEXT_SIZE], board[8] = "";
    Ephor__Membership *m = votes_next_change(&q, text);
    for (size_t i = 0; m != NULL && i < m->n_members; i++)
        board[i] = "AVLW"[m->members[i]->is_set_aside ? 0 : m->members[i]->kind];
    if (m != NULL)
        board[m->n_members] = "-!+12"[m->is_pair ? 2 + m->marked_only : m->alone_wall_ms != 0];
    ck_assert_str_eq(board, expected);
    ephor__membership__free_unpacked(m, NULL);
}

static const struct change_row {
    const char *now, *next;
    int64_t away_ms; /* of the third */
    bool stops[3], has_no_tie_breaker, has_old_rules, has_bad_disk, is_new_leader;
} changes[] = {
    {"VV+", .next = ""},
    {"VV+", "VV1", .stops[1] = true, .has_no_tie_breaker = true},
    {"VV2", "VV1", .stops[1] = true},
    {"VV1", "VL!", .stops[1] = true},
    {"VL!", "", .stops[1] = true},
    {"VL!", .next = "VV1"},
    {"VV+", "", .stops = {true, true}},
    {"VV1", "VV+", .stops = {true, true}},
    {"VV+", "", .stops[1] = true, .has_old_rules = true},
    {"VV+", "", .stops[1] = true, .has_bad_disk = true},
    {"VV+", "", .stops[1] = true, .is_new_leader = true},
    {"VVV-", "VVA-", .stops[2] = true},
    {"VVV-", "VVA-", .away_ms = 5000},
    {"VVV-", "", .away_ms = 4999},
    {"VVV-", "", .away_ms = 5000, .has_no_tie_breaker = true},
    {"VVV-", "", .away_ms = 5000, .stops[1] = true},
    {"VWV-", "", .away_ms = 5000},
    {"VVA-", "VVA+", .away_ms = 5000},
    {"VVA1", "VLA!", .away_ms = 5000, .stops[1] = true},
    {"VLA!", "", .stops[1] = true},
    {"VAL!", .next = "VAV1"},
    {"VVA+", .next = "VVA-"},
    {"VVA-", .next = "VVV-"},
};

TEST(votes_change_one_step_at_a_time, .rows = COUNT_OF(changes))
{
    const struct change_row *row = &changes[_i];
    arrange(row->now);
    for (size_t i = 0; i < members.n_members; i++)
        core.controllers[i].is_stopping = row->stops[i];
    q.stop.has_begun = row->stops[0];
    third_away_ms = row->away_ms;
    core.controllers[THIRD - 1].presence = row->away_ms > 0 ? PRESENCE_ABSENT : PRESENCE_THERE;
    members.fences = !row->has_no_tie_breaker;
    core.rules -= row->has_old_rules;
    q.is_storage_ok = !row->has_bad_disk;
    q.term = row->is_new_leader;
    expect_next(row->next);
}

TEST(leases_are_waited_out_again_when_all_holders_know_the_term, .rows = 2)
{
    arrange("VL!");
    core.controllers[OTHER - 1].presence = PRESENCE_ABSENT;
    members.may_be_kept = true;
    q.term = 8;
    q.resignation.obeyed_term = _i == 0 ? 8 : 7;
    expect_next(_i == 0 ? "VL!" : "");
}

static const struct {
    const char *board;
    bool leads, exchanges, has_partner;
} thirds[] = {
    {"VVV-", false, true, false}, {"VVA-", false, true, false}, {"VVA+", true, true, true},
    {"VVA+", false, false, true}, {"VLA!", true, false, true},  {"LVA!", false, false, true},
    {"AVV+", false, true, false},
};

TEST(the_third_takes_no_part_in_a_takeover, .rows = COUNT_OF(thirds))
{
    arrange(thirds[_i].board);
    q.is_leading = thirds[_i].leads;
    ck_assert(votes_may_exchange(&q, OTHER));
    ck_assert_int_eq(votes_may_exchange(&q, THIRD), thirds[_i].exchanges);
    ck_assert_ptr_eq(roster_partner(&members, 1), thirds[_i].has_partner ? &other : NULL);
}

static const struct gateway_row {
    const char *board;
    enum { REFUSED, STRICT, BEACONS } result;
    bool is_strict, has_old_rules, is_new, had_beacons;
} gateways[] = {
    {"VV-", .result = BEACONS},
    {"VVV-", .result = BEACONS},
    {"VVW-", .result = REFUSED},
    {"VV-", STRICT, .is_strict = true, .had_beacons = true},
    {"VV-", STRICT, .has_old_rules = true},
    {"VL-", BEACONS, .has_old_rules = true, .is_new = true},
    {"VL!", REFUSED, .is_strict = true, .had_beacons = true},
};

TEST(a_gateway_uses_beacons_by_default, .rows = COUNT_OF(gateways))
{
    const struct gateway_row *row = &gateways[_i];
    static char gateway[] = "192.0.2.1";
    Ephor__ClusterRequest request = EPHOR__CLUSTER_REQUEST__INIT;
    arrange(row->board);
    core.rules -= row->has_old_rules;
    other.incarnation = !row->is_new;
    members.uses_beacons = row->had_beacons;
    request.verb = EPHOR__CLUSTER_VERB__CLUSTER_TIE_BREAKER;
    request.address = members.gateway = gateway;
    request.strict = row->is_strict;
    cluster_on_request(&q, 0, &request);
    ck_assert_int_eq(q.change_is_pending, row->result != REFUSED);
    ck_assert_int_eq(uses_beacons, row->result == BEACONS);
}

SUITE(.setup = setup);
