/* A member that fails a part of its requests is left only for one that is clearly better.
 *
 * Errors that come with the load follow the service, and the member that it has left looks healthy
 * again. So no move that could also be omitted leads back there for moves_window, and for twice as
 * long each time that this recurs. Errors that begin only later allow one return. */
#ifndef CORE_RULES_BETTER_MEMBER_H
#define CORE_RULES_BETTER_MEMBER_H

#include "orchestrator/core/rules/rule_trace.h"

/* Returns the member that should take over from this one, and writes why; or returns NONE. */
int32_t better_member_find(const struct core *core, int32_t member, struct rule_trace *trace,
                           char why[LINE_SIZE]);

/* Returns the check by which this member fails most requests, unless its node or a peer fails
 * alike; or returns NONE. The first standby that fails is not compared with its peers. */
int32_t better_member_find_own_fault(const struct core *core, int32_t member);

/* Returns 0 for a sound member, and more the less it is to be chosen. */
uint32_t better_member_penalty(const struct core *core, int32_t member);

/* If the last fact has given this check a share, visits the checks with which it will be compared.
 */
void better_member_list_peers(const struct core *core, int32_t check,
                              void (*visit)(void *data, int32_t check), void *data);

/* Records that the service or one of its addresses leaves this member for a better one. */
void better_member_note_left(struct core *core, int32_t member);

#endif
