/* Questions about a move in progress. */
#ifndef CORE_LEDGER_MOVE_STATE_H
#define CORE_LEDGER_MOVE_STATE_H

#include "orchestrator/core/core.h"
#include "orchestrator/core/recovery/instances.h"

/* All that it can have there: what its node denies comes when it can. */
bool move_has_vips(const struct core *core, int32_t service);

/* Releasing is over when every address that has to go is free, under whatever name. */
bool move_is_released(const struct core *core, int32_t service);

bool move_takes_vips_first(const struct core *core, const struct service *s);

/* Until when may a stop be at work that has had no answer? Returns 0 if there is none. */
int64_t move_stop_end_ms(const struct core *core, const struct service *s);

/* Does the position of its target show that a promotion has taken place, although it failed? */
bool move_has_promoted(const struct core *core, int32_t service);

/* Else one that works nowhere would be started here and there without an end. */
bool move_may_try_another(const struct core *core, const struct service *s);

/* Writes the decision of a move that has just begun to the journal. */
void move_report_decision(const struct core *core, const struct service *s, const char *why,
                          struct effects *effects);
void move_report_outcome(const struct service *s, const struct fact *f, struct effects *effects);

/* Do the fields of its move fit together? In a damaged snapshot they may not. */
bool move_is_whole(const struct core *core, const struct service *s);

/* Does its target take the addresses? */
static inline bool move_takes_vips(const struct service *service)
{
    return service->phase == PHASE_ACQUIRING || service->phase == PHASE_ACQUIRING_FIRST;
}

/* Both return whether the fact is the outcome of that hook, or of the open command. */
bool move_end_after_hook(struct core *core, struct service *s, const struct fact *f,
                         struct effects *effects);
bool move_awaits_outcome(const struct core *core, const struct service *s, const struct fact *f);

bool move_needs_compare(const struct core *core, int32_t service);

#endif
