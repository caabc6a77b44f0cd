#include "orchestrator/core/ledger/ledger.h"

#include "orchestrator/base/contract.h"

static const struct {
    enum goal_progress progress;
    enum command_kind command;
} phases[PHASE_COUNT] = {
    [PHASE_PREPARING] = {GOAL_SET, COMMAND_HOOK},
    [PHASE_CLEARING] = {GOAL_SET, COMMAND_CLEAR},
    [PHASE_STOPPING] = {GOAL_LEAVING, COMMAND_STOP},
    [PHASE_ISOLATING] = {GOAL_LEAVING, COMMAND_ISOLATE},
    [PHASE_FENCING] = {GOAL_LEAVING, COMMAND_FENCE},
    [PHASE_RELEASING] = {GOAL_BETWEEN, COMMAND_RELEASE},
    [PHASE_WAITING] = {GOAL_BETWEEN, COMMAND_CLEAR},
    [PHASE_COMPARING] = {GOAL_BETWEEN, COMMAND_COMPARE},
    [PHASE_ARMING] = {GOAL_BETWEEN, COMMAND_ARM},
    [PHASE_ACQUIRING_FIRST] = {GOAL_BETWEEN, COMMAND_GRANT},
    [PHASE_STARTING] = {GOAL_STARTING, COMMAND_START},
    [PHASE_READING] = {GOAL_STARTING, COMMAND_COMPARE},
    [PHASE_ACQUIRING] = {GOAL_STARTED, COMMAND_GRANT},
    [PHASE_VERIFYING] = {GOAL_SERVING, COMMAND_CONFIRM},
    [PHASE_STEADY] = {GOAL_SETTLED, COMMAND_NONE},
};

static const enum command_kind steps[] = {
    [STEP_IDLE] = COMMAND_NONE,          [STEP_CLEARING] = COMMAND_CLEAR,
    [STEP_RESTARTING] = COMMAND_RESTART, [STEP_CONFIRMING] = COMMAND_CONFIRM,
    [STEP_STOPPING] = COMMAND_STOP,      [STEP_REJOINING] = COMMAND_REJOIN,
    [STEP_DETACHING] = COMMAND_DETACH,   [STEP_HALTING] = COMMAND_HALT,
};

/* ---------------------------------------------------------------- goals */

enum goal_progress ledger_progress(const struct service *s)
{
    return phases[s->phase].progress;
}

struct ledger_goal ledger_goal(const struct service *s)
{
    return (struct ledger_goal){.member = ledger_is_moving(s) ? s->target : s->active,
                                .origin = s->from,
                                .progress = ledger_progress(s),
                                .urgency = cause_urgency((enum rule)s->cause),
                                .rule = (enum rule)s->cause,
                                .since_ms = s->since_ms};
}

bool ledger_involves(const struct service *s, int32_t member)
{
    bool is_unfinished = ledger_is_moving(s) || s->is_stop_failed;
    return s->active == member || (is_unfinished && (s->from == member || s->target == member));
}

bool ledger_is_given_up(const struct core *core, const struct service *s)
{
    return s->target != NONE && s->target != s->from &&
           core_member_more(core, core_member(core, s->target))->avoid_until_ms >=
               s->since_ms + AVOID_MS;
}

bool ledger_awaits_hook(const struct core *core, const struct service *s)
{
    return s->awaits_after && s->deadline_ms == core_service_more(core, s)->after_ms;
}

void ledger_forget_place(struct service *s)
{
    s->active = s->from = s->target = NONE;
    s->is_stop_failed = false;
}

/* ---------------------------------------------------------------- commands */

enum command_kind ledger_awaited(const struct service *s)
{
    return phases[s->phase].command;
}

enum command_kind ledger_running(const struct member *m)
{
    return steps[m->step];
}

struct ledger_command ledger_move_command(const struct service *s)
{
    enum command_kind kind = ledger_awaited(s);
    int32_t member = ledger_progress(s) == GOAL_LEAVING ? s->from : s->target;
    if (kind == COMMAND_NONE || kind == COMMAND_CLEAR || kind == COMMAND_RELEASE)
        member = NONE;
    return (struct ledger_command){kind, member, s->order, s->deadline_ms};
}

struct ledger_command ledger_member_command(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return (struct ledger_command){ledger_running(m), member, core_member_more(core, m)->order,
                                   ledger_is_busy(m) ? m->wake_ms : NEVER_MS};
}

void ledger_open(struct core *core, struct member *m, enum command_kind kind, int64_t timeout_ms)
{
    PRE(!ledger_is_busy(m) && (kind == COMMAND_REJOIN || kind == COMMAND_DETACH));
    core_change_member(core, m)->order = core->index;
    m->step = kind == COMMAND_REJOIN ? STEP_REJOINING : STEP_DETACHING;
    m->wake_ms = core->at_ms + timeout_ms + ORDER_SLACK_MS;
}

void ledger_close(struct member *m)
{
    m->step = STEP_IDLE;
    m->wake_ms = NEVER_MS;
}

/* ---------------------------------------------------------------- instances */

