#include "orchestrator/status/pages/chart_svg.h"

#include "orchestrator/base/text.h"

#include <math.h>
#include <string.h>

enum { HEIGHT = 500, MARKS = 5 }; /* units of the stretched part; symbols on each line */

/* They tell lines apart without colour. */
static const char *const symbols[SERIES_LINES_MAX] = {"M-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0",
                                                      "M-3.2-3.2h6.4v6.4h-6.4z",
                                                      "M0-4.6 4.4 3.2h-8.8z",
                                                      "M0-4.6 4.6 0 0 4.6-4.6 0z",
                                                      "M0 4.6 4.4-3.2h-8.8z",
                                                      "M-1.5-4.5h3v3h3v3h-3v3h-3v-3h-3v-3h3z"};

struct plot {
    struct page *page;
    struct buf *out;
    const struct series_chart *chart;
    const struct series_grid *grid;
    struct value_axis axis;
};

static double x_percent(const struct plot *plot, int64_t at_s)
{
    return (double)(at_s - plot->grid->from_s) * 100 / plot->grid->step_s / plot->grid->count;
}

static double y_percent(const struct plot *plot, double value)
{
    return fmin(100, fmax(0, (plot->axis.high - value) * 100 / (plot->axis.high - plot->axis.low)));
}

static long y_units(const struct plot *plot, double value)
{
    return lround(y_percent(plot, value) * HEIGHT / 100);
}

/* ---------------------------------------------------------------- background */

static void draw_band(const struct plot *plot, enum state state, double low, double high,
                      double edge)
{
    double top = y_percent(plot, high), bottom = y_percent(plot, low);
    if (bottom - top < 0.01)
        return;
    buf_format(plot->out,
               "<rect class=\"band %s\" y=\"%.2f%%\" width=\"100%%\" height=\"%.2f%%\"/>",
               state_name(state), top, bottom - top);
    if (edge > plot->axis.low && edge < plot->axis.high)
        buf_format(plot->out, "<line class=\"edge %s\" x2=\"100%%\" y1=\"%.2f%%\" y2=\"%.2f%%\"/>",
                   state_name(state), y_percent(plot, edge), y_percent(plot, edge));
}

static void draw_threshold(const struct plot *plot, enum state state)
{
    const struct range *r = chart_threshold(plot->chart, state);
    if (r != NULL && r->is_inverted) {
        draw_band(plot, state, r->start, r->end, r->start > plot->axis.low ? r->start : r->end);
    } else if (r != NULL) {
        draw_band(plot, state, -INFINITY, r->start, r->start);
        draw_band(plot, state, r->end, INFINITY, r->end);
    }
}

static void draw_axes(const struct plot *plot, const struct time_axis *times)
{
    char number[CHART_TEXT_SIZE];
    for (uint32_t i = 0; i <= plot->axis.steps; i++) {
        double value = (round(plot->axis.low / plot->axis.step) + i) * plot->axis.step;
        double y = y_percent(plot, value);
        buf_format(plot->out,
                   "<line class=\"grid\" x2=\"100%%\" y1=\"%.2f%%\" y2=\"%.2f%%\"/>"
                   "<text class=\"y\" x=\"-8\" y=\"%.2f%%\" dy=\".35em\">",
                   y, y, y);
        html_format(plot->out, "%s%s</text>", chart_number(number, value / plot->axis.unit.size),
                    value == 0 ? "" : plot->axis.unit.suffix);
    }
    for (uint32_t i = 0; i < times->count; i++) {
        double x = x_percent(plot, times->ticks[i].at_s);
        buf_format(plot->out,
                   "<line class=\"grid\" x1=\"%.2f%%\" x2=\"%.2f%%\" y2=\"100%%\"/>"
                   "<text class=\"x%s\" x=\"%.2f%%\" y=\"100%%\" dy=\"1.5em\">",
                   x, x, i % 2 == 0 ? "" : " minor", x);
        html_format(plot->out, "%s</text>", times->ticks[i].text);
    }
}

const char *chart_move_text(char text[LINE_SIZE], const struct series_move *move)
{
    text_format(text, LINE_SIZE, _("%s moved from %s to %s"), move->service, move->from, move->to);
    return text;
}

