/* A clone runs on all its members, so its instances have no goals. Each is stopped while it has one
 * of the reasons below, and started as soon as it has none and all that it requires works.
 *
 * Like a restart, a stop is wanted first, which makes the dependants stop. A promoted instance is
 * demoted before that, by the goal that the same reason gives its service. A failed stop is no
 * stop: what lies beneath it stays until the next try. */
#include "orchestrator/core/plan/next_step.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/plan/order.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/verdicts/health.h"

/* Is a clone that requires this member's service stopping or starting on the same node? One that
 * waits for something else would not return any sooner. */
static bool has_returning_user(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    struct tie_walk walk;
    if (core_service(core, m->service)->can_promote || core_service(core, m->service)->vips != NONE)
        return false; /* Its dependants need the service, and not this instance. */
    tie_walk_begin(&walk, core, m->service, WALK_UP);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;) {
        const struct service *s = core_service(core, i);
        int32_t user = s->is_clone ? dependency_member_on(core, i, m->node) : NONE;
        struct decision unused = {.wake_ms = NEVER_MS};
        if (user == NONE || s->is_stopped || pause_of(core, i) != NULL)
            continue;
        struct missing missing = order_find_missing(core, i, m->node, &unused);
        struct going going = order_find_going_on(core, i, m->node);
        if (ledger_is_busy(core_member(core, user)) || (going.service != NONE && !going.is_gone) ||
            (ledger_instance_of(core, user)->is_halted &&
             (missing.service == NONE || missing.is_coming)))
            return true;
    }
    return false;
}

/* A new definition may need that of the service beneath it, whose restart renews this one, too. */
static bool has_outdated_base(const struct core *core, int32_t service)
{
    struct tie_walk walk;
    tie_walk_begin(&walk, core, service, WALK_DOWN);
    for (int32_t base; (base = tie_walk_next(&walk)) != NONE;) {
        const struct service *s = core_service(core, base);
        for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
            if (ledger_is_outdated(core, i) && (s->is_clone || s->active == i) &&
                service_has_stop(s) && node_is_reached(core_node_of(core, i)))
                return true;
    }
    return false;
}

/* The others go first, one at a time, and all stay if the new definition does not work on one. An
 * instance that is down, or was demoted for this, does not wait for its turn. */
bool plan_may_renew(const struct core *core, int32_t member, struct decision *d)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    int64_t again_ms = ledger_instance_of(core, member)->halt_again_ms;
    if (again_ms > core->at_ms) {
        rule_wake(d, again_ms);
        return false;
    }
    bool is_demoted = s->can_promote && ledger_was_moved_by(s, RULE_REDEFINED) &&
                      ledger_progress(s) == GOAL_BETWEEN && ledger_goal(s).origin == member;
    if (is_demoted || core_member(core, member)->verdict == STATE_CRITICAL)
        return true;
    if (has_outdated_base(core, core_member(core, member)->service))
        return false;
    for (int32_t i = s->member_first; s->is_clone && i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (i == member || !node_is_reached(core_node(core, m->node)))
            continue;
        bool goes_first = s->active == member && ledger_instance_of(core, i)->failed_halts == 0;
        bool works = m->has_worked && m->verdict <= STATE_WARNING;
        if (ledger_is_busy(m) || has_returning_user(core, i) ||
            (ledger_is_outdated(core, i) ? goes_first : !works))
            return false;
    }
    return true;
}

/* Settles the decision if the instance should not run. */
static bool has_reason(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    struct going going = order_find_going_on(core, m->service, m->node);
    if (s->is_stopped)
        stop_request_explain(core, m->service, NULL, d);
    else if (going.service != NONE)
        rule_decide(d, NULL, RULE_ORDERED, "it requires %s, which %s",
                    service_name(core_service(core, going.service)),
                    going.is_gone ? _("has no active member") : _("is being stopped"));
    else if (ledger_instance_of(core, member)->owes_halt && !ledger_is_unstarted(core, member) &&
             !ledger_has_role(s, member))
        rule_decide(d, NULL, RULE_ORDERED, "it has missed the stop of what it requires");
    else if (ledger_is_outdated(core, member) &&
             (ledger_is_busy(m) || plan_may_renew(core, member, d)))
        rule_decide(d, NULL, RULE_REDEFINED, "its definition has changed");
    else
        return false;
    return true;
}

