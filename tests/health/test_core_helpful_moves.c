/* Rules 42 to 44: checks through the address, members in an unknown state, and expiring leases. */
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "tests/health/restraint.h"

SUITE(.setup = draw_up, .teardown = end);

enum { PAGE = 2, LEASE_MS = 3000, EXPIRED_MS = 60000 };

static void spread_if(bool is_spread)
{
    core_service(b.core, 0)->is_spread = is_spread;
    if (is_spread)
        core_service(b.core, 0)->active = NONE;
}

static void begin_with_page(void)
{
    draft.more_checks = 1;
    draft.adjust = add_address_check;
    draft.failback_auto = true;
    begin();
}

static void leave_black_hole(void)
{
    fails(PAGE, CAUSE_BROKEN);
    bench_wait(&b, RETURN_MS - 1);
    ck_assert(!leaves("n1"));
    bench_wait(&b, 1);
    ck_assert(bench_told(&b, EVENT_DECISION, "address-check"));
    hand_over("n1", "n2");
}

TEST(after_timeouts_only_a_service_with_commands_waits_long, .rows = 2)
{
    begin_with_page();
    bench_wait(&b, RETURN_MS);
    core_service(b.core, 0)->can_promote = _i == 1;
    fails(PAGE, CAUSE_HUNG);
    bench_wait(&b, _i == 1 ? RETURN_MS - 1 : 1999);
    ck_assert(!bench_told(&b, EVENT_DECISION, "address-check"));
    bench_wait(&b, 1);
    ck_assert(bench_told(&b, EVENT_DECISION, "address-check"));
}

static void expect_retry(int64_t pause_ms, const char *from, const char *to)
{
    bench_wait(&b, pause_ms - 1);
    ck_assert(!leaves(from) && is_explained(RULE_ADDRESS_CHECK, "a move did not help"));
    bench_wait(&b, 1);
    hand_over(from, to);
}

TEST(test_rule_42_moves_slow_down_and_leave_one_for_a_failover, .rows = 2)
{
    begin_with_page();
    core_service(b.core, 0)->failback_auto = false;
    service_settings(core_service(b.core, 0))->moves_max = 4;
    spread_if(_i);
    leave_black_hole();
    expect_retry(40000, "n2", "n1");
    expect_retry(80000, "n1", "n2");
    expect_retry(480000, "n2", "n1");
    ck_assert_uint_eq(restarts(ON_N1), 0);
}

static void fail_half_of_pages(void)
{
    struct opinion_change change = {
        .check = PAGE, .text = "", .failing = FAILING_CLEARLY, .failing_percent = 50};
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {1, b.core->policy_index, &change, 1}});
}

TEST(a_share_or_a_service_with_data_moves_once, .rows = 3)
{
    enum { SHARE, SPREAD_SHARE, DATA };
    begin_with_page();
    core_service(b.core, 0)->failback_auto = false;
    spread_if(_i == SPREAD_SHARE);
    if (_i == DATA) {
        leave_black_hole();
        core_service(b.core, 0)->can_promote = true;
    } else {
        fail_half_of_pages();
        bench_wait(&b, RETURN_MS);
        ck_assert(bench_told(&b, EVENT_DECISION, "fails 50 % of requests"));
        hand_over("n1", "n2");
    }
    bench_wait(&b, 86400000);
    ck_assert(!leaves("n2") && is_explained(RULE_ADDRESS_CHECK, "is not repeated"));
    passes(PAGE);
    fails(PAGE, CAUSE_HUNG);
    bench_wait(&b, RETURN_MS);
    ck_assert(leaves("n2"));
}

TEST(no_failback_leads_into_the_black_hole)
{
    begin_with_page();
    leave_black_hole();
    passes(PAGE);
    bench_wait(&b, 300000);
    ck_assert(!leaves("n2"));
}

TEST(the_member_that_was_left_stays_a_problem, .rows = 2)
{
    begin_with_page();
    spread_if(_i);
    leave_black_hole();
    ck_assert(!is_explained(RULE_ADDRESS_CHECK, "has left n1"));
    passes(PAGE);
    ck_assert(bench_adopt(&b, &draft) && is_explained(RULE_ADDRESS_CHECK, "has left n1"));
    bench_wait(&b, service_settings(core_service(b.core, 0))->moves_window_ms);
    ck_assert(!is_explained(RULE_ADDRESS_CHECK, "has left n1"));
}

TEST(other_checks_of_an_address_move_nothing, .rows = 3)
{
    begin_with_page();
    core_check(b.core, PAGE)->failover = _i != 0;
    core_check(b.core, PAGE)->asks_holder = _i == 1;
    b.core->rules = _i == 2 ? RULES_HEALTH - 1 : RULES_HEALTH;
    fails(PAGE, CAUSE_HUNG);
    bench_wait(&b, 60000);
    ck_assert(!leaves("n1"));
}

