/* ORDERED under the planner, also if commands fail. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/verdicts/health.h"
#include "tests/plan/stack.h"

SUITE(.teardown = stack_close);

/* The restart of files fails, so that it has to leave n1. */
static void break_files(void)
{
    service(FILES)->can_restart = false;
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
}

TEST(a_group_stops_from_the_top_and_starts_from_the_bottom)
{
    stack_open((struct stack){.is_group = true});
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    expect(STOPS "stop files n1, " STARTS_ON("n2"));
    expect_all_on(1);
}

TEST(a_failure_from_a_pause_is_checked_again_before_a_restart, .rows = 4)
{
    bool is_of_all = _i & 1, is_repaired = _i & 2;
    stack_open((struct stack){.is_group = true});
    bench_ask(&b, is_of_all ? VERB_PAUSE : VERB_PAUSE_OBJECT, is_of_all ? "" : "files", "");
    bench_say(&b, 1, WEB_N1, STATE_CRITICAL);
    bench_wait(&b, 20000);
    bench_ask(&b, is_of_all ? VERB_RESUME : VERB_RESUME_OBJECT, is_of_all ? "" : "files", "");
    expect("");
    bench_wait(&b, 100);
    bench_say(&b, 1, WEB_N1, is_repaired ? STATE_OK : STATE_CRITICAL);
    expect(is_repaired ? "" : "restart web n1, ");
}

TEST(dependants_that_do_not_follow_keep_their_place_and_address)
{
    stack_open((struct stack){.is_group = false});
    uint64_t grant = core_vip(b.core, 0)->order;
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    expect(STOPS "stop files n1, start files n2, start app n1, start web n1, ");
    ck_assert_uint_eq(core_vip(b.core, 0)->order, grant);
}

TEST(a_failed_stop_ends_a_drain_and_the_others_start_again, .rows = 2)
{
    stack_open((struct stack){.is_group = true, .has_fences = _i});
    failing = "stop app n1, ";
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    expect(STOPS);
    bench_wait(&b, 2000); /* The checks of app run again. */
    expect("start web n1, ");
    expect_all_on(0);
    ck_assert_int_eq(service(FILES)->rule, RULE_STOP_FAILED);
    failing = "";
    bench_wait(&b, core_next_deadline(b.core) - b.core->at_ms);
    expect(STOPS "stop files n1, " STARTS_ON("n2"));
}

TEST(a_stop_without_an_answer_is_awaited_until_its_timeout, .rows = 2)
{
    stack_open((struct stack){.is_group = false});
    char done[LINE_SIZE] = "";
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    while (ledger_awaited(service(FILES)) != COMMAND_STOP)
        ck_assert(stack_end_order(done));
    bench_reach(&b, "n1", false);
    bench_tell(&b, ORDER_STOP, service(FILES)->order, "files", "n1", RESULT_UNKNOWN);
    bench_wait(&b, _i == 0 ? 1 : service_settings(service(FILES))->stop_timeout_ms);
    ck_assert_int_eq(ledger_is_moving(service(FILES)), _i == 0);
    bench_reach(&b, "n1", true);
    ck_assert_int_eq(text_starts_with(stack_carry_out(), "stop files n1, start files n2, "),
                     _i == 0);
}

TEST(an_outage_turns_a_stuck_drain_into_a_failover, .rows = 2)
{
    stack_open((struct stack){.is_group = true, .has_fences = true});
    failing = _i ? "stop files n1, " : "stop app n1, ";
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    stack_carry_out();
    bench_wait(&b, 2000);
    stack_carry_out();
    ck_assert_int_eq(service(FILES)->verdict, STATE_WARNING);
    break_files();
    ck_assert_ptr_nonnull(strstr(stack_carry_out(), "fence"));
    expect_all_on(1);
}

TEST(a_new_definition_that_has_to_wait_holds_no_failover)
{
    stack_open((struct stack){.is_group = true});
    failing = "stop app n1, ";
    ck_assert(ledger_note_redefinition(b.core, FILES, 1));
    bench_wait(&b, 1);
    expect(STOPS);
    bench_wait(&b, 2000);
    expect("start web n1, ");
    failing = "";
    service(WEB)->can_restart = false;
    bench_wait(&b, 1000);
    bench_say(&b, 1, WEB_N1, STATE_CRITICAL);
    expect(STOPS "stop files n1, " STARTS_ON("n2"));
}

