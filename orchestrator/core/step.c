/* The step: one fact changes the state. What a fact names is looked up by name or checked by
 * number first; what cannot be is refused and said. */
#include "orchestrator/core/core.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/plan/plan.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/outcomes.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/rules/requests.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/settle.h"
#include "orchestrator/core/verdicts/check_news.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/observer_census.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

static bool is_change_whole(const struct core *core, const struct opinion_change *change)
{
    return change->check < core->shape.checks && change->state <= STATE_UNKNOWN &&
           change->suspect <= STATE_UNKNOWN && change->cause < CAUSE_COUNT &&
           change->failing_percent <= 100;
}

static bool is_change_accepted(const struct core *core, const struct opinion_change *change)
{
    if (!is_change_whole(core, change))
        return false;
    if (change->is_renumbered &&
        probation_is_just_restored(core, core_check(core, (int32_t)change->check)))
        return false;
    const struct check *check = core_check(core, (int32_t)change->check);
    return !change->is_provisional || check_accepts_provisional(core, check);
}

/* As in struct opinion. */
static uint16_t holder_of(const struct core *core, const struct opinion_change *change)
{
    if (change->holder == NULL || change->holder[0] == '\0')
        return 0;
    return (uint16_t)(core_find_node(core, change->holder) + 1);
}

/* Nothing speaks for more than OK. */
static bool is_well(const struct opinion_change *change)
{
    return change->state == STATE_OK && (change->attempts == 0 || change->suspect == STATE_OK);
}

static void keep_text(struct core *core, struct check *check, const struct opinion_change *change)
{
    struct check_more *more = core_change_check(core, check);
    check_clear_text(more);
    text_copy(more->text, TEXT_SIZE, change->text);
    if (core->rules < RULES_HEALTH || more->text[0] == '\0')
        return;
    more->resource = change->resource < RESOURCE_COUNT ? (uint8_t)change->resource : RESOURCE_NONE;
    more->offender_size =
        change->offender_size <= strlen(more->text) ? (uint8_t)change->offender_size : 0;
}

/* Most checks are well, and what they say then is told once and not kept. */
static void report_opinion(struct core *core, const struct opinion_change *change,
                           struct effects *effects)
{
    struct check *check = core_check(core, (int32_t)change->check);
    verdict_report(core, (int32_t)change->check, is_well(change) ? change->text : NULL, effects);
    evidence_note_opinion(core, change);
    if (check->has_more && check->verdict == STATE_OK && is_well(change) && !check->asks_holder)
        check_clear_text(core_change_check(core, check));
}

/* The text of a warning must not describe a critical verdict, nor the other way round. */
static bool is_outvoted(const struct core *core, const struct check *check,
                        const struct opinion_change *change)
{
    enum state newest = change->attempts > 0 ? change->suspect : change->state;
    if (core_check_more(core, check)->partial.is_raised)
        return true;
    bool is_urgent = core->rules >= RULES_HEALTH && change->is_urgent;
    return core->rules >= RULES_TRUTHFUL &&
           (newest != check_vote(check) ||
            vote_shown((uint8_t)newest, is_urgent) != check->verdict) &&
           (check->verdict == STATE_WARNING || check->verdict == STATE_CRITICAL) &&
           core_check_more(core, check)->text[0] != '\0' && core_is_gathered(core, NULL, NULL);
}

static void replace_opinion(struct core *core, struct check *check, struct opinion *opinion,
                            const struct opinion_change *change)
{
    if (core->rules < RULES_EVIDENCE)
        past_note_symptom(core, opinion, change);
    if (!opinion->is_known || opinion->state != change->state)
        opinion->since_ms = core->at_ms;
    opinion->is_known = true;
    opinion->state = (uint8_t)change->state;
    opinion->suspect = (change->attempts > 0 ? change->suspect : 0) & 3U;
    opinion->attempts = change->attempts > ATTEMPTS_MAX ? ATTEMPTS_MAX : (uint8_t)change->attempts;
    bool is_reported = change->is_reported && core->rules >= RULES_EVIDENCE;
    opinion->cause = (uint8_t)(is_reported ? CAUSE_REPORTED : change->cause);
    opinion->holder = holder_of(core, change);
    if (core->rules >= RULES_HEALTH) {
        opinion->is_urgent = change->is_urgent;
        opinion->is_secondary = change->is_secondary;
        partial_take_opinion(core, check, opinion, change);
    }
}

