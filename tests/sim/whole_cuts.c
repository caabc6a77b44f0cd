/* The scenario "cuts", in the sites of whole_sites.h. The seed counts through each set of links
 * between the three sites, each place of the leader and each timing. All nodes stay healthy. While
 * the site of the service has a link left, its clients must not notice: NEVER-WORSE. */
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_sites.h"

#include <string.h>

enum { LINK_SETS = 7, STEP_MS = 10, CUT_MS = 25000, HEALED_MS = 8000, HOMEWARD_MS = 45000 };

/* A lease below the first may end while a leader in another site hands over. */
enum { HANDOVER_LEASE_MS = 3000, HANDOVER_GAP_MS = 1000 };

enum leader_place { AT_HOME, AWAY, IN_THIRD };

static const struct leader {
    enum leader_place place; /* An operator puts it there. */
    bool has_witness;        /* That is c3. */
    bool settles;            /* It has the time to return to the service. */
} leaders[] = {{AT_HOME, false, false},
               {AWAY, false, false},
               {IN_THIRD, false, false},
               {IN_THIRD, false, true},
               {AWAY, true, true}};

/* Except for the first, the leases are the shortest that the configuration accepts. */
static const struct timing {
    uint32_t election_ms, heartbeat_ms, lease_ms, partnered_ms;
    bool is_fast;
} timings[] = {{300, 50, HANDOVER_LEASE_MS, 0, false},
               {300, 50, 1000, 0, false},
               {1000, 200, 3400, 0, false},
               {2500, 400, 8300, 0, false},
               {2500, 400, 8300, 1000, false},
               {300, 50, 1000, 0, true}};

enum {
    LEADERS = sizeof(leaders) / sizeof(leaders[0]),
    TIMINGS = sizeof(timings) / sizeof(timings[0])
};

static const struct leader *leader_of(const struct whole *whole)
{
    static const struct leader away = {AWAY, false, false};
    if (whole->profile.scenario == WHOLE_LATE_RESTART)
        return &away;
    return &leaders[whole->world->seed / LINK_SETS % LEADERS];
}

/* A link is named by the site that it does not touch. */
static bool is_cut(const struct whole *whole, uint8_t link)
{
    return ((whole->world->seed % LINK_SETS + 1) >> (link - 1) & 1) != 0;
}

static uint8_t next_site(uint8_t site)
{
    return (uint8_t)(site % THIRD + 1);
}

void whole_cuts_choose(struct whole *whole)
{
    const struct timing *timing = &timings[whole->world->seed / LINK_SETS / LEADERS % TIMINGS];
    struct sim_profile *net = &whole->world->profile;
    struct whole_profile *p = &whole->profile;
    whole_sites_choose(whole);
    net->election_ms = timing->election_ms;
    net->heartbeat_ms = timing->heartbeat_ms;
    net->has_witness = leader_of(whole)->has_witness && whole->controllers_count == 3;
    p->guarded_lease_ms = timing->lease_ms;
    p->lease_ms = timing->lease_ms < p->lease_ms ? p->lease_ms : timing->lease_ms;
    p->partnered_lease_ms = timing->partnered_ms;
    p->programs = timing->partnered_ms > 0 ? 100 : p->programs;
    p->synchronous = 0;
    p->is_fast = timing->is_fast;
    if (p->is_fast) { /* The sites must be close, or the profile would fall back. */
        net->fast_election_ms = FAST_ELECTION_MS;
        p->path_us = net->delay_us = 300;
    }
}

/* Returns for how long the node did not serve. */
static int64_t watch(struct whole_node *node, int64_t ms)
{
    struct whole *whole = node->whole;
    int64_t gap_ms = 0;
    for (; ms > 0 && whole->world->violated == NULL; ms -= STEP_MS) {
        sim_world_run_until(whole->world, whole->world->now_us + INT64_C(1000) * STEP_MS);
        if (whole_server_of(whole, 0) != node || whole_sites_serving(whole) == NO_SITE)
            gap_ms += STEP_MS;
    }
    return gap_ms;
}

static bool leads_in(struct whole *whole, uint8_t site)
{
    return whole_leader(whole) != NULL && whole_leader(whole)->id % 3 == site % 3U;
}

static int64_t place_leader(struct whole_node *node, uint8_t home)
{
    struct whole *whole = node->whole;
    const uint8_t sites[] = {home, home == EAST ? WEST : EAST, THIRD};
    uint8_t site = sites[leader_of(whole)->place];
    int64_t gap_ms = 0;
    for (int tries = 0; tries < 5 && (tries == 0 || !leads_in(whole, site)); tries++) {
        if (whole_leader(whole) != NULL)
            engine_transfer(whole_leader(whole)->engine, site);
        gap_ms += watch(node, sim_between(&whole->world->random, 3000, 5000));
    }
    if (!leads_in(whole, site))
        sim_broken(whole->world, "LIVENESS", "c%u does not become the leader", site);
    if (!leader_of(whole)->settles)
        return gap_ms;
    for (int ms = 0; ms < HOMEWARD_MS && !leads_in(whole, home); ms += 1000)
        gap_ms += watch(node, 1000);
    return gap_ms + watch(node, 2000);
}

