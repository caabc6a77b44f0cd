/* The rules for a service, in the order in which they are looked at. */
#include "orchestrator/core/past/decide.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/addresses/foreign_address.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/past/decide_ties.h"
#include "orchestrator/core/past/restart_order.h"
#include "orchestrator/core/past/spread.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/rules/address_check.h"
#include "orchestrator/core/rules/address_loss.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/target_node.h"
#include "orchestrator/core/rules/way_back.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

/* Rule 5 in words: nobody is fit, and why not each. */
static void settle_no_candidate(const struct core *core, int32_t service, int32_t except,
                                struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    char text[LINE_SIZE];
    if (fit_explain_none(core, s, except, text)[0] == '\0')
        rule_decide(d, trace, RULE_NO_CANDIDATE, "no other member is fit");
    else
        rule_decide(d, trace, RULE_NO_CANDIDATE, "no other member is fit, because %s", text);
}

/* ---------------------------------------------------------------- where a service belongs */

/* What has no node, or one that is gone, does not wait for rule 21. */
static bool may_replace(const struct core *core, int32_t service, struct rule_trace *trace,
                        struct decision *d)
{
    return core->rules < RULES_SAFE ? decide_is_automatic(core, service, trace, d)
                                    : decide_is_allowed(core, service, trace, d);
}

/* Addresses move at once; what is stopped or started may have to wait. */
static bool has_turn(const struct core *core, const struct service *s, int32_t target,
                     struct rule_trace *trace, struct decision *d)
{
    return !activity_moves_by_command(s) ||
           command_limit_has_room(core, core_member(core, target)->node, trace, d);
}

/* Clients are still served while a planned move waits. */
static bool may_move_as_planned(const struct core *core, int32_t service, int32_t target,
                                struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (!decide_can_leave(core, service, trace, d) || !decide_is_automatic(core, service, trace, d))
        return false;
    if (core->rules < RULES_MANY_ADDRESSES)
        return true;
    return activity_moves_by_command(s) ? has_turn(core, s, target, trace, d)
                                        : command_limit_may_hand_over(core, trace, d);
}

/* Rules 4, 5 and 18: there is no active member. */
static void decide_place(const struct core *core, int32_t service, struct rule_trace *trace,
                         struct decision *d)
{
    const struct service *s = core_service(core, service);
    int64_t end_ms = fit_waiting_end_ms(core, s);
    int32_t best = fit_best_allowed(core, service, RULE_PLACE, d);
    if (core->at_ms < end_ms) {
        for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
            const struct member *m = core_member(core, i);
            const struct node *node = core_node(core, m->node);
            bool is_pending =
                !m->is_known || (verdict_needs_reach(core, s) && node->reach == REACH_UNKNOWN);
            if (is_pending && (best == NONE || m->priority > core_member(core, best)->priority)) {
                rule_wake(d, end_ms);
                rule_decide(d, trace, RULE_WAITING, "waiting for the first results from %s",
                            node->name);
                return;
            }
        }
    }
    if (best == NONE) {
        settle_no_candidate(core, service, NONE, trace, d);
        return;
    }
    rule_pass(trace, RULE_WAITING, "all members have been checked");
    if (may_replace(core, service, trace, d) && has_turn(core, s, best, trace, d))
        decide_move(core, trace, d, RULE_PLACE, best, _("the best fit member"));
}

/* If there is no other place, what is started and stopped, and has no command to restart it, is
 * started again where it is, and what leads is promoted again: its node may have come back as a
 * standby, which no restart changes. */
static int32_t again_here(const struct core *core, int32_t service, enum rule rule)
{
    const struct service *s = core_service(core, service);
    bool has_start = (s->run == RUN_ACTIVE && !s->can_restart) || s->can_promote;
    bool is_possible = rule == RULE_MOVE && has_start &&
                       (core_member(core, s->active)->verdict == STATE_CRITICAL ||
                        replication_is_read_only(core, service)) &&
                       fit_is_again(core, s->active);
    return is_possible ? s->active : NONE;
}

