#include "orchestrator/core/plan/reasons.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/plan/next_step.h"
#include "orchestrator/core/recovery/instances.h"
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
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/way_back.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

/* A restart of sshd, or a login that fails once, takes less than this. */
enum { SILENT_MS = 15000 };

static bool want(struct look *l, int32_t target, const char *why)
{
    l->wish.target = target;
    text_copy(l->why, sizeof(l->why), why);
    return true;
}

static const struct member *active_of(const struct look *l)
{
    return core_member(l->core, l->s->active);
}

static const struct node *node_of(const struct look *l)
{
    return core_node_of(l->core, l->s->active);
}

static bool works(const struct look *l)
{
    return active_of(l)->verdict <= STATE_WARNING;
}

static int32_t head_of(const struct look *l)
{
    return dependency_head(l->core, l->service);
}

static int32_t find_other(const struct look *l)
{
    return fit_best(l->core, head_of(l), l->head->active);
}

/* A restart changes no role, and a service without a restart command can only be started again. */
static bool can_start_again(const struct look *l)
{
    bool has_start = (l->s->run == RUN_ACTIVE && !l->s->can_restart) || l->s->can_promote;
    return l->is_own && l->wish.rule == RULE_MOVE && has_start &&
           (active_of(l)->verdict == STATE_CRITICAL ||
            replication_is_read_only(l->core, l->service)) &&
           fit_is_again(l->core, l->s->active);
}

/* The group leaves its node. If it has no other one, the failed service may begin again in place.
 */
static bool fail_over(struct look *l, const char *why)
{
    int32_t best = fit_best_allowed(l->core, head_of(l), l->wish.rule, l->d);
    if (l->is_own && l->wish.rule == RULE_MOVE && promotion_can_stay(l->core, l->service))
        return want(l, l->s->active, why);
    if ((best == NONE || site_bars_move(l->core, best, l->wish.rule, l->d)) && can_start_again(l))
        return want(l, l->s->active, why);
    if (l->is_own && l->head != l->s)
        rule_decide(l->d, l->trace, RULE_TOGETHER,
                    "%s; it moves with %s, if that has another fit member", why,
                    service_name(l->head));
    else if (best != NONE)
        rule_pass(l->trace, RULE_NO_CANDIDATE, "%s is fit", core_node_of(l->core, best)->name);
    want(l, best, why);
    if (!l->is_own)
        text_format(l->why, sizeof(l->why), _("%s, which belongs with it, is down, because %s"),
                    service_name(l->s), why);
    return true;
}

/* ---------------------------------------------------------------- stops on request */

void reasons_explain_stop(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d)
{
    const struct service *asked = core_service(core, stop_request_find(core, service));
    const struct stop_request *stop = &core_service_more(core, asked)->stop;
    rule_decide(d, trace, RULE_STOPPED, "%s was stopped by %s%s%s", service_name(asked),
                stop->author, stop->reason[0] != '\0' ? ": " : "", stop->reason);
}

static bool is_stopped(struct look *l)
{
    struct decision reason = *l->d;
    if (!l->s->is_stopped)
        return false;
    if (l->s->active == NONE) {
        reasons_explain_stop(l->core, l->service, l->trace, l->d);
        return true;
    }
    reasons_explain_stop(l->core, l->service, NULL, &reason);
    l->is_stop = true;
    return decide_is_held(l->core, active_of(l)->node, l->service, l->trace, l->d) ||
           want(l, NONE, reason.text);
}

/* ---------------------------------------------------------------- without an active member */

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

static bool awaits_order(struct look *l)
{
    int32_t place = l->head == l->s ? NONE : order_place_of_group(l->core, l->service);
    struct missing missing = order_find_missing(
        l->core, l->service, place == NONE ? NONE : core_member(l->core, place)->node, l->d);
    int32_t earlier = order_find_earlier(l->core, l->service);
    if (missing.service != NONE)
        order_explain_missing(l->core, missing.service, RULE_ORDERED, l->trace, l->d);
    else if (earlier != NONE)
        rule_decide(l->d, l->trace, RULE_ORDERED, "%s is started first",
                    service_name(core_service(l->core, earlier)));
    return missing.service != NONE || earlier != NONE;
}

