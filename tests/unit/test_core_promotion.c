/* Rule 34: promotion by data. */
#include "tests/unit/replication_fixture.h"

#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/simulation/forecast.h"
#include "tests/harness/harness.h"

/* ---------------------------------------------------------------- positions */

static const struct {
    const char *have, *want;
    uint64_t missing;
} comparisons[] = {
    {"90", "100", 10},
    {"110", "100", 0},
    {"standby s/1:90", "primary s/1:100 s/2:150", 60}, /* an ancestor */
    {"s/1:170", "s/1:100 s/2:150", 50},                /* further, but on the old timeline */
    {"s/1:100 s/2:150", "s/1:170", 70},
    {"other/1:500", "s/1:100", POSITION_UNKNOWN}, /* another database */
    {"new:0", "old:7", POSITION_UNKNOWN},         /* restarted empty */
    {"empty", "a/1:1", POSITION_UNKNOWN},
    {"a/1:1", "empty", 0},
    {"a/1:9 b/1:2", "a/1:5 b/1:4 c/1:3", 5},              /* GTID sets */
    {"a/1-3:5:9 b/1:1", "a/1:9 b/1:1", POSITION_UNKNOWN}, /* with a gap */
    {"0/A:100 0/B:150", "0/A:300 0/B:200", 150},          /* a server that wrote twice */
    {"", "0", POSITION_UNKNOWN},
    {"standby", "0", POSITION_UNKNOWN},
    {"-1", "0", POSITION_UNKNOWN},
    {"1 2", "0", POSITION_UNKNOWN},
    {"ERROR 2002", "0", POSITION_UNKNOWN},
    {"9223372036854775808", "0", POSITION_UNKNOWN},
};

TEST(test_what_one_position_lacks_of_another, .rows = COUNT_OF(comparisons))
{
    struct position have, want;
    position_parse(comparisons[_i].have, &have);
    ck_assert_ptr_null(position_parse(comparisons[_i].want, &want));
    ck_assert_uint_eq(position_missing(&have, &want), comparisons[_i].missing);
}

/* ---------------------------------------------------------------- failover */

TEST(test_rule_34_positions_read_after_the_stop_come_before_priority)
{
    begin(0, "primary 100", "standby 100", "standby 95");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    report("", "standby 100", "standby 95");
    ck_assert_str_eq(promoted(), "");
    bench_done(&b, ORDER_DEMOTE, "n1");
    report("", "standby 100", "standby 95");
    report_for(web()->order - 1, "", "standby 100", "standby 95");
    ck_assert_str_eq(promoted(), "");
    confirm("", "standby 104", "standby 105");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_rule_34_priority_decides_between_equals)
{
    begin(0, "primary 100", "standby 95", "standby 99");
    crash();
    confirm("", "standby 100", "standby 100");
    ck_assert_str_eq(promoted(), "n2");
}

TEST(test_rule_34_beyond_max_lag_nothing_is_stopped_and_an_operator_decides)
{
    begin(0, "primary 100", "standby 80", "standby 89");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_int_eq(bench_rule(&b), RULE_NEWEST_DATA);
    ck_assert_why("n2 lacks 20 (max_lag is 10); n3 lacks 11 (max_lag is 10); to go on: ephorctl "
                  "switchover web --to n3 --accept-loss");
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    ck_assert_uint_eq(bench_order(&b, ORDER_DEMOTE, "n1"), 0);
    accept_loss("");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("", "standby 80", "standby 89");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_rule_34_a_standby_that_catches_up_ends_the_wait)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    lose_node();
    confirm("", "", "standby 80");
    ck_assert_str_eq(bench_active(&b), "");
    ck_assert_why("n2 has an unknown position (exit 1); n3 lacks 20");
    report("", "standby 100", "standby 80");
    confirm("", "standby 100", "standby 80");
    ck_assert_str_eq(promoted(), "n2");
}

TEST(test_rule_34_a_newer_member_that_is_not_fit_counts_as_loss)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n3");
    lose_node();
    confirm("", "standby 100", "standby 200");
    ck_assert_why("n2 lacks 100");
}

