/* The step: outcomes, budgets, time, requests, orders, and one whole failover as its journal. */
#include "tests/unit/core_walk.h"

#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/standing.h"
#include "orchestrator/core/rules/budget.h"
#include "tests/harness/harness.h"

static struct bench b;

static void open_settled(enum run_mode run)
{
    struct draft draft = draft_pair();
    draft.run = run;
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void setup(void)
{
    open_settled(RUN_EVERYWHERE);
}

static void teardown(void)
{
    bench_close(&b);
}

/* ---------------------------------------------------------------- outcomes */

TEST(test_outcome_of_an_older_order_is_refused)
{
    uint64_t grant = bench_order(&b, ORDER_HOLD, "n1");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    uint64_t release = bench_order(&b, ORDER_RELEASE, "n1");
    bench_tell(&b, ORDER_RELEASE, grant, "front", "n1", RESULT_DONE);
    ck_assert(bench_told(&b, EVENT_REFUSED, "ignored a late result of the"));
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
    bench_tell(&b, ORDER_HOLD, release, "front", "n1", RESULT_DONE); /* another kind */
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
    bench_tell(&b, ORDER_RELEASE, release, "front", "n2", RESULT_DONE); /* another node */
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
    bench_tell(&b, ORDER_RELEASE, release, "back", "n1", RESULT_DONE); /* another object */
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
    bench_tell(&b, ORDER_RELEASE, release, "front", "n1", RESULT_DONE);
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 1);
}

TEST(test_outcome_told_twice_counts_once)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    uint64_t release = bench_order(&b, ORDER_RELEASE, "n1");
    bench_tell(&b, ORDER_RELEASE, release, "front", "n1", RESULT_DONE);
    uint64_t grant = bench_order(&b, ORDER_HOLD, "n2");
    bench_tell(&b, ORDER_RELEASE, release, "front", "n1", RESULT_DONE);
    ck_assert(bench_told(&b, EVENT_REFUSED, "ignored a late result of the"));
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n2"), grant);
    bench_done(&b, ORDER_HOLD, "n2");
    bench_tell(&b, ORDER_HOLD, grant, "front", "n2", RESULT_DONE);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
}

TEST(test_only_done_and_ended_release_an_address)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    for (int result = RESULT_DONE; result <= RESULT_DECLINED; result++) {
        if (result == RESULT_DONE || result == RESULT_ENDED || result == RESULT_REFUSED)
            continue; /* refused: it is somebody else's there */
        bench_end(&b, ORDER_RELEASE, "n1", (enum order_result)result);
        ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
    }
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 1);
}

TEST(test_a_target_that_does_not_take_over_is_left_and_avoided)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_wait(&b, ACQUIRE_MS);
    ck_assert(bench_told(&b, EVENT_SERVICE, "n2 did not take over"));
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n1"), 0); /* n2 may have it after all */
    bench_done(&b, ORDER_RELEASE, "n2");
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n1"), 0);
    char reason[TEXT_SIZE];
    ck_assert(!core_is_fit(b.core, 1, reason));
    ck_assert_ptr_nonnull(strstr(reason, "could not take over"));
}

TEST(test_a_slow_provider_gets_its_time)
{
    core_change_service(b.core, core_service(b.core, 0))->provider_ms = 20000;
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_wait(&b, ACQUIRE_MS + 19999);
    ck_assert_uint_ne(bench_order(&b, ORDER_HOLD, "n2"), 0);
    bench_wait(&b, 1);
    ck_assert(bench_told(&b, EVENT_SERVICE, "n2 did not take over"));
}

static const struct vip *move_with_provider(enum order_result result)
{
    core_vip(b.core, 0)->has_provider = true;
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_end(&b, ORDER_HOLD, "n2", result);
    return core_vip(b.core, 0);
}

TEST(test_an_api_outage_is_critical_and_causes_no_second_move)
{
    const struct vip *vip = move_with_provider(RESULT_UNKNOWN);
    bench_wait(&b, 3600000);
    ck_assert_int_eq(vip->phase, VIP_HELD);
    ck_assert_int_eq(vip->holder, 1);
    ck_assert_int_eq(vip->previous, 0);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_CRITICAL);
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert(bench_told(&b, EVENT_VIP, "is routed to n2"));
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_OK);
}

