/* The real processes of the controllers, and the real logic of leases. The simulator causes no
 * accidents of its own here: its machines and links follow the conditions of the world. */
#include "tests/generated/cluster/whole_cluster.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/quorum/members/cluster.h"
#include "tests/sim/whole_pair.h"

#include <stdlib.h>
#include <string.h>

enum { SLICE_MS = 50, FOUNDED_MS = 20000, NEAR_US = 100, FAR_US = 15000 };

const struct gen_cluster_type gen_cluster_type = {
    .name = "generated_whole", .has_promises = true, .histories = 1, .seeds = 300, .look_ms = 2000};

static struct {
    struct gen_judge *judge;
    struct sim_world *sim;
    struct whole *whole;
    struct sim_totals sim_totals;
    struct whole_totals totals;
} cluster;

struct gen_judge *whole_cluster_judge(void)
{
    cluster.judge->w->now_ms = cluster.sim->now_us / 1000;
    return cluster.judge;
}

struct gen_world *whole_cluster_world(void)
{
    return whole_cluster_judge()->w;
}

/* ---------------------------------------------------------------- following the world */

static void follow_node(const struct gen_world *w, struct whole_node *node)
{
    uint64_t faults = w->now.machines[node->index];
    node->is_unplugged = gen_has(faults, ON_CABLE);
    node->is_ssh_cut = gen_has(faults, ON_SSH);
    if (gen_has(faults, ON_POWER) != node->is_down)
        (node->is_down ? whole_node_boot : whole_node_crash)(node);
    (gen_has(faults, ON_FREEZE) ? whole_node_pause : whole_node_continue)(node);
    for (int32_t other = 0; other < w->in.nodes; other++)
        cluster.whole->cut_between[node->index][other] = !gen_has(w->now.links[node->index], other);
}

static void follow_paths(const struct gen_world *w, int32_t controller)
{
    struct whole *whole = cluster.whole;
    uint32_t id = (uint32_t)controller + 1;
    uint32_t links = w->now.links[gen_machine_of(&w->in, controller)];
    whole->link.is_gateway_cut[id] = gen_has(w->now.cluster, ON_NO_GATEWAY);
    for (int32_t n = 0; n < w->in.nodes; n++)
        whole->cut_to[id][n] = whole->cut_from[id][n] =
            !gen_has(links & ~w->now.blind[controller], n);
    for (int32_t other = 0; other < w->in.controllers; other++) {
        bool *is_cut = &cluster.sim->cut[id][other + 1], was_cut = *is_cut;
        *is_cut = other != controller && !gen_has(links, gen_machine_of(&w->in, other));
        if (was_cut && !*is_cut)
            sim_net_tell_connected(cluster.sim, id, (uint32_t)other + 1);
    }
}

/* An orderly stop takes time, and may outlast its fault. */
static void follow_controller(const struct gen_world *w, int32_t controller)
{
    struct whole_controller *c = &cluster.whole->controllers[controller + 1];
    uint64_t faults =
        w->now.controllers[controller] |
        (w->now.machines[gen_machine_of(&w->in, controller)] & GEN_EVENT_BIT(ON_POWER));
    bool is_off = c->server->state == SIM_CRASHED && !c->is_restarting;
    c->set_ms = gen_clock_error_ms(w, controller);
    if (is_off && gen_has(w->now.running, controller)) {
        c->stop_down_us = 0;
        sim_server_start(cluster.sim, c->server);
    } else if (is_off || faults == 0 ||
               (faults == GEN_EVENT_BIT(ON_STOP) && c->stop_down_us != 0)) {
        return;
    } else if (faults == GEN_EVENT_BIT(ON_STOP) && whole_controller_is_usable(c)) {
        whole_controller_stop(c, WHOLE_NEVER_US);
    } else {
        whole_controller_power_off(c);
    }
}

void gen_cluster_follow(void)
{
    const struct gen_world *w = whole_cluster_world();
    cluster.whole->is_filtered = gen_has(w->now.cluster, ON_FILTER);
    for (int32_t i = 0; i < w->in.controllers; i++)
        follow_paths(w, i);
    for (int32_t n = 0; n < w->in.nodes; n++)
        follow_node(w, &cluster.whole->nodes[n]);
    for (int32_t i = 0; i < w->in.controllers; i++)
        follow_controller(w, i);
}

/* A fence device or a warden may bring the end of the run forward, so it goes in slices. */
void gen_cluster_run(void)
{
    const struct gen_world *w = whole_cluster_world();
    while (w->now_ms < w->next_ms && cluster.sim->violated == NULL) {
        int64_t until_ms = w->now_ms + SLICE_MS < w->next_ms ? w->now_ms + SLICE_MS : w->next_ms;
        sim_world_run_until(cluster.sim, until_ms * 1000);
        for (int32_t i = 0; i < w->in.controllers; i++)
            follow_controller(whole_cluster_world(), i);
    }
    if (cluster.sim->violated != NULL)
        gen_judge_note_violation(whole_cluster_judge(), cluster.sim->violated, cluster.sim->detail);
}

bool gen_cluster_has_failed(void)
{
    return cluster.sim->violated != NULL;
}

/* ---------------------------------------------------------------- the leader */

int32_t gen_cluster_leader(void)
{
    const struct whole_controller *leader = whole_leader(cluster.whole);
    return leader == NULL ? GEN_NONE : (int32_t)leader->id - 1;
}

const struct machine *gen_cluster_machine(void)
{
    const struct whole_controller *leader = whole_leader(cluster.whole);
    return leader == NULL ? NULL : whole_machine_of(leader);
}

