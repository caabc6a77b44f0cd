/* Active/active: rules 24 and 25. web works on n1, n2 and n3, with four addresses. */
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/dependencies.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;
static struct draft draft;
static const char *refused; /* the address that no node takes; "": none */

static void spread(struct core *core)
{
    struct service *s = core_service(core, 0);
    s->is_spread = true;
    service_settings(s)->active_min = 2;
    service_settings(s)->hold_down_ms = 5000;
    service_settings(s)->moves_max = 2;
}

static void setup(void)
{
    draft = draft_pair();
    draft.nodes = 3;
    draft.members[0][2] = 3;
    draft.vips = 4;
    for (int i = 0; i < 4; i++) {
        static const char *const names[] = {"v1", "v2", "v3", "v4"};
        static const char *const addresses[] = {"10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"};
        draft.vip[i] = (struct draft_vip){names[i], addresses[i], "eth0", 0};
    }
    draft.adjust = spread;
    refused = "";
}

static void teardown(void)
{
    bench_close(&b);
}

static struct service *web(void)
{
    return core_service(b.core, 0);
}

/* "1213": the node of each address; '-' for none. */
static const char *places(void)
{
    static char text[DRAFT_MAX + 1];
    for (int32_t i = 0; i < 4; i++) {
        int32_t holder = core_vip(b.core, i)->holder;
        text[i] = (char)(holder == NONE ? '-' : '1' + holder);
    }
    return text;
}

/* Nodes do as they are told. */
static void carry_out(void)
{
    for (int32_t i = 0; i < 4; i++) {
        const struct vip *vip = core_vip(b.core, i);
        if (vip->phase != VIP_GRANTED && vip->phase != VIP_RELEASING)
            continue;
        bool is_hold = vip->phase == VIP_GRANTED;
        bench_tell(&b, is_hold ? ORDER_HOLD : ORDER_RELEASE, vip->order, vip->name,
                   core_node(b.core, vip->holder)->name,
                   is_hold && strcmp(vip->name, refused) == 0 ? RESULT_REFUSED : RESULT_DONE);
        i = -1;
    }
}

static void open_settled(void)
{
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 3; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    ck_assert_str_eq(places(), "----"); /* nothing is known of n3 yet */
    ck_assert_int_eq(web()->rule, RULE_WAITING);
    bench_reach(&b, "n3", true);
    carry_out();
    ck_assert_str_eq(places(), "1231");
    ck_assert_int_eq(web()->verdict, STATE_OK);
    bench_wait(&b, 700000);
}

/* The rows: their nodes answer, or are lost. */
TEST(test_members_without_a_result_are_no_outage, .rows = 2)
{
    draft.vips = 0;
    bench_open(&b, &draft);
    for (int32_t i = 0; i < 3; i++) {
        bench_reach(&b, draft.node_names[i], i == 0 || _i == 0);
        bench_say(&b, 1, (uint32_t)i, STATE_OK);
    }
    bench_say(&b, 1, 1, STATE_UNKNOWN);
    bench_say(&b, 1, 2, STATE_UNKNOWN);
    ck_assert_int_eq(web()->verdict, _i == 0 ? STATE_UNKNOWN : STATE_CRITICAL);
}

TEST(test_rule_24_addresses_are_spread)
{
    open_settled();
    ck_assert_int_eq(web()->rule, RULE_HEALTHY);
    ck_assert_int_eq(core_next_deadline(b.core), NEVER_MS);
}

TEST(test_holders_of_unknown_health_are_no_outage, .rows = 2)
{
    open_settled();
    bench_ask(&b, VERB_PAUSE, "", "");
    for (uint32_t i = 0; i < 2; i++) {
        bench_say(&b, 1, i, _i == 0 ? STATE_OK : STATE_CRITICAL);
        bench_say(&b, 1, i, STATE_UNKNOWN);
    }
    ck_assert_int_eq(web()->verdict, _i == 0 ? STATE_UNKNOWN : STATE_CRITICAL);
}

TEST(test_rule_24_only_what_has_to_move_does)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(
        bench_told(&b, EVENT_DECISION,
                   "10.0.0.1 leaves n1: check http is critical on n1: refused (rule 12, move)"));
    carry_out();
    ck_assert_str_eq(places(), "2233");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    ck_assert_uint_eq(core_service_more(b.core, web())->moves.count, 1); /* one incident */
}

TEST(test_rule_25_one_comes_back_at_a_time)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    carry_out();
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert_int_eq(web()->rule, RULE_REBALANCE);
    ck_assert_str_eq(places(), "2233");
    bench_wait(&b, 5000);
    carry_out();
    ck_assert_str_eq(places(), "1233");
    bench_wait(&b, 100000);
    ck_assert_str_eq(places(), "1233"); /* 1, 1 and 2: another move would change nothing */
    ck_assert_int_eq(core_next_deadline(b.core), NEVER_MS);
}

