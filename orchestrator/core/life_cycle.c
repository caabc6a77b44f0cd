#include "orchestrator/core/life_cycle.h"

#include "orchestrator/core/past/past.h"

const struct life_cycle *life_cycle_of(const struct core *core)
{
    (void)core;
    return &past_life_cycle;
}
