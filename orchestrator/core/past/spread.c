#include "orchestrator/core/past/spread.h"
#include "orchestrator/core/rules/target_node.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/address_record.h"
#include "orchestrator/core/past/move.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/shares.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/way_back.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

/* ---------------------------------------------------------------- what has to leave */

struct turn { /* what is to be done next */
    int32_t vip;
    int32_t target; /* member; NONE: it leaves its holder */
};

/* Why this address cannot stay where it is; RULE_NONE: it can. */
static enum rule reason_to_leave(const struct core *core, const struct vip *vip, int32_t member,
                                 struct decision *d, char why[LINE_SIZE])
{
    const struct node *node = core_node(core, vip->holder);
    text_format(why, LINE_SIZE, _("%s is no longer a member"), node->name);
    if (member == NONE)
        return RULE_SPREAD;
    const struct member *m = core_member(core, member);
    int64_t patience_ms = vip_patience_ms(core, vip);
    struct decision held;
    if (decide_is_held(core, vip->holder, vip->service, NULL, &held))
        return RULE_NONE;
    text_copy(why, LINE_SIZE, _("the planned move is undone, because its provider has failed"));
    if (way_back_find(core, vip) != NONE)
        return RULE_PROVIDER;
    text_format(why, LINE_SIZE, _("%s is in maintenance"), node->name);
    if (node->in_maintenance)
        return RULE_DRAIN;
    text_format(why, LINE_SIZE, _("%s is shutting down"), node->name);
    if (shutdown_drains(core, node))
        return RULE_DRAIN;
    text_format(why, LINE_SIZE, "%s %s", node->name,
                node->fence == FENCE_DONE ? _("is off")
                                          : _("is unreachable, and its lease has expired"));
    if (node->fence == FENCE_DONE)
        return RULE_OUT_OF_REACH;
    if (node->reach == REACH_DOWN && patience_ms != NEVER_MS) {
        if (core->at_ms >= node->reach_since_ms + patience_ms)
            return RULE_OUT_OF_REACH;
        rule_wake(d, node->reach_since_ms + patience_ms);
    }
    if (bgp_vip_fault(core, vip) != NULL && fit_best_announcer(core, vip) != NONE) {
        text_copy(why, LINE_SIZE, bgp_vip_fault(core, vip));
        return RULE_UNANNOUNCED;
    }
    if (address_check_find_target(core, vip, d, why) != NONE)
        return RULE_ADDRESS_CHECK;
    if (m->verdict != STATE_CRITICAL)
        return better_member_find(core, member, NULL, why) == NONE ? RULE_NONE : RULE_BETTER_MEMBER;
    struct decision restart;
    decide_member(core, member, NULL, &restart);
    rule_wake(d, restart.wake_ms);
    verdict_explain_member(core, member, why);
    return m->step != STEP_IDLE || restart.acts || decide_doubts_failure(restart.rule) ? RULE_NONE
                                                                                       : RULE_MOVE;
}

