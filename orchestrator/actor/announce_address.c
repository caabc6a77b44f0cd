/* Announcing an address where it is now: when a node has confirmed it, and again after 1, 5 and 10
 * s. After that only while somebody who asks on its link does not see it there, less and less
 * often. Whatever may have led clients astray meanwhile makes it begin anew. */
#include "orchestrator/actor/lease.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

/* How long after this announcement the next one comes; 0: none does. */
static int64_t again_ms(const struct pending_order *pending)
{
    static const int64_t pauses_ms[] = {1000, 4000, 5000, 5000, 10000, 20000, 30000};
    enum { ALWAYS = 3, LAST = sizeof(pauses_ms) / sizeof(pauses_ms[0]) - 1 };
    if (pending->announced >= ALWAYS && !pending->is_missed)
        return 0;
    return pauses_ms[pending->announced < LAST ? pending->announced : LAST];
}

void announce_now(struct actor_node *node, struct pending_order *pending)
{
    char line[CHANNEL_LINE_MAX], name[LEASE_NAME_SIZE];
    int64_t pause_ms = again_ms(pending);
    text_format(line, sizeof(line), "announce %s",
                node_links_resolve(node, pending->address, name));
    channel_send(node->lease, line);
    pending->announce_ms = pause_ms > 0 ? now_mono_ms() + pause_ms : 0;
    pending->announced++;
}

/* With the next line that its holder answers. */
static void begin_anew(struct pending_order *pending)
{
    pending->announced = 0;
}

void announce_missed(struct pending_order *pending, bool is_missed)
{
    if (pending->is_missed != is_missed)
        begin_anew(pending);
    pending->is_missed = is_missed;
}

void announce_again(const struct actor *actor)
{
    for (struct pending_order *pending = actor->pending; pending != NULL; pending = pending->next)
        begin_anew(pending);
}

void announce_changed_link(const struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending)
        if (pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD))
            begin_anew(pending);
}

/* While a node was away, another controller may have kept any address on it. */
void announce_returned(const struct actor_node *node, bool was_away)
{
    for (struct pending_order *pending = node->actor->pending; pending != NULL;
         pending = pending->next) /* The address is on another node by now. */
        if (pending->kind == EPHOR__ORDER_KIND__HOLD &&
            ((was_away && node->duty == DUTY_ADDRESSES) ||
             leases_were_promised(node, pending->address)))
            begin_anew(pending);
}
