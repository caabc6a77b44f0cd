#include "orchestrator/ctl/failures/slice.h"

#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/controllers.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- what is in it */

static bool set_open(struct index_set *set, uint32_t size)
{
    set->whole = calloc(size + 1, sizeof(int32_t));
    set->local = calloc(size + 1, sizeof(int32_t));
    for (uint32_t i = 0; i < size && set->local != NULL; i++)
        set->local[i] = NONE;
    return set->whole != NULL && set->local != NULL;
}

static bool set_add(struct index_set *set, int32_t i)
{
    if (set->local[i] != NONE)
        return false;
    set->local[i] = set->count;
    set->whole[set->count++] = i;
    return true;
}

static void set_clear(struct index_set *set)
{
    while (set->count > 0)
        set->local[set->whole[--set->count]] = NONE;
}

static int32_t local_of(const struct index_set *set, int32_t i)
{
    return i == NONE ? NONE : set->local[i];
}

bool slice_open(struct slice *slice, const struct core *whole, const int32_t *occupancy)
{
    *slice = (struct slice){.whole = whole, .occupancy = occupancy};
    return set_open(&slice->nodes, whole->shape.nodes) &&
           set_open(&slice->services, whole->shape.services) &&
           set_open(&slice->members, whole->shape.members);
}

void slice_close(struct slice *slice)
{
    struct index_set *sets[] = {&slice->nodes, &slice->services, &slice->members};
    for (size_t i = 0; i < 3; i++) {
        free(sets[i]->whole);
        free(sets[i]->local);
    }
    free(slice->core);
}

void slice_clear(struct slice *slice)
{
    set_clear(&slice->nodes);
    set_clear(&slice->services);
    set_clear(&slice->members);
}

void slice_add_node(struct slice *slice, int32_t node)
{
    const int32_t *parents = core_node(slice->whole, node)->parents;
    if (!set_add(&slice->nodes, node))
        return;
    for (int p = 0; p < PARENTS_MAX && parents[p] != NONE; p++)
        slice_add_node(slice, parents[p]);
}

void slice_add_service(struct slice *slice, int32_t service)
{
    const struct service *s = core_service(slice->whole, service);
    if (!set_add(&slice->services, service))
        return;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        set_add(&slice->members, i);
        slice_add_node(slice, core_member(slice->whole, i)->node);
    }
}

void slice_add_controllers(struct slice *slice)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        int32_t node = controllers_node(slice->whole, seat);
        if (node != NONE)
            slice_add_node(slice, node);
    }
}

static int by_index(const void *a, const void *b)
{
    return *(const int32_t *)a - *(const int32_t *)b;
}

static void set_sort(struct index_set *set)
{
    qsort(set->whole, (size_t)set->count, sizeof(set->whole[0]), by_index);
    for (int32_t i = 0; i < set->count; i++)
        set->local[set->whole[i]] = i;
}

void slice_sort(struct slice *slice, bool with_nodes)
{
    set_sort(&slice->services);
    set_sort(&slice->members);
    if (with_nodes)
        set_sort(&slice->nodes);
}

static struct failure_scenario translate(struct failure_scenario scenario, const int32_t *nodes,
                                         const int32_t *members)
{
    for (uint32_t i = 0; i < scenario.count; i++) {
        struct failure *f = &scenario.failures[i];
        if (f->kind == FAILURE_NODE || f->kind == FAILURE_MEMBER)
            f->index = (f->kind == FAILURE_NODE ? nodes : members)[f->index];
    }
    return scenario;
}

struct failure_scenario slice_to_whole(const struct slice *slice, struct failure_scenario scenario)
{
    return translate(scenario, slice->nodes.whole, slice->members.whole);
}

struct failure_scenario slice_to_local(const struct slice *slice, struct failure_scenario scenario)
{
    return translate(scenario, slice->nodes.local, slice->members.local);
}

/* ---------------------------------------------------------------- its shape */

static bool can_fill_up(const struct slice *slice, int32_t node)
{
    return slice->occupancy[slice->nodes.whole[node]] != NONE;
}

static void count_checks(const struct core *whole, int32_t first, struct core_shape *shape)
{
    for (int32_t i = first; i != NONE; i = core_check(whole, i)->next) {
        shape->checks++;
        shape->ids_size += (uint32_t)strlen(core_check_id(whole, core_check(whole, i))) + 1;
    }
}

