/* The list of problems, a row for each cause: of all objects or of one. Also the page that
 * acknowledges several at once. */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/status/notify/silence_note.h"
#include "orchestrator/status/pages/pages.h"
#include "orchestrator/status/pages/problem_filter.h"
#include "orchestrator/status/view/stops.h"

#include <stdlib.h>
#include <string.h>

enum {
    NAMES_MAX = 5,        /* of consequences, where they cannot be folded */
    OBJECT_ROWS_MAX = 20, /* on the page of an object */
    OBJECT_FOLDED_MAX = 20
};

static const struct heading problem_columns[] = {{"object", N_("What")},     {"state", N_("State")},
                                                 {"problem", N_("Problem")}, {"since", N_("Since")},
                                                 {"next", N_("What to do")}, {NULL, NULL}};

/* ---------------------------------------------------------------- one problem */

/* Names keep their case. Most have a digit or punctuation, and the others are looked up. */
static bool begins_with_name(const struct view *view, const struct finding *f, const char *text)
{
    const struct core *core = view->core;
    size_t size = strcspn(text, " ,");
    char word[NAME_SIZE];
    if (core == NULL || !text_format(word, sizeof(word), "%.*s", (int)size, text) ||
        strpbrk(word, "0123456789'\"-_./:=") != NULL || text_starts_with(word, "ephor"))
        return true;
    for (int i = 0; i < CONTROLLERS_MAX; i++)
        if (strcmp(word, core->controllers[i].name) == 0)
            return true;
    return core_find_node(core, word) != NONE || core_find_service(core, word) != NONE ||
           core_find_vip(core, word) != NONE ||
           (f->check != NONE &&
            strcmp(word, core_check_name(core, core_check(core, f->check))) == 0);
}

/* The texts are also clauses of messages, so the style sheet adds the capital letter. */
static void begin_sentence(struct page *p, const struct problem *problem, const char *text)
{
    page_markup(p, begins_with_name(p->view, problem->finding, text) ? "<p>"
                                                                     : "<p class=\"sentence\">");
}

static void put_detail(struct page *p, const struct problem *problem, const char *text)
{
    if (text[0] == '\0')
        return;
    begin_sentence(p, problem, text);
    put_dim(p, "%s", text);
    page_markup(p, "</p>");
}

/* Ends the paragraph with the text of a problem. Its diagnosis and its silence get a line each. */
static void put_details(struct page *p, const struct problem *problem)
{
    const struct diagnosis *diagnosis = &problem->diagnosis;
    char note[LINE_SIZE];
    page_markup(p, "</p>");
    if (diagnosis->kind != DIAGNOSIS_LIMIT) {
        page_markup(p, "<div class=\"evidence\">");
        put_diagnosis(p, problem->state, diagnosis);
        if (strstr(problem->text, diagnosis->evidence) == NULL)
            put_detail(p, problem, diagnosis->evidence);
        page_markup(p, "</div>");
    }
    put_detail(p, problem, silence_note_problem(p->view, problem, note));
}

/* The output of a failed command gets a line of its own. */
static void begin_problem(struct page *p, const struct problem *problem)
{
    begin_sentence(p, problem, problem->is_predicate ? problem->object : problem->text);
    if (problem->is_predicate && page_is_html(p))
        html_format(p->out, "%s ", problem->object);
    const char *action = strstr(problem->text, problem->failed_action);
    if (!page_is_html(p) || action == NULL || action - problem->text < 2 || action[-2] != ';') {
        put_text(p, problem->text);
        return;
    }
    char cause[sizeof(problem->text)];
    text_format(cause, sizeof(cause), "%.*s", (int)(action - problem->text - 2), problem->text);
    html_format(p->out, "%s</p><p class=\"dim\"><code>%s</code>%s", cause, problem->failed_action,
                action + strlen(problem->failed_action));
}

static void put_problem(struct page *p, const struct problem *problem)
{
    if (page_is_html(p)) {
        begin_problem(p, problem);
        put_details(p, problem);
        return;
    }
    const struct diagnosis *diagnosis = &problem->diagnosis;
    char note[LINE_SIZE];
    bool is_plain = diagnosis->kind == DIAGNOSIS_LIMIT; /* the output says it all */
    if (is_plain)
        put_text(p, problem->text);
    else
        put_diagnosed(p, problem->state, diagnosis, problem->text);
    if (!is_plain && strstr(problem->text, diagnosis->evidence) == NULL) {
        put_text(p, ". ");
        put_dim(p, "%s", diagnosis->evidence);
    }
    if (silence_note_problem(p->view, problem, note)[0] != '\0') {
        put_text(p, ". ");
        put_dim(p, "%s", note);
    }
}

