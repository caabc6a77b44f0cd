/* What the cluster remembers about each source, other than the nodes in the policy. */
#ifndef MACHINE_DISCOVERY_SOURCE_STATES_H
#define MACHINE_DISCOVERY_SOURCE_STATES_H

#include "orchestrator/machine/discovery/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

struct source_states {
    Ephor__SourceState *list[SOURCES_MAX];
    size_t count;
    Ephor__ParkedNodes *parked; /* See saved_downtimes.h; NULL: There are none. */
};

const Ephor__SourceState *source_states_find(const struct source_states *states, const char *name);

/* Stores a copy. The state may borrow from the one that it replaces. */
void source_states_store(struct source_states *states, const Ephor__SourceState *state);

/* Forgets the sources and nodes that a new policy does not have. */
struct core;
void source_states_adopt(struct source_states *states, const Ephor__Policy *policy,
                         const struct core *core);

void source_states_close(struct source_states *states);

#endif
