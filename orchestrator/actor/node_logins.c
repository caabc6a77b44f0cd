/* The queue of SSH logins. Each costs milliseconds of cryptography, so hundreds at once would delay
 * the renewal of leases. Nodes with addresses go first, and the others leave places free for them.
 * A login keeps its place only briefly, because dead nodes would otherwise block the queue for
 * their whole connect_timeout. */
#include "orchestrator/actor/node.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/sys/now.h"

enum { PLACE_MS = 100, AGAIN_MS = 10 };

static bool goes_before(const struct actor_node *a, const struct actor_node *b)
{
    bool is_urgent = a->duty == DUTY_ADDRESSES;
    return is_urgent != (b->duty == DUTY_ADDRESSES) ? is_urgent : a->login_ticket < b->login_ticket;
}

/* Returns the first node of the queue, or NULL, and counts the places that are taken. */
static struct actor_node *find_first(const struct actor *actor, int *taken)
{
    struct actor_node *first = NULL;
    int64_t now_ms = now_mono_ms();
    *taken = 0;
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        *taken += node->phase == NODE_CONNECTING && now_ms - node->login_ms < PLACE_MS;
        if (node->login_ticket != 0 && (first == NULL || goes_before(node, first)))
            first = node;
    }
    return first;
}

struct actor_node *node_next_login(struct actor *actor)
{
    int taken;
    struct actor_node *node = find_first(actor, &taken);
    if (node == NULL)
        return NULL;
    if (taken >= (node->duty == DUTY_ADDRESSES ? NODE_LOGINS_MAX : NODE_PLAIN_LOGINS_MAX)) {
        timer_start(actor->logins, AGAIN_MS, 0);
        return NULL;
    }
    timer_stop(node->retry);
    node->login_ticket = 0;
    node->login_ms = now_mono_ms();
    return node;
}

void node_queue_login(struct actor_node *node)
{
    if (node->login_ticket == 0)
        node->login_ticket = ++node->actor->login_tickets;
    timer_start(node->actor->logins, 0, 0);
}
