/* Which failures skip the wait for retries, and which checks say that something is down. */
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "tests/health/restraint.h"

SUITE(.setup = draw_up, .teardown = end);

enum { N1, N2 };
enum { FIRST = 2, SECOND }; /* further checks */

static void doubt(uint32_t seat, enum cause cause, enum state opinion, uint32_t attempts)
{
    struct opinion_change change = {.check = ON_N1,
                                    .state = opinion,
                                    .text = "so",
                                    .suspect = STATE_CRITICAL,
                                    .attempts = attempts,
                                    .cause = cause};
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {seat, b.core->policy_index, &change, 1}});
}

static const struct {
    enum cause cause;
    bool is_certain;
} causes[] = {{CAUSE_REFUSED, true}, {CAUSE_SILENT, true}, {CAUSE_UNREACHABLE, true},
              {CAUSE_WRONG, false},  {CAUSE_HUNG, false},  {CAUSE_BROKEN, false}};

TEST(only_certain_failures_of_one_moment_add_up, .rows = COUNT_OF(causes))
{
    begin_with_three_controllers();
    write_restart_tries();
    core_check(b.core, ON_N1)->fall = 3;
    core_check(b.core, ON_N1)->confirm = true;
    for (uint32_t seat = 1; seat <= 3; seat++)
        doubt(seat, causes[_i].cause, STATE_OK, 2);
    ck_assert_int_eq(restarts(ON_N1), causes[_i].is_certain);
    for (uint32_t seat = 1; seat <= 2; seat++)
        doubt(seat, causes[_i].cause, STATE_CRITICAL, 0);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

enum { BY_DEFAULT, TRIES_WRITTEN, STANDBY_FAILS, CASES };

static void begin_case(int which)
{
    begin();
    service_settings(core_service(b.core, 0))->restart_grace_ms = DEFAULT_GRACE_MS;
    if (which == TRIES_WRITTEN)
        write_restart_tries();
    if (which == STANDBY_FAILS)
        fails(ON_N2, CAUSE_REFUSED);
}

TEST(a_member_that_hangs_hands_its_address_over_first, .rows = CASES)
{
    begin_case(_i);
    fails(ON_N1, CAUSE_HUNG);
    ck_assert_int_eq(leaves("n1"), _i == BY_DEFAULT);
    ck_assert_uint_eq(restarts(ON_N1), _i != BY_DEFAULT);
}

TEST(clients_do_not_wait_for_a_slow_start, .rows = CASES)
{
    begin_case(_i);
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, 3900);
    ck_assert(!leaves("n1"));
    bench_wait(&b, 100);
    ck_assert_int_eq(leaves("n1"), _i == BY_DEFAULT);
    bench_wait(&b, 20000);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

static uint16_t spared_s(void)
{
    struct bench_orders orders = bench_orders(&b);
    for (uint32_t i = 0; i < orders.count; i++)
        if (orders.list[i].kind == ORDER_RESTART)
            return orders.list[i].spares_s;
    ck_abort_msg("no restart is ordered");
}

TEST(a_declined_restart_costs_no_budget_and_is_repeated)
{
    draft.members[0][1] = 0;
    begin();
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    for (int i = 0; i < 5; i++) {
        bench_wait(&b, 29000);
        ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n1"), 0);
        bench_wait(&b, 1000);
        bench_end(&b, ORDER_RESTART, "n1", RESULT_DECLINED);
        ck_assert_uint_eq(restarts(ON_N1), 1);
        ck_assert(is_explained(RULE_RESTART_FIRST, "still starting"));
    }
    passes(ON_N1);
    bench_wait(&b, 2000);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_uint_eq(spared_s(), 0);
}

TEST(a_start_that_goes_on_is_not_given_up_for_another_start)
{
    draft.run = RUN_ACTIVE;
    begin();
    service_settings(core_service(b.core, 0))->restart_tries = 2;
    fails(ON_N2, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, service_settings(core_service(b.core, 0))->restart_grace_ms);
    for (int i = 0; i < 3; i++) {
        bench_end(&b, ORDER_RESTART, "n1", RESULT_DECLINED);
        bench_wait(&b, 29000);
        ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
        bench_wait(&b, 1000);
    }
}

static const struct {
    enum cause cause;
    uint32_t grace_ms, spared_s;
} warm_ups[] = {{CAUSE_REFUSED, DEFAULT_GRACE_MS, 300},
                {CAUSE_WRONG, DEFAULT_GRACE_MS, 300},
                {CAUSE_HUNG, DEFAULT_GRACE_MS, 0},
                {CAUSE_REFUSED, 20000, 40}};

TEST(the_second_restart_spares_a_warm_up, .rows = COUNT_OF(warm_ups))
{
    draft.members[0][1] = 0;
    begin();
    service_settings(core_service(b.core, 0))->restart_grace_ms = warm_ups[_i].grace_ms;
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_uint_eq(spared_s(), 0);
    bench_done(&b, ORDER_RESTART, "n1");
    fails(ON_N1, warm_ups[_i].cause);
    bench_wait(&b, 31000);
    fails(ON_N1, warm_ups[_i].cause);
    ck_assert_uint_eq(spared_s(), warm_ups[_i].spared_s);
}

TEST(errors_that_came_before_the_restart_are_no_warm_up)
{
    draft.members[0][1] = 0;
    begin();
    fails(ON_N1, CAUSE_WRONG);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, 31000);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(spared_s(), 0);
}

