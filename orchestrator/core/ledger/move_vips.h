/* What the ledger records of the addresses that follow a move under the planner. */
#ifndef CORE_LEDGER_MOVE_VIPS_H
#define CORE_LEDGER_MOVE_VIPS_H

#include "orchestrator/core/ledger/steps.h"

/* Can this address be granted to the target of the open move now? */
bool move_may_grant(const struct core *core, const struct vip *vip);

/* Does a node hold this address that has to release it for the open move? */
bool move_must_release(const struct core *core, const struct vip *vip);

void move_release_vips(struct core *core, struct service *s, struct effects *effects);

/* Begins the time within which the target has to confirm its addresses. */
void move_await_vips(struct core *core, struct service *s);

void move_grant_vips(struct core *core, struct service *s, struct effects *effects);

/* An address that promises keep on a lost node runs out together with the role, not after it. */
void move_end_promises(struct core *core, const struct service *s, struct effects *effects);

#endif