/* An instance of a clone that is being stopped will lose the role with which it was found. */
static bool is_in_place(struct look *l)
{
    for (int32_t i = l->s->member_first;
         i < l->s->member_first + l->s->member_count && l->s->active == NONE; i++) {
        if (!l->s->can_promote || !ledger_is_busy(core_member(l->core, i)) ||
            !restart_is_halting(l->core, i) || probe_of(l->core, i)->instance != INSTANCE_FOUND)
            continue;
        rule_decide(l->d, l->trace, RULE_WAITING, "waiting for its stop on %s",
                    core_node_of(l->core, i)->name);
        return true;
    }
    return instances_decide(l->core, l->service, l->trace, l->d);
}

static bool has_no_place(struct look *l)
{
    int64_t end_ms = fit_waiting_end_ms(l->core, l->s);
    int32_t best = fit_best_allowed(l->core, l->service, RULE_PLACE, l->d);
    for (int32_t i = l->s->member_first;
         i < l->s->member_first + l->s->member_count && l->core->at_ms < end_ms; i++) {
        const struct member *m = core_member(l->core, i);
        const struct node *node = core_node(l->core, m->node);
        bool is_pending = !m->is_known || (verdict_needs_reach(l->core, l->s) &&
                                           node_standing(node) == STANDING_SILENT);
        if (!is_pending || (best != NONE && m->priority <= core_member(l->core, best)->priority))
            continue;
        rule_wake(l->d, end_ms);
        rule_decide(l->d, l->trace, RULE_WAITING, "waiting for the first results from %s",
                    node->name);
        return true;
    }
    rule_pass(l->trace, RULE_WAITING, "all members have been checked");
    int32_t last = ledger_was_moved_by(l->s, RULE_STOPPED) ? ledger_goal(l->s).origin : NONE;
    if (last != NONE && core_is_fit(l->core, last, NULL) && fit_is_ready(l->core, last))
        return want(l, last, _("it was stopped there"));
    if ((best == NONE || (last != NONE && ledger_is_busy(core_member(l->core, last)))) &&
        reasons_await_instances(l->core, l->service, l->trace, l->d))
        return true;
    return want(l, best, _("the best fit member"));
}

/* ---------------------------------------------------------------- groups */

/* A further try would look like a recovery, and begin the wait of rule 35 again. */
static bool has_given_up(const struct look *l, int32_t place)
{
    int64_t until_ms = core_member_more(l->core, core_member(l->core, place))->avoid_until_ms;
    return l->head->rule == RULE_SITE_WAIT &&
           until_ms + service_settings(l->head)->site_wait_ms > l->core->at_ms;
}

/* What an operator has done with the head also goes for the follower. A head that has returned to a
 * node in maintenance takes its followers along. */
static bool is_away_from_head(struct look *l)
{
    int32_t place = order_place_of_group(l->core, l->service);
    char reason[TEXT_SIZE], why[LINE_SIZE];
    if (l->head == l->s)
        return false;
    if (ledger_is_moving(l->head) || l->head->active == NONE) {
        rule_decide(l->d, l->trace, RULE_TOGETHER, "it follows %s, which %s", service_name(l->head),
                    ledger_is_moving(l->head) ? _("is being moved") : _("has no active member"));
        return true;
    }
    if (place != NONE && place == l->s->active) {
        rule_pass(l->trace, RULE_TOGETHER, "it is where %s is", service_name(l->head));
        return false;
    }
    text_copy(reason, sizeof(reason),
              place == NONE ? _("it has no member there") : _("it could not be started again"));
    if (place == NONE || has_given_up(l, place) ||
        (!core_is_fit(l->core, place, reason) &&
         !(ledger_was_moved_by(l->head, RULE_TOGETHER) && fit_can_return(l->core, place)))) {
        rule_decide(l->d, l->trace, RULE_NO_CANDIDATE,
                    "%s is on %s, where this service is not fit, because %s", service_name(l->head),
                    core_node_of(l->core, l->head->active)->name, reason);
        return true;
    }
    if (plan_goal(l->core, head_of(l), NULL, &(struct decision){.wake_ms = NEVER_MS}) ==
        ACTION_SET_GOAL) {
        rule_decide(l->d, l->trace, RULE_TOGETHER, "it follows %s, which %s", service_name(l->head),
                    _("is being moved"));
        return true;
    }
    if (!ledger_was_moved_by(l->head, RULE_OPERATOR))
        l->wish.holds |= HOLD_MANY;
    text_format(why, sizeof(why), _("%s is there"), service_name(l->head));
    return want(l, place, why);
}