static void draw_moves(const struct plot *plot)
{
    const struct series_answer *answer = plot->page->view->graphs;
    char text[LINE_SIZE];
    for (const struct series_move *m = answer->moves; m < answer->moves + answer->move_count; m++) {
        buf_format(plot->out, "<svg class=\"move\" x=\"%.2f%%\" data-at=\"%lld\">",
                   x_percent(plot, m->wall_ms / 1000), (long long)(m->wall_ms / 1000));
        html_format(plot->out,
                    "<desc>%s</desc><line y2=\"100%%\"/><path d=\"M-4-6h8L0 0z\"/></svg>",
                    chart_move_text(text, m));
    }
}

/* ---------------------------------------------------------------- lines */

/* The last point that is connected to this one. */
static uint32_t end_of_run(const struct plot *plot, const struct series_point *points,
                           uint32_t first, uint32_t reach)
{
    uint32_t last = first;
    for (uint32_t i = first + 1; i < plot->grid->count && i - last <= reach; i++)
        if (points[i].minutes > 0)
            last = i;
    return last;
}

static void write_number(const struct plot *plot, char separator, double value)
{
    char text[1 + CHART_TEXT_SIZE];
    text[0] = separator;
    chart_number(text + 1, value);
    buf_text(plot->out, text);
}

/* Point i is at x = 2i + 1, the middle of its bucket. */
static void trace_point(const struct plot *plot, uint32_t i, double value)
{
    char text[2 * CHART_TEXT_SIZE + 1];
    size_t size = strlen(chart_number(text, 2 * i + 1));
    text[size++] = ' ';
    size += strlen(chart_number(text + size, (double)y_units(plot, value)));
    text[size++] = ' ';
    buf_append(plot->out, text, size);
}

static void trace_run(const struct plot *plot, const struct series_point *points, uint32_t first,
                      uint32_t last, bool is_spread)
{
    buf_text(plot->out, "M");
    for (uint32_t i = first; i <= last; i++)
        if (points[i].minutes > 0)
            trace_point(plot, i, is_spread ? points[i].max : points[i].avg);
    for (uint32_t i = last + 1; is_spread && i-- > first;)
        if (points[i].minutes > 0)
            trace_point(plot, i, points[i].min);
    buf_text(plot->out, is_spread ? "z" : first == last ? "h.01" : "");
}

/* The averages, or the area from minimum to maximum. */
static void draw_path(const struct plot *plot, uint32_t number, bool is_spread)
{
    const struct series_line *line = &plot->chart->lines[number];
    uint32_t reach = chart_reach(line, plot->grid);
    buf_format(plot->out, "<path class=\"%s line-%u\" d=\"", is_spread ? "spread" : "mean", number);
    for (uint32_t i = 0; i < plot->grid->count; i++) {
        if (line->points[i].minutes == 0)
            continue;
        uint32_t last = end_of_run(plot, line->points, i, reach);
        trace_run(plot, line->points, i, last, is_spread);
        i = last;
    }
    buf_text(plot->out, "\"/>");
}

/* Staggered, so that those of equal lines do not cover each other. A single line needs one only
 * where it would be a mere dot. */
static void draw_symbols(const struct plot *plot, uint32_t number)
{
    const struct series_line *line = &plot->chart->lines[number];
    uint32_t lines = plot->chart->line_count, count = plot->grid->count, values = 0;
    for (uint32_t i = 0; i < count; i++)
        values += line->points[i].minutes > 0;
    for (uint32_t mark = 0; mark < MARKS && (lines > 1 || values < 4); mark++) {
        uint32_t from = count * mark / MARKS, width = count * (mark + 1) / MARKS - from;
        for (uint32_t n = 0; n < width; n++) {
            uint32_t i = from + (width * (2 * number + 1) / (2 * lines) + n) % width;
            if (line->points[i].minutes == 0)
                continue;
            buf_format(
                plot->out,
                "<svg class=\"symbol line-%u\" x=\"%.2f%%\" y=\"%.2f%%\"><path d=\"%s\"/></svg>",
                number, (i + 0.5) * 100 / count, y_percent(plot, line->points[i].avg),
                symbols[number]);
            break;
        }
    }
}

