/* Where a service may still run although it went on without that node's word. */
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;
static struct draft draft;

static struct service *web(void)
{
    return core_service(b.core, 0);
}

static void has_arrived(const char *node, uint32_t check)
{
    bench_done(&b, ORDER_START, node);
    bench_done(&b, ORDER_HOLD, node);
    bench_say(&b, 1, check, STATE_OK);
    ck_assert_str_eq(bench_active(&b), node);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

/* n1 was cut off, and an operator said that web does not run there: it is on n2. */
static void setup(void)
{
    draft = draft_pair();
    draft.nodes = 3;
    draft.members[0][2] = 3;
    draft.run = RUN_ACTIVE;
    bench_open(&b, &draft);
    bench_settle(&b);
    bench_reach(&b, "n3", true);
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
    bench_declare(&b, "web", "n2");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    has_arrived("n2", 1);
}

static void teardown(void)
{
    bench_close(&b);
}

TEST(test_a_node_that_is_back_is_told_to_stop_what_was_left_there)
{
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
    bench_reach(&b, "n1", true);
    ck_assert(bench_told(&b, EVENT_ORDER, "stop it on n1"));
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    bench_done(&b, ORDER_STOP, "n1");
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
    ck_assert_int_eq(web()->verdict, STATE_OK);
    ck_assert_str_eq(bench_active(&b), "n2");
    bench_reach(&b, "n1", false);
    bench_reach(&b, "n1", true);
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0); /* once is enough */
}

TEST(test_it_starts_nowhere_else_meanwhile)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    bench_reach(&b, "n1", true);
    bench_done(&b, ORDER_STOP, "n2");
    bench_done(&b, ORDER_RELEASE, "n2");
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n3"), 0);
    bench_done(&b, ORDER_STOP, "n1");
    has_arrived("n3", 2);
}

/* Nor does a node that is gone again, or gives no answer, hold it for long. */
TEST(test_a_stop_that_fails_is_told_and_tried_again)
{
    bench_reach(&b, "n1", true);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert(bench_told(&b, EVENT_SERVICE, "may still run on n1"));
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
    bench_wait(&b, core_next_deadline(b.core) - b.at_ms);
    while (bench_order(&b, ORDER_STOP, "n1") == 0 && b.at_ms < BENCH_START_MS + 100000)
        bench_wait(&b, core_next_deadline(b.core) - b.at_ms);
    ck_assert_int_ge(b.at_ms, BENCH_START_MS + LEFTOVER_AGAIN_MS);
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    bench_done(&b, ORDER_STOP, "n2");
    bench_done(&b, ORDER_RELEASE, "n2");
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n3"), 0);
    bench_wait(&b, 2000 + ORDER_SLACK_MS);
    has_arrived("n3", 2);
}

TEST(test_it_is_also_stopped_on_a_node_in_maintenance)
{
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    bench_reach(&b, "n1", true);
    ck_assert_uint_ne(bench_order(&b, ORDER_STOP, "n1"), 0);
}

TEST(test_a_stop_that_keeps_failing_backs_off)
{
    static const int64_t delays_s[] = {60, 120, 240, 480, 900, 900};
    bench_reach(&b, "n1", true);
    for (size_t i = 0; i < sizeof(delays_s) / sizeof(delays_s[0]); i++) {
        bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
        bench_wait(&b, delays_s[i] * 1000 - 1);
        ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
        bench_wait(&b, 1);
    }
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    bench_reach(&b, "n1", false);
    bench_reach(&b, "n1", true); /* A reboot starts the count again. */
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    bench_wait(&b, LEFTOVER_AGAIN_MS);
    ck_assert_uint_ne(bench_order(&b, ORDER_STOP, "n1"), 0);
}

TEST(test_earlier_rules_leave_a_node_in_maintenance_alone)
{
    b.core->rules = RULES_SAFE;
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    bench_reach(&b, "n1", true);
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_STOP, "n1"), 0);
}

TEST(test_nothing_is_stopped_where_it_is_active_again)
{
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_reach(&b, "n1", true);
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
    bench_ask(&b, VERB_FAILOVER, "web", "n1");
    bench_done(&b, ORDER_STOP, "n2");
    bench_done(&b, ORDER_RELEASE, "n2");
    has_arrived("n1", 0);
    bench_ask(&b, VERB_RESUME, "", "");
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n1"), 0);
}

TEST(test_a_new_policy_does_not_forget_it)
{
    draft.vips = 0;
    ck_assert(bench_adopt(&b, &draft));
    bench_reach(&b, "n1", true);
    ck_assert_uint_ne(bench_order(&b, ORDER_STOP, "n1"), 0);
}

SUITE(.setup = setup, .teardown = teardown);