TEST(the_active_member_waits_for_a_standby_that_has_failed_just_before)
{
    begin();
    fails(ON_N2, CAUSE_WRONG);
    bench_done(&b, ORDER_RESTART, "n2");
    fails(ON_N2, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_WRONG);
    bench_wait(&b, 10000);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), 0);
}

TEST(a_short_error_of_all_members_restarts_none)
{
    begin();
    struct opinion_change doubted = {.check = ON_N2,
                                     .state = STATE_OK,
                                     .text = "so",
                                     .suspect = STATE_CRITICAL,
                                     .attempts = 1,
                                     .cause = CAUSE_WRONG};
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {1, b.core->policy_index, &doubted, 1}});
    fails(ON_N1, CAUSE_WRONG);
    bench_wait(&b, 500);
    fails(ON_N2, CAUSE_WRONG);
    bench_wait(&b, 5000);
    ck_assert(restarts(ON_N1) + restarts(ON_N2) == 0 && !leaves("n1"));
    bench_wait(&b, 1000);
    fails(ON_N1, CAUSE_WRONG);
    fails(ON_N2, CAUSE_WRONG);
    bench_done(&b, ORDER_RESTART, "n2");
    fails(ON_N2, CAUSE_REFUSED);
    bench_wait(&b, 25000);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), 0);
    fails(ON_N2, CAUSE_WRONG);
    fails(ON_N1, CAUSE_WRONG);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

TEST(a_start_that_follows_a_futile_restart_is_not_given_up_at_once)
{
    draft.run = RUN_ACTIVE;
    begin();
    int64_t grace_ms = service_settings(core_service(b.core, 0))->restart_grace_ms;
    fails(ON_N2, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, grace_ms);
    bench_done(&b, ORDER_STOP, "n1");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_DONE);
    bench_done(&b, ORDER_START, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    bench_wait(&b, grace_ms + 1000);
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n2") + bench_order(&b, ORDER_RESTART, "n2"), 0);
}

static void allow_long_restarts(struct core *core)
{
    service_settings(core_service(core, 0))->restart_timeout_ms = 90000;
}

TEST(nor_do_they_wait_for_a_slow_restart_command, .rows = CASES)
{
    draft.adjust = allow_long_restarts;
    begin_case(_i);
    fails(ON_N1, CAUSE_REFUSED);
    bench_wait(&b, 3900);
    ck_assert(!leaves("n1"));
    bench_wait(&b, 100);
    ck_assert_int_eq(leaves("n1"), _i == BY_DEFAULT);
    bench_wait(&b, 80000);
    ck_assert_uint_eq(restarts(ON_N1), 1);
}

