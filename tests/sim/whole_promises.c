/* Promises between nodes, in a quiet cluster with ephor-node everywhere. In the drills a part of
 * Ephor fails, and clients must notice nothing (NO-HARM). In the traps an address is taken from a
 * holder that promises keep alive, and the invariants of whole_check.h are the judge. */
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_ports.h"

enum {
    STEP_MS = 10,
    FINE_STEP_US = 50, /* A line needs longer than this from a commit to its node. */
    TESTED_MS = 1500,  /* until the ports are tested, and leases follow from that */
    NOTICED_MS = 2500, /* until a leader has given up all sessions */
    MOVE_MAX_MS = 15000,
    LEASE_MS = 1000,
    LONG_LEASE_MS = 6000,
};

/* ---- tools */

static int64_t between(struct whole *whole, int64_t least, int64_t most)
{
    return sim_between(&whole->world->random, least, most);
}

static bool chance(struct whole *whole, uint32_t percent)
{
    return sim_percent(&whole->world->random, percent);
}

static bool goes_on(const struct whole *whole)
{
    return whole->world->violated == NULL;
}

static void run_for(struct whole *whole, int64_t ms)
{
    sim_world_run_until(whole->world, whole->world->now_us + 1000 * ms);
}

/* A leader that has just started has the state of its snapshot until it commits in its own term. */
static const struct core *core_of(struct whole *whole)
{
    const struct whole_controller *leader = whole_leader(whole);
    const struct quorum *q = leader == NULL ? NULL : leader->quorum.data;
    return q == NULL || !q->is_leading ? NULL : q->machine.core;
}

static struct whole_node *next_node(const struct whole_node *node)
{
    return &node->whole->nodes[(node->index + 1) % node->whole->profile.nodes];
}

static void ask_failover(struct whole *whole, const struct whole_node *to)
{
    if (whole_leader(whole) != NULL)
        whole_ask(whole_leader(whole), (struct whole_request){.verb = VERB_FAILOVER, .node = to});
}

static void hand_over(struct whole *whole)
{
    struct whole_controller *leader = whole_leader(whole);
    if (leader != NULL && whole->controllers_count > 1)
        engine_transfer(leader->engine, leader->id % (uint32_t)whole->controllers_count + 1);
}

/* Returns how long it has taken. */
static int64_t expect_move(const struct whole_node *from)
{
    struct whole *whole = from->whole;
    int64_t ms = 0;
    for (; ms < MOVE_MAX_MS && goes_on(whole); ms += STEP_MS) {
        if (whole_server_of(whole, 0) != NULL && whole_server_of(whole, 0) != from)
            return ms;
        run_for(whole, STEP_MS);
    }
    sim_broken(whole->world, "LIVENESS", "no node has taken v1 from %s", from->name);
    return ms;
}

/* ---- drills */

static void expect_no_harm(const struct whole_node *holder, int64_t for_ms)
{
    struct whole *whole = holder->whole;
    int64_t began_us = whole->world->now_us;
    for (int64_t ms = 0, step_ms; ms < for_ms && goes_on(whole); ms += step_ms) {
        step_ms = ms < NOTICED_MS ? STEP_MS : 10 * STEP_MS; /* A wrong state may be brief. */
        run_for(whole, step_ms);
        const struct core *core = core_of(whole);
        for (int32_t v = 0; v < whole->profile.vips; v++)
            if (!holder->addresses[v].is_there || holder->addresses[v].since_us > began_us)
                sim_broken(whole->world, "NO-HARM", "%s has lost v%d", holder->name, v + 1);
        if (core != NULL && core_service(core, 0)->phase != PHASE_STEADY)
            sim_broken(whole->world, "NO-HARM", "s1 is moved although it works");
        if (core != NULL && core_service(core, 0)->verdict == STATE_CRITICAL)
            sim_broken(whole->world, "TRUTHFUL", "s1 is critical although it works");
    }
}

