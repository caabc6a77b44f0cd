#include "orchestrator/core/plan/order.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/plan/need.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/address_loss.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/verdicts/verdict.h"

int32_t order_place_of_group(const struct core *core, int32_t service)
{
    int32_t head = ledger_goal(core_service(core, dependency_head(core, service))).member;
    return head == NONE ? NONE : dependency_member_on(core, service, core_member(core, head)->node);
}

bool order_is_paused_for(const struct core *core, int32_t user, int32_t base)
{
    return pause_of(core, user) != NULL &&
           dependency_head(core, user) != dependency_head(core, base);
}

/* ---------------------------------------------------------------- clones */

/* An instance that cannot be reached is not fenced for this, because a clone has no exclusive data.
 */
static bool is_running(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    struct decision unused;
    return (!ledger_instance_of(core, member)->is_halted || ledger_is_busy(m)) &&
           !ledger_is_unstarted(core, member) && !node_is_unreachable(core_node(core, m->node)) &&
           pause_of(core, m->service) == NULL &&
           !decide_is_held(core, m->node, m->service, NULL, &unused);
}

/* No stop will be sent for it, so all that is left to do is to start it. */
static bool has_ended(const struct core *core, const struct service *s)
{
    return !s->is_spread && (s->active == NONE || ledger_progress(s) == GOAL_BETWEEN ||
                             node_standing(core_node_of(core, s->active)) >= STANDING_LOST);
}

/* Returns the next running instance of a clone that needs this member of `base`, or NEEDS_WHOLE. If
 * that service has ended, an instance that cannot be stopped has nothing to lose by its start. */
static int32_t next_instance(const struct core *core, int32_t user, int32_t base, int32_t member,
                             int32_t i)
{
    const struct service *s = core_service(core, user);
    for (i = i == NONE ? s->member_first : i + 1;
         s->is_clone && !s->is_observed && i < s->member_first + s->member_count; i++)
        if (need_of(core, user, base, core_member(core, i)->node) == member &&
            is_running(core, i) &&
            (member != NEEDS_WHOLE || ledger_instance_of(core, i)->halt_again_ms <= core->at_ms ||
             !has_ended(core, core_service(core, base))))
            return i;
    return NONE;
}

/* ---------------------------------------------------------------- restarts */

static bool is_interrupted(const struct core *core, int32_t member)
{
    enum command_kind kind = ledger_running(core_member(core, member));
    return kind == COMMAND_CLEAR || kind == COMMAND_RESTART || ledger_is_halting(core, member);
}

/* Does a spread service have enough members that work, without this one? */
static bool has_enough(const struct core *core, const struct service *s, int32_t except)
{
    uint32_t count = dependency_count_working(core, s), unreached = 0;
    bool stops_any = except != NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && count > 0; i++) {
        const struct node *node = core_node_of(core, i);
        bool is_out = i == except || is_interrupted(core, i) || node_is_off(node) ||
                      (ledger_instance_of(core, i)->failed_halts > 0 && node_is_unreachable(node));
        stops_any |= is_interrupted(core, i);
        count -= core_member(core, i)->verdict <= STATE_WARNING && is_out;
        unreached +=
            core_member(core, i)->verdict <= STATE_WARNING && !is_out && node_is_unreachable(node);
    }
    /* The checks of a node that was just lost still pass, so none of those stands in for another.
     */
    return count - (s->is_clone && stops_any ? unreached : 0) >= dependency_count_needed(core, s);
}

bool order_is_needed(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    return s->has_users && (s->is_spread ? !has_enough(core, s, member) : s->active == member);
}

static int32_t find_restarted(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (is_interrupted(core, i) && order_is_needed(core, i))
            return i;
    return NONE;
}

/* ---------------------------------------------------------------- going */

static bool is_urgent_cause(enum rule rule, int32_t origin, int32_t target)
{
    return rule == RULE_PLACE || (cause_urgency(rule) == MOVE_FAILURE && target != origin);
}

