/* Depth first. States are remembered by a 64-bit hash in which the order of the disks and the
 * absolute values of heartbeats play no part; the latter makes the space finite. */
#include "tests/paxos/explore.h"

#include "tests/paxos/world.h"
#include "tests/raft/sim_random.h"

#include <stdio.h>
#include <stdlib.h>

const struct explore_plan explore_plans[] = {
    {"takeover", false, 2, 1, {[CAMPAIGNS] = 2, [APPENDS] = 1, [TRIMS] = 1}},
    {"freshness", false, 2, 1, {[CAMPAIGNS] = 2, [CONFIRMS] = 1, [SLOW_READS] = 1}},
    {"stale read", true, 2, 1, {[CAMPAIGNS] = 2, [CONFIRMS] = 1, [STALE_READS] = 1}},
    {"bad writes", false, 1, 1, {[CAMPAIGNS] = 2, [APPENDS] = 1, [RESTARTS] = 1, [ERRORS] = 2}},
    {"bad reads",
     false,
     1,
     1,
     {[CAMPAIGNS] = 2, [APPENDS] = 1, [RESTARTS] = 1, [DAMAGES] = 1, [STALE_READS] = 1}},
    {"late write",
     false,
     1,
     1,
     {[CAMPAIGNS] = 3, [APPENDS] = 1, [RESIGNS] = 1, [RESTARTS] = 1, [ERRORS] = 1}},
    {"majority", false, 2, 3, {[CAMPAIGNS] = 2}},
    {"takeovers", true, 2, 1, {[CAMPAIGNS] = 3, [APPENDS] = 2, [TRIMS] = 1, [RESIGNS] = 1}},
    {"errors", true, 2, 1, {[CAMPAIGNS] = 2, [APPENDS] = 1, [RESTARTS] = 1, [ERRORS] = 1}},
    {"damage", true, 2, 1, {[CAMPAIGNS] = 2, [APPENDS] = 1, [RESTARTS] = 1, [DAMAGES] = 1}},
    {"stale", true, 2, 1, {[CAMPAIGNS] = 2, [APPENDS] = 1, [RESTARTS] = 1, [STALE_READS] = 1}},
    {"three controllers", true, 3, 1, {[CAMPAIGNS] = 2, [APPENDS] = 1}},
    {"three disks", true, 2, 3, {[CAMPAIGNS] = 2, [APPENDS] = 1}},
};
const size_t explore_plan_count = sizeof(explore_plans) / sizeof(explore_plans[0]);

struct state {
    struct world world;
    uint8_t left[BUDGETS];
    uint32_t old_disk;         /* from 1; 0: no old content is remembered */
    struct paxos_controls old; /* for a stale read */
    uint32_t next_action;
};

/* ---- the hash of a state */

static void add(uint64_t *hash, uint64_t value)
{
    *hash = (*hash ^ value) * 0x9e3779b97f4a7c15u;
    *hash ^= *hash >> 29;
}

static void add_image(uint64_t *hash, const struct paxos_image *image)
{
    add(hash, image->ballot << 32 | image->generation << 24 | image->blocks << 16 |
                  image->last_index << 8 | image->commit);
}

static void add_entries(uint64_t *hash, const struct entry *entries, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        add(hash, (uint64_t)entries[i].ballot << 40 | (uint64_t)entries[i].generation << 32 |
                      (uint64_t)entries[i].index << 16 | entries[i].chain);
}

static uint64_t base_of(const struct world *world, uint32_t disk, uint32_t slot)
{
    return paxos_newer(world->disks[disk].now.controls.copies[slot])->sequence;
}

/* Roles only tell others when to campaign, which the explorer tries at all times anyway. */
static void add_control(uint64_t *hash, const struct world *world, uint32_t disk, uint32_t slot,
                        const struct paxos_control *control)
{
    uint64_t age = base_of(world, disk, slot) + 4 - control->sequence;
    if (!control->is_valid) {
        add(hash, 1);
        return;
    }
    bool is_of_run = control->run == world->controllers[slot].core.params.run;
    add(hash, control->ballot << 16 | (age > 7 ? 8 + age % 2 : age) << 8 |
                  (uint64_t)is_of_run << 1 | control->area);
    add_image(hash, &control->image);
}

