/* From meaning to HTML, text, JSON and CSV. Tables carry their roles, so that they stay tables for
 * screen readers when the style lays their rows out as blocks on a narrow screen. */
#include "orchestrator/status/pages/page_writer.h"

#include "orchestrator/base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CELL_MAX = 16384, WORDS_MAX = 2048 };
enum { TEXT_WIDTH = 80, TEXT_GAP = 2, TEXT_COLUMN = COLUMN_WRAP | COLUMN_OPTIONAL };

void page_open(struct page *p, const struct view *view, const struct page_request *request,
               struct parts *parts, struct buf *out)
{
    *p = (struct page){.view = view, .request = request, .out = out, .parts = parts};
    buf_init(&p->cell, CELL_MAX);
    jsonw_init(&p->json, out);
}

void page_close(struct page *p)
{
    buf_close(&p->cell);
}

void page_markup(struct page *p, const char *html)
{
    if (page_is_html(p))
        buf_text(p->out, html);
}

/* ---------------------------------------------------------------- parts */

/* Its place plus 1; 0: it is not kept. */
static uint32_t begin_part(struct page *p, const char *id, uint32_t outer)
{
    if (p->parts == NULL || p->parts->count == PARTS_MAX)
        return 0;
    struct part *part = &p->parts->list[p->parts->count++];
    *part = (struct part){.begin = p->out->size, .end = p->out->size, .outer = outer};
    text_copy(part->id, sizeof(part->id), id);
    return p->parts->count;
}

static void end_part(struct page *p, uint32_t *place)
{
    if (*place > 0)
        p->parts->list[*place - 1].end = p->out->size;
    *place = 0;
}

void page_part(struct page *p, const char *id)
{
    p->section = begin_part(p, id, 0);
}

void page_part_end(struct page *p)
{
    end_part(p, &p->section);
}

void page_section(struct page *p, const char *id, const char *title)
{
    if (p->request->format == PAGE_TEXT && title != NULL && title[0] != '\0')
        buf_format(p->out, "\n%s\n", _(title));
    if (!page_is_html(p))
        return;
    page_part(p, id);
    html_format(p->out, "<section id=\"%s\"", id);
    if (title == NULL)
        buf_text(p->out, " hidden>");
    else if (title[0] == '\0')
        buf_text(p->out, ">\n");
    else {
        int order = p->has_heading ? 2 : 1;
        html_format(p->out, " aria-labelledby=\"%s-title\"><h%d id=\"%s-title\">%s</h%d>\n", id,
                    order, id, _(title), order);
        p->has_heading = true;
    }
}

void page_section_end(struct page *p)
{
    if (!page_is_html(p))
        return;
    buf_text(p->out, "</section>\n");
    page_part_end(p);
}

void page_title(struct page *p, enum state state, const char *name)
{
    p->has_heading = true;
    if (page_is_html(p)) {
        html_format(p->out, "<h1 class=\"title %s\">%s ", state_name(state), name);
        html_state(p->out, state);
        buf_text(p->out, "</h1>\n");
    } else if (p->request->format == PAGE_TEXT) {
        buf_format(p->out, _("\n%s %s is %s\n"), html_state_shape(state), name,
                   _(state_name(state)));
    } else if (p->request->format == PAGE_JSON) {
        jsonw_text(&p->json, "name", name);
        jsonw_text(&p->json, "is", state_name(state));
    }
}

void page_title_word(struct page *p, enum state state, const char *name, const char *word)
{
    p->has_heading = true;
    if (page_is_html(p))
        html_format(p->out, "<h1 class=\"title\">%s <span class=\"chip calm\">%s</span></h1>\n",
                    name, word);
    else if (p->request->format == PAGE_TEXT)
        buf_format(p->out, "\n%s: %s\n", name, word);
    else
        page_title(p, state, name);
}

/* ---------------------------------------------------------------- cells and facts */

