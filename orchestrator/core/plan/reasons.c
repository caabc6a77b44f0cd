#include "orchestrator/core/plan/reasons.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/refuge.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/plan/next_step.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/address_loss.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/way_back.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

/* A restart of sshd, or a login that fails once, takes less than this. */
enum { SILENT_MS = 15000 };

static bool works(const struct look *l)
{
    return look_active(l)->verdict <= STATE_WARNING;
}

/* ---------------------------------------------------------------- failures */

/* An obstacle must not keep the other reasons from helping, so this tries the holds beforehand. */
static bool can_go(struct look *l, int32_t target, enum rule rule, unsigned holds,
                   struct decision *attempt)
{
    *attempt = *l->d;
    bool is_held = holds_apply(
        &(struct wish){l->core, l->wish.service, target, rule, holds, NULL, attempt, NULL});
    rule_wake(l->d, attempt->wake_ms);
    return !is_held;
}

static bool must_return(struct look *l)
{
    struct decision attempt = *l->d;
    int32_t target = way_back_find_for_group(l->core, l->service);
    bool is_failback = planned_move_find_routed(l->core, l->service) != NONE;
    if (target == NONE)
        return false;
    l->wish.holds |= is_failback ? HOLD_MANY | HOLD_HOLD_DOWN : 0;
    if ((l->s->active == NONE ||
         !decide_is_held(l->core, look_active(l)->node, l->service, NULL, &attempt)) &&
        can_go(l, target, l->wish.rule, l->wish.holds, &attempt))
        return look_want(l, target,
                         is_failback
                             ? _("its provider fails, and clients still arrive there")
                             : _("the planned move is undone, because its provider has failed"));
    rule_pass(l->trace, RULE_PROVIDER, "it cannot return to %s yet: %s",
              core_node_of(l->core, target)->name, attempt.text);
    return false;
}

static bool is_held(struct look *l)
{
    int32_t leftover = ledger_find_leftover(l->core, l->s);
    if (leftover == NONE)
        rule_pass(l->trace, RULE_RECOVERY_OPEN, "no action is in progress");
    else
        rule_pass(l->trace, RULE_STOP_FAILED,
                  "it may also run on %s, whose stop was never confirmed",
                  core_node_of(l->core, leftover)->name);
    return decide_is_held(l->core, look_active(l)->node, l->service, l->trace, l->d);
}

/* The member is not to blame for the lapse, so it goes on unless its stop fails. */
static bool has_expired(struct look *l)
{
    const char *why = _("its node has stopped it, because the lease of its role expired");
    if (!role_lease_has_expired(l->core, l->s->active) || !node_is_reached(look_node(l)))
        return false;
    if (core_member_more(l->core, look_active(l))->failed_stops == 0 || l->head != l->s ||
        look_find_other(l) == NONE ||
        !can_go(l, look_find_other(l), RULE_MOVE, HOLD_DATA, &(struct decision){0}))
        return look_want(l, l->s->active, why);
    l->wish.rule = RULE_MOVE;
    l->wish.holds = HOLDS_OF_LOSS;
    return look_want(l, look_find_other(l), why);
}

bool reasons_is_silent(const struct core *core, int32_t member, bool has_lease, struct decision *d)
{
    const struct node *node = core_node_of(core, member);
    int64_t due_ms = controllers_lost_node_ms(core, node) + SILENT_MS;
    if (!node->is_silent || !node_is_unreachable(node) || node->keeping == KEEPING_YES ||
        (has_lease && node->keeping == KEEPING_UNSEEN) ||
        core_member(core, member)->verdict == STATE_CRITICAL ||
        health_has_passing_check(core, core_member(core, member)))
        return false;
    if (core->at_ms < due_ms)
        rule_wake(d, due_ms);
    return core->at_ms >= due_ms;
}

