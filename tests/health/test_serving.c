/* Whether nodes, members and services serve, and what rules 21 and 31 conclude from it. */
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/diagnosis/outage.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/status/api/balancer_state.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { N1, N2, N3, SWITCH }; /* The first three are also members and their checks. */
enum { SWITCH_PING = 3, SWITCH_PORT, N1_PING, VIP_CHECK, CHECKS };
enum { JUDGED_MS = 12000 };

static struct bench b;

static void add_check(struct core *core, int32_t i, const char *id, int32_t target)
{
    core_set_check_id(core, i, id);
    core_check(core, i)->scope = i == VIP_CHECK ? SCOPE_VIP : SCOPE_NODE;
    core_check(core, i)->target = target;
    core_check(core, i)->is_ping = i == SWITCH_PING || i == N1_PING;
}

/* None of these checks has `failover`. */
static void add_switch(struct core *core)
{
    add_check(core, SWITCH_PING, "node/n4/ping", SWITCH);
    add_check(core, SWITCH_PORT, "node/n4/port", SWITCH);
    add_check(core, N1_PING, "node/n1/ping", N1);
    add_check(core, VIP_CHECK, "vip/front/https", 0);
    core_node(core, N1)->parents[0] = SWITCH;
    core_node(core, N1)->fence_timeout_ms = 20000;
    core_node(core, SWITCH)->silence_judged_ms = JUDGED_MS;
    core->fences_max = 2;
    core->fences_window_ms = 3600000;
    core->fence_after_ms = 5000;
}

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.nodes = 4;
    draft.members[0][2] = 3;
    draft.is_kept = true;
    draft.more_checks = CHECKS - SWITCH_PING;
    draft.adjust = add_switch;
    bench_open(&b, &draft);
    bench_settle(&b);
    b.core->rules = RULES_HEALTH;
    bench_reach(&b, "n4", false);
}

static void teardown(void)
{
    bench_close(&b);
}

static void lose(uint32_t check)
{
    bench_see(&b, 1, check, STATE_CRITICAL, CAUSE_SILENT);
}

static void report(struct opinion_change change)
{
    change.text = "so";
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {1, b.core->policy_index, &change, 1}});
}

static const struct {
    uint32_t check;
    enum cause cause;
    bool has_login;
    enum serving serving;
} silences[] = {
    {SWITCH_PING, CAUSE_SILENT, false, SERVING_NO},
    {SWITCH_PING, CAUSE_UNREACHABLE, false, SERVING_NO},
    {SWITCH_PING, CAUSE_LOSS, false, SERVING_YES},
    {SWITCH_PING, CAUSE_SILENT, true, SERVING_YES},
    {SWITCH_PORT, CAUSE_SILENT, false, SERVING_YES},
};

TEST(a_node_without_a_sign_of_life_is_down, .rows = COUNT_OF(silences))
{
    bench_see(&b, 1, silences[_i].check, STATE_CRITICAL, silences[_i].cause);
    bench_reach(&b, "n4", silences[_i].has_login);
    ck_assert_int_eq(health_of_node(b.core, SWITCH).serving, silences[_i].serving);
    ck_assert_int_eq(outage_is_open(&core_node(b.core, SWITCH)->outage),
                     silences[_i].serving == SERVING_NO);
}

TEST(forgotten_opinions_do_not_bring_a_node_back)
{
    lose(SWITCH_PING);
    bench_sight(&b, 1, true);
    ck_assert_int_eq(health_of_node(b.core, SWITCH).serving, SERVING_NO);
    bench_say(&b, 1, SWITCH_PING, STATE_OK);
    ck_assert_int_eq(health_of_node(b.core, SWITCH).serving, SERVING_YES);
}

TEST(a_late_result_does_not_end_the_outage_of_a_node_that_is_off)
{
    lose(N1_PING);
    bench_reach(&b, "n1", false);
    bench_ask(&b, VERB_FENCED, "", "n1");
    bench_say(&b, 1, N1_PING, STATE_OK);
    ck_assert(outage_is_open(&core_node(b.core, N1)->outage));
    bench_reach(&b, "n1", true);
    ck_assert(!outage_is_open(&core_node(b.core, N1)->outage));
}

TEST(a_member_on_a_silent_node_serves_while_a_check_passes)
{
    bench_ask(&b, VERB_PAUSE, "", "");
    lose(N1_PING);
    bench_reach(&b, "n1", false);
    ck_assert_int_eq(health_of_node(b.core, N1).serving, SERVING_NO);
    ck_assert_int_eq(health_of_service(b.core, 0).serving, SERVING_YES);
    bench_say(&b, 1, N1, STATE_UNKNOWN);
    ck_assert_int_eq(health_of_service(b.core, 0).serving, SERVING_NO);
    ck_assert_int_eq(health_of_service(b.core, 0).check, N1_PING);
}

