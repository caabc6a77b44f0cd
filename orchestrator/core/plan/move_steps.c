/* The steps towards a goal. Each row of the table at the end looks at what the ledger knows. If its
 * step is wanted, it takes that or waits for it, and the later rows are not asked. Nothing
 * remembers which row came last: if the old node returns or a requirement fails, an earlier row
 * applies again. */
#include "orchestrator/core/plan/next_step.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/foreign_address.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_record.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/move_vips.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/plan/origin.h"
#include "orchestrator/core/plan/reasons.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/verdicts/verdict.h"

struct move {
    const struct core *core;
    int32_t service;
    const struct service *s;
    struct ledger_goal goal;
    struct ledger_command command;
    bool is_late; /* That command has failed, or its time is over. */
    bool follows; /* Its group decides where it goes. */
    struct decision *d;
    enum action action;
};

static bool take(struct move *m, enum action action, const char *why)
{
    m->action = action;
    text_copy(m->d->text, sizeof(m->d->text), why);
    return true;
}

/* Takes the step, unless its command is open already. */
static bool await(struct move *m, enum command_kind kind, enum action action)
{
    m->action = m->command.kind == kind && !ledger_is_waiting(m->s) ? ACTION_NONE : action;
    return true;
}

/* The decision says why. */
static bool abandon(struct move *m)
{
    m->action = ACTION_ABANDON;
    return true;
}

static bool wait_for_others(struct move *m)
{
    m->action = ledger_is_waiting(m->s) ? ACTION_NONE : ACTION_WAIT;
    return true;
}

static bool works(const struct move *m, int32_t member)
{
    return core_member(m->core, member)->verdict <= STATE_WARNING;
}

/* ---------------------------------------------------------------- the goal */

static bool run_hook(struct move *m)
{
    return m->command.kind == COMMAND_HOOK && take(m, m->is_late ? ACTION_CLEAR : ACTION_NONE, "");
}

static bool follow_group(struct move *m)
{
    int32_t head = dependency_head(m->core, m->service);
    int32_t place = order_place_of_group(m->core, m->service);
    const char *name = service_name(core_service(m->core, head));
    if (!m->follows || m->goal.member == NONE || place == m->goal.member ||
        (place == NONE && ledger_is_moving(core_service(m->core, head))))
        return false;
    if (place != NONE && (place == m->s->active || fit_can_return(m->core, place))) {
        rule_decide(m->d, NULL, place == m->goal.origin ? RULE_ORDERED : RULE_TOGETHER,
                    "it follows %s", name);
        m->d->target = place;
        m->action = ACTION_REDIRECT;
        return true;
    }
    if (m->goal.progress != GOAL_BETWEEN)
        return false;
    rule_decide(m->d, NULL, RULE_TOGETHER, "it cannot follow %s", name);
    return abandon(m);
}

/* A goal is no permission, and the node may have changed since it was chosen. */
static bool check_target(struct move *m)
{
    if (m->goal.member != NONE && m->s->is_stopped) {
        stop_request_explain(m->core, m->service, NULL, m->d);
        return abandon(m);
    }
    if (m->goal.member == NONE ||
        (m->goal.member == m->goal.origin && m->goal.progress == GOAL_SET))
        return false;
    const struct node *node = core_node_of(m->core, m->goal.member);
    bool is_lost = node_is_off(node) || node_is_being_fenced(node) ||
                   (node_is_unreachable(node) && verdict_needs_reach(m->core, m->s));
    bool is_taken =
        m->goal.progress == GOAL_BETWEEN && !fit_has_room(m->core, m->goal.member, NULL);
    if (!is_lost && !is_taken && !ledger_is_given_up(m->core, m->s))
        return false;
    /* A follower has no other place to go to, and a session is opened again within this time. */
    if (is_lost && m->follows && m->goal.progress == GOAL_BETWEEN && !node_is_condemned(node) &&
        m->core->at_ms < node->reach_since_ms + QUICK_START_MS) {
        rule_wake(m->d, node->reach_since_ms + QUICK_START_MS);
        rule_decide(m->d, NULL, RULE_WAITING, "%s is unreachable", node->name);
        return wait_for_others(m);
    }
    rule_decide(m->d, NULL, RULE_NO_CANDIDATE, "%s can no longer take over", node->name);
    return abandon(m);
}