/* The second address may have a shorter lease, which a late line outlives first. */
static void choose_addresses(struct whole *whole)
{
    whole->profile.vips = (int32_t)between(whole, 1, 2);
    whole->profile.first_lease_ms = chance(whole, 50) ? 2500 : 0;
}

static void power_off_for(struct whole_node *holder, int32_t count, int64_t ms)
{
    struct whole *whole = holder->whole;
    int64_t first = between(whole, 0, whole->controllers_count - 1);
    for (int32_t i = 0; i < count; i++)
        whole_controller_power_off(&whole->controllers[(first + i) % whole->controllers_count + 1]);
    expect_no_harm(holder, ms);
    for (int32_t id = 1; id <= whole->controllers_count; id++) {
        if (whole->controllers[id].server->state == SIM_CRASHED)
            sim_server_start(whole->world, whole->controllers[id].server);
        expect_no_harm(holder, between(whole, 0, 2000));
    }
    expect_no_harm(holder, 10000);
}

static void run_controllers_off(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    power_off_for(holder, whole->controllers_count,
                  chance(whole, 10) ? 600000 : between(whole, 100, 30000));
}

static void run_quorum_lost(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    power_off_for(holder, (whole->controllers_count + 1) / 2, between(whole, 100, 30000));
}

static void lose_ssh(struct whole_node *holder, bool is_everywhere)
{
    struct whole *whole = holder->whole;
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        whole->nodes[n].is_ssh_cut = is_everywhere || n == holder->index;
    /* A leader that is elected before the loss is known has yet to find that nobody answers. */
    bool is_early = is_everywhere && chance(whole, 40);
    expect_no_harm(holder, is_early ? between(whole, 0, NOTICED_MS)
                                    : between(whole, is_everywhere ? NOTICED_MS : 0, 15000));
    if (is_early || chance(whole, 50))
        hand_over(whole);
    expect_no_harm(holder, NOTICED_MS);
    expect_no_harm(holder, between(whole, 100, 15000));
    for (int64_t first = between(whole, 0, 2), i = 0; i < whole->profile.nodes; i++) {
        whole->nodes[(first + i) % whole->profile.nodes].is_ssh_cut = false;
        expect_no_harm(holder, between(whole, 0, 3000));
    }
    expect_no_harm(holder, 8000);
}

static void run_ssh_to_holder(struct whole_node *holder)
{
    lose_ssh(holder, false);
}

static void run_ssh_to_all(struct whole_node *holder)
{
    lose_ssh(holder, true);
}

/* Lines arrive when little or nothing is left of the leases that they give. */
static void run_late_lines(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    for (int i = 0; i < 4; i++) {
        holder->is_ssh_cut = true;
        expect_no_harm(holder, between(whole, LEASE_MS / 2, LEASE_MS));
        holder->is_ssh_cut = false;
        expect_no_harm(holder, 6000);
    }
}

/* An election takes longer than the lease that promises allow. */
static void choose_slow_engine(struct whole *whole)
{
    whole->world->profile.election_ms = 1500;
    whole->world->profile.heartbeat_ms = 300;
    whole->profile.is_external = true;
    whole->profile.lease_ms = whole->profile.guarded_lease_ms = LONG_LEASE_MS;
    whole->profile.partnered_lease_ms = LEASE_MS;
}

static void run_slow_engine(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    struct whole_controller *leader = whole_leader(whole);
    if (leader != NULL && chance(whole, 50)) {
        whole_controller_power_off(leader);
        expect_no_harm(holder, 8000);
        sim_server_start(whole->world, leader->server);
        expect_no_harm(holder, 15000);
    }
    whole_node_crash(holder);
    int64_t ms = expect_move(holder);
    if (ms > 2 * LEASE_MS)
        sim_broken(whole->world, "LIVENESS", "v1 has taken %lld ms to move", (long long)ms);
}

