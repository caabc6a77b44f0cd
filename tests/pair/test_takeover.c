/* How long a controller lets its actor extend leases, with and without a leader, and when it goes
 * on alone. */
#include "orchestrator/quorum/peers/peers.h"
#include "tests/harness/harness.h"
#include "tests/pair/pair_fixture.h"

#include <string.h>

SUITE(.setup = pair_setup, .teardown = pair_teardown);

static const struct freshness {
    int64_t fresh_ms; /* after the confirmation by a quorum */
    uint32_t logged_ms;
    bool is_alone, has_old_rules;
} freshnesses[] = {
    {X_MS, .logged_ms = X_MS},
    {X_MS, .logged_ms = 1000},
    {100, .logged_ms = 100},
    {0, .logged_ms = 0},
    {X_MS, .logged_ms = 0, .is_alone = true},
    {X_MS, .logged_ms = 0, .has_old_rules = true},
};

TEST(a_leader_is_fresh_no_longer_than_the_log_knows, .rows = COUNT_OF(freshnesses))
{
    const struct freshness *row = &freshnesses[_i];
    world.members.is_pair = false;
    world.members.n_members = row->is_alone ? 1 : 2;
    quorum.machine.core->controllers[OWN].fresh_ms = row->logged_ms;
    quorum.machine.core->rules = row->has_old_rules ? RULES_SAFE - 1 : core_rules_max;
    peers_send_lead(&quorum);
    ck_assert(!world.lead.leading && world.lead.extend_until_ms == 0);
    world.fresh_since_ms = START_MS - 50;
    peers_send_lead(&quorum);
    ck_assert(world.lead.leading);
    ck_assert_int_eq(world.lead.fresh_until_ms, world.fresh_since_ms + row->fresh_ms);
    ck_assert_int_eq(world.lead.extend_until_ms, world.lead.fresh_until_ms);
}

static const struct extension {
    int64_t until_ms;
    int64_t leader_ms, connected_ms; /* the last contact with each */
    uint32_t marked_only;
    bool has_gateway, is_no_pair, lacks_own_vote, is_storage_broken, has_newer_rules;
} extensions[] = {
    {.until_ms = START_MS + X_MS},
    {0, .is_no_pair = true},
    {START_MS + X_MS, .marked_only = 1},
    {0, .marked_only = 2},
    {0, .lacks_own_vote = true},
    {0, .is_storage_broken = true},
    {0, .has_newer_rules = true},
    {START_MS + X_MS, .leader_ms = START_MS - X_MS},
    {0, .leader_ms = START_MS - X_MS + 1},
    {0, .has_gateway = true},
    {START_MS + X_MS, .has_gateway = true, .connected_ms = START_MS},
    {START_MS + 50, .has_gateway = true, .connected_ms = START_MS - 400},
};

TEST(without_a_leader_it_only_extends_leases, .rows = COUNT_OF(extensions))
{
    const struct extension *row = &extensions[_i];
    if (row->has_gateway)
        pair_use_gateway();
    quorum.pair.gateway.connected_ms = row->connected_ms;
    quorum.machine.core->rules += row->has_newer_rules;
    world.members.is_pair = !row->is_no_pair;
    world.members.marked_only = row->marked_only;
    world.status.own_term = row->lacks_own_vote ? 0 : TERM;
    world.status.leader = row->leader_ms == 0 ? 0 : 2;
    world.status.contact_ms = row->leader_ms;
    world.is_storage_broken = row->is_storage_broken;
    pair_work(&quorum);
    ck_assert_int_eq(world.lead.extend_until_ms, row->until_ms);
    ck_assert(world.lead.fresh_until_ms == 0 && world.lead.fence_until_ms == 0);
    world.status.own_term = 0; /* It has voted for the other controller. */
    peers_send_lead(&quorum);
    ck_assert(!world.lead.leading && world.lead.extend_until_ms == 0);
}

static const struct request {
    const char *refusal;
    uint32_t leader, marked_only;
    bool is_stale, is_no_pair, was_left_behind, is_joining, has_lost_entries, is_storage_broken;
    bool has_just_started, had_gateway_gap, owns_link, has_old_rules, lacks_carrier, lacks_login,
        forces;
} requests[] = {
    {.refusal = ""},
    {"has a leader", .leader = 2},
    {"have no carrier", .lacks_carrier = true},
    {"cannot log in", .lacks_carrier = true, .lacks_login = true},
    {"", .lacks_carrier = true, .forces = true},
    {"", .marked_only = 1},
    {"", .is_stale = true, .has_just_started = true},
    {"", .is_stale = true, .had_gateway_gap = true},
    {"", .is_stale = true, .had_gateway_gap = true, .owns_link = true},
    {"", .is_stale = true, .marked_only = 2},
    {"", .is_stale = true, .is_no_pair = true},
    {"", .is_stale = true, .was_left_behind = true, .is_no_pair = true, .leader = 2},
    {"", .has_old_rules = true, .has_just_started = true},
    {"not caught up", .has_old_rules = true, .marked_only = 2},
    {"not caught up", .has_old_rules = true, .was_left_behind = true, .is_no_pair = true},
    {"not caught up", .has_lost_entries = true},
    {"only a controller of a pair", .is_no_pair = true, .is_joining = true},
    {"cannot be written", .is_storage_broken = true},
};

