/* The pending orders that concern each node. */
#include "orchestrator/actor/pending_order.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/base/contract.h"

#include <stdlib.h>
#include <string.h>

static bool has_current_orders(const struct actor_node *node)
{
    return node->orders.list != NULL && node->orders.version == node->actor->orders_version;
}

static void append_order(struct actor_node *node, struct pending_order *pending)
{
    if (node->orders.count == node->orders.capacity) {
        node->orders.capacity = 2 * node->orders.capacity + 4;
        void *list = realloc(node->orders.list, node->orders.capacity * sizeof(void *));
        PRE(list != NULL);
        node->orders.list = list;
    }
    node->orders.list[node->orders.count++] = pending;
}

struct node_key {
    const char *name;
    struct actor_node *node;
};

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct node_key *)a)->name, ((const struct node_key *)b)->name);
}

static void append_by_name(const struct node_key *keys, size_t count, const char *name,
                           struct pending_order *pending)
{
    const struct node_key key = {name, NULL};
    const struct node_key *found = bsearch(&key, keys, count, sizeof(key), by_name);
    if (found != NULL)
        append_order(found->node, pending);
}

/* Returns `first` and the other nodes with outdated lists, sorted, for the caller to free. */
static struct node_key *list_outdated(struct actor_node *first, size_t *count)
{
    size_t room = 1;
    for (const struct actor_node *node = first->actor->nodes; node != NULL; node = node->next)
        room++;
    struct node_key *keys = calloc(room, sizeof(*keys));
    PRE(keys != NULL);
    *count = 0;
    keys[(*count)++] = (struct node_key){first->name, first};
    for (struct actor_node *node = first->actor->nodes; node != NULL; node = node->next)
        if (!has_current_orders(node) && strcmp(node->name, first->name) != 0)
            keys[(*count)++] = (struct node_key){node->name, node};
    qsort(keys, *count, sizeof(*keys), by_name);
    return keys;
}

/* One walk through all orders serves all nodes. */
static void distribute_orders(struct actor_node *first)
{
    size_t count;
    struct node_key *keys = list_outdated(first, &count);
    for (size_t i = 0; i < count; i++)
        keys[i].node->orders.count = 0;
    for (struct pending_order *p = first->actor->pending; p != NULL; p = p->next) {
        append_by_name(keys, count, p->node, p);
        if (p->heir[0] != '\0' && strcmp(p->heir, p->node) != 0 && !pending_has_partner(p, p->heir))
            append_by_name(keys, count, p->heir, p);
        for (uint8_t i = 0; i < p->partner_count; i++)
            append_by_name(keys, count, p->partners[i], p);
    }
    for (size_t i = 0; i < count; i++) {
        append_order(keys[i].node, NULL);
        keys[i].node->orders.version = first->actor->orders_version;
    }
    free(keys);
}

/* Each line to a node needs them several times, so the node keeps the list. */
struct pending_order *const *pending_orders_of(const struct actor_node *of)
{
    if (!has_current_orders(of))
        distribute_orders((struct actor_node *)(uintptr_t)of);
    return of->orders.list;
}
