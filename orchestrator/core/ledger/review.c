#include "orchestrator/core/ledger/review.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/address_record.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_record.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/recovery/steady.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool review_spread(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    if (s->placing_ms == 0)
        s->placing_ms = core->at_ms;
    if (address_keep_spread(core, service, effects))
        return true;
    s->wake_ms = sooner(address_next_upkeep_ms(core, s), fit_again_ms(core, service));
    return false;
}

static bool review_service(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    bool grants = false;
    if (ledger_is_moving(s)) {
        s->wake_ms = ledger_progress(s) == GOAL_SERVING
                         ? steady_align_vips(core, service, &grants, effects)
                         : NEVER_MS;
        return move_review(core, service, effects);
    }
    if (s->is_spread)
        return review_spread(core, service, effects);
    s->wake_ms = steady_prepare(core, service, effects);
    return s->active != NONE && steady_keep_vips(core, service, effects);
}

static bool review_member(struct core *core, int32_t member, struct effects *effects)
{
    struct member *m = core_member(core, member);
    int64_t wake_ms = NEVER_MS;
    if (core_service(core, m->service)->is_clone && m->verdict <= STATE_WARNING &&
        !ledger_instance_of(core, member)->is_halted)
        m->has_worked = true;
    if (!core_service(core, m->service)->is_clone && ledger_instance_of(core, member)->is_halted)
        core_change_member(core, m)->instance.is_halted = false; /* The policy has changed. */
    if (restart_review(core, member, &wake_ms, effects))
        return true;
    if (!ledger_is_busy(m))
        m->wake_ms = wake_ms;
    return false;
}

/* ---------------------------------------------------------------- requests of operators */

static bool holds_request(const struct core *core, const struct fact *f, int32_t member,
                          struct decision *d)
{
    (void)core, (void)member;
    text_copy(d->text, sizeof(d->text), f->request.hold == NULL ? "" : f->request.hold);
    return d->text[0] != '\0';
}

static void begin_move(struct core *core, int32_t service, int32_t target, enum rule cause,
                       const char *why, struct effects *effects)
{
    struct plan_step step = {ACTION_SET_GOAL, service, {.rule = cause, .target = target}, 0, 0};
    text_copy(step.decision.text, sizeof(step.decision.text), why);
    move_take_step(core, &step, effects);
}

static void begin_restart(struct core *core, int32_t member)
{
    const struct plan_step step = {.action = ACTION_WANT_RESTART,
                                   .service = core_member(core, member)->service,
                                   .decision = {.rule = RULE_OPERATOR, .target = member}};
    restart_take_step(core, &step, NULL);
}

const struct life_cycle ledger_life_cycle = {
    .advance_member = review_member,
    .advance_service = review_service,
    .take_outcome = move_take_outcome,
    .end_restart = restart_take_outcome,
    .give_up = move_note_failure,
    .holds_request = holds_request,
    .begin_move = begin_move,
    .begin_restart = begin_restart,
};

void ledger_withdraw_starts(struct core *core, int32_t node, struct effects *effects)
{
    for (int32_t i = core_node(core, node)->members; i != NONE && core->rules >= RULES_PLANNER;
         i = core_member(core, i)->next_on_node) {
        struct member *m = core_member(core, i);
        const struct service *s = core_service(core, m->service);
        if (dependency_next(core, m->service, DEPENDENCY_REQUIRES, NONE) == NONE)
            continue;
        if (m->step == STEP_RESTARTING)
            restart_set_step(core, m, STEP_IDLE, 0);
        if (s->phase == PHASE_STARTING && s->target == i)
            move_note_failure(core, m->service, "it has restarted", effects);
    }
}
