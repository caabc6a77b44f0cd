#include "orchestrator/core/ledger/steps.h"

#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/address_record.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/move_record.h"
#include "orchestrator/core/ledger/move_state.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/target_node.h"

#define AT(progress) (1U << GOAL_##progress)

static bool is_member(const struct service *s, int32_t member)
{
    return member >= s->member_first && member < s->member_first + s->member_count;
}

static bool has_rival(const struct core *core, int32_t member)
{
    return instances_find_rival(core, member, NULL, &(struct decision){.wake_ms = NEVER_MS}) !=
           RIVAL_NONE;
}

/* ---------------------------------------------------------------- the guards */

static bool names_member(const struct core *core, const struct plan_step *step)
{
    return is_member(core_service(core, step->service), step->decision.target);
}

static bool names_goal(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    bool needs_origin =
        step->decision.target == NONE || cause_has(step->decision.rule, MOVE_BLAMES_NODE);
    /* An open restart could start the old instance again after its stop. */
    bool is_restarting = s->run == RUN_ACTIVE && s->active != NONE &&
                         ledger_running(core_member(core, s->active)) == COMMAND_RESTART;
    return !s->is_spread && !is_restarting && (!needs_origin || s->active != NONE) &&
           (step->decision.target == NONE || names_member(core, step));
}

static bool may_adopt(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return names_member(core, step) &&
           (!activity_moves_by_command(s) ||
            ((s->active == NONE || s->is_observed) &&
             probe_of(core, step->decision.target)->instance == INSTANCE_FOUND));
}

static bool has_origin(const struct core *core, const struct plan_step *step)
{
    return core_service(core, step->service)->from != NONE;
}

static bool has_target(const struct core *core, const struct plan_step *step)
{
    return core_service(core, step->service)->target != NONE;
}

static bool has_no_instance(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return s->from == NONE || !service_has_stop(s) || (s->can_promote && probe_is_repromoting(s));
}

static bool is_harmless(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return s->from != NONE &&
           (node_is_off(core_node_of(core, s->from)) || s->fencing == FENCING_NONE ||
            core_service_more(core, s)->is_isolated ||
            ledger_instance_of(core, s->from)->is_declared);
}

static bool has_left_others(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    for (int32_t i = s->vips; i != NONE && s->target != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->holder != NONE &&
            core_vip(core, i)->holder != core_member(core, s->target)->node)
            return false;
    return s->target != NONE;
}

static bool may_grant(const struct core *core, const struct plan_step *step)
{
    return has_left_others(core, step) &&
           (ledger_progress(core_service(core, step->service)) != GOAL_STARTING ||
            move_has_promoted(core, step->service));
}

static bool may_start(const struct core *core, const struct plan_step *step)
{
    return has_left_others(core, step) && move_is_released(core, step->service) &&
           !has_rival(core, core_service(core, step->service)->target) &&
           !unconfirmed_stop_comes_first(core, core_service(core, step->service)) &&
           !move_needs_compare(core, step->service);
}

static bool may_settle(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return s->target == s->active;
}

static bool is_idle(const struct core *core, const struct plan_step *step)
{
    return names_member(core, step) && !ledger_is_busy(core_member(core, step->decision.target));
}

static bool is_restarted(const struct core *core, const struct plan_step *step)
{
    if (!names_member(core, step))
        return false;
    enum command_kind kind = ledger_running(core_member(core, step->decision.target));
    return kind == COMMAND_CLEAR || kind == COMMAND_RESTART || kind == COMMAND_CONFIRM;
}

static bool may_want_restart(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return is_idle(core, step) &&
           (ledger_is_halt(step->decision.rule)
                ? s->is_clone && !s->is_observed
                : s->can_restart && !ledger_move_forbids_restart(core, step->decision.target));
}

static bool may_halt(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return names_member(core, step) && s->is_clone && !s->is_observed &&
           ledger_running(core_member(core, step->decision.target)) == COMMAND_CLEAR &&
           !ledger_has_role(s, step->decision.target);
}

static bool may_launch(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return is_idle(core, step) && s->is_clone && !s->is_observed &&
           (ledger_instance_of(core, step->decision.target)->is_halted ||
            !ledger_has_role(s, step->decision.target));
}

static bool is_stray(const struct core *core, const struct plan_step *step)
{
    return is_idle(core, step) && unconfirmed_stop_is_due(core, step->decision.target);
}

static bool has_active(const struct core *core, const struct plan_step *step)
{
    return core_service(core, step->service)->active != NONE;
}

static bool may_switch_off(const struct core *core, const struct plan_step *step)
{
    return names_member(core, step) &&
           fence_is_due(core, step->decision.target, &(struct decision){.wake_ms = NEVER_MS});
}

static bool names_address(const struct core *core, const struct plan_step *step)
{
    return step->vip >= 0 && step->vip < core_vip_count(core) &&
           core_vip(core, step->vip)->service == step->service &&
           core_vip(core, step->vip)->role_grace_ms == 0 &&
           !core_service(core, step->service)->is_observed;
}

static bool may_take_address(const struct core *core, const struct plan_step *step)
{
    return names_address(core, step) && core_vip(core, step->vip)->holder != NONE;
}

static bool may_give_address(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    return names_address(core, step) && names_member(core, step) &&
           (s->is_spread || s->active == step->decision.target) &&
           core_vip(core, step->vip)->phase == VIP_FREE &&
           vip_address_is_free(core, core_vip(core, step->vip));
}

static bool may_restart(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    int32_t member = step->decision.target;
    return names_member(core, step) && ledger_running(core_member(core, member)) == COMMAND_CLEAR &&
           !ledger_move_forbids_restart(core, member) && s->can_restart && !s->is_observed &&
           (s->run != RUN_ACTIVE || s->active == member) &&
           !(instances_restart_activates(core, member) && has_rival(core, member));
}

