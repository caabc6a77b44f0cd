/* The numbered rules of "WHEN EPHOR ACTS": each acting, and each not acting. */
#include "orchestrator/core/addresses/vips.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;
static struct draft draft;

static void setup(void)
{
    draft = draft_pair();
}

static void teardown(void)
{
    bench_close(&b);
}

static void open_settled(void)
{
    bench_open(&b, &draft);
    bench_settle(&b);
}

static struct service *web(void)
{
    return core_service(b.core, 0);
}

TEST(test_rule_01_recovery_open)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    bench_say(&b, 1, 0, STATE_OK); /* better already: the move goes on */
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

TEST(test_rule_02_not_calm)
{
    open_settled();
    bench_calm(&b, 1, false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_NOT_CALM);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_calm(&b, 1, true);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_02_only_the_leader_counts)
{
    open_settled();
    bench_calm(&b, 2, false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_03_paused)
{
    open_settled();
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_PAUSED);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n1"), 0); /* the address stays */
    bench_ask(&b, VERB_RESUME, "", "");
    bench_say(&b, 1, 0, STATE_CRITICAL); /* rule 39 */
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_03_a_pause_ends_by_itself)
{
    open_settled();
    bench_ask_for(&b, VERB_PAUSE, "", 60000);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_PAUSED);
    ck_assert_int_le(core_next_deadline(b.core), b.at_ms + 60000);
    bench_ask_for(&b, VERB_PAUSE, "", 90000); /* the last word counts */
    bench_wait(&b, 60000);
    ck_assert(b.core->is_paused);
    bench_wait(&b, 30000);
    ck_assert(!b.core->is_paused);
    bench_say(&b, 1, 0, STATE_CRITICAL); /* rule 39 */
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_06_maintenance_ends_by_itself)
{
    open_settled();
    bench_ask_for(&b, VERB_MAINTENANCE_ON, "n2", 60000);
    ck_assert(core_node(b.core, 1)->in_maintenance);
    ck_assert_int_eq(core_next_deadline(b.core), b.core->at_ms + 60000);
    bench_wait(&b, 60000);
    ck_assert(!core_node(b.core, 1)->in_maintenance);
    ck_assert(bench_told(&b, EVENT_OPERATOR, "maintenance of n2 has expired"));
}

TEST(test_rule_04_place_takes_the_best_fit_member)
{
    bench_open(&b, &draft);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_say(&b, 1, 1, STATE_OK);
    bench_reach(&b, "n1", true);
    ck_assert_str_eq(bench_active(&b), "");
    bench_reach(&b, "n2", true);
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 4, place"));
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n2"), 0);
}

TEST(test_rule_05_no_candidate)
{
    open_settled();
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_NO_CANDIDATE);
    ck_assert(
        bench_told(&b, EVENT_HOLD, "no other member is fit, because check http is critical on n2"));
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n1"), 0); /* it stays where it is */
    bench_say(&b, 1, 1, STATE_OK);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_06_drain)
{
    open_settled();
    bench_reach(&b, "n2", false);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    ck_assert_int_eq(bench_rule(&b), RULE_NO_CANDIDATE);
    bench_reach(&b, "n2", true);
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 6, drain"));
}

TEST(test_rule_07_healthy)
{
    open_settled();
    ck_assert_int_eq(bench_rule(&b), RULE_HEALTHY);
    ck_assert_int_eq(web()->verdict, STATE_OK);
    ck_assert_int_eq(core_next_deadline(b.core), NEVER_MS); /* nothing to come back for */
    bench_say(&b, 1, 1, STATE_CRITICAL);                    /* the other one: told, not acted on */
    ck_assert_int_eq(bench_rule(&b), RULE_HEALTHY);
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
}

TEST(test_rule_08_unknown_is_not_down)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_UNKNOWN);
    ck_assert_int_eq(bench_rule(&b), RULE_UNKNOWN);
    bench_say(&b, 1, 0, STATE_WARNING);
    ck_assert_int_eq(bench_rule(&b), RULE_HEALTHY);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_09_restart_first)
{
    draft.can_restart = true;
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_DECISION, "restart it (rule 9, try 1 of 1)"));
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_done(&b, ORDER_RESTART, "n1");
    ck_assert_str_eq(core_service_phase(b.core, 0), "confirming");
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert(bench_told(&b, EVENT_MEMBER, "works again after the restart"));
    ck_assert_uint_eq(core_member_more(b.core, core_member(b.core, 0))->tries, 0);
}

