/* The partners of a grant: the other candidates, whose promises let the holder keep the address
 * without a leader. The holder needs all of them, so one that stops promising ends its right.
 *
 * vip.partners are in every set that the holder may be using. Therefore a node joins them only
 * by way of a confirmed grant without partners:  NONE -> USED -> ENDING -> NONE. */
#ifndef CORE_ADDRESSES_PARTNERS_H
#define CORE_ADDRESSES_PARTNERS_H

#include "orchestrator/core/core.h"

/* The address was granted, and vip.is_guarded is chosen. */
void partners_choose(const struct core *core, struct vip *vip);
bool partners_want_regrant(const struct core *core, const struct vip *vip);
void partners_note_held(struct vip *vip);
void partners_forget(struct vip *vip);

/* Would it stay on its holder if there were no leader from now on? */
bool partners_would_keep(const struct core *core, const struct vip *vip);

/* Does it stay there although the leader does not reach the holder? */
bool partners_keep(const struct core *core, const struct vip *vip);

/* May its lease be shorter than an election? */
bool partners_bridge_election(const struct core *core, const struct vip *vip);

/* Has the holder partners of which none is left in the policy? */
bool partners_are_gone(const struct vip *vip);

/* What the actor of this seat says of the promises of a node. */
void partners_apply_reach(struct core *core, int32_t node, uint32_t seat, const struct fact *f,
                          struct effects *effects);

#endif
