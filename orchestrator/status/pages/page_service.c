/* One service: where it is, why, who could take over, what its checks see. One node likewise. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/status/fleet/discovered.h"
#include "orchestrator/status/pages/page_charts.h"
#include "orchestrator/status/pages/page_graph.h"
#include "orchestrator/status/pages/pages.h"
#include "orchestrator/status/view/lease_wait.h"
#include "orchestrator/status/view/stops.h"

#include <string.h>

static void put_site(struct page *p, uint8_t site)
{
    if (site != NO_SITE)
        put_text(page_fact(p, "site", "Site"), site_name(p->view->core, site));
}

enum { NAMES_MAX = 16 };

/* ---------------------------------------------------------------- the head */

static void service_facts(struct page *p, int32_t service)
{
    const struct service *s = core_service(p->view->core, service);
    const char *phase = core_service_phase(p->view->core, service);
    char stop[LINE_SIZE];
    page_facts(p, "service");
    if (stops_describe(p->view->core, service, stop)[0] != '\0')
        put_text(page_fact(p, "stop", "On request"), stop);
    put_active(page_fact(p, "active", "Active on"), service);
    put_site(p, site_of_service(p->view->core, core_service(p->view->core, service)));
    put_vips(page_fact(p, "addresses", "Addresses"), service, 8);
    put_time(page_fact(p, "since", "Since"), view_service_since(p->view, service));
    page_fact(p, "phase", "In progress");
    if (strcmp(phase, "steady") == 0 || strcmp(phase, "stopped") == 0)
        put_dim(p, "nothing");
    else
        put_chip(p, "busy", _(phase),
                 ledger_is_moving(s) ? ledger_move_help(s) : _("what is in progress"));
    put_time(page_fact(p, "moved", "Last move"),
             moves_last_wall_ms(&p->view->feed->machine.moves, p->view->core, service));
    if (s->is_observed)
        put_chip(page_fact(p, "mode", "Mode"), "busy", _("observed only"),
                 _("Ephor reports what it would do but does not act"));
    graph_uptimes(p, ARCHIVE_SERVICE, service);
    page_facts_end(p);
}

void piece_day(struct page *p, enum archive_kind kind, int32_t object)
{
    struct past_span spans[PAST_SPANS];
    if (!page_is_html(p) || archive_spans(p->view->feed->archive, kind, object, spans) == 0)
        return;
    html_format(p->out, "<figure class=\"days\"><figcaption>%s</figcaption>", _("Last 24 hours"));
    graph_states(p, kind, object);
    graph_holders(p, kind, object);
    buf_text(p->out, "</figure>\n");
}

static void service_head(struct page *p, int32_t service)
{
    struct object object = OBJECT_NONE;
    object.service = service;
    piece_head(p, &object, view_service_state(p->view, service),
               service_name(core_service(p->view->core, service)));
    page_section(p, "facts", "");
    service_facts(p, service);
    piece_day(p, ARCHIVE_SERVICE, service);
    page_section_end(p);
}

/* ---------------------------------------------------------------- why */

static void service_why(struct page *p, int32_t service)
{
    static const struct heading columns[] = {
        {"rule", N_("Rule")}, {"found", N_("Finding")}, {"settles", N_("Effect")}, {NULL, NULL}};
    struct explanation list[EXPLANATIONS_MAX];
    uint32_t count = lease_wait_explain(p->view, service, list);
    page_section(p, "why", "Why");
    page_table(p, "why", "The rules in the order of their evaluation", columns);
    for (uint32_t i = 0; i < count; i++) {
        const struct explanation *e = &list[i];
        char rule[64];
        text_format(rule, sizeof(rule), "%d %s", (int)e->rule, rule_name(e->rule));
        page_row(p, "", 0, e->decides ? "decides" : "");
        put_chip(page_cell(p), e->decides ? "now" : "calm", rule, rule_help(e->rule));
        put_text(page_cell(p), e->text);
        put_text(page_cell(p), e->decides ? _("decides") : "");
    }
    page_table_end(p);
    page_section_end(p);
}