/* Unless Ephor has demoted it, only a position or a monitor can tell that it lacks that role. */
static bool may_have_role(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct replication *r = replication_of(core, service);
    if (r != NULL)
        return replication_replica(core, r, member)->position.role != POSITION_STANDBY;
    return core_service(core, service)->can_promote &&
           probe_of(core, member)->monitor != MONITOR_AGENT &&
           probe_of(core, member)->instance != INSTANCE_MANAGED;
}

bool order_takes_over(const struct core *core, const struct service *s)
{
    struct ledger_goal goal = ledger_goal(s);
    return goal.origin == NONE && goal.member != NONE &&
           (!service_has_start(s) || probe_of(core, goal.member)->instance == INSTANCE_FOUND ||
            may_have_role(core, goal.member));
}

/* A hook may still refuse the move, and a goal whose node was given up is about to be abandoned. */
static bool is_leaving(const struct core *core, const struct service *s)
{
    return ledger_progress(s) <= GOAL_BETWEEN && ledger_awaited(s) != COMMAND_HOOK &&
           !ledger_is_given_up(core, s) && !order_takes_over(core, s);
}

/* A service that Ephor has never placed may well be running. */
static bool is_gone(const struct service *s)
{
    return !s->is_spread && !ledger_is_moving(s) && s->active == NONE && s->from != NONE;
}

struct going order_find_going(const struct core *core, int32_t service)
{
    int32_t active = core_service(core, service)->active;
    return order_find_going_on(core, service,
                               active == NONE ? NONE : core_member(core, active)->node);
}

struct going order_find_going_on(const struct core *core, int32_t service, int32_t node)
{
    struct going going = {.service = NONE};
    struct tie_walk walk;
    tie_walk_begin(&walk, core, service, WALK_DOWN);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;) {
        const struct service *s = core_service(core, i);
        struct ledger_goal goal = ledger_goal(s);
        int32_t local = need_of(core, service, i, node);
        if (local == NEEDS_ANY)
            continue;
        int32_t restarted = local != NONE ? local : find_restarted(core, s);
        if (local != NONE ? !is_interrupted(core, local)
                          : restarted == NONE && !is_leaving(core, s) && !is_gone(s))
            continue;
        bool is_nowhere = local == NONE && is_gone(s);
        uint64_t index = restarted == NONE ? ledger_move_command(s).id
                                           : ledger_member_command(core, restarted).id;
        if (going.service == NONE || (going.is_gone && !is_nowhere)) {
            going.service = i;
            going.is_gone = is_nowhere;
        }
        going.is_urgent |=
            ledger_is_moving(s) && is_urgent_cause(goal.rule, goal.origin, goal.member);
        going.index = index > going.index ? index : going.index;
    }
    return going;
}

bool order_is_urgent(const struct core *core, int32_t service, int32_t target, enum rule rule)
{
    const struct service *s = core_service(core, service);
    struct ledger_goal head = ledger_goal(core_service(core, dependency_head(core, service)));
    if (rule != RULE_ORDERED && rule != RULE_TOGETHER)
        return is_urgent_cause(rule, ledger_is_moving(s) ? s->from : s->active, target) &&
               (rule != RULE_PLACE || target != NONE);
    bool is_left_behind = dependency_head(core, service) != service &&
                          order_place_of_group(core, service) != s->active;
    return (is_left_behind && head.member != NONE &&
            is_urgent_cause(head.rule, head.origin, head.member)) ||
           order_find_going(core, service).is_urgent;
}

/* ---------------------------------------------------------------- missing */

enum supply { SUPPLY_THERE, SUPPLY_COMING, SUPPLY_LACKING };

static bool can_follow(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int32_t place = order_place_of_group(core, service);
    bool is_asked =
        ledger_was_moved_by(core_service(core, dependency_head(core, service)), RULE_OPERATOR);
    return place != NONE && place != s->active && !ledger_has_failed_stop(s) &&
           (is_asked || pause_of(core, service) == NULL) && core_is_fit(core, place, NULL);
}

static bool has_lost_role(const struct core *core, int32_t member)
{
    return probe_has_lost_role(core, member) || role_lease_has_expired(core, member) ||
           replication_is_read_only(core, core_member(core, member)->service);
}

