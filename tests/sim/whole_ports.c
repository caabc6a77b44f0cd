/* Datagrams between nodes may be lost, late, doubled, or sent again much later to any node. Paths
 * between nodes fail by themselves, also one way, and so does SSH while checks still succeed. */
#include "tests/sim/whole_ports.h"

#include <string.h>

enum { LATE_MAX_US = 1500000, REPLAYED_MAX_US = 20000000, STOPPED_MAX_US = 3000000 };

static struct sim_random *random_of(struct whole *whole)
{
    return &whole->world->random;
}

void whole_ports_choose(struct whole *whole)
{
    struct sim_random *random = random_of(whole);
    struct whole_profile *p = &whole->profile;
    if (p->programs == 100) { /* Otherwise few seeds would have all that promises need. */
        p->guard = 100;
        p->guarded_lease_ms = p->guarded_lease_ms == 0 ? 2500 : p->guarded_lease_ms;
    }
    p->datagram_faults = sim_percent(random, 50) ? 2 : 15;
    p->has_one_network = sim_percent(random, 50);
    if (!p->is_fast && (p->is_external || sim_percent(random, 25)))
        p->partnered_lease_ms = 1000;
    /* The tables of the checks stay valid only if the member and its check are the last ones. */
    int32_t last = p->services - 1;
    p->has_changing_members = p->has_policies && p->nodes > 2 && !p->has_node_checks &&
                              !p->has_roles[last] && !p->is_active_only[last] &&
                              !p->is_observed[last] && p->tie == DEPENDENCY_NONE &&
                              p->capacity == 0;
}

/* ---- datagrams */

/* With one network, nodes are in different parts of it unless the same controllers reach them. */
static bool is_cut(const struct whole_node *from, const struct whole_node *to)
{
    const struct whole *whole = from->whole;
    for (int32_t c = 1; c <= whole->controllers_count && whole->profile.has_one_network; c++)
        if (whole->cut_to[c][from->index] != whole->cut_to[c][to->index] ||
            whole->cut_from[c][from->index] != whole->cut_from[c][to->index])
            return true;
    return whole->is_filtered || whole->link.is_split || whole_machine_is_cut_off(from) ||
           whole_machine_is_cut_off(to) || whole->cut_between[from->index][to->index];
}

static void on_arrival(struct whole_call *call)
{
    whole_holder_receive(call->node, call->data);
}

static void deliver_in(int64_t delay_us, struct whole_node *from, struct whole_node *to,
                       const char *bytes, size_t size)
{
    struct whole_datagram *datagram = whole_alloc(from->whole, sizeof(*datagram) + size + 1);
    datagram->from = from;
    datagram->size = size;
    memcpy(datagram->bytes, bytes, size);
    whole_call_in(from->whole, delay_us, NULL, to, on_arrival, datagram);
}

static bool goes_wrong(struct whole *whole)
{
    return !whole->is_responsive && sim_percent(random_of(whole), whole->profile.datagram_faults);
}

void whole_ports_send(struct whole_node *from, struct whole_node *to, const char *bytes,
                      size_t size)
{
    struct whole *whole = from->whole;
    struct sim_random *random = random_of(whole);
    int64_t us = whole->profile.path_us + from->datagram_delay_us + sim_between(random, 0, 500);
    if (is_cut(from, to))
        return;
    if (goes_wrong(whole))
        us += sim_between(random, 0, LATE_MAX_US);
    if (!goes_wrong(whole))
        deliver_in(us, from, to, bytes, size);
    if (goes_wrong(whole))
        deliver_in(us + sim_between(random, 0, 1000), from, to, bytes, size);
    if (!goes_wrong(whole))
        return;
    struct whole_node *any = sim_percent(random, 80) ? to : whole_some_node(whole);
    deliver_in(sim_between(random, 0, REPLAYED_MAX_US), from, any, bytes, size);
}

/* ---- accidents */

static void on_heal(struct whole_call *call)
{
    *(bool *)call->data = false;
}

static void cut_for(struct whole *whole, bool *is_broken, int64_t us)
{
    *is_broken = true;
    whole_call_in(whole, us, NULL, NULL, on_heal, is_broken);
}

static void cut_nodes(struct whole_node *from, int64_t us)
{
    struct whole *whole = from->whole;
    const struct whole_node *to = whole_some_node(whole);
    bool is_both_ways = sim_percent(random_of(whole), 50);
    whole_trace(whole, "datagrams from %s to %s%s are lost for %ld us", from->name, to->name,
                is_both_ways ? " and back" : "", us);
    cut_for(whole, &whole->cut_between[from->index][to->index], us);
    if (is_both_ways)
        cut_for(whole, &whole->cut_between[to->index][from->index], us);
}

static void cut_ssh(struct whole_node *node, int64_t us)
{
    whole_trace(node->whole, "SSH to %s fails for %ld us", node->name, us);
    cut_for(node->whole, &node->is_ssh_cut, us);
}

static void strike(struct whole *whole)
{
    struct sim_random *random = random_of(whole);
    struct whole_node *node = whole_some_node(whole);
    int64_t us = sim_between(random, 50000, whole->profile.down_us);
    uint64_t kind = sim_below(random, 10);
    if (kind < 3)
        cut_nodes(node, us);
    else if (kind < 7)
        cut_ssh(node, us);
    else if (kind == 7)
        for (int32_t n = 0; n < whole->profile.nodes; n++)
            cut_ssh(&whole->nodes[n], sim_between(random, us / 2, us));
    else if (kind == 8)
        whole_holder_stop(node, sim_between(random, 0, STOPPED_MAX_US));
    else
        whole_holder_kill(node);
}

static void on_accident(struct whole_call *call)
{
    if (call->whole->is_responsive)
        return;
    strike(call->whole);
    whole_ports_begin_accidents(call->whole);
}

void whole_ports_begin_accidents(struct whole *whole)
{
    int64_t most_us = 4 * whole->profile.fault_us;
    if (most_us > 0 && whole->profile.programs == 100)
        whole_call_in(whole, sim_between(random_of(whole), most_us / 20, most_us), NULL, NULL,
                      on_accident, NULL);
}

void whole_ports_heal(struct whole *whole)
{
    memset(whole->cut_between, 0, sizeof(whole->cut_between));
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        whole->nodes[n].is_ssh_cut = false;
        whole->nodes[n].datagram_delay_us = 0;
    }
}
