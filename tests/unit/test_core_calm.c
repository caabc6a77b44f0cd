/* When Ephor must not act although something fails: rules 21 and 31, and the pause of one object.
 */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/rules/decide.h"
#include "tests/harness/harness.h"

static struct bench b;

static void teardown(void)
{
    bench_close(&b);
}

/* ---------------------------------------------------------------- rule 21 */

/* web on four nodes, all well, and long ago. */
static void open_four(void)
{
    struct draft draft = draft_pair();
    bench_close(&b);
    draft.nodes = 4;
    memcpy(draft.members[0], (int32_t[DRAFT_MAX]){1, 2, 3, 4}, sizeof(draft.members[0]));
    bench_open(&b, &draft);
    bench_settle(&b);
}

TEST(test_rule_21_many_at_once)
{
    open_four();
    bench_say(&b, 1, 2, STATE_CRITICAL);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_wait(&b, 9000);
    bench_say(&b, 1, 0, STATE_CRITICAL); /* the active one is the third of four */
    ck_assert_int_eq(bench_rule(&b), RULE_MANY_AT_ONCE);
    ck_assert(bench_told(&b, EVENT_HOLD, "3 of 4 nodes failed at once"));
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + MANY_HOLD_MS);
    bench_wait(&b, MANY_HOLD_MS - 1);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_STEADY);
    bench_wait(&b, 1); /* it was looked at again, and is so */
    ck_assert_int_ne(core_service(b.core, 0)->phase, PHASE_STEADY);
}

TEST(test_a_wait_counts_down_between_facts)
{
    struct explanation list[EXPLANATIONS_MAX];
    open_four();
    for (uint32_t check = 3; check-- > 0;)
        bench_say(&b, 1, check, STATE_CRITICAL);
    b.core->wall_ms = 1;
    uint32_t count = rule_explain_at(b.core, 0, 1 + MANY_HOLD_MS - 7000, list), i = 0;
    while (i + 1 < count && !list[i].decides)
        i++;
    ck_assert_ptr_nonnull(strstr(list[i].text, "waits for another 7s"));
}

TEST(test_rule_21_not_so_many_or_not_at_once)
{
    open_four();
    bench_say(&b, 1, 2, STATE_CRITICAL);
    bench_say(&b, 1, 0, STATE_CRITICAL); /* two of four */
    ck_assert_int_ne(core_service(b.core, 0)->phase, PHASE_STEADY);
    open_four();
    bench_say(&b, 1, 2, STATE_CRITICAL);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_wait(&b, 10001);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_ne(core_service(b.core, 0)->phase, PHASE_STEADY);
}

TEST(test_rule_21_nodes_in_maintenance_have_not_failed)
{
    for (uint32_t rules = RULES_SAFE; rules <= RULES_SAFE_MAINTENANCE; rules++) {
        open_four();
        b.core->rules = rules;
        bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
        bench_ask(&b, VERB_MAINTENANCE_ON, "", "n3");
        for (uint32_t check = 0; check < 3; check++)
            bench_say(&b, 1, 2 - check, STATE_CRITICAL);
        ck_assert_int_eq(bench_rule(&b) == RULE_MANY_AT_ONCE, rules == RULES_SAFE);
    }
}

static const struct {
    uint8_t sites[4];
    uint32_t unreachable;
    bool is_held;
} site_losses[] = {
    {{1, 1, 1, 2}, 3, false}, {{1, 1, 1, 0}, 3, false}, {{1, 1, 2, 2}, 3, false},
    {{1, 1, 1, 2}, 2, true},  {{1, 1, 1, 1}, 4, true},  {{1, 1, 2, 3}, 3, true},
    {{0, 0, 0, 1}, 3, true},
};

TEST(test_rule_21_counts_one_lost_site_as_one_node, .rows = COUNT_OF(site_losses))
{
    open_four();
    b.core->sites.count = 3;
    for (int32_t i = 0; i < 4; i++)
        core_node(b.core, i)->site = site_losses[_i].sites[i];
    for (uint32_t check = 0; check < 3; check++)
        bench_say(&b, 1, 2 - check, STATE_CRITICAL);
    ck_assert(b.core->is_many_held);
    for (uint32_t i = 0; i < site_losses[_i].unreachable; i++)
        bench_reach(&b, core_node(b.core, (int32_t)i)->name, false);
    ck_assert_int_eq(b.core->is_many_held, site_losses[_i].is_held);
}

