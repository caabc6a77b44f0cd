/* Rule 45. A check that a policy adds or changes while its target is not down may itself be wrong.
 * Until it has passed once, it only notifies, as if it had `failover = false`. A pass on one member
 * counts for the others of that service. */
#ifndef CORE_VERDICTS_PROBATION_H
#define CORE_VERDICTS_PROBATION_H

#include "orchestrator/core/rules/rule_trace.h"

/* Returns the probation with which a check of a new policy begins. `from` is its predecessor, or
 * NULL. */
enum probation probation_at_adoption(const struct core *fresh, const struct check *to,
                                     const struct core *old, const struct check *from);

/* The present definition of the check has passed for a controller or an observer. */
void probation_note_pass(struct check *check);

/* Call this after the verdict was updated. It returns true if the check has just passed, so that
 * the other members of its service have to be judged again. */
bool probation_review(struct core *core, int32_t check, struct effects *effects);

/* Returns a check of this list that only its probation keeps from counting as failed, or NONE. */
int32_t probation_find_failing(const struct core *core, int32_t first);

/* Settles the decision by rule 45 if the service has such a check. */
bool probation_holds(const struct core *core, const struct service *service,
                     struct rule_trace *trace, struct decision *decision);

#endif
