/* Rules 24 and 25: how the addresses of an active/active service are shared among its members. */
#ifndef CORE_RULES_SHARES_H
#define CORE_RULES_SHARES_H

#include "orchestrator/core/rules/rule_trace.h"

int32_t shares_find_lightest(const struct core *core, int32_t service, int32_t vip, int32_t except);
uint32_t shares_count_left(const struct core *core, const struct service *s, int32_t without);
bool shares_is_one_incident(const struct core *core, const struct service *s);
bool shares_await_results(const struct core *core, const struct service *s, const struct vip *vip,
                          struct decision *d);

/* Returns the address whose move to the member `to` makes the largest difference, or NONE. */
int32_t shares_find_surplus(const struct core *core, int32_t service, int32_t *to);
int64_t shares_rebalance_ms(const struct core *core, const struct service *s, int32_t member);

#endif
