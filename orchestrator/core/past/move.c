/* The machine for the move of a service. Each phase has a deadline or waits for another machine,
 * and a defined outcome. In this order, the ones in brackets only where the policy asks for them or
 * something is in the way:
 *
 *   STEADY -> [PREPARING] -> [CLEARING] -> [STOPPING] -> [ISOLATING] -> [FENCING] -> RELEASING ->
 *   [COMPARING] -> [ARMING] -> [ACQUIRING_FIRST] -> [STARTING] -> ACQUIRING -> [VERIFYING] ->
 * STEADY
 *
 * WAIT-OUT: no grant to another node before every address of the service is FREE again, and FREE
 * comes only from a confirmed release, from the certain end of the lease, or from the node being
 * off. FENCE-FIRST: nothing is started before the end on the old node is confirmed or certain. */
#include "orchestrator/core/past/move.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/addresses/foreign_address.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/causes.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/past/decide.h"
#include "orchestrator/core/past/group_stop.h"
#include "orchestrator/core/past/move_guards.h"
#include "orchestrator/core/past/restart_order.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/verdict.h"

/* ---------------------------------------------------------------- the end, and the beginning */

static void begin_acquire(struct core *core, struct service *s, enum phase phase)
{
    move_set_phase(core, s, phase, vip_acquire_ms(core, s));
}

static void begin_start(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    move_set_active(core, s, s->target);
    unconfirmed_stop_forget(core, s->target);
    replication_note_promotion(core, service);
    if (!service_has_start(s)) {
        begin_acquire(core, s, PHASE_ACQUIRING);
        return;
    }
    s->order = core->index;
    move_set_phase(core, s, PHASE_STARTING,
                   (int64_t)service_settings(s)->start_timeout_ms + ORDER_SLACK_MS);
    journal_add(effects, SEVERITY_INFO, EVENT_ORDER, service_name(s), "%s it on %s",
                s->run == RUN_ACTIVE ? "start" : "promote", core_node_of(core, s->target)->name);
}

static void begin_release(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    int32_t keeps = s->target == NONE ? NONE : core_member(core, s->target)->node;
    move_set_phase(core, s, PHASE_RELEASING, NEVER_MS);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        if (vip->phase != VIP_FREE && (vip->holder != keeps || vip->phase == VIP_LOST))
            vip_release(core, vip, effects);
    }
}

/* It is certain that it does not run on the old node any more. */
static void stop_done(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->target == NONE)
        move_set_active(core, s, NONE);
    begin_release(core, service, effects);
}

/* It goes on without the word of the old node. */
static void stop_assumed(struct core *core, int32_t service, struct effects *effects)
{
    unconfirmed_stop_note(core, core_service(core, service)->from);
    stop_done(core, service, effects);
}

/* A requested move keeps is_stop_failed only if a person has declared the service stopped. */
static void begin_stop(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    bool is_stopped = s->cause == RULE_OPERATOR && s->is_stop_failed;
    s->is_stop_failed = false;
    move_compare_reset(core, service);
    if (is_stopped && s->from != NONE && service_has_stop(s))
        unconfirmed_stop_note(core, s->from);
    if (s->from == NONE || !service_has_stop(s) || is_stopped || probe_is_repromoting(s)) {
        stop_done(core, service, effects);
        return;
    }
    if (s->order != core->index) /* the decision was told earlier */
        journal_add(effects, SEVERITY_INFO, EVENT_ORDER, service_name(s), "%s it on %s",
                    s->run == RUN_ACTIVE ? "stop" : "demote", core_node_of(core, s->from)->name);
    s->order = core->index;
    move_set_phase(core, s, PHASE_STOPPING,
                   (int64_t)service_settings(s)->stop_timeout_ms + ORDER_SLACK_MS);
}