/* Returns why a follower cannot be active on the node of its head, or NULL. */
static const char *find_misfit(const struct look *l, char text[TEXT_SIZE])
{
    int32_t place = order_place_of_group(l->core, l->service);
    if (place == NONE)
        return _("it has no member there");
    const struct member *m = core_member(l->core, place);
    if (core_member_more(l->core, m)->avoid_until_ms > l->core->at_ms || has_given_up(l, place))
        return _("it could not be started again");
    if (l->s->run == RUN_EVERYWHERE && m->verdict == STATE_CRITICAL && !ledger_is_busy(m) &&
        !decide_can_restart(l->core, place))
        return verdict_explain_member(l->core, place, text);
    return fit_has_room(l->core, place, text) ? NULL : text;
}

/* One that serves elsewhere meanwhile makes that a planned move. */
static bool is_stranded(struct look *l)
{
    char text[TEXT_SIZE];
    const char *misfit = find_misfit(l, text);
    if (misfit == NULL || find_other(l) == NONE ||
        order_find_missing(l->core, l->service, NONE, l->d).service != NONE)
        return false;
    if (l->s->active != NONE)
        l->wish.rule = RULE_TOGETHER;
    return fail_over(l, misfit);
}

/* The head has left in order, and can as well return to a follower that cannot leave. */
static bool is_left_behind(struct look *l)
{
    struct decision unused = {.wake_ms = NEVER_MS};
    char why[LINE_SIZE];
    if (l->s->active == NONE || !node_is_reached(node_of(l)) ||
        order_is_urgent(l->core, l->service, NONE, RULE_TOGETHER))
        return false;
    int32_t origin = dependency_member_on(l->core, head_of(l), active_of(l)->node);
    bool is_stuck =
        ledger_has_failed_stop(l->s) ||
        order_is_blocked(l->core, l->service,
                         holds_stop_terms(l->core, l->service, NONE, RULE_TOGETHER), NULL, &unused);
    text_format(why, sizeof(why), _("%s belongs with it, and could not be stopped"),
                service_name(l->s));
    return is_stuck && origin != NONE && fit_can_return(l->core, origin) && want(l, origin, why);
}

static bool is_not_apart(struct look *l)
{
    char why[LINE_SIZE];
    for (int32_t i = NONE;
         (i = dependency_next(l->core, l->service, DEPENDENCY_APART, i)) != NONE;) {
        if (ledger_is_moving(core_service(l->core, i)) ||
            !dependency_is_on(l->core, i, active_of(l)->node) || find_other(l) == NONE)
            continue;
        text_format(why, sizeof(why), _("%s is active on this node, and both must be apart"),
                    service_name(core_service(l->core, i)));
        return want(l, find_other(l), why);
    }
    return false;
}

/* ---------------------------------------------------------------- failures */

