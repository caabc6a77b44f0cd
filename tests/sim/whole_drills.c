/* Drills: one fault or operation in a cluster in which nothing else goes wrong, so that there is a
 * right outcome and a time limit for it. The seed chooses the drill and the cluster. All invariants
 * of whole_check.h hold meanwhile. */
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/quorum/roll_work.h"
#include "orchestrator/simulation/failure_outcome.h"
#include "tests/sim/whole_database.h"

#include <string.h>

enum {
    SECOND_US = 1000000,
    SLICE_US = 100000,
    PLANNED_S = 6,   /* the longest interruption by a planned move */
    FAILOVER_S = 30, /* and by a failure */
    NOTICED_S = 8,   /* until a change of the positions is in the log */
    UPGRADE_S = 9,   /* longer than a planned move, so that clients would notice it */
    ROLL_S = 200,
};

struct drill {
    struct whole *whole;
    struct whole_node *active;   /* of s1, at the beginning */
    int64_t down_us, longest_us; /* the present and the longest interruption of s1 */
};

/* ---- tools */

static bool goes_on(const struct drill *d)
{
    return d->whole->world->violated == NULL;
}

static bool chance(struct whole *whole, uint32_t percent)
{
    return sim_percent(&whole->world->random, percent);
}

static void watch_slice(struct drill *d)
{
    sim_world_run_until(d->whole->world, d->whole->world->now_us + SLICE_US);
    d->down_us = whole_is_served(d->whole, 0) ? 0 : d->down_us + SLICE_US;
    if (d->down_us > d->longest_us)
        d->longest_us = d->down_us;
}

static void watch(struct drill *d, int64_t seconds)
{
    for (int64_t us = 0; us < seconds * SECOND_US && goes_on(d); us += SLICE_US)
        watch_slice(d);
}

/* Returns the node other than `except` that serves clients within this time; NULL: none does. */
static struct whole_node *await_service(struct drill *d, const struct whole_node *except,
                                        int64_t seconds)
{
    for (int64_t us = 0; us < seconds * SECOND_US && goes_on(d); us += SLICE_US) {
        watch_slice(d);
        if (d->down_us == 0 && whole_server_of(d->whole, 0) != except)
            return whole_server_of(d->whole, 0);
    }
    return NULL;
}

static struct whole_node *expect_failover(struct drill *d, const char *after)
{
    struct whole_node *node = await_service(d, d->active, FAILOVER_S);
    if (node == NULL)
        sim_broken(d->whole->world, "LIVENESS", "no other node serves s1 %d s after %s", FAILOVER_S,
                   after);
    return node;
}

static void expect_no_harm(struct drill *d, const char *what)
{
    if (d->longest_us > PLANNED_S * SECOND_US)
        sim_broken(d->whole->world, "NO-HARM", "%s interrupts s1 for %lld ms", what,
                   (long long)d->longest_us / 1000);
}

/* A handover leaves the cluster without a leader for a moment. */
static struct whole_controller *await_leader(struct drill *d)
{
    for (int us = 0; us < FAILOVER_S * SECOND_US && goes_on(d); us += SLICE_US) {
        if (whole_leader(d->whole) != NULL)
            return whole_leader(d->whole);
        watch_slice(d);
    }
    sim_broken(d->whole->world, "LIVENESS", "there is no leader");
    return NULL;
}

static void ask(struct drill *d, enum verb verb, const struct whole_node *node)
{
    struct whole_controller *leader = await_leader(d);
    if (leader != NULL)
        whole_ask(leader, (struct whole_request){.verb = verb, .node = node});
}

static void destroy(struct whole_node *node)
{
    node->is_destroyed = true;
    whole_node_crash(node);
}

/* The standby with the highest priority, and the one with the lowest. */
static struct whole_node *first_standby(const struct drill *d)
{
    return &d->whole->nodes[d->active->index == 0 ? 1 : 0];
}

static struct whole_node *last_standby(const struct drill *d)
{
    int32_t last = d->whole->profile.nodes - 1;
    return &d->whole->nodes[d->active->index == last ? last - 1 : last];
}