static void add_backups(struct core *core)
{
    for (int32_t node = N1; node <= N2; node++) {
        core_set_check_id(core, FIRST + node, node == N1 ? "node/n1/backup" : "node/n2/backup");
        core_check(core, FIRST + node)->scope = SCOPE_NODE;
        core_check(core, FIRST + node)->target = node;
        core_check(core, FIRST + node)->failover = true;
    }
}

static void add_backups_and_request(struct core *core)
{
    add_backups(core);
    add_address_check(core);
    core_check(core, SECOND + 1)->is_request = true;
}

static void begin_with(void (*adjust)(struct core *core))
{
    draft.more_checks = 2;
    draft.adjust = adjust;
    begin();
}

TEST(a_check_of_a_node_moves_a_working_service_without_an_outage)
{
    begin_with(add_backups);
    fails(FIRST, CAUSE_WRONG);
    ck_assert(leaves("n1") && restarts(ON_N1) == 0);
    ck_assert(health_serves(health_of_member(b.core, ON_N1)));
    ck_assert(health_serves(health_of_node(b.core, N1)));
}

TEST(a_check_that_fails_on_all_nodes_blocks_no_repair)
{
    begin_with(add_backups);
    fails(SECOND, CAUSE_WRONG);
    fails(FIRST, CAUSE_WRONG);
    ck_assert(!leaves("n1") && health_serves(health_of_service(b.core, 0)));
    bench_wait(&b, RETURN_MS);
    fails(ON_N1, CAUSE_REFUSED);
    bench_end(&b, ORDER_RESTART, "n1", RESULT_FAILED);
    ck_assert(leaves("n1"));
}

TEST(a_standby_whose_node_fails_a_check_is_better_than_none)
{
    begin_with(add_backups);
    fails(SECOND, CAUSE_WRONG);
    fails(ON_N1, CAUSE_REFUSED);
    bench_end(&b, ORDER_RESTART, "n1", RESULT_FAILED);
    hand_over("n1", "n2");
    ck_assert_uint_eq(restarts(ON_N2), 0);
}

TEST(a_check_of_a_node_restarts_no_service_that_cannot_leave)
{
    begin_with(add_backups);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    fails(FIRST, CAUSE_WRONG);
    bench_wait(&b, RETURN_MS);
    ck_assert(!leaves("n1") && restarts(ON_N1) == 0);
}

TEST(an_answer_at_the_address_outweighs_a_check_of_the_node)
{
    draft.more_checks = 3;
    draft.adjust = add_backups_and_request;
    begin();
    core_member(b.core, ON_N1)->checks = NONE;
    passes(SECOND + 1);
    fails(SECOND, CAUSE_WRONG);
    fails(FIRST, CAUSE_WRONG);
    ck_assert(health_serves(health_of_member(b.core, ON_N1)));
}

TEST(a_service_returns_to_a_failing_node_if_it_starts_nowhere_else)
{
    draft.run = RUN_ACTIVE;
    begin_with(add_backups);
    fails(ON_N2, CAUSE_REFUSED);
    fails(FIRST, CAUSE_WRONG);
    bench_done(&b, ORDER_STOP, "n1");
    fails(ON_N1, CAUSE_REFUSED);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_end(&b, ORDER_START, "n2", RESULT_FAILED);
    bench_done(&b, ORDER_STOP, "n2");
    bench_done(&b, ORDER_START, "n1");
    bench_done(&b, ORDER_HOLD, "n1");
    passes(ON_N1);
    bench_wait(&b, 2 * AVOID_MS);
    ck_assert_str_eq(bench_active(&b), "n1");
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
}

TEST(a_plugin_of_a_node_is_no_sign_of_life)
{
    begin_with(add_backups);
    core_check(b.core, FIRST)->is_opaque = true;
    core_mark_all_stale(b.core);
    bench_reach(&b, "n1", false);
    fails(ON_N1, CAUSE_SILENT);
    ck_assert_int_eq(health_of_node(b.core, N1).serving, SERVING_NO);
}

