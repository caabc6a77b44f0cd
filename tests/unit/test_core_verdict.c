/* Verdicts: majorities of opinions, abstention, what counts for whom. */
#include "orchestrator/diagnosis/diagnose.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;

static void setup(void)
{
    struct draft draft = draft_pair();
    struct core *fresh = draft_core(&draft, 2, 0);
    b = (struct bench){.at_ms = BENCH_START_MS, .index = 1};
    struct check *node = core_check(fresh, 2), *vip = core_check(fresh, 3);
    core_set_check_id(fresh, 2, "node/n1/ping");
    node->scope = SCOPE_NODE;
    node->failover = true;
    core_set_check_id(fresh, 3, "vip/front/answers");
    vip->scope = SCOPE_VIP;
    vip->failover = true;
    ck_assert(core_adopt(fresh, NULL, 1, b.at_ms, 0, &b.effects, b.refusal));
    b.core = fresh;
    bench_leader(&b, 1);
}

static void teardown(void)
{
    bench_close(&b);
}

/* One letter for each controller from 1 on: O W C U, or '-' for one without an opinion. */
static enum state verdict_of(const char *opinions)
{
    static const char letters[] = "OWCU";
    bench_sight(&b, 1, true); /* forgets */
    for (uint32_t c = 2; c <= 5; c++)
        bench_sight(&b, c, true);
    for (uint32_t c = 0; opinions[c] != '\0'; c++)
        if (opinions[c] != '-')
            bench_say(&b, c + 1, 0, (enum state)(strchr(letters, opinions[c]) - letters));
    return (enum state)core_check(b.core, 0)->verdict;
}

TEST(test_majorities)
{
    static const struct {
        const char *opinions;
        enum state verdict;
    } rows[] = {
        {"C", STATE_CRITICAL},    {"O", STATE_OK},          {"CC", STATE_CRITICAL},
        {"CO", STATE_UNKNOWN},    {"CCO", STATE_CRITICAL},  {"COO", STATE_OK},
        {"COU", STATE_UNKNOWN},   {"CCOOO", STATE_OK},      {"CCCOO", STATE_CRITICAL},
        {"CCOOU", STATE_UNKNOWN}, {"CCWWW", STATE_WARNING}, {"UUC", STATE_UNKNOWN},
        {"-CC", STATE_CRITICAL},  {"-CO", STATE_UNKNOWN},   {"--", STATE_UNKNOWN},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        ck_assert_msg(verdict_of(rows[i].opinions) == rows[i].verdict, "%s: %s", rows[i].opinions,
                      state_name((enum state)core_check(b.core, 0)->verdict));
}

TEST(test_blind_controllers_abstain)
{
    ck_assert_int_eq(verdict_of("CCO"), STATE_CRITICAL);
    bench_sight(&b, 1, false);
    ck_assert_int_eq(core_check(b.core, 0)->verdict, STATE_UNKNOWN); /* one against one */
    bench_say(&b, 1, 0, STATE_CRITICAL);                             /* does not count */
    ck_assert_int_eq(core_check(b.core, 0)->verdict, STATE_UNKNOWN);
    bench_sight(&b, 2, false);
    ck_assert_int_eq(core_check(b.core, 0)->verdict, STATE_OK);
}

TEST(test_nobody_has_looked)
{
    ck_assert_int_eq(verdict_of("---"), STATE_UNKNOWN);
    ck_assert(!core_check(b.core, 0)->is_known);
    ck_assert(!core_member(b.core, 0)->is_known);
    ck_assert_uint_eq(b.effects.count, 0); /* and nothing is told of it */
}

TEST(test_a_check_without_failover_makes_a_warning)
{
    core_check(b.core, 0)->failover = false;
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(core_check(b.core, 0)->verdict, STATE_CRITICAL);
    ck_assert_int_eq(core_member(b.core, 0)->verdict, STATE_WARNING);
}

TEST(test_a_check_of_an_address_tells_but_moves_nothing)
{
    bench_settle(&b);
    bench_say(&b, 1, 3, STATE_CRITICAL);
    ck_assert_int_eq(core_member(b.core, 0)->verdict, STATE_OK);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_STEADY);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_CRITICAL);
}

TEST(test_a_node_that_is_down_takes_its_members_with_it)
{
    bench_settle(&b);
    bench_say(&b, 1, 2, STATE_CRITICAL);
    ck_assert_int_eq(core_node(b.core, 0)->verdict, STATE_CRITICAL);
    ck_assert_int_eq(core_member(b.core, 0)->verdict, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_MEMBER, "of node n1 fails"));
    ck_assert(bench_told(&b, EVENT_DECISION, "rule 12, move"));
}

TEST(test_opinions_about_another_policy_are_refused)
{
    struct opinion_change change = {.state = STATE_CRITICAL, .text = ""};
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS, .opinions = {1, 77, &change, 1}});
    ck_assert(bench_told(&b, EVENT_REFUSED, "of another policy"));
    ck_assert(!core_check(b.core, 0)->is_known);
}