TEST(test_an_api_outage_does_not_affect_a_routed_address)
{
    const struct vip *vip = move_with_provider(RESULT_DONE);
    bench_end(&b, ORDER_HOLD, "n2", RESULT_ENDED);
    ck_assert_int_eq(vip->phase, VIP_GRANTED);
    bench_end(&b, ORDER_HOLD, "n2", RESULT_UNKNOWN);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_OK);
}

TEST(test_a_node_that_the_provider_declines_after_an_outage_is_left)
{
    const struct vip *vip = move_with_provider(RESULT_UNKNOWN);
    bench_end(&b, ORDER_HOLD, "n2", RESULT_DECLINED);
    bench_end(&b, ORDER_HOLD, "n2", RESULT_DECLINED);
    bench_wait(&b, 600000);
    bench_done(&b, ORDER_RELEASE, "n2");
    ck_assert_int_eq(vip->holder, 0);
    ck_assert_int_eq(vip->publication, PUBLICATION_NONE);
}

TEST(test_earlier_rules_do_not_track_providers)
{
    b.core->rules = RULES_SAFE;
    const struct vip *vip = move_with_provider(RESULT_UNKNOWN);
    ck_assert_int_eq(vip->phase, VIP_RELEASING);
    ck_assert_int_eq(vip->previous, NONE);
}

TEST(test_what_is_said_of_a_release_is_journaled)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    struct fact fact = {.kind = FACT_OUTCOME,
                        .outcome = {.kind = ORDER_RELEASE,
                                    .order = core_vip(b.core, 0)->order,
                                    .object = "front",
                                    .node = "n1",
                                    .result = RESULT_DONE,
                                    .text = "the router does not answer"}};
    bench_take(&b, fact);
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 1);
    ck_assert(bench_told(&b, EVENT_OUTCOME, "the router does not answer"));
}

/* ---------------------------------------------------------------- time and budgets */

TEST(test_time_never_runs_backwards)
{
    int64_t at_ms = b.core->at_ms;
    bench_wait(&b, -5000);
    ck_assert_int_eq(b.core->at_ms, at_ms);
    bench_wait(&b, 5001);
    ck_assert_int_eq(b.core->at_ms, at_ms + 1);
}

TEST(test_budget_window_slides)
{
    struct budget budget = {.count = 0};
    ck_assert_int_eq(budget_next_ms(&budget, 100, 1000, 0), NEVER_MS);
    ck_assert_int_eq(budget_next_ms(&budget, 100, 1000, 2), 100);
    budget_spend(&budget, 100);
    budget_spend(&budget, 600);
    ck_assert_uint_eq(budget_used(&budget, 1099, 1000), 2);
    ck_assert_int_eq(budget_next_ms(&budget, 1099, 1000, 2), 1100);
    ck_assert_uint_eq(budget_used(&budget, 1100, 1000), 1);
    ck_assert_int_eq(budget_next_ms(&budget, 1100, 1000, 2), 1100);
    for (int i = 0; i < 20; i++)
        budget_spend(&budget, 2000 + i);
    ck_assert_uint_eq(budget.count, BUDGET_MAX);
    ck_assert_int_eq(budget_next_ms(&budget, 2020, 1000, BUDGET_MAX), 3000 + 20 - BUDGET_MAX);
}

/* ---------------------------------------------------------------- requests */

