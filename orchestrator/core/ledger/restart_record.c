#include "orchestrator/core/ledger/restart_record.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/detach.h"
#include "orchestrator/core/replication/rejoin.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

/* Each try to stop an instance of a clone interrupts the services that require it. */
enum { HALT_AGAIN_MS = 60000, QUICK_HALTS_MAX = 3, LATE_RESULT_MS = 1000 };

void restart_set_step(struct core *core, struct member *m, enum step step, int64_t limit_ms)
{
    m->step = (uint8_t)step;
    m->wake_ms = step == STEP_IDLE ? NEVER_MS : core->at_ms + limit_ms;
    if (core_member_more(core, m)->is_restart_doubtful)
        core_change_member(core, m)->is_restart_doubtful = false;
}

void restart_begin_command(struct core *core, struct member *m)
{
    int64_t timeout_ms = service_settings(core_service(core, m->service))->restart_timeout_ms;
    restart_set_step(core, m, STEP_RESTARTING, timeout_ms + ORDER_SLACK_MS);
}

int64_t restart_begin_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return m->wake_ms - ORDER_SLACK_MS -
           service_settings(core_service(core, m->service))->restart_timeout_ms;
}

int64_t restart_latest_end_ms(const struct core *core, int32_t member)
{
    const struct member_instance *instance = ledger_instance_of(core, member);
    const struct service *s = core_service(core, core_member(core, member)->service);
    return instance->is_restart_lost
               ? instance->restarted_ms + service_settings(s)->restart_timeout_ms
               : 0;
}

void restart_note_decision(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    char name[ID_SIZE], text[TEXT_SIZE], of[40] = "";
    struct member_more *more = core_change_member(core, m);
    int32_t partly =
        m->verdict == STATE_CRITICAL ? NONE : better_member_find_own_fault(core, member);
    if (core->rules >= RULES_EVIDENCE && more->tries == 0)
        more->instance.has_answered_wrongly = m->since_ms > more->instance.restarted_ms &&
                                              (s->run != RUN_ACTIVE || m->since_ms > s->since_ms) &&
                                              shared_cause_is_wrong_answer(core, member);
    more->tries += partly == NONE;
    if (more->tries <= service_settings(s)->restart_tries)
        text_format(of, sizeof(of), " of %u", service_settings(s)->restart_tries);
    budget_spend(&more->restarts, core->at_ms);
    if (partly != NONE)
        journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, journal_member(core, member, name),
                    "%srestart it (rule %d), because check %s %s", s->is_observed ? "would " : "",
                    RULE_RESTART_FIRST, core_check_name(core, core_check(core, partly)),
                    partial_write_share(core, core_check(core, partly), text));
    else
        journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, journal_member(core, member, name),
                    "%srestart it (rule %d, try %u%s), because %s", s->is_observed ? "would " : "",
                    RULE_RESTART_FIRST, more->tries, of,
                    verdict_explain_member(core, member, text));
    if (!s->is_observed)
        journal_mark(effects, DECIDED_RESTART);
}

/* A member that an operator restarts may have worked all along, so its verdict proves nothing yet.
 * It gets the whole grace, lest a slow start count as a new failure. The same holds for one that
 * fails only partly. Neither restart counts as a try, unless the member stays down. */
bool restart_has_old_verdict(const struct core *core, const struct member *m)
{
    int64_t grace_ms = service_settings(core_service(core, m->service))->restart_grace_ms;
    return core->rules >= RULES_RESTART_RECHECK && core_member_more(core, m)->tries == 0 &&
           m->since_ms < m->wake_ms - grace_ms;
}

/* The service itself reports what holds its active member. */
static void report_hold(const struct core *core, int32_t member, const struct decision *d,
                        struct effects *effects)
{
    const struct member *m = core_member(core, member);
    char name[ID_SIZE];
    if (d->rule != m->rule && decide_doubts_failure(d->rule) &&
        core_service(core, m->service)->active != member) {
        journal_add(effects, SEVERITY_INFO, EVENT_HOLD, journal_member(core, member, name),
                    "nothing is done (rule %d, %s): %s", d->rule, rule_name(d->rule), d->text);
        journal_identify(effects, d->rule, "", "");
    }
}

/* Rule 39: a backend may have returned since the last check. A restart that had to wait begins at a
 * time that has nothing to do with the checks, and would then interrupt a member that serves. */
