/* Each address of an active/active service has a goal of its own. It leaves its member for the
 * first reason of the table, through the same holds as a service. Once it is free, it goes to the
 * member whose share is then smallest (rules/shares.h). A member that is fit again gets one address
 * at a time, and nothing moves without need. */
#include "orchestrator/core/plan/next_step.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/plan/holds.h"
#include "orchestrator/core/plan/reasons.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/shares.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/way_back.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

struct address { /* that has a holder */
    const struct core *core;
    const struct vip *vip;
    const struct node *node;
    int32_t member; /* It is NONE if that node has left the service. */
    struct decision *d;
    char why[LINE_SIZE];
};

static bool because(struct address *a, bool applies, const char *what)
{
    if (applies)
        text_format(a->why, sizeof(a->why), "%s %s", a->node->name, what);
    return applies;
}

static bool has_no_member(struct address *a)
{
    return because(a, a->member == NONE, _("is no longer a member"));
}

static bool is_held(struct address *a)
{
    struct decision unused;
    return decide_is_held(a->core, a->vip->holder, a->vip->service, NULL, &unused);
}

static bool must_return(struct address *a)
{
    text_copy(a->why, sizeof(a->why),
              _("the planned move is undone, because its provider has failed"));
    return way_back_find(a->core, a->vip) != NONE;
}

static bool is_drained(struct address *a)
{
    return because(a, a->node->in_maintenance, _("is in maintenance")) ||
           because(a, shutdown_drains(a->core, a->node), _("is shutting down"));
}

static bool is_lost(struct address *a)
{
    int64_t patience_ms = vip_patience_ms(a->core, a->vip);
    if (node_is_off(a->node) || !node_is_unreachable(a->node))
        return because(a, node_is_off(a->node), _("is off"));
    if (patience_ms == NEVER_MS)
        return because(a, reasons_is_silent(a->core, a->member, true, a->d), _("is down"));
    if (a->core->at_ms < a->node->reach_since_ms + patience_ms)
        rule_wake(a->d, a->node->reach_since_ms + patience_ms);
    return because(a, a->core->at_ms >= a->node->reach_since_ms + patience_ms,
                   _("is unreachable, and its lease has expired"));
}

static bool is_halted(struct address *a)
{
    return because(
        a,
        ledger_is_halting(a->core, a->member) &&
            reasons_has_heir(a->core, a->member, fit_best(a->core, a->vip->service, a->member)),
        _("stops its instance"));
}

/* The start goes on, but clients do not wait for it next to a member that works. */
static bool starts_slowly(struct address *a)
{
    const struct member *m = core_member(a->core, a->member);
    enum command_kind kind = ledger_running(m);
    if ((kind != COMMAND_RESTART && kind != COMMAND_CONFIRM) || m->rule == RULE_OPERATOR ||
        m->verdict != STATE_CRITICAL ||
        settings_fix_tries(service_settings(core_service(a->core, m->service))))
        return false;
    int32_t heir = fit_best(a->core, m->service, a->member);
    if (heir == NONE || !fit_is_ready(a->core, heir) || site_is_other(a->core, heir))
        return false;
    int64_t heir_ms = core_member(a->core, heir)->since_ms;
    int64_t due_ms = (m->since_ms > heir_ms ? m->since_ms : heir_ms) + QUICK_START_MS;
    if (a->core->at_ms < due_ms)
        rule_wake(a->d, due_ms);
    return because(a, a->core->at_ms >= due_ms, _("takes long to start it"));
}

static bool is_unannounced(struct address *a)
{
    const char *fault = route_vip_fault(a->core, a->vip);
    if (fault != NULL)
        text_copy(a->why, sizeof(a->why), fault);
    return fault != NULL && !carrier_is_awaited(a->core, a->vip, a->d) &&
           fit_best_announcer(a->core, a->vip) != NONE;
}

static bool fails_address_check(struct address *a)
{
    return address_check_find_target(a->core, a->vip, a->d, a->why) != NONE;
}

static bool has_better_member(struct address *a)
{
    return core_member(a->core, a->member)->verdict != STATE_CRITICAL &&
           better_member_find(a->core, a->member, NULL, a->why) != NONE;
}

/* A restart comes first, and what doubts the failure holds the address as well. */
static bool has_failed(struct address *a)
{
    const struct member *m = core_member(a->core, a->member);
    struct decision restart;
    if (m->verdict != STATE_CRITICAL || ledger_is_halting(a->core, a->member))
        return false;
    plan_decide_restart(a->core, a->member, NULL, &restart);
    rule_wake(a->d, restart.wake_ms);
    verdict_explain_member(a->core, a->member, a->why);
    return !ledger_is_busy(m) && !restart.acts && !decide_doubts_failure(restart.rule);
}

