/* What the core concludes from positions over time: weaker settings, errant writes, lost data, a
 * primary without writes, stalled standbys; and from replication.verify. */
#include "tests/unit/replication_fixture.h"

#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

enum { GRACE_MS = 2000 + NO_WRITES_SLACK_MS };

static const char *problem(void)
{
    static char text[LINE_SIZE];
    return replication_problem(b.core, 0, text) == NULL ? "" : text;
}

static const char *unready(int32_t member)
{
    static char reason[TEXT_SIZE];
    return core_is_ready(b.core, member, reason) ? "" : reason;
}

#define ck_assert_has(text, part) ck_assert_msg(strstr(text, part) != NULL, "'%s'", text)

static bool is_explained(const char *text)
{
    static struct explanation list[EXPLANATIONS_MAX];
    for (uint32_t i = core_explain(b.core, 0, list); i-- > 0;)
        if (strstr(list[i].text, text) != NULL)
            return true;
    return false;
}

static void restore_snapshot(void)
{
    static uint8_t bytes[16384];
    size_t size = snapshot_write(b.core, bytes);
    free(b.core);
    b.core = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(b.core, bytes, size));
}

static void resume(bool accepts_loss)
{
    bench_take(&b, (struct fact){.kind = FACT_REQUEST,
                                 .request = {.verb = VERB_RESUME_OBJECT,
                                             .service = "web",
                                             .node = "",
                                             .author = "ann",
                                             .reason = "",
                                             .accepts_loss = accepts_loss}});
}

static void report_setup(const char *node, const char *text)
{
    struct member_ready member = {.service = "web", .text = text, .is_of_setup = text[0] != '\0'};
    bench_take(&b, (struct fact){.kind = FACT_READY, .ready = {b.core->leader, node, &member, 1}});
}

/* ---------------------------------------------------------------- the output */

TEST(test_the_second_line_cannot_make_a_position_invalid)
{
    struct position p;
    ck_assert_ptr_null(
        position_parse("5\r\nnew=1 confirming=2 words unapplied=3\nunapplied=9", &p));
    ck_assert(p.has_confirming && p.confirming == 2 && p.unapplied == 3 && p.count == 1);
    ck_assert_ptr_null(position_parse("5\nconfirming=256 confirming= unapplied=-1 7", &p));
    ck_assert(!p.has_confirming && p.unapplied == 0 && p.count == 1);
}

TEST(a_standby_that_boots_as_a_primary_is_demoted, .rows = 3)
{
    bool has_booted = _i > 0, has_own_writes = _i == 2;
    begin(0, "primary 100", "standby 100", "standby 100");
    for (uint64_t boot = 1; boot <= 1U + has_booted; boot++)
        bench_take(&b, (struct fact){.kind = FACT_REACH,
                                     .reach = {.controller = 1,
                                               .node = "n3",
                                               .reachable = true,
                                               .text = "",
                                               .frozen = "",
                                               .boot = boot}});
    report("primary 100", "standby 100", has_own_writes ? "primary 120" : "primary 90");
    ck_assert_int_eq(bench_order(&b, ORDER_DEMOTE, "n3") != 0, has_booted);
    if (has_booted)
        bench_done(&b, ORDER_DEMOTE, "n3");
    ck_assert_int_eq(bench_order(&b, ORDER_REJOIN, "n3") != 0, has_booted && !has_own_writes);
}

TEST(test_a_position_can_name_48_servers)
{
    char text[POSITION_TEXT_SIZE] = "primary unit=transactions synchronous=0";
    struct position p;
    for (int i = 0; i < 48; i++)
        text_format(text + strlen(text), sizeof(text) - strlen(text),
                    " 3e11fa47-71ca-11e1-9e33-c80aa94295%02d/1:123456789012", i);
    begin(0, text, "", "");
    ck_assert_uint_eq(replication_at(b.core, 0)->seen.count, 48);
    ck_assert_str_eq(position_parse_rules_15(text, &p), "it has too many parts");
}