static void add_controls(uint64_t *hash, const struct world *world, uint32_t disk,
                         const struct paxos_controls *controls)
{
    for (uint32_t slot = 0; slot < world->controller_count; slot++)
        for (uint64_t i = 0; i < 2; i++)
            add_control(hash, world, disk, slot,
                        &controls->copies[slot][(base_of(world, disk, slot) + i) % 2]);
}

static void add_transfer(uint64_t *hash, const struct world *world, uint32_t disk, uint32_t slot,
                         const struct transfer *transfer)
{
    const struct paxos_request *request = &transfer->request;
    add(hash, request->op << 24 | request->area << 20 | request->first << 12 | request->count << 4 |
                  transfer->is_executed);
    add_image(hash, &request->image);
    if (request->op == PAXOS_WRITE_CONTROL)
        add_control(hash, world, disk, slot, &request->control);
    if (request->op == PAXOS_WRITE_IMAGE)
        add_entries(hash, transfer->entries, request->count);
    if (transfer->is_executed)
        add_controls(hash, world, disk, &transfer->controls);
}

static void add_view(uint64_t *hash, const struct world *world, uint32_t disk, uint32_t slot)
{
    const struct paxos_disk *view = &world->controllers[slot].core.disks[disk];
    const uint64_t small[] = {view->stage,          view->is_shown,        view->answered_ms == 0,
                              view->written_ticket, view->answered_ticket, view->is_unreadable,
                              view->has_promised,   view->has_accepted,    view->accepted_index,
                              view->area,           view->copied,          view->best.area,
                              view->stable.area,    view->stable.is_valid};
    uint64_t packed = 0;
    for (size_t i = 0; i < sizeof(small) / sizeof(small[0]); i++)
        packed = packed << 4 | small[i];
    add(hash, packed);
    add(hash, view->floor_ballot << 16 | view->best.ballot);
    add_control(hash, world, disk, slot, &view->own);
    add_image(hash, &view->best.image);
    add_image(hash, &view->target);
    struct paxos_image floor = view->floor_image;
    floor.commit = 0;
    add_image(hash, &floor);
    add_transfer(hash, world, disk, slot, &world->controllers[slot].transfers[disk]);
}

static uint64_t hash_disk(const struct state *state, uint32_t d)
{
    const struct world *world = &state->world;
    const struct world_disk *disk = &world->disks[d];
    uint64_t hash = 2 + disk->has_lost_blocks;
    add_controls(&hash, world, d, &disk->now.controls);
    for (uint32_t slot = 0; slot < world->controller_count; slot++) {
        add(&hash, disk->bad_copies[slot] == 0
                       ? 0
                       : 1 + (disk->bad_copies[slot] >> base_of(world, d, slot) % 2 & 1u));
        add_entries(&hash, disk->now.areas[slot][0], WORLD_BLOCKS);
        add_entries(&hash, disk->now.areas[slot][1], WORLD_BLOCKS);
        add_view(&hash, world, d, slot);
    }
    if (world->late.is_pending && world->late.disk == d) {
        add(&hash, world->late.controller);
        add_transfer(&hash, world, d, world->late.controller, &world->late.transfer);
    }
    if (state->old_disk == d + 1)
        add_controls(&hash, world, d, &state->old);
    return sim_mix(hash);
}

static uint64_t hash_state(const struct state *state)
{
    const struct world *world = &state->world;
    uint64_t hash = 1;
    for (uint32_t d = 0; d < world->params.disks; d++)
        hash += hash_disk(state, d);
    for (uint32_t i = 0; i < world->controller_count; i++) {
        const struct controller *c = &world->controllers[i];
        add(&hash, c->core.ballot << 48 | c->core.highest_ballot << 32 | c->led_ballot << 16 |
                       c->core.ticket << 12 | c->doomed_ticket << 8 | c->core.role);
        add_image(&hash, &c->core.held);
        for (uint32_t j = 0; j < c->core.held.blocks; j++)
            add(&hash, (uint64_t)c->image[j].index << 16 | c->image[j].chain);
    }
    for (int i = 0; i < BUDGETS; i++)
        add(&hash, state->left[i]);
    add(&hash, world->committed_ballot << 32 | world->committed_index << 16 |
                   world->chains[world->committed_index]);
    return sim_mix(hash) | 1;
}

