/* Questions about a move in progress. */
#ifndef CORE_PAST_MOVE_STATE_H
#define CORE_PAST_MOVE_STATE_H

#include "orchestrator/core/core.h"
#include "orchestrator/core/past/instances.h"

/* All that it can have there: what its node denies comes when it can. */
bool move_has_vips(const struct core *core, int32_t service);

/* Does it go on without the word of a node that cannot be reached? If not, there is time for the
 * actor to try: who has just begun to lead may reach it in a moment. */
bool move_can_go_on(const struct core *core, const struct service *s);

bool move_can_isolate(const struct core *core, const struct service *s);

/* Releasing is over when every address that has to go is free, under whatever name. */
bool move_is_released(const struct core *core, int32_t service);

/* Is the old node back since the end there was taken for granted? It may run the service still, or
 * again: it is asked to stop it before another one starts it. */
bool move_is_old_node_back(const struct core *core, const struct service *s);

bool move_takes_vips_first(const struct core *core, const struct service *s);

/* Else one that works nowhere would be started here and there without an end. */
bool move_may_try_another(const struct core *core, const struct service *s);

bool move_is_target_off(const struct core *core, const struct service *s);

/* Orders the stops that have to precede the start, and returns what is still in its way. */
enum rival move_find_rival(struct core *core, const struct service *s);

/* Writes the decision of a move that has just begun to the journal. */
void move_report_decision(const struct core *core, const struct service *s, const char *why,
                          struct effects *effects);
void move_report_outcome(const struct service *s, const struct fact *f, struct effects *effects);

#endif