TEST(an_address_for_which_nobody_answers_moves_once, .rows = 4)
{
    enum { NOBODY, STRANGER, CUT_OFF, OLD_RULES };
    static const enum cause causes[] = {CAUSE_SILENT, CAUSE_WRONG, CAUSE_UNREACHABLE, CAUSE_SILENT};
    begin_with_page();
    core_service(b.core, 0)->failback_auto = false;
    core_check(b.core, PAGE)->asks_holder = true;
    core_change_member(b.core, core_member(b.core, ON_N2))->left_until_ms = b.at_ms + 600000;
    b.core->rules = _i == OLD_RULES ? RULES_CARRIER - 1 : b.core->rules;
    fails(PAGE, causes[_i]);
    bench_wait(&b, RETURN_MS);
    ck_assert_int_eq(leaves("n1"), _i == NOBODY);
    if (_i != NOBODY)
        return;
    hand_over("n1", "n2");
    bench_wait(&b, 86400000);
    ck_assert(!leaves("n2") && is_explained(RULE_ADDRESS_CHECK, "is not repeated"));
}

static void set_carrier(int32_t node, bool is_up)
{
    const char *vip = core_vip(b.core, 0)->name;
    carrier_apply(b.core, node, &vip, !is_up, &b.effects);
}

TEST(only_a_written_limit_keeps_a_service_on_a_dead_cable, .rows = 2)
{
    static const char *const names[] = {"n1", "n2"};
    begin();
    struct service_settings *settings = service_settings(core_service(b.core, 0));
    settings->moves_max = DEFAULT_MOVES;
    settings->moves_window_ms = DEFAULT_MOVES_WINDOW_MS;
    settings->hold_down_ms = _i == 0 ? 30000 : 0;
    settings->written_budgets = _i == 0 ? 0 : WRITTEN_MOVES;
    for (int i = 0; i <= DEFAULT_MOVES; i++) {
        set_carrier(i % 2, false);
        bench_wait(&b, 1200);
        ck_assert_int_eq(leaves(names[i % 2]), _i == 0 || i < DEFAULT_MOVES);
        if (!leaves(names[i % 2]))
            return;
        hand_over(names[i % 2], names[1 - i % 2]);
        set_carrier(i % 2, true);
        bench_wait(&b, 5000);
    }
}

TEST(a_dead_cable_is_left_for_a_member_that_could_not_take_over_earlier)
{
    begin();
    core_change_member(b.core, core_member(b.core, ON_N2))->avoid_until_ms = b.at_ms + AVOID_MS;
    set_carrier(0, false);
    bench_wait(&b, AVOID_ALONE_MS - 1);
    ck_assert(!leaves("n1"));
    bench_wait(&b, 1);
    ck_assert(leaves("n1"));
}

TEST(an_address_that_has_expired_gets_time_to_return)
{
    begin_with_page();
    core_check(b.core, PAGE)->asks_holder = true;
    bench_reach(&b, "n2", false);
    bench_reach(&b, "n1", false);
    fails(PAGE, CAUSE_SILENT);
    bench_wait(&b, 2 * RETURN_MS);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    bench_wait(&b, RETURN_MS - 1000);
    ck_assert(!leaves("n1"));
}

TEST(a_drain_to_a_node_that_nobody_reaches_is_undone)
{
    begin_with_page();
    core_check(b.core, PAGE)->asks_holder = true;
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    hand_over("n1", "n2");
    fails(PAGE, CAUSE_SILENT);
    bench_wait(&b, RETURN_MS);
    hand_over("n2", "n1");
    passes(PAGE);
    bench_wait(&b, 30000);
    ck_assert(!leaves("n1") && is_explained(RULE_UNANNOUNCED, "did not work there last time"));
}

TEST(a_drain_waits_for_a_missing_interface, .rows = 2)
{
    begin();
    bench_ready(&b, "web", "n2", _i == 0 ? "there is no interface eth1" : "nginx is not found");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    ck_assert_int_eq(leaves("n1"), _i == 1);
    bench_ready(&b, "web", "n2", "");
    ck_assert(leaves("n1"));
}

TEST(a_crash_that_a_restart_cures_moves_nothing)
{
    begin_with_page();
    fails(PAGE, CAUSE_REFUSED);
    bench_wait(&b, RETURN_MS - 1000);
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, 2000);
    passes(ON_N1);
    ck_assert(verdict_is_outdated(b.core, PAGE) && !leaves("n1"));
}

static void lose(const char *node)
{
    bench_reach(&b, node, false);
    bench_wait(&b, EXPIRED_MS);
}

TEST(test_rule_43_an_unmeasured_member_is_better_than_none, .rows = 2)
{
    begin();
    spread_if(_i);
    bench_say(&b, 1, ON_N2, STATE_UNKNOWN);
    ck_assert(!core_is_fit(b.core, ON_N2, NULL));
    lose("n1");
    hand_over("n1", "n2");
}