/* The checks of a lost node may pass for a whole interval after that. */
static bool has_lost_address(const struct core *core, int32_t member, struct decision *d)
{
    int32_t service = core_member(core, member)->service;
    return core_service(core, service)->active == member &&
           address_loss_is_certain(core, service, NULL, d);
}

/* Checks that were asked to run at once have reported a failure by then. */
enum { RECHECK_MS = 2000 };

bool order_awaits_recheck(const struct core *core, const struct service *s, struct decision *d)
{
    int64_t age_ms = core->at_ms - core_service_more(core, s)->moved_ms;
    if (!s->has_users || !ledger_has_failed_stop(s) || s->active == NONE || age_ms >= RETURN_MS)
        return false;
    int32_t i = core_member(core, s->active)->checks;
    while (i != NONE && age_ms >= RECHECK_MS && !core_is_doubted(core, i))
        i = core_check(core, i)->next;
    if (i != NONE)
        rule_wake(d, core->at_ms + RECHECK_MS - age_ms % RECHECK_MS);
    return i != NONE;
}

/* A node that was away may have booted, so results from before its return prove nothing. A monitor
 * that has lost its result with the node may need a whole interval for the next one. */
static int64_t trusted_from_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    bool is_adopted = ledger_was_moved_by(s, RULE_IN_PLACE) && node->former_boot == 0;
    int64_t booted_ms = ledger_instance_of(core, member)->booted_ms;
    const struct replication *r = replication_of(core, m->service);
    if (!m->is_known)
        return core->leads_ms + PLACING_MS;
    int64_t back_ms = m->since_ms > node->reach_since_ms ? m->since_ms : node->reach_since_ms;
    if (r != NULL && r->seen_ms < back_ms &&
        core->at_ms < back_ms + r->interval_ms + r->position_timeout_ms &&
        r->promoted_ms < back_ms) /* It may have come back as a standby. */
        return back_ms + r->interval_ms + r->position_timeout_ms;
    if (booted_ms != 0 && (m->verdict == STATE_UNKNOWN ||
                           (m->since_ms < booted_ms &&
                            probe_of(core, member)->monitor != MONITOR_AGENT && r == NULL)))
        return booted_ms + JUDGED_MAX_MS;
    if (is_adopted || s->since_ms >= node->reach_since_ms)
        return 0;
    if (m->verdict == STATE_UNKNOWN)
        return node->reach_since_ms + JUDGED_MAX_MS;
    return m->since_ms >= node->reach_since_ms ? 0 : node->reach_since_ms + RETURN_MS;
}

static enum supply judge_member(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct member_more *more = core_member_more(core, m);
    const struct node *node = core_node(core, m->node);
    bool is_in_doubt =
        m->verdict == STATE_UNKNOWN || ledger_has_failed_stop(core_service(core, m->service));
    if (more->instance.is_halted && !ledger_is_busy(m))
        return m->rule == RULE_ORDERED || m->rule == RULE_BUSY ? SUPPLY_COMING : SUPPLY_LACKING;
    if (ledger_is_busy(m) && (ledger_running(m) != COMMAND_CONFIRM || more->is_restart_doubtful ||
                              m->verdict == STATE_CRITICAL))
        return SUPPLY_COMING;
    if (m->verdict == STATE_CRITICAL || (m->verdict == STATE_UNKNOWN && m->was_down) ||
        node_is_off(node) || node_is_being_fenced(node) ||
        (is_in_doubt && node_is_unreachable(node)) || has_lost_role(core, member) ||
        has_lost_address(core, member, d))
        return SUPPLY_LACKING;
    if (order_awaits_recheck(core, core_service(core, m->service), d))
        return SUPPLY_COMING;
    if (more->probe.has_booted)
        return probe_is_awaited(core, member) ? SUPPLY_COMING : SUPPLY_LACKING;
    if (core->at_ms >= trusted_from_ms(core, member))
        return SUPPLY_THERE;
    rule_wake(d, trusted_from_ms(core, member));
    return SUPPLY_COMING;
}

