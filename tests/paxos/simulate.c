#include "tests/paxos/simulate.h"

#include "tests/paxos/world.h"
#include "tests/raft/sim_random.h"

#include <stddef.h>

enum {
    HEARTBEAT_MS = 20,
    TIMEOUT_MS = 60,
    FAULTS_MS = 900,
    SETTLE_MS = 30 * TIMEOUT_MS,
};

struct sim {
    struct world world;
    struct sim_random random;
    struct simulate_totals *totals;
    bool is_calm;
    uint32_t error_percent, slow_percent, rash_percent, fault_gap_ms;
    int64_t fault_ms, user_ms[PAXOS_SLOTS], paused_until_ms[PAXOS_SLOTS];
    int64_t request_ms[PAXOS_SLOTS][PAXOS_DISKS_MAX]; /* of its next step; 0: not drawn yet */
    int64_t failing_until_ms[PAXOS_SLOTS][PAXOS_DISKS_MAX];
    int64_t stale_until_ms[PAXOS_DISKS_MAX];
    struct medium old[PAXOS_DISKS_MAX];
    bool has_rolled_back;
    int64_t rollback_ms; /* it is tried from then on */
    uint32_t dead_disk;  /* from 1: hangs for good once it is calm */
    uint64_t calm_index;
};

static uint32_t below(struct sim *sim, uint32_t limit)
{
    return (uint32_t)sim_below(&sim->random, limit);
}

static void advance_request(struct sim *sim, uint32_t c, uint32_t d)
{
    struct world *world = &sim->world;
    sim->request_ms[c][d] = 0;
    if (world_complete(world, c, d))
        return;
    bool fails = !sim->is_calm && (world->now_ms < sim->failing_until_ms[c][d] ||
                                   sim_percent(&sim->random, sim->error_percent));
    if (fails && world_execute(world, c, d, (enum outcome)(1 + below(sim, OUTCOMES - 1)))) {
        sim->totals->errors++;
        return;
    }
    (void)world_execute(world, c, d, fails ? OUTCOME_FAILS : OUTCOME_OK);
    if (!sim->is_calm && world->now_ms < sim->stale_until_ms[d] && !sim->has_rolled_back &&
        below(sim, 2) == 0)
        sim->totals->stale_reads += world_read_stale(world, c, d, &sim->old[d].controls);
}

/* What the engine above the core does. */
static void use(struct sim *sim, uint32_t c)
{
    struct world *world = &sim->world;
    const struct paxos *core = &world->controllers[c].core;
    sim->user_ms[c] = world->now_ms + 1 + below(sim, HEARTBEAT_MS);
    if (core->role == PAXOS_FOLLOWER) {
        bool is_rash = !sim->is_calm && sim_percent(&sim->random, sim->rash_percent);
        if (paxos_holder(core) == 0 || is_rash)
            sim->totals->elections += world_event(world, c, PAXOS_CAMPAIGN);
    } else if (sim->is_calm) {
        if (core->is_established && core->held.last_index <= sim->calm_index &&
            !world_event(world, c, PAXOS_APPEND))
            (void)world_event(world, c, PAXOS_REPLACE);
    } else {
        uint32_t choice = below(sim, 40);
        (void)world_event(world, c,
                          choice < 20   ? PAXOS_APPEND
                          : choice < 27 ? PAXOS_REPLACE
                          : choice < 39 ? PAXOS_CONFIRM
                                        : PAXOS_RESIGN);
    }
}

/* A disk that goes back in time is tolerated if all controllers have seen what it loses and go on
 * running. */