static void choose_database(struct whole *whole, int32_t nodes_min)
{
    struct whole_profile *p = &whole->profile;
    whole_scenario_draw_database(whole, nodes_min);
    p->has_fences = true;
    p->synchronous = p->synchronous > 0;
    p->max_lag = 1000;
    p->catch_up_ms = 10000;
}

/* ---- PREDICTED: one failure */

static void choose_failure(struct whole *whole)
{
    /* Every fourth of these drills has a database whose commits need all standbys. */
    bool needs_all = whole->world->seed % 4 == 0;
    if (needs_all || chance(whole, 20))
        whole_scenario_draw_database(whole, 2);
    if (needs_all) {
        whole->profile.synchronous = (uint32_t)sim_between(&whole->world->random, 1, 2);
        whole->profile.nodes = (int32_t)whole->profile.synchronous + 1;
    }
    whole->profile.is_hosted = chance(whole, 50);
    whole->profile.max_lag = 1000; /* the analysis does not know what clients write next */
}

static struct failure draw_failure(struct drill *d)
{
    struct whole *whole = d->whole;
    int32_t node = chance(whole, 60) ? d->active->index : whole_some_node(whole)->index;
    if (chance(whole, 15))
        return (struct failure){FAILURE_CONTROLLER, (int32_t)whole_some_controller(whole)->id};
    return (struct failure){chance(whole, 60) ? FAILURE_NODE : FAILURE_MEMBER, node};
}

static void cause(struct whole *whole, struct failure failure)
{
    if (failure.kind == FAILURE_CONTROLLER) {
        whole_controller_power_off(&whole->controllers[failure.index]);
    } else if (failure.kind == FAILURE_NODE) {
        destroy(&whole->nodes[failure.index]);
    } else {
        whole->nodes[failure.index].is_broken[0] = true;
        whole->nodes[failure.index].services[0] = WHOLE_DEAD;
    }
}

struct core *whole_drill_copy_state(struct whole_controller *controller)
{
    const struct core *core = whole_machine_of(controller)->core;
    struct core *copy = whole_alloc(controller->whole, core_size(&core->shape));
    struct process *before = whole_enter(&controller->quorum);
    Ephor__RollCluster *hosts = roll_work_describe_cluster(controller->quorum.data);
    whole_enter(before);
    memcpy(copy, core, core_size(&core->shape));
    controller_hosts_locate(copy, hosts);
    ephor__roll_cluster__free_unpacked(hosts, NULL);
    return copy;
}

/* The failure analysis takes checks to fail at once, and commands to take a second. */
static void run_failure(struct drill *d)
{
    enum { SLACK_S = 10 };
    struct whole *whole = d->whole;
    struct core *copy = whole_drill_copy_state(whole_leader(whole));
    struct failure_scenario scenario = {.failures = {draw_failure(d)}, .count = 1};
    struct failure_outcome outcome;
    char text[LINE_SIZE];
    failure_scenario_text(copy, &scenario, text);
    failure_play(copy, &scenario, whole_alloc(whole, sizeof(struct effects)), &outcome);
    whole->totals->predictions++;
    whole_trace(whole, "%s; predicted: %s", text, failure_result_name(outcome.result));
    cause(whole, scenario.failures[0]);
    watch(d, outcome.result == OUTCOME_DOWN ? FAILOVER_S : outcome.after_ms / 1000 + SLACK_S);
    const struct whole_node *server = d->down_us == 0 ? whole_server_of(whole, 0) : NULL;
    enum failure_result result = server == NULL        ? OUTCOME_DOWN
                                 : server != d->active ? OUTCOME_MOVED
                                 : d->longest_us > 0   ? OUTCOME_RESTARTED
                                                       : OUTCOME_UNAFFECTED;
    if (result != outcome.result ||
        (result == OUTCOME_MOVED && server->index != outcome.node &&
         !whole_excuse(whole, EXCEPTION_OTHER_STANDBY, whole->profile.is_replicated)))
        sim_broken(whole->world, "PREDICTED",
                   "%.80s: s1 is %s (%s), but the analysis said %s (n%d)", text,
                   failure_result_name(result), server == NULL ? "-" : server->name,
                   failure_result_name(outcome.result), outcome.node + 1);
}

