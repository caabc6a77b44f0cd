/* Where a service belongs. */
#ifndef CORE_PAST_DECIDE_H
#define CORE_PAST_DECIDE_H

#include "orchestrator/core/past/past.h"
#include "orchestrator/core/rules/decide.h"

/* Can the service end on its active node? Otherwise this settles it by rule 16, 23 or 31. */
bool decide_can_leave(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *decision);

/* Decides on this move, unless the rules about data or sites change or forbid it. */
void decide_move(const struct core *core, struct rule_trace *trace, struct decision *decision,
                 enum rule rule, int32_t target, const char *why);

/* This is data_hold_refuses for a failover, which may be the choice. */
bool data_choice_answers(struct core *core, int32_t service, const struct fact *request,
                         struct effects *effects);

#endif
