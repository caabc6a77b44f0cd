/* Time series: from performance data to the file and back, and the scales of charts. */
#include "orchestrator/status/pages/chart_scale.h"
#include "tests/harness/harness.h"
#include "tests/unit/series_fixture.h"

#include <fcntl.h>
#include <string.h>

enum { HOUR = 3600, DAY = 86400, YEAR = 365 * DAY, START = 20000 * DAY };

#define CHECK "web/n1/http"

static struct recording r;

static void set_up(void)
{
    recording_open(&r);
    recording_load(&r, START, false);
}

static void tear_down(void)
{
    recording_close(&r);
}

static void record(const char *check, const char *perfdata, int64_t next_s)
{
    recording_add(&r, check, perfdata, 0);
    if (recording_advance(&r, next_s) != ERR_OK)
        ck_abort_msg("%s", r.e.text);
}

static struct series_point summary(const char *check, int32_t span_s)
{
    ck_assert_int_eq(recording_read(&r, check, span_s), ERR_OK);
    return r.answer.chart_count == 0
               ? (struct series_point){.minutes = 0}
               : chart_summary(&r.answer.charts[0].lines[0], r.query->grid.count);
}

static int64_t number(const char *sql)
{
    sqlite3_stmt *s;
    ck_assert_int_eq(sqlite3_prepare_v2(r.file.db, sql, -1, &s, NULL), SQLITE_OK);
    ck_assert_int_eq(sqlite3_step(s), SQLITE_ROW);
    int64_t value = sqlite3_column_int64(s, 0);
    sqlite3_finalize(s);
    return value;
}

TEST(a_peak_survives_in_every_range_and_a_restart, .rows = SERIES_RANGES)
{
    for (int i = 0; i < 50; i++) {
        if (i == 20)
            recording_add(&r, CHECK, "x=1002", 0);
        if (i == 30)
            recording_load(&r, r.collector.at_s, false);
        if (i == 40)
            recording_add(&r, CHECK, "x=-3", 0);
        record(CHECK, i == 40 ? "x=7" : "x=2", 60);
    }
    struct series_point all = summary(CHECK, series_ranges[_i].span_s);
    ck_assert_uint_eq(r.answer.chart_count, 1);
    ck_assert_float_eq(all.min, -3);
    ck_assert_float_eq_tol(all.avg, 12, 0.001F);
    ck_assert_float_eq(all.max, 1002);
    ck_assert_uint_le(r.query->grid.count, SERIES_POINTS_MAX);
}

/* As Debian's plugins and check_nrpe for Windows print them. */
static const struct {
    const char *perfdata, *label, *unit, *value;
    double critical;
} printed[] = {
    {"time=0.001234s;1.000000;2.000000;0.000000;10.000000", "time", "s", "1.234 ms", 2},
    {"rta=0.042000ms;100.000000;500.000000;0.000000", "rta", "s", "42 \xc2\xb5s", 0.5},
    {"pl=20%;20;60;0", "pl", "%", "20 %", 60},
    {"/var/lib=2048MiB;3000;4096;0;5000", "/var/lib", "B", "2 GiB", 0x1p32},
    {"'C:\\ Used Space'=12.5Gb;30;35;0;40", "C:\\ Used Space", "Gb", "12.5 Gb", 35},
    {"offset=-0.002s;60;120;", "offset", "s", "-2 ms", 120},
    {"a=U b=1,5 c=1e99x' procs=1234567;;2000000;0;", "procs", "", "1234567", 2e6},
};

TEST(units_and_thresholds_are_converted, .rows = COUNT_OF(printed))
{
    char text[CHART_TEXT_SIZE];
    record(CHECK, printed[_i].perfdata, 60);
    struct series_point all = summary(CHECK, HOUR);
    const struct series_chart *chart = &r.answer.charts[0];
    ck_assert_uint_eq(r.answer.chart_count, 1);
    ck_assert_str_eq(chart->label, printed[_i].label);
    ck_assert_str_eq(series_unit(chart), printed[_i].unit);
    ck_assert_str_eq(chart_value(text, chart, all.avg), printed[_i].value);
    ck_assert_double_eq(chart_threshold(chart, STATE_CRITICAL)->end, printed[_i].critical);
}