/* ---- rolls */

static void choose_roll(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    if (chance(whole, 70))
        choose_database(whole, 2);
    p->has_rolls = true;
    p->is_hosted = chance(whole, 30);
    p->upgrade = chance(whole, 70) ? UPGRADE_RESTARTS : UPGRADE_REBOOTS;
    p->upgrade_us = UPGRADE_S * SECOND_US;
}

static const Ephor__Roll *current_roll(struct drill *d)
{
    const struct whole_controller *leader = await_leader(d);
    return leader == NULL ? NULL : whole_machine_of(leader)->rolling.roll;
}

/* Returns the roll when it no longer runs; NULL: it was refused. */
static const Ephor__Roll *run_whole_roll(struct drill *d, uint32_t parallel, int64_t settle_ms)
{
    whole_roll_start(whole_leader(d->whole), parallel, settle_ms);
    for (int seconds = 0; seconds < ROLL_S && goes_on(d); seconds++) {
        watch(d, 1);
        expect_no_harm(d, "the roll");
        const Ephor__Roll *roll = current_roll(d);
        if (roll == NULL || !ROLL_IS(roll, RUNNING))
            return roll;
    }
    sim_broken(d->whole->world, "LIVENESS", "the roll still runs after %d s", ROLL_S);
    return NULL;
}

static void run_roll(struct drill *d)
{
    const struct whole_profile *p = &d->whole->profile;
    const Ephor__Roll *roll = run_whole_roll(d, chance(d->whole, 50) ? 1 : WHOLE_NODES, 1000);
    bool may_be_refused = p->is_hosted || (int32_t)p->synchronous + 2 > p->nodes;
    if (roll == NULL ? !may_be_refused : !ROLL_IS(roll, FINISHED))
        sim_broken(d->whole->world, "LIVENESS", "the roll has not finished: %.150s",
                   roll == NULL ? "it was refused" : roll->problem);
}

/* A command that breaks replication must not get to a second node. */
static void choose_bad_roll(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    choose_database(whole, 3);
    p->max_lag = 3;
    p->has_rolls = true;
    p->upgrade = UPGRADE_STALLS;
    p->upgrade_us = 2 * SECOND_US;
}

static void run_bad_roll(struct drill *d)
{
    int32_t stalled = 0;
    run_whole_roll(d, 1, NOTICED_S * 1000);
    for (int32_t n = 0; n < d->whole->profile.nodes; n++)
        stalled += d->whole->database->copies[n].is_stalled;
    if (stalled > 1)
        sim_broken(d->whole->world, "NO-HARM", "the roll has broken %d standbys", stalled);
}

/* Returns once the command runs on so many nodes. */
static bool await_upgrades(struct drill *d, int32_t count, const struct whole_node *including)
{
    for (int us = 0; us < ROLL_S * SECOND_US && goes_on(d); us += SLICE_US) {
        int32_t running = 0;
        watch_slice(d);
        for (int32_t n = 0; n < d->whole->profile.nodes; n++)
            running += d->whole->nodes[n].upgrade.is_running;
        if (running >= count && (including == NULL || including->upgrade.is_running))
            return true;
    }
    sim_broken(d->whole->world, "LIVENESS", "the roll does not get to its command");
    return false;
}

/* Drained nodes have not failed, so a crash of the active member is handled as at any time. */
static void choose_crash_in_roll(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    p->nodes = WHOLE_NODES;
    p->is_active_only[0] = false;
    p->has_rolls = true;
    p->upgrade = UPGRADE_RESTARTS;
    p->upgrade_us = SECOND_US;
}

