/* Rule 47: two histories may each have had a primary, and an operator chooses one. */
#ifndef CORE_LEDGER_DATA_CHOICE_H
#define CORE_LEDGER_DATA_CHOICE_H

#include "orchestrator/core/core.h"

/* This is data_hold_refuses for a failover, which may be the choice. */
bool data_choice_answers(struct core *core, int32_t service, const struct fact *request,
                         struct effects *effects);

#endif
