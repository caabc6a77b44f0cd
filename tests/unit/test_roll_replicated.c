/* Rolls of a replicated service. The fixture aborts if there are ever two primaries, or if a rejoin
 * and the command run on one node at once. */
#include "orchestrator/core/replication/patience.h"
#include "tests/harness/harness.h"
#include "tests/unit/roll_steps.h"

static void open_database(uint32_t rules, uint32_t members, uint32_t synchronous)
{
    world_open_with(rules);
    w.db_members = members;
    w.synchronous = synchronous;
    for (uint32_t i = 0; i < NODES; i++)
        w.nodes[i].db.source = DB_FIRST;
    w.nodes[DB_FIRST].db.is_primary = true;
    adopt();
    pass(10000);
    ck_assert_int_eq(db_primary(), DB_FIRST);
}

/* The primary has moved from n3 to n4, and the command runs on n3. */
static void begin_with_the_primary(void)
{
    ck_assert_msg(request(ROLL_VERB(START), "n3"), "%s", w.effects.reply);
    run_until(0, ROLL_PHASE(COMMAND));
    ck_assert_int_eq(db_primary(), 4);
}

/* ---------------------------------------------------------------- one primary */

TEST(the_way_back_waits_for_a_primary_that_is_unreachable, .rows = 2)
{
    open_database(_i == 0 ? core_rules_max : RULES_SAFE, 3, 0);
    begin_with_the_primary();
    run_until(0, ROLL_PHASE(SETTLING));
    w.nodes[4].is_cut = true;
    run_until(0, ROLL_PHASE(RETURNING));
    pass(30000);
    ck_assert_int_eq(db_primary(), 4);
    w.nodes[4].is_cut = false;
    assert_finishes("3");
    ck_assert_int_eq(db_primary(), 3);
}

TEST(resume_tries_a_failed_stop_again)
{
    open_database(core_rules_max, 3, 0);
    begin_with_the_primary();
    w.nodes[4].db.fails_to_demote = true;
    assert_stops("db could not return to n3");
    ck_assert(request(ROLL_VERB(RESUME), NULL));
    assert_stops("db could not return to n3");
    w.nodes[4].db.fails_to_demote = false;
    ck_assert(request(ROLL_VERB(RESUME), NULL));
    assert_finishes("3");
    ck_assert_int_eq(db_primary(), 3);
}

TEST(earlier_rules_get_no_request_that_could_skip_a_stop)
{
    char why[LINE_SIZE];
    open_database(RULES_SAFE, 3, 0);
    ck_assert(roll_needs_newer_rules(w.machine.core, ROLL_VERB(START), why));
    assert_has(why, "could start db on two nodes");
    ck_assert(!roll_needs_newer_rules(w.machine.core, ROLL_VERB(RESUME), why));
    w.nodes[3].is_cut = true;
    beat();
    ck_assert(roll_needs_newer_rules(w.machine.core, ROLL_VERB(RESUME), why));
    ck_assert(!roll_needs_newer_rules(w.machine.core, ROLL_VERB(CANCEL), why));
    w.db_members = 0;
    adopt();
    ck_assert(!roll_needs_newer_rules(w.machine.core, ROLL_VERB(START), why));
}

/* ---------------------------------------------------------------- standbys */

TEST(synchronous_standbys_are_rolled_one_at_a_time)
{
    open_database(core_rules_max, 3, 1);
    w.plan.parallel = ROLL_NODES_MAX;
    start();
    assert_finishes(NULL);
    ck_assert_uint_eq(w.blocked_beats, 0);
    ck_assert_int_eq(db_primary(), 3);
}

TEST(a_synchronous_pair_needs_consent)
{
    open_database(core_rules_max, 2, 1);
    assert_refused("n4", "db could not commit without n4 (synchronous is 1)");
    assert_refused("n3", "--allow-outage");
    w.plan.allows_outage = true;
    start();
    assert_finishes("123450");
    ck_assert_int_eq(db_primary(), 3);
}

TEST(the_last_standby_that_confirms_is_not_taken)
{
    open_database(core_rules_max, 3, 1);
    w.nodes[5].db.is_stalled = true;
    pass(10000);
    ck_assert(request(ROLL_VERB(START), "n4"));
    assert_stops("db could not commit without n4 (synchronous is 1): n5: it is");
    ck_assert_str_eq(w.order, "");
}