static enum supply judge_supply(const struct core *core, int32_t service, struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (s->is_stopped)
        return SUPPLY_LACKING;
    if (s->is_spread)
        return has_enough(core, s, NONE)   ? SUPPLY_THERE
               : activity_is_open(core, s) ? SUPPLY_COMING
                                           : SUPPLY_LACKING;
    if (ledger_is_moving(s) ||
        (dependency_head(core, service) != service && can_follow(core, service)))
        return SUPPLY_COMING;
    return s->active == NONE ? SUPPLY_LACKING : judge_member(core, s->active, d);
}

/* No start of Ephor vouches for such an instance, so only its checks can. */
static enum supply judge_local(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    return m->verdict == STATE_UNKNOWN && !m->is_known ? SUPPLY_COMING
                                                       : judge_member(core, member, d);
}

/* Within a group, a required service is of no use on another node. */
static struct missing find_missing(const struct core *core, int32_t service, int32_t node,
                                   bool needs_group, struct decision *d)
{
    struct missing missing = {.service = NONE};
    struct tie_walk walk;
    tie_walk_begin(&walk, core, service, WALK_DOWN);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;) {
        int32_t local =
            core_service(core, i)->is_stopped ? NEEDS_WHOLE : need_of(core, service, i, node);
        if (local == NEEDS_ANY)
            continue;
        enum supply supply = local != NONE ? judge_local(core, local, d) : judge_supply(core, i, d);
        if (supply == SUPPLY_THERE && needs_group && local == NONE &&
            !core_service(core, service)->is_clone &&
            dependency_head(core, i) == dependency_head(core, service) &&
            !dependency_is_on(core, i, node))
            supply = SUPPLY_LACKING;
        if (supply == SUPPLY_LACKING)
            return (struct missing){i, false};
        if (supply == SUPPLY_COMING && missing.service == NONE)
            missing = (struct missing){i, true};
    }
    return missing;
}

struct missing order_find_missing(const struct core *core, int32_t service, int32_t node,
                                  struct decision *d)
{
    return find_missing(core, service, node, node != NONE, d);
}

struct missing order_find_missing_without_group(const struct core *core, int32_t service,
                                                int32_t node, struct decision *d)
{
    return find_missing(core, service, node, false, d);
}

void order_explain_missing(const struct core *core, int32_t missing, enum rule rule,
                           struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, missing);
    rule_decide(d, trace, rule, "it requires %s, which %s", service_name(s),
                find_restarted(core, s) != NONE      ? _("is being restarted")
                : s->active == NONE && !s->is_spread ? _("has no active member")
                                                     : _("does not work yet"));
}

/* `after` is only a preference, so nothing waits for a service that is stuck. */
static bool is_about_to_start(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct decision unused = {.wake_ms = NEVER_MS};
    struct missing missing = order_find_missing(core, service, NONE, &unused);
    int32_t head = dependency_head(core, service);
    if (ledger_is_moving(s))
        return fence_awaited(core, service) == NONE;
    if (s->is_spread || s->active != NONE ||
        (missing.service != NONE && !missing.is_coming &&
         !is_about_to_start(core, missing.service)))
        return false;
    if (head != service)
        return can_follow(core, service) || is_about_to_start(core, head);
    int32_t best = fit_best(core, service, NONE);
    return best != NONE &&
           (s->rule == RULE_NONE || s->rule == RULE_WAITING || s->rule == RULE_BUSY ||
            s->rule == RULE_ORDERED || s->rule == RULE_NOT_GATHERED);
}

int32_t order_find_earlier(const struct core *core, int32_t service)
{
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_AFTER, i)) != NONE;)
        if (is_about_to_start(core, i))
            return i;
    return NONE;
}

/* ---------------------------------------------------------------- dependants */