TEST(an_unmeasured_member_stands_in_for_one_without_restarts, .rows = 2)
{
    begin();
    core_service(b.core, 0)->can_promote = _i;
    bench_see(&b, 1, ON_N2, STATE_UNKNOWN, CAUSE_LOCAL);
    fails(ON_N1, CAUSE_REFUSED);
    bench_end(&b, ORDER_RESTART, "n1", RESULT_FAILED);
    ck_assert(!core_is_fit(b.core, ON_N2, NULL));
    bench_wait(&b, 30000);
    bench_end(&b, ORDER_RESTART, "n1", RESULT_FAILED);
    ck_assert_int_eq(core_is_fit(b.core, ON_N2, NULL), !_i);
    if (_i)
        return;
    hand_over("n1", "n2");
    bench_wait(&b, service_settings(core_service(b.core, 0))->restart_window_ms);
    bench_done(&b, ORDER_RESTART, "n1");
    passes(ON_N1);
    hand_over("n2", "n1");
}

TEST(a_measured_member_comes_first_even_if_it_is_not_ready, .rows = 2)
{
    draft.nodes = draft.members[0][2] = 3;
    begin();
    spread_if(_i);
    bench_say(&b, 1, ON_N2, STATE_UNKNOWN);
    bench_ready(&b, "web", "n3", "no space");
    lose("n1");
    hand_over("n1", "n3");
}

TEST(the_last_resort_has_limits, .rows = 5)
{
    enum { HAS_DATA, IS_KEPT, IN_MAINTENANCE, WAS_DOWN, EARLIER_RULES };
    draft.is_kept = _i == IS_KEPT;
    draft.can_restart = false;
    begin();
    core_service(b.core, 0)->can_promote = _i == HAS_DATA;
    b.core->rules = _i == EARLIER_RULES ? RULES_HEALTH - 1 : RULES_HEALTH;
    if (_i == IN_MAINTENANCE)
        bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    if (_i == WAS_DOWN)
        fails(ON_N2, CAUSE_REFUSED);
    bench_say(&b, 1, ON_N2, STATE_UNKNOWN);
    lose("n1");
    ck_assert(!core_is_fit(b.core, ON_N2, NULL) && !leaves("n1"));
}

/* Returns the lease after the holder was unreachable for a while. */
static uint32_t lapse(bool is_dead)
{
    uint32_t from = (uint32_t)core_vip(b.core, 0)->holder;
    lose(draft.node_names[from]);
    hand_over(draft.node_names[from], draft.node_names[1 - from]);
    if (is_dead)
        fails(from, CAUSE_SILENT);
    passes(from);
    bench_reach(&b, draft.node_names[from], true);
    if (core_vip(b.core, 0)->phase == VIP_GRANTED)
        bench_done(&b, ORDER_HOLD, draft.node_names[1 - from]);
    return core_vip(b.core, 0)->granted_lease_ms;
}

TEST(nodes_that_return_together_count_as_one_lapse)
{
    begin();
    core_change_member(b.core, core_member(b.core, ON_N1))->has_lapsed = true;
    core_change_member(b.core, core_member(b.core, ON_N2))->has_lapsed = true;
    core_mark_all_stale(b.core);
    bench_wait(&b, 1);
    ck_assert_uint_eq(core_service_more(b.core, core_service(b.core, 0))->lapses.count, 1);
}

TEST(test_rule_44_repeated_lapses_make_the_leases_longer_for_a_while, .rows = 2)
{
    static const uint32_t factors[] = {1, 1, 4, 8, 8};
    begin();
    spread_if(_i);
    service_settings(core_service(b.core, 0))->flaps_max = 5;
    for (int i = 0; i < COUNT_OF(factors); i++)
        ck_assert_uint_eq(lapse(false) / LEASE_MS, factors[i]);
    bench_wait(&b, STRETCH_MS - 1);
    ck_assert(is_explained(RULE_LAPSES, "8 times as long"));
    bench_wait(&b, 1);
    ck_assert_uint_eq(core_vip(b.core, 0)->granted_lease_ms, LEASE_MS);
}

TEST(a_long_absence_is_no_lapse_although_no_check_could_fail)
{
    begin();
    service_settings(core_service(b.core, 0))->flaps_max = 5;
    for (int i = 0; i < 5; i++) {
        uint32_t from = (uint32_t)core_vip(b.core, 0)->holder;
        lose(draft.node_names[from]);
        hand_over(draft.node_names[from], draft.node_names[1 - from]);
        bench_say(&b, 1, from, STATE_UNKNOWN);
        bench_wait(&b, 20000);
        bench_reach(&b, draft.node_names[from], true);
        passes(from);
        if (core_vip(b.core, 0)->phase == VIP_GRANTED)
            bench_done(&b, ORDER_HOLD, draft.node_names[1 - from]);
        ck_assert_uint_eq(core_vip(b.core, 0)->granted_lease_ms, LEASE_MS);
    }
}

TEST(leases_stay_after_real_failures_or_without_flaps_max, .rows = 2)
{
    begin();
    service_settings(core_service(b.core, 0))->flaps_max = _i ? 5 : 0;
    for (int i = 0; i < 5; i++)
        ck_assert_uint_eq(lapse(_i), LEASE_MS);
}
