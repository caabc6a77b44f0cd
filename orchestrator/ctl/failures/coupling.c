#include "orchestrator/ctl/failures/coupling.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"

#include <stdlib.h>
#include <string.h>

enum {
    PARENT_DEPTH_MAX = 16,
    FEW_SERVICES = 32, /* are played all: room that one frees may make another one move */
};

/* ---------------------------------------------------------------- ties */

static int32_t find_root(int32_t *roots, int32_t i)
{
    while (roots[i] != i)
        i = roots[i] = roots[roots[i]];
    return i;
}

/* Union-find; swapping two successors joins two rings. */
static void join(int32_t *roots, int32_t *next, int32_t a, int32_t b)
{
    a = find_root(roots, a);
    b = find_root(roots, b);
    if (a == b)
        return;
    int32_t after_a = next[a];
    next[a] = next[b];
    next[b] = after_a;
    roots[b] = a;
}

static int32_t *make_rings(const struct core *core, bool with_order)
{
    int32_t *next = calloc(core->shape.services + 1, sizeof(int32_t));
    int32_t *roots = calloc(core->shape.services + 1, sizeof(int32_t));
    if (next == NULL || roots == NULL) {
        free(next);
        free(roots);
        return NULL;
    }
    for (int32_t i = 0; i < core_service_count(core); i++)
        next[i] = roots[i] = i;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct tie *ties = core_service_more(core, core_service(core, i))->ties;
        for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++) {
            bool is_order = ties[t].kind == DEPENDENCY_REQUIRES || ties[t].kind == DEPENDENCY_AFTER;
            if (ties[t].kind != DEPENDENCY_INHIBITED_BY && (with_order || !is_order))
                join(roots, next, i, ties[t].other);
        }
    }
    free(roots);
    return next;
}

static void add_ring(const int32_t *next, int32_t service, struct slice *slice)
{
    for (int32_t i = service; slice->services.local[i] == NONE; i = next[i])
        slice_add_service(slice, i);
}

int32_t coupling_first(const struct coupling *c, int32_t service)
{
    int32_t first = service;
    for (int32_t i = c->next_in_group[service]; i != service; i = c->next_in_group[i])
        first = i < first ? i : first;
    return first;
}

int32_t coupling_select_group(const struct coupling *c, int32_t service, struct slice *slice)
{
    slice_clear(slice);
    add_ring(c->next_in_group, coupling_first(c, service), slice);
    int32_t size = slice->services.count;
    for (int32_t i = 0; i < slice->services.count; i++) {
        const struct service *s = core_service(c->core, slice->services.whole[i]);
        const struct tie *ties = core_service_more(c->core, s)->ties;
        for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++)
            if (ties[t].kind != DEPENDENCY_INHIBITED_BY ||
                dependency_holds_actions(c->core, slice->services.whole[i], ties[t]))
                add_ring(c->next_in_group, ties[t].other, slice);
    }
    slice_add_controllers(slice);
    slice_sort(slice, false);
    return size;
}

/* ---------------------------------------------------------------- what a scenario can move */

static bool is_behind(const struct core *core, int32_t node, int32_t parent, int depth)
{
    const int32_t *parents = core_node(core, node)->parents;
    for (int p = 0; p < PARENTS_MAX && parents[p] != NONE && depth < PARENT_DEPTH_MAX; p++)
        if (is_behind(core, parents[p], parent, depth + 1))
            return true;
    return node == parent;
}

static bool is_at_rest(const struct core *core, const struct service *s)
{
    return s->active != NONE && !ledger_is_moving(s) &&
           core_member(core, s->active)->verdict != STATE_CRITICAL &&
           (!s->failback_auto || core_service_more(core, s)->better == NONE);
}

static void add_services_on(const struct coupling *c, int32_t node, struct slice *slice)
{
    const struct core *core = c->core;
    slice_add_node(slice, node);
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        int32_t service = core_member(core, i)->service;
        const struct service *s = core_service(core, service);
        if (s->active == i || !is_at_rest(core, s))
            add_ring(c->next_in_web, service, slice);
    }
}

void coupling_select_scenario(const struct coupling *c, const struct failure_scenario *scenario,
                              struct slice *slice)
{
    const struct core *core = c->core;
    slice_clear(slice);
    bool takes_all =
        core->shape.services <= FEW_SERVICES || scenario->failures[0].kind >= FAILURE_SITE;
    for (int32_t i = 0; i < core_service_count(core) && takes_all; i++)
        slice_add_service(slice, i);
    for (uint32_t i = 0; i < scenario->count; i++) {
        const struct failure *f = &scenario->failures[i];
        if (f->kind == FAILURE_MEMBER) {
            const struct member *m = core_member(core, f->index);
            add_ring(c->next_in_web, m->service, slice);
            if (scenario->commands == COMMANDS_STOP_FAILS) /* its node may be switched off */
                add_services_on(c, m->node, slice);
        }
        for (int32_t node = 0; f->kind == FAILURE_NODE && node < core_node_count(core); node++)
            if (is_behind(core, node, f->index, 0))
                add_services_on(c, node, slice);
    }
    slice_add_controllers(slice);
    slice_sort(slice, true);
}