static void unequal(struct core *core)
{
    spread(core);
    core_member(core, 0)->capacity = 3; /* n1 is as large as the two others together, and more */
    core_vip(core, 0)->load = 3;
}

TEST(test_rule_24_by_load_and_capacity)
{
    draft.adjust = unequal;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 3; i++)
        bench_say(&b, 1, i, STATE_OK);
    for (int32_t i = 0; i < 3; i++)
        bench_reach(&b, core_node(b.core, i)->name, true);
    carry_out();
    ck_assert_str_eq(places(), "1231");
}

TEST(test_rule_19_out_of_reach_each_by_its_own_lease)
{
    open_settled();
    bench_reach(&b, "n1", false);
    ck_assert_str_eq(places(), "1231");
    int64_t patience_ms = core_next_deadline(b.core) - b.at_ms;
    ck_assert_int_gt(patience_ms, 1000);
    bench_wait(&b, patience_ms);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_RELEASING);
    ck_assert_int_eq(core_vip(b.core, 3)->phase, VIP_RELEASING);
}

static void one_without_lease(struct core *core)
{
    spread(core);
    core_vip(core, 0)->is_kept = true;
}

/* The first address of n1 stays until n1 is off. The target of the other one is asked all the same.
 */
TEST(test_rule_19_one_that_stays_does_not_keep_the_others)
{
    draft.adjust = one_without_lease;
    open_settled();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_wait(&b, vip_patience_ms(b.core, core_vip(b.core, 3)));
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_HELD);
    ck_assert_int_eq(core_vip(b.core, 3)->phase, VIP_RELEASING);
}

TEST(test_rule_06_drains_while_enough_are_left)
{
    open_settled();
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    carry_out();
    ck_assert_str_eq(places(), "2233");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    carry_out();
    ck_assert_str_eq(places(), "2233");
    ck_assert(bench_told(&b, EVENT_HOLD, "fewer than 2 members would be left"));
}

TEST(test_a_share_is_rounded_up_and_omits_new_members)
{
    open_settled();
    service_settings(web())->active_min = SHARE_BASE + 67;
    ck_assert_uint_eq(dependency_count_needed(b.core, web()), 3);
    const struct member known = *core_member(b.core, 2);
    core_member(b.core, 2)->is_known = false;
    core_member(b.core, 2)->verdict = STATE_UNKNOWN;
    ck_assert_uint_eq(dependency_count_needed(b.core, web()), 2);
    *core_member(b.core, 2) = known;
    service_settings(web())->active_min = SHARE_BASE + 66;
    bench_say(&b, 1, 0, STATE_CRITICAL);
    carry_out();
    ck_assert_int_eq(web()->verdict, STATE_OK);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    carry_out();
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

TEST(test_too_few_are_critical)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    carry_out();
    bench_say(&b, 1, 1, STATE_CRITICAL);
    carry_out();
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    ck_assert_str_eq(places(), "2333"); /* rule 11: the first was moved a moment ago */
    bench_wait(&b, 5000);
    carry_out();
    ck_assert_str_eq(places(), "3333");
    bench_say(&b, 1, 2, STATE_CRITICAL);
    ck_assert_int_eq(web()->rule, RULE_MANY_AT_ONCE);
    bench_wait(&b, MANY_HOLD_MS);
    ck_assert_int_eq(web()->rule, RULE_NO_CANDIDATE);
    ck_assert_str_eq(places(), "3333"); /* nobody could do better */
}

TEST(test_what_a_member_refuses_goes_to_another)
{
    open_settled();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_tell(&b, ORDER_RELEASE, core_vip(b.core, 0)->order, "v1", "n1", RESULT_DONE);
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 1);
    bench_tell(&b, ORDER_HOLD, core_vip(b.core, 0)->order, "v1", "n2", RESULT_REFUSED);
    bench_tell(&b, ORDER_RELEASE, core_vip(b.core, 0)->order, "v1", "n2", RESULT_DONE);
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 2);
}

/* Two nodes under the newest rules; all addresses have their place. */
static void open_two(void)
{
    draft.nodes = 2;
    draft.members[0][2] = 0;
    bench_open(&b, &draft);
    service_settings(web())->active_min = 1;
    for (uint32_t i = 0; i < 2; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    carry_out();
}

TEST(test_who_refuses_one_address_takes_the_others)
{
    refused = "v4";
    open_two();
    ck_assert_str_eq(places(), "121-");
    bench_ready(&b, "web", "n1", "there is no interface eth9");
    bench_ready(&b, "web", "n2", "there is no interface eth9");
    bench_reach(&b, "n1", false);
    for (int i = 0; i < 20; i++) {
        bench_wait(&b, 1000);
        carry_out();
    }
    ck_assert_str_eq(places(), "222-");
}

static void fenced(struct core *core)
{
    spread(core);
    core->fences_max = 2;
    core->fences_window_ms = 600000;
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->fence_timeout_ms = 5000;
}

/* n1 has all addresses, and keeps them until it lets go of them. */
static void open_drained(void)
{
    draft.is_kept = true;
    draft.adjust = fenced;
    open_two();
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    carry_out();
    ck_assert_str_eq(places(), "1111");
}

static uint32_t count_held(void)
{
    uint32_t count = 0;
    for (int32_t i = 0; i < 4; i++)
        count += core_vip(b.core, i)->phase == VIP_HELD;
    return count;
}

TEST(test_rule_25_no_balance_is_worth_a_node)
{
    open_drained();
    bench_reach(&b, "n1", false); /* its service answers */
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "n2");
    for (int i = 0; i < 20; i++)
        bench_wait(&b, 5000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_IDLE);
    ck_assert_uint_eq(count_held(), 4);
    bench_reach(&b, "n1", true);
    bench_wait(&b, 5000);
    ck_assert_uint_eq(count_held(), 3);
}