/* ---------------------------------------------------------------- members */

static void member_now(struct page *p, int32_t i)
{
    const struct member *m = core_member(p->view->core, i);
    bool is_active = core_is_active(p->view->core, i);
    char reason[TEXT_SIZE], text[TEXT_SIZE];
    struct diagnosis diagnosis;
    if (ledger_is_busy(m)) {
        put_chip(p, "busy", _(ledger_member_name(m)), "");
        put(p, " ");
    }
    if (membership_of(p->view->core, i) != MEMBERSHIP_SERVING) {
        put_chip(p, membership_is_excused(p->view->core, i) ? "busy" : "bad",
                 _(membership_name(membership_of(p->view->core, i))), "");
        put(p, " ");
    }
    view_diagnose_member(p->view, i, &diagnosis);
    put_diagnosed(p, view_member_state(p->view, i), &diagnosis, "");
    if (election_excuses_member(p->view->core, i))
        put_text(p, _("a working secondary"));
    else if (!view_is_fit(p->view, i, reason) && !is_active)
        put(p, "not fit: %s", reason);
    else if (core_member_text(p->view->core, i, text)[0] != '\0')
        put_text(p, text);
    else
        put_text(p, is_active ? _("serves") : _("fit to take over"));
    if (core_is_ready(p->view->core, i, reason))
        return;
    put(p, " ");
    put_chip(p, "bad", _("not ready"), _("it takes over only if no other member can"));
    put(p, " %s", reason);
}

static void member_row(struct page *p, int32_t i, bool is_by_service)
{
    const struct member *m = core_member(p->view->core, i);
    page_row(p, "member", i, core_is_active(p->view->core, i) ? "active" : "");
    page_cell(p);
    if (is_by_service)
        put_service(p, m->service);
    else
        put_node(p, m->node);
    page_cell(p);
    if (core_is_idle(p->view->core, i) && (page_is_html(p) || p->request->format == PAGE_TEXT))
        put_dim(p, "stopped");
    else
        put_state(p, view_member_state(p->view, i));
    page_cell(p);
    if (core_is_active(p->view->core, i))
        put_chip(p, "good", _("active"), _("it serves"));
    else
        put_dim(p, "standby");
    put_number(page_cell(p), m->priority);
    member_now(page_cell(p), i);
    put_time(page_cell(p), view_wall_ms(p->view, onset_of_member(p->view->core, m)));
}

static void service_members(struct page *p, int32_t service)
{
    static const struct heading columns[] = {{"node", N_("Node")}, {"state", N_("State")},
                                             {"role", N_("Role")}, {"priority", N_("Priority")},
                                             {"now", N_("Now")},   {"since", N_("Since")},
                                             {NULL, NULL}};
    const struct service *s = core_service(p->view->core, service);
    page_section(p, "members", "Members");
    page_table(p, "members", "The nodes on which it can run", columns);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        member_row(p, i, false);
    page_table_end(p);
    page_section_end(p);
}

/* ---------------------------------------------------------------- checks, journal */

void piece_checks(struct page *p, const struct checks *checks)
{
    bool are_there = checks->count > 0;
    page_section(p, "checks", are_there ? "Checks" : NULL);
    if (are_there)
        table_checks(p, checks->list, checks->count);
    page_more(p, checks->count + checks->left_out, checks->count);
    page_section_end(p);
}

void piece_sights(struct page *p, const struct checks *checks)
{
    bool are_there = checks->count > 0;
    page_section(p, "sights", are_there ? "Results by controller" : NULL);
    if (are_there)
        table_sights(p, checks->list, checks->count);
    page_section_end(p);
}

static struct checks service_checks(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct checks checks = {.count = 0};
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        checks_add_list(&checks, core, core_member(core, i)->checks);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        checks_add_list(&checks, core, core_vip(core, i)->checks);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        checks_add_list(&checks, core, core_node(core, core_member(core, i)->node)->checks);
    return checks;
}

