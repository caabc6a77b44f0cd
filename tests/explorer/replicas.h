#ifndef EXPLORER_REPLICAS_H
#define EXPLORER_REPLICAS_H

#include "tests/explorer/world.h"

enum { REPLICAS_CATCH_UP_MS = 1000 };

struct replicas_report { /* what a fact points to */
    struct member_position members[WORLD_NODES];
    char texts[WORLD_NODES][48];
};

void replicas_init(struct system sys, const struct plan *plan);

bool replicas_can_follow(const struct world *world, const struct plan *plan, int32_t node);
void replicas_follow(struct world *world, int32_t node);

void replicas_rejoin(struct system sys, int32_t node);

/* Do too few standbys follow this node for it to acknowledge a write? */
bool replicas_is_isolated(const struct world *world, const struct plan *plan, int32_t node);

/* The primary takes a write, which reaches this standby; the primary itself: none. */
void replicas_write(struct world *world, const struct plan *plan, int32_t standby);

void replicas_promote(struct world *world, int32_t node);

/* What the actor reads now: for the move that asks, else as a regular check. */
void replicas_fill_report(struct system sys, struct fact *fact, struct replicas_report *report);

/* QUORUM-ACTS: an active member that reports this about itself needs no verdict of the checks. */
bool replicas_has_reported_standby(const struct core *core, int32_t member);

/* Its part of the normal form. */
void replicas_form(struct core *core, int64_t now_ms);

/* DATA-FIRST: what the member lacks whose promotion this step has ordered; NULL: nothing. */
const char *replicas_find_loss(struct system before, struct system now, const struct plan *plan);

#endif
