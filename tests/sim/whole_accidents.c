/* Accidents of several parts at once, and of what people do meanwhile. Which of them a seed has
 * follows from its number alone, so that all others keep the history that they had. */
#include "tests/sim/whole.h"

enum { LAG_EVERY_US = 1000000, LAG_MS = 300 };
enum {
    COPY_MIN_US = 500000,
    COPY_MAX_US = 10000000,
    COPY_WITHIN_US = 20000000,
    COPY_AGAIN_US = 10000,
};
enum { FAST_SEEDS = 17 };
enum { SET_MAX_MS = 3600000 };
enum { RACK_MIN_US = 3000000, RACK_MAX_US = 12000000 };

/* One seed in 17, with every kind of the others; each takes several times as long. Most get the
 * network that the profile requires, or they would never leave the fallback. */
static void choose_fast(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    struct sim_profile *net = &whole->world->profile;
    p->is_fast = p->scenario == WHOLE_GENERAL && whole->world->seed % FAST_SEEDS == 0;
    if (!p->is_fast)
        return;
    net->fast_election_ms = FAST_ELECTION_MS;
    p->guarded_lease_ms = 1000;
    p->guard = p->guard == 0 ? 100 : p->guard;
    if (whole->world->seed / FAST_SEEDS % 4 == 0)
        return;
    net->loss = 0;
    net->delay_us = net->jitter_us = net->flush_us = 300;
    p->path_us = 300;
}

void whole_accidents_choose(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    uint64_t kind = whole->world->seed / 32 % 8;
    p->has_racks = kind < 3 || kind == 5;
    p->has_slow_timing = kind == 1;
    p->has_frozen_clocks = kind == 2;
    p->has_policies = kind == 3 || kind == 5;
    p->has_slow_agents = kind == 4;
    p->has_set_clocks = kind == 6;
    p->has_lag = kind == 6 && whole->controllers_count > 2; /* One opinion of two is too few. */
    p->has_copy = kind == 0 && p->scenario == WHOLE_GENERAL && whole->controllers_count > 1 &&
                  !p->has_providers;
    p->has_rival = kind == 7 && p->scenario == WHOLE_GENERAL;
    p->is_rival_lasting = p->has_rival && !p->is_fencing_required &&
                          whole->world->seed / 256 % 2 == 0 && p->nodes > 2 && p->tie == 0 &&
                          p->capacity == 0 && !p->is_kept && !p->is_active_only[0] &&
                          !p->is_active_only[1] && !p->has_roles[0] && !p->has_roles[1];
    p->has_declarations = p->has_rival && (p->is_active_only[0] || p->has_roles[0]);
    if (p->has_rival && whole->controllers_count > 1) /* and machines are set back to a copy */
        whole->world->profile.weight_revert = 10;
    whole->world->profile.slow_election_ms =
        p->has_slow_timing ? 8 * whole->world->profile.election_ms : 0;
    whole->world->profile.has_frozen_clocks = p->has_frozen_clocks;
    choose_fast(whole);
}

static void on_lag(struct whole_call *call)
{
    struct process *quorum = &call->whole->controllers[1].quorum;
    whole_call_in(call->whole, LAG_EVERY_US, NULL, NULL, on_lag, NULL);
    if (!quorum->is_up || quorum->is_dark || quorum->is_stopped)
        return;
    struct process *before = whole_enter(quorum);
    proposals_note_lag(quorum->data, LAG_MS, "its checker lagged by");
    whole_enter(before);
}

static void on_copy_end(struct whole_call *call)
{
    whole_controller_end_copy(call->whole);
}

static void on_copy(struct whole_call *call)
{
    struct whole *whole = call->whole;
    struct sim_random *random = &whole->world->random;
    struct sim_server *leader = sim_world_leader(whole->world);
    uint32_t id = leader != NULL && sim_percent(random, 70)
                      ? leader->id
                      : (uint32_t)sim_between(random, 1, whole->controllers_count);
    if (whole->is_responsive)
        return;
    if (!sim_copy_is_complete(&whole->world->servers[id])) {
        whole_call_in(whole, COPY_AGAIN_US, NULL, NULL, on_copy, NULL);
        return;
    }
    whole_controller_copy(whole, id);
    whole_call_in(whole, sim_between(random, COPY_MIN_US, COPY_MAX_US), NULL, NULL, on_copy_end,
                  NULL);
}