/* What requires it is stopped before it is, unless a restart has left that running. */
static void begin_clear(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (dependency_is_cleared(core, service) || (s->cause == RULE_ORDERED && s->from == NONE))
        begin_stop(core, service, effects);
    else
        move_set_phase(core, s, PHASE_CLEARING, dependency_clear_ms(core, service));
}

void move_begin(struct core *core, int32_t service, int32_t target, enum rule cause,
                const char *why, struct effects *effects)
{
    struct service *s = core_service(core, service);
    PRE(s->phase == PHASE_STEADY && (target != NONE || s->active != NONE));
    if (cause == RULE_OPERATOR && s->active != NONE && decide_is_stuck(core, service))
        s->is_stop_failed = true;
    else if (cause != RULE_OPERATOR)
        s->is_stop_failed = false;
    site_note_move(core, s, cause);
    planned_move_note(core, service, cause);
    s->from = s->active;
    isolation_forget(core, s);
    s->target = target;
    s->cause = (uint8_t)cause;
    s->order = core->index;
    core->moves += s->from != NONE && target != NONE;
    if (s->from != NONE && target != NONE &&
        (core->rules < RULES_SAFE || cause == RULE_MOVE || cause_has(cause, MOVE_IS_TRIAL) ||
         cause == RULE_DENIED))
        move_date(core, s);
    move_limits_spend(core, service);
    move_look_around(core, target);
    move_report_decision(core, s, why, effects);
    if (s->is_observed) {
        move_observe(core, service);
        if (s->from == NONE)
            instances_note_placement(core, service, effects);
    } else if (service_settings(s)->before_timeout_ms > 0 && target != NONE) {
        move_set_phase(core, s, PHASE_PREPARING,
                       (int64_t)service_settings(s)->before_timeout_ms + ORDER_SLACK_MS);
    } else {
        begin_clear(core, service, effects);
    }
}

/* ---------------------------------------------------------------- what goes wrong */

static void note_failure(struct core *core, const struct service *s, const char *why,
                         struct effects *effects)
{
    journal_add(effects, SEVERITY_ERROR, EVENT_SERVICE, service_name(s), "%s did not take over: %s",
                core_node_of(core, s->target)->name, why);
    core_change_member(core, core_member(core, s->target))->avoid_until_ms = core->at_ms + AVOID_MS;
}

static void drop_target(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    probe_note_dropped_target(core, service);
    move_look_around(core, s->target);
    s->target = NONE;
    stop_done(core, service, effects);
}

/* It was not started there, so there is nothing to stop: the node may lack for that what it lacked
 * for a start, and is not to be switched off because of it. */
static void give_up_unstarted(struct core *core, int32_t service, const char *why,
                              struct effects *effects)
{
    note_failure(core, core_service(core, service), why, effects);
    drop_target(core, service, effects);
}

/* A service that was to be started there may run there: it is stopped first, as if it were moved
 * away. */
void move_give_up(struct core *core, int32_t service, const char *why, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->phase == PHASE_ACQUIRING_FIRST) {
        give_up_unstarted(core, service, why, effects);
        return;
    }
    note_failure(core, s, why, effects);
    move_set_active(core, s, s->target);
    s->from = s->active;
    isolation_forget(core, s);
    s->target = NONE;
    s->is_stop_failed = false;
    begin_stop(core, service, effects);
}

/* Rule 16: it stays where it is. */
static void stop_failed(struct core *core, int32_t service, const char *why,
                        struct effects *effects)
{
    struct service *s = core_service(core, service);
    s->is_stop_failed = true;
    unconfirmed_stop_count_failure(core, core_member(core, s->from));
    core->moves++;
    move_date(core, s); /* the next try has to wait */
    move_look_around(core, s->target);
    s->target = NONE;
    move_set_phase(core, s, PHASE_STEADY, NEVER_MS);
    journal_add(effects, SEVERITY_ERROR, EVENT_HOLD, service_name(s),
                "not moved (rule %d): the stop on %s is not confirmed (%s)", RULE_STOP_FAILED,
                core_node_of(core, s->from)->name, why);
    journal_identify(effects, RULE_STOP_FAILED, "", "");
    if (planned_move_is_blocked_by(core, service))
        move_cancel_group(core, service, effects);
}