static uint32_t count_services_down(const struct view *view, const struct finding *root)
{
    uint32_t count = 0;
    for (const struct finding *f = view->findings; f < view->findings + view->problem_total; f++)
        count += f != root && &view->findings[f->root] == root && f->kind == FINDING_SERVICE &&
                 view_service_state(view, f->about.service) == STATE_CRITICAL;
    return count;
}

static void put_folded_count(struct page *p, const struct problem *first, uint32_t total)
{
    if (first->finding->cause != NONE) {
        put(p, P_("%u more with this cause", "%u more with this cause", total), total);
        return;
    }
    uint32_t down = count_services_down(p->view, first->finding);
    put(p, P_("%u consequence", "%u consequences", total), total);
    if (down > 0)
        put(p, P_(" (%u service is down)", " (%u services are down)", down), down);
}

/* Of the `total` further problems of a row, `kept` follow the first one in its array. */
static void put_folded(struct page *p, const struct problem *first, uint32_t kept, uint32_t total)
{
    if (total == 0)
        return;
    if (!page_is_html(p)) {
        put_text(p, ". ");
        put_folded_count(p, first, total);
        for (uint32_t i = 1; i <= kept && i <= NAMES_MAX; i++)
            put(p, "%s%s", i == 1 ? ": " : ", ", first[i].object);
        put_text(p, kept > 0 && total > NAMES_MAX ? ", ..." : "");
        return;
    }
    html_format(p->out, "<details class=\"consequences\" data-name=\"%s\"><summary>",
                first->object);
    put_folded_count(p, first, total);
    buf_text(p->out, "</summary><ul>");
    for (uint32_t i = 1; i <= kept; i++) {
        buf_text(p->out, "<li>");
        put_state(p, first[i].state);
        put_text(p, " ");
        put_object(p, first[i].object);
        put_text(p, first[i].is_predicate ? " " : ": ");
        put_text(p, first[i].text);
        buf_text(p->out, "</li>");
    }
    if (kept < total) {
        buf_text(p->out, "<li>");
        put(p, "And %u more.", total - kept);
        buf_text(p->out, "</li>");
    }
    buf_text(p->out, "</ul></details>");
}

static void cell_since(struct page *p, const struct problem *problem)
{
    page_cell(p);
    if (problem->since_wall_ms > 0)
        put_time(p, problem->since_wall_ms);
}

static void cell_next(struct page *p, const struct problem *cause, const char *acknowledge)
{
    const struct finding *f = cause->finding;
    const char *path = p->request->path;
    bool is_its_form = text_starts_with(path, "/silence/") &&
                       strcmp(path + strlen("/silence/"), cause->object) == 0;
    page_cell(p);
    if (page_is_html(p) && !is_its_form &&
        (f->silence != NULL || finding_can_be_acknowledged(p->view, f))) {
        put_silence(p, cause->object,
                    f->silence != NULL && f->is_group_handled ? _("Change") : acknowledge);
        put_text(p, " ");
    }
    const char *runbook = finding_notes(p->view, f).runbook;
    if (cause->diagnosis.next[0] == '\0' && runbook[0] == '\0')
        return;
    begin_sentence(p, cause, cause->diagnosis.next);
    put_advice(p, cause->diagnosis.next);
    if (runbook[0] != '\0') {
        put_text(p, " ");
        put_runbook(p, runbook, _("Runbook"));
    }
    page_markup(p, "</p>");
}

/* ---------------------------------------------------------------- on the overview */

static void write_group(struct page *p, const struct problem *cause, uint32_t kept)
{
    const struct finding *f = cause->finding;
    page_row(p, "", 0, f->is_group_handled ? "handled" : state_name(f->group_state));
    put_object(page_cell(p), cause->object);
    put_state(page_cell(p), f->group_state);
    page_cell(p);
    put_problem(p, cause);
    put_folded(p, cause, kept, f->consequences);
    cell_since(p, cause);
    cell_next(p, cause, _("Acknowledge"));
}

