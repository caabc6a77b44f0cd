/* The conditions that a move tests between its phases. */
#ifndef CORE_PAST_MOVE_GUARDS_H
#define CORE_PAST_MOVE_GUARDS_H

#include "orchestrator/core/recovery/instances.h"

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