/* ---------------------------------------------------------------- acknowledged writes */

TEST(test_writes_from_while_synchronous_was_off_count_as_acknowledged)
{
    max_lag = 0;
    begin(1, "primary synchronous=1 100", "standby 100", "standby 100");
    report("primary synchronous=0 500", "standby 100", "standby 100");
    report("primary synchronous=1 900", "standby 100", "standby 100");
    report("primary synchronous=1 950", "standby 100", "standby 100");
    restore_snapshot();
    report("", "standby 100", "standby 100");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_why("n2 lacks 850 (possibly acknowledged)");
    report("", "standby 899", "standby 100");
    ck_assert_why("n2 lacks 51 (possibly acknowledged)");
    report("", "standby 900", "standby 100");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("", "standby 900", "standby 100");
    ck_assert_str_eq(promoted(), "n2");
}

TEST(test_writes_from_before_the_policy_was_synchronous_count_as_acknowledged)
{
    max_lag = 0;
    begin(0, "primary 900", "standby 100", "standby 100");
    synchronous = 1;
    ck_assert(bench_adopt(&b, &draft));
    report("primary 900", "standby 100", "standby 100");
    report("", "standby 100", "standby 100");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_why("n2 lacks 800 (possibly acknowledged)");
}

/* A standby of MySQL reports synchronous=0 until it is promoted. */
TEST(test_a_promotion_is_no_change_of_the_setting)
{
    max_lag = 0;
    begin(1, "primary synchronous=1 100", "standby synchronous=0 100", "standby 100");
    crash();
    confirm("", "standby synchronous=0 100", "standby 100");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_done(&b, ORDER_REJOIN, "n3");
    report("standby 100", "primary synchronous=1 105", "standby 100");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_uint_ne(bench_order(&b, ORDER_DEMOTE, "n2"), 0);
}

TEST(test_max_lag_is_a_second_limit_of_synchronous_replication)
{
    begin(1, "primary 900", "standby 100", "standby 100");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_why("n2 lacks 800 (max_lag is 10)");
    accept_loss("n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("", "standby 100", "standby 100");
    ck_assert(bench_told(&b, EVENT_DECISION, "it lacks 800, which an operator accepted"));
}

TEST(test_writes_after_the_last_reading_are_reported_as_a_possible_loss, .rows = 2)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_wait(&b, 2000);
    crash();
    confirm(_i == 0 ? "" : "standby 100", "standby 100", "standby 100");
    ck_assert(bench_told(&b, EVENT_DECISION, "it lacks no known write"));
    ck_assert_int_eq(bench_told(&b, EVENT_DECISION, "n1 wrote after its last reading, 2s ago"),
                     _i == 0);
}

TEST(test_the_position_decides_after_a_failed_promotion, .rows = 2)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    crash();
    confirm("standby 100", "standby 100", "standby 100");
    bench_end(&b, ORDER_PROMOTE, "n2", RESULT_FAILED);
    ck_assert_uint_eq(bench_order(&b, ORDER_DEMOTE, "n2"), 0);
    confirm("standby 100", _i == 0 ? "primary 101" : "standby 100", "standby 100");
    ck_assert_int_eq(bench_told(&b, EVENT_SERVICE, "n2 has become the primary although"), _i == 0);
    ck_assert_int_eq(bench_order(&b, ORDER_REJOIN, "n3") != 0, _i == 0);
    ck_assert_int_eq(bench_order(&b, ORDER_DEMOTE, "n2") != 0, _i == 1);
}