TEST(test_rule_25_a_paused_node_keeps_what_it_has)
{
    open_drained();
    bench_ask(&b, VERB_PAUSE_OBJECT, "n1", "");
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "n2");
    bench_wait(&b, 100000);
    ck_assert_uint_eq(count_held(), 4);
    bench_ask(&b, VERB_RESUME_OBJECT, "n1", "");
    ck_assert_uint_eq(count_held(), 3);
}

TEST(test_a_lost_address_is_put_back)
{
    open_settled();
    bench_tell(&b, ORDER_HOLD, core_vip(b.core, 0)->order, "v1", "n1", RESULT_LOST);
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_GRANTED);
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 0);
}

TEST(test_a_slow_login_takes_no_address_from_its_holder)
{
    open_settled();
    struct vip *vip = core_vip(b.core, 0);
    bench_tell(&b, ORDER_HOLD, vip->order, "v1", "n1", RESULT_LOST);
    bench_tell(&b, ORDER_HOLD, vip->order, "v1", "n1", RESULT_UNREACHABLE);
    ck_assert_int_eq(vip->phase, VIP_GRANTED);
    bench_wait(&b, ACQUIRE_MS);
    ck_assert_int_eq(vip->phase, VIP_RELEASING);
}

TEST(test_what_was_put_back_stays_when_its_provider_fails)
{
    open_settled();
    const struct vip *vip = core_vip(b.core, 0);
    bench_tell(&b, ORDER_HOLD, vip->order, "v1", "n1", RESULT_LOST);
    bench_tell(&b, ORDER_HOLD, vip->order, "v1", "n1", RESULT_FAILED);
    ck_assert_int_eq(vip->phase, VIP_HELD);
    ck_assert_int_eq(vip->holder, 0);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_tell(&b, ORDER_RELEASE, vip->order, "v1", "n1", RESULT_DONE);
    ck_assert_int_eq(vip->holder, 1);
    bench_tell(&b, ORDER_HOLD, vip->order, "v1", "n2", RESULT_FAILED);
    ck_assert_int_eq(vip->phase, VIP_RELEASING); /* its provider may do better for another one */
}

TEST(test_an_address_stays_during_an_api_outage)
{
    open_settled();
    struct vip *vip = core_vip(b.core, 0);
    vip->has_provider = true;
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_tell(&b, ORDER_RELEASE, vip->order, "v1", "n1", RESULT_DONE);
    bench_tell(&b, ORDER_HOLD, vip->order, "v1", "n2", RESULT_UNKNOWN);
    bench_wait(&b, ACQUIRE_MS);
    ck_assert_int_eq(vip->phase, VIP_HELD);
    ck_assert_int_eq(vip->holder, 1);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

TEST(test_a_slow_provider_gets_its_time)
{
    open_settled();
    core_change_service(b.core, web())->provider_ms = 20000;
    bench_say(&b, 1, 2, STATE_CRITICAL);
    bench_done(&b, ORDER_RELEASE, "n3");
    const struct vip *vip = core_vip(b.core, 2);
    ck_assert_int_eq(vip->phase, VIP_GRANTED);
    bench_wait(&b, ACQUIRE_MS + 19999);
    ck_assert_int_eq(vip->phase, VIP_GRANTED);
    ck_assert_int_eq(core_next_deadline(b.core), vip->granted_ms + ACQUIRE_MS + 20000);
    bench_wait(&b, 1);
    ck_assert(bench_told(&b, EVENT_VIP, "did not confirm 10.0.0.3 in time"));
}

TEST(test_a_policy_may_change_its_mind)
{
    open_settled();
    draft.adjust = NULL; /* active/passive from now on */
    ck_assert(bench_adopt(&b, &draft));
    bench_wait(&b, PLACING_MS);
    carry_out();
    ck_assert_str_eq(places(), "1111");
    ck_assert_str_eq(bench_active(&b), "n1");
    draft.adjust = spread;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_str_eq(places(), "1111");
    for (int i = 0; i < 10; i++) {
        bench_wait(&b, 5000);
        carry_out();
    }
    ck_assert_str_eq(places(), "2311");
}

SUITE(.setup = setup, .teardown = teardown);
