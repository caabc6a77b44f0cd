/* Distributed checks: who runs them, and that one machine alone decides nothing. */
#include "orchestrator/core/verdicts/distribution.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;

static void setup(void)
{
    struct draft draft = draft_pair();
    bench_open(&b, &draft);
}

static void teardown(void)
{
    bench_close(&b);
}

static struct check *first(void)
{
    return core_check(b.core, 0);
}

static enum duty duty(uint32_t seat)
{
    return distribution_duty(b.core, first(), seat);
}

/* The first seat behind `after` with this duty; 0: none. */
static uint32_t seat_with(enum duty wanted, uint32_t after)
{
    for (uint32_t seat = after + 1; seat <= CONTROLLERS_MAX; seat++)
        if (b.core->controllers[seat - 1].is_member && duty(seat) == wanted)
            return seat;
    return 0;
}

static uint32_t count_running(void)
{
    uint32_t count = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        count += core_runs_check(b.core, 0, seat, &(struct assignment){0, 0});
    return count;
}

static bool is_touched(void)
{
    return b.effects.touched_count > 0 && b.effects.touched[0] == 0;
}

/* Those that run the first check have reported OK. */
static void gather(const char *board, enum placement placement)
{
    first()->placement = (uint8_t)placement;
    first()->confirm = true;
    first()->fall = 3;
    first()->rise = 2;
    bench_board(&b, board);
    for (uint32_t seat = 1; seat <= strlen(board); seat++)
        bench_presence(&b, seat, true, seat);
    for (uint32_t seat = 1; seat <= strlen(board); seat++)
        if (duty(seat) != DUTY_STANDBY)
            bench_say(&b, seat, 0, STATE_OK);
    ck_assert(first()->is_known && first()->verdict == STATE_OK);
}

TEST(test_failover_checks_run_on_three_or_half_of_the_controllers, .first = 1, .rows = 9)
{
    static const uint32_t wanted[] = {0, 1, 2, 3, 3, 3, 3, 4, 4, 5};
    gather(&"VVVVVVVvv"[CONTROLLERS_MAX - _i], PLACEMENT_SEVERAL);
    ck_assert_uint_eq(count_running(), wanted[_i]);
    ck_assert_int_eq(duty(1) == DUTY_NONE, _i <= 3);
}

TEST(test_presumed_votes_confirm_no_warning)
{
    gather("VVVVV", PLACEMENT_SEVERAL);
    uint32_t second = seat_with(DUTY_ASSIGNED, 0);
    bench_doubt(&b, seat_with(DUTY_PRIMARY, 0), 0, STATE_OK, STATE_CRITICAL, 1);
    bench_doubt(&b, second, 0, STATE_OK, STATE_WARNING, 2);
    bench_doubt(&b, seat_with(DUTY_ASSIGNED, second), 0, STATE_OK, STATE_WARNING, 1);
    ck_assert_int_eq(first()->verdict, STATE_OK);
}

TEST(test_one_broken_network_changes_no_verdict, .first = STATE_WARNING,
     .rows = STATE_UNKNOWN + 1 - STATE_WARNING)
{
    gather("VVV", PLACEMENT_ONCE);
    uint32_t primary = seat_with(DUTY_PRIMARY, 0), one = seat_with(DUTY_STANDBY, 0);
    uint32_t two = seat_with(DUTY_STANDBY, one);
    ck_assert_uint_eq(count_running(), 1);
    bench_say(&b, primary, 0, (enum state)_i);
    ck_assert(is_touched());
    ck_assert_int_eq(duty(one), DUTY_CONFIRMING);
    ck_assert_int_eq(first()->verdict, STATE_OK);
    bench_say(&b, one, 0, STATE_OK);
    ck_assert_int_eq(first()->verdict, STATE_OK);
    bench_say(&b, two, 0, STATE_OK);
    ck_assert_int_eq(first()->verdict, STATE_OK);
    ck_assert_uint_eq(count_running(), 3);
    bench_say(&b, primary, 0, STATE_OK);
    ck_assert(is_touched());
    ck_assert_uint_eq(count_running(), 1);
    ck_assert(!core_opinion(b.core, first(), one)->is_known);
}

TEST(test_a_failure_needs_a_majority_of_all_controllers)
{
    gather("VVVVV", PLACEMENT_SEVERAL);
    uint32_t standby = seat_with(DUTY_STANDBY, 0);
    bench_say(&b, seat_with(DUTY_PRIMARY, 0), 0, STATE_CRITICAL);
    bench_say(&b, seat_with(DUTY_ASSIGNED, 0), 0, STATE_CRITICAL);
    ck_assert_int_eq(first()->verdict, STATE_OK); /* two of the three that run it */
    bench_doubt(&b, standby, 0, STATE_OK, STATE_CRITICAL, 1);
    ck_assert_int_eq(first()->verdict, STATE_CRITICAL);
    ck_assert_uint_eq(count_running(), 5);
}

TEST(test_a_lost_controller_hands_over_and_the_verdict_stays, .rows = 2)
{
    gather("VVV", PLACEMENT_ONCE);
    uint32_t lost = seat_with(DUTY_PRIMARY, 0);
    int64_t since_ms = first()->since_ms;
    bench_wait(&b, 1000);
    if (_i == 0)
        bench_presence(&b, lost, false, 0);
    else
        bench_sight(&b, lost, false);
    uint32_t heir = seat_with(DUTY_PRIMARY, 0);
    ck_assert(b.effects.controller_list_changed && heir != 0 && heir != lost);
    bench_leader(&b, heir); /* all are unconfirmed now */
    ck_assert_uint_eq(seat_with(DUTY_PRIMARY, 0), heir);
    ck_assert(first()->is_known && first()->verdict == STATE_OK && first()->since_ms == since_ms);
    bench_presence(&b, lost, true, lost + 10);
    ck_assert(b.effects.controller_list_changed);
    ck_assert_uint_eq(seat_with(DUTY_PRIMARY, 0), lost);
}

TEST(test_observers_take_places_but_have_no_vote)
{
    first()->auto_observers = true;
    gather("VVV", PLACEMENT_SEVERAL);
    bench_census(&b, 0, (struct crowd){.watchers = 3, .ok = 3});
    ck_assert(is_touched());
    ck_assert_uint_eq(count_running(), 0);
    bench_census(&b, 0, (struct crowd){.watchers = 3, .ok = 2}); /* one abstains */
    ck_assert(is_touched());
    ck_assert_uint_eq(count_running(), 1);
    bench_census(&b, 0, (struct crowd){.watchers = 3, .critical = 3});
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_say(&b, 2, 0, STATE_OK);
    bench_say(&b, 3, 0, STATE_OK);
    ck_assert_int_eq(first()->verdict, STATE_OK);
    bench_say(&b, 2, 0, STATE_CRITICAL);
    ck_assert_int_eq(first()->verdict, STATE_CRITICAL);
}

TEST(test_earlier_rules_run_it_everywhere)
{
    gather("VVV", PLACEMENT_ONCE);
    b.core->rules = RULES_SAFE - 1;
    ck_assert_uint_eq(count_running(), 3);
}

SUITE(.setup = setup, .teardown = teardown);
