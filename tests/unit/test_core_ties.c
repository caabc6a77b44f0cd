/* What services have to do with one another: rules 26 and 27, apart, and what fits on a node. Two
 * services, web (with an address) and db, on n1, n2 and n3; db comes second in the policy. */
#include "orchestrator/core/questions.h"
#include "orchestrator/core/rules/budget.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;
static struct draft draft;
static int32_t unstoppable; /* carry_out lets its stops fail. */
enum { WEB, DB, FILES };

static void setup(void)
{
    draft = draft_pair();
    unstoppable = NONE;
    draft.nodes = 3;
    draft.services = 2;
    for (int i = 0; i < 3; i++)
        draft.members[WEB][i] = draft.members[DB][i] = i + 1;
}

static void teardown(void)
{
    bench_close(&b);
}

static struct service *service(int32_t i)
{
    return core_service(b.core, i);
}

static const char *place(int32_t i)
{
    int32_t active = service(i)->active;
    return active == NONE ? "" : core_node(b.core, core_member(b.core, active)->node)->name;
}

/* Whatever is ordered is done, and what was started is seen to work. */
static void carry_out(void)
{
    for (struct bench_orders orders = bench_orders(&b); orders.count > 0;
         orders = bench_orders(&b)) {
        uint32_t i = 0;
        while (i < orders.count && orders.list[i].kind == ORDER_HOLD && !orders.list[i].acquire)
            i++;
        if (i == orders.count)
            return;
        const struct order *o = &orders.list[i];
        bench_tell(
            &b, o->kind, o->id,
            o->vip != NONE ? core_vip(b.core, o->vip)->name : service_name(service(o->service)),
            core_node(b.core, o->node)->name,
            o->kind == ORDER_STOP && o->service == unstoppable ? RESULT_FAILED : RESULT_DONE);
    }
}

static void open_settled(void)
{
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 3 * (uint32_t)draft.services; i++)
        bench_say(&b, 1, i, STATE_OK);
    for (int32_t i = 0; i < 3; i++)
        bench_reach(&b, core_node(b.core, i)->name, true);
    carry_out();
    bench_wait(&b, 700000);
    carry_out();
}

/* ---------------------------------------------------------------- together */

static void web_goes_with_db(struct core *core)
{
    core_change_service(core, core_service(core, WEB))->ties[0] =
        (struct tie){DEPENDENCY_TOGETHER, DB};
}

static void db_is_observed(struct core *core)
{
    core_service(core, DB)->is_observed = true;
}

static void web_goes_with_observed_db(struct core *core)
{
    web_goes_with_db(core);
    db_is_observed(core);
}

static void observed_db_goes_with_web(struct core *core)
{
    core_change_service(core, core_service(core, DB))->ties[0] =
        (struct tie){DEPENDENCY_TOGETHER, WEB};
    db_is_observed(core);
}

TEST(test_rule_32_a_follower_takes_its_head_along)
{
    draft.adjust = web_goes_with_db;
    open_settled();
    ck_assert_str_eq(place(WEB), "n1");
    bench_end(&b, ORDER_HOLD, "n1", RESULT_LOST);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_DECLINED);
    bench_wait(&b, DENIED_MS - 1);
    ck_assert_str_eq(place(DB), "n1");
    bench_wait(&b, 1);
    carry_out();
    ck_assert_str_eq(place(DB), "n2");
    ck_assert_str_eq(place(WEB), "n2");
}

TEST(a_group_leaves_a_lost_node_whose_checks_have_no_result, .rows = 2)
{
    draft.adjust = web_goes_with_db;
    open_settled();
    b.core->rules = RULES_HEALTH - (uint32_t)_i;
    bench_say(&b, 1, 0, STATE_UNKNOWN); /* web on n1 */
    bench_say(&b, 1, 3, STATE_UNKNOWN); /* db on n1 */
    bench_reach(&b, "n1", false);
    bench_wait(&b, 10000);
    ck_assert_str_eq(place(DB), _i == 0 ? "n2" : "n1");
}

