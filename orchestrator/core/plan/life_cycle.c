/* Only this file of the planner changes the state, by giving its steps to the ledger. */
#include "orchestrator/core/plan/plan.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_record.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/plan/holds.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/steady.h"
#include "orchestrator/core/rules/data_hold.h"

static struct plan_step step_for(int32_t service)
{
    return (struct plan_step){.service = service,
                              .decision = {.target = NONE, .wake_ms = NEVER_MS}};
}

static bool accept(struct core *core, const struct plan_step *step, struct effects *effects)
{
    if (step->action == ACTION_NONE)
        return false;
    bool is_accepted = ledger_accept(core, step, effects);
    PRE(is_accepted);
    return true;
}

static void decide(const struct core *core, int32_t service, struct rule_trace *trace,
                   struct decision *d)
{
    const struct service *s = core_service(core, service);
    int32_t fenced = fence_awaited(core, service);
    *d = step_for(service).decision;
    if (s->is_spread && !ledger_is_moving(s)) {
        spread_decide(core, service, trace, d);
    } else if (cutover_decides(core, service, trace, d) ||
               data_hold_decides(core, service, trace, d)) {
        return;
    } else if (fenced != NONE) {
        fence_decide(core, fenced, trace, d);
        d->acts = false; /* That is the node's own step. */
    } else if (ledger_is_moving(s)) {
        plan_move(core, service, trace, d);
    } else {
        plan_goal(core, service, trace, d);
    }
}

static bool advance_steady(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct plan_step step = step_for(service);
    rule_wake(&step.decision, steady_prepare(core, service, effects));
    if (!cutover_decides(core, service, NULL, &step.decision))
        step.action = plan_goal(core, service, NULL, &step.decision);
    steady_note_decision(core, s, &step.decision, effects);
    if (accept(core, &step, effects))
        return true;
    if (s->active == NONE)
        return false;
    if (s->rule == RULE_HEALTHY || s->rule == RULE_FAILBACK_MANUAL)
        move_note_calm(core, service);
    return steady_keep_vips(core, service, effects);
}

static bool advance_service(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct plan_step step = step_for(service);
    bool grants = false;
    if (!ledger_is_moving(s))
        return s->is_spread ? spread_advance(core, service, effects)
                            : advance_steady(core, service, effects);
    if (move_review(core, service, effects))
        return true;
    step.action = plan_move(core, service, NULL, &step.decision);
    if (ledger_is_waiting(s))
        s->rule = (uint8_t)(step.action == ACTION_NONE ? step.decision.rule : RULE_ORDERED);
    if (accept(core, &step, effects))
        return true;
    s->wake_ms = ledger_progress(s) == GOAL_SERVING
                     ? steady_align_vips(core, service, &grants, effects)
                     : step.decision.wake_ms;
    return false;
}

static bool advance_member(struct core *core, int32_t member, struct effects *effects)
{
    struct plan_step step = step_for(core_member(core, member)->service);
    int64_t wake_ms = NEVER_MS;
    if (restart_review(core, member, &wake_ms, effects))
        return true;
    if (ledger_is_busy(core_member(core, member)) && !restart_is_open(core_member(core, member)))
        return false;
    step.action = plan_restart(core, member, &step.decision);
    rule_wake(&step.decision, wake_ms);
    restart_note_plan(core, member, &step.decision, effects);
    return accept(core, &step, effects);
}

/* ---------------------------------------------------------------- requests of operators */

static bool holds_request(const struct core *core, int32_t target, struct decision *d)
{
    return holds_apply(&(struct wish){core, core_member(core, target)->service, target,
                                      RULE_OPERATOR, HOLDS_OF_REQUEST, NULL, d});
}

static bool holds_restart(const struct core *core, int32_t member, struct decision *d)
{
    return plan_holds_restart(core, member, true, NULL, d);
}

static void begin_move(struct core *core, int32_t service, int32_t target, enum rule cause,
                       const char *why, struct effects *effects)
{
    struct plan_step step = {ACTION_SET_GOAL, service, {.rule = cause, .target = target}};
    text_copy(step.decision.text, sizeof(step.decision.text), why);
    accept(core, &step, effects);
}

static void begin_restart(struct core *core, int32_t member)
{
    accept(core,
           &(struct plan_step){ACTION_WANT_RESTART,
                               core_member(core, member)->service,
                               {.rule = RULE_OPERATOR, .target = member}},
           NULL);
}

const struct life_cycle plan_life_cycle = {
    .advance_member = advance_member,
    .advance_service = advance_service,
    .decide = decide,
    .take_outcome = move_take_outcome,
    .end_restart = restart_take_outcome,
    .give_up = move_note_failure,
    .holds_request = holds_request,
    .holds_restart = holds_restart,
    .begin_move = begin_move,
    .begin_restart = begin_restart,
};