void whole_accidents_begin(struct whole *whole)
{
    if (whole->profile.has_copy)
        whole_call_in(whole, sim_between(&whole->world->random, COPY_MIN_US, COPY_WITHIN_US), NULL,
                      NULL, on_copy, NULL);
    if (whole->profile.has_lag)
        whole_call_in(whole, LAG_EVERY_US, NULL, NULL, on_lag, NULL);
}

void whole_heal_racks(struct whole *whole)
{
    for (int32_t c = 1; c <= whole->controllers_count; c++)
        for (int32_t n = 0; n < whole->profile.nodes; n++)
            whole->cut_to[c][n] = whole->cut_from[c][n] = false;
    sim_net_heal(whole->world);
    whole_trace(whole, "the racks are connected again");
}

static void on_rack_heal(struct whole_call *call)
{
    whole_heal_racks(call->whole);
}

void whole_cut_off(const struct whole_node *node, bool is_both_ways)
{
    struct whole *whole = node->whole;
    whole_trace(whole, "%s is cut off%s", node->name, is_both_ways ? "" : ", but still receives");
    for (int32_t c = 1; c <= whole->controllers_count; c++) {
        whole->cut_to[c][node->index] |= is_both_ways;
        whole->cut_from[c][node->index] = true;
    }
}

static void on_machine_pause(struct whole_call *call)
{
    int64_t election_us = 1000 * call->whole->world->profile.election_ms;
    if (!call->whole->is_responsive)
        sim_server_stop(
            call->whole->world, call->data,
            sim_between(&call->whole->world->random, 2 * election_us, 15 * election_us));
}

static struct whole_node *some_holder(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_node *node = &whole->nodes[sim_below(random, (uint64_t)whole->profile.nodes)];
    for (int32_t n = 0; n < whole->profile.nodes && !node->addresses[0].is_there; n++)
        node = &whole->nodes[(node->index + 1) % whole->profile.nodes];
    return node;
}

struct sim_server *whole_split_rack(struct whole *whole, const struct whole_node *node)
{
    struct sim_server *leader = sim_world_leader(whole->world);
    uint32_t own = leader == NULL ? 1 : leader->id;
    whole_trace(whole, "c%u and %s are cut off together", own, node->name);
    for (int32_t c = 1; c <= whole->controllers_count; c++) {
        bool is_own = (uint32_t)c == own;
        if (!is_own)
            whole->world->cut[c][own] = whole->world->cut[own][c] = true;
        for (int32_t n = 0; n < whole->profile.nodes; n++)
            if (is_own != (n == node->index))
                whole->cut_to[c][n] = whole->cut_from[c][n] = true;
    }
    return &whole->world->servers[own];
}

static void split_rack(struct whole *whole, const struct whole_node *node)
{
    struct sim_server *leader = whole_split_rack(whole, node);
    if (whole->profile.has_frozen_clocks)
        whole_call_in(whole, sim_between(&whole->world->random, 0, 50000), NULL, NULL,
                      on_machine_pause, leader);
}

/* All nodes but one are behind a switch that fails. */
static void lose_switch(struct whole *whole, const struct whole_node *spared)
{
    whole_trace(whole, "a switch fails: only %s is reached", spared->name);
    for (int32_t c = 1; c <= whole->controllers_count; c++)
        for (int32_t n = 0; n < whole->profile.nodes; n++)
            if (n != spared->index)
                whole->cut_to[c][n] = whole->cut_from[c][n] = true;
}

static void strike_rack(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_node *node = some_holder(whole);
    if (whole->controllers_count > 1 && sim_percent(random, 70))
        split_rack(whole, node);
    else
        lose_switch(whole, &whole->nodes[(node->index + 1) % whole->profile.nodes]);
    whole_call_in(whole, sim_between(random, RACK_MIN_US, RACK_MAX_US), NULL, NULL, on_rack_heal,
                  NULL);
}