static bool is_request_over(const struct move *m)
{
    if (m->goal.rule == RULE_STOPPED)
        return !m->s->is_stopped;
    return m->goal.rule == RULE_DRAIN &&
           node_standing(core_node_of(m->core, m->goal.origin)) == STANDING_USABLE;
}

static bool check_reason(struct move *m)
{
    bool is_for_others = m->goal.rule == RULE_ORDERED &&
                         (m->goal.member == m->goal.origin || m->goal.member == NONE);
    if (m->goal.origin == NONE)
        return false;
    /* An instance that has failed to start, or was fenced, is not as it was before the goal. */
    const struct member_more *origin =
        core_member_more(m->core, core_member(m->core, m->goal.origin));
    if (origin->avoid_until_ms > m->core->at_ms || origin->unconfirmed_stop_ms != 0 ||
        !(is_for_others ? order_find_going(m->core, m->service).service == NONE
                        : origin_has_recovered(m->core, m->s) || is_request_over(m) ||
                              origin_has_started_after_all(m->core, m->s)))
        return false;
    rule_decide(m->d, NULL, m->goal.rule, "its reason has passed");
    return abandon(m);
}

/* Returns whether the goal has to be abandoned, and says why in the decision. */
static bool is_blocked(const struct move *m)
{
    struct stop_terms terms = holds_stop_terms(m->core, m->service, m->goal.member, m->goal.rule);
    terms.index = m->command.id;
    terms.backs_off = terms.with_group = false;
    return order_is_blocked(m->core, m->service, terms, NULL, m->d);
}

/* Returns whether it waits for its dependants, or abandons its goal because of them. */
static bool await_users(struct move *m)
{
    if (!m->s->has_users)
        return false;
    if (!is_blocked(m))
        return order_find_active_user(m->core, m->service) != NONE;
    return !holds_ignore_users(m->core, m->service, m->goal.rule) && abandon(m);
}

/* ---------------------------------------------------------------- the old instance */

static bool has_other_place(const struct move *m, int32_t member)
{
    int32_t head = dependency_head(m->core, m->service);
    int32_t node = core_member(m->core, member)->node;
    return fit_best(m->core, head, dependency_member_on(m->core, head, node)) != NONE;
}

/* Returns the step that ends the old instance without the word of its node. */
static enum action choose_force(const struct move *m)
{
    int32_t node = core_member(m->core, m->goal.origin)->node;
    if (m->s->fencing == FENCING_NONE || ledger_instance_of(m->core, m->goal.origin)->is_declared)
        return ACTION_ASSUME_STOP;
    if (node_is_reached(core_node(m->core, node)) &&
        (!order_is_urgent(m->core, m->service, m->goal.member, m->goal.rule) ||
         origin_has_recovered(m->core, m->s) || origin_has_started_after_all(m->core, m->s)))
        return ACTION_KEEP;
    /* No other member is promoted next to one that is seen to run, even behind closed ports. */
    bool needs_fence = node_is_reached(core_node(m->core, node)) && fence_can(m->core, node);
    bool isolates = m->command.kind != COMMAND_FENCE && !needs_fence &&
                    isolation_is_possible(m->core, m->goal.origin, NULL);
    /* A lost node's lease ends anyway, and would prove nothing after a stop without an answer. */
    if (ledger_has_failed_start(m->s) && !has_other_place(m, m->goal.origin) &&
        !(isolates && node_is_unreachable(core_node(m->core, node))))
        return ACTION_KEEP;
    if (isolates)
        return ACTION_ISOLATE;
    return fence_can(m->core, node) ? ACTION_FENCE : ACTION_KEEP;
}

/* Fencing waits for no dependant, which might itself wait for that fence. */
static bool leave_lost_node(struct move *m)
{
    if (m->goal.origin == NONE || !service_has_stop(m->s) || probe_is_repromoting(m->s))
        return false;
    const struct node *node = core_node_of(m->core, m->goal.origin);
    if (node_is_off(node) || core_service_more(m->core, m->s)->is_isolated ||
        (ledger_instance_of(m->core, m->goal.origin)->is_declared && node_is_unreachable(node)))
        return take(m, ACTION_ASSUME_STOP, "");
    /* Without force, there is time for the actor to try: a new leader may reach it in a moment. */
    if (!node_is_unreachable(node) || m->command.kind == COMMAND_ISOLATE ||
        m->command.kind == COMMAND_FENCE || choose_force(m) == ACTION_KEEP)
        return false;
    return take(m, choose_force(m), "its node is unreachable");
}