static bool is_lost(struct look *l)
{
    bool has_lease = l->s->vips != NONE || role_lease_of(l->core, l->s) != NULL;
    char why[TEXT_SIZE];
    if (!address_loss_is_certain(l->core, l->service, l->trace, l->d) &&
        (!reasons_is_silent(l->core, l->s->active, has_lease, l->d) || look_find_other(l) == NONE))
        return false;
    text_format(why, sizeof(why),
                look_node(l)->is_silent ? _("%s has lost power or its network")
                                        : _("%s has lost power, its network or SSH"),
                look_node(l)->name);
    return look_fail_over(l, why);
}

/* A failover starts the new definition, too, and may enforce the stop. */
static bool is_redefined(struct look *l)
{
    return ledger_is_outdated(l->core, l->s->active) && service_has_stop(l->s) &&
           (look_active(l)->verdict != STATE_CRITICAL || l->head != l->s ||
            look_find_other(l) == NONE) &&
           node_is_reached(look_node(l)) && plan_may_renew(l->core, l->s->active, l->d) &&
           look_want(l, l->s->active, _("its definition has changed"));
}

bool reasons_has_heir(const struct core *core, int32_t member, int32_t other)
{
    return ledger_is_halting(core, member) &&
           ledger_running(core_member(core, member)) != COMMAND_RESTART && other != NONE &&
           order_find_going_on(core, core_member(core, other)->service,
                               core_member(core, other)->node)
                   .service == NONE;
}

static bool is_halted(struct look *l)
{
    return l->s->is_clone && !l->s->can_promote &&
           reasons_has_heir(l->core, l->s->active, look_find_other(l)) &&
           look_want(l, look_find_other(l), _("its instance is stopped there"));
}

/* Returns when this member, which may be NONE, has failed to take over during the maintenance of
 * that node, or 0. */
static int64_t find_refusal_ms(const struct core *core, int32_t member, const struct node *drained)
{
    int64_t until_ms =
        member == NONE ? 0 : core_member_more(core, core_member(core, member))->avoid_until_ms;
    return until_ms != 0 && until_ms - AVOID_MS >= drained->maintenance_since_ms
               ? until_ms - AVOID_MS
               : 0;
}

static bool undoes_drain(struct look *l)
{
    int32_t refuge = refuge_find(l->core, l->service);
    if (refuge == NONE || refuge == l->s->active || !core_node_of(l->core, refuge)->in_maintenance)
        return false;
    const struct node *node = core_node_of(l->core, refuge);
    bool has_failed = false;
    for (int32_t i = l->s->member_first; i < l->s->member_first + l->s->member_count; i++) {
        bool was_tried = find_refusal_ms(l->core, i, node) != 0;
        if (!was_tried && (i == l->s->active || core_is_fit(l->core, i, NULL)))
            return false;
        has_failed |= was_tried;
    }
    return has_failed && fit_can_return(l->core, refuge) &&
           can_go(l, refuge, l->wish.rule, l->wish.holds, &(struct decision){0}) &&
           look_want(l, refuge, _("it could not be started on another node"));
}

/* Returns where the next try would go. For a while after a failure, that member is not fit. */
static int32_t find_next_try(const struct look *l)
{
    int32_t found = look_find_other(l), end = l->s->member_first + l->s->member_count;
    for (int32_t i = l->s->member_first; i < end && found == NONE; i++)
        if (i != l->s->active && find_refusal_ms(l->core, i, look_node(l)) != 0)
            found = i;
    return found;
}

/* Each try interrupts it, so only a new request brings the next one forward. */
static bool awaits_next_drain(struct look *l)
{
    if (!look_node(l)->in_maintenance || !ledger_was_moved_by(l->s, RULE_DRAIN_UNDONE))
        return false;
    int64_t refusal_ms = find_refusal_ms(l->core, find_next_try(l), look_node(l));
    return refusal_ms != 0 && l->core->at_ms < refusal_ms + REMEMBERED_MS;
}

static bool has_undone_drain(struct look *l)
{
    char wait[32];
    if (!awaits_next_drain(l))
        return false;
    int64_t due_ms = find_refusal_ms(l->core, find_next_try(l), look_node(l)) + REMEMBERED_MS;
    rule_wake(l->d, due_ms);
    rule_decide(l->d, l->trace, RULE_DRAIN_UNDONE,
                "it could not be started on %s: repair that, then repeat 'ephorctl drain %s'; "
                "otherwise the next try is in %s",
                core_node_of(l->core, find_next_try(l))->name, look_node(l)->name,
                rule_time_left(l->core, l->trace, due_ms, wait));
    return true;
}

