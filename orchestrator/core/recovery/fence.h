/* Fencing: a node on which a service may still run, or an address may still be answered for, and
 * that nobody can ask, is switched off by its fence devices (rule 23). One machine a node:
 *
 *   IDLE -> RUNNING -> DONE ("off") -> IDLE once it is back        RUNNING -> FAILED -> RUNNING
 *
 * What waits for it (moves with COMMAND_FENCE, addresses whose release must be confirmed) goes on
 * when the node is off, or when it came back and was asked after all. */
#ifndef CORE_RECOVERY_FENCE_H
#define CORE_RECOVERY_FENCE_H

#include "orchestrator/core/rules/fence_rule.h"

void fence_begin(struct core *core, int32_t node, const struct decision *decision,
                 struct effects *effects);

/* Every node as far as it goes. True if one did. */
bool fence_settle(struct core *core, struct effects *effects);

/* How a FENCE order ended. False: no such order is open. */
bool fence_outcome(struct core *core, const struct fact *fact, struct effects *effects);
bool fence_note_power(struct core *core, const struct fact *f, struct effects *effects);

/* An operator asks for it, or says that it is off. */
void fence_request(struct core *core, const struct fact *fact, struct effects *effects);

/* A report about the reach of the node has a boot id. */
void fence_note_boot(struct core *core, int32_t node, const struct fact *reach,
                     struct effects *effects);

/* The node answers again. */
void fence_came_back(struct core *core, int32_t node, struct effects *effects);

/* The next moment at which time alone goes on with one. */
int64_t fence_next_ms(const struct core *core);

#endif
