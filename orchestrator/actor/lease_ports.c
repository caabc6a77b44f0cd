#include "orchestrator/actor/lease_ports.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/port_limits.h"
#include "orchestrator/machine/policy/policy_sites.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    AGAIN_MS = 2000,
    EXEMPTIONS_MAX = 1024, /* Each is a pair of rules. With more, the shell would miss a lease. */
};

static const char no_guard[] =
    "its ports need the guard, which needs nftables and guard = \"auto\"";

struct vip_ports {
    const Ephor__Vip *vip; /* This is borrowed from the actor's policy. */
    char name[ADDRESS_SIZE + INTERFACE_SIZE];
    enum { PORTS_UNCONFIRMED, PORTS_CONFIRMED, PORTS_FAILED, PORTS_IMPOSSIBLE } state;
    char problem[TEXT_SIZE];
};

/* ---------------------------------------------------------------- the policy */

static bool has_port(const Ephor__VipPorts *ports, uint32_t port)
{
    bool is_found = port != 0 && port == ports->probe;
    for (size_t i = 0; i < ports->n_guarded; i++)
        is_found |= ports->guarded[i] == port;
    return is_found;
}

static bool share_port(const Ephor__VipPorts *a, const Ephor__VipPorts *b)
{
    bool is_shared = has_port(a, b->probe);
    for (size_t i = 0; i < b->n_guarded; i++)
        is_shared |= has_port(a, b->guarded[i]);
    return is_shared;
}

static size_t count_exemptions(const Ephor__VipPorts *ports)
{
    return ports->n_guarded * ports->n_exempt;
}

/* The configuration cannot rule these out for members that it does not list. */
static const char *find_obstacle(const struct actor_node *node, const Ephor__VipPorts *ports)
{
    if (node->actor->policy->nodes[node->number]->unguarded)
        return no_guard;
    if (node->ports.count >= PORT_GROUPS_MAX)
        return "too many VIPs of this node have ports";
    if (!node->is_local && has_port(ports, node->port))
        return "its ports include the SSH port of this node";
    size_t exemptions = count_exemptions(ports);
    for (size_t i = 0; i < node->ports.count; i++) {
        if (share_port(node->ports.list[i].vip->ports, ports))
            return "another VIP of this node has one of its ports";
        exemptions += count_exemptions(node->ports.list[i].vip->ports);
    }
    if (exemptions > EXEMPTIONS_MAX)
        return "the ports of this node have too many exemptions: combine them into networks";
    return NULL;
}

static void add_vip(struct actor_node *node, const Ephor__Vip *vip)
{
    struct lease_name name = lease_name_of(vip->address, vip->interface);
    const char *obstacle = find_obstacle(node, vip->ports);
    struct vip_ports *list = realloc(node->ports.list, (node->ports.count + 1) * sizeof(*list));
    PRE(list != NULL);
    node->ports.list = list;
    struct vip_ports *entry = &list[node->ports.count++];
    *entry = (struct vip_ports){.vip = vip,
                                .state = obstacle == NULL ? PORTS_UNCONFIRMED : PORTS_IMPOSSIBLE};
    text_format(entry->name, sizeof(entry->name), "%s@%s", name.address, name.interface);
    text_copy(entry->problem, sizeof(entry->problem), obstacle == NULL ? "" : obstacle);
    node->ports.is_due = true;
}

void lease_ports_close(struct actor_node *node)
{
    free(node->ports.list);
    node->ports.list = NULL;
    node->ports.count = 0;
}

static void add_vips(struct actor *actor)
{
    const Ephor__Policy *policy = actor->policy;
    for (size_t i = 0; i < policy->n_vips; i++) {
        for (size_t k = 0; policy->vips[i]->ports != NULL && k < actor->member_count; k++) {
            const struct finding *member = &actor->findings[k];
            struct actor_node *node =
                member->service != policy->vips[i]->service
                    ? NULL
                    : actor_find_node(actor, policy->nodes[member->node]->name);
            if (node != NULL &&
                policy_sites_allow_vip(policy->vips[i], policy->nodes[member->node]))
                add_vip(node, policy->vips[i]);
        }
    }
}

/* Discovery changes no VIP, so the rules of a node stay confirmed if it has the same VIPs. */
static void keep_confirmations(struct node_ports *ports, const struct node_ports *old)
{
    if (ports->count != old->count)
        return;
    for (size_t i = 0; i < old->count; i++)
        if (strcmp(ports->list[i].name, old->list[i].name) != 0)
            return;
    for (size_t i = 0; i < old->count; i++) {
        ports->list[i].state = old->list[i].state;
        text_copy(ports->list[i].problem, TEXT_SIZE, old->list[i].problem);
    }
    ports->is_due = old->is_due;
}

