/* Finds expectations of a check that no answer can meet (checks/match.h). */
#ifndef CONFIG_RULES_RULES_MATCH_H
#define CONFIG_RULES_RULES_MATCH_H

#include "orchestrator/config/rules/rules.h"

void conf_rules_match(struct conf_issues *issues, const struct conf_scope *check);

#endif
