#include "orchestrator/core/plan/plan.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_record.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/plan/holds.h"
#include "orchestrator/core/plan/next_step.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/settle.h"
#include "orchestrator/core/state/stale.h"

enum {
    STEPS_MAX = 64, /* for each member and address of a service; more at once would be a loop */
    LOOKS_MAX = 64, /* services with steps; the others are looked at after those were taken */
};

static const struct decision undecided = {.target = NONE, .wake_ms = NEVER_MS};

static enum action plan_service(const struct core *core, int32_t service, struct rule_trace *trace,
                                struct decision *d, int32_t *vip)
{
    const struct service *s = core_service(core, service);
    if (ledger_is_moving(s))
        return plan_move(core, service, trace, d);
    if (s->is_spread)
        return plan_spread(core, service, trace, d, vip);
    return cutover_decides(core, service, trace, d) ? ACTION_NONE
                                                    : plan_goal(core, service, trace, d);
}

void plan_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *d)
{
    int32_t fenced = fence_awaited(core, service), vip;
    *d = undecided;
    if (cutover_decides(core, service, trace, d) || data_hold_decides(core, service, trace, d))
        return;
    if (fenced != NONE && !fence_explain_failure(core, fenced, trace, d))
        fence_decide(core, fenced, trace, d);
    if (fenced == NONE)
        plan_service(core, service, trace, d, &vip);
    /* The steps of a node or an address have another subject. */
    d->acts &= fenced == NONE && !core_service(core, service)->is_spread;
}

const char *plan_judge_request(const struct core *core, const struct fact *f, char text[LINE_SIZE])
{
    struct decision d = undecided;
    bool is_move = f->request.verb == VERB_FAILOVER, is_held = false;
    int32_t service = is_move || f->request.verb == VERB_RESTART
                          ? core_find_service(core, f->request.service)
                          : NONE;
    if (service == NONE)
        return "";
    service = is_move ? dependency_head(core, service) : service;
    const struct service *s = core_service(core, service);
    int32_t member =
        f->request.node[0] != '\0'
            ? dependency_member_on(core, service, core_find_node(core, f->request.node))
        : is_move              ? fit_best(core, service, s->active)
        : s->member_count == 1 ? s->member_first
                               : s->active;
    if (member != NONE && is_move && !s->is_spread && !ledger_is_moving(s))
        is_held = holds_apply(
            &(struct wish){.core = core,
                           .service = service,
                           .target = member,
                           .rule = RULE_OPERATOR,
                           .holds = HOLDS_OF_REQUEST & ~(f->request.is_stopped ? HOLD_USERS : 0U),
                           .d = &d});
    else if (member != NONE && !is_move)
        is_held = plan_holds_restart(core, member, true, NULL, &d);
    text_copy(text, LINE_SIZE, is_held ? d.text : "");
    return text;
}

/* ---------------------------------------------------------------- the next step */

/* Returns what the ledger keeps of the reason for which a member waits. */
static enum rule noted_rule(const struct core *core, int32_t member, enum rule rule)
{
    bool awaits_restart =
        rule == RULE_BUSY || rule == RULE_MANY_AT_ONCE || rule == RULE_RESTART_FIRST;
    const struct service *s = core_service(core, core_member(core, member)->service);
    return decide_doubts_failure(rule) || ledger_instance_of(core, member)->is_halted ||
                   (awaits_restart &&
                    (s->can_restart || s->is_clone || ledger_needs_stop(core, member)))
               ? rule
               : RULE_NONE;
}

/* Returns whether `step` has become an action. Otherwise it is the first note, if one is due. */
static bool plan_members(const struct core *core, struct plan_step *step, int64_t *wake_ms)
{
    const struct service *s = core_service(core, step->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        struct decision d = undecided;
        if (ledger_is_busy(m) && !restart_is_open(m))
            continue;
        enum action action = plan_restart(core, i, &d);
        *wake_ms = d.wake_ms < *wake_ms ? d.wake_ms : *wake_ms;
        if (action == ACTION_NONE) {
            d.rule = noted_rule(core, i, d.rule);
            if (ledger_is_busy(m) || step->action != ACTION_NONE ||
                d.rule == noted_rule(core, i, (enum rule)m->rule))
                continue;
        }
        step->action = action == ACTION_NONE ? ACTION_NOTE_MEMBER : action;
        step->decision = d;
        if (action != ACTION_NONE)
            return true;
    }
    return false;
}

/* A node reports an expired lease anew after each try, so that reason only seems to have passed. */
static bool is_calm(const struct core *core, const struct service *s, struct decision *d)
{
    if (ledger_is_moving(s) || (d->rule != RULE_HEALTHY && d->rule != RULE_FAILBACK_MANUAL) ||
        !move_remembers_failure(core, s) || !node_is_reached(core_node_of(core, s->active)) ||
        order_awaits_recheck(core, s->active, d))
        return false;
    int64_t due_ms = ledger_was_moved_by(s, RULE_ROLE_LEASE) ? order_retry_ms(core, s) : 0;
    if (due_ms > core->at_ms)
        rule_wake(d, due_ms);
    return due_ms <= core->at_ms;
}

