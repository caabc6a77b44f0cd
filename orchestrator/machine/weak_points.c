#include "orchestrator/machine/weak_points.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/machine/policy/policy_replication.h"

#include <string.h>

enum { NAMED_MAX = 5, NAMES_SIZE = 3 * NAME_SIZE }; /* Longer ones would cut off the reason. */

struct names {
    uint32_t count, omitted;
    char text[LINE_SIZE];
};

/* The controllers without which there would be no leader. */
struct needed {
    uint32_t count;
    const char *names[CONTROLLERS_MAX];
    int32_t nodes[CONTROLLERS_MAX]; /* on which they run; NONE */
};

static void append(struct names *names, const char *separator, const char *name)
{
    size_t used = strlen(names->text);
    text_format(names->text + used, sizeof(names->text) - used, "%s%s", used > 0 ? separator : "",
                name);
}

static void add_service(struct names *names, const char *name)
{
    if (names->count++ < NAMED_MAX && strlen(names->text) + strlen(name) < NAMES_SIZE)
        append(names, ", ", name);
    else
        names->omitted++;
}

static const char *end_services(struct names *names)
{
    size_t used = strlen(names->text);
    if (names->omitted > 0)
        text_format(names->text + used, sizeof(names->text) - used, _(" and %u more"),
                    names->omitted);
    return names->text;
}

static int32_t find_host(const struct machine *machine, const char *name)
{
    const Ephor__RollCluster *hosts = machine->rolling.cluster;
    for (size_t i = 0; hosts != NULL && i < hosts->n_controllers; i++)
        if (strcmp(hosts->controllers[i]->name, name) == 0)
            return controller_hosts_find(machine->core, hosts->controllers[i]);
    return core_find_node(machine->core, name);
}

/* Each of exactly two voters extends the leases without the other one. */
static bool is_whole_pair(const struct core *core)
{
    uint32_t voters = 0;
    for (const struct controller_state *c = core->controllers;
         c < core->controllers + CONTROLLERS_MAX; c++) {
        if (c->is_member && (!c->looks || (c->votes && c->presence == PRESENCE_ABSENT)))
            return false;
        voters += c->is_member && c->votes;
    }
    return voters == 2 && core->rules >= RULES_PAIR;
}

static struct needed find_needed(const struct machine *machine, bool is_external)
{
    struct needed needed = {.count = 0};
    if (is_whole_pair(machine->core))
        return needed;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &machine->core->controllers[seat - 1];
        if (!c->is_member || c->presence == PRESENCE_ABSENT ||
            controllers_elect(machine->core, 1U << seat, is_external) != 0)
            continue;
        needed.names[needed.count] = c->name;
        needed.nodes[needed.count++] = find_host(machine, c->name);
    }
    return needed;
}

/* ---------------------------------------------------------------- addresses that need a leader */

static bool has_lease(const struct vip *vip)
{
    return (vip->phase == VIP_HELD || vip->phase == VIP_GRANTED) && vip->granted_lease_ms > 0;
}

static const struct vip *find_unpromised(const struct core *core, const struct service *s)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (has_lease(core_vip(core, i)) && !partners_would_keep(core, core_vip(core, i)) &&
            !site_vip_is_unused(core, core_vip(core, i)))
            return core_vip(core, i);
    const struct vip *role = role_lease_of(core, s);
    return role != NULL && has_lease(role) && !partners_would_keep(core, role) ? role : NULL;
}

static bool is_needed(const struct vip *vip, int32_t node)
{
    for (uint8_t i = 0; i < vip->partner_count; i++)
        if (vip->partners[i] == node)
            return true;
    return node == vip->holder;
}

/* Returns false if this node does not stand in the way of promises. */
static bool blame_node(const struct core *core, const struct vip *vip, int32_t i,
                       char reason[LINE_SIZE])
{
    const struct node *node = core_node(core, i);
    if (node_is_unreachable(node) && is_needed(vip, i))
        text_format(reason, LINE_SIZE, _("%s is unreachable"), node->name);
    else if (node->promising < PROMISING_UNTESTED)
        text_format(reason, LINE_SIZE, _("%s does not run a current ephor-node"), node->name);
    else if (i == vip->holder && !vip->is_guarded)
        text_format(reason, LINE_SIZE, _("%s has no nft guard"), node->name);
    else if (i == vip->holder && node->promising == PROMISING_BLOCKED)
        text_format(reason, LINE_SIZE, _("%s gets no answers on the port for promises"),
                    node->name);
    else
        return false;
    return true;
}

static const char *explain(const struct core *core, const struct vip *vip, char reason[LINE_SIZE])
{
    const struct service *s = core_service(core, vip->service);
    if (core->rules < RULES_PROMISES)
        return _("not all controllers support promises");
    if (vip->has_no_promises)
        return _("promises are switched off");
    if (s->member_count == 1)
        return _("no second member could promise the address");
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (blame_node(core, vip, core_member(core, i)->node, reason))
            return reason;
    return _("the promises are being set up");
}