/* n1 is back after a power cut. The member that does not answer may have what n1 has lost. */
TEST(test_a_log_that_may_have_been_shortened_is_not_final, .rows = 2)
{
    const char *primary = _i == 0 ? "primary synchronous=0 100" : "primary synchronous=1 100";
    const char *n2 = _i == 0 ? "standby 100" : "standby 105";
    begin(1, primary, "standby 100", "standby 100");
    bench_wait(&b, 100);
    bench_reach(&b, "n1", false);
    bench_reach(&b, "n1", true);
    report("standby 100", n2, "");
    crash();
    bench_wait(&b, 5000);
    confirm("standby 100", n2, "");
    ck_assert_str_eq(promoted(), "");
    report("standby 100", n2, "standby 106");
    confirm("standby 100", n2, "standby 106");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_a_diverged_standby_confirms_a_final_position, .rows = 2)
{
    const char *n3 = _i == 0 ? "standby a:10" : "standby c:0";
    begin(1, "primary synchronous=0 a:2 b:20", "standby a:2 b:20", n3);
    bench_wait(&b, 100);
    bench_reach(&b, "n1", false);
    bench_reach(&b, "n1", true);
    report("standby a:2 b:20", "standby a:2 b:20", n3);
    crash();
    bench_wait(&b, 5000);
    if (web()->phase == PHASE_COMPARING)
        confirm("standby a:2 b:20", "standby a:2 b:20", n3);
    ck_assert_str_eq(promoted(), _i == 0 ? "n2" : "");
}

TEST(test_less_unapplied_wins_between_equals, .rows = 2)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    crash();
    confirm("", "standby 100\nunapplied=99", _i == 0 ? "standby 100" : "standby 99");
    ck_assert_str_eq(promoted(), _i == 0 ? "n3" : "n2");
}

/* ---------------------------------------------------------------- errant writes */

static const struct {
    uint32_t copies;
    const char *errant, *n2, *n3, *promoted;
} errant_cases[] = {
    {0, "standby a/1:100 c/1:1", "standby a/1:100", "standby a/1:100 c/1:1", "n2"},
    {0, "standby a/1:100 c/1:1", "standby a/1:100", "standby a/1:100 c/1:50", "n2"},
    {0, "standby a/1:100 a/3:101", "standby a/1:100", "standby a/1:100 a/3:101", "n2"},
    {1, "standby a/1:100 c/1:1", "standby a/1:100", "standby a/1:100 c/1:1", "n2"},
    /* only n3 has the last acknowledged write */
    {1, "standby a/1:100 c/1:1", "standby a/1:100", "standby a/1:101 c/1:1", "n3"},
};

TEST(test_errant_writes_are_divergence_and_not_progress, .rows = COUNT_OF(errant_cases))
{
    max_lag = 0;
    begin(errant_cases[_i].copies, "primary a/1:100", "standby a/1:100", errant_cases[_i].errant);
    ck_assert_int_eq(web()->verdict, STATE_OK); /* n3 may have been read later than n1 */
    report("primary a/1:100", "standby a/1:100", errant_cases[_i].errant);
    restore_snapshot();
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    ck_assert_has(problem(), "n3 has diverged: it has writes that the primary never had");
    ck_assert_has(unready(2), "it has diverged");
    bench_ask(&b, VERB_FAILOVER, "web", "n3");
    ck_assert_has(b.effects.reply, "n3 has writes that the primary never had");
    crash();
    confirm("", errant_cases[_i].n2, errant_cases[_i].n3);
    ck_assert_str_eq(promoted(), errant_cases[_i].promoted);
}

TEST(test_a_forked_standby_stays_a_problem_while_the_primary_writes)
{
    begin(1, "primary 1:100", "standby 1:100", "standby 1:100 2:101");
    report("primary 1:100", "standby 1:100", "standby 1:100 2:101");
    report("primary 1:200", "standby 1:200", "standby 1:100 2:101");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    ck_assert_has(problem(), "n3 has diverged");
    report("primary 1:300", "standby 1:300", "standby 1:290");
    ck_assert_str_eq(problem(), "");
}