static bool is_drained(struct look *l)
{
    bool is_leaving = shutdown_drains(l->core, look_node(l));
    if (!is_leaving && !look_node(l)->in_maintenance) {
        rule_pass(l->trace, RULE_DRAIN, "%s is not in maintenance", look_node(l)->name);
        return false;
    }
    if (!is_leaving && awaits_next_drain(l))
        return false;
    l->wish.holds |= is_leaving ? HOLD_ANSWER : 0;
    return look_want(l, look_find_other(l),
                     is_leaving ? _("its node is shutting down") : _("its node is in maintenance"));
}

/* A primary boots as a standby, which is no flapping. */
static bool is_read_only(struct look *l)
{
    if (!works(l) || !replication_is_read_only(l->core, l->service))
        return false;
    bool is_back = node_is_reached(look_node(l)) &&
                   look_node(l)->reach_since_ms > replication_of(l->core, l->service)->promoted_ms;
    if (!is_back || !promotion_can_stay(l->core, l->service) ||
        !move_limits_slow_down(l->core, l->s, NULL, &(struct decision){.wake_ms = NEVER_MS}))
        return look_fail_over(l, _("the primary is read-only"));
    l->wish.rule = RULE_PROBE_FIRST;
    l->wish.holds = HOLDS_IN_PLACE | HOLD_MANY;
    return look_want(l, l->s->active, _("its node has restarted"));
}

static bool has_lost_role(struct look *l)
{
    if (!works(l) || !probe_has_lost_role(l->core, l->s->active) || !node_is_reached(look_node(l)))
        return false;
    /* Otherwise the stop has failed in this very try. */
    if (!ledger_was_moved_by(l->s, RULE_ROLE_LEASE) && !ledger_was_moved_by(l->s, RULE_PROBE_FIRST))
        l->wish.holds &= ~(unsigned)HOLD_FAILED_STOP;
    /* The end of its lease would stop a member that has booted as a master. */
    if (role_lease_of(l->core, l->s) != NULL && !ledger_has_failed_stop(l->s))
        l->wish.rule = RULE_ROLE_LEASE;
    return look_want(l, l->s->active,
                     ledger_has_failed_stop(l->s) ? _("it may have been demoted")
                                                  : _("its node has restarted"));
}

/* Clients do not wait for the next try of a demotion that may have worked. */
static bool may_be_demoted(struct look *l)
{
    return ledger_has_failed_stop(l->s) && l->core->at_ms < order_retry_ms(l->core, l->s) &&
           has_lost_role(l);
}

/* A stop that Ephor has sent for another reason has reported a failure, but has worked. */
static bool was_stopped(const struct look *l)
{
    struct ledger_goal last = ledger_goal(l->s);
    const struct member_instance *instance = ledger_instance_of(l->core, l->s->active);
    bool has_failed_before =
        instance->failed_ms != 0 && instance->failed_ms <= instance->doubted_ms;
    return l->s->run == RUN_ACTIVE && !l->s->can_restart && ledger_has_failed_stop(l->s) &&
           !has_failed_before && last.urgency != MOVE_FAILURE && last.rule != RULE_RESTART_FIRST &&
           last.rule != RULE_TOGETHER && node_standing(look_node(l)) == STANDING_USABLE &&
           order_find_missing(l->core, l->service, NONE, l->d).service == NONE;
}

static bool has_ended(struct look *l)
{
    return look_active(l)->verdict == STATE_CRITICAL && was_stopped(l) &&
           look_want(l, l->s->active, _("its failed stop has ended it"));
}

/* A restart comes first, and what holds that may hold the move as well. A follower whose instance
 * Ephor has stopped has not failed. */