TEST(test_rule_21_does_not_count_the_standbys_of_an_elected_primary)
{
    open_four();
    core_change_service(b.core, core_service(b.core, 0))->handover_ms = 60000;
    for (uint32_t check = 0; check < 3; check++)
        bench_say(&b, 1, 2 - check, STATE_CRITICAL);
    ck_assert(!b.core->is_many_held);
    ck_assert_int_ne(core_service(b.core, 0)->phase, PHASE_STEADY);
}

TEST(test_rule_21_an_operator_may)
{
    open_four();
    for (uint32_t check = 0; check < 3; check++)
        bench_say(&b, 1, 2 - check, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_MANY_AT_ONCE);
    bench_ask(&b, VERB_FAILOVER, "web", "n4");
    ck_assert_int_ne(core_service(b.core, 0)->phase, PHASE_STEADY);
}

/* web on n1 to n3; n4 is a switch, on which nothing runs. */
TEST(test_rule_21_counts_only_what_can_fail)
{
    struct draft draft = draft_pair();
    draft.nodes = 4;
    draft.members[0][2] = 3;
    bench_open(&b, &draft);
    bench_settle(&b);
    for (uint32_t check = 0; check < 3; check++)
        bench_say(&b, 1, 2 - check, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_HOLD, "3 of 3 nodes failed at once"));
}

/* ---------------------------------------------------------------- rule 31 */

enum { SWITCH_CHECK = 3 };

/* n1 and n2 hang on the switch n4, which has a check; n3 does not. All can be switched off. */
static void behind_a_switch(struct core *core)
{
    int32_t last = core_check_count(core) - 1;
    struct check *check = core_check(core, last);
    core_set_check_id(core, last, "node/n4/ping");
    check->scope = SCOPE_NODE;
    check->failover = true;
    check->target = 3;
    for (int32_t i = 0; i < 3; i++)
        core_node(core, i)->fence_timeout_ms = 20000;
    core_node(core, 0)->parents[0] = core_node(core, 1)->parents[0] = 3;
    core->fences_max = 2;
    core->fences_window_ms = 3600000;
    core->fence_after_ms = 5000;
    core->failed_nodes_max = 1;
    core->failed_nodes_window_ms = 600000;
}

/* web on n1 to n3. */
static void open_rack(enum run_mode run, enum fencing fencing)
{
    struct draft draft = draft_pair();
    draft.nodes = 4;
    draft.members[0][2] = 3;
    draft.run = run;
    draft.more_checks = 1;
    draft.adjust = behind_a_switch;
    bench_open(&b, &draft);
    core_service(b.core, 0)->fencing = (uint8_t)fencing;
    bench_settle(&b);
    ck_assert_str_eq(bench_active(&b), "n1");
}

static void lose_rack(void)
{
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_say(&b, 1, SWITCH_CHECK, STATE_CRITICAL);
    bench_reach(&b, "n1", false);
    bench_reach(&b, "n2", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
}

TEST(test_rule_31_a_node_behind_a_dead_switch_is_not_switched_off)
{
    open_rack(RUN_ACTIVE, FENCING_AUTO);
    lose_rack();
    ck_assert_int_eq(bench_rule(&b), RULE_HIDDEN);
    ck_assert(bench_told(&b, EVENT_HOLD, "may still run on n1, which may be healthy behind n4"));
    bench_wait(&b, 600000);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_STEADY);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_IDLE);
    bench_say(&b, 1, SWITCH_CHECK, STATE_OK); /* it is n1 itself after all */
    bench_wait(&b, 15000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_RUNNING);
}

/* The move had begun before the switch was seen to be down. */
TEST(test_rule_31_also_when_the_parent_is_judged_later)
{
    open_rack(RUN_ACTIVE, FENCING_AUTO);
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_FENCING);
    bench_say(&b, 1, SWITCH_CHECK, STATE_CRITICAL);
    bench_wait(&b, 600000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_IDLE);
    ck_assert_int_eq(core_node(b.core, 0)->fence_rule, RULE_HIDDEN);
    bench_ask(&b, VERB_FENCED, "", "n1"); /* somebody knows better */
    ck_assert_str_eq(bench_active(&b), "n2");
}

/* n1 is lost, and what asks the switch takes longer than nodes are out of reach before they are
 * switched off. */
