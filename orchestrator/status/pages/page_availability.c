/* Availability as a report: all services in one period; one service with its months and outages. */
#include "orchestrator/base/availability.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/status/archive/tallies.h"
#include "orchestrator/status/pages/pages.h"

#include <stdlib.h>
#include <string.h>

enum { MONTHS_OFFERED = 13 };

struct figures { /* of one service in one period */
    const char *name;
    const struct tally *tally;
    int64_t period_ms;
    uint32_t target_ppm; /* 0: none */
    bool is_node;
};

/* Of all services, from the packed policy. The caller frees them. NULL: out of memory. */
static uint32_t *read_targets(const struct view *view)
{
    const ProtobufCBinaryData policy = machine_policy_bytes(&view->feed->machine);
    struct part_walk walk = part_walk(&policy, POLICY_SERVICES);
    struct policy_part part;
    uint32_t *targets = calloc(view->core->shape.services + 1, sizeof(*targets));
    for (uint32_t i = 0;
         targets != NULL && i < view->core->shape.services && part_next(&walk, &part); i++) {
        uint64_t ppm = field_value(&part.whole, SERVICE_AVAILABILITY_TARGET);
        targets[i] = ppm <= AVAILABILITY_FULL_PPM ? (uint32_t)ppm : 0;
    }
    return targets;
}

static uint32_t read_target(const struct view *view, int32_t service)
{
    uint32_t *targets = read_targets(view), ppm = targets == NULL ? 0 : targets[service];
    free(targets);
    return ppm;
}

static struct figures figures_of(const struct tallies *all, uint32_t row, uint32_t period,
                                 uint32_t target_ppm)
{
    const struct tally_row *r = tallies_row(all, row);
    return (struct figures){r->name, &r->periods[period],
                            all->ask.periods[period].to_ms - all->ask.periods[period].from_ms,
                            target_ppm, r->kind == ARCHIVE_NODE};
}

static double uptime_of(const struct figures *f)
{
    return shares_uptime(&f->tally->shares);
}

static bool is_rated(const struct figures *f)
{
    return f->target_ppm > 0 && uptime_of(f) >= 0;
}

static int64_t budget_ms(const struct figures *f)
{
    return availability_budget_ms(f->target_ppm, tally_up_ms(f->tally), tally_down_ms(f->tally));
}

static bool is_missed(const struct figures *f)
{
    return is_rated(f) && budget_ms(f) < 0;
}

/* ---------------------------------------------------------------- figures */

/* The order is that of AVAILABILITY_COLUMNS. */
enum figure { UPTIME, TARGET, RESULT, BUDGET, OUTAGES, LONGEST, DOWN, PLANNED, NOT_KNOWN, FIGURES };

static void put_span(struct page *p, int64_t ms)
{
    char text[AVAILABILITY_TEXT_SIZE];
    put_text(p, ms < 0 ? "\xe2\x88\x92" : "");
    put_text(p, availability_span(text, ms < 0 ? -ms : ms));
}

static void put_figure(struct page *p, const struct figures *f, enum figure figure)
{
    const struct tally *t = f->tally;
    char text[AVAILABILITY_TEXT_SIZE];
    if (figure == UPTIME && uptime_of(f) < 0)
        put_dim(p, "not known");
    else if (figure == UPTIME)
        put_text(p, availability_percent(text, uptime_of(f)));
    else if (figure == TARGET && f->target_ppm > 0)
        put_text(p, availability_target(text, f->target_ppm));
    else if (figure == RESULT && is_missed(f))
        put_chip(p, "bad", _("missed"), "");
    else if (figure == RESULT && is_rated(f))
        put_chip(p, "good", _("met"), "");
    else if (figure == BUDGET && is_rated(f))
        put_span(p, budget_ms(f));
    else if (figure == OUTAGES)
        put_number(p, t->outages);
    else if (figure == LONGEST)
        put_span(p, t->longest_ms);
    else if (figure == DOWN)
        put_span(p, tally_down_ms(t) - t->shares.planned_ms);
    else if (figure == PLANNED)
        put_span(p, t->shares.planned_ms);
    else if (figure == NOT_KNOWN)
        put_span(p, f->period_ms - tally_up_ms(t) - tally_down_ms(t));
}