/* An obstacle must not keep the other reasons from helping. */
static bool must_return(struct look *l)
{
    struct decision attempt = *l->d;
    struct wish wish = l->wish;
    wish.target = way_back_find_for_group(l->core, l->service);
    bool is_failback = planned_move_find_routed(l->core, l->service) != NONE;
    if (wish.target == NONE)
        return false;
    wish.holds = l->wish.holds |= is_failback ? HOLD_MANY | HOLD_HOLD_DOWN : 0;
    wish.trace = NULL;
    wish.d = &attempt;
    if ((l->s->active == NONE ||
         !decide_is_held(l->core, active_of(l)->node, l->service, NULL, &attempt)) &&
        !holds_apply(&wish))
        return want(l, wish.target,
                    is_failback ? _("its provider fails, and clients still arrive there")
                                : _("the planned move is undone, because its provider has failed"));
    rule_wake(l->d, attempt.wake_ms);
    rule_pass(l->trace, RULE_PROVIDER, "it cannot return to %s yet: %s",
              core_node_of(l->core, wish.target)->name, attempt.text);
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
    return decide_is_held(l->core, active_of(l)->node, l->service, l->trace, l->d);
}

/* The member is not to blame for the lapse, so it goes on unless its stop fails. */
static bool has_expired(struct look *l)
{
    const char *why = _("its node has stopped it, because the lease of its role expired");
    if (!role_lease_has_expired(l->core, l->s->active) || !node_is_reached(node_of(l)))
        return false;
    if (core_member_more(l->core, active_of(l))->failed_stops == 0 || l->head != l->s ||
        find_other(l) == NONE)
        return want(l, l->s->active, why);
    l->wish.rule = RULE_MOVE;
    l->wish.holds = HOLDS_OF_LOSS;
    return want(l, find_other(l), why);
}

bool reasons_is_silent(const struct core *core, int32_t member, bool has_lease, struct decision *d)
{
    const struct node *node = core_node_of(core, member);
    int64_t due_ms = node->reach_since_ms + SILENT_MS;
    if (!node->is_silent || !node_is_unreachable(node) || node->keeping == KEEPING_YES ||
        (has_lease && node->keeping == KEEPING_UNSEEN) ||
        core_member(core, member)->verdict != STATE_UNKNOWN)
        return false;
    if (core->at_ms < due_ms)
        rule_wake(d, due_ms);
    return core->at_ms >= due_ms;
}

static bool is_lost(struct look *l)
{
    bool has_lease = l->s->vips != NONE || role_lease_of(l->core, l->s) != NULL;
    return (address_loss_is_certain(l->core, l->service, l->trace, l->d) ||
            (reasons_is_silent(l->core, l->s->active, has_lease, l->d) && find_other(l) != NONE)) &&
           fail_over(l, has_lease ? _("its addresses expired with their leases")
                                  : _("its node is down"));
}

static bool is_redefined(struct look *l)
{
    return ledger_is_outdated(l->core, l->s->active) && service_has_stop(l->s) &&
           node_is_reached(node_of(l)) &&
           (!l->s->is_clone || plan_may_renew(l->core, l->s->active, l->d)) &&
           want(l, l->s->active, _("its definition has changed"));
}

bool reasons_has_heir(const struct core *core, int32_t member, int32_t other)
{
    return restart_is_halting(core, member) && other != NONE &&
           order_find_going_on(core, core_member(core, other)->service,
                               core_member(core, other)->node)
                   .service == NONE;
}

static bool is_halted(struct look *l)
{
    return l->s->is_clone && !l->s->can_promote &&
           reasons_has_heir(l->core, l->s->active, find_other(l)) &&
           want(l, find_other(l), _("its instance is stopped there"));
}

static bool is_drained(struct look *l)
{
    bool is_leaving = shutdown_drains(l->core, node_of(l));
    if (!is_leaving && !node_of(l)->in_maintenance) {
        rule_pass(l->trace, RULE_DRAIN, "%s is not in maintenance", node_of(l)->name);
        return false;
    }
    l->wish.holds |= is_leaving ? HOLD_ANSWER : 0;
    return want(l, find_other(l),
                is_leaving ? _("its node is shutting down") : _("its node is in maintenance"));
}

