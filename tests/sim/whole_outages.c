/* The scenario "providers": the API of the cloud fails before or during a planned move, while the
 * service is healthy. NEVER-WORSE is judged by clients, who go where the cloud leads them. */
#include "tests/sim/whole.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"

enum plan {
    FAILBACK,
    DRAIN,
    SWITCHOVER,
    ROLL,
    MOVES
}; /* What is spread fails back by rebalancing. */
enum shape { PLAIN, STARTED, DATABASE, GROUP, SPREAD, SHAPES };
enum timing { KNOWN, SUDDEN, READ_ONLY, TIMINGS };
enum {
    STEP_MS = 100,
    NOTICED_MS = 40000,
    VALIDATED_MS = 720000,
    WATCHED_MS = 55000,
    UNDO_MS = 15000,
    RETRIED_MS = 400000
};

static enum plan move_of(const struct whole *whole)
{
    return (enum plan)(whole->world->seed % MOVES);
}

static enum shape shape_of(const struct whole *whole)
{
    return (enum shape)(whole->world->seed % SHAPES);
}

void whole_outages_choose(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    struct sim_random *random = &whole->world->random;
    enum shape shape = shape_of(whole);
    whole_profile_quiet(whole);
    p->nodes = (int32_t)sim_between(random, 2, 3);
    if (shape == DATABASE)
        whole_scenario_draw_database(whole, 3);
    p->synchronous = p->synchronous > 0;
    p->has_providers = true;
    p->failback_auto = move_of(whole) == FAILBACK;
    p->is_active_only[0] = shape == STARTED;
    p->is_spread[0] = shape == SPREAD;
    p->vips = shape == SPREAD ? 3 : shape == GROUP ? 2 : (int32_t)sim_between(random, 1, 2);
    p->has_rolls = move_of(whole) == ROLL;
    p->upgrade = UPGRADE_RESTARTS;
    p->upgrade_us = 2000000;
    if (shape == GROUP) {
        p->services = 2;
        p->tie = DEPENDENCY_TOGETHER;
        p->is_active_only[1] = sim_percent(random, 50);
    }
}

static bool serves_clients(struct whole *whole)
{
    for (int32_t v = 0; v < whole->profile.vips; v++) {
        const struct whole_node *node = whole_server_of(whole, v);
        if (node == NULL || node->index != whole->places[v] ||
            node->services[v % whole->profile.services] != WHOLE_RUNS ||
            (whole->profile.is_replicated && !whole_database_can_commit(node)))
            return false;
    }
    return true;
}

/* Returns for how long clients were not served. */
static int64_t run_for(struct whole *whole, int64_t ms)
{
    int64_t lost_ms = 0;
    for (; ms > 0 && whole->world->violated == NULL; ms -= STEP_MS) {
        sim_world_run_until(whole->world, whole->world->now_us + 1000 * (int64_t)STEP_MS);
        lost_ms += serves_clients(whole) ? 0 : STEP_MS;
    }
    return lost_ms;
}

static void ask(struct whole *whole, enum verb verb, const struct whole_node *node)
{
    if (whole_leader(whole) != NULL)
        whole_ask(whole_leader(whole), (struct whole_request){.verb = verb, .node = node});
}

static void await_move(struct whole *whole, const struct whole_node *node, bool arrives)
{
    for (int64_t ms = 0; ms < RETRIED_MS && whole->world->violated == NULL; ms += 1000) {
        bool is_there = false;
        for (int32_t v = 0; v < whole->profile.vips; v++)
            is_there |= whole->places[v] == node->index;
        if (is_there == arrives && serves_clients(whole))
            return;
        run_for(whole, 1000);
    }
    sim_broken(whole->world, "LIVENESS", "the provider works, but a planned move does not happen");
}

void whole_outages_run(struct whole *whole)
{
    enum timing timing = (enum timing)(whole->world->seed % TIMINGS);
    enum plan move = move_of(whole);
    whole_get_well(whole);
    run_for(whole, 8000);
    const struct whole_node *first = whole_server_of(whole, 0);
    if (whole->world->violated != NULL)
        return;
    if (move == FAILBACK) {
        ask(whole, VERB_MAINTENANCE_ON, first);
        await_move(whole, first, false);
        run_for(whole, 10000);
    }
    /* If `status` still works, only `validate` finds the failure, which takes minutes. */
    bool has_status = timing == READ_ONLY || whole->world->seed % 60 == 0;
    whole->failing_verbs = timing == READ_ONLY ? "a" : has_status ? "av" : "asv";
    whole_trace(whole, "the API fails%s", has_status ? " for changes" : "");
    int64_t lost_ms = run_for(whole, timing != KNOWN ? 0 : has_status ? VALIDATED_MS : NOTICED_MS);
    if (move == ROLL)
        whole_roll_start(whole_leader(whole), 1, 0);
    else if (move == SWITCHOVER)
        ask(whole, VERB_FAILOVER, NULL);
    else
        ask(whole, move == DRAIN ? VERB_MAINTENANCE_ON : VERB_MAINTENANCE_OFF, first);
    lost_ms += run_for(whole, sim_between(&whole->world->random, 0, 8000));
    bool changes_leader = whole->controllers_count > 2 && timing != KNOWN &&
                          whole_leader(whole) != NULL && sim_percent(&whole->world->random, 30);
    if (changes_leader)
        whole_controller_restart_quorum(whole_leader(whole));
    lost_ms += run_for(whole, WATCHED_MS);
    bool is_undone = timing != KNOWN && lost_ms <= (int64_t)(1 + changes_leader) * UNDO_MS;
    if (lost_ms > 0 && !whole_excuse(whole, EXCEPTION_UNDONE_MOVE, is_undone))
        sim_broken(whole->world, "NEVER-WORSE",
                   "a planned move costs clients %lld ms, while the provider %s",
                   (long long)lost_ms, timing == KNOWN ? "is known to fail" : "fails");
    whole->failing_verbs = NULL;
    whole_trace(whole, "the API works; clients have lost %lld ms", (long long)lost_ms);
    if (move == FAILBACK || move == DRAIN)
        await_move(whole, first, move == FAILBACK);
}
