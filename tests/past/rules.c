/* This file must not include core.h, which declares both variables as constants. */
#include "tests/past/rules.h"

uint32_t core_rules_first = PAST_RULES_FIRST;
uint32_t core_rules_max = PAST_RULES_LAST;

void past_rules_limit(uint32_t rules)
{
    core_rules_max = rules;
}

void past_rules_begin(uint32_t rules)
{
    core_rules_first = core_rules_max = rules;
}
