/* Is all there that a service requires for its start? A passing check is not enough: it may be from
 * before a boot, a failed stop or a long time without a leader. While Ephor is about to learn more,
 * or to start the requirement, the service waits; otherwise it gives up its goal. */
#include "orchestrator/core/plan/order.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/plan/need.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/address_loss.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/verdict.h"

enum supply { SUPPLY_THERE, SUPPLY_COMING, SUPPLY_LACKING };

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static bool can_follow(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int32_t place = order_place_of_group(core, service);
    bool is_asked =
        ledger_was_moved_by(core_service(core, dependency_head(core, service)), RULE_OPERATOR);
    return place != NONE && place != s->active && !ledger_has_failed_stop(s) &&
           (is_asked || pause_of(core, service) == NULL) &&
           (core_is_fit(core, place, NULL) ||
            (ledger_is_busy(core_member(core, place)) && order_awaits_launch(core, place)));
}

static bool has_lost_role(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    return probe_has_lost_role(core, member) || role_lease_has_expired(core, member) ||
           (r != NULL && (replication_replica(core, r, member)->position.role == POSITION_STANDBY ||
                          (r->has_led && r->seen.role == POSITION_STANDBY)));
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

bool order_awaits_recheck(const struct core *core, int32_t member, struct decision *d)
{
    int64_t doubted_ms = ledger_instance_of(core, member)->doubted_ms;
    int64_t age_ms = core->at_ms - doubted_ms;
    if (doubted_ms == 0 || age_ms >= RETURN_MS ||
        !core_service(core, core_member(core, member)->service)->has_users)
        return false;
    if (probe_of(core, member)->is_in_doubt && probe_is_awaited(core, member))
        return true;
    int32_t i = core_member(core, member)->checks;
    while (i != NONE && age_ms >= RECHECK_MS && !core_is_doubted(core, i))
        i = core_check(core, i)->next;
    if (i != NONE)
        rule_wake(d, core->at_ms + RECHECK_MS - age_ms % RECHECK_MS);
    return i != NONE;
}

/* After a long time without a leader, the controllers have withdrawn their old results by then. */
enum { GREETING_MS = 300 };

/* Returns when a member counts as running although nothing has shown that since a boot, or 0. */
static int64_t proven_from_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    int64_t booted_ms = ledger_instance_of(core, member)->booted_ms;
    bool is_proven = probe_of(core, member)->monitor == MONITOR_AGENT ||
                     replication_of(core, m->service) != NULL;
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next)
        is_proven |= !core_check(core, i)->is_of_host && core_check(core, i)->since_ms >= booted_ms;
    return booted_ms == 0 || (is_proven && m->verdict != STATE_UNKNOWN) ? 0
                                                                        : booted_ms + JUDGED_MAX_MS;
}

/* On a node that cannot be reached, only a check from outside says anything, and nothing shows
 * whether a primary that has failed in the meantime has come back as a standby. */
static bool is_seen_from_outside(const struct core *core, const struct member *m)
{
    const struct replication *r = replication_of(core, m->service);
    int64_t role_ms = r != NULL ? r->seen_ms
                      : core_service(core, m->service)->can_promote
                          ? core_node(core, m->node)->reach_since_ms
                          : NEVER_MS;
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next)
        if (!core_check(core, i)->runs_on_node && health_serves(health_of_check(core, i)) &&
            core_check(core, i)->since_ms <= role_ms)
            return true;
    return m->checks == NONE;
}

/* A node that was away may have booted, so results from before its return prove nothing. A monitor
 * that has lost its result with the node may need a whole interval for the next one. */
static int64_t find_trust_after_return(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    if (ledger_arrival_ms(core, member) >= node->reach_since_ms)
        return 0;
    if (m->verdict == STATE_UNKNOWN)
        return node->reach_since_ms + JUDGED_MAX_MS;
    /* A boot would have set booted_ms. */
    bool is_current = m->since_ms >= node->reach_since_ms ||
                      (node_is_reached(node) && node->boot != 0 && is_seen_from_outside(core, m));
    return is_current && restart_latest_end_ms(core, member) < node->reach_since_ms
               ? 0
               : node->reach_since_ms + RETURN_MS;
}