/* The open cell without spaces that stood for something that is not there. */
static const char *tidy_cell(struct page *p)
{
    char *to = p->cell.data;
    if (p->cell.size == 0)
        return "";
    for (const char *from = to; *from != '\0'; from++)
        if (*from != ' ' || (to > p->cell.data && to[-1] != ' '))
            *to++ = *from;
    *to = '\0';
    if (to > p->cell.data && to[-1] == ' ')
        to[-1] = '\0';
    return p->cell.data;
}

static void begin_value(struct page *p, const char *key)
{
    buf_clear(&p->cell);
    p->is_number = p->is_settled = false;
    p->key = key;
}

/* Writes the open cell or fact in any format but CSV, which has no facts. */
static void end_value(struct page *p, const char *html_end)
{
    if (p->key == NULL)
        return;
    const char *text = tidy_cell(p);
    if (page_is_html(p))
        buf_text(p->out, html_end);
    else if (p->request->format == PAGE_JSON && p->is_number)
        jsonw_int(&p->json, p->key, strtoll(text, NULL, 10));
    else if (p->request->format == PAGE_JSON)
        jsonw_text(&p->json, p->key, text);
    else if (p->request->format == PAGE_TEXT)
        grid_cell(&p->grid, text, NULL);
    p->key = NULL;
}

/* ---------------------------------------------------------------- tables */

static const char *column_title(const struct heading *column)
{
    return column->title == column->key ? column->title : _(column->title);
}

static void table_head(struct page *p, const char *caption)
{
    html_format(p->out,
                "<table role=\"table\"><caption>%s</caption><thead role=\"rowgroup\">"
                "<tr role=\"row\">",
                _(caption));
    for (const struct heading *c = p->columns; c->key != NULL; c++)
        html_format(p->out, "<th role=\"columnheader\" scope=\"col\" class=\"c-%s\">%s</th>",
                    c->key, column_title(c));
    buf_text(p->out, "</tr></thead><tbody role=\"rowgroup\">\n");
}

/* Of text and CSV. */
static void begin_columns(struct page *p)
{
    for (const struct heading *c = p->columns; c->key != NULL; c++) {
        if (p->request->format == PAGE_TEXT)
            grid_column(&p->grid, column_title(c), TEXT_COLUMN);
        else if (!p->has_table)
            buf_format(p->out, "%s%s", c->key, c[1].key == NULL ? "\r\n" : ",");
    }
}

void page_table(struct page *p, const char *key, const char *caption, const struct heading *columns)
{
    p->columns = columns;
    grid_init(&p->grid, PAGE_SIZE_MAX);
    if (page_is_html(p))
        table_head(p, caption);
    else if (p->request->format == PAGE_JSON)
        jsonw_array(&p->json, key);
    else
        begin_columns(p);
}

static void end_cell(struct page *p)
{
    if (p->key != NULL && p->request->format == PAGE_CSV && !p->has_table) {
        grid_csv_field(tidy_cell(p), p->is_number, true, p->out);
        buf_text(p->out, p->columns[p->column].key == NULL ? "\r\n" : ",");
    }
    end_value(p, p->column == 1 ? "</th>" : "</td>");
}

static void end_row(struct page *p)
{
    if (p->column == 0)
        return;
    end_cell(p);
    if (page_is_html(p))
        buf_text(p->out, "</tr>\n");
    else if (p->request->format == PAGE_JSON)
        jsonw_object_end(&p->json);
    end_part(p, &p->row);
    p->column = 0;
}

void page_table_end(struct page *p)
{
    end_row(p);
    if (page_is_html(p))
        buf_text(p->out, "</tbody></table>\n");
    else if (p->request->format == PAGE_JSON)
        jsonw_array_end(&p->json);
    else if (p->request->format == PAGE_TEXT)
        grid_finish(&p->grid, TEXT_WIDTH, TEXT_GAP, p->out);
    p->has_table = true;
}