/* A primary boots as a standby, which is no flapping. */
static bool is_read_only(struct look *l)
{
    if (!works(l) || !replication_is_read_only(l->core, l->service))
        return false;
    bool is_back = node_is_reached(node_of(l)) &&
                   node_of(l)->reach_since_ms > replication_of(l->core, l->service)->promoted_ms;
    if (!is_back || !promotion_can_stay(l->core, l->service) ||
        !move_limits_slow_down(l->core, l->s, NULL, &(struct decision){.wake_ms = NEVER_MS}))
        return fail_over(l, _("the primary is read-only"));
    l->wish.rule = RULE_PROBE_FIRST;
    l->wish.holds = HOLDS_IN_PLACE | HOLD_MANY;
    return want(l, l->s->active, _("its node has restarted"));
}

static bool has_lost_role(struct look *l)
{
    if (!works(l) || !probe_has_lost_role(l->core, l->s->active) || !node_is_reached(node_of(l)))
        return false;
    /* The end of its lease would stop a member that has booted as a master. */
    if (role_lease_of(l->core, l->s) != NULL)
        l->wish.rule = RULE_ROLE_LEASE;
    return want(l, l->s->active, _("its node has restarted"));
}

/* A restart comes first, and what holds that may hold the move as well. */
static bool has_failed(struct look *l)
{
    struct decision restart;
    char text[TEXT_SIZE];
    if (active_of(l)->verdict != STATE_CRITICAL)
        return false;
    verdict_explain_member(l->core, l->s->active, text);
    if (l->is_own)
        rule_pass(l->trace, RULE_UNKNOWN, "%s", text);
    plan_decide_restart(l->core, l->s->active, l->is_own ? l->trace : NULL, &restart);
    rule_wake(l->d, restart.wake_ms);
    if (!restart.acts && !decide_is_general(restart.rule) && !ledger_is_busy(active_of(l)))
        return fail_over(l, text);
    if (l->is_own)
        rule_decide(l->d, NULL, restart.rule, "%s", restart.text);
    return l->is_own;
}

/* Rules 8 and 43: a last resort may not work at all, so it is left when the old holder does. */
static bool is_unmeasured(struct look *l)
{
    int32_t origin = fit_find_origin(l->core, l->s);
    char text[TEXT_SIZE];
    if (active_of(l)->verdict != STATE_UNKNOWN)
        return false;
    const struct node *node = node_of(l);
    verdict_explain_member(l->core, l->s->active, text);
    if (origin != NONE && node_is_reached(node) && core_is_fit(l->core, origin, NULL) &&
        fit_is_ready(l->core, origin))
        return want(l, origin, text);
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
    text_format(why, sizeof(why), _("%s cannot have %s"), node_of(l)->name,
                core_vip(l->core, vip)->address);
    if (find_other(l) != NONE && fit_is_ready(l->core, find_other(l)))
        return want(l, fit_best_allowed(l->core, head_of(l), RULE_DENIED, l->d), why);
    rule_pass(l->trace, RULE_DENIED, "%s, and no other member is ready", why);
    return false;
}

