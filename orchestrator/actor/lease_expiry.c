/* When each lease has certainly ended (WAIT-OUT). R is when the U that dated a line was heard: what
 * the line promised is over at R + L(1 + rho) + E, whatever happened to it. The latest of all lines
 * is kept for each address of each node. */
#include "orchestrator/actor/lease.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/lease_times.h"

#include <stdlib.h>
#include <string.h>

static struct grant **bucket_of(struct actor *actor, const char *address)
{
    unsigned sum = 0;
    for (; *address != '\0'; address++)
        sum = sum * 31 + (unsigned char)*address;
    return &actor->grants[sum % GRANT_BUCKETS];
}

static struct grant *grant_of(struct actor *actor, const char *node, const char *address)
{
    for (struct grant *grant = *bucket_of(actor, address); grant != NULL; grant = grant->next)
        if (strcmp(grant->node, node) == 0 && strcmp(grant->address, address) == 0)
            return grant;
    return NULL;
}

/* When what a line promises now has certainly ended. */
static int64_t end_of(const struct actor_node *node, const struct pending_order *pending,
                      uint32_t lease_ms)
{
    return pending->is_kept ? INT64_MAX
                            : node->received_ms + lease_wait_ms(lease_ms, pending->guarded);
}

void leases_promise(struct actor_node *node, const struct pending_order *pending, uint32_t lease_ms)
{
    struct actor *actor = node->actor;
    struct grant *grant = grant_of(actor, node->name, pending->address);
    int64_t end_ms = end_of(node, pending, lease_ms);
    if (grant == NULL) {
        grant = calloc(1, sizeof(*grant));
        PRE(grant != NULL);
        text_copy(grant->node, sizeof(grant->node), node->name);
        text_copy(grant->address, sizeof(grant->address), pending->address);
        grant->next = *bucket_of(actor, pending->address);
        *bucket_of(actor, pending->address) = grant;
    }
    if (end_ms > grant->end_ms)
        grant->end_ms = end_ms;
}

void leases_confirm(struct actor_node *node, const struct pending_order *pending)
{
    struct grant *grant = grant_of(node->actor, node->name, pending->address);
    if (grant == NULL)
        return;
    grant->end_ms = end_of(node, pending, pending->lease_ms);
    grant->is_confirmed = true;
}

bool leases_were_promised(const struct actor_node *node, const char *address)
{
    return grant_of(node->actor, node->name, address) != NULL;
}

int64_t leases_end_ms(const struct pending_order *pending)
{
    struct actor *actor = pending->actor;
    const struct grant *grant = grant_of(actor, pending->node, pending->address);
    bool is_blind = grant == NULL || !grant->is_confirmed;
    int64_t fresh_ms =
        actor->longest_fresh_ms > actor->fresh_ms ? actor->longest_fresh_ms : actor->fresh_ms;
    int64_t unseen_end_ms = actor->blind_until_ms + fresh_ms + pending->wait_ms;
    int64_t end_ms = grant == NULL ? 0 : grant->end_ms;
    if (pending->strict || (pending->partner_count > 0 && pending->promises_end_ms == 0))
        return INT64_MAX;
    if (pending->promises_end_ms > 0 && pending->promises_end_ms + pending->wait_ms > end_ms)
        end_ms = pending->promises_end_ms + pending->wait_ms;
    return is_blind && unseen_end_ms > end_ms ? unseen_end_ms : end_ms;
}

void leases_close(struct actor *actor)
{
    for (size_t i = 0; i < GRANT_BUCKETS; i++) {
        while (actor->grants[i] != NULL) {
            struct grant *grant = actor->grants[i];
            actor->grants[i] = grant->next;
            free(grant);
        }
    }
}