TEST(test_rule_09_then_moves_when_the_restart_did_not_help)
{
    draft.can_restart = true;
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, 4000);
    ck_assert(bench_told(&b, EVENT_MEMBER, "the restart did not help"));
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 12, move"));
}

TEST(test_rule_09_not_on_a_node_out_of_reach)
{
    draft.can_restart = true;
    open_settled();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n1"), 0);
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 12, move"));
}

TEST(test_rule_09_begins_when_a_move_has_just_ended)
{
    draft.can_restart = true;
    open_settled();
    service_settings(web())->restart_grace_ms = 0;
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n2"), 0);
    bench_done(&b, ORDER_HOLD, "n2"); /* no other fact may ever come */
    ck_assert_uint_ne(bench_order(&b, ORDER_RESTART, "n2"), 0);
}

static void move_over(const char *from, const char *to)
{
    bench_done(&b, ORDER_RELEASE, from);
    bench_done(&b, ORDER_HOLD, to);
    ck_assert_str_eq(bench_active(&b), to);
}

TEST(test_rule_10_move_budget)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_say(&b, 1, 0, STATE_OK);
    move_over("n1", "n2");
    int64_t first_ms = b.at_ms;
    bench_wait(&b, 6000);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_say(&b, 1, 1, STATE_OK);
    move_over("n2", "n1");
    bench_wait(&b, 6000);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_MOVE_BUDGET);
    ck_assert_int_eq(core_next_deadline(b.core), first_ms + 600000); /* the window slides */
    bench_wait(&b, first_ms + 600000 - 1 - b.at_ms);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_wait(&b, 1);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_10_no_automatic_moves_at_all)
{
    open_settled();
    service_settings(web())->moves_max = 0;
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_MOVE_BUDGET);
    ck_assert(bench_told(&b, EVENT_HOLD, "the policy allows no automatic moves"));
    ck_assert_int_eq(core_next_deadline(b.core), NEVER_MS);
}

TEST(test_rule_11_hold_down)
{
    static const char *const nodes[] = {"n1", "n2"};
    open_settled();
    service_settings(web())->moves_max = 8;
    for (uint32_t i = 0; i < 5; i++) {
        int64_t waits_ms = i < 2 ? 0 : 5000 << (i - 2);
        bench_say(&b, 1, i % 2, STATE_CRITICAL);
        if (waits_ms > 0) {
            ck_assert_int_eq(bench_rule(&b), RULE_HOLD_DOWN);
            ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + waits_ms);
            bench_wait(&b, waits_ms);
        }
        ck_assert_int_eq(web()->phase, PHASE_RELEASING);
        bench_say(&b, 1, i % 2, STATE_OK);
        move_over(nodes[i % 2], nodes[1 - i % 2]);
    }
}

/* The wait is for two moves only, and the first of three leaves the window while it lasts. */
TEST(test_rule_11_ends_when_it_says)
{
    static const char *const nodes[] = {"n1", "n2"};
    open_settled();
    service_settings(web())->moves_max = 8;
    service_settings(web())->moves_window_ms = 12000;
    for (uint32_t i = 0; i < 3; i++) {
        bench_say(&b, 1, i % 2, STATE_CRITICAL);
        bench_wait(&b, i < 2 ? 0 : 5000);
        bench_say(&b, 1, i % 2, STATE_OK);
        move_over(nodes[i % 2], nodes[1 - i % 2]);
    }
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_HOLD_DOWN);
    int64_t end_ms = core_next_deadline(b.core);
    ck_assert_int_lt(end_ms, core_service_more(b.core, web())->moved_ms + 10000);
    while (b.at_ms < end_ms - 500) {
        bench_wait(&b, 500);
        core_mark_all_stale(b.core);
        ck_assert_int_eq(web()->phase, PHASE_STEADY);
    }
    bench_wait(&b, end_ms - b.at_ms);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