static void write_all_problems(struct page *p)
{
    const struct view *view = p->view;
    uint32_t groups = view->group_count, rows = 0;
    page_section(p, "problems", groups == 0 ? NULL : N_("Problems"));
    if (groups > 0 || p->request->format == PAGE_JSON) {
        page_table(p, "problems", "Problems, worst first", problem_columns);
        for (uint32_t i = 0, kept; i < view->problem_count; i += kept + 1, rows++) {
            for (kept = 0; i + kept + 1 < view->problem_count &&
                           view->problems[i + kept + 1].finding->cause != NONE;)
                kept++;
            write_group(p, &view->problems[i], kept);
        }
        page_table_end(p);
    }
    bool offers_bulk = page_is_html(p) && view->new_count > 1 && view->feed->has_tokens;
    if (groups > rows || offers_bulk) {
        page_paragraph(p, "rest");
        if (groups > rows)
            put(p, "And %u more.", groups - rows);
        put_text(p, groups > rows && offers_bulk ? " " : "");
        if (offers_bulk)
            put_link(p, "/acknowledge", "", _("Acknowledge several problems"));
        page_paragraph_end(p);
    }
    page_section_end(p);
}

/* ---------------------------------------------------------------- of one object */

bool page_finding_concerns(const struct view *view, const struct finding *finding,
                           const struct object *object)
{
    struct object named = OBJECT_NONE;
    named.check = finding->check;
    object_complete(view->core, &named);
    return object_is_part_of(&finding->about, object) || object_is_part_of(&named, object);
}

/* The row of an object whose problem is a consequence. Only its cause can be repaired. */
static void write_consequence(struct page *p, const struct problem *own, uint32_t kept,
                              uint32_t total)
{
    struct problem cause;
    finding_describe(p->view, &p->view->findings[own->finding->root], &cause);
    page_row(p, "", 0, finding_is_handled(own->finding) ? "handled" : state_name(own->state));
    put_object(page_cell(p), own->object);
    put_state(page_cell(p), own->state);
    page_cell(p);
    begin_problem(p, own);
    if (page_is_html(p))
        buf_text(p->out, "</p><p class=\"cause\">");
    else
        put_text(p, ". ");
    put_strong(p, _("Cause:"));
    put_text(p, " ");
    put_object(p, cause.object);
    if (page_is_html(p)) {
        html_format(p->out, "%s %s", cause.is_predicate ? "" : ":", cause.text);
        put_details(p, &cause);
    } else {
        put_text(p, " ");
        put_problem(p, &cause);
    }
    put_folded(p, own, kept, total);
    cell_since(p, own);
    cell_next(p, &cause, _("Acknowledge the cause"));
}

/* How far a finding is from the root of its group. */
static uint32_t count_causes(const struct view *view, const struct finding *f)
{
    uint32_t count = 0;
    for (; f->cause != NONE; f = &view->findings[f->cause])
        count++;
    return count;
}

/* The finding that stands for the object in a group: the root, else the worst one, and of these
 * the nearest to the root. NULL: the group does not concern the object. */
static const struct finding *find_own(const struct view *view, const int32_t *group, uint32_t size,
                                      const struct object *object)
{
    const struct finding *own = NULL;
    for (uint32_t i = 0; i < size && (own == NULL || own->cause != NONE); i++) {
        const struct finding *f = &view->findings[group[i]];
        if (page_finding_concerns(view, f, object) &&
            (own == NULL || state_is_worse(f->state, own->state) ||
             (f->state == own->state && count_causes(view, f) < count_causes(view, own))))
            own = f;
    }
    return own;
}

/* A root folds all its consequences; any other finding only those that concern the object. */
static void write_own(struct page *p, const int32_t *group, uint32_t size,
                      const struct object *object, const struct finding *own)
{
    struct problem list[1 + OBJECT_FOLDED_MAX];
    uint32_t kept = 0, total = 0;
    finding_describe(p->view, own, &list[0]);
    for (uint32_t i = 1; i < size; i++) {
        const struct finding *f = &p->view->findings[group[i]];
        if (f != own && (own->cause == NONE || page_finding_concerns(p->view, f, object)) &&
            total++ < OBJECT_FOLDED_MAX)
            finding_describe(p->view, f, &list[++kept]);
    }
    if (own->cause == NONE)
        write_group(p, list, kept);
    else
        write_consequence(p, list, kept, total);
}

