/* Rule 58, and what follows from the state that a position command reports of its server. */
#include "tests/harness/harness.h"
#include "tests/unit/replication_fixture.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/duties.h"
#include "orchestrator/core/replication/patience.h"

SUITE(.teardown = teardown);

#define PRIMARY "primary 100"
#define STANDBY "standby 100"

static void begin_patient(uint32_t copies)
{
    begin(copies, PRIMARY, STANDBY, STANDBY);
    replication_at(b.core, 0)->patience_ms = DEFAULT_PATIENCE_MS;
    bench_wait(&b, 60000);
    report(PRIMARY, STANDBY, STANDBY);
}

static void fail_as(enum server_state state)
{
    bench_say(&b, 1, 0, STATE_CRITICAL);
    servers[0] = state;
    report("", STANDBY, STANDBY);
}

static bool is_demoted(void)
{
    return bench_order(&b, ORDER_DEMOTE, "n1") != 0;
}

TEST(test_rule_58_a_primary_may_fail_for_the_patience, .rows = 2)
{
    begin_patient(0);
    fail_as(SERVER_UNTOLD);
    bench_wait(&b, DEFAULT_PATIENCE_MS - 500);
    ck_assert(!is_demoted() && bench_rule(&b) == RULE_PATIENCE);
    if (_i)
        bench_say(&b, 1, 0, STATE_OK);
    bench_wait(&b, 500);
    ck_assert_int_eq(is_demoted(), !_i);
}