/* Nothing is done on account of what is only observed, whichever of the two is the head. */
static void check_web_stays(void)
{
    open_settled();
    ck_assert_str_eq(place(WEB), "n1");
    bench_say(&b, 1, 3, STATE_CRITICAL); /* db on n1 */
    ck_assert_str_eq(place(WEB), "n1");
    ck_assert_int_eq(service(WEB)->phase, PHASE_STEADY);
}

TEST(test_rule_28_nobody_follows_what_is_observed)
{
    draft.adjust = web_goes_with_observed_db;
    check_web_stays();
    ck_assert_str_eq(place(DB), "n2");
}

TEST(test_rule_28_what_is_observed_takes_nobody_along)
{
    draft.adjust = observed_db_goes_with_web;
    check_web_stays();
}

/* db on n1 has had its restarts. Another one is possible as long as no other node is fit, and they
 * become fit by time alone, while its head moves. */
TEST(test_rule_9_no_further_restart_once_another_node_is_fit)
{
    draft.can_restart = true;
    draft.adjust = observed_db_goes_with_web;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert_int_ne(service(WEB)->phase, PHASE_STEADY);
    struct member *db = core_member(b.core, service(DB)->active);
    struct member_more *more = core_change_member(b.core, db);
    more->tries = service_settings(service(DB))->restart_tries;
    for (uint32_t i = 0; i < service_settings(service(DB))->restart_budget; i++)
        budget_spend(&more->restarts, b.at_ms);
    for (int32_t i = 1; i < 3; i++)
        core_change_member(b.core, core_member(b.core, service(WEB)->member_first + i))
            ->avoid_until_ms = b.at_ms + 1000 + AVOID_MS - AVOID_ALONE_MS;
    bench_say(&b, 1, 3, STATE_CRITICAL);
    ck_assert_int_eq(service(DB)->plan_ms, b.at_ms + 1000);
    bench_wait(&b, 1000);
    ck_assert_int_gt(service(DB)->plan_ms,
                     b.at_ms + 1000); /* Only its budget is left to wait for. */
}

TEST(test_rule_26_it_goes_where_its_head_goes)
{
    draft.run = RUN_ACTIVE;
    draft.adjust = web_goes_with_db;
    open_settled();
    ck_assert_str_eq(place(DB), "n1");
    ck_assert_str_eq(place(WEB), "n1");
    bench_ask(&b, VERB_FAILOVER, "db", "n2");
    carry_out();
    ck_assert_str_eq(place(DB), "n2");
    ck_assert_str_eq(place(WEB), "n2");
    bench_ask(&b, VERB_FAILOVER, "web", "n3"); /* what is asked for one holds for both */
    ck_assert_int_ne(service(DB)->phase, PHASE_STEADY);
    ck_assert_str_eq(core_service_phase(b.core, WEB), "following"); /* who waits for it waits on */
    carry_out();
    ck_assert_str_eq(place(DB), "n3");
    ck_assert_str_eq(place(WEB), "n3");
    ck_assert_str_eq(core_service_phase(b.core, WEB), "steady");
}

TEST(test_rule_26_one_that_fails_takes_its_head_along)
{
    draft.adjust = web_goes_with_db;
    open_settled();
    bench_say(&b, 1, 1, STATE_CRITICAL); /* web on n2: the set could not go there */
    bench_say(&b, 1, 0, STATE_CRITICAL); /* web on n1 */
    ck_assert(
        bench_told(&b, EVENT_DECISION, "move from n1 to n3: web, which belongs with it, is down"));
    carry_out();
    ck_assert_str_eq(place(DB), "n3");
    ck_assert_str_eq(place(WEB), "n3");
}

TEST(test_rule_26_stays_where_no_other_place_is_better)
{
    draft.adjust = web_goes_with_db;
    open_settled();
    for (uint32_t i = 3; i > 0; i--)
        bench_say(&b, 1, i - 1, STATE_CRITICAL);
    carry_out();
    ck_assert_str_eq(place(DB), "n1");
    ck_assert_str_eq(place(WEB), "n1");
    bench_say(&b, 1, 1, STATE_OK);
    carry_out();
    ck_assert_str_eq(place(DB), "n2");
}

/* ---------------------------------------------------------------- order */

static void web_requires_db(struct core *core)
{
    core_change_service(core, core_service(core, WEB))->ties[0] =
        (struct tie){DEPENDENCY_REQUIRES, DB};
}