void piece_journal(struct page *p, const char *const *names, uint32_t rows_max)
{
    page_section(p, "journal", "Journal");
    table_journal(p, names, rows_max);
    if (page_is_html(p)) {
        page_paragraph(p, "rest");
        put(p, "Complete history: ");
        put_link(p, "/events?service=", names[0], _("journal"));
        put(p, ", ");
        put_link(p, "/reports?service=", names[0], _("incidents"));
        page_paragraph_end(p);
    }
    page_section_end(p);
}

/* What happened to the service and to its addresses. */
static void service_journal(struct page *p, int32_t service)
{
    const struct core *core = p->view->core;
    const char *names[NAMES_MAX + 1] = {service_name(core_service(core, service))};
    size_t count = 1;
    for (int32_t i = core_service(core, service)->vips; i != NONE && count < NAMES_MAX;
         i = core_vip(core, i)->next)
        names[count++] = core_vip(core, i)->name;
    piece_journal(p, names, PAGE_JOURNAL_MAX);
}

bool page_service(struct page *p, const char *name)
{
    int32_t service = core_find_service(p->view->core, name);
    if (service == NONE)
        return false;
    struct checks checks = service_checks(p->view->core, service);
    service_head(p, service);
    if (p->request->format != PAGE_CSV) /* its only table is that of the members */
        piece_checks(p, &checks);
    service_members(p, service);
    piece_notifications(p, name);
    piece_charts(p);
    piece_service_forecast(p, service);
    service_why(p, service);
    piece_sights(p, &checks);
    graph_history(p, ARCHIVE_SERVICE, service);
    piece_incidents(p, service);
    service_journal(p, service);
    return true;
}

/* ---------------------------------------------------------------- a node */

static void fact_parents(struct page *p, const struct node *node)
{
    if (node->parents[0] == NONE)
        return;
    page_fact(p, "parents", "Behind");
    for (size_t k = 0; k < PARENTS_MAX && node->parents[k] != NONE; k++) {
        put_text(p, k == 0 ? "" : ", ");
        put_node(p, node->parents[k]);
    }
}

static void fact_source(struct page *p, int32_t i)
{
    if (view_discovered(p->view, i) == NULL)
        return;
    put_link(page_fact(p, "source", "Source"), "/discovery", "",
             view_discovered(p->view, i)->source);
    put(p, ": %s", discovered_describe(discovered_listing(p->view, i)));
}

static void fact_lease_program(struct page *p, const struct channel *channel)
{
    if (channel == NULL || channel->lease_program[0] == '\0')
        return;
    page_fact(p, "lease_program", "Leases held by");
    if (strcmp(channel->lease_program, "shell") == 0)
        put(p, "a shell script");
    else
        put_code(p, channel->lease_program);
}

static void node_facts(struct page *p, int32_t i)
{
    const struct node *node = core_node(p->view->core, i);
    const struct channel *channel = feed_channel(p->view->feed, i);
    page_facts(p, "node");
    put_node_address(page_fact(p, "address", "Address"), i);
    put_site(p, node->site);
    put_reach(page_fact(p, "reach", "Reach"), i, true);
    fact_parents(p, node);
    fact_source(p, i);
    page_fact(p, "holds", "Holds");
    for (uint32_t h = 0; channel != NULL && h < channel->holding_count && h <= PAGE_ROWS_MAX; h++) {
        put_text(p, h == 0 ? "" : ", ");
        put_code(p, h < PAGE_ROWS_MAX ? channel->holding[h] : "\xe2\x80\xa6");
    }
    if (channel == NULL || channel->holding_count == 0)
        put_dim(p, "no address");
    fact_lease_program(p, channel);
    put_time(page_fact(p, "since", "Since"), view_wall_ms(p->view, onset_of_node(node)));
    put_maintenance(page_fact(p, "maintenance", "Maintenance"), i);
    if (!node->in_maintenance)
        put_dim(p, "no");
    graph_uptimes(p, ARCHIVE_NODE, i);
    page_facts_end(p);
}

