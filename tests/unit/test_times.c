/* The times in the options of ephorctl, around the days on which the clocks change. */
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <time.h>

enum { HOUR_MS = 3600000 };

static const struct {
    int64_t now_s;
    bool (*read)(const char *text, int64_t *wall_ms);
    const char *text;
    int hours; /* from now */
} cases[] = {
    {1774695600, read_begin, "11:00", 22},            /* 2026-03-28 12:00 */
    {1774695600, read_begin, "2026-03-29 12:00", 23}, /* The night is an hour shorter. */
    {1774778400, read_time, "13:00", -22},            /* 2026-03-29 12:00 */
    {1792836000, read_begin, "11:00", 24},            /* 2026-10-24 12:00 */
    {1792836000, read_begin, "24h", 24},              /* The night is an hour longer. */
    {1792926000, read_time, "13:00", -24},            /* 2026-10-25 12:00 */
    {1792926000, read_time, "2026-10-24T12:00+02:00", -25},
};

static int64_t now_ms;

int64_t now_wall_ms(void)
{
    return now_ms;
}

void out_error(const char *fmt, ...)
{
    ck_abort_msg("%s", fmt);
}

TEST(test_days_are_counted_in_the_calendar, .rows = COUNT_OF(cases))
{
    int64_t wall_ms;
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
    now_ms = cases[_i].now_s * 1000;
    ck_assert(cases[_i].read(cases[_i].text, &wall_ms));
    ck_assert_int_eq(wall_ms - now_ms, (int64_t)cases[_i].hours * HOUR_MS);
}
