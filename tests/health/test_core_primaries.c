/* Rules 38, 43 and 45 give no address to a member that is not the primary. */
#include "tests/harness/harness.h"
#include "tests/unit/replication_fixture.h"

SUITE(.teardown = teardown);

enum layout { ALONE, IN_SITES, AS_FOLLOWER, LAYOUTS };
enum { LONG_MS = 60000 };

static enum layout layout;
static uint32_t first_check; /* of the database */

static void arrange(struct core *core)
{
    if (draft.is_replicated)
        replicate(core);
    if (layout == AS_FOLLOWER)
        core_change_service(core, core_service(core, 1))->ties[0] =
            (struct tie){DEPENDENCY_TOGETHER, 0};
    if (layout != IN_SITES)
        return;
    core->sites.count = 2;
    text_copy(core->sites.names[0], NAME_SIZE, "east");
    text_copy(core->sites.names[1], NAME_SIZE, "west");
    for (int32_t i = 0; i < 3; i++)
        core_node(core, i)->site = i < 2 ? 1 : 2;
    service_settings(core_service(core, 0))->site_moves_max = 2;
}

static void mark_changed(struct core *core)
{
    arrange(core);
    for (int32_t i = (int32_t)first_check; i < core_check_count(core); i++)
        core_check(core, i)->probation = PROBATION_CHANGED;
}

static void apply(void (*adjust)(struct core *core))
{
    draft.adjust = adjust;
    ck_assert(bench_adopt(&b, &draft));
    bench_wait(&b, ADOPTED_MS);
}

static void say(uint32_t node, enum state state)
{
    b.at_ms += 10;
    bench_say(&b, 1, first_check + node - 1, state);
}

static void fail_partly(uint32_t node)
{
    struct opinion_change change = {.check = first_check + node - 1,
                                    .text = "",
                                    .failing = FAILING_CLEARLY,
                                    .failing_percent = 40,
                                    .failure = "timeout"};
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {1, b.core->policy_index, &change, 1}});
}

static bool stays(void)
{
    bench_wait(&b, LONG_MS);
    return web()->phase == PHASE_STEADY && web()->active == 0;
}

/* ---------------------------------------------------------------- the database elects */

static void begin_elected(int row, enum state on_n2)
{
    layout = (enum layout)row;
    first_check = layout == AS_FOLLOWER ? 3 : 0;
    draft = draft_pair();
    draft.nodes = draft.members[0][2] = 3;
    draft.services = layout == AS_FOLLOWER ? 2 : 1;
    memcpy(draft.members[1], draft.members[0], sizeof(draft.members[0]));
    draft.adjust = arrange;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 3; i++)
        bench_reach(&b, draft.node_names[i], true);
    for (uint32_t i = 0; i <= first_check; i++)
        bench_say(&b, 1, i, STATE_OK);
    say(2, on_n2);
    say(3, STATE_CRITICAL);
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert(stays());
}

static void elect_n3(void)
{
    say(3, STATE_OK);
    bench_wait(&b, LONG_MS);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n3");
}

TEST(an_elected_primary_that_fails_partly_keeps_the_address, .rows = LAYOUTS)
{
    begin_elected(_i, STATE_UNKNOWN);
    fail_partly(1);
    ck_assert(stays());
}

TEST(an_unmeasured_standby_is_not_taken_for_the_primary, .rows = 2 * LAYOUTS)
{
    begin_elected(_i / 2, _i % 2 ? STATE_UNKNOWN : STATE_CRITICAL);
    say(2, STATE_UNKNOWN);
    bench_reach(&b, "n1", false);
    ck_assert(stays());
    elect_n3();
}

TEST(a_changed_check_makes_no_standby_the_primary, .rows = 2 * LAYOUTS)
{
    begin_elected(_i / 2, _i % 2 ? STATE_UNKNOWN : STATE_CRITICAL);
    apply(mark_changed);
    say(2, STATE_CRITICAL);
    bench_reach(&b, "n1", false);
    ck_assert(stays());
    elect_n3();
}

TEST(the_address_follows_an_election_just_after_a_change, .rows = LAYOUTS)
{
    begin_elected(_i, STATE_CRITICAL);
    apply(mark_changed);
    say(1, STATE_CRITICAL);
    elect_n3();
}

TEST(members_that_served_together_need_no_result, .rows = 2 * LAYOUTS)
{
    begin_elected(_i / 2, STATE_OK);
    if (_i % 2)
        apply(mark_changed);
    say(2, _i % 2 ? STATE_CRITICAL : STATE_UNKNOWN);
    bench_reach(&b, "n1", false);
    ck_assert(!stays() && web()->target == 1);
}

TEST(a_member_with_a_failing_follower_is_not_better)
{
    begin_elected(AS_FOLLOWER, STATE_OK);
    apply(mark_changed);
    say(2, STATE_CRITICAL);
    first_check = 0;
    fail_partly(1);
    ck_assert(stays());
}

TEST(a_follower_does_not_fail_back_to_the_member_that_its_head_has_left)
{
    begin_elected(AS_FOLLOWER, STATE_OK);
    web()->failback_auto = core_service(b.core, 1)->failback_auto = true;
    first_check = 0;
    fail_partly(1);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    bench_wait(&b, LONG_MS);
    ck_assert(!bench_told(&b, EVENT_DECISION, ""));
}

/* ---------------------------------------------------------------- Ephor promotes */

static void begin_replicated(int row, const char *n2, const char *n3)
{
    layout = (enum layout)row;
    first_check = 0;
    begin(0, "primary 100", n2, n3);
    draft.vips = 1;
    apply(arrange);
    bench_done(&b, ORDER_HOLD, "n1");
}

static void promote_n3(const char *n1, const char *n2)
{
    confirm(n1, n2, "standby 100");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_FREE);
    bench_done(&b, ORDER_PROMOTE, "n3");
    bench_done(&b, ORDER_HOLD, "n3");
}

TEST(a_better_standby_needs_the_data_and_a_promotion, .rows = 2)
{
    begin_replicated(_i, "standby 100", "standby 20");
    fail_partly(2);
    fail_partly(1);
    ck_assert(stays());
    report("primary 100", "standby 100", "standby 100");
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    promote_n3("standby 100", "standby 100");
}

TEST(an_unmeasured_standby_is_not_promoted, .rows = 2)
{
    begin_replicated(_i, "standby 100", "standby 100");
    say(2, STATE_UNKNOWN);
    say(3, STATE_UNKNOWN);
    lose_node();
    ck_assert(stays());
}

TEST(positions_choose_the_primary_while_a_check_is_mistyped, .rows = 2)
{
    begin_replicated(_i, "standby 20", "standby 100");
    apply(mark_changed);
    for (uint32_t node = 1; node <= 3; node++)
        say(node, STATE_CRITICAL);
    ck_assert(stays());
    report("primary 100", "standby 20", "standby 100");
    lose_node();
    promote_n3("", "standby 20");
}