static void lose_n1(bool also_n2)
{
    open_rack(RUN_ACTIVE, FENCING_AUTO);
    core_node(b.core, 3)->judged_ms = 12000;
    core_node(b.core, 3)->reach = REACH_UNKNOWN; /* nobody works on it */
    if (also_n2)
        bench_reach(&b, "n2", false);
    bench_reach(&b, "n1", false);
    ck_assert_uint_eq(b.effects.touched_count, 1); /* the switch is asked at once */
    ck_assert_uint_eq(b.effects.touched[0], SWITCH_CHECK);
    ck_assert(core_is_doubted(b.core, SWITCH_CHECK));
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_wait(&b, 5000);
}

TEST(test_rule_31_the_parents_are_asked_first)
{
    lose_n1(true);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_IDLE);
    struct decision d;
    fence_decide(b.core, 0, NULL, &d);
    ck_assert_ptr_nonnull(
        strstr(d.text, "checking n4 first, through which it is reached; waiting for another 7s"));
    bench_wait(&b, 7000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_RUNNING);
}

TEST(test_rule_31_a_parent_that_answers_late_is_heard)
{
    lose_n1(true);
    bench_say(&b, 1, SWITCH_CHECK, STATE_CRITICAL);
    bench_wait(&b, 600000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_IDLE);
    ck_assert_int_eq(core_node(b.core, 0)->fence_rule, RULE_HIDDEN);
}

TEST(test_rule_31_what_is_reached_proves_its_parents)
{
    lose_n1(false);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_RUNNING);
}

/* Nothing would tell that n2 fails, through which n1 is reached as well. */
TEST(test_rule_31_only_parents_that_are_asked_are_waited_for)
{
    struct decision d;
    lose_n1(true);
    core_node(b.core, 0)->parents[1] = 1;
    fence_decide(b.core, 0, NULL, &d);
    ck_assert(d.acts);
}

/* web and db run on n1, and one of them may not wait. */
TEST(test_rule_31_who_requires_it_does_not_wait_for_parents, .rows = 2)
{
    struct draft draft = draft_pair();
    draft.nodes = 4;
    draft.services = 2;
    draft.members[0][1] = draft.members[1][1] = 3;
    draft.members[1][0] = 1;
    draft.vips = 0;
    draft.run = RUN_ACTIVE;
    draft.more_checks = 1;
    draft.adjust = behind_a_switch;
    bench_open(&b, &draft);
    core_service(b.core, _i)->fencing = FENCING_REQUIRED;
    core_node(b.core, 3)->judged_ms = 12000;
    for (uint32_t i = 0; i < 5; i++)
        bench_say(&b, 1, i, STATE_OK);
    bench_reach(&b, "n3", true);
    bench_reach(&b, "n1", true);
    bench_done(&b, ORDER_START, "n1");
    bench_done(&b, ORDER_START, "n1");
    bench_wait(&b, 700000);
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_say(&b, 1, 2, STATE_CRITICAL);
    bench_wait(&b, 5000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_RUNNING);
}

/* n1 is reached although the switch does not answer, until it is switched off. */
TEST(test_rule_21_counts_anew_when_a_node_is_off)
{
    open_rack(RUN_EVERYWHERE, FENCING_AUTO);
    bench_reach(&b, "n2", false);
    bench_say(&b, 1, SWITCH_CHECK, STATE_CRITICAL);
    ck_assert_uint_eq(b.core->many_nodes, 3); /* n1, the switch, and n3 */
    bench_ask(&b, VERB_FENCE, "", "n1");
    bench_done(&b, ORDER_FENCE, "n1");
    ck_assert_uint_eq(b.core->many_nodes, 2);
}

TEST(test_rule_31_but_with_fencing_required_it_is)
{
    open_rack(RUN_ACTIVE, FENCING_REQUIRED);
    lose_rack();
    bench_wait(&b, 5000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_RUNNING);
}

TEST(test_rule_31_an_operator_may_have_it_switched_off)
{
    open_rack(RUN_ACTIVE, FENCING_AUTO);
    lose_rack();
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_FENCING); /* it is not just believed */
    bench_wait(&b, 5000);
    ck_assert_int_eq(core_node(b.core, 0)->fence, FENCE_RUNNING);
}