static void draw_lines(const struct plot *plot)
{
    buf_format(plot->out, "<svg viewBox=\"0 0 %u %d\" preserveAspectRatio=\"none\">",
               2 * plot->grid->count, HEIGHT);
    for (uint32_t i = 0; i < plot->chart->line_count; i++)
        draw_path(plot, i, true);
    for (uint32_t i = 0; i < plot->chart->line_count; i++)
        draw_path(plot, i, false);
    buf_text(plot->out, "</svg>");
    for (uint32_t i = 0; i < plot->chart->line_count; i++)
        draw_symbols(plot, i);
}

/* ---------------------------------------------------------------- legend */

/* For the script: "avg,min,max" or "avg" for each bucket, separated by ";". */
static void write_values(const struct plot *plot, const struct series_line *line, double typical)
{
    char text[CHART_TEXT_SIZE];
    struct chart_unit unit = chart_unit_for(plot->chart, fabs(typical));
    html_format(plot->out, " data-unit=\"%s\" data-values=\"", unit.suffix);
    for (uint32_t i = 0; i < plot->grid->count; i++) {
        const struct series_point *point = &line->points[i];
        buf_text(plot->out, i == 0 ? "" : ";");
        if (point->minutes > 0)
            buf_text(plot->out, chart_number(text, point->avg / unit.size));
        if (point->minutes == 0 || point->min == point->max)
            continue;
        write_number(plot, ',', point->min / unit.size);
        write_number(plot, ',', point->max / unit.size);
    }
    buf_text(plot->out, "\"");
}

static void write_figure(const struct plot *plot, const char *name, double value)
{
    char text[CHART_TEXT_SIZE];
    html_format(plot->out, " <span><small>%s</small> %s</span>", name,
                chart_value(text, plot->chart, value));
}

static void write_key(const struct plot *plot, uint32_t number)
{
    const struct series_line *line = &plot->chart->lines[number];
    struct series_point all = chart_summary(line, plot->grid->count);
    uint32_t last = plot->grid->count - 1;
    buf_format(plot->out, "<li class=\"line-%u\"", number);
    write_values(plot, line, all.avg);
    buf_format(plot->out,
               "><b><svg class=\"symbol\" viewBox=\"-10 -6 20 12\" aria-hidden=\"true\">"
               "<line x1=\"-10\" x2=\"10\"/><path d=\"%s\"/></svg>",
               symbols[number]);
    put_link(plot->page, "/checks/", line->source->check, line->source->name);
    buf_text(plot->out, "</b>");
    if (all.minutes == 0) {
        html_format(plot->out, " <small>%s</small></li>", _("no values"));
        return;
    }
    while (line->points[last].minutes == 0)
        last--;
    write_figure(plot, _("min"), all.min);
    write_figure(plot, _("avg"), all.avg);
    write_figure(plot, _("max"), all.max);
    write_figure(plot, C_("value", "last"), line->points[last].avg);
    buf_text(plot->out, "</li>");
}

static void write_threshold(const struct plot *plot, enum state state)
{
    const struct range *r = chart_threshold(plot->chart, state);
    char text[LINE_SIZE];
    if (r != NULL && chart_range(text, plot->chart, r)[0] != '\0')
        html_format(plot->out, "<span class=\"%s\">%s %s</span> ", state_name(state),
                    _(state_name(state)), text);
}

void chart_draw(struct page *p, const struct series_chart *chart, const struct time_axis *times,
                const char *title)
{
    const struct series_grid *grid = &p->view->graphs->query->grid;
    struct plot plot = {p, p->out, chart, grid, chart_value_axis(chart, grid->count)};
    html_format(p->out, "<div class=\"plot\"><svg role=\"img\" aria-label=\"%s\">", title);
    draw_threshold(&plot, STATE_WARNING);
    draw_threshold(&plot, STATE_CRITICAL);
    draw_axes(&plot, times);
    draw_moves(&plot);
    draw_lines(&plot);
    buf_text(p->out, "</svg></div>\n<ul class=\"keys\">");
    for (uint32_t i = 0; i < chart->line_count; i++)
        write_key(&plot, i);
    buf_text(p->out, "</ul><p class=\"thresholds\">");
    write_threshold(&plot, STATE_WARNING);
    write_threshold(&plot, STATE_CRITICAL);
    if (p->view->graphs->move_count > 0)
        html_format(p->out, "<span class=\"failover\">%s</span>",
                    C_("mark in a graph", "failover"));
    buf_text(p->out, "</p>");
}