static bool has_failed(struct look *l)
{
    struct decision restart;
    char text[TEXT_SIZE];
    if (look_active(l)->verdict != STATE_CRITICAL ||
        (!l->is_own && (ledger_is_halting(l->core, l->s->active) || was_stopped(l))))
        return false;
    verdict_explain_member(l->core, l->s->active, text);
    if (l->is_own)
        rule_pass(l->trace, RULE_UNKNOWN, "%s", text);
    plan_decide_restart(l->core, l->s->active, l->is_own ? l->trace : NULL, &restart);
    rule_wake(l->d, restart.wake_ms);
    bool is_stuck = restart.rule == RULE_STOP_FAILED && look_find_other(l) == NONE;
    /* A new promotion would interrupt a slow start, too. */
    if (l->is_own && l->head == l->s && restart.rule == RULE_RESTART_FIRST &&
        restart_pace_is_early(l->core, l->s->active) && look_find_other(l) == NONE)
        return look_want(l, NONE, text);
    if (!restart.acts && !decide_is_general(restart.rule) && !ledger_is_busy(look_active(l)) &&
        !is_stuck)
        return look_fail_over(l, text);
    if (l->is_own)
        rule_decide(l->d, NULL, restart.rule, "%s", restart.text);
    return l->is_own;
}

/* Its own checks need not notice that, as with a mount. */
static bool has_lost_base(struct look *l)
{
    char why[TEXT_SIZE];
    return look_lacks_base(l, l->s->active, why) && look_find_other(l) != NONE &&
           look_fail_over(l, why);
}

/* Rules 8 and 43: a last resort may not work at all, so it is left when the old holder does. */
static bool is_unmeasured(struct look *l)
{
    int32_t origin = fit_find_origin(l->core, l->s);
    char text[TEXT_SIZE];
    if (look_active(l)->verdict != STATE_UNKNOWN)
        return false;
    const struct node *node = look_node(l);
    verdict_explain_member(l->core, l->s->active, text);
    if (origin != NONE && node_is_reached(node) && core_is_fit(l->core, origin, NULL) &&
        fit_is_ready(l->core, origin))
        return look_want(l, origin, text);
    if (node_is_unreachable(node) && l->s->vips == NONE && !l->s->is_observed &&
        l->s->member_count > 1)
        rule_decide(
            l->d, l->trace, RULE_UNKNOWN,
            "%s is unreachable, and no check has a result: if it is off, run 'ephorctl fence %s%s'",
            node->name, node->name, node->fence_timeout_ms > 0 ? "" : " --done");
    else
        rule_decide(l->d, l->trace, RULE_UNKNOWN, "%s", text);
    return true;
}

static bool is_denied(struct look *l)
{
    int32_t vip = address_loss_denied_vip(l->core, l->s, l->trace, l->d);
    char why[LINE_SIZE];
    if (vip == NONE)
        return false;
    text_format(why, sizeof(why), _("%s cannot have %s"), look_node(l)->name,
                core_vip(l->core, vip)->address);
    if (look_find_other(l) != NONE && fit_is_ready(l->core, look_find_other(l)))
        return look_want(l, fit_best_allowed(l->core, look_head(l), RULE_DENIED, l->d), why);
    rule_pass(l->trace, RULE_DENIED, "%s, and no other member is ready", why);
    return false;
}

/* No restart of the service would bring its route back. */
static bool is_unannounced(struct look *l)
{
    for (int32_t i = l->s->vips; i != NONE; i = core_vip(l->core, i)->next) {
        const char *fault = route_vip_fault(l->core, core_vip(l->core, i));
        if (fault == NULL)
            continue;
        if (carrier_is_awaited(l->core, core_vip(l->core, i), l->d)) {
            rule_decide(l->d, l->trace, RULE_WAITING, "%s; waiting for it to return", fault);
            return true;
        }
        l->wish.holds |= carrier_is_missing(l->core, l->s->active) ? HOLD_ANSWER : 0;
        look_want(l, fit_best_announcer(l->core, core_vip(l->core, i)), fault);
        if (l->wish.target == NONE)
            rule_decide(l->d, l->trace, RULE_UNANNOUNCED, "%s, and no other member is ready",
                        fault);
        return true;
    }
    return false;
}

/* ---------------------------------------------------------------- a better place */