/* A member whose role is in doubt may be promoted, so it has to stop for what it requires. */
static bool stop_for_base(struct move *m)
{
    if (!probe_is_repromoting(m->s))
        return false;
    if (order_find_going(m->core, m->service).service == NONE)
        return order_find_missing(m->core, m->service, NONE, m->d).is_coming;
    rule_decide(m->d, NULL, RULE_ORDERED, "what it requires is being stopped");
    m->d->target = m->goal.member;
    m->action = ACTION_REDIRECT;
    return true;
}

static bool stop(struct move *m)
{
    bool has_instance =
        m->goal.origin != NONE && service_has_stop(m->s) && !probe_is_repromoting(m->s);
    bool may_serve =
        m->goal.origin != NONE && !node_is_unreachable(core_node_of(m->core, m->goal.origin));
    if ((has_instance || may_serve) &&
        (await_users(m) || origin_awaits_monitor(m->core, m->s, m->d)))
        return true;
    return take(m, has_instance ? ACTION_STOP : ACTION_SKIP_STOP, "");
}

/* A stop that got no answer may be at work until its timeout, so neither the goal nor the instance
 * can be taken back before that. It is sent again as soon as the node is back. */
static bool await_answer(struct move *m)
{
    const struct node *node = core_node_of(m->core, m->goal.origin);
    int64_t sent_ms = core_service_more(m->core, m->s)->stop_sent_ms;
    int64_t end_ms = move_stop_end_ms(m->core, m->s);
    if (sent_ms == 0 || !service_has_stop(m->s) || node_is_being_fenced(node) ||
        (m->command.kind == COMMAND_STOP && !m->is_late))
        return false;
    if (node_is_reached(node))
        return node->reach_since_ms > sent_ms &&
               take(m, m->core->at_ms < end_ms ? ACTION_STOP : ACTION_CLEAR, "");
    if (m->core->at_ms >= end_ms || choose_force(m) != ACTION_KEEP)
        return false;
    rule_wake(m->d, end_ms);
    return true;
}

/* A node that has come back before it was ended is asked after all, and so is one whose fencing
 * is held or fails. */
static bool enforce_stop(struct move *m)
{
    const struct node *node = core_node_of(m->core, m->goal.origin);
    if (!service_has_stop(m->s)) /* A new policy has taken the command away. */
        return take(m, ACTION_SKIP_STOP, "");
    if (m->command.kind == COMMAND_STOP)
        return !m->is_late ||
               take(m, choose_force(m),
                    m->command.id == 0 ? "the stop has failed" : "no answer in time");
    if (node_is_being_fenced(node))
        return true;
    if (node_is_reached(node) && node->reach_since_ms >= m->goal.since_ms)
        return take(m, ACTION_CLEAR, "");
    if (m->command.kind == COMMAND_FENCE && choose_force(m) == ACTION_KEEP)
        return take(m, ACTION_KEEP, "its node can no longer be switched off, or need not be");
    if (m->command.kind != COMMAND_FENCE || !node_is_reached(node))
        return true;
    rule_wake(m->d, m->goal.since_ms + STOP_AGAIN_MS);
    return m->core->at_ms < m->goal.since_ms + STOP_AGAIN_MS || take(m, ACTION_CLEAR, "");
}

/* An instance whose stop was taken for granted counts again when its node returns. An isolated one
 * delays no promotion, but it has to end before what it requires. */