static struct core_shape shape_of(const struct slice *slice)
{
    const struct core *whole = slice->whole;
    struct core_shape shape = {.nodes = (uint32_t)slice->nodes.count,
                               .services = (uint32_t)slice->services.count,
                               .members = (uint32_t)slice->members.count,
                               .ids_size = 1};
    for (int32_t i = 0; i < slice->nodes.count; i++) {
        count_checks(whole, core_node(whole, slice->nodes.whole[i])->checks, &shape);
        shape.services += can_fill_up(slice, i);
        shape.members += can_fill_up(slice, i);
    }
    for (int32_t i = 0; i < slice->members.count; i++)
        count_checks(whole, core_member(whole, slice->members.whole[i])->checks, &shape);
    for (int32_t i = 0; i < slice->services.count; i++)
        for (int32_t v = core_service(whole, slice->services.whole[i])->vips; v != NONE;
             v = core_vip(whole, v)->next) {
            count_checks(whole, core_vip(whole, v)->checks, &shape);
            shape.vips++;
        }
    for (int32_t i = 0; i < slice->services.count; i++) {
        shape.vips += role_lease_of(whole, core_service(whole, slice->services.whole[i])) != NULL;
        if (replication_of(whole, slice->services.whole[i]) == NULL)
            continue;
        shape.replications++;
        shape.replicas += (uint32_t)core_service(whole, slice->services.whole[i])->member_count;
    }
    shape.ids_size += shape.services * NAME_SIZE;
    return shape;
}

/* ---------------------------------------------------------------- copying */

struct copier {
    const struct slice *slice;
    int32_t checks, vips; /* so far */
};

static bool is_distributed(const struct check *check)
{
    return check->placement == PLACEMENT_ONCE || check->placement == PLACEMENT_SEVERAL;
}

/* Which of the controllers run a check that only some run changes no outcome, and would make equal
 * services differ: all get the opinion. */
static void copy_opinions(const struct slice *slice, const struct check *from, struct check *to)
{
    struct core *core = slice->core;
    bool is_for_all = from->vantage == VANTAGE_NUMBER || is_distributed(from);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        struct opinion opinion = *core_opinion(slice->whole, from, seat);
        if (!opinion.is_known)
            continue;
        opinion.holder = (uint16_t)(local_of(&slice->nodes, opinion.holder - 1) + 1);
        for (uint32_t other = 1; other <= CONTROLLERS_MAX; other++)
            if (other == seat || (is_for_all && core_sees(core, other)))
                *core_change_opinion(core, to, other) = opinion;
    }
}

static void copy_checks(struct copier *c, int32_t first, int32_t target)
{
    const struct core *whole = c->slice->whole;
    struct core *core = c->slice->core;
    for (int32_t i = first; i != NONE; i = core_check(whole, i)->next) {
        const struct check *from = core_check(whole, i);
        struct check *to = core_check(core, c->checks);
        memcpy(to, from, sizeof(*to));
        core_set_check_id(core, c->checks++, core_check_id(whole, from));
        to->target = target;
        to->hash = 0;
        to->said = 0;
        if (from->has_more)
            *core_change_check(core, to) = *core_check_more(whole, from);
        if (is_distributed(from)) { /* as soon as it fails, it is like any other */
            to->placement = 0;
            to->is_quiet = to->auto_observers = false;
            core_change_check(core, to)->census = (struct census){0};
        }
        copy_opinions(c->slice, from, to);
    }
}

static void copy_node(struct copier *c, int32_t i)
{
    const struct node *from = core_node(c->slice->whole, c->slice->nodes.whole[i]);
    struct node *to = core_node(c->slice->core, i);
    memcpy(to, from, sizeof(*to));
    to->capacity = 0;
    for (int p = 0; p < PARENTS_MAX; p++)
        to->parents[p] = local_of(&c->slice->nodes, from->parents[p]);
    copy_checks(c, from->checks, i);
}

static void copy_member(struct copier *c, int32_t i)
{
    const struct slice *slice = c->slice;
    const struct member *from = core_member(slice->whole, slice->members.whole[i]);
    struct member *to = core_member(slice->core, i);
    memcpy(to, from, sizeof(*to));
    to->service = slice->services.local[from->service];
    to->node = slice->nodes.local[from->node];
    if (from->has_more)
        *core_change_member(slice->core, to) = *core_member_more(slice->whole, from);
    copy_checks(c, from->checks, i);
}