static void apply_opinions(struct core *core, const struct fact *f, struct effects *effects)
{
    if (!controllers_have_seat(f->opinions.controller, effects))
        return;
    if (f->opinions.policy_index != core->policy_index) {
        journal_add(
            effects, SEVERITY_INFO, EVENT_REFUSED, "opinions", "of another policy (%llu, now %llu)",
            (unsigned long long)f->opinions.policy_index, (unsigned long long)core->policy_index);
        return;
    }
    for (uint32_t i = 0; i < f->opinions.count; i++) {
        const struct opinion_change *change = &f->opinions.changes[i];
        if (!is_change_accepted(core, change))
            continue;
        struct check *check = core_check(core, (int32_t)change->check);
        struct opinion *opinion = core_change_opinion(core, check, f->opinions.controller);
        if (opinion->attempts > 0 || change->attempts > 0)
            verdict_touch(effects, change->check);
        replace_opinion(core, check, opinion, change);
        if (!change->is_renumbered && change->state <= STATE_WARNING && change->attempts == 0)
            probation_note_pass(check);
        if (check->scope == SCOPE_MEMBER && check->is_request && !check->is_of_host &&
            (opinion->cause == CAUSE_WRONG || opinion->cause == CAUSE_HUNG))
            probe_note_answer(core, check->target);
        verdict_on_opinion(core, (int32_t)change->check, effects);
        check_news_note_items(core, change);
        if (!survey_is_elsewhere(check, opinion) &&
            (check->asks_holder || (!is_well(change) && !is_outvoted(core, check, change))))
            keep_text(core, check, change);
    }
    for (uint32_t i = 0; i < f->opinions.count; i++)
        if (is_change_accepted(core, &f->opinions.changes[i]))
            report_opinion(core, &f->opinions.changes[i], effects);
}

/* ---------------------------------------------------------------- requests of operators */

static void apply_request(struct core *core, const struct fact *request, struct effects *effects)
{
    char hold[LINE_SIZE];
    struct fact judged = *request;
    const struct fact *f = &judged;
    if (!effects->is_logged && core->rules >= RULES_PLANNER)
        judged.request.hold = plan_judge_request(core, request, hold);
    switch (f->request.verb) {
    case VERB_STOP:
    case VERB_START:
        request_stop_or_start(core, f, effects);
        break;
    case VERB_FAILOVER:
        request_failover(core, f, effects);
        break;
    case VERB_PAUSE:
    case VERB_RESUME:
        pause_set(core, f, effects);
        break;
    case VERB_PAUSE_OBJECT:
    case VERB_RESUME_OBJECT:
        pause_set_object(core, f, effects);
        if (f->request.verb == VERB_RESUME_OBJECT && f->request.accepts_loss)
            data_hold_accept_loss(core, f, effects);
        break;
    case VERB_MAINTENANCE_ON:
    case VERB_MAINTENANCE_OFF:
        pause_set_maintenance(core, f, effects);
        break;
    case VERB_FENCE:
    case VERB_FENCED:
        fence_request(core, f, effects);
        break;
    case VERB_RESTART:
        restart_request(core, f, effects);
        break;
    case VERB_ADOPT:
    case VERB_HAND_BACK:
        cutover_request(core, f, effects);
        break;
    case VERB_RECHECK: /* It changes no state; see machine/recheck.h. */
    case VERB_COUNT:
        break;
    }
}

/* ---------------------------------------------------------------- steps of the planner */

/* These facts only measure or report. Had one come a moment later, it would have found the steps
 * taken, so it voids at most those of a service whose ledger it changes. */
static bool is_measurement(enum fact_kind kind)
{
    return kind == FACT_OPINIONS || kind == FACT_CENSUS || kind == FACT_TICK ||
           kind == FACT_OUTCOME || kind == FACT_REACH || kind == FACT_READY ||
           kind == FACT_POSITIONS;
}

/* Each step was planned for the state after the earlier ones. One that no longer fits therefore
 * voids the later steps of services that may depend on it. The leader then plans again. */
static void apply_steps(struct core *core, const struct fact *f, struct effects *effects)
{
    bool has_refused = false;
    int32_t refused = NONE;
    if (core->rules < RULES_PLANNER || f->steps.index < core->directed_index ||
        f->steps.index < core->policy_index)
        return;
    recovery_settle(core, effects);
    for (uint32_t i = 0; i < f->steps.count; i++) {
        struct plan_step step;
        if (!f->steps.read(f->steps.source, i, &step) || step.service < 0 ||
            step.service >= core_service_count(core))
            return;
        const struct service *s = core_service(core, step.service);
        if (step.service == refused ||
            (has_refused && (s->is_tied || step.action == ACTION_SET_GOAL)))
            continue;
        settle_if_stale(core, step.service, effects);
        if (step.digest != step_digest(core, &step) || !settle_take_step(core, &step, effects)) {
            refused = step.service;
            has_refused |= s->is_tied;
        }
    }
}

