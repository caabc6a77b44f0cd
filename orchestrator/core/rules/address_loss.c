#include "orchestrator/core/rules/address_loss.h"

#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/sites.h"

bool address_loss_is_certain(const struct core *core, int32_t service, struct rule_trace *trace,
                             struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct node *node = core_node_of(core, s->active);
    int64_t patience_ms = 0;
    /* An address that expires is a reason to move, also if promises keep the others. */
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (!site_vip_is_unused(core, core_vip(core, i)) &&
            !partners_keep(core, core_vip(core, i)) &&
            vip_patience_ms(core, core_vip(core, i)) > patience_ms)
            patience_ms = vip_patience_ms(core, core_vip(core, i));
    const struct vip *role = role_lease_of(core, s);
    bool keeps_addresses =
        patience_ms == 0 || (patience_ms == NEVER_MS && core->rules >= RULES_PLANNER);
    if (keeps_addresses && role != NULL && role->role.arming >= ARMING_DONE &&
        !partners_keep(core, role))
        patience_ms = vip_patience_ms(core, role);
    if (node_is_off(node))
        return true;
    if (node->keeping >= KEEPING_YES && s->vips != NONE && patience_ms == 0)
        rule_pass(trace, RULE_OUT_OF_REACH, "%s is unreachable, but keeps its addresses",
                  node->name);
    if (patience_ms == 0 || patience_ms == NEVER_MS || !node_is_unreachable(node))
        return false;
    if (core->at_ms < node->reach_since_ms + patience_ms) {
        rule_wake(d, node->reach_since_ms + patience_ms);
        rule_pass(trace, RULE_OUT_OF_REACH,
                  "%s is unreachable, and its leases have not expired yet", node->name);
        return false;
    }
    return true;
}

/* Addresses alone can move without harm, and clients have nothing to lose. */
static int64_t denied_wait_ms(const struct core *core, const struct service *s)
{
    return core->rules >= RULES_CARRIER && !s->is_tied && !activity_moves_by_command(s)
               ? DENIED_ADDRESS_MS
               : DENIED_MS;
}

int32_t address_loss_denied_vip(const struct core *core, const struct service *s,
                                struct rule_trace *trace, struct decision *d)
{
    const struct budget *moves = &core_service_more(core, s)->moves;
    int64_t window_ms = service_settings(s)->moves_window_ms;
    uint32_t used = budget_used(moves, core->at_ms, window_ms);
    char wait[32];
    for (int32_t i = s->vips; i != NONE && !s->is_observed; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        int64_t due_ms = vip->denied_ms + (denied_wait_ms(core, s) << used);
        if (vip->denied_ms == 0 || !vip->is_unable || vip->denied_term != core->term)
            continue;
        if (core->at_ms >= due_ms)
            return i;
        rule_wake(d, due_ms);
        if (used > 0) /* one less, and it is due sooner */
            rule_wake(d, moves->at_ms[used - 1] + window_ms);
        rule_pass(trace, RULE_DENIED, "%s cannot acquire %s; the service leaves it in %s",
                  core_node_of(core, s->active)->name, vip->address,
                  rule_time_left(core, trace, due_ms, wait));
    }
    return NONE;
}
