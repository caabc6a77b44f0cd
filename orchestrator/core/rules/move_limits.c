#include "orchestrator/core/rules/move_limits.h"

#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/restart_pace.h"

/* Rule 10: next_ms is when the next move may be made. */
static void settle_no_moves(const struct core *core, const struct service *s, int64_t next_ms,
                            struct rule_trace *trace, struct decision *d)
{
    char wait[32];
    if (next_ms == NEVER_MS) {
        rule_decide(d, trace, RULE_MOVE_BUDGET, "the policy allows no automatic moves");
        return;
    }
    rule_wake(d, next_ms);
    rule_decide(d, trace, RULE_MOVE_BUDGET,
                "all %u moves of the period are used; the next one is possible in %s",
                service_settings(s)->moves_max, rule_time_left(core, trace, next_ms, wait));
}

int64_t move_limits_relax(const struct core *core, const struct service *s, int64_t next_ms)
{
    const struct service_settings *settings = service_settings(s);
    int32_t service = (int32_t)(s - core_service(core, 0));
    if (core->rules < RULES_EVIDENCE || next_ms <= core->at_ms || settings_limit_moves(settings))
        return next_ms;
    if (carrier_cuts_off_group(core, service))
        return core->at_ms;
    if (!dependency_is_group_down(core, service))
        return next_ms;
    int64_t due_ms =
        core_service_more(core, s)->moves.at_ms[0] +
        (settings->hold_down_ms > OUTAGE_PAUSE_MS ? settings->hold_down_ms : OUTAGE_PAUSE_MS);
    return due_ms < next_ms ? due_ms : next_ms;
}

bool move_limits_has_none_left(const struct core *core, const struct service *s,
                               struct rule_trace *trace, struct decision *d)
{
    int64_t next_ms =
        budget_next_ms(&core_service_more(core, s)->moves, core->at_ms,
                       service_settings(s)->moves_window_ms, service_settings(s)->moves_max);
    next_ms = move_limits_relax(core, s, next_ms);
    if (next_ms <= core->at_ms)
        return false;
    settle_no_moves(core, s, next_ms, trace, d);
    return true;
}

/* Rule 11: the first moves cost no time; each later one within the window waits twice as long.
 * Moves leave the window while it waits, which shortens the rest: the result is exact, so that it
 * does not depend on when it is asked for. */
static int64_t next_move_ms(const struct core *core, const struct service *s)
{
    const struct service_more *more = core_service_more(core, s);
    const struct service_settings *settings = service_settings(s);
    int64_t at_ms = core->at_ms;
    if (core->rules < RULES_SAFE)
        return more->moved_ms + settings->hold_down_ms;
    /* A service that worked before its last move has not failed "again". */
    if (core->rules >= RULES_PLANNER &&
        (ledger_was_moved_by(s, RULE_FAILBACK) || ledger_was_moved_by(s, RULE_OPERATOR)) &&
        dependency_is_group_down(core, (int32_t)(s - core_service(core, 0))))
        return at_ms;
    for (;;) {
        uint32_t used = budget_used(&more->moves, at_ms, settings->moves_window_ms);
        if (used < 2)
            return at_ms;
        int64_t end_ms = more->moved_ms + ((int64_t)settings->hold_down_ms << (used - 2));
        int64_t fewer_ms = budget_next_ms(&more->moves, at_ms, settings->moves_window_ms, used);
        if (end_ms <= fewer_ms)
            return end_ms;
        at_ms = fewer_ms;
    }
}

bool move_limits_slow_down(const struct core *core, const struct service *s,
                           struct rule_trace *trace, struct decision *d)
{
    char wait[32];
    int64_t next_ms = move_limits_relax(core, s, next_move_ms(core, s));
    if (move_limits_has_none_left(core, s, trace, d))
        return true;
    rule_pass(trace, RULE_MOVE_BUDGET, "%u of %u moves used",
              budget_used(&core_service_more(core, s)->moves, core->at_ms,
                          service_settings(s)->moves_window_ms),
              service_settings(s)->moves_max);
    if (core_service_more(core, s)->moved_ms > 0 && next_ms > core->at_ms) {
        rule_wake(d, next_ms);
        rule_decide(d, trace, RULE_HOLD_DOWN,
                    "it was moved a moment ago; the next move is possible in %s",
                    rule_time_left(core, trace, next_ms, wait));
        return true;
    }
    rule_pass(trace, RULE_HOLD_DOWN, "it was not moved recently");
    return false;
}

void move_limits_forget(struct core *core, struct service *s)
{
    if (s->has_more) {
        struct service_more *more = core_change_service(core, s);
        more->moves = more->site.moves = (struct budget){0};
        more->moved_ms = 0;
    }
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (!core_member(core, i)->has_more)
            continue;
        struct member_more *more = core_change_member(core, core_member(core, i));
        more->restarts = more->falls = (struct budget){0};
        more->tries = more->left_doublings = 0;
        more->left_until_ms = 0;
    }
}