TEST(the_primary_knows_best_how_many_standbys_confirm)
{
    open_database(core_rules_max, 3, 1);
    w.second_line = "confirming=1";
    beat();
    ck_assert(request(ROLL_VERB(START), "n4"));
    assert_stops("the primary reports that only 1 can confirm a write");
    w.second_line = "confirming=2";
    ck_assert(request(ROLL_VERB(RESUME), NULL));
    assert_finishes("4");
}

TEST(the_command_waits_until_the_other_standby_follows_the_new_primary)
{
    open_database(core_rules_max, 3, 1);
    ck_assert(request(ROLL_VERB(START), "n3"));
    run_until(0, ROLL_PHASE(DRAINING));
    w.nodes[5].is_cut = true;
    pass(30000);
    ck_assert_str_eq(w.order, "");
    w.nodes[5].is_cut = false;
    assert_finishes("3");
    ck_assert_uint_eq(w.blocked_beats, 0);
}

TEST(a_standby_that_no_longer_replicates_stops_the_roll)
{
    open_database(core_rules_max, 3, 0);
    w.nodes[4].db.stalls = true;
    start();
    assert_stops("db on n4 is not ready to take over: it is");
    ck_assert_str_eq(w.order, "1234");
    ck_assert(is_in_maintenance(4));
}

TEST(a_standby_that_falls_behind_after_its_turn_stops_the_roll)
{
    open_database(core_rules_max, 3, 0);
    start();
    run_until(5, ROLL_PHASE(COMMAND));
    w.nodes[4].db.is_stalled = true;
    assert_stops("n4 has failed since its turn: db on n4 is not ready");
}

/* ---------------------------------------------------------------- rejoin */

TEST(the_command_waits_for_the_rejoin_of_the_old_primary)
{
    open_database(core_rules_max, 3, 0);
    begin_with_the_primary();
    ck_assert_uint_eq(w.nodes[3].db.source, 4);
}

TEST(a_failover_during_the_command_is_followed_afterwards)
{
    open_database(core_rules_max, 3, 0);
    w.plan.timeout_ms = 3600000;
    w.plan.stays = true;
    w.nodes[5].behaviour = HANGS;
    ck_assert(request(ROLL_VERB(START), "n5"));
    run_until(0, ROLL_PHASE(COMMAND));
    w.nodes[3].is_broken = true;
    pass(DEFAULT_PATIENCE_MS + 10000);
    ck_assert_int_eq(db_primary(), 4);
    w.nodes[3].is_broken = false;
    pass(REJOIN_OF_MOVE_MS);
    compare_and_restore_twin();
    ck_assert_uint_eq(w.nodes[5].db.rejoin_order, 0);
    w.nodes[5].behaviour = SUCCEEDS;
    run_until(0, ROLL_PHASE(SETTLING));
    ck_assert_uint_eq(w.nodes[5].db.source, 4);
    compare_and_restore_twin();
}

/* ---------------------------------------------------------------- an operator's maintenance */

static bool ask_for_maintenance(char *node, bool allows_outage)
{
    Ephor__Request message = EPHOR__REQUEST__INIT;
    message.verb = EPHOR__VERB__MAINTENANCE_ON;
    message.node = node;
    message.allow_outage = allows_outage;
    APPLY(REQUEST, request, &message);
    return w.effects.is_accepted;
}

static enum quiet quiet_of_db(void)
{
    return notifications_quiet(&w.machine.notifications, w.machine.core, "db", MONDAY_MS + w.now_ms,
                               NULL);
}

TEST(maintenance_of_a_needed_standby_needs_consent)
{
    open_database(core_rules_max, 3, 1);
    ck_assert(ask_for_maintenance("n4", false));
    ck_assert(!ask_for_maintenance("n5", false));
    assert_has(w.effects.reply, "without n5 (synchronous is 1): n4: it is in maintenance");
    ck_assert(!ask_for_maintenance("n3", false));
    ck_assert(ask_for_maintenance("n5", true));
    ck_assert(ask_for_maintenance("n5", false)); /* It is only extended. */
}