bool restart_needs_new_result(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    bool has_waited = m->rule == RULE_ALIKE || m->rule == RULE_MANY_AT_ONCE ||
                      (m->rule == RULE_RESTART_FIRST &&
                       (core->at_ms >= m->wake_ms || core->rules >= RULES_PLANNER));
    return has_waited && shared_cause_may_lack_backend(core, member);
}

/* The step whose command this is. */
static enum step step_of(const struct service *s, enum order_kind kind)
{
    if (s->run == RUN_EVERYWHERE && (kind == ORDER_STOP || kind == ORDER_START))
        return kind == ORDER_STOP ? STEP_HALTING : STEP_RESTARTING;
    return kind == ORDER_RESTART                        ? STEP_RESTARTING
           : kind == ORDER_REJOIN                       ? STEP_REJOINING
           : kind == ORDER_DETACH                       ? STEP_DETACHING
           : kind == ORDER_STOP || kind == ORDER_DEMOTE ? STEP_STOPPING
                                                        : STEP_IDLE;
}

static void report_outcome(const struct core *core, int32_t member, const struct fact *f,
                           struct effects *effects)
{
    enum order_result result = f->outcome.result;
    char name[ID_SIZE];
    journal_add(effects, result == RESULT_DONE ? SEVERITY_INFO : SEVERITY_WARNING, EVENT_OUTCOME,
                journal_member(core, member, name), "%s: %s%s%s", order_kind_name(f->outcome.kind),
                result_name(result), f->outcome.text[0] ? ": " : "", f->outcome.text);
}

static void end_halt(struct core *core, int32_t member, bool is_done, struct effects *effects)
{
    struct member *m = core_member(core, member);
    struct member_instance *instance = &core_change_member(core, m)->instance;
    int64_t fall_ms = mass_failure_fall_ms(core, member);
    restart_set_step(core, m, STEP_IDLE, 0);
    m->rule = RULE_ORDERED;
    if (is_done) {
        *instance = (struct member_instance){.is_halted = true, .halt_again_ms = core->at_ms};
        m->has_worked = false;
        probe_note_halt(core, member);
        mass_failure_changed(core, member, fall_ms);
        return;
    }
    ledger_doubt_instance(core, member, effects);
    /* The command is not to blame for a lost node, so it is sent as soon as that is back. */
    int64_t delay_ms = node_is_unreachable(core_node(core, m->node))
                           ? 0
                           : (int64_t)HALT_AGAIN_MS << instance->failed_halts;
    int64_t most_ms = tie_walk_finds_outage(core, m->service) ? HALT_AGAIN_MS : STOP_AGAIN_MAX_MS;
    instance->halt_again_ms = core->at_ms + (delay_ms < most_ms ? delay_ms : most_ms);
    if (instance->failed_halts < FAILED_STOPS_MAX)
        instance->failed_halts++;
}

void restart_note_outage(struct core *core, int32_t service, bool begins)
{
    struct service_more *more = core_change_service(core, core_service(core, service));
    struct tie_walk walk;
    if (!begins)
        more->calm_from_ms = core->at_ms + OUTAGE_PAUSE_MS;
    if (core->at_ms < more->calm_from_ms)
        return;
    tie_walk_begin(&walk, core, service, WALK_UP);
    for (int32_t i;
         !ledger_is_moving(core_service(core, service)) && (i = tie_walk_next(&walk)) != NONE;) {
        const struct service *s = core_service(core, i);
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
            if (ledger_instance_of(core, m)->failed_halts > 0 &&
                ledger_instance_of(core, m)->halt_again_ms > core->at_ms)
                core_change_member(core, core_member(core, m))->instance.halt_again_ms =
                    core->at_ms;
    }
}

/* A person or a boot has started it again. What keeps doing so is not fought at the pace of the
 * checks. A result from just after the stop may have been on its way, and has to last. */
