/* What each life cycle records of the commands of a member alone. */
#ifndef CORE_LEDGER_RESTART_RECORD_H
#define CORE_LEDGER_RESTART_RECORD_H

#include "orchestrator/core/ledger/steps.h"

void restart_set_step(struct core *core, struct member *m, enum step step, int64_t limit_ms);
void restart_begin_command(struct core *core, struct member *m);
int64_t restart_begin_ms(const struct core *core, int32_t member); /* of that open command */

/* Spends the budgets for an automatic restart, and writes its reason to the journal. */
void restart_note_decision(struct core *core, int32_t member, struct effects *effects);

bool restart_has_old_verdict(const struct core *core, const struct member *m);
bool restart_needs_new_result(const struct core *core, int32_t member);

typedef void restart_end_fn(struct core *core, int32_t member, const struct fact *f,
                            struct effects *effects);

/* Returns false if no member of the service has such an open command. */
bool restart_outcome(struct core *core, int32_t service, const struct fact *f,
                     restart_end_fn *end_restart, struct effects *effects);

/* Records what an idle member waits for. */
void restart_note_plan(struct core *core, int32_t member, const struct decision *d,
                       struct effects *effects);
void restart_report_observed(const struct core *core, const struct service *s, int32_t user,
                             struct effects *effects);
void restart_note_cure(struct core *core, int32_t member, struct effects *effects);

/* Begins or ends the stop of a leftover, a detach or a rejoin. Returns whether it has. */
bool restart_review(struct core *core, int32_t member, int64_t *wake_ms, struct effects *effects);

/* ---- under the planner */

bool restart_is_open(const struct member *m);
void restart_take_step(struct core *core, const struct plan_step *step, struct effects *effects);
void restart_take_outcome(struct core *core, int32_t member, const struct fact *f,
                          struct effects *effects);

/* An outage of this service begins or ends. At its beginning, failed stops of clones above it are
 * tried again at once, unless the last one has only just ended. */
void restart_note_outage(struct core *core, int32_t service, bool begins);

/* Returns until when a restart that has lost its node may go on there, or 0. */
int64_t restart_latest_end_ms(const struct core *core, int32_t member);

#endif
