/* A node that let go of a service's addresses and has one of them all the same, for somebody else
 * has put it there: nobody else may get it, and clients still go to that node. */
#ifndef CORE_ADDRESSES_FOREIGN_ADDRESS_H
#define CORE_ADDRESSES_FOREIGN_ADDRESS_H

#include "orchestrator/core/rules/rule_trace.h"

/* Is one of its addresses known to be like that, wherever? No move gets past its release: the
 * decision is settled by this rule, with what would help. */
bool foreign_address_settles(const struct core *core, int32_t service, enum rule rule,
                             struct rule_trace *trace, struct decision *d);

#endif