/* Rules 5, 10, 11, 16, 29, and 12 or 19 (`rule`): the service has to leave its active member. No
 * client waits for what is meant for flapping while its node is gone and another one answers. */
static void decide_failover(const struct core *core, int32_t service, enum rule rule,
                            const char *why, struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    int32_t head = dependency_head(core, service);
    if (head != service) {
        rule_decide(d, trace, RULE_TOGETHER, "%s; it moves with %s, if that has another fit member",
                    why, service_name(core_service(core, head)));
        return;
    }
    bool stays = rule == RULE_MOVE && promotion_can_stay(core, service);
    int32_t best = stays ? s->active : fit_best_allowed(core, service, rule, d);
    int32_t node = core_member(core, s->active)->node;
    bool is_gone = core->rules >= RULES_SAFE && rule == RULE_OUT_OF_REACH;
    if ((best == NONE || site_bars_move(core, best, rule, d)) &&
        again_here(core, service, rule) != NONE)
        best = s->active;
    if (best == NONE) {
        settle_no_candidate(core, service, s->active, trace, d);
        return;
    }
    rule_pass(trace, RULE_NO_CANDIDATE, "%s is fit", core_node_of(core, best)->name);
    if (!decide_can_leave(core, service, trace, d))
        return;
    if ((best != s->active && !target_node_has_answered(core, best, node, trace, d)) ||
        (!is_gone && move_limits_slow_down(core, s, trace, d)) ||
        !has_turn(core, s, best, trace, d))
        return;
    if (best == s->active || is_gone || decide_may_leave(core, node, trace, d))
        decide_move(core, trace, d, rule, best, why);
}

/* Rules 7, 13, 14: the active member works; is there a better one? */
static void decide_failback(const struct core *core, int32_t service, struct rule_trace *trace,
                            struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct service_more *more = core_service_more(core, s);
    char wait[32];
    if ((more->better == NONE || !s->failback_auto) &&
        (address_check_holds(core, s, trace, d) || probation_holds(core, s, trace, d)))
        return;
    if (more->better == NONE) {
        rule_decide(d, trace, RULE_HEALTHY,
                    s->is_observed && s->vips != NONE ? "%s is %s; Ephor only observes it"
                                                      : N_("%s is %s"),
                    core_node_of(core, s->active)->name,
                    _(state_name(core_member(core, s->active)->verdict)));
        return;
    }
    if (!s->failback_auto) {
        rule_decide(d, trace, RULE_FAILBACK_MANUAL,
                    "%s has the higher priority and is fit; failback "
                    "is manual",
                    core_node_of(core, more->better)->name);
        return;
    }
    int64_t due_ms = more->better_since_ms + service_settings(s)->failback_after_ms;
    if (more->moved_ms > 0 && more->moved_ms + service_settings(s)->hold_down_ms > due_ms)
        due_ms = more->moved_ms + service_settings(s)->hold_down_ms;
    if (due_ms > core->at_ms) {
        rule_wake(d, due_ms);
        rule_decide(d, trace, RULE_HEALTHY,
                    "%s works; the service returns to %s in %s, if that stays fit",
                    core_node_of(core, s->active)->name, core_node_of(core, more->better)->name,
                    rule_time_left(core, trace, due_ms, wait));
        return;
    }
    if (move_limits_has_none_left(core, s, trace, d))
        return;
    if (may_move_as_planned(core, service, more->better, trace, d))
        decide_move(core, trace, d, RULE_FAILBACK, more->better, _("it was fit for long enough"));
}

