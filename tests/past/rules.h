/* Replaces orchestrator/core/rules/rules.c, so that one program can play each version. */
#ifndef TESTS_PAST_RULES_H
#define TESTS_PAST_RULES_H

#include <stdint.h>

/* These are the versions that the newest release supports. */
enum { PAST_RULES_FIRST = 14, PAST_RULES_LAST = 17 };

/* From now on, all simulated controllers report that they support no later rules. */
void past_rules_limit(uint32_t rules);

/* The same, and the next cluster follows these rules from its first entry on. */
void past_rules_begin(uint32_t rules);

#endif