TEST(test_rule_34_diverged_and_emptied_members_are_not_newer, .rows = 2)
{
    begin(0, "primary a:100 b:150", "standby a:100 b:150", "standby a:100 b:150");
    lose_node();
    confirm("", _i == 0 ? "standby a:900" : "primary new:900", "standby a:100 b:145");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_rule_34_a_position_from_long_before_the_failure_proves_nothing)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    report("", "standby 100", "standby 100");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    bench_wait(&b, 40000);
    lose_node();
    confirm("", "standby 100", "standby 100");
    ck_assert_why("n2 lacks an unknown amount");
}

TEST(test_rule_34_no_answer_is_no_position)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    lose_node();
    bench_wait(&b, 7000);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_why("n2 has an unknown position (no answer in time)");
}

TEST(test_rule_34_an_old_primary_that_still_writes_stays)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    crash();
    confirm("primary 100", "standby 100", "standby 100");
    bench_wait(&b, 5000);
    confirm("primary 100", "standby 100", "standby 100");
    ck_assert_str_eq(promoted(), "n1");
}

/* ---------------------------------------------------------------- synchronous replication */

static const struct {
    uint32_t copies;
    const char *primary, *n2, *n3, *promoted;
} synchronous_cases[] = {
    {1, "primary a:900", "standby a:105", "standby a:110", "n3"}, /* the rest is unacknowledged */
    {1, "primary a:100", "standby a:100", "", ""},
    {2, "primary a:100", "standby a:100", "", "n2"},
    {2, "primary synchronous=1 a:100", "standby a:100", "", ""},
    {1, "primary synchronous=0 a:100", "standby a:100", "standby a:100", ""},
    {1, "primary a:100", "standby a:100", "standby new:0", ""},
    {1, "primary a:100", "standby a:100 x/:1", "standby a:101", ""}, /* neither has everything */
};

TEST(test_rule_34_a_member_that_may_lack_acknowledged_writes_is_never_promoted,
     .rows = COUNT_OF(synchronous_cases))
{
    max_lag = 0; /* no second limit */
    begin(synchronous_cases[_i].copies, "primary a:100", "standby a:100", "standby a:100");
    lose_node();
    confirm(synchronous_cases[_i].primary, "", "");
    report("", synchronous_cases[_i].n2, synchronous_cases[_i].n3);
    if (web()->phase == PHASE_COMPARING)
        confirm("", synchronous_cases[_i].n2, synchronous_cases[_i].n3);
    ck_assert_str_eq(promoted(), synchronous_cases[_i].promoted);
    accept_loss("n2");
    ck_assert_int_ne(web()->phase, PHASE_COMPARING);
}

TEST(test_rule_34_the_final_position_replaces_a_missing_standby)
{
    begin(1, "primary 100", "standby 100", "");
    crash();
    confirm("standby 120", "standby 110", "");
    ck_assert_str_eq(promoted(), "");
    confirm("standby 120", "standby 120", "");
    ck_assert_str_eq(promoted(), "n2");
}

TEST(test_rule_34_writes_acknowledged_by_an_earlier_primary_count)
{
    begin(1, "primary 100", "standby 100", "standby 50");
    crash();
    confirm("", "standby 100", "standby 50");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_say(&b, 1, 0, STATE_OK);
    report("standby 60", "", "standby 50"); /* n1 was rebuilt */
    bench_done(&b, ORDER_REJOIN, "n1");
    bench_done(&b, ORDER_REJOIN, "n3");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_why("n1 lacks 40 (possibly acknowledged)");
}

/* ---------------------------------------------------------------- planned moves */

TEST(test_rule_34_a_switchover_waits_for_the_last_write)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("", "standby 120", "standby 120");
    confirm("standby 121", "standby 121", "standby 120");
    ck_assert_str_eq(promoted(), "");
    confirm("standby 121", "standby 121", "standby 121");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_rule_34_a_drain_whose_target_stalls_is_undone_and_not_repeated)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_wait(&b, 5000);
    confirm("standby 101", "standby 100", "standby 100");
    ck_assert(bench_told(&b, EVENT_HOLD, "n1 stays the primary"));
    bench_done(&b, ORDER_PROMOTE, "n1");
    bench_done(&b, ORDER_REJOIN, "n2");
    bench_wait(&b, 600000);
    ck_assert_why("did not catch up");
}

