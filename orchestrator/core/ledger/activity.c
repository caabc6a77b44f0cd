#include "orchestrator/core/ledger/activity.h"

#include "orchestrator/core/ledger/ledger.h"

bool activity_moves_by_command(const struct service *s)
{
    return s->run == RUN_ACTIVE || s->can_promote || s->can_demote;
}

bool activity_is_move_by_command(const struct service *s)
{
    return ledger_is_moving(s) && !ledger_is_waiting(s) && activity_moves_by_command(s);
}

bool activity_is_handover(const struct service *s)
{
    return ledger_progress(s) < GOAL_SERVING && !activity_moves_by_command(s) &&
           cause_has((enum rule)s->cause, MOVE_HANDS_OVER);
}

bool activity_is_command(const struct member *m)
{
    return m->step == STEP_RESTARTING || m->step == STEP_STOPPING || m->step == STEP_REJOINING ||
           m->step == STEP_DETACHING || m->step == STEP_HALTING;
}

bool activity_has_commands(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (activity_is_command(core_member(core, i)))
            return true;
    return activity_is_move_by_command(s);
}

bool activity_awaits_turn(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->rule == RULE_BUSY)
            return true;
    return s->rule == RULE_BUSY;
}

int64_t activity_next_ms(const struct core *core, const struct service *s)
{
    const struct service_more *more = core_service_more(core, s);
    int64_t next_ms = s->phase == PHASE_STEADY ? s->wake_ms : s->deadline_ms;
    /* During a move, an address may have to be put back, or may expire. */
    bool watches_addresses =
        core->rules >= RULES_TRUTHFUL || (core->rules >= RULES_SAFE && s->phase == PHASE_VERIFYING);
    if (watches_addresses && s->wake_ms < next_ms)
        next_ms = s->wake_ms;
    return more->after_order != 0 && more->after_ms < next_ms ? more->after_ms : next_ms;
}

int64_t activity_next_of_all_ms(const struct core *core, const struct service *s)
{
    int64_t next_ms = activity_next_ms(core, s);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        int64_t member_ms = m->wake_ms;
        next_ms = member_ms < next_ms ? member_ms : next_ms;
    }
    return next_ms;
}

bool activity_is_open(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->step != STEP_IDLE ||
            core_member_more(core, core_member(core, i))->probe.order != 0)
            return true;
    return s->phase != PHASE_STEADY || core_service_more(core, s)->after_order != 0;
}