TEST(another_prefix_continues_a_series_and_another_unit_does_not)
{
    record(CHECK, "used=900MB;;950", 60);
    record(CHECK, "used=2GB;;3", 60);
    record(CHECK, "used=50%", 60);
    struct series_point all = summary(CHECK, HOUR);
    ck_assert_uint_eq(r.answer.chart_count, 2);
    ck_assert(all.min == 9e8F && all.max == 2e9F);
    ck_assert_double_eq(r.answer.charts[0].lines[0].critical.end, 3e9);
}

TEST(a_counter_becomes_a_rate_and_its_reset_a_gap)
{
    record(CHECK, "in=9000000000000c;5;6", 60);
    record(CHECK, "in=9000000000600c;5;6", 60);
    record(CHECK, "in=60c;5;6", 60);
    record(CHECK, "in=1260c;5;6", 60);
    summary(CHECK, HOUR);
    const struct series_point *p = r.answer.charts[0].lines[0].points + 56;
    ck_assert(p[0].minutes == 0 && p[1].avg == 10 && p[2].minutes == 0 && p[3].avg == 20);
    ck_assert(!r.answer.charts[0].lines[0].has_critical);
}

TEST(the_duration_stands_in_for_a_missing_response_time)
{
    recording_add(&r, CHECK, "time=0.25s;1;2", 300000);
    recording_advance(&r, 60);
    recording_add(&r, CHECK, "", 5000000);
    recording_advance(&r, 60);
    struct series_point all = summary(CHECK, HOUR);
    ck_assert_uint_eq(r.answer.chart_count, 1);
    ck_assert(all.min == 0.25F && all.max == 5);
    ck_assert(r.answer.charts[0].lines[0].has_critical);
}

TEST(lost_pings_leave_a_gap, .rows = 2)
{
    static const char *const results[][2] = {
        {"time=0.25s loss=50%", "loss=100%;;;0;100 time=U;;;0;3"},
        {"rta=250ms pl=0% time=0.25s", "rta=0.000ms;200;500;0; pl=100%;40;80;;"}};
    for (size_t i = 0; i < 2; i++) {
        recording_add(&r, CHECK, results[_i][i], 3000000);
        recording_advance(&r, 60);
    }
    summary(CHECK, HOUR);
    for (const struct series_chart *c = r.answer.charts; c < r.answer.charts + r.answer.chart_count;
         c++) {
        struct series_point all = chart_summary(&c->lines[0], r.query->grid.count);
        ck_assert(c->kind == PERFDATA_RATIO ? all.max == 100
                                            : all.min == 0.25F && all.max == 0.25F);
    }
    ck_assert_uint_ge(r.answer.chart_count, 2);
}

TEST(the_response_time_is_first_except_for_nodes)
{
    recording_add(&r, CHECK, "size=1", 1000);
    recording_add(&r, "node/n1/load", "load=1", 1000);
    recording_advance(&r, 60);
    summary(CHECK, HOUR);
    ck_assert(r.answer.chart_count == 2 && series_is_response_time(&r.answer.charts[0]));
    summary("node/n1/load", HOUR);
    ck_assert(r.answer.chart_count == 2 && series_is_response_time(&r.answer.charts[1]));
}

TEST(each_tier_is_bounded)
{
    r.limits.keep_days = 30;
    recording_load(&r, START, false);
    for (int i = 0; i < 750; i++)
        record(CHECK, "x=1", DAY);
    ck_assert_int_eq(number("SELECT count(*) FROM points"), 720 + 576 + 384 + 384 + 30);
    ck_assert_int_eq(number("SELECT min(at_s) FROM buckets WHERE tier = 4"), START + 720 * DAY);
}

TEST(a_wrong_clock_deletes_nothing, .rows = SERIES_RANGES)
{
    record(CHECK, "x=1", 10LL * YEAR);
    record(CHECK, "x=500", -40LL * YEAR);
    recording_load(&r, r.collector.at_s, true);
    record(CHECK, "x=600", 30LL * YEAR + 60);
    record(CHECK, "x=3", 60);
    struct series_point all = summary(CHECK, series_ranges[_i].span_s);
    ck_assert(all.min == 1 && all.max == 3);
}

