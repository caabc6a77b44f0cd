/* The history of a seed: accidents for a while, then calm, in which every address has to come to
 * a node. */
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "tests/raft/sim_suite.h"
#include "tests/sim/whole.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"
#include "tests/sim/whole_discovery.h"
#include "tests/sim/whole_forks.h"
#include "tests/sim/whole_health.h"
#include "tests/sim/whole_isolation.h"
#include "tests/sim/whole_model.h"
#include "tests/sim/whole_ports.h"
#include "tests/sim/whole_sites.h"
#include "tests/sim/whole_switching.h"
#include "tests/sim/whole_votes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WELL_WITHIN_S = 240, SLICE_US = 250000, STAYS_US = 3000000, STAYS_BRIEFLY_US = 1000000 };

struct whole_node *whole_node_of(struct whole *whole, const char *name)
{
    return &whole->nodes[strtol(name + 1, NULL, 10) - 1];
}

int32_t whole_vip_of(const struct whole *whole, const char *word)
{
    size_t size = strcspn(word, "@ ");
    for (int32_t v = 0; v < whole->profile.vips; v++)
        if (strncmp(whole->words[v], word, size) == 0 && whole->words[v][size] == '@')
            return v;
    return -1;
}

int32_t whole_role_vip(const struct whole *whole)
{
    return whole->profile.has_role_lease ? whole->profile.vips - 1 : -1;
}

static void name_vips(struct whole *whole)
{
    struct lease_name marker = lease_name_of(WHOLE_ROLE_ADDRESS, INTERFACE_NONE);
    for (int32_t v = 0; v < WHOLE_VIPS; v++)
        if (v == whole_role_vip(whole))
            text_format(whole->words[v], WHOLE_WORD, "%s@%s", marker.address, marker.interface);
        else
            text_format(whole->words[v], WHOLE_WORD, "10.0.0.%d@eth0", v + 1);
}

struct whole *whole_of_world(struct sim_world *world, void *totals)
{
    if (world->above_data != NULL)
        return world->above_data;
    struct whole *whole = sim_need(calloc(1, sizeof(*whole)));
    whole->world = world;
    whole->totals = totals;
    whole->check = whole_check_new();
    world->above = &whole_above;
    world->above_data = whole;
    return whole;
}

void whole_clear(struct whole *whole)
{
    for (uint32_t id = 0; id <= WHOLE_CONTROLLERS; id++)
        whole_controller_close(&whole->controllers[id]);
    whole_controller_close(&whole->copy);
    whole->copy.server = NULL;
    whole_check_reset(whole->check);
    whole_clear_arena(whole);
    memset(whole->has_applied, 0, sizeof(whole->has_applied));
    whole->fds = 0;
    whole->file = 0;
    snprintf(whole->author, sizeof(whole->author), "ann");
    whole->database = NULL;
    whole->crowd = NULL;
    whole->health = NULL;
    whole->forks = NULL;
    whole->isolation = NULL;
    memset(whole->controllers, 0, sizeof(whole->controllers));
    whole->is_responsive = whole->is_filtered = whole->is_port_closed = false;
    whole->link = (struct whole_link){.hides_cable = false};
    whole->memberships[1] = NULL;
    whole->unrivalled.term = 0;
    whole->alone_by_hand_ms = 0;
    memset(whole->cut_to, 0, sizeof(whole->cut_to));
    memset(whole->cut_from, 0, sizeof(whole->cut_from));
    memset(whole->cut_between, 0, sizeof(whole->cut_between));
    memset(whole->places, -1, sizeof(whole->places));
    whole->outage_calls = 0;
    memset(whole->programs, 0, sizeof(whole->programs));
    whole->snapshots = NULL;
}

void whole_close(struct sim_world *world)
{
    struct whole *whole = world->above_data;
    if (whole == NULL)
        return;
    whole_clear(whole);
    while (whole->spare != NULL) {
        void *chunk = whole->spare;
        memcpy(&whole->spare, chunk, sizeof(void *)); /* its first member is the next one */
        free(chunk);
    }
    free(whole->facts);
    free(whole->links);
    whole_check_free(whole->check);
    free(whole);
    world->above_data = NULL;
}