static void copy_service_more(const struct slice *slice, const struct service_more *from,
                              struct service_more *to)
{
    int count = 0;
    memcpy(to, from, sizeof(*to));
    memset(to->ties, 0, sizeof(to->ties));
    for (int t = 0; t < DEPENDENCIES_MAX && from->ties[t].kind != DEPENDENCY_NONE; t++) {
        if (from->ties[t].kind == DEPENDENCY_INHIBITED_BY &&
            slice->services.local[from->ties[t].other] == NONE)
            continue;
        to->ties[count].kind = from->ties[t].kind;
        to->ties[count++].other = slice->services.local[from->ties[t].other];
    }
    to->after_member = local_of(&slice->members, from->after_member);
    to->better = local_of(&slice->members, from->better);
}

static void copy_vip(struct copier *c, const struct vip *from, int32_t service)
{
    const struct slice *slice = c->slice;
    struct vip *vip = core_vip(slice->core, c->vips);
    memcpy(vip, from, sizeof(*vip));
    vip->service = service;
    vip->holder = local_of(&slice->nodes, vip->holder);
    vip->provider.routed = local_of(&slice->nodes, vip->provider.routed);
    vip->provider.origin = local_of(&slice->nodes, vip->provider.origin);
    vip->partner_count = 0;
    for (uint8_t k = 0; k < from->partner_count; k++) {
        int32_t partner = local_of(&slice->nodes, from->partners[k]);
        if (partner != NONE) /* It may have left the service. */
            vip->partners[vip->partner_count++] = partner;
    }
    copy_checks(c, vip->checks, c->vips++);
}

static void copy_service(struct copier *c, int32_t i)
{
    const struct slice *slice = c->slice;
    const struct service *from = core_service(slice->whole, slice->services.whole[i]);
    struct core *core = slice->core;
    struct service *to = core_service(core, i);
    memcpy(to, from, sizeof(*to));
    core_set_service_name(core, i, service_name(from));
    core_set_settings(core, i, service_settings(from));
    to->is_tied = to->has_followers = to->is_apart = to->is_needed = to->inhibits = false;
    to->member_first = from->member_count == 0 ? 0 : slice->members.local[from->member_first];
    to->active = local_of(&slice->members, from->active);
    to->from = local_of(&slice->members, from->from);
    to->target = local_of(&slice->members, from->target);
    if (from->has_more)
        copy_service_more(slice, core_service_more(slice->whole, from),
                          core_change_service(core, to));
    for (int32_t v = from->vips; v != NONE; v = core_vip(slice->whole, v)->next)
        copy_vip(c, core_vip(slice->whole, v), i);
    if (role_lease_of(slice->whole, from) != NULL)
        copy_vip(c, role_lease_of(slice->whole, from), i);
}

static void copy_replications(const struct slice *slice)
{
    uint32_t count = 0;
    for (int32_t i = 0, replicas = 0; i < slice->services.count; i++) {
        const struct replication *from = replication_of(slice->whole, slice->services.whole[i]);
        if (from == NULL)
            continue;
        const struct service *s = core_service(slice->core, i);
        struct replication *to = replication_at(slice->core, count++);
        memcpy(to, from, sizeof(*to));
        to->service = i;
        to->replica_first = replicas;
        to->primary = local_of(&slice->members, from->primary - 1) + 1;
        memcpy(replication_replica(slice->core, to, s->member_first),
               replication_replica(slice->whole, from, slice->members.whole[s->member_first]),
               (size_t)s->member_count * sizeof(struct replica));
        replicas += s->member_count;
    }
}

/* Services outside the slice stay where they are. One filler stands for all of them on a node,
 * because a capacity of 0 would mean "no limit". */