/* A stop for a service that moves or restarts is part of that action, also during a pause. */
static bool is_allowed(const struct core *core, int32_t member, bool is_automatic,
                       struct decision *d)
{
    const struct member *m = core_member(core, member);
    if (!node_takes_commands(core_node(core, m->node))) {
        rule_decide(d, NULL, RULE_UNKNOWN, "its node is unreachable");
        return false;
    }
    return ((!is_automatic && pause_of(core, m->service) == NULL) ||
            decide_is_allowed(core, m->service, NULL, d)) &&
           !decide_is_held(core, m->node, m->service, NULL, d);
}

/* The service beneath has decided whether its stop is worth a lost node. Stricter terms would keep
 * it waiting for ever. */
static bool is_blocked(const struct core *core, int32_t member, struct stop_terms terms,
                       struct decision *d)
{
    const struct member *m = core_member(core, member);
    struct going going = order_find_going_on(core, m->service, m->node);
    terms.may_fence_lost = going.service != NONE && !going.is_gone;
    return order_is_blocked_on(core, member, terms, NULL, d);
}

/* A primary needs its standbys for as long as it takes writes, so they wait for its demotion too.
 * One that is lost can be isolated only while they run. */
static bool awaits_demotion(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct service *s = core_service(core, service);
    if (s->active == NONE || !ledger_has_role(s, s->active))
        return false;
    int32_t node = core_member(core, s->active)->node;
    struct decision unused;
    bool can_end = node_is_reached(core_node(core, node)) ||
                   (isolation_is_configured(core, service) && !ledger_has_failed_stop(s));
    return s->active == member ||
           (replication_of(core, service) != NULL && can_end &&
            (s->is_stopped || order_find_going(core, service).service != NONE) &&
            !decide_is_held(core, node, service, NULL, &unused));
}

static bool wants_halt(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    int64_t again_ms = ledger_instance_of(core, member)->halt_again_ms;
    struct decision held = *d;
    if (ledger_is_unstarted(core, member) || !has_reason(core, member, d) ||
        awaits_demotion(core, member))
        return false;
    struct going going = order_find_going_on(core, m->service, m->node);
    bool is_automatic = d->rule != RULE_ORDERED || going.service == NONE || going.is_gone;
    if (again_ms > core->at_ms) {
        rule_wake(d, again_ms);
        return false;
    }
    if (is_allowed(core, member, is_automatic, &held) &&
        (!is_automatic || command_limit_has_room(core, m->node, NULL, &held)) &&
        !is_blocked(core, member,
                    (struct stop_terms){.index = UINT64_MAX, .backs_off = is_automatic}, &held))
        return true;
    rule_wake(&held, d->wake_ms);
    *d = held;
    return false;
}

static enum action halt(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    struct stop_terms terms = {.index = ledger_member_command(core, member).id};
    if (s->is_clone && !s->is_observed && has_reason(core, member, d) &&
        !node_is_unreachable(core_node(core, m->node)) && !ledger_has_role(s, member) &&
        !is_blocked(core, member, terms, d))
        return order_find_user_of(core, member) == NONE ? ACTION_HALT : ACTION_NONE;
    text_copy(d->text, sizeof(d->text), "it is not stopped after all");
    return ACTION_END_RESTART;
}

/* A service that has lacked a fit member gets its goal right after the steps of its instances. */
static bool goes_to(const struct core *core, const struct service *s, int32_t member)
{
    return ledger_is_moving(s) ? ledger_goal(s).member == member
                               : s->rule == RULE_NO_CANDIDATE && core_is_fit(core, member, NULL);
}

