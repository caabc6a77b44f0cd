#include "orchestrator/core/plan/holds.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/replication/patience.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/shares.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/target_node.h"

static const struct service *service_of(const struct wish *w)
{
    return core_service(w->core, w->service);
}

static int32_t old_node(const struct wish *w)
{
    return w->vip != NULL ? w->vip->holder : core_member(w->core, service_of(w)->active)->node;
}

/* Returns when a person has last asked for this drain, or 0. */
static int64_t find_request_ms(const struct core *core, int32_t service, enum rule rule)
{
    int32_t active = core_service(core, service)->active;
    const struct node *node = active == NONE ? NULL : core_node_of(core, active);
    return rule == RULE_DRAIN && node != NULL && node->in_maintenance ? node->maintenance_since_ms
                                                                      : 0;
}

/* A new request or step beneath the service asks for a new stop, a lost node can be ended
 * otherwise, and a failover may enforce the stop that a planned move could not. */
static bool has_failed_stop(struct wish *w)
{
    const struct service *s = service_of(w);
    const struct node *node = core_node(w->core, old_node(w));
    char wait[32];
    if (!ledger_has_failed_stop(s) || node_is_off(node) ||
        ledger_instance_of(w->core, s->active)->is_declared ||
        order_find_going(w->core, w->service).index >= ledger_move_command(s).id)
        return false;
    if (node_is_unreachable(node) &&
        (fence_can(w->core, old_node(w)) || isolation_is_possible(w->core, s->active, w->d)))
        return false;
    bool may_enforce = cause_urgency(w->rule) == MOVE_FAILURE &&
                       ledger_goal(s).urgency != MOVE_FAILURE && w->target != s->active &&
                       fence_can(w->core, old_node(w));
    bool is_asked_again =
        find_request_ms(w->core, w->service, w->rule) > core_service_more(w->core, s)->moved_ms;
    if (node_is_reached(node) &&
        (may_enforce || is_asked_again || w->core->at_ms >= order_retry_ms(w->core, s)))
        return false;
    if (node_is_reached(node))
        rule_wake(w->d, order_retry_ms(w->core, s));
    if (s->is_stopped)
        rule_decide(w->d, w->trace, RULE_STOP_FAILED,
                    "it may still run on %s: repair its stop command, then repeat 'ephorctl stop'",
                    node->name);
    else if (s->has_users && node_is_reached(node)) /* They run on it again. */
        rule_decide(w->d, w->trace, RULE_STOP_FAILED,
                    "its stop on %s has failed: repair that command; the next try is in %s",
                    node->name,
                    rule_time_left(w->core, w->trace, order_retry_ms(w->core, s), wait));
    else
        rule_decide(
            w->d, w->trace, RULE_STOP_FAILED,
            "it may still run on %s: stop it there, then 'ephorctl switchover %s --stopped'",
            node->name, service_name(s));
    return true;
}

static bool is_paused(struct wish *w)
{
    return (w->holds & HOLD_MANY) == 0 && !decide_is_allowed(w->core, w->service, w->trace, w->d);
}

static bool is_one_of_many(struct wish *w)
{
    return !decide_is_automatic(w->core, w->service, w->trace, w->d);
}

static bool may_recover(struct wish *w)
{
    return patience_holds(w->core, service_of(w)->active, w->trace, w->d);
}

/* What the group provides itself comes along. */
static bool lacks_base(struct wish *w)
{
    int32_t node = core_member(w->core, w->target)->node;
    for (int32_t i = w->service; i != NONE; i = dependency_next_of_group(w->core, w->service, i)) {
        struct missing missing = order_find_missing_without_group(w->core, i, node, w->d);
        if (missing.service == NONE ||
            (i != w->service && dependency_head(w->core, missing.service) == w->service))
            continue;
        bool is_harmed =
            i == w->service ||
            (core_service(w->core, i)->active != NONE && service_of(w)->active != NONE &&
             w->target != service_of(w)->active && cause_urgency(w->rule) != MOVE_FAILURE);
        /* Its own move can share the interruption that is to come. */
        if (missing.is_coming && cause_has(w->rule, MOVE_MAY_STAY) &&
            order_find_going(w->core, i).service == NONE) {
            order_explain_missing(w->core, missing.service, RULE_WAITING, w->trace, w->d);
            return true;
        }
        /* It would lose this place at once while what it requires has none. */
        missing.is_coming &= !order_find_going_on(w->core, i, node).is_gone;
        if (missing.is_coming || !is_harmed || !service_has_stop(core_service(w->core, i)))
            continue;
        order_explain_missing(w->core, missing.service, RULE_ORDERED, w->trace, w->d);
        return true;
    }
    return false;
}

