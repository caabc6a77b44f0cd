/* The nodes that run no service: web sites and hosts. Their list is for people who
 * only monitor, and so has no terms of failover. */
#include "checks/perfdata.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/page_graph.h"
#include "orchestrator/status/pages/page_pieces.h"

#include <string.h>

enum { OUTPUT_SHOWN = 120 };

/* A check that runs by itself gives its name to its node. */
static bool is_site(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    const struct check *check = node->checks == NONE ? NULL : core_check(core, node->checks);
    return check != NULL && node->is_seen_only && check->next == NONE && check->is_request &&
           strcmp(core_check_name(core, check), node->name) == 0;
}

void put_monitored_count(struct page *p)
{
    uint32_t sites = 0;
    for (int32_t i = 0; i < core_node_count(p->view->core); i++)
        sites += is_site(p->view->core, i);
    uint32_t hosts = p->view->core->shape.nodes - sites;
    if (sites > 0)
        put(p, P_("%u site", "%u sites", sites), sites);
    if (sites > 0 && hosts > 0)
        put_text(p, ", ");
    if (hosts > 0 || sites == 0)
        put(p, P_("%u host", "%u hosts", hosts), hosts);
}

static int rank_check(const struct check *check)
{
    return check->covers_host ? 3 : check->is_request ? 2 : check->is_ping;
}

/* Returns the check that says most about the node now, or NONE. If all fail, that is its ping. */
static int32_t choose_check(const struct view *view, int32_t node)
{
    const struct core *core = view->core;
    int32_t best = core_node(core, node)->checks;
    for (int32_t i = best; i != NONE; i = core_check(core, i)->next) {
        enum state state = view_check_state(view, i), best_state = view_check_state(view, best);
        bool says_more = state == STATE_CRITICAL
                             ? core_check(core, i)->is_ping
                             : rank_check(core_check(core, i)) > rank_check(core_check(core, best));
        if (state == best_state ? says_more : state_is_worse(state, best_state))
            best = i;
    }
    return best;
}

static void put_load(struct page *p, const char *perfdata)
{
    double load = -1, memory = -1, disk = -1;
    for (struct perfdata_item item; perfdata_next(&perfdata, &item);) {
        if (strcmp(item.label, "load") == 0)
            load = item.value;
        else if (strcmp(item.label, "memory") == 0)
            memory = item.value;
        else if (item.label[0] == '/' && item.kind == PERFDATA_RATIO && item.value > disk)
            disk = item.value;
    }
    if (load >= 0)
        put(p, "load %.2f", load);
    put_text(p, load >= 0 && memory >= 0 ? ", " : "");
    if (memory >= 0)
        put(p, "memory %.0f %%", memory);
    put_text(p, (load >= 0 || memory >= 0) && disk >= 0 ? ", " : "");
    if (disk >= 0)
        put(p, "disk %.0f %%", disk);
}

static bool put_response_time(struct page *p, const char *perfdata)
{
    for (struct perfdata_item item; perfdata_next(&perfdata, &item);) {
        if (strcmp(item.label, "time") != 0 || item.kind != PERFDATA_SECONDS || !item.has_value)
            continue;
        double ms = item.value * item.scale * 1000;
        put(p, "%.*f ms", ms < 10, ms);
        return true;
    }
    return false;
}

static void put_now(struct page *p, int32_t node, int32_t i)
{
    const struct check *check = core_check(p->view->core, i);
    struct observed result;
    char line[OUTPUT_SHOWN], cut[OUTPUT_SHOWN];
    if (!view_result(p->view, i, &result))
        return;
    bool is_ok = view_check_state(p->view, i) == STATE_OK && result.state == STATE_OK;
    if (is_ok && check->covers_host) {
        put_load(p, result.perfdata);
    } else if (!is_ok || !put_response_time(p, result.perfdata)) {
        text_format(cut, sizeof(cut), "%.*s", (int)strcspn(result.output, "\n"), result.output);
        text_sanitize(line, sizeof(line), cut, strlen(cut));
        if (!is_site(p->view->core, node))
            put_dim(p, "%s: ", core_check_name(p->view->core, check));
        put_text(p, line);
    }
}

static void put_name(struct page *p, int32_t i)
{
    const struct node *node = core_node(p->view->core, i);
    put_node(p, i);
    if (strcmp(node->name, node->address) != 0 && !node->is_local)
        put_dim(p, " %s", node->address);
}

static void monitored_row(struct page *p, int32_t i)
{
    int32_t check = choose_check(p->view, i);
    page_row(p, "node", i, state_name(view_node_state(p->view, i)));
    put_name(page_cell(p), i);
    put_state(page_cell(p), view_node_state(p->view, i));
    if (core_node(p->view->core, i)->in_maintenance) {
        put_text(p, " ");
        put_maintenance(p, i);
    }
    page_cell(p);
    if (check != NONE)
        graph_results(p, check);
    page_cell(p);
    if (check != NONE)
        put_now(p, i, check);
    put_uptime(page_cell(p), ARCHIVE_NODE, i, ARCHIVE_DAY);
    put_uptime(page_cell(p), ARCHIVE_NODE, i, ARCHIVE_MONTH);
}

static const struct heading columns[] = {
    {"host", N_("Name")}, {"state", N_("State")},           {"results", N_("Newest results")},
    {"now", N_("Now")},   {"uptime", N_("Up in 24 hours")}, {"month", N_("30 days")},
    {NULL, NULL}};
const struct listing monitored_listing = {LIST_MONITORED,        "hosts", N_("Sites and hosts"),
                                          N_("sites and hosts"), columns, monitored_row};
