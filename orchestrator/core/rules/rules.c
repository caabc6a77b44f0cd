/* In a file of its own, so that a program that knows other rules can be linked (tests/lab). */
#include "orchestrator/core/core.h"

#ifndef CORE_RULES_MAX
#define CORE_RULES_MAX 18
#endif
#ifndef CORE_RULES_FIRST
#define CORE_RULES_FIRST 14
#endif

const uint32_t core_rules_first = CORE_RULES_FIRST;
const uint32_t core_rules_max = CORE_RULES_MAX;
