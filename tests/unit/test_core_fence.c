/* What may still run, or answer, on a node that nobody can ask: rules 16 and 23, hooks, and the
 * checks' word at the end of a move. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/verdicts/controllers.h"

#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/diagnosis/diagnose.h"
#include "tests/harness/harness.h"

static struct bench b;
static struct draft draft;

static void teardown(void)
{
    bench_close(&b);
}

static struct service *web(void)
{
    return core_service(b.core, 0);
}

static struct node *n1(void)
{
    return core_node(b.core, 0);
}

static void with_devices(struct core *core)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->fence_timeout_ms = 20000;
    core->fence_after_ms = 5000;
    core->fences_max = 1;
    core->fences_window_ms = 3600000;
}

static void setup(void)
{
    draft = draft_pair();
    draft.run = RUN_ACTIVE;
    draft.adjust = with_devices;
}

static void open_settled(void)
{
    bench_open(&b, &draft);
    bench_settle(&b);
}

/* n1 is silent, to the checks and to the actor. */
static void lose_n1(void)
{
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
}

static const struct {
    const char *board; /* the second controller is absent */
    uint32_t rules;
    bool fences;
} blind_leaders[] = {{"VV", RULES_ISOLATED_LEADER, false},
                     {"VV", RULES_SAFE, true},
                     {"V", RULES_ISOLATED_LEADER, true},
                     {"VVW", RULES_ISOLATED_LEADER, true}};

TEST(test_rule_23_a_blind_leader_that_lost_all_controllers_fences_nothing,
     .rows = COUNT_OF(blind_leaders))
{
    open_settled();
    bench_board(&b, blind_leaders[_i].board);
    bench_presence(&b, 1, true, 1);
    bench_presence(&b, 2, false, 0);
    b.core->rules = blind_leaders[_i].rules;
    bench_reach_from(&b, 1, "n2", true);
    bench_reach_from(&b, 1, "n1", false);
    bench_say(&b, 1, 1, STATE_OK);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, PHASE_FENCING);
    bench_sight(&b, 1, false);
    bench_wait(&b, 5000);
    ck_assert_int_eq(bench_order(&b, ORDER_FENCE, "n1") != 0, blind_leaders[_i].fences);
    bench_sight(&b, 1, true);
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

TEST(test_rule_23_a_silent_node_is_off_before_the_service_starts)
{
    open_settled();
    lose_n1();
    ck_assert_int_eq(web()->phase, PHASE_FENCING);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0); /* perhaps it is a moment only */
    int64_t fence_ms = b.at_ms + 5000;
    bench_wait(&b, core_next_deadline(b.core) - b.at_ms); /* Its address expires first. */
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
    ck_assert_int_eq(core_next_deadline(b.core), fence_ms);
    bench_wait(&b, fence_ms - b.at_ms);
    ck_assert(bench_told(&b, EVENT_DECISION, "switch n1 off: web may still run there (rule 23"));
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
    bench_done(&b, ORDER_FENCE, "n1");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_FREE); /* what is off answers for nothing */
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
    bench_done(&b, ORDER_START, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    bench_say(&b, 1, 1, STATE_OK);
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

/* Under its new name it is not known to run anywhere. */
TEST(test_a_service_whose_runner_is_silent_keeps_its_name)
{
    open_settled();
    lose_n1();
    draft.service_names[0] = "shop";
    ck_assert(!bench_adopt(&b, &draft));
    ck_assert_ptr_nonnull(strstr(b.refusal, "'web' may still run on 'n1'"));
}

/* What an agent lacks for a start it may lack for a stop, too: that costs no node. */
TEST(test_a_standby_that_is_not_to_run_is_no_problem)
{
    struct diagnosis diagnosis;
    open_settled();
    bench_say(&b, 1, 1, STATE_CRITICAL);
    diagnose_member(b.core, 1, &diagnosis);
    ck_assert(core_is_idle(b.core, 1) && diagnosis.kind == DIAGNOSIS_NONE);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    diagnose_member(b.core, 0, &diagnosis);
    ck_assert(!core_is_idle(b.core, 0) && diagnosis.kind != DIAGNOSIS_NONE);
    bench_reach(&b, "n2", false);
    ck_assert(!core_is_idle(b.core, 1));
}

TEST(test_rule_23_not_where_nothing_was_begun)
{
    open_settled();
    lose_n1();
    bench_wait(&b, 5000);
    bench_done(&b, ORDER_FENCE, "n1");
    bench_end(&b, ORDER_START, "n2", RESULT_DECLINED);
    ck_assert(bench_told(&b, EVENT_SERVICE, "n2 did not take over"));
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n2"), 0);
    ck_assert_int_eq(web()->active, NONE);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_int_eq(core_node(b.core, 1)->fence, FENCE_IDLE);
}

/* The rows: its monitor passes, or it has no result in time. */
TEST(test_a_node_that_comes_back_is_not_left_before_its_monitor_has_run, .rows = 2)
{
    open_settled();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_UNKNOWN);
    bench_wait(&b, 4500);
    ck_assert_int_eq(web()->phase, PHASE_FENCING);
    bench_reach(&b, "n1", true);
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
    if (_i == 0)
        bench_say(&b, 1, 0, STATE_OK);
    bench_wait(&b, 2000);
    ck_assert_int_eq(bench_order(&b, ORDER_STOP, "n1") != 0, _i);
    ck_assert_str_eq(bench_active(&b), "n1");
}