/* A row whose first cell links to the report of a service in a period. */
static void begin_figure_row(struct page *p, const struct figures *f, const char *period,
                             const char *text)
{
    page_row(p, "", 0, is_missed(f) ? "critical" : "");
    page_cell(p);
    if (page_is_html(p)) {
        bool is_shadowed = f->is_node && core_find_service(p->view->core, f->name) != NONE;
        html_format(p->out, "<a href=\"%s/%s/", page_base(p),
                    is_shadowed ? "nodes" : "availability");
        html_path(p->out, f->name);
        buf_text(p->out, period[0] == '\0' ? "" : "?period=");
        html_path(p->out, period);
        page_keep_choices(p, period[0] != '\0');
        html_format(p->out, "\">%s</a>", text);
    } else {
        put(p, "%s", text);
    }
}

static void figure_row(struct page *p, const struct figures *f, const char *period,
                       const char *text)
{
    begin_figure_row(p, f, period, text);
    PAGE_CELLS(AVAILABILITY_COLUMNS);
}

/* ---------------------------------------------------------------- the frame */

/* Periods are in UTC, so that all readers of a report get the same figures. */
static const char *utc_text(char text[32], int64_t wall_ms)
{
    char iso[40] = "";
    view_iso_time(wall_ms > 0 ? wall_ms : 1, iso);
    text_format(text, 32, "%.10s %.5s", iso, iso + 11);
    return text;
}

static void option_begin(struct page *p, const char *value)
{
    const char *chosen = p->request->period[0] == '\0' ? "30d" : p->request->period;
    html_format(p->out, "<option value=\"%s\"%s>", value,
                strcmp(value, chosen) == 0 ? " selected" : "");
}

static void period_form(struct page *p, bool has_filter)
{
    static const int days[] = {7, 30, 90, 365};
    char value[16];
    if (!page_is_html(p))
        return;
    buf_text(p->out, "<form class=\"filter\"><label>");
    put(p, "Period");
    buf_text(p->out, " <select name=\"period\">");
    for (size_t i = 0; i < sizeof(days) / sizeof(days[0]); i++) {
        text_format(value, sizeof(value), "%dd", days[i]);
        option_begin(p, value);
        put(p, "last %d days", days[i]);
        buf_text(p->out, "</option>");
    }
    for (int back = 0; back < MONTHS_OFFERED; back++) {
        option_begin(p, tallies_month(value, p->view->now_wall_ms, back));
        html_format(p->out, "%s</option>", value);
    }
    buf_text(p->out, "</select></label> ");
    if (has_filter) {
        buf_text(p->out, "<label>");
        put(p, "Name");
        html_format(p->out, " <input name=\"service\" value=\"%s\" placeholder=\"web*\"></label> ",
                    p->request->service);
    }
    page_form_choices(p, false);
    buf_text(p->out, "<button>");
    put(p, "Show");
    buf_text(p->out, "</button></form>\n");
}

/* The period, or why there are no figures (NULL). */
static const struct tallies *begin_report(struct page *p, bool has_filter)
{
    const struct older *older = p->view->older;
    const struct tallies *all = older->tallies == NULL ? NULL : (const void *)older->tallies->data;
    char from[32], to[32];
    page_paragraph(p, "lead");
    if (all == NULL)
        put(p, "The history cannot be read: %s.", older->trouble);
    else
        put(p, "From %s to %s UTC, as recorded by controller %s of %s.",
            utc_text(from, all->ask.periods[0].from_ms), utc_text(to, all->ask.periods[0].to_ms),
            p->view->feed->controller_name, p->view->core->name);
    page_paragraph_end(p);
    if (all != NULL && p->request->format == PAGE_JSON) {
        jsonw_int(&p->json, "from_ms", all->ask.periods[0].from_ms);
        jsonw_int(&p->json, "to_ms", all->ask.periods[0].to_ms);
    }
    period_form(p, has_filter);
    return all;
}

static void end_report(struct page *p, const struct tallies *all)
{
    if (all != NULL && all->is_cut)
        page_note(p, "next",
                  "Reading the history took too long, so this report is incomplete. "
                  "'ephorctl availability' reads all of it.");
    page_note(p, "rest",
              "Uptime is the share of the known time in which something was not critical. Planned "
              "time, in a downtime or during maintenance, lowers the uptime but is not an outage. "
              "The budget is the further downtime that the target allows for the known time.");
    page_section_end(p);
}

/* ---------------------------------------------------------------- all services */