TEST(test_a_stream_that_the_primary_has_just_begun_is_not_errant, .rows = 2)
{
    begin(1, "primary a/1:100", "standby a/1:100", "standby a/1:100 b/1:1");
    if (_i == 1) /* the commit hangs, so only the standby shows it */
        report("primary synchronous=1 a/1:100\nconfirming=0", "standby a/1:100",
               "standby a/1:100 b/1:1");
    crash();
    confirm("", "standby a/1:100", "standby a/1:100 b/1:1");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_errant_writes_end_when_the_primary_has_them)
{
    begin(0, "primary a/1:100", "standby a/1:100", "standby a/1:100 c/1:1");
    report("primary a/1:100", "standby a/1:100", "standby a/1:100 c/1:1");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    report("primary a/1:100 c/1:1", "standby a/1:100 c/1:1", "standby a/1:100 c/1:1");
    ck_assert_int_eq(web()->verdict, STATE_OK);
}

/* ---------------------------------------------------------------- a position that went back */

TEST(test_a_position_that_went_back_holds_rejoin_until_an_operator_accepts_it)
{
    const char *all = "standby unit=transactions a/1:100";
    begin(0, "primary unit=transactions a/1:100", all, all);
    lose_node();
    confirm("", "standby unit=transactions a/1:100\nunapplied=99",
            "standby unit=transactions a/1:100\nunapplied=99");
    bench_done(&b, ORDER_PROMOTE, "n2");
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n3"), 0);
    report("", "primary unit=transactions a/1:1", all);
    ck_assert(bench_told(&b, EVENT_SERVICE, "lost or replaced data, and lacks 99 transactions"));
    restore_snapshot();
    ck_assert(bench_adopt(&b, &draft));
    resume(false);
    bench_wait(&b, 700000);
    report("", "primary unit=transactions a/1:1 b/1:500", all);
    ck_assert_has(problem(), "it has lost data, which n3 still has; no member rejoins until you "
                             "run: ephorctl resume web --accept-loss");
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n3"), 0);
    resume(true);
    ck_assert(bench_told(&b, EVENT_OPERATOR, "accepted the loss of data of web"));
    ck_assert_uint_ne(bench_order(&b, ORDER_REJOIN, "n3"), 0);
}

TEST(test_a_loss_stays_a_problem_after_the_standbys_have_copied_it)
{
    begin(0, "primary unit=bytes old:5001", "standby old:5001", "standby old:5001");
    report("primary unit=bytes old:1 new:9", "standby old:1 new:9", "standby old:1 new:9");
    bench_wait(&b, 700000);
    report("primary unit=bytes old:1 new:9", "standby old:1 new:9", "standby old:1 new:9");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    ck_assert_has(problem(), "it has lost data; no member");
    resume(true);
    ck_assert_int_eq(web()->verdict, STATE_OK);
}

TEST(test_promoting_the_same_primary_again_does_not_hide_its_loss)
{
    begin(0, "primary unit=bytes 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_wait(&b, 5000);
    confirm("standby unit=bytes 40", "standby 100", "standby 100");
    bench_done(&b, ORDER_PROMOTE, "n1");
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n2"), 0);
    report("primary unit=bytes 40", "standby 100", "standby 100");
    ck_assert_has(problem(), "it has lost data, which n2 still has");
}

TEST(test_an_incomplete_last_record_is_no_loss)
{
    max_lag = 0;
    begin(1, "primary unit=bytes 1:8000", "standby 1:8000", "standby 1:10");
    lose_node();
    confirm("", "standby unit=bytes 1:8192\nunapplied=192", "standby 1:10");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_done(&b, ORDER_REJOIN, "n3");
    report("", "primary unit=bytes 1:8000 2:8100", "standby 1:10");
    ck_assert(!bench_told(&b, EVENT_SERVICE, "went back"));
    ck_assert_str_eq(problem(), "");
    report("standby 1:10", "", "standby 1:10");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    ck_assert_why("n3 lacks 8090 (possibly acknowledged)");
}

TEST(test_a_reading_from_before_the_election_is_no_loss)
{
    const struct member_position older = {"n1", "primary 99", "", "primary 98", 3000, 0, "", false};
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_leader(&b, 1);
    bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                 .positions = {b.core->leader, "web", 0, 1000, &older, 1, 0}});
    ck_assert_str_eq(problem(), "");
}

