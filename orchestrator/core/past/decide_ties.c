#include "orchestrator/core/past/decide_ties.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/past/decide.h"
#include "orchestrator/core/past/restart_order.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/way_back.h"

/* Is the other one, which an active service requires, about to be stopped, or active nowhere? */
static bool is_going(const struct core *core, const struct service *other)
{
    bool is_gone = !other->is_spread && other->phase == PHASE_STEADY && other->active == NONE &&
                   (other->from != NONE || !instances_may_exist(core, other));
    return (is_gone || other->phase == PHASE_CLEARING) && !restart_order_is_suspended(other);
}

static bool has_to_stop(const struct core *core, int32_t service)
{
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;)
        if (is_going(core, core_service(core, i)))
            return true;
    return restart_order_find_waiting(core, service) != NONE;
}

/* Is it where the one is that it belongs together with, as far as that is anywhere? */
static bool is_with_head(const struct core *core, int32_t service)
{
    int32_t head = dependency_head(core, service);
    const struct service *h = core_service(core, head);
    return h->phase != PHASE_STEADY || h->active == NONE ||
           core_member(core, h->active)->node ==
               core_member(core, core_service(core, service)->active)->node;
}

/* Within a group, a required service is of no use on the node that the others have left. */
static bool is_provided(const struct core *core, int32_t service, int32_t required)
{
    return dependency_is_up(core, required) &&
           (core->rules < RULES_HEALTH || core_service(core, required)->active == NONE ||
            dependency_head(core, required) != dependency_head(core, service) ||
            is_with_head(core, required));
}

/* Returns false if the service cannot be started where a restart has stopped it. */
static bool decide_resume(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct service *head = core_service(core, dependency_head(core, service));
    if (!restart_order_is_suspended(s) || pause_of(core, service) != NULL ||
        !core_is_fit(core, s->from, NULL))
        return false;
    int32_t node = core_member(core, s->from)->node;
    if (head != s && (head->phase != PHASE_STEADY || head->active == NONE ||
                      core_member(core, head->active)->node != node))
        return false;
    if (command_limit_has_room(core, node, trace, d))
        decide_move(core, trace, d, RULE_ORDERED, s->from,
                    _("the services that it requires work again"));
    return true;
}

/* An active service that requires another one is stopped before that is moved or restarted, or when
 * that is active nowhere. One that is not active waits for those before it. */
bool decide_order(const struct core *core, int32_t service, struct rule_trace *trace,
                  struct decision *d)
{
    const struct service *s = core_service(core, service);
    int32_t restarted = restart_order_find_waiting(core, service);
    if (restarted != NONE) {
        rule_decide(d, trace, RULE_RESTART_FIRST, "it requires %s, which %s",
                    service_name(core_service(core, restarted)), _("is being restarted"));
        d->acts = true;
        return true;
    }
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;) {
        const struct service *other = core_service(core, i);
        bool is_moved = other->phase == PHASE_CLEARING && pause_of(core, service) == NULL;
        bool is_restarted = restart_order_holds_starts(core, i);
        if (s->active == NONE && (is_restarted || !is_provided(core, service, i))) {
            rule_decide(d, trace, RULE_ORDERED, "it requires %s, which %s", service_name(other),
                        is_restarted            ? _("is being restarted")
                        : other->active == NONE ? _("has no active member")
                                                : _("does not work yet"));
            return true;
        }
        if (s->active == NONE || !is_going(core, other))
            continue;
        if (!is_moved && !decide_is_automatic(core, service, trace, d))
            return true;
        rule_decide(d, trace, RULE_ORDERED, "stopped: it requires %s, which %s",
                    service_name(other), is_moved ? _("is moved") : _("has no active member"));
        d->acts = true;
        return true;
    }
    for (int32_t i = NONE;
         s->active == NONE && (i = dependency_next(core, service, DEPENDENCY_AFTER, i)) != NONE;) {
        const struct service *other = core_service(core, i);
        if (other->phase == PHASE_STEADY &&
            (other->active != NONE || fit_best(core, i, NONE) == NONE))
            continue;
        rule_decide(d, trace, RULE_ORDERED, "%s is started first", service_name(other));
        return true;
    }
    return decide_resume(core, service, trace, d);
}

