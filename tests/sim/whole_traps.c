/* Traps: the coincidences on which some rules of safety depend, and which random faults produce
 * only once in hundreds or thousands of seeds. Each is staged in a small, quiet cluster; the seed
 * chooses the trap, the kinds of nodes and the timing. The invariants of whole_check.h are the
 * judge. */
#include "tests/sim/whole.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"
#include "tests/sim/whole_pair.h"

enum { LONG_LEASE_MS = 2500, MOVE_MAX_MS = 15000, STEP_MS = 20 };

/* ---- tools */

static bool chance(struct whole *whole, uint32_t percent)
{
    return sim_percent(&whole->world->random, percent);
}

static void run_for(struct whole *whole, int64_t least_ms, int64_t most_ms)
{
    struct sim_world *world = whole->world;
    int64_t us = sim_between(&world->random, 1000 * least_ms, 1000 * most_ms);
    sim_world_run_until(world, world->now_us + us);
}

/* Returns the node that has taken the first address from this one; NULL: none has. */
static struct whole_node *await_move(struct whole_node *from)
{
    struct whole *whole = from->whole;
    for (int ms = 0; ms < MOVE_MAX_MS && whole->world->violated == NULL; ms += STEP_MS) {
        run_for(whole, STEP_MS, STEP_MS);
        if (whole_server_of(whole, 0) != NULL && whole_server_of(whole, 0) != from)
            return whole_server_of(whole, 0);
    }
    return NULL;
}

static void ask(struct whole *whole, struct whole_request request)
{
    if (whole_leader(whole) != NULL)
        whole_ask(whole_leader(whole), request);
}

static uint32_t leader_id(struct whole *whole)
{
    return whole_leader(whole) == NULL ? 1 : whole_leader(whole)->id;
}

static uint32_t follower_id(struct whole *whole)
{
    return leader_id(whole) % (uint32_t)whole->controllers_count + 1;
}

static void hand_over(struct whole *whole, uint32_t id)
{
    if (whole_leader(whole) != NULL && leader_id(whole) != id)
        engine_transfer(whole_leader(whole)->engine, id);
}

/* The failure is known before the lease ends, so that only the wait for that end protects. */
static void choose_long_lease(struct whole *whole)
{
    whole->profile.guarded_lease_ms = LONG_LEASE_MS;
}

/* ---- the holder is cut off; lines may still reach it while its answers are lost */

static void run_cut(struct whole_node *holder)
{
    whole_cut_off(holder, chance(holder->whole, 50));
    await_move(holder);
}

/* The fast profile has not begun to send short leases yet, or has fallen back. */
static void choose_fast_fallback(struct whole *whole)
{
    whole->profile.is_fast = true;
    whole->world->profile.fast_election_ms = FAST_ELECTION_MS;
    whole->profile.guarded_lease_ms = LONG_LEASE_MS;
}

static void run_fast_fallback(struct whole_node *holder)
{
    struct process *actor = &holder->whole->controllers[leader_id(holder->whole)].actor;
    whole_process_stop(actor);
    run_for(holder->whole, 60, 120);
    whole_process_continue(actor);
    run_for(holder->whole, 100, 800);
    run_cut(holder);
}

/* ---- the leader is cut off together with the holder */

static void run_split(struct whole_node *holder)
{
    whole_split_rack(holder->whole, holder);
    await_move(holder);
}

/* Its time of day is set back, and then its quorum process hangs while its actor runs on. */
static void run_set_back(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    struct whole_controller *leader = &whole->controllers[leader_id(whole)];
    leader->set_ms = -sim_between(&whole->world->random, 500, 5000);
    run_for(whole, 0, 1000);
    sim_server_stop(whole->world, leader->server, 2000000);
    run_for(whole, 2500, 2500);
}

/* Its file gives it a longer quorum.election than the others have. */
static void choose_slow_leader(struct whole *whole)
{
    choose_long_lease(whole);
    whole->profile.has_slow_timing = true;
    whole->world->profile.slow_election_ms = 8 * whole->world->profile.election_ms;
}

static void run_slow_leader(struct whole_node *holder)
{
    hand_over(holder->whole, 1);
    run_for(holder->whole, 500, 1000);
    run_split(holder);
}

/* Its machine is paused, and believes afterwards that no time has passed. The short lease of the
 * second address makes it send several lines before it has doubts of its own. */
static void choose_paused_leader(struct whole *whole)
{
    whole->profile.has_frozen_clocks = whole->world->profile.has_frozen_clocks = true;
    whole->profile.vips = 2;
    whole->profile.lease_ms = whole->profile.first_lease_ms = 5000;
    whole->profile.guarded_lease_ms = 500;
}

static void run_paused_leader(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    struct sim_server *leader = &whole->world->servers[leader_id(whole)];
    whole_split_rack(whole, holder);
    sim_server_stop(whole->world, leader, sim_between(&whole->world->random, 2000000, 4000000));
    await_move(holder);
}