TEST(maintenance_of_a_dead_standby_needs_no_consent)
{
    open_database(core_rules_max, 2, 1);
    ck_assert(!ask_for_maintenance("n4", false));
    w.nodes[4].is_broken = true;
    beat();
    ck_assert(ask_for_maintenance("n4", false));
}

TEST(earlier_rules_accept_every_maintenance)
{
    open_database(RULES_SAFE, 2, 1);
    ck_assert(ask_for_maintenance("n4", false));
}

TEST(a_second_primary_is_never_silenced)
{
    Ephor__SilenceRequest silence = EPHOR__SILENCE_REQUEST__INIT;
    open_database(core_rules_max, 3, 0);
    ask_for_maintenance("n5", false);
    w.nodes[5].is_broken = true;
    beat();
    ck_assert_int_eq(quiet_of_db(), QUIET_MAINTENANCE);
    silence.object = "db";
    silence.for_ms = 3600000;
    silence.kind = EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT;
    APPLY(SILENCE_REQUEST, silence_request, &silence);
    silence.kind = EPHOR__SILENCE_KIND__DOWNTIME;
    APPLY(SILENCE_REQUEST, silence_request, &silence);
    ck_assert_uint_eq(w.machine.notifications.silence_count, 2);
    w.nodes[5].is_broken = false;
    w.nodes[5].db.is_primary = true;
    db_report(0);
    ck_assert_int_eq(quiet_of_db(), QUIET_NOT);
}

TEST(maintenance_of_a_standby_does_not_silence_the_primary)
{
    open_database(core_rules_max, 3, 0);
    ask_for_maintenance("n5", false);
    w.nodes[3].db.is_primary = false;
    pass(BEAT_MS);
    ck_assert_int_ne(core_service(w.machine.core, NODES)->verdict, STATE_OK);
    ck_assert_int_eq(quiet_of_db(), QUIET_NOT);
}

SUITE(.teardown = world_close, .timeout_s = 600);

/* ---------------------------------------------------------------- an elected primary */

static void open_replica_set(uint32_t rules, uint32_t voters)
{
    world_open_with(rules);
    w.voters = voters;
    adopt();
    pass(10000);
}

enum { SET = NODES, SET_ON_N4 = 2 * NODES + 1 };

TEST(a_secondary_is_healthy_after_its_turn)
{
    open_replica_set(core_rules_max, 3);
    w.plan.reboots = true;
    behave(REBOOTS_AT_ONCE);
    ck_assert(request(ROLL_VERB(START), "n5"));
    assert_finishes("5");
}

TEST(the_last_working_secondary_stays, .rows = 3)
{
    open_replica_set(core_rules_max, 3);
    ck_assert(request(ROLL_VERB(START), "n5"));
    if (_i == 2)
        run_until(0, ROLL_PHASE(DRAINING));
    report_check(SET_ON_N4, _i == 1 ? STATE_UNKNOWN : STATE_CRITICAL);
    assert_stops("set cannot spare n5: it needs 2 other working members, and has 1");
    ck_assert_str_eq(w.order, "");
}

TEST(the_only_secondary_needs_consent)
{
    open_replica_set(core_rules_max, 2);
    assert_refused("n4", "set would have no secondary without n4");
    w.plan.allows_outage = true;
    ck_assert(request(ROLL_VERB(START), "n4"));
    assert_finishes("4");
}

TEST(earlier_rules_know_no_secondaries, .rows = 2)
{
    open_replica_set(RULES_HEALTH - (uint32_t)_i, 3);
    ck_assert_int_eq(core_service(w.machine.core, SET)->verdict,
                     _i == 0 ? STATE_OK : STATE_WARNING);
}

TEST(two_primaries_are_tolerated_for_a_hand_over)
{
    open_replica_set(core_rules_max, 3);
    report_check(SET_ON_N4, STATE_WARNING);
    pass(11000);
    ck_assert_int_eq(core_service(w.machine.core, SET)->verdict, STATE_OK);
    pass(2000);
    ck_assert_int_eq(core_service(w.machine.core, SET)->verdict, STATE_WARNING);
    report_check(SET_ON_N4, STATE_OK);
    ck_assert_int_eq(core_service(w.machine.core, SET)->verdict, STATE_OK);
}
