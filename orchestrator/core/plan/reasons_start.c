/* The reasons of a service that has no active member, or is to have none. */
#include "orchestrator/core/plan/reasons.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/verdicts/verdict.h"

bool reasons_await_instances(const struct core *core, int32_t service, struct rule_trace *trace,
                             struct decision *d)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && s->is_clone; i++) {
        const struct member *m = core_member(core, i);
        if (!ledger_is_busy(m) || m->rule != RULE_ORDERED)
            continue;
        rule_decide(d, trace, RULE_WAITING, "waiting for its start on %s",
                    core_node(core, m->node)->name);
        return true;
    }
    return false;
}

bool reason_is_stopped(struct look *l)
{
    struct decision reason = *l->d;
    if (!l->s->is_stopped)
        return false;
    if (l->s->active == NONE) {
        stop_request_explain(l->core, l->service, l->trace, l->d);
        return true;
    }
    stop_request_explain(l->core, l->service, NULL, &reason);
    l->is_stop = true;
    return decide_is_held(l->core, look_active(l)->node, l->service, l->trace, l->d) ||
           look_want(l, NONE, reason.text);
}

bool reason_awaits_order(struct look *l)
{
    int32_t place = l->head == l->s ? NONE : order_place_of_group(l->core, l->service);
    struct missing missing = order_find_missing(
        l->core, l->service, place == NONE ? NONE : core_member(l->core, place)->node, l->d);
    int32_t earlier = order_find_earlier(l->core, l->service, l->d);
    if (missing.service != NONE)
        order_explain_missing(l->core, missing.service, RULE_ORDERED, l->trace, l->d);
    else if (earlier != NONE)
        rule_decide(l->d, l->trace, RULE_ORDERED, "%s is started first",
                    service_name(core_service(l->core, earlier)));
    return missing.service != NONE || earlier != NONE;
}

/* An instance that is being stopped will lose the role with which it was found. */
bool reason_is_in_place(struct look *l)
{
    for (int32_t i = l->s->member_first;
         i < l->s->member_first + l->s->member_count && l->s->active == NONE; i++) {
        const struct member *m = core_member(l->core, i);
        bool is_ending = ledger_running(m) == COMMAND_STOP ||
                         (l->s->can_promote && ledger_is_busy(m) && ledger_is_halting(l->core, i));
        if (!is_ending || probe_of(l->core, i)->instance != INSTANCE_FOUND)
            continue;
        rule_decide(l->d, l->trace, RULE_WAITING, "waiting for its stop on %s",
                    core_node_of(l->core, i)->name);
        return true;
    }
    if (!instances_decide(l->core, l->service, l->trace, l->d))
        return false;
    /* An observed service would lose this place at once, and be found there again, for ever. */
    struct going going = {.service = NONE};
    if (l->d->acts && l->s->is_observed && l->s->active == NONE)
        going = order_find_going_on(l->core, l->service, core_member(l->core, l->d->target)->node);
    if (going.service != NONE && going.is_gone) {
        order_explain_missing(l->core, going.service, RULE_ORDERED, l->trace, l->d);
        l->d->acts = false;
    }
    return true;
}

bool reasons_await_rival(const struct core *core, int32_t head, struct rule_trace *trace,
                         struct decision *d)
{
    int64_t end_ms = fit_waiting_end_ms(core, core_service(core, head));
    for (int32_t own = head; own != NONE && core->at_ms < end_ms;
         own = dependency_next_of_group(core, head, own)) {
        const struct service *s = core_service(core, own);
        for (int32_t m = s->member_first; m < s->member_first + s->member_count && s->is_apart; m++)
            for (int32_t i = core_node_of(core, m)->members; i != NONE;
                 i = core_member(core, i)->next_on_node) {
                int32_t rival = core_member(core, i)->service;
                if (!dependency_is_apart(core, own, rival) || !findings_are_pending(core, i))
                    continue;
                rule_wake(d, end_ms);
                rule_decide(d, trace, RULE_WAITING, "finding out where %s runs",
                            service_name(core_service(core, rival)));
                return true;
            }
    }
    return false;
}

bool reason_has_no_place(struct look *l)
{
    int64_t end_ms = fit_waiting_end_ms(l->core, l->s);
    int32_t best = fit_best_allowed(l->core, l->service, RULE_PLACE, l->d);
    for (int32_t i = l->s->member_first;
         i < l->s->member_first + l->s->member_count && l->core->at_ms < end_ms; i++) {
        const struct member *m = core_member(l->core, i);
        const struct node *node = core_node(l->core, m->node);
        bool is_pending =
            !m->is_known || order_awaits_launch(l->core, i) ||
            (verdict_needs_reach(l->core, l->s) && node_standing(node) == STANDING_SILENT);
        /* The best one so far may have to displace a service that is to be apart. */
        bool is_no_better =
            best != NONE && !l->s->is_apart && m->priority <= core_member(l->core, best)->priority;
        if (!is_pending || is_no_better)
            continue;
        rule_wake(l->d, end_ms);
        rule_decide(l->d, l->trace, RULE_WAITING, "waiting for the first results from %s",
                    node->name);
        return true;
    }
    if (reasons_await_rival(l->core, l->service, l->trace, l->d))
        return true;
    rule_pass(l->trace, RULE_WAITING, "all members have been checked");
    int32_t last = ledger_was_moved_by(l->s, RULE_STOPPED) ? ledger_goal(l->s).origin : NONE;
    if (last != NONE && core_is_fit(l->core, last, NULL) && fit_is_ready(l->core, last))
        return look_want(l, last, _("it was stopped there"));
    if ((best == NONE || (last != NONE && ledger_is_busy(core_member(l->core, last)))) &&
        reasons_await_instances(l->core, l->service, l->trace, l->d))
        return true;
    return look_want(l, best, _("the best fit member"));
}
