/* Hours: as text, as the time until they begin, and checks that are not asked outside of them. */
#include "orchestrator/checker/job.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"
#include "tests/unit/checker_fixture.h"

#include <time.h>

/* 2026-03-28 12:00 UTC, on which clocks in Europe go ahead in the night. */
static const int64_t saturday_ms = INT64_C(1774699200000);
#define HOUR_MS INT64_C(3600000)

TEST(what_is_no_time_of_the_week_is_refused)
{
    static const char *const good[] = {"mon", "sat,sun", "fri-mon 22:00-06:00", "00:00-24:00"};
    static const char *const bad[] = {"",           "monday",      "mon 8:00-9:00", "24:00-08:00",
                                      "mon  08:00", "08:00-08:00", "08:60-09:00",   "mon,"};
    Ephor__Hours hours = EPHOR__HOURS__INIT, *list[] = {&hours};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        ck_assert_msg(hours_read(good[i], &hours), "%s", good[i]);
        ck_assert(hours_are_whole(list, 1));
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        ck_assert_msg(!hours_read(bad[i], &hours), "%s", bad[i]);
    hours.days = 0;
    ck_assert(!hours_are_whole(list, 1));
}

TEST(the_first_of_several_begins)
{
    static const struct {
        const char *text;
        int after_hours;
    } cases[] = {{"mon 08:00-18:00", 44},
                 {"sat 11:00-12:00", 167},
                 {"sat 12:00-13:00", 0},
                 {"fri 13:00-12:30", 0},
                 {"sun", 12},
                 {"fri 13:00-12:00", 145}};
    Ephor__Hours late = EPHOR__HOURS__INIT, hours = late, *list[] = {&late, &hours};
    ck_assert(hours_read("sat 11:00-11:30", &late)); /* in a week */
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert(hours_read(cases[i].text, &hours));
        ck_assert_msg(hours_opening(list, 2, saturday_ms, 0) ==
                          saturday_ms + cases[i].after_hours * HOUR_MS,
                      "%s", cases[i].text);
    }
    ck_assert_int_eq(hours_opening(list, 0, saturday_ms, 0), saturday_ms);
}

TEST(they_begin_by_the_clock_of_that_day)
{
    Ephor__Hours hours = EPHOR__HOURS__INIT, *list[] = {&hours};
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.hours = list;
    check.n_hours = 1;
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
    ck_assert(hours_read("mon-fri 08:00-18:00", &hours));
    ck_assert_int_eq(job_opening(&check, saturday_ms), saturday_ms + 42 * HOUR_MS);
    ck_assert(hours_read("sat 13:00-14:00", &hours));
    ck_assert_int_eq(job_opening(&check, saturday_ms), saturday_ms);
    ck_assert(hours_read("sun 02:30-05:00", &hours)); /* The clock skips 02:30. */
    ck_assert_int_eq(job_opening(&check, saturday_ms), saturday_ms + 27 * HOUR_MS / 2);
}

/* ---------------------------------------------------------------- checks */

/* They begin in two hours, wherever this runs. */
static void rest(Ephor__Hours *hours)
{
    int64_t minutes = (now_wall_ms() + now_offset_ms(now_wall_ms())) / 60000;
    ephor__hours__init(hours);
    hours->days = 127;
    hours->from_minute = (uint32_t)((minutes + 120) % 1440);
    hours->to_minute = (uint32_t)((minutes + 180) % 1440);
    t.hours = hours;
}

static bool rests(void *data)
{
    struct result result;
    const uint32_t *slot = data;
    return results_read(t.results, *slot, &result) && result.asked_from_s > now_wall_ms() / 1000;
}

TEST(nobody_is_asked_outside_of_them, .setup = set_up, .teardown = tear_down)
{
    Ephor__Hours hours;
    struct result before, after;
    uint32_t a = 0, b = 1;
    touch("a");
    adopt(POLICY_A, two, 1);
    WAIT_OPINION(0, OK);
    rest(&hours);
    adopt(POLICY_B, two, 2); /* b is new */
    ck_assert(wait_until(t.loop, rests, &a, 5000));
    ck_assert(wait_until(t.loop, rests, &b, 5000));
    take_away("a");
    before = result_of(0);
    ck_assert_int_le(before.asked_from_s - now_wall_ms() / 1000, 7200);
    ck_assert_int_gt(before.asked_from_s - now_wall_ms() / 1000, 7100);
    run_for(t.loop, 600); /* three intervals */
    after = result_of(0);
    ck_assert_uint_eq(after.runs, before.runs);
    ck_assert_int_eq(after.state, EPHOR__STATE__STATE_OK);
    ck_assert_str_eq(after.output, "a is there");
    after = result_of(1);
    ck_assert_uint_eq(after.runs, 0);
    ck_assert_int_eq(t.seen[0].count + t.seen[1].count, 0);

    t.hours = NULL;
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, CRITICAL);
    WAIT_OPINION(1, CRITICAL);
    ck_assert(!rests(&a));
}