static void on_handover(struct whole_call *call)
{
    struct whole_node *node = call->data;
    if (node->cluster != WHOLE_RIVAL || (call->whole->profile.is_rival_lasting && node->index == 0))
        return;
    whole_trace(call->whole, "%s is handed over to our cluster", node->name);
    node->heir = WHOLE_OURS;
}

static void on_rival_first(struct whole_call *call)
{
    struct whole_node *node = call->data;
    if (call->whole->is_responsive)
        return;
    if (node->is_down)
        whole_node_boot(node);
    whole_node_obeys_rival(node);
    whole_call_in(call->whole, sim_between(&call->whole->world->random, 0, RACK_MAX_US), NULL, NULL,
                  on_handover, node);
}

/* It wants a node of ours; or one that has just been booted, and does not know yet whose it is. */
static void strike_rival(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_node *node = &whole->nodes[sim_below(random, (uint64_t)whole->profile.nodes)];
    if (whole->profile.is_rival_lasting && whole->nodes[0].cluster != WHOLE_RIVAL)
        node = &whole->nodes[0];
    if (sim_percent(random, 50)) {
        whole_node_obeys_rival(node);
    } else if (!node->is_down) {
        whole_node_crash(node);
        whole_call_in(whole, sim_between(random, 100000, RACK_MIN_US), NULL, NULL, on_rival_first,
                      node);
    }
}

static void on_declaration(struct whole_call *call)
{
    struct whole_controller *leader = whole_leader(call->whole);
    if (leader != NULL && !call->whole->is_responsive)
        whole_ask(leader, (struct whole_request){.verb = VERB_FAILOVER, .is_stopped = true});
}

/* The active node is cut off, and an operator says that the service is stopped there. */
static void strike_declaration(struct whole *whole)
{
    const struct whole_node *node = some_holder(whole);
    if (!node->addresses[0].is_there || whole->cut_to[1][node->index])
        return;
    whole_cut_off(node, true);
    whole_call_in(whole, RACK_MAX_US - RACK_MIN_US, NULL, NULL, on_declaration, NULL);
    whole_call_in(whole, RACK_MAX_US, NULL, NULL, on_rack_heal, NULL);
}

static void set_clock(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_controller *c =
        &whole->controllers[sim_between(random, 1, whole->controllers_count)];
    c->set_ms = sim_between(random, -SET_MAX_MS, SET_MAX_MS);
    whole_trace(whole, "%u: its time is set, and is %ld ms off", c->id, c->set_ms);
}

static void on_plug(struct whole_call *call)
{
    whole_machine_set_unplugged(call->data, false);
}

static void pull_cable(struct whole *whole)
{
    struct whole_node *node = whole_some_controller(whole)->host;
    whole_machine_set_unplugged(node, true);
    whole_call_in(whole, sim_between(&whole->world->random, RACK_MIN_US, RACK_MAX_US), NULL, NULL,
                  on_plug, node);
}

bool whole_accident_strikes(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    if (whole->profile.is_hosted && sim_percent(random, 15)) {
        pull_cable(whole);
        return true;
    }
    if (whole->profile.has_set_clocks && sim_percent(random, 20)) {
        set_clock(whole);
        return true;
    }
    if (whole->profile.has_rival && sim_percent(random, 30)) {
        strike_rival(whole);
        return true;
    }
    if (whole->profile.has_declarations && sim_percent(random, 40)) {
        strike_declaration(whole);
        return true;
    }
    if (whole->profile.has_policies && sim_percent(random, 30)) {
        int64_t id = sim_between(random, 1, whole->controllers_count);
        whole_policy_offer(&whole->controllers[id], (int)sim_below(random, WHOLE_POLICIES));
        return true;
    }
    if (!whole->profile.has_racks || !sim_percent(random, 40))
        return false;
    strike_rack(whole);
    return true;
}
