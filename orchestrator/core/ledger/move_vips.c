#include "orchestrator/core/ledger/move_vips.h"

#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/rules/sites.h"

bool move_must_release(const struct core *core, const struct vip *vip)
{
    int32_t target = core_service(core, vip->service)->target;
    return vip->phase != VIP_FREE && vip->phase != VIP_RELEASING &&
           (target == NONE || vip->holder != core_member(core, target)->node ||
            vip->phase == VIP_LOST);
}

void move_release_vips(struct core *core, struct service *s, struct effects *effects)
{
    move_set_phase(core, s, PHASE_RELEASING, NEVER_MS);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (move_must_release(core, core_vip(core, i)))
            vip_release(core, core_vip(core, i), effects);
}

void move_end_promises(struct core *core, const struct service *s, struct effects *effects)
{
    if (core->rules < RULES_PATIENCE || role_lease_find_flaw(core, s->from) != NULL)
        return;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        if (move_must_release(core, vip) && node_is_unreachable(core_node(core, vip->holder)) &&
            partners_keep(core, vip))
            vip_release(core, vip, effects);
    }
}

bool move_may_grant(const struct core *core, const struct vip *vip)
{
    return !site_vip_is_unused(core, vip) &&
           (vip->phase == VIP_FREE ? vip_address_is_free(core, vip)
                                   : vip->phase == VIP_LOST || vip_wants_regrant(core, vip));
}

void move_await_vips(struct core *core, struct service *s)
{
    move_set_phase(core, s,
                   ledger_progress(s) == GOAL_BETWEEN ? PHASE_ACQUIRING_FIRST : PHASE_ACQUIRING,
                   vip_acquire_ms(core, s));
}

void move_grant_vips(struct core *core, struct service *s, struct effects *effects)
{
    if (s->phase == PHASE_READING)
        journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                    "%s has become the primary although its promotion failed, and stays that, "
                    "because it may have new writes: repair that command",
                    core_node_of(core, s->target)->name);
    if (!move_takes_vips(s))
        move_await_vips(core, s);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        if (move_may_grant(core, vip) && vip->phase == VIP_LOST)
            vip_put_back(core, vip, effects);
        else if (move_may_grant(core, vip))
            vip_grant(core, vip, core_member(core, s->target)->node, effects);
    }
}