static bool fails_address_check(struct look *l)
{
    l->wish.target = address_check_find_for_group(l->core, l->service, l->d, l->why);
    return l->wish.target != NONE;
}

/* A primary that is slow or full owes that to its clients, which would follow it. */
static bool is_overloaded_primary(const struct look *l)
{
    int32_t check = replication_of(l->core, l->service) == NULL
                        ? NONE
                        : better_member_find_own_fault(l->core, l->s->active);
    if (check == NONE)
        return false;
    uint8_t cause = core_check_more(l->core, core_check(l->core, check))->partial.cause;
    return cause == CAUSE_HUNG || cause == CAUSE_WRONG;
}

static bool has_better_member(struct look *l)
{
    if (is_overloaded_primary(l))
        return false;
    l->wish.target = better_member_find(l->core, l->s->active, l->trace, l->why);
    return l->wish.target != NONE;
}

static bool returns_to_site(struct look *l)
{
    uint8_t site = site_of_return(l->core, l->s);
    if (site == NO_SITE)
        return false;
    int32_t best = fit_best_near(l->core, l->service, l->s->active, site);
    if (best == NONE || core_node_of(l->core, best)->site != site || !fit_is_ready(l->core, best))
        rule_decide(l->d, l->trace, RULE_SITE_RETURN,
                    "it returns to site %s when a member there is ready", site_name(l->core, site));
    return look_want(l, best, _("the drain of its site has ended"));
}

static bool fails_back(struct look *l)
{
    const struct service_more *more = core_service_more(l->core, l->s);
    const struct service_settings *settings = service_settings(l->s);
    int64_t due_ms = more->better_since_ms + settings->failback_after_ms;
    char wait[32];
    if (more->better == NONE || !l->s->failback_auto)
        return false;
    if (dependency_is_group_down(l->core, l->service)) {
        rule_decide(l->d, l->trace, RULE_HEALTHY, "it returns to %s only while its group works",
                    core_node_of(l->core, more->better)->name);
        return true;
    }
    if (more->moved_ms > 0 && more->moved_ms + settings->hold_down_ms > due_ms)
        due_ms = more->moved_ms + settings->hold_down_ms;
    /* A try where it could not start interrupts it twice, and spends moves that a failure needs. */
    int64_t avoid_ms =
        core_member_more(l->core, core_member(l->core, more->better))->avoid_until_ms;
    if (avoid_ms != 0 && avoid_ms + settings->moves_window_ms > due_ms)
        due_ms = avoid_ms + settings->moves_window_ms;
    if (due_ms <= l->core->at_ms)
        return look_want(l, more->better, _("it was fit for long enough"));
    rule_wake(l->d, due_ms);
    rule_decide(l->d, l->trace, RULE_HEALTHY,
                "%s works; the service returns to %s in %s, if that stays fit", look_node(l)->name,
                core_node_of(l->core, more->better)->name,
                rule_time_left(l->core, l->trace, due_ms, wait));
    return true;
}

static bool stays(struct look *l)
{
    int32_t better = core_service_more(l->core, l->s)->better;
    if (address_check_holds(l->core, l->s, l->trace, l->d) ||
        probation_holds(l->core, l->s, l->trace, l->d))
        return true;
    struct health health = health_of_member(l->core, l->s->active);
    if (health.serving == SERVING_NO && health.check != NONE &&
        !core_check(l->core, health.check)->failover)
        rule_decide(l->d, l->trace, RULE_HEALTHY, "check %s fails on %s, but has failover = false",
                    core_check_name(l->core, core_check(l->core, health.check)),
                    look_node(l)->name);
    else if (better != NONE && l->head == l->s)
        rule_decide(l->d, l->trace, RULE_FAILBACK_MANUAL,
                    "%s has the higher priority and is fit; failback is manual",
                    core_node_of(l->core, better)->name);
    else
        rule_decide(l->d, l->trace, RULE_HEALTHY,
                    l->s->is_observed && l->s->vips != NONE ? "%s is %s; Ephor only observes it"
                                                            : N_("%s is %s"),
                    look_node(l)->name, _(state_name(look_active(l)->verdict)));
    return true;
}