/* No restart of the service would bring its route back. */
static bool is_unannounced(struct look *l)
{
    for (int32_t i = l->s->vips; i != NONE; i = core_vip(l->core, i)->next) {
        const char *fault = bgp_vip_fault(l->core, core_vip(l->core, i));
        if (fault == NULL)
            continue;
        want(l, fit_best_announcer(l->core, core_vip(l->core, i)), fault);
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

static bool has_better_member(struct look *l)
{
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
    return want(l, best, _("the drain of its site has ended"));
}

static bool fails_back(struct look *l)
{
    const struct service_more *more = core_service_more(l->core, l->s);
    const struct service_settings *settings = service_settings(l->s);
    int64_t due_ms = more->better_since_ms + settings->failback_after_ms;
    char wait[32];
    if (more->better == NONE || !l->s->failback_auto)
        return false;
    if (more->moved_ms > 0 && more->moved_ms + settings->hold_down_ms > due_ms)
        due_ms = more->moved_ms + settings->hold_down_ms;
    if (due_ms <= l->core->at_ms)
        return want(l, more->better, _("it was fit for long enough"));
    rule_wake(l->d, due_ms);
    rule_decide(l->d, l->trace, RULE_HEALTHY,
                "%s works; the service returns to %s in %s, if that stays fit", node_of(l)->name,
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
    if (better != NONE)
        rule_decide(l->d, l->trace, RULE_FAILBACK_MANUAL,
                    "%s has the higher priority and is fit; failback is manual",
                    core_node_of(l->core, better)->name);
    else
        rule_decide(l->d, l->trace, RULE_HEALTHY,
                    l->s->is_observed && l->s->vips != NONE ? "%s is %s; Ephor only observes it"
                                                            : N_("%s is %s"),
                    node_of(l)->name, _(state_name(active_of(l)->verdict)));
    return true;
}

/* ---------------------------------------------------------------- the table */

const struct reason plan_reasons[] = {
    {RULE_STOPPED, OF_UNPLACED | OF_PLACED,
     HOLD_FAILED_STOP | HOLD_PAUSE | HOLD_OLD_NODE | HOLD_USERS, is_stopped},
    {RULE_ORDERED, OF_UNPLACED, 0, awaits_order},
    {RULE_IN_PLACE, OF_UNPLACED | OF_PLACED, 0, is_in_place},
    {RULE_TOGETHER, OF_UNPLACED | OF_FOLLOWER, HOLDS_OF_ALL | HOLD_BASE | HOLD_OLD_NODE,
     is_away_from_head},
    {RULE_PROVIDER, OF_UNPLACED | OF_HEAD, HOLDS_OF_ALL | HOLD_PAUSE | HOLD_OLD_NODE, must_return},
    {RULE_PLACE, OF_UNPLACED, HOLDS_IN_PLACE, has_no_place},
    {RULE_PAUSED, OF_PLACED, 0, is_held},
    {RULE_ROLE_LEASE, OF_PLACED, HOLDS_IN_PLACE, has_expired},
    {RULE_OUT_OF_REACH, OF_PLACED | OF_NEAR_GROUP, HOLDS_OF_LOSS, is_lost},
    {RULE_DRAIN, OF_HEAD, HOLDS_OF_PLAN, is_drained},
    {RULE_DEPENDENCY, OF_HEAD, HOLDS_OF_ALL, is_halted},
    {RULE_REDEFINED, OF_PLACED, HOLDS_IN_PLACE, is_redefined},
    {RULE_MOVE, OF_PLACED, HOLDS_OF_FAILURE, is_read_only},
    {RULE_PROBE_FIRST, OF_PLACED, HOLDS_IN_PLACE, has_lost_role},
    {RULE_MOVE, OF_PLACED | OF_NEAR_GROUP, HOLDS_OF_FAILURE, has_failed},
    {RULE_BETTER_MEMBER, OF_PLACED, HOLDS_OF_TRIAL, is_unmeasured},
    {RULE_TOGETHER, OF_ABSENT_GROUP, HOLDS_OF_PLAN, is_left_behind},
    {RULE_MOVE, OF_ABSENT_GROUP, HOLDS_OF_FAILURE, is_stranded},
    {RULE_TOGETHER, OF_HEAD, HOLDS_OF_PLAN, is_not_apart},
    {RULE_DENIED, OF_HEAD | OF_NEAR_GROUP, HOLDS_OF_FAILURE, is_denied},
    {RULE_UNANNOUNCED, OF_HEAD | OF_NEAR_GROUP, HOLDS_OF_TRIAL, is_unannounced},
    {RULE_ADDRESS_CHECK, OF_HEAD, HOLDS_OF_TRIAL, fails_address_check},
    {RULE_BETTER_MEMBER, OF_HEAD, HOLDS_OF_TRIAL, has_better_member},
    {RULE_SITE_RETURN, OF_HEAD, HOLDS_OF_PLAN, returns_to_site},
    {RULE_FAILBACK, OF_HEAD, HOLDS_OF_PLAN | HOLD_MOVES, fails_back},
    {RULE_HEALTHY, OF_PLACED, 0, stays},
};
