/* The overview, and the lists of all services, nodes, checks and addresses. */
#include "orchestrator/status/pages/pages.h"

#include <string.h>

enum { OVERVIEW_ROWS = 50, OVERVIEW_LINES = 12 };

static void write_listing(struct page *p, const struct listing *listing)
{
    page_section(p, listing->id, listing->title);
    list_table(p, listing, OVERVIEW_ROWS);
    page_section_end(p);
}

static void write_events(struct page *p)
{
    page_section(p, "journal", "Newest events");
    table_journal(p, (const char *const[]){NULL}, OVERVIEW_LINES);
    page_section_end(p);
}

/* Programs get the same tables from every installation, and people only those that have rows. */
bool page_overview(struct page *p, const char *name)
{
    if (p->request->is_wall && page_is_html(p))
        return page_wall(p, name);
    piece_banner(p, BANNER_FULL);
    piece_problems(p);
    if (p->view->core == NULL) {
        piece_processes(p);
        return true;
    }
    page_markup(p, "<div class=\"toolbar\">");
    piece_label_filter(p);
    piece_actions(p, &OBJECT_NONE, "");
    page_markup(p, "</div>\n");
    piece_roll(p);
    if (!page_only_monitors(p))
        write_listing(p, &service_listing);
    if (p->request->is_wall)
        return true;
    piece_sources(p);
    if (page_is_html(p) && list_count(p->view->core, LIST_MONITORED) > 0)
        write_listing(p, &monitored_listing);
    if (page_only_monitors(p)) {
        write_events(p);
        return true;
    }
    page_markup(p, "<div class=\"two\">\n");
    write_listing(p, page_is_html(p) ? &server_listing : &node_listing);
    write_events(p);
    page_markup(p, "</div>\n");
    return true;
}

/* The path of the page is the id of its listing. */
bool page_objects(struct page *p, const char *name)
{
    static const struct listing *const listings[] = {&service_listing, &node_listing, &vip_listing,
                                                     &check_listing};
    (void)name;
    for (size_t i = 0; i < sizeof(listings) / sizeof(listings[0]); i++) {
        if (strcmp(p->request->path + 1, listings[i]->id) != 0)
            continue;
        const struct listing *listing = listings[i] == &node_listing && page_only_monitors(p)
                                            ? &monitored_listing
                                            : listings[i];
        page_section(p, listing->id, listing->title);
        list_form(p, p->request->path);
        list_table(p, listing, PAGE_ROWS_MAX);
        page_section_end(p);
        return true;
    }
    return false;
}