/* ---- leaders change */

/* A controller leads for the second time, and has missed the lines of the one between. */
static void run_second_term(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    uint32_t first = leader_id(whole);
    hand_over(whole, follower_id(whole));
    run_for(whole, 1500, 3000);
    whole_cut_off(holder, true);
    hand_over(whole, first);
    await_move(holder);
}

/* A line of the previous leader arrives after those of the new one. */
static void run_overtaken_line(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    whole->cut_to[leader_id(whole)][holder->index] = true;
    run_for(whole, LONG_LEASE_MS / 10, LONG_LEASE_MS / 5);
    hand_over(whole, follower_id(whole));
    run_for(whole, 50, 100);
    whole_heal_racks(whole);
    run_for(whole, 1500, 1500);
}

/* ---- one move follows another */

/* The address returns to a node on which it is still configured behind the closed guard. */
static void run_quick_return(struct whole_node *holder)
{
    struct whole *whole = holder->whole;
    whole_cut_off(holder, true);
    await_move(holder);
    whole_heal_racks(whole);
    for (int i = 0; i < 30 && whole_server_of(whole, 0) != holder; i++) {
        ask(whole, (struct whole_request){.verb = VERB_FAILOVER, .node = holder});
        run_for(whole, 100, 100);
    }
}

/* The budget of moves is spent when the new holder fails. */
static void choose_second_failure(struct whole *whole)
{
    whole->profile.nodes = 3;
    whole->profile.moves_max = 1;
}

static void run_second_failure(struct whole_node *holder)
{
    holder->services[0] = WHOLE_DEAD;
    struct whole_node *next = await_move(holder);
    run_for(holder->whole, 100, 500);
    if (next != NULL)
        run_cut(next);
}

/* ---- operators, and other clusters */

static void run_foreign(struct whole_node *holder)
{
    whole_node_drop(holder, 0, "by hand");
    holder->addresses[0].is_foreign = true;
    ask(holder->whole, (struct whole_request){.verb = VERB_FAILOVER});
    run_for(holder->whole, 2000, 4000);
}

static void choose_declaration(struct whole *whole)
{
    whole->profile.is_active_only[0] = true;
}

/* The service is declared stopped on a node where it still runs. */
static void run_declaration(struct whole_node *holder)
{
    whole_cut_off(holder, true);
    run_for(holder->whole, 3000, 5000);
    ask(holder->whole, (struct whole_request){.verb = VERB_FAILOVER, .is_stopped = true});
    await_move(holder);
}

static void choose_rival(struct whole *whole)
{
    whole->profile.nodes = 3;
    whole->profile.is_rival_lasting = true;
}

/* It tries a node of ours, and then gets one for good that was just booted. */
static void run_rival(struct whole_node *holder)
{
    struct whole_node *first = &holder->whole->nodes[0];
    whole_node_obeys_rival(holder);
    whole_node_crash(first);
    run_for(holder->whole, 100, 3000);
    whole_node_boot(first);
    whole_node_obeys_rival(first);
}

/* The node is up again before its fence agent has ended. */
static void choose_slow_agent(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    p->is_active_only[0] = p->has_fences = p->has_slow_agents = p->reboots = true;
}

static void run_slow_agent(struct whole_node *holder)
{
    uint32_t life = holder->life;
    whole_cut_off(holder, true);
    for (int ms = 0; ms < MOVE_MAX_MS && holder->life == life; ms += STEP_MS)
        run_for(holder->whole, STEP_MS, STEP_MS);
}

/* ---- a command outlasts the next failover */

static void choose_late_rejoin(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    p->nodes = 3;
    p->is_replicated = p->has_roles[0] = p->has_timelines = p->has_fences = true;
    p->max_lag = 1000;
    p->catch_up_ms = 3000;
}

/* A standby is paused in its rejoin. The new primary fails, and the first one takes over again. The
 * standby receives its writes before the rejoin goes on, whose target has booted as a primary. */
static void run_late_rejoin(struct whole_node *first)
{
    struct whole *whole = first->whole;
    struct whole_node *second = &whole->nodes[(first->index + 1) % 3];
    struct whole_node *standby = &whole->nodes[(first->index + 2) % 3];
    ask(whole, (struct whole_request){.verb = VERB_FAILOVER, .node = second});
    for (int ms = 0; ms < MOVE_MAX_MS && standby->done[0].status >= 0; ms++)
        run_for(whole, 1, 1);
    whole_node_pause(standby);
    run_for(whole, 3000, 4000);
    whole_node_crash(second);
    await_move(second);
    run_for(whole, 1000, 2000);
    whole_node_boot(second);
    whole_node_continue(standby);
    whole_database_receive(standby);
}

/* ---- one controller of a pair goes on alone while the lease of the other machine still runs */

