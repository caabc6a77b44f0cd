#include "orchestrator/core/plan/order.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/plan/need.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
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
             ledger_instance_of(core, i)->restarted_ms > ledger_instance_of(core, i)->doubted_ms ||
             !has_ended(core, core_service(core, base))))
            return i;
    return NONE;
}

/* ---------------------------------------------------------------- restarts */

bool order_has_enough(const struct core *core, const struct service *s, int32_t except)
{
    uint32_t count = dependency_count_working(core, s), unreached = 0;
    bool stops_any = except != NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && count > 0; i++) {
        const struct node *node = core_node_of(core, i);
        bool is_out = i == except || ledger_is_interrupted(core, i) || node_is_off(node) ||
                      (ledger_instance_of(core, i)->failed_halts > 0 && node_is_unreachable(node));
        stops_any |= ledger_is_interrupted(core, i);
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
    return s->has_users &&
           (s->is_spread ? !order_has_enough(core, s, member) : s->active == member);
}

int32_t order_find_restarted(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_is_interrupted(core, i) && order_is_needed(core, i))
            return i;
    return NONE;
}

/* ---------------------------------------------------------------- going */

static bool is_urgent_cause(enum rule rule, int32_t origin, int32_t target)
{
    return rule == RULE_PLACE || (cause_urgency(rule) == MOVE_FAILURE && target != origin);
}

/* Unless Ephor has demoted it or knows another primary, only a position or a monitor can tell that
 * it lacks that role. */
static bool may_have_role(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct replication *r = replication_of(core, service);
    if (r != NULL) {
        uint8_t role = replication_replica(core, r, member)->position.role;
        return role == POSITION_PRIMARY ||
               (role != POSITION_STANDBY && replication_primary(core, r) == NONE);
    }
    return core_service(core, service)->can_promote &&
           probe_of(core, member)->monitor != MONITOR_AGENT &&
           probe_of(core, member)->instance != INSTANCE_MANAGED;
}

