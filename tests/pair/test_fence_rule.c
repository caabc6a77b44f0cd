/* Fence devices as a tie-breaker: whether and when a controller switches the other machine off, and
 * what it accepts as the proof. */
#include "orchestrator/base/text.h"
#include "orchestrator/machine/fact_message.h"
#include "tests/harness/harness.h"
#include "tests/pair/pair_fixture.h"

#include <string.h>

enum { FIRST_MS = 2000, SECOND_MS = 7000, BEAT_MS = 100 };

static struct core *core;
static struct pair_fence *const fence = &quorum.pair.fence;

/* The service and its address are on the other node, which is unreachable. */
static void setup(void)
{
    pair_setup();
    core = quorum.machine.core;
    world.members.fences = fence->has_met = true;
    core->fences_max = 1;
    core->fence_after_ms = FIRST_MS;
    core_node(core, OWN)->fence_timeout_ms = core_node(core, OTHER)->fence_timeout_ms = 1000;
    core_node(core, OWN)->checks = core_node(core, OTHER)->checks = NONE;
    core_node(core, OTHER)->reach_by[OWN] = REACH_DOWN;
    core_service(core, 0)->active = core_vip(core, 0)->holder = OTHER;
}

SUITE(.setup = setup, .teardown = pair_teardown);

/* Returns how long it took, or NEVER_MS. */
static int64_t run_until_power_off(void)
{
    for (int64_t ms = 0; ms < 60000; ms += BEAT_MS, world.now_ms += BEAT_MS) {
        pair_fence_work(&quorum);
        if (fence->order != 0)
            return ms;
    }
    return NEVER_MS;
}

static const struct restraint {
    const char *problem; /* With NULL, the machine is switched off. */
    struct {
        bool is_frozen, is_node_frozen, is_stopping, in_maintenance, has_no_device;
    } of[2];
    bool has_not_met, is_paused, has_new_freeze, has_begun_stop, has_lagged, has_no_budget;
    bool has_leader, is_node_reachable, is_unused, is_no_pair;
    uint32_t canaries, canaries_up;
} restraints[] = {
    {.problem = NULL},
    {"", .has_leader = true},
    {"", .is_node_reachable = true},
    {"", .is_unused = true},
    {"", .is_no_pair = true},
    {"n1 has no fence devices", .of[OWN].has_no_device = true},
    {"n2 has no fence devices", .of[OTHER].has_no_device = true},
    {"fences_max is 0", .has_no_budget = true},
    {"has not met", .has_not_met = true},
    {"paused or frozen", .is_paused = true},
    {"paused or frozen", .has_new_freeze = true},
    {"paused or frozen", .of[OWN].is_frozen = true},
    {"paused or frozen", .of[OTHER].is_frozen = true},
    {"paused or frozen", .of[OWN].is_node_frozen = true},
    {"paused or frozen", .of[OTHER].is_node_frozen = true},
    {"stopping or in maintenance", .has_begun_stop = true},
    {"stopping or in maintenance", .of[OWN].is_stopping = true},
    {"stopping or in maintenance", .of[OWN].in_maintenance = true},
    {NULL, .of[OTHER].in_maintenance = true},
    {"no canary answers", .canaries = 2},
    {NULL, .canaries = 2, .canaries_up = 1},
    {"has lagged", .has_lagged = true},
};

TEST(each_restraint_prevents_the_power_off, .rows = COUNT_OF(restraints))
{
    const struct restraint *row = &restraints[_i];
    for (int32_t i = OWN; i <= OTHER; i++) {
        text_copy(core->controllers[i].frozen, TEXT_SIZE, row->of[i].is_frozen ? "work" : "");
        text_copy(core_node(core, i)->frozen, TEXT_SIZE, row->of[i].is_node_frozen ? "work" : "");
        core->controllers[i].is_stopping = row->of[i].is_stopping;
        core_node(core, i)->in_maintenance = row->of[i].in_maintenance;
        core_node(core, i)->fence_timeout_ms = row->of[i].has_no_device ? 0 : 1000;
    }
    core_node(core, OTHER)->reach_by[OWN] = row->is_node_reachable ? REACH_UP : REACH_DOWN;
    core->is_paused = row->is_paused;
    core->fences_max = row->has_no_budget ? 0 : 1;
    fence->has_met = !row->has_not_met;
    text_copy(quorum.freeze.text, sizeof(quorum.freeze.text), row->has_new_freeze ? "work" : "");
    quorum.stop.has_begun = row->has_begun_stop;
    quorum.clock_health.is_responsive = !row->has_lagged;
    quorum.connectivity.canaries = row->canaries;
    quorum.connectivity.canaries_up = row->canaries_up;
    quorum.pair.is_leaderless = !row->has_leader;
    world.members.fences = !row->is_unused;
    world.members.is_pair = !row->is_no_pair;
    ck_assert_int_eq(run_until_power_off() != NEVER_MS, row->problem == NULL);
    if (row->problem == NULL || row->problem[0] == '\0')
        ck_assert_str_eq(quorum.pair.problem, "");
    else
        ck_assert_msg(strstr(quorum.pair.problem, row->problem), "%s", quorum.pair.problem);
}

static const struct comeback {
    bool switches_off;
    bool has_booted, has_crashed, has_data, in_maintenance;
} comebacks[] = {
    {.switches_off = true},    {false, .has_booted = true},     {false, .has_crashed = true},
    {false, .has_data = true}, {false, .in_maintenance = true},
};

