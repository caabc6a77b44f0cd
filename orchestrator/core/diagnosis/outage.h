/* When a node went down and came back, so that views can tell causes from consequences; and which
 * checks run at once then, so that a check with a long interval neither hides an outage nor
 * outlasts it. All of it is scratch, and no rule reads it. */
#ifndef CORE_DIAGNOSIS_OUTAGE_H
#define CORE_DIAGNOSIS_OUTAGE_H

#include <stdbool.h>
#include <stdint.h>

struct core;
struct effects;

struct node_outage {
    int64_t down_ms, back_ms; /* the latest one; 0: there was none, or it has not ended */
    int64_t asked_ms;
    uint64_t asked_index; /* of the entry at which `asks` applies */
    int32_t lost;         /* answers and logins that do not get through */
    uint16_t ssh_down;    /* seats */
    uint8_t asks;
    bool is_growing; /* the last change of `lost` was an increase */
};

static inline bool outage_is_open(const struct node_outage *outage)
{
    return outage->down_ms != 0 && outage->back_ms == 0;
}

/* At the end of a step in which something was seen of the node. Without effects, as after a
 * snapshot, nothing is checked again. */
void outage_track(struct core *core, int32_t node, struct effects *effects);

/* The node's first own check that gets no answer at all, apart from those over SSH; NONE. */
int32_t outage_find_lost_check(const struct core *core, int32_t node);

/* After a step with effects.has_rechecks: calls `found` for each check that should run now. */
void outage_list_rechecks(const struct core *core, void (*found)(void *data, int32_t check),
                          void *data);

#endif
