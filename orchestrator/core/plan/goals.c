/* A service gets a new goal if it has a reason that no hold stops, or if it has to make way. */
#include "orchestrator/core/plan/next_step.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/plan/reasons.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/pause.h"

/* A follower that moves, or that an operator has paused or stopped, gives its group no reason. */
static unsigned subject_of(const struct look *l)
{
    if (l->is_own)
        return l->s->active == NONE ? OF_UNPLACED : l->head == l->s ? OF_HEAD : OF_FOLLOWER;
    if (l->head->active == NONE || ledger_is_moving(l->s) ||
        pause_of(l->core, l->service) != NULL || l->s->is_stopped)
        return 0;
    return l->s->active != NONE && l->s->active == order_place_of_group(l->core, l->service)
               ? OF_NEAR_GROUP
               : OF_ABSENT_GROUP;
}

static bool has_reason(struct look *l, const struct reason *reason)
{
    int32_t own = l->wish.service;
    bool is_of_group = (reason->subjects & (OF_NEAR_GROUP | OF_ABSENT_GROUP)) != 0;
    for (int32_t i = own; i != NONE;
         i = is_of_group ? dependency_next_of_group(l->core, own, i) : NONE) {
        l->service = i;
        l->s = core_service(l->core, i);
        l->is_own = i == own;
        l->wish.rule = reason->rule;
        l->wish.holds = reason->holds;
        if ((reason->subjects & subject_of(l)) != 0 && reason->applies(l))
            return true;
    }
    return false;
}

static void explain_no_candidate(const struct wish *w)
{
    const struct service *s = core_service(w->core, w->service);
    char text[LINE_SIZE];
    struct decision restart = {.rule = RULE_NONE};
    if (s->active != NONE && s->can_restart)
        decide_member(w->core, s->active, NULL, &restart);
    if (fit_explain_none(w->core, s, s->active, text)[0] == '\0' &&
        restart.rule == RULE_RESTART_FIRST && !restart.acts)
        rule_decide(w->d, w->trace, RULE_NO_CANDIDATE,
                    "no other member is fit, and it is not restarted: %s", restart.text);
    else if (text[0] == '\0')
        rule_decide(w->d, w->trace, RULE_NO_CANDIDATE, "no other member is fit");
    else
        rule_decide(w->d, w->trace, RULE_NO_CANDIDATE, "no other member is fit, because %s", text);
}

static enum action set_goal(const struct wish *w, const char *why)
{
    if (w->target == NONE)
        rule_decide(w->d, w->trace, w->rule, "%s", why);
    else if (fit_is_unmeasured(w->core, w->target))
        rule_decide(w->d, w->trace, w->rule, "to %s, although its state is unknown (rule %d): %s",
                    core_node_of(w->core, w->target)->name, RULE_LAST_RESORT, why);
    else
        rule_decide(w->d, w->trace, w->rule, "to %s: %s", core_node_of(w->core, w->target)->name,
                    why);
    w->d->acts = true;
    w->d->target = w->target;
    return ACTION_SET_GOAL;
}

static bool is_head_leaving(const struct core *core, int32_t service)
{
    int32_t head = dependency_head(core, service), place = order_place_of_group(core, service);
    return head != service && place != NONE && place != core_service(core, service)->active &&
           !ledger_is_moving(core_service(core, head)) &&
           plan_goal(core, head, NULL, &(struct decision){.wake_ms = NEVER_MS}) == ACTION_SET_GOAL;
}

static enum action conclude(struct look *l)
{
    if (l->d->rule != RULE_NONE)
        return l->d->acts ? ACTION_ADOPT : ACTION_NONE;
    if (l->wish.target == NONE && !l->is_stop) {
        /* In an outage, what forbids any action is the better explanation. */
        l->wish.holds &= cause_urgency(l->wish.rule) == MOVE_FAILURE
                             ? HOLD_FAILED_STOP | HOLD_PAUSE | HOLD_MANY
                             : 0;
        if (!holds_apply(&l->wish))
            explain_no_candidate(&l->wish);
        return ACTION_NONE;
    }
    return holds_apply(&l->wish) ? ACTION_NONE : set_goal(&l->wish, l->why);
}

