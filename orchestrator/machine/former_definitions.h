/* An instance is stopped with the definition that started it. The ledger marks such instances with
 * the index of their policy, and this list keeps what that policy said about their services. */
#ifndef MACHINE_FORMER_DEFINITIONS_H
#define MACHINE_FORMER_DEFINITIONS_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

struct machine;

struct former_definition {
    int32_t service; /* in the active policy */
    Ephor__FormerDefinition *message;
};

/* It is sorted by service and policy index. Entries to which no member refers any more may stay
 * for a while, but are in no snapshot. */
struct former_definitions {
    struct former_definition *list;
    size_t count, capacity;
};

void former_definitions_close(struct former_definitions *set);

/* Marks instances in the active core, from which `fresh` is about to take over its state, and gives
 * the list the numbers of `fresh`. The adoption must not be refused after this. Returns the enum
 * instance_fate of each member of the active core, for the caller to free. Earlier rules than
 * RULES_PLANNER mark nothing. */
uint8_t *former_definitions_adopt(struct machine *machine, const struct core *fresh,
                                  const ProtobufCBinaryData *policy);

/* Frees entries that are no longer needed. It stops at the first one that is. */
void former_definitions_release(struct machine *machine);

/* Returns what the instance on this member was started with, or NULL for the active definition. */
const Ephor__Service *former_definition_of(const struct machine *machine, int32_t member);

/* The caller frees the array in the snapshot. Returns false if there is no memory. */
bool former_definitions_to_snapshot(const struct machine *machine, Ephor__Snapshot *snapshot);

/* Returns false, and leaves nothing to close, if they do not fit the core of that snapshot. */
bool former_definitions_restore(struct former_definitions *set, const struct core *core,
                                const Ephor__Snapshot *snapshot);

#endif