static void roll_back(struct sim *sim, uint32_t d)
{
    struct world *world = &sim->world;
    struct world_disk *disk = &world->disks[d];
    if (sim->has_rolled_back || world->late.is_pending)
        return;
    for (uint32_t c = 0; c < world->controller_count; c++) {
        const struct paxos_disk *view = &world->controllers[c].core.disks[d];
        for (uint32_t i = 0; i < 2 * world->controller_count; i++) {
            const struct paxos_control *control = &disk->now.controls.copies[i / 2][i % 2];
            if (view->stage != PAXOS_VERIFIED || control->ballot > view->floor_ballot ||
                paxos_is_older(&view->floor_image, &control->image) ||
                !sim->old[d].controls.copies[i / 2][i % 2].is_valid)
                return;
        }
    }
    disk->now = sim->old[d];
    disk->has_lost_blocks = sim->has_rolled_back = true;
    sim->totals->rollbacks++;
    /* The leader would repair it at once. */
    if (world->elected_ballot != 0 && below(sim, 2) == 0)
        sim->paused_until_ms[paxos_slot_of_ballot(world->elected_ballot)] =
            world->now_ms + 4 * TIMEOUT_MS;
}

static void restart(struct sim *sim, uint32_t c)
{
    struct world *world = &sim->world;
    if (sim->has_rolled_back)
        return;
    for (uint32_t d = 0; d < world->params.disks; d++) {
        (void)world_execute(world, c, d, (enum outcome)below(sim, OUTCOMES));
        sim->request_ms[c][d] = 0;
    }
    world_restart(world, c);
    sim->paused_until_ms[c] = world->now_ms + below(sim, 3 * TIMEOUT_MS);
    sim->totals->restarts++;
}