TEST(test_rule_23_a_node_that_comes_back_is_asked_after_all)
{
    open_settled();
    lose_n1();
    bench_wait(&b, 3000);
    bench_reach(&b, "n1", true);
    ck_assert_int_eq(web()->phase, PHASE_STOPPING);
    bench_done(&b, ORDER_STOP, "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_int_eq(n1()->fence, FENCE_IDLE);
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
}

TEST(test_rule_23_a_device_that_fails_is_tried_again_later)
{
    open_settled();
    lose_n1();
    bench_wait(&b, 5000);
    bench_end(&b, ORDER_FENCE, "n1", RESULT_FAILED);
    ck_assert(bench_told(&b, EVENT_FENCE, "could not be switched off"));
    ck_assert_int_eq(web()->phase, PHASE_FENCING);
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + FENCE_AGAIN_MS);
    b.core->fences_max = 2;
    bench_wait(&b, FENCE_AGAIN_MS);
    bench_wait(&b, 20000 + ORDER_SLACK_MS); /* no answer is no success either */
    ck_assert_int_eq(n1()->fence, FENCE_FAILED);
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + 2 * FENCE_AGAIN_MS);
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
}

/* It has another name now, and nobody else may have it before n1 is off. */
TEST(test_rule_23_also_for_a_kept_address_with_a_new_name)
{
    draft.run = RUN_EVERYWHERE;
    draft.is_kept = true;
    open_settled();
    bench_reach(&b, "n1", false);
    draft.vip[0].address = "10.0.0.2";
    ck_assert(bench_adopt(&b, &draft));
    bench_wait(&b, 60000);
    ck_assert_int_eq(n1()->fence, FENCE_IDLE); /* nobody needs what has left the policy */
    draft.vip[0].address = "10.0.0.1";
    draft.vip[0].name = "entry";
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_int_eq(n1()->fence, FENCE_RUNNING);
    ck_assert(bench_told(&b, EVENT_DECISION, "it may still answer for 10.0.0.1"));
}