/* Services precede nodes. Missed targets come first, then the lowest uptime. */
static int worst_first(const void *left, const void *right)
{
    const struct figures *a = left, *b = right;
    double x = uptime_of(a) < 0 ? 2 : uptime_of(a), y = uptime_of(b) < 0 ? 2 : uptime_of(b);
    if (a->is_node != b->is_node)
        return a->is_node ? 1 : -1;
    if (is_missed(a) != is_missed(b))
        return is_missed(a) ? -1 : 1;
    return x < y ? -1 : x > y ? 1 : strcmp(a->name, b->name);
}

static void summarize(struct page *p, const struct figures *rows, uint32_t count)
{
    static const struct heading facts[] = {{"services", N_("Services")},
                                           {"met", N_("Targets met")},
                                           {"missed", N_("Targets missed")},
                                           {"outages", N_("Outages")}};
    int64_t numbers[] = {count, 0, 0, 0};
    for (uint32_t i = 0; i < count; i++) {
        numbers[is_missed(&rows[i]) ? 2 : 1] += is_rated(&rows[i]);
        numbers[3] += rows[i].tally->outages;
    }
    page_facts(p, "summary");
    for (size_t i = 0; i < sizeof(facts) / sizeof(facts[0]); i++)
        put_number(page_fact(p, facts[i].key, facts[i].title), numbers[i]);
    page_facts_end(p);
}

static void service_table(struct page *p, const struct figures *rows, uint32_t count)
{
    static const struct heading columns[] = {{"name", N_("Service")},
                                             PAGE_HEADINGS(AVAILABILITY_COLUMNS)};
    uint32_t rows_max = page_is_html(p) ? PAGE_ROWS_MAX : count;
    struct list list = {.count = count, .total = count};
    list.from = p->request->from < count ? p->request->from : 0;
    list.until = count - list.from > rows_max ? list.from + rows_max : count;
    page_table(p, "services", "Availability of services, worst first", columns);
    for (uint32_t i = list.from; i < list.until; i++)
        figure_row(p, &rows[i], p->request->period, rows[i].name);
    page_table_end(p);
    list_report_rest(p, &list, N_("services"));
}

static void node_table(struct page *p, const struct figures *rows, uint32_t count)
{
    static const struct heading columns[] = {
        {"name", N_("Site or host")},   {"uptime", N_("Uptime")},
        {"outages", N_("Outages")},     {"longest", N_("Longest")},
        {"down", N_("Down")},           {"planned", N_("Planned")},
        {"not_known", N_("Not known")}, {NULL, NULL}};
    uint32_t shown = page_is_html(p) && count > PAGE_ROWS_MAX ? PAGE_ROWS_MAX : count;
    page_table(p, "nodes", "Availability of sites and hosts, worst first", columns);
    for (const struct figures *f = rows; f < rows + shown; f++) {
        begin_figure_row(p, f, p->request->period, f->name);
        for (enum figure figure = UPTIME; figure < FIGURES; figure++)
            if (figure < TARGET || figure > BUDGET)
                put_figure(page_cell(p), f, figure);
    }
    page_table_end(p);
    page_more(p, count, shown);
}

static void report_all(struct page *p, const struct tallies *all)
{
    struct figures *rows = calloc(all->row_count + 1, sizeof(*rows));
    uint32_t *targets = read_targets(p->view), count = 0, services = 0;
    if (rows == NULL || targets == NULL) {
        free(rows);
        free(targets);
        p->out->failed = true;
        return;
    }
    for (uint32_t i = 0; i < all->row_count; i++) {
        const char *name = tallies_row(all, i)->name;
        bool is_node = tallies_row(all, i)->kind == ARCHIVE_NODE;
        int32_t service = is_node ? NONE : core_find_service(p->view->core, name);
        if (!list_fits(p->request->service, name) ||
            (is_node && core_find_node(p->view->core, name) == NONE))
            continue;
        rows[count] = figures_of(all, i, 0, service == NONE ? 0 : targets[service]);
        count +=
            is_node || service != NONE || uptime_of(&rows[count]) >= 0; /* also removed services */
        services = is_node ? services : count;
    }
    qsort(rows, count, sizeof(*rows), worst_first);
    if (services > 0 || count == 0 || p->request->format == PAGE_JSON) {
        summarize(p, rows, services);
        service_table(p, rows, services);
    }
    if (count > services)
        node_table(p, rows + services, count - services);
    free(rows);
    free(targets);
}