static bool note_own_start(struct core *core, int32_t member, int64_t *wake_ms,
                           struct effects *effects)
{
    struct member *m = core_member(core, member);
    char name[ID_SIZE];
    int64_t age_ms = m->since_ms - ledger_instance_of(core, member)->halt_again_ms;
    if (!ledger_instance_of(core, member)->is_halted || m->verdict > STATE_WARNING || age_ms < 0)
        return false;
    if (age_ms < LATE_RESULT_MS && core->at_ms < m->since_ms + RETURN_MS) {
        *wake_ms = m->since_ms + RETURN_MS;
        return false;
    }
    struct member_more *more = core_change_member(core, m);
    if (budget_used(&more->probe.stops, core->at_ms, STOP_AGAIN_MAX_MS) >= QUICK_HALTS_MAX)
        more->instance.halt_again_ms = core->at_ms + HALT_AGAIN_MS;
    budget_spend(&more->probe.stops, core->at_ms);
    more->instance.is_halted = false;
    journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, journal_member(core, member, name),
                "runs, although Ephor has not started it");
    return true;
}

static bool review_halt(struct core *core, int32_t member, struct effects *effects)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    char name[ID_SIZE];
    if (core->at_ms < m->wake_ms && !node_is_unreachable(node))
        return false;
    journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, journal_member(core, member, name),
                "stop: %s",
                node_is_unreachable(node) ? "its node is unreachable" : "no answer in time");
    end_halt(core, member, false, effects);
    return true;
}

bool restart_outcome(struct core *core, int32_t service, const struct fact *f,
                     restart_end_fn *end_restart, struct effects *effects)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (m->step == STEP_IDLE || m->step != step_of(s, f->outcome.kind) ||
            core_member_more(core, m)->order != f->outcome.order ||
            strcmp(core_node(core, m->node)->name, f->outcome.node) != 0)
            continue;
        if (m->step == STEP_HALTING) {
            report_outcome(core, i, f, effects);
            end_halt(core, i, f->outcome.result == RESULT_DONE, effects);
        } else if (m->step == STEP_STOPPING) {
            if (unconfirmed_stop_outcome(core, i, f, effects))
                probe_note_stop(core, i, f);
        } else if (m->step == STEP_DETACHING) {
            detach_outcome(core, i, f, effects);
        } else if (m->step == STEP_REJOINING) {
            rejoin_outcome(core, i, f, effects);
        } else {
            report_outcome(core, i, f, effects);
            end_restart(core, i, f, effects);
        }
        return true;
    }
    return false;
}

void restart_note_plan(struct core *core, int32_t member, const struct decision *d,
                       struct effects *effects)
{
    struct member *m = core_member(core, member);
    if (ledger_is_busy(m))
        return;
    report_hold(core, member, d, effects);
    m->rule = (uint8_t)d->rule;
    m->wake_ms = d->wake_ms;
}

void restart_report_observed(const struct core *core, const struct service *s, int32_t user,
                             struct effects *effects)
{
    journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, service_name(core_service(core, user)),
                "would stop it and the services that require it during the restart of %s "
                "(rule %d, %s)",
                service_name(s), RULE_ORDERED, rule_name(RULE_ORDERED));
}

void restart_note_cure(struct core *core, int32_t member, struct effects *effects)
{
    char name[ID_SIZE];
    journal_add(effects, SEVERITY_INFO, EVENT_MEMBER, journal_member(core, member, name), "%s",
                health_of_member(core, member).serving == SERVING_PARTLY
                    ? "answers after the restart; its errors are still being counted"
                    : "works again after the restart");
    evidence_note_cure(core, member);
}

bool restart_review(struct core *core, int32_t member, int64_t *wake_ms, struct effects *effects)
{
    struct member *m = core_member(core, member);
    if (m->step == STEP_STOPPING)
        return unconfirmed_stop_advance(core, member, effects);
    if (m->step == STEP_HALTING)
        return review_halt(core, member, effects);
    if (m->step == STEP_DETACHING)
        return detach_advance(core, member, effects);
    if (m->step == STEP_REJOINING)
        return rejoin_advance(core, member, effects);
    if (m->step != STEP_IDLE)
        return false;
    if (note_own_start(core, member, wake_ms, effects))
        return true;
    if (core->rules >= RULES_PLANNER) {
        instances_prepare_stop(core, member);
        unconfirmed_stop_review(core, member, wake_ms);
    } else if (past_stop_stray(core, member, wake_ms, effects)) {
        return true;
    }
    if (detach_begin(core, member, effects) || rejoin_begin(core, member, wake_ms, effects))
        return true;
    if (m->verdict <= STATE_WARNING && core_member_more(core, m)->tries > 0)
        core_change_member(core, m)->tries = 0;
    return false;
}

/* ---------------------------------------------------------------- under the planner */