/* Clients would otherwise return to an address that is about to move, and lose it once more. */
static bool lets_heir_start(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    int32_t place = dependency_head(core, m->service) == m->service
                        ? NONE
                        : order_place_of_group(core, m->service);
    if (s->active != member || s->vips == NONE)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *other = core_member(core, i);
        if (i == member || (place == NONE ? !core_node(core, m->node)->in_maintenance : i != place))
            continue;
        if (ledger_is_busy(other) || order_awaits_launch(core, i) || goes_to(core, s, i)) {
            rule_decide(d, NULL, RULE_BUSY, "waiting for its start on %s",
                        core_node(core, other->node)->name);
            return true;
        }
    }
    return false;
}

static enum action launch(const struct core *core, int32_t member, bool is_automatic,
                          struct decision *d)
{
    const struct member *m = core_member(core, member);
    if (has_reason(core, member, d))
        return ACTION_NONE;
    struct missing missing = order_find_missing(core, m->service, m->node, d);
    if (missing.service != NONE) {
        order_explain_missing(core, missing.service, RULE_ORDERED, NULL, d);
        return ACTION_NONE;
    }
    return is_allowed(core, member, is_automatic, d) &&
                   command_limit_has_room(core, m->node, NULL, d) &&
                   !lets_heir_start(core, member, d)
               ? ACTION_LAUNCH
               : ACTION_NONE;
}

/* "Not started yet" is no failure, so no budget or doubt delays it. The restart of a promoted
 * member also gives it its role back. */
static bool needs_first_start(const struct core *core, int32_t member)
{
    const struct node *node = core_node_of(core, member);
    return ledger_is_unstarted(core, member) && node_standing(node) == STANDING_USABLE &&
           !health_node_condemns(core, member) &&
           !ledger_has_role(core_service(core, core_member(core, member)->service), member);
}

/* A stop that works nowhere has a faulty command, which must not keep all dependants down. */
static bool has_failed_alone(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    bool has_stopped = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        has_stopped |= ledger_instance_of(core, i)->is_halted;
    return has_stopped && ledger_instance_of(core, member)->failed_halts > 0;
}

/* The others do not wait for an instance that is cut off or cannot be stopped, but it may not
 * outlast their stop. */
static bool misses_halt(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    if ((node_standing(core_node(core, m->node)) != STANDING_LOST &&
         !has_failed_alone(core, member)) ||
        ledger_instance_of(core, member)->owes_halt || pause_of(core, m->service) != NULL)
        return false;
    int32_t base = order_find_going_on(core, m->service, m->node).service;
    if (base == NONE)
        return false;
    const struct service *s = core_service(core, base);
    int32_t restarted = order_find_restarted(core, s);
    return restarted == NONE ? ledger_progress(s) != GOAL_SET
                             : ledger_running(core_member(core, restarted)) != COMMAND_CLEAR;
}

bool plan_clone(const struct core *core, int32_t member, struct decision *d, enum action *action)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (ledger_running(m) == COMMAND_CLEAR && ledger_is_halt((enum rule)m->rule)) {
        *action = halt(core, member, d);
        return true;
    }
    if (!s->is_clone || s->is_observed || ledger_is_busy(m))
        return false;
    if (ledger_instance_of(core, member)->is_halted) {
        *action = launch(core, member,
                         stop_request_excuses(core, s) ||
                             (ledger_was_moved_by(s, RULE_STOPPED) && s->active == NONE),
                         d);
        return true;
    }
    if (needs_first_start(core, member)) {
        *action = launch(core, member, true, d);
        return true;
    }
    if (misses_halt(core, member)) {
        *action = ACTION_DEFER_HALT;
        return true;
    }
    *action = wants_halt(core, member, d) ? ACTION_WANT_RESTART : ACTION_NONE;
    return d->rule != RULE_NONE;
}
