/* Nodes that shut down in order. The unit ephor-handover marks such a node as leaving, and delays
 * the shutdown while the leader moves its services. The mark ends with the next boot. It confirms
 * nothing: a move needs the same stop and release as any other. */
#ifndef CORE_RULES_SHUTDOWN_H
#define CORE_RULES_SHUTDOWN_H

#include "orchestrator/core/core.h"

enum {
    SHUTDOWN_AWAY_MS = 600000, /* A machine that stays away for longer is a problem. */
    SHUTDOWN_BOOT_MS = 20000,  /* Its services and its controller may start later than its sshd. */
};

static inline bool shutdown_has_begun(const struct node *node)
{
    return node->leaving_ms != 0;
}

/* Do services move away from it now? If only an earlier leader has seen the mark, the node may
 * have booted since, as after a shutdown of all machines. */
static inline bool shutdown_drains(const struct core *core, const struct node *node)
{
    return shutdown_has_begun(node) && node->leaving_term == core->term && node_is_reached(node);
}

/* Applies the leader's report about a node that it reaches. */
void shutdown_apply(struct core *core, int32_t node, bool is_leaving, struct effects *effects);

/* Would a service gain anything if this node delayed its shutdown further? */
bool shutdown_must_wait(const struct core *core, int32_t node);

/* Are the problems of this node expected at that time, so that no receiver is notified? */
bool shutdown_excuses(const struct core *core, int32_t node, int64_t at_ms);

#endif