bool restart_is_open(const struct member *m)
{
    return m->step == STEP_CLEARING || m->step == STEP_RESTARTING || m->step == STEP_CONFIRMING;
}

/* Dependants start on the verdict of its members, or its other instances stop on it. */
static bool is_relied_on(const struct service *s)
{
    return s->has_users || s->is_clone;
}

/* Nothing goes by the old verdict of a member whose restart has not succeeded. */
static void begin_confirm(struct core *core, struct member *m, bool has_succeeded)
{
    const struct service *s = core_service(core, m->service);
    restart_set_step(core, m, STEP_CONFIRMING, service_settings(s)->restart_grace_ms);
    if (!has_succeeded && is_relied_on(s))
        core_change_member(core, m)->is_restart_doubtful = true;
}

static void forget_halt(struct core *core, struct member *m)
{
    const struct member_instance *instance = &core_member_more(core, m)->instance;
    if (instance->is_halted || instance->owes_halt)
        core_change_member(core, m)->instance.is_halted =
            core_change_member(core, m)->instance.owes_halt = false;
}

static void note_end_of_command(struct core *core, struct member *m, enum order_result result)
{
    struct member_instance *instance = &core_change_member(core, m)->instance;
    instance->is_halted = false;
    instance->restarted_ms = core->at_ms;
    instance->is_restart_failed = result != RESULT_DONE && result != RESULT_UNKNOWN;
    if (core_member_more(core, m)->tries <= 1)
        instance->failed_tries = 0;
    if (core->rules >= RULES_EVIDENCE && instance->is_restart_failed &&
        instance->failed_tries < FAILED_TRIES_MAX)
        instance->failed_tries++;
    instance->is_restart_lost = result == RESULT_UNKNOWN;
    instance->is_starting = false;
}

static void refund_restart(struct core *core, struct member *m)
{
    struct member_more *more = core_change_member(core, m);
    budget_refund(&more->restarts);
    more->tries -= more->tries > 0;
}

static void want_restart(struct core *core, const struct decision *d, struct effects *effects)
{
    struct member *m = core_member(core, d->target);
    const struct service *s = core_service(core, m->service);
    char name[ID_SIZE];
    if (ledger_is_halt(d->rule))
        journal_add(effects, SEVERITY_INFO, EVENT_DECISION, journal_member(core, d->target, name),
                    "stop it: %s (rule %d, %s)", d->text, d->rule, rule_name(d->rule));
    else if (d->rule != RULE_OPERATOR)
        restart_note_decision(core, d->target, effects);
    for (int32_t i = NONE; s->is_observed && s->active == d->target &&
                           (i = dependency_next_user(core, m->service, i)) != NONE;)
        if (core_service(core, i)->active != NONE && service_has_stop(core_service(core, i)))
            restart_report_observed(core, s, i, effects);
    core_change_member(core, m)->order = core->index;
    m->rule = (uint8_t)d->rule;
    m->step = STEP_CLEARING;
    m->wake_ms = NEVER_MS;
}

static void end_restart(struct core *core, const struct plan_step *step, struct effects *effects)
{
    const struct decision *d = &step->decision;
    struct member *m = core_member(core, d->target);
    char name[ID_SIZE];
    if (m->step == STEP_CLEARING && m->rule == RULE_RESTART_FIRST) /* It has not taken place. */
        refund_restart(core, m);
    /* The next restart has to leave time for a slow start, also after a requested one. */
    if (core->rules >= RULES_EVIDENCE && m->step != STEP_CLEARING && m->rule != RULE_ORDERED &&
        m->verdict == STATE_CRITICAL && core_member_more(core, m)->tries == 0)
        core_change_member(core, m)->tries = 1;
    bool is_reached = node_is_reached(core_node(core, m->node));
    if (m->step == STEP_RESTARTING) /* Its start may have taken place. */
        note_end_of_command(core, m, is_reached ? RESULT_DONE : RESULT_UNKNOWN);
    if (m->step == STEP_RESTARTING && is_reached) /* It goes on. */
        core_change_member(core, m)->instance.restarted_ms = m->wake_ms - ORDER_SLACK_MS;
    restart_set_step(core, m, STEP_IDLE, 0);
    if (step->action == ACTION_END_CURED && m->rule == RULE_ORDERED)
        journal_add(effects, SEVERITY_INFO, EVENT_MEMBER, journal_member(core, d->target, name),
                    "works after its start");
    else if (step->action == ACTION_END_CURED)
        restart_note_cure(core, d->target, effects);
    else if (d->text[0] != '\0')
        journal_add(effects, SEVERITY_WARNING, EVENT_MEMBER, journal_member(core, d->target, name),
                    "%s", d->text);
    m->rule = RULE_NONE;
}

