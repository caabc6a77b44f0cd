/* The state of a budget; budget.h has its functions. */
#ifndef CORE_RULES_BUDGET_STATE_H
#define CORE_RULES_BUDGET_STATE_H

#include "orchestrator/core/limits.h"

#include <stdint.h>

struct budget { /* the newest times at which something was done */
    int64_t at_ms[BUDGET_MAX];
    uint32_t count;
};

#endif
