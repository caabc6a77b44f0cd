#include "orchestrator/machine/discovery/saved_downtimes.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>

enum { PARKED_MAX = 60000, PARKED_MS = 24 * 3600 * 1000 };

/* Like one of a problem that only views know, such a downtime lasts without its object. */
static void keep_downtimes(struct machine *machine, const struct core *next)
{
    const struct core *core = machine->core;
    for (uint32_t i = 0; i < machine->notifications.silence_count; i++) {
        struct silence *s = &machine->notifications.silences[i];
        struct object about, unused;
        if (s->kind != SILENCE_DOWNTIME || !object_find(core, s->object, &about) ||
            object_find(next, s->object, &unused))
            continue;
        s->is_view_only |= about.node != NONE
                               ? core_node(core, about.node)->is_discovered
                               : about.service != NONE &&
                                     pool_of(core, core_service(core, about.service))->is_pool;
    }
}

static Ephor__ParkedNode *park(struct node *node, int64_t at_ms)
{
    Ephor__ParkedNode parked = EPHOR__PARKED_NODE__INIT;
    parked.name = node->name;
    parked.parked_ms = at_ms;
    parked.since_ms = node->maintenance_since_ms;
    parked.until_ms = node->maintenance_until_ms;
    parked.author = node->maintenance_author;
    parked.reason = node->maintenance_reason;
    return message_copy(&parked);
}

void saved_downtimes_store(struct machine *machine, const struct core *next)
{
    static const Ephor__ParkedNodes none = EPHOR__PARKED_NODES__INIT;
    const struct core *core = machine->core;
    if (core == NULL || !core->has_sources || core->rules < RULES_MEMBERSHIP)
        return;
    keep_downtimes(machine, next);
    if (machine->sources.parked == NULL)
        machine->sources.parked = message_copy(&none);
    Ephor__ParkedNodes *all = machine->sources.parked;
    void *nodes =
        reallocarray((void *)all->nodes, all->n_nodes + core->shape.nodes + 1, sizeof(void *));
    PRE(nodes != NULL);
    all->nodes = (Ephor__ParkedNode **)nodes;
    for (int32_t i = 0; i < core_node_count(core) && all->n_nodes < PARKED_MAX; i++) {
        struct node *node = core_node(core, i);
        if (node->is_discovered && node->in_maintenance && core_find_node(next, node->name) == NONE)
            all->nodes[all->n_nodes++] = park(node, next->at_ms);
    }
}

static void resume(struct core *core, int32_t i, const Ephor__ParkedNode *parked)
{
    struct node *node = core_busy_node(core, i);
    node->in_maintenance = true;
    node->maintenance_since_ms = parked->since_ms;
    node->maintenance_until_ms = parked->until_ms;
    text_copy(node->maintenance_author, sizeof(node->maintenance_author), parked->author);
    text_copy(node->maintenance_reason, sizeof(node->maintenance_reason), parked->reason);
    stale_node(core, i);
}

void saved_downtimes_restore(struct machine *machine)
{
    struct core *core = machine->core;
    Ephor__ParkedNodes *all = machine->sources.parked;
    size_t kept = 0;
    if (all == NULL)
        return;
    for (size_t i = 0; i < all->n_nodes; i++) {
        Ephor__ParkedNode *parked = all->nodes[i];
        int32_t node = core_find_node(core, parked->name);
        bool lasts = parked->parked_ms > core->at_ms - PARKED_MS &&
                     (parked->until_ms == 0 || parked->until_ms > core->at_ms);
        if (lasts && node != NONE && core_node(core, node)->is_discovered)
            resume(core, node, parked);
        if (lasts && node == NONE)
            all->nodes[kept++] = parked;
        else
            ephor__parked_node__free_unpacked(parked, NULL);
    }
    all->n_nodes = kept;
}

void saved_downtimes_skip(struct machine *machine, int64_t skipped_ms)
{
    const Ephor__ParkedNodes *all = machine->sources.parked;
    for (size_t i = 0; all != NULL && i < all->n_nodes; i++)
        real_time_bring_closer(&all->nodes[i]->until_ms, skipped_ms);
}