/* What only promises keep has to move as soon as they fail. */
static void run_promises_fail(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    int32_t partner = next_node(holder)->index;
    holder->is_ssh_cut = true;
    expect_no_harm(holder, between(whole, 100, 5000));
    if (chance(whole, 30))
        whole_holder_kill(holder);
    else if (chance(whole, 50))
        whole->cut_between[holder->index][partner] = true;
    else
        whole->cut_between[partner][holder->index] = true;
    expect_move(holder);
}

/* ---- traps */

static void choose_nothing(struct whole *whole)
{
    (void)whole;
}

/* It returns before any node has learnt of the release. */
static void begin_release(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    holder->is_ssh_cut = true;
    run_for(whole, between(whole, 1500, 3000));
    ask_failover(whole, NULL);
    for (int us = 0; us < 1000 * LEASE_MS && core_of(whole) != NULL; us += FINE_STEP_US) {
        if (core_vip(core_of(whole), 0)->phase == VIP_RELEASING)
            return;
        sim_world_run_until(whole->world, whole->world->now_us + FINE_STEP_US);
    }
}

/* The last promises are still on their way when the partners are told to stop. */
static void run_slow_answers(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        whole->nodes[n].datagram_delay_us =
            n == holder->index ? 0 : 1000 * between(whole, 0, LEASE_MS / 3);
    begin_release(holder);
    expect_move(holder);
}

/* One partner goes on promising. If it is the only one, a later session has to stop that. */
static void run_deaf_partner(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    begin_release(holder);
    next_node(holder)->is_ssh_cut = true;
    if (chance(whole, 50))
        hand_over(whole);
    run_for(whole, between(whole, 2000, 5000));
    next_node(holder)->is_ssh_cut = false;
    expect_move(holder);
}

static void choose_new_member(struct whole *whole)
{
    whole->profile.nodes = 3;
    whole->profile.has_policies = whole->profile.has_changing_members = true;
}

/* The holder and its partner do not learn of the new member, which the leader reaches. The new
 * policy may also switch promises off. */
static void run_new_member(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    whole->nodes[0].is_ssh_cut = whole->nodes[1].is_ssh_cut = true;
    run_for(whole, between(whole, 0, 300));
    if (whole_leader(whole) != NULL)
        whole_policy_offer(whole_leader(whole), 1);
    run_for(whole, 3000);
    ask_failover(whole, &whole->nodes[2]);
    run_for(whole, MOVE_MAX_MS);
}

/* ---- the list */

static const struct kind {
    const char *name;
    void (*choose)(struct whole *whole);
    void (*run)(struct whole_node *holder);
} kinds[] = {
    {"controllers_off", choose_addresses, run_controllers_off},
    {"quorum_lost", choose_addresses, run_quorum_lost},
    {"ssh_to_holder", choose_addresses, run_ssh_to_holder},
    {"ssh_to_all", choose_addresses, run_ssh_to_all},
    {"late_lines", choose_addresses, run_late_lines},
    {"slow_engine", choose_slow_engine, run_slow_engine},
    {"promises_fail", choose_addresses, run_promises_fail},
    {"slow_answers", choose_nothing, run_slow_answers},
    {"deaf_partner", choose_nothing, run_deaf_partner},
    {"new_member", choose_new_member, run_new_member},
};

static const struct kind *kind_of(const struct whole *whole)
{
    return &kinds[whole->world->seed % (sizeof(kinds) / sizeof(kinds[0]))];
}

void whole_promises_choose(struct whole *whole)
{
    whole_profile_quiet(whole);
    whole->profile.nodes = (int32_t)between(whole, 2, 3);
    whole->profile.programs = 100;
    kind_of(whole)->choose(whole);
}

void whole_promises_run(struct whole *whole)
{
    whole_get_well(whole);
    run_for(whole, TESTED_MS + between(whole, 0, LEASE_MS));
    struct whole_node *holder = whole_server_of(whole, 0);
    if (!goes_on(whole) || holder == NULL)
        return;
    whole_trace(whole, "%s begins; v1 is on %s", kind_of(whole)->name, holder->name);
    kind_of(whole)->run(holder);
}
