/* The pages: what is there under which address, in which format. Each is written once, by meaning
 * (page_writer.h); HTML, plain text, JSON and CSV come from that. They are whole without a script.
 * With one, the parts that have an id are replaced as they change: sse.c writes the page anew and
 * sends what is different. */
#ifndef STATUS_PAGE_H
#define STATUS_PAGE_H

#include "orchestrator/base/buf.h"
#include "orchestrator/status/view/locale.h"
#include "orchestrator/status/view/view.h"

enum {
    PAGE_ROWS_MAX = 100,   /* of one table; ?from=N has those behind */
    PAGE_JOURNAL_MAX = 50, /* lines of the journal on a page that is about something else */
    PAGE_SIZE_MAX = 4 << 20,
    PART_ID_SIZE = 48,
    PARTS_MAX = 1024
};

enum page_format { PAGE_HTML, PAGE_TEXT, PAGE_JSON, PAGE_CSV };

struct page_visitor {
    char name[NAME_SIZE]; /* "": anonymous */
    const char *role;
    char back[256]; /* the path to show after a login */
    bool can_log_in, can_log_out;
    bool cannot_act; /* The style hides the buttons, because all readers share the live updates. */
};

/* What an address asks for. All bytes that are not used are zero, so that two can be compared. */
struct page_request {
    char path[ID_SIZE + 16]; /* without the ending of a format */
    enum page_format format;
    char state[48];        /* "critical,warning", "!ok"; "": any */
    char service[ID_SIZE]; /* with '*'; likewise */
    char node[ID_SIZE];
    char label[128];      /* a selector */
    char search[ID_SIZE]; /* words that all occur in a name, address or label */
    char sort[16];        /* name, state or since; with '-' the other way round */
    char theme[8];        /* dark, light; "": as the reader's system has it */
    uint32_t from;        /* rows that are left out */
    char until[24];       /* a moment: only lines before it; "": up to now */
    int64_t until_ms;
    char range[8], graph[12]; /* of graphs: "24h", and the key of the only one; "": the default */
    struct locale locale;
    bool has_language, has_zone; /* the address names them, so links keep them */
    char period[16];             /* "30d", "2026-11"; "": the usual one */
    bool is_rechecked;           /* The reader has just asked for that. */
    bool is_compact;
    bool is_wall;                       /* for a screen that nobody sits at */
    const struct page_visitor *visitor; /* NULL in live updates, which readers share */
};

struct page_assets { /* versions in the addresses of style and script */
    const char *style_tag, *script_tag;
};

struct part { /* one element of a page, with that id */
    char id[PART_ID_SIZE];
    size_t begin, end; /* in the page */
    uint32_t outer;    /* the part around it: its place, plus 1; 0: none */
    /* Of a row: text that changes with time alone, and the minute that stands in for it when rows
     * are compared. 0: there is none. */
    size_t drift_begin, drift_end;
    int64_t drift_minute;
};

struct parts {
    struct part list[PARTS_MAX];
    uint32_t count;
};

/* Write a page; false: there is nothing at this address, and nothing was written. parts may be
 * NULL; they are those of HTML. The caller selects the locale before it builds the view. */
bool page_write(const struct view *view, const struct page_request *request,
                const struct page_assets *assets, struct parts *parts, struct buf *out);

/* Does a page need lines of the journal that are older than the newest? Then also which. */
struct archive_ask;
bool page_asks_older(const struct view *view, const struct page_request *request,
                     struct archive_ask *ask);

/* The moment that the address names; INT64_MAX: none. */
int64_t page_until(const struct page_request *request);

/* A page that is not in page_routes.h, and has only this body. */
struct page;
typedef void page_body_fn(struct page *p, const void *data);
void page_alone(const struct view *view, const struct page_request *request,
                const struct page_assets *assets, const char *title, page_body_fn *body,
                const void *data, struct buf *out);

/* A page that says why there is none. */
void page_error(const struct view *view, const struct page_request *request,
                const struct page_assets *assets, uint32_t status, const char *message,
                struct buf *out);

/* Cut the ending that names a format off a path: ".json", ".csv", ".txt". False: it has none. */
bool page_take_ending(char *path, enum page_format *format);

/* Does the page show what would happen after a failure? Writes which one. */
struct failure;
bool page_shows_forecast(const struct core *core, const struct page_request *request,
                         struct failure *failure);

#endif
