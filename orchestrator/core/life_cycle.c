#include "orchestrator/core/life_cycle.h"

#include "orchestrator/core/past/past.h"
#include "orchestrator/core/plan/plan.h"

const struct life_cycle *life_cycle_of(const struct core *core)
{
    return core->rules < RULES_PLANNER ? &past_life_cycle : &plan_life_cycle;
}