static bool cannot_leave(struct wish *w)
{
    return !ledger_instance_of(w->core, service_of(w)->active)->is_declared &&
           !decide_can_leave(w->core, w->service, w->trace, w->d);
}

/* Returns when the latest member of a group has failed, or 0. */
static int64_t find_outage_ms(const struct core *core, int32_t head)
{
    int64_t outage_ms = 0;
    for (int32_t i = head; i != NONE; i = dependency_next_of_group(core, head, i)) {
        const struct service *s = core_service(core, i);
        if (s->active != NONE && core_member(core, s->active)->verdict == STATE_CRITICAL &&
            core_member(core, s->active)->since_ms > outage_ms)
            outage_ms = core_member(core, s->active)->since_ms;
    }
    return outage_ms;
}

struct stop_terms holds_stop_terms(const struct core *core, int32_t service, int32_t target,
                                   enum rule rule)
{
    bool is_urgent = order_is_urgent(core, service, target, rule);
    int64_t outage_ms = find_outage_ms(core, service);
    bool is_for_others = rule == RULE_ORDERED ||
                         (rule == RULE_TOGETHER && dependency_head(core, service) != service);
    struct going going = order_find_going(core, service);
    return (struct stop_terms){
        .index = going.service == NONE ? UINT64_MAX : going.index,
        .backs_off = rule != RULE_OPERATOR && (!is_for_others || going.service == NONE),
        .may_fence_lost = is_urgent || rule == RULE_ORDERED || rule == RULE_STOPPED ||
                          cause_urgency(rule) == MOVE_FAILURE || outage_ms != 0 ||
                          core_service(core, service)->verdict == STATE_CRITICAL,
        .may_fence_any = is_urgent,
        .outage_ms = is_urgent ? outage_ms : find_request_ms(core, service, rule),
        .with_group = !is_urgent && !is_for_others && rule != RULE_STOPPED &&
                      target != core_service(core, service)->active && rule != RULE_TOGETHER};
}

/* An address that has failed can harm no dependant by moving. */
bool holds_ignore_users(const struct core *core, int32_t service, enum rule rule)
{
    const struct service *s = core_service(core, service);
    if (rule == RULE_TOGETHER && dependency_head(core, service) != service)
        rule = ledger_goal(core_service(core, dependency_head(core, service))).rule;
    return s->is_observed || (!activity_moves_by_command(s) &&
                              (cause_urgency(rule) == MOVE_FAILURE || rule == RULE_PLACE));
}

static bool has_stuck_user(struct wish *w)
{
    return service_of(w)->is_tied && !holds_ignore_users(w->core, w->service, w->rule) &&
           order_is_blocked(w->core, w->service,
                            holds_stop_terms(w->core, w->service, w->target, w->rule), w->trace,
                            w->d);
}

static bool lacks_answer(struct wish *w)
{
    return !target_node_has_answered(w->core, w->target, old_node(w), w->trace, w->d);
}

/* When a network returns, its nodes answer one after the other. Only addresses move without harm.
 */
static bool awaits_return(struct wish *w)
{
    enum { TOGETHER_MS = 3000 };
    const struct node *old = core_node(w->core, old_node(w)),
                      *node = core_node_of(w->core, w->target);
    int64_t due_ms = node->reach_since_ms + TOGETHER_MS;
    if (node_standing(old) != STANDING_LOST || node->reach_since_ms <= old->reach_since_ms ||
        w->core->at_ms >= due_ms ||
        (!activity_moves_by_command(service_of(w)) && !service_of(w)->is_tied))
        return false;
    rule_wake(w->d, due_ms);
    rule_decide(w->d, w->trace, RULE_OUT_OF_REACH,
                "%s has just returned, and %s may follow in a moment", node->name, old->name);
    return true;
}

