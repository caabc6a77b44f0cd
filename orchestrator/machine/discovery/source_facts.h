/* Applies the facts SourceChange and AcceptAbsence. */
#ifndef MACHINE_DISCOVERY_SOURCE_FACTS_H
#define MACHINE_DISCOVERY_SOURCE_FACTS_H

#include "orchestrator/machine/machine.h"

bool source_facts_include(const Ephor__Fact *fact);

/* Returns true if the nodes have changed, which makes another policy the active one. */
bool source_facts_apply(struct machine *machine, const Ephor__Fact *fact, struct effects *effects);

#endif