void page_row(struct page *p, const char *id, int64_t number, const char *classes)
{
    char name[PART_ID_SIZE];
    end_row(p);
    if (p->request->format == PAGE_JSON)
        jsonw_object(&p->json, NULL);
    if (!page_is_html(p))
        return;
    text_format(name, sizeof(name), "%s-%lld", id, (long long)number);
    if (id[0] != '\0')
        p->row = begin_part(p, name, p->section);
    buf_text(p->out, "<tr role=\"row\"");
    if (id[0] != '\0')
        html_format(p->out, " id=\"%s\"", name);
    if (classes[0] != '\0')
        html_format(p->out, " class=\"%s\"", classes);
    buf_text(p->out, ">");
}

void page_row_drifts(struct page *p, size_t begin)
{
    if (p->row == 0)
        return;
    struct part *row = &p->parts->list[p->row - 1];
    row->drift_begin = begin;
    row->drift_end = p->out->size;
    row->drift_minute = p->view->now_wall_ms / 60000;
}

struct page *page_cell(struct page *p)
{
    end_cell(p);
    const struct heading *column = &p->columns[p->column++];
    begin_value(p, column->key);
    if (page_is_html(p) && column == p->columns)
        html_format(p->out, "<th role=\"rowheader\" scope=\"row\" class=\"c-%s\">", column->key);
    else if (page_is_html(p))
        html_format(p->out, "<td role=\"cell\" class=\"c-%s\" data-label=\"%s\">", column->key,
                    column_title(column));
    return p;
}

/* ---------------------------------------------------------------- facts, paragraphs */

void page_facts(struct page *p, const char *key)
{
    grid_init(&p->grid, PAGE_SIZE_MAX);
    grid_column(&p->grid, NULL, TEXT_COLUMN);
    grid_column(&p->grid, NULL, TEXT_COLUMN);
    if (page_is_html(p))
        buf_text(p->out, "<dl class=\"facts\">\n");
    else if (p->request->format == PAGE_JSON)
        jsonw_object(&p->json, key);
}

struct page *page_fact(struct page *p, const char *key, const char *title)
{
    end_value(p, "</dd></div>\n");
    begin_value(p, key);
    title = _(title);
    if (page_is_html(p))
        html_format(p->out, "<div class=\"f-%s\"><dt>%s</dt><dd>", key, title);
    else if (p->request->format == PAGE_TEXT)
        grid_cell(&p->grid, title, NULL);
    return p;
}

void page_facts_end(struct page *p)
{
    end_value(p, "</dd></div>\n");
    if (page_is_html(p))
        buf_text(p->out, "</dl>\n");
    else if (p->request->format == PAGE_JSON)
        jsonw_object_end(&p->json);
    else if (p->request->format == PAGE_TEXT)
        grid_finish(&p->grid, TEXT_WIDTH, TEXT_GAP, p->out);
}

void page_paragraph(struct page *p, const char *classes)
{
    buf_clear(&p->cell);
    p->is_settled = false;
    if (!page_is_html(p))
        return;
    buf_text(p->out, "<p");
    if (classes[0] != '\0')
        html_format(p->out, " class=\"%s\"", classes);
    buf_text(p->out, ">");
}

void page_paragraph_end(struct page *p)
{
    if (page_is_html(p))
        buf_text(p->out, "</p>\n");
    else if (p->request->format == PAGE_TEXT)
        grid_paragraph(tidy_cell(p), TEXT_WIDTH, p->out);
}

/* ---------------------------------------------------------------- words */

/* What plugins print is hostile until shown otherwise, also for a terminal. */
void put_text(struct page *p, const char *text)
{
    char clean[3 * WORDS_MAX + 4];
    if (p->is_settled)
        return;
    if (page_is_html(p)) {
        html_text(p->out, text);
        return;
    }
    text_sanitize(clean, sizeof(clean), text, strnlen(text, WORDS_MAX));
    for (char *tab = clean; (tab = strchr(tab, '\t')) != NULL;)
        *tab = ' ';
    buf_text(&p->cell, clean);
}

__attribute__((format(printf, 2, 0))) static void put_list(struct page *p, const char *fmt,
                                                           va_list ap)
{
    char text[WORDS_MAX];
    vsnprintf(text, sizeof(text), _(fmt), ap);
    put_text(p, text);
}

