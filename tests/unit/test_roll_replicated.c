/* Rolls of a replicated service. The fixture aborts if there are ever two primaries, or if a rejoin
 * and the command run on one node at once. */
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

START_TEST(the_way_back_waits_for_a_primary_that_is_unreachable)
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
END_TEST

START_TEST(resume_tries_a_failed_stop_again)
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
END_TEST

START_TEST(earlier_rules_get_no_request_that_could_skip_a_stop)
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
END_TEST

int main(void)
{
    Suite *suite = suite_create("roll_replicated");
    TCase *cases = tcase_create("roll_replicated");
    tcase_add_checked_fixture(cases, NULL, world_close);
    tcase_set_timeout(cases, 600);
    tcase_add_loop_test(cases, the_way_back_waits_for_a_primary_that_is_unreachable, 0, 2);
    tcase_add_test(cases, resume_tries_a_failed_stop_again);
    tcase_add_test(cases, earlier_rules_get_no_request_that_could_skip_a_stop);
    suite_add_tcase(suite, cases);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed > 0;
}
