#include "orchestrator/core/addresses/plain_lease.h"

#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/replication/patience.h"

uint32_t plain_lease_ms(const struct core *core, const struct vip *vip, bool guards)
{
    if (!guards)
        return vip->lease_ms;
    return partners_bridge_election(core, vip) ? vip->partnered_lease_ms : vip->guarded_lease_ms;
}

bool vip_is_patient(const struct core *core, const struct vip *vip)
{
    return patience_of(core, vip->service) > plain_lease_ms(core, vip, vip->is_guarded);
}