static bool is_left_alone(const struct core *core, int32_t service, int32_t base)
{
    const struct service *s = core_service(core, service);
    struct decision unused = {.wake_ms = NEVER_MS};
    if (!service_has_stop(s) || data_hold_applies(core, service))
        return true;
    return !ledger_is_moving(s) && s->active != NONE &&
           (order_is_paused_for(core, service, base) || instances_is_pinned(core, s) ||
            decide_is_held(core, core_member(core, s->active)->node, service, NULL, &unused));
}

static bool may_be_active(const struct core *core, int32_t service, int32_t base)
{
    const struct service *s = core_service(core, service);
    if (is_left_alone(core, service, base))
        return false;
    return (s->active != NONE && ledger_progress(s) != GOAL_BETWEEN) ||
           unconfirmed_stop_comes_first(core, s);
}

/* Returns a dependant that may be active, and needs this member of `base`, or NEEDS_WHOLE. */
static int32_t find_user(const struct core *core, int32_t base, int32_t member)
{
    struct tie_walk walk;
    int32_t i;
    tie_walk_begin(&walk, core, base, WALK_UP);
    while ((i = tie_walk_next(&walk)) != NONE &&
           !(may_be_active(core, i, base) && need_of_active(core, i, base) == member) &&
           next_instance(core, i, base, member, NONE) == NONE)
        continue;
    return i;
}

int32_t order_find_active_user(const struct core *core, int32_t service)
{
    return find_user(core, service, NEEDS_WHOLE);
}

int32_t order_find_user_of(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    int32_t i = order_is_needed(core, member) ? order_find_active_user(core, service) : NONE;
    return i != NONE ? i : find_user(core, service, member);
}

static bool has_stuck_instance(const struct core *core, int32_t user, int32_t base, int32_t member,
                               struct rule_trace *trace, struct decision *d)
{
    char wait[32];
    for (int32_t i = NONE; (i = next_instance(core, user, base, member, i)) != NONE;) {
        int64_t again_ms = ledger_instance_of(core, i)->halt_again_ms;
        if (again_ms <= core->at_ms)
            continue;
        rule_wake(d, again_ms);
        const char *name = service_name(core_service(core, user));
        rule_decide(d, trace, RULE_STOP_FAILED,
                    "the stop of %s on %s has failed, and is tried again in %s; to go on without "
                    "it, run 'ephorctl pause %s'",
                    name, core_node_of(core, i)->name, rule_time_left(core, trace, again_ms, wait),
                    name);
        return true;
    }
    return false;
}

/* Is this service down, or its group, or one that it requires? */
static bool holds_outage(const struct core *core, int32_t service)
{
    struct tie_walk walk;
    int32_t i = service;
    tie_walk_begin(&walk, core, service, WALK_DOWN);
    while (i != NONE && !dependency_is_group_down(core, dependency_head(core, i)))
        i = tie_walk_next(&walk);
    return i != NONE;
}

int64_t order_retry_ms(const struct core *core, const struct service *s)
{
    bool was_for_others =
        ledger_was_moved_by(s, RULE_ORDERED) || ledger_was_moved_by(s, RULE_TOGETHER);
    int64_t first_ms = was_for_others ? RETRY_FOR_OTHERS_MS : STOP_AGAIN_MS;
    if (service_settings(s)->hold_down_ms > first_ms)
        first_ms = service_settings(s)->hold_down_ms;
    int64_t delay_ms = unconfirmed_stop_delay_ms(core, core_member(core, s->active), first_ms);
    int64_t most_ms = first_ms > OUTAGE_PAUSE_MS ? first_ms : OUTAGE_PAUSE_MS;
    bool is_urgent =
        delay_ms > most_ms && holds_outage(core, core_member(core, s->active)->service);
    return core_service_more(core, s)->moved_ms + (is_urgent ? most_ms : delay_ms);
}

static bool explain_unreachable(const struct service *s, const struct node *node,
                                struct rule_trace *trace, struct decision *d)
{
    rule_decide(d, trace, RULE_STOP_FAILED,
                "%s has to stop first, but %s is unreachable; if that is off, run 'ephorctl "
                "fence %s%s'",
                service_name(s), node->name, node->name,
                node->fence_timeout_ms > 0 ? "" : " --done");
    return true;
}

