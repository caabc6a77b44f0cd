#include "orchestrator/core/ledger/move_record.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/address_record.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/move_vips.h"
#include "orchestrator/core/ledger/refuge.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/recovery/steady.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

static int32_t number_of(const struct core *core, const struct service *s)
{
    return (int32_t)(s - core_service(core, 0));
}

static void open_command(struct core *core, struct service *s, enum phase phase, int64_t timeout_ms)
{
    s->order = core->index;
    move_set_phase(core, s, phase, timeout_ms + ORDER_SLACK_MS);
}

/* ---------------------------------------------------------------- goals */

static void set_target(struct core *core, struct service *s, int32_t target)
{
    move_look_around(core, s->target);
    s->target = target;
    move_look_around(core, target);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        instances_prepare_stop(core, i);
}

static bool is_flapping_cause(enum rule cause)
{
    return cause == RULE_MOVE || cause == RULE_DENIED || cause_has(cause, MOVE_IS_TRIAL);
}

/* A service that only pauses for another one does not move, so it needs no hook. */
static bool needs_hook(const struct service *s)
{
    return service_settings(s)->before_timeout_ms > 0 && s->target != NONE &&
           (s->target != s->from || s->cause != RULE_ORDERED);
}

static void set_goal(struct core *core, struct service *s, const struct decision *d,
                     struct effects *effects)
{
    int32_t service = number_of(core, s);
    bool is_requested = d->rule == RULE_OPERATOR;
    s->is_stop_failed &= d->rule == RULE_PROBE_FIRST; /* A new promotion repairs no stop. */
    s->rule = (uint8_t)d->rule;
    if (!is_requested)
        move_compare_prepare(core, service, NULL);
    move_compare_reset(core, service);
    site_note_move(core, s, d->rule);
    planned_move_note(core, service, d->rule);
    isolation_forget(core, s);
    s->from = s->active;
    s->cause = (uint8_t)d->rule;
    s->order = core->index;
    s->target = d->target;
    core->moves += s->from != NONE && s->target != NONE && d->rule != RULE_ORDERED;
    if (s->from != NONE && is_flapping_cause(d->rule))
        move_date(core, s);
    move_limits_spend(core, service);
    refuge_note_goal(core, service);
    move_report_decision(core, s, d->text, effects);
    if (s->is_observed) {
        move_observe(core, service);
        if (s->from == NONE)
            instances_note_placement(core, service, effects);
        return;
    }
    if (needs_hook(s))
        open_command(core, s, PHASE_PREPARING, service_settings(s)->before_timeout_ms);
    else
        move_set_phase(core, s, PHASE_CLEARING, NEVER_MS);
    set_target(core, s, d->target);
}

static void forget_declaration(struct core *core, int32_t member)
{
    if (member != NONE && ledger_instance_of(core, member)->is_declared)
        core_change_member(core, core_member(core, member))->instance.is_declared = false;
}

static void forget_stop(struct core *core, struct service *s)
{
    if (core_service_more(core, s)->stop_sent_ms != 0)
        core_change_service(core, s)->stop_sent_ms = 0;
}

/* No instance is active, so what was compared has to be read again. */
static void note_stopped(struct core *core, struct service *s)
{
    bool has_just_ended = ledger_progress(s) < GOAL_BETWEEN;
    move_compare_reset(core, number_of(core, s));
    forget_declaration(core, s->from);
    forget_stop(core, s);
    if (s->target == NONE)
        move_set_active(core, s, NONE);
    move_set_phase(core, s, PHASE_RELEASING, NEVER_MS);
    if (has_just_ended)
        move_compare_note_end(core, number_of(core, s));
}

static void drop_goal(struct core *core, struct service *s)
{
    probe_note_dropped_target(core, number_of(core, s));
    set_target(core, s, NONE);
    note_stopped(core, s);
}

static void return_to_origin(struct core *core, struct service *s)
{
    move_set_phase(core, s, PHASE_STEADY, NEVER_MS);
    set_target(core, s, NONE);
    forget_declaration(core, s->from);
}

