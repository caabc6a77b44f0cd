/* The agreed share of failures, and the move to a better member. */
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/partial.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { MOVES_WINDOW_MS = 600000 };

static struct bench b;
static struct draft draft;

static void set_up(void)
{
    draft = draft_pair();
    draft.can_restart = true;
}

static void tear_down(void)
{
    bench_close(&b);
}

SUITE(.setup = set_up, .teardown = tear_down);

static void begin(void)
{
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void report(uint32_t seat, uint32_t check, enum failing failing, uint32_t percent)
{
    struct opinion_change change = {.check = check,
                                    .text = "",
                                    .failing = failing,
                                    .failing_percent = percent,
                                    .failure = "HTTP 500"};
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {seat, b.core->policy_index, &change, 1}});
}

static void add_controllers(void)
{
    bench_board(&b, "VVV");
    for (uint32_t seat = 1; seat <= 3; seat++) {
        bench_presence(&b, seat, true, 1);
        bench_say(&b, seat, 0, STATE_OK);
        bench_say(&b, seat, 1, STATE_OK);
    }
}

static void hand_over(const char *from, const char *to)
{
    bench_done(&b, ORDER_RELEASE, from);
    bench_done(&b, ORDER_HOLD, to);
}

static bool leaves(const char *node)
{
    return bench_order(&b, ORDER_RELEASE, node) != 0 || bench_order(&b, ORDER_STOP, node) != 0;
}

static void restore_from_snapshot(void)
{
    struct core *copy = draft_core(&draft, 0, 0);
    void *bytes = malloc(snapshot_size(b.core));
    ck_assert(snapshot_read(copy, bytes, snapshot_write(b.core, bytes)));
    free(bytes);
    free(b.core);
    b.core = copy;
}

TEST(the_share_needs_a_majority)
{
    begin();
    add_controllers();
    report(1, 0, FAILING_CLEARLY, 60);
    ck_assert_int_eq(health_of_service(b.core, 0).serving, SERVING_YES);
    report(2, 0, FAILING_PARTLY, 31);
    ck_assert(bench_told(&b, EVENT_CHECK, "fails 31 % of requests: HTTP 500"));
    restore_from_snapshot();
    ck_assert_int_eq(health_of_service(b.core, 0).failing_percent, 31);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_WARNING);
    ck_assert_int_eq(partial_plain_vote(b.core, core_check(b.core, 0)), STATE_OK);
    report(2, 0, FAILING_NOT, 0);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_OK);
}

TEST(earlier_rules_ignore_the_share)
{
    begin();
    b.core->rules = RULES_HEALTH - 1;
    report(1, 0, FAILING_CLEARLY, 60);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_OK);
}

TEST(observers_vote_on_the_share, .rows = 2, .first = 2)
{
    struct census_change change = bench_census_change(0, &(struct crowd){.watchers = 4, .ok = 4});
    draft.observers = 4;
    begin();
    change.failing[0] = change.failing[1] = (uint32_t)_i;
    change.failing_percent = 20;
    bench_take(&b,
               (struct fact){.kind = FACT_CENSUS, .census = {b.core->policy_index, &change, 1}});
    ck_assert_int_eq(health_of_check(b.core, 0).failing_percent, _i == 3 ? 20 : 0);
}

TEST(a_suspicion_makes_all_controllers_run_a_distributed_check)
{
    struct distribution d;
    begin();
    core_check(b.core, 0)->placement = PLACEMENT_ONCE;
    add_controllers();
    ck_assert(distribution_find(b.core, core_check(b.core, 0), &d) && !d.is_escalated);
    report(d.primary, 0, FAILING_SUSPECT, 0);
    ck_assert(!distribution_is_quiet(b.core, core_check(b.core, 0)));
    report(d.primary, 0, FAILING_NOT, 0);
    ck_assert(distribution_is_quiet(b.core, core_check(b.core, 0)));
}

static const struct {
    enum failing active;
    uint32_t active_percent;
    enum failing standby;
    uint32_t standby_percent;
    bool moves;
} comparisons[] = {
    {FAILING_CLEARLY, 10, FAILING_NOT, 0, true},
    {FAILING_CLEARLY, 9, FAILING_NOT, 0, false},
    {FAILING_PARTLY, 40, FAILING_NOT, 0, false},
    {FAILING_CLEARLY, 44, FAILING_SUSPECT, 0, false},
    {FAILING_CLEARLY, 44, FAILING_PARTLY, 8, false},
    {FAILING_CLEARLY, 45, FAILING_SUSPECT, 0, true},
    {FAILING_CLEARLY, 60, FAILING_CLEARLY, 20, true},
    {FAILING_CLEARLY, 60, FAILING_PARTLY, 21, false},
};

TEST(test_rule_38_a_member_is_left_only_for_a_clearly_better_one, .rows = COUNT_OF(comparisons))
{
    begin();
    report(1, 1, comparisons[_i].standby, comparisons[_i].standby_percent);
    report(1, 0, comparisons[_i].active, comparisons[_i].active_percent);
    ck_assert_int_eq(leaves("n1"), comparisons[_i].moves);
    ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n1"), 0);
}

enum { STOPPED_STANDBY, NO_FAILOVER, OBSERVED, PAUSED, UNREADY, NO_BUDGET, OBSTACLES };