/* Neither the budget nor rules 11, 21 and 29 keep clients waiting when their node is gone. */
TEST(test_rule_11_not_when_the_node_is_gone)
{
    draft.nodes = 3;
    draft.members[0][2] = 3;
    open_settled();
    bench_reach(&b, "n3", true);
    bench_say(&b, 1, 2, STATE_OK);
    service_settings(web())->moves_max = 0;
    for (uint32_t i = 0; i < 3; i++)
        bench_say(&b, 1, i, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_MANY_AT_ONCE);
    bench_say(&b, 1, 1, STATE_OK);
    bench_reach(&b, "n1", false);
    bench_wait(&b, vip_patience_ms(b.core, core_vip(b.core, 0)));
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    ck_assert_int_eq(web()->target, 1);
}

/* What cuts off several nodes is noticed one by one. */
TEST(test_rule_19_asks_the_new_node_first, .rows = 2)
{
    open_settled();
    b.is_silent = true;
    bench_reach(&b, "n1", false);
    bench_wait(&b, vip_patience_ms(b.core, core_vip(b.core, 0)));
    uint64_t order = bench_order(&b, ORDER_ASK, "n2");
    ck_assert_uint_ne(order, 0);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    if (_i == 0) {
        bench_reach(&b, "n2", false);
        ck_assert_uint_eq(bench_order(&b, ORDER_ASK, "n2"), 0);
        ck_assert_int_eq(bench_rule(&b), RULE_NO_CANDIDATE);
        return;
    }
    bench_wait(&b, 100);
    ck_assert_uint_eq(bench_order(&b, ORDER_ASK, "n2"), order); /* once */
    bench_tell(&b, ORDER_ASK, order, "n2", "n2", RESULT_DONE);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_12_move)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(
        bench_told(&b, EVENT_DECISION,
                   "move from n1 to n2: check http is critical on n1: refused (rule 12, move)"));
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n2"), 0); /* not before the release */
    move_over("n1", "n2");
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n1"), 0);
}

TEST(test_rule_13_failback)
{
    draft.failback_auto = true;
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    move_over("n1", "n2");
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + 30000);
    bench_wait(&b, 29999);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_wait(&b, 1);
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 13, failback"));
}

TEST(test_rule_13_looks_again_when_a_member_may_be_tried_again)
{
    draft.failback_auto = true;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    move_over("n1", "n2");
    bench_wait(&b, 30000); /* back to n1, which refuses */
    bench_done(&b, ORDER_RELEASE, "n2");
    bench_end(&b, ORDER_HOLD, "n1", RESULT_REFUSED);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + AVOID_ALONE_MS);
    bench_wait(&b, AVOID_MS);
    ck_assert_int_eq(core_next_deadline(b.core),
                     b.at_ms + service_settings(core_service(b.core, 0))->moves_window_ms);
}

TEST(test_rule_14_failback_manual)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    move_over("n1", "n2");
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert_int_eq(bench_rule(&b), RULE_FAILBACK_MANUAL);
    bench_wait(&b, 10000000);
    ck_assert_str_eq(bench_active(&b), "n2");
}

TEST(test_rule_15_regrant)
{
    open_settled();
    for (int i = 0; i < REGRANTS_MAX; i++) {
        bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST);
        ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n1"), 0); /* put back at once */
        bench_done(&b, ORDER_HOLD, "n1");
    }
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST); /* and again: not in a loop */
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_LOST);
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n1"), 0);
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + REGRANT_MS);
    bench_wait(&b, REGRANT_MS);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
}

TEST(test_rule_15_what_ended_is_put_back_at_once)
{
    open_settled();
    bench_guard(&b, "n1", GUARD_NONE);
    bench_wait(&b, 1000); /* it was granted a moment ago: that is no reason to wait */
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
    for (int i = 1; i < REGRANTS_MAX; i++) {
        bench_done(&b, ORDER_HOLD, "n1");
        bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST);
        ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
    }
    bench_done(&b, ORDER_HOLD, "n1");
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_LOST);
    bench_wait(&b, REGRANT_MS);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
}

