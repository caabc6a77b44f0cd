/* When a node went down and came back, so that views can tell causes from consequences; and which
 * checks run at once then, so that a check with a long interval neither hides an outage nor
 * outlasts it. All of it is scratch, and no rule reads it. */
#ifndef DIAGNOSIS_OUTAGE_H
#define DIAGNOSIS_OUTAGE_H

#include "orchestrator/core/core.h"

static inline bool outage_is_open(const struct node_outage *outage)
{
    return outage->down_ms != 0 && outage->back_ms == 0;
}

/* At the end of a step in which something was seen of the node. Without effects, as after a
 * snapshot, nothing is checked again. */
void outage_track(struct core *core, int32_t node, struct effects *effects);

/* After a step with effects.has_rechecks: calls `found` for each check that should run now. */
void outage_list_rechecks(const struct core *core, void (*found)(void *data, int32_t check),
                          void *data);

/* Returns since when the node's own checks show that it does not serve, or NEVER_MS. Unlike
 * down_ms, this is the same on all controllers. Silence counts from RULES_HEALTH on. */
int64_t outage_failed_ms(const struct core *core, int32_t node);

#endif