TEST(a_takeover_by_hand_needs_the_whole_log_and_no_leader, .rows = COUNT_OF(requests))
{
    const struct request *row = &requests[_i];
    Ephor__ClusterRequest request = EPHOR__CLUSTER_REQUEST__INIT;
    world.status.leader = row->leader;
    world.status.lost_index = row->has_lost_entries ? 9 : 0;
    world.members.is_pair = !row->is_no_pair;
    world.members.marked_only = row->marked_only;
    world.members.alone_wall_ms = row->was_left_behind ? START_MS : 0;
    world.is_storage_broken = row->is_storage_broken;
    if (row->was_left_behind || row->is_joining)
        world.controllers[OWN].kind = EPHOR__MEMBER_KIND__LEARNER;
    if (row->had_gateway_gap)
        pair_use_gateway();
    world.members.uses_beacons = row->owns_link;
    quorum.pair.beacons.view = (struct beacon_view){.since_ms = 1, .until_ms = START_MS};
    quorum.pair.fence.has_met = !row->has_just_started;
    quorum.machine.core->rules = row->has_old_rules ? RULES_ALONE - 1 : RULES_ALONE;
    Ephor__Reach reach = {.node = core_node(quorum.machine.core, OWN)->name,
                          .reachable = !row->lacks_login,
                          .n_unlinked = row->lacks_carrier};
    request.force = row->forces;
    quorum.pair.beacons.own_reach = &reach;
    takeover_on_request(&quorum, &request);
    quorum.pair.beacons.own_reach = NULL;
    ck_assert_int_eq(world.has_gone_alone && world.is_stale, row->is_stale);
    ck_assert_int_eq(world.has_gone_alone, row->refusal[0] == '\0');
    ck_assert_msg(strstr(world.refusal, row->refusal), "%s", world.refusal);
}

/* Each letter is a probe, 100 ms after the previous one. The answer comes from the [g]ateway, the
 * [p]eer, [b]oth or [n]either. With 'e' the gateway answers, but the probe reports an error. */
static void run_probes(const char *letters)
{
    static char error[] = "the peer is not on this link";
    for (; *letters != '\0'; letters++) {
        Ephor__LinkProbed probed = EPHOR__LINK_PROBED__INIT;
        probed.asked_ms = world.now_ms + 50;
        probed.ended_ms = world.now_ms += 100;
        probed.gateway_answers = strchr("gbe", *letters) != NULL;
        probed.peer_answers = strchr("pb", *letters) != NULL;
        if (*letters == 'e')
            probed.problem = error;
        pair_gateway_on_probed(&quorum, &probed);
    }
}

static const struct probing {
    const char *probes;
    bool takes_over;
    bool has_leader, is_behind, is_no_pair, is_storage_broken;
    uint32_t other_x_ms;
    int64_t heard_ms, pause_ms;
} probings[] = {
    {"gggggg", .takes_over = true},
    {"ggggg", .takes_over = false},
    {"gggbggggg", .takes_over = false},
    {"gggnggggg", .takes_over = false},
    {"gggeggggg", .takes_over = false},
    {"gnnngggggg", .takes_over = true},
    {"gnnnngggggg", .takes_over = false},
    {"gppppgggggg", .takes_over = false},
    {"gggggg", true, .heard_ms = START_MS + 49},
    {"gggggg", false, .heard_ms = START_MS + 50},
    {"gggggg", true, .pause_ms = 399},
    {"gggggg", false, .pause_ms = 400},
    {"ggggggg", false, .other_x_ms = 400},
    {"gggggggg", true, .other_x_ms = 400},
    {"gggggg", false, .has_leader = true},
    {"gggggg", false, .is_behind = true},
    {"gggggg", false, .is_no_pair = true},
    {"gggggg", false, .is_storage_broken = true},
};

TEST(a_takeover_by_the_gateway_needs_an_unbroken_silence, .rows = COUNT_OF(probings))
{
    const struct probing *row = &probings[_i];
    pair_use_gateway();
    quorum.machine.term -= row->is_behind;
    quorum.machine.core->controllers[OTHER].fresh_ms = row->other_x_ms;
    quorum.pair.is_leaderless = !row->has_leader;
    world.status.proven_ms = START_MS;
    pair_gateway_work(&quorum);
    run_probes(row->probes);
    world.now_ms += row->pause_ms;
    world.status.heard_ms = row->heard_ms;
    world.members.is_pair = !row->is_no_pair;
    world.is_storage_broken = row->is_storage_broken;
    pair_gateway_take_over(&quorum);
    ck_assert_int_eq(world.has_gone_alone, row->takes_over);
    ck_assert_uint_eq(quorum.pair.unrivalled_term, row->takes_over ? TERM : 0);
}