/* It may have come back as a standby, which only its next position shows. */
static int64_t find_trust_in_role(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    int64_t back_ms = later(m->since_ms, core_node(core, m->node)->reach_since_ms);
    return r != NULL && r->seen_ms < back_ms && r->promoted_ms < back_ms
               ? back_ms + r->interval_ms + r->position_timeout_ms
               : 0;
}

static int64_t find_trust_after_election(const struct core *core, const struct member *m)
{
    if (!m->is_known || m->verdict == STATE_UNKNOWN)
        return core->leads_ms + PLACING_MS;
    return m->since_ms < core->leads_ms && core->gaps.count > 0 &&
                   age_may_exceed(core->gaps.list[core->gaps.count - 1].length, RETURN_MS)
               ? core->leads_ms + GREETING_MS
               : 0;
}

/* Each doubt has its own end, and the last of them counts. */
static int64_t trusted_from_ms(const struct core *core, int32_t member)
{
    return later(later(proven_from_ms(core, member), find_trust_after_return(core, member)),
                 later(find_trust_in_role(core, member),
                       find_trust_after_election(core, core_member(core, member))));
}

static enum supply judge_member(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct member_more *more = core_member_more(core, m);
    const struct node *node = core_node(core, m->node);
    bool is_in_doubt =
        !is_seen_from_outside(core, m) || ledger_has_failed_stop(core_service(core, m->service));
    if (more->instance.is_halted && !ledger_is_busy(m))
        return m->rule == RULE_ORDERED || m->rule == RULE_BUSY ? SUPPLY_COMING : SUPPLY_LACKING;
    if (ledger_is_busy(m) && (ledger_running(m) != COMMAND_CONFIRM || more->is_restart_doubtful ||
                              m->verdict == STATE_CRITICAL))
        return SUPPLY_COMING;
    if (m->verdict == STATE_CRITICAL || (m->verdict == STATE_UNKNOWN && m->was_down) ||
        (ledger_is_stale(core, member) &&
         dependency_may_be_local(core_service(core, m->service))) ||
        node_is_off(node) || node_is_being_fenced(node) ||
        (is_in_doubt && node_is_unreachable(node)) || has_lost_role(core, member) ||
        has_lost_address(core, member, d))
        return SUPPLY_LACKING;
    if (order_awaits_recheck(core, member, d))
        return SUPPLY_COMING;
    if (more->probe.is_in_doubt)
        return probe_is_awaited(core, member) ? SUPPLY_COMING : SUPPLY_LACKING;
    if (core->at_ms >= trusted_from_ms(core, member))
        return SUPPLY_THERE;
    rule_wake(d, trusted_from_ms(core, member));
    return SUPPLY_COMING;
}

static enum supply judge_spread(const struct core *core, const struct service *s,
                                struct decision *d)
{
    uint32_t proven = 0;
    if (!order_has_enough(core, s, NONE))
        return activity_is_open(core, s) ? SUPPLY_COMING : SUPPLY_LACKING;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct node *node = core_node_of(core, i);
        int64_t from_ms =
            node_is_unreachable(node) ? node->reach_since_ms + RETURN_MS : proven_from_ms(core, i);
        proven += from_ms <= core->at_ms && core_member(core, i)->verdict <= STATE_WARNING &&
                  !core_member_more(core, core_member(core, i))->is_restart_doubtful &&
                  !ledger_is_halting(core, i) && !order_awaits_recheck(core, i, d);
        if (from_ms > core->at_ms)
            rule_wake(d, from_ms);
    }
    return proven >= dependency_count_needed(core, s) ? SUPPLY_THERE : SUPPLY_COMING;
}

/* Its group leaves a drained node as soon as another instance of its head has started. */
static bool is_about_to_leave(const struct core *core, int32_t service)
{
    const struct service *head = core_service(core, dependency_head(core, service));
    if (head == core_service(core, service) || !head->is_clone || head->active == NONE ||
        !core_node_of(core, head->active)->in_maintenance)
        return false;
    for (int32_t i = head->member_first; i < head->member_first + head->member_count; i++)
        if (i != head->active && order_awaits_launch(core, i))
            return true;
    return false;
}