TEST(balancers_and_sources_keep_a_member_while_it_serves)
{
    char why[LINE_SIZE];
    bench_ask(&b, VERB_PAUSE, "", "");
    report((struct opinion_change){.check = N1, .state = STATE_WARNING, .is_urgent = true});
    lose(N1_PING);
    bench_reach(&b, "n1", false);
    ck_assert(balancer_is_up(b.core, N1, true));
    ck_assert_int_eq(balancer_state_of_service(b.core, "web", why), BALANCER_UP);
    ck_assert_int_eq(discovery_failing_ms(b.core, N1), 0);
    core_check(b.core, N1)->failover = false;
    lose(N1);
    ck_assert(!balancer_is_up(b.core, N1, true));
    ck_assert_int_eq(balancer_state_of_member(b.core, "web", "n1", why), BALANCER_DOWN);
    ck_assert_str_eq(why, "critical: its node is down");
    ck_assert_int_gt(discovery_failing_ms(b.core, N1), 0);
}

TEST(a_source_may_drop_a_silent_host, .rows = 2)
{
    b.core->rules = _i == 0 ? RULES_HEALTH : RULES_HEALTH - 1;
    lose(SWITCH_PING);
    ck_assert_int_eq(discovery_failing_ms(b.core, SWITCH), _i == 0 ? b.core->at_ms : 0);
}

static const struct {
    struct opinion_change change;
    struct health service;
} results[] = {
    {{.check = N1, .state = STATE_WARNING, .is_urgent = true}, {SERVING_YES, 0, false, NONE}},
    {{.check = VIP_CHECK, .state = STATE_WARNING, .is_urgent = true},
     {SERVING_YES, 0, false, NONE}},
    {{.check = N1, .state = STATE_CRITICAL}, {SERVING_NO, 0, false, N1}},
    {{.check = VIP_CHECK, .state = STATE_CRITICAL}, {SERVING_NO, 0, false, VIP_CHECK}},
    {{.check = N2, .state = STATE_CRITICAL}, {SERVING_YES, 0, false, NONE}},
    {{.check = N1, .state = STATE_UNKNOWN}, {SERVING_UNMEASURED, 0, false, N1}},
    {{.check = N1, .failing_percent = 31}, {SERVING_PARTLY, 31, false, N1}},
    {{.check = VIP_CHECK, .failing_percent = 60}, {SERVING_PARTLY, 60, false, VIP_CHECK}},
    {{.check = N2, .failing_percent = 31}, {SERVING_YES, 0, false, NONE}},
};

TEST(a_service_is_judged_as_its_clients_see_it, .rows = COUNT_OF(results))
{
    bench_ask(&b, VERB_PAUSE, "", "");
    report(results[_i].change);
    struct health health = health_of_service(b.core, 0);
    ck_assert_int_eq(health.serving, results[_i].service.serving);
    ck_assert_int_eq(health.failing_percent, results[_i].service.failing_percent);
    ck_assert_int_eq(health.check, results[_i].service.check);
}

TEST(a_mistyped_check_of_an_address_is_no_outage)
{
    core_check(b.core, VIP_CHECK)->probation = PROBATION_OPEN;
    bench_say(&b, 1, VIP_CHECK, STATE_CRITICAL);
    ck_assert_int_eq(health_of_service(b.core, 0).serving, SERVING_YES);
}

TEST(the_share_of_a_pool_is_weighted, .rows = 2)
{
    bool has_address = _i == 0;
    report((struct opinion_change){.check = N1, .failing_percent = 30});
    core_service(b.core, 0)->is_spread = true;
    core_service(b.core, 0)->vips = has_address ? 0 : NONE;
    ck_assert_int_eq(health_of_service(b.core, 0).failing_percent, has_address ? 30 : 10);
}

/* The ping of the switch fails only after the node behind it could have been fenced. */
static void cut_switch(void)
{
    bench_reach(&b, "n1", false);
    lose(N1);
    bench_wait(&b, JUDGED_MS - 1);
    lose(SWITCH_PING);
    bench_wait(&b, 16000);
}

TEST(a_node_behind_a_silent_switch_is_not_fenced, .rows = 2)
{
    b.core->rules = _i == 0 ? RULES_HEALTH : RULES_HEALTH - 1;
    cut_switch();
    ck_assert_int_eq(core_node(b.core, N1)->fence, _i == 0 ? FENCE_IDLE : FENCE_RUNNING);
}

TEST(a_node_gets_time_to_answer_when_its_switch_returns)
{
    cut_switch();
    bench_wait(&b, 600000);
    bench_say(&b, 1, SWITCH_PING, STATE_OK);
    bench_wait(&b, 14999);
    ck_assert_int_eq(core_node(b.core, N1)->fence, FENCE_IDLE);
    bench_wait(&b, 1);
    ck_assert_int_eq(core_node(b.core, N1)->fence, FENCE_RUNNING);
}

TEST(the_nodes_behind_a_silent_switch_are_one_failure)
{
    for (int32_t i = N1; i <= N3; i++) {
        core_node(b.core, i)->parents[0] = SWITCH;
        bench_reach(&b, core_node(b.core, i)->name, false);
        lose((uint32_t)i);
    }
    ck_assert(b.core->is_many_held);
    lose(SWITCH_PING);
    ck_assert(!b.core->is_many_held);
}

SUITE(.setup = setup, .teardown = teardown);
