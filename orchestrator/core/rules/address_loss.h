/* Rules 19 and 32: a service whose checks may pass does not have its addresses. */
#ifndef CORE_RULES_ADDRESS_LOSS_H
#define CORE_RULES_ADDRESS_LOSS_H

#include "orchestrator/core/rules/rule_trace.h"

/* Rule 19: is the active node out of reach, and any lease there over? */
bool address_loss_is_certain(const struct core *core, int32_t service, struct rule_trace *trace,
                             struct decision *d);

/* Rule 32: an address that the active member's node cannot have, for long enough; NONE. Each move
 * of late doubles the time: it may be that nobody can. */
int32_t address_loss_denied_vip(const struct core *core, const struct service *s,
                                struct rule_trace *trace, struct decision *d);

#endif
