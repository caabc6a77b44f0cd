#include "tests/paxos/world.h"

#include "tests/raft/sim_random.h"

#include <string.h>

static void require(struct world *world, bool holds, const char *invariant)
{
    if (!holds && world->broken == NULL)
        world->broken = invariant;
}

static bool is_of(const struct entry *entry, const struct paxos_image *image)
{
    return entry->index != 0 && entry->ballot == image->ballot &&
           entry->generation == image->generation;
}

/* ---- invariants */

static bool keeps_committed(const struct world *world, const struct medium *medium, uint32_t slot,
                            const struct paxos_control *control)
{
    for (uint32_t i = 0; i < control->image.blocks; i++)
        if (!is_of(&medium->areas[slot][control->area][i], &control->image))
            return false;
    return control->image.last_index >= world->committed_index &&
           control->image.ballot >= world->committed_ballot;
}

static void check_durable(struct world *world)
{
    uint32_t count = 0;
    for (uint32_t d = 0; d < world->params.disks; d++) {
        const struct world_disk *disk = &world->disks[d];
        bool keeps = disk->has_lost_blocks;
        for (uint32_t slot = 0; slot < world->controller_count && !keeps; slot++) {
            const struct paxos_control *newer = paxos_newer(disk->now.controls.copies[slot]);
            keeps = newer->image.last_index >= world->committed_index;
            for (uint32_t copy = 0; copy < 2 && keeps; copy++)
                keeps = (disk->bad_copies[slot] >> copy & 1) != 0 ||
                        keeps_committed(world, &disk->now, slot,
                                        &disk->now.controls.copies[slot][copy]);
        }
        count += keeps;
    }
    require(world, count > world->params.disks / 2, "DURABLE");
}

static void check_entries(struct world *world, const struct controller *c)
{
    const struct paxos *core = &c->core;
    bool is_heir = core->role == PAXOS_LEADER && core->ballot >= world->committed_ballot;
    for (uint32_t i = 0; i < core->held.blocks; i++) {
        const struct entry *entry = &c->image[i];
        uint16_t *chain = &world->chains[entry->index % WORLD_HISTORY];
        bool is_committed = entry->index <= core->held.commit;
        require(world, i == 0 || entry->index == entry[-1].index + 1, "AGREED");
        if (is_committed && entry->index > world->committed_index) {
            require(world, core->role == PAXOS_LEADER, "AGREED");
            *chain = entry->chain;
            world->committed_index = entry->index;
            world->committed_ballot = core->ballot;
            check_durable(world);
        }
        if (entry->index <= world->committed_index && (is_committed || is_heir) &&
            (uint64_t)entry->index + WORLD_HISTORY > world->committed_index)
            require(world, *chain == entry->chain, is_committed ? "AGREED" : "COMPLETE");
    }
    uint64_t last = core->held.blocks == 0 ? 0 : c->image[core->held.blocks - 1].index;
    require(world, !is_heir || (last == core->held.last_index && last >= world->committed_index),
            "COMPLETE");
}

/* ---- controllers */

static void start(struct world *world, struct controller *c, uint32_t disk)
{
    struct transfer *transfer = &c->transfers[disk];
    const struct paxos_request *request = &c->core.disks[disk].request;
    require(world, transfer->request.op == PAXOS_IDLE, "OWN");
    transfer->request = *request;
    transfer->is_executed = transfer->has_failed = false;
    if (request->op != PAXOS_WRITE_IMAGE)
        return;
    require(world, &world->controllers[paxos_slot_of_ballot(request->image.ballot)] == c, "OWN");
    for (uint32_t i = 0; i < request->count; i++) {
        transfer->entries[i] = c->image[request->first + i];
        transfer->entries[i].ballot = (uint16_t)request->image.ballot;
        transfer->entries[i].generation = (uint16_t)request->image.generation;
    }
}

static void step(struct world *world, struct controller *c, struct paxos_event *event)
{
    struct paxos_effects effects;
    bool was_leader = c->core.role == PAXOS_LEADER;
    event->now_ms = world->now_ms;
    paxos_step(&c->core, event, &effects);
    if (effects.keeps_blocks) {
        const struct transfer *transfer = &c->transfers[event->disk];
        memcpy(c->image + transfer->request.first, transfer->entries,
               transfer->request.count * sizeof(struct entry));
    }
    if (effects.drops_image)
        memset(c->image, 0, sizeof(c->image));
    for (uint32_t d = 0; d < world->params.disks; d++)
        if (effects.starts[d])
            start(world, c, d);
    if (c->core.role != PAXOS_LEADER) {
        c->doomed_ticket = 0;
    } else if (!was_leader) {
        require(world, c->core.ballot > c->led_ballot, "ELECTION");
        c->led_ballot = c->core.ballot;
        if (c->core.ballot > world->elected_ballot)
            world->elected_ballot = c->core.ballot;
    }
    require(world, c->doomed_ticket == 0 || paxos_confirmed_ticket(&c->core) < c->doomed_ticket,
            "CONFIRMED");
    check_entries(world, c);
}