static void redirect(struct core *core, struct service *s, const struct decision *d,
                     struct effects *effects)
{
    journal_add(effects, SEVERITY_INFO, EVENT_DECISION, service_name(s),
                "goes to %s instead: %s (rule %d, %s)", core_node_of(core, d->target)->name,
                d->text, d->rule, rule_name(d->rule));
    journal_identify(effects, d->rule, "", core_node_of(core, d->target)->name);
    s->cause = (uint8_t)d->rule;
    s->is_stop_failed = false;
    set_target(core, s, d->target);
    if (ledger_progress(s) == GOAL_BETWEEN)
        note_stopped(core, s);
}

/* A move that has stopped nothing costs no budget, which a failover may need. */
static void abandon(struct core *core, struct service *s, const struct decision *d,
                    struct effects *effects)
{
    /* An instance that was taken for stopped does not become the active one again. */
    bool has_stopped =
        ledger_progress(s) == GOAL_BETWEEN ||
        (s->from != NONE &&
         core_member_more(core, core_member(core, s->from))->unconfirmed_stop_ms != 0);
    enum rule cause = (enum rule)s->cause;
    journal_add(effects, cause == RULE_ORDERED ? SEVERITY_INFO : SEVERITY_WARNING, EVENT_HOLD,
                service_name(s), "%s (rule %d, %s): %s", has_stopped ? "not started" : "not moved",
                d->rule, rule_name(d->rule), d->text);
    journal_identify(effects, d->rule, "", "");
    if (!has_stopped && s->from != NONE && (is_flapping_cause(cause) || cause == RULE_FAILBACK))
        budget_refund(&core_change_service(core, s)->moves);
    if (has_stopped)
        drop_goal(core, s);
    else
        return_to_origin(core, s);
}

/* The members on nodes whose checks fail may now be the best that is left. */
static void note_failed_start(struct core *core, const struct service *s, struct effects *effects)
{
    verdict_note_run(core, s->target, true);
    if (core->critical_nodes > 0 && core_is_gathered(core, NULL, NULL))
        verdict_refresh_member(core, s->target, effects);
}

static void avoid_target(struct core *core, const struct service *s)
{
    int32_t head = dependency_head(core, number_of(core, s));
    const int32_t members[] = {
        s->target, dependency_member_on(core, head, core_member(core, s->target)->node)};
    for (int i = 0; i < 2; i++)
        if (members[i] != NONE)
            core_change_member(core, core_member(core, members[i]))->avoid_until_ms =
                core->at_ms + AVOID_MS;
    stale_service(core, head);
}

/* An instance that may have been started has to be stopped, as if the service moved away from it.
 */
static void give_up(struct core *core, struct service *s, bool may_run, const char *why,
                    struct effects *effects)
{
    journal_add(effects, SEVERITY_ERROR, EVENT_SERVICE, service_name(s), "%s did not take over: %s",
                core_node_of(core, s->target)->name, why);
    avoid_target(core, s);
    note_failed_start(core, s, effects);
    stop_request_note_failure(core, s);
    if (!may_run) {
        drop_goal(core, s);
        return;
    }
    probe_doubt_active(core, s->active);
    s->from = s->active;
    s->order = core->index;
    isolation_forget(core, s);
    set_target(core, s, NONE);
    move_set_phase(core, s, PHASE_CLEARING, NEVER_MS);
}

void move_note_failure(struct core *core, int32_t service, const char *why, struct effects *effects)
{
    struct service *s = core_service(core, service);
    give_up(core, s, ledger_progress(s) >= GOAL_STARTING, why, effects);
}

/* ---------------------------------------------------------------- the old instance */

/* It may have arrived, which matters if the service stays there after all. */
static void note_unanswered_stop(struct core *core, const struct service *s)
{
    if (core_service_more(core, s)->stop_sent_ms == 0)
        return;
    core_change_member(core, core_member(core, s->from))->instance.doubted_ms = core->at_ms;
    probe_doubt_active(core, s->from);
}

static void clear(struct core *core, struct service *s, struct effects *effects)
{
    note_unanswered_stop(core, s);
    forget_stop(core, s);
    if (s->phase == PHASE_PREPARING)
        journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, service_name(s),
                    "the hook before the move did not end in time; the move continues");
    if (ledger_progress(s) == GOAL_BETWEEN) {
        move_set_active(core, s, s->from);
        isolation_forget(core, s);
    }
    move_set_phase(core, s, PHASE_CLEARING, NEVER_MS);
}

