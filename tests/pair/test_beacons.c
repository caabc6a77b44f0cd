/* What a controller may do without contact, by the beacons that it sends and receives. */
#include "orchestrator/quorum/peers/peers.h"
#include "tests/harness/harness.h"
#include "tests/pair/pair_fixture.h"

#include <string.h>

static void set_up(void)
{
    pair_setup();
    pair_use_gateway();
    world.members.uses_beacons = true;
    world.controllers[OWN].wanted = world.controllers[OTHER].wanted = EPHOR__MEMBER_KIND__VOTER;
    quorum.is_storage_ok = true;
    quorum.heartbeat_ms = X_MS / 6;
    core_vip(quorum.machine.core, 0)->holder = OWN;
    core_vip(quorum.machine.core, 0)->next = NONE;
}

SUITE(.setup = set_up, .teardown = pair_teardown);

static void receive(const struct beacon *beacon)
{
    Ephor__LinkProbed received = EPHOR__LINK_PROBED__INIT;
    uint8_t bytes[BEACON_SIZE];
    beacon_write(beacon, bytes);
    received.beacon = (ProtobufCBinaryData){.data = bytes, .len = sizeof(bytes)};
    pair_gateway_on_probed(&quorum, &received);
}

/* Each letter is a beat. The [g]ateway answers or does [n]ot, or the controller hangs (-). With the
 * other letters the gateway answers, and so does the address on this machine ([h]ere) or
 * [e]lsewhere, or a beacon of that rank arrives ([L] clings). 'F' is from the owner of a foreign
 * cluster. */
static void run_beats(const char *letters)
{
    static const char ranks[] = "UWCOQL";
    for (; *letters != '\0'; letters++) {
        Ephor__LinkProbed probed = EPHOR__LINK_PROBED__INIT;
        Ephor__VipAnswer answer =
            *letters == 'e' ? EPHOR__VIP_ANSWER__VIP_ELSEWHERE : EPHOR__VIP_ANSWER__VIP_SILENT;
        const char *rank = strchr(ranks, *letters == 'F' ? 'O' : *letters);
        probed.asked_ms = probed.ended_ms = world.now_ms += 100;
        if (*letters == '-')
            continue;
        pair_gateway_work(&quorum);
        if (rank != NULL)
            receive(
                &(struct beacon){*letters == 'F', 2, UINT32_MAX, (enum beacon_rank)(rank - ranks)});
        answer = *letters == 'h' ? EPHOR__VIP_ANSWER__VIP_HERE : answer;
        probed.gateway_answers = *letters != 'n';
        probed.beacon = (ProtobufCBinaryData){.data = world.beacon, .len = BEACON_SIZE};
        probed.vips = &answer;
        probed.n_vips = world.probed_vips;
        pair_gateway_on_probed(&quorum, &probed);
    }
}

static void make_sole_voter(int voter)
{
    world.members.is_pair = quorum.pair.is_leaderless = false;
    world.members.alone_wall_ms = START_MS;
    world.controllers[1 - voter].kind = EPHOR__MEMBER_KIND__LEARNER;
    quorum.is_leading = voter == OWN;
}

static const struct absence {
    const char *beats;
    enum beacon_takeover result;
    bool has_booted, has_no_vote, has_data, has_bad_disk, is_stopping;
} absences[] = {
    {"gggggg", .result = BEACON_TAKE_OVER},
    {"ggggg", .result = BEACON_WAIT},
    {"gggWggggg", .result = BEACON_WAIT},
    {"gggWgggggg", .result = BEACON_TAKE_OVER},
    {"gggUgg", .result = BEACON_TAKE_OVER},
    {"gggLgg", .result = BEACON_TAKE_OVER},
    {"gggFgg", .result = BEACON_TAKE_OVER},
    {"Qgggggg", .result = BEACON_TAKE_OVER},
    {"WWWWQgggggg", .result = BEACON_STAND_IN},
    {"Cgggggg", .result = BEACON_STAND_IN},
    {"gnnngggggg", .result = BEACON_TAKE_OVER},
    {"gnnnngggggg", .result = BEACON_WAIT},
    {"gnnnnggggggg", .result = BEACON_STAND_IN},
    {"g----ggggg", .result = BEACON_WAIT},
    {"g----gggggg", .result = BEACON_STAND_IN},
    {"gggggg", BEACON_STAND_IN, .has_booted = true},
    {"nnnnnnnn", BEACON_WAIT, .has_booted = true},
    {"gggggg", BEACON_STAND_IN, .has_no_vote = true},
    {"eeeeee", BEACON_STAND_IN, .has_booted = true},
    {"eeeeee", BEACON_WAIT, .has_booted = true, .has_data = true},
    {"hhhhhh", BEACON_STAND_IN, .has_booted = true, .has_data = true},
    {"gggggg", BEACON_WAIT, .has_bad_disk = true},
    {"gggggg", BEACON_WAIT, .is_stopping = true},
};