static void set_links(struct whole *whole, bool are_cut)
{
    for (uint8_t link = EAST; link <= (uint8_t)THIRD; link++)
        if (is_cut(whole, link))
            whole_sites_set_link(whole, next_site(link), next_site(next_site(link)), are_cut);
}

void whole_cuts_run(struct whole *whole)
{
    whole_sites_settle(whole);
    if (whole->world->violated != NULL)
        return;
    struct whole_node *node = whole_server_of(whole, 0);
    uint8_t home = whole_sites_serving(whole);
    bool is_isolated = is_cut(whole, next_site(home)) && is_cut(whole, next_site(next_site(home)));
    bool may_lapse = whole->profile.guarded_lease_ms < HANDOVER_LEASE_MS &&
                     leader_of(whole)->place != AT_HOME && !leader_of(whole)->settles;
    const struct whole_totals before = *whole->totals;
    int64_t gap_ms = place_leader(node, home);
    set_links(whole, true);
    gap_ms += watch(node, CUT_MS);
    set_links(whole, false);
    gap_ms += watch(node, HEALED_MS);
    if (gap_ms > 0 && !whole_excuse(whole, EXCEPTION_CUT_OFF, is_isolated) &&
        !whole_excuse(whole, EXCEPTION_UNEXTENDED, may_lapse && gap_ms <= HANDOVER_GAP_MS))
        sim_broken(whole->world, "NEVER-WORSE", "%s is healthy, and did not serve for %lld ms",
                   node->name, (long long)gap_ms);
    /* The other two sites take it over. Without any quorum, the first node that is reached again
     * may do so, which needs commands only for a database. */
    bool needs_commands = is_isolated && (!is_cut(whole, home) || whole->profile.is_replicated);
    if ((whole->totals->commands != before.commands || whole->totals->fences != before.fences) &&
        !whole_excuse(whole, EXCEPTION_CUT_OFF, needs_commands))
        sim_broken(whole->world, "NEVER-WORSE",
                   "a healthy member got a command, or was switched off");
}

/* ---- the scenario "late_restart", for five controllers
 *
 * The leader is cut off from the site of the service and gives up the two controllers there. Its
 * own site must not outvote the third one, which sees the healthy member. When the lead passes to
 * that site, the new leader would execute the restart or the move that has been decided. */

enum { SLOW_LEASE_MS = 20000, GIVEN_UP_MS = 1500, STAGE_MS = 3000 };

/* With a long lease, the checks miss the holder before the leader's actor does. */
void whole_late_restart_choose(struct whole *whole)
{
    whole_sites_choose(whole);
    whole->world->profile.heartbeat_ms = 50;
    whole->profile.lease_ms = whole->profile.guarded_lease_ms = SLOW_LEASE_MS;
    whole->profile.synchronous = 0;
}

static bool is_restart_pending(struct whole_node *node)
{
    const struct whole_controller *leader = whole_leader(node->whole);
    return leader != NULL &&
           core_member(whole_machine_of(leader)->core, node->index)->step == STEP_RESTARTING;
}

void whole_late_restart_run(struct whole *whole)
{
    whole_sites_settle(whole);
    if (whole->world->violated != NULL)
        return;
    struct whole_node *node = whole_server_of(whole, 0);
    uint8_t home = whole_sites_serving(whole);
    const uint64_t order = node->done[0].order;
    /* A leader that has been away for long would return to the service during the trap. */
    for (int ms = 0; ms < HOMEWARD_MS && !leads_in(whole, home); ms += 1000)
        watch(node, 1000);
    place_leader(node, home);
    /* The controllers are given up first, so that the decision waits only for the checks. */
    whole_sites_set_link(whole, EAST, WEST, true);
    memset(whole->cut_to, 0, sizeof(whole->cut_to));
    memset(whole->cut_from, 0, sizeof(whole->cut_from));
    watch(node, GIVEN_UP_MS);
    for (uint8_t id = home == EAST ? WEST : EAST; id <= whole->controllers_count; id += 3)
        whole->cut_to[id][node->index] = whole->cut_from[id][node->index] = true;
    for (int ms = 0; ms < STAGE_MS && !is_restart_pending(node); ms += STEP_MS)
        watch(node, STEP_MS);
    whole_sites_set_link(whole, EAST, WEST, true);
    if (whole_leader(whole) != NULL)
        engine_transfer(whole_leader(whole)->engine, THIRD);
    watch(node, STAGE_MS);
    whole_sites_set_link(whole, EAST, WEST, false);
    if (node->done[0].order != order || whole_server_of(whole, 0) != node)
        sim_broken(whole->world, "NEVER-WORSE", "the new leader interrupts a healthy member");
}