/* ---------------------------------------------------------------- the step itself */

static void begin_step(struct core *core, const struct fact *f, struct effects *effects)
{
    effects_clear(effects);
    effects->is_muted = core->is_muted;
    core->index = f->index;
    core->is_stale |= core->rules >= RULES_SAFE && f->term != core->term;
    if (core->rules >= RULES_PLANNER &&
        (f->term != core->term || (!is_measurement(f->kind) && f->kind != FACT_STEPS)))
        core->directed_index = f->index;
    core->term = f->term;
    if (f->at_ms > core->at_ms)
        core->at_ms = f->at_ms; /* core time never runs backwards */
    core->wall_ms = f->wall_ms;
    core->is_fence_stale |=
        f->kind != FACT_OPINIONS && f->kind != FACT_CENSUS && f->kind != FACT_TICK;
}

void core_step(struct core *core, const struct fact *f, struct effects *effects)
{
    begin_step(core, f, effects);
    switch (f->kind) {
    case FACT_OPINIONS:
        apply_opinions(core, f, effects);
        break;
    case FACT_TICK:
    case FACT_STEPS:
        break;
    case FACT_OUTCOME:
        if (f->outcome.kind == ORDER_CUTOVER)
            cutover_note_report(core, f, effects);
        else
            recovery_outcome(core, f, effects);
        break;
    case FACT_LEADER:
        controllers_apply_leader(core, f, effects);
        break;
    case FACT_REQUEST:
        apply_request(core, f, effects);
        break;
    case FACT_CONNECTIVITY:
        controllers_apply_connectivity(core, f, effects);
        break;
    case FACT_REACH:
        controllers_apply_reach(core, f, effects);
        break;
    case FACT_CALM:
        controllers_apply_lag(core, f, effects);
        break;
    case FACT_CONTROLLER_LIST:
        controllers_apply(core, f, effects);
        break;
    case FACT_PRESENCE:
        controllers_apply_presence(core, f, effects);
        break;
    case FACT_FREEZE:
        controllers_apply_freeze(core, f, effects);
        break;
    case FACT_OVERLOAD:
        profile_apply_overload(core, f, effects);
        break;
    case FACT_READY:
        fit_apply_ready(core, f, effects);
        break;
    case FACT_POSITIONS:
        replication_apply(core, f,
                          data_hold_applies(core, core_find_service(core, f->positions.service)),
                          effects);
        break;
    case FACT_HISTORY:
        parting_apply(core, &f->history, effects);
        break;
    case FACT_CENSUS:
        observer_census_apply(core, f, effects);
        break;
    }
    pause_end_expired(core, effects);
    profile_end_fallback(core, effects);
    verdict_refresh(core, effects);
    if (f->kind == FACT_STEPS)
        apply_steps(core, f, effects);
    core_settle(core, effects);
    journal_add_diagnoses(core, effects, core_is_gathered(core, NULL, NULL));
}

void core_settle(struct core *core, struct effects *effects)
{
    recovery_settle(core, effects);
    if (core->rules < RULES_PLANNER || (effects != NULL && effects->is_logged))
        return;
    while (plan_take_steps(core, NULL, effects))
        recovery_settle(core, effects);
}

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Of all but services and their members. */
static int64_t next_other_ms(const struct core *core)
{
    int64_t next_ms = sooner(pause_next_ms(core), mass_failure_next_ms(core));
    next_ms = sooner(next_ms, journal_next_diagnosis_ms(core));
    next_ms = sooner(next_ms, profile_next_ms(core));
    return sooner(next_ms, fence_next_ms(core));
}

int64_t core_next_deadline(const struct core *core)
{
    int64_t next_ms = next_other_ms(core);
    for (int32_t i = 0; i < core_member_count(core); i++) {
        const struct member *m = core_member(core, i);
        next_ms = sooner(next_ms, m->wake_ms);
    }
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        next_ms = sooner(next_ms, sooner(activity_next_ms(core, s), s->plan_ms));
    }
    return next_ms;
}

int64_t core_next_look(const struct core *core)
{
    int64_t due_ms = sooner(core->due_ms, core->plan_due_ms);
    return due_ms <= core->at_ms ? core_next_deadline(core) : sooner(next_other_ms(core), due_ms);
}
