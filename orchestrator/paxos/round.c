/* A round writes the own control block and then reads all of them. Of two controllers that do so
 * on one disk, at least one sees the other: everything else rests on that. A ballot or an image
 * counts once the read shows it in both copies, so that either may be torn or damaged later. */
#include "orchestrator/paxos/round.h"

#include "orchestrator/base/contract.h"

#include <stddef.h>

/* Writes of an earlier run that arrive late are at most this far ahead of what was recovered. */
enum { LATE_SEQUENCES = 2 };

bool paxos_same_lineage(const struct paxos_image *a, const struct paxos_image *b)
{
    return a->ballot == b->ballot && a->generation == b->generation;
}

bool paxos_is_older(const struct paxos_image *a, const struct paxos_image *b)
{
    if (a->ballot != b->ballot)
        return a->ballot < b->ballot;
    return a->generation != b->generation ? a->generation < b->generation : a->blocks < b->blocks;
}

/* Equal in all that has to be in both copies. */
static bool has_same_vote(const struct paxos_control *a, const struct paxos_control *b)
{
    return a->is_valid && b->is_valid && a->ballot == b->ballot && a->area == b->area &&
           paxos_same_lineage(&a->image, &b->image) && a->image.blocks == b->image.blocks;
}

static bool is_same(const struct paxos_control *a, const struct paxos_control *b)
{
    return has_same_vote(a, b) && a->sequence == b->sequence && a->run == b->run &&
           a->role == b->role && a->image.commit == b->image.commit;
}

/* ---- requests */

static struct paxos_control next_control(const struct paxos *paxos, const struct paxos_disk *disk)
{
    struct paxos_control next = disk->own;
    next.run = paxos->params.run;
    next.controller = paxos->params.controller;
    next.incarnation = paxos->params.incarnation;
    next.role = PAXOS_FOLLOWER;
    /* What was recovered may be stale: repeat it until a read confirms it. */
    if (disk->stage != PAXOS_VERIFIED || next.ballot > paxos->ballot)
        return next;
    next.ballot = paxos->ballot;
    next.role = (uint8_t)paxos->role;
    if (next.image.ballot == paxos->held.ballot && next.image.commit < paxos->held.commit)
        next.image.commit =
            paxos->held.commit < next.image.last_index ? paxos->held.commit : next.image.last_index;
    return next;
}

static void write_control(struct paxos *paxos, struct paxos_disk *disk)
{
    disk->own = next_control(paxos, disk);
    /* Until a write is read back, it is repeated in the same copy: the other is the good one. */
    if (disk->is_shown) {
        disk->own.sequence++;
        disk->written_ticket = paxos->ticket;
    }
    disk->is_shown = false;
    disk->request = (struct paxos_request){.op = PAXOS_WRITE_CONTROL, .control = disk->own};
}

static void request_chunk(const struct paxos *paxos, struct paxos_disk *disk, enum paxos_op op,
                          const struct paxos_image *image, uint32_t area, uint32_t first)
{
    uint32_t left = image->blocks - first, chunk = paxos->params.chunk_blocks;
    disk->request = (struct paxos_request){.op = op,
                                           .image = *image,
                                           .area = area,
                                           .first = first,
                                           .count = left < chunk ? left : chunk};
}

static void publish_if_copied(struct paxos_disk *disk)
{
    if (disk->copied < disk->target.blocks)
        return;
    disk->own.image = disk->target;
    disk->own.area = (uint8_t)disk->area;
}

/* Should the leader copy more of its image to this disk now? */
static bool wants_to_copy(const struct paxos *paxos, const struct paxos_disk *disk)
{
    if (paxos->role != PAXOS_LEADER || disk->stage != PAXOS_VERIFIED)
        return false;
    if (paxos_same_lineage(&disk->target, &paxos->held))
        return disk->copied < paxos->held.blocks;
    /* The other area is free once neither copy refers to it. */
    return disk->stable.is_valid && disk->stable.area == disk->own.area;
}

static void copy(struct paxos *paxos, struct paxos_disk *disk)
{
    if (!paxos_same_lineage(&disk->target, &paxos->held)) {
        disk->area = !disk->own.area;
        disk->copied = disk->scrubbed = 0;
        disk->target = paxos->held;
    } else if (disk->copied == disk->target.blocks) {
        disk->target = paxos->held;
    }
    publish_if_copied(disk);
    if (disk->copied < disk->target.blocks)
        request_chunk(paxos, disk, PAXOS_WRITE_IMAGE, &disk->target, disk->area, disk->copied);
}

static bool wants_to_load(const struct paxos *paxos, const struct paxos_disk *disk)
{
    return paxos->role != PAXOS_LEADER && paxos_same_lineage(&disk->best.image, &paxos->held) &&
           disk->best.image.blocks > paxos->held.blocks;
}

