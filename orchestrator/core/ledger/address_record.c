#include "orchestrator/core/ledger/address_record.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/causes.h"
#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/lapses.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/shares.h"

void address_note_refusal(struct core *core, struct vip *vip, struct effects *effects)
{
    int32_t member = dependency_member_on(core, vip->service, vip->holder);
    if (member != NONE)
        core_change_member(core, core_member(core, member))->avoid_until_ms =
            core->at_ms + AVOID_MS;
    vip_release(core, vip, effects);
}

/* What was granted is kept or comes to an end, whatever else holds. */
bool address_keep_spread(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    struct decision automatic = {.wake_ms = NEVER_MS};
    bool is_automatic = !s->is_observed && decide_is_automatic(core, service, NULL, &automatic);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        vip_relax(core, vip);
        if (vip_wants_regrant(core, vip)) {
            vip_grant(core, vip, vip->holder, effects);
            return true;
        }
        if (vip->phase == VIP_GRANTED && core->at_ms >= vip->granted_ms + vip_acquire_ms(core, s)) {
            journal_add(effects, SEVERITY_ERROR, EVENT_VIP, vip->name,
                        "%s did not confirm %s in time", core_node(core, vip->holder)->name,
                        vip->address);
            address_note_refusal(core, vip, effects);
            return true;
        }
        if (vip_may_put_back(vip, is_automatic) && !s->is_observed &&
            vip_put_back_due_ms(core, vip) <= core->at_ms) {
            vip_put_back(core, vip, effects);
            return true;
        }
    }
    return false;
}

/* When time alone goes on with what was granted. */
int64_t address_next_upkeep_ms(const struct core *core, const struct service *s)
{
    int64_t next_ms = NEVER_MS;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        int64_t due_ms = vip->phase == VIP_GRANTED ? vip->granted_ms + vip_acquire_ms(core, s)
                         : vip->phase == VIP_LOST  ? vip_put_back_due_ms(core, vip)
                                                   : vip_relax(core, vip);
        int64_t relax_ms = core->rules < RULES_SAFE ? NEVER_MS : vip_relax(core, vip);
        due_ms = relax_ms < due_ms ? relax_ms : due_ms;
        if (due_ms > core->at_ms && due_ms < next_ms)
            next_ms = due_ms;
    }
    return next_ms;
}

void address_leave_holder(struct core *core, struct vip *vip, const struct decision *d,
                          struct effects *effects)
{
    struct service *s = core_service(core, vip->service);
    bool is_failure =
        d->rule == RULE_MOVE || cause_has(d->rule, MOVE_IS_TRIAL) || d->rule == RULE_OUT_OF_REACH;
    journal_add(effects, is_failure ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_DECISION,
                service_name(s), "%s (rule %d, %s)", d->text, d->rule, rule_name(d->rule));
    journal_identify(effects, RULE_SPREAD,
                     vip->holder == NONE ? "" : core_node(core, vip->holder)->name, vip->address);
    bool is_gone = core->rules >= RULES_SAFE && d->rule == RULE_OUT_OF_REACH;
    if (is_failure && !is_gone && !shares_is_one_incident(core, s))
        budget_spend(&core_change_service(core, s)->moves, core->at_ms);
    if (is_failure)
        mass_failure_note_left(core, vip->holder);
    if (is_failure && !is_gone)
        vip->moved_ms = core->at_ms;
    if (cause_has(d->rule, MOVE_IS_TRIAL))
        better_member_note_left(core, dependency_member_on(core, vip->service, vip->holder));
    if (is_gone)
        lapses_note_move(core, dependency_member_on(core, vip->service, vip->holder));
    if (d->rule == RULE_ADDRESS_CHECK) {
        vip->has_moved_for_check = true;
        s->cause = RULE_ADDRESS_CHECK;
        s->from = dependency_member_on(core, vip->service, vip->holder);
        address_check_note_left(core, s->from);
    }
    planned_move_note_vip(core, vip, d->rule);
    core->moves++;
    move_date(core, s);
    vip_release(core, vip, effects);
}

void address_note_decision(struct service *s, const struct decision *d, struct effects *effects)
{
    if (d->rule != s->rule && d->rule != RULE_HEALTHY && d->rule != RULE_WAITING) {
        journal_add(
            effects,
            d->rule == RULE_REBALANCE || d->rule == RULE_STOPPED ? SEVERITY_INFO : SEVERITY_WARNING,
            EVENT_HOLD, service_name(s), "%s (rule %d, %s): %s",
            d->acts ? "would be done" : "nothing is done", d->rule, rule_name(d->rule), d->text);
        journal_identify(effects, d->rule, "", d->acts ? service_name(s) : "");
    }
    s->rule = (uint8_t)d->rule;
}

void address_take_step(struct core *core, const struct plan_step *step, struct effects *effects)
{
    struct vip *vip = core_vip(core, step->vip);
    if (step->action == ACTION_GIVE_ADDRESS)
        vip_grant(core, vip, core_member(core, step->decision.target)->node, effects);
    else if (core_service(core, step->service)->is_spread)
        address_leave_holder(core, vip, &step->decision, effects);
    else
        vip_release(core, vip, effects);
}
