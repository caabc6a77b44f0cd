/* When a process does not trust itself: it lagged, the machine slept, or its clock was set. */
#include "orchestrator/quorum/clock_health.h"
#include "tests/harness/harness.h"

#include <string.h>

enum { PERIOD_MS = 100 };

static struct clocks now;
static struct clock_health calm;

static void setup(void)
{
    now = (struct clocks){.mono_ms = 5000, .suspended_ms = 70, .wall_ms = 900000};
    clock_health_init(&calm, &now);
    ck_assert(!clock_health_beat(&calm, &now));
    calm.due_ms = now.mono_ms + PERIOD_MS;
}

/* So much later. */
static bool beat(int64_t ms)
{
    now.mono_ms += ms;
    now.wall_ms += ms;
    bool is_changed = clock_health_beat(&calm, &now);
    calm.due_ms = now.mono_ms + PERIOD_MS;
    return is_changed;
}

static void settles(void)
{
    for (int64_t ms = 0; ms < 1900; ms += PERIOD_MS) {
        ck_assert(!beat(PERIOD_MS));
        ck_assert(!calm.is_responsive);
    }
    ck_assert(beat(PERIOD_MS));
    ck_assert(calm.is_responsive);
    ck_assert_str_eq(calm.text, "");
}

TEST(small_delays_are_nothing)
{
    ck_assert(!beat(PERIOD_MS + 250));
    now.wall_ms += 250; /* as when the clock is slewed */
    ck_assert(!beat(PERIOD_MS));
    ck_assert(calm.is_responsive);
}

TEST(who_lags_waits_until_it_is_calm)
{
    ck_assert(beat(PERIOD_MS + 300));
    ck_assert_str_eq(calm.text, "it lagged by 300 ms");
    settles();
}

TEST(lagging_again_begins_the_wait_anew)
{
    ck_assert(beat(PERIOD_MS + 300));
    for (int i = 0; i < 10; i++)
        beat(PERIOD_MS);
    ck_assert(!clock_health_note_lag(&calm, now.mono_ms, 400, "its checker lagged by"));
    settles();
}

TEST(a_machine_that_slept_is_told_apart)
{
    now.suspended_ms += 60000;
    ck_assert(beat(60000));
    ck_assert_str_eq(calm.text, "the machine was suspended for 60000 ms");
    settles();
}

TEST(a_clock_that_was_set_is_noticed)
{
    now.wall_ms += 3600000;
    ck_assert(beat(PERIOD_MS));
    ck_assert_str_eq(calm.text, "its clock was set forward by 3600000 ms");
    settles();
    now.wall_ms -= 1000;
    ck_assert(beat(PERIOD_MS));
    ck_assert_str_eq(calm.text, "its clock was set back by 1000 ms");
    settles();
}

SUITE(.setup = setup);