/* The leader reads its image back little by little, to replace it if it is damaged. */
static void scrub(struct paxos *paxos, struct paxos_disk *disk)
{
    if (paxos->role != PAXOS_LEADER || paxos->now_ms < disk->scrub_due_ms ||
        !paxos_same_lineage(&disk->target, &paxos->held) || disk->copied == 0)
        return;
    disk->scrub_due_ms = paxos->now_ms + paxos->params.scrub_ms;
    if (disk->scrubbed >= disk->copied)
        disk->scrubbed = 0;
    request_chunk(paxos, disk, PAXOS_READ_IMAGE, &disk->target, disk->area, disk->scrubbed);
    disk->scrubbed += disk->request.count;
}

static bool has_work(const struct paxos *paxos, const struct paxos_disk *disk)
{
    struct paxos_control next = next_control(paxos, disk);
    return !is_same(&next, &disk->own) || !has_same_vote(&disk->own, &disk->stable) ||
           disk->written_ticket < paxos->ticket || wants_to_copy(paxos, disk) ||
           wants_to_load(paxos, disk);
}

bool paxos_round_start(struct paxos *paxos, struct paxos_disk *disk)
{
    if (disk->request.op != PAXOS_IDLE || paxos->has_twin)
        return false;
    if (paxos->now_ms < disk->due_ms && (disk->fault != PAXOS_FAULT_NONE || !has_work(paxos, disk)))
        return false;
    disk->due_ms = paxos->now_ms + paxos->params.heartbeat_ms;
    disk->fault = PAXOS_FAULT_NONE;
    if (disk->stage == PAXOS_UNKNOWN)
        disk->request.op = PAXOS_READ_CONTROLS;
    else if (wants_to_copy(paxos, disk))
        copy(paxos, disk);
    else if (wants_to_load(paxos, disk))
        request_chunk(paxos, disk, PAXOS_READ_IMAGE, &disk->best.image, disk->best.area,
                      paxos->held.blocks);
    else
        scrub(paxos, disk);
    if (disk->request.op == PAXOS_IDLE)
        write_control(paxos, disk);
    return true;
}

/* ---- what a read of the control blocks shows */

/* Votes only grow, so they decide first: a write that was repeated has the same sequence. The image
 * comes before the ballot, since a late write can bring a ballot that no later run has seen. */
static bool is_later(const struct paxos_control *a, const struct paxos_control *b)
{
    if (a->is_valid != b->is_valid)
        return a->is_valid;
    if (paxos_is_older(&a->image, &b->image))
        return false;
    if (paxos_is_older(&b->image, &a->image))
        return true;
    return a->ballot != b->ballot ? a->ballot > b->ballot : a->sequence > b->sequence;
}

uint64_t paxos_ballot_of(const struct paxos_control copies[2])
{
    return copies[copies[1].ballot > copies[0].ballot].ballot;
}

const struct paxos_control *paxos_newer(const struct paxos_control copies[2])
{
    return &copies[is_later(&copies[1], &copies[0])];
}

/* Returns whether the own write is there, and the read therefore not older than that. */
static bool read_back(struct paxos *paxos, struct paxos_disk *disk,
                      const struct paxos_control copies[2])
{
    struct paxos_control newest = *paxos_newer(copies);
    newest.ballot = paxos_ballot_of(copies);
    if (disk->stage == PAXOS_UNKNOWN ||
        (disk->stage == PAXOS_RECOVERED && is_later(&newest, &disk->own))) {
        if (newest.controller != 0 && (newest.controller != paxos->params.controller ||
                                       newest.incarnation != paxos->params.incarnation)) {
            disk->stage = PAXOS_UNKNOWN;
            disk->fault = PAXOS_FAULT_FOREIGN;
            return false;
        }
        disk->own = newest;
        disk->first_sequence = copies[copies[1].sequence > copies[0].sequence].sequence;
        /* Go on above both copies, and in the one that is not the newest. */
        disk->own.sequence = disk->first_sequence + (disk->first_sequence - newest.sequence) % 2;
        disk->stage = PAXOS_RECOVERED;
        disk->is_shown = true;
        return false;
    }
    for (int i = 0; i < 2; i++) {
        if (copies[i].run == paxos->params.run || copies[i].sequence <= disk->first_sequence)
            continue;
        if (disk->stage == PAXOS_RECOVERED)
            disk->first_sequence = copies[i].sequence;
        else if (copies[i].sequence > disk->first_sequence + LATE_SEQUENCES)
            paxos->has_twin = true;
    }
    if (paxos->has_twin || !is_same(&copies[disk->own.sequence % 2], &disk->own)) {
        disk->fault = paxos->has_twin ? PAXOS_FAULT_TWIN : PAXOS_FAULT_STALE;
        return false;
    }
    disk->stage = PAXOS_VERIFIED;
    disk->is_shown = true;
    disk->stable = copies[(disk->own.sequence + 1) % 2];
    if (!disk->stable.is_valid || disk->stable.sequence + 1 != disk->own.sequence) {
        /* The disk has lost a write, and so perhaps blocks of the image: copy all of it again. */
        disk->stable = (struct paxos_control){0};
        disk->target = (struct paxos_image){0};
    }
    return true;
}