TEST(a_removed_check_yields_its_slot_but_not_its_values)
{
    r.limits.series_max = 2;
    recording_load(&r, START, false);
    record("old", "x=100", 60);
    for (int day = 0; day <= SERIES_UNUSED_DAYS + 1; day++) {
        recording_load(&r, r.collector.at_s, true);
        recording_add(&r, "kept", "x=1", 0);
        recording_add(&r, "new", "x=7", 0);
        ck_assert_uint_eq(r.collector.refused, 1);
        ck_assert_float_eq(summary("old", YEAR).max, 100);
        recording_advance(&r, DAY);
    }
    recording_load(&r, r.collector.at_s, true);
    record("new", "x=7", 60);
    ck_assert_float_eq(summary("new", YEAR).max, 7);
    ck_assert_float_eq(summary("kept", YEAR).max, 1);
    ck_assert_uint_eq(summary("old", YEAR).minutes, 0);
}

TEST(changing_labels_of_one_check_leave_room_for_others)
{
    char text[32];
    uint16_t added = 0;
    r.collector.slots_max = 300;
    for (int i = 0; i < 1000; i++) {
        text_format(text, sizeof(text), "pid_%d=1", i);
        collector_add(&r.collector, &(struct collector_result){"noisy", text, 1, 0}, &added);
    }
    record(CHECK, "x=1", 60);
    ck_assert_float_eq(summary(CHECK, HOUR).max, 1);
    summary("noisy", HOUR);
    ck_assert_uint_eq(r.answer.chart_count, COLLECTOR_NEW_MAX);
}

TEST(the_size_limits_the_number_of_series)
{
    struct series_limits limits = {20000, 1024 << 20, 400};
    ck_assert_uint_eq(series_slots_max(&limits), 20000);
    limits.size_max = 16 << 20;
    ck_assert_uint_lt(series_slots_max(&limits) * 2464 * SERIES_POINT_SIZE, 16 << 20);
    ck_assert_uint_gt(series_slots_max(&limits), 200);
}

TEST(a_damaged_page_costs_only_its_values)
{
    static const char zeros[4096];
    unsigned char page[sizeof(zeros)], marked[SERIES_BLOCK_SIZE];
    for (int i = 0; i < 60; i++)
        record(CHECK, i == 30 ? "x=777" : "x=5", 60);
    series_file_close(&r.file);
    series_row_pack((struct series_point[SERIES_BLOCK]){{777, 777, 777, 1}}, marked);
    int fd = open(r.file.path, O_RDWR);
    for (off_t at = 0; pread(fd, page, sizeof(page), at) > 0; at += (off_t)sizeof(page))
        if (memmem(page, sizeof(page), marked, SERIES_POINT_SIZE) != NULL)
            ck_assert_int_gt(pwrite(fd, zeros, sizeof(zeros), at), 0);
    close(fd);
    recording_load(&r, r.collector.at_s, false);
    ck_assert_int_eq(recording_read(&r, CHECK, HOUR), ERR_CORRUPT);
    const char *outcome;
    ck_assert_int_eq(series_file_replace(&r.file, &outcome, &r.e), ERR_OK);
    ck_assert_ptr_nonnull(strstr(outcome, "were copied"));
    ck_assert_float_eq(summary(CHECK, HOUR).avg, 5);
    ck_assert_float_eq(summary(CHECK, YEAR).max, 777);
}

TEST(a_truncated_file_is_not_called_copied)
{
    const char *outcome;
    record(CHECK, "x=5", 60);
    series_file_close(&r.file);
    ck_assert_int_eq(truncate(r.file.path, 8192), 0);
    ck_assert_int_eq(series_file_open(&r.file, r.dir, &r.limits, &r.e), ERR_CORRUPT);
    ck_assert_int_eq(series_file_replace(&r.file, &outcome, &r.e), ERR_OK);
    ck_assert_ptr_nonnull(strstr(outcome, "none of its values could be read"));
}

TEST(a_clock_that_was_ahead_neither_frees_nor_blocks_a_slot)
{
    recording_load(&r, START + YEAR, false);
    recording_add(&r, "removed", "x=1", 0);
    recording_advance(&r, -YEAR);
    record("removed", "x=1", 60);
    for (int day = 0; day <= SERIES_UNUSED_DAYS + 1; day++) {
        record("added", day == 0 ? "x=9" : "x=1", DAY);
        recording_load(&r, r.collector.at_s, true);
        ck_assert_float_eq(summary("added", YEAR).max, 9);
    }
    ck_assert_uint_eq(r.collector.free_count, 1);
}