bool order_takes_over(const struct core *core, const struct service *s)
{
    struct ledger_goal goal = ledger_goal(s);
    if (goal.origin != NONE || goal.member == NONE || !service_has_start(s))
        return goal.origin == NONE && goal.member != NONE;
    return ledger_instance_of(core, goal.member)->booted_ms == 0 &&
           (findings_show_active(core, goal.member) || may_have_role(core, goal.member));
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
        int32_t restarted = local != NONE ? local : order_find_restarted(core, s);
        if (local != NONE ? !ledger_is_interrupted(core, local)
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
    /* A failover beneath it waits for its stop, whatever reason that has. */
    if (order_find_going(core, service).is_urgent)
        return true;
    if (rule != RULE_ORDERED && rule != RULE_TOGETHER)
        return is_urgent_cause(rule, ledger_is_moving(s) ? s->from : s->active, target) &&
               (rule != RULE_PLACE || target != NONE);
    bool is_left_behind = dependency_head(core, service) != service &&
                          order_place_of_group(core, service) != s->active;
    return is_left_behind && head.member != NONE &&
           is_urgent_cause(head.rule, head.origin, head.member);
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

static bool is_about_to_be_fenced(const struct core *core, int32_t member)
{
    int32_t node = member == NONE ? NONE : core_member(core, member)->node;
    struct fence_wish wish;
    return node != NONE && (node_is_being_fenced(core_node(core, node)) ||
                            (!node_is_condemned(core_node(core, node)) && fence_can(core, node) &&
                             fence_is_wanted(core, node, &wish)));
}

bool order_has_origin_back(const struct core *core, const struct service *s)
{
    if (ledger_progress(s) != GOAL_BETWEEN || s->from == NONE)
        return false;
    int64_t due_ms = core_member_more(core, core_member(core, s->from))->unconfirmed_stop_ms;
    return due_ms != 0 && due_ms <= core->at_ms && node_takes_commands(core_node_of(core, s->from));
}

static bool may_be_active(const struct core *core, int32_t service, int32_t base)
{
    const struct service *s = core_service(core, service);
    if (is_left_alone(core, service, base))
        return false;
    return (s->active != NONE && ledger_progress(s) != GOAL_BETWEEN) ||
           unconfirmed_stop_comes_first(core, s) || order_has_origin_back(core, s) ||
           is_about_to_be_fenced(core, find_detached(core, service));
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
    const struct service *s = core_service(core, service);
    bool is_last = s->active == NONE && !s->is_spread &&
                   (s->is_stopped || (is_gone(s) && ledger_is_halting(core, member)) ||
                    core_member_more(core, core_member(core, member))->unconfirmed_stop_ms != 0);
    int32_t i =
        is_last || order_is_needed(core, member) ? order_find_active_user(core, service) : NONE;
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

int64_t order_retry_ms(const struct core *core, const struct service *s)
{
    bool was_for_others = ledger_was_moved_by(s, RULE_ORDERED) ||
                          ledger_was_moved_by(s, RULE_TOGETHER) ||
                          ledger_was_moved_by(s, RULE_PROBE_FIRST);
    int64_t first_ms = was_for_others ? RETRY_FOR_OTHERS_MS : STOP_AGAIN_MS;
    if (service_settings(s)->hold_down_ms > first_ms)
        first_ms = service_settings(s)->hold_down_ms;
    int64_t delay_ms = unconfirmed_stop_delay_ms(core, core_member(core, s->active), first_ms);
    int64_t most_ms = first_ms > OUTAGE_PAUSE_MS ? first_ms : OUTAGE_PAUSE_MS;
    int32_t service = core_member(core, s->active)->service;
    /* A group stays split until then, and without dependants a try interrupts no other service. */
    bool is_left_behind = !s->has_users && dependency_head(core, service) != service &&
                          order_place_of_group(core, service) != s->active;
    bool is_urgent = delay_ms > most_ms && (is_left_behind || tie_walk_finds_outage(core, service));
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

/* A failed stop is no stop, also on a former member. Only an outage is worth overlooking that. */
static bool has_stuck_leftover(const struct core *core, const struct service *s,
                               struct rule_trace *trace, struct decision *d)
{
    int32_t i = ledger_find_leftover(core, s);
    if (i == NONE || core_member_more(core, core_member(core, i))->failed_stops == 0 ||
        !findings_show_active(core, i) || s->fencing == FENCING_NONE)
        return false;
    rule_decide(d, trace, RULE_STOP_FAILED, "%s has to stop first, but its stop on %s has failed",
                service_name(s), core_node_of(core, i)->name);
    return true;
}

static bool is_stuck(const struct core *core, int32_t service, int32_t base,
                     struct stop_terms terms, struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    struct decision unused = {.wake_ms = NEVER_MS};
    char wait[32];
    int32_t detached = terms.may_fence_lost ? NONE : find_detached(core, service);
    if (ledger_awaited(s) == COMMAND_FENCE && !terms.may_fence_lost &&
        node_standing(core_node_of(core, s->from)) == STANDING_LOST)
        detached = s->from;
    if (detached != NONE)
        return explain_unreachable(s, core_node_of(core, detached), trace, d);
    if (!terms.may_fence_lost && !is_left_alone(core, service, base) &&
        has_stuck_leftover(core, s, trace, d))
        return true;
    if ((ledger_is_moving(s) && !ledger_has_failed_stop(s)) || s->active == NONE ||
        is_left_alone(core, service, base) || s->fencing == FENCING_NONE ||
        ledger_instance_of(core, s->active)->is_declared)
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
    bool has_failed = terms.backs_off &&
                      (core_member_more(core, m)->failed_stops > 0 || ledger_has_failed_stop(s)) &&
                      core_service_more(core, s)->moved_ms >= terms.outage_ms &&
                      !(terms.may_fence_any && fence_can(core, m->node));
    if ((!has_just_failed && !has_failed) || core->at_ms >= order_retry_ms(core, s))
        return false;
    rule_wake(d, order_retry_ms(core, s));
    rule_decide(d, trace, RULE_STOP_FAILED, "the last stop of %s failed; the next try is in %s",
                service_name(s), rule_time_left(core, trace, order_retry_ms(core, s), wait));
    return true;
}

/* A stop that can wait does not begin beneath an instance whose checks show that it works. */
static bool has_unreachable_instance(const struct core *core, int32_t user, int32_t base,
                                     struct stop_terms terms, struct rule_trace *trace,
                                     struct decision *d)
{
    const struct service *s = core_service(core, user);
    if (terms.index != UINT64_MAX || terms.may_fence_any || s->is_observed ||
        core_service(core, base)->verdict == STATE_CRITICAL || pause_of(core, user) != NULL)
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (node_standing(core_node(core, m->node)) != STANDING_LOST ||
            m->verdict > STATE_WARNING || ledger_instance_of(core, i)->is_halted ||
            need_of(core, user, base, m->node) != NEEDS_WHOLE)
            continue;
        rule_decide(d, trace, RULE_STOP_FAILED,
                    "%s has to stop first, but it runs on %s, which is unreachable; to go on "
                    "without it, run 'ephorctl pause %s'",
                    service_name(s), core_node(core, m->node)->name, service_name(s));
        return true;
    }
    return false;
}

static bool is_blocked_by(const struct core *core, int32_t user, int32_t base, int32_t member,
                          struct stop_terms terms, struct rule_trace *trace, struct decision *d)
{
    /* A clone that only follows this service keeps its instances. */
    return (need_of_active(core, user, base) == member &&
            is_stuck(core, user, base, terms, trace, d)) ||
           (core_service(core, user)->is_clone && tie_walk_find_first(core, user, base) != NONE &&
            (has_stuck_instance(core, user, base, member, trace, d) ||
             (member == NEEDS_WHOLE &&
              has_unreachable_instance(core, user, base, terms, trace, d))));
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
