/* Rule 54: clients cannot reach an address whose interface has no carrier, although the checks of
 * its node may pass over another network. A member lacks its link if any address of its service
 * does. That and the state of BGP are the *route faults*. */
#ifndef CORE_ADDRESSES_CARRIER_H
#define CORE_ADDRESSES_CARRIER_H

#include "orchestrator/core/rules/rule_trace.h"

enum { RULES_CARRIER = 18 };

/* Applies the leader's report that these VIPs have no carrier on this node, and all others do. */
void carrier_apply(struct core *core, int32_t node, const char *const *vips, uint32_t count,
                   struct effects *effects);

bool carrier_is_missing(const struct core *core, int32_t member); /* It may be NONE. */

/* Is an address of this group held without a carrier? Like a dead holder, that is no flapping. */
bool carrier_cuts_off_group(const struct core *core, int32_t head);

/* These return why clients cannot reach this member or the holder of this address, or NULL. */
const char *route_fault(const struct core *core, int32_t member);
const char *route_vip_fault(const struct core *core, const struct vip *vip);

/* Returns whether this address stays for now, because its link may be back before a move ends. */
bool carrier_is_awaited(const struct core *core, const struct vip *vip, struct decision *d);

#endif