TEST(only_a_controller_without_a_gap_is_up_to_date, .rows = COUNT_OF(absences))
{
    const struct absence *row = &absences[_i];
    world.status.proven_ms = row->has_booted ? 0 : START_MS;
    pair_gateway_work(&quorum);
    if (row->has_no_vote)
        make_sole_voter(OTHER);
    core_service(quorum.machine.core, 0)->fencing = row->has_data ? FENCING_REQUIRED : FENCING_NONE;
    quorum.is_storage_ok = !row->has_bad_disk;
    quorum.stop.has_begun = row->is_stopping;
    run_beats(row->beats);
    pair_gateway_take_over(&quorum);
    ck_assert_int_eq(world.has_gone_alone, row->result != BEACON_WAIT);
    ck_assert_int_eq(quorum.pair.unrivalled_term != 0, row->result == BEACON_TAKE_OVER);
}

TEST(a_gap_that_is_shorter_than_the_proof_leaves_the_log_usable, .rows = 3)
{
    static const int64_t proofs_ms[] = {0, 400, 1000};
    world.status.proven_ms = START_MS;
    pair_gateway_work(&quorum);
    run_beats("gnnnnnggggggg");
    struct beacon_view *view = &quorum.pair.beacons.view;
    view->proof_ms = proofs_ms[_i];
    ck_assert_int_eq(beacon_judge_takeover(view, world.now_ms, X_MS),
                     _i == 2 ? BEACON_TAKE_OVER_LATE : BEACON_STAND_IN);
}

TEST(a_controller_that_receives_nothing_does_not_hold_the_other_one_back)
{
    run_beats("gnnnn");
    ck_assert_int_eq(world.beacon[BEACON_SIZE - 1], BEACON_WAITING);
    run_beats("n");
    ck_assert_int_eq(world.beacon[BEACON_SIZE - 1], BEACON_UNABLE);
    run_beats("gg");
    ck_assert_int_eq(world.beacon[BEACON_SIZE - 1], BEACON_WAITING);
}

static const struct claim {
    const char *beats;
    bool extends, acts, is_vacant, withdraws;
} claims[] = {
    {"g", .extends = false},
    {"gg", .extends = true},
    {"ggggg", .extends = true},
    {"gggggg", true, .acts = true, .is_vacant = true},
    {"WWWWWW", true, .acts = true, .is_vacant = true},
    {"hhhhhh", true, .acts = true, .is_vacant = true},
    {"eeeeeegg", true, .acts = true},
    {"eeeeeeggg", true, .acts = true, .is_vacant = true},
    {"nnnnnn", true, .acts = true},
    {"ggggggnnnnn", true, .acts = true},
    {"gggggg----g", .extends = true},
    {"ggggggC", true, .acts = true, .is_vacant = true},
    {"ggggLL", true, .acts = true, .is_vacant = true},
    {"ggggC", .withdraws = true},
    {"ggggggO", .withdraws = true},
    {"ggggggQ", .withdraws = true},
    {"Oggggg", .withdraws = true},
    {"Ogggggg", true, .acts = true, .is_vacant = true},
};

TEST(a_sole_voter_acts_only_as_the_owner_of_the_link, .rows = COUNT_OF(claims))
{
    const struct claim *row = &claims[_i];
    make_sole_voter(OWN);
    run_beats(row->beats);
    world.fresh_since_ms = world.now_ms;
    peers_send_lead(&quorum);
    ck_assert_int_eq(world.lead.extend_until_ms > world.now_ms, row->extends);
    ck_assert_int_eq(world.lead.fresh_until_ms > world.now_ms, row->acts);
    ck_assert_int_ne(world.lead.acquire_until_ms, 0);
    ck_assert_int_eq(world.lead.acquire_until_ms > world.now_ms, row->acts);
    ck_assert_int_eq(world.lead.probes, !row->is_vacant);
    ck_assert_int_eq(world.lead.withdraws, row->withdraws);
}

TEST(a_sole_voter_without_a_disk_leaves_its_leases_to_a_rival_that_has_some, .rows = 4)
{
    static const char *const beats[] = {"ggUg", "ggWg", "ggLg", "ggCg"};
    make_sole_voter(OWN);
    run_beats("gggggg");
    quorum.is_storage_ok = false;
    run_beats(beats[_i]);
    ck_assert_int_eq(
        beacon_sole_voter_extends_until_ms(&quorum.pair.beacons.view, X_MS) > world.now_ms, _i < 2);
}

TEST(a_sole_voter_without_proof_or_gateway_does_not_hold_the_other_one_back, .rows = 2)
{
    struct beacon sent;
    make_sole_voter(OWN);
    quorum.machine.core->parting.proof_ms = _i == 0 ? START_MS : 0;
    run_beats("ggnnnnnnnn");
    ck_assert(beacon_read(world.beacon, BEACON_SIZE, &sent));
    ck_assert_int_eq(sent.rank == BEACON_UNABLE, _i == 0);
}

TEST(a_sole_voter_is_quiet_until_the_other_controller_is_heard, .rows = 2)
{
    make_sole_voter(OWN);
    quorum.checkers[0].link = (struct link *)&world; /* The mock does not use it. */
    run_beats(_i == 0 ? "gggggggggggg" : "WWWWWWWWWWWW");
    ck_assert_uint_eq(world.beacon_count, _i == 0 ? 4 : 8);
}

TEST(a_network_that_drops_beacons_is_reported, .rows = 2)
{
    for (int test = 0; test < 6; test++) {
        world.now_ms += PROBE_TEST_MS;
        world.status.proven_ms = world.now_ms + 100;
        run_beats(_i == 0 ? "g" : "W");
    }
    ck_assert_int_eq(strstr(quorum.pair.warning, "--strict") != NULL, _i == 0);
}
