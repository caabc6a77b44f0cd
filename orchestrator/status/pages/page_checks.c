/* Checks: as rows, who sees what of them, and one of them in full. */
#include "checks/perfdata.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/status/pages/chart_scale.h"
#include "orchestrator/status/pages/page_charts.h"
#include "orchestrator/status/pages/page_graph.h"
#include "orchestrator/status/pages/pages.h"
#include "orchestrator/status/view/placement.h"

#include <string.h>

/* ---------------------------------------------------------------- rows */

static void put_took(struct page *p, const struct observed *result)
{
    if (result == NULL)
        return;
    if (result->duration_us >= 1000000)
        put(p, "%lld.%d s", (long long)(result->duration_us / 1000000),
            (int)(result->duration_us % 1000000 / 100000));
    else
        put(p, "%lld ms", (long long)((result->duration_us + 999) / 1000));
}

static void put_output(struct page *p, const struct observed *result)
{
    page_markup(p, "<span class=\"output\">");
    bool lacks_mark = result->is_truncated && strstr(result->output, "\xe2\x80\xa6") == NULL;
    put(p, "%s%s", result->output, lacks_mark ? " \xe2\x80\xa6" : "");
    page_markup(p, "</span>");
}

/* What this controller was answered last, and what observers say. */
static void put_answer(struct page *p, int32_t i)
{
    const struct check *check = core_check(p->view->core, i);
    const struct check_more *more = core_check_more(p->view->core, check);
    bool is_theirs = more->census.watchers > 0 && more->is_of_observers;
    char text[LINE_SIZE];
    struct observed result;
    if (!view_result(p->view, i, &result)) {
        put_text(p, !check->is_known ? _("there is no result yet") : is_theirs ? "" : more->text);
    } else {
        result.state = (uint8_t)view_result_state(p->view, i, &result);
        if (result.state != view_check_state(p->view, i) && result.state <= STATE_UNKNOWN) {
            put_chip(p, "busy", _(state_name((enum state)result.state)),
                     _("the newest result, not confirmed yet"));
            put(p, result.attempt > 1 ? " %u times in a row: " : N_(" once: "), result.attempt);
        }
        if (result.reason[0] != '\0') {
            put_label(
                p, core_is_elsewhere(p->view->core, i) ? STATE_UNKNOWN : (enum state)result.state,
                result.reason, "");
            put(p, " ");
        }
        put_output(p, &result);
    }
    core_census_text(&more->census, text);
    if (text[0] != '\0')
        put_dim(p, " observers: %s", text);
}

static void put_check_name(struct page *p, int32_t i)
{
    put_check(p, i);
    if (!core_check(p->view->core, i)->failover && !page_only_monitors(p))
        put_dim(p, " (informs only)");
}

static void check_row(struct page *p, int32_t i)
{
    const struct check *check = core_check(p->view->core, i);
    struct observed newest;
    const struct observed *result = view_result(p->view, i, &newest) ? &newest : NULL;
    bool is_elsewhere = core_is_elsewhere(p->view->core, i);
    page_row(p, "check", i, is_elsewhere ? "" : state_name(view_check_state(p->view, i)));
    PAGE_CELLS(CHECK_COLUMNS);
}

static const struct heading check_columns[] = {PAGE_HEADINGS(CHECK_COLUMNS)};
const struct listing check_listing = {LIST_CHECKS,  "checks",      N_("Checks"),
                                      N_("checks"), check_columns, check_row};

void table_checks(struct page *p, const int32_t *checks, uint32_t count)
{
    page_table(p, "checks", "Checks", check_columns);
    for (uint32_t i = 0; i < count; i++)
        check_row(p, checks[i]);
    page_table_end(p);
}

/* The checks of a service that is stopped on purpose fail as expected. */
static enum state urgency_of(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    bool is_idle = check->scope == SCOPE_MEMBER && core_is_idle(core, check->target);
    int32_t service = check->scope == SCOPE_VIP ? core_vip(core, check->target)->service : NONE;
    is_idle |= service != NONE && core_service(core, service)->is_stopped;
    return is_idle || site_excuses_check(core, check) ? STATE_OK
                                                      : election_check_state(core, check);
}

void checks_add_list(struct checks *checks, const struct core *core, int32_t first)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next) {
        uint32_t place = checks->count;
        if (checks->count < CHECKS_SHOWN_MAX)
            checks->count++;
        else
            checks->left_out++;
        for (; place > 0 &&
               state_is_worse(urgency_of(core, i), urgency_of(core, checks->list[place - 1]));
             place--)
            if (place < CHECKS_SHOWN_MAX)
                checks->list[place] = checks->list[place - 1];
        if (place < CHECKS_SHOWN_MAX)
            checks->list[place] = i;
    }
}

/* ---------------------------------------------------------------- who sees what */