/* Where its head is. What an operator did with the head goes for it, too. */
bool decide_follow(const struct core *core, int32_t service, struct rule_trace *trace,
                   struct decision *d)
{
    int32_t head = dependency_head(core, service);
    const struct service *s = core_service(core, service), *h = core_service(core, head);
    char reason[TEXT_SIZE], text[LINE_SIZE];
    if (head == service)
        return false;
    if (h->phase != PHASE_STEADY || h->active == NONE) {
        rule_decide(d, trace, RULE_TOGETHER, "it follows %s, which %s", service_name(h),
                    h->phase == PHASE_STEADY ? _("has no active member") : _("is being moved"));
        return true;
    }
    int32_t there = dependency_member_on(core, service, core_member(core, h->active)->node);
    if (there != NONE && there == s->active) {
        rule_pass(trace, RULE_TOGETHER, "it is where %s is", service_name(h));
        return false;
    }
    if (h->cause != RULE_OPERATOR && !decide_is_automatic(core, service, trace, d))
        return true;
    text_copy(reason, sizeof(reason), _("it has no member there"));
    if (there == NONE || !core_is_fit(core, there, reason)) {
        rule_decide(d, trace, RULE_NO_CANDIDATE,
                    "%s is on %s, where this service is not fit, because %s", service_name(h),
                    core_node_of(core, h->active)->name, reason);
        return true;
    }
    text_format(text, sizeof(text), _("%s is there"), service_name(h));
    if (s->active == NONE || decide_can_leave(core, service, trace, d))
        decide_move(core, trace, d, RULE_TOGETHER, there, text);
    return true;
}

/* One on the same node from which this one is to be apart, since a new policy says so; NONE. */
static int32_t in_its_way(const struct core *core, int32_t service)
{
    int32_t node = core_member(core, core_service(core, service)->active)->node;
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_APART, i)) != NONE;)
        if (core_service(core, i)->phase == PHASE_STEADY && dependency_is_on(core, i, node))
            return i;
    return NONE;
}

bool decide_part(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *d)
{
    int32_t other = dependency_head(core, service) == service ? in_its_way(core, service) : NONE;
    int32_t best =
        other == NONE ? NONE : fit_best(core, service, core_service(core, service)->active);
    char text[LINE_SIZE];
    if (best == NONE)
        return false;
    text_format(text, sizeof(text), _("%s is active on this node, and both must be apart"),
                service_name(core_service(core, other)));
    if (decide_can_leave(core, service, trace, d) && decide_is_automatic(core, service, trace, d))
        decide_move(core, trace, d, RULE_TOGETHER, best, text);
    return true;
}

bool decide_ties_are_met(const struct core *core, int32_t service)
{
    return !has_to_stop(core, service) && is_with_head(core, service) &&
           in_its_way(core, service) == NONE;
}

static bool try_return(const struct core *core, int32_t target, struct rule_trace *trace,
                       struct decision *d)
{
    int32_t service = core_member(core, target)->service;
    int32_t active = core_service(core, service)->active;
    bool is_failback = planned_move_find_routed(core, service) != NONE;
    if (is_failback && (!decide_is_automatic(core, service, trace, d) ||
                        move_limits_slow_down(core, core_service(core, service), trace, d)))
        return false;
    if (decide_is_allowed(core, service, trace, d) &&
        (active == NONE ||
         (!decide_is_held(core, core_member(core, active)->node, service, trace, d) &&
          decide_can_leave(core, service, trace, d))))
        decide_move(core, trace, d, RULE_PROVIDER, target,
                    is_failback ? _("its provider fails, and clients still arrive there")
                                : _("the planned move is undone, because its provider has failed"));
    return d->acts;
}

bool way_back_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                     struct decision *d)
{
    int32_t target = way_back_find_for_group(core, service);
    if (target == NONE)
        return false;
    /* An obstacle must not keep the other rules from helping. */
    struct decision attempt = *d;
    if (try_return(core, target, NULL, &attempt))
        return try_return(core, target, trace, d);
    rule_wake(d, attempt.wake_ms);
    rule_pass(trace, RULE_PROVIDER, "it cannot return to %s yet: %s",
              core_node_of(core, target)->name, attempt.text);
    return false;
}