/* A failover has other holds than the wish that waits, and may enforce a stop. */
static enum action follow_failure(struct look *l, const struct reason *reason)
{
    struct decision *held = l->d, own = {.target = NONE, .wake_ms = held->wake_ms};
    struct rule_trace *trace = l->trace;
    l->d = l->wish.d = &own;
    l->trace = l->wish.trace = NULL;
    l->wish.target = NONE;
    while (reason->rule != RULE_HEALTHY &&
           (cause_urgency(reason->rule) != MOVE_FAILURE || !has_reason(l, reason)))
        reason++;
    bool acts = reason->rule != RULE_HEALTHY && conclude(l) == ACTION_SET_GOAL;
    rule_wake(held, own.wake_ms);
    held->ask = held->ask != 0 ? held->ask : own.ask;
    l->d = l->wish.d = held;
    l->trace = l->wish.trace = trace;
    if (!acts)
        return ACTION_NONE;
    *held = own;
    rule_add(trace, own.rule, true, own.text);
    return ACTION_SET_GOAL;
}

static enum action follow_reasons(const struct core *core, int32_t service,
                                  struct rule_trace *trace, struct decision *d)
{
    const struct reason *reason = plan_reasons;
    struct look l = {
        .core = core,
        .head = core_service(core, dependency_head(core, service)),
        .is_head_leaving = is_head_leaving(core, service),
        .trace = trace,
        .d = d,
        .wish = {.core = core, .service = service, .target = NONE, .trace = trace, .d = d}};
    while (!has_reason(&l, reason))
        reason++;
    bool can_wait = reason->rule == RULE_DRAIN || reason->rule == RULE_REDEFINED;
    enum action action = conclude(&l);
    return action == ACTION_NONE && can_wait && d->rule == RULE_STOP_FAILED
               ? follow_failure(&l, reason)
               : action;
}

/* Rule 27: it has to stop, and keeps its place or that of its group until the others work again.
 * That is part of their move or restart, so only its own pause holds it. */
static enum action make_way(const struct core *core, int32_t service, struct going going,
                            struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service),
                         *other = core_service(core, going.service);
    int32_t place = order_place_of_group(core, service);
    struct wish wish = {
        core,  service, s->active, RULE_ORDERED, HOLD_FAILED_STOP | HOLD_OLD_NODE | HOLD_USERS,
        trace, d,       NULL};
    char why[LINE_SIZE];
    if (going.is_gone) {
        wish.target = NONE;
        wish.holds |= HOLD_MANY;
    } else if (place != NONE && place != s->active && core_is_fit(core, place, NULL)) {
        wish.target = place;
        wish.rule = RULE_TOGETHER;
    }
    if (going.is_gone ? pause_of(core, service) != NULL
                      : order_is_paused_for(core, service, going.service))
        wish.holds |= HOLD_PAUSE;
    text_format(why, sizeof(why),
                going.is_gone ? _("stopped: it requires %s, which %s")
                              : _("it requires %s, which %s"),
                service_name(other),
                going.is_gone             ? _("has no active member")
                : ledger_is_moving(other) ? _("is moved")
                                          : _("is being restarted"));
    if (decide_is_held(core, core_member(core, s->active)->node, service, trace, d) ||
        holds_apply(&wish))
        return ACTION_NONE;
    return set_goal(&wish, why);
}

/* A service that has to stop anyway uses that outage for a move of its own. */
enum action plan_goal(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (s->active == NONE)
        return follow_reasons(core, service, trace, d);
    if (ledger_is_busy(core_member(core, s->active)) && !ledger_is_halting(core, s->active)) {
        rule_decide(d, trace, RULE_RECOVERY_OPEN, "on %s, %s", core_node_of(core, s->active)->name,
                    ledger_member_help(core_member(core, s->active)));
        return ACTION_NONE;
    }
    struct going going = order_find_going(core, service);
    struct decision own = *d;
    if (going.service == NONE || s->is_stopped ||
        (!going.is_gone && (!service_has_stop(s) || s->is_observed)) ||
        (!going.is_gone && follow_reasons(core, service, NULL, &own) == ACTION_SET_GOAL &&
         own.target != s->active))
        return follow_reasons(core, service, trace, d);
    return make_way(core, service, going, trace, d);
}
