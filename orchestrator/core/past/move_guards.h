/* The conditions that a move tests between its phases. */
#ifndef CORE_PAST_MOVE_GUARDS_H
#define CORE_PAST_MOVE_GUARDS_H

#include "orchestrator/core/recovery/instances.h"

/* Is none active that requires this one? One that may still run, since nobody knows, counts as
 * gone: it must not hold the others up. */
bool dependency_is_cleared(const struct core *core, int32_t service);

/* How long those that require it may take to stop; 0: none is active. */
int64_t dependency_clear_ms(const struct core *core, int32_t service);

/* Its stop on the node that it leaves is not confirmed: is that node switched off? */
bool fence_is_worth(const struct core *core, const struct service *service);

bool move_can_isolate(const struct core *core, const struct service *s);

/* Does it go on without the word of a node that cannot be reached? If not, there is time for the
 * actor to try: who has just begun to lead may reach it in a moment. */
bool move_can_go_on(const struct core *core, const struct service *s);

/* Is the old node back since the end there was taken for granted? It may run the service still, or
 * again: it is asked to stop it before another one starts it. */
bool move_is_old_node_back(const struct core *core, const struct service *s);

bool move_is_target_off(const struct core *core, const struct service *s);

/* Orders the stops that have to precede the start, and returns what is still in its way. */
enum rival move_find_rival(struct core *core, const struct service *s);

#endif
