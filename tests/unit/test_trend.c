/* Forecasts of disks as they behave in practice. Each is judged every two hours for a month. */
#include "orchestrator/status/series/trend.h"
#include "tests/harness/harness.h"

#include <math.h>

enum { PER_DAY = 12, COUNT = TREND_DAYS * PER_DAY, PERIOD_DAYS = 14 };

static const struct series_grid grid = {.step_s = 7200, .count = COUNT, .tier = 3};
static struct series_chart chart = {.label = "/", .kind = PERFDATA_RATIO};
static struct series_line line = {.limit = NAN};

typedef double shape_fn(double day); /* NAN: no value */

/* The history begins on day 0. */
static struct trend forecast_at(shape_fn *shape, double today)
{
    struct series_point points[COUNT] = {{.minutes = 0}};
    for (int i = 0; i < COUNT; i++) {
        double day = today - (double)(COUNT - 1 - i) / PER_DAY;
        float a = (float)shape(day - 1.0 / PER_DAY + 1e-6), b = (float)shape(day);
        if (day > 0 && !isnan(a) && !isnan(b))
            points[i] = (struct series_point){fminf(a, b), (a + b) / 2, fmaxf(a, b), 120};
    }
    line.points = points;
    struct trend forecast = trend_extrapolate(&chart, &line, &grid);
    line.points = NULL;
    return forecast;
}

static double tooth(double day, double period)
{
    return fmod(day + period, period) / period;
}

static double steady(double day)
{
    return 40 + 2 * day;
}

static double growth_under_daily_rotation(double day)
{
    return 30 + 2 * day + 10 * tooth(day, 1);
}

static double growth_with_an_outage(double day)
{
    return day > 16 && day < 19 ? NAN : steady(day);
}

static double growth_with_a_spike(double day)
{
    return day > 20.4 && day < 20.6 ? 99 : steady(day);
}

static shape_fn *const growing[] = {steady, growth_under_daily_rotation, growth_with_an_outage,
                                    growth_with_a_spike};

TEST(growth_is_forecast, .rows = COUNT_OF(growing))
{
    struct trend forecast = forecast_at(growing[_i], 21);
    ck_assert(forecast.is_full);
    ck_assert_double_eq_tol(forecast.days, 9, 1);
}

static double constant(double day)
{
    return 79 + 0.3 * sin(day * 17);
}

static double daily_rotation(double day)
{
    return 30 + 60 * tooth(day, 1);
}

static double rotation_every_three_days(double day)
{
    return 30 + 60 * tooth(day, 3);
}

static double one_big_copy(double day)
{
    return day < 9.3 ? 30 : 85;
}

static double shrinking(double day)
{
    return 90 - day;
}

static shape_fn *const harmless[] = {constant, daily_rotation, rotation_every_three_days,
                                     one_big_copy, shrinking};

TEST(harmless_shapes_never_warn, .rows = COUNT_OF(harmless))
{
    for (int i = 1; i < 45 * PER_DAY; i++)
        if (forecast_at(harmless[_i], (double)i / PER_DAY).days <= PERIOD_DAYS)
            ck_abort_msg("a warning on day %.2f", (double)i / PER_DAY);
}

static double weekly_rotation(double day)
{
    return 30 + 50 * tooth(day, 7);
}

TEST(a_weekly_rotation_is_known_after_two_cycles)
{
    for (int i = 14 * PER_DAY + 1; i < 60 * PER_DAY; i++)
        if (forecast_at(weekly_rotation, (double)i / PER_DAY).days <= PERIOD_DAYS)
            ck_abort_msg("a warning on day %.2f", (double)i / PER_DAY);
}

static double rotation_stops(double day)
{
    return day < 28 ? weekly_rotation(day) : 30 + 50 * (day - 21) / 7;
}

static double growth_under_weekly_rotation(double day)
{
    return 20 + day + 40 * tooth(day, 7);
}

static double cleaned_up(double day)
{
    return day < 20.9 ? steady(day) : steady(day) - 40;
}

TEST(cleanups_do_not_hide_growth)
{
    ck_assert_double_eq_tol(forecast_at(rotation_stops, 28.6).days, 2.2, 0.5);
    ck_assert_double_eq_tol(forecast_at(growth_under_weekly_rotation, 30).days, 10, 1.5);
    ck_assert_double_infinite(forecast_at(cleaned_up, 21).days);
    ck_assert_double_eq_tol(forecast_at(cleaned_up, 41).days, 9, 0.5);
}

static double ended(double day)
{
    return day < 19 ? steady(day) : NAN;
}

TEST(a_short_or_old_history_has_no_forecast)
{
    ck_assert_double_infinite(forecast_at(steady, 2.9).days);
    ck_assert_double_finite(forecast_at(steady, 3.5).days);
    ck_assert_double_infinite(forecast_at(ended, 21).days);
}

TEST(the_limit_is_the_maximum_or_the_critical_threshold)
{
    chart.kind = PERFDATA_BYTES;
    ck_assert_double_infinite(forecast_at(steady, 10).days);
    line.has_critical = true;
    line.critical = (struct range){0, 70, false};
    ck_assert_double_eq_tol(forecast_at(steady, 10).days, 5, 0.1);
    ck_assert(!forecast_at(steady, 10).is_full);
    line.limit = 80;
    ck_assert_double_eq_tol(forecast_at(steady, 10).days, 10, 0.1);
    line.critical = (struct range){70, INFINITY, false};
    ck_assert_double_eq_tol(forecast_at(shrinking, 12).days, 8, 0.1);
    ck_assert_double_infinite(forecast_at(steady, 18).days);
}

TEST(a_value_with_a_lower_limit_does_not_become_full)
{
    line.has_warning = true;
    line.warning = (struct range){10, INFINITY, false};
    ck_assert_double_infinite(forecast_at(steady, 18).days);
    line.has_critical = true;
    line.critical = (struct range){0, 70, true};
    ck_assert_double_infinite(forecast_at(steady, 18).days);
    ck_assert_double_eq_tol(forecast_at(shrinking, 12).days, 8, 0.1);
}