TEST(what_a_failed_stop_has_ended_starts_again_in_place)
{
    stack_open((struct stack){.is_group = true});
    service(APP)->can_restart = false;
    failing = "stop app n1, ";
    bench_ask(&b, VERB_STOP, "files", "");
    expect(STOPS);
    failing = "";
    bench_wait(&b, 1000);
    bench_say(&b, 1, APP_N1, STATE_CRITICAL);
    bench_ask(&b, VERB_START, "files", "");
    ck_assert(text_starts_with(stack_carry_out(), "stop app n1, start app n1, "));
    ck_assert_int_eq(service(FILES)->active, FILES_N1);
}

TEST(a_follower_outlasts_a_short_loss_of_its_new_node)
{
    char done[LINE_SIZE] = "";
    stack_open((struct stack){.is_group = true});
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    while (ledger_awaited(service(APP)) != COMMAND_START)
        ck_assert(stack_end_order(done));
    bench_reach(&b, "n2", false);
    bench_wait(&b, 1000);
    ck_assert(ledger_is_moving(service(WEB)));
}

TEST(a_failed_stop_holds_a_failover_without_a_fence_device)
{
    stack_open((struct stack){.is_group = true});
    failing = "stop web n1, ";
    break_files();
    expect("stop web n1, ");
    expect_all_on(0);
}

TEST(with_one_it_costs_the_node)
{
    stack_open((struct stack){.is_group = true, .has_fences = true});
    failing = "stop web n1, ";
    break_files();
    ck_assert(text_starts_with(stack_carry_out(), "stop web n1, "));
    bench_wait(&b, b.core->fence_after_ms);
    stack_carry_out();
    ck_assert(node_is_off(core_node(b.core, 0)));
    expect_all_on(1);
}

TEST(a_failover_enforces_the_stop_of_a_dependant_that_has_its_own_reason, .rows = 2)
{
    stack_open((struct stack){.is_group = false, .has_fences = true});
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    stack_carry_out();
    failing = "stop web n2, ";
    bench_ask(&b, _i ? VERB_STOP : VERB_MAINTENANCE_ON, _i ? "web" : "", _i ? "" : "n2");
    expect("stop web n2, ");
    service(FILES)->can_restart = false;
    ledger_forget_place(service(FILES));
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    char done[LINE_SIZE] = "";
    for (int i = 0; i < 20 && strstr(done, "fence") == NULL; i++)
        if (!stack_end_order(done))
            bench_wait(&b, b.core->fence_after_ms);
    ck_assert_ptr_nonnull(strstr(done, "fence node n2"));
}

TEST(nothing_moves_when_the_nodes_return_one_after_the_other, .rows = 2)
{
    stack_open((struct stack){.is_group = true, .has_fences = true});
    bench_reach(&b, "n2", false);
    bench_reach(&b, "n1", false);
    bench_wait(&b, 15000);
    bench_reach(&b, "n2", true);
    stack_carry_out();
    bench_wait(&b, _i ? 3000 : 1000);
    stack_carry_out();
    ck_assert_int_eq(service(FILES)->active, _i ? FILES_N2 : FILES_N1);
}

static bool is_stopping_on_n1(int32_t which)
{
    struct bench_orders orders = bench_orders(&b);
    for (const struct order *o = orders.list; o < orders.list + orders.count; o++)
        if (o->kind == ORDER_STOP && o->node == 0 && o->service == which)
            return true;
    return false;
}

/* The row is the last start that has ended when the node returns. */
TEST(a_node_that_returns_during_the_move_of_its_group_is_stopped_from_the_top, .rows = 3)
{
    static const char *const starts[] = {"start files n2", "start app n2", "start web n2"};
    char done[LINE_SIZE] = "";
    stack_open((struct stack){.is_group = true});
    for (int32_t i = 0; i < SERVICES; i++)
        service(i)->fencing = FENCING_NONE;
    bench_reach(&b, "n1", false);
    for (int i = 0; i < 100 && strstr(done, starts[_i]) == NULL; i++)
        if (!stack_end_order(done))
            bench_wait(&b, 500);
    ck_assert_ptr_nonnull(strstr(done, starts[_i]));
    bench_reach(&b, "n1", true);
    do {
        ck_assert_msg(!is_stopping_on_n1(APP) || strstr(done, "stop web n1") != NULL, "%s", done);
        ck_assert_msg(!is_stopping_on_n1(FILES) || strstr(done, "stop app n1") != NULL, "%s", done);
    } while (stack_end_order(done));
    ck_assert_ptr_nonnull(strstr(done, "stop files n1"));
    expect_all_on(1);
}