static void inject(struct sim *sim)
{
    struct world *world = &sim->world;
    uint32_t c = below(sim, world->controller_count), d = below(sim, world->params.disks);
    int64_t until_ms = world->now_ms + below(sim, 5 * TIMEOUT_MS);
    sim->fault_ms = world->now_ms + 1 + below(sim, sim->fault_gap_ms);
    switch (below(sim, 11)) {
    case 0:
    case 1:
        restart(sim, c);
        break;
    case 2:
        sim->paused_until_ms[c] = until_ms;
        break;
    case 3:
        sim->request_ms[c][d] = until_ms + 1; /* hangs */
        break;
    case 4:
        sim->failing_until_ms[c][d] = until_ms;
        break;
    case 5:
        sim->totals->damages += world_damage_control(world, d, c, below(sim, 2));
        break;
    case 6:
        if (d == 0 && below(sim, 3) == 0)
            sim->totals->damages += world_damage_image(world, d, c, below(sim, 3));
        break;
    case 7:
        sim->old[d] = world->disks[d].now;
        break;
    case 8:
        sim->stale_until_ms[d] = until_ms;
        break;
    default:
        (void)world_land(world);
    }
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static void run_next(struct sim *sim)
{
    enum { USE = PAXOS_DISKS_MAX, TICK, FAULT };
    struct world *world = &sim->world;
    int64_t next_ms = sim->is_calm ? INT64_MAX : sim->fault_ms;
    uint32_t who = 0, what = FAULT;
    for (uint32_t c = 0; c < world->controller_count; c++) {
        int64_t times[FAULT] = {INT64_MAX, INT64_MAX, INT64_MAX, sim->user_ms[c],
                                paxos_deadline_ms(&world->controllers[c].core)};
        for (uint32_t d = 0; d < world->params.disks; d++) {
            if (world->controllers[c].transfers[d].request.op == PAXOS_IDLE ||
                sim->dead_disk == d + 1)
                continue;
            bool is_slow = !sim->is_calm && sim->request_ms[c][d] == 0 &&
                           sim_percent(&sim->random, sim->slow_percent);
            if (sim->request_ms[c][d] == 0)
                sim->request_ms[c][d] = world->now_ms + below(sim, is_slow ? TIMEOUT_MS : 3);
            times[d] = sim->request_ms[c][d];
        }
        for (uint32_t i = 0; i < FAULT; i++)
            if (later(times[i], sim->paused_until_ms[c]) < next_ms) {
                next_ms = later(times[i], sim->paused_until_ms[c]);
                who = c;
                what = i;
            }
    }
    world->now_ms = later(world->now_ms, next_ms);
    sim->totals->steps++;
    if (what == FAULT)
        inject(sim);
    else if (what == TICK)
        (void)world_event(world, who, PAXOS_TICK);
    else if (what == USE)
        use(sim, who);
    else
        advance_request(sim, who, what);
}

static bool is_intact(const struct world *world, uint32_t d, uint32_t slot)
{
    const struct medium *medium = &world->disks[d].now;
    const struct paxos_control *control = paxos_newer(medium->controls.copies[slot]);
    for (uint32_t i = 0; i < control->image.blocks; i++)
        if (medium->areas[slot][control->area][i].index == 0)
            return false;
    return control->image.last_index == world->committed_index;
}

/* All have a new entry, and the leader has brought every disk up to date and repaired it. */
static bool has_settled(const struct sim *sim)
{
    const struct world *world = &sim->world;
    for (uint32_t c = 0; c < world->controller_count; c++) {
        const struct controller *controller = &world->controllers[c];
        const struct paxos_image *held = &controller->core.held;
        if (sim->paused_until_ms[c] == INT64_MAX)
            continue;
        if (held->commit <= sim->calm_index || held->blocks == 0 ||
            controller->image[held->blocks - 1].index < held->commit)
            return false;
    }
    for (uint32_t d = 0; d < world->params.disks; d++)
        if (sim->dead_disk != d + 1 &&
            !is_intact(world, d, paxos_slot_of_ballot(world->elected_ballot)))
            return false;
    return true;
}

static const char *settle(struct sim *sim)
{
    struct world *world = &sim->world;
    uint32_t lossy = 0;
    for (uint32_t d = 0; d < world->params.disks; d++)
        lossy += world->disks[d].has_lost_blocks;
    if (lossy == 0 && world->params.disks == 3)
        sim->dead_disk = below(sim, 4);
    if (below(sim, 2) == 0)
        sim->paused_until_ms[below(sim, world->controller_count)] = INT64_MAX;
    sim->is_calm = true;
    sim->calm_index = world->committed_index;
    while (world->broken == NULL && world->now_ms < FAULTS_MS + SETTLE_MS) {
        run_next(sim);
        if (has_settled(sim)) {
            sim->totals->settled++;
            return world->broken;
        }
    }
    /* Without an intact majority it may have to stop for good. */
    return world->broken == NULL && lossy <= world->params.disks / 2 ? "LIVE" : world->broken;
}

const char *simulate(uint64_t seed, struct simulate_totals *totals)
{
    struct sim sim = {.random = {sim_mix(seed)}, .totals = totals};
    struct paxos_params params = {
        .timeout_ms = TIMEOUT_MS, .heartbeat_ms = HEARTBEAT_MS, .scrub_ms = TIMEOUT_MS};
    params.disks = below(&sim, 2) == 0 ? 1 : 3;
    params.chunk_blocks = 1 + below(&sim, 4);
    world_init(&sim.world, &params, 2 + below(&sim, 2));
    sim.error_percent = 2 * below(&sim, 3);
    sim.slow_percent = 2 * below(&sim, 4);
    sim.rash_percent = 2 * below(&sim, 4);
    sim.rollback_ms = below(&sim, 4 * FAULTS_MS);
    sim.fault_gap_ms = 20u << below(&sim, 4);
    for (uint32_t d = 0; d < params.disks; d++)
        sim.old[d] = sim.world.disks[d].now;
    while (sim.world.broken == NULL && sim.world.now_ms < FAULTS_MS) {
        run_next(&sim);
        if (sim.world.now_ms >= sim.rollback_ms)
            roll_back(&sim, 0);
    }
    totals->commits += sim.world.committed_index;
    return sim.world.broken != NULL ? sim.world.broken : settle(&sim);
}
