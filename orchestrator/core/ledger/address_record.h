/* What each life cycle records of the addresses of an active/active service. */
#ifndef CORE_LEDGER_ADDRESS_RECORD_H
#define CORE_LEDGER_ADDRESS_RECORD_H

#include "orchestrator/core/ledger/steps.h"

/* Its holder has not taken this address, which goes to another one. */
void address_note_refusal(struct core *core, struct vip *vip, struct effects *effects);

/* Keeps up one grant, or ends one that was not confirmed. Returns whether it has. */
bool address_keep_spread(struct core *core, int32_t service, struct effects *effects);
int64_t address_next_upkeep_ms(const struct core *core, const struct service *s);

/* Begins the release of an address, and records that for all rules that limit further moves. */
void address_leave_holder(struct core *core, struct vip *vip, const struct decision *d,
                          struct effects *effects);

/* Records why nothing is done, or what would be done with an observed service. */
void address_note_decision(struct service *s, const struct decision *d, struct effects *effects);

void address_take_step(struct core *core, const struct plan_step *step, struct effects *effects);

#endif
