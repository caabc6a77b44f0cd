/* What a report of the positions shows about the standbys of a primary that is in office: which
 * ones do not follow it, and which ones it has excluded from confirming its commits. */
#ifndef CORE_REPLICATION_STANDBY_REVIEW_H
#define CORE_REPLICATION_STANDBY_REVIEW_H

#include "orchestrator/core/replication/replication.h"

/* Call this after the positions of the fact were stored. */
void standby_review(struct core *core, struct replication *r, const struct fact *f,
                    struct effects *effects);

#endif