void gen_cluster_propose(Ephor__Fact *fact)
{
    if (whole_leader(cluster.whole) != NULL)
        whole_propose(whole_leader(cluster.whole), fact);
}

static void store_policy(const ProtobufCBinaryData *policy, int number)
{
    struct whole_blob *blob = &cluster.whole->policies[number];
    *blob = (struct whole_blob){whole_alloc(cluster.whole, policy->len), policy->len};
    memcpy(blob->bytes, policy->data, policy->len);
}

void gen_cluster_offer(const ProtobufCBinaryData *policy, int number)
{
    store_policy(policy, number);
    whole_policy_offer(whole_leader(cluster.whole), number);
}

void gen_cluster_distribute(int number)
{
    cluster.whole->file = number;
}

struct core *gen_cluster_copy_state(void)
{
    if (whole_leader(cluster.whole) == NULL)
        return NULL;
    const struct core *state = whole_drill_copy_state(whole_leader(cluster.whole));
    return memcpy(sim_need(malloc(core_size(&state->shape))), state, core_size(&state->shape));
}

/* ---------------------------------------------------------------- the beginning */

static void set_profiles(const struct gen_world *w)
{
    int64_t path_us = gen_uses(&w->in, FEATURE_SLOW_ANSWERS) ? FAR_US : NEAR_US;
    cluster.sim->profile = (struct sim_profile){.election_ms = 300,
                                                .heartbeat_ms = 100,
                                                .append_bytes_max = 1 << 16,
                                                .window_bytes = 1 << 20,
                                                .chunk_bytes = 1 << 16,
                                                .trailing = 30,
                                                .log_max = 1024,
                                                .threshold = 300,
                                                .delay_us = path_us,
                                                .jitter_us = path_us,
                                                .flush_us = 1000,
                                                .slow_flush_us = 1000,
                                                .skew_ppm = 100,
                                                .is_in_order = true,
                                                .has_frozen_clocks = true,
                                                .has_reboots = true};
    cluster.whole->profile =
        (struct whole_profile){.nodes = w->in.nodes,
                               .vips = w->address_count,
                               .node_vips_max = w->address_count,
                               .guard = 100,
                               .programs = gen_uses(&w->in, FEATURE_SHELL) ? 0 : 100,
                               .path_us = path_us,
                               .has_frozen_clocks = true,
                               .is_hosted = gen_uses(&w->in, FEATURE_HOSTED)};
    cluster.sim->may_fork = gen_uses(&w->in, FEATURE_GATEWAY);
    cluster.whole->is_responsive = true;
}

static void name_addresses(const struct gen_world *w)
{
    for (int32_t a = 0; a < w->address_count; a++) {
        char role[16];
        text_format(role, sizeof(role), "role/s%d", w->owners[a] + 1);
        struct lease_name marker = lease_name_of(role, INTERFACE_NONE);
        if (a == w->role_address[w->owners[a]])
            text_format(cluster.whole->words[a], WHOLE_WORD, "%s@%s", marker.address,
                        marker.interface);
        else
            text_format(cluster.whole->words[a], WHOLE_WORD, "10.0.0.%d@eth0", a + 1);
    }
}

/* The operator does this as soon as the pair has formed, and before anything goes wrong. */
static void choose_gateway(struct gen_world *w)
{
    struct whole *whole = cluster.whole;
    char author[] = "ann", gateway[] = WHOLE_GATEWAY;
    Ephor__ClusterRequest request = EPHOR__CLUSTER_REQUEST__INIT;
    request.verb = EPHOR__CLUSTER_VERB__CLUSTER_TIE_BREAKER;
    request.author = author;
    request.address = gateway;
    request.strict = true;
    while (!gen_cluster_has_failed() &&
           (whole_members_of(&whole->controllers[1])->gateway[0] == '\0' ||
            whole_members_of(&whole->controllers[2])->gateway[0] == '\0')) {
        struct whole_controller *leader = whole_leader(whole);
        PRE(w->now_ms < FOUNDED_MS);
        if (leader != NULL && whole_pair_is_formed(whole)) {
            struct process *before = whole_enter(&leader->quorum);
            cluster_on_request(leader->quorum.data, 0, &request);
            whole_enter(before);
        }
        w->next_ms = w->now_ms + 1000;
        gen_cluster_run();
    }
}

void gen_cluster_open(struct gen_judge *judge, const ProtobufCBinaryData *policy, uint64_t seed,
                      bool has_trace)
{
    struct gen_world *w = judge->w;
    cluster.judge = judge;
    cluster.totals = (struct whole_totals){0};
    cluster.sim = sim_world_new(&cluster.sim_totals);
    cluster.sim->has_trace = has_trace;
    struct whole *whole = cluster.whole = whole_of_world(cluster.sim, &cluster.totals);
    whole_clear(whole);
    whole->model = &whole_generated_model;
    whole->controllers_count = w->in.controllers;
    sim_world_begin(cluster.sim, seed, (uint32_t)w->in.controllers);
    set_profiles(w);
    name_addresses(w);
    store_policy(policy, 0);
    whole_found_nodes(whole);
    for (int32_t i = 0; i < w->in.controllers; i++) {
        whole_controller_init(whole, (uint32_t)i + 1);
        whole->controllers[i + 1].host = gen_machine_of(&w->in, i) == i ? &whole->nodes[i] : NULL;
    }
    sim_world_found(cluster.sim, (uint32_t)w->in.controllers);
    if (gen_uses(&w->in, FEATURE_GATEWAY))
        choose_gateway(w);
}

void gen_cluster_close(void)
{
    exceptions_add(cluster.judge->exceptions, &cluster.totals.exceptions);
    whole_close(cluster.sim);
    sim_world_free(cluster.sim);
}
