/* Rules 40 and 41: a restart cannot cure a member whose failure has its cause elsewhere. That is
 * likely if another member fails in the same way, or if a service that it needs is down. A member
 * that serves all the same refutes it. */
#ifndef CORE_RULES_SHARED_CAUSE_H
#define CORE_RULES_SHARED_CAUSE_H

#include "orchestrator/core/rules/rule_trace.h"

/* Updates member_more.shared_cause of all members. If one ends, the failure is stale (rule 39). */
void shared_cause_review(struct core *core, const struct service *service);

/* Returns a service that this member needs, and whose outage explains a failure that began at
 * `failed_ms`; or NONE. */
int32_t shared_cause_find_dependency(const struct core *core, int32_t member, int64_t failed_ms);

/* Did this check of the service begin to fail too late to blame the outage behind the tie? The
 * check may be NONE. Services that are only watched often have slow checks, so this never holds for
 * them. */
bool shared_cause_is_unrelated(const struct core *core, int32_t service, struct tie tie,
                               int32_t check);

/* May this standby be restarted beyond its restart_tries, in place of the active member? */
bool shared_cause_tests_on(const struct core *core, int32_t member);

/* A service or node that went down at `failed_ms` works again. It may have been the cause. */
void shared_cause_note_recovery(struct core *core, int64_t failed_ms);

/* The restarts of the members that fail alike prove nothing any more. */
void shared_cause_forget_tests(struct core *core, const struct service *service);

/* Returns when time alone may end one of them, or NEVER_MS. */
int64_t shared_cause_next_ms(const struct core *core, const struct service *service);

/* Returns RULE_ALIKE, RULE_DEPENDENCY or RULE_NONE. */
enum rule shared_cause_of(const struct core *core, const struct member *member);
bool shared_cause_is_hanging(const struct core *core, int32_t member);
bool shared_cause_is_wrong_answer(const struct core *core, int32_t member);
bool shared_cause_is_refusing(const struct core *core, int32_t member);
bool shared_cause_may_lack_backend(const struct core *core, int32_t member);

#endif
