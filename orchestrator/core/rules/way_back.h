/* Undoes a planned move (planned_move.h). The way back is an ordinary move, so leases, stops and
 * the comparison of data protect it like any other. */
#ifndef CORE_RULES_WAY_BACK_H
#define CORE_RULES_WAY_BACK_H

#include "orchestrator/core/rules/rule_trace.h"

/* Returns the fit member to which this address has to return, or NONE. */
int32_t way_back_find(const struct core *core, const struct vip *vip);

/* The provider refuses this holder. A drain tries another ready member; all else is undone. */
void way_back_note_refusal(const struct core *core, struct vip *vip);

/* Returns the member to which the head of a group has to return, or NONE. */
int32_t way_back_find_for_group(const struct core *core, int32_t service);

#endif