/* Rule 37: an operator has ended the drain of the site that it had to leave. */
static bool decide_return(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d)
{
    const struct service *s = core_service(core, service);
    uint8_t site = site_of_return(core, s);
    if (site == NO_SITE || dependency_head(core, service) != service)
        return false;
    int32_t best = fit_best_near(core, service, s->active, site);
    if (best == NONE || core_node_of(core, best)->site != site || !fit_is_ready(core, best))
        rule_decide(d, trace, RULE_SITE_RETURN,
                    "it returns to site %s when a member there is ready", site_name(core, site));
    else if (may_move_as_planned(core, service, best, trace, d))
        decide_move(core, trace, d, RULE_SITE_RETURN, best, _("the drain of its site has ended"));
    return true;
}

/* The active member still serves, so the move is a planned one, within the limits of a failover. */
static void decide_trial(const struct core *core, int32_t target, enum rule rule, const char *why,
                         struct rule_trace *trace, struct decision *d)
{
    int32_t service = core_member(core, target)->service;
    const struct service *s = core_service(core, service);
    if (!move_limits_slow_down(core, s, trace, d) &&
        may_move_as_planned(core, service, target, trace, d) &&
        decide_may_leave(core, core_member(core, s->active)->node, trace, d))
        decide_move(core, trace, d, rule, target, why);
}

static bool decide_better(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d)
{
    const struct service *s = core_service(core, service);
    char why[LINE_SIZE];
    int32_t best = address_check_find_for_group(core, service, d, why);
    enum rule rule = best == NONE ? RULE_BETTER_MEMBER : RULE_ADDRESS_CHECK;
    if (best == NONE)
        best = better_member_find(core, s->active, trace, why);
    if (best == NONE || dependency_head(core, service) != service)
        return false;
    decide_trial(core, best, rule, why, trace, d);
    return true;
}

/* Rules 8 and 43: a last resort may not work at all, so it is left when the old holder does. */
static void decide_unmeasured(const struct core *core, const struct service *s,
                              struct rule_trace *trace, struct decision *d)
{
    int32_t origin = fit_find_origin(core, s);
    char text[TEXT_SIZE];
    verdict_explain_member(core, s->active, text);
    const struct node *node = core_node_of(core, s->active);
    if (core->rules >= RULES_HEALTH && node->reach == REACH_DOWN && s->vips == NONE &&
        !s->is_observed && s->member_count > 1)
        rule_decide(d, trace, RULE_UNKNOWN,
                    "%s is unreachable, and no check has a result: if it is off, run "
                    "'ephorctl fence %s%s'",
                    node->name, node->name, node->fence_timeout_ms > 0 ? "" : " --done");
    else if (origin != NONE && node->reach == REACH_UP && core_is_fit(core, origin, NULL) &&
             fit_is_ready(core, origin))
        decide_trial(core, origin, RULE_BETTER_MEMBER, text, trace, d);
    else
        rule_decide(d, trace, RULE_UNKNOWN, "%s", text);
}

/* Rule 6: the active member's node is in maintenance, or is shutting down. */
static void decide_drain(const struct core *core, int32_t service, struct rule_trace *trace,
                         struct decision *d)
{
    const struct service *s = core_service(core, service);
    int32_t best = fit_best(core, service, s->active);
    int32_t node = core_member(core, s->active)->node;
    bool is_leaving = shutdown_drains(core, core_node(core, node));
    if (best == NONE)
        settle_no_candidate(core, service, s->active, trace, d);
    else if (may_move_as_planned(core, service, best, trace, d) &&
             (!is_leaving || target_node_has_answered(core, best, node, trace, d)))
        decide_move(core, trace, d, RULE_DRAIN, best,
                    is_leaving ? _("its node is shutting down") : _("its node is in maintenance"));
}

/* Rule 16 ends on evidence: the member works where it is and belongs there, or its node can be
 * worked on and some time has passed, so that the stop can be tried again, or it is off, or is lost
 * and can be switched off. */
