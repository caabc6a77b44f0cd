/* Does a state that was read make sense? What the rest of the core takes for granted; bytes that
 * say otherwise are damaged. */
#include "orchestrator/core/state/snapshot.h"

static bool is_vip_whole(const struct vip *vip)
{
    bool may_be_retired = vip->phase == VIP_FREE || vip->phase == VIP_RELEASING;
    return (vip->phase == VIP_FREE) == (vip->holder == NONE) &&
           vip->is_retired == (vip->service == NONE) && (!vip->is_retired || may_be_retired);
}

static bool is_member_of(const struct service *s, int32_t member)
{
    return member == NONE ||
           (member >= s->member_first && member < s->member_first + s->member_count);
}

static bool is_service_whole(const struct core *core, const struct service *s)
{
    const struct service_more *more = core_service_more(core, s);
    bool has_deadline = s->deadline_ms != NEVER_MS;
    if (!is_member_of(s, s->active) || !is_member_of(s, s->from) || !is_member_of(s, s->target) ||
        !is_member_of(s, more->better) || !is_member_of(s, more->after_member) ||
        (more->after_order != 0 && more->after_member == NONE) ||
        (s->is_stop_failed && s->from == NONE))
        return false;
    switch ((enum phase)s->phase) {
    case PHASE_STEADY:
    case PHASE_RELEASING:
        return !has_deadline;
    case PHASE_FENCING:
    case PHASE_ISOLATING:
        return !has_deadline && s->from != NONE;
    case PHASE_PREPARING:
    case PHASE_COMPARING:
    case PHASE_ARMING:
    case PHASE_ACQUIRING_FIRST:
        return has_deadline && s->target != NONE;
    case PHASE_CLEARING:
        return has_deadline;
    case PHASE_STOPPING:
        return has_deadline && s->from != NONE;
    case PHASE_STARTING:
    case PHASE_ACQUIRING:
    case PHASE_VERIFYING:
        return has_deadline && s->target != NONE && s->active == s->target;
    case PHASE_COUNT:
        break;
    }
    return false;
}

bool snapshot_is_whole(const struct core *core)
{
    for (int32_t i = 0; i < core_vip_count(core); i++)
        if (!is_vip_whole(core_vip(core, i)))
            return false;
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (!is_service_whole(core, core_service(core, i)))
            return false;
    return true;
}