/* What an open move begins and ends is for that to stop, except for an instance with an earlier
 * definition, next to which it would start a second one. */
bool ledger_needs_stop(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool is_in_the_way = ledger_progress(s) == GOAL_BETWEEN && ledger_is_outdated(core, member) &&
                         s->run == RUN_ACTIVE;
    bool is_of_move =
        ledger_is_moving(s) && (member == s->from || (member == s->target && !is_in_the_way));
    return core_member_more(core, m)->unconfirmed_stop_ms != 0 && service_has_stop(s) &&
           !s->is_spread && !s->is_observed && member != s->active && !is_of_move;
}

int32_t ledger_find_leftover(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_needs_stop(core, i) && node_takes_commands(core_node_of(core, i)))
            return i;
    return NONE;
}

/* A service keeps its old active member until the start of the new one. */
static enum ledger_state state_of_active(const struct service *s)
{
    enum goal_progress progress = ledger_progress(s);
    if (s->is_stop_failed || progress == GOAL_LEAVING || progress == GOAL_STARTING)
        return LEDGER_DOUBTFUL;
    return progress == GOAL_BETWEEN ? LEDGER_INACTIVE : LEDGER_ACTIVE;
}

static enum ledger_state state_of(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct member_more *more = core_member_more(core, m);
    bool is_started = s->active == member && ledger_progress(s) >= GOAL_STARTING;
    if (node_is_off(core_node(core, m->node)))
        return LEDGER_INACTIVE;
    if (s->is_spread) /* It is never stopped, whatever an earlier policy has left open. */
        return LEDGER_ACTIVE;
    if (more->unconfirmed_stop_ms != 0 && !is_started)
        return core_service_more(core, s)->is_isolated && s->from == member ? LEDGER_ISOLATED
                                                                            : LEDGER_DOUBTFUL;
    if (s->active == member)
        return state_of_active(s);
    if (more->probe.instance == INSTANCE_FOUND)
        return LEDGER_ACTIVE;
    if (more->probe.instance == INSTANCE_POSSIBLE)
        return LEDGER_DOUBTFUL;
    return more->probe.instance == INSTANCE_UNPROBED && service_has_stop(s) ? LEDGER_UNPROBED
                                                                            : LEDGER_INACTIVE;
}

struct ledger_instance ledger_instance(const struct core *core, int32_t member)
{
    struct ledger_command of_move =
        ledger_move_command(core_service(core, core_member(core, member)->service));
    return (struct ledger_instance){
        .state = state_of(core, member),
        .needs_stop = ledger_needs_stop(core, member),
        .command = of_move.member == member ? of_move : ledger_member_command(core, member)};
}

int64_t ledger_arrival_ms(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    return s->active == member && s->target == member ? s->since_ms : 0;
}

bool ledger_is_halting(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return ledger_instance_of(core, member)->is_halted || ledger_running(m) == COMMAND_HALT ||
           (ledger_running(m) == COMMAND_CLEAR && ledger_is_halt((enum rule)m->rule));
}

bool ledger_is_interrupted(const struct core *core, int32_t member)
{
    enum command_kind kind = ledger_running(core_member(core, member));
    return kind == COMMAND_CLEAR || kind == COMMAND_RESTART || ledger_is_halting(core, member);
}

bool ledger_is_unstarted(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    for (int32_t i = m->checks; i != NONE && !m->has_worked; i = core_check(core, i)->next)
        if (core_check(core, i)->is_monitor && core_check(core, i)->verdict == STATE_OK &&
            core_check(core, i)->since_ms >= core_node(core, m->node)->reach_since_ms)
            return false;
    return !m->has_worked && m->verdict == STATE_CRITICAL && !ledger_is_busy(m) &&
           core_member_more(core, m)->tries == 0 &&
           !ledger_instance_of(core, member)->was_launched && !ledger_is_outdated(core, member) &&
           !core_service(core, m->service)->is_stopped;
}

/* ---------------------------------------------------------------- copies of the state */

void ledger_drop_move(struct service *s)
{
    s->phase = PHASE_STEADY;
    s->deadline_ms = NEVER_MS;
    s->order = 0;
    if (s->cause != RULE_ADDRESS_CHECK) /* Its problem outlasts the move. */
        s->cause = RULE_NONE;
    s->target = NONE;
}

void ledger_forget_move(struct service *s)
{
    s->order = 0;
    if (ledger_is_moving(s) || s->is_stop_failed)
        return;
    s->from = s->target = NONE;
    s->cause = s->cause == RULE_OPERATOR ? RULE_OPERATOR : RULE_NONE;
}

/* ---------------------------------------------------------------- words */

const char *ledger_move_name(const struct service *s)
{
    return phase_name((enum phase)s->phase);
}

const char *ledger_move_help(const struct service *s)
{
    return phase_help((enum phase)s->phase);
}

const char *ledger_member_name(const struct member *m)
{
    return step_name((enum step)m->step);
}

const char *ledger_member_help(const struct member *m)
{
    return step_help((enum step)m->step);
}
