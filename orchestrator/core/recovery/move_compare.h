/* The comparison in a replicated service's move. The old primary is stopped or switched off,
 * so the positions that are read now are final, and decide which member is promoted. All of these
 * do nothing for other services. */
#ifndef CORE_RECOVERY_MOVE_COMPARE_H
#define CORE_RECOVERY_MOVE_COMPARE_H

#include "orchestrator/core/core.h"

/* A move begins; request: that of an operator, or NULL. */
void move_compare_prepare(struct core *core, int32_t service, const struct fact *request);

/* The old node is asked to stop: what was compared before does not count. */
void move_compare_reset(struct core *core, int32_t service);

/* The old primary has just ended. Its last reading is judged now, because this goal may be dropped,
 * and a later one has no origin. */
void move_compare_note_end(struct core *core, int32_t service);

/* True: it is decided. The service's target is the member to promote, or NONE. */
bool move_compare_end(struct core *core, int32_t service, struct effects *effects);

#endif