TEST(a_newer_format_is_left_alone)
{
    sqlite3_exec(r.file.db, "PRAGMA user_version = 2", NULL, NULL, NULL);
    series_file_close(&r.file);
    ck_assert_int_eq(series_file_open(&r.file, r.dir, &r.limits, &r.e), ERR_UNSUPPORTED);
}

TEST(slow_checks_are_connected_and_outages_are_gaps)
{
    for (int i = 0; i < 8; i++)
        record(CHECK, "x=1", i == 5 ? 1200 : 300);
    summary(CHECK, HOUR);
    uint32_t reach = chart_reach(&r.answer.charts[0].lines[0], &r.query->grid);
    ck_assert(reach >= 5 && reach < 10);
}

static const struct {
    const char *perfdata;
    double low, high;
} axes[] = {
    {"x=0", 0, 1},    {"x=71%;80;90", 0, 100},   {"x=99%", 0, 100},     {"x=11ms;1000", 0, 0.0125},
    {"x=7", -5, 7.5}, {"x=7GiB", 0, 8 * 0x1p30}, {"x=60;;100", 0, 125},
};

TEST(the_value_axis_is_round, .rows = COUNT_OF(axes))
{
    if (axes[_i].low < 0)
        recording_add(&r, CHECK, "x=-3", 0);
    record(CHECK, axes[_i].perfdata, 60);
    summary(CHECK, HOUR);
    struct value_axis axis = chart_value_axis(&r.answer.charts[0], r.query->grid.count);
    ck_assert_double_eq_tol(axis.low, axes[_i].low, 1e-9);
    ck_assert_double_eq_tol(axis.high, axes[_i].high, 1e-9);
}

TEST(days_begin_at_the_midnight_of_the_reader)
{
    const int64_t now_ms = INT64_C(1793145600000); /* 2026-10-28, after the end of summer time */
    struct series_grid grid = series_choose_grid(7 * DAY, INT64_MAX, now_ms);
    struct locale_scope scope;
    struct time_axis axis;
    locale_begin(&scope, &(struct locale){.zone = "Europe/Berlin"});
    chart_time_axis(&grid, &axis);
    ck_assert_uint_eq(axis.count, 7);
    ck_assert_str_eq(axis.ticks[0].text, "Oct 22");
    for (uint32_t i = 0; i < axis.count; i++)
        ck_assert_int_eq(locale_time(axis.ticks[i].at_s * 1000).tm_hour, 0);
    locale_end(&scope);
}

TEST(numbers_are_written_as_printf_would)
{
    static const double digits[] = {0, 1, 1.5, 1.2125, 1.23456, 2.00049, 9.9994, 9.9996};
    char text[CHART_TEXT_SIZE], wanted[CHART_TEXT_SIZE];
    for (int exponent = -7; exponent <= 16; exponent++)
        for (size_t i = 0; i < 2 * COUNT_OF(digits); i++) {
            double value = (i % 2 == 0 ? 1 : -1) * digits[i / 2] * pow(10, exponent) * (1 + 1e-9);
            bool is_whole = fabs(value) >= 1000 && fabs(value) < 1e15;
            text_format(wanted, sizeof(wanted), is_whole ? "%.0f" : "%.4g", value == 0 ? 0 : value);
            ck_assert_str_eq(chart_number(text, value), wanted);
        }
}

TEST(each_of_many_items_has_its_own_chart)
{
    char text[8192] = "d=5% ";
    for (int i = 1; i <= SERIES_CHARTS_MAX; i++)
        text_format(text + strlen(text), sizeof(text) - strlen(text), "d=%d ", i);
    r.collector.slots_max = 2 * SERIES_CHARTS_MAX;
    record(CHECK, text, 60);
    ck_assert_float_eq(summary(CHECK, HOUR).max, 5);
    ck_assert_uint_eq(r.answer.chart_count, SERIES_CHARTS_MAX);
    ck_assert_str_eq(r.answer.charts[1].label, "d");
    ck_assert_str_eq(r.answer.charts[900].label, "d #900");
    ck_assert(r.answer.is_cut);
}

SUITE(.setup = set_up, .teardown = tear_down);
