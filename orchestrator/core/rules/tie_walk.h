/* Visits once each service that a service requires, or that requires it, directly or not. */
#ifndef CORE_RULES_TIE_WALK_H
#define CORE_RULES_TIE_WALK_H

#include "orchestrator/core/core.h"

enum walk_direction { WALK_DOWN, WALK_UP };

enum { WALK_WORDS = 4096 }; /* These bits suffice for all services of the largest policy. */

struct tie_walk {
    const struct core *core;
    enum walk_direction direction;
    int32_t words; /* So many of each array are in use; 0: Nothing was added yet. */
    int32_t first; /* No earlier word of `due` has a bit. */
    uint64_t seen[WALK_WORDS], due[WALK_WORDS];
};

void tie_walk_begin(struct tie_walk *walk, const struct core *core, int32_t service,
                    enum walk_direction direction);

/* Returns NONE at the end. */
int32_t tie_walk_next(struct tie_walk *walk);

/* Returns the first service on a way down from `user` to `base`, which may be that itself, or NONE.
 */
int32_t tie_walk_find_first(const struct core *core, int32_t user, int32_t base);

/* Is this service down, or its group, or one that it requires? */
bool tie_walk_finds_outage(const struct core *core, int32_t service);

#endif
