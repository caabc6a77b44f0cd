/* Within each entry, the ledger records what has ended or expired, and keeps granted addresses up.
 * It leaves every choice to the steps of the planner. */
#ifndef CORE_LEDGER_REVIEW_H
#define CORE_LEDGER_REVIEW_H

#include "orchestrator/core/life_cycle.h"

extern const struct life_cycle ledger_life_cycle;

/* ORDERED: a node that has booted would carry out an open start again, although what that requires
 * has ended with the boot. */
void ledger_withdraw_starts(struct core *core, int32_t node, struct effects *effects);

#endif
