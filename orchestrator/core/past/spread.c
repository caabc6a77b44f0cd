#include "orchestrator/core/past/spread.h"
#include "orchestrator/core/ledger/causes.h"
#include "orchestrator/core/rules/target_node.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/past/move.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/common_cause.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/lapses.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/way_back.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

/* ---------------------------------------------------------------- shares */

/* Of all addresses that this member has or gets, without `except`. */
static uint64_t load_of(const struct core *core, int32_t member, int32_t except)
{
    const struct member *m = core_member(core, member);
    uint64_t load = 0;
    for (int32_t i = core_service(core, m->service)->vips; i != NONE; i = core_vip(core, i)->next)
        if (i != except && core_vip(core, i)->holder == m->node &&
            core_vip(core, i)->phase != VIP_RELEASING)
            load += core_vip(core, i)->load;
    return load;
}

/* Is the share of load a over the capacity of x smaller than that of b over that of y? */
static bool is_smaller(uint64_t a, const struct member *x, uint64_t b, const struct member *y)
{
    return a * y->capacity < b * x->capacity;
}

/* The fit member whose share is smallest once it has this address; of equals the one of higher
 * priority, then the first. One that is not ready comes after all that are. */
static int32_t lightest(const struct core *core, int32_t service, int32_t vip, int32_t except)
{
    const struct service *s = core_service(core, service);
    uint64_t best_load = 0;
    int32_t best = way_back_find(core, core_vip(core, vip));
    if (best != NONE)
        return best;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == except || core_node_of(core, i)->in_maintenance || !core_is_fit(core, i, NULL))
            continue;
        const struct member *m = core_member(core, i);
        const struct member *b = best == NONE ? NULL : core_member(core, best);
        uint64_t load = load_of(core, i, vip) + core_vip(core, vip)->load;
        bool is_ready = fit_is_ready(core, i);
        bool is_better = b == NULL || is_smaller(load, m, best_load, b) ||
                         (!is_smaller(best_load, b, load, m) && m->priority > b->priority);
        if (b != NULL && fit_left_until_ms(core, i) != fit_left_until_ms(core, best))
            is_better = fit_left_until_ms(core, i) < fit_left_until_ms(core, best);
        if (b != NULL && better_member_penalty(core, i) != better_member_penalty(core, best))
            is_better = better_member_penalty(core, i) < better_member_penalty(core, best);
        if (b != NULL && is_ready != fit_is_ready(core, best))
            is_better = is_ready;
        if (b != NULL && fit_is_unmeasured(core, i) != fit_is_unmeasured(core, best))
            is_better = fit_is_unmeasured(core, best);
        if (!is_better)
            continue;
        best = i;
        best_load = load;
    }
    return best;
}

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

/* Members that are fit, or would be without maintenance of this node. */
static uint32_t count_left(const struct core *core, const struct service *s, int32_t without)
{
    uint32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count += core_member(core, i)->node != without && core_is_fit(core, i, NULL);
    return count;
}