TEST(without_its_vote_it_acts_only_after_a_mere_restart, .rows = COUNT_OF(comebacks))
{
    const struct comeback *row = &comebacks[_i];
    roster_leave_alone(&world.members, world.controllers[OTHER].id, START_MS);
    text_copy(quorum.roll.boot, sizeof(quorum.roll.boot), row->has_booted ? "new" : "old");
    core_node(core, OWN)->boot = fact_digest("old");
    core_node(core, OWN)->in_maintenance = row->in_maintenance;
    core->controllers[OWN].is_stopping = !row->has_crashed;
    core_service(core, 0)->active = core_vip(core, 0)->holder = OWN;
    core_service(core, 0)->fencing = row->has_data ? FENCING_REQUIRED : FENCING_NONE;
    ck_assert_int_eq(run_until_power_off(), row->switches_off ? SECOND_MS : NEVER_MS);
}

static struct {
    char name[NAME_SIZE], address[NAME_SIZE];
    bool can_work;
} hosts[] = {
    {"n2", "192.0.2.1:7000", true},
    {"c2", "10.9.0.2:7000", true},
    {"c2", "192.0.2.1:7000", false},
    {"c2", "10.9.0.1:7000", false},
};

TEST(the_other_controller_needs_a_node_of_its_own, .rows = COUNT_OF(hosts))
{
    world.controllers[OTHER].name = hosts[_i].name;
    world.controllers[OTHER].address = hosts[_i].address;
    ck_assert_int_eq(pair_fence_can_work(&quorum), hosts[_i].can_work);
}

static const struct turn {
    int64_t after_ms;
    int32_t active, holder;
    bool has_higher_id, is_other_stopping, is_observed;
} turns[] = {
    {FIRST_MS, .active = OWN, .holder = OWN},
    {FIRST_MS, .active = OWN, .holder = OWN, .has_higher_id = true},
    {SECOND_MS, .active = OTHER, .holder = OTHER},
    {FIRST_MS, .active = OWN, .holder = OTHER},
    {SECOND_MS, .active = OWN, .holder = OTHER, .has_higher_id = true},
    {SECOND_MS, .active = OWN, .holder = OTHER, .is_observed = true},
    {FIRST_MS, .active = OTHER, .holder = OTHER, .is_other_stopping = true},
    {NEVER_MS, .active = OWN, .holder = OWN, .is_other_stopping = true},
    {NEVER_MS, .active = NONE, .holder = NONE},
};

TEST(the_machine_with_more_to_lose_goes_first, .rows = COUNT_OF(turns))
{
    const struct turn *row = &turns[_i];
    core_service(core, 0)->active = row->active;
    core_service(core, 0)->is_observed = row->is_observed;
    core_vip(core, 0)->holder = row->holder;
    core->controllers[OTHER].is_stopping = row->is_other_stopping;
    quorum.controller = world.controllers[OWN].id = row->has_higher_id ? 3 : 1;
    ck_assert_int_eq(run_until_power_off(), row->after_ms);
}

static const struct {
    uint64_t applied_term, logged_run;
    uint32_t leader;
    bool has_met;
} meetings[] = {
    {TERM, 5, 2, true},
    {TERM - 1, 5, 2, false},
    {TERM, 4, 2, false},
    {TERM, 5, 0, false},
};

TEST(a_meeting_needs_an_entry_of_this_run_and_term, .rows = COUNT_OF(meetings))
{
    fence->has_met = false;
    quorum.proposals.run = 5;
    quorum.machine.term = meetings[_i].applied_term;
    core->controllers[OWN].run = meetings[_i].logged_run;
    world.status.leader = meetings[_i].leader;
    pair_fence_work(&quorum);
    ck_assert_int_eq(fence->has_met, meetings[_i].has_met);
}

static const struct proof {
    bool takes_over;
    bool has_failed, is_of_earlier_order, was_heard, has_leader, is_no_pair;
} proofs[] = {
    {.takes_over = true},       {false, .has_failed = true}, {false, .is_of_earlier_order = true},
    {false, .was_heard = true}, {false, .has_leader = true}, {false, .is_no_pair = true},
};

TEST(only_a_confirmed_power_off_allows_the_takeover, .rows = COUNT_OF(proofs))
{
    const struct proof *row = &proofs[_i];
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    ck_assert(!pair_fence_on_outcome(&quorum, &outcome)); /* Low numbers belong to the core. */
    ck_assert_int_eq(run_until_power_off(), SECOND_MS);
    outcome.order = fence->order - row->is_of_earlier_order;
    outcome.result = row->has_failed ? EPHOR__RESULT__RESULT_FAILED : EPHOR__RESULT__RESULT_DONE;
    world.status.heard_ms = row->was_heard ? world.now_ms : 0;
    pair_fence_work(&quorum);
    quorum.pair.is_leaderless = !row->has_leader;
    world.members.is_pair = !row->is_no_pair;
    ck_assert(pair_fence_on_outcome(&quorum, &outcome));
    ck_assert_int_eq(world.has_gone_alone, row->takes_over);
}

TEST(the_proof_ends_when_that_node_is_back, .rows = 2)
{
    Ephor__Reach reach = EPHOR__REACH__INIT;
    pair_fence_work(&quorum);
    text_copy(fence->proof, sizeof(fence->proof), "off");
    reach.node = core_node(core, _i)->name;
    reach.reachable = true;
    pair_fence_on_reach(&quorum, &reach);
    takeover_work(&quorum);
    ck_assert_int_eq(world.has_gone_alone, _i != OTHER);
}
