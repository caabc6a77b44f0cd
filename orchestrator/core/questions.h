/* What would Ephor do with a service, and what is in the way? The rules that decide also answer. */
#ifndef CORE_QUESTIONS_H
#define CORE_QUESTIONS_H

#include "orchestrator/core/rules/rule_trace.h"

/* Returns the decision that the next step would make, and changes nothing. */
void core_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *decision);

/* Can the node of its active member neither be asked nor be switched off? */
bool core_is_stuck(const struct core *core, int32_t service);

/* Returns the node on which a failover would skip the stop if a person declared the service
 * stopped, or NULL. */
const char *core_skippable_stop(const struct core *core, int32_t service);

/* Has Ephor stopped this instance on purpose, or is it about to, for the order of services? */
bool core_is_being_stopped(const struct core *core, int32_t member);

/* Would a dependant have to stop before this member is restarted? */
bool core_has_active_user(const struct core *core, int32_t member);

/* May a further member be active, apart from this one and the active one? */
bool core_has_rival(const struct core *core, int32_t member);

/* Returns STATE_OK unless a standby may be active, and Ephor cannot change that. */
enum state core_rival_problem(const struct core *core, int32_t service, char text[LINE_SIZE]);

#endif