void whole_found_nodes(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    int64_t skew = whole->world->profile.skew_ppm;
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        struct whole_node *node = &whole->nodes[n];
        *node = (struct whole_node){.whole = whole, .index = n};
        snprintf(node->name, sizeof(node->name), "n%d", n + 1);
        snprintf(node->controller_address, sizeof(node->controller_address), "10.1.0.%d:7400",
                 n + 1);
        node->ppm = (int32_t)sim_between(random, -skew, skew);
        if (sim_percent(random, 40))
            node->ppm = (int32_t)(sim_percent(random, 50) ? skew : -skew);
        whole_node_boot(node);
        node->boot_us -= sim_between(random, 0, 100000000);
    }
}

static void tell_profile(const struct whole *whole)
{
    const struct whole_profile *p = &whole->profile;
    whole_trace(whole,
                "%d nodes, %d services%s%s%s%s%s%s%s%s, tie %u, capacity %u, fences %d (reboot %d, "
                "required "
                "%d), hooks %d, %d addresses%s, lease %u ms, guarded %u ms on %u %%, "
                "fall %u, %s%s%s%s%s"
                "path %ld us, an accident every %ld us for %ld us (path %u service %u power %u "
                "pause %u remove %u actor %u)",
                p->nodes, p->services, p->is_active_only[0] ? ", s1 active only" : "",
                p->is_active_only[1] ? ", s2 active only" : "",
                p->has_roles[0] ? ", s1 has roles" : "", p->has_roles[1] ? ", s2 has roles" : "",
                p->is_observed[0] ? ", s1 observed" : "", p->is_observed[1] ? ", s2 observed" : "",
                p->is_spread[0] ? ", s1 spread" : "", p->is_spread[1] ? ", s2 spread" : "", p->tie,
                p->capacity, p->has_fences, p->reboots, p->is_fencing_required, p->has_hooks,
                p->vips, p->is_kept ? " (v1 kept)" : "", p->lease_ms, p->guarded_lease_ms, p->guard,
                p->fall, p->has_restart ? "restarts, " : "",
                p->has_node_checks ? "node checks, " : "", p->failback_auto ? "failback, " : "",
                p->confirm ? "confirm, " : "", p->has_providers ? "providers, " : "", p->path_us,
                p->fault_us, p->down_us, p->weight_path, p->weight_service, p->weight_reboot,
                p->weight_pause, p->weight_remove, p->weight_actor);
    whole_trace(whole, "ephor-node on %u %%, a crowd of %d", p->programs, p->crowd_vips);
    whole_trace(whole, "hosted %d, external engine %d, canary %d, remote checks %d, upgrade %d",
                p->is_hosted, p->is_external, p->has_canary, p->has_remote_checks, p->upgrade);
    if (p->is_replicated)
        whole_trace(whole, "timelines %d, role is checked %d, synchronous %u, max_lag %u",
                    p->has_timelines, p->checks_role, p->synchronous, p->max_lag);
}

bool whole_excuse(struct whole *whole, enum exception which, bool applies)
{
    if (!applies || whole->has_applied[which])
        return applies;
    whole_trace(whole, "the exception %s applies", exception_rows[which].word);
    whole->has_applied[which] = true;
    return exception_applies(&whole->totals->exceptions, which, applies);
}

void whole_get_well(struct whole *whole)
{
    struct sim_world *world = whole->world;
    int64_t began_us = world->now_us, until_us = began_us + WELL_WITHIN_S * INT64_C(1000000);
    char trouble[SIM_DETAIL_SIZE - 60] = "";
    int64_t well_us = 0;
    while (world->violated == NULL) {
        sim_world_run_until(world, world->now_us + SLICE_US);
        if (!whole_check_is_well(whole, trouble, sizeof(trouble)))
            well_us = 0;
        else if (well_us == 0)
            well_us = world->now_us;
        else if (world->now_us - well_us >=
                 (whole->isolation != NULL ? STAYS_BRIEFLY_US : STAYS_US))
            break;
        if (world->now_us >= until_us && well_us == 0) {
            whole_check_tell(whole);
            sim_broken(world, "LIVENESS", "all is well for %d s, and %s", WELL_WITHIN_S, trouble);
            return;
        }
    }
    whole->totals->live_ms += (uint64_t)(world->now_us - began_us) / 1000;
}

static void run_accidents(struct whole *whole, int64_t seconds)
{
    sim_fault_next(whole->world);
    whole_fault_next(whole);
    whole_accidents_begin(whole);
    whole_ports_begin_accidents(whole);
    if (whole->health != NULL)
        whole_gray_begin(whole);
    whole_operator_next(whole);
    sim_world_run_until(whole->world, seconds * 1000000);
}

