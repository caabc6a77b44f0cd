/* The restart of one member: CLEARING until the services that require it have stopped
 * (restart_order.h), RESTARTING until the command has ended or its time is over, then CONFIRMING
 * until the checks agree or the grace is over. A restart that did not help is over all the same;
 * what then is for the rules to decide. */
#include "orchestrator/core/past/restart.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/past/move_guards.h"
#include "orchestrator/core/past/restart_order.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/verdicts/verdict.h"

static void begin_confirm(struct core *core, struct member *m, bool has_succeeded)
{
    const struct service *s = core_service(core, m->service);
    restart_set_step(core, m, STEP_CONFIRMING, service_settings(s)->restart_grace_ms);
    if (!has_succeeded && restart_order_has_suspended(core, m->service))
        core_change_member(core, m)->is_restart_doubtful = true;
}

/* Other services depend only on the active member, and on no single one of several active ones. */
static int32_t next_to_stop(const struct core *core, int32_t member, int32_t i)
{
    int32_t service = core_member(core, member)->service;
    return core_service(core, service)->active == member
               ? restart_order_next_to_stop(core, service, i)
               : NONE;
}

void restart_begin_steps(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    core_change_member(core, m)->order = core->index;
    if (core_service(core, m->service)->is_observed) /* rule 28: taken to have been done */
        begin_confirm(core, m, true);
    else if (next_to_stop(core, member, NONE) != NONE)
        restart_set_step(core, m, STEP_CLEARING, dependency_clear_ms(core, m->service));
    else
        restart_begin_command(core, m);
}

static void begin_restart(struct core *core, int32_t member, struct effects *effects)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    restart_note_decision(core, member, effects);
    restart_begin_steps(core, member);
    for (int32_t i = NONE; s->is_observed && (i = next_to_stop(core, member, i)) != NONE;)
        restart_report_observed(core, s, i, effects);
}

static void end_steps(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    restart_set_step(core, m, STEP_IDLE, 0);
    if (m->verdict == STATE_CRITICAL && core_service(core, m->service)->active == member &&
        restart_order_find_waiting(core, m->service) == NONE)
        restart_order_give_up(core, m->service);
}

static void end_restart(struct core *core, int32_t member, enum severity severity, const char *text,
                        struct effects *effects)
{
    char name[ID_SIZE];
    end_steps(core, member);
    journal_add(effects, severity, EVENT_MEMBER, journal_member(core, member, name), "%s", text);
}

static void end_cured(struct core *core, int32_t member, struct effects *effects)
{
    end_steps(core, member);
    restart_note_cure(core, member, effects);
}

/* A new policy may have taken the command away. */
static bool advance_clearing(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (core_node(core, m->node)->reach == REACH_DOWN)
        end_restart(core, member, SEVERITY_WARNING, "restart abandoned: its node is unreachable",
                    effects);
    else if (!s->can_restart || s->is_observed || s->active != member)
        end_restart(core, member, SEVERITY_WARNING, "restart abandoned: the policy has changed",
                    effects);
    else if (!restart_order_waits(core, m->service, &m->wake_ms))
        restart_begin_command(core, m);
    return m->step != STEP_CLEARING;
}

bool restart_advance(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    int64_t stop_ms = NEVER_MS;
    if (restart_review(core, member, &stop_ms, effects))
        return true;
    bool works = m->verdict == STATE_OK || m->verdict == STATE_WARNING;
    bool is_over = core->at_ms >= m->wake_ms;
    switch ((enum step)m->step) {
    case STEP_IDLE: {
        struct decision d;
        decide_member(core, member, NULL, &d);
        if (d.acts && restart_needs_new_result(core, member)) {
            evidence_expire(core, member);
            decide_member(core, member, NULL, &d);
        }
        rule_wake(&d, stop_ms);
        restart_note_plan(core, member, &d, effects);
        if (d.acts)
            begin_restart(core, member, effects);
        return d.acts;
    }
    case STEP_CLEARING:
        return advance_clearing(core, member, effects);
    case STEP_RESTARTING:
        if (core_node(core, m->node)->reach == REACH_DOWN)
            end_restart(core, member, SEVERITY_WARNING,
                        "restart abandoned: its node is unreachable", effects);
        else if (is_over) /* the outcome is unknown, not bad: find out */
            begin_confirm(core, m, false);
        else
            return false;
        return true;
    case STEP_CONFIRMING:
        if (works && (is_over || !restart_has_old_verdict(core, m)))
            end_cured(core, member, effects);
        else if (is_over)
            end_restart(core, member, SEVERITY_WARNING, "the restart did not help", effects);
        else if (core_node(core, m->node)->reach == REACH_DOWN)
            end_restart(core, member, SEVERITY_WARNING, "its node is no longer reachable", effects);
        else if (s->active == member && restart_order_find_waiting(core, m->service) != NONE)
            end_steps(core, member); /* It is about to be stopped anyway. */
        else
            return false;
        return true;
    case STEP_STOPPING:
    case STEP_DETACHING:
    case STEP_REJOINING:
    case STEP_HALTING:
        return false;
    }
    NEVER("a step that is none");
}

void restart_ended(struct core *core, int32_t member, const struct fact *f, struct effects *effects)
{
    struct member *m = core_member(core, member);
    enum order_result result = f->outcome.result;
    /* A failed command may have stopped it, and no service may be started on an old verdict. */
    bool needs_results = result == RESULT_FAILED && m->verdict != STATE_CRITICAL &&
                         restart_order_has_suspended(core, m->service);
    if (result != RESULT_DONE && result != RESULT_UNKNOWN && !needs_results) {
        end_steps(core, member);
        return;
    }
    begin_confirm(core, m, result == RESULT_DONE);
    verdict_ask(core, m->checks, effects);
}
