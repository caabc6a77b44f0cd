#include "orchestrator/core/life_cycle.h"

#include "orchestrator/core/ledger/review.h"
#include "orchestrator/core/past/past.h"

const struct life_cycle *life_cycle_of(const struct core *core)
{
    return core->rules < RULES_PLANNER ? &past_life_cycle : &ledger_life_cycle;
}