/* ---- actions: a kind, for a controller and a disk */

static const struct action {
    const char *name;
    enum { EVENT, REQUEST, SLOW, COMPLETE, STALE, REMEMBER, RESTART, LAND, COPY, IMAGE } kind;
    enum budget budget; /* BUDGETS: it is free */
    int detail;
} actions[] = {
    {"request", REQUEST, BUDGETS, OUTCOME_OK},
    {"request fails", REQUEST, ERRORS, OUTCOME_FAILS},
    {"write fails with effect", REQUEST, ERRORS, OUTCOME_UNKNOWN},
    {"write is torn", REQUEST, ERRORS, OUTCOME_TORN},
    {"write is delayed", REQUEST, ERRORS, OUTCOME_LATE},
    {"delayed write lands", LAND, BUDGETS, 0},
    {"slow read", SLOW, SLOW_READS, 0},
    {"slow read ends", COMPLETE, BUDGETS, 0},
    {"content is remembered", REMEMBER, STALE_READS, 0},
    {"stale read", STALE, BUDGETS, 0},
    {"copy 0 is damaged", COPY, DAMAGES, 0},
    {"copy 1 is damaged", COPY, DAMAGES, 1},
    {"image is damaged", IMAGE, DAMAGES, 0},
    {"campaign", EVENT, CAMPAIGNS, PAXOS_CAMPAIGN},
    {"append", EVENT, APPENDS, PAXOS_APPEND},
    {"trim", EVENT, TRIMS, PAXOS_REPLACE},
    {"confirm", EVENT, CONFIRMS, PAXOS_CONFIRM},
    {"resign", EVENT, RESIGNS, PAXOS_RESIGN},
    {"restart", RESTART, RESTARTS, 0},
};

static bool is_worth_trying(const struct state *state, const struct action *action, uint32_t c,
                            uint32_t d)
{
    const struct world *world = &state->world;
    const struct transfer *transfer = &world->controllers[c].transfers[d];
    bool reads = transfer->request.op == PAXOS_READ_CONTROLS;
    if (action->budget != BUDGETS && state->left[action->budget] == 0)
        return false;
    if (action->kind == REQUEST && world->params.disks > 1 &&
        world->controllers[c].core.role == PAXOS_FOLLOWER)
        return false;
    if (action->kind == EVENT)
        return d == 0 && (world->controllers[c].core.role == PAXOS_FOLLOWER) ==
                             (action->detail == PAXOS_CAMPAIGN);
    return action->kind == SLOW       ? reads
           : action->kind == STALE    ? reads && state->old_disk == d + 1
           : action->kind == COMPLETE ? transfer->is_executed
           : action->kind == LAND     ? c == 0 && d == 0 && world->late.is_pending
           : action->kind == REMEMBER ? c == 0 && state->old_disk == 0
                                      : action->kind != RESTART || d == 0;
}

static bool run_round(struct world *world, uint32_t c, uint32_t d)
{
    enum paxos_op op;
    do
        op = world->controllers[c].transfers[d].request.op;
    while (world_execute(world, c, d, OUTCOME_OK) && world_complete(world, c, d) &&
           op != PAXOS_READ_CONTROLS);
    return true;
}