static bool has_no_moves(struct wish *w)
{
    return move_limits_has_none_left(w->core, service_of(w), w->trace, w->d);
}

static bool is_held_down(struct wish *w)
{
    return move_limits_slow_down(w->core, service_of(w), w->trace, w->d);
}

/* A service that has to stop anyway would otherwise be interrupted twice. */
static bool awaits_commands(struct wish *w)
{
    return activity_moves_by_command(service_of(w)) &&
           order_find_going(w->core, w->service).service == NONE &&
           !command_limit_has_room(w->core, core_member(w->core, w->target)->node, w->trace, w->d);
}

/* Instances that were started together pass their checks in any order. */
static bool awaits_better_instance(struct wish *w)
{
    enum { FIRST_RESULT_MS = 1000 };
    const struct service *s = service_of(w);
    const struct member *target = core_member(w->core, w->target);
    int64_t due_ms = ledger_instance_of(w->core, w->target)->restarted_ms + FIRST_RESULT_MS;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && s->is_clone; i++) {
        const struct member *m = core_member(w->core, i);
        bool is_better = m->priority > target->priority ||
                         instances_rank(w->core, i) > instances_rank(w->core, w->target);
        if (!ledger_is_busy(m) || !order_awaits_launch(w->core, i) || !is_better ||
            i == s->active || w->target == s->active || w->core->at_ms >= due_ms)
            continue;
        rule_wake(w->d, due_ms);
        rule_decide(w->d, w->trace, RULE_WAITING, "waiting for its start on %s",
                    core_node(w->core, m->node)->name);
        return true;
    }
    return false;
}

static bool awaits_handovers(struct wish *w)
{
    return !activity_moves_by_command(service_of(w)) &&
           !command_limit_may_hand_over(w->core, w->trace, w->d);
}

static bool has_left_many_nodes(struct wish *w)
{
    return !decide_may_leave(w->core, old_node(w), w->trace, w->d);
}

static bool would_lose_data(struct wish *w)
{
    int32_t chosen = w->target;
    return !promotion_allows(w->core, w->service, w->rule, &w->target, w->trace, w->d) ||
           (w->target != chosen && (w->holds & HOLD_BASE) != 0 && lacks_base(w));
}

static bool keeps_site(struct wish *w)
{
    return !site_allows_move(w->core, w->target, w->rule, w->trace, w->d);
}

static bool would_lose_clients(struct wish *w)
{
    return planned_move_waits(w->core, w->service, w->target, w->rule, w->trace, w->d);
}

static bool has_rival(struct wish *w)
{
    return instances_find_rival(w->core, w->target, w->trace, w->d) != RIVAL_NONE;
}

/* ---------------------------------------------------------------- of one address */

static bool needs_member(struct wish *w)
{
    uint32_t needed = dependency_count_needed(w->core, service_of(w));
    const struct node *node = core_node(w->core, old_node(w));
    if (shutdown_has_begun(node) ||
        shares_count_left(w->core, service_of(w), old_node(w)) >= needed)
        return false;
    rule_decide(w->d, w->trace, RULE_DRAIN, "fewer than %u members would be left without %s",
                needed, node->name);
    return true;
}

static bool may_still_answer(struct wish *w)
{
    return vip_is_strict(w->core, w->vip) && node_is_unreachable(core_node(w->core, old_node(w))) &&
           !fence_frees(w->core, old_node(w), service_of(w), C_("it may still", "answer"), w->trace,
                        w->d);
}

static bool would_lose_route(struct wish *w)
{
    return planned_move_vip_waits(w->core, w->vip, w->rule, w->trace, w->d) ||
           (w->rule != RULE_REBALANCE &&
            planned_move_lacks_route(w->core, w->service, old_node(w),
                                     core_member(w->core, w->target)->node, w->rule, w->trace,
                                     w->d));
}

