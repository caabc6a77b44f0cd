/* A new leader may overstate the time without one, but never understate it. */
#include "orchestrator/quorum/gap_meter.h"
#include "tests/harness/harness.h"

enum { AT_MS = 5000, MONO_MS = 900000, WALL_MS = 1000000000, DAY_MS = 86400000 };

static struct core core;
static struct gap_meter meter;

static void setup(void)
{
    core = (struct core){.at_ms = AT_MS, .wall_ms = WALL_MS};
    gap_meter_init(&meter, "boot", 1);
}

SUITE(.setup = setup);

static void expect_gap(int64_t mono_ms, int64_t wall_ms, int64_t ms, bool is_known)
{
    struct age gap = gap_meter_read(&meter, &core, mono_ms, wall_ms);
    ck_assert_int_eq(gap.ms, ms);
    ck_assert_int_eq(gap.is_known, is_known);
}

static const int64_t wall_steps_ms[] = {0, -DAY_MS, DAY_MS};

TEST(an_own_entry_gives_a_bound_whatever_the_wall_clock_says, .rows = COUNT_OF(wall_steps_ms))
{
    gap_meter_note_own(&meter, AT_MS - 1000, MONO_MS - 1000);
    expect_gap(MONO_MS + 60000, WALL_MS + wall_steps_ms[_i], 60000, true);
}

TEST(entries_of_others_give_no_bound_because_they_may_come_late)
{
    gap_meter_note_entry(&meter, AT_MS, MONO_MS);
    expect_gap(MONO_MS + 10, WALL_MS + 60000, 60000, false);
    expect_gap(MONO_MS + 10, WALL_MS - 60000, 0, false);
}

TEST(an_entry_that_is_applied_late_does_not_shorten_the_gap)
{
    gap_meter_note_own(&meter, AT_MS - 1000, MONO_MS - 1000);
    gap_meter_note_entry(&meter, AT_MS, MONO_MS + 50000);
    expect_gap(MONO_MS + 60000, WALL_MS, 60000 - 51, true);
}

TEST(the_tightest_bound_counts)
{
    gap_meter_note_own(&meter, AT_MS - 1000, MONO_MS - 9000);
    gap_meter_note_own(&meter, AT_MS - 500, MONO_MS - 500);
    gap_meter_note_own(&meter, AT_MS, MONO_MS - 3000);
    expect_gap(MONO_MS + 700, WALL_MS, 700, true);
}

static const int64_t drifts_ms[] = {-9, 9}; /* in a minute */

TEST(clocks_that_drift_for_a_week_stay_comparable, .rows = COUNT_OF(drifts_ms))
{
    int64_t mono_ms = MONO_MS;
    gap_meter_note_own(&meter, core.at_ms, mono_ms);
    while (core.at_ms < 7 * (int64_t)DAY_MS) {
        core.at_ms += 60000;
        mono_ms += 60000 + drifts_ms[_i];
        gap_meter_note_entry(&meter, core.at_ms, mono_ms);
    }
    expect_gap(mono_ms + 700, WALL_MS, 700, true);
}

static const struct {
    const char *boot;
    uint32_t controller;
    bool is_known;
} restarts[] = {{"boot", 1, true}, {"next boot", 1, false}, {"boot", 2, false}, {"", 1, false}};

TEST(a_leader_knows_its_clock_again_until_its_machine_reboots, .rows = COUNT_OF(restarts))
{
    core.gaps.clock = meter.clock;
    core.gaps.clock_offset_ms = MONO_MS - AT_MS;
    gap_meter_init(&meter, restarts[_i].boot, restarts[_i].controller);
    expect_gap(MONO_MS + 3000, WALL_MS + 8000, restarts[_i].is_known ? 3000 : 8000,
               restarts[_i].is_known);
}

TEST(so_does_a_follower_by_its_reading_in_the_log, .rows = COUNT_OF(restarts))
{
    core.gaps.readings[2] = (struct clock_reading){meter.clock, MONO_MS - 60000, AT_MS - 60000};
    gap_meter_init(&meter, restarts[_i].boot, restarts[_i].controller);
    expect_gap(MONO_MS + 3000, WALL_MS + 8000, restarts[_i].is_known ? 3000 + 60 : 8000,
               restarts[_i].is_known);
}

TEST(a_reading_is_renewed_each_hour_if_the_rules_keep_it)
{
    ck_assert(!gap_meter_needs_reading(&meter, &core, MONO_MS));
    core.rules = RULES_REAL_TIME;
    ck_assert(gap_meter_needs_reading(&meter, &core, MONO_MS));
    core.gaps.readings[0] = (struct clock_reading){meter.clock, MONO_MS, AT_MS};
    ck_assert(!gap_meter_needs_reading(&meter, &core, MONO_MS + 3599999));
    ck_assert(gap_meter_needs_reading(&meter, &core, MONO_MS + 3600000));
    gap_meter_init(&meter, "", 1);
    ck_assert(!gap_meter_needs_reading(&meter, &core, MONO_MS));
}

TEST(a_snapshot_may_be_of_another_history)
{
    gap_meter_note_own(&meter, AT_MS, MONO_MS);
    gap_meter_forget(&meter);
    expect_gap(MONO_MS + 3000, WALL_MS + 8000, 8000, false);
}