static void stop_unconfirmed(struct core *core, int32_t service, const char *why,
                             struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->fencing == FENCING_NONE) {
        journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                    "may still run on %s (%s); the move continues, because the policy sets fencing "
                    "= \"none\"",
                    core_node_of(core, s->from)->name, why);
        stop_assumed(core, service, effects);
    } else if (core_service_more(core, s)->is_isolated) {
        stop_assumed(core, service, effects);
    } else if (s->phase == PHASE_STOPPING && move_can_isolate(core, s)) {
        move_set_phase(core, s, PHASE_ISOLATING, NEVER_MS);
        isolation_begin(core, service, why, effects);
    } else if (fence_is_worth(core, s)) {
        core->is_fence_stale = true;
        move_set_phase(core, s, PHASE_FENCING, NEVER_MS);
        journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                    "may still run on %s (%s), which has to be switched off first",
                    core_node_of(core, s->from)->name, why);
    } else {
        stop_failed(core, service, why, effects);
    }
}

/* Rule 30. Another target may please the hook; this one is not asked for again at once. */
static void hook_refused(struct core *core, int32_t service, const char *why,
                         struct effects *effects)
{
    struct service *s = core_service(core, service);
    journal_add(effects, SEVERITY_WARNING, EVENT_HOLD, service_name(s),
                "not moved to %s (rule %d, %s): %s", core_node_of(core, s->target)->name, RULE_HOOK,
                rule_name(RULE_HOOK), why);
    journal_identify(effects, RULE_HOOK, "", core_node_of(core, s->target)->name);
    move_cancel(core, s);
}

/* ---------------------------------------------------------------- phase by phase */

static bool advance_stopping(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    const struct node *node = core_node_of(core, s->from);
    bool is_over = core->at_ms >= s->deadline_ms;
    if (node->fence == FENCE_DONE)
        stop_assumed(core, service, effects);
    else if (is_over || (node->reach == REACH_DOWN && move_can_go_on(core, s)))
        stop_unconfirmed(core, service, is_over ? "no answer in time" : "its node is unreachable",
                         effects);
    else
        return false;
    return true;
}

/* A node that came back before it was switched off is asked after all. */
static bool advance_fencing(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    const struct node *node = core_node_of(core, s->from);
    if (node->fence == FENCE_DONE)
        stop_assumed(core, service, effects);
    else if (node->fence == FENCE_RUNNING)
        return false;
    else if (node->reach == REACH_UP && node->reach_since_ms >= s->since_ms)
        begin_stop(core, service, effects);
    else if (!fence_can(core, core_member(core, s->from)->node))
        stop_failed(core, service, "its node can no longer be switched off", effects);
    else
        return false;
    return true;
}

static bool advance_isolating(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    const struct node *node = core_node_of(core, s->from);
    enum isolation isolation =
        node->fence == FENCE_DONE ? ISOLATION_DONE : isolation_review(core, service, effects);
    if (node->reach == REACH_UP && node->reach_since_ms >= s->since_ms)
        begin_stop(core, service, effects);
    else if (isolation == ISOLATION_DONE)
        stop_assumed(core, service, effects);
    else if (isolation == ISOLATION_FAILED)
        stop_unconfirmed(core, service, "it could not be isolated", effects);
    else
        return false;
    return true;
}