void world_restart(struct world *world, uint32_t controller)
{
    struct controller *c = &world->controllers[controller];
    struct paxos_params params = world->params;
    params.controller = controller + 1;
    params.incarnation = 1;
    params.run = c->core.params.run + 1;
    memset(c->transfers, 0, sizeof(c->transfers));
    paxos_init(&c->core, &params);
    for (uint32_t d = 0; d < params.disks && params.scrub_ms == 0; d++)
        c->core.disks[d].scrub_due_ms = INT64_MAX;
    step(world, c, &(struct paxos_event){.kind = PAXOS_TICK});
}

void world_init(struct world *world, const struct paxos_params *params, uint32_t controllers)
{
    memset(world, 0, sizeof(*world));
    world->params = *params;
    world->controller_count = controllers;
    for (uint32_t d = 0; d < params->disks; d++)
        for (uint32_t i = 0; i < 2 * PAXOS_SLOTS; i++)
            world->disks[d].now.controls.copies[i / 2][i % 2] =
                (struct paxos_control){.sequence = i % 2, .is_valid = true};
    for (uint32_t i = 0; i < controllers; i++)
        world_restart(world, i);
}

static bool append(struct controller *c, struct paxos_event *event)
{
    uint32_t blocks = c->core.held.blocks;
    if (c->core.role != PAXOS_LEADER || blocks == WORLD_BLOCKS)
        return false;
    struct entry last = blocks == 0 ? (struct entry){0} : c->image[blocks - 1];
    c->image[blocks] =
        (struct entry){.index = (uint16_t)(last.index + 1),
                       .chain = (uint16_t)sim_mix(c->core.ballot << 16 | last.chain)};
    event->blocks = blocks + 1;
    event->last_index = c->image[blocks].index;
    return true;
}

/* The newest committed entry stands for the snapshot. */
static bool trim(struct controller *c, struct paxos_event *event)
{
    if (c->core.role != PAXOS_LEADER || c->core.held.commit == 0 ||
        c->core.held.commit < c->image[0].index)
        return false;
    uint32_t dropped = (uint32_t)(c->core.held.commit - c->image[0].index);
    event->blocks = c->core.held.blocks - dropped;
    memmove(c->image, c->image + dropped, event->blocks * sizeof(struct entry));
    return true;
}

bool world_event(struct world *world, uint32_t controller, int kind)
{
    struct controller *c = &world->controllers[controller];
    struct paxos_event event = {.kind = (unsigned)kind};
    if ((kind == PAXOS_APPEND && !append(c, &event)) || (kind == PAXOS_REPLACE && !trim(c, &event)))
        return false;
    if (kind == PAXOS_CAMPAIGN && (c->core.role != PAXOS_FOLLOWER || !paxos_has_quorum(&c->core)))
        return false;
    if (kind == PAXOS_RESIGN && c->core.role == PAXOS_FOLLOWER)
        return false;
    if (kind == PAXOS_CONFIRM && c->core.role == PAXOS_LEADER && c->doomed_ticket == 0 &&
        world->elected_ballot > c->core.ballot)
        c->doomed_ticket = c->core.ticket + 1;
    step(world, c, &event);
    return true;
}

bool world_complete(struct world *world, uint32_t controller, uint32_t disk)
{
    struct controller *c = &world->controllers[controller];
    struct transfer *transfer = &c->transfers[disk];
    if (transfer->request.op == PAXOS_IDLE || !transfer->is_executed)
        return false;
    transfer->request.op = PAXOS_IDLE;
    step(world, c,
         &(struct paxos_event){.kind = PAXOS_DONE,
                               .disk = disk,
                               .has_failed = transfer->has_failed,
                               .controls = &transfer->controls});
    return true;
}

/* ---- disks */

/* The fault model: of the two copies of a control block, at most one is bad at a time. */
static bool spoil(struct world_disk *disk, uint32_t slot, uint64_t copy)
{
    if ((disk->bad_copies[slot] >> !copy & 1) != 0)
        return false;
    disk->bad_copies[slot] |= (uint8_t)(1 << copy);
    return true;
}

static void write_out(struct world_disk *disk, uint32_t slot, const struct transfer *transfer)
{
    const struct paxos_request *request = &transfer->request;
    if (request->op == PAXOS_WRITE_CONTROL)
        disk->now.controls.copies[slot][request->control.sequence % 2] = request->control;
    else
        memcpy(disk->now.areas[slot][request->area] + request->first, transfer->entries,
               request->count * sizeof(struct entry));
}

static void read_in(const struct medium *medium, struct transfer *transfer)
{
    const struct paxos_request *request = &transfer->request;
    if (request->op == PAXOS_READ_CONTROLS) {
        transfer->controls = medium->controls;
        return;
    }
    uint32_t slot = paxos_slot_of_ballot(request->image.ballot);
    for (uint32_t i = 0; i < request->count; i++) {
        transfer->entries[i] = medium->areas[slot][request->area][request->first + i];
        transfer->has_failed |= !is_of(&transfer->entries[i], &request->image);
    }
}

