/* The fast profile and its fallback. The profile shortens only what is safe at any length: the
 * dates in hold lines, and election timeouts. Grants in the log keep the default lease and
 * controllers the default X, so a new leader waits as long as without it, and a leader can return
 * to the default timing at once, without a commit.
 *
 * A controller that is too slow reports an overload. The whole cluster then uses the default timing
 * until none was reported for core.calm_ms. */
#ifndef CORE_RULES_PROFILE_H
#define CORE_RULES_PROFILE_H

#include "orchestrator/core/core.h"

/* Does the policy select it, and do all controllers support it? */
bool profile_is_selected(const struct core *core);

/* ... and has the cluster not fallen back? */
bool profile_is_active(const struct core *core);

void profile_apply_overload(struct core *core, const struct fact *fact, struct effects *effects);

/* End a fallback whose time is over; and when that is, or NEVER_MS. */
void profile_end_fallback(struct core *core, struct effects *effects);
int64_t profile_next_ms(const struct core *core);

/* The lease that the leader may use instead of the granted one; 0: none. */
uint32_t profile_short_lease_ms(const struct core *core, const struct vip *vip);

/* Is a lease of this address that has just expired a short one, rather than the granted one? */
bool profile_explains_expiry(const struct core *core, const struct vip *vip);

#endif
