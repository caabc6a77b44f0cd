/* The overview, and the lists of all services, nodes, checks and addresses. */
#include "orchestrator/status/pages/pages.h"

#include <string.h>

enum { OVERVIEW_ROWS = 50, OVERVIEW_LINES = 12 };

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
    page_section(p, "services", "Services");
    list_table(p, &service_listing, OVERVIEW_ROWS);
    page_section_end(p);
    if (p->request->is_wall)
        return true;
    piece_sources(p);
    page_markup(p, "<div class=\"two\">\n");
    page_section(p, "nodes", "Nodes");
    list_table(p, &node_listing, OVERVIEW_ROWS);
    page_section_end(p);
    page_section(p, "journal", "Newest events");
    table_journal(p, (const char *const[]){NULL}, OVERVIEW_LINES);
    page_section_end(p);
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
        page_section(p, listings[i]->id, listings[i]->title);
        list_form(p, p->request->path);
        list_table(p, listings[i], PAGE_ROWS_MAX);
        page_section_end(p);
        return true;
    }
    return false;
}