TEST(test_what_cannot_be_is_refused_and_said)
{
    struct opinion_change change = {.check = 4000000000U, .state = STATE_CRITICAL, .text = ""};
    uint64_t policy = b.core->policy_index;
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS, .opinions = {1, policy, &change, 1}});
    bench_say(&b, 0, 0, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_REFUSED, "there is no controller 0"));
    bench_say(&b, CONTROLLERS_MAX + 1, 0, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_REFUSED, "there is no controller"));
    bench_reach(&b, "n9", true);
    ck_assert(bench_told(&b, EVENT_REFUSED, "there is no node 'n9'"));
    ck_assert(!core_check(b.core, 0)->is_known);
}

TEST(test_a_waiting_member_of_an_active_only_service_is_no_warning)
{
    bench_settle(&b);
    core_service(b.core, 0)->run = RUN_ACTIVE;
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_OK);
}

/* The check of the address asks who answers for it; one who sees it is enough. */
static struct check *ask_holder(void)
{
    struct check *check = core_check(b.core, 3);
    check->asks_holder = true;
    check->agree = AGREE_ANY;
    return check;
}

TEST(test_an_address_on_no_link_is_no_problem)
{
    struct check *check = ask_holder();
    struct diagnosis diagnosis;
    bench_settle(&b);
    core_check(b.core, 3)->told = STATE_OK;
    for (uint32_t c = 1; c <= 3; c++) {
        bench_see(&b, c, 3, STATE_UNKNOWN, CAUSE_NONE);
        ck_assert_uint_eq(b.effects.count, 0);
    }
    ck_assert(!check->is_known);
    ck_assert(core_is_elsewhere(b.core, 3));
    ck_assert(!core_is_elsewhere(b.core, 0));
    ck_assert_int_eq(core_service(b.core, 0)->verdict, STATE_OK);
    diagnose_check(b.core, 3, &diagnosis);
    ck_assert_int_eq(diagnosis.kind, DIAGNOSIS_NONE);
    bench_doubt(&b, 2, 3, STATE_UNKNOWN, STATE_OK, 1); /* it has come to the link */
    ck_assert(!check->is_known);
    ck_assert_uint_eq(b.effects.count, 0);
}

TEST(test_one_on_the_link_tells_who_answers)
{
    struct check *check = ask_holder();
    struct diagnosis diagnosis;
    bench_settle(&b);
    bench_see(&b, 2, 3, STATE_OK, CAUSE_NONE);
    text_copy(core_change_check(b.core, check)->text, TEXT_SIZE, "n1 answers");
    bench_see(&b, 1, 3, STATE_UNKNOWN, CAUSE_NONE);
    bench_see(&b, 3, 3, STATE_UNKNOWN, CAUSE_NONE);
    ck_assert(check->is_known);
    ck_assert_int_eq(check->verdict, STATE_OK);
    ck_assert_str_eq(core_check_more(b.core, check)->text, "n1 answers");
    diagnose_check(b.core, 3, &diagnosis);
    ck_assert_int_eq(diagnosis.kind, DIAGNOSIS_NONE);
    bench_see(&b, 2, 3, STATE_CRITICAL, CAUSE_WRONG);
    ck_assert_int_eq(check->verdict, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_CHECK, "(address conflict)"));
    diagnose_check(b.core, 3, &diagnosis);
    ck_assert_ptr_nonnull(strstr(diagnosis.next, "ip addr show to 10.0.0.1"));
    bench_see(&b, 2, 3, STATE_CRITICAL, CAUSE_SILENT);
    ck_assert_int_eq(b.core->controllers[1].dissent.lost, 0); /* nobody sees it otherwise */
}

static bool is_touched(uint32_t check)
{
    for (uint32_t i = 0; i < b.effects.touched_count; i++)
        if (b.effects.touched[i] == check)
            return true;
    return false;
}

TEST(test_all_look_at_once_at_an_address_that_moved)
{
    bench_settle(&b);
    bench_wait(&b, 1);
    ck_assert(!core_is_doubted(b.core, 3));
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_wait(&b, 100);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert(!core_is_doubted(b.core, 3));
    bench_wait(&b, 100);
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert(is_touched(3) && !is_touched(0));
    ck_assert(core_is_doubted(b.core, 3) && !core_is_doubted(b.core, 0));
    bench_wait(&b, 1);
    ck_assert(!is_touched(3) && !core_is_doubted(b.core, 3));
}

TEST(test_all_look_at_once_at_what_was_started)
{
    bench_settle(&b);
    core_service(b.core, 0)->can_restart = true;
    bench_say(&b, 1, 0, STATE_CRITICAL);
    uint64_t restart = bench_order(&b, ORDER_RESTART, "n1");
    bench_wait(&b, 100);
    ck_assert(!core_is_doubted(b.core, 0));
    bench_tell(&b, ORDER_RESTART, restart, "web", "n1", RESULT_DONE);
    ck_assert(is_touched(0) && core_is_doubted(b.core, 0) && !core_is_doubted(b.core, 1));
    bench_wait(&b, 1);
    ck_assert(!core_is_doubted(b.core, 0));
}

SUITE(.setup = setup, .teardown = teardown);