static bool find_leases(const struct core *core, const struct needed *needed, const char *engine,
                        struct weak_point *point)
{
    struct names services = {.count = 0}, parts = {.count = 0};
    const struct vip *first = NULL;
    char text[LINE_SIZE];
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        const struct vip *vip = s->is_observed ? NULL : find_unpromised(core, s);
        if (vip != NULL)
            add_service(&services, service_name(s));
        first = first != NULL ? first : vip;
    }
    if (first == NULL)
        return false;
    for (uint32_t i = 0; i < needed->count; i++) {
        text_format(text, sizeof(text), _("controller %s"), needed->names[i]);
        append(&parts, ", ", text);
    }
    if (engine != NULL)
        append(&parts, ", ", strcmp(engine, "disk") == 0 ? _("the shared storage") : engine);
    append(&parts, _(" or "), _("SSH to the holder"));
    point->services = services.count;
    text_format(point->text, sizeof(point->text),
                _("a failure of %s would interrupt %s, because %s"), parts.text,
                end_services(&services), explain(core, first, text));
    return true;
}

/* ---------------------------------------------------------------- partners that run a controller
 */

/* Returns the places in `needed`, as bits, of the controllers that run on its partners. */
static uint32_t find_hosting_partners(const struct core *core, const struct service *s,
                                      const struct needed *needed)
{
    uint32_t places = 0;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        for (uint8_t p = 0; p < vip->partner_count && partners_would_keep(core, vip); p++)
            for (uint32_t c = 0; c < needed->count; c++)
                places |= (uint32_t)(needed->nodes[c] == vip->partners[p]) << c;
    }
    return places;
}

static bool find_hosts(const struct core *core, const struct needed *needed,
                       struct weak_point *point)
{
    struct names services = {.count = 0}, nodes = {.count = 0};
    uint32_t all = 0;
    for (int32_t i = 0; i < core_service_count(core) && needed->count > 0; i++) {
        const struct service *s = core_service(core, i);
        uint32_t places = s->is_observed ? 0 : find_hosting_partners(core, s, needed);
        if (places != 0)
            add_service(&services, service_name(s));
        all |= places;
    }
    for (uint32_t c = 0; c < needed->count; c++)
        if ((all >> c & 1) != 0)
            append(&nodes, _(" or "), core_node(core, needed->nodes[c])->name);
    point->services = services.count;
    text_format(point->text, sizeof(point->text),
                _("a failure of %s would interrupt %s, because the quorum and the promises both "
                  "need that machine"),
                nodes.text, end_services(&services));
    return all != 0;
}

/* ---------------------------------------------------------------- a strict gateway */

static bool find_strict_gateway(const struct core *core, const Ephor__RollCluster *hosts,
                                struct weak_point *point)
{
    struct names services = {.count = 0};
    if (hosts == NULL || !hosts->has_tie_breaker || hosts->tie_breaker_fences ||
        hosts->uses_beacons || core->rules < RULES_ALONE || !is_whole_pair(core))
        return false;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        if (!s->is_observed && s->vips != NONE && has_lease(core_vip(core, s->vips)))
            add_service(&services, service_name(s));
    }
    point->services = services.count;
    text_format(point->text, sizeof(point->text),
                _("a hang of the active machine would interrupt %s, because the tie-breaker is "
                  "strict; 'ephorctl cluster tie-breaker GATEWAY' changes that"),
                end_services(&services));
    return services.count > 0;
}

/* ---------------------------------------------------------------- services that wait for a person
 */

struct exposure {   /* What follows if a service loses a node that has no fence device? */
    bool is_strict; /* Its addresses need a confirmed release. */
    bool needs_stop;
    bool is_synchronous;
};

struct waiting { /* The node and the reason are those of the first service. */
    struct names services;
    const char *node, *reason;
};

/* Returns NULL if the service moves by itself. */
static const char *find_remedy(struct exposure exposure)
{
    if (exposure.is_strict)
        return _("give the node a fence device, or do without lease = \"keep\" and fencing = "
                 "\"required\"");
    if (!exposure.needs_stop)
        return NULL;
    return exposure.is_synchronous
               ? _("set replication.detach, or give the node a fence device")
               : _("set fencing = \"lease\" and role_lease, or give the node a fence device");
}

static void add_waiting(struct waiting *waiting, const char *service, const char *node,
                        const char *reason)
{
    if (reason == NULL)
        return;
    if (waiting->services.count == 0) {
        waiting->node = node;
        waiting->reason = reason;
    }
    add_service(&waiting->services, service);
}

static bool end_waiting(struct waiting *waiting, struct weak_point *point)
{
    point->services = waiting->services.count;
    if (point->services > 0)
        text_format(
            point->text, sizeof(point->text),
            _("%s would wait for a person after the loss of the active node, such as %s: %s"),
            end_services(&waiting->services), waiting->node, waiting->reason);
    return point->services > 0;
}