static bool stop_again(struct move *m)
{
    if (m->goal.origin == NONE || m->goal.member == NONE || !service_has_stop(m->s))
        return false;
    const struct member *origin = core_member(m->core, m->goal.origin);
    const struct node *node = core_node(m->core, origin->node);
    bool is_elsewhere = m->goal.member != m->goal.origin;
    bool is_isolated = core_service_more(m->core, m->s)->is_isolated;
    if (is_elsewhere && is_isolated && node_takes_commands(node) &&
        probe_is_positive(m->core, m->goal.origin)) {
        rule_decide(m->d, NULL, RULE_PROBE_FIRST, "it may run on %s again", node->name);
        return abandon(m);
    }
    if ((is_isolated || !is_elsewhere) && order_find_going(m->core, m->service).service == NONE)
        return false;
    int64_t due_ms = core_member_more(m->core, origin)->unconfirmed_stop_ms;
    if (due_ms > m->core->at_ms)
        rule_wake(m->d, due_ms);
    return order_has_origin_back(m->core, m->s) &&
           (ledger_is_busy(origin) || take(m, ACTION_CLEAR, ""));
}

/* ---------------------------------------------------------------- the new instance */

static bool release(struct move *m)
{
    for (int32_t i = m->s->vips; i != NONE; i = core_vip(m->core, i)->next)
        if (move_must_release(m->core, core_vip(m->core, i)))
            return take(m, ACTION_RELEASE, "");
    if (!move_is_released(m->core, m->service))
        return await(m, COMMAND_RELEASE, ACTION_RELEASE);
    return m->goal.member == NONE && take(m, ACTION_SETTLE, "");
}

static bool await_rivals(struct move *m)
{
    enum rival rival = unconfirmed_stop_comes_first(m->core, m->s)
                           ? RIVAL_PASSING
                           : instances_find_rival(m->core, m->goal.member, NULL, m->d);
    if (rival == RIVAL_LASTING)
        return abandon(m);
    return rival == RIVAL_PASSING && await(m, COMMAND_RELEASE, ACTION_RELEASE);
}

/* Many services may have waited for the same one, so they then take turns. */
static bool await_base(struct move *m)
{
    int32_t node = core_member(m->core, m->goal.member)->node;
    const struct service *head = core_service(m->core, dependency_head(m->core, m->service));
    struct missing missing = order_find_missing(m->core, m->service, node, m->d);
    bool awaits_head = m->follows && ledger_is_moving(head);
    if (missing.service != NONE && service_has_start(m->s)) {
        order_explain_missing(m->core, missing.service, RULE_ORDERED, NULL, m->d);
        return missing.is_coming || awaits_head ? wait_for_others(m) : abandon(m);
    }
    if (awaits_head && service_has_start(m->s)) {
        rule_decide(m->d, NULL, RULE_TOGETHER, "it follows %s, which %s", service_name(head),
                    _("is being moved"));
        return wait_for_others(m);
    }
    return ledger_is_waiting(m->s) && !command_limit_has_room(m->core, node, NULL, m->d);
}

/* `after` is only a preference, and the other service may itself wait for this one. */
static bool await_earlier(struct move *m)
{
    /* The steps after this one must not begin the wait again. */
    bool is_next = m->command.kind == COMMAND_RELEASE || ledger_is_waiting(m->s);
    int32_t earlier =
        is_next && service_has_start(m->s) ? order_find_earlier(m->core, m->service, m->d) : NONE;
    if (earlier == NONE || dependency_head(m->core, earlier) == m->service)
        return false;
    int64_t end_ms = m->goal.since_ms + EARLIER_MS;
    if (ledger_is_waiting(m->s) && m->core->at_ms >= end_ms)
        return false;
    rule_wake(m->d, end_ms);
    rule_decide(m->d, NULL, RULE_ORDERED, "%s is started first",
                service_name(core_service(m->core, earlier)));
    return wait_for_others(m);
}

/* A promotion needs an instance that runs, with the active definition if that is possible. Clients
 * do not wait long for one if another is fit. */
static bool await_instance(struct move *m)
{
    const struct member *target = core_member(m->core, m->goal.member);
    const char *name = core_node(m->core, target->node)->name;
    if (!m->s->is_clone || !m->s->can_promote)
        return false;
    if (!ledger_is_busy(target) && !ledger_instance_of(m->core, m->goal.member)->is_halted)
        return false;
    int64_t slow_ms = ledger_instance_of(m->core, m->goal.member)->restarted_ms + QUICK_START_MS;
    if (ledger_running(target) == COMMAND_CONFIRM && !m->follows &&
        fit_best(m->core, m->service, m->goal.member) != NONE) {
        rule_wake(m->d, slow_ms);
        rule_decide(m->d, NULL, RULE_NO_CANDIDATE, "it does not work on %s yet", name);
        if (m->core->at_ms >= slow_ms)
            return abandon(m);
    }
    rule_decide(m->d, NULL, RULE_WAITING, "waiting for its start on %s", name);
    return ledger_is_busy(target) || target->rule == RULE_BUSY ? wait_for_others(m) : abandon(m);
}

