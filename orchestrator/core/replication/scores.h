/* Rule 34 for resource agents, which report promotion scores instead of positions. A disconnected
 * standby cannot know that it is outdated, so the core also remembers which member has written
 * without a replica. That outlasts the loss of its node. */
#ifndef CORE_REPLICATION_SCORES_H
#define CORE_REPLICATION_SCORES_H

#include "orchestrator/core/core.h"

void scores_apply(struct core *core, int32_t member, const struct member_ready *report,
                  struct effects *effects);

/* Returns whether this member must not be promoted, and why; `reason` may be NULL. */
bool scores_forbid(const struct core *core, int32_t member, char *reason);

/* Returns a positive number if the agent prefers `a`, and 0 if it has no preference. */
int scores_compare(const struct core *core, int32_t a, int32_t b);

/* Returns why a standby that runs cannot be promoted, or NULL. */
const char *scores_problem(const struct core *core, const struct service *s, char text[LINE_SIZE]);

/* An operator gives up the writes that this member lacks, or, with NONE, no longer does. */
void scores_accept_loss(struct core *core, const struct service *s, int32_t member);

#endif
