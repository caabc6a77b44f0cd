#include "orchestrator/core/plan/origin.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/dependencies.h"

static bool is_back(const struct core *core, const struct service *s)
{
    struct ledger_goal goal = ledger_goal(s);
    return goal.rule == RULE_OUT_OF_REACH && service_has_stop(s) && goal.member != NONE &&
           probe_of(core, goal.origin)->suspicion == SUSPICION_NONE &&
           node_is_reached(core_node_of(core, goal.origin));
}

bool origin_has_recovered(const struct core *core, const struct service *s)
{
    struct ledger_goal goal = ledger_goal(s);
    const struct member *origin = core_member(core, goal.origin);
    int64_t moved_ms = core_service_more(core, s)->moved_ms;
    bool is_new =
        origin->since_ms > moved_ms || dependency_followers_back_ms(core, goal.origin) > moved_ms;
    return ((goal.rule == RULE_MOVE && is_new) || is_back(core, s)) && goal.member != NONE &&
           origin->verdict <= STATE_WARNING && node_is_reached(core_node(core, origin->node));
}

bool origin_has_started_after_all(const struct core *core, const struct service *s)
{
    const struct member *origin = core_member(core, ledger_goal(s).origin);
    return s->run == RUN_ACTIVE && ledger_has_failed_start(s) && origin->verdict <= STATE_WARNING &&
           origin->checks != NONE;
}

bool origin_awaits_monitor(const struct core *core, const struct service *s, struct decision *d)
{
    enum { RESULT_MS = 2000 };
    const struct member *origin = core_member(core, ledger_goal(s).origin);
    int64_t due_ms = core_node(core, origin->node)->reach_since_ms + RESULT_MS;
    if (!is_back(core, s) || origin->verdict != STATE_UNKNOWN || core->at_ms >= due_ms)
        return false;
    rule_wake(d, due_ms);
    return true;
}
