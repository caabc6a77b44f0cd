/* Incidents: the newest, all that are kept, and the report of one. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/pages.h"
#include "orchestrator/status/view/incidents.h"

#include <stdlib.h>
#include <string.h>

enum { NEWEST_SHOWN = 10 }; /* above a journal, which has to stay in sight */

/* ---------------------------------------------------------------- incidents */

static void put_span(struct page *p, int64_t from_ms, int64_t until_ms)
{
    char text[32];
    int64_t span_ms = until_ms - from_ms;
    if (from_ms == 0 || until_ms == 0)
        put_dim(p, "not yet");
    else if (span_ms < 120000)
        put(p, "%lld.%d s", (long long)(span_ms / 1000), (int)(span_ms % 1000 / 100));
    else
        put_text(p, text_from_age(text, sizeof(text), span_ms));
}

static void put_subject(struct page *p, const struct incident *incident)
{
    if (incident->service == NONE)
        put_text(p, incident->name);
    else
        put_service(p, incident->service);
}

/* Services that fail with the same entry share a number, so the link names the service. */
static void incident_row(struct page *p, const struct incident *incident)
{
    char number[24], report[48];
    text_format(number, sizeof(number), "%llu", (unsigned long long)incident->number);
    text_format(report, sizeof(report), "/reports/%s?service=", number);
    page_row(p, "", 0, incident->over_wall_ms == 0 ? "critical" : "");
    put_link(page_cell(p), report, incident->name, number);
    put_subject(page_cell(p), incident);
    put_time(page_cell(p), incident->seen_wall_ms);
    put_span(page_cell(p), incident->seen_wall_ms, incident->over_wall_ms);
    put_text(page_cell(p), incident->cause);
    put_text(page_cell(p), incident->over_wall_ms == 0 ? _("ongoing") : incident->end);
}

/* Those of a service, or of those that the address names; to be freed. NULL: out of memory. */
static struct incidents *choose(const struct page *p, int32_t service)
{
    struct incidents *all = malloc(sizeof(*all));
    uint32_t count = 0;
    if (all == NULL)
        return NULL;
    incidents_find(all, p->view);
    for (uint32_t i = 0; i < all->count; i++)
        if (service == NONE ? list_fits(p->request->service, all->list[i].name)
                            : all->list[i].service == service)
            all->list[count++] = all->list[i];
    all->count = count;
    return all;
}

static void table_incidents(struct page *p, const struct incidents *all, uint32_t rows_max)
{
    static const struct heading columns[] = {{"number", N_("Report")},
                                             {"service", N_("Service")},
                                             {"began", N_("Began")},
                                             {"lasted", N_("Duration")},
                                             {"cause", N_("Cause")},
                                             {"end", N_("End")},
                                             {NULL, NULL}};
    page_table(p, "incidents", "Incidents of services, newest first", columns);
    for (uint32_t i = all->count; i > 0 && all->count - i < rows_max; i--)
        incident_row(p, &all->list[i - 1]);
    page_table_end(p);
}

void piece_incidents(struct page *p, int32_t service)
{
    struct incidents *all = choose(p, service);
    bool are_there = all != NULL && all->count > 0;
    page_section(p, "incidents", are_there ? "Incidents" : NULL);
    uint32_t rows_max = page_is_html(p) ? NEWEST_SHOWN : INCIDENTS_MAX;
    if (are_there)
        table_incidents(p, all, rows_max);
    if (are_there && all->count > rows_max) {
        page_paragraph(p, "rest");
        put_link(p, "/reports?service=",
                 service == NONE ? p->request->service
                                 : service_name(core_service(p->view->core, service)),
                 _("Show all"));
        page_paragraph_end(p);
    }
    page_section_end(p);
    free(all);
}

/* ---------------------------------------------------------------- all that are kept */

bool page_reports(struct page *p, const char *name)
{
    struct incidents *all = choose(p, NONE);
    (void)name;
    page_section(p, "reports", "Incidents");
    list_form(p, "/reports");
    if (all != NULL)
        table_incidents(p, all, INCIDENTS_MAX);
    page_paragraph(p, "rest");
    if (all != NULL && all->count == 0)
        put(p, "There is none. ");
    put_beginning(p);
    page_paragraph_end(p);
    page_section_end(p);
    free(all);
    return true;
}

