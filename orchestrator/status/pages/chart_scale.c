#include "orchestrator/status/pages/chart_scale.h"

#include "orchestrator/base/text.h"

#include <math.h>
#include <string.h>

enum { HOUR_S = 3600, STEPS_MAX = 5 };

static const double MARGIN = 1.04; /* beyond the highest value or threshold */

struct prefix {
    double from, size;
    const char *suffix; /* NULL ends the list */
};

static struct chart_unit choose_unit(const struct prefix *list, double magnitude, const char *more)
{
    while (list[1].suffix != NULL && magnitude >= list[1].from)
        list++;
    struct chart_unit unit = {.size = list->size};
    text_format(unit.suffix, sizeof(unit.suffix), "%s%s", list->suffix, more);
    return unit;
}

struct chart_unit chart_unit_for(const struct series_chart *chart, double magnitude)
{
    static const struct prefix seconds[] = {
        {0, 1e-6, " \xc2\xb5s"}, {1e-3, 1e-3, " ms"},   {1, 1, " s"}, {300, 60, " min"},
        {18000, HOUR_S, " h"},   {259200, 86400, " d"}, {0, 0, NULL}};
    static const struct prefix bytes[] = {
        {0, 1, " B"},          {1e3, 0x1p10, " KiB"},  {1e6, 0x1p20, " MiB"},
        {1e9, 0x1p30, " GiB"}, {1e12, 0x1p40, " TiB"}, {1e15, 0x1p50, " PiB"},
        {0, 0, NULL}};
    struct chart_unit unit = {.size = 1};
    if (chart->kind == PERFDATA_SECONDS)
        return choose_unit(seconds, magnitude == 0 ? 1 : magnitude, "");
    if (chart->kind == PERFDATA_BYTES)
        return choose_unit(bytes, magnitude, "");
    if (chart->kind == PERFDATA_COUNTER)
        text_copy(unit.suffix, sizeof(unit.suffix), "/s");
    else if (series_unit(chart)[0] != '\0')
        text_format(unit.suffix, sizeof(unit.suffix), " %s", series_unit(chart));
    return unit;
}

/* A page has up to 170,000 numbers, for which printf would take most of 100 ms. */
const char *chart_number(char text[CHART_TEXT_SIZE], double value)
{
    char reversed[24], *at = text;
    double magnitude = fabs(value), scale = 1;
    int decimals = 0, size = 0;
    if (value != 0 && !(magnitude >= 1e-4 && magnitude < 1e15)) {
        text_format(text, CHART_TEXT_SIZE, "%.4g", value);
        return text;
    }
    bool is_whole = magnitude == (double)(int64_t)magnitude;
    for (; !is_whole && magnitude * scale < 1000; decimals++)
        scale *= 10;
    uint64_t digits = (uint64_t)llrint(magnitude * scale);
    for (; decimals > 0 && digits % 10 == 0; decimals--)
        digits /= 10;
    for (; digits > 0 || size <= decimals; digits /= 10)
        reversed[size++] = (char)('0' + digits % 10);
    if (value < 0)
        *at++ = '-';
    while (size > 0) {
        if (size == decimals)
            *at++ = '.';
        *at++ = reversed[--size];
    }
    *at = '\0';
    return text;
}

const char *chart_value(char text[CHART_TEXT_SIZE], const struct series_chart *chart, double value)
{
    char number[CHART_TEXT_SIZE];
    struct chart_unit unit = chart_unit_for(chart, fabs(value));
    text_format(text, CHART_TEXT_SIZE, "%s%s", chart_number(number, value / unit.size),
                unit.suffix);
    return text;
}

const char *chart_range(char text[LINE_SIZE], const struct series_chart *chart,
                        const struct range *r)
{
    char start[CHART_TEXT_SIZE], end[CHART_TEXT_SIZE];
    chart_value(start, chart, r->start);
    chart_value(end, chart, r->end);
    if (isinf(r->start) && isinf(r->end))
        text[0] = '\0';
    else if (r->is_inverted ? isinf(r->end)
                            : isinf(r->start) || (r->start == 0 && isfinite(r->end)))
        text_format(text, LINE_SIZE, _("above %s"), r->is_inverted ? start : end);
    else if (isinf(r->is_inverted ? r->start : r->end))
        text_format(text, LINE_SIZE, _("below %s"), r->is_inverted ? end : start);
    else
        text_format(text, LINE_SIZE, r->is_inverted ? _("from %s to %s") : _("outside %s to %s"),
                    start, end);
    return text;
}

struct series_point chart_summary(const struct series_line *line, uint32_t count)
{
    struct series_point all = {.min = INFINITY, .max = -INFINITY};
    double sum = 0, minutes = 0;
    for (const struct series_point *p = line->points; p < line->points + count; p++) {
        if (p->minutes == 0)
            continue;
        all.min = fminf(all.min, p->min);
        all.max = fmaxf(all.max, p->max);
        sum += (double)p->avg * p->minutes;
        minutes += p->minutes;
    }
    if (minutes == 0)
        return (struct series_point){.minutes = 0};
    return (struct series_point){all.min, (float)(sum / minutes), all.max, 1};
}

static const struct range *threshold_of(const struct series_line *line, enum state state)
{
    if (state == STATE_WARNING)
        return line->has_warning ? &line->warning : NULL;
    return line->has_critical ? &line->critical : NULL;
}

const struct range *chart_threshold(const struct series_chart *chart, enum state state)
{
    const struct range *common = NULL;
    for (uint32_t i = 0; i < chart->line_count; i++) {
        const struct range *r = threshold_of(&chart->lines[i], state);
        if (r == NULL) /* such as a member that has only failed so far */
            continue;
        if (common != NULL && (r->start != common->start || r->end != common->end ||
                               r->is_inverted != common->is_inverted))
            return NULL;
        common = r;
    }
    return common;
}