TEST(test_rule_16_stop_failed)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(web()->phase, PHASE_STOPPING);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
    bench_wait(&b, STOP_AGAIN_MS - 1);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_wait(&b, 1); /* the node can be worked on: it is tried again */
    ck_assert_int_eq(web()->phase, PHASE_STOPPING);
    bench_done(&b, ORDER_STOP, "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_START, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_str_eq(bench_active(&b), "n2");
}

static void fail_the_stop_of_a_drain(int64_t delay_ms)
{
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    bench_wait(&b, delay_ms - 1);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_wait(&b, 1);
    ck_assert_int_eq(web()->phase, PHASE_STOPPING);
}

TEST(test_rule_16_a_stop_that_keeps_failing_backs_off)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    for (int i = 0; i < FAILED_STOPS_MAX; i++)
        fail_the_stop_of_a_drain(STOP_AGAIN_MS << i);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "n1"); /* The incident is over. */
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    fail_the_stop_of_a_drain(STOP_AGAIN_MS);
    b.core->rules = RULES_SAFE;
    fail_the_stop_of_a_drain(STOP_AGAIN_MS);
}

/* As after a change of the leader, whose way to the node is open in a moment. */
TEST(test_rule_16_not_before_it_was_tried, .rows = 2)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_reach(&b, "n1", false);
    ck_assert_int_eq(web()->phase, PHASE_STOPPING);
    if (_i == 0) {
        bench_end(&b, ORDER_STOP, "n1", RESULT_UNREACHABLE);
        ck_assert(bench_told(&b, EVENT_HOLD, "not moved (rule 16)"));
    } else {
        bench_reach(&b, "n1", true);
        bench_done(&b, ORDER_STOP, "n1");
        ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    }
}

TEST(test_rule_16_an_operator_who_stopped_it_by_hand_is_believed)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
    bench_wait(&b, 3600000);
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
    bench_declare(&b, "web", "n2");
    ck_assert(bench_told(&b, EVENT_SERVICE, "the stop on n1 is skipped: declared stopped by ann"));
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
}

TEST(test_rule_16_a_move_without_the_declaration_is_refused)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_reach(&b, "n1", false);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert(!b.effects.is_accepted);
    ck_assert(bench_told(&b, EVENT_REFUSED, "web may still run on n1, which is unreachable"));
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    b.core->rules = RULES_SAFE; /* in earlier logs, every request is the declaration */
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_16_only_the_declaration_replaces_a_failed_stop)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    bench_declare(&b, "web", "n2");
    bench_end(&b, ORDER_STOP, "n1",
              RESULT_FAILED); /* It is still sent, because that is possible. */
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_16_the_default_of_the_api_needs_failing_checks, .rows = 2)
{
    struct fact f = {
        .kind = FACT_REQUEST,
        .request = {VERB_FAILOVER, "web", "n2", "ann", "", .is_stopped = true, .is_assumed = true}};
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_ask(&b, VERB_PAUSE, "", "");
    if (_i == 1)
        bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    bench_take(&b, f);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert_int_eq(web()->phase, _i == 1 ? PHASE_RELEASING : PHASE_STEADY);
}

TEST(test_rule_16_the_declaration_skips_no_stop_that_can_be_tried)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_declare(&b, "web", "n2");
    ck_assert_int_eq(web()->phase, PHASE_STOPPING);
}

/* It may run there again by the time when the other one is to start it. */
TEST(test_rule_16_a_node_that_comes_back_is_asked_to_stop_it)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_declare(&b, "web", "n2");
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    b.at_ms += 1000;
    bench_reach(&b, "n1", true);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
    bench_done(&b, ORDER_STOP, "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n2"), 0);
}

TEST(test_rule_16_a_drain_whose_stop_fails_is_not_repeated_in_a_loop)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_reach(&b, "n1", false);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1"); /* works, but cannot be stopped */
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
}

TEST(test_rule_16_what_may_have_started_is_stopped_before_another_start)
{
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_end(&b, ORDER_START, "n2", RESULT_UNKNOWN);
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n1"), 0);
    bench_done(&b, ORDER_STOP, "n2");
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n1"), 0);
}