/* Rules 5, 6, 10, 11, 16, 29 for one address that has a reason to leave. */
static bool may_leave(const struct core *core, int32_t service, int32_t i, enum rule rule,
                      int32_t member, struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct vip *vip = core_vip(core, i);
    const struct node *node = core_node(core, vip->holder);
    int64_t budget_ms =
        budget_next_ms(&core_service_more(core, s)->moves, core->at_ms,
                       service_settings(s)->moves_window_ms, service_settings(s)->moves_max);
    int64_t settled_ms = vip->moved_ms + service_settings(s)->hold_down_ms;
    bool is_gone = core->rules >= RULES_SAFE && rule == RULE_OUT_OF_REACH;
    int32_t best = shares_find_lightest(core, service, i, member);
    char wait[32];
    if (is_gone ? !decide_is_allowed(core, service, trace, d)
                : !decide_is_automatic(core, service, trace, d))
        return false;
    if (best == NONE) {
        rule_decide(d, trace, RULE_NO_CANDIDATE, "no other member is fit for %s", vip->address);
        return false;
    }
    if (rule == RULE_DRAIN && !shutdown_has_begun(node) &&
        shares_count_left(core, s, vip->holder) < dependency_count_needed(core, s)) {
        rule_decide(d, trace, RULE_DRAIN, "fewer than %u members would be left without %s",
                    dependency_count_needed(core, s), node->name);
        return false;
    }
    if (vip_is_strict(core, vip) && node->reach == REACH_DOWN &&
        !fence_frees(core, vip->holder, s, C_("it may still", "answer"), trace, d))
        return false;
    if (planned_move_vip_waits(core, vip, rule, trace, d) ||
        planned_move_lacks_route(core, service, vip->holder, core_member(core, best)->node, rule,
                                 trace, d) ||
        !target_node_has_answered(core, best, vip->holder, trace, d))
        return false;
    if (rule == RULE_DRAIN || rule == RULE_SPREAD || rule == RULE_PROVIDER || is_gone)
        return true;
    if (core->rules >= RULES_SAFE && budget_ms > core->at_ms && shares_is_one_incident(core, s))
        rule_wake(d, core_service_more(core, s)->moves.at_ms[0] + MANY_WINDOW_MS);
    if (budget_ms > core->at_ms && !shares_is_one_incident(core, s)) {
        rule_wake(d, budget_ms);
        rule_decide(d, trace, RULE_MOVE_BUDGET, "all %u moves of the period are used",
                    service_settings(s)->moves_max);
        return false;
    }
    if (vip->moved_ms > 0 && settled_ms > core->at_ms) {
        rule_wake(d, settled_ms);
        rule_decide(d, trace, RULE_HOLD_DOWN,
                    "%s was moved a moment ago; the next move is possible in %s", vip->address,
                    rule_time_left(core, trace, settled_ms, wait));
        return false;
    }
    return decide_may_leave(core, vip->holder, trace, d);
}

/* ---------------------------------------------------------------- what is next */

/* One that belongs nowhere yet. */
static bool next_grant(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *d, struct turn *turn)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if (vip->phase != VIP_FREE || !vip_address_is_free(core, vip))
            continue;
        if (shares_await_results(core, s, vip, d)) {
            rule_decide(d, trace, RULE_WAITING, "waiting for the first results of all members");
            return true;
        }
        if (core->rules < RULES_SAFE ? !decide_is_automatic(core, service, trace, d)
                                     : !decide_is_allowed(core, service, trace, d))
            return true;
        int32_t best = shares_find_lightest(core, service, i, NONE);
        if (best == NONE) {
            rule_decide(d, trace, RULE_NO_CANDIDATE, "no member is fit for %s", vip->address);
            return true;
        }
        rule_decide(d, trace, RULE_SPREAD, "%s to %s", vip->address,
                    core_node_of(core, best)->name);
        d->acts = true;
        *turn = (struct turn){.vip = i, .target = best};
        return true;
    }
    return false;
}

/* One that has to leave its member. What holds one of them back does not hold the others. */
static bool next_leave(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *d, struct turn *turn)
{
    const struct service *s = core_service(core, service);
    struct decision held = {.rule = RULE_NONE};
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        char why[LINE_SIZE];
        if (vip->phase == VIP_FREE || vip->phase == VIP_RELEASING)
            continue;
        int32_t member = dependency_member_on(core, service, vip->holder);
        enum rule rule = reason_to_leave(core, vip, member, d, why);
        if (rule == RULE_NONE)
            continue;
        if (may_leave(core, service, i, rule, member, trace, d)) {
            rule_decide(d, trace, rule, "%s leaves %s: %s", vip->address,
                        core_node(core, vip->holder)->name, why);
            d->acts = true;
            *turn = (struct turn){.vip = i, .target = NONE};
            return true;
        }
        if (held.rule == RULE_NONE)
            held = *d;
    }
    if (held.rule == RULE_NONE)
        return false;
    held.wake_ms = d->wake_ms;
    held.ask = d->ask; /* for another address */
    *d = held;
    return true;
}

