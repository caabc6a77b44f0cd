/* Damping: how observations become an opinion. */
#include "orchestrator/core/verdicts/opinion.h"
#include "orchestrator/core/words.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>

enum { FALL = 3, RISE = 2 };

/* Feed observations, one letter each (O W C U); a capital letter in `changes` at the same place
 * names the opinion that it leads to, '.' no change. */
static void feed(struct damping *opinion, const char *observations, const char *changes)
{
    static const char letters[] = "OWCU";
    ck_assert_uint_eq(strlen(observations), strlen(changes));
    for (size_t i = 0; observations[i] != '\0'; i++) {
        uint8_t state = (uint8_t)(strchr(letters, observations[i]) - letters);
        bool is_changed = opinion_observe(opinion, state, FALL, RISE);
        ck_assert_msg(is_changed == (changes[i] != '.'), "%s: observation %zu", observations, i);
        if (is_changed)
            ck_assert_int_eq(letters[opinion->state], changes[i]);
    }
}

static void check_sequence(const char *observations, const char *changes)
{
    struct damping opinion = {.is_known = false};
    feed(&opinion, observations, changes);
}

TEST(first_ok_is_an_opinion_at_once)
{
    check_sequence("OOO", "O..");
}

TEST(first_bad_one_needs_fall)
{
    check_sequence("CCCC", "..C.");
    check_sequence("CCOCC", "..O..");
    check_sequence("UUU", "..U");
    check_sequence("WWW", "..W");
}

TEST(worse_needs_fall_and_better_needs_rise)
{
    check_sequence("OCCCOO", "O..C.O");
    check_sequence("OWWWOO", "O..W.O");
    check_sequence("OWWWCCCWW", "O..W..C.W");
}

TEST(one_agreeing_observation_ends_the_run)
{
    check_sequence("OCCOCCOCC", "O........");
    check_sequence("OCCCOCOCO", "O..C.....");
}

TEST(newest_state_of_the_run_wins)
{
    check_sequence("OCWU", "O..U");
    check_sequence("OCCU", "O..U");
    check_sequence("OCCW", "O..W");
    check_sequence("OUUW", "O..W");
}

TEST(critical_takes_fall_criticals_in_a_row)
{
    check_sequence("OUUC", "O...");
    check_sequence("OUUCCC", "O....C");
    check_sequence("OUCUCC", "O..U..");
}

TEST(unknown_stands_between_warning_and_critical)
{
    check_sequence("OUUUCCC", "O..U..C"); /* worse: fall */
    check_sequence("OCCCUU", "O..C.U");   /* better: rise */
    check_sequence("OWWWUUU", "O..W..U"); /* worse */
    check_sequence("OUUUWW", "O..U.W");   /* better */
}

TEST(contradiction_and_attempts_are_told)
{
    struct damping opinion = {.is_known = false};
    ck_assert(opinion.attempt == 0);
    feed(&opinion, "C", ".");
    ck_assert(opinion.attempt > 0 && !opinion.is_known);
    feed(&opinion, "O", "O");
    ck_assert(opinion.attempt == 0);
    feed(&opinion, "CC", "..");
    ck_assert(opinion.attempt > 0);
    ck_assert_uint_eq(opinion.attempt, 2);
    feed(&opinion, "C", "C");
    ck_assert(opinion.attempt == 0);
    ck_assert_uint_eq(opinion.attempt, 0);
}

TEST(fall_and_rise_of_one_mean_at_once)
{
    struct damping opinion = {.is_known = false};
    ck_assert(opinion_observe(&opinion, STATE_CRITICAL, 1, 1));
    ck_assert(opinion_observe(&opinion, STATE_OK, 1, 1));
    ck_assert(opinion_observe(&opinion, STATE_CRITICAL, 0, 0)); /* 0 counts as 1 */
}