static void sight_cell(struct page *p, int32_t i, uint32_t seat)
{
    const struct core *core = p->view->core;
    const struct opinion *o = core_opinion(core, core_check(core, i), seat);
    enum state state = vote_shown(o->attempts > 0 ? o->suspect : o->state, o->is_urgent);
    struct assignment assignment;
    page_cell(p);
    if (!core_runs_check(core, i, seat, &assignment)) {
        bool stands_by = core_may_run_check(core, i, seat, &assignment);
        put_dim(p, "%s", stands_by ? _("stands by") : _("does not run it"));
    } else if (!o->is_known) {
        put_dim(p, "%s", core_sees(core, seat) ? _("not yet") : _("cannot see"));
    } else {
        put_state(p, state);
        if (state != STATE_OK)
            put(p, " %s", cause_label((enum cause)o->cause));
        if (!core_sees(core, seat))
            put_dim(p, " (does not count)");
    }
}

static bool is_on_controller_list(const struct core *core, uint32_t seat)
{
    return core->controllers[seat - 1].is_member && core->controllers[seat - 1].looks;
}

static void sights_row(struct page *p, int32_t i, bool is_observed)
{
    struct diagnosis diagnosis;
    char text[LINE_SIZE];
    page_row(p, "", 0, "");
    put_check(page_cell(p), i);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (is_on_controller_list(p->view->core, seat))
            sight_cell(p, i, seat);
    if (is_observed) {
        core_census_text(&core_check_more(p->view->core, core_check(p->view->core, i))->census,
                         text);
        put_text(page_cell(p), text);
    }
    view_diagnose_check(p->view, i, &diagnosis);
    put_diagnosis(page_cell(p), view_check_state(p->view, i), &diagnosis);
}

void table_sights(struct page *p, const int32_t *checks, uint32_t count)
{
    const struct core *core = p->view->core;
    struct heading columns[CONTROLLERS_MAX + 4] = {{"check", N_("Check")}};
    uint32_t used = 1;
    bool is_observed = false;
    for (uint32_t i = 0; i < count; i++)
        is_observed =
            is_observed || core_check_more(core, core_check(core, checks[i]))->census.watchers > 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (is_on_controller_list(core, seat))
            columns[used++] = (struct heading){core->controllers[seat - 1].name,
                                               core->controllers[seat - 1].name};
    if (is_observed)
        columns[used++] = (struct heading){"observers", N_("Observers")};
    columns[used] = (struct heading){"diagnosis", N_("Diagnosis")};
    page_table(p, "sights", "The results of each controller", columns);
    for (uint32_t i = 0; i < count; i++)
        sights_row(p, checks[i], is_observed);
    page_table_end(p);
}

/* ---------------------------------------------------------------- one check */

static void check_head(struct page *p, int32_t i)
{
    const struct core *core = p->view->core;
    const struct check *check = core_check(core, i);
    page_title(p, view_check_state(p->view, i), core_check_id(core, check));
    page_paragraph(p, "lead");
    if (check->scope == SCOPE_MEMBER) {
        put(p, "It checks ");
        put_service(p, core_member(core, check->target)->service);
        put(p, " on ");
        put_node(p, core_member(core, check->target)->node);
    } else if (check->scope == SCOPE_NODE) {
        put(p, "It checks the node ");
        put_node(p, check->target);
    } else {
        put(p, "It checks the address ");
        put_code(p, core_vip(core, check->target)->address);
    }
    if (page_is_html(p) && check->scope == SCOPE_NODE &&
        core_node(core, check->target)->members == NONE)
        put_text(p, ".");
    else if (check->failover && !check_has_power(check))
        put(p, ", and its result can move services once it has passed.");
    else
        put(p, check->failover ? ", and its result can move services."
                               : N_(", for information only: it does not move services."));
    page_paragraph_end(p);
}

/* Why it is as it is: the cause that this controller was given, in words. */
static void fact_cause(struct page *p, int32_t i)
{
    const struct core *core = p->view->core;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, core_check(core, i), seat);
        if (!o->is_known || o->cause == CAUSE_NONE ||
            (o->state == STATE_OK && (o->attempts == 0 || o->suspect == STATE_OK)))
            continue;
        put(page_fact(p, "cause", "Result"), "%s: %s", cause_label((enum cause)o->cause),
            cause_help((enum cause)o->cause));
        return;
    }
}

static void fact_placement(struct page *p, int32_t i, const struct observed *result)
{
    struct check_placement placement;
    if (!view_placement(p->view, i, &placement))
        return;
    page_fact(p, "runs_on", "Runs on");
    for (uint32_t n = 0; n < placement.count; n++)
        put(p, "%s%s", n == 0 ? "" : ", ", placement.names[n]);
    put_dim(p, " (%s)", _(placement.reason));
    if (result == NULL || result->origin == 0)
        return;
    put_text(page_fact(p, "result_from", "Result from"), view_result_origin(p->view, result));
}