/* What ends with its lease goes on elsewhere; and what fails with one switch failed once. */
TEST(test_rule_31_a_leased_address_leaves_it)
{
    open_rack(RUN_EVERYWHERE, FENCING_AUTO);
    lose_rack();
    ck_assert(bench_told(&b, EVENT_DECISION, "move from n1 to n3"));
    ck_assert_uint_eq(b.core->many_failed, 1);
    ck_assert_uint_eq(b.core->many_nodes, 2); /* the switch, and n3 */
    ck_assert_int_eq(b.core->left[0].node, 3);
    struct decision d;
    ck_assert(decide_may_leave(b.core, 1, NULL, &d)); /* n2 was left with it */
    ck_assert(!decide_may_leave(b.core, 2, NULL, &d));
}

/* ---------------------------------------------------------------- rule 3 for one object */

static void open_pair(enum run_mode run)
{
    struct draft draft = draft_pair();
    draft.nodes = 3;
    draft.members[0][2] = 3;
    draft.can_restart = true;
    draft.run = run;
    bench_open(&b, &draft);
    bench_settle(&b);
}

TEST(test_rule_03_a_service_is_paused_alone)
{
    open_pair(RUN_EVERYWHERE);
    bench_ask(&b, VERB_PAUSE_OBJECT, "web", "");
    ck_assert(b.effects.is_accepted);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_HOLD, "(rule 3, paused): web is paused by ann: because"));
    bench_wait(&b, 600000);
    ck_assert_int_eq(core_member(b.core, 0)->step, STEP_IDLE);
    ck_assert(!b.core->is_paused);
    bench_ask(&b, VERB_RESUME_OBJECT, "web", "");
    bench_say(&b, 1, 0, STATE_CRITICAL); /* rule 39 */
    ck_assert_int_eq(core_member(b.core, 0)->step, STEP_RESTARTING);
}

TEST(test_rule_03_a_paused_node_keeps_what_it_has_and_gets_nothing)
{
    open_pair(RUN_EVERYWHERE);
    bench_ask(&b, VERB_PAUSE_OBJECT, "n2", "");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert(!b.effects.is_accepted);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_str_eq(bench_active(&b), "n3"); /* n2 has the higher priority */
    bench_done(&b, ORDER_HOLD, "n3");
    bench_say(&b, 1, 2, STATE_OK);
    bench_ask(&b, VERB_PAUSE_OBJECT, "web/n3", "");
    bench_say(&b, 1, 2, STATE_CRITICAL);
    bench_wait(&b, 600000);
    ck_assert_str_eq(bench_active(&b), "n3");
    ck_assert_int_eq(bench_rule(&b), RULE_PAUSED);
}

TEST(test_rule_03_the_pause_of_an_object_ends_by_itself)
{
    struct draft draft = draft_pair();
    open_pair(RUN_EVERYWHERE);
    bench_take(&b, (struct fact){.kind = FACT_REQUEST,
                                 .request = {VERB_PAUSE_OBJECT, "web", "", "ann", "", 60000}});
    bench_ask(&b, VERB_PAUSE_OBJECT, "web/n3", "");
    ck_assert(bench_adopt(&b, &draft));
    ck_assert_uint_eq(b.core->pause_count, 1); /* n3 is gone */
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + 60000);
    bench_wait(&b, 60000);
    ck_assert(bench_told(&b, EVENT_OPERATOR, "the pause of web has expired"));
    ck_assert_uint_eq(b.core->pause_count, 0);
}

TEST(test_rule_03_what_cannot_be_paused)
{
    open_pair(RUN_EVERYWHERE);
    bench_ask(&b, VERB_PAUSE_OBJECT, "nobody", "");
    ck_assert(!b.effects.is_accepted);
    bench_ask(&b, VERB_PAUSE_OBJECT, "web/nowhere", "");
    ck_assert(!b.effects.is_accepted);
    bench_ask(&b, VERB_PAUSE_OBJECT, "node/n1", "");
    ck_assert(b.effects.is_accepted);
    ck_assert_uint_eq(b.core->pause_count, 1);
}

TEST(test_rule_03_a_node_may_have_the_name_of_a_service)
{
    struct draft draft = draft_pair();
    char name[ID_SIZE];
    draft.node_names[1] = "web";
    bench_open(&b, &draft);
    bench_ask(&b, VERB_PAUSE_OBJECT, "node/web", "");
    ck_assert_str_eq(core_pause_object(b.core, &b.core->pauses[0], name), "node/web");
    bench_ask(&b, VERB_RESUME_OBJECT, name, "");
    ck_assert_uint_eq(b.core->pause_count, 0);
}

SUITE(.teardown = teardown);
