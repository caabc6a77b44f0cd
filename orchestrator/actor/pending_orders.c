/* The orders that are pending: each list of the quorum process replaces the one before. */
#include "orchestrator/actor/pending_order.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/commands.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/probes.h"
#include "orchestrator/actor/providers/providers.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover_state.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

static void free_pending(struct pending_order *pending)
{
    pending->actor->orders_version++;
    pending->is_reported = true; /* nobody awaits it any more */
    command_cancel(pending);
    program_cancel(pending);
    probe_cancel(pending);
    provider_forget(pending);
    ephor__order__free_unpacked(pending->order, NULL);
    free(pending);
}

struct order_table { /* The pending orders by a hash of their id and object. */
    struct pending_order **slots;
    size_t size; /* At least half of the slots are empty. */
};

static size_t first_slot(const struct order_table *table, uint64_t id, const char *object)
{
    uint64_t hash = id;
    for (; *object != '\0'; object++)
        hash = hash * 31 + (unsigned char)*object;
    return (size_t)(hash * UINT64_C(0x9e3779b97f4a7c15) >> 32) % table->size;
}

static const char *object_of(const char *vip, const char *service)
{
    return vip[0] != '\0' ? vip : service;
}

/* The caller frees its slots. */
static struct order_table make_table(const struct actor *actor)
{
    struct order_table table = {.size = 1};
    for (const struct pending_order *p = actor->pending; p != NULL; p = p->next)
        table.size += 2;
    table.slots = calloc(table.size, sizeof(void *));
    PRE(table.slots != NULL);
    for (struct pending_order *p = actor->pending; p != NULL; p = p->next) {
        size_t at = first_slot(&table, p->id, object_of(p->vip, p->service));
        while (table.slots[at] != NULL)
            at = (at + 1) % table.size;
        table.slots[at] = p;
    }
    return table;
}

static struct pending_order *find_pending(const struct order_table *table,
                                          const Ephor__Order *order)
{
    const char *object = object_of(order->vip, order->service);
    for (size_t at = first_slot(table, order->id, object);; at = (at + 1) % table->size) {
        struct pending_order *p = table->slots[at];
        if (p == NULL || (p->id == order->id && p->kind == order->kind &&
                          strcmp(object_of(p->vip, p->service), object) == 0 &&
                          strcmp(p->node, order->node) == 0))
            return p;
    }
}

/* What is said of an address. That its time has ended may not be enough any more. */
static void take_terms(struct pending_order *pending, const Ephor__Order *order)
{
    if (order->strict && pending->is_reported && pending->told == EPHOR__RESULT__RESULT_ENDED)
        pending->is_reported = false;
    pending->lease_ms = order->lease_ms;
    pending->is_patient = order->patient;
    pending->strict = order->strict;
    pending->guarded = order->guarded;
    pending->is_kept = order->keep;
    pending->wait_ms = order->wait_ms;
}

static void take_repair(struct pending_order *pending, const Ephor__Order *order)
{
    pending->is_repair = order->repair_index != 0;
    pending->is_for_any_boot = order->any_boot;
    if (pending->is_repair && pending->is_absent)
        pending->is_held = false;
}

static void take_partners(struct pending_order *pending, const Ephor__Order *order)
{
    PRE(order->n_partners <= PARTNERS_MAX);
    pending->partner_count = (uint8_t)order->n_partners;
    for (size_t i = 0; i < order->n_partners; i++)
        text_copy(pending->partners[i], NAME_SIZE, order->partners[i]);
}

static struct pending_order *add_pending(struct actor *actor, const Ephor__Order *order)
{
    struct pending_order *pending = calloc(1, sizeof(*pending));
    PRE(pending != NULL);
    pending->actor = actor;
    pending->kind = order->kind;
    pending->id = order->id;
    pending->task = order->task < TASK_COUNT ? (uint8_t)order->task : TASK_LOOK;
    text_copy(pending->node, sizeof(pending->node), order->node);
    text_copy(pending->service, sizeof(pending->service), order->service);
    text_copy(pending->vip, sizeof(pending->vip), order->vip);
    struct lease_name name = lease_name_of(order->address, order->interface);
    text_format(pending->address, sizeof(pending->address), "%s@%s", name.address, name.interface);
    pending->is_marker = lease_is_marker(order->interface);
    take_terms(pending, order);
    pending->first_version = actor->orders_version + 1;
    pending->since_ms = now_mono_ms();
    pending->deadline_ms = pending->since_ms + order->left_ms;
    if (order->vip[0] == '\0')
        pending->order = message_copy(order);
    pending->next = actor->pending;
    actor->pending = pending;
    return pending;
}