static bool is_stop_failed_still(const struct core *core, int32_t service, struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (!s->is_stop_failed || s->active == NONE)
        return false;
    const struct member *active = core_member(core, s->active);
    const struct node *node = core_node(core, active->node);
    uint32_t hold_ms = service_settings(s)->hold_down_ms;
    int64_t again_ms =
        core_service_more(core, s)->moved_ms +
        unconfirmed_stop_delay_ms(core, active, hold_ms > STOP_AGAIN_MS ? hold_ms : STOP_AGAIN_MS);
    bool works = active->verdict == STATE_OK || active->verdict == STATE_WARNING;
    bool belongs = !node->in_maintenance && !shutdown_has_begun(node) &&
                   (core_service_more(core, s)->better == NONE || !s->failback_auto) &&
                   decide_ties_are_met(core, service);
    if ((works && belongs) || node->fence == FENCE_DONE)
        return false;
    bool can_be_off = node->reach == REACH_DOWN &&
                      (fence_can(core, active->node) || isolation_is_possible(core, s->active, d));
    if (can_be_off)
        return false;
    if (node->reach != REACH_UP)
        return true;
    if (core->at_ms >= again_ms)
        return false;
    rule_wake(d, again_ms);
    return true;
}

/* The service leaves with its head, if that has another place. */
static bool decide_denied(const struct core *core, int32_t service, int32_t head,
                          struct rule_trace *trace, struct decision *d)
{
    const struct service *s = core_service(core, service);
    int32_t i = address_loss_denied_vip(core, s, trace, d);
    int32_t best = i == NONE ? NONE : fit_best(core, head, core_service(core, head)->active);
    char why[LINE_SIZE];
    if (i == NONE)
        return false;
    text_format(why, sizeof(why), _("%s cannot have %s"), core_node_of(core, s->active)->name,
                core_vip(core, i)->address);
    if (best == NONE || !fit_is_ready(core, best)) {
        rule_pass(trace, RULE_DENIED, "%s, and no other member is ready", why);
        return false;
    }
    if (decide_is_automatic(core, head, trace, d))
        decide_failover(core, head, RULE_DENIED, why, trace, d);
    return true;
}

/* Rule 54: no restart of the service would bring its route back. */
static bool decide_unannounced(const struct core *core, int32_t service, struct rule_trace *trace,
                               struct decision *d)
{
    for (int32_t i = core_service(core, service)->vips; i != NONE; i = core_vip(core, i)->next) {
        const char *fault = bgp_vip_fault(core, core_vip(core, i));
        if (fault == NULL)
            continue;
        int32_t best = fit_best_announcer(core, core_vip(core, i));
        if (best != NONE)
            decide_trial(core, best, RULE_UNANNOUNCED, fault, trace, d);
        else
            rule_decide(d, trace, RULE_UNANNOUNCED, "%s, and no other member is ready", fault);
        return true;
    }
    return false;
}

static const char *explain_loss(const struct core *core, const struct service *s)
{
    return s->vips == NONE && role_lease_of(core, s) == NULL && core->rules >= RULES_HEALTH
               ? _("its node is down")
               : _("its addresses expired with their leases");
}

/* A follower that does not work where it is, and cannot be helped there, takes its head along. */
static bool decide_for_followers(const struct core *core, int32_t head, struct rule_trace *trace,
                                 struct decision *d)
{
    int32_t node = core_member(core, core_service(core, head)->active)->node;
    for (int32_t i = NONE; (i = dependency_next_follower(core, head, i)) != NONE;) {
        const struct service *s = core_service(core, i);
        char why[LINE_SIZE], text[TEXT_SIZE];
        if (restart_order_has_failed_start(core, s, node)) {
            text_format(why, sizeof(why), _("%s, which belongs with it, is down, because %s"),
                        service_name(s), _("it could not be started again"));
            if (decide_is_automatic(core, head, trace, d))
                decide_failover(core, head, RULE_MOVE, why, trace, d);
            return true;
        }
        if (s->phase != PHASE_STEADY || s->active == NONE || s->is_stop_failed ||
            core_member(core, s->active)->node != node)
            continue;
        const struct member *m = core_member(core, s->active);
        bool is_out = address_loss_is_certain(core, i, trace, d);
        if (!is_out && m->verdict != STATE_CRITICAL) {
            if (decide_denied(core, i, head, trace, d) || decide_unannounced(core, i, trace, d))
                return true;
            continue;
        }
        struct decision restart;
        decide_member(core, s->active, NULL, &restart);
        rule_wake(d, restart.wake_ms);
        if (m->step != STEP_IDLE || restart.acts || decide_is_general(restart.rule))
            continue;
        if (is_out && !may_replace(core, head, trace, d))
            return true;
        text_format(why, sizeof(why), _("%s, which belongs with it, is down, because %s"),
                    service_name(s),
                    is_out ? explain_loss(core, s) : verdict_explain_member(core, s->active, text));
        decide_failover(core, head, is_out ? RULE_OUT_OF_REACH : RULE_MOVE, why, trace, d);
        return true;
    }
    return false;
}

