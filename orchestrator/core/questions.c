/* What views, rolls and pairs ask of the life cycle, which they cannot include. */
#include "orchestrator/core/questions.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/plan/order.h"
#include "orchestrator/core/plan/plan.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/rules/decide.h"

void core_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *decision)
{
    if (core->rules < RULES_PLANNER)
        past_decide(core, service, trace, decision);
    else
        plan_decide(core, service, trace, decision);
}

bool core_is_stuck(const struct core *core, int32_t service)
{
    return decide_is_stuck(core, service);
}

const char *core_skippable_stop(const struct core *core, int32_t service)
{
    return decide_skippable_stop(core, service);
}

bool core_is_being_stopped(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return core->rules >= RULES_PLANNER &&
           (ledger_is_halting(core, member) ||
            order_find_going_on(core, m->service, m->node).service != NONE);
}

bool core_has_active_user(const struct core *core, int32_t member)
{
    return order_find_user_of(core, member) != NONE;
}

bool core_has_rival(const struct core *core, int32_t member)
{
    return instances_find_rival(core, member, NULL, &(struct decision){0}) != RIVAL_NONE;
}

enum state core_rival_problem(const struct core *core, int32_t service, char text[LINE_SIZE])
{
    return instances_problem(core, service, text);
}
