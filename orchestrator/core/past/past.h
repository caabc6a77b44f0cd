/* The life cycle of rules 14 to 17: each service runs a script of phases, and each member one of
 * steps. Stored logs and controllers of earlier releases depend on its exact results, so nothing in
 * this folder may change what it does; tests/past/ compares it with the releases.
 *
 * This is the only header of the folder that other code may include, and only the core may. */
#ifndef CORE_PAST_PAST_H
#define CORE_PAST_PAST_H

#include "orchestrator/core/life_cycle.h"

extern const struct life_cycle past_life_cycle;

/* Returns the service whose restart waits for the stop of this one, or NONE. */
int32_t restart_order_find_waiting(const struct core *core, int32_t service);

void past_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *d);

/* Begins the stop of an idle member that may be active, if that is due. Returns whether it has. */
bool past_stop_stray(struct core *core, int32_t member, int64_t *wake_ms, struct effects *effects);

/* These are the limits of restarts, under rules 9, 40 and 41. */
const char *past_restart_limit(const struct core *core, const struct rule_trace *trace,
                               int32_t member, bool is_replaceable, struct decision *d,
                               char text[LINE_SIZE]);
bool past_holds_alike(const struct core *core, int32_t member, struct rule_trace *trace,
                      struct decision *d);
bool past_may_start_anyway(const struct core *core, int32_t member, struct decision *d);
int64_t past_next_partial_restart_ms(const struct core *core, const struct member *m,
                                     int32_t check);
void past_note_symptom(struct core *core, const struct opinion *old,
                       const struct opinion_change *change);

/* Leaves the ledger as the planner expects it, at the entry that switches to its rules. */
void past_hand_over(struct core *core);

#endif
