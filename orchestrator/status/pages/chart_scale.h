/* Units, numbers and axes of charts. */
#ifndef STATUS_PAGES_CHART_SCALE_H
#define STATUS_PAGES_CHART_SCALE_H

#include "orchestrator/status/series/series.h"
#include "orchestrator/status/view/locale.h"

enum { CHART_TEXT_SIZE = 64, CHART_TICKS_MAX = 16 };

struct chart_unit {
    double size; /* in the unit of the points */
    char suffix[PERFDATA_UNIT_SIZE + 8];
};

/* The unit in which values of this magnitude are easiest to read. */
struct chart_unit chart_unit_for(const struct series_chart *chart, double magnitude);

/* "12.35", "1234567": at least four significant digits. */
const char *chart_number(char text[CHART_TEXT_SIZE], double value);

/* "12.35 ms", "1.5 GiB". */
const char *chart_value(char text[CHART_TEXT_SIZE], const struct series_chart *chart, double value);

/* The values that a threshold alerts on: "above 150 ms"; "" if there are none. */
const char *chart_range(char text[LINE_SIZE], const struct series_chart *chart,
                        const struct range *range);

/* Minimum, average and maximum of all points; minutes is 0 if there are none. */
struct series_point chart_summary(const struct series_line *line, uint32_t count);

/* The thresholds, if all lines have the same; else NULL. */
const struct range *chart_threshold(const struct series_chart *chart, enum state state);

struct value_axis {
    double low, high, step;
    uint32_t steps;
    struct chart_unit unit;
};

/* Includes zero, all values, and thresholds that do not flatten them. */
struct value_axis chart_value_axis(const struct series_chart *chart, uint32_t count);

struct time_axis {
    uint32_t count;
    struct time_tick {
        int64_t at_s;
        char text[LOCALE_TIME_SIZE];
    } ticks[CHART_TICKS_MAX];
};

/* Round times in the reader's zone. */
void chart_time_axis(const struct series_grid *grid, struct time_axis *axis);

/* The greatest distance between two points that is not a gap: checks may run less often than the
 * grid has buckets. */
uint32_t chart_reach(const struct series_line *line, const struct series_grid *grid);

#endif
