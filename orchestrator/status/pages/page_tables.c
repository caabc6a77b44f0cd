/* The tables of services, nodes and addresses. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/status/pages/page_graph.h"
#include "orchestrator/status/pages/page_pieces.h"
#include "orchestrator/status/view/stops.h"

#include <string.h>

/* ---------------------------------------------------------------- words about a service */

void put_active(struct page *p, int32_t service)
{
    const struct core *core = p->view->core;
    const struct service *s = core_service(core, service);
    uint32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (!core_is_active(core, i))
            continue;
        put_text(p, count++ == 0 ? "" : ", ");
        put_node(p, core_member(core, i)->node);
    }
    if (count == 0)
        put_chip(p, stops_is_quiet(core, service) ? "calm" : "bad", _("nowhere"),
                 _("no member is active"));
}

void put_vips(struct page *p, int32_t service, uint32_t max)
{
    const struct core *core = p->view->core;
    const struct service *s = core_service(core, service);
    uint32_t count = 0;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        bool is_elsewhere = s->is_spread || (s->active != NONE && vip->holder != NONE &&
                                             vip->holder != core_member(core, s->active)->node);
        char help[LINE_SIZE];
        if (count++ >= max)
            continue;
        put_text(p, count == 1 ? "" : ", ");
        put_vip(p, i, vip->address);
        if (is_elsewhere && vip->holder != NONE)
            put(p, " on %s", core_node(core, vip->holder)->name);
        if (view_vip_phase(p->view, vip) == VIP_HELD)
            continue;
        put(p, " ");
        put_chip(p, view_vip_is_in_place(p->view, vip) ? "calm" : "busy",
                 _(vip_phase_name(view_vip_phase(p->view, vip))), view_vip_help(p->view, i, help));
    }
    if (count > max)
        put(p, " and %u more", count - max);
    if (count == 0)
        put_dim(p, "none");
}

/* Could another one take over, and which? */
static void put_standby(struct page *p, int32_t service)
{
    const struct core *core = p->view->core;
    const struct service *s = core_service(core, service);
    int32_t best = fit_best(core, service, s->active), working = 0;
    char reason[TEXT_SIZE];
    if (s->is_stopped) {
        put_dim(p, "not needed");
    } else if (p->view->loss.is_lost) {
        put_dim(p, "not known without a leader");
    } else if (pool_of(core, s)->is_pool) {
        char size[LINE_SIZE];
        put_text(p, pool_describe(core, s, size));
    } else if (s->is_spread) {
        for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
            working += health_serves(health_of_member(core, i));
        put(p, "%d of %d members work", working, s->member_count);
    } else if (s->member_count < 2) {
        put_dim(p, "has only one member");
    } else if (best == NONE) {
        put_chip(p, "bad", _("none is fit"), _("no other member can take over at the moment"));
    } else if (!core_is_ready(core, best, reason)) {
        put_node(p, core_member(core, best)->node);
        put(p, " ");
        put_chip(p, "bad", _("not ready"), reason);
        put(p, " %s", reason);
    } else if (health_of_member(core, best).serving == SERVING_PARTLY) {
        put_node(p, core_member(core, best)->node);
        put(p, " fails some requests");
    } else {
        put_node(p, core_member(core, best)->node);
        put(p, " is ready");
    }
}

/* ---------------------------------------------------------------- services */

static void put_service_state(struct page *p, int32_t service)
{
    const struct service *s = core_service(p->view->core, service);
    const char *phase = core_service_phase(p->view->core, service);
    char stop[LINE_SIZE];
    bool is_for_people = page_is_html(p) || p->request->format == PAGE_TEXT;
    if (is_for_people && stops_is_quiet(p->view->core, service)) {
        put_chip(p, "calm", stops_describe(p->view->core, service, stop), "");
        return;
    }
    put_state(p, view_service_state(p->view, service));
    if (strcmp(phase, "steady") != 0) {
        put(p, " ");
        put_chip(p, "busy", _(phase), _("what is in progress"));
    }
    if (s->is_observed) {
        put(p, " ");
        put_chip(p, "calm", _("observed only"),
                 _("Ephor reports what it would do but does not act"));
    }
}

static void service_row(struct page *p, int32_t i)
{
    page_row(p, "service", i, state_name(view_service_state(p->view, i)));
    PAGE_CELLS(SERVICE_COLUMNS);
}

static const struct heading service_columns[] = {PAGE_HEADINGS(SERVICE_COLUMNS)};
const struct listing service_listing = {LIST_SERVICES,  "services",      N_("Services"),
                                        N_("services"), service_columns, service_row};

/* ---------------------------------------------------------------- nodes */

void put_reach(struct page *p, int32_t i, bool has_time)
{
    const struct node *node = core_node(p->view->core, i);
    const struct channel *channel = feed_channel(p->view->feed, i);
    if (node_is_condemned(node)) {
        put_chip(p, "bad", _(fence_name((enum fence)node->fence)),
                 fence_help((enum fence)node->fence));
        put(p, " ");
    }
    if (node_is_unreachable(node)) {
        put_chip(p, "bad", _("unreachable"), _("no command can be run there"));
        put(p, " %s", node->reach_text);
    } else if (node->is_seen_only) {
        put_dim(p, "only monitored");
    } else if (!node_is_reached(node)) {
        put(p, "not reached yet");
    } else if (channel != NULL && !channel->is_up) {
        put_text(p, channel->text);
    } else if (has_time && channel != NULL && channel->rtt_us > 0) {
        put(p, "%lld.%d ms", (long long)(channel->rtt_us / 1000),
            (int)(channel->rtt_us % 1000 / 100));
    } else {
        put(p, "reached");
    }
    if (node_is_reached(node) && node->reach_text[0] != '\0') /* what it lacks */
        put(p, "; %s", node->reach_text);
}