TEST(the_usual_obstacles_prevent_the_move, .rows = OBSTACLES)
{
    draft.run = _i == STOPPED_STANDBY ? RUN_ACTIVE : RUN_EVERYWHERE;
    begin();
    struct service *s = core_service(b.core, 0);
    core_check(b.core, 0)->failover = _i != NO_FAILOVER;
    s->is_observed = _i == OBSERVED;
    if (_i == PAUSED)
        bench_ask(&b, VERB_PAUSE, "", "");
    if (_i == UNREADY)
        bench_ready(&b, "web", "n2", "eth0 is missing");
    if (_i == NO_BUDGET)
        core_change_service(b.core, s)->moves = (struct budget){{b.at_ms, b.at_ms}, 2};
    report(1, 0, FAILING_CLEARLY, 30);
    ck_assert(!leaves("n1"));
}

static void leave_n1(void)
{
    report(1, 0, FAILING_CLEARLY, 30);
    hand_over("n1", "n2");
    report(1, 0, FAILING_NOT, 0);
}

TEST(errors_that_follow_the_service_do_not_move_it_back)
{
    draft.can_restart = false;
    begin();
    leave_n1();
    restore_from_snapshot();
    report(1, 1, FAILING_CLEARLY, 30);
    bench_wait(&b, MOVES_WINDOW_MS - 1);
    ck_assert(!leaves("n2"));
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert(leaves("n2"));
}

TEST(errors_that_begin_later_move_it_back_once)
{
    begin();
    leave_n1();
    bench_wait(&b, 60000);
    core_change_service(b.core, core_service(b.core, 0))->moves.count = 0;
    report(1, 0, FAILING_SUSPECT, 0);
    report(1, 1, FAILING_CLEARLY, 30);
    hand_over("n2", "n1");
    report(1, 1, FAILING_NOT, 0);
    bench_wait(&b, 60000);
    report(1, 0, FAILING_CLEARLY, 30);
    ck_assert(!leaves("n1"));
}

static bool restarts(const char *node)
{
    return bench_order(&b, ORDER_RESTART, node) != 0;
}

TEST(a_member_that_still_serves_gets_one_restart)
{
    draft.run = RUN_ACTIVE;
    begin();
    int64_t pause_ms = service_settings(core_service(b.core, 0))->restart_window_ms / 2;
    report(1, 0, FAILING_PARTLY, 70);
    report(1, 0, FAILING_CLEARLY, 15);
    ck_assert(!restarts("n1"));
    report(1, 0, FAILING_CLEARLY, 40);
    bench_done(&b, ORDER_RESTART, "n1");
    report(1, 0, FAILING_CLEARLY, 70);
    for (int i = 0; i < 3; i++) {
        bench_wait(&b, pause_ms << i);
        ck_assert(!restarts("n1"));
    }
    report(1, 0, FAILING_NOT, 0);
    bench_wait(&b, pause_ms - 1000);
    report(1, 0, FAILING_CLEARLY, 70);
    ck_assert(restarts("n1"));
}

TEST(of_members_that_fail_most_requests_alike_only_a_standby_is_restarted)
{
    begin();
    report(1, 1, FAILING_PARTLY, 60);
    report(1, 0, FAILING_CLEARLY, 70);
    report(1, 1, FAILING_CLEARLY, 70);
    ck_assert(!restarts("n1") && restarts("n2"));
    bench_done(&b, ORDER_RESTART, "n2");
    bench_wait(&b, service_settings(core_service(b.core, 0))->restart_window_ms / 2 - 1000);
    ck_assert(!restarts("n1") && !restarts("n2"));
    report(1, 1, FAILING_NOT, 0);
    ck_assert(leaves("n1"));
}

TEST(a_member_is_left_before_its_restart)
{
    begin();
    report(1, 0, FAILING_CLEARLY, 70);
    ck_assert(!restarts("n1"));
    hand_over("n1", "n2");
    ck_assert(restarts("n1"));
}

TEST(a_member_is_restarted_if_no_move_is_left_unless_paused, .rows = 2)
{
    begin();
    core_change_service(b.core, core_service(b.core, 0))->moves =
        (struct budget){{b.at_ms, b.at_ms}, 2};
    if (_i == 1)
        bench_ask(&b, VERB_PAUSE, "", "");
    report(1, 0, FAILING_CLEARLY, 70);
    ck_assert_int_eq(restarts("n1"), _i == 0);
}

TEST(a_failback_waits_twice_as_long_each_time)
{
    draft.failback_auto = true;
    begin();
    for (int i = 0; i < 3; i++) {
        leave_n1();
        bench_wait(&b, ((int64_t)MOVES_WINDOW_MS << i) - 1);
        bench_wait(&b, 1);
        ck_assert(!leaves("n2"));
        bench_wait(&b, 30000);
        hand_over("n2", "n1");
    }
}

static void spread(struct core *core)
{
    core_service(core, 0)->is_spread = true;
}

static void begin_spread(void)
{
    draft.adjust = spread;
    draft.vip[draft.vips++] = (struct draft_vip){"back", "10.0.0.2", "eth0", 0};
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 2; i++) {
        bench_say(&b, 1, i, STATE_OK);
        bench_reach(&b, draft.node_names[i], true);
    }
    bench_done(&b, ORDER_HOLD, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
}

TEST(later_errors_return_an_address_to_a_repaired_member)
{
    begin_spread();
    leave_n1();
    bench_wait(&b, 60000);
    report(1, 1, FAILING_CLEARLY, 30);
    ck_assert(leaves("n2"));
}

TEST(an_active_active_member_loses_its_address_for_a_while)
{
    begin_spread();
    leave_n1();
    bench_wait(&b, MOVES_WINDOW_MS - 1);
    ck_assert(!leaves("n2"));
    bench_wait(&b, 1);
    hand_over("n2", "n1");
}