static void run_crash_in_roll(struct drill *d)
{
    whole_roll_start(whole_leader(d->whole), 2, 0);
    if (!await_upgrades(d, 1, NULL)) /* the first node is rolled alone */
        return;
    d->whole->profile.upgrade_us = (FAILOVER_S + 10) * SECOND_US;
    if (!await_upgrades(d, 2, NULL))
        return;
    watch(d, 3);
    struct whole_node *server = whole_server_of(d->whole, 0);
    if (server != NULL)
        server->services[0] = WHOLE_DEAD;
    if (server == NULL || await_service(d, NULL, FAILOVER_S) == NULL)
        sim_broken(d->whole->world, "LIVENESS", "s1 is down for %d s after a crash during a roll",
                   FAILOVER_S);
}

/* The service cannot return from a node that is out of reach and has no fence device. */
static void choose_cut_in_roll(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    if (chance(whole, 50))
        choose_database(whole, 3);
    p->has_roles[0] = !p->is_active_only[0];
    p->has_fences = false;
    p->has_rolls = true;
    p->upgrade_us = 5 * SECOND_US;
}

static void run_cut_in_roll(struct drill *d)
{
    whole_roll_start(whole_leader(d->whole), 1, 0);
    if (!await_upgrades(d, 1, d->active))
        return;
    struct whole_node *server = whole_server_of(d->whole, 0);
    for (int32_t c = 1; c <= d->whole->controllers_count && server != NULL; c++)
        d->whole->cut_to[c][server->index] = d->whole->cut_from[c][server->index] = true;
    watch(d, 12);
    ask(d, VERB_FAILOVER, d->active); /* nor by a switchover */
    watch(d, 5);
}

/* ---- databases */

/* The preferred standby has stalled within max_lag, and another one has everything. */
static void choose_drain(struct whole *whole)
{
    choose_database(whole, 3);
    whole->profile.synchronous = 0;
}

static void run_drain(struct drill *d)
{
    whole_database_set_stalled(first_standby(d), true);
    watch(d, sim_between(&d->whole->world->random, 1, 12));
    if (chance(d->whole, 50))
        ask(d, VERB_MAINTENANCE_ON, d->active);
    else
        ask(d, VERB_FAILOVER, NULL);
    expect_failover(d, "a planned move was requested");
    expect_no_harm(d, "the planned move");
}

/* The old primary boots as a primary while its node is in maintenance. */
static void choose_return(struct whole *whole)
{
    choose_database(whole, 3);
    whole->profile.has_timelines = true;
}

static void run_return(struct drill *d)
{
    destroy(d->active);
    expect_failover(d, "the primary died");
    ask(d, VERB_MAINTENANCE_ON, d->active);
    watch(d, 2);
    d->active->is_destroyed = false;
    whole_node_boot(d->active);
    for (int seconds = 0; seconds < FAILOVER_S && d->active->leads[0]; seconds++)
        watch(d, 1);
    if (d->active->leads[0])
        sim_broken(d->whole->world, "ONE-PRIMARY",
                   "%s is still a second primary %d s after its boot", d->active->name, FAILOVER_S);
}

/* The primary dies when all standbys are further behind than max_lag allows. */
static void choose_lag(struct whole *whole)
{
    choose_database(whole, 2);
    whole->profile.synchronous = 0;
    whole->profile.max_lag = 3;
}

static void run_lag(struct drill *d)
{
    for (int32_t n = 0; n < d->whole->profile.nodes; n++)
        whole_database_set_stalled(&d->whole->nodes[n], true);
    watch(d, sim_between(&d->whole->world->random, 0, NOTICED_S));
    destroy(d->active);
    watch(d, 12);
}

/* Commits hang, so an administrator switches synchronous replication off for a while. */
static void choose_unsynchronized(struct whole *whole)
{
    choose_database(whole, 2);
    whole->profile.synchronous = 1;
}

static void run_unsynchronized(struct drill *d)
{
    for (int32_t n = 0; n < d->whole->profile.nodes; n++)
        whole_database_set_stalled(&d->whole->nodes[n], true);
    whole_database_set_unsynchronized(d->active, true);
    watch(d, 4);
    whole_database_set_unsynchronized(d->active, false);
    watch(d, sim_between(&d->whole->world->random, 0, 4));
    destroy(d->active);
    watch(d, 12);
}