TEST(test_rule_23_has_a_budget)
{
    open_settled();
    lose_n1();
    bench_wait(&b, 5000);
    bench_end(&b, ORDER_FENCE, "n1", RESULT_FAILED);
    bench_wait(&b, FENCE_AGAIN_MS);
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
    bench_done(&b, ORDER_FENCE, "n1");
    bench_done(&b, ORDER_START, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    bench_say(&b, 1, 1, STATE_OK);
    bench_reach(&b, "n1", true);
    bench_wait(&b, 60000);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_reach(&b, "n2", false);
    bench_wait(&b, 5000);
    struct decision d;
    fence_decide(b.core, 1, NULL, &d);
    ck_assert_ptr_nonnull(strstr(d.text, "1 nodes were already switched off"));
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n2"), 0);
}

TEST(test_rule_23_what_an_operator_tried_pays_for_nothing)
{
    open_settled();
    b.core->fences_max = 0;
    bench_ask(&b, VERB_FENCE, "", "n1");
    lose_n1();
    bench_end(&b, ORDER_FENCE, "n1", RESULT_FAILED);
    bench_wait(&b, FENCE_AGAIN_MS);
    ck_assert_int_eq(web()->phase, PHASE_FENCING);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

TEST(test_rule_23_not_while_paused)
{
    open_settled();
    lose_n1();
    bench_ask(&b, VERB_PAUSE, "", "");
    ck_assert(bench_told(&b, EVENT_HOLD, "not switched off (rule 3, paused)"));
    bench_wait(&b, 5000);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
    bench_ask(&b, VERB_RESUME, "", "");
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

TEST(test_rule_23_goes_on_when_a_pause_ends_by_itself)
{
    open_settled();
    lose_n1();
    bench_ask_for(&b, VERB_PAUSE, "", 60000);
    bench_wait(&b, 59999);
    ck_assert_int_eq(n1()->fence, FENCE_IDLE);
    bench_wait(&b, 1);
    ck_assert_int_eq(n1()->fence, FENCE_RUNNING);
}

TEST(test_rule_23_not_while_another_controller_reaches_it)
{
    open_settled();
    bench_board(&b, "VV-");
    bench_presence(&b, 1, true, 1);
    bench_presence(&b, 2, true, 1);
    bench_reach_from(&b, 2, "n1", true);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_say(&b, 2, 0, STATE_CRITICAL);
    bench_end(&b, ORDER_STOP, "n1", RESULT_UNREACHABLE);
    bench_reach(&b, "n1", false);
    bench_wait(&b, 6000);
    struct decision d;
    fence_decide(b.core, 0, NULL, &d);
    ck_assert_str_eq(d.text, "c2 still reaches n1 and should become the leader first");
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
    bench_reach_from(&b, 2, "n1", false);
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

/* c2 reaches n1 alone, and c1 n2 alone: neither gets to lead for it. */
TEST(test_rule_23_not_left_for_ever_to_who_will_not_lead)
{
    open_settled();
    bench_board(&b, "VV-");
    bench_presence(&b, 1, true, 1);
    bench_presence(&b, 2, true, 1);
    bench_reach(&b, "n2", true);
    bench_reach_from(&b, 2, "n1", true);
    bench_say(&b, 2, 0, STATE_CRITICAL);
    lose_n1();
    ck_assert_uint_eq(core_better_leader(b.core), 0);
    bench_wait(&b, FENCE_LEFT_MS - 1);
    ck_assert_int_eq(web()->phase, PHASE_FENCING);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
    bench_wait(&b, 1);
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

static void reach_n1(uint32_t controller, uint64_t boot)
{
    bench_take(&b, (struct fact){.kind = FACT_REACH,
                                 .reach = {.controller = controller,
                                           .node = "n1",
                                           .reachable = true,
                                           .text = "",
                                           .frozen = "",
                                           .boot = boot}});
}

TEST(test_rule_23_a_late_report_of_an_earlier_boot_is_no_restart, .rows = 2)
{
    open_settled();
    for (uint64_t boot = 1; boot <= 3; boot++)
        reach_n1(1, boot);
    lose_n1();
    bench_wait(&b, 5000);
    bench_take(&b, (struct fact){.kind = FACT_REACH,
                                 .reach = {.controller = 1,
                                           .node = "n1",
                                           .reachable = _i == 0,
                                           .text = "",
                                           .frozen = "",
                                           .boot = _i == 0 ? 2 : 1}});
    ck_assert_int_eq(n1()->fence, FENCE_RUNNING);
    reach_n1(1, 3);
    ck_assert_int_eq(n1()->fence, FENCE_RUNNING);
}

/* Its agent may say so later than the node, and a new leader would switch it off once more. */
TEST(test_rule_23_a_node_that_restarted_was_off, .rows = 3)
{
    static const struct {
        uint32_t controller;
        uint64_t boot;
    } reports[] = {{1, 2}, {1, 1}, {CONTROLLERS_MAX + 1, 2}}; /* the last one is malformed */
    open_settled();
    reach_n1(1, 1);
    lose_n1();
    bench_wait(&b, 5000);
    uint64_t fence = bench_order(&b, ORDER_FENCE, "n1");
    ck_assert_uint_ne(fence, 0);
    reach_n1(reports[_i].controller, reports[_i].boot);
    ck_assert_int_eq(bench_order(&b, ORDER_FENCE, "n1") == 0, _i == 0);
    if (_i > 0)
        return;
    bench_tell(&b, ORDER_FENCE, fence, "n1", "n1", RESULT_DONE);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_IDLE);
    ck_assert_int_eq(core_node(b.core, 0)->reach, REACH_UP);
    bench_leader(&b, 1);
    ck_assert_int_eq(core_node(b.core, 0)->reach, REACH_UP);
    bench_done(&b, ORDER_STOP, "n1"); /* it may have been started with the machine */
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
}

TEST(test_rule_23_a_planned_move_is_not_worth_a_node)
{
    open_settled();
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
    bench_wait(&b, 5000);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
    lose_n1(); /* now it cannot be asked any more */
    bench_wait(&b, 60000);
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

TEST(test_rule_23_a_stop_that_fails_when_it_is_down_is)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
    bench_wait(&b, 5000);
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

TEST(test_an_operator_has_a_node_switched_off)
{
    open_settled();
    bench_ask(&b, VERB_FENCE, "", "n9");
    ck_assert(!b.effects.is_accepted);
    bench_ask(&b, VERB_PAUSE, "", ""); /* what operators ask for is done */
    bench_ask(&b, VERB_FENCE, "", "n1");
    ck_assert(b.effects.is_accepted);
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
    bench_done(&b, ORDER_FENCE, "n1");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_ask(&b, VERB_RESUME, "", "");
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 19")); /* no word of the checks is needed */
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
}

TEST(test_an_operator_says_that_it_is_off)
{
    draft.adjust = NULL; /* no devices */
    open_settled();
    bench_ask(&b, VERB_FENCE, "", "n1");
    ck_assert(!b.effects.is_accepted);
    bench_ask(&b, VERB_FENCED, "", "n1");
    ck_assert_str_eq(b.effects.reply, "n1 answers: it is not off");
    lose_n1();
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED); /* and nothing was begun for it */
    ck_assert(bench_told(&b, EVENT_HOLD, "'ephorctl fence n1 --done'"));
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_ask(&b, VERB_FENCED, "", "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
    bench_reach(&b, "n1", true);
    ck_assert_int_eq(n1()->fence, FENCE_IDLE);
    ck_assert(bench_told(&b, EVENT_FENCE, "is back after it was off"));
}

static void required(struct core *core)
{
    with_devices(core);
    core_service(core, 0)->fencing = FENCING_REQUIRED;
}

TEST(test_fencing_required_time_does_not_free_an_address)
{
    draft.run = RUN_EVERYWHERE;
    draft.adjust = required;
    open_settled();
    lose_n1();
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    struct bench_orders orders = bench_orders(&b);
    ck_assert(orders.list[0].is_strict);
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
    bench_wait(&b, 5000);
    ck_assert(bench_told(&b, EVENT_DECISION, "it may still answer for 10.0.0.1"));
    bench_done(&b, ORDER_FENCE, "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n2"), 0);
}

static void none(struct core *core)
{
    core_service(core, 0)->fencing = FENCING_NONE;
}

TEST(test_fencing_none_goes_on_when_the_lease_is_over)
{
    draft.adjust = none;
    open_settled();
    lose_n1();
    ck_assert(bench_told(&b, EVENT_SERVICE, "because the policy sets fencing = \"none\""));
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
}

/* ---------------------------------------------------------------- roles */

static void roles(struct core *core)
{
    with_devices(core);
    core_service(core, 0)->can_promote = core_service(core, 0)->can_demote = true;
}

static void open_promoted(void)
{
    draft.run = RUN_EVERYWHERE;
    draft.adjust = roles;
    bench_open(&b, &draft);
    bench_say(&b, 1, 0, STATE_OK);
    bench_say(&b, 1, 1, STATE_OK);
    bench_reach(&b, "n2", true);
    bench_reach(&b, "n1", true);
    bench_done(&b, ORDER_PROMOTE, "n1");
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

TEST(test_a_role_moves_in_order)
{
    open_promoted();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert_uint_ne(bench_order(&b, ORDER_DEMOTE, "n1"), 0);
    bench_done(&b, ORDER_DEMOTE, "n1");
    ck_assert_uint_eq(bench_order(&b, ORDER_PROMOTE, "n2"), 0);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_str_eq(bench_active(&b), "n2");
}

/* Nothing else leads, and there is no other place. */
TEST(test_rule_12_who_came_back_as_a_standby_is_promoted_again)
{
    open_promoted();
    bench_wait(&b, 700000);
    bench_reach(&b, "n2", false);
    bench_say(&b, 1, 0, STATE_CRITICAL); /* n1 was booted: "read only" */
    bench_done(&b, ORDER_DEMOTE, "n1");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
    bench_done(&b, ORDER_PROMOTE, "n1");
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert_str_eq(bench_active(&b), "n1");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

/* ---------------------------------------------------------------- the end of a move */

TEST(test_a_move_ends_when_the_checks_agree)
{
    draft.can_restart = true;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    bench_say(&b, 1, 1, STATE_CRITICAL); /* it does not run there yet */
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_START, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_int_eq(web()->phase, PHASE_VERIFYING);
    ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n2"), 0); /* it was just started */
    bench_end(&b, ORDER_HOLD, "n2", RESULT_LOST); /* what is lost meanwhile is put back */
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
    bench_done(&b, ORDER_HOLD, "n2");
    bench_say(&b, 1, 1, STATE_OK);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

static void long_grace(struct core *core)
{
    service_settings(core_service(core, 0))->restart_grace_ms = 2 * REGRANT_MS;
}

TEST(test_rule_15_also_at_the_end_of_a_move)
{
    draft.can_restart = true;
    draft.adjust = long_grace;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_START, "n2");
    for (int i = 0; i <= REGRANTS_MAX; i++) {
        bench_done(&b, ORDER_HOLD, "n2");
        bench_end(&b, ORDER_HOLD, "n2", RESULT_LOST);
    }
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_LOST);
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + REGRANT_MS);
    bench_wait(&b, REGRANT_MS);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
    ck_assert_int_eq(web()->phase, PHASE_VERIFYING);
}

TEST(test_a_target_that_does_not_work_is_left_for_the_next)
{
    draft.nodes = 3;
    draft.members[0][2] = 3;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_START, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    bench_wait(&b, 4000);
    ck_assert(bench_told(&b, EVENT_SERVICE, "n2 did not take over"));
    bench_done(&b, ORDER_STOP, "n2");
    bench_done(&b, ORDER_RELEASE, "n2");
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n1"), 0);
}

/* It works nowhere, or takes longer than it may. */
TEST(test_rule_10_holds_for_targets_that_do_not_work)
{
    int starts = 0;
    open_settled();
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    for (int i = 0; i < 100; i++) {
        struct bench_orders orders = bench_orders(&b);
        for (uint32_t k = 0; k < orders.count; k++) {
            const struct order *o = &orders.list[k];
            starts += o->kind == ORDER_START;
            if (o->kind != ORDER_HOLD || o->acquire)
                bench_done(&b, o->kind, core_node(b.core, o->node)->name);
        }
        bench_wait(&b, 1000);
    }
    ck_assert_int_le(starts, 3);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_int_eq(bench_rule(&b), RULE_MOVE_BUDGET);
}

/* ---------------------------------------------------------------- hooks */

static void hooks(struct core *core)
{
    service_settings(core_service(core, 0))->before_timeout_ms =
        service_settings(core_service(core, 0))->after_timeout_ms = 2000;
}

static void open_with_hooks(void)
{
    draft.run = RUN_EVERYWHERE;
    draft.adjust = hooks;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 2; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n2", true);
    bench_reach(&b, "n1", true);
}

/* Its end, its time or a failure of the service end the waiting. */
TEST(test_a_move_may_wait_for_the_hook_after_it, .rows = 3)
{
    open_with_hooks();
    core_service(b.core, 0)->awaits_after = true;
    bench_done(&b, ORDER_BEFORE, "n1");
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(web()->phase, PHASE_VERIFYING);
    bench_wait(&b, 1000);
    ck_assert_int_eq(web()->phase, PHASE_VERIFYING);
    if (_i == 0)
        bench_end(&b, ORDER_AFTER, "n1", RESULT_FAILED);
    else if (_i == 1)
        bench_wait(&b, 1000 + ORDER_SLACK_MS);
    else
        bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, _i == 2 ? PHASE_PREPARING : PHASE_STEADY); /* for n2 */
    ck_assert_int_eq(bench_order(&b, ORDER_AFTER, "n1") != 0, _i == 2);
}

TEST(test_a_hook_that_still_runs_is_told)
{
    open_with_hooks();
    bench_done(&b, ORDER_BEFORE, "n1");
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_AFTER, "n1"), 0);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_BEFORE, "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert(bench_told(&b, EVENT_OUTCOME, "the hook after the previous move is still running"));
    ck_assert_uint_ne(bench_order(&b, ORDER_AFTER, "n2"), 0);
}

TEST(test_rule_30_a_hook_may_refuse_a_move)
{
    open_with_hooks();
    ck_assert_int_eq(web()->phase, PHASE_PREPARING);
    bench_end(&b, ORDER_BEFORE, "n1", RESULT_FAILED);
    ck_assert(bench_told(&b, EVENT_HOLD, "not moved to n1 (rule 30, hook)"));
    ck_assert_uint_ne(bench_order(&b, ORDER_BEFORE, "n2"), 0); /* another one may please it */
    bench_done(&b, ORDER_BEFORE, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_int_eq(web()->phase, PHASE_STEADY); /* nothing waits for the hook behind it */
    ck_assert_uint_ne(bench_order(&b, ORDER_AFTER, "n2"), 0);
    bench_end(&b, ORDER_AFTER, "n2", RESULT_FAILED);
    ck_assert_uint_eq(bench_order(&b, ORDER_AFTER, "n2"), 0);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

TEST(test_a_hook_that_gives_no_answer_does_not_hold_a_failover)
{
    draft.run = RUN_EVERYWHERE;
    draft.adjust = hooks;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 2; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n2", true);
    bench_reach(&b, "n1", true);
    bench_wait(&b, 2000 + ORDER_SLACK_MS);
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n1"), 0);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_wait(&b, 2000 + ORDER_SLACK_MS);
    ck_assert(bench_told(&b, EVENT_OUTCOME, "the hook after the move did not end in time"));
    ck_assert_int_eq(core_next_deadline(b.core), NEVER_MS);
}

/* ---------------------------------------------------------------- observing, flapping, nodes left
 */

static void observed(struct core *core)
{
    core_service(core, 0)->is_observed = true;
}

TEST(test_rule_28_observe_tells_and_does_nothing)
{
    draft.can_restart = true;
    draft.adjust = observed;
    bench_open(&b, &draft);
    bench_say(&b, 1, 0, STATE_OK);
    bench_say(&b, 1, 1, STATE_OK);
    bench_reach(&b, "n2", true);
    bench_reach(&b, "n1", true);
    ck_assert(bench_told(&b, EVENT_DECISION, "would move it to n1: the best fit member"));
    bench_wait(&b, 60000);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_wait(&b, 4000);
    ck_assert(bench_told(&b, EVENT_DECISION, "would move from n1 to n2"));
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_uint_eq(bench_orders(&b).count, 0);
    bench_ask(&b, VERB_FAILOVER, "web", "n1");
    ck_assert(!b.effects.is_accepted);
    bench_say(&b, 1, 0, STATE_OK); /* somebody else moved it back */
    bench_say(&b, 1, 1, STATE_CRITICAL);
    draft.adjust = NULL; /* from now on it acts: it is where it works */
    ck_assert(bench_adopt(&b, &draft));
    bench_done(&b, ORDER_PROBE, "n1");
    bench_done(&b, ORDER_PROBE, "n2");
    ck_assert_str_eq(bench_active(&b), "n1");
}

static void flaps(struct core *core)
{
    service_settings(core_service(core, 0))->flaps_max = 3;
    service_settings(core_service(core, 0))->flaps_window_ms = 600000;
}

/* Better than nobody, but not worth a move of what works. */
static uint32_t falls_of_n2(void)
{
    return core_member_more(b.core, core_member(b.core, 1))->falls.count;
}

TEST(test_one_failure_counts_once_although_its_controller_pauses)
{
    draft = draft_pair();
    draft.adjust = flaps;
    bench_open(&b, &draft);
    bench_settle(&b);
    for (int i = 0; i < 3; i++) {
        bench_say(&b, 1, 1, STATE_CRITICAL);
        bench_sight(&b, 1, false);
        ck_assert_int_eq(core_member(b.core, 1)->verdict, STATE_UNKNOWN);
        bench_sight(&b, 1, true);
    }
    ck_assert_uint_eq(falls_of_n2(), 1);
    bench_say(&b, 1, 1, STATE_OK);
    bench_say(&b, 1, 1, STATE_UNKNOWN);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_uint_eq(falls_of_n2(), 2);
}

TEST(test_a_member_does_not_flap_in_maintenance)
{
    draft = draft_pair();
    draft.adjust = flaps;
    bench_open(&b, &draft);
    bench_settle(&b);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_uint_eq(falls_of_n2(), 0);
}

TEST(test_a_member_that_flaps_comes_last)
{
    char reason[TEXT_SIZE];
    draft.run = RUN_EVERYWHERE;
    draft.adjust = flaps;
    open_settled();
    for (int i = 0; i < 3; i++) {
        ck_assert(core_is_ready(b.core, 1, reason));
        bench_say(&b, 1, 1, STATE_CRITICAL);
        bench_wait(&b, 1000);
        bench_say(&b, 1, 1, STATE_OK);
    }
    ck_assert(!core_is_ready(b.core, 1, reason));
    ck_assert_ptr_nonnull(strstr(reason, "it flaps: down 3 times"));
    ck_assert(core_is_fit(b.core, 1, reason));
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

static void few_nodes(struct core *core)
{
    core->failed_nodes_max = 1;
    core->failed_nodes_window_ms = 600000;
}

static void without_restart(struct core *core)
{
    core_service(core, 0)->can_restart = false;
}

TEST(test_rule_12_what_has_no_other_place_is_started_again)
{
    draft.adjust = without_restart;
    open_settled();
    bench_reach(&b, "n2", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_DECISION, "start it again"));
    bench_done(&b, ORDER_STOP, "n1");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD); /* it stays there meanwhile */
    bench_done(&b, ORDER_START, "n1");
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert_str_eq(bench_active(&b), "n1");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

TEST(test_rule_05_who_could_not_take_over_is_soon_tried_again_if_alone)
{
    char reason[TEXT_SIZE];
    open_settled();
    core_change_member(b.core, core_member(b.core, 1))->avoid_until_ms = b.at_ms + AVOID_MS;
    ck_assert(!core_is_fit(b.core, 1, reason));
    bench_wait(&b, AVOID_ALONE_MS);
    ck_assert(core_is_fit(b.core, 1, reason));
    ck_assert(!fit_is_ready(b.core, 1)); /* others first */
    bench_wait(&b, AVOID_MS - AVOID_ALONE_MS);
    ck_assert(fit_is_ready(b.core, 1));
}

TEST(test_rule_29_no_more_nodes_are_left_than_allowed)
{
    draft.run = RUN_EVERYWHERE;
    draft.nodes = 3;
    draft.services = 2;
    draft.members[0][2] = 3;
    draft.members[1][0] = 2;
    draft.members[1][1] = 3;
    draft.adjust = few_nodes;
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    bench_say(&b, 1, 3, STATE_CRITICAL); /* db on n2 */
    ck_assert_int_eq(core_service(b.core, 1)->rule, RULE_NODE_BUDGET);
    ck_assert_int_eq(core_service(b.core, 1)->plan_ms, b.at_ms + 600000);
    bench_wait(&b, 600000);
    ck_assert(bench_told(&b, EVENT_DECISION, "move from n2 to n3"));
}

SUITE(.setup = setup, .teardown = teardown);