TEST(the_service_moves_to_the_first_node_whose_check_passes_again)
{
    begin_with(add_backups);
    fails(SECOND, CAUSE_WRONG);
    fails(FIRST, CAUSE_WRONG);
    passes(SECOND);
    ck_assert(leaves("n1"));
}

static void add_pages(struct core *core)
{
    for (int32_t member = ON_N1; member <= ON_N2; member++) {
        core_set_check_id(core, FIRST + member, member == ON_N1 ? "web/n1/page" : "web/n2/page");
        core_check(core, FIRST + member)->scope = SCOPE_MEMBER;
        core_check(core, FIRST + member)->target = member;
    }
}

static const struct {
    bool is_request, is_connection, has_thresholds; /* of the check without `failover` */
    bool is_other_thorough, is_down;
} pages[] = {{true, false, false, false, true},
             {true, false, false, true, false},
             {true, true, false, false, false},
             {true, false, true, false, false},
             {false, false, false, false, false}};

TEST(a_check_that_may_not_act_still_measures_clients, .rows = COUNT_OF(pages))
{
    begin_with(add_pages);
    struct check *page = core_check(b.core, FIRST);
    page->is_request = pages[_i].is_request;
    page->is_connection = pages[_i].is_connection;
    page->has_thresholds = pages[_i].has_thresholds;
    core_check(b.core, ON_N1)->is_request = pages[_i].is_other_thorough;
    fails(FIRST, CAUSE_WRONG);
    ck_assert_int_eq(health_of_service(b.core, 0).serving == SERVING_NO, pages[_i].is_down);
    ck_assert(!leaves("n1") && restarts(ON_N1) == 0);
}

/* The first check of each member is a plugin, and the second a request. */
static void add_requests(struct core *core)
{
    add_pages(core);
    for (int32_t i = FIRST; i <= SECOND; i++)
        core_check(core, i)->failover = core_check(core, i)->is_request = true;
}

static void fail_plugins(void)
{
    begin_with(add_requests);
    fails(ON_N1, CAUSE_WRONG);
    bench_wait(&b, 2000);
    fails(ON_N2, CAUSE_WRONG);
    bench_wait(&b, 2000);
    ck_assert_uint_eq(restarts(ON_N1), 0);
    ck_assert(restarts(ON_N2) == 1 && !leaves("n1"));
    bench_done(&b, ORDER_RESTART, "n2");
}

TEST(a_plugin_that_fails_everywhere_does_not_interrupt_a_member_that_answers)
{
    fail_plugins();
    passes(ON_N2);
    fails(ON_N1, CAUSE_HUNG);
    ck_assert(restarts(ON_N1) == 1 || leaves("n1"));
}

TEST(nor_does_it_keep_the_address_from_the_only_member_that_answers)
{
    fail_plugins();
    bench_wait(&b, 5000);
    ck_assert(!core_is_fit(b.core, ON_N2, NULL));
    fails(FIRST, CAUSE_SILENT);
    bench_reach(&b, "n1", false);
    ck_assert(core_is_fit(b.core, ON_N2, NULL));
}

TEST(a_member_that_answers_gets_a_single_restart_for_its_plugin)
{
    begin_with(add_requests);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    fails(ON_N1, CAUSE_WRONG);
    bench_wait(&b, 3000);
    bench_done(&b, ORDER_RESTART, "n1");
    for (int i = 0; i < 10; i++) {
        bench_wait(&b, 30000);
        fails(ON_N1, CAUSE_WRONG);
        ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n1"), 0);
    }
    fails(FIRST, CAUSE_REFUSED);
    fails(ON_N1, CAUSE_REFUSED);
    ck_assert_uint_ne(bench_order(&b, ORDER_RESTART, "n1"), 0);
}

static void add_plugins_of_nodes(struct core *core)
{
    add_backups(core);
    for (int32_t node = N1; node <= N2; node++)
        core_check(core, FIRST + node)->is_opaque = core_check(core, ON_N1 + node)->is_request =
            true;
}

