/* Where does a node stand? The answer combines the leader's SSH session, the node's fence devices,
 * and what was announced about it. Rules and views ask here, and do not read those fields. */
#ifndef CORE_LEDGER_STANDING_H
#define CORE_LEDGER_STANDING_H

#include "orchestrator/core/objects.h"
#include "orchestrator/core/words.h"

enum node_standing {
    STANDING_USABLE,
    STANDING_LEAVING, /* The leader reaches it, but it is in maintenance or is shutting down. */
    STANDING_SILENT,  /* No leader has said yet whether it reaches it. */
    STANDING_LOST,    /* It is unreachable, and anything may still run there. */
    STANDING_OFF, /* A fence device or a person has confirmed that, and it has not answered since.
                   */
};

static inline enum node_standing node_standing(const struct node *node)
{
    if (node->fence == FENCE_DONE)
        return STANDING_OFF;
    if (node->reach != REACH_UP)
        return node->reach == REACH_DOWN ? STANDING_LOST : STANDING_SILENT;
    return node->in_maintenance || node->leaving_ms != 0 ? STANDING_LEAVING : STANDING_USABLE;
}

static inline bool node_is_reached(const struct node *node)
{
    return node_standing(node) <= STANDING_LEAVING;
}

/* Is it lost or off? One that is off is not, if a new policy has just given it another address. */
static inline bool node_is_unreachable(const struct node *node)
{
    return node->reach == REACH_DOWN;
}

static inline bool node_is_off(const struct node *node)
{
    return node_standing(node) == STANDING_OFF;
}

/* A power-off may be under way for a node of any other standing. */
static inline bool node_is_being_fenced(const struct node *node)
{
    return node->fence == FENCE_RUNNING;
}

/* Is it off or being switched off, or has that just failed? */
static inline bool node_is_condemned(const struct node *node)
{
    return node->fence != FENCE_IDLE;
}

static inline bool node_takes_commands(const struct node *node)
{
    return node_is_reached(node) && !node_is_being_fenced(node);
}

#endif
