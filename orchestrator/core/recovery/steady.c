#include "orchestrator/core/recovery/steady.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/target_node.h"

/* Its addresses belong on its active node. Grants: whether one was granted. Returns when to look
 * again. What is held is kept, under a lease that its holder can give, also while nothing happens
 * by itself. */
int64_t steady_align_vips(struct core *core, int32_t service, bool *grants, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    int32_t node = core_member(core, s->active)->node;
    int64_t wake_ms = NEVER_MS;
    struct decision automatic = {.wake_ms = NEVER_MS};
    bool is_automatic = !s->is_observed && decide_is_automatic(core, service, NULL, &automatic);
    bool restores = is_automatic || data_hold_may_restore(core, service);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        if (vip_wants_regrant(core, vip) && (s->is_observed || vip->holder == node)) {
            vip_grant(core, vip, vip->holder, effects);
            *grants = true;
        } else if (vip->holder == node && !s->is_observed && vip_may_put_back(vip, restores)) {
            int64_t due_ms = vip_put_back_due_ms(core, vip); /* rule 15 */
            if (due_ms <= core->at_ms) {
                vip_put_back(core, vip, effects);
                *grants = true;
            } else if (due_ms < wake_ms) {
                wake_ms = due_ms;
            }
        } else if (!is_automatic || core->rules >= RULES_PLANNER) {
            continue; /* The planner decides where an address belongs. */
        } else if (vip->phase != VIP_FREE &&
                   (vip->holder != node || !site_allows_vip(core, vip, node))) {
            vip_release(core, vip, effects);
        } else if (vip->phase == VIP_FREE) {
            if (vip_address_is_free(core, vip) && site_allows_vip(core, vip, node)) {
                vip_grant(core, vip, node, effects);
                *grants = true;
            }
        }
    }
    return is_automatic || wake_ms < automatic.wake_ms ? wake_ms : automatic.wake_ms;
}

/* Is another fit member better than the active one, and since when? For rules 13 and 14. Returns
 * when time alone may change that: a member that could not take over becomes a candidate again. */
static int64_t watch_better(struct core *core, int32_t service)
{
    struct service *s = core_service(core, service);
    uint8_t site = service_settings(s)->site_moves_max == 0 ? site_of_service(core, s) : NO_SITE;
    /* Rule 26 would undo the failback of a follower whose head has a reason to stay. */
    bool follows = core->rules >= RULES_HEALTH && s->failback_auto &&
                   dependency_head(core, service) != service;
    int32_t best =
        s->active == NONE || follows ? NONE : fit_best_near(core, service, s->active, site);
    if (best != NONE &&
        (!fit_is_ready(core, best) || better_member_penalty(core, best) > 0 ||
         core_member(core, best)->priority <= core_member(core, s->active)->priority))
        best = NONE;
    if (best != core_service_more(core, s)->better) {
        core_change_service(core, s)->better = best;
        core_change_service(core, s)->better_since_ms = best == NONE ? 0 : core->at_ms;
    }
    return fit_again_ms(core, service);
}

/* Tell once why nothing is done about a service that needs help. */
static void report_hold(const struct service *s, const struct decision *d, struct effects *effects)
{
    if (d->rule == s->rule || d->rule == RULE_HEALTHY || d->rule == RULE_RECOVERY_OPEN ||
        d->rule == RULE_WAITING || d->rule == RULE_BUSY || d->acts)
        return;
    bool is_planned = d->rule == RULE_FAILBACK_MANUAL || d->rule == RULE_ORDERED ||
                      d->rule == RULE_SPREAD || d->rule == RULE_REBALANCE ||
                      d->rule == RULE_SITE_RETURN || d->rule == RULE_STOPPED ||
                      d->rule == RULE_STALE;
    journal_add(effects, is_planned ? SEVERITY_INFO : SEVERITY_WARNING, EVENT_HOLD, service_name(s),
                "nothing is done (rule %d, %s): %s", d->rule, rule_name(d->rule), d->text);
    journal_identify(effects, d->rule, "", "");
}

int64_t steady_prepare(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->active == NONE && s->placing_ms == 0)
        s->placing_ms = core->at_ms;
    site_note_steady(core, s, effects);
    return watch_better(core, service);
}

void steady_note_decision(struct core *core, struct service *s, const struct decision *d,
                          struct effects *effects)
{
    report_hold(s, d, effects);
    s->rule = (uint8_t)d->rule;
    s->wake_ms = d->wake_ms;
    answered_ask(core, d);
}

bool steady_keep_vips(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    bool grants = false;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        int64_t relax_ms = vip_relax(core, core_vip(core, i));
        s->wake_ms = relax_ms < s->wake_ms ? relax_ms : s->wake_ms;
    }
    int64_t wake_ms = steady_align_vips(core, service, &grants, effects);
    if (wake_ms < s->wake_ms)
        s->wake_ms = wake_ms;
    return grants; /* another lease is waited for for longer or shorter */
}

/* Rules 46 and 47: what is open stands still, and at most an address returns to its place. */
void steady_settle_held(struct core *core, int32_t service, const struct decision *d,
                        struct effects *effects)
{
    struct service *s = core_service(core, service);
    bool grants;
    report_hold(s, d, effects);
    s->rule = (uint8_t)d->rule;
    data_hold_postpone(core, s, false);
    s->wake_ms = data_hold_may_restore(core, service)
                     ? steady_align_vips(core, service, &grants, effects)
                     : NEVER_MS;
}
