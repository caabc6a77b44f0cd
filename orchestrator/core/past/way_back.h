/* Undoes a planned move (planned_move.h). The way back is an ordinary move, so leases, stops and
 * the comparison of data protect it like any other. */
#ifndef CORE_PAST_WAY_BACK_H
#define CORE_PAST_WAY_BACK_H

#include "orchestrator/core/past/past.h"

/* Returns the fit member to which this address has to return, or NONE. */
int32_t way_back_find(const struct core *core, const struct vip *vip);

/* Returns true with a decision that acts, if the service returns now. */
bool way_back_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                     struct decision *d);

#endif