/* ---------------------------------------------------------------- shared limits */

/* The most nodes with members that one failure can take. */
static uint32_t widest_failure(const struct core *core, bool only_unchecked)
{
    uint32_t widest = 1;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        const struct node *parent = core_node(core, i);
        uint32_t count = 0;
        if (!parent->is_parent || (only_unchecked && parent->judged_ms > 0))
            continue;
        for (int32_t node = 0; node < core_node_count(core); node++)
            count += core_node(core, node)->members != NONE && is_behind(core, node, i, 0);
        widest = count > widest ? count : widest;
    }
    return widest;
}

/* Nodes behind a parent that is seen to fail count as one, and are switched off only for services
 * with fencing = "required". */
static bool is_budget_tight(const struct core *core)
{
    bool has_devices = false, is_required = false;
    uint32_t left = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        has_devices |= core_node(core, i)->fence_timeout_ms > 0;
    for (int32_t i = 0; i < core_service_count(core); i++)
        is_required |= core_service(core, i)->fencing == FENCING_REQUIRED;
    for (int i = 0; i < BUDGET_MAX && core->left[i].node != NONE; i++)
        left += core->left[i].at_ms + core->failed_nodes_window_ms > core->at_ms;
    uint32_t fences = budget_used(&core->fences, core->at_ms, core->fences_window_ms) +
                      FAILURES_MAX * widest_failure(core, !is_required);
    left += FAILURES_MAX * widest_failure(core, true);
    return (has_devices && core->fences_max > 0 && fences > core->fences_max) ||
           (core->failed_nodes_max > 0 && left > core->failed_nodes_max);
}

static int by_descending(const void *a, const void *b)
{
    return *(const int32_t *)b - *(const int32_t *)a;
}

/* An upper bound of the services that come to a node when `lost` others fail. `sources` has room
 * for a count by node. */
static int32_t most_arrivals(const struct core *core, int32_t node, uint32_t lost, int32_t *sources)
{
    int32_t arrivals = 0;
    memset(sources, 0, core->shape.nodes * sizeof(int32_t));
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        const struct service *s = core_service(core, core_member(core, i)->service);
        if (dependency_is_on(core, core_member(core, i)->service, node))
            continue;
        if (s->is_tied || !is_at_rest(core, s))
            arrivals++;
        else
            sources[core_member(core, s->active)->node]++;
    }
    qsort(sources, core->shape.nodes, sizeof(int32_t), by_descending);
    for (uint32_t i = 0; i < lost && i < core->shape.nodes; i++)
        arrivals += sources[i];
    return arrivals;
}

static bool find_tight_nodes(struct coupling *c)
{
    const struct core *core = c->core;
    uint32_t lost = FAILURES_MAX * widest_failure(core, false);
    int32_t *sources = calloc(core->shape.nodes + 1, sizeof(int32_t));
    for (int32_t i = 0; i < core_node_count(core) && sources != NULL; i++) {
        const struct node *node = core_node(core, i);
        int32_t active = 0;
        c->occupancy[i] = NONE;
        if (node->capacity == 0)
            continue;
        for (int32_t m = node->members; m != NONE; m = core_member(core, m)->next_on_node)
            active += dependency_is_on(core, core_member(core, m)->service, i);
        if (active + most_arrivals(core, i, lost, sources) <= (int32_t)node->capacity)
            continue;
        c->occupancy[i] = active;
        c->is_capacity_tight = true;
    }
    free(sources);
    return sources != NULL;
}

bool coupling_competes(const struct coupling *c, int32_t member)
{
    const struct core *core = c->core;
    const struct service *s = core_service(core, core_member(core, member)->service);
    bool is_limited = c->is_budget_tight || s->is_tied;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        is_limited |= c->occupancy[core_member(core, i)->node] != NONE;
    /* The only standby of a service redirects nothing when it fails. */
    return is_limited && (core_is_active(core, member) || s->member_count > 2 || s->is_tied);
}

bool coupling_open(struct coupling *c, const struct core *core)
{
    *c = (struct coupling){.core = core,
                           .next_in_group = make_rings(core, false),
                           .next_in_web = make_rings(core, true),
                           .occupancy = calloc(core->shape.nodes + 1, sizeof(int32_t)),
                           .is_budget_tight = is_budget_tight(core)};
    return c->next_in_group != NULL && c->next_in_web != NULL && c->occupancy != NULL &&
           find_tight_nodes(c);
}

void coupling_close(struct coupling *c)
{
    free(c->next_in_group);
    free(c->next_in_web);
    free(c->occupancy);
}