/* Returns the size of the group that begins at this place of the order. */
static uint32_t group_size(const struct view *view, uint32_t i)
{
    uint32_t size = 1;
    while (i + size < view->problem_total && view->findings[view->order[i + size]].cause != NONE)
        size++;
    return size;
}

/* Counts the groups that concern the object, and writes the first rows_max of them. */
static uint32_t write_object_rows(struct page *p, const struct object *object, uint32_t rows_max)
{
    const struct view *view = p->view;
    uint32_t rows = 0;
    for (uint32_t i = 0, size; i < view->problem_total; i += size) {
        const int32_t *group = &view->order[i];
        size = group_size(view, i);
        const struct finding *own = find_own(view, group, size, object);
        if (own != NULL && rows++ < rows_max)
            write_own(p, group, size, object, own);
    }
    return rows;
}

uint32_t piece_object_problems(struct page *p, const struct object *object)
{
    uint32_t rows = write_object_rows(p, object, 0);
    if (p->request->format == PAGE_CSV) /* its only table is another one */
        return rows;
    page_section(p, "problems", rows == 0 ? NULL : "");
    if (rows > 0 || p->request->format == PAGE_JSON) {
        page_table(p, "problems", "Problems, worst first", problem_columns);
        write_object_rows(p, object, OBJECT_ROWS_MAX);
        page_table_end(p);
    }
    page_more(p, rows, OBJECT_ROWS_MAX);
    page_section_end(p);
    return rows;
}

/* ---------------------------------------------------------------- by label */

/* A cause is also shown to those who have only one of its consequences. Returns the number of rows.
 */
static uint32_t write_matching(struct page *p, const struct selector *selector,
                               const struct search *search)
{
    const struct view *view = p->view;
    uint32_t rows = 0;
    for (uint32_t i = 0, size; i < view->problem_total; i += size) {
        const int32_t *group = &view->order[i];
        bool is_shown = false;
        size = group_size(view, i);
        for (uint32_t k = 0; k < size && !is_shown; k++)
            is_shown = problem_filter_shows(view, selector, search, &view->findings[group[k]]);
        if (is_shown && rows == 0)
            page_table(p, "problems", "Problems, worst first", problem_columns);
        if (is_shown && rows++ < PAGE_ROWS_MAX)
            write_own(p, group, size, &OBJECT_NONE, &view->findings[group[0]]);
    }
    if (rows == 0 && p->request->format >= PAGE_JSON) /* Programs expect the table. */
        page_table(p, "problems", "Problems, worst first", problem_columns);
    if (rows > 0 || p->request->format >= PAGE_JSON)
        page_table_end(p);
    return rows;
}

void piece_problems(struct page *p)
{
    struct selector selector;
    struct search search;
    search_init(&search, p->request->search);
    if (!selector_read(p->request->label, &selector))
        selector.count = 0;
    if (p->view->core == NULL || p->view->group_count == 0 ||
        (selector.count == 0 && search_is_empty(&search))) {
        write_all_problems(p);
        return;
    }
    page_section(p, "problems", "Problems");
    uint32_t rows = write_matching(p, &selector, &search), hidden = p->view->group_count - rows;
    page_more(p, rows, PAGE_ROWS_MAX);
    if (hidden > 0)
        page_note(p, "rest",
                  P_("The filter hides %u problem.", "The filter hides %u problems.", hidden),
                  hidden);
    page_section_end(p);
}

/* ---------------------------------------------------------------- several at once */

void piece_head(struct page *p, const struct object *object, enum state state, const char *name)
{
    page_section(p, "head", "");
    bool is_service = object->service != NONE && object->member == NONE && object->vip == NONE &&
                      object->check == NONE;
    if (is_service && stops_is_quiet(p->view->core, object->service))
        page_title_word(p, state, name, stops_word(p->view->core, object->service));
    else
        page_title(p, state, name);
    page_section_end(p);
    piece_object_problems(p, object);
    piece_actions(p, object, name);
    piece_about(p, object);
}

