/* Fencing: a node on which a service may still run, or an address may still be answered for, and
 * that nobody can ask, is switched off by its fence devices (rule 23). One machine a node:
 *
 *   IDLE -> RUNNING -> DONE ("off") -> IDLE once it is back        RUNNING -> FAILED -> RUNNING
 *
 * What waits for it (moves with COMMAND_FENCE, addresses whose release must be confirmed) goes on
 * when the node is off, or when it came back and was asked after all. */
#ifndef CORE_RECOVERY_FENCE_H
#define CORE_RECOVERY_FENCE_H

#include "orchestrator/core/rules/rule_trace.h"

/* Is it off, or can it be switched off? */
bool fence_can(const struct core *core, int32_t node);

/* Something of the service may go on there ("run", "answer"), and the node cannot be asked: can the
 * service be got away from it? Otherwise settles it by rule 16 or 31. */
bool fence_frees(const struct core *core, int32_t node, const struct service *service,
                 const char *what, struct rule_trace *trace, struct decision *decision);

/* Does anything wait for this node to be off? */
struct fence_wish {
    int64_t since_ms;
    int32_t service; /* that waits for it; NONE: none of this policy */
    bool is_spared;  /* by rule 31 */
    bool may_wait;   /* until it is known whether rule 31 spares the node */
    char why[LINE_SIZE];
};
bool fence_is_wanted(const struct core *core, int32_t node, struct fence_wish *wish);

/* The node that has to be off, or to answer again, before the move of this service goes on; NONE.
 */
int32_t fence_awaited(const struct core *core, int32_t service);

/* May it be switched off now? For a node of which that is wanted. */
void fence_decide(const struct core *core, int32_t node, struct rule_trace *trace,
                  struct decision *decision);

/* Should the node of this member be switched off for its service now? That is a step of the
 * planner.
 */
bool fence_is_due(const struct core *core, int32_t member, struct decision *decision);
void fence_begin(struct core *core, int32_t node, const struct decision *decision,
                 struct effects *effects);

/* Every node as far as it goes. True if one did. */
bool fence_settle(struct core *core, struct effects *effects);

/* How a FENCE order ended. False: no such order is open. */
bool fence_outcome(struct core *core, const struct fact *fact, struct effects *effects);

/* An operator asks for it, or says that it is off. */
void fence_request(struct core *core, const struct fact *fact, struct effects *effects);

/* Its stop on the node that it leaves is not confirmed: is that node switched off? */
bool fence_is_worth(const struct core *core, const struct service *service);
/* Does the open move justify force against its old member, by whatever means? */
bool fence_has_cause(const struct core *core, const struct service *s);

/* A report about the reach of the node has a boot id. */
void fence_note_boot(struct core *core, int32_t node, const struct fact *reach,
                     struct effects *effects);

/* The node answers again. */
void fence_came_back(struct core *core, int32_t node, struct effects *effects);

/* The next moment at which time alone goes on with one. */
int64_t fence_next_ms(const struct core *core);

#endif