TEST(a_late_timeout_restarts_no_member_of_a_node_that_has_returned)
{
    stack_open((struct stack){.is_group = false});
    struct opinion_change timeout = {
        .check = WEB_N2, .state = STATE_CRITICAL, .text = "timeout", .cause = CAUSE_SILENT};
    service(WEB)->run = RUN_EVERYWHERE;
    bench_reach(&b, "n2", false);
    bench_reach(&b, "n2", true);
    bench_wait(&b, 1000);
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {1, b.core->policy_index, &timeout, 1}});
    expect("");
    bench_wait(&b, RETURN_MS);
    expect("restart web n2, ");
}

TEST(a_failed_start_gives_up_the_node_for_the_whole_group)
{
    stack_open((struct stack){.is_group = true});
    failing = "start web n2, ";
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    expect(STOPS "stop files n1, " STARTS_ON(
        "n2") "stop web n2, stop app n2, stop files n2, " STARTS_ON("n1"));
    expect_all_on(0);
}

static void freeze_n1(const char *why)
{
    bench_take(
        &b, (struct fact){
                .kind = FACT_REACH,
                .reach = {
                    .controller = 1, .node = "n1", .reachable = true, .text = "", .frozen = why}});
}

TEST(no_node_is_fenced_for_a_failed_start_that_has_no_other_place)
{
    char done[LINE_SIZE] = "";
    stack_open((struct stack){.is_group = false, .has_fences = true});
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    while (ledger_awaited(service(WEB)) != COMMAND_START)
        ck_assert(stack_end_order(done));
    freeze_n1("for a repair");
    bench_reach(&b, "n2", false);
    bench_tell(&b, ORDER_START, service(WEB)->order, "web", "n2", RESULT_UNKNOWN);
    bench_wait(&b, b.core->fence_after_ms);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n2"), 0);
    freeze_n1("");
    bench_say(&b, 1, WEB_N2, STATE_CRITICAL);
    bench_wait(&b, service_settings(service(WEB))->stop_timeout_ms);
    ck_assert_ptr_nonnull(strstr(stack_carry_out(), "start web n1"));
}

TEST(a_group_does_not_return_to_a_node_where_it_has_just_failed)
{
    stack_open((struct stack){.is_group = true});
    failing = "start web n2, ";
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    stack_carry_out();
    failing = "start web n1, ";
    service(WEB)->can_restart = false;
    bench_wait(&b, AVOID_ALONE_MS);
    core_change_member(b.core, core_member(b.core, WEB_N1))->avoid_until_ms = b.at_ms + AVOID_MS;
    ledger_forget_place(service(WEB));
    bench_say(&b, 1, WEB_N1, STATE_CRITICAL);
    ck_assert_ptr_null(strstr(stack_carry_out(), "stop files"));
    bench_wait(&b, AVOID_MS - AVOID_ALONE_MS);
    ck_assert_ptr_nonnull(strstr(stack_carry_out(), "start web n2"));
}

TEST(a_follower_joins_a_head_that_cannot_leave_a_drained_node)
{
    stack_open((struct stack){.is_group = true});
    bench_reach(&b, "n2", false);
    bench_ask(&b, VERB_STOP, "web", "");
    expect("stop web n1, ");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    bench_ask(&b, VERB_START, "web", "");
    expect("start web n1, ");
}

TEST(a_failed_stop_is_not_sent_again_while_its_step_is_awaited)
{
    stack_open((struct stack){.is_group = true});
    failing = "stop web n1, ";
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    b.effects.is_logged = true;
    char done[LINE_SIZE] = "";
    ck_assert(stack_end_order(done));
    ck_assert(!stack_end_order(done));
}