TEST(the_other_node_is_checked_before_a_plugin_moves_a_working_service, .rows = 2)
{
    begin_with(add_plugins_of_nodes);
    fails(FIRST, CAUSE_WRONG);
    ck_assert(!leaves("n1") && verdict_is_outdated(b.core, SECOND));
    if (_i)
        fails(SECOND, CAUSE_WRONG);
    bench_wait(&b, 3000);
    ck_assert_int_eq(leaves("n1"), !_i);
}

TEST(a_node_is_checked_again_when_the_other_one_recovers_first)
{
    begin_with(add_plugins_of_nodes);
    fails(SECOND, CAUSE_WRONG);
    fails(FIRST, CAUSE_WRONG);
    bench_wait(&b, 30000);
    passes(SECOND);
    ck_assert(!leaves("n1") && verdict_is_outdated(b.core, FIRST));
}

TEST(a_requested_restart_leaves_time_for_a_slow_start)
{
    draft.members[0][1] = 0;
    begin();
    bench_ask(&b, VERB_RESTART, "web", "n1");
    bench_done(&b, ORDER_RESTART, "n1");
    fails(ON_N1, CAUSE_REFUSED);
    bench_wait(&b, 25000);
    ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n1"), 0);
    bench_wait(&b, 6000);
    ck_assert_uint_ne(bench_order(&b, ORDER_RESTART, "n1"), 0);
}

TEST(a_plugin_that_cannot_run_does_not_outweigh_a_request, .rows = 2)
{
    begin_with(add_requests);
    core_check(b.core, FIRST)->is_connection = core_check(b.core, SECOND)->is_connection = _i;
    bench_see(&b, 1, ON_N1, STATE_UNKNOWN, CAUSE_LOCAL);
    bench_see(&b, 1, ON_N2, STATE_UNKNOWN, CAUSE_LOCAL);
    ck_assert_int_eq(health_of_service(b.core, 0).serving, _i ? SERVING_UNMEASURED : SERVING_YES);
    ck_assert_int_eq(health_recorded_state(health_of_service(b.core, 0), STATE_UNKNOWN),
                     _i ? STATE_UNKNOWN : STATE_WARNING);
    ck_assert(!core_is_fit(b.core, ON_N2, NULL));
    fails(FIRST, CAUSE_REFUSED);
    bench_end(&b, ORDER_RESTART, "n1", RESULT_FAILED);
    ck_assert_int_eq(leaves("n1"), !_i);
    if (_i)
        return;
    hand_over("n1", "n2");
    passes(FIRST);
    passes(ON_N1);
    bench_wait(&b, 120000);
    ck_assert(!leaves("n2"));
}

static void add_site(struct core *core)
{
    for (int32_t i = FIRST; i <= SECOND; i++) {
        core_set_check_id(core, i, i == FIRST ? "node/n3/ping" : "node/n3/page");
        core_check(core, i)->scope = SCOPE_NODE;
        core_check(core, i)->target = 2;
    }
    core_check(core, FIRST)->is_ping = core_check(core, SECOND)->is_request = true;
    core_node(core, 2)->is_seen_only = true;
}

static const struct {
    enum cause ping, page;
    bool is_down, loses_uptime;
} sites[] = {{CAUSE_SILENT, CAUSE_NONE, false, false},
             {CAUSE_SILENT, CAUSE_SILENT, true, true},
             {CAUSE_NONE, CAUSE_WRONG, false, true}};

TEST(a_host_is_judged_by_its_requests_before_its_pings, .rows = COUNT_OF(sites))
{
    draft.nodes = 3;
    begin_with(add_site);
    bench_reach(&b, "n3", false);
    if (sites[_i].ping != CAUSE_NONE)
        fails(FIRST, sites[_i].ping);
    if (sites[_i].page != CAUSE_NONE)
        fails(SECOND, sites[_i].page);
    ck_assert_int_eq(health_of_node(b.core, 2).serving == SERVING_NO, sites[_i].is_down);
    ck_assert_int_eq(health_uptime_state(b.core, 2) == STATE_CRITICAL, sites[_i].loses_uptime);
}