void put(struct page *p, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    put_list(p, fmt, ap);
    va_end(ap);
}

void put_dim(struct page *p, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    page_markup(p, "<span class=\"dim\">");
    put_list(p, fmt, ap);
    page_markup(p, "</span>");
    va_end(ap);
}

void page_note(struct page *p, const char *classes, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    page_paragraph(p, classes);
    put_list(p, fmt, ap);
    page_paragraph_end(p);
    va_end(ap);
}

void page_more(struct page *p, uint32_t count, uint32_t shown)
{
    if (count > shown)
        page_note(p, "rest", "And %u more.", count - shown);
}

void put_number(struct page *p, int64_t number)
{
    put(p, "%lld", (long long)number);
    p->is_number = true;
}

void put_state(struct page *p, enum state state)
{
    if (page_is_html(p))
        html_state(p->out, state);
    else if (p->request->format == PAGE_TEXT)
        put(p, "%s %s", html_state_shape(state), _(state_name(state)));
    else
        put_text(p, state_name(state));
    p->is_settled = !page_is_html(p) && p->request->format != PAGE_TEXT;
}

void put_time(struct page *p, int64_t wall_ms)
{
    char text[40];
    if (page_is_html(p))
        html_time(p->out, p->view, wall_ms);
    else if (p->request->format != PAGE_TEXT)
        put_text(p, wall_ms > 0 ? view_iso_time(wall_ms, text) : "");
    else
        put_text(p, wall_ms <= 0
                        ? _("never")
                        : text_from_age(text, sizeof(text), p->view->now_wall_ms - wall_ms));
}

void put_date(struct page *p, int64_t wall_ms)
{
    char iso[40], text[LOCALE_TIME_SIZE];
    if (view_iso_time(wall_ms, iso)[0] == '\0')
        return;
    if (page_is_html(p))
        html_format(p->out, "<time datetime=\"%s\">%s</time>", iso, locale_date(text, wall_ms));
    else
        put_text(p, p->request->format == PAGE_TEXT && p->request->locale.zone[0] != '\0'
                        ? locale_date(text, wall_ms)
                        : iso);
}

void put_until(struct page *p, int64_t until_ms)
{
    if (until_ms <= 0)
        return;
    put(p, ", until ");
    put_date(p, view_wall_ms(p->view, until_ms));
}

static void put_element(struct page *p, const char *begin, const char *text, const char *end)
{
    page_markup(p, begin);
    put_text(p, text);
    page_markup(p, end);
}

void put_strong(struct page *p, const char *text)
{
    put_element(p, "<strong>", text, "</strong>");
}

void put_code(struct page *p, const char *text)
{
    put_element(p, "<code>", text, "</code>");
}

void put_chip(struct page *p, const char *tone, const char *text, const char *help)
{
    if (page_is_html(p))
        html_format(p->out, "<span class=\"chip %s\"", tone);
    if (page_is_html(p) && help[0] != '\0')
        html_format(p->out, " title=\"%s\"", help);
    put_element(p, ">", text, "</span>");
}

void put_label(struct page *p, enum state state, const char *text, const char *help)
{
    put_chip(p,
             state == STATE_CRITICAL  ? "bad"
             : state == STATE_UNKNOWN ? "calm"
                                      : "busy",
             text, help);
}

void put_diagnosis(struct page *p, enum state state, const struct diagnosis *diagnosis)
{
    if (diagnosis->kind != DIAGNOSIS_NONE)
        put_label(p, state, diagnosis_label(diagnosis->kind), diagnosis_help(diagnosis->kind));
}

void put_diagnosed(struct page *p, enum state state, const struct diagnosis *diagnosis,
                   const char *text)
{
    put_diagnosis(p, state, diagnosis);
    if (diagnosis->kind != DIAGNOSIS_NONE)
        put_text(p, page_is_html(p) ? " " : ": ");
    put_text(p, text);
}

void put_advice(struct page *p, const char *text)
{
    if (page_is_html(p))
        html_advice(p->out, text);
    else
        put_text(p, text);
}
