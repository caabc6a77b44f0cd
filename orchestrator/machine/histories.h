/* What the controllers of a pair have decided apart. The core holds services with data meanwhile
 * (core/rules/data_hold.h). The machine lists the histories that were dropped, and knows the last
 * entry with which a person has changed something. */
#ifndef MACHINE_HISTORIES_H
#define MACHINE_HISTORIES_H

#include "orchestrator/machine/machine.h"

enum { DROPPED_MAX = 16, DROPPED_DECISIONS_MAX = 32 };

void histories_apply(struct machine *machine, const Ephor__Fact *fact, struct effects *effects);
void histories_note_entry(struct machine *machine, const Ephor__Fact *fact,
                          const struct effects *effects);

/* In these two, the list may be NULL. A full list loses a cleared history, or else its oldest. */
bool histories_contain(const Ephor__DroppedHistories *list, uint64_t id);
void histories_add(Ephor__DroppedHistories **list, const Ephor__DroppedHistory *dropped);

#endif