TEST(a_restart_whose_dependant_does_not_stop_is_not_made_and_costs_no_budget)
{
    stack_open((struct stack){.is_group = true});
    failing = "stop web n1, ";
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    ck_assert_ptr_null(strstr(stack_carry_out(), "files"));
    ck_assert_uint_eq(core_member_more(b.core, core_member(b.core, FILES_N1))->restarts.count, 0);
}

TEST(a_paused_group_follows_a_request_in_order)
{
    stack_open((struct stack){.is_group = true});
    bench_ask(&b, VERB_PAUSE_OBJECT, "files", "");
    bench_ask(&b, VERB_FAILOVER, "files", "n2");
    expect(STOPS "stop files n1, " STARTS_ON("n2"));
    bench_ask(&b, VERB_RESTART, "files", "");
    expect("stop web n2, stop app n2, restart files n2, start app n2, start web n2, ");
}

TEST(a_start_that_the_checks_do_not_confirm_is_not_undone_during_a_pause, .rows = 2)
{
    stack_open((struct stack){.is_group = false});
    bench_say(&b, 1, WEB_N2, STATE_CRITICAL);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    expect("stop web n1, start web n2, ");
    if (_i == 1)
        bench_ask(&b, VERB_PAUSE, "", "");
    bench_wait(&b, service_settings(service(WEB))->restart_grace_ms);
    ck_assert_int_eq(bench_order(&b, ORDER_STOP, "n2") != 0, _i == 0);
}

TEST(a_paused_dependant_holds_nothing_up)
{
    stack_open((struct stack){.is_group = false});
    bench_ask(&b, VERB_PAUSE_OBJECT, "web", "");
    bench_ask(&b, VERB_RESTART, "files", "");
    expect("stop app n1, restart files n1, start app n1, ");
}

static void report_boot(uint64_t boot)
{
    bench_take(&b, (struct fact){.kind = FACT_REACH,
                                 .reach = {.controller = 1,
                                           .node = "n1",
                                           .reachable = true,
                                           .text = "",
                                           .frozen = "",
                                           .boot = boot}});
}

TEST(after_a_boot_nothing_starts_on_an_old_result)
{
    stack_open((struct stack){.is_group = true});
    report_boot(1);
    report_boot(2);
    bench_say(&b, 1, APP_N1, STATE_CRITICAL);
    expect("");
    ck_assert_int_eq(service(APP)->rule, RULE_DEPENDENCY);
    bench_say(&b, 1, FILES_N1, STATE_CRITICAL);
    expect(STOPS "restart files n1, ");
    bench_say(&b, 1, FILES_N1, STATE_OK);
    ck_assert(text_starts_with(stack_carry_out(), "start app n1, "));
}

/* Answers the open probe of this member on n2, which finds it running. */
static void find_on_n2(int32_t member)
{
    uint64_t order = probe_of(b.core, member)->order;
    const char *name = service_name(service(core_member(b.core, member)->service));
    ck_assert_uint_ne(order, 0);
    bench_take(
        &b, (struct fact){.kind = FACT_OUTCOME,
                          .outcome = {ORDER_PROBE, order, name, "n2", RESULT_DONE, PROBE_ACTIVE}});
}

TEST(a_stack_that_a_standby_has_started_is_stopped_from_the_top, .rows = 2)
{
    stack_open((struct stack){.is_group = true});
    failing = _i ? "stop app n2, " : "";
    for (int32_t i = WEB_N2; i < MEMBERS; i += 2) {
        struct member_probe *probe = &core_change_member(b.core, core_member(b.core, i))->probe;
        probe->monitor = MONITOR_AGENT;
        probe->begun_ms = b.at_ms;
    }
    bench_wait(&b, 1000);
    bench_say(&b, 1, FILES_N2, STATE_WARNING);
    find_on_n2(FILES_N2);
    find_on_n2(APP_N2);
    find_on_n2(WEB_N2);
    expect(_i ? "stop web n2, stop app n2, " : "stop web n2, stop app n2, stop files n2, ");
    expect_all_on(0);
    struct health health = health_of_service(b.core, APP);
    ck_assert(health_serves(health) && health.is_twice == _i);
    ck_assert_int_eq(health_state(health, STATE_OK), _i ? STATE_CRITICAL : STATE_OK);
}