/* The same report is a loss in the second case, in which it is from the current term. */
TEST(test_a_report_from_an_earlier_term_is_no_loss, .rows = 2)
{
    const struct member_position older = {"n1", "primary 99", "", "primary 99", 0, 0, "", false};
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_leader(&b, 1);
    bench_wait(&b, 1000);
    uint64_t term = _i == 0 ? b.term - 1 : b.term;
    bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                 .positions = {b.core->leader, "web", 0, 0, &older, 1, term}});
    ck_assert_int_eq(replication_of(b.core, 0)->lost.is_known, _i);
}

/* Core time stood still without a leader, so the reading seems older than the one in the log. */
TEST(test_a_new_leader_adds_the_writes_that_only_it_has_read)
{
    const struct member_position members[] = {
        {"n1", "", "exit 1", "primary 900", 3000, 0, "", false},
        {"n2", "standby 100", "", "", 0, 0, "", false}};
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_leader(&b, 1);
    bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                 .positions = {b.core->leader, "web", 0, 0, members, 2, 0}});
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert_why("n2 lacks 800");
}

/* In the second case n2 shows that the reading is from its previous time as the primary. */
TEST(test_a_new_leader_adds_the_first_writes_after_a_promotion, .rows = 2)
{
    const struct member_position members[] = {
        {"n3", "standby 100", "", "", 0, 0, "", false},
        {"n2", "", "exit 1", "primary 900", 3000, 0, "", false},
        {"n3", "standby 100", "", "", 0, 0, "", false},
        {"n2", "primary 100", "", "primary 900", 3000, 0, "", false},
    };
    begin(0, "primary 100", "standby 100", "standby 100");
    crash();
    confirm("", "standby 100", "standby 100");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_leader(&b, 1);
    bench_take(&b,
               (struct fact){.kind = FACT_POSITIONS,
                             .positions = {b.core->leader, "web", 0, 0, &members[2 * _i], 2, 0}});
    ck_assert_uint_eq(replication_lag(b.core, 2), _i == 0 ? 800 : 0);
    ck_assert(!replication_of(b.core, 0)->lost.is_known);
}

static const struct {
    const char *primary, *standby;
    int64_t age_ms;
    bool has_old_rules, is_loss;
} undated[] = {
    {"primary a:100 b:200", "standby a:100", 3000, false, false},
    {"primary a:100 b:200", "standby a:100", 3000, true, true},
    {"primary a:100 b:200", "standby a:100", 0, false, true},
    {"primary a:100 b:200", "standby a:101", 3000, false, true},
    {"primary a:99 b:200", "standby a:99", 3000, false, true},
};

TEST(test_a_reading_from_an_earlier_time_as_the_primary_is_no_loss, .rows = COUNT_OF(undated))
{
    const struct member_position old = {"n2", "", "exit 1", "primary a:900", undated[_i].age_ms,
                                        0,    "", false};
    begin(0, "primary a:100", "standby a:100", "standby a:100");
    if (undated[_i].has_old_rules)
        b.core->rules = RULES_HEALTH - 1;
    crash();
    confirm("", "standby a:100", "standby a:100");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_leader(&b, 1);
    bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                 .positions = {b.core->leader, "web", 0, 0, &old, 1, 0}});
    restore_snapshot();
    report("", undated[_i].primary, undated[_i].standby);
    ck_assert_int_eq(replication_of(b.core, 0)->lost.is_known, undated[_i].is_loss);
}

TEST(test_writes_that_were_given_up_do_not_block_the_next_promotion)
{
    max_lag = 0;
    begin(2, "primary a:2", "standby a:2", "standby a:2");
    crash();
    confirm("", "standby a:2", "standby a:2");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_say(&b, 1, 0, STATE_OK);
    bench_wait(&b, 700000);
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_done(&b, ORDER_DEMOTE, "n2");
    confirm("standby a:19", "standby a:2 b:3", "standby a:2 b:3");
    ck_assert_str_eq(promoted(), "n3");
}

/* ---------------------------------------------------------------- a primary without writes */