static void stop(struct core *core, struct service *s, struct effects *effects)
{
    if (s->order != core->index) /* Otherwise this entry has told the decision. */
        journal_add(effects, SEVERITY_INFO, EVENT_ORDER, service_name(s), "%s it on %s",
                    s->run == RUN_ACTIVE ? "stop" : "demote", core_node_of(core, s->from)->name);
    /* Its node first finishes a restart that Ephor has abandoned. */
    int64_t busy_ms = restart_latest_end_ms(core, s->from) - core->at_ms;
    open_command(core, s, PHASE_STOPPING,
                 service_settings(s)->stop_timeout_ms + (busy_ms > 0 ? busy_ms : 0));
    core_change_service(core, s)->stop_sent_ms = core->at_ms;
}

static void assume_stop(struct core *core, struct service *s, const char *why,
                        struct effects *effects)
{
    if (why[0] != '\0')
        journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                    "may still run on %s (%s); the move continues, because %s",
                    core_node_of(core, s->from)->name, why,
                    s->fencing == FENCING_NONE ? "the policy sets fencing = \"none\""
                                               : "it was declared stopped");
    unconfirmed_stop_note(core, s->from);
    probe_note_assumed_stop(core, s->from);
    note_stopped(core, s);
}

static void isolate(struct core *core, struct service *s, const char *why, struct effects *effects)
{
    note_unanswered_stop(core, s);
    move_set_phase(core, s, PHASE_ISOLATING, NEVER_MS);
    isolation_begin(core, number_of(core, s), why, effects);
    move_end_promises(core, s, effects);
}

static void fence(struct core *core, struct service *s, const char *why, struct effects *effects)
{
    note_unanswered_stop(core, s);
    move_set_phase(core, s, PHASE_FENCING, NEVER_MS);
    journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                "may still run on %s (%s), which has to be switched off first",
                core_node_of(core, s->from)->name, why);
}

static void keep(struct core *core, struct service *s, const char *why, struct effects *effects)
{
    note_unanswered_stop(core, s);
    forget_stop(core, s);
    s->is_stop_failed = true;
    s->order = core->index;
    unconfirmed_stop_count_failure(core, core_member(core, s->from));
    core->moves++;
    move_date(core, s); /* The next try has to wait. */
    ledger_doubt_instance(core, s->from, effects);
    return_to_origin(core, s);
    journal_add(effects, SEVERITY_ERROR, EVENT_HOLD, service_name(s),
                "not moved (rule %d): the stop on %s is not confirmed (%s)", RULE_STOP_FAILED,
                core_node_of(core, s->from)->name, why);
    journal_identify(effects, RULE_STOP_FAILED, "", "");
}

/* Failed stops that have held up another service stay counted, or that would try again at once. */
static bool forgets_failures(const struct service *s)
{
    return s->cause != RULE_ORDERED && s->cause != RULE_TOGETHER && s->cause != RULE_PROBE_FIRST;
}

bool move_remembers_failure(const struct core *core, const struct service *s)
{
    const struct member_more *more = core_member_more(core, core_member(core, s->active));
    return s->is_stop_failed || (forgets_failures(s) && more->failed_stops > 0);
}

static void note_calm(struct core *core, struct service *s)
{
    s->is_stop_failed = false;
    if (forgets_failures(s))
        unconfirmed_stop_forget_failures(core, core_member(core, s->active));
}

/* ---------------------------------------------------------------- the new instance */

static void start(struct core *core, struct service *s, struct effects *effects)
{
    /* An instance that runs there already keeps its definition, and is renewed afterwards. */
    if (s->run == RUN_ACTIVE && !findings_show_active(core, s->target))
        ledger_forget_definition(core, s->target);
    move_set_active(core, s, s->target);
    if (!s->is_stop_failed)
        unconfirmed_stop_forget(core, s->target);
    if (service_has_start(s))
        probe_note_start(core, s->target, effects);
    replication_note_promotion(core, number_of(core, s));
    if (!service_has_start(s)) {
        move_set_phase(core, s, PHASE_ACQUIRING, vip_acquire_ms(core, s));
        return;
    }
    open_command(core, s, PHASE_STARTING, service_settings(s)->start_timeout_ms);
    journal_add(effects, SEVERITY_INFO, EVENT_ORDER, service_name(s), "%s it on %s",
                s->run == RUN_ACTIVE ? "start" : "promote", core_node_of(core, s->target)->name);
}