TEST(an_outage_is_reported_before_the_patience_is_over)
{
    addresses = 1;
    begin_patient(0);
    struct vip *vip = core_vip(b.core, 0);
    vip->granted_lease_ms = vip->wait_ms = DEFAULT_PATIENCE_MS;
    bench_reach(&b, "n1", false);
    bench_wait(&b, 7000);
    ck_assert(!vip_is_missing(b.core, vip));
    bench_wait(&b, 500);
    ck_assert_int_le(vip_missing_ms(b.core, vip), b.core->at_ms);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

TEST(a_crash_needs_no_patience)
{
    begin_patient(0);
    fail_as(SERVER_BROKEN);
    ck_assert(is_demoted());
}

TEST(the_patience_begins_after_the_last_sign_of_life)
{
    begin_patient(1);
    fail_as(SERVER_BUSY);
    bench_wait(&b, 600000);
    fail_as(SERVER_UNTOLD);
    bench_wait(&b, DEFAULT_PATIENCE_MS - 500);
    ck_assert(!is_demoted());
    bench_wait(&b, 500);
    ck_assert(is_demoted());
}

TEST(a_stopped_primary_goes_on_rather_than_lose_an_acknowledged_write, .rows = 2)
{
    begin_patient((uint32_t)_i);
    fail_as(SERVER_BROKEN);
    bench_done(&b, ORDER_DEMOTE, "n1");
    servers[0] = SERVER_STOPPED;
    confirm("standby 103", STANDBY, STANDBY);
    ck_assert_str_eq(promoted(), _i ? "n2" : "n1");
}

TEST(a_stopped_primary_goes_on_after_the_promotion_of_another_has_failed, .rows = 2)
{
    begin_patient((uint32_t)_i);
    replication_at(b.core, 0)->unpromotable = 1U << 2U;
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    servers[0] = SERVER_STOPPED;
    confirm(STANDBY, STANDBY, STANDBY);
    bench_end(&b, ORDER_PROMOTE, "n2", RESULT_FAILED);
    for (int i = 0; i < 4 && promoted()[0] == '\0'; i++) {
        if (bench_order(&b, ORDER_DEMOTE, "n2") != 0)
            bench_done(&b, ORDER_DEMOTE, "n2");
        else if (ledger_is_moving(web()))
            confirm(STANDBY, STANDBY, STANDBY);
    }
    ck_assert_str_eq(promoted(), "n1");
}

TEST(a_primary_that_can_be_reached_is_asked_for_its_final_position)
{
    begin_patient(0);
    fail_as(SERVER_UNTOLD);
    bench_wait(&b, DEFAULT_PATIENCE_MS);
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("", STANDBY, STANDBY);
    ck_assert_str_eq(promoted(), "");
    confirm("standby 103", STANDBY, "standby 103");
    ck_assert_str_eq(promoted(), "n3");
}

static const struct {
    enum server_state state;
    const char *position;
    bool is_repaired;
} standbys[] = {{SERVER_BROKEN, "standby 90", true},
                {SERVER_UNTOLD, "standby 100", false},
                {SERVER_BROKEN, "", false},
                {SERVER_BROKEN, "standby 90 own/:5", false}};

TEST(a_standby_that_asks_for_it_rejoins_unless_it_has_writes_of_its_own, .rows = COUNT_OF(standbys))
{
    char problem[LINE_SIZE];
    begin_patient(0);
    servers[1] = standbys[_i].state;
    report(PRIMARY, standbys[_i].position, STANDBY);
    bench_wait(&b, DEFAULT_PATIENCE_MS - 500);
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n2"), 0);
    bench_wait(&b, 500);
    ck_assert_int_eq(bench_order(&b, ORDER_REJOIN, "n2") != 0, standbys[_i].is_repaired);
    bench_wait(&b, REJOIN_AGAIN_MS);
    ck_assert_int_eq(replication_problem(b.core, 0, problem) != NULL,
                     standbys[_i].state != SERVER_UNTOLD);
}

static const struct {
    bool is_excluded;
    const char *left, *promoted;
} absences[] = {{false, "standby 120", ""}, {true, "standby 120", "n2"}, {true, "standby 119", ""}};

TEST(a_failover_does_not_need_an_excluded_standby, .rows = COUNT_OF(absences))
{
    begin_patient(1);
    excluded[2] = absences[_i].is_excluded;
    report("primary 120", "standby 119", "");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    report("", absences[_i].left, "");
    bench_wait(&b, DEFAULT_PATIENCE_MS);
    if (is_demoted()) {
        bench_done(&b, ORDER_DEMOTE, "n1");
        confirm("", absences[_i].left, "");
    }
    ck_assert_str_eq(promoted(), absences[_i].promoted);
}

TEST(an_exclusion_ends_when_a_rejoin_may_have_begun)
{
    begin_patient(1);
    excluded[2] = true;
    servers[2] = SERVER_BROKEN;
    report(PRIMARY, STANDBY, STANDBY);
    ck_assert_int_eq(replication_count_witnesses(b.core, replication_at(b.core, 0)), 1);
    bench_wait(&b, DEFAULT_PATIENCE_MS);
    bench_end(&b, ORDER_REJOIN, "n3", RESULT_UNKNOWN);
    report(PRIMARY, STANDBY, STANDBY);
    ck_assert_int_eq(replication_count_witnesses(b.core, replication_at(b.core, 0)), 2);
}

TEST(a_member_with_promote_false_is_passed_over)
{
    begin_patient(0);
    replication_at(b.core, 0)->unpromotable = 1U << 1U;
    fail_as(SERVER_BROKEN);
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("", STANDBY, STANDBY);
    ck_assert_str_eq(promoted(), "n3");
}

TEST(maintain_spares_what_is_paused)
{
    begin_patient(0);
    ck_assert_uint_eq(replication_duties(b.core, replication_at(b.core, 0), true).maintained, 7);
    bench_ask(&b, VERB_PAUSE_OBJECT, "n2", "");
    ck_assert_uint_eq(replication_duties(b.core, replication_at(b.core, 0), true).maintained, 5);
    bench_ask(&b, VERB_PAUSE, "", "");
    ck_assert_uint_eq(replication_duties(b.core, replication_at(b.core, 0), true).maintained, 0);
}
