/* Taking a census: what all observers say about a check, counted by the leader
 * (quorum/members/observer_census.h). Who of them said what is not in the state. */
#ifndef CORE_VERDICTS_OBSERVER_CENSUS_H
#define CORE_VERDICTS_OBSERVER_CENSUS_H

#include "orchestrator/core/core.h"

void observer_census_apply(struct core *core, const struct fact *fact, struct effects *effects);

/* Would it change the failing items of its check? Those of a controller take precedence, because
 * the text of the check names them. */
bool observer_census_has_other_items(const struct core *core, const struct census_change *change);

#endif