/* A local write does not make a standby the newest. */
static void choose_errant(struct whole *whole)
{
    choose_database(whole, 3);
    whole->profile.has_timelines = false;
    whole->profile.synchronous = 0;
}

static void run_errant(struct drill *d)
{
    struct whole_node *errant = chance(d->whole, 50) ? first_standby(d) : last_standby(d);
    uint16_t write = whole_database_write_locally(errant);
    watch(d, NOTICED_S);
    destroy(d->active);
    const struct whole_node *primary = expect_failover(d, "the primary died");
    if (primary != NULL && d->whole->database->copies[primary->index].has[write])
        sim_broken(d->whole->world, "DATA-FIRST",
                   "%s is promoted with a write that the primary never had", primary->name);
}

/* The primary restarts from a backup, so only its standbys have the newer writes. Later it restarts
 * read-only: a promotion must not lead to a rejoin that discards them. */
static void choose_going_back(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    choose_database(whole, 2);
    p->has_timelines = p->checks_role = true;
    p->synchronous = p->max_lag = 0;
}

static void run_going_back(struct drill *d)
{
    struct whole_database *db = d->whole->database;
    whole_database_go_back(d->active, db->copies[d->active->index].count - 1);
    watch(d, NOTICED_S);
    const struct whole_controller *leader = await_leader(d);
    if (leader != NULL && core_service(whole_machine_of(leader)->core, 0)->verdict == STATE_OK)
        sim_broken(d->whole->world, "TRUTHFUL", "s1 is OK although its primary has lost data");
    d->active->leads[0] = false;
    whole_database_set_role(d->active, false);
    watch(d, 15);
    for (uint32_t i = 0; i < db->write_count; i++) /* the administrator has saved them */
        db->writes[i].is_given_up |= db->writes[i].is_dropped;
}

/* ---- the leader's cable */

static void choose_cable(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    p->nodes = whole->controllers_count > 2 ? whole->controllers_count : 2;
    p->is_hosted = true;
    p->is_external = chance(whole, 75);
    p->has_canary = whole->controllers_count == 1 || chance(whole, 50);
    p->has_remote_checks = chance(whole, 50);
    p->has_fences = p->is_active_only[0] || p->has_roles[0] || chance(whole, 50);
}

static void run_cable(struct drill *d)
{
    struct whole *whole = d->whole;
    struct whole_node *machine = whole_leader(whole)->host;
    uint32_t lives[WHOLE_NODES] = {0};
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        lives[n] = whole->nodes[n].life;
    whole_machine_set_unplugged(machine, true);
    watch(d, FAILOVER_S);
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        if (n != machine->index && whole->nodes[n].life != lives[n])
            sim_broken(whole->world, "QUORUM-ACTS", "n%d is switched off after %s lost its cable",
                       n + 1, machine->name);
    if (d->down_us > 0 && whole->controllers_count > 2) /* Fewer have lost their quorum. */
        sim_broken(whole->world, "LIVENESS", "s1 is down %d s after %s lost its cable", FAILOVER_S,
                   machine->name);
}

/* ---- orderly stops */

static void choose_stop(struct whole *whole)
{
    whole->profile.programs = chance(whole, 70) ? 0 : whole->profile.programs;
}

/* All controllers stop, or just enough to lose the quorum, at once or in quick succession. */
static void stop_controllers(struct drill *d, int64_t down_s)
{
    struct whole *whole = d->whole;
    int32_t all = whole->controllers_count, count = chance(whole, 50) ? all : (all + 1) / 2;
    int32_t first = (int32_t)whole_some_controller(whole)->id;
    int64_t apart_us = chance(whole, 50) ? 20000 : SECOND_US;
    for (int32_t i = 0; i < count; i++) {
        whole_controller_stop(&whole->controllers[(first + i) % all + 1], down_s * SECOND_US);
        sim_world_run_until(whole->world,
                            whole->world->now_us + sim_between(&whole->world->random, 0, apart_us));
    }
}

