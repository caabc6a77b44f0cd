/* An instance needs a service beneath it as a whole, or only its member on one node. */
#ifndef CORE_PLAN_NEED_H
#define CORE_PLAN_NEED_H

#include "orchestrator/core/core.h"

/* What an instance needs of a service beneath it, if that is not one member. */
enum {
    NEEDS_WHOLE = NONE,
    NEEDS_ANY = -2, /* It depends on a node that is still to be chosen. */
};

/* Returns what the instance of `user` on this node needs of `base`, directly or not. */
int32_t need_of(const struct core *core, int32_t user, int32_t base, int32_t node);

/* The same for its active member. */
int32_t need_of_active(const struct core *core, int32_t user, int32_t base);

#endif
