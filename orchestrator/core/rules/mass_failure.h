/* What is to blame when several nodes fail: each for itself, a parent that they have in common
 * (rule 31), or something unknown that all share (rule 21). */
#ifndef CORE_RULES_MASS_FAILURE_H
#define CORE_RULES_MASS_FAILURE_H

#include "orchestrator/core/core.h"

bool node_has_parent(const struct node *node, int32_t parent);

/* Does this parent count as down under the rules that the cluster follows? */
bool mass_failure_is_down(const struct core *core, int32_t parent);
void mass_failure_note_return(struct core *core, int32_t node);

/* Is this node out of sight while all its parents are down? Then nobody knows whether it is well.
 */
bool mass_failure_is_hidden(const struct core *core, int32_t node);

/* A node that is out of reach: when it will be known at the latest whether it is hidden, for its
 * parents may have failed with it and were not judged yet, or have only just returned. 0: nothing
 * speaks for that. */
int64_t mass_failure_known_ms(const struct core *core, int32_t node);

/* Whose failure it is that this node fails: its own, or that of a parent behind which it is hidden.
 * The same one for all that hang on the same parents. */
int32_t mass_failure_node(const struct core *core, int32_t node);

/* Rule 29: services leave this node, since something failed there; many behind one parent that
 * failed are one. */
void mass_failure_note_left(struct core *core, int32_t node);

/* When this member failed, if it should run; 0: it did not, or what it does is no matter. */
int64_t mass_failure_fall_ms(const struct core *core, int32_t member);

/* That may have changed: it was before_ms. */
void mass_failure_changed(struct core *core, int32_t member, int64_t before_ms);

/* Did most nodes fail at once? When that begins or ends, all is to be decided anew: nothing else
 * recalls what waits for it. */
void mass_failure_refresh(struct core *core);

/* Would too few nodes have failed without the services that require this one? Then it is their
 * common cause, and its repair must not wait. */
bool mass_failure_is_service(const struct core *core, int32_t service);

/* When it ends by time alone; NEVER_MS. */
int64_t mass_failure_next_ms(const struct core *core);

#endif
