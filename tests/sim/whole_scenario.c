/* The scenarios. A seed means a different history in each.
 *
 * - general: random faults of controllers, nodes, services and paths.
 * - rolls: the same during rolls, drains and switchovers; the controllers may run on the nodes, and
 *   use an external engine.
 * - databases: the same with a replicated service.
 * - gray: random faults, and also intermittent, shared and misconfigured ones.
 * - health: one of those in a quiet cluster, judged by clients while it lasts.
 * - drills: one fault or operation in a quiet cluster, judged by what clients see.
 * - traps: coincidences that are too rare among random faults.
 * - removal: the holder of an address leaves the policy, and comes back.
 * - promises: drills and traps for the promises between nodes.
 * - discovery: a member comes from a source that lies, first without and then with random faults.
 * - sites: drills and random faults of two sites and a third one with a controller.
 * - providers: the API of the cloud fails before or during a planned move.
 * - cuts: each cut between those sites, with each leader and timing.
 * - late_restart: the lead passes on while a cut hides a healthy member from the leader.
 * - pair: one of two machines fails, takeovers, and other traps of two controllers.
 * - fenced_pair: the takeovers of a pair whose tie-breaker is a power-off.
 * - sole_disk: the disk of a sole voter fails again just after its election.
 * - votes: controllers stop, lose their disks or stay away, and lose their votes.
 * - forks: both controllers of a pair may go on alone, with a database.
 * - switching: services already run when Ephor arrives, and nodes start them when they boot.
 * - detach, role_lease: the active machine is lost, and has no fence device.
 * - crowd, crowd_failover: many addresses. */
#include "tests/sim/whole.h"
#include "tests/sim/whole_discovery.h"
#include "tests/sim/whole_forks.h"
#include "tests/sim/whole_health.h"
#include "tests/sim/whole_isolation.h"
#include "tests/sim/whole_ports.h"
#include "tests/sim/whole_sites.h"
#include "tests/sim/whole_switching.h"
#include "tests/sim/whole_votes.h"

#include <string.h>

void whole_scenario_draw_database(struct whole *whole, int32_t nodes_min)
{
    static const uint32_t lags[] = {0, 3, 20, 1000};
    struct sim_random *random = &whole->world->random;
    struct whole_profile *p = &whole->profile;
    p->nodes = (int32_t)sim_between(random, nodes_min, 4);
    p->services = 1;
    p->is_replicated = p->has_roles[0] = true;
    p->is_active_only[0] = p->is_spread[0] = p->is_observed[0] = false;
    p->tie = DEPENDENCY_NONE;
    p->has_timelines = sim_percent(random, 60);
    p->checks_role = sim_percent(random, 50);
    p->synchronous = sim_percent(random, 50) ? 0 : 1;
    if (p->synchronous > 0 && p->nodes > 2 && sim_percent(random, 25))
        p->synchronous = 2;
    p->max_lag = lags[sim_below(random, 4)];
    p->catch_up_ms = 3000;
    p->has_fences = sim_percent(random, 70);
    p->is_fencing_required &= p->has_fences;
}

static void draw_operations(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_profile *p = &whole->profile;
    p->has_rolls = p->scenario == WHOLE_ROLLS || sim_percent(random, 50);
    p->upgrade = (enum whole_upgrade_kind)sim_below(random, p->is_replicated ? 4 : 3);
    p->upgrade_us = sim_between(random, 500000, 5000000);
    p->operator_us = sim_between(random, 1000000, 4000000);
    p->is_hosted = sim_percent(random, 35);
    p->is_external = p->is_hosted && sim_percent(random, 50);
    p->has_canary = sim_percent(random, 50);
    if (p->fault_us > 0 && p->fault_us < 1500000) /* no roll would get anywhere */
        p->fault_us *= 4;
}

static void choose_random_faults(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    if (p->scenario == WHOLE_DATABASES)
        whole_scenario_draw_database(whole, 2);
    if (p->scenario == WHOLE_ROLLS) /* a roll would be refused */
        memset(p->is_observed, 0, sizeof(p->is_observed));
    if (p->scenario != WHOLE_GENERAL && p->scenario != WHOLE_GRAY)
        draw_operations(whole);
    whole_accidents_choose(whole);
    whole_ports_choose(whole);
    if (p->scenario == WHOLE_GRAY)
        whole_gray_choose(whole);
}

void whole_scenario_choose(struct whole *whole)
{
    enum whole_scenario scenario = whole->profile.scenario;
    if (scenario == WHOLE_DRILLS)
        whole_drill_choose(whole);
    else if (scenario == WHOLE_TRAPS)
        whole_trap_choose(whole);
    else if (scenario == WHOLE_HEALTH)
        whole_situation_choose(whole);
    else if (scenario == WHOLE_PROVIDERS)
        whole_outages_choose(whole);
    else if (scenario == WHOLE_REMOVAL)
        whole_removal_choose(whole);
    else if (scenario == WHOLE_PROMISES)
        whole_promises_choose(whole);
    else if (scenario == WHOLE_DISCOVERY)
        whole_discovery_choose(whole);
    else if (scenario == WHOLE_SITES)
        whole_sites_choose(whole);
    else if (scenario == WHOLE_CUTS)
        whole_cuts_choose(whole);
    else if (scenario == WHOLE_LATE_RESTART)
        whole_late_restart_choose(whole);
    else if (scenario == WHOLE_PAIR || scenario == WHOLE_FENCED_PAIR || scenario == WHOLE_SOLE_DISK)
        whole_pair_choose(whole);
    else if (scenario == WHOLE_VOTES)
        whole_votes_choose(whole);
    else if (scenario == WHOLE_SWITCHING)
        whole_switching_choose(whole);
    else if (scenario == WHOLE_DETACH || scenario == WHOLE_ROLE_LEASE)
        whole_isolation_choose(whole);
    else if (scenario == WHOLE_FORKS || scenario == WHOLE_NETWORKS)
        whole_forks_choose(whole);
    else if (scenario == WHOLE_CROWD || scenario == WHOLE_CROWD_FAILOVER)
        whole_crowd_choose(whole);
    else
        choose_random_faults(whole);
}