enum {
    HOLDS_OF_ANY = HOLD_PAUSE | HOLD_OLD_NODE | HOLD_ROUTE | HOLD_ANSWER,
    HOLDS_OF_CHOICE = HOLDS_OF_ANY | HOLD_MANY,
    HOLDS_OF_BLAME = HOLDS_OF_CHOICE | HOLD_MOVES | HOLD_HOLD_DOWN | HOLD_NODE_BUDGET,
};

/* With RULE_NONE, the address stays. */
static const struct address_reason {
    enum rule rule;
    unsigned holds;
    bool (*applies)(struct address *a);
} reasons[] = {
    {RULE_SPREAD, HOLDS_OF_CHOICE, has_no_member},
    {RULE_NONE, 0, is_held},
    {RULE_PROVIDER, HOLDS_OF_CHOICE, must_return},
    {RULE_DRAIN, HOLDS_OF_CHOICE | HOLD_MINIMUM, is_drained},
    {RULE_OUT_OF_REACH, HOLDS_OF_ANY, is_lost},
    {RULE_DEPENDENCY, HOLD_PAUSE | HOLD_OLD_NODE | HOLD_ROUTE, is_halted},
    {RULE_MOVE, HOLDS_OF_BLAME, starts_slowly},
    {RULE_UNANNOUNCED, HOLDS_OF_BLAME, is_unannounced},
    {RULE_ADDRESS_CHECK, HOLDS_OF_BLAME, fails_address_check},
    {RULE_BETTER_MEMBER, HOLDS_OF_BLAME, has_better_member},
    {RULE_MOVE, HOLDS_OF_BLAME, has_failed},
    {RULE_NONE, 0, NULL},
};

/* Returns whether it leaves now. If it has a reason and is held, the decision says by what. */
static bool leaves(const struct core *core, int32_t i, struct rule_trace *trace, struct decision *d)
{
    const struct vip *vip = core_vip(core, i);
    struct address a = {core,
                        vip,
                        core_node(core, vip->holder),
                        dependency_member_on(core, vip->service, vip->holder),
                        d,
                        ""};
    const struct address_reason *reason = reasons;
    while (reason->applies != NULL && !reason->applies(&a))
        reason++;
    if (reason->rule == RULE_NONE)
        return false;
    struct wish wish = {core,
                        vip->service,
                        shares_find_lightest(core, vip->service, i, a.member),
                        reason->rule,
                        reason->holds,
                        trace,
                        d,
                        vip};
    if (wish.target == NONE)
        wish.holds &= HOLD_PAUSE | HOLD_MANY;
    if (holds_apply(&wish))
        return false;
    if (wish.target == NONE)
        rule_decide(d, trace, RULE_NO_CANDIDATE, "no other member is fit for %s", vip->address);
    else
        rule_decide(d, trace, reason->rule, "%s leaves %s: %s", vip->address, a.node->name, a.why);
    return wish.target != NONE;
}

/* Returns whether it has a member to go to now, which becomes the target of the decision. */
static bool arrives(const struct core *core, int32_t i, struct rule_trace *trace,
                    struct decision *d)
{
    const struct vip *vip = core_vip(core, i);
    if (shares_await_results(core, core_service(core, vip->service), vip, d)) {
        rule_decide(d, trace, RULE_WAITING, "waiting for the first results of all members");
        return false;
    }
    if (reasons_await_rival(core, vip->service, trace, d) ||
        !decide_is_allowed(core, vip->service, trace, d))
        return false;
    d->target = shares_find_lightest(core, vip->service, i, NONE);
    if (d->target != NONE)
        rule_decide(d, trace, RULE_SPREAD, "%s to %s", vip->address,
                    core_node_of(core, d->target)->name);
    else if (!reasons_await_instances(core, vip->service, trace, d))
        rule_decide(d, trace, RULE_NO_CANDIDATE, "no member is fit for %s", vip->address);
    return d->target != NONE;
}

/* A service that has only made way comes back to its node, unless `apart` forbids it by then. */
static bool is_place_of_other(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    for (int32_t i = core_node(core, m->node)->members; i != NONE;
         i = core_member(core, i)->next_on_node) {
        int32_t other = core_member(core, i)->service;
        const struct service *s = core_service(core, other);
        if (s->active == NONE && ledger_was_moved_by(s, RULE_ORDERED) &&
            ledger_goal(s).origin == i && dependency_is_apart(core, m->service, other))
            return true;
    }
    return false;
}

/* Rule 25. */
static bool rebalances(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *d, int32_t *i)
{
    int32_t to;
    char wait[32];
    *i = shares_find_surplus(core, service, &to);
    if (*i == NONE || is_place_of_other(core, to))
        return false;
    const struct vip *vip = core_vip(core, *i);
    const char *name = core_node_of(core, to)->name;
    int64_t due_ms = shares_rebalance_ms(core, core_service(core, service), to);
    if (due_ms > core->at_ms) {
        rule_wake(d, due_ms);
        rule_decide(d, trace, RULE_REBALANCE, "%s will get %s in %s, if it stays fit", name,
                    vip->address, rule_time_left(core, trace, due_ms, wait));
        return false;
    }
    if (holds_apply(&(struct wish){core, service, to, RULE_REBALANCE, HOLD_MANY | HOLD_ROUTE, trace,
                                   d, vip}))
        return false;
    rule_decide(d, trace, RULE_REBALANCE, "%s moves away from %s: %s has a smaller share",
                vip->address, core_node(core, vip->holder)->name, name);
    return true;
}