/* A primary boots as a standby, which is no flapping. */
static void decide_read_only(const struct core *core, int32_t service, struct rule_trace *trace,
                             struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct node *node = core_node_of(core, s->active);
    bool is_back = core->rules >= RULES_ISOLATION && node->reach == REACH_UP &&
                   node->reach_since_ms > replication_of(core, service)->promoted_ms;
    if (!decide_is_automatic(core, service, trace, d))
        return;
    if (is_back && promotion_can_stay(core, service) &&
        move_limits_slow_down(core, s, NULL, &(struct decision){.wake_ms = NEVER_MS}))
        decide_move(core, trace, d, RULE_PROBE_FIRST, s->active, _("its node has restarted"));
    else
        decide_failover(core, service, RULE_MOVE, _("the primary is read-only"), trace, d);
}

static bool decide_promote_again(const struct core *core, int32_t service, struct rule_trace *trace,
                                 struct decision *d)
{
    const struct service *s = core_service(core, service);
    if (!probe_has_lost_role(core, s->active) || core_node_of(core, s->active)->reach != REACH_UP)
        return false;
    if (decide_is_allowed(core, service, trace, d) && has_turn(core, s, s->active, trace, d))
        decide_move(core, trace, d, RULE_PROBE_FIRST, s->active, _("its node has restarted"));
    return true;
}

/* Rule 52. The member is not to blame for the lapse, so it goes on unless its stop fails. */
static bool decide_expired(const struct core *core, int32_t service, struct rule_trace *trace,
                           struct decision *d)
{
    const struct service *s = core_service(core, service);
    const char *why = _("its node has stopped it, because the lease of its role expired");
    if (!role_lease_has_expired(core, s->active) ||
        core_node_of(core, s->active)->reach != REACH_UP)
        return false;
    if (!decide_is_allowed(core, service, trace, d))
        return true;
    if (core_member_more(core, core_member(core, s->active))->failed_stops > 0)
        decide_failover(core, service, RULE_MOVE, why, trace, d);
    if (!d->acts && d->rule != RULE_WAITING && has_turn(core, s, s->active, trace, d))
        decide_move(core, trace, d, RULE_ROLE_LEASE, s->active, why);
    return true;
}

