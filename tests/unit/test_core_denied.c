/* Rule 32: an address that its node cannot take back, by the node's own word. */
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { N1, N2 };

static struct bench b;
static struct draft draft;

static const struct vip *vip(void)
{
    return core_vip(b.core, 0);
}

static const struct service *web(void)
{
    return core_service(b.core, 0);
}

static void set_up(void)
{
    draft = draft_pair();
    bench_open(&b, &draft);
    bench_settle(&b);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
    ck_assert_int_eq(vip()->holder, N1);
}

static void tear_down(void)
{
    bench_close(&b);
}

/* The policy as the draft has it now, and all is well. */
static void adopt(void)
{
    ck_assert(bench_adopt(&b, &draft));
    bench_settle(&b);
}

static void lose(enum order_result why)
{
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED); /* at once */
    bench_end(&b, ORDER_HOLD, "n1", why);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED); /* it is asked on */
}

/* For so long, or until it is moved. True: it is not. */
static bool stays(int64_t ms)
{
    for (int64_t end_ms = b.at_ms + ms; b.at_ms < end_ms && web()->phase == PHASE_STEADY;)
        bench_wait(&b, 1000);
    return web()->phase == PHASE_STEADY;
}

TEST(test_rule_32_a_service_leaves_a_node_that_cannot_have_its_address)
{
    lose(RESULT_DECLINED);
    ck_assert(bench_told(&b, EVENT_OUTCOME, "10.0.0.1 was not acquired by n1"));
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + DENIED_ADDRESS_MS);
    ck_assert(stays(DENIED_ADDRESS_MS - 1000));
    ck_assert(!stays(1000));
    ck_assert(bench_told(&b, EVENT_DECISION, "n1 cannot have 10.0.0.1 (rule 32"));
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert(!vip()->is_proven); /* whoever took it away may have it */
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_int_eq(web()->verdict, STATE_OK);
}

TEST(test_it_stays_where_nobody_else_could, .rows = 2)
{
    if (_i == 0)
        bench_ready(&b, "web", "n2", "there is no interface eth0");
    else
        bench_say(&b, 1, 1, STATE_CRITICAL);
    lose(RESULT_DECLINED);
    ck_assert(stays(600000));
    if (_i == 0)
        bench_ready(&b, "web", "n2", "");
    else
        bench_say(&b, 1, 1, STATE_OK);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

/* To take it from somebody is not Ephor's. */
TEST(test_it_stays_while_somebody_else_has_its_address)
{
    lose(RESULT_REFUSED);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    ck_assert(stays(600000));
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(web()->verdict, STATE_OK);
}

/* What a node said to another one may not hold any more. */
TEST(test_a_new_leader_asks_first)
{
    lose(RESULT_DECLINED);
    bench_wait(&b, DENIED_ADDRESS_MS - 1000);
    bench_leader(&b, 1);
    ck_assert(stays(60000));
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_DECLINED);
    ck_assert(!bench_told(&b, EVENT_OUTCOME, "was not acquired by")); /* that is known */
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

/* A controller that begins with a snapshot looks at everything anew, and has to come to the same.
 */
TEST(test_what_depends_on_the_term_is_looked_at_in_a_new_one)
{
    lose(RESULT_DECLINED);
    ck_assert_int_lt(core_next_deadline(b.core), b.at_ms + STRETCH_MS);
    b.term++;
    bench_wait(&b, 1); /* before the new leader has said that it leads */
    int64_t next_ms = core_next_deadline(b.core);
    core_mark_all_stale(b.core);
    bench_wait(&b, 0);
    ck_assert_int_eq(core_next_deadline(b.core), next_ms);
}

TEST(test_nothing_moves_while_it_is_paused)
{
    lose(RESULT_DECLINED);
    bench_ask(&b, VERB_PAUSE, "", "");
    ck_assert(stays(600000));
    bench_done(&b, ORDER_HOLD, "n1"); /* and it takes what it can have again */
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

/* The first move comes soon; if that was no help, the next ones take longer and longer. */
TEST(test_moves_that_do_not_help_become_rare)
{
    lose(RESULT_DECLINED);
    bench_wait(&b, DENIED_ADDRESS_MS);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    bench_end(&b, ORDER_HOLD, "n2", RESULT_LOST);
    bench_end(&b, ORDER_HOLD, "n2", RESULT_DECLINED);
    ck_assert(stays(2 * DENIED_ADDRESS_MS - 1000));
    ck_assert(!stays(1000));
}

/* One reason may follow the other; the later one counts, from when it was said. */
TEST(test_what_it_says_last_counts)
{
    lose(RESULT_DECLINED);
    bench_wait(&b, DENIED_ADDRESS_MS - 1000);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_REFUSED);
    ck_assert(bench_told(&b, EVENT_OUTCOME, "10.0.0.1 was not acquired by n1"));
    ck_assert(stays(600000));
    bench_end(&b, ORDER_HOLD, "n1", RESULT_DECLINED);
    ck_assert(stays(DENIED_ADDRESS_MS - 1000));
    ck_assert(!stays(1000));
}

/* It works where its address is, whoever put it there; nobody else may have it. */
TEST(test_a_planned_move_ends_where_somebody_put_the_address)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    ck_assert(
        bench_told(&b, EVENT_SERVICE,
                   "goes back to n1, which has 10.0.0.1 although Ephor did not add it there"));
    bench_end(&b, ORDER_HOLD, "n1", RESULT_REFUSED);
    ck_assert_str_eq(bench_active(&b), "n1");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    bench_say(&b, 1, 0, STATE_CRITICAL); /* it would only come back */
    ck_assert(stays(600000));
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
}

