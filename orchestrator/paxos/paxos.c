/* Roles, and what follows from a majority of disks. Phase 1 of Paxos: a candidate writes a new
 * ballot, finds no higher one, and adopts the highest image. Phase 2: the leader writes that image
 * and each extension of it under its ballot, and again finds no higher one. */
#include "orchestrator/paxos/paxos.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/paxos/round.h"

#include <stddef.h>
#include <string.h>

static bool is_majority(const struct paxos *paxos, uint32_t count)
{
    return count > paxos->params.disks / 2;
}

/* The highest value that a majority of the disks has reached. */
static int64_t majority_value(const struct paxos *paxos, const int64_t values[PAXOS_DISKS_MAX])
{
    int64_t result = INT64_MIN;
    for (uint32_t i = 0; i < paxos->params.disks; i++) {
        uint32_t count = 0;
        for (uint32_t j = 0; j < paxos->params.disks; j++)
            count += values[j] >= values[i];
        if (is_majority(paxos, count) && values[i] > result)
            result = values[i];
    }
    return result;
}

bool paxos_disk_answers(const struct paxos *paxos, const struct paxos_disk *disk)
{
    return !paxos->has_twin && paxos->now_ms - disk->answered_ms <= paxos->params.timeout_ms;
}

bool paxos_has_quorum(const struct paxos *paxos)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < paxos->params.disks; i++)
        count += paxos_disk_answers(paxos, &paxos->disks[i]);
    return is_majority(paxos, count);
}

static void set_role(struct paxos *paxos, enum paxos_role role)
{
    paxos->role = role;
    paxos->is_established = false;
    paxos->progress_ms = paxos->now_ms;
    for (uint32_t i = 0; i < paxos->params.disks; i++) {
        struct paxos_disk *disk = &paxos->disks[i];
        disk->has_promised = disk->has_accepted = false;
        disk->target = (struct paxos_image){0};
    }
}

/* A majority has shown every ballot that an earlier run may have led with: none is used twice. */
static void campaign(struct paxos *paxos)
{
    if (paxos->role != PAXOS_FOLLOWER || !paxos_has_quorum(paxos))
        return;
    paxos->ballot = (paxos->highest_ballot / PAXOS_BALLOT_STEP + 1) * PAXOS_BALLOT_STEP +
                    paxos_slot_of(paxos->params.controller) + 1;
    paxos->highest_ballot = paxos->ballot;
    set_role(paxos, PAXOS_CANDIDATE);
}

/* The highest image that can be loaded. NULL: there is none. */
static const struct paxos_image *find_source(const struct paxos *paxos)
{
    const struct paxos_image *source = NULL;
    for (uint32_t i = 0; i < paxos->params.disks; i++) {
        const struct paxos_disk *disk = &paxos->disks[i];
        if (paxos_disk_answers(paxos, disk) && !disk->is_unreadable &&
            (source == NULL || paxos_is_older(source, &disk->best.image)))
            source = &disk->best.image;
    }
    return source;
}

/* It has all that was committed if a majority has promised and holds nothing newer. */
static bool may_adopt(const struct paxos *paxos, const struct paxos_image *source)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < paxos->params.disks; i++) {
        const struct paxos_disk *disk = &paxos->disks[i];
        count += disk->has_promised && !paxos_is_older(source, &disk->best.image);
    }
    return is_majority(paxos, count);
}

/* Decide which image is loaded; a candidate that has all of it leads. */
static void follow(struct paxos *paxos, struct paxos_effects *effects)
{
    const struct paxos_image *source = find_source(paxos);
    bool adopts = source != NULL && paxos->role == PAXOS_CANDIDATE && may_adopt(paxos, source);
    if (source == NULL || (paxos->role == PAXOS_CANDIDATE && !adopts)) {
        for (uint32_t i = 0; i < paxos->params.disks; i++)
            paxos->disks[i].is_unreadable = false; /* no choice but to try them again */
        return;
    }
    if (!paxos_same_lineage(source, &paxos->held)) {
        if (!adopts && paxos_is_older(source, &paxos->held))
            return;
        paxos->held =
            (struct paxos_image){.ballot = source->ballot, .generation = source->generation};
        effects->drops_image = true;
    }
    if (source->commit > paxos->held.commit)
        paxos->held.commit = source->commit;
    if (!adopts || paxos->held.blocks < source->blocks)
        return;
    paxos->held = (struct paxos_image){.ballot = paxos->ballot,
                                       .blocks = source->blocks,
                                       .last_index = source->last_index,
                                       .commit = paxos->held.commit};
    paxos->role = PAXOS_LEADER;
}