static void explain_rest(const struct core *core, const struct service *s, struct rule_trace *trace,
                         struct decision *d)
{
    char size[LINE_SIZE];
    if (address_check_holds(core, s, trace, d) || probation_holds(core, s, trace, d))
        return;
    int32_t missing = NONE;
    if (s->is_clone && s->member_count > 0 && dependency_count_working(core, s) == 0) {
        const struct member *first = core_member(core, s->member_first);
        missing = order_find_missing(core, first->service, first->node, d).service;
    }
    if (missing != NONE)
        order_explain_missing(core, missing, RULE_ORDERED, trace, d);
    else if (pool_of(core, s)->is_pool)
        rule_decide(d, trace, RULE_HEALTHY, "%s",
                    trace == NULL ? "" : pool_describe(core, s, size));
    else
        rule_decide(d, trace, RULE_HEALTHY, "%u of %d members work",
                    dependency_count_working(core, s), s->member_count);
}

static bool has_holder(const struct vip *vip)
{
    return vip->phase != VIP_FREE && vip->phase != VIP_RELEASING;
}

/* Rule 55: its clients include the services that require it. */
static enum action withdraw(const struct core *core, int32_t service, struct rule_trace *trace,
                            struct decision *d, int32_t *vip)
{
    stop_request_explain(core, service, trace, d);
    for (*vip = core_service(core, service)->vips; *vip != NONE; *vip = core_vip(core, *vip)->next)
        if (has_holder(core_vip(core, *vip)) && order_find_active_user(core, service) == NONE)
            return ACTION_TAKE_ADDRESS;
    return ACTION_NONE;
}

/* What holds one address does not hold the others, and the first hold explains the wait. */
static enum action choose(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d, int32_t *vip)
{
    const struct service *s = core_service(core, service);
    struct decision held = {.rule = RULE_NONE};
    for (*vip = s->vips; *vip != NONE; *vip = core_vip(core, *vip)->next) {
        if (has_holder(core_vip(core, *vip)) && leaves(core, *vip, trace, d))
            return ACTION_TAKE_ADDRESS;
        if (held.rule == RULE_NONE && d->rule != RULE_NONE)
            held = *d;
    }
    for (*vip = s->vips; *vip != NONE; *vip = core_vip(core, *vip)->next) {
        if (core_vip(core, *vip)->phase != VIP_FREE ||
            !vip_address_is_free(core, core_vip(core, *vip)))
            continue;
        if (arrives(core, *vip, trace, d))
            return ACTION_GIVE_ADDRESS;
        break;
    }
    if (held.rule != RULE_NONE) {
        d->rule = held.rule;
        text_copy(d->text, sizeof(d->text), held.text);
    }
    if (d->rule == RULE_NONE && rebalances(core, service, trace, d, vip))
        return ACTION_TAKE_ADDRESS;
    if (d->rule == RULE_NONE)
        explain_rest(core, s, trace, d);
    return ACTION_NONE;
}

enum action plan_spread(const struct core *core, int32_t service, struct rule_trace *trace,
                        struct decision *d, int32_t *vip)
{
    const struct service *s = core_service(core, service);
    enum action action = (s->is_stopped ? withdraw : choose)(core, service, trace, d, vip);
    d->acts = action != ACTION_NONE;
    *vip = d->acts ? *vip : 0;
    return s->is_observed ? ACTION_NONE : action; /* rule 28 */
}

enum action plan_stray_address(const struct core *core, int32_t service, struct decision *d,
                               int32_t *vip)
{
    const struct service *s = core_service(core, service);
    int32_t node = core_member(core, s->active)->node;
    for (int32_t i = s->vips; i != NONE && !s->is_observed; i = core_vip(core, i)->next) {
        const struct vip *v = core_vip(core, i);
        bool belongs = site_allows_vip(core, v, node);
        if (v->phase == VIP_FREE ? !belongs || !vip_address_is_free(core, v)
                                 : !has_holder(v) || (v->holder == node && belongs))
            continue;
        struct decision unused = {.wake_ms = NEVER_MS};
        if (!(v->phase == VIP_FREE ? decide_is_allowed : decide_is_automatic)(core, service, NULL,
                                                                              &unused))
            continue;
        *vip = i;
        d->target = s->active;
        return v->phase == VIP_FREE ? ACTION_GIVE_ADDRESS : ACTION_TAKE_ADDRESS;
    }
    return ACTION_NONE;
}