static void node_members(struct page *p, int32_t node)
{
    static const struct heading columns[] = {{"service", N_("Service")},
                                             {"state", N_("State")},
                                             {"role", N_("Role")},
                                             {"priority", N_("Priority")},
                                             {"now", N_("Now")},
                                             {"since", N_("Since")},
                                             {NULL, NULL}};
    const struct core *core = p->view->core;
    uint32_t count = 0;
    bool is_empty = core_node(core, node)->members == NONE;
    page_section(p, "members", is_empty ? NULL : N_("Services that can run there"));
    page_table(p, "members", "Services that can run there", columns);
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        if (count++ < PAGE_ROWS_MAX)
            member_row(p, i, true);
    page_table_end(p);
    if (count > PAGE_ROWS_MAX) {
        page_paragraph(p, "rest");
        put(p, "And %u more.", count - PAGE_ROWS_MAX);
        put_text(p, " ");
        put_link(p, "/services?node=", core_node(core, node)->name,
                 page_is_html(p) ? _("Show all") : "");
        page_paragraph_end(p);
    }
    page_section_end(p);
}

enum { MONITORED_JOURNAL_ROWS = 6 };

static void write_monitored_facts(struct page *p, int32_t i)
{
    const struct node *node = core_node(p->view->core, i);
    page_facts(p, "node");
    put_node_address(page_fact(p, "address", "Address"), i);
    put_site(p, node->site);
    if (!node->is_seen_only && (!node_is_reached(node) || node->reach_text[0] != '\0'))
        put_reach(page_fact(p, "reach", "SSH"), i, false);
    fact_parents(p, node);
    fact_source(p, i);
    put_time(page_fact(p, "since", "Since"), view_wall_ms(p->view, onset_of_node(node)));
    if (node->in_maintenance)
        put_maintenance(page_fact(p, "maintenance", "Maintenance"), i);
    graph_uptimes(p, ARCHIVE_NODE, i);
    page_facts_end(p);
}

/* A node that runs no service needs no terms of failover. */
static void piece_monitored_node(struct page *p, int32_t node, const struct checks *checks)
{
    const char *name = core_node(p->view->core, node)->name;
    page_section(p, "facts", "");
    write_monitored_facts(p, node);
    piece_day(p, ARCHIVE_NODE, node);
    page_section_end(p);
    piece_checks(p, checks);
    piece_nodes_behind(p, node);
    page_markup(p, "<div class=\"tiled\">\n");
    piece_charts(p);
    page_markup(p, "</div>\n");
    piece_notifications(p, name);
    if (page_has_controllers(p))
        piece_sights(p, checks);
    piece_journal(p, (const char *const[]){name, NULL}, MONITORED_JOURNAL_ROWS);
}

bool page_node(struct page *p, const char *name)
{
    const struct core *core = p->view->core;
    int32_t node = core_find_node(core, name);
    struct checks checks = {.count = 0};
    if (node == NONE)
        return false;
    struct object object = OBJECT_NONE;
    object.node = node;
    checks_add_list(&checks, core, core_node(core, node)->checks);
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        checks_add_list(&checks, core, core_member(core, i)->checks);
    piece_head(p, &object, view_node_state(p->view, node), name);
    if (page_is_html(p) && core_node(core, node)->members == NONE) {
        piece_monitored_node(p, node, &checks);
        return true;
    }
    page_section(p, "facts", "");
    node_facts(p, node);
    piece_day(p, ARCHIVE_NODE, node);
    page_section_end(p);
    if (p->request->format != PAGE_CSV) { /* its only table is that of the members */
        piece_checks(p, &checks);
        piece_nodes_behind(p, node);
    }
    node_members(p, node);
    piece_notifications(p, name);
    piece_charts(p);
    piece_node_forecast(p, node);
    piece_sights(p, &checks);
    piece_journal(p, (const char *const[]){name, NULL}, PAGE_JOURNAL_MAX);
    return true;
}