/* Prefers the active member. Returns NONE if all nodes have fence devices. */
static int32_t find_unfenced(const struct core *core, const struct service *s)
{
    int32_t found = NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_node_of(core, i)->fence_timeout_ms == 0 && (found == NONE || i == s->active))
            found = i;
    return found;
}

static const char *explain_wait(const struct core *core, int32_t service, int32_t member)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    bool is_isolated = isolation_is_configured(core, service);
    struct exposure exposure = {.needs_stop = service_has_stop(s) && s->fencing != FENCING_NONE &&
                                              !is_isolated,
                                .is_synchronous = r != NULL && r->synchronous > 0};
    exposure.is_strict = s->fencing == FENCING_REQUIRED && (exposure.needs_stop || s->vips != NONE);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        exposure.is_strict |= core_vip(core, i)->is_kept;
    if (is_isolated && !exposure.is_strict && member == s->active && !ledger_is_moving(s))
        return isolation_find_flaw(core, member);
    return find_remedy(exposure);
}

static bool has_outside_check(const struct core *core, int32_t first)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (core_check(core, i)->failover && !core_check(core, i)->runs_on_node)
            return true;
    return false;
}

/* Before the planner, only a lease or a check that runs elsewhere shows that a node is dead. */
static bool misses_dead_node(const struct core *core, int32_t head)
{
    if (core->rules >= RULES_PLANNER || dependency_head(core, head) != head ||
        !service_has_stop(core_service(core, head)))
        return false;
    for (int32_t i = head; i != NONE;
         i = dependency_next_follower(core, head, i == head ? NONE : i)) {
        const struct service *s = core_service(core, i);
        if (s->active == NONE || s->vips != NONE || role_lease_of(core, s) != NULL ||
            has_outside_check(core, core_member(core, s->active)->checks) ||
            has_outside_check(core, core_node_of(core, s->active)->checks))
            return false;
    }
    return true;
}

static bool find_waiting(const struct core *core, struct weak_point *point)
{
    struct waiting waiting = {.node = NULL};
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        if (s->is_observed || s->is_stopped || s->member_count < 2)
            continue;
        int32_t member = find_unfenced(core, s);
        const char *remedy = member == NONE ? NULL : explain_wait(core, i, member);
        if (remedy != NULL)
            add_waiting(&waiting, service_name(s), core_node_of(core, member)->name, remedy);
        else if (misses_dead_node(core, i))
            add_waiting(&waiting, service_name(s), core_node_of(core, s->active)->name,
                        _("add a check that runs on the controllers, such as icmp"));
    }
    return end_waiting(&waiting, point);
}

static struct exposure read_exposure(const Ephor__Policy *policy, size_t service)
{
    const Ephor__Service *s = policy->services[service];
    const Ephor__Replication *r = policy_replication_of(policy, service);
    bool is_required = s->fencing == EPHOR__FENCING__FENCING_REQUIRED;
    bool has_stop =
        s->run == EPHOR__RUN_MODE__ACTIVE_ONLY || (s->demote != NULL && s->demote->n_argv > 0);
    struct exposure exposure = {.is_strict = is_required && has_stop,
                                .is_synchronous = r != NULL && r->synchronous > 0};
    exposure.needs_stop = has_stop && s->fencing != EPHOR__FENCING__FENCING_NONE &&
                          !(exposure.is_synchronous && r->detach != NULL);
    for (size_t i = 0; i < policy->n_vips; i++) {
        if (policy->vips[i]->service != service)
            continue;
        exposure.is_strict |= is_required || policy->vips[i]->keep;
        exposure.needs_stop &= policy->vips[i]->role == NULL;
    }
    return exposure;
}

bool weak_points_find_in_policy(const Ephor__Policy *policy, struct weak_point *point)
{
    struct waiting waiting = {.node = NULL};
    for (size_t service = 0, end = 0; service < policy->n_services; service++) {
        const char *node = NULL;
        size_t first = end;
        for (; end < policy->n_members && policy->members[end]->service == service; end++)
            if (node == NULL && policy->nodes[policy->members[end]->node]->n_fences == 0)
                node = policy->nodes[policy->members[end]->node]->name;
        if (node != NULL && end - first > 1 && !policy->services[service]->observed)
            add_waiting(&waiting, policy->services[service]->name, node,
                        find_remedy(read_exposure(policy, service)));
    }
    return end_waiting(&waiting, point);
}

uint32_t weak_points_find(const struct machine *machine, const Ephor__RollCluster *hosts,
                          const char *engine, struct weak_point points[WEAK_POINTS_MAX])
{
    if (machine->core == NULL)
        return 0;
    struct needed needed = find_needed(machine, engine != NULL);
    uint32_t count = find_leases(machine->core, &needed, engine, &points[0]);
    count += find_hosts(machine->core, &needed, &points[count]);
    count += find_waiting(machine->core, &points[count]);
    return count + find_strict_gateway(machine->core, hosts, &points[count]);
}
