/* Grants: which lease a node gets, and how long another one has to wait for the end of it. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

static struct bench b;
static struct draft draft;

static const struct vip *vip(void)
{
    return core_vip(b.core, 0);
}

static void open_guarded(void)
{
    draft = draft_pair();
    draft.guarded_lease_ms = 1000;
    bench_open(&b, &draft);
    bench_guard(&b, "n1", GUARD_NFT);
    bench_guard(&b, "n2", GUARD_NONE);
    bench_settle(&b);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

static void teardown(void)
{
    bench_close(&b);
}

static int64_t bare_wait_ms(void)
{
    return lease_wait_ms(3000, false);
}

static int64_t guarded_wait_ms(void)
{
    return lease_wait_ms(1000, true);
}

TEST(test_the_lease_is_chosen_by_what_the_node_can_do)
{
    open_guarded();
    ck_assert(vip()->is_guarded);
    ck_assert_uint_eq(vip()->granted_lease_ms, 1000);
    ck_assert_int_eq(vip()->wait_ms, guarded_wait_ms());
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert(!vip()->is_guarded);
    ck_assert_uint_eq(vip()->granted_lease_ms, 3000);
    ck_assert_int_eq(vip()->wait_ms, bare_wait_ms());
}

/* The node of the heir of what is released; -1: there is none. */
static int32_t heir(void)
{
    struct bench_orders orders = bench_orders(&b);
    for (uint32_t i = 0; i < orders.count; i++)
        if (orders.list[i].kind == ORDER_RELEASE)
            return orders.list[i].heir;
    ck_abort_msg("nothing is released");
}

TEST(test_who_gets_an_address_next_can_make_ready)
{
    open_guarded();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert_int_eq(heir(), NONE); /* n2 has no guard that could be opened */
    bench_guard(&b, "n2", GUARD_NFT);
    ck_assert_int_eq(heir(), 1);
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n2"), 0);
}

TEST(test_who_else_answers_for_an_address_is_told)
{
    open_guarded();
    bench_take(&b, (struct fact){.kind = FACT_OUTCOME,
                                 .outcome = {ORDER_HOLD, vip()->order, "front", "n1", RESULT_DONE,
                                             "m answers for it, too"}});
    ck_assert(bench_told(&b, EVENT_VIP, "10.0.0.1 is held by n1, and m answers for it, too"));
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

TEST(test_a_guard_that_comes_or_goes_is_a_new_grant)
{
    open_guarded();
    uint64_t order = vip()->order;
    bench_guard(&b, "n1", GUARD_NONE);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_uint_ne(vip()->order, order);
    ck_assert(!vip()->is_guarded);
    ck_assert_int_eq(vip()->wait_ms, bare_wait_ms());
    bench_guard(&b, "n1", GUARD_NFT); /* before that was confirmed: the longer one may be there */
    ck_assert(vip()->is_guarded);
    ck_assert_int_eq(vip()->wait_ms, bare_wait_ms());
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(vip()->wait_ms, guarded_wait_ms());
}

TEST(test_a_policy_with_another_lease_is_a_new_grant)
{
    open_guarded();
    draft.guarded_lease_ms = 2000;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_uint_eq(vip()->granted_lease_ms, 2000);
    bench_done(&b, ORDER_HOLD, "n1");
    draft.guarded_lease_ms = 500;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_uint_eq(vip()->granted_lease_ms, 500);
    ck_assert_int_eq(vip()->wait_ms, lease_wait_ms(2000, true));
}

TEST(test_what_is_held_is_kept_while_ephor_is_paused)
{
    open_guarded();
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_guard(&b, "n1", GUARD_NONE); /* or the guarded lease would end, and nobody extend it */
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert(!vip()->is_guarded);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST); /* taken away: that is for people now */
    ck_assert_int_eq(vip()->phase, VIP_LOST);
}