TEST(test_rule_27_started_after_and_stopped_before)
{
    draft.run = RUN_ACTIVE;
    draft.adjust = web_requires_db;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 6; i++)
        bench_say(&b, 1, i, STATE_OK);
    for (int32_t i = 0; i < 3; i++)
        bench_reach(&b, core_node(b.core, i)->name, true);
    ck_assert_int_eq(service(DB)->phase, PHASE_STARTING);
    ck_assert_str_eq(place(WEB), "");
    ck_assert_int_eq(service(WEB)->rule, RULE_ORDERED);
    carry_out();
    ck_assert_str_eq(place(WEB), "n1");
    bench_ask(&b, VERB_FAILOVER, "db", "n2");
    ck_assert_int_eq(service(DB)->phase, PHASE_CLEARING);
    ck_assert_int_eq(service(WEB)->phase, PHASE_STOPPING);
    bench_end(&b, ORDER_STOP, "n1", RESULT_DONE); /* of web */
    ck_assert_int_eq(service(DB)->phase, PHASE_STOPPING);
    carry_out();
    ck_assert_str_eq(place(DB), "n2");
    ck_assert_str_eq(place(WEB), "n1");
}

TEST(test_rule_27_a_failed_stop_ends_the_move_beneath_it)
{
    draft.run = RUN_ACTIVE;
    draft.adjust = web_requires_db;
    open_settled();
    bench_ask(&b, VERB_FAILOVER, "db", "n2");
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED); /* of web */
    ck_assert_int_eq(service(DB)->phase, PHASE_STEADY);
    carry_out();
    ck_assert_str_eq(place(DB), "n1");
    ck_assert_int_eq(service(WEB)->rule, RULE_HEALTHY);
}

static void fenced_group(struct core *core)
{
    web_requires_db(core);
    core_change_service(core, core_service(core, WEB))->ties[1] =
        (struct tie){DEPENDENCY_TOGETHER, DB};
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->fence_timeout_ms = 20000;
}

TEST(a_failed_stop_of_a_follower_fences_only_in_a_failover, .rows = 2)
{
    bool is_planned = _i == 1;
    draft.run = RUN_ACTIVE;
    draft.adjust = fenced_group;
    open_settled();
    if (is_planned)
        bench_ask(&b, VERB_FAILOVER, "db", "n2");
    else
        bench_say(&b, 1, 3, STATE_CRITICAL);
    ck_assert_int_eq(service(WEB)->phase, PHASE_STOPPING);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert_int_eq(service(WEB)->phase, is_planned ? PHASE_STEADY : PHASE_FENCING);
}

static void web_on_files_on_db(struct core *core)
{
    const int32_t chain[] = {DB, FILES, WEB};
    for (int i = 1; i < 3; i++) {
        struct tie *ties = core_change_service(core, core_service(core, chain[i]))->ties;
        ties[0] = (struct tie){DEPENDENCY_REQUIRES, chain[i - 1]};
        ties[1] = (struct tie){DEPENDENCY_TOGETHER, DB};
    }
}

static void open_chain(void)
{
    draft.run = RUN_ACTIVE;
    draft.services = 3;
    draft.service_names[FILES] = "files";
    memcpy(draft.members[FILES], draft.members[DB], sizeof(draft.members[DB]));
    draft.adjust = web_on_files_on_db;
    open_settled();
}

enum { RECHECK_S = 2 };

/* After a failed stop, the dependants start when its checks have had time to run again. */
static void resume_after_failed_stop(void)
{
    carry_out();
    bench_wait(&b, RECHECK_S * 1000);
    carry_out();
}

TEST(a_group_stays_if_a_follower_cannot_be_stopped_for_a_planned_move, .rows = 2)
{
    open_chain();
    bench_ask(&b, VERB_FAILOVER, "db", "n2");
    if (_i == 1) {
        bench_done(&b, ORDER_STOP, "n1");
        bench_done(&b, ORDER_RELEASE, "n1");
    }
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert_int_eq(service(FILES)->phase, PHASE_STEADY);
    resume_after_failed_stop();
    for (int32_t i = 0; i < 3; i++)
        ck_assert_str_eq(place(i), "n1");
    ck_assert(core_is_fit(b.core, service(DB)->member_first + 1, NULL));
}