static void run_lies(struct whole *whole, int64_t seconds)
{
    whole->is_responsive = true; /* The faults of the cloud begin with the others. */
    whole_discovery_settle(whole);
    whole_get_well(whole);
    whole_discovery_lie(whole, 3, false);
    whole->is_responsive = false;
    sim_fault_next(whole->world);
    whole_fault_next(whole);
    whole_operator_next(whole);
    whole_discovery_lie(whole, seconds, true);
}

static bool run(struct whole *whole, enum whole_scenario scenario, uint64_t seed, uint32_t servers,
                int64_t seconds)
{
    struct sim_world *world = whole->world;
    whole_clear(whole);
    whole->model = &whole_staged_model;
    sim_world_begin(world, seed, servers);
    whole->controllers_count = (int32_t)servers;
    whole->profile.scenario = scenario;
    sim_profile_draw(world);
    whole_profile_draw(whole);
    whole->follows_state = whole->crowd == NULL && whole->forks == NULL;
    sim_trace_profile(world);
    tell_profile(whole);
    name_vips(whole);
    whole_policies_make(whole);
    whole_found_nodes(whole);
    whole_database_begin(whole);
    for (uint32_t id = 1; id <= servers; id++)
        whole_controller_init(whole, id);
    whole_machines_assign(whole);
    sim_world_found(world, servers);
    if (scenario == WHOLE_DRILLS)
        whole_drill_run(whole);
    else if (scenario == WHOLE_TRAPS)
        whole_trap_run(whole);
    else if (scenario == WHOLE_HEALTH)
        whole_situation_run(whole);
    else if (scenario == WHOLE_PROVIDERS)
        whole_outages_run(whole);
    else if (scenario == WHOLE_REMOVAL)
        whole_removal_run(whole);
    else if (scenario == WHOLE_PROMISES)
        whole_promises_run(whole);
    else if (scenario == WHOLE_PAIR || scenario == WHOLE_FENCED_PAIR || scenario == WHOLE_SOLE_DISK)
        whole_pair_run(whole);
    else if (scenario == WHOLE_CUTS)
        whole_cuts_run(whole);
    else if (scenario == WHOLE_LATE_RESTART)
        whole_late_restart_run(whole);
    else if (scenario == WHOLE_VOTES)
        whole_votes_run(whole);
    else if (scenario == WHOLE_FORKS || scenario == WHOLE_NETWORKS)
        whole_forks_run(whole);
    else if (scenario == WHOLE_DISCOVERY)
        run_lies(whole, seconds);
    else if (whole->isolation != NULL)
        whole_isolation_run(whole);
    else if (whole->crowd != NULL)
        whole_crowd_run(whole);
    else if (scenario == WHOLE_SWITCHING ? whole_switching_run(whole)
                                         : scenario != WHOLE_SITES || whole_sites_run(whole))
        run_accidents(whole, seconds);
    if (world->violated == NULL && whole->crowd == NULL) {
        sim_world_calm(world);
        whole_fault_end_all(whole);
        if (scenario == WHOLE_DISCOVERY)
            whole_discovery_settle(whole);
        whole_get_well(whole);
    }
    if (world->violated == NULL && (scenario == WHOLE_FORKS || scenario == WHOLE_NETWORKS))
        whole_forks_check_end(whole);
    world->totals->seeds++;
    return world->violated == NULL;
}

/* ---- the scenarios, and what has to happen in each */

#define TOTAL(field, certain) {#field, offsetof(struct whole_totals, field), certain}
static const struct sim_total providers_totals[] = {TOTAL(moves, true), TOTAL(told, true)};
static const struct sim_total general_totals[] = {
    TOTAL(grants, true),   TOTAL(releases, true), TOTAL(moves, true),   TOTAL(restarts, true),
    TOTAL(commands, true), TOTAL(lines, true),    TOTAL(refused, true), TOTAL(late, false),
    TOTAL(reboots, true),  TOTAL(pauses, true),   TOTAL(cuts, true),    TOTAL(actor_stops, true),
    TOTAL(opinions, true), TOTAL(fences, true),   TOTAL(hooks, true),   TOTAL(told, true),
    TOTAL(copies, false),  TOTAL(prepared, true), TOTAL(repeats, true), TOTAL(stalls, true),
    TOTAL(promised, true), TOTAL(live_ms, true)};
static const struct sim_total rolls_totals[] = {
    TOTAL(moves, true),       TOTAL(fences, true),        TOTAL(upgrades, true),
    TOTAL(switchovers, true), TOTAL(declarations, false), TOTAL(unplugged, true),
    TOTAL(live_ms, true)};