TEST(test_a_read_only_primary_is_critical_and_promoted_again, .rows = 2)
{
    begin((uint32_t)_i, "primary 100", "standby 100", "standby 100");
    report("standby synchronous=0 120", "standby 120", "standby 120");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    ck_assert_int_le(core_next_deadline(b.core), b.core->at_ms + GRACE_MS);
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_wait(&b, GRACE_MS);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    bench_ask(&b, VERB_RESUME, "", "");
    ck_assert(bench_told(&b, EVENT_DECISION, "promote it again, on n1: the primary is read-only"));
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby synchronous=0 120", "standby 120", "standby 120");
    bench_done(&b, ORDER_PROMOTE, "n1");
    ck_assert_int_eq(web()->verdict, STATE_OK);
}

/* n2 restarts as a standby before it was ever read as the primary. */
TEST(test_writes_that_were_given_up_do_not_replace_a_read_only_primary)
{
    begin(0, "primary a:100", "standby a:100", "standby a:99");
    crash();
    confirm("", "standby a:100", "standby a:99");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_done(&b, ORDER_REJOIN, "n3");
    bench_wait(&b, 60000);
    report("standby a:101", "standby a:100 b:105", "standby a:100");
    bench_wait(&b, GRACE_MS);
    ck_assert(bench_told(&b, EVENT_DECISION, "promote it again, on n2"));
}

/* The newer standby is seen before the demotion, or only after it. */
TEST(test_a_read_only_primary_that_lacks_writes_is_replaced, .rows = 2)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    report("standby 100", "standby 100", _i == 0 ? "standby 101" : "standby 100");
    bench_wait(&b, GRACE_MS);
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby 100", "standby 100", "standby 101");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_a_primary_that_cannot_commit_is_critical_and_stays, .rows = 2)
{
    begin(1, "primary synchronous=1 100\nconfirming=1", "standby 100", "standby 100");
    if (_i == 0) {
        report("primary synchronous=1 100\nconfirming=0", "standby 100", "standby 100");
    } else { /* a command without the second line */
        report("primary synchronous=1 100", "", "");
        bench_say(&b, 1, 1, STATE_CRITICAL);
        bench_say(&b, 1, 2, STATE_CRITICAL);
    }
    restore_snapshot();
    bench_wait(&b, GRACE_MS);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    ck_assert_str_eq(problem(),
                     "the primary cannot commit: 0 of 1 required standbys can confirm a write");
    bench_wait(&b, 700000);
    ck_assert_uint_eq(bench_orders(&b).count, 0);
    report("primary synchronous=1 100\nconfirming=1", "standby 100", "standby 100");
    ck_assert_int_ne(web()->verdict, STATE_CRITICAL);
}

TEST(test_a_reading_that_fails_does_not_end_the_outage_while_the_standbys_are_down)
{
    begin(1, "primary synchronous=1 100\nconfirming=1", "standby 100", "standby 100");
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_say(&b, 1, 2, STATE_CRITICAL);
    report("primary synchronous=1 100\nconfirming=0", "", "");
    bench_wait(&b, GRACE_MS);
    report("", "", "");
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    report("", "standby 100", "");
    ck_assert_int_ne(web()->verdict, STATE_CRITICAL);
}

TEST(test_hanging_commits_are_critical_at_once_if_no_standby_can_return, .rows = 2)
{
    begin(1, "primary synchronous=1 100\nconfirming=1", "standby 100", "standby 100");
    bench_reach(&b, "n2", false);
    bench_reach(&b, "n3", _i == 0);
    ck_assert_int_ne(web()->verdict, STATE_CRITICAL);
    report("primary synchronous=1 100\nconfirming=0", "", "");
    ck_assert_int_eq(web()->verdict == STATE_CRITICAL, _i == 1);
}