/* ---------------------------------------------------------------- axes */

static void include_threshold(const struct range *range, double reach, struct value_axis *axis)
{
    for (int i = 0; range != NULL && i < 2; i++) {
        double edge = i == 0 ? range->start : range->end;
        if (fabs(edge) > reach)
            continue;
        axis->low = fmin(axis->low, edge * MARGIN);
        axis->high = fmax(axis->high, edge * MARGIN);
    }
}

/* 1, 2, 2.5 or 5 times a power of ten. */
static double round_step(double least)
{
    static const double factors[] = {1, 2, 2.5, 5, 10};
    double power = pow(10, floor(log10(least)));
    size_t i = 0;
    while (i < 4 && factors[i] * power < least * 0.9999)
        i++;
    return factors[i] * power;
}

struct value_axis chart_value_axis(const struct series_chart *chart, uint32_t count)
{
    static const struct prefix plain[] = {{0, 1, ""},      {1e4, 1e3, "k"},   {1e6, 1e6, "M"},
                                          {1e9, 1e9, "G"}, {1e12, 1e12, "T"}, {0, 0, NULL}};
    struct value_axis axis = {.low = 0};
    for (uint32_t i = 0; i < chart->line_count; i++) {
        struct series_point all = chart_summary(&chart->lines[i], count);
        axis.low = fmin(axis.low, all.min);
        axis.high = fmax(axis.high, all.max);
    }
    bool is_share = chart->kind == PERFDATA_RATIO && axis.high <= 100;
    axis.high *= MARGIN;
    double magnitude = fmax(axis.high, -axis.low);
    double reach = magnitude * (is_share ? 5 : 2.5);
    include_threshold(chart_threshold(chart, STATE_WARNING), reach, &axis);
    include_threshold(chart_threshold(chart, STATE_CRITICAL), reach, &axis);
    if (axis.high - axis.low < 1e-30)
        axis.high = 1;
    axis.high = is_share ? fmin(axis.high, 100) : axis.high;
    magnitude = fmax(axis.high, -axis.low);
    axis.unit = chart_unit_for(chart, magnitude);
    if (chart->kind == PERFDATA_PLAIN || chart->kind == PERFDATA_COUNTER) /* room for short units */
        axis.unit =
            choose_unit(plain, magnitude, strlen(axis.unit.suffix) <= 4 ? axis.unit.suffix : "");
    axis.step = round_step((axis.high - axis.low) / axis.unit.size / STEPS_MAX) * axis.unit.size;
    double first = floor(axis.low / axis.step + 1e-4), last = ceil(axis.high / axis.step - 1e-4);
    axis.low = first * axis.step;
    axis.high = last * axis.step;
    axis.steps = (uint32_t)(last - first);
    return axis;
}

/* NULL: this time gets no tick. */
static const char *tick_format(const struct tm *tm, int64_t span_s)
{
    /* xgettext:no-c-format */
    const char *day = C_("date on an axis", "%b %-d");
    if (span_s > 60 * SERIES_DAY_S)
        return tm->tm_mday != 1 || tm->tm_mon % 2 != 0 ? NULL : tm->tm_mon == 0 ? "%Y" : "%b";
    if (span_s > 10 * SERIES_DAY_S)
        return tm->tm_mday % 5 == 1 && tm->tm_mday < 31 ? day : NULL;
    if (span_s > 6 * HOUR_S && tm->tm_hour % 4 != 0)
        return NULL;
    return span_s > SERIES_DAY_S || (tm->tm_hour == 0 && tm->tm_min == 0) ? day : "%H:%M";
}

void chart_time_axis(const struct series_grid *grid, struct time_axis *axis)
{
    int64_t until_s = series_grid_time(grid, grid->count), span_s = until_s - grid->from_s;
    int64_t unit_s = span_s <= HOUR_S ? 600 : span_s <= SERIES_DAY_S ? HOUR_S : SERIES_DAY_S;
    int64_t offset_s = locale_time(grid->from_s * 1000).tm_gmtoff;
    axis->count = 0;
    for (int64_t local_s = (grid->from_s + offset_s) / unit_s * unit_s;
         local_s - offset_s < until_s && axis->count < CHART_TICKS_MAX; local_s += unit_s) {
        if (unit_s == SERIES_DAY_S) /* days stay at midnight when daylight saving time changes */
            offset_s = locale_time((local_s - offset_s) * 1000).tm_gmtoff;
        int64_t at_s = local_s - offset_s;
        struct tm tm = locale_time(at_s * 1000);
        const char *format = tick_format(&tm, span_s);
        if (format == NULL || at_s < grid->from_s || at_s >= until_s)
            continue;
        axis->ticks[axis->count].at_s = at_s;
        locale_format(axis->ticks[axis->count++].text, format, at_s * 1000);
    }
}

uint32_t chart_reach(const struct series_line *line, const struct series_grid *grid)
{
    uint32_t distances[SERIES_POINTS_MAX] = {0}, count = 0, median = 1;
    for (uint32_t i = 0, previous = UINT32_MAX; i < grid->count; i++) {
        if (line->points[i].minutes == 0)
            continue;
        if (previous != UINT32_MAX) {
            distances[i - previous]++;
            count++;
        }
        previous = i;
    }
    for (uint32_t seen = distances[1]; count >= 3 && 2 * seen < count;)
        seen += distances[++median];
    /* A check that runs every minute misses a bucket of one minute now and then. */
    return median > 1 || grid->tier == 0 ? median + 1 : 1;
}
