/* DATA-FIRST: how old is the last reading of a primary that is gone? */
#include "tests/harness/harness.h"
#include "tests/unit/replication_fixture.h"

enum { RECENT_MS = 20000, LONG_MS = 60000 };

static void setup(void)
{
    begin(0, "primary 100", "standby 100", "standby 100");
}

SUITE(.setup = setup, .teardown = teardown);

static void lose_leader(struct age gap)
{
    real_time_note_gap(b.core, gap);
    bench_wait(&b, 1);
}

/* The new leader has read the primary itself, and it does not answer any more. */
static void report_own_reading(const char *written, int64_t age_ms)
{
    const struct member_position members[] = {{"n1", "", "exit 1", written, age_ms, 0, "", false},
                                              {"n2", "standby 100", "", "", 0, 0, "", false},
                                              {"n3", "standby 100", "", "", 0, 0, "", false}};
    bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                 .positions = {b.core->leader, "web", 0, 0, members, 3, 0}});
}

static void expect_promotion(bool is_promoted)
{
    confirm("", "standby 100", "standby 100");
    ck_assert_str_eq(promoted(), is_promoted ? "n2" : "");
}

static const struct {
    struct age gap;
    const char *written; /* NULL: The new leader has no reading. */
    int64_t age_ms;
    bool is_promoted;
} gaps[] = {
    {{RECENT_MS, true}, NULL, 0, true},
    {{LONG_MS, true}, NULL, 0, false},
    {{0, false}, NULL, 0, false},
    {{LONG_MS, true}, "primary 100", RECENT_MS, true},
    {{LONG_MS, false}, "primary 100", RECENT_MS, true},
    {{LONG_MS, true}, "primary 105", RECENT_MS, true},
    {{LONG_MS, true}, "primary 105", LONG_MS, false},
    {{LONG_MS, true}, "primary 90", RECENT_MS, false},
};

TEST(the_time_without_a_leader_counts, .rows = COUNT_OF(gaps))
{
    lose_leader(gaps[_i].gap);
    bench_leader(&b, 1);
    if (gaps[_i].written != NULL)
        report_own_reading(gaps[_i].written, gaps[_i].age_ms);
    lose_node();
    expect_promotion(gaps[_i].is_promoted);
}

enum { NO_ADDRESS = 0, BRIEF_LEASE_MS = 3000, STOP_LEASE_MS = 300000 };

static void pass(int64_t ms)
{
    for (; ms > 0; ms -= 1000)
        bench_wait(&b, 1000);
}

static void fail_unseen(void)
{
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
}

static void confirm_fence(uint32_t timeout_ms)
{
    core_node(b.core, 0)->fence_timeout_ms = timeout_ms;
    bench_ask(&b, VERB_FENCED, "", "n1");
}

static const struct {
    int64_t away_ms;
    uint32_t lease_ms, fence_timeout_ms;
    bool is_promoted;
} absences[] = {{RECENT_MS, NO_ADDRESS, 0, true},     {LONG_MS, NO_ADDRESS, 0, false},
                {LONG_MS, NO_ADDRESS, LONG_MS, true}, {2 * LONG_MS, NO_ADDRESS, LONG_MS, false},
                {LONG_MS, BRIEF_LEASE_MS, 0, true},   {LONG_MS, STOP_LEASE_MS, 0, false},
                {LONG_MS, WAIT_NEVER_MS, 0, false}};

TEST(a_primary_that_is_out_of_reach_writes_until_clients_lose_it, .rows = COUNT_OF(absences))
{
    teardown();
    addresses = absences[_i].lease_ms != NO_ADDRESS;
    setup();
    if (addresses > 0)
        core_vip(b.core, 0)->wait_ms = absences[_i].lease_ms;
    web()->fencing = FENCING_REQUIRED;
    fail_unseen();
    pass(absences[_i].away_ms);
    confirm_fence(absences[_i].fence_timeout_ms);
    expect_promotion(absences[_i].is_promoted);
}

TEST(a_stop_in_between_does_not_hide_the_age_of_the_reading, .rows = 2)
{
    teardown();
    addresses = 0;
    setup();
    web()->fencing = FENCING_REQUIRED;
    fail_unseen();
    pass(_i == 0 ? RECENT_MS : LONG_MS);
    bench_ask(&b, VERB_STOP, "web", "");
    confirm_fence(0);
    report("", "standby 100", "standby 100");
    bench_ask(&b, VERB_START, "web", "");
    report_for(web()->order, "", "standby 100", "standby 100");
    ck_assert_msg(strcmp(promoted(), _i == 0 ? "n2" : "") == 0, "%s", why());
}

enum { WHILE_IT_WORKED, WITHOUT_A_LEADER };

TEST(only_the_waits_of_the_policy_are_accepted, .rows = 2)
{
    teardown();
    addresses = 0;
    setup();
    web()->fencing = FENCING_REQUIRED;
    bench_reach(&b, "n1", false);
    pass(_i == WHILE_IT_WORKED ? LONG_MS : 0);
    fail_unseen();
    if (_i == WITHOUT_A_LEADER)
        lose_leader((struct age){LONG_MS, true});
    pass(1000);
    confirm_fence(2 * LONG_MS);
    expect_promotion(false);
}

TEST(only_the_time_with_its_address_counts, .rows = 2)
{
    teardown();
    addresses = 1;
    setup();
    web()->fencing = FENCING_REQUIRED;
    core_vip(b.core, 0)->wait_ms = BRIEF_LEASE_MS;
    bench_reach(&b, "n1", false);
    pass(LONG_MS);
    bench_reach(&b, "n1", true);
    report_own_reading("primary 100", LONG_MS);
    pass(_i == 0 ? RECENT_MS : LONG_MS);
    fail_unseen();
    pass(LONG_MS);
    confirm_fence(0);
    expect_promotion(_i == 0);
}

TEST(a_failed_promotion_of_the_old_primary_is_no_reading)
{
    bench_ask(&b, VERB_FAILOVER, "web", "");
    lose_leader((struct age){LONG_MS, true});
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_wait(&b, 6000);
    confirm("", "standby 100", "standby 100");
    ck_assert_str_eq(promoted(), "n1");
    bench_end(&b, ORDER_PROMOTE, "n1", RESULT_FAILED);
    confirm("", "standby 100", "standby 100");
    bench_done(&b, ORDER_DEMOTE, "n1");
    ck_assert(replication_of(b.core, 0)->is_outdated);
    ck_assert_int_gt(replication_reading_age(b.core, replication_of(b.core, 0), b.at_ms).ms,
                     LONG_MS);
}

TEST(why_gives_the_age_of_the_reading_when_it_is_asked)
{
    static struct explanation list[EXPLANATIONS_MAX];
    bool is_told = false;
    lose_leader((struct age){RECENT_MS, true});
    b.core->wall_ms = 1;
    for (uint32_t i = rule_explain_at(b.core, 0, 1 + 7000, list); i-- > 0;)
        is_told |= strstr(list[i].text, "position was recorded 27s ago") != NULL;
    ck_assert(is_told);
}

TEST(a_reboot_does_not_tell_how_long_the_primary_wrote_before_it, .rows = 2)
{
    report("primary 100\nboots=standby", "standby 100", "standby 100");
    bench_reach(&b, "n1", false);
    bench_wait(&b, LONG_MS);
    core_node(b.core, 0)->boot++;
    bench_reach(&b, "n1", true);
    crash();
    bench_wait(&b, 6000);
    confirm(_i == 0 ? "standby 50" : "", "standby 100", "standby 100");
    ck_assert_str_eq(promoted(), _i == 0 ? "n2" : "");
}
