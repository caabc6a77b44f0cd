/* What happened: the journal, the newest lines first and as far back as it is kept. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/list_fields.h"
#include "orchestrator/status/pages/pages.h"

#include <string.h>

/* ---------------------------------------------------------------- the journal */

static void line_row(struct page *p, const struct line *line)
{
    char id[32];
    text_format(id, sizeof(id), "line-%llu", (unsigned long long)line->index);
    page_row(p, id, line->number, severity_name(line->severity));
    FIELDS_TO_PAGE(LINE_FIELDS);
}

/* One event may write several lines, such as those of a check and of its node, and a check that
 * flaps alternates between two. */
enum { PERIOD_MAX = 4, REPETITIONS_MIN = 3, FOLDED_PREVIEW_MAX = 4 };

/* What follows the first colon is a detail, such as the error of a connection. */
static bool are_similar(const struct line *a, const struct line *b)
{
    return a->severity == b->severity && strcmp(a->event, b->event) == 0 &&
           strncmp(a->text, b->text, strcspn(a->text, ":") + 1) == 0;
}

/* Returns how many lines only repeat the first `period` ones, or 0 with a period of 1. */
static uint32_t count_repeated(const struct line *const *lines, uint32_t count, uint32_t *period)
{
    for (*period = 1; *period <= PERIOD_MAX; ++*period) {
        uint32_t end = *period;
        while (end < count && are_similar(lines[end], lines[end - *period]))
            end++;
        if (end >= REPETITIONS_MIN * *period)
            return end - *period;
    }
    *period = 1;
    return 0;
}

/* The list is named after its oldest line, so that it stays open while newer ones arrive. */
static void put_repeated(struct page *p, const struct line *const *lines, uint32_t count,
                         uint32_t listed_max)
{
    html_format(p->out, "<details class=\"consequences\" data-name=\"%llu-%u\"><summary>",
                (unsigned long long)lines[count - 1]->index, lines[count - 1]->number);
    put(p, "%u similar events", count);
    buf_text(p->out, "</summary><ul>");
    for (uint32_t i = 0; i < count && i < listed_max; i++) {
        buf_text(p->out, "<li>");
        put_time(p, lines[i]->wall_ms);
        put_text(p, " ");
        put_object(p, lines[i]->object);
        html_format(p->out, " %s</li>", lines[i]->text);
    }
    if (count > listed_max) {
        buf_text(p->out, "<li>");
        put_link(p, "/events", "", _("All events"));
        buf_text(p->out, "</li>");
    }
    buf_text(p->out, "</ul></details>");
}

/* Only HTML is folded, because programs expect a row for each line. */
static void line_rows(struct page *p, const struct line *const *lines, uint32_t count,
                      uint32_t rows_max, uint32_t listed_max)
{
    for (uint32_t i = 0, rows = 0; i < count && rows < rows_max;) {
        uint32_t period = 1;
        uint32_t repeated = page_is_html(p) ? count_repeated(lines + i, count - i, &period) : 0;
        for (; period > 0 && rows < rows_max; period--, rows++)
            line_row(p, lines[i++]);
        if (repeated > 0 && period == 0)
            put_repeated(p, lines + i, repeated, listed_max);
        i += repeated;
    }
}

static bool is_about_any(const struct line *line, const char *const *names)
{
    bool is_about = names[0] == NULL;
    for (; *names != NULL; names++)
        is_about = is_about || line_is_about(line, *names);
    return is_about;
}

/* ?state= is the severity here, ?service= what it is about; the words are these two. */
static bool is_asked_for(const struct line_wish *wish, const struct line *line)
{
    static const enum state states[] = {STATE_CRITICAL, STATE_WARNING, STATE_OK};
    const char *state = line_wish_next(wish, NULL), *service = line_wish_next(wish, state);
    char first[ID_SIZE];
    text_copy(first, sizeof(first), line->object);
    first[strcspn(first, " /")] = '\0';
    return list_fits(state, state_name(states[line->severity])) &&
           (list_fits(service, line->object) || list_fits(service, first));
}

static void make_wish(const struct page_request *request, struct line_wish *wish)
{
    bool is_name = request->service[0] != '\0' && strpbrk(request->service, "!*,") == NULL;
    *wish = (struct line_wish){.fits = is_asked_for, .needs_clue = is_name};
    line_wish_add(wish, request->state);
    line_wish_add(wish, request->service);
}

static const struct heading line_columns[] = {FIELDS_AS_HEADINGS(LINE_FIELDS)};

/* Where nothing is moved, it does not matter who leads. */
static bool is_routine(const struct page *p, const struct line *line)
{
    return page_only_monitors(p) && line->severity == SEVERITY_INFO &&
           text_has_word("leader controller sight calm profile reach", line->event);
}

void table_journal(struct page *p, const char *const *names, uint32_t rows_max)
{
    const struct lines *lines = p->view->lines;
    const struct line *found[LINES_MAX] = {NULL};
    uint32_t count = 0;
    page_table(p, "journal", "The newest lines, newest first", line_columns);
    for (uint32_t i = lines_count(lines); i > 0 && count < LINES_MAX; i--) {
        const struct line *line = lines_at(lines, i - 1);
        if (is_about_any(line, names) && !is_routine(p, line))
            found[count++] = line;
    }
    line_rows(p, found, count, rows_max, FOLDED_PREVIEW_MAX);
    page_table_end(p);
}

/* ---------------------------------------------------------------- its page */

bool events_ask_older(const struct page_request *request, struct archive_ask *ask)
{
    make_wish(request, &ask->wish);
    ask->skip = request->from;
    ask->count = 2 * PAGE_ROWS_MAX;
    return request->from > 0 || request->until[0] != '\0';
}

static uint32_t event_rows(struct page *p)
{
    const struct lines *lines = p->view->lines;
    uint32_t shown = 0;
    const struct line *found[2 * PAGE_ROWS_MAX] = {NULL};
    struct line_wish wish;
    make_wish(p->request, &wish);
    for (uint32_t i = lines_count(lines); i > 0 && shown < 2 * PAGE_ROWS_MAX; i--) {
        const struct line *line = lines_at(lines, i - 1);
        if (is_asked_for(&wish, line))
            found[shown++] = line;
    }
    line_rows(p, found, shown, shown, shown);
    return shown;
}

bool page_events(struct page *p, const char *name)
{
    (void)name;
    if (p->request->format != PAGE_CSV && p->view->older == NULL) /* which has the journal */
        piece_incidents(p, NONE);
    page_section(p, "journal", "Journal");
    list_form(p, "/events");
    page_table(p, "journal", "Lines of the journal, newest first", line_columns);
    uint32_t shown = event_rows(p);
    page_table_end(p);
    bool has_more = shown == 2 * PAGE_ROWS_MAX ||
                    (p->view->older == NULL && lines_count(p->view->lines) == LINES_MAX);
    page_paragraph(p, "rest");
    if (has_more) {
        char from[16];
        text_format(from, sizeof(from), "%u", p->request->from + shown);
        put_turn(p, "from", from, "Earlier lines");
    } else {
        put_beginning(p);
    }
    page_paragraph_end(p);
    page_section_end(p);
    return true;
}
