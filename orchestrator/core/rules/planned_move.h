/* Rule 53: a move away from a member that serves is worth nothing unless clients can follow. It
 * waits while a provider fails, and is undone if one fails on the way. way_back.h finds that
 * return.
 *
 * Services that belong together are judged together. Addresses that are spread are judged alone. */
#ifndef CORE_RULES_PLANNED_MOVE_H
#define CORE_RULES_PLANNED_MOVE_H

#include "orchestrator/core/rules/rule_trace.h"

/* Returns the next address of the group that has a provider. Begin with NULL. */
struct vip *planned_move_next_vip(const struct core *core, int32_t head, const struct vip *after);

/* Could the service as well stay on this node? */
bool planned_move_is_optional(const struct core *core, int32_t service, int32_t node,
                              enum rule rule);

/* These settle the decision if a move to this member has to wait. Without one, any site counts. */
bool planned_move_waits(const struct core *core, int32_t service, int32_t target, enum rule rule,
                        struct rule_trace *trace, struct decision *d);
bool planned_move_vip_waits(const struct core *core, const struct vip *vip, enum rule rule,
                            struct rule_trace *trace, struct decision *d);

/* Likewise if, of these two nodes, only the first one can announce the addresses (rule 54). */
bool planned_move_lacks_route(const struct core *core, int32_t service, int32_t from, int32_t to,
                              enum rule rule, struct rule_trace *trace, struct decision *d);

/* These remember the way back when a move begins. */
void planned_move_note(struct core *core, int32_t service, enum rule rule);
void planned_move_note_vip(const struct core *core, struct vip *vip, enum rule rule);

void planned_move_note_success(struct vip *vip);

/* The provider would fail for any node. Returns whether the move is undone. */
bool planned_move_note_failure(struct vip *vip);

/* Ends what has arrived at its origin again. Returns whether there was any. */
bool planned_move_review(struct core *core, int32_t service);

/* Returns the member at which all clients still arrive after a failover, or NONE. */
int32_t planned_move_find_routed(const struct core *core, int32_t head);

/* Has the drain of this member failed, so that it is fit despite its maintenance? */
bool planned_move_undoes_drain(const struct core *core, int32_t member);

/* Could clients still depend on this member, which an address has left? */
bool planned_move_may_return(const struct core *core, int32_t member);

#endif