/* A step needs one of these progresses of its service's goal, and its guard if it has one. */
static const struct {
    unsigned progresses;
    bool (*guard)(const struct core *core, const struct plan_step *step);
} actions[ACTION_COUNT] = {
    [ACTION_SET_GOAL] = {AT(SETTLED), names_goal},
    [ACTION_ADOPT] = {AT(SETTLED), may_adopt},
    [ACTION_REDIRECT] = {AT(SET) | AT(LEAVING) | AT(BETWEEN), names_member},
    [ACTION_ABANDON] = {AT(SET) | AT(BETWEEN), NULL},
    [ACTION_GIVE_UP] = {AT(BETWEEN) | AT(STARTING) | AT(STARTED) | AT(SERVING), has_target},
    [ACTION_CLEAR] = {AT(SET) | AT(LEAVING) | AT(BETWEEN), NULL},
    [ACTION_STOP] = {AT(SET) | AT(LEAVING), has_origin},
    [ACTION_ISOLATE] = {AT(SET) | AT(LEAVING), has_origin},
    [ACTION_FENCE] = {AT(SET) | AT(LEAVING), has_origin},
    [ACTION_SKIP_STOP] = {AT(SET) | AT(LEAVING), has_no_instance},
    [ACTION_ASSUME_STOP] = {AT(SET) | AT(LEAVING), is_harmless},
    [ACTION_KEEP] = {AT(LEAVING), has_origin},
    [ACTION_RELEASE] = {AT(BETWEEN), NULL},
    [ACTION_WAIT] = {AT(BETWEEN), has_target},
    [ACTION_COMPARE] = {AT(BETWEEN), has_left_others},
    [ACTION_ARM] = {AT(BETWEEN), may_start},
    [ACTION_GRANT] = {AT(BETWEEN) | AT(STARTING) | AT(STARTED), may_grant},
    [ACTION_START] = {AT(BETWEEN), may_start},
    [ACTION_CONFIRM] = {AT(STARTED), NULL},
    [ACTION_FINISH] = {AT(STARTED) | AT(SERVING), NULL},
    [ACTION_SETTLE] = {AT(BETWEEN) | AT(SERVING), may_settle},
    [ACTION_CALM] = {AT(SETTLED), has_active},
    [ACTION_SWITCH_OFF] = {~0U, may_switch_off},
    [ACTION_NOTE] = {~0U, NULL},
    [ACTION_TAKE_ADDRESS] = {AT(SERVING) | AT(SETTLED), may_take_address},
    [ACTION_GIVE_ADDRESS] = {AT(SERVING) | AT(SETTLED), may_give_address},
    [ACTION_NOTE_MEMBER] = {~0U, is_idle},
    [ACTION_DOUBT] = {~0U, is_idle},
    [ACTION_WANT_RESTART] = {~0U, may_want_restart},
    [ACTION_RESTART] = {~0U, may_restart},
    [ACTION_CONFIRM_RESTART] = {~0U, is_restarted},
    [ACTION_END_RESTART] = {~0U, is_restarted},
    [ACTION_END_CURED] = {~0U, is_restarted},
    [ACTION_HALT] = {~0U, may_halt},
    [ACTION_LAUNCH] = {~0U, may_launch},
    [ACTION_STOP_STRAY] = {~0U, is_stray},
    [ACTION_DEFER_HALT] = {~0U, is_idle},
};

bool ledger_is_suspended(const struct core *core, int32_t service)
{
    return cutover_is_open(core, core_service(core, service)) || data_hold_applies(core, service);
}

static bool is_whole(const struct core *core, const struct plan_step *step)
{
    const struct decision *d = &step->decision;
    return step->action < ACTION_COUNT && d->rule < RULE_COUNT && step->service >= 0 &&
           step->service < core_service_count(core) && d->ask >= 0 &&
           d->ask <= core_node_count(core);
}

bool ledger_accept(struct core *core, const struct plan_step *step, struct effects *effects)
{
    if (!is_whole(core, step) || ledger_is_suspended(core, step->service))
        return false;
    unsigned progress = 1U << ledger_progress(core_service(core, step->service));
    if ((actions[step->action].progresses & progress) == 0 ||
        (actions[step->action].guard != NULL && !actions[step->action].guard(core, step)))
        return false;
    answered_ask(core, &step->decision);
    if (step->action == ACTION_SWITCH_OFF)
        fence_begin(core, core_member(core, step->decision.target)->node, &step->decision, effects);
    else if (step->action >= ACTION_NOTE_MEMBER)
        restart_take_step(core, step, effects);
    else if (step->action >= ACTION_TAKE_ADDRESS)
        address_take_step(core, step, effects);
    else
        move_take_step(core, step, effects);
    return true;
}

/* ---------------------------------------------------------------- steps from the log */

static uint32_t mix(uint32_t digest, int32_t value)
{
    return (digest ^ (uint32_t)value) * 16777619U; /* FNV-1a */
}

uint32_t step_digest(const struct core *core, const struct plan_step *step)
{
    const struct service *s = core_service(core, step->service);
    const int32_t members[] = {s->active, s->from, s->target, step->decision.target};
    uint32_t digest = mix(mix(2166136261U, s->phase), s->is_stop_failed);
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        digest = mix(digest, members[i]);
        if (!is_member(s, members[i]))
            continue;
        const struct member *m = core_member(core, members[i]);
        digest = mix(mix(digest, m->step), m->verdict);
        digest = mix(digest, (int32_t)node_standing(core_node(core, m->node)));
    }
    if (step->action == ACTION_TAKE_ADDRESS && names_address(core, step))
        digest = mix(digest, core_vip(core, step->vip)->holder);
    return digest;
}