TEST(test_rule_17_operator)
{
    open_settled();
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert(!b.effects.is_accepted);
    bench_say(&b, 1, 1, STATE_OK);
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_ask(&b, VERB_FAILOVER, "web", "n2"); /* paused is about what happens by itself */
    ck_assert(b.effects.is_accepted);
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 17, operator"));
    ck_assert_uint_eq(core_service_more(b.core, web())->moves.count,
                      0); /* no automatic move was spent */
}

TEST(test_rule_18_waiting)
{
    bench_open(&b, &draft);
    bench_say(&b, 1, 1, STATE_OK);
    bench_reach(&b, "n2", true);
    ck_assert_int_eq(bench_rule(&b), RULE_WAITING); /* n1 would be better */
    ck_assert_int_eq(core_next_deadline(b.core), BENCH_START_MS + PLACING_MS);
    bench_wait(&b, PLACING_MS);
    ck_assert(bench_told(&b, EVENT_DECISION, "move it to n2"));
}

/* Checkers spread their first runs over 10 s. Logs of earlier rules are replayed as they were. */
TEST(test_rule_18_waits_for_the_last_first_check, .rows = 2)
{
    bench_open(&b, &draft);
    b.core->rules = RULES_MANY_ADDRESSES - (uint32_t)_i;
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    bench_say(&b, 1, 1, STATE_OK);
    bench_wait(&b, 11000);
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, _i == 0 ? "n1" : "n2"), 0);
}

TEST(test_rule_18_does_not_wait_for_worse_members)
{
    bench_open(&b, &draft);
    bench_say(&b, 1, 0, STATE_OK);
    bench_reach(&b, "n1", true);
    ck_assert(bench_told(&b, EVENT_DECISION, "move it to n1"));
}

TEST(test_rule_19_out_of_reach)
{
    open_settled();
    bench_reach(&b, "n1", false);
    ck_assert_int_eq(web()->phase, PHASE_STEADY); /* its lease still runs */
    int64_t patience_ms = vip_patience_ms(b.core, core_vip(b.core, 0));
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + patience_ms);
    bench_wait(&b, patience_ms);
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 19, out-of-reach"));
    ck_assert_uint_eq(core_service_more(b.core, web())->moves.count, 0);
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n2"), 0); /* WAIT-OUT all the same */
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n2"), 0);
}

TEST(test_rule_19_back_in_time)
{
    open_settled();
    bench_reach(&b, "n1", false);
    bench_wait(&b, 2999);
    bench_reach(&b, "n1", true);
    bench_wait(&b, 100000);
    ck_assert_str_eq(bench_active(&b), "n1");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

TEST(test_rule_22_a_frozen_controller_holds_all)
{
    open_settled();
    bench_freeze(&b, b.core->leader, "the fibre is being cut");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_FROZEN);
    ck_assert_str_eq(bench_active(&b), "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n1"), 0); /* what is held is extended */
    bench_freeze(&b, b.core->leader, "");
    bench_say(&b, 1, 0, STATE_CRITICAL); /* rule 39 */
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

TEST(test_rule_22_hands_off_a_frozen_node)
{
    open_settled();
    bench_freeze_node(&b, "n2", "disk swap");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_NO_CANDIDATE); /* it gets nothing */
    bench_freeze_node(&b, "n2", "");
    bench_freeze_node(&b, "n1", "disk swap"); /* the move goes on that had begun */
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_str_eq(bench_active(&b), "n2");
    bench_freeze_node(&b, "n1", "");
    bench_say(&b, 1, 0, STATE_OK);
    bench_freeze_node(&b, "n2", "disk swap");
    bench_wait(&b, 600000);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_FROZEN); /* and nothing is taken from it */
    ck_assert_str_eq(bench_active(&b), "n2");
    bench_ask(&b, VERB_FAILOVER, "web", "n1");
    ck_assert(!b.effects.is_accepted);
}

TEST(test_explain_tells_the_rule_that_decided)
{
    struct explanation list[EXPLANATIONS_MAX];
    open_settled();
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    uint32_t count = core_explain(b.core, 0, list);
    ck_assert_uint_gt(count, 1);
    ck_assert(list[count - 1].decides);
    ck_assert_int_eq(list[count - 1].rule, bench_rule(&b));
}

SUITE(.setup = setup, .teardown = teardown);