/* The services that are active there. */
static void put_services(struct page *p, int32_t node)
{
    const struct core *core = p->view->core;
    uint32_t count = 0;
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        if (!core_is_active(core, i) || count++ >= 4)
            continue;
        put_text(p, count == 1 ? "" : ", ");
        put_service(p, core_member(core, i)->service);
    }
    if (count > 4)
        put(p, " and %u more", count - 4);
    if (count == 0)
        put_dim(p, "nothing");
}

void put_maintenance(struct page *p, int32_t i)
{
    const struct node *node = core_node(p->view->core, i);
    if (!node->in_maintenance)
        return;
    put_chip(p, "busy", _("\xe2\x80\x96 maintenance"),
             _("services move away from it, and no new ones move to it"));
    put(p, " by %s%s%s, for ", node->maintenance_author, node->maintenance_reason[0] ? ": " : "",
        node->maintenance_reason);
    put_time(p, view_wall_ms(p->view, node->maintenance_since_ms));
    put_until(p, node->maintenance_until_ms);
}

/* Only HTML names ephor-node: scripts find it in the field lease_program of the API. */
static void put_listed_reach(struct page *p, int32_t i)
{
    const struct channel *channel = feed_channel(p->view->feed, i);
    put_reach(p, i, !page_is_html(p));
    if (!page_is_html(p) || channel == NULL || strcmp(channel->lease_program, "ephor-node") != 0)
        return;
    put_text(p, " ");
    put_dim(p, "with ephor-node");
}

void put_node_address(struct page *p, int32_t i)
{
    const struct node *node = core_node(p->view->core, i);
    put_text(p, node->is_local ? _("this machine") : node->address);
}

static void node_row(struct page *p, int32_t i)
{
    page_row(p, "node", i, state_name(view_node_state(p->view, i)));
    PAGE_CELLS(NODE_COLUMNS);
}

static const struct heading node_columns[] = {PAGE_HEADINGS(NODE_COLUMNS)};
const struct listing node_listing = {LIST_NODES,  "nodes",      N_("Nodes"),
                                     N_("nodes"), node_columns, node_row};
const struct listing server_listing = {LIST_SERVERS, "nodes",      N_("Nodes"),
                                       N_("nodes"),  node_columns, node_row};

void piece_nodes_behind(struct page *p, int32_t parent)
{
    static const enum state worst_first[] = {STATE_CRITICAL, STATE_UNKNOWN, STATE_WARNING,
                                             STATE_OK};
    const struct core *core = p->view->core;
    uint32_t count = 0, rows = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        count += node_has_parent(core_node(core, i), parent);
    page_section(p, "behind", count == 0 ? NULL : N_("Nodes behind it"));
    if (count > 0) {
        page_table(p, "behind", "Nodes behind it", node_columns);
        for (size_t k = 0; k < 4; k++)
            for (int32_t i = 0; i < core_node_count(core) && rows < PAGE_ROWS_MAX; i++)
                if (node_has_parent(core_node(core, i), parent) &&
                    view_node_state(p->view, i) == worst_first[k]) {
                    node_row(p, i);
                    rows++;
                }
        page_table_end(p);
    }
    page_more(p, count, rows);
    page_section_end(p);
}

/* ---------------------------------------------------------------- addresses */

void put_lease(struct page *p, const struct vip *vip)
{
    char time[32];
    if (vip_lease_ms(vip) == 0)
        put(p, "kept until it is released");
    else
        put(p, "%s%s", text_from_duration(time, sizeof(time), vip_lease_ms(vip)),
            vip->is_guarded ? _(", guarded by nft") : "");
}

void put_phase(struct page *p, int32_t i)
{
    const struct vip *vip = core_vip(p->view->core, i);
    char help[LINE_SIZE];
    enum vip_phase phase = view_vip_phase(p->view, vip);
    put_chip(p,
             phase == VIP_HELD     ? "good"
             : phase == VIP_UNUSED ? "calm"
                                   : "busy",
             _(vip_phase_name(phase)), view_vip_help(p->view, i, help));
}

void put_vip_service(struct page *p, const struct vip *vip)
{
    if (vip->service == NONE)
        put_dim(p, "removed from the policy");
    else
        put_service(p, vip->service);
}

static void vip_row(struct page *p, int32_t i)
{
    const struct vip *vip = core_vip(p->view->core, i);
    page_row(p, "vip", i, view_vip_is_in_place(p->view, vip) ? "ok" : "warning");
    PAGE_CELLS(VIP_COLUMNS);
}

static const struct heading vip_columns[] = {PAGE_HEADINGS(VIP_COLUMNS)};
const struct listing vip_listing = {LIST_VIPS,       "vips",      N_("Addresses"),
                                    N_("addresses"), vip_columns, vip_row};