static enum supply judge_supply(const struct core *core, int32_t service, struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (s->is_stopped)
        return SUPPLY_LACKING;
    if (s->is_spread)
        return judge_spread(core, s, d);
    if (ledger_is_moving(s) || is_about_to_leave(core, service) ||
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
                order_find_restarted(core, s) != NONE ? _("is being restarted")
                : s->active == NONE && !s->is_spread  ? _("has no active member")
                                                      : _("does not work yet"));
}

/* Only its first try is worth a wait. */
static bool is_about_to_restart(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    struct decision d;
    if (m->verdict != STATE_CRITICAL || ledger_is_busy(m))
        return restart_is_open(m) && core_member_more(core, m)->tries <= 1;
    decide_member(core, member, NULL, &d);
    return core_member_more(core, m)->tries == 0 && (d.acts || d.rule == RULE_STALE);
}

static bool is_about_to_start(const struct core *core, int32_t service);

bool order_awaits_launch(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    struct decision unused = {.wake_ms = NEVER_MS};
    if (!s->is_clone || s->is_observed || s->is_stopped || ledger_is_busy(m))
        return s->is_clone && ledger_is_busy(m) && m->rule == RULE_ORDERED;
    if ((!ledger_instance_of(core, member)->is_halted && !ledger_is_unstarted(core, member)) ||
        node_standing(core_node(core, m->node)) != STANDING_USABLE ||
        pause_of(core, m->service) != NULL ||
        decide_is_held(core, m->node, m->service, NULL, &unused))
        return false;
    struct missing missing = order_find_missing(core, m->service, m->node, &unused);
    if (missing.service == NONE || missing.is_coming)
        return true;
    int32_t local = need_of(core, m->service, missing.service, m->node);
    return local >= 0 ? order_awaits_launch(core, local) : is_about_to_start(core, missing.service);
}

/* `after` is only a preference, so nothing waits for a service that is stuck. */
static bool is_about_to_start(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct decision unused = {.wake_ms = NEVER_MS};
    struct missing missing = order_find_missing(core, service, NONE, &unused);
    int32_t head = dependency_head(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        int64_t avoided_ms = core_member_more(core, core_member(core, i))->avoid_until_ms;
        if (avoided_ms != 0 && avoided_ms + EARLIER_MS > core->at_ms) /* A start has failed. */
            return false;
    }
    if (ledger_is_moving(s))
        return fence_awaited(core, service) == NONE;
    bool is_open = missing.service != NONE &&
                   (!missing.is_coming || ledger_is_moving(core_service(core, missing.service)));
    bool is_stuck = is_open && !is_about_to_start(core, missing.service);
    if (s->active != NONE)
        return !is_stuck && s->rule != RULE_STOP_FAILED && is_about_to_restart(core, s->active);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (order_awaits_launch(core, i) && (!s->is_spread || !dependency_is_up(core, service)))
            return true;
    if (s->is_spread || is_stuck)
        return false;
    if (head != service)
        return can_follow(core, service) || is_about_to_start(core, head);
    return s->rule == RULE_NONE || s->rule == RULE_WAITING || s->rule == RULE_NOT_GATHERED ||
           ((s->rule == RULE_BUSY || s->rule == RULE_ORDERED) &&
            fit_best(core, service, NONE) != NONE);
}

/* What has ended one service on a node may have ended the other, whose checks are being repeated.
 */
static bool may_have_failed_too(const struct core *core, int32_t service, int32_t earlier,
                                struct decision *d)
{
    int32_t own = core_service(core, service)->active, other = core_service(core, earlier)->active;
    if (own == NONE || other == NONE)
        return false;
    const struct member *m = core_member(core, own), *e = core_member(core, other);
    if (m->verdict != STATE_CRITICAL || e->verdict == STATE_CRITICAL || m->node != e->node ||
        core->at_ms >= m->since_ms + RECHECK_MS)
        return false;
    rule_wake(d, m->since_ms + RECHECK_MS);
    return true;
}

int32_t order_find_earlier(const struct core *core, int32_t service, struct decision *d)
{
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_AFTER, i)) != NONE;)
        if (is_about_to_start(core, i) || may_have_failed_too(core, service, i, d))
            return i;
    return NONE;
}