/* Rule 25: the address whose move makes the largest difference, if any makes one. */
static bool next_rebalance(const struct core *core, int32_t service, struct rule_trace *trace,
                           struct decision *d, struct turn *turn)
{
    const struct service *s = core_service(core, service);
    int32_t to, vip = shares_find_surplus(core, service, &to);
    char wait[32];
    if (vip == NONE)
        return false;
    const char *name = core_node_of(core, to)->name;
    if (shares_rebalance_ms(core, s, to) > core->at_ms) {
        rule_wake(d, shares_rebalance_ms(core, s, to));
        rule_decide(d, trace, RULE_REBALANCE, "%s will get %s in %s, if it stays fit", name,
                    core_vip(core, vip)->address,
                    rule_time_left(core, trace, shares_rebalance_ms(core, s, to), wait));
        return true;
    }
    if (!decide_is_automatic(core, service, trace, d) ||
        planned_move_vip_waits(core, core_vip(core, vip), RULE_REBALANCE, trace, d))
        return true;
    rule_decide(d, trace, RULE_REBALANCE, "%s moves away from %s: %s has a smaller share",
                core_vip(core, vip)->address, core_node(core, core_vip(core, vip)->holder)->name,
                name);
    d->acts = true;
    *turn = (struct turn){.vip = vip, .target = NONE};
    return true;
}

static void next(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *d, struct turn *turn)
{
    const struct service *s = core_service(core, service);
    *d = (struct decision){.target = NONE, .wake_ms = NEVER_MS};
    if (s->phase != PHASE_STEADY) {
        rule_decide(d, trace, RULE_RECOVERY_OPEN, "%s", phase_help(s->phase));
        return;
    }
    if (next_leave(core, service, trace, d, turn) && d->acts)
        return;
    struct decision held = *d;
    if (next_grant(core, service, trace, d, turn) && (d->acts || held.rule == RULE_NONE))
        return;
    if (held.rule != RULE_NONE) {
        held.wake_ms = d->wake_ms;
        *d = held;
        return;
    }
    if (next_rebalance(core, service, trace, d, turn) || address_check_holds(core, s, trace, d) ||
        probation_holds(core, s, trace, d))
        return;
    char size[LINE_SIZE];
    if (pool_of(core, s)->is_pool)
        rule_decide(d, trace, RULE_HEALTHY, "%s",
                    trace == NULL ? "" : pool_describe(core, s, size));
    else
        rule_decide(d, trace, RULE_HEALTHY, "%u of %d members work",
                    dependency_count_working(core, s), s->member_count);
}

void spread_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                   struct decision *d)
{
    struct turn turn = {.vip = NONE, .target = NONE};
    next(core, service, trace, d, &turn);
    d->acts = false;
}

/* ---------------------------------------------------------------- doing it */

bool spread_advance(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct turn turn = {.vip = NONE, .target = NONE};
    struct decision d;
    if (s->placing_ms == 0)
        s->placing_ms = core->at_ms;
    if (address_keep_spread(core, service, effects))
        return true;
    next(core, service, NULL, &d, &turn);
    answered_ask(core, &d);
    if (d.acts && !s->is_observed) {
        if (turn.target != NONE)
            vip_grant(core, core_vip(core, turn.vip), core_member(core, turn.target)->node,
                      effects);
        else
            address_leave_holder(core, core_vip(core, turn.vip), &d, effects);
        return true;
    }
    address_note_decision(s, &d, effects);
    int64_t upkeep_ms = address_next_upkeep_ms(core, s), fit_ms = fit_again_ms(core, service);
    s->wake_ms = d.wake_ms < upkeep_ms ? d.wake_ms : upkeep_ms;
    s->wake_ms = fit_ms < s->wake_ms ? fit_ms : s->wake_ms;
    return false;
}