static bool advance_releasing(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    char why[TEXT_SIZE];
    if (foreign_address_return(core, service, effects))
        return true;
    if (!move_is_released(core, service))
        return false;
    enum rival rival = move_find_rival(core, s);
    if (rival == RIVAL_PASSING)
        return false;
    if (rival == RIVAL_LASTING) { /* Rule 48 then says what is in the way. */
        drop_target(core, service, effects);
        return true;
    }
    if (s->target == NONE)
        move_set_phase(core, s, PHASE_STEADY, NEVER_MS);
    else if (move_is_old_node_back(core, s))
        begin_stop(core, service, effects);
    else if (scores_forbid(core, s->target, why))
        give_up_unstarted(core, service, why, effects);
    else if (move_compare_begin(core, service))
        return true;
    else if (role_lease_of(core, s) != NULL)
        move_set_phase(core, s, PHASE_ARMING, ROLE_ARM_MS);
    else if (move_takes_vips_first(core, s))
        begin_acquire(core, s, PHASE_ACQUIRING_FIRST);
    else
        begin_start(core, service, effects);
    return true;
}

static bool advance_comparing(struct core *core, int32_t service, struct effects *effects)
{
    if (move_is_old_node_back(core, core_service(core, service)))
        begin_stop(core, service, effects);
    else if (move_compare_end(core, service, effects))
        stop_done(core, service, effects);
    else
        return false;
    return true;
}

/* Something may have come back meanwhile that runs the service elsewhere. */
static void begin_start_with_vips(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (move_is_old_node_back(core, s))
        begin_stop(core, service, effects);
    else if (move_find_rival(core, s) != RIVAL_NONE)
        begin_release(core, service, effects);
    else if (s->phase == PHASE_ARMING && move_takes_vips_first(core, s))
        begin_acquire(core, s, PHASE_ACQUIRING_FIRST);
    else
        begin_start(core, service, effects);
}

static bool advance_arming(struct core *core, int32_t service, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    if (core_node_of(core, s->target)->reach == REACH_DOWN ||
        core_node_of(core, s->target)->fence == FENCE_DONE)
        drop_target(core, service, effects);
    else if (!role_lease_is_settled(core, s) && core->at_ms < s->deadline_ms)
        return false;
    else if (role_lease_has_expired(core, s->target))
        give_up_unstarted(core, service, "the lease of its role has expired", effects);
    else
        begin_start_with_vips(core, service, effects);
    return true;
}

static void begin_verify(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (service_settings(s)->restart_grace_ms == 0) {
        move_finish(core, service, effects);
        return;
    }
    move_set_phase(core, s, PHASE_VERIFYING, service_settings(s)->restart_grace_ms);
    verdict_ask(core, core_member(core, s->target)->checks, effects);
}

static bool advance_acquiring(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (move_has_vips(core, service)) {
        if (s->phase == PHASE_ACQUIRING_FIRST)
            begin_start_with_vips(core, service, effects);
        else
            begin_verify(core, service, effects);
        return true;
    }
    if (core->at_ms >= s->deadline_ms) {
        move_give_up(core, service, "it did not confirm its addresses in time", effects);
        return true;
    }
    bool granted = false;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        if (site_vip_is_unused(core, vip))
            continue;
        if ((vip->phase == VIP_FREE && vip_address_is_free(core, vip)) ||
            vip_wants_regrant(core, vip)) {
            vip_grant(core, vip, core_member(core, s->target)->node, effects);
            granted = true;
        } else if (core->rules >= RULES_SAFE && vip->phase == VIP_LOST) { /* during the start */
            vip_put_back(core, vip, effects);
            granted = true;
        }
    }
    return granted;
}

/* The hook after the move is waited for, unless somebody has to do something about the service. */
static bool advance_hook(struct core *core, struct service *s)
{
    if (core_service_more(core, s)->after_order != 0 &&
        core_member(core, s->target)->verdict != STATE_CRITICAL)
        return false;
    move_set_phase(core, s, PHASE_STEADY, NEVER_MS);
    return true;
}