/* It would otherwise be interrupted once more for the drain. Only a move waits for the last writes.
 */
static bool avoid_drained_node(struct move *m)
{
    const struct node *node = core_node_of(m->core, m->goal.member);
    bool has_choice =
        m->goal.rule == RULE_ORDERED || m->goal.rule == RULE_FAILBACK || m->goal.rule == RULE_DRAIN;
    if (!has_choice || m->follows || !node->in_maintenance ||
        replication_of(m->core, m->service) != NULL)
        return false;
    if (fit_best(m->core, m->service, m->goal.member) == NONE)
        return reasons_await_instances(m->core, m->service, NULL, m->d) && wait_for_others(m);
    rule_decide(m->d, NULL, RULE_DRAIN, "%s is in maintenance", node->name);
    return abandon(m);
}

static bool compare(struct move *m)
{
    char why[TEXT_SIZE];
    if (scores_forbid(m->core, m->goal.member, why))
        return take(m, ACTION_GIVE_UP, why);
    return move_needs_compare(m->core, m->service) && await(m, COMMAND_COMPARE, ACTION_COMPARE);
}

static bool clear_for_start(struct move *m)
{
    int32_t user = m->s->has_users ? order_find_active_user(m->core, m->service) : NONE;
    bool is_unnoticed = user != NONE && order_takes_over(m->core, m->s) &&
                        ledger_progress(core_service(m->core, user)) >= GOAL_BETWEEN &&
                        !activity_has_commands(m->core, core_service(m->core, user));
    if (!service_has_start(m->s) || is_unnoticed || !await_users(m))
        return false;
    if (m->action == ACTION_NONE)
        rule_decide(m->d, NULL, RULE_ORDERED, "%s has to stop first",
                    service_name(core_service(m->core, user)));
    return m->action != ACTION_NONE || wait_for_others(m);
}

/* The service also runs on a node that cannot be armed. */
static bool arm(struct move *m)
{
    if (role_lease_of(m->core, m->s) == NULL || m->command.kind == COMMAND_GRANT)
        return false;
    if (m->command.kind != COMMAND_ARM || (!role_lease_is_settled(m->core, m->s) && !m->is_late))
        return await(m, COMMAND_ARM, ACTION_ARM);
    return role_lease_has_expired(m->core, m->goal.member) &&
           take(m, ACTION_GIVE_UP, "the lease of its role has expired");
}

static bool grant(struct move *m)
{
    if (m->goal.progress == GOAL_BETWEEN && !move_takes_vips_first(m->core, m->s))
        return false;
    if (m->command.kind != COMMAND_GRANT)
        return take(m, ACTION_GRANT, "");
    if (move_has_vips(m->core, m->service))
        return false;
    if (m->is_late)
        return take(m, ACTION_GIVE_UP, "it did not confirm its addresses in time");
    for (int32_t i = m->s->vips; i != NONE; i = core_vip(m->core, i)->next)
        if (move_may_grant(m->core, core_vip(m->core, i)))
            return take(m, ACTION_GRANT, "");
    return true;
}

/* DATA-FIRST: a member that has become the primary may have writes that no other one has. */
static bool judge_promotion(struct move *m)
{
    const struct replication *r = replication_of(m->core, m->service);
    if (m->command.kind != COMMAND_COMPARE)
        return false;
    if (move_has_promoted(m->core, m->service))
        return take(m, ACTION_GRANT, "");
    return (r != NULL && !r->is_answered && !m->is_late) ||
           take(m, ACTION_GIVE_UP, "its promotion has failed");
}

static bool start(struct move *m)
{
    if (m->goal.progress == GOAL_BETWEEN)
        return take(m, ACTION_START, "");
    return !m->is_late || take(m, ACTION_GIVE_UP, "the start command did not end in time");
}

static bool leave_fenced_target(struct move *m)
{
    return node_is_off(core_node_of(m->core, m->goal.member)) &&
           take(m, ACTION_GIVE_UP, "it was switched off");
}

