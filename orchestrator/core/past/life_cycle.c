#include "orchestrator/core/past/past.h"

#include "orchestrator/core/ledger/move_place.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/past/decide.h"
#include "orchestrator/core/past/group_stop.h"
#include "orchestrator/core/past/move.h"
#include "orchestrator/core/past/restart.h"
#include "orchestrator/core/past/spread.h"
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/recovery/steady.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/state/stale.h"

static bool advance_steady(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    struct decision d;
    int64_t better_ms = steady_prepare(core, service, effects);
    decide_service(core, service, NULL, &d);
    rule_wake(&d, better_ms);
    steady_note_decision(core, s, &d, effects);
    if (d.acts && d.rule == RULE_IN_PLACE) {
        move_adopt(core, service, &d, effects);
        return true;
    }
    if (d.acts) {
        move_compare_prepare(core, service, NULL);
        move_begin(core, service, d.target, d.rule, d.text, effects);
        return true;
    }
    if (s->is_stop_failed && d.rule != RULE_STOP_FAILED) {
        s->is_stop_failed = false;
        if (s->is_tied)
            stale_tied(core);
    }
    if (s->active == NONE)
        return false;
    if ((d.rule == RULE_HEALTHY || d.rule == RULE_FAILBACK_MANUAL) &&
        !planned_move_was_blocked_by(core, service))
        unconfirmed_stop_forget_failures(core, core_member(core, s->active));
    return steady_keep_vips(core, service, effects);
}

/* One transition. True if there was one. */
static bool advance_service(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->is_spread && s->phase == PHASE_STEADY)
        return spread_advance(core, service, effects);
    if (s->phase == PHASE_STEADY)
        return advance_steady(core, service, effects);
    if (move_advance(core, service, effects))
        return true;
    if (s->phase == PHASE_VERIFYING) {
        bool grants;
        int64_t wake_ms = steady_align_vips(core, service, &grants, effects);
        s->wake_ms = core->rules < RULES_SAFE ? s->wake_ms : wake_ms;
    }
    return false;
}

static bool holds_request(const struct core *core, const struct fact *f, int32_t target,
                          struct decision *d)
{
    return f->request.verb == VERB_FAILOVER &&
           planned_move_waits(core, core_member(core, target)->service, target, RULE_OPERATOR, NULL,
                              d);
}

const struct life_cycle past_life_cycle = {
    .advance_member = restart_advance,
    .advance_service = advance_service,
    .take_outcome = move_outcome,
    .end_restart = restart_ended,
    .give_up = move_give_up,
    .holds_request = holds_request,
    .begin_move = move_begin,
    .begin_restart = restart_begin_steps,
};

void past_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *d)
{
    decide_service(core, service, trace, d);
}

/* An open command keeps its order id, so that no node repeats it. Waits lose their deadlines, and a
 * stop for the restart of another service becomes one for the order of services. */
void past_hand_over(struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        if (s->phase == PHASE_CLEARING)
            s->deadline_ms = NEVER_MS;
        if (s->cause == RULE_RESTART_FIRST)
            s->cause = RULE_ORDERED;
        if (s->phase != PHASE_STEADY && s->is_stop_failed && s->cause == RULE_OPERATOR)
            core_change_member(core, core_member(core, s->from))->instance.is_declared = true;
        s->is_stop_failed &= s->phase == PHASE_STEADY;
    }
    for (int32_t i = 0; i < core_member_count(core); i++) {
        struct member *m = core_member(core, i);
        m->has_worked = core_service(core, m->service)->is_clone;
        if (core_member_more(core, m)->tries > 0)
            core_change_member(core, m)->instance.restarted_ms =
                core_member_more(core, m)->restarts.at_ms[0];
        if (m->step == STEP_CLEARING)
            m->wake_ms = NEVER_MS;
    }
    core_mark_all_stale(core);
}