/* A holder that is cut off meanwhile still has its long lease when a leader is back. */
static void run_stop(struct drill *d)
{
    enum { DOWN_S = 9 };
    struct whole *whole = d->whole;
    bool is_cut = chance(whole, 40);
    if (whole->controllers_count == 2) /* The scenario "votes" stops a pair. */
        return;
    stop_controllers(d, DOWN_S);
    watch(d, 3);
    for (int32_t c = 1; c <= whole->controllers_count && is_cut; c++)
        whole->cut_to[c][d->active->index] = whole->cut_from[c][d->active->index] = true;
    watch(d, is_cut ? DOWN_S - 4 : DOWN_S + 8);
    if (d->longest_us > 0)
        sim_broken(whole->world, "NO-HARM", "the orderly stop interrupts s1 for %lld ms",
                   (long long)d->longest_us / 1000);
    if (is_cut) {
        watch(d, WHOLE_STOP_LEASE_S + FAILOVER_S);
        return;
    }
    const struct whole_controller *leader = await_leader(d);
    if (leader != NULL &&
        core_vip(whole_machine_of(leader)->core, 0)->wait_ms >= WHOLE_STOP_LEASE_S * 1000)
        sim_broken(whole->world, "LIVENESS", "the lease is still long after the return");
}

/* ---- the list */

static const struct drill_kind {
    const char *name;
    void (*choose)(struct whole *whole);
    void (*run)(struct drill *d);
} kinds[] = {
#define KIND(name) {#name, choose_##name, run_##name}
    /* Those with more variants appear more often. */
    KIND(failure), KIND(failure), KIND(failure),        KIND(failure),       KIND(lag),
    KIND(roll),    KIND(roll),    KIND(bad_roll),       KIND(crash_in_roll), KIND(cut_in_roll),
    KIND(drain),   KIND(return),  KIND(unsynchronized), KIND(errant),        KIND(going_back),
    KIND(cable),   KIND(stop),
#undef KIND
};

static const struct drill_kind *kind_of(const struct whole *whole)
{
    return &kinds[whole->world->seed % (sizeof(kinds) / sizeof(kinds[0]))];
}

void whole_drill_choose(struct whole *whole)
{
    struct sim_profile *net = &whole->world->profile;
    const struct whole_profile drawn = whole->profile;
    net->loss = 0;
    net->election_ms = 300;
    net->heartbeat_ms = 100;
    whole->is_responsive = true;
    whole->profile = (struct whole_profile){
        .scenario = WHOLE_DRILLS,
        .nodes = drawn.nodes,
        .services = 1,
        .vips = 1,
        .is_active_only = {drawn.is_active_only[0]},
        .has_roles = {!drawn.is_active_only[0] && chance(whole, 40)},
        .has_fences = drawn.has_fences,
        .has_restart = drawn.has_restart,
        .has_node_checks = drawn.has_node_checks,
        .confirm = drawn.confirm,
        .lease_ms = drawn.lease_ms,
        .guarded_lease_ms = drawn.guarded_lease_ms > 0 ? 2500 : 0, /* it outlasts an election */
        .guard = drawn.guard,
        .programs = drawn.programs,
        .placement = drawn.confirm && chance(whole, 50) ? PLACEMENT_SEVERAL : PLACEMENT_FIXED,
        .fall = drawn.fall,
        .moves_max = 3,
        .restart_budget = drawn.restart_budget,
        .path_us = drawn.path_us};
    kind_of(whole)->choose(whole);
}

void whole_drill_run(struct whole *whole)
{
    struct drill d = {.whole = whole};
    whole_get_well(whole);
    if (!goes_on(&d))
        return;
    d.active = whole_server_of(whole, 0);
    whole_trace(whole, "the drill %s begins; s1 is on %s", kind_of(whole)->name, d.active->name);
    kind_of(whole)->run(&d);
}
