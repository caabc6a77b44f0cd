/* Which services, nodes, checks or addresses a page shows, and in which order: as its address asks
 * for, the worst first where it does not say. */
#ifndef STATUS_PAGE_LIST_H
#define STATUS_PAGE_LIST_H

#include "orchestrator/status/list_columns.h"
#include "orchestrator/status/pages/page_writer.h"

enum list_kind {
    LIST_SERVICES,
    LIST_NODES,
    LIST_CHECKS,
    LIST_VIPS,
    LIST_SERVERS,   /* the nodes that are members of services */
    LIST_MONITORED, /* the other nodes */
};

struct listed {
    int32_t index;
    enum state state;
    int64_t since_ms;
    const char *name;
};

struct list {
    enum list_kind kind;
    struct listed *items;
    uint32_t count;       /* that are asked for */
    uint32_t total;       /* that there are */
    uint32_t from, until; /* those that are shown: at least from, below until */
};

/* Fill the list; at most rows_max are shown. Close it afterwards. */
void list_open(struct list *list, const struct page *p, enum list_kind kind, uint32_t rows_max);
void list_close(struct list *list);

/* How the objects of one kind appear in a table. */
struct listing {
    enum list_kind kind;
    const char *id, *title, *plural; /* Mark the last two with N_(). */
    const struct heading *columns;
    void (*write_row)(struct page *p, int32_t i);
};

/* Writes a table with at most rows_max of the objects that the address asks for. */
void list_table(struct page *p, const struct listing *listing, uint32_t rows_max);

uint32_t list_count(const struct core *core, enum list_kind kind); /* without any filter */

/* Would it have a row? */
bool list_has_any(const struct page *p, enum list_kind kind);

/* "3 of 10000 services", and links to those before and behind; nothing if all are there.
 * Mark plural with N_(). */
void list_report_rest(struct page *p, const struct list *list, const char *plural);

/* The fields with which people fill in the address. */
void list_form(struct page *p, const char *path);

/* Is text one of these patterns, with '*' for any letters? Patterns are separated by commas; '!' in
 * front of all turns the answer round. "" fits everything. */
bool list_fits(const char *patterns, const char *text);

#endif
