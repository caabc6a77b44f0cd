/* Does a state that was read make sense? What the rest of the core takes for granted; bytes that
 * say otherwise are damaged. */
#include "orchestrator/core/state/snapshot.h"

#include "orchestrator/core/ledger/move_state.h"

static bool is_vip_whole(const struct vip *vip)
{
    bool may_be_retired = vip->phase == VIP_FREE || vip->phase == VIP_RELEASING;
    return (vip->phase == VIP_FREE) == (vip->holder == NONE) &&
           vip->is_retired == (vip->service == NONE) && (!vip->is_retired || may_be_retired);
}

bool snapshot_is_whole(const struct core *core)
{
    for (int32_t i = 0; i < core_vip_count(core); i++)
        if (!is_vip_whole(core_vip(core, i)))
            return false;
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (!move_is_whole(core, core_service(core, i)))
            return false;
    return true;
}
