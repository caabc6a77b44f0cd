/* What each life cycle records of the commands of a member alone. */
#ifndef CORE_LEDGER_RESTART_RECORD_H
#define CORE_LEDGER_RESTART_RECORD_H

#include "orchestrator/core/rules/rule_trace.h"

void restart_set_step(struct core *core, struct member *m, enum step step, int64_t limit_ms);
void restart_begin_command(struct core *core, struct member *m);

/* Spends the budgets for an automatic restart, and writes its reason to the journal. */
void restart_note_decision(struct core *core, int32_t member, struct effects *effects);
void restart_report_hold(const struct core *core, int32_t member, const struct decision *d,
                         struct effects *effects);

bool restart_has_old_verdict(const struct core *core, const struct member *m);
bool restart_needs_new_result(const struct core *core, int32_t member);

/* Returns false if no member of the service has such an open command. */
bool restart_outcome(struct core *core, int32_t service, const struct fact *f,
                     struct effects *effects);

#endif