static void add_filler(const struct slice *slice, int32_t node, int32_t service, int32_t member)
{
    struct core *core = slice->core;
    int32_t whole_node = slice->nodes.whole[node], outside = slice->occupancy[whole_node];
    for (int32_t i = 0; i < slice->services.count; i++)
        outside -= dependency_is_on(slice->whole, slice->services.whole[i], whole_node);
    int32_t room = (int32_t)core_node(slice->whole, whole_node)->capacity - outside;
    room = room < 0 ? 0 : room < slice->services.count ? room : slice->services.count;
    core_node(core, node)->capacity = (uint32_t)room + 1;
    struct service *s = core_service(core, service);
    core_set_service_name(core, service, "-");
    core_set_settings(core, service, &(struct service_settings){.active_min = 0});
    s->member_first = s->active = member;
    s->member_count = 1;
    core_member(core, member)->service = service;
    core_member(core, member)->node = node;
    core_member(core, member)->capacity = 1;
}

static void copy_pauses(const struct slice *slice)
{
    struct core *core = slice->core;
    for (uint32_t i = 0; i < slice->whole->pause_count; i++) {
        const struct pause *from = &slice->whole->pauses[i];
        struct pause to = *from;
        to.service = local_of(&slice->services, from->service);
        to.node = local_of(&slice->nodes, from->node);
        if ((to.service == NONE) == (from->service == NONE) &&
            (to.node == NONE) == (from->node == NONE))
            core->pauses[core->pause_count++] = to;
    }
}

static void copy_cluster(const struct slice *slice)
{
    const struct core *whole = slice->whole;
    struct core *core = slice->core;
    memcpy(core->name, whole->name, sizeof(core->name));
    memcpy(core->vantage_names, whole->vantage_names, sizeof(core->vantage_names));
    core->sites = whole->sites;
    core->policy_index = whole->policy_index;
    core->fence_after_ms = whole->fence_after_ms;
    core->fences_max = whole->fences_max;
    core->fences_window_ms = whole->fences_window_ms;
    core->failed_nodes_max = whole->failed_nodes_max;
    core->failed_nodes_window_ms = whole->failed_nodes_window_ms;
    core->index = whole->index;
    core->term = whole->term;
    core->at_ms = whole->at_ms;
    core->wall_ms = whole->wall_ms;
    core->gaps = whole->gaps;
    core->adopted_ms = whole->adopted_ms;
    core->rules = whole->rules;
    core->is_controller_list_known = whole->is_controller_list_known;
    core->leader = whole->leader;
    core->leads_ms = whole->leads_ms;
    memcpy(core->leader_name, whole->leader_name, sizeof(core->leader_name));
    memcpy(core->controllers, whole->controllers, sizeof(core->controllers));
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        core->controllers[i].node = local_of(&slice->nodes, whole->controllers[i].node - 1) + 1;
    core->is_paused = whole->is_paused;
    core->paused_until_ms = whole->paused_until_ms;
    memcpy(core->paused_author, whole->paused_author, sizeof(core->paused_author));
    memcpy(core->paused_reason, whole->paused_reason, sizeof(core->paused_reason));
    core->fences = whole->fences;
    for (int i = 0; i < BUDGET_MAX && whole->left[i].node != NONE; i++) {
        int32_t node = slice->nodes.local[whole->left[i].node];
        /* A node outside the slice counts against the budget, and is only ever compared. */
        core->left[i].node = node != NONE ? node : slice->nodes.count + i;
        core->left[i].at_ms = whole->left[i].at_ms;
    }
    copy_pauses(slice);
}

bool slice_build(struct slice *slice)
{
    struct copier copier = {.slice = slice};
    struct core_shape shape = shape_of(slice);
    slice->size = core_size(&shape);
    if (slice->size > slice->room) {
        free(slice->core);
        slice->core = malloc(slice->size);
        slice->room = slice->core == NULL ? 0 : slice->size;
    }
    if (slice->core == NULL)
        return false;
    core_init(slice->core, &shape);
    copy_cluster(slice);
    for (int32_t i = 0; i < slice->nodes.count; i++)
        copy_node(&copier, i);
    for (int32_t i = 0; i < slice->members.count; i++)
        copy_member(&copier, i);
    for (int32_t i = 0; i < slice->services.count; i++)
        copy_service(&copier, i);
    copy_replications(slice);
    for (int32_t i = 0, fillers = 0; i < slice->nodes.count; i++) {
        if (!can_fill_up(slice, i))
            continue;
        add_filler(slice, i, slice->services.count + fillers, slice->members.count + fillers);
        fillers++;
    }
    core_index_names(slice->core);
    stale_link(slice->core);
    return true;
}