/* Addresses that leave within seconds of each other are one move of the budget. */
static bool has_no_address_moves(struct wish *w)
{
    const struct service_settings *settings = service_settings(service_of(w));
    int64_t due_ms = budget_next_ms(&core_service_more(w->core, service_of(w))->moves,
                                    w->core->at_ms, settings->moves_window_ms, settings->moves_max);
    due_ms = move_limits_relax(w->core, service_of(w), due_ms);
    if (due_ms <= w->core->at_ms || shares_is_one_incident(w->core, service_of(w)))
        return false;
    rule_wake(w->d, due_ms);
    rule_decide(w->d, w->trace, RULE_MOVE_BUDGET, "all %u moves of the period are used",
                settings->moves_max);
    return true;
}

static bool has_just_moved(struct wish *w)
{
    int64_t due_ms = w->vip->moved_ms + service_settings(service_of(w))->hold_down_ms;
    char wait[32];
    if (w->vip->moved_ms == 0 || due_ms <= w->core->at_ms)
        return false;
    rule_wake(w->d, due_ms);
    rule_decide(w->d, w->trace, RULE_HOLD_DOWN,
                "%s was moved a moment ago; the next move is possible in %s", w->vip->address,
                rule_time_left(w->core, w->trace, due_ms, wait));
    return true;
}

/* ---------------------------------------------------------------- the table */

enum { WITH_ORIGIN = 1, WITH_TARGET = 2, WITH_BOTH = 3, WITH_CHANGE = 7 };

/* A hold applies only to a goal that has these ends. WITH_CHANGE also needs them to differ. The
 * last columns test it for a service, and for one address of an active/active service. */
static const struct {
    enum hold hold;
    unsigned ends;
    bool (*of_service)(struct wish *w), (*of_address)(struct wish *w);
} holds[] = {
    {HOLD_FAILED_STOP, WITH_ORIGIN, has_failed_stop, NULL},
    {HOLD_PAUSE, 0, is_paused, is_paused},
    {HOLD_MANY, 0, is_one_of_many, is_one_of_many},
    {HOLD_PATIENCE, WITH_ORIGIN, may_recover, NULL},
    {HOLD_BASE, WITH_TARGET, lacks_base, NULL},
    {HOLD_MINIMUM, WITH_BOTH, NULL, needs_member},
    {HOLD_OLD_NODE, WITH_ORIGIN, cannot_leave, may_still_answer},
    {HOLD_USERS, 0, has_stuck_user, NULL},
    {HOLD_ANSWER, WITH_CHANGE, lacks_answer, lacks_answer},
    {HOLD_ANSWER, WITH_CHANGE, awaits_return, NULL},
    {HOLD_MOVES, 0, has_no_moves, has_no_address_moves},
    {HOLD_HOLD_DOWN, 0, is_held_down, has_just_moved},
    {HOLD_COMMANDS, WITH_TARGET, awaits_commands, NULL},
    {HOLD_COMMANDS, WITH_TARGET, awaits_better_instance, NULL},
    {HOLD_HANDOVERS, WITH_BOTH, awaits_handovers, NULL},
    {HOLD_NODE_BUDGET, WITH_CHANGE, has_left_many_nodes, has_left_many_nodes},
    {HOLD_DATA, WITH_TARGET, would_lose_data, NULL},
    {HOLD_SITE, WITH_TARGET, keeps_site, NULL},
    {HOLD_ROUTE, WITH_TARGET, would_lose_clients, would_lose_route},
    {HOLD_RIVAL, WITH_TARGET, has_rival, NULL},
};

bool holds_apply(struct wish *w)
{
    bool has_origin = w->vip != NULL ? w->vip->holder != NONE : service_of(w)->active != NONE;
    unsigned ends = (has_origin ? WITH_ORIGIN : 0) | (w->target != NONE ? WITH_TARGET : 0);
    if (ends == WITH_BOTH && service_of(w)->active != w->target)
        ends = WITH_CHANGE;
    for (size_t i = 0; i < sizeof(holds) / sizeof(holds[0]); i++) {
        bool (*applies)(struct wish *) = w->vip != NULL ? holds[i].of_address : holds[i].of_service;
        if ((w->holds & holds[i].hold) != 0 && (holds[i].ends & ~ends) == 0 && applies != NULL &&
            applies(w))
            return true;
    }
    return false;
}