static const struct sim_total databases_totals[] = {
    TOTAL(writes, true),      TOTAL(promotions, true),    TOTAL(rejoins, true),
    TOTAL(lost_writes, true), TOTAL(fences, true),        TOTAL(upgrades, true),
    TOTAL(switchovers, true), TOTAL(declarations, false), TOTAL(live_ms, true)};
static const struct sim_total drills_totals[] = {TOTAL(predictions, true), TOTAL(upgrades, true),
                                                 TOTAL(promotions, true),  TOTAL(fences, true),
                                                 TOTAL(unplugged, true),   TOTAL(live_ms, true)};
static const struct sim_total traps_totals[] = {TOTAL(moves, true), TOTAL(repeats, true),
                                                TOTAL(prepared, true), TOTAL(fences, true),
                                                TOTAL(live_ms, true)};
static const struct sim_total removal_totals[] = {TOTAL(moves, true), TOTAL(promised, false),
                                                  TOTAL(live_ms, true)};
static const struct sim_total promises_totals[] = {TOTAL(moves, true), TOTAL(promised, true),
                                                   TOTAL(live_ms, true)};
static const struct sim_total cuts_totals[] = {TOTAL(cuts, true), TOTAL(live_ms, true)};
static const struct sim_total sites_totals[] = {TOTAL(moves, true),       TOTAL(cuts, true),
                                                TOTAL(predictions, true), TOTAL(promotions, true),
                                                TOTAL(fences, true),      TOTAL(live_ms, true)};
static const struct sim_total discovery_totals[] = {TOTAL(removals, true), TOTAL(moves, true),
                                                    TOTAL(live_ms, true)};
static const struct sim_total health_totals[] = {TOTAL(moves, true), TOTAL(trials, true),
                                                 TOTAL(restarts, true), TOTAL(notified, true),
                                                 TOTAL(live_ms, true)};
static const struct sim_total gray_totals[] = {TOTAL(moves, true), TOTAL(trials, true),
                                               TOTAL(restarts, true), TOTAL(fences, true),
                                               TOTAL(live_ms, true)};
static const struct sim_total pair_totals[] = {TOTAL(lines, true),     TOTAL(unplugged, true),
                                               TOTAL(takeovers, true), TOTAL(pauses, true),
                                               TOTAL(moves, true),     TOTAL(live_ms, true)};
static const struct sim_total votes_totals[] = {TOTAL(takeovers, true), TOTAL(live_ms, true)};
static const struct sim_total fenced_totals[] = {TOTAL(fences, true), TOTAL(takeovers, true),
                                                 TOTAL(moves, true), TOTAL(live_ms, true)};
static const struct sim_total forks_totals[] = {
    TOTAL(takeovers, true), TOTAL(abandoned, true),   TOTAL(writes, true), TOTAL(promotions, true),
    TOTAL(rejoins, true),   TOTAL(lost_writes, true), TOTAL(fences, true), TOTAL(live_ms, true)};
static const struct sim_total switching_totals[] = {TOTAL(self_starts, true), TOTAL(moves, true),
                                                    TOTAL(live_ms, true)};
static const struct sim_total detach_totals[] = {TOTAL(detached, true),    TOTAL(writes, true),
                                                 TOTAL(promotions, true),  TOTAL(rejoins, true),
                                                 TOTAL(predictions, true), TOTAL(live_ms, true)};
static const struct sim_total role_totals[] = {
    TOTAL(armed, true),   TOTAL(expired, true),     TOTAL(dismissed, true),
    TOTAL(resets, false), TOTAL(detached, true),    TOTAL(promised, true),
    TOTAL(moves, true),   TOTAL(predictions, true), TOTAL(live_ms, true)};
static const struct sim_total crowd_totals[] = {TOTAL(grants, true), TOTAL(lines, true),
                                                TOTAL(repeats, true), TOTAL(stalls, false)};

_Static_assert(sizeof(struct whole_totals) <= SIM_SUITE_TOTALS, "a job has room for the totals");

static void print_exceptions(const void *const *totals, uint32_t jobs)
{
    struct exception_counts sum = {{0}};
    for (uint32_t i = 0; i < jobs; i++)
        exceptions_add(&sum, &((const struct whole_totals *)totals[i])->exceptions);
    exceptions_print(&sum);
}

#define SCENARIO(word, kind)                                                         \
    static bool run_##word(struct sim_world *world, uint64_t seed, uint32_t servers, \
                           int64_t seconds, void *totals)                            \
    {                                                                                \
        return run(whole_of_world(world, totals), kind, seed, servers, seconds);     \
    }
