/* ONE-PRIMARY without a fence device: a member whose stop cannot be confirmed is made harmless by
 * detaching its standbys (replication/detach.h), or by the end of its lease (role_lease.h). A move
 * waits for each method that applies, and needs one of them. */
#ifndef CORE_RECOVERY_ISOLATION_H
#define CORE_RECOVERY_ISOLATION_H

#include "orchestrator/core/core.h"
#include "orchestrator/core/rules/rule_trace.h"

enum isolation { ISOLATION_OPEN, ISOLATION_DONE, ISOLATION_FAILED };

bool isolation_is_configured(const struct core *core, int32_t service);

/* Returns why no configured method would work if this member's node were lost, or NULL. */
const char *isolation_find_flaw(const struct core *core, int32_t member);

/* Does a method work for this member now? `d` may be NULL, and learns when to ask again. */
bool isolation_is_possible(const struct core *core, int32_t member, struct decision *d);

/* These are for COMMAND_ISOLATE. */
void isolation_begin(struct core *core, int32_t service, const char *why, struct effects *effects);
enum isolation isolation_review(struct core *core, int32_t service, struct effects *effects);

/* The move leaves another member from now on. */
void isolation_forget(struct core *core, struct service *s);

#endif