static bool write_with(struct world *world, uint32_t slot, uint32_t d, enum outcome outcome)
{
    struct world_disk *disk = &world->disks[d];
    const struct transfer *transfer = &world->controllers[slot].transfers[d];
    const struct paxos_request *request = &transfer->request;
    uint64_t copy = request->control.sequence % 2;
    if (outcome == OUTCOME_LATE) {
        if (world->late.is_pending)
            return false;
        world->late.is_pending = true;
        world->late.controller = slot;
        world->late.disk = d;
        world->late.transfer = *transfer;
    } else if (outcome == OUTCOME_TORN && request->op == PAXOS_WRITE_CONTROL) {
        if (!spoil(disk, slot, copy))
            return false;
        disk->now.controls.copies[slot][copy] = (struct paxos_control){0};
    } else if (outcome == OUTCOME_TORN) {
        write_out(disk, slot, transfer);
        disk->now.areas[slot][request->area][request->first] = (struct entry){0};
    } else if (outcome != OUTCOME_FAILS) {
        write_out(disk, slot, transfer);
        bool is_outdated = (disk->bad_copies[slot] >> !copy & 1) == 0 &&
                           paxos_newer(disk->now.controls.copies[slot])->sequence % 2 != copy;
        if (request->op == PAXOS_WRITE_CONTROL && !is_outdated)
            disk->bad_copies[slot] &= (uint8_t)~(1 << copy);
    }
    check_durable(world);
    return true;
}

bool world_execute(struct world *world, uint32_t controller, uint32_t disk, enum outcome outcome)
{
    struct transfer *transfer = &world->controllers[controller].transfers[disk];
    enum paxos_op op = transfer->request.op;
    bool is_read = op == PAXOS_READ_CONTROLS || op == PAXOS_READ_IMAGE;
    if (op == PAXOS_IDLE || transfer->is_executed || (is_read && outcome > OUTCOME_FAILS) ||
        (!is_read && !write_with(world, controller, disk, outcome)))
        return false;
    transfer->is_executed = true;
    transfer->has_failed = outcome != OUTCOME_OK;
    if (is_read)
        read_in(&world->disks[disk].now, transfer);
    return true;
}

/* An outdated control block may name an image that was given up, and whose area was reused. */
static void revive(struct world_disk *disk, uint32_t slot, uint64_t sequence,
                   const struct paxos_image *image)
{
    const struct paxos_control *other = &disk->now.controls.copies[slot][(sequence + 1) % 2];
    disk->has_lost_blocks |= paxos_is_older(&other->image, image);
}

bool world_read_stale(struct world *world, uint32_t controller, uint32_t disk,
                      const struct paxos_controls *old)
{
    struct controller *c = &world->controllers[controller];
    const struct paxos_control *own = paxos_newer(old->copies[controller]);
    /* A controller that starts writes what it read to one copy before it can notice. */
    if (c->transfers[disk].request.op != PAXOS_READ_CONTROLS ||
        (c->core.disks[disk].stage != PAXOS_VERIFIED &&
         !spoil(&world->disks[disk], controller, (own->sequence + 1) % 2)))
        return false;
    if (c->core.disks[disk].stage != PAXOS_VERIFIED)
        revive(&world->disks[disk], controller, own->sequence + 1, &own->image);
    c->transfers[disk].controls = *old;
    return true;
}

bool world_land(struct world *world)
{
    struct world_disk *disk = &world->disks[world->late.disk];
    const struct paxos_request *request = &world->late.transfer.request;
    if (!world->late.is_pending ||
        (request->op == PAXOS_WRITE_CONTROL &&
         !spoil(disk, world->late.controller, request->control.sequence % 2)))
        return false;
    disk->has_lost_blocks |= request->op == PAXOS_WRITE_IMAGE;
    revive(disk, world->late.controller, request->control.sequence, &request->control.image);
    write_out(disk, world->late.controller, &world->late.transfer);
    world->late.is_pending = false;
    check_durable(world);
    return true;
}

bool world_damage_control(struct world *world, uint32_t disk, uint32_t slot, uint32_t copy)
{
    if (!spoil(&world->disks[disk], slot, copy))
        return false;
    world->disks[disk].now.controls.copies[slot][copy] = (struct paxos_control){0};
    return true;
}

bool world_damage_image(struct world *world, uint32_t disk, uint32_t slot, uint32_t position)
{
    struct medium *medium = &world->disks[disk].now;
    const struct paxos_control *control = paxos_newer(medium->controls.copies[slot]);
    if (position >= control->image.blocks)
        return false;
    medium->areas[slot][control->area][position] = (struct entry){0};
    world->disks[disk].has_lost_blocks = true;
    return true;
}