/* Another node may do better, unless a requirement is to blame, the service works nowhere, or no
 * other member has its data. */
static bool confirm(struct move *m)
{
    const struct member *target = core_member(m->core, m->goal.member);
    char text[TEXT_SIZE];
    if (m->goal.progress == GOAL_STARTED)
        return take(
            m, service_settings(m->s)->restart_grace_ms == 0 ? ACTION_FINISH : ACTION_CONFIRM, "");
    if (ledger_awaits_hook(m->core, m->s))
        return (core_service_more(m->core, m->s)->after_order != 0 &&
                target->verdict != STATE_CRITICAL) ||
               take(m, ACTION_SETTLE, "");
    if (works(m, m->goal.member) || order_find_going(m->core, m->service).service != NONE)
        return take(m, ACTION_FINISH, "");
    if (!m->is_late)
        return true;
    bool tries_another =
        target->verdict == STATE_CRITICAL && move_may_try_another(m->core, m->s) &&
        restart_pace_start_end_ms(m->core, m->goal.member) <= m->core->at_ms &&
        decide_is_allowed(m->core, m->service, NULL, &(struct decision){.wake_ms = NEVER_MS}) &&
        has_other_place(m, m->goal.member) &&
        promotion_allows(m->core, m->service, RULE_PLACE, &(int32_t){NONE}, NULL,
                         &(struct decision){.wake_ms = NEVER_MS}) &&
        order_find_missing(m->core, m->service, NONE, m->d).service == NONE;
    return take(m, tries_another ? ACTION_GIVE_UP : ACTION_FINISH,
                verdict_explain_member(m->core, m->goal.member, text));
}

/* ---------------------------------------------------------------- the table */

#define AT(progress) (1U << GOAL_##progress)

/* A row is asked only while the goal has one of its progresses. */
static const struct {
    unsigned progresses;
    bool (*applies)(struct move *m);
} steps[] = {
    {AT(SET), run_hook},
    {AT(SET) | AT(LEAVING) | AT(BETWEEN), follow_group},
    {AT(SET) | AT(BETWEEN), check_target},
    {AT(SET), stop_for_base},
    {AT(SET), check_reason},
    {AT(SET) | AT(LEAVING), leave_lost_node},
    {AT(SET), stop},
    {AT(LEAVING), await_answer},
    {AT(LEAVING), enforce_stop},
    {AT(BETWEEN), stop_again},
    {AT(BETWEEN), release},
    {AT(BETWEEN), await_rivals},
    {AT(BETWEEN), await_base},
    {AT(BETWEEN), await_earlier},
    {AT(BETWEEN), await_instance},
    {AT(BETWEEN), avoid_drained_node},
    {AT(BETWEEN), compare},
    {AT(BETWEEN), clear_for_start},
    {AT(BETWEEN), arm},
    {AT(STARTING) | AT(STARTED) | AT(SERVING), leave_fenced_target},
    {AT(BETWEEN) | AT(STARTED), grant},
    {AT(STARTING), judge_promotion},
    {AT(BETWEEN) | AT(STARTING), start},
    {AT(STARTED) | AT(SERVING), confirm},
};

enum action plan_move(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d)
{
    const struct service *s = core_service(core, service);
    struct move m = {.core = core,
                     .service = service,
                     .s = s,
                     .goal = ledger_goal(s),
                     .command = ledger_move_command(s),
                     .d = d};
    m.is_late = core->at_ms >= m.command.deadline_ms ||
                (m.command.kind == COMMAND_STOP && m.command.id == 0);
    m.follows = dependency_head(core, service) != service &&
                (m.goal.rule == RULE_TOGETHER || m.goal.rule == RULE_ORDERED);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++)
        if ((steps[i].progresses & 1U << m.goal.progress) != 0 && steps[i].applies(&m))
            break;
    if (m.action != ACTION_NONE)
        return m.action;
    if (ledger_is_waiting(s))
        rule_add(trace, d->rule, true, d->text);
    else if (!foreign_address_settles(core, service, RULE_RECOVERY_OPEN, trace, d))
        rule_decide(d, trace, RULE_RECOVERY_OPEN, "%s", ledger_move_help(s));
    return ACTION_NONE;
}