static void confirm(struct core *core, struct service *s, struct effects *effects)
{
    move_set_phase(core, s, PHASE_VERIFYING, service_settings(s)->restart_grace_ms);
    verdict_ask(core, core_member(core, s->target)->checks, effects);
}

static void finish(struct core *core, struct service *s, const char *doubt, struct effects *effects)
{
    if (doubt[0] != '\0')
        journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                    "its checks have not confirmed yet that it works on %s; %s",
                    core_node_of(core, s->target)->name, doubt);
    if (core_member(core, s->target)->verdict == STATE_CRITICAL && doubt[0] != '\0')
        note_failed_start(core, s, effects);
    refuge_note_arrival(core, number_of(core, s));
    move_finish(core, number_of(core, s), effects);
}

static void change_goal(struct core *core, const struct plan_step *step, struct effects *effects)
{
    struct service *s = core_service(core, step->service);
    const struct decision *d = &step->decision;
    if (step->action == ACTION_SET_GOAL) {
        set_goal(core, s, d, effects);
    } else if (step->action == ACTION_ADOPT) {
        s->rule = (uint8_t)d->rule;
        s->since_ms = core->at_ms;
        move_adopt(core, step->service, d, effects);
    } else if (step->action == ACTION_REDIRECT) {
        redirect(core, s, d, effects);
    } else if (step->action == ACTION_ABANDON) {
        abandon(core, s, d, effects);
    } else {
        if (s->phase == PHASE_VERIFYING)
            budget_spend(&core_change_service(core, s)->moves, core->at_ms);
        move_note_failure(core, step->service, d->text, effects);
    }
}

static void note_wait(struct core *core, struct service *s, const struct decision *d,
                      struct effects *effects)
{
    struct decision noted = *d;
    noted.wake_ms = NEVER_MS;
    if (ledger_is_moving(s))
        s->rule = (uint8_t)d->rule;
    else if (s->is_spread)
        address_note_decision(s, &noted, effects);
    else
        steady_note_decision(core, s, &noted, effects);
}

static void end_old_instance(struct core *core, const struct plan_step *step,
                             struct effects *effects)
{
    struct service *s = core_service(core, step->service);
    const struct decision *d = &step->decision;
    switch ((int)step->action) {
    case ACTION_CLEAR:
        clear(core, s, effects);
        break;
    case ACTION_STOP:
        stop(core, s, effects);
        break;
    case ACTION_ISOLATE:
        isolate(core, s, d->text, effects);
        break;
    case ACTION_FENCE:
        fence(core, s, d->text, effects);
        break;
    case ACTION_SKIP_STOP:
        note_stopped(core, s);
        break;
    case ACTION_ASSUME_STOP:
        assume_stop(core, s, d->text, effects);
        break;
    case ACTION_KEEP:
        keep(core, s, d->text, effects);
        break;
    default:
        NEVER("a step that ends no instance");
    }
}

static void bring_up(struct core *core, const struct plan_step *step, struct effects *effects)
{
    struct service *s = core_service(core, step->service);
    const struct decision *d = &step->decision;
    switch ((int)step->action) {
    case ACTION_RELEASE:
        move_release_vips(core, s, effects);
        break;
    case ACTION_WAIT:
        move_set_active(core, s, NONE);
        move_set_phase(core, s, PHASE_WAITING, NEVER_MS);
        break;
    case ACTION_COMPARE:
        move_compare_begin(core, step->service);
        break;
    case ACTION_ARM:
        move_set_phase(core, s, PHASE_ARMING, ROLE_ARM_MS);
        break;
    case ACTION_GRANT:
        move_grant_vips(core, s, effects);
        break;
    case ACTION_START:
        start(core, s, effects);
        break;
    case ACTION_CONFIRM:
        confirm(core, s, effects);
        break;
    case ACTION_FINISH:
        finish(core, s, d->text, effects);
        break;
    case ACTION_SETTLE:
        move_set_phase(core, s, PHASE_STEADY, NEVER_MS);
        break;
    case ACTION_CALM:
        note_calm(core, s);
        break;
    case ACTION_NOTE:
        note_wait(core, s, d, effects);
        break;
    default:
        NEVER("a step that is not one of a move");
    }
}