/* Owed in an earlier term, too, and by another leader in between: what was found out then is found
 * out anew. A command that runs goes on. */
static void renew_pending(struct pending_order *pending, const Ephor__Order *order)
{
    pending->since_ms = now_mono_ms();
    pending->deadline_ms = pending->since_ms + order->left_ms;
    pending->first_seq = 0;
    pending->was_in_line = false;
    pending->first_version = pending->actor->orders_version + 1;
    pending->promises_end_ms = 0;
    pending->is_held = pending->is_absent = false;
    pending->lost_reported_ms = 0;
    pending->announced = 0;
    pending->announce_ms = 0;
    if (order->vip[0] != '\0')
        pending->is_reported = false;
    provider_forget(pending);
}

/* A hook that nobody waits for is not cut short when it is not pending any more, for example since
 * the next move begins: what it tells others must not stay half said. Its own time limits it. */
static bool goes_on(const struct pending_order *pending)
{
    return pending->program != NULL &&
           (pending->kind == EPHOR__ORDER_KIND__AFTER || pending->order->beside);
}

static void drop_unlisted(struct actor *actor)
{
    for (struct pending_order **at = &actor->pending; *at != NULL;) {
        struct pending_order *pending = *at;
        if (pending->is_listed || goes_on(pending)) {
            at = &pending->next;
            continue;
        }
        *at = pending->next;
        free_pending(pending);
    }
}

/* What is on its way was sent before anybody asked. */
static void wait_for_next_answer(struct pending_order *pending)
{
    const struct actor_node *node = actor_find_node(pending->actor, pending->node);
    if (pending->first_seq == 0 && node != NULL)
        pending->first_seq = node->seq + 1;
}

void pending_orders_take(struct actor *actor, const Ephor__Orders *orders)
{
    bool is_new_term = actor->orders_term != orders->term;
    struct order_table table = make_table(actor);
    actor->orders_term = orders->term;
    for (struct pending_order *pending = actor->pending; pending != NULL; pending = pending->next)
        pending->is_listed = false;
    for (size_t i = 0; i < orders->n_orders; i++) {
        const Ephor__Order *order = orders->orders[i];
        struct pending_order *pending = find_pending(&table, order);
        if (pending == NULL)
            pending = add_pending(actor, order);
        else if (is_new_term)
            renew_pending(pending, order);
        /* A new policy may change a release. A hold that was kept without a leader may have had
         * the terms of an earlier grant. */
        if (order->kind == EPHOR__ORDER_KIND__RELEASE || is_new_term)
            take_terms(pending, order);
        take_partners(pending, order);
        pending->is_listed = true;
        if (order->kind == EPHOR__ORDER_KIND__ASK && !pending->is_reported)
            wait_for_next_answer(pending);
        take_repair(pending, order);
        pending->acquire = order->acquire;
        pending->probe = order->probe && !pending->is_marker;
        pending->short_lease_ms = order->short_lease_ms;
        pending->is_superseded = order->superseded;
        pending->serves = order->serves;
        pending->dismisses = order->dismisses;
        text_copy(pending->heir, sizeof(pending->heir), order->heir);
        announce_missed(pending, order->missed);
        provider_take(pending, order);
    }
    free(table.slots);
    actor->orders_version++;
    drop_unlisted(actor);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        lease_channel_upgrade(node);
    lease_sender_beat_all(actor);
    commands_run(actor);
    probes_run(actor);
    local_programs_run(actor);
    providers_run(actor);
}

void pending_orders_close(struct actor *actor)
{
    while (actor->pending != NULL) {
        struct pending_order *pending = actor->pending;
        actor->pending = pending->next;
        free_pending(pending);
    }
}
