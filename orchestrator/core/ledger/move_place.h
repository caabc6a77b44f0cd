/* Records where a service is active, for the rules of other services on the same nodes. */
#ifndef CORE_LEDGER_MOVE_PLACE_H
#define CORE_LEDGER_MOVE_PLACE_H

#include "orchestrator/core/rules/rule_trace.h"

/* Has the services decided again that share the node of this member, which may be NONE. */
void move_look_around(struct core *core, int32_t member);
void move_set_active(struct core *core, struct service *s, int32_t member);
void move_forget_better(struct core *core, struct service *s);
void move_set_phase(struct core *core, struct service *s, enum phase phase, int64_t limit_ms);

/* The service stays where it is. */
void move_cancel(struct core *core, struct service *s);

/* Rule 28: the move counts as done, so that what would follow it can be reported, too. */
void move_observe(struct core *core, int32_t service);

/* While its addresses are released: if the service works there, it goes back. True: so it does. */
bool foreign_address_return(struct core *core, int32_t service, struct effects *effects);

/* Enters the phase if the move still needs it. */
bool move_compare_begin(struct core *core, int32_t service);

/* Records the move that the service has just begun, for all rules that limit further ones. */
void move_limits_spend(struct core *core, int32_t service);

/* Rule 49: the target becomes the active member without any command. */
void move_adopt(struct core *core, int32_t service, const struct decision *d,
                struct effects *effects);

/* The next one of this service may have to wait from now on. */
static inline void move_date(struct core *core, struct service *service)
{
    core_change_service(core, service)->moved_ms = core->at_ms;
}

/* Ends the move at its target, and begins the hook after it. */
void move_finish(struct core *core, int32_t service, struct effects *effects);

#endif