TEST(test_a_lease_that_ran_out_was_too_short)
{
    open_guarded();
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST); /* not if somebody took it away */
    ck_assert_uint_eq(vip()->granted_lease_ms, 1000);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_wait(&b, STRETCH_MS);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_uint_eq(vip()->granted_lease_ms, 2000);
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(vip()->wait_ms, lease_wait_ms(2000, true));
    bench_wait(&b, 60000);
    for (int i = 0; i < 2; i++) {
        bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
        bench_done(&b, ORDER_HOLD, "n1");
        ck_assert_uint_eq(vip()->granted_lease_ms, 4000);
    }
    bench_wait(&b, STRETCH_MS - 60000); /* the first is forgotten, two are left */
    ck_assert_uint_eq(vip()->granted_lease_ms, 4000);
    bench_wait(&b, 60000);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_uint_eq(vip()->granted_lease_ms, 1000);
    ck_assert_int_eq(vip()->wait_ms, lease_wait_ms(4000, true));
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(vip()->wait_ms, guarded_wait_ms());
}

/* Lost again, its node would drop it each time. */
TEST(test_what_was_put_back_is_held_although_its_provider_fails)
{
    open_guarded();
    bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_FAILED);
    ck_assert(bench_told(&b, EVENT_OUTCOME, "10.0.0.1 stays on n1"));
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

/* The operator wanted that nothing moves, not that nobody answers. */
TEST(test_what_ran_out_is_put_back_while_ephor_is_paused)
{
    open_guarded();
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_int_eq(vip()->holder, core_find_node(b.core, "n1"));
}

/* Also one that is shorter than it takes to miss the holder. */
TEST(test_the_shortest_lease_ends_too)
{
    draft = draft_pair();
    draft.guarded_lease_ms = 200;
    bench_open(&b, &draft);
    bench_guard(&b, "n1", GUARD_NFT);
    bench_guard(&b, "n2", GUARD_NFT);
    bench_settle(&b);
    ck_assert_uint_eq(vip()->granted_lease_ms, 200);
    bench_reach(&b, "n1", false);
    bench_wait(&b, 1000);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_RELEASING);
    ck_assert_int_eq(core_service(b.core, 0)->cause, RULE_OUT_OF_REACH);
}

static void open_kept(void)
{
    draft = draft_pair();
    draft.guarded_lease_ms = 1000;
    draft.is_kept = true;
    bench_open(&b, &draft);
    bench_guard(&b, "n1", GUARD_NFT);
    bench_guard(&b, "n2", GUARD_NFT);
    bench_settle(&b);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
    ck_assert(!vip()->is_guarded);
    ck_assert_uint_eq(vip()->wait_ms, WAIT_NEVER_MS);
}

TEST(test_what_is_kept_stays_on_a_node_out_of_reach)
{
    open_kept();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_wait(&b, 100LL * 24 * 3600 * 1000);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_STEADY);
    ck_assert_int_eq(core_service(b.core, 0)->rule, RULE_STOP_FAILED);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
    bench_reach(&b, "n1", true);
    ck_assert_int_eq(core_service(b.core, 0)->rule, RULE_STALE);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_RELEASING);
    ck_assert_int_eq(core_service(b.core, 0)->cause, RULE_MOVE);
}