static bool act(struct state *state, const struct action *action, uint32_t c, uint32_t d)
{
    struct world *world = &state->world;
    if (action->budget != BUDGETS)
        state->left[action->budget]--;
    switch (action->kind) {
    case EVENT:
        return world_event(world, c, action->detail);
    case REQUEST:
        if (world->params.disks > 1 && action->detail == OUTCOME_OK)
            return run_round(world, c, d);
        return world_execute(world, c, d, (enum outcome)action->detail) &&
               world_complete(world, c, d);
    case SLOW:
        return world_execute(world, c, d, OUTCOME_OK);
    case COMPLETE:
        return world_complete(world, c, d);
    case REMEMBER:
        state->old_disk = d + 1;
        state->old = world->disks[d].now.controls;
        return true;
    case STALE:
        state->old_disk = 0;
        return world_execute(world, c, d, OUTCOME_OK) &&
               world_read_stale(world, c, d, &state->old) && world_complete(world, c, d);
    case RESTART:
        world_restart(world, c);
        return true;
    case LAND:
        return world_land(world);
    case COPY:
        return world_damage_control(world, d, c, (uint32_t)action->detail);
    case IMAGE:
        return world_damage_image(world, d, c, 0);
    }
    return false;
}

/* ---- the search */

struct seen {
    uint64_t *hashes;
    uint64_t size, count;
};

static void *allocated(void *memory)
{
    if (memory == NULL) {
        fputs("out of memory\n", stderr);
        exit(2);
    }
    return memory;
}

static bool is_new(struct seen *seen, uint64_t hash)
{
    if (seen->count >= seen->size / 4 * 3) {
        struct seen larger = {.size = seen->size == 0 ? 1 << 12 : 2 * seen->size};
        larger.hashes = allocated(calloc((size_t)larger.size, sizeof(uint64_t)));
        for (uint64_t i = 0; i < seen->size; i++)
            if (seen->hashes[i] != 0)
                (void)is_new(&larger, seen->hashes[i]);
        free(seen->hashes);
        *seen = larger;
    }
    uint64_t at = hash >> 1 & (seen->size - 1);
    for (; seen->hashes[at] != 0; at = (at + 1) & (seen->size - 1))
        if (seen->hashes[at] == hash)
            return false;
    seen->hashes[at] = hash;
    seen->count++;
    return true;
}

static void print_path(const struct explore_plan *plan, const struct state *stack, size_t depth)
{
    for (size_t i = 0; i < depth; i++) {
        uint32_t number = stack[i].next_action - 1;
        uint32_t c = number / plan->disks % plan->controllers, d = number % plan->disks;
        printf("%s: controller %u, disk %u, op %d\n",
               actions[number / plan->disks / plan->controllers].name, c + 1, d,
               stack[i].world.controllers[c].transfers[d].request.op);
    }
}

struct explore_result explore(const struct explore_plan *plan, bool is_verbose)
{
    const struct paxos_params params = {.disks = plan->disks, .chunk_blocks = 1, .timeout_ms = 1};
    size_t count = sizeof(actions) / sizeof(actions[0]) * plan->controllers * plan->disks;
    struct explore_result result = {0};
    struct seen seen = {0};
    size_t depth = 1, capacity = 64;
    struct state *stack = allocated(calloc(capacity, sizeof(*stack)));
    world_init(&stack->world, &params, plan->controllers);
    for (uint32_t i = 0; plan->disks > 1 && i < 3 * plan->controllers * plan->disks; i++)
        (void)run_round(&stack->world, i / plan->disks % plan->controllers, i % plan->disks);
    for (int i = 0; i < BUDGETS; i++)
        stack->left[i] = plan->budgets[i];
    while (depth > 0 && result.broken == NULL) {
        if (depth == capacity)
            stack = allocated(realloc(stack, (capacity *= 2) * sizeof(*stack)));
        struct state *state = &stack[depth - 1], *next = state + 1;
        if (state->next_action == count) {
            depth--;
            continue;
        }
        uint32_t number = state->next_action++;
        uint32_t c = number / plan->disks % plan->controllers, d = number % plan->disks;
        const struct action *action = &actions[number / plan->disks / plan->controllers];
        if (!is_worth_trying(state, action, c, d))
            continue;
        *next = *state;
        next->next_action = 0;
        if (!act(next, action, c, d))
            continue;
        if (next->world.committed_index > result.committed_index)
            result.committed_index = next->world.committed_index;
        result.broken = next->world.broken;
        if (result.broken == NULL && is_new(&seen, hash_state(next)))
            depth++;
    }
    if (is_verbose)
        print_path(plan, stack, depth);
    result.states = seen.count;
    free(seen.hashes);
    free(stack);
    return result;
}
