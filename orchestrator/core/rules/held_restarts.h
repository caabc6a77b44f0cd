/* Rules 40 and 41: which restarts wait while members have a shared cause (shared_cause.h). */
#ifndef CORE_RULES_HELD_RESTARTS_H
#define CORE_RULES_HELD_RESTARTS_H

#include "orchestrator/core/rules/rule_trace.h"

/* When a member begins to answer wrongly or to hang, the checks of its dependencies run at once.
 * So do those of the standbys, when only a plugin speaks against the active member. */
void held_restarts_ask(const struct core *core, int32_t service, struct effects *effects);
bool held_restarts_is_asked(const struct core *core, const struct check *check);

/* Settles the decision by rule 40 or 41 if the failed member is to be left alone. */
bool held_restarts_include(const struct core *core, int32_t member, struct rule_trace *trace,
                           struct decision *decision);

#endif