void move_take_step(struct core *core, const struct plan_step *step, struct effects *effects)
{
    struct service *s = core_service(core, step->service);
    if (ledger_is_waiting(s)) /* It no longer waits for its turn. */
        s->rule = RULE_ORDERED;
    if (step->action < ACTION_CLEAR)
        change_goal(core, step, effects);
    else if (step->action < ACTION_RELEASE)
        end_old_instance(core, step, effects);
    else
        bring_up(core, step, effects);
}

/* ---------------------------------------------------------------- facts */

/* A stop that was sent and has had no outcome stays ordered until its timeout. */
static void note_failed_stop(struct core *core, struct service *s, bool has_outcome)
{
    int64_t left_ms = move_stop_end_ms(core, s) - core->at_ms;
    if (has_outcome || left_ms <= 0)
        s->order = 0;
    move_set_phase(core, s, PHASE_STOPPING, left_ms > 0 ? left_ms : 0);
}

bool move_review(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->phase == PHASE_RELEASING)
        return foreign_address_return(core, service, effects);
    if (s->phase == PHASE_ISOLATING && !core_service_more(core, s)->is_isolated &&
        !node_is_off(core_node_of(core, s->from))) {
        if (isolation_review(core, service, effects) != ISOLATION_FAILED)
            return false;
        note_failed_stop(core, s, false);
        return true;
    }
    if (s->phase != PHASE_COMPARING || !move_compare_end(core, service, effects))
        return false;
    if (s->target == NONE)
        move_set_active(core, s, NONE);
    move_set_phase(core, s, PHASE_RELEASING, NEVER_MS);
    return true;
}

/* Rule 30. Another target may please the hook, so this one is not asked for again at once. */
static void end_hook(struct core *core, struct service *s, const struct fact *f,
                     struct effects *effects)
{
    const char *node = core_node_of(core, s->target)->name;
    if (f->outcome.result != RESULT_FAILED) {
        move_set_phase(core, s, PHASE_CLEARING, NEVER_MS);
        return;
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_HOLD, service_name(s),
                "not moved to %s (rule %d, %s): %s", node, RULE_HOOK, rule_name(RULE_HOOK),
                f->outcome.text);
    journal_identify(effects, RULE_HOOK, "", node);
    avoid_target(core, s);
    return_to_origin(core, s);
}

/* What a boot has started may have either definition, and must not stay behind. */
static bool may_have_either_definition(const struct core *core, const struct service *s)
{
    return s->run == RUN_ACTIVE && s->target != s->from && ledger_is_outdated(core, s->from) &&
           probe_of(core, s->from)->suspicion == SUSPICION_BOOTED;
}

bool move_take_outcome(struct core *core, int32_t service, const struct fact *f,
                       struct effects *effects)
{
    struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    bool is_done = f->outcome.result == RESULT_DONE;
    if (move_end_after_hook(core, s, f, effects))
        return true;
    if (!move_awaits_outcome(core, s, f))
        return false;
    move_report_outcome(s, f, effects);
    if (f->outcome.result != RESULT_UNKNOWN)
        forget_stop(core, s);
    if (s->phase == PHASE_PREPARING) {
        end_hook(core, s, f, effects);
    } else if (s->phase == PHASE_STOPPING && is_done && may_have_either_definition(core, s)) {
        ledger_forget_definition(core, s->from);
        stop(core, s, effects);
    } else if (s->phase == PHASE_STOPPING && is_done) {
        unconfirmed_stop_forget(core, s->from);
        probe_note_stop(core, s->from, f);
        replication_note_demotion(core, s->from);
        if (s->run == RUN_ACTIVE)
            ledger_forget_definition(core, s->from);
        note_stopped(core, s);
    } else if (s->phase == PHASE_STOPPING) {
        if (f->outcome.result == RESULT_UNKNOWN || f->outcome.result == RESULT_FAILED)
            probe_doubt_active(core, s->from);
        note_failed_stop(core, s, true);
    } else if (is_done) {
        move_await_vips(core, s);
    } else if (f->outcome.result == RESULT_FAILED && r != NULL) {
        move_compare_reset(core, service);
        open_command(core, s, PHASE_READING, 2 * (int64_t)r->position_timeout_ms);
    } else {
        give_up(core, s, f->outcome.result != RESULT_DECLINED, f->outcome.text, effects);
    }
    return true;
}
