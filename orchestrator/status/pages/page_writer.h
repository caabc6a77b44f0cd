/* Writing a page by meaning; for page_*.c. The same calls make HTML, text of 80 columns, JSON and
 * CSV (of which the first table is all there is).
 *
 * A section has an id and lives: so do rows. Within a cell, a fact or a paragraph stand words:
 * put_*. A row, a cell or a fact ends where the next one begins, or with its table or list.
 *
 * Translation (base/translate.h): the titles of sections, tables, columns and facts, the text of
 * put_turn and the formats of put, put_dim and page_note are translated here; mark those in arrays,
 * and the second one of "a ? b : c", with N_(). All other texts are written as given: pass
 * _("text"). */
#ifndef STATUS_PAGE_WRITER_H
#define STATUS_PAGE_WRITER_H

#include "orchestrator/base/grid.h"
#include "orchestrator/base/jsonw.h"
#include "orchestrator/status/pages/html.h"
#include "orchestrator/status/pages/page.h"

struct heading {
    const char *key;   /* in JSON and CSV; NULL ends the list */
    const char *title; /* for people; the same pointer as key: a name, which is not translated */
};

struct page {
    const struct view *view;
    const struct page_request *request;
    struct buf *out;
    struct parts *parts; /* NULL: nobody asks for them */
    uint32_t section;    /* the place of the open one in parts, plus 1; 0: none */
    uint32_t row;        /* likewise */
    const struct heading *columns;
    uint32_t column; /* how many cells of the row have begun */
    const char *key; /* of the open cell or fact; NULL: there is none */
    struct buf cell;
    struct grid grid; /* text: the open table or list of facts */
    bool is_number;
    bool is_settled;  /* the cell has a state, and that is all that programs want of it */
    bool has_table;   /* there was one */
    bool has_heading; /* likewise, of the first order */
    struct jsonw json;
};

void page_open(struct page *p, const struct view *view, const struct page_request *request,
               struct parts *parts, struct buf *out);
void page_close(struct page *p);

static inline bool page_is_html(const struct page *p)
{
    return p->request->format == PAGE_HTML;
}

/* Is this a page for people, about an installation without services? */
static inline bool page_only_monitors(const struct page *p)
{
    return page_is_html(p) && p->view->core != NULL && p->view->core->shape.services == 0;
}

/* Writes tags, which the formats other than HTML omit. */
void page_markup(struct page *p, const char *html);

/* An element of the caller's that lives, from its first byte to its last. */
void page_part(struct page *p, const char *id);
void page_part_end(struct page *p);

/* A section; title "": it needs none; NULL: there is nothing in it now. */
void page_section(struct page *p, const char *id, const char *title);
void page_section_end(struct page *p);

/* The name of what the page is about, with its state. */
void page_title(struct page *p, enum state state, const char *name);

/* People read the word in place of the state. */
void page_title_word(struct page *p, enum state state, const char *name, const char *word);

/* A table within a section. key names it in JSON. The first column names the row. */
void page_table(struct page *p, const char *key, const char *caption,
                const struct heading *columns);
void page_table_end(struct page *p);

/* id and number name the part: "service-3"; id "": it does not live by itself. */
void page_row(struct page *p, const char *id, int64_t number, const char *classes);

/* What the open row has from this offset of the page up to here changes with time alone, so it
 * causes only one live update a minute. */
void page_row_drifts(struct page *p, size_t begin);

/* Returns p, like page_fact, so that a simple cell is put_text(page_cell(p), name). */
struct page *page_cell(struct page *p);

/* Some facts, each with a title. */
void page_facts(struct page *p, const char *key);
struct page *page_fact(struct page *p, const char *key, const char *title);
void page_facts_end(struct page *p);

/* A paragraph: for people, in HTML and text. */
void page_paragraph(struct page *p, const char *classes);
void page_paragraph_end(struct page *p);

/* Writes a whole paragraph of plain words. */
void page_note(struct page *p, const char *classes, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Writes "And 3 more." if the table above does not show all rows. */
void page_more(struct page *p, uint32_t count, uint32_t shown);

/* ---- words */

void put_text(struct page *p, const char *text);
void put(struct page *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void put_number(struct page *p, int64_t number);
void put_state(struct page *p, enum state state);
void put_time(struct page *p, int64_t wall_ms); /* how long ago */
void put_date(struct page *p, int64_t wall_ms); /* in the reader's zone; ISO 8601 for programs */
void put_until(struct page *p, int64_t until_ms);
void put_strong(struct page *p, const char *text);
void put_dim(struct page *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void put_code(struct page *p, const char *text);

/* Returns the path of http.url, with which each link and each action of a form has to begin. */
const char *page_base(const struct page *p);

/* A word with a tone: "good", "busy", "bad", "calm"; help is shown when it is pointed at. */
void put_chip(struct page *p, const char *tone, const char *text, const char *help);
void put_link(struct page *p, const char *folder, const char *name, const char *text);

/* Encodes a name for an address. The slashes of a check's identity stay. */
void page_write_path(struct buf *out, const char *name);

/* For an address or a GET form that the caller writes itself: ?lang=, ?tz= and ?theme= as the
 * reader chose them. A form in which times are typed always names its zone. */
void page_keep_choices(struct page *p, bool has_query);
void page_form_choices(struct page *p, bool has_times);
const char *page_zone(const struct page *p); /* "Europe/Berlin", "UTC" */

/* The same page, but for one thing that its address says. */
void put_turn(struct page *p, const char *key, const char *value, const char *text);
void put_service(struct page *p, int32_t service);
void put_node(struct page *p, int32_t node); /* NONE: "nobody" */
void put_vip(struct page *p, int32_t vip, const char *text);
void put_check(struct page *p, int32_t check);
void put_object(struct page *p, const char *name); /* any of these, or a text about one */

/* A label in the colour of the state that it explains. */
void put_label(struct page *p, enum state state, const char *text, const char *help);
void put_diagnosis(struct page *p, enum state state, const struct diagnosis *diagnosis);
void put_diagnosed(struct page *p, enum state state, const struct diagnosis *diagnosis,
                   const char *text);

/* The next step of a diagnosis. In HTML its 'quoted commands' are set as code. */
void put_advice(struct page *p, const char *text);

#endif
