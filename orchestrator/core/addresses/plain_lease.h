/* The length of a lease that no rule has made longer or shorter. */
#ifndef CORE_ADDRESSES_PLAIN_LEASE_H
#define CORE_ADDRESSES_PLAIN_LEASE_H

#include "orchestrator/core/core.h"

uint32_t plain_lease_ms(const struct core *core, const struct vip *vip, bool guards);

/* Does rule 58 lengthen it? */
bool vip_is_patient(const struct core *core, const struct vip *vip);

#endif