/* A primary without standbys acknowledges no write, but it still uses what it requires. Only an
 * outage beneath it is worth overlooking that. */
static int32_t find_detached(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    for (int32_t i = s->member_first;
         r != NULL && r->detach_timeout_ms > 0 && s->fencing != FENCING_LEASE &&
         i < s->member_first + s->member_count;
         i++)
        if (core_member_more(core, core_member(core, i))->unconfirmed_stop_ms != 0 &&
            node_standing(core_node_of(core, i)) == STANDING_LOST)
            return i;
    return NONE;
}

static bool is_stuck(const struct core *core, int32_t service, int32_t base,
                     struct stop_terms terms, struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    struct decision unused = {.wake_ms = NEVER_MS};
    char wait[32];
    int32_t detached =
        terms.may_fence_any || terms.outage_ms != 0 ? NONE : find_detached(core, service);
    if (detached != NONE)
        return explain_unreachable(s, core_node_of(core, detached), trace, d);
    if (ledger_is_moving(s) || s->active == NONE || is_left_alone(core, service, base) ||
        s->fencing == FENCING_NONE || ledger_instance_of(core, s->active)->is_declared)
        return false;
    const struct member *m = core_member(core, s->active);
    const struct node *node = core_node(core, m->node);
    if (node_is_off(node) || (node_is_unreachable(node) && terms.may_fence_lost &&
                              decide_can_leave(core, service, NULL, &unused)))
        return false;
    if (node_is_unreachable(node)) {
        rule_wake(d, unused.wake_ms);
        return explain_unreachable(s, node, trace, d);
    }
    bool has_just_failed = ledger_has_failed_stop(s) && ledger_move_command(s).id > terms.index;
    bool has_failed = terms.backs_off && core_member_more(core, m)->failed_stops > 0 &&
                      core_service_more(core, s)->moved_ms >= terms.outage_ms &&
                      !(terms.may_fence_any && fence_can(core, m->node));
    if ((!has_just_failed && !has_failed) || core->at_ms >= order_retry_ms(core, s))
        return false;
    rule_wake(d, order_retry_ms(core, s));
    rule_decide(d, trace, RULE_STOP_FAILED,
                "the last stop of %s failed; the next try to move is in %s", service_name(s),
                rule_time_left(core, trace, order_retry_ms(core, s), wait));
    return true;
}

static bool is_blocked_by(const struct core *core, int32_t user, int32_t base, int32_t member,
                          struct stop_terms terms, struct rule_trace *trace, struct decision *d)
{
    /* A clone that only follows this service keeps its instances. */
    return (need_of_active(core, user, base) == member &&
            is_stuck(core, user, base, terms, trace, d)) ||
           (core_service(core, user)->is_clone && tie_walk_find_first(core, user, base) != NONE &&
            has_stuck_instance(core, user, base, member, trace, d));
}

bool order_is_blocked_on(const struct core *core, int32_t member, struct stop_terms terms,
                         struct rule_trace *trace, struct decision *d)
{
    int32_t service = core_member(core, member)->service;
    struct tie_walk walk;
    tie_walk_begin(&walk, core, service, WALK_UP);
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;)
        if (is_blocked_by(core, i, service, member, terms, trace, d))
            return true;
    return order_is_needed(core, member) && order_is_blocked(core, service, terms, trace, d);
}

bool order_is_blocked(const struct core *core, int32_t service, struct stop_terms terms,
                      struct rule_trace *trace, struct decision *d)
{
    struct tie_walk walk;
    tie_walk_begin(&walk, core, service, WALK_UP);
    for (int32_t i = NONE;
         terms.with_group && (i = dependency_next_follower(core, service, i)) != NONE;)
        if (is_stuck(core, i, service, terms, trace, d) ||
            order_is_blocked(core, i, terms, trace, d))
            return true;
    for (int32_t i; (i = tie_walk_next(&walk)) != NONE;)
        if (is_blocked_by(core, i, service, NEEDS_WHOLE, terms, trace, d))
            return true;
    return false;
}
