/* Records where a service is active, for the rules of other services on the same nodes. */
#ifndef CORE_RECOVERY_MOVE_PLACE_H
#define CORE_RECOVERY_MOVE_PLACE_H

#include "orchestrator/core/core.h"
#include "orchestrator/core/rules/rule_trace.h"

/* Has the services decided again that share the node of this member, which may be NONE. */
void move_look_around(struct core *core, int32_t member);
void move_set_active(struct core *core, struct service *s, int32_t member);
void move_forget_better(struct core *core, struct service *s);
void move_set_phase(struct core *core, struct service *s, enum phase phase, int64_t limit_ms);

/* The service, or the group of this follower, stays where it is. */
void move_cancel(struct core *core, struct service *s);
void move_cancel_group(struct core *core, int32_t follower, struct effects *effects);

/* Rule 28: the move counts as done, so that what would follow it can be reported, too. */
void move_observe(struct core *core, int32_t service);

/* Rule 49: the target becomes the active member without any command. */
void move_adopt(struct core *core, int32_t service, const struct decision *d,
                struct effects *effects);

#endif
