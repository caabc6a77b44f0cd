/* How the votes are distributed over the sites, and where another one belongs. */
#ifndef CTL_FAILURES_SITE_VOTES_H
#define CTL_FAILURES_SITE_VOTES_H

#include "orchestrator/core/core.h"

#include <jansson.h>

/* Returns the part "sites" of the report, or NULL if the policy has no sites. */
json_t *site_votes_report(const struct core *core, bool has_external_quorum);

#endif