TEST(test_a_standby_that_reboots_gets_time_to_reconnect)
{
    begin(1, "primary synchronous=1 100\nconfirming=1", "standby 100", "standby 100");
    core_node(b.core, 2)->leaving_ms = b.core->at_ms;
    bench_reach(&b, "n2", false);
    bench_reach(&b, "n3", false);
    report("primary synchronous=1 100\nconfirming=0", "", "");
    ck_assert_int_ne(web()->verdict, STATE_CRITICAL);
    bench_wait(&b, GRACE_MS);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

TEST(test_a_primary_that_refuses_writes_is_critical_and_stays)
{
    begin(0, "primary 100\nwritable=0", "standby 100\nwritable=0", "standby 100");
    restore_snapshot();
    bench_wait(&b, GRACE_MS);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    ck_assert_str_eq(problem(), "the primary refuses writes");
    ck_assert_uint_eq(bench_orders(&b).count, 0);
    report("primary 100\nwritable=1", "standby 100\nwritable=0", "standby 100");
    ck_assert_int_eq(web()->verdict, STATE_OK);
}

TEST(test_the_wait_for_the_first_rejoin_is_no_alarm)
{
    begin(1, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby 100", "standby 100", "standby 100");
    bench_done(&b, ORDER_PROMOTE, "n2");
    report("standby 100", "primary synchronous=1 100\nconfirming=0", "standby 100");
    bench_wait(&b, GRACE_MS + 1000);
    ck_assert_int_eq(web()->verdict, STATE_OK);
    bench_done(&b, ORDER_REJOIN, "n1");
    bench_done(&b, ORDER_REJOIN, "n3");
    ck_assert_int_eq(web()->verdict, STATE_OK);
    bench_wait(&b, GRACE_MS);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

/* Both standbys have to confirm, so the old primary is needed, as with two members. */
TEST(test_a_failover_without_enough_standbys_does_not_end_the_outage)
{
    begin(2, "primary 100", "standby 100", "standby 100");
    crash();
    confirm("standby 100", "standby 100", "standby 100");
    bench_done(&b, ORDER_PROMOTE, "n2");
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    report("standby 100", "primary synchronous=2 100\nconfirming=1", "standby 100");
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    ck_assert_has(problem(), "cannot commit: 1 of 2");
    report("standby 100", "primary synchronous=2 100\nconfirming=2", "standby 100");
    ck_assert_int_ne(web()->verdict, STATE_CRITICAL);
}

TEST(test_a_shutdown_without_enough_standbys_does_not_end_the_outage)
{
    begin(2, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    core_node(b.core, 0)->leaving_ms = b.core->at_ms;
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby 100", "standby 100", "standby 100");
    bench_done(&b, ORDER_PROMOTE, "n2");
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    report("standby 100", "primary synchronous=2 100\nconfirming=2", "standby 100");
    ck_assert_int_ne(web()->verdict, STATE_CRITICAL);
}

TEST(test_a_late_rejoin_does_not_withdraw_the_alarm)
{
    begin(1, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby 100", "standby 100", "standby 100");
    bench_reach(&b, "n1", false);
    bench_reach(&b, "n3", false);
    bench_done(&b, ORDER_PROMOTE, "n2");
    report("", "primary synchronous=1 100\nconfirming=0", "");
    bench_wait(&b, GRACE_MS);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    bench_reach(&b, "n3", true);
    ck_assert_uint_ne(bench_order(&b, ORDER_REJOIN, "n3"), 0);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

/* ---------------------------------------------------------------- planned moves */

static const struct {
    enum verb verb;
    const char *node, *promoted;
} planned_moves[] = {
    {VERB_MAINTENANCE_ON, "n1", "n3"}, {VERB_FAILOVER, "", "n3"}, {VERB_FAILOVER, "n2", ""}};

TEST(test_any_complete_member_wins_unless_the_target_was_named, .rows = COUNT_OF(planned_moves))
{
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, planned_moves[_i].verb, "web", planned_moves[_i].node);
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby 101", "standby 100", "standby 101");
    ck_assert_str_eq(promoted(), "");
    bench_wait(&b, CATCH_UP_TARGET_MS);
    confirm("standby 101", "standby 100", "standby 101");
    ck_assert_str_eq(promoted(), planned_moves[_i].promoted);
}

TEST(test_a_drain_does_not_stop_the_primary_for_stalled_standbys)
{
    begin(0, "primary 101", "standby 100", "standby 100");
    report("primary 102", "standby 100", "standby 100");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n1");
    ck_assert_why("n2 lacks 2 (it has stopped replicating)");
    report("primary 103", "standby 100", "standby 102");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby 103", "standby 100", "standby 103");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_a_standby_has_not_stalled_while_the_first_write_is_on_its_way)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    report("primary 101", "standby 100", "standby 101");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
}

TEST(test_a_primary_that_restarts_as_a_standby_does_not_end_the_outage)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_say(&b, 1, 0, STATE_OK);
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    bench_done(&b, ORDER_DEMOTE, "n1");
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    confirm("standby 100", "standby 100", "standby 100");
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
    bench_done(&b, ORDER_PROMOTE, "n2");
    ck_assert_int_ne(web()->verdict, STATE_CRITICAL);
}

TEST(test_readings_from_before_a_rejoin_do_not_refuse_a_switchover, .rows = 2)
{
    struct member_position late[] = {
        {.node = "n1", .position = "standby 100", .problem = "", .written = ""},
        {.node = "n2", .position = "primary 105", .problem = "", .written = "primary 105"}};
    begin(0, "primary 100", "standby 100", "standby 100");
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_DEMOTE, "n1");
    confirm("standby 100", "standby 100", "standby 100");
    bench_done(&b, ORDER_PROMOTE, "n2");
    report("standby 100", "primary 105", "standby 100");
    report("standby 100", "primary 105", "standby 100");
    bench_wait(&b, 100);
    bench_done(&b, ORDER_REJOIN, "n1");
    bench_done(&b, ORDER_REJOIN, "n3");
    restore_snapshot();
    if (_i == 1)
        bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                     .positions = {.controller = b.core->leader,
                                                   .service = "web",
                                                   .age_ms = 50,
                                                   .members = late,
                                                   .count = 2}});
    bench_ask(&b, VERB_FAILOVER, "web", "n1");
    bench_done(&b, ORDER_DEMOTE, "n2");
}

/* ---------------------------------------------------------------- replication.verify */

TEST(test_a_flawed_setup_is_shown_and_other_members_are_preferred)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    report_setup("n2", "set fsync = on");
    restore_snapshot();
    ck_assert_str_eq(unready(1), "set fsync = on");
    ck_assert(is_explained("n2 fails replication.verify: set fsync = on"));
    ck_assert_int_eq(web()->verdict, STATE_OK);
    report_setup("n1", "set wal_log_hints = on");
    ck_assert_int_eq(web()->verdict, STATE_WARNING);
    ck_assert_str_eq(problem(), "the primary fails replication.verify: set wal_log_hints = on");
    report_setup("n1", "");
    ck_assert_int_eq(web()->verdict, STATE_OK);
    crash();
    confirm("", "standby 100", "standby 100");
    ck_assert_str_eq(promoted(), "n3");
}

/* ---------------------------------------------------------------- earlier rules */

TEST(test_rules_15_decide_as_they_were_released)
{
    synchronous = 1;
    open_cluster();
    b.core->rules = RULES_SAFE;
    confirm("primary 100", "", "");
    bench_done(&b, ORDER_PROMOTE, "n1");
    report("primary synchronous=0 50", "standby 50", "standby 50 c/:1");
    report("primary synchronous=1 900\nconfirming=0", "standby 50", "standby 50 c/:1");
    bench_wait(&b, GRACE_MS);
    report_setup("n2", "set fsync = on");
    restore_snapshot();
    ck_assert_int_eq(web()->verdict, STATE_OK);
    ck_assert_str_eq(unready(1), "set fsync = on");
    crash();
    confirm("", "standby 900", "standby 900 c/:1");
    ck_assert_str_eq(promoted(), "n3");
}

SUITE(.teardown = teardown);