/* ---------------------------------------------------------------- the table */

const struct reason plan_reasons[] = {
    {RULE_STOPPED, OF_UNPLACED | OF_PLACED,
     HOLD_FAILED_STOP | HOLD_PAUSE | HOLD_OLD_NODE | HOLD_USERS, reason_is_stopped},
    {RULE_ORDERED, OF_UNPLACED, 0, reason_awaits_order},
    {RULE_IN_PLACE, OF_UNPLACED | OF_PLACED, 0, reason_is_in_place},
    {RULE_TOGETHER, OF_UNPLACED | OF_FOLLOWER, HOLDS_OF_ALL | HOLD_BASE | HOLD_OLD_NODE,
     reason_is_away_from_head},
    {RULE_DRAIN_UNDONE, OF_UNPLACED | OF_HEAD, HOLDS_IN_PLACE | HOLD_OLD_NODE, undoes_drain},
    {RULE_PROVIDER, OF_UNPLACED | OF_HEAD, HOLDS_OF_ALL | HOLD_PAUSE | HOLD_OLD_NODE, must_return},
    {RULE_PLACE, OF_UNPLACED, HOLDS_IN_PLACE, reason_has_no_place},
    {RULE_PAUSED, OF_PLACED, 0, is_held},
    {RULE_ROLE_LEASE, OF_PLACED, HOLDS_IN_PLACE, has_expired},
    {RULE_OUT_OF_REACH, OF_PLACED | OF_NEAR_GROUP, HOLDS_OF_LOSS, is_lost},
    {RULE_PROBE_FIRST, OF_PLACED, HOLDS_IN_PLACE, may_be_demoted},
    {RULE_DRAIN, OF_HEAD, HOLDS_OF_PLAN, is_drained},
    {RULE_DEPENDENCY, OF_HEAD, HOLDS_OF_ALL, is_halted},
    {RULE_REDEFINED, OF_PLACED, HOLDS_IN_PLACE, is_redefined},
    {RULE_MOVE, OF_PLACED, HOLDS_OF_FAILURE, is_read_only},
    {RULE_PROBE_FIRST, OF_PLACED, HOLDS_IN_PLACE, has_lost_role},
    {RULE_RESTART_FIRST, OF_PLACED, HOLDS_IN_PLACE & ~HOLD_FAILED_STOP, has_ended},
    {RULE_MOVE, OF_PLACED | OF_NEAR_GROUP, HOLDS_OF_FAILURE, has_lost_base},
    {RULE_MOVE, OF_PLACED | OF_NEAR_GROUP, HOLDS_OF_FAILURE, has_failed},
    {RULE_TOGETHER, OF_ABSENT_GROUP, HOLDS_OF_PLAN, reason_is_left_behind},
    {RULE_MOVE, OF_ABSENT_GROUP, HOLDS_OF_FAILURE, reason_is_stranded},
    {RULE_BETTER_MEMBER, OF_PLACED, HOLDS_OF_TRIAL, is_unmeasured},
    {RULE_TOGETHER, OF_HEAD | OF_NEAR_GROUP, HOLDS_OF_PLAN, reason_is_not_apart},
    {RULE_DENIED, OF_HEAD | OF_NEAR_GROUP, HOLDS_OF_FAILURE, is_denied},
    {RULE_UNANNOUNCED, OF_HEAD | OF_NEAR_GROUP, HOLDS_OF_TRIAL, is_unannounced},
    {RULE_ADDRESS_CHECK, OF_HEAD, HOLDS_OF_TRIAL, fails_address_check},
    {RULE_BETTER_MEMBER, OF_HEAD, HOLDS_OF_TRIAL, has_better_member},
    {RULE_DRAIN_UNDONE, OF_HEAD, 0, has_undone_drain},
    {RULE_SITE_RETURN, OF_HEAD, HOLDS_OF_PLAN, returns_to_site},
    {RULE_FAILBACK, OF_HEAD, HOLDS_OF_PLAN | HOLD_MOVES, fails_back},
    {RULE_HEALTHY, OF_PLACED, 0, stays},
};