void lease_ports_adopt(struct actor *actor, bool is_graft)
{
    struct node_ports *old = calloc(actor->policy->n_nodes + 1, sizeof(*old));
    PRE(old != NULL);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        old[node->number] = node->ports;
        node->ports.is_due =
            node->ports.sent_ms > 0 && (node->ports.is_due || node->ports.count > 0);
        node->ports.list = NULL;
        node->ports.count = 0;
    }
    add_vips(actor);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (is_graft)
            keep_confirmations(&node->ports, &old[node->number]);
        free(old[node->number].list);
    }
    free(old);
}

/* ---------------------------------------------------------------- the line and its replies */

void lease_ports_note_new_channel(struct actor_node *node)
{
    node->ports.is_due = node->ports.count > 0;
    node->ports.sent_ms = 0;
    for (size_t i = 0; i < node->ports.count; i++)
        if (node->ports.list[i].state != PORTS_IMPOSSIBLE)
            node->ports.list[i].state = PORTS_UNCONFIRMED;
}

static void add_word(const struct actor_node *node, struct buf *line, const struct vip_ports *entry)
{
    char name[LEASE_NAME_SIZE];
    const Ephor__VipPorts *ports = entry->vip->ports;
    buf_format(line, " %s/%u/%u/", node_links_resolve(node, entry->name, name), ports->probe,
               ports->probe_target);
    for (size_t i = 0; i < ports->n_guarded; i++)
        buf_format(line, "%s%u", i == 0 ? "" : ",", ports->guarded[i]);
    buf_text(line, "/");
    for (size_t i = 0; i < ports->n_exempt; i++)
        buf_format(line, "%s%s", i == 0 ? "" : ",", ports->exempt[i]);
}

void lease_ports_send(struct actor_node *node)
{
    struct buf line;
    for (size_t i = 0; i < node->ports.count; i++)
        node->ports.is_due |= node->ports.list[i].state == PORTS_FAILED &&
                              now_mono_ms() - node->ports.sent_ms >= AGAIN_MS;
    if (!node->ports.is_due)
        return;
    buf_init(&line, CHANNEL_LEASE_LINE_MAX);
    buf_text(&line, "ports");
    for (size_t i = 0; i < node->ports.count; i++)
        if (node->ports.list[i].state != PORTS_IMPOSSIBLE)
            add_word(node, &line, &node->ports.list[i]);
    node->ports.is_due = !channel_send(node->lease, buf_string(&line));
    node->ports.sent_ms = node->short_leases.busy_ms = now_mono_ms();
    buf_close(&line);
}

static struct vip_ports *find_entry(const struct actor_node *node, const char *name)
{
    for (size_t i = 0; i < node->ports.count; i++)
        if (node_links_compare(node->ports.list[i].name, name) == 0)
            return &node->ports.list[i];
    return NULL;
}

static void note_result(struct actor_node *node, struct vip_ports *entry, const char *problem)
{
    if (entry == NULL || entry->state == PORTS_IMPOSSIBLE)
        return;
    node->has_news |= problem[0] == '\0' && entry->state != PORTS_CONFIRMED;
    entry->state = problem[0] == '\0' ? PORTS_CONFIRMED : PORTS_FAILED;
    text_copy(entry->problem, sizeof(entry->problem), problem);
}

/* The reply is "ports NAME [WHY...]". */
void lease_ports_read_reply(struct actor_node *node, char *rest)
{
    char *problem = rest + strcspn(rest, " ");
    if (*problem != '\0')
        *problem++ = '\0';
    note_result(node, find_entry(node, rest), problem);
}

bool lease_ports_note_unknown_line(struct actor_node *node)
{
    for (size_t i = 0; i < node->ports.count; i++)
        note_result(node, &node->ports.list[i],
                    "its gate or its ephor-node is too old to guard ports: update it");
    return node->ports.sent_ms > 0;
}

/* ---------------------------------------------------------------- questions */

bool lease_ports_allow(const struct actor_node *node, const struct pending_order *hold)
{
    const struct vip_ports *entry = find_entry(node, hold->address);
    return entry == NULL || (entry->state == PORTS_CONFIRMED && hold->guarded);
}

static const char *problem_of(const struct actor_node *node, const struct vip_ports *entry)
{
    if (entry->state >= PORTS_FAILED)
        return entry->problem;
    return node->guard == EPHOR__GUARD__GUARD_NONE ? no_guard : NULL;
}

const char *lease_ports_problem(const struct actor_node *node, const struct pending_order *hold)
{
    const struct vip_ports *entry = find_entry(node, hold->address);
    if (entry == NULL)
        return NULL;
    return hold->guarded ? problem_of(node, entry) : no_guard;
}

const char *lease_ports_service_problem(const struct actor_node *node, uint32_t service)
{
    const char *problem = NULL;
    for (size_t i = 0; i < node->ports.count && problem == NULL; i++)
        if (node->ports.list[i].vip->service == service)
            problem = problem_of(node, &node->ports.list[i]);
    return problem;
}