SCENARIO(general, WHOLE_GENERAL)
SCENARIO(rolls, WHOLE_ROLLS)
SCENARIO(databases, WHOLE_DATABASES)
SCENARIO(drills, WHOLE_DRILLS)
SCENARIO(traps, WHOLE_TRAPS)
SCENARIO(providers, WHOLE_PROVIDERS)
SCENARIO(removal, WHOLE_REMOVAL)
SCENARIO(promises, WHOLE_PROMISES)
SCENARIO(sites, WHOLE_SITES)
SCENARIO(cuts, WHOLE_CUTS)
SCENARIO(late_restart, WHOLE_LATE_RESTART)
SCENARIO(discovery, WHOLE_DISCOVERY)
SCENARIO(health, WHOLE_HEALTH)
SCENARIO(gray, WHOLE_GRAY)
SCENARIO(pair, WHOLE_PAIR)
SCENARIO(fenced_pair, WHOLE_FENCED_PAIR)
SCENARIO(sole_disk, WHOLE_SOLE_DISK)
SCENARIO(votes, WHOLE_VOTES)
SCENARIO(forks, WHOLE_FORKS)
SCENARIO(networks, WHOLE_NETWORKS)
SCENARIO(switching, WHOLE_SWITCHING)
SCENARIO(detach, WHOLE_DETACH)
SCENARIO(role_lease, WHOLE_ROLE_LEASE)
SCENARIO(crowd, WHOLE_CROWD)
SCENARIO(crowd_failover, WHOLE_CROWD_FAILOVER)

#define SUITE(word, list)                                                                      \
    .name = "whole", .scenario = #word, .run = run_##word, .close = whole_close,               \
    .servers_max = WHOLE_CONTROLLERS, .totals = list##_totals, .print_more = print_exceptions, \
    .total_count = sizeof(list##_totals) / sizeof(list##_totals[0])
static const struct sim_suite failover = {SUITE(crowd_failover, crowd), .is_scripted = true};
static const struct sim_suite crowd = {SUITE(crowd, crowd), .is_scripted = true, .next = &failover};
static const struct sim_suite discovery = {SUITE(discovery, discovery), .is_scripted = true,
                                           .next = &crowd};
static const struct sim_suite sites = {SUITE(sites, sites), .is_scripted = true,
                                       .next = &discovery};
static const struct sim_suite late = {SUITE(late_restart, cuts), .is_scripted = true,
                                      .next = &sites};
static const struct sim_suite cuts = {SUITE(cuts, cuts), .is_scripted = true, .next = &late};
static const struct sim_suite promises = {SUITE(promises, promises), .is_scripted = true,
                                          .next = &cuts};
static const struct sim_suite networks = {SUITE(networks, forks), .is_scripted = true,
                                          .next = &promises};
static const struct sim_suite forks = {SUITE(forks, forks), .is_scripted = true, .next = &networks};
static const struct sim_suite fenced = {SUITE(fenced_pair, fenced), .is_scripted = true,
                                        .next = &forks};
static const struct sim_suite sole = {SUITE(sole_disk, votes), .is_scripted = true,
                                      .next = &fenced};
static const struct sim_suite votes = {SUITE(votes, votes), .is_scripted = true, .next = &sole};
static const struct sim_suite pair = {SUITE(pair, pair), .is_scripted = true, .next = &votes};
static const struct sim_suite removal = {SUITE(removal, removal), .is_scripted = true,
                                         .next = &pair};
static const struct sim_suite traps = {SUITE(traps, traps), .is_scripted = true, .next = &removal};
static const struct sim_suite drills = {SUITE(drills, drills), .is_scripted = true, .next = &traps};
static const struct sim_suite health = {SUITE(health, health), .is_scripted = true,
                                        .next = &drills};
static const struct sim_suite switching = {SUITE(switching, switching), .is_scripted = true,
                                           .next = &health};
static const struct sim_suite role = {SUITE(role_lease, role), .is_scripted = true,
                                      .next = &switching};
static const struct sim_suite detach = {SUITE(detach, detach), .is_scripted = true, .next = &role};
static const struct sim_suite providers = {SUITE(providers, providers), .is_scripted = true,
                                           .next = &detach};
static const struct sim_suite gray = {SUITE(gray, gray), .next = &providers};
static const struct sim_suite databases = {SUITE(databases, databases), .next = &gray};
static const struct sim_suite rolls = {SUITE(rolls, rolls), .next = &databases};
const struct sim_suite sim_suite = {SUITE(general, general), .next = &rolls};