/* What does not begin there either is not begun there again and again. */
TEST(test_it_goes_back_once)
{
    draft.run = RUN_ACTIVE;
    adopt();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    bench_end(&b, ORDER_START, "n1", RESULT_FAILED);
    bench_done(&b, ORDER_STOP, "n1");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    ck_assert(stays(600000) == false);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING);
    bench_done(&b, ORDER_RELEASE, "n1"); /* it was removed there */
    ck_assert_int_eq(web()->phase, PHASE_STARTING);
}

/* A better member is no reason to leave for a moment. */
TEST(test_no_failback_from_where_somebody_put_the_address)
{
    draft.failback_auto = true;
    adopt();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert(!stays(600000)); /* once, since nobody knows yet */
    bench_end(&b, ORDER_RELEASE, "n2", RESULT_REFUSED);
    bench_end(&b, ORDER_HOLD, "n2", RESULT_REFUSED);
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert(stays(3600000));
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert(!stays(3600000));
}

/* Addresses of one service stand on one node. */
TEST(test_it_takes_back_what_the_other_node_has)
{
    draft.vips = 2;
    draft.vip[1] = (struct draft_vip){"back", "10.0.0.2", "eth0", 0};
    adopt();
    core_vip(b.core, 1)->holder = N2; /* as after a policy that came during a pause */
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    bench_done(&b, ORDER_RELEASE, "n2");
    ck_assert_int_eq(core_vip(b.core, 1)->holder, N1);
    ck_assert_str_eq(bench_active(&b), "n1");
}

TEST(test_a_service_stays_where_somebody_put_its_address_before)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_end(&b, ORDER_HOLD, "n2", RESULT_REFUSED);
    ck_assert_int_eq(web()->phase, PHASE_RELEASING); /* n1 could have it, but for what follows */
    bench_end(&b, ORDER_RELEASE, "n2", RESULT_REFUSED);
    bench_end(&b, ORDER_HOLD, "n2", RESULT_REFUSED);
    ck_assert_str_eq(bench_active(&b), "n2");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

/* To begin and end it here and there helps nobody. */
TEST(test_a_service_goes_on_without_what_nobody_can_have, .rows = 2)
{
    bool has_other_place = _i == 1;
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    if (!has_other_place)
        bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_end(&b, ORDER_HOLD, "n2", RESULT_DECLINED);
    if (has_other_place) {
        ck_assert_int_eq(web()->phase, PHASE_RELEASING);
        return;
    }
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_int_eq(web()->active, N2);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_int_eq(web()->verdict, STATE_WARNING); /* n1 is still down */
}

/* Somebody takes care of it himself from now on. */
TEST(test_an_address_that_left_the_policy_is_free_with_whoever_has_it, .rows = 2)
{
    if (_i == 1) { /* it was known before */
        bench_say(&b, 1, 0, STATE_CRITICAL);
        bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    }
    uint64_t before = vip()->order;
    draft.vips = 0;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_int_eq(vip()->phase, VIP_RELEASING);
    ck_assert_uint_ne(vip()->order, before); /* or its node would not say it again */
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    ck_assert_int_eq(vip()->phase, VIP_FREE);
}

/* No move gets past its release: better ill here than nowhere. */
TEST(test_an_address_on_a_new_interface_holds_its_service_until_it_is_free)
{
    draft.vip[0].interface = "eth1";
    ck_assert(bench_adopt(&b, &draft));
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(stays(60000));
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_str_eq(bench_active(&b), "n2");
}

SUITE(.setup = set_up, .teardown = tear_down);
