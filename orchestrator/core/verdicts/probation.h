/* Rule 45. A check that a policy adds or changes while its target is not down may itself be wrong.
 * Until it has passed once, it only notifies, as if it had `failover = false`. A pass on one member
 * counts for the others of that service. A rollback restores its power at once. */
#ifndef CORE_VERDICTS_PROBATION_H
#define CORE_VERDICTS_PROBATION_H

#include "orchestrator/core/rules/rule_trace.h"

struct probation_terms {
    enum probation probation;
    struct definition trusted;
    uint64_t changed_index; /* It goes on since this earlier policy; 0: It begins. */
    bool keeps_power;
    bool is_changed, is_restored; /* by this policy */
    bool drops_results; /* The failures of a wrong check must not count for the corrected one. */
};

/* Returns the probation with which a check of a new policy begins. `from` is its predecessor, or
 * NULL. */
struct probation_terms probation_at_adoption(const struct core *fresh, const struct check *to,
                                             const struct core *old, const struct check *from);

/* Call this after the state of the predecessor was carried over. */
void probation_begin(struct core *core, struct check *check, const struct probation_terms *terms);

/* Has the active policy rolled this check back? Results under the previous one then do not count.
 */
bool probation_is_just_restored(const struct core *core, const struct check *check);

/* The present definition of the check has passed for a controller or an observer. */
void probation_note_pass(struct check *check);

/* Call this after the verdict was updated. It returns true if the check has just passed, so that
 * the other members of its service have to be judged again. */
bool probation_review(struct core *core, int32_t check, struct effects *effects);

/* Does a check of this list lack its power because of its probation? */
bool probation_hides_result(const struct core *core, int32_t first);

/* Returns a check of this list that only its probation keeps from counting as failed, or NONE. */
int32_t probation_find_failing(const struct core *core, int32_t first);

/* Settles the decision by rule 45 if the service has such a check. */
bool probation_holds(const struct core *core, const struct service *service,
                     struct rule_trace *trace, struct decision *decision);

/* Its agent is about to start it with the active definition, so the monitor cannot be mistaken.
 * Returns whether that has given a check its power. */
bool probation_note_start(struct core *core, int32_t member);

#endif
