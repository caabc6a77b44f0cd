/* What the controllers of a pair have decided apart. The core holds services with data meanwhile
 * (core/rules/data_hold.h). The machine lists the histories that were dropped, and knows the last
 * entry with which a person has changed something. */
#ifndef MACHINE_LOG_FORKS_H
#define MACHINE_LOG_FORKS_H

#include "orchestrator/machine/machine.h"

enum { DROPPED_MAX = 16, DROPPED_DECISIONS_MAX = 32 };

void log_forks_apply(struct machine *machine, const Ephor__Fact *fact, struct effects *effects);
void log_forks_note_entry(struct machine *machine, const Ephor__Fact *fact,
                          const struct effects *effects);

/* In these two, the list may be NULL. A full list loses a cleared history, or else its oldest. */
bool log_forks_contain(const Ephor__DroppedHistories *list, uint64_t id);
void log_forks_add(Ephor__DroppedHistories **list, const Ephor__DroppedHistory *dropped);

#endif