TEST(a_planned_move_waits_for_the_stops_of_a_whole_chain)
{
    open_chain();
    uint32_t stop_ms = service_settings(service(WEB))->stop_timeout_ms;
    bench_ask(&b, VERB_FAILOVER, "db", "n2");
    bench_wait(&b, stop_ms);
    bench_done(&b, ORDER_STOP, "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_wait(&b, stop_ms);
    ck_assert_int_eq(service(DB)->phase, PHASE_CLEARING);
    bench_wait(&b, ORDER_SLACK_MS);
    resume_after_failed_stop();
    for (int32_t i = 0; i < 3; i++)
        ck_assert_str_eq(place(i), "n1");
}

/* Returns the seconds from the last failback to the next, which the stop of files then cancels. */
static int cancel_next_failback(void)
{
    int seconds = 0;
    for (; service(DB)->phase == PHASE_STEADY && seconds < 7200; seconds++)
        bench_wait(&b, 1000);
    ck_assert_int_eq(service(DB)->cause, RULE_FAILBACK);
    unstoppable = FILES;
    resume_after_failed_stop();
    unstoppable = NONE;
    ck_assert_str_eq(place(WEB), "n2");
    return RECHECK_S + seconds;
}

TEST(a_cancelled_failback_is_repeated_ever_later_and_delays_no_failover)
{
    open_chain();
    bench_ask(&b, VERB_FAILOVER, "db", "n2");
    carry_out();
    service(DB)->failback_auto = true;
    bench_say(&b, 1, 5, STATE_CRITICAL);
    cancel_next_failback();
    ck_assert_int_eq(cancel_next_failback(), 60);
    ck_assert_int_eq(cancel_next_failback(), 120);
    bench_wait(&b, 1);
    bench_say(&b, 1, 4, STATE_CRITICAL);
    carry_out();
    for (int32_t i = 0; i < 3; i++)
        ck_assert_str_eq(place(i), "n1");
}

TEST(a_failed_head_stays_beneath_a_follower_that_cannot_be_stopped)
{
    open_chain();
    bench_say(&b, 1, 3, STATE_CRITICAL);
    unstoppable = FILES;
    carry_out();
    ck_assert_str_eq(place(DB), "n1");
    ck_assert_str_eq(place(WEB), "");
    unstoppable = NONE;
    bench_wait(&b, 700000);
    carry_out();
    ck_assert_str_eq(place(WEB), "n2");
}

TEST(without_a_result_or_an_address_the_operator_is_told_what_helps)
{
    struct decision d;
    draft.run = RUN_ACTIVE;
    open_settled();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 3, STATE_UNKNOWN);
    core_decide(b.core, DB, NULL, &d);
    ck_assert_ptr_nonnull(strstr(d.text, "ephorctl fence n1 --done"));
    bench_ask(&b, VERB_FENCED, "", "n1");
    ck_assert_int_ne(service(DB)->phase, PHASE_STEADY);
}

static void web_after_db(struct core *core)
{
    core_change_service(core, core_service(core, WEB))->ties[0] =
        (struct tie){DEPENDENCY_AFTER, DB};
}

TEST(test_rule_27_after_is_an_order_only)
{
    draft.run = RUN_ACTIVE;
    draft.adjust = web_after_db;
    open_settled();
    ck_assert_str_eq(place(WEB), "n1");
    bench_ask(&b, VERB_FAILOVER, "db", "n2");
    ck_assert_int_eq(service(DB)->phase, PHASE_STOPPING);
    ck_assert_str_eq(place(WEB), "n1"); /* it is left alone */
}

/* ---------------------------------------------------------------- apart, and what fits */

static void apart(struct core *core)
{
    core_change_service(core, core_service(core, DB))->ties[0] =
        (struct tie){DEPENDENCY_APART, WEB};
}

TEST(test_apart_never_on_one_node)
{
    draft.adjust = apart;
    open_settled();
    ck_assert_str_eq(place(DB), "n1");
    ck_assert_str_eq(place(WEB), "n2");
    bench_say(&b, 1, 1, STATE_CRITICAL); /* web leaves n2, but not for n1 */
    carry_out();
    ck_assert_str_eq(place(WEB), "n3");
    bench_ask(&b, VERB_FAILOVER, "db", "n3");
    ck_assert_str_eq(b.effects.reply,
                     "n3 is not fit, because it must be apart from web, which is active on n3");
}