TEST(test_what_is_kept_is_freed_by_its_holder_alone)
{
    open_kept();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    ck_assert_int_eq(vip()->phase, VIP_RELEASING);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

TEST(test_what_is_kept_by_a_silent_node_tells_what_would_free_it)
{
    static const char *const way_out = "once n1 is off, run 'ephorctl fence n1 --done'";
    struct explanation why[EXPLANATIONS_MAX];
    char text[LINE_SIZE];
    open_kept();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert_str_eq(core_vip_help(b.core, 0, text),
                     "its holder has to release it and confirm that");
    bench_reach(&b, "n1", false);
    ck_assert(bench_told(&b, EVENT_HOLD, way_out));
    ck_assert_ptr_nonnull(strstr(core_vip_help(b.core, 0, text), way_out));
    uint32_t count = core_explain(b.core, 0, why);
    ck_assert_uint_gt(count, 0);
    ck_assert_ptr_nonnull(strstr(why[0].text, way_out));
    bench_wait(&b, 60000);
    ck_assert_uint_eq(b.effects.count, 0); /* told once */
    bench_ask(&b, VERB_FENCED, "", "n1");
    ck_assert_int_eq(vip()->holder, 1);
}

TEST(test_a_policy_that_keeps_or_does_not_any_more_is_a_new_grant)
{
    open_kept();
    draft.is_kept = false;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_uint_eq(vip()->granted_lease_ms, 1000);
    ck_assert_uint_eq(vip()->wait_ms, WAIT_NEVER_MS); /* it may not have heard of it */
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(vip()->wait_ms, guarded_wait_ms());
    draft.is_kept = true;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_uint_eq(vip()->granted_lease_ms, 0);
}

/* Out of the policy, too, and read back from a snapshot. */
TEST(test_what_is_kept_is_not_forgotten)
{
    open_kept();
    draft.vips = 0;
    ck_assert(bench_adopt(&b, &draft));
    size_t size = snapshot_size(b.core);
    void *bytes = malloc(size);
    snapshot_write(b.core, bytes);
    struct core *other = draft_core(&draft, 0, 1);
    ck_assert(snapshot_read(other, bytes, size));
    ck_assert_int_eq(core_vip(other, 0)->phase, VIP_RELEASING);
    ck_assert_uint_eq(core_vip(other, 0)->wait_ms, WAIT_NEVER_MS);
    free(other);
    free(bytes);
}

/* Until a node has had it, somebody outside of Ephor may. */
TEST(test_an_address_is_proven_by_its_first_holder)
{
    draft = draft_pair();
    bench_open(&b, &draft);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    bench_say(&b, 1, 0, STATE_OK);
    bench_say(&b, 1, 1, STATE_OK);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_REFUSED);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_int_eq(vip()->holder, 1);
    ck_assert(!vip()->is_proven);
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert(vip()->is_proven);
    bench_wait(&b, AVOID_MS);
    bench_ask(&b, VERB_FAILOVER, "web", "n1");
    bench_done(&b, ORDER_RELEASE, "n2");
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert(vip()->is_proven);
    ck_assert(bench_adopt(&b, &draft));
    ck_assert(vip()->is_proven);
}

/* WAIT-OUT: somebody has configured it on its old holder. */
TEST(test_an_address_that_somebody_else_put_there_is_not_free)
{
    char text[LINE_SIZE];
    draft = draft_pair();
    bench_open(&b, &draft);
    bench_settle(&b);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(!bench_orders(&b).list[0].is_strict);
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    ck_assert(bench_told(&b, EVENT_VIP, "10.0.0.1 is not free on n1"));
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_REFUSED);
    ck_assert(!bench_told(&b, EVENT_VIP, "10.0.0.1 is not free on n1")); /* once */
    ck_assert(bench_orders(&b).list[0].is_strict);
    ck_assert_ptr_nonnull(strstr(core_vip_help(b.core, 0, text), "remove it there"));
    bench_reach(&b, "n1", false);
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED); /* a lease, which it does not need */
    bench_wait(&b, 600000);
    ck_assert_int_eq(vip()->phase, VIP_RELEASING);
    bench_reach(&b, "n1", true);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_int_eq(vip()->holder, 1);
    ck_assert(vip()->is_proven);
}

/* Whoever took it away may have it. */
TEST(test_an_address_that_vanished_is_asked_for_elsewhere)
{
    draft = draft_pair();
    bench_open(&b, &draft);
    bench_settle(&b);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST);
    ck_assert_int_eq(vip()->phase, VIP_GRANTED); /* put back, which nobody has confirmed */
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_int_eq(vip()->holder, 1);
    ck_assert(!vip()->is_proven);
}

/* ---------------------------------------------------------------- who answers for it */

enum { WHO = 1 /* the check that asks */ };

static void ask_who(struct core *core)
{
    struct check *check = core_check(core, WHO);
    core_set_check_id(core, WHO, "vip/front/holder");
    check->scope = SCOPE_VIP;
    check->target = 0;
    check->asks_holder = true;
    check->failover = false;
}

static void see(enum state state, const char *holder)
{
    struct opinion_change change = {.check = WHO, .state = state, .text = "", .holder = holder};
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {1, b.core->policy_index, &change, 1}});
}

static bool is_missed(void)
{
    struct bench_orders orders = bench_orders(&b);
    ck_assert_uint_eq(orders.count, 1);
    ck_assert_int_eq(orders.list[0].kind, ORDER_HOLD);
    return orders.list[0].is_missed;
}

