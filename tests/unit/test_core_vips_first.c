/* Of a service that binds to its addresses, which a node therefore gets before the start. */
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;
static struct draft draft;

static const struct service *web(void)
{
    return core_service(b.core, 0);
}

static void vips_first(struct core *core)
{
    core_service(core, 0)->takes_vips_first = true;
}

/* It is on n1 and goes to n2, which has not been told anything yet. */
static void set_up(void)
{
    draft = draft_pair();
    draft.run = RUN_ACTIVE;
    draft.adjust = vips_first;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 2; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n2", true);
    bench_reach(&b, "n1", true);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_done(&b, ORDER_START, "n1");
    bench_wait(&b, 700000);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_int_eq(web()->phase, PHASE_ACQUIRING_FIRST);
}

static void tear_down(void)
{
    bench_close(&b);
}

TEST(it_is_started_where_its_address_is)
{
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
    bench_done(&b, ORDER_HOLD, "n2");
    bench_done(&b, ORDER_START, "n2");
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
}

TEST(an_address_that_is_lost_during_the_start_is_put_back)
{
    bench_done(&b, ORDER_HOLD, "n2");
    bench_end(&b, ORDER_HOLD, "n2", RESULT_LOST);
    bench_done(&b, ORDER_START, "n2");
    ck_assert_int_eq(web()->phase, PHASE_ACQUIRING);
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
    ck_assert_str_eq(bench_active(&b), "n2");
}

TEST(who_does_not_get_the_address_has_nothing_to_stop)
{
    bench_end(&b, ORDER_HOLD, "n2", RESULT_FAILED);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    ck_assert_uint_eq(bench_order(&b, ORDER_STOP, "n2"), 0);
    bench_done(&b, ORDER_RELEASE, "n2");
    bench_done(&b, ORDER_HOLD, "n1"); /* back to where it worked */
    ck_assert_uint_ne(bench_order(&b, ORDER_START, "n1"), 0);
}

SUITE(.setup = set_up, .teardown = tear_down);