static void check_facts(struct page *p, int32_t i, const struct observed *result)
{
    const struct check *check = core_check(p->view->core, i);
    page_facts(p, "check");
    put_time(page_fact(p, "since", "Since"),
             view_wall_ms(p->view, onset_of_check(p->view->core, check)));
    fact_cause(p, i);
    fact_placement(p, i, result);
    if (result != NULL) {
        put_time(page_fact(p, "looked", "Last run"), result->started_wall_ms);
        put_took(page_fact(p, "took", "Duration"), result);
        put_number(page_fact(p, "runs",
                             result->origin == 0 ? N_("Runs by this controller") : N_("Results")),
                   (int64_t)result->runs);
    }
    put(page_fact(p, "rule", "It changes after"), "%u bad or %u good results in a row", check->fall,
        check->rise);
    graph_uptimes(p, ARCHIVE_CHECK, i);
    page_facts_end(p);
}

/* In the units of the graphs, except that a counter is shown as it is, not as a rate. */
static void figure_cells(struct page *p, const struct perfdata_item *item)
{
    const char *const thresholds[] = {item->warning, item->critical};
    struct series_chart like = {.kind =
                                    item->kind == PERFDATA_COUNTER ? PERFDATA_PLAIN : item->kind};
    double scale = item->kind == PERFDATA_RATIO ? 1 : item->scale;
    char text[LINE_SIZE];
    text_copy(like.unit, sizeof(like.unit), item->kind == PERFDATA_PLAIN ? item->unit : "");
    page_cell(p);
    if (item->has_value)
        put_text(p, chart_value(text, &like, item->value * scale));
    else
        put_dim(p, "not known");
    for (size_t i = 0; i < 2; i++) {
        struct range range;
        page_cell(p);
        if (thresholds[i][0] != '\0' && range_parse(thresholds[i], &range)) {
            range.start *= scale;
            range.end *= scale;
            put_text(p, chart_range(text, &like, &range));
        } else {
            put_text(p, thresholds[i]);
        }
    }
}

static void check_figures(struct page *p, const char *perfdata)
{
    static const struct heading columns[] = {{"figure", N_("Metric")},
                                             {"value", N_("Value")},
                                             {"warning", N_("Warning")},
                                             {"critical", N_("Critical")},
                                             {NULL, NULL}};
    struct perfdata_reader reader;
    struct perfdata_item item;
    if (perfdata[0] == '\0')
        return;
    page_table(p, "figures", "Measured values", columns);
    perfdata_open(&reader, perfdata, PERFDATA_BY_LABEL_AND_UNIT);
    while (perfdata_read(&reader, &item)) {
        page_row(p, "", 0, "");
        put_text(page_cell(p), item.label);
        figure_cells(p, &item);
    }
    page_table_end(p);
}

static void check_answer(struct page *p, int32_t i, const struct observed *result, bool has_problem)
{
    struct diagnosis diagnosis;
    page_section(p, "answer", "Last answer");
    page_paragraph(p, "answer");
    put_answer(p, i);
    page_paragraph_end(p);
    view_diagnose_check(p->view, i, &diagnosis);
    if (diagnosis.kind != DIAGNOSIS_NONE && !has_problem) { /* its row has the diagnosis */
        page_paragraph(p, "next");
        put_diagnosed(p, view_check_state(p->view, i), &diagnosis,
                      diagnosis.evidence[0] != '\0' ? diagnosis.evidence
                                                    : diagnosis_help(diagnosis.kind));
        put(p, ". Next: ");
        put_advice(p, diagnosis.next);
        put_text(p, ".");
        page_paragraph_end(p);
    }
    check_figures(p, result == NULL ? "" : result->perfdata);
    page_section_end(p);
}

bool page_check(struct page *p, const char *id)
{
    int32_t i = core_find_check(p->view->core, id);
    struct observed result;
    if (i == NONE)
        return false;
    struct object object = OBJECT_NONE;
    object.check = i;
    bool has_result = view_result(p->view, i, &result);
    page_section(p, "head", "");
    check_head(p, i);
    page_section_end(p);
    bool has_problem = piece_object_problems(p, &object) > 0;
    check_answer(p, i, has_result ? &result : NULL, has_problem);
    piece_actions(p, &object, id);
    piece_about(p, &object);
    page_section(p, "facts", "");
    check_facts(p, i, has_result ? &result : NULL);
    graph_durations(p, i);
    page_section_end(p);
    piece_charts(p);
    page_section(p, "sights", "Results by controller");
    table_sights(p, &i, 1);
    page_section_end(p);
    graph_history(p, ARCHIVE_CHECK, i);
    page_section(p, "journal", "Journal");
    table_journal(p, (const char *const[]){id, NULL}, PAGE_JOURNAL_MAX);
    page_section_end(p);
    return true;
}
