/* One address: who holds it, under which lease, who sees it there, and where it was. */
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/status/pages/page_graph.h"
#include "orchestrator/status/pages/pages.h"
#include "orchestrator/status/view/findings.h"

static void vip_facts(struct page *p, int32_t i)
{
    const struct vip *vip = core_vip(p->view->core, i);
    page_facts(p, "vip");
    put_code(page_fact(p, "address", "Address"), vip->address);
    put_phase(page_fact(p, "phase", "Phase"), i);
    put_node(page_fact(p, "holder", "Held by"), vip->holder);
    put_vip_service(page_fact(p, "service", "Service"), vip);
    put_text(page_fact(p, "interface", "Interface"), vip->interface);
    put_lease(page_fact(p, "lease", "Lease"), vip);
    put_time(page_fact(p, "since", "Since"), view_wall_ms(p->view, vip->since_ms));
    graph_uptimes(p, ARCHIVE_VIP, i);
    page_facts_end(p);
}

static enum state vip_state(const struct view *view, int32_t i)
{
    const struct vip *vip = core_vip(view->core, i);
    bool is_well = view_vip_is_in_place(view, vip) && !vip_is_down(view->core, vip);
    enum state state = is_well ? STATE_OK : STATE_WARNING;
    for (uint32_t k = 0; k < view->problem_total; k++)
        if (view->findings[k].about.vip == i && state_is_worse(view->findings[k].state, state))
            state = view->findings[k].state;
    return state;
}

bool page_vip(struct page *p, const char *name)
{
    const struct core *core = p->view->core;
    int32_t i = core_find_vip(core, name);
    struct checks checks = {.count = 0};
    if (i == NONE)
        return false;
    const struct vip *vip = core_vip(core, i);
    struct object object = OBJECT_NONE;
    object.vip = i;
    piece_head(p, &object, vip_state(p->view, i), vip->name);
    page_section(p, "facts", "");
    vip_facts(p, i);
    piece_day(p, ARCHIVE_VIP, i);
    page_section_end(p);
    checks_add_list(&checks, core, vip->checks);
    piece_checks(p, &checks);
    piece_notifications(p, name);
    piece_sights(p, &checks);
    graph_history(p, ARCHIVE_VIP, i);
    piece_journal(p, (const char *const[]){vip->name, vip->address, NULL}, PAGE_JOURNAL_MAX);
    return true;
}
