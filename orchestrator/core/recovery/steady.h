/* What each life cycle does for a service that does not move. */
#ifndef CORE_RECOVERY_STEADY_H
#define CORE_RECOVERY_STEADY_H

#include "orchestrator/core/rules/rule_trace.h"

/* Call this before a decision. Returns when time alone may change which members are fit. */
int64_t steady_prepare(struct core *core, int32_t service, struct effects *effects);
void steady_note_decision(struct core *core, struct service *s, const struct decision *d,
                          struct effects *effects);

/* Both bring its addresses to its active member. The first returns whether it has granted one. */
bool steady_keep_vips(struct core *core, int32_t service, struct effects *effects);
int64_t steady_align_vips(struct core *core, int32_t service, bool *grants,
                          struct effects *effects);

void steady_settle_held(struct core *core, int32_t service, const struct decision *d,
                        struct effects *effects);

#endif