/* Nothing is under way, and it has an active member. */
static void decide_active(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct member *active = core_member(core, s->active);
    const struct node *node = core_node(core, active->node);
    char text[TEXT_SIZE];
    if (decide_is_held(core, active->node, service, trace, d) ||
        decide_expired(core, service, trace, d))
        return;
    bool is_gone = core->rules >= RULES_SAFE && address_loss_is_certain(core, service, NULL, d);
    bool is_drained = node->in_maintenance || shutdown_drains(core, node);
    if (is_drained && !is_gone && dependency_head(core, service) == service) {
        decide_drain(core, service, trace, d);
        return;
    }
    rule_pass(trace, RULE_DRAIN, "%s is not in maintenance", node->name);
    if (address_loss_is_certain(core, service, trace, d)) {
        if (may_replace(core, service, trace, d))
            decide_failover(core, service, RULE_OUT_OF_REACH, explain_loss(core, s), trace, d);
        return;
    }
    if (active->verdict == STATE_UNKNOWN) {
        /* Checks that run on a lost node have no result, but a follower may have lost its address.
         */
        if (core->rules < RULES_HEALTH || node->reach != REACH_DOWN ||
            !decide_for_followers(core, service, trace, d))
            decide_unmeasured(core, s, trace, d);
        return;
    }
    if (active->verdict != STATE_CRITICAL) {
        if (replication_is_read_only(core, service)) {
            decide_read_only(core, service, trace, d);
            return;
        }
        if (!decide_promote_again(core, service, trace, d) &&
            !decide_for_followers(core, service, trace, d) &&
            !decide_part(core, service, trace, d) &&
            !decide_denied(core, service, service, trace, d) &&
            (dependency_head(core, service) != service ||
             !decide_unannounced(core, service, trace, d)) &&
            !decide_better(core, service, trace, d) && !decide_return(core, service, trace, d))
            decide_failback(core, service, trace, d);
        return;
    }
    rule_pass(trace, RULE_UNKNOWN, "%s", verdict_explain_member(core, s->active, text));
    struct decision restart;
    decide_member(core, s->active, trace, &restart);
    rule_wake(d, restart.wake_ms);
    if (restart.acts || decide_is_general(restart.rule)) {
        int64_t wake_ms = d->wake_ms;
        *d = restart;
        d->acts = false; /* the restart is the member's own doing */
        d->wake_ms = wake_ms;
        return;
    }
    decide_failover(core, service, RULE_MOVE, text, trace, d);
}

void decide_service(const struct core *core, int32_t service, struct rule_trace *trace,
                    struct decision *d)
{
    const struct service *s = core_service(core, service);
    *d = (struct decision){.target = NONE, .wake_ms = NEVER_MS};
    if (s->is_spread) {
        spread_decide(core, service, trace, d);
        return;
    }
    if (cutover_decides(core, service, trace, d) || data_hold_decides(core, service, trace, d))
        return;
    int32_t awaited = fence_awaited(core, service);
    if (awaited != NONE) {
        fence_decide(core, awaited, trace, d);
        d->acts = false; /* that is the node's own doing */
        return;
    }
    if (s->phase != PHASE_STEADY) {
        if (!foreign_address_settles(core, service, RULE_RECOVERY_OPEN, trace, d))
            rule_decide(d, trace, RULE_RECOVERY_OPEN, "%s", phase_help(s->phase));
        return;
    }
    if (is_stop_failed_still(core, service, d)) {
        rule_decide(d, trace, RULE_STOP_FAILED,
                    "it may still run on %s: stop it there, then "
                    "'ephorctl failover %s --to NODE'",
                    core_node_of(core, s->from)->name, service_name(s));
        return;
    }
    if (s->active != NONE && core_member(core, s->active)->step != STEP_IDLE) {
        rule_decide(d, trace, RULE_RECOVERY_OPEN, "on %s, %s", core_node_of(core, s->active)->name,
                    step_help(core_member(core, s->active)->step));
        return;
    }
    if (decide_order(core, service, trace, d) || instances_decide(core, service, trace, d) ||
        decide_follow(core, service, trace, d) || way_back_decide(core, service, trace, d))
        return;
    if (s->active == NONE) {
        decide_place(core, service, trace, d);
        return;
    }
    int32_t leftover = ledger_find_leftover(core, s);
    if (leftover == NONE)
        rule_pass(trace, RULE_RECOVERY_OPEN, "no action is in progress");
    else
        rule_pass(trace, RULE_STOP_FAILED, "it may also run on %s, whose stop was never confirmed",
                  core_node_of(core, leftover)->name);
    decide_active(core, service, trace, d);
}
