/* Where a service belongs. */
#ifndef CORE_PAST_DECIDE_H
#define CORE_PAST_DECIDE_H

#include "orchestrator/core/past/past.h"
#include "orchestrator/core/rules/decide.h"

/* Decides on this move, unless the rules about data or sites change or forbid it. */
void decide_move(const struct core *core, struct rule_trace *trace, struct decision *decision,
                 enum rule rule, int32_t target, const char *why);

/* Where should this service be? For a service whose phase is steady. It acts: move the service to
 * target, or with NONE stop it where it is. */
void decide_service(const struct core *core, int32_t service, struct rule_trace *trace,
                    struct decision *decision);

#endif