/* ---------------------------------------------------------------- one incident */

static void report_line(struct page *p, const struct incident *incident, const struct line *line)
{
    int64_t after_ms = line->wall_ms - incident->seen_wall_ms;
    page_row(p, "", 0, severity_name(line->severity));
    put(page_cell(p), "%+.3f s", (double)after_ms / 1000);
    event_cells(p, line);
}

static void report_facts(struct page *p, const struct incident *incident)
{
    page_facts(p, "incident");
    put_subject(page_fact(p, "service", "Service"), incident);
    put_date(page_fact(p, "began", "Began"), incident->seen_wall_ms);
    put_text(page_fact(p, "cause", "Observations"), incident->cause);
    put_span(page_fact(p, "decided", "Decided after"), incident->seen_wall_ms,
             incident->decided_wall_ms);
    page_fact(p, "over", "Over after");
    put_span(p, incident->seen_wall_ms, incident->over_wall_ms);
    put(p, "%s%s", incident->over_wall_ms == 0 ? "" : ": ",
        incident->over_wall_ms == 0 ? "" : incident->end);
    page_facts_end(p);
}

static void report_one(struct page *p, const struct incident *incident)
{
    static const struct heading columns[] = {{"after", N_("After")},
                                             {"event", N_("Event")},
                                             {"object", N_("Object")},
                                             {"text", N_("Text")},
                                             {NULL, NULL}};
    const struct lines *lines = p->view->lines;
    uint32_t shown = 0;
    char title[2 * NAME_SIZE];
    text_format(title, sizeof(title), _("Incident %llu: %s"), (unsigned long long)incident->number,
                incident->name);
    page_section(p, "head", "");
    page_title(p, incident->over_wall_ms == 0 ? STATE_CRITICAL : STATE_OK, title);
    report_facts(p, incident);
    page_section_end(p);
    page_section(p, "timeline", "Timeline");
    page_table(p, "timeline", "Events in order", columns);
    for (uint32_t i = 0; i < lines_count(lines) && shown < 2 * PAGE_ROWS_MAX; i++) {
        if (incidents_has(p->view, incident, lines_at(lines, i))) {
            report_line(p, incident, lines_at(lines, i));
            shown++;
        }
    }
    page_table_end(p);
    page_section_end(p);
}

/* The first with that number whose service fits the filter. */
static bool find_number(const struct view *view, const char *name, const char *services,
                        struct incident *incident)
{
    struct incidents *all = malloc(sizeof(*all));
    int64_t number = 0;
    bool is_found = false;
    if (all != NULL && text_parse_int(name, 1, INT64_MAX, &number)) {
        incidents_find(all, view);
        for (uint32_t i = 0; i < all->count && !is_found; i++) {
            *incident = all->list[i];
            is_found = incident->number == (uint64_t)number && list_fits(services, incident->name);
        }
    }
    free(all);
    return is_found;
}

bool page_report(struct page *p, const char *name)
{
    struct incident incident;
    if (!find_number(p->view, name, p->request->service, &incident))
        return false;
    report_one(p, &incident);
    if (incident.over_wall_ms == 0) {
        piece_problems(p);
    } else if (p->request->format == PAGE_JSON) { /* the problems of today are not part of it */
        jsonw_array(&p->json, "problems");
        jsonw_array_end(&p->json);
    }
    return true;
}

bool reports_ask_older(const struct view *view, const struct page_request *request,
                       struct archive_ask *ask)
{
    const char *number = request->path + strlen("/reports");
    struct incident incident;
    int64_t index = 0;
    ask->count = LINES_FOUND_MAX;
    if (number[0] == '\0') {
        ask->wish.fits = incidents_need;
        return true;
    }
    if (!text_parse_int(number + 1, 1, INT64_MAX, &index) ||
        find_number(view, number + 1, request->service, &incident))
        return false;
    ask->index = (uint64_t)index;
    return true;
}