/* An agent's commands share their timeouts with its restart. */
static void open_clone_command(struct core *core, const struct plan_step *step,
                               struct effects *effects)
{
    struct member *m = core_member(core, step->decision.target);
    const struct service *s = core_service(core, m->service);
    bool is_halt = step->action == ACTION_HALT;
    int64_t timeout_ms =
        is_halt ? service_settings(s)->stop_timeout_ms : service_settings(s)->start_timeout_ms;
    if (service_settings(s)->restart_timeout_ms > timeout_ms)
        timeout_ms = service_settings(s)->restart_timeout_ms;
    core_change_member(core, m)->order = is_halt ? core_member_more(core, m)->order : core->index;
    if (!is_halt) {
        struct member_instance *instance = &core_change_member(core, m)->instance;
        instance->is_halted = instance->was_launched = true;
        instance->owes_halt = false;
    }
    m->rule = RULE_ORDERED;
    restart_set_step(core, m, is_halt ? STEP_HALTING : STEP_RESTARTING,
                     timeout_ms + ORDER_SLACK_MS);
    journal_add(effects, SEVERITY_INFO, EVENT_ORDER, service_name(s), "%s it on %s",
                is_halt ? "stop" : "start", core_node(core, m->node)->name);
}

void restart_take_step(struct core *core, const struct plan_step *step, struct effects *effects)
{
    const struct decision *d = &step->decision;
    struct member *m = core_member(core, d->target);
    if (step->action == ACTION_NOTE_MEMBER) {
        report_hold(core, d->target, d, effects);
        m->rule = (uint8_t)d->rule;
    } else if (step->action == ACTION_STOP_STRAY) {
        unconfirmed_stop_begin(core, d->target, effects);
    } else if (step->action == ACTION_DEFER_HALT) {
        core_change_member(core, m)->instance.owes_halt = true;
    } else if (step->action == ACTION_DOUBT) {
        evidence_expire(core, d->target);
        m->rule = RULE_NONE;
    } else if (step->action == ACTION_WANT_RESTART) {
        want_restart(core, d, effects);
    } else if (step->action == ACTION_RESTART) {
        forget_halt(core, m);
        probe_note_start(core, d->target, effects);
        restart_begin_command(core, m);
    } else if (step->action == ACTION_HALT || step->action == ACTION_LAUNCH) {
        if (step->action == ACTION_LAUNCH)
            probe_note_start(core, d->target, effects);
        open_clone_command(core, step, effects);
    } else if (step->action == ACTION_CONFIRM_RESTART) {
        note_end_of_command(core, m, RESULT_DONE);
        begin_confirm(core, m, m->step == STEP_CLEARING);
    } else {
        end_restart(core, step, effects);
    }
}

/* A failed command may have stopped the member, which only new results can show. */
void restart_take_outcome(struct core *core, int32_t member, const struct fact *f,
                          struct effects *effects)
{
    struct member *m = core_member(core, member);
    enum order_result result = f->outcome.result;
    bool needs_results = result == RESULT_FAILED && m->verdict != STATE_CRITICAL &&
                         is_relied_on(core_service(core, m->service));
    /* A command that has used up its time may have left a slow start behind. */
    bool has_timed_out = core->at_ms >= m->wake_ms - ORDER_SLACK_MS;
    bool is_starting = result == RESULT_DECLINED && f->outcome.kind == ORDER_RESTART;
    note_end_of_command(core, m, has_timed_out || is_starting ? RESULT_DONE : result);
    if (is_starting) {
        core_change_member(core, m)->instance.is_starting = true;
        refund_restart(core, m);
    }
    if (result != RESULT_DONE && result != RESULT_UNKNOWN && !needs_results) {
        restart_set_step(core, m, STEP_IDLE, 0);
        m->rule = RULE_NONE;
        return;
    }
    begin_confirm(core, m, result == RESULT_DONE);
    probe_note_launch(core, member);
    verdict_ask(core, m->checks, effects);
}
