/* The machine of a member's restart. */
#ifndef CORE_PAST_RESTART_H
#define CORE_PAST_RESTART_H

#include "orchestrator/core/past/past.h"

/* Make one transition, if the state allows one. True if there was one. */
bool restart_advance(struct core *core, int32_t member, struct effects *effects);

void restart_begin_steps(struct core *core, int32_t member);
void restart_ended(struct core *core, int32_t member, const struct fact *f,
                   struct effects *effects);

#endif