bool page_availability(struct page *p, const char *name)
{
    (void)name;
    if (p->view->older == NULL)
        return false;
    page_section(p, "availability", "Availability");
    const struct tallies *all = begin_report(p, true);
    if (all != NULL)
        report_all(p, all);
    end_report(p, all);
    return true;
}

/* ---------------------------------------------------------------- one service */

static void period_facts(struct page *p, const struct figures *f)
{
    static const struct heading facts[] = {PAGE_HEADINGS(AVAILABILITY_COLUMNS)};
    page_facts(p, "period");
    for (enum figure figure = UPTIME; figure < FIGURES; figure++) {
        if (figure >= TARGET && figure <= BUDGET && !is_rated(f))
            continue;
        put_figure(page_fact(p, facts[figure].key, facts[figure].title), f, figure);
    }
    page_facts_end(p);
}

static void month_table(struct page *p, const struct tallies *all, uint32_t target_ppm)
{
    static const struct heading columns[] = {{"month", N_("Month")},
                                             PAGE_HEADINGS(AVAILABILITY_COLUMNS)};
    char month[16];
    page_section(p, "months", "Months");
    page_table(p, "months", "Availability by month, newest first", columns);
    for (uint32_t i = 1; i < all->ask.period_count; i++) {
        struct figures f = figures_of(all, 0, i, target_ppm);
        tallies_month(month, all->ask.periods[i].from_ms, 0);
        if (i == 1 || uptime_of(&f) >= 0)
            figure_row(p, &f, month, month);
    }
    page_table_end(p);
    page_section_end(p);
}

static void outage_row(struct page *p, const struct outage *outage, bool is_open)
{
    page_row(p, "", 0, "");
    put_date(page_cell(p), outage->from_ms);
    page_cell(p);
    if (is_open)
        put(p, "not within this period");
    else
        put_date(p, outage->until_ms);
    put_span(page_cell(p), outage->down_ms);
}

static void outage_table(struct page *p, const struct tallies *all, const char *name)
{
    static const struct heading columns[] = {
        {"start", N_("Start")}, {"end", N_("End")}, {"down", N_("Down")}, {NULL, NULL}};
    uint32_t count = all->outage_count, oldest = count > OUTAGES_MAX ? count - OUTAGES_MAX : 0;
    page_section(p, "outages", "Outages");
    if (count > 0 || p->request->format == PAGE_JSON) {
        page_table(p, "outages", "Outages in the period, newest first", columns);
        for (uint32_t i = count; i-- > oldest;) {
            const struct outage *outage = &all->outages[i % OUTAGES_MAX];
            outage_row(p, outage, outage->until_ms == all->ask.periods[0].to_ms);
        }
        page_table_end(p);
    }
    page_paragraph(p, "rest");
    if (count == 0)
        put(p, "There was no outage in this period.");
    else if (oldest > 0)
        put(p, "The newest %u of %u outages.", count - oldest, count);
    put_text(p, " ");
    if (count > 0 && page_is_html(p))
        put_link(p, "/reports?service=", name, _("Incident reports"));
    page_paragraph_end(p);
    page_section_end(p);
}

bool page_service_availability(struct page *p, const char *name)
{
    const struct older *older = p->view->older;
    int32_t service = core_find_service(p->view->core, name);
    uint32_t target_ppm = service == NONE ? 0 : read_target(p->view, service);
    if (older == NULL || (service == NONE && !text_is_dotted_name(name)))
        return false;
    page_section(p, "availability", "");
    p->has_heading = true;
    if (page_is_html(p)) {
        buf_text(p->out, "<h1 class=\"title\">");
        put(p, "Availability of %s", name);
        buf_text(p->out, "</h1>\n");
    }
    const struct tallies *all = begin_report(p, false);
    if (all == NULL) {
        end_report(p, all);
        return service != NONE;
    }
    bool is_known = service != NONE || core_find_node(p->view->core, name) != NONE;
    for (uint32_t i = 0; i < all->ask.period_count; i++)
        is_known = is_known || shares_uptime(&tallies_row(all, 0)->periods[i].shares) >= 0;
    struct figures f = figures_of(all, 0, 0, target_ppm);
    period_facts(p, &f);
    end_report(p, all);
    month_table(p, all, target_ppm);
    outage_table(p, all, name);
    return is_known;
}