static void write_filter(struct page *p)
{
    const struct page_request *r = p->request;
    const char *const fields[][4] = {{"service", _("Service"), r->service, "web*"},
                                     {"node", _("Node"), r->node, "db1,db2"},
                                     {"label", _("Label"), r->label, "os=linux"},
                                     {"state", _("State"), r->state, "warning"}};
    html_format(p->out, "<form class=\"filter\" action=\"%s/acknowledge\">", page_base(p));
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
        html_format(
            p->out,
            "<label>%s <input name=\"%s\" value=\"%s\" placeholder=\"%s\" size=\"12\"></label> ",
            fields[i][1], fields[i][0], fields[i][2], fields[i][3]);
    page_form_choices(p, false);
    html_format(p->out, "<button>%s</button></form>\n", _("Show"));
}

static void write_choice(struct page *p, const struct finding *f, uint32_t row, bool has_form)
{
    struct problem problem;
    enum state state = f->cause == NONE ? f->group_state : f->state;
    finding_describe(p->view, f, &problem);
    page_row(p, "", 0, state_name(state));
    page_cell(p);
    if (has_form)
        html_format(
            p->out,
            "<label class=\"choice\"><input type=\"checkbox\" form=\"bulk\" name=\"chosen%u\" "
            "value=\"%s\"> %s</label>",
            row, problem.object, problem.object);
    else
        put_object(p, problem.object);
    put_state(page_cell(p), state);
    page_cell(p);
    put_problem(p, &problem);
    if (f->consequences > 0) {
        put_text(p, page_is_html(p) ? "" : ". ");
        put_dim(p, P_("%u consequence", "%u consequences", f->consequences), f->consequences);
    }
    cell_since(p, &problem);
}

/* "All" repeats the filter, for what had begun when the reader saw the list. */
static void write_bulk_form(struct page *p, uint32_t count)
{
    const struct page_request *r = p->request;
    char now[24];
    text_format(now, sizeof(now), "%lld", (long long)p->view->now_wall_ms);
    const char *const fields[][2] = {{"what", "acknowledge"}, {"service", r->service},
                                     {"node", r->node},       {"label", r->label},
                                     {"state", r->state},     {"before", now}};
    html_format(p->out, "<form class=\"ask\" id=\"bulk\" method=\"post\" action=\"%s/act\">",
                page_base(p));
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
        html_format(p->out, "<input type=\"hidden\" name=\"%s\" value=\"%s\">", fields[i][0],
                    fields[i][1]);
    buf_text(p->out, "<input type=\"hidden\" name=\"back\" value=\"/");
    page_keep_choices(p, false);
    buf_text(p->out, "\">\n");
    put_acknowledge_fields(p);
    html_format(
        p->out,
        "<button name=\"bulk\" value=\"chosen\">%s</button> <button name=\"bulk\" value=\"all\">",
        _("Acknowledge selected"));
    put(p, "Acknowledge all %u", count);
    buf_text(p->out, "</button></form>\n");
}

static void write_choices(struct page *p, const struct problem_choice *choice)
{
    static const struct heading columns[] = {{"object", N_("What")},
                                             {"state", N_("State")},
                                             {"problem", N_("Problem")},
                                             {"since", N_("Since")},
                                             {NULL, NULL}};
    bool has_form = page_is_html(p) && p->view->feed->has_tokens;
    page_table(p, "problems", "Problems, worst first", columns);
    for (uint32_t i = 0; i < choice->count && i < PAGE_ROWS_MAX; i++)
        write_choice(p, &p->view->findings[choice->findings[i]], i, has_form);
    page_table_end(p);
    page_more(p, choice->count, PAGE_ROWS_MAX);
    if (page_is_html(p) && page_has_forms(p, "ephorctl ack --all"))
        write_bulk_form(p, choice->count);
}

/* Not in a section: a live update would clear the selection. */
bool page_acknowledge(struct page *p, const char *name)
{
    const struct page_request *r = p->request;
    const struct problem_filter filter = {
        .state = r->state, .service = r->service, .node = r->node, .label = r->label};
    struct problem_choice choice;
    struct errbuf e = {.text = ""};
    (void)name;
    int err = problem_filter_choose(p->view, &filter, &choice, &e);
    page_section(p, "acknowledge", "Acknowledge several problems");
    if (page_is_html(p))
        write_filter(p);
    page_section_end(p);
    if (choice.count > 0 || r->format == PAGE_JSON || r->format == PAGE_CSV) {
        write_choices(p, &choice);
    } else {
        page_paragraph(p, "answer");
        put_text(p, err != ERR_OK ? e.text : _("No new problem matches."));
        page_paragraph_end(p);
    }
    free(choice.findings);
    return true;
}