static void commit(struct paxos *paxos)
{
    int64_t values[PAXOS_DISKS_MAX];
    for (uint32_t i = 0; i < paxos->params.disks; i++)
        values[i] = paxos->disks[i].has_accepted ? (int64_t)paxos->disks[i].accepted_index : -1;
    int64_t index = majority_value(paxos, values);
    if (index < 0)
        return;
    paxos->is_established = true;
    if ((uint64_t)index > paxos->held.commit)
        paxos->held.commit = (uint64_t)index;
}

static bool must_step_down(const struct paxos *paxos)
{
    bool is_stuck = paxos->role == PAXOS_CANDIDATE &&
                    paxos->now_ms - paxos->progress_ms > 2 * paxos->params.timeout_ms;
    return paxos->highest_ballot > paxos->ballot || !paxos_has_quorum(paxos) || is_stuck;
}

static void on_event(struct paxos *paxos, const struct paxos_event *event,
                     struct paxos_effects *effects)
{
    switch (event->kind) {
    case PAXOS_TICK:
        break;
    case PAXOS_DONE:
        paxos_round_continue(paxos, event, effects);
        effects->fault = paxos->disks[event->disk].fault;
        break;
    case PAXOS_CAMPAIGN:
        campaign(paxos);
        break;
    case PAXOS_APPEND:
        PRE(paxos->role == PAXOS_LEADER && event->blocks > paxos->held.blocks);
        PRE(event->last_index >= paxos->held.last_index);
        paxos->held.blocks = event->blocks;
        paxos->held.last_index = event->last_index;
        break;
    case PAXOS_REPLACE:
        PRE(paxos->role == PAXOS_LEADER);
        paxos->held.generation++;
        paxos->held.blocks = event->blocks;
        break;
    case PAXOS_CONFIRM:
        paxos->ticket++;
        break;
    case PAXOS_RESIGN:
        set_role(paxos, PAXOS_FOLLOWER);
        break;
    }
}

void paxos_init(struct paxos *paxos, const struct paxos_params *params)
{
    PRE(params->controller > 0 && params->chunk_blocks > 0);
    PRE(params->disks >= 1 && params->disks <= PAXOS_DISKS_MAX);
    memset(paxos, 0, sizeof(*paxos));
    paxos->params = *params;
    for (uint32_t i = 0; i < params->disks; i++)
        paxos->disks[i].answered_ms = PAXOS_LONG_AGO;
}

void paxos_step(struct paxos *paxos, const struct paxos_event *event, struct paxos_effects *effects)
{
    PRE(event->now_ms >= paxos->now_ms);
    *effects = (struct paxos_effects){0};
    paxos->now_ms = event->now_ms;
    on_event(paxos, event, effects);
    if (paxos->role != PAXOS_FOLLOWER && must_step_down(paxos))
        set_role(paxos, PAXOS_FOLLOWER);
    if (paxos->role != PAXOS_LEADER)
        follow(paxos, effects);
    if (paxos->role == PAXOS_LEADER)
        commit(paxos);
    for (uint32_t i = 0; i < paxos->params.disks; i++)
        if (paxos_round_start(paxos, &paxos->disks[i]))
            effects->starts[i] = true;
}

int64_t paxos_deadline_ms(const struct paxos *paxos)
{
    int64_t deadline_ms = paxos->now_ms + paxos->params.heartbeat_ms;
    for (uint32_t i = 0; i < paxos->params.disks && !paxos->has_twin; i++)
        if (paxos->disks[i].request.op == PAXOS_IDLE && paxos->disks[i].due_ms < deadline_ms)
            deadline_ms = paxos->disks[i].due_ms;
    return deadline_ms;
}

uint64_t paxos_confirmed_ticket(const struct paxos *paxos)
{
    int64_t values[PAXOS_DISKS_MAX];
    for (uint32_t i = 0; i < paxos->params.disks; i++)
        values[i] = (int64_t)paxos->disks[i].answered_ticket;
    return (uint64_t)majority_value(paxos, values);
}

uint32_t paxos_holder(const struct paxos *paxos)
{
    for (uint32_t i = 0; i < paxos->params.disks; i++) {
        const struct paxos_disk *disk = &paxos->disks[i];
        if (paxos_disk_answers(paxos, disk) && disk->top.role != PAXOS_FOLLOWER &&
            disk->top.ballot == paxos->highest_ballot &&
            disk->answered_ms - disk->changed_ms < paxos->params.timeout_ms)
            return disk->top.controller;
    }
    return 0;
}