static enum action plan_upkeep(const struct core *core, int32_t service, struct decision *d,
                               int32_t *vip)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct decision fence;
        if (fence_is_due(core, i, &fence)) {
            *d = fence;
            return ACTION_SWITCH_OFF;
        }
    }
    if (s->is_spread || s->active == NONE || ledger_progress(s) < GOAL_SERVING)
        return ACTION_NONE;
    if (is_calm(core, s, d))
        return ACTION_CALM;
    return plan_stray_address(core, service, d, vip);
}

/* Actions come before notes, which would only delay them. Returns when to look again. */
static int64_t find_step(const struct core *core, int32_t service, struct plan_step *step)
{
    const struct service *s = core_service(core, service);
    struct plan_step own = {.service = service, .decision = undecided};
    int64_t wake_ms = NEVER_MS;
    *step = own;
    if (ledger_is_suspended(core, service))
        return wake_ms;
    if (!plan_members(core, step, &wake_ms)) {
        own.action = plan_service(core, service, NULL, &own.decision, &own.vip);
        if (own.action == ACTION_NONE)
            own.action = plan_upkeep(core, service, &own.decision, &own.vip);
        bool has_news = own.decision.rule != s->rule || own.decision.ask != 0;
        if (own.action == ACTION_NONE && step->action == ACTION_NONE && has_news &&
            (!ledger_is_moving(s) || ledger_is_waiting(s)))
            own.action = ACTION_NOTE;
        if (own.action != ACTION_NONE)
            *step = own;
    }
    if (step->action != ACTION_NONE)
        step->digest = step_digest(core, step);
    return own.decision.wake_ms < wake_ms ? own.decision.wake_ms : wake_ms;
}

bool plan_look(struct core *core, struct plan_list *notes)
{
    uint32_t acting = 0;
    stale_find_unplanned(core);
    for (int32_t i = 0; acting < LOOKS_MAX && notes->count < notes->capacity &&
                        (i = stale_next_unplanned(core, i)) != NONE;
         i++) {
        struct plan_step *step = &notes->steps[notes->count];
        int64_t wake_ms = find_step(core, i, step);
        if (step->action == ACTION_NONE)
            stale_note_plan(core, i, wake_ms);
        else if (step_is_note(step) && !core_service(core, i)->is_tied &&
                 core_service(core, i)->member_count <= LOOKS_MAX)
            notes->count++;
        else
            acting++;
    }
    return acting > 0;
}

static bool is_full(const struct plan_list *list)
{
    return list != NULL && list->count == list->capacity;
}

/* No time passes within a list, and no command ends. A goal that keeps returning would come for
 * ever. */
static bool is_circle(const struct plan_list *list, const struct plan_step *step)
{
    uint32_t count = 0;
    for (uint32_t i = 0; list != NULL && step->action == ACTION_SET_GOAL && i < list->count; i++)
        count += list->steps[i].action == step->action && list->steps[i].service == step->service &&
                 list->steps[i].digest == step->digest;
    return count >= 2;
}

/* Returns the number of steps that it has taken. */
static uint32_t take_steps_of(struct core *core, int32_t service, struct plan_list *list,
                              struct effects *effects)
{
    uint32_t count = 0, limit = STEPS_MAX * (1 + core->shape.members + core->shape.vips);
    settle_if_stale(core, service, effects);
    for (; !is_full(list); count++) {
        struct plan_step step;
        int64_t wake_ms = find_step(core, service, &step);
        bool is_taken = step.action != ACTION_NONE && !is_circle(list, &step) &&
                        settle_take_step(core, &step, effects);
        PRE(list != NULL || (count < limit && is_taken == (step.action != ACTION_NONE)));
        if (!is_taken) {
            if (step.action != ACTION_NONE)
                list->refused = service;
            stale_note_plan(core, service, wake_ms);
            break;
        }
        if (list != NULL)
            list->steps[list->count++] = step;
    }
    return count;
}

bool plan_take_steps(struct core *core, struct plan_list *list, struct effects *effects)
{
    uint32_t rounds = 0, rounds_max = STEPS_MAX * (1 + core->shape.services);
    stale_find_unplanned(core);
    for (;; rounds++) {
        uint32_t count = 0;
        for (int32_t i = 0; !is_full(list) && (i = stale_next_unplanned(core, i)) != NONE; i++)
            count += take_steps_of(core, i, list, effects);
        if (count == 0)
            return rounds > 0;
        PRE(list != NULL || rounds < rounds_max);
    }
}