static void open_seen(void)
{
    draft = draft_pair();
    draft.adjust = ask_who;
    bench_open(&b, &draft);
    bench_settle(&b);
    see(STATE_OK, "n1");
    ck_assert(!is_missed());
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_done(&b, ORDER_HOLD, "n2");
}

TEST(test_an_address_is_missed_until_its_link_sees_it_on_its_holder)
{
    open_seen();
    ck_assert(is_missed()); /* the last answer is from before the move */
    see(STATE_OK, "n2");
    ck_assert(!is_missed());
    see(STATE_CRITICAL, ""); /* several, a stranger, nobody */
    ck_assert(is_missed());
    see(STATE_UNKNOWN, ""); /* it is on no link of this controller */
    ck_assert(!is_missed());
    see(STATE_OK, ""); /* one of those whose MACs are not known */
    ck_assert(!is_missed());
}

TEST(test_that_an_address_is_missed_is_told_once)
{
    open_seen();
    bench_wait(&b, ANNOUNCED_MS - 1);
    ck_assert(!bench_told(&b, EVENT_VIP, "not seen"));
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + 1);
    bench_wait(&b, 1);
    ck_assert(bench_told(&b, EVENT_VIP, "not all controllers find 10.0.0.1 on n2"));
    see(STATE_CRITICAL, "");
    ck_assert(!bench_told(&b, EVENT_VIP, "seen"));
    see(STATE_OK, "n2");
    ck_assert(bench_told(&b, EVENT_VIP, "10.0.0.1 is seen on n2"));
}

TEST(test_who_answers_is_known_under_a_new_policy_and_from_a_snapshot)
{
    open_seen();
    see(STATE_OK, "n2");
    draft.node_names[0] = "n2"; /* the nodes have other numbers */
    draft.node_names[1] = "n1";
    draft.node_addresses[0] = "10.9.0.2";
    draft.node_addresses[1] = "10.9.0.1";
    draft.members[0][0] = 2;
    draft.members[0][1] = 1;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_uint_eq(core_opinion(b.core, core_check(b.core, WHO), 1)->holder, 1);
    ck_assert(!is_missed());
    size_t size = snapshot_size(b.core);
    void *bytes = malloc(size);
    snapshot_write(b.core, bytes);
    struct core *other = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(other, bytes, size));
    ck_assert_uint_eq(core_opinion(other, core_check(other, WHO), 1)->holder, 1);
    free(other);
    free(bytes);
}

TEST(test_a_snapshot_keeps_what_was_granted)
{
    open_guarded();
    size_t size = snapshot_size(b.core);
    void *bytes = malloc(size);
    snapshot_write(b.core, bytes);
    struct core *other = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(other, bytes, size));
    ck_assert(core_vip(other, 0)->is_guarded);
    ck_assert_uint_eq(core_vip(other, 0)->granted_lease_ms, 1000);
    ck_assert_int_eq(core_vip(other, 0)->wait_ms, guarded_wait_ms());
    ck_assert(core_vip(other, 0)->is_proven);
    ck_assert_int_eq(core_node(other, 0)->guard, GUARD_NFT);
    free(other);
    free(bytes);
}

/* Each outcome of a fact is judged by its own order. */
TEST(test_one_fact_has_the_outcomes_of_several_addresses)
{
    draft = draft_pair();
    draft.vips = 3;
    draft.vip[1] = (struct draft_vip){"second", "10.0.0.2", "eth0", 0};
    draft.vip[2] = (struct draft_vip){"third", "10.0.0.3", "eth0", 0};
    bench_open(&b, &draft);
    bench_say(&b, 1, 0, STATE_OK);
    bench_reach(&b, "n1", true);
    const uint64_t order = bench_order(&b, ORDER_HOLD, "n1"), more_orders[] = {order - 1, order};
    char *const more_objects[] = {(char[]){"second"}, (char[]){"third"}};
    bench_take(&b, (struct fact){.kind = FACT_OUTCOME,
                                 .outcome = {ORDER_HOLD, order, "front", "n1", RESULT_DONE, "", 2,
                                             more_orders, more_objects}});
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
    ck_assert_int_eq(core_vip(b.core, 1)->phase, VIP_GRANTED);
    ck_assert_int_eq(core_vip(b.core, 2)->phase, VIP_HELD);
}

SUITE(.teardown = teardown);