TEST(test_requests_and_their_replies)
{
    static const struct {
        enum verb verb;
        const char *service, *node;
        bool is_accepted;
        const char *reply;
    } rows[] = {
        {VERB_FAILOVER, "nope", "", false, "there is no service 'nope'"},
        {VERB_FAILOVER, "web", "n9", false, "web has no member on a node 'n9'"},
        {VERB_FAILOVER, "web", "n1", false, "web is already active on n1"},
        {VERB_MAINTENANCE_ON, "", "n9", false, "there is no node 'n9'"},
        {VERB_RESUME, "", "", true, "it is not paused"},
        {VERB_PAUSE, "", "", true,
         "paused: Ephor keeps monitoring and keeps the addresses where they are, but takes no "
         "other automatic action"},
        {VERB_RESUME, "", "", true, "resumed"},
        {VERB_PAUSE_OBJECT, "web", "", true,
         "paused web: it is monitored, without automatic actions"},
        {VERB_RESUME, "", "", true,
         "it is not paused as a whole; web stays paused: run 'ephorctl resume web'"},
        {VERB_RESUME_OBJECT, "web", "", true, "resumed web"},
        {VERB_MAINTENANCE_ON, "", "n2", true,
         "in maintenance: its services move away when another member is fit, and no new ones move "
         "to it"},
        {VERB_FAILOVER, "web", "n2", false, "n2 is not fit, because n2 is in maintenance"},
        {VERB_FAILOVER, "web", "", false,
         "no other member of web is fit; 'ephorctl why web' shows the reasons"},
        {VERB_MAINTENANCE_OFF, "", "n2", true, "maintenance has ended"},
        {VERB_FAILOVER, "web", "", true, "moving web to n2"},
        {VERB_FAILOVER, "web", "n1", false,
         "a recovery of web is in progress (releasing); try again in a moment"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        bench_ask(&b, rows[i].verb, rows[i].service, rows[i].node);
        ck_assert(b.effects.has_reply);
        ck_assert_str_eq(b.effects.reply, rows[i].reply);
        ck_assert_int_eq(b.effects.is_accepted, rows[i].is_accepted);
    }
}

/* ---------------------------------------------------------------- orders */

static void check_orders(const struct bench *bench)
{
    struct bench_orders orders = bench_orders(bench);
    uint32_t expected = 0;
    for (int32_t i = 0; i < core_vip_count(bench->core); i++) {
        enum vip_phase phase = (enum vip_phase)core_vip(bench->core, i)->phase;
        expected += phase != VIP_FREE && phase != VIP_LOST;
        ck_assert_int_eq(phase == VIP_FREE, core_vip(bench->core, i)->holder == NONE);
    }
    for (int32_t i = 0; i < core_service_count(bench->core); i++) {
        const struct service *s = core_service(bench->core, i);
        bool is_unanswered = s->phase == PHASE_STOPPING && s->order == 0;
        expected += (s->phase == PHASE_STOPPING && !is_unanswered) || s->phase == PHASE_STARTING;
        if (is_unanswered) { /* It waits for its node, but only until its timeout. */
            ck_assert(!node_is_reached(core_node_of(bench->core, s->from)));
            ck_assert_int_eq(s->deadline_ms, move_stop_end_ms(bench->core, s));
            ck_assert_int_gt(s->deadline_ms, bench->core->at_ms);
        }
    }
    for (int32_t i = 0; i < core_member_count(bench->core); i++)
        expected += core_member(bench->core, i)->step == STEP_RESTARTING ||
                    core_member(bench->core, i)->step == STEP_STOPPING;
    ck_assert_uint_eq(orders.count, expected); /* each open step has exactly its order */
    for (uint32_t i = 0; i < orders.count; i++) {
        const struct order *o = &orders.list[i];
        bool stands = o->kind == ORDER_HOLD || o->kind == ORDER_RELEASE;
        ck_assert_uint_ne(o->id, 0);
        ck_assert_int_ge(o->node, 0);
        if (stands) /* until it is done or the lease has ended */
            ck_assert_int_eq(o->deadline_ms, NEVER_MS);
        else
            ck_assert_int_gt(o->deadline_ms, bench->core->at_ms);
    }
    ck_assert_int_gt(core_next_deadline(bench->core), bench->core->at_ms);
}

TEST(test_every_open_step_has_its_order, .rows = 8)
{
    struct walk walk = {.state = 0x1234567 + (uint64_t)_i};
    struct draft draft = walk_draft(_i % 2 == 0 ? RUN_EVERYWHERE : RUN_ACTIVE);
    bench_close(&b);
    walk_open(&b, &draft);
    for (int i = 0; i < 5000; i++) {
        walk_step(&walk, &b);
        check_orders(&b);
    }
}

/* ---------------------------------------------------------------- restarts by operators */

static void open_restartable(void)
{
    struct draft draft = draft_pair();
    draft.run = RUN_ACTIVE;
    draft.can_restart = true;
    bench_close(&b);
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void expect_restart(const char *node, const char *reply)
{
    bench_ask(&b, VERB_RESTART, "web", node);
    ck_assert_msg(strstr(b.effects.reply, reply) != NULL, "%s", b.effects.reply);
}

TEST(test_a_requested_restart_gets_its_grace, .rows = 2)
{
    open_restartable();
    expect_restart("", "restarting web on n1");
    expect_restart("", "in progress");
    bench_done(&b, ORDER_RESTART, "n1");
    bench_wait(&b, 1);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(core_member(b.core, 0)->step, STEP_CONFIRMING);
    if (_i == 0)
        bench_say(&b, 1, 0, STATE_OK);
    else /* A second restart would only interrupt a slow start, so the service moves. */
        bench_wait(&b, service_settings(core_service(b.core, 0))->restart_grace_ms);
    ck_assert_int_eq(core_member(b.core, 0)->step, STEP_IDLE);
    ck_assert_int_eq(bench_order(&b, ORDER_STOP, "n1") != 0, _i);
}

TEST(test_a_requested_restart_starts_no_second_instance)
{
    expect_restart("n9", "no member on a node 'n9'");
    open_restartable();
    expect_restart("n2", "active member only");
    bench_freeze_node(&b, "n1", "by hand");
    expect_restart("n1", "frozen");
    bench_freeze_node(&b, "n1", "");
    bench_ask(&b, VERB_FAILOVER, "web", "");
    expect_restart("n1", "in progress");
}

TEST(test_requested_restarts_meet_all_other_facts, .rows = 4)
{
    struct walk walk = {.state = 0x7654321 + (uint64_t)_i};
    struct draft draft = walk_draft(_i % 2 == 0 ? RUN_EVERYWHERE : RUN_ACTIVE);
    uint32_t accepted = 0;
    bench_close(&b);
    walk_open(&b, &draft);
    for (int i = 0; i < 5000; i++) {
        walk_step(&walk, &b);
        bench_ask(&b, VERB_RESTART, i % 5 == 0 ? "web" : "", core_node(b.core, i % 3)->name);
        accepted += b.effects.is_accepted;
        check_orders(&b);
        const struct service *s = core_service(b.core, 0);
        for (int32_t m = 0; draft.run == RUN_ACTIVE && m < s->member_count; m++)
            ck_assert(core_member(b.core, m)->step != STEP_RESTARTING ||
                      (s->active == m && s->phase == PHASE_STEADY));
    }
    ck_assert_uint_gt(accepted, 0);
}

/* ---------------------------------------------------------------- a failover, as it is told */

static char trace[8192];

static void trace_add(void)
{
    for (uint32_t i = 0; i < b.effects.count; i++) {
        size_t used = strlen(trace);
        const struct journal_line *line = &b.effects.lines[i];
        text_format(trace + used, sizeof(trace) - used, "%s %s: %s\n", event_name(line->event),
                    line->object, line->text);
    }
}

TEST(test_a_whole_failover_as_its_journal)
{
    trace[0] = '\0';
    bench_say(&b, 1, 0, STATE_CRITICAL);
    trace_add();
    bench_done(&b, ORDER_RELEASE, "n1");
    trace_add();
    bench_done(&b, ORDER_HOLD, "n2");
    trace_add();
    ck_assert_str_eq(
        trace,
        "check web/n1/http: critical (was ok): refused\n"
        "member web on n1: is critical (was ok) according to check http: refused\n"
        "decision web: move from n1 to n2: check http is critical on n1: refused (rule 12, move)\n"
        "vip front: 10.0.0.1 has to be released by n1\n"
        "vip front: 10.0.0.1 is free: n1 released it\n"
        "vip front: 10.0.0.1 granted to n2\n"
        "vip front: 10.0.0.1 is held by n2\n"
        "service web: is active on n2\n");
}

TEST(test_a_service_that_runs_once_is_stopped_and_started)
{
    bench_close(&b);
    open_settled(RUN_ACTIVE);
    trace[0] = '\0';
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    trace_add();
    bench_done(&b, ORDER_RELEASE, "n1");
    trace_add();
    bench_done(&b, ORDER_START, "n2");
    trace_add();
    bench_done(&b, ORDER_HOLD, "n2");
    trace_add();
    ck_assert_str_eq(trace,
                     "outcome web: stop on n1: done\n"
                     "vip front: 10.0.0.1 has to be released by n1\n"
                     "vip front: 10.0.0.1 is free: n1 released it\n"
                     "order web: start it on n2\n"
                     "outcome web: start on n2: done\n"
                     "vip front: 10.0.0.1 granted to n2\n"
                     "vip front: 10.0.0.1 is held by n2\n"
                     "service web: is active on n2\n"
                     "hold web: nothing is done (rule 14, failback-manual): n1 has the higher "
                     "priority and is fit; failback is manual\n");
}

SUITE(.setup = setup, .teardown = teardown);