/* It has what it needs; do the checks agree? If not, another one may do better. */
static bool advance_verifying(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    const struct member *m = core_member(core, s->target);
    char text[TEXT_SIZE];
    if (ledger_awaits_hook(core, s))
        return advance_hook(core, s);
    if (m->verdict <= STATE_WARNING || restart_order_find_waiting(core, service) != NONE) {
        move_finish(core, service, effects);
        return true;
    }
    if (core->at_ms < s->deadline_ms)
        return false;
    if (m->verdict == STATE_CRITICAL && fit_best(core, service, s->target) != NONE &&
        move_may_try_another(core, s)) {
        budget_spend(&core_change_service(core, s)->moves, core->at_ms);
        move_give_up(core, service, verdict_explain_member(core, s->target, text), effects);
        return true;
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                "its checks have not confirmed yet that it works on %s; %s",
                core_node_of(core, s->target)->name, verdict_explain_member(core, s->target, text));
    move_finish(core, service, effects);
    return true;
}

bool move_advance(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    bool is_over = core->at_ms >= s->deadline_ms;
    if (move_is_target_off(core, s)) {
        move_give_up(core, service, "it was switched off", effects);
        return true;
    }
    switch ((enum phase)s->phase) {
    case PHASE_STEADY:
        return false;
    case PHASE_PREPARING:
        if (is_over) {
            journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, service_name(s),
                        "the hook before the move did not end in time; the move continues");
            begin_clear(core, service, effects);
        }
        return is_over;
    case PHASE_CLEARING:
        if (is_over && planned_move_awaits_stop(core, service)) {
            s->deadline_ms = core->at_ms + CLEAR_SLACK_MS;
            return false;
        }
        if (s->cause == RULE_RESTART_FIRST ? restart_order_waits(core, service, &s->deadline_ms)
                                           : !is_over && !dependency_is_cleared(core, service))
            return false;
        begin_stop(core, service, effects);
        return true;
    case PHASE_STOPPING:
        return advance_stopping(core, service, effects);
    case PHASE_ISOLATING:
        return advance_isolating(core, service, effects);
    case PHASE_ARMING:
        return advance_arming(core, service, effects);
    case PHASE_FENCING:
        return advance_fencing(core, service, effects);
    case PHASE_RELEASING:
        return advance_releasing(core, service, effects);
    case PHASE_COMPARING:
        return advance_comparing(core, service, effects);
    case PHASE_STARTING:
        if (is_over)
            move_give_up(core, service, "the start command did not end in time", effects);
        return is_over;
    case PHASE_ACQUIRING_FIRST:
    case PHASE_ACQUIRING:
        return advance_acquiring(core, service, effects);
    case PHASE_VERIFYING:
        return advance_verifying(core, service, effects);
    case PHASE_WAITING:
    case PHASE_READING:
    case PHASE_COUNT:
        break;
    }
    NEVER("a phase that is none");
}

/* ---------------------------------------------------------------- outcomes */

/* The hook before a move refuses it by its exit status alone. */
static void before_ended(struct core *core, int32_t service, const struct fact *f,
                         struct effects *effects)
{
    if (f->outcome.result == RESULT_FAILED)
        hook_refused(core, service, f->outcome.text, effects);
    else
        begin_clear(core, service, effects);
}

bool move_outcome(struct core *core, int32_t service, const struct fact *f, struct effects *effects)
{
    struct service *s = core_service(core, service);
    enum order_kind kind = f->outcome.kind;
    bool is_done = f->outcome.result == RESULT_DONE;
    if (move_end_after_hook(core, s, f, effects))
        return true;
    if (!move_awaits_outcome(core, s, f))
        return false;
    move_report_outcome(s, f, effects);
    if (kind == ORDER_BEFORE)
        before_ended(core, service, f, effects);
    else if (s->phase == PHASE_STOPPING && is_done)
        stop_done(core, service, effects);
    else if (s->phase == PHASE_STOPPING)
        stop_unconfirmed(core, service, f->outcome.text, effects);
    else if (is_done)
        begin_acquire(core, s, PHASE_ACQUIRING);
    else if (f->outcome.result == RESULT_DECLINED)
        give_up_unstarted(core, service, f->outcome.text, effects);
    else
        move_give_up(core, service, f->outcome.text, effects);
    return true;
}