static void choose_takeover(struct whole *whole)
{
    whole->world->profile.heartbeat_ms = 50;
    whole->profile.is_hosted = whole->controllers_count == 2;
    whole->profile.lease_ms = whole->profile.guarded_lease_ms = 3 * LONG_LEASE_MS;
}

static void run_takeover(struct whole_node *holder)
{
    struct stage s = {.whole = holder->whole};
    if (!stage_arrange(&s))
        return;
    takeover_set_up_tie_breaker(&s);
    whole_machine_set_unplugged(s.active, true);
    await_move(s.active);
    whole_machine_set_unplugged(s.active, false);
}

/* ---- the list */

static void choose_nothing(struct whole *whole)
{
    (void)whole;
}

static const struct trap {
    const char *name;
    void (*choose)(struct whole *whole);
    void (*run)(struct whole_node *holder);
} traps[] = {
    {"cut", choose_long_lease, run_cut},
    {"fast_fallback", choose_fast_fallback, run_fast_fallback},
    {"split", choose_long_lease, run_split},
    {"set_back", choose_long_lease, run_set_back},
    {"slow_leader", choose_slow_leader, run_slow_leader},
    {"paused_leader", choose_paused_leader, run_paused_leader},
    {"second_term", choose_long_lease, run_second_term},
    {"overtaken_line", choose_long_lease, run_overtaken_line},
    {"quick_return", choose_long_lease, run_quick_return},
    {"second_failure", choose_second_failure, run_second_failure},
    {"foreign", choose_nothing, run_foreign},
    {"declaration", choose_declaration, run_declaration},
    {"rival", choose_rival, run_rival},
    {"slow_agent", choose_slow_agent, run_slow_agent},
    {"late_rejoin", choose_late_rejoin, run_late_rejoin},
    {"takeover", choose_takeover, run_takeover},
};

static const struct trap *trap_of(const struct whole *whole)
{
    return &traps[whole->world->seed % (sizeof(traps) / sizeof(traps[0]))];
}

void whole_trap_choose(struct whole *whole)
{
    whole_profile_quiet(whole);
    trap_of(whole)->choose(whole);
}

void whole_trap_run(struct whole *whole)
{
    whole_get_well(whole);
    run_for(whole, 0, 1000);
    struct whole_node *holder = whole_server_of(whole, 0);
    if (whole->world->violated != NULL || holder == NULL)
        return;
    whole_trace(whole, "the trap %s begins; v1 is on %s", trap_of(whole)->name, holder->name);
    trap_of(whole)->run(holder);
    run_for(whole, 100, 100);
}

/* ---- the scenario "removal" */

void whole_removal_choose(struct whole *whole)
{
    whole_profile_quiet(whole);
    choose_long_lease(whole);
    whole->profile.nodes = 3;
    whole->profile.has_policies = true;
    if (chance(whole, 50))
        whole->profile.programs = 100;
}

static bool has_shape(struct whole *whole, uint32_t nodes, uint32_t members)
{
    const struct core *core =
        whole_leader(whole) == NULL ? NULL : whole_machine_of(whole_leader(whole))->core;
    return core != NULL && core->shape.nodes == nodes && core->shape.members == members;
}

static void offer_until(struct whole *whole, int policy, uint32_t nodes, uint32_t members)
{
    for (int i = 0; i < 60 && whole->world->violated == NULL && !has_shape(whole, nodes, members);
         i++) {
        whole_policy_offer(
            &whole->controllers[chance(whole, 50) ? leader_id(whole) : follower_id(whole)], policy);
        run_for(whole, 1, 1000);
        if (i == 0 && chance(whole, 30))
            hand_over(whole, follower_id(whole));
    }
    if (!has_shape(whole, nodes, members))
        sim_broken(whole->world, "LIVENESS", "the policy does not get %u nodes and %u members",
                   nodes, members);
}

/* The holder is retired and dropped. It is then appended to the core, and becomes a member again.
 */
void whole_removal_run(struct whole *whole)
{
    struct whole_node *last = &whole->nodes[2];
    whole_get_well(whole);
    for (int i = 0; i < 30 && whole_server_of(whole, 0) != last; i++) {
        ask(whole, (struct whole_request){.verb = VERB_FAILOVER, .node = last});
        run_for(whole, 100, 2000);
    }
    run_for(whole, 0, 8000); /* Promises are used only after they have been tested. */
    if (chance(whole, 40))
        whole_cut_off(last, chance(whole, 50));
    else
        last->is_ssh_cut = chance(whole, 50);
    run_for(whole, 0, chance(whole, 50) ? 500 : 5000);
    offer_until(whole, POLICY_WITHOUT_NODE, 2, 2);
    if (await_move(last) == NULL)
        sim_broken(whole->world, "LIVENESS", "no other node takes the address of the removed one");
    offer_until(whole, POLICY_WITHOUT_MEMBER, 3, 2);
    offer_until(whole, 0, 3, 3);
}