TEST(test_rule_34_a_loss_accepted_for_a_failed_move_does_not_erase_what_is_known)
{
    begin(0, "primary 100", "standby 80", "standby 80");
    accept_loss("n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    bench_wait(&b, 5000);
    confirm("", "standby 80", "standby 80");
    ck_assert(bench_told(&b, EVENT_HOLD, "n1 stays the primary"));
    ck_assert_uint_eq(replication_lag(b.core, 1), 20);
}

/* ---------------------------------------------------------------- first placement, rejoin */

static const char *const placements[][4] = {
    {"standby 120", "", "primary 100", "n3"},
    {"5", "7", "6", "n2"},
    {"5", "7", "", ""},
    {"primary 5", "primary 5", "standby 5", ""},
    {"primary a:9", "standby a:5 b:7", "", ""},
};

TEST(test_rule_34_the_first_primary_is_the_existing_one, .rows = COUNT_OF(placements))
{
    open_cluster();
    confirm(placements[_i][0], placements[_i][1], placements[_i][2]);
    ck_assert_str_eq(promoted(), placements[_i][3]);
}

TEST(test_rule_34_accepting_a_loss_makes_no_second_primary)
{
    open_cluster();
    confirm("primary 5", "primary 5", "standby 5");
    ck_assert_why("n3 would be a second primary next to n1");
    ck_assert_ptr_null(strstr(why(), "--accept-loss"));
    accept_loss("n3");
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

TEST(test_the_others_rejoin_after_the_promotion_or_when_they_are_back)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    lose_node();
    confirm("", "standby 100", "standby 100");
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n3"), 0);
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_end(&b, ORDER_REJOIN, "n3", RESULT_FAILED);
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n3"), 0);
    bench_wait(&b, REJOIN_AGAIN_MS);
    bench_done(&b, ORDER_REJOIN, "n3");
    bench_reach(&b, "n1", true);
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n1"), 0);
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_done(&b, ORDER_REJOIN, "n1");
    bench_wait(&b, 700000);
    ck_assert_uint_eq(bench_orders(&b).count, 0);
}

/* ---------------------------------------------------------------- state */

TEST(test_positions_survive_a_snapshot_and_a_new_policy)
{
    static uint8_t bytes[16384];
    begin(0, "primary 100", "standby 100", "standby 100");
    lose_node();
    size_t size = snapshot_write(b.core, bytes);
    free(b.core);
    b.core = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(b.core, bytes, size));
    ck_assert(bench_adopt(&b, &draft));
    confirm("", "standby 70", "standby 80");
    ck_assert_why("n2 lacks 30");
}

TEST(test_replication_waits_until_all_controllers_know_it)
{
    open_cluster();
    b.core->rules = RULES_SAFE - 1;
    ck_assert(!bench_adopt(&b, &draft));
    ck_assert_ptr_nonnull(strstr(b.refusal, "once all controllers have this version"));
}

static void ignore_line(void *data, int64_t after_ms, const struct journal_line *line)
{
    (void)data, (void)after_ms, (void)line;
}

static const struct {
    struct forecast forecast;
    const char *active;
} forecasts[] = {
    {{{{FORECAST_FAIL, 0, 0}}, .count = 1}, "n3"},
    {{{{FORECAST_MAINTENANCE, NONE, 0}}, .count = 1}, "n3"},
    {{{{FORECAST_FAIL, 0, 0}, {FORECAST_STUCK, NONE, 1}}, .count = 2}, "n3"},
    {{{{FORECAST_FAIL, 0, 0}, {FORECAST_DOWN, NONE, 2}}, .count = 2}, NULL},
    {{{{FORECAST_FAIL, 0, 0}, {FORECAST_STUCK, NONE, 2}}, .count = 2}, NULL},
};

TEST(test_a_forecast_follows_the_data_and_ends, .rows = COUNT_OF(forecasts))
{
    begin(0, "primary 100", "standby 50", "standby 95");
    ck_assert(forecast_run(b.core, &forecasts[_i].forecast, &b.effects, ignore_line, NULL));
    ck_assert_str_ne(bench_active(&b), "n2");
    if (forecasts[_i].active != NULL)
        ck_assert_str_eq(bench_active(&b), forecasts[_i].active);
}

SUITE(.teardown = teardown);