/* Several addresses that leave within seconds of each other are one move of the budget. */
static bool is_one_incident(const struct core *core, const struct service *s)
{
    return core_service_more(core, s)->moves.count > 0 &&
           core->at_ms < core_service_more(core, s)->moves.at_ms[0] + MANY_WINDOW_MS;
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
    int32_t best = lightest(core, service, i, member);
    char wait[32];
    if (is_gone ? !decide_is_allowed(core, service, trace, d)
                : !decide_is_automatic(core, service, trace, d))
        return false;
    if (best == NONE) {
        rule_decide(d, trace, RULE_NO_CANDIDATE, "no other member is fit for %s", vip->address);
        return false;
    }
    if (rule == RULE_DRAIN && !shutdown_has_begun(node) &&
        count_left(core, s, vip->holder) < dependency_count_needed(core, s)) {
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
    if (core->rules >= RULES_SAFE && budget_ms > core->at_ms && is_one_incident(core, s))
        rule_wake(d, core_service_more(core, s)->moves.at_ms[0] + MANY_WINDOW_MS);
    if (budget_ms > core->at_ms && !is_one_incident(core, s)) {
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

/* Has somebody who may be fit not been heard of yet? At the beginning only. */
static bool waits_for_answers(const struct core *core, const struct service *s,
                              const struct vip *vip, struct decision *d)
{
    int64_t end_ms = fit_waiting_end_ms(core, s);
    if (vip->granted_ms > 0 || core->at_ms >= end_ms)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (m->is_known && core_node(core, m->node)->reach != REACH_UNKNOWN)
            continue;
        rule_wake(d, end_ms);
        return true;
    }
    return false;
}

/* One that belongs nowhere yet. */
static bool next_grant(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *d, struct turn *turn)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if (vip->phase != VIP_FREE || !vip_address_is_free(core, vip))
            continue;
        if (waits_for_answers(core, s, vip, d)) {
            rule_decide(d, trace, RULE_WAITING, "waiting for the first results of all members");
            return true;
        }
        if (core->rules < RULES_SAFE ? !decide_is_automatic(core, service, trace, d)
                                     : !decide_is_allowed(core, service, trace, d))
            return true;
        int32_t best = lightest(core, service, i, NONE);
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

/* When this member has been fit for long enough to get an address back. */
static int64_t settled_ms(const struct core *core, const struct service *s, int32_t member)
{
    const struct member *m = core_member(core, member);
    int64_t since_ms = core_node(core, m->node)->reach_since_ms;
    since_ms = m->since_ms > since_ms ? m->since_ms : since_ms;
    since_ms = core_service_more(core, s)->moved_ms > since_ms
                   ? core_service_more(core, s)->moved_ms
                   : since_ms;
    return since_ms + service_settings(s)->hold_down_ms;
}

/* A balance is not worth a node that cannot let go of anything, or that is to be left alone. */
static bool may_give(const struct core *core, const struct vip *vip)
{
    struct decision held;
    return core_node(core, vip->holder)->reach == REACH_UP &&
           !decide_is_held(core, vip->holder, vip->service, NULL, &held);
}

/* Rule 25: the address whose move makes the largest difference, if any makes one. */
static bool next_rebalance(const struct core *core, int32_t service, struct rule_trace *trace,
                           struct decision *d, struct turn *turn)
{
    const struct service *s = core_service(core, service);
    int32_t vip = NONE, to = NONE;
    char wait[32];
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *v = core_vip(core, i);
        int32_t from = v->phase == VIP_HELD ? dependency_member_on(core, service, v->holder) : NONE;
        if (from == NONE)
            return false; /* first everything has a place */
        int32_t best = lightest(core, service, i, from);
        if (best == NONE || !fit_is_ready(core, best) || !may_give(core, v) ||
            better_member_penalty(core, best) > 0 ||
            (vip != NONE && v->load <= core_vip(core, vip)->load))
            continue;
        if (is_smaller(load_of(core, best, NONE) + v->load, core_member(core, best),
                       load_of(core, from, NONE), core_member(core, from))) {
            vip = i;
            to = best;
        }
    }
    if (vip == NONE)
        return false;
    const char *name = core_node_of(core, to)->name;
    if (settled_ms(core, s, to) > core->at_ms) {
        rule_wake(d, settled_ms(core, s, to));
        rule_decide(d, trace, RULE_REBALANCE, "%s will get %s in %s, if it stays fit", name,
                    core_vip(core, vip)->address,
                    rule_time_left(core, trace, settled_ms(core, s, to), wait));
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

void spread_refused(struct core *core, struct vip *vip, struct effects *effects)
{
    int32_t member = dependency_member_on(core, vip->service, vip->holder);
    if (member != NONE)
        core_change_member(core, core_member(core, member))->avoid_until_ms =
            core->at_ms + AVOID_MS;
    vip_release(core, vip, effects);
}

/* What was granted is kept or comes to an end, whatever else holds. */
static bool keep_up(struct core *core, int32_t service, struct effects *effects)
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
            spread_refused(core, vip, effects);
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
static int64_t next_upkeep_ms(const struct core *core, const struct service *s)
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

static void carry_out(struct core *core, struct service *s, const struct decision *d,
                      struct turn turn, struct effects *effects)
{
    struct vip *vip = core_vip(core, turn.vip);
    bool is_failure =
        d->rule == RULE_MOVE || cause_has(d->rule, MOVE_IS_TRIAL) || d->rule == RULE_OUT_OF_REACH;
    if (turn.target != NONE) {
        vip_grant(core, vip, core_member(core, turn.target)->node, effects);
        return;
    }
    journal_add(effects, is_failure ? SEVERITY_WARNING : SEVERITY_INFO, EVENT_DECISION,
                service_name(s), "%s (rule %d, %s)", d->text, d->rule, rule_name(d->rule));
    journal_identify(effects, RULE_SPREAD,
                     vip->holder == NONE ? "" : core_node(core, vip->holder)->name, vip->address);
    bool is_gone = core->rules >= RULES_SAFE && d->rule == RULE_OUT_OF_REACH;
    if (is_failure && !is_gone && !is_one_incident(core, s))
        budget_spend(&core_change_service(core, s)->moves, core->at_ms);
    if (is_failure)
        common_cause_note_left(core, vip->holder);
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

bool spread_advance(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct turn turn = {.vip = NONE, .target = NONE};
    struct decision d;
    if (s->placing_ms == 0)
        s->placing_ms = core->at_ms;
    if (keep_up(core, service, effects))
        return true;
    next(core, service, NULL, &d, &turn);
    answered_ask(core, &d);
    if (d.acts && !s->is_observed) {
        carry_out(core, s, &d, turn, effects);
        return true;
    }
    if (d.rule != s->rule && d.rule != RULE_HEALTHY && d.rule != RULE_WAITING) {
        journal_add(effects, d.rule == RULE_REBALANCE ? SEVERITY_INFO : SEVERITY_WARNING,
                    EVENT_HOLD, service_name(s), "%s (rule %d, %s): %s",
                    d.acts ? "would be done" : "nothing is done", d.rule, rule_name(d.rule),
                    d.text);
        journal_identify(effects, d.rule, "", d.acts ? service_name(s) : "");
    }
    s->rule = (uint8_t)d.rule;
    int64_t upkeep_ms = next_upkeep_ms(core, s), fit_ms = fit_again_ms(core, service);
    s->wake_ms = d.wake_ms < upkeep_ms ? d.wake_ms : upkeep_ms;
    s->wake_ms = fit_ms < s->wake_ms ? fit_ms : s->wake_ms;
    return false;
}