/* What was in both copies of a slot is there for good. */
static void raise_floor(struct paxos_disk *disk, const struct paxos_control copies[2])
{
    if (!copies[0].is_valid || !copies[1].is_valid)
        return;
    uint64_t ballot = copies[copies[1].ballot < copies[0].ballot].ballot;
    const struct paxos_image *image =
        &copies[paxos_is_older(&copies[1].image, &copies[0].image)].image;
    if (ballot > disk->floor_ballot)
        disk->floor_ballot = ballot;
    if (paxos_is_older(&disk->floor_image, image))
        disk->floor_image = *image;
}

static void watch_heartbeat(const struct paxos *paxos, struct paxos_disk *disk,
                            const struct paxos_control *top)
{
    /* Time in which the disk did not answer is not held against the leader. */
    if (top->ballot != disk->top.ballot || top->sequence != disk->top.sequence ||
        paxos->now_ms - disk->answered_ms > paxos->params.timeout_ms)
        disk->changed_ms = paxos->now_ms;
    disk->top = *top;
}

/* They are void if a higher ballot was seen: paxos_step then ends the role before it counts. */
static void note_votes(const struct paxos *paxos, struct paxos_disk *disk)
{
    if (paxos->role == PAXOS_FOLLOWER || disk->stable.ballot != paxos->ballot)
        return;
    disk->has_promised = true;
    if (disk->stable.image.ballot == paxos->ballot && disk->stable.area == disk->area &&
        paxos_same_lineage(&disk->stable.image, &disk->target)) {
        disk->has_accepted = true;
        disk->accepted_index = disk->stable.image.last_index;
    }
}

static void on_controls(struct paxos *paxos, struct paxos_disk *disk,
                        const struct paxos_controls *controls)
{
    uint32_t self = paxos_slot_of(paxos->params.controller), top = self == 0;
    const struct paxos_control *best = paxos_newer(controls->copies[0]);
    uint64_t ballot = 0;
    for (uint32_t slot = 0; slot < PAXOS_SLOTS; slot++) {
        const struct paxos_control *control = paxos_newer(controls->copies[slot]);
        if (!control->is_valid) {
            disk->fault = PAXOS_FAULT_DAMAGED;
            return;
        }
        if (paxos_ballot_of(controls->copies[slot]) > ballot)
            ballot = paxos_ballot_of(controls->copies[slot]);
        if (paxos_is_older(&best->image, &control->image))
            best = control;
        if (slot != self && control->ballot > paxos_newer(controls->copies[top])->ballot)
            top = slot;
    }
    if (ballot > paxos->highest_ballot)
        paxos->highest_ballot = ballot;
    if (!read_back(paxos, disk, controls->copies[self]))
        return;
    if (ballot < disk->floor_ballot || paxos_is_older(&best->image, &disk->floor_image)) {
        disk->fault = PAXOS_FAULT_REVERTED;
        return;
    }
    for (uint32_t slot = 0; slot < PAXOS_SLOTS; slot++)
        raise_floor(disk, controls->copies[slot]);
    if (!has_same_vote(best, &disk->best))
        disk->is_unreadable = false;
    disk->best = *best;
    watch_heartbeat(paxos, disk, paxos_newer(controls->copies[top]));
    disk->answered_ms = paxos->now_ms;
    disk->answered_ticket = disk->written_ticket;
    note_votes(paxos, disk);
}

/* ---- the steps of a round */

/* Returns whether the blocks continue the image in memory. */
static bool on_image_read(struct paxos *paxos, struct paxos_disk *disk,
                          const struct paxos_request *request, bool has_failed)
{
    if (!paxos_same_lineage(&request->image, &paxos->held))
        return false;
    if (paxos->role == PAXOS_LEADER) {
        if (has_failed)
            disk->target = (struct paxos_image){0};
        return false;
    }
    if (request->first != paxos->held.blocks)
        return false; /* another disk was faster */
    disk->is_unreadable = has_failed;
    if (has_failed)
        return false;
    paxos->held.blocks += request->count;
    paxos->progress_ms = paxos->now_ms;
    return true;
}

void paxos_round_continue(struct paxos *paxos, const struct paxos_event *event,
                          struct paxos_effects *effects)
{
    PRE(event->disk < paxos->params.disks);
    struct paxos_disk *disk = &paxos->disks[event->disk];
    struct paxos_request request = disk->request;
    PRE(request.op != PAXOS_IDLE);
    disk->request = (struct paxos_request){0};
    if (event->has_failed)
        disk->fault = PAXOS_FAULT_REQUEST;
    /* A leader that cannot write its image is not confirmed either, and makes way for another. */
    if (paxos->has_twin || (event->has_failed && request.op != PAXOS_READ_IMAGE))
        return;
    if (request.op == PAXOS_READ_CONTROLS) {
        on_controls(paxos, disk, event->controls);
    } else if (request.op == PAXOS_WRITE_CONTROL) {
        disk->request.op = PAXOS_READ_CONTROLS;
    } else {
        if (request.op == PAXOS_READ_IMAGE) {
            effects->keeps_blocks = on_image_read(paxos, disk, &request, event->has_failed);
        } else if (paxos_same_lineage(&request.image, &disk->target)) {
            disk->copied += request.count;
            publish_if_copied(disk);
        }
        write_control(paxos, disk);
    }
    effects->starts[event->disk] = disk->request.op != PAXOS_IDLE;
}
