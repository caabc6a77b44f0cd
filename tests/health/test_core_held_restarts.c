/* Rules 9 and 39 to 41: repeated restarts, stale failures, members that fail alike, and failed
 * dependencies. */
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "orchestrator/simulation/forecast.h"
#include "tests/health/restraint.h"

SUITE(.setup = draw_up, .teardown = end);

enum { GRACE_MS = 4000, WINDOW_MS = 60000, FIRST_PAUSE_MS = 30000, DATABASE = 2, ON_N3 = 2 };

static void cut_and_return(bool fails_meanwhile)
{
    draft.is_kept = true;
    begin();
    bench_reach(&b, "n1", false);
    if (fails_meanwhile)
        fails(ON_N1, CAUSE_SILENT);
    bench_wait(&b, 5000);
    bench_reach(&b, "n1", true);
}

TEST(test_rule_39_a_returned_member_is_checked_again)
{
    cut_and_return(true);
    write_restart_tries();
    ck_assert(bench_told(&b, EVENT_HOLD, "stale-result"));
    ck_assert(b.effects.touched_count == 1 && verdict_is_outdated(b.core, ON_N1));
    passes(ON_N1);
    ck_assert(restarts(ON_N1) == 0 && !leaves("n1"));
    fails(ON_N1, CAUSE_HUNG);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

TEST(a_refusal_after_the_return_counts_at_once, .rows = 2)
{
    cut_and_return(_i);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

TEST(a_timeout_after_the_return_counts_later, .rows = 2)
{
    cut_and_return(_i);
    int64_t due_ms = b.at_ms + RETURN_MS;
    fails(ON_N1, CAUSE_SILENT);
    ck_assert_uint_eq(restarts(ON_N1), 0);
    ck_assert_int_eq(core_next_deadline(b.core), due_ms);
    bench_wait(&b, due_ms - b.at_ms);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

TEST(a_timeout_from_the_time_without_a_leader_counts_later, .rows = 2)
{
    begin();
    bench_leader(&b, 1);
    fails(ON_N1, _i ? CAUSE_REFUSED : CAUSE_SILENT);
    ck_assert_int_eq(restarts(ON_N1), _i);
    bench_wait(&b, RETURN_MS);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

static void followers_see(uint32_t check, enum state state, enum cause cause)
{
    b.at_ms += 10;
    bench_see(&b, 2, check, state, cause);
    bench_see(&b, 3, check, state, cause);
}

/* A kept connection hangs or breaks when the network fails. */
TEST(an_outage_of_the_whole_network_restarts_nothing, .rows = 3)
{
    static const enum cause causes[] = {CAUSE_SILENT, CAUSE_HUNG, CAUSE_BROKEN};
    begin_with_three_controllers();
    bench_leader(&b, 1);
    for (uint32_t seat = 1; seat <= 3; seat++)
        bench_presence(&b, seat, true, 1);
    followers_see(ON_N1, STATE_CRITICAL, causes[_i]);
    ck_assert_int_eq(bench_rule(&b), RULE_STALE);
    followers_see(ON_N1, STATE_OK, CAUSE_NONE);
    bench_wait(&b, RETURN_MS);
    ck_assert(restarts(ON_N1) == 0 && !leaves("n1"));
}

TEST(a_failure_just_after_a_cure_is_checked_again, .rows = 2)
{
    begin_with_three_controllers();
    followers_see(ON_N1, STATE_CRITICAL, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_say(&b, 2, ON_N1, STATE_OK);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert(restarts(ON_N1) == 1 && verdict_is_outdated(b.core, ON_N1));
    if (_i == 0)
        passes(ON_N1);
    bench_wait(&b, 1000);
    ck_assert_int_eq(restarts(ON_N1), 1 + _i);
}

TEST(the_refusal_of_a_machine_with_the_same_address_restarts_nothing, .rows = 2)
{
    begin_with_three_controllers();
    bench_reach(&b, "n2", true);
    bench_reach_from(&b, 2, "n2", false);
    bench_reach_from(&b, 3, "n2", false);
    followers_see(ON_N2, STATE_CRITICAL, CAUSE_REFUSED);
    bench_wait(&b, WINDOW_MS);
    ck_assert_uint_eq(restarts(ON_N2), 0);
    if (_i) {
        fails(ON_N2, CAUSE_REFUSED);
    } else {
        bench_reach_from(&b, 2, "n2", true);
        ck_assert(restarts(ON_N2) == 0 && verdict_is_outdated(b.core, ON_N2));
        followers_see(ON_N2, STATE_CRITICAL, CAUSE_REFUSED);
    }
    ck_assert_uint_eq(restarts(ON_N2), 1);
}

TEST(a_failure_during_maintenance_is_checked_again)
{
    begin();
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    fails(ON_N2, CAUSE_REFUSED);
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "n2");
    ck_assert(restarts(ON_N2) == 0 && is_explained(RULE_STALE, "n2"));
    fails(ON_N2, CAUSE_REFUSED);
    ck_assert_uint_eq(restarts(ON_N2), 1);
}

static void use_default_limits(void)
{
    service_settings(core_service(b.core, 0))->restart_window_ms = DEFAULT_RESTART_WINDOW_MS;
    service_settings(core_service(b.core, 0))->restart_budget = DEFAULT_RESTARTS;
}

/* n1 is active, and n2 and n3 are standbys. */
static void fail_together(void)
{
    draft.nodes = 3;
    draft.members[0][2] = 3;
    begin();
    use_default_limits();
    bench_ask(&b, VERB_PAUSE, "", "");
    for (uint32_t i = ON_N1; i <= ON_N3; i++)
        fails(i, CAUSE_WRONG);
    bench_wait(&b, MANY_HOLD_MS);
    bench_ask(&b, VERB_RESUME, "", "");
    bench_wait(&b, RETURN_MS); /* Rule 39 waits so long for new results. */
    ck_assert(bench_told(&b, EVENT_HOLD, "failing-alike"));
    bench_done(&b, ORDER_RESTART, "n2");
    ck_assert_uint_eq(restarts(ON_N1), 0);
    bench_wait(&b, GRACE_MS);
    fails(ON_N1, CAUSE_WRONG);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, GRACE_MS);
}

TEST(test_rule_40_standbys_take_turns_and_the_active_member_waits_for_the_first)
{
    fail_together();
    bench_wait(&b, FIRST_PAUSE_MS - 2 * GRACE_MS - 100);
    ck_assert(restarts(ON_N1) == 1 && restarts(ON_N2) == 1 && restarts(ON_N3) == 0);
    bench_wait(&b, 100);
    for (uint32_t i = ON_N1; i <= ON_N3; i++)
        fails(i, CAUSE_WRONG);
    ck_assert(restarts(ON_N1) == 1 && restarts(ON_N2) == 1 && restarts(ON_N3) == 1);
    bench_wait(&b, GRACE_MS);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), 2);
}

TEST(a_repeated_restart_waits_for_a_new_result, .rows = 2)
{
    fail_together();
    bench_wait(&b, FIRST_PAUSE_MS - GRACE_MS);
    ck_assert(restarts(ON_N1) == 1 && verdict_is_outdated(b.core, ON_N1));
    if (_i == 0)
        passes(ON_N1);
    bench_wait(&b, RETURN_MS);
    ck_assert_int_eq(restarts(ON_N1), 1 + _i);
}

static void begin_alone(void)
{
    draft.members[0][1] = 0;
    begin();
    use_default_limits();
}

TEST(a_restart_that_has_run_out_of_time_may_still_be_starting)
{
    begin_alone();
    fails(ON_N1, CAUSE_REFUSED);
    bench_wait(&b, service_settings(core_service(b.core, 0))->restart_timeout_ms);
    bench_end(&b, ORDER_RESTART, "n1", RESULT_FAILED);
    bench_wait(&b, 29000);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

static void start_in_vain(const char *from, const char *to)
{
    bench_done(&b, ORDER_STOP, from);
    bench_done(&b, ORDER_RELEASE, from);
    bench_done(&b, ORDER_START, to);
    bench_done(&b, ORDER_HOLD, to);
    bench_wait(&b, service_settings(core_service(b.core, 0))->restart_grace_ms);
}

TEST(a_service_that_was_started_everywhere_in_vain_gets_more_time)
{
    draft.run = RUN_ACTIVE;
    draft.can_restart = false;
    begin();
    service_settings(core_service(b.core, 0))->moves_max = BUDGET_MAX;
    service_settings(core_service(b.core, 0))->hold_down_ms = 0;
    service_settings(core_service(b.core, 0))->restart_grace_ms = 5000;
    fails(ON_N2, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_REFUSED);
    start_in_vain("n1", "n2");
    start_in_vain("n2", "n1");
    bench_wait(&b, 24000);
    ck_assert(is_explained(RULE_WAITING, "it may still be starting"));
    bench_wait(&b, 1000);
    ck_assert_uint_ne(bench_order(&b, ORDER_STOP, "n1"), 0);
}

static const struct {
    enum order_result result;
    int pauses_s[8];
} paces[] = {{RESULT_FAILED, {2, 4, 8, 16, 32, 60, 60, 60}},
             {RESULT_DONE, {30, 45, 60, 120, 60, 60, 60, 240}}};

TEST(test_rule_9_the_only_member_is_always_tried_again, .rows = COUNT_OF(paces))
{
    begin_alone();
    fails(ON_N1, CAUSE_REFUSED);
    for (size_t i = 0; i < COUNT_OF(paces[_i].pauses_s); i++) {
        bench_end(&b, ORDER_RESTART, "n1", paces[_i].result);
        bench_wait(&b, paces[_i].pauses_s[i] * 1000 - 1);
        ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n1"), 0);
        bench_wait(&b, 1);
    }
    bench_done(&b, ORDER_RESTART, "n1");
    passes(ON_N1);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_uint_ne(bench_order(&b, ORDER_RESTART, "n1"), 0);
}

static const struct {
    enum cause cause;
    bool is_written;
    int64_t wait_ms;
} fourth_failures[] = {
    {CAUSE_REFUSED, false, 0}, {CAUSE_BROKEN, false, 5000}, {CAUSE_REFUSED, true, 540000}};

TEST(only_a_written_budget_is_a_hard_limit, .rows = COUNT_OF(fourth_failures))
{
    begin_alone();
    service_settings(core_service(b.core, 0))->written_budgets =
        fourth_failures[_i].is_written ? WRITTEN_RESTARTS : 0;
    for (int i = 0; i < DEFAULT_RESTARTS; i++) {
        fails(ON_N1, CAUSE_REFUSED);
        bench_done(&b, ORDER_RESTART, "n1");
        passes(ON_N1);
        bench_wait(&b, 20000);
    }
    fails(ON_N1, fourth_failures[_i].cause);
    if (fourth_failures[_i].wait_ms > 0) {
        bench_wait(&b, fourth_failures[_i].wait_ms - 1000);
        ck_assert_uint_eq(restarts(ON_N1), DEFAULT_RESTARTS);
        bench_wait(&b, 1000);
    }
    ck_assert_uint_eq(restarts(ON_N1), DEFAULT_RESTARTS + 1);
}

TEST(a_restart_that_waited_for_its_budget_waits_for_a_new_result)
{
    begin();
    service_settings(core_service(b.core, 0))->restart_budget = 1;
    fails(ON_N2, CAUSE_WRONG);
    bench_done(&b, ORDER_RESTART, "n2");
    passes(ON_N2);
    fails(ON_N2, CAUSE_WRONG);
    bench_wait(&b, WINDOW_MS);
    ck_assert(is_explained(RULE_STALE, "n2"));
    fails(ON_N2, CAUSE_WRONG);
    bench_done(&b, ORDER_RESTART, "n2");
}

TEST(a_recovery_elsewhere_repeats_the_restart_at_once, .rows = 2)
{
    enum { OTHER = 3 };
    draft.services = 2;
    draft.members[1][0] = 2;
    fail_together();
    fails(OTHER, CAUSE_REFUSED);
    if (_i == 0) /* Both have failed at the same time. */
        core_service(b.core, 0)->state_since_ms = b.at_ms;
    passes(OTHER);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_int_eq(restarts(ON_N1), 2 - _i);
}

/* Otherwise it would end at the next review, which comes sooner on a restarted controller. */
TEST(a_shared_cause_ends_for_the_last_two_members_at_once)
{
    draft.nodes = 3;
    draft.members[0][2] = 3;
    begin();
    bench_ask(&b, VERB_PAUSE, "", "");
    fails(ON_N1, CAUSE_WRONG);
    fails(ON_N2, CAUSE_WRONG);
    bench_say(&b, 1, ON_N2, STATE_UNKNOWN);
    bench_wait(&b, 1000);
    bench_say(&b, 1, ON_N1, STATE_UNKNOWN);
    const struct member *first = core_member(b.core, ON_N1);
    ck_assert_int_eq(core_member_more(b.core, first)->shared_cause, RULE_ALIKE);
    bench_wait(&b, core_member(b.core, ON_N2)->since_ms + RETURN_MS - b.at_ms);
    ck_assert_int_eq(core_member_more(b.core, first)->shared_cause, RULE_NONE);
}

TEST(after_a_cure_the_others_are_restarted_if_they_still_fail, .rows = 2)
{
    fail_together();
    passes(ON_N2);
    if (_i)
        fails(ON_N3, CAUSE_WRONG);
    else
        passes(ON_N3);
    ck_assert_int_eq(restarts(ON_N3), _i);
}

static const struct {
    enum cause first, second;
    int64_t apart_ms;
    uint32_t restarts;
} likenesses[] = {
    {CAUSE_WRONG, CAUSE_WRONG, GRACE_MS, 0}, {CAUSE_HUNG, CAUSE_HUNG, GRACE_MS, 0},
    {CAUSE_WRONG, CAUSE_HUNG, GRACE_MS, 1},  {CAUSE_WRONG, CAUSE_WRONG, ALIKE_MS, 1},
    {CAUSE_REFUSED, CAUSE_REFUSED, 0, 1},
};

TEST(only_a_like_failure_holds_another_standby, .rows = COUNT_OF(likenesses))
{
    draft.nodes = 3;
    draft.members[0][2] = 3;
    begin();
    use_default_limits();
    fails(ON_N2, likenesses[_i].first);
    bench_done(&b, ORDER_RESTART, "n2");
    bench_wait(&b, likenesses[_i].apart_ms);
    fails(ON_N3, likenesses[_i].second);
    ck_assert_uint_eq(restarts(ON_N3), likenesses[_i].restarts);
}

TEST(a_broken_standby_does_not_delay_the_active_member)
{
    begin();
    use_default_limits();
    fails(ON_N2, CAUSE_WRONG);
    bench_done(&b, ORDER_RESTART, "n2");
    bench_wait(&b, 2 * GRACE_MS);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

TEST(the_service_moves_after_a_grace_that_outlasts_the_pause)
{
    begin();
    use_default_limits();
    service_settings(core_service(b.core, 0))->restart_grace_ms = 600000;
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, 600000);
    ck_assert(leaves("n1") && restarts(ON_N1) == 1);
}

TEST(no_restart_waits_for_a_move_that_is_held_down)
{
    begin();
    use_default_limits();
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    passes(ON_N1);
    struct service_more *more = core_change_service(b.core, core_service(b.core, 0));
    for (int i = 0; i < 2; i++)
        budget_spend(&more->moves, more->moved_ms = b.at_ms);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_uint_eq(restarts(ON_N1), 2);
}

TEST(a_second_crash_within_a_minute_moves_the_service, .rows = 2)
{
    begin();
    use_default_limits();
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    passes(ON_N1);
    bench_wait(&b, _i ? 59000 : 60000);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_int_eq(leaves("n1"), _i);
    ck_assert_int_eq(restarts(ON_N1), 2 - _i);
}

TEST(a_forecast_restarts_the_active_member_as_soon_as_the_standby_works)
{
    const struct forecast forecast = {.wishes = {{FORECAST_FAIL, 0, 1}, {FORECAST_FAIL, 0, 0}},
                                      .count = 2,
                                      .restart_helps = true};
    begin();
    ck_assert(forecast_run(b.core, &forecast, &b.effects, NULL, NULL));
    int64_t at_ms = core_member_more(b.core, core_member(b.core, ON_N1))->restarts.at_ms[0];
    ck_assert_int_eq(at_ms, core_member(b.core, ON_N2)->since_ms);
}

static enum dependency_kind tie_kind;

static void tie_to_database(struct core *core)
{
    core_change_service(core, core_service(core, 0))->ties[0] = (struct tie){(uint8_t)tie_kind, 1};
    core_service(core, 1)->can_restart = false;
    core_service(core, 1)->run = RUN_EVERYWHERE;
    add_address_check(core);
}

static void begin_with_database(int row)
{
    tie_kind = row % 2 ? DEPENDENCY_REQUIRES : DEPENDENCY_INHIBITED_BY;
    draft.run = row / 2 % 2 ? RUN_ACTIVE : RUN_EVERYWHERE;
    draft.services = 2;
    draft.members[1][0] = 2;
    draft.more_checks = 1;
    draft.adjust = tie_to_database;
    begin();
}

TEST(test_rule_41_a_failed_dependency_holds_restarts_and_moves, .rows = 4)
{
    begin_with_database(_i);
    fails(DATABASE, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert(bench_told(&b, EVENT_HOLD, "while db is down"));
    fails(ON_N2, CAUSE_WRONG);
    bench_wait(&b, 3600000);
    passes(DATABASE);
    ck_assert_int_eq(bench_rule(&b), RULE_STALE);
    ck_assert_uint_eq(restarts(ON_N1) + restarts(ON_N2), 0);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

static void inhibit_web(struct core *core)
{
    core_change_service(core, core_service(core, 0))->ties[0] =
        (struct tie){DEPENDENCY_INHIBITED_BY, 1};
}

TEST(rule_21_does_not_hold_a_backend_for_the_services_that_it_inhibits)
{
    draft.nodes = 3;
    draft.services = 2;
    draft.members[1][0] = 3;
    draft.adjust = inhibit_web;
    begin();
    fails(ON_N1, CAUSE_WRONG);
    fails(ON_N2, CAUSE_WRONG);
    fails(DATABASE, CAUSE_REFUSED);
    ck_assert(b.core->is_many_held);
    ck_assert_uint_eq(restarts(DATABASE), 1);
}

TEST(dependencies_are_checked_first_unless_the_member_has_crashed, .rows = 3)
{
    enum { CRASH, OWN_ERROR, BACKEND };
    begin_with_database(0);
    fails(ON_N1, _i == CRASH ? CAUSE_REFUSED : CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), _i == CRASH);
    ck_assert(_i == CRASH ||
              (b.effects.touched_count == 2 && verdict_is_outdated(b.core, DATABASE)));
    if (_i == BACKEND)
        fails(DATABASE, CAUSE_REFUSED);
    bench_wait(&b, 3000);
    ck_assert_uint_eq(restarts(ON_N1), _i != BACKEND);
}

TEST(a_dependency_explains_no_crash_and_no_later_failure, .rows = 8)
{
    bool is_crash = _i >= 4;
    begin_with_database(_i);
    write_restart_tries();
    fails(DATABASE, CAUSE_SILENT);
    bench_wait(&b, is_crash ? 0 : ALIKE_MS);
    fails(ON_N1, is_crash ? CAUSE_REFUSED : CAUSE_HUNG);
    bench_wait(&b, is_crash ? 0 : 3000);
    /* ORDERED: a restart is also a start, so it waits for a service that is required. */
    ck_assert_uint_eq(restarts(ON_N1), tie_kind != DEPENDENCY_REQUIRES);
}

TEST(a_member_that_exits_without_its_dependency_has_no_pause_after_its_return)
{
    begin_with_database(0);
    fails(DATABASE, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_REFUSED);
    fails(ON_N2, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, FIRST_PAUSE_MS / 2);
    ck_assert_uint_eq(restarts(ON_N1), 1);
    passes(DATABASE);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_uint_eq(restarts(ON_N1), 2);
}

TEST(a_working_standby_acquits_the_dependency)
{
    begin_with_database(0);
    fails(DATABASE, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_WRONG);
    bench_wait(&b, RETURN_MS);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

TEST(a_failed_dependency_does_not_hold_on_to_a_lost_node)
{
    begin_with_database(0);
    fails(DATABASE, CAUSE_REFUSED);
    bench_reach(&b, "n1", false);
    fails(ON_N1, CAUSE_SILENT);
    ck_assert(leaves("n1"));
}

static void mark_changed(struct core *core)
{
    tie_to_database(core);
    for (int32_t i = 0; i < core_check_count(core); i++)
        core_check(core, i)->probation = PROBATION_CHANGED;
}

static void take_random_step(uint32_t dice)
{
    static const enum cause causes[] = {CAUSE_WRONG, CAUSE_WRONG, CAUSE_SILENT, CAUSE_REFUSED};
    uint32_t kind = dice % 32, one = dice / 32 % 4, other = dice / 128 % 4;
    struct bench_orders orders = bench_orders(&b);
    struct draft changed = draft;
    changed.adjust = mark_changed;
    if (kind < 6) {
        fails(one, causes[other]);
    } else if (kind < 14) {
        bench_say(&b, 1, one, kind == 6 ? STATE_UNKNOWN : STATE_OK);
    } else if (kind < 18) {
        bench_reach(&b, draft.node_names[one % 2], other > 0);
    } else if (kind == 18) {
        ck_assert(bench_adopt(&b, &changed));
    } else if (kind < 26 && orders.count > 0) {
        const struct order *order = &orders.list[one % orders.count];
        bench_done(&b, order->kind, draft.node_names[order->node]);
    } else {
        bench_wait(&b, 1000 << one);
    }
}

/* The explorer has no causes, no policies and no checks of addresses. */
TEST(a_controller_that_starts_from_a_snapshot_decides_the_same, .rows = 4)
{
    uint8_t bytes[4096], others[4096];
    unsigned seed = (unsigned)_i;
    begin_with_database(_i);
    for (int step = 0; step < 3000; step++) {
        take_random_step((uint32_t)rand_r(&seed) >> 8);
        struct core *copy = draft_core(&draft, 0, 0);
        copy->policy_index = b.core->policy_index;
        ck_assert(snapshot_read(copy, bytes, snapshot_write(b.core, bytes)));
        core_mark_all_stale(copy);
        bench_wait(&b, 500);
        const struct fact tick = {
            .kind = FACT_TICK, .index = b.index, .term = b.term, .at_ms = b.at_ms};
        bool was_asked = b.index > copy->index + 1;
        core_step(copy, &tick, &b.effects);
        size_t size = snapshot_write(b.core, bytes);
        ck_assert_msg(
            was_asked || (snapshot_write(copy, others) == size && memcmp(bytes, others, size) == 0),
            "they differ after step %d", step);
        free(copy);
    }
}