/* A new policy parts them: who is to be apart goes, when there is a place. */
TEST(test_rule_26_who_is_to_be_apart_leaves)
{
    open_settled();
    ck_assert_str_eq(place(DB), "n1");
    ck_assert_str_eq(place(WEB), "n1");
    bench_say(&b, 1, 4, STATE_CRITICAL); /* db on n2 and n3 */
    bench_say(&b, 1, 5, STATE_CRITICAL);
    draft.adjust = apart;
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_str_eq(place(DB), "n1");
    bench_say(&b, 1, 4, STATE_OK);
    ck_assert(bench_told(&b, EVENT_DECISION, "web is active on this node, and both must be apart"));
    carry_out();
    ck_assert_str_eq(place(WEB), "n1");
    ck_assert_str_eq(place(DB), "n2");
}

/* One spare for many: n3 takes one of them. */
static void one_spare(struct core *core)
{
    core_node(core, 2)->capacity = 1;
}

/* web works on n1 and db on n2; n3 is there for both. */
static void share_a_spare(void (*adjust)(struct core *))
{
    memcpy(draft.members[WEB], (int32_t[DRAFT_MAX]){1, 3}, sizeof(draft.members[WEB]));
    memcpy(draft.members[DB], (int32_t[DRAFT_MAX]){2, 3}, sizeof(draft.members[DB]));
    draft.adjust = adjust;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 4; i++)
        bench_say(&b, 1, i, STATE_OK);
    for (int32_t i = 0; i < 3; i++)
        bench_reach(&b, core_node(b.core, i)->name, true);
    carry_out();
}

TEST(test_a_spare_takes_as_many_as_fit)
{
    share_a_spare(one_spare);
    ck_assert_str_eq(place(WEB), "n1");
    ck_assert_str_eq(place(DB), "n2");
    bench_wait(&b, 60000);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    carry_out();
    ck_assert_str_eq(place(WEB), "n3");
    bench_say(&b, 1, 2, STATE_CRITICAL);
    ck_assert_int_eq(service(DB)->rule, RULE_NO_CANDIDATE);
    ck_assert(bench_told(&b, EVENT_HOLD, "n3 is full: 1 of 1 services"));
    bench_say(&b, 1, 0, STATE_OK);
    bench_ask(&b, VERB_FAILOVER, "web", "n1"); /* the spare is free again, and nobody says so */
    carry_out();
    ck_assert_str_eq(place(WEB), "n1");
    ck_assert_str_eq(place(DB), "n3");
}

/* web works on n1 and db on n2, which it has to leave: web has taken the place. */
static void take_the_spare(void (*adjust)(struct core *))
{
    share_a_spare(adjust);
    bench_wait(&b, 60000);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    if (draft.run == RUN_EVERYWHERE)
        carry_out();
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    ck_assert(bench_told(&b, EVENT_HOLD, "n3 is full: 1 of 1 services"));
}

TEST(test_a_move_that_failed_leaves_its_place)
{
    draft.run = RUN_ACTIVE;
    take_the_spare(one_spare);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert_int_eq(service(WEB)->rule, RULE_STOP_FAILED);
    ck_assert(bench_told(&b, EVENT_DECISION, "move from n2 to n3"));
}

static void one_spare_for_addresses(struct core *core)
{
    one_spare(core);
    core_service(core, WEB)->is_spread = true;
}

TEST(test_an_address_that_leaves_leaves_its_place)
{
    take_the_spare(one_spare_for_addresses);
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 2);
    bench_say(&b, 1, 0, STATE_OK);
    bench_wait(&b, 60000);
    bench_say(&b, 1, 1, STATE_CRITICAL); /* web on n3 */
    bench_done(&b, ORDER_RELEASE, "n3");
    ck_assert_int_eq(core_vip(b.core, 0)->holder, 0);
    ck_assert_str_eq(place(DB), "n3");
}

SUITE(.setup = setup, .teardown = teardown);
