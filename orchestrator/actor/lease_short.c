#include "orchestrator/actor/lease_short.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum {
    BUSY_MS = 500,     /* a node announces an address and renews its rules after it has answered */
    REPORTED_MS = 500, /* until the quorum process knows of an overload, and withdraws them */
    LATE_MS = 30,      /* of a timer */
    SLOW_PART = 4,     /* of a lease: an answer that takes longer is an overload */
    PERIOD_PERCENT = 30, /* of a lease, between lines */
    RETURNED_MS = 700,   /* a node that is back so soon would have kept the default lease */
};

static bool may_shorten(const struct pending_order *pending)
{
    return pending->kind == EPHOR__ORDER_KIND__HOLD && pending->short_lease_ms > 0 &&
           pending->short_lease_ms < pending->lease_ms && pending->guarded;
}

uint32_t short_lease_of(const struct pending_order *pending, bool is_short)
{
    return is_short && may_shorten(pending) ? pending->short_lease_ms : pending->lease_ms;
}

struct load {                         /* what the orders ask of one node */
    uint32_t shortest_ms, longest_ms; /* of short leases; 0: there is none */
    bool is_busy;                     /* an address comes or leaves, which takes longer */
};

static struct load load_of(const struct actor_node *node)
{
    struct load load = {.is_busy = false};
    FOR_EACH_ORDER (node, pending) {
        load.is_busy |= strcmp(pending->heir, node->name) == 0 ||
                        pending_is_for_node(pending, node, EPHOR__ORDER_KIND__RELEASE);
        if (!pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD))
            continue;
        load.is_busy |= pending->acquire || !pending->is_held;
        if (!may_shorten(pending))
            continue;
        if (load.shortest_ms == 0 || pending->short_lease_ms < load.shortest_ms)
            load.shortest_ms = pending->short_lease_ms;
        if (pending->short_lease_ms > load.longest_ms)
            load.longest_ms = pending->short_lease_ms;
    }
    return load;
}

/* The shortest that the node could have; 0: none, or it has other work. */
static uint32_t possible_ms(const struct actor_node *node)
{
    struct load load = load_of(node);
    bool is_prepared = node->short_leases.is_prepared || node->has_old_gate;
    bool is_busy =
        load.is_busy || !is_prepared || now_mono_ms() - node->short_leases.busy_ms < BUSY_MS;
    return is_busy ? 0 : load.shortest_ms;
}

uint32_t short_lease_choose(const struct actor_node *node)
{
    const struct actor *actor = node->actor;
    int64_t now_ms = now_mono_ms();
    bool is_overloaded = actor->overloaded_ms > 0 && now_ms - actor->overloaded_ms < REPORTED_MS;
    return now_ms >= actor->short_until_ms || is_overloaded ? 0 : possible_ms(node);
}

int64_t short_lease_period_ms(const struct actor_node *node)
{
    int64_t lease_ms = short_lease_choose(node);
    if (lease_ms == 0 && node->short_leases.sent_ms > 0) /* the longer ones are still to be sent */
        lease_ms = FAST_LEASE_MS;
    int64_t period_ms = lease_ms * PERIOD_PERCENT / 100;
    int64_t left_ms = node->short_leases.until_ms - now_mono_ms();
    return left_ms > 0 && left_ms < period_ms ? left_ms : period_ms;
}

void short_lease_note_line(struct actor_node *node, bool is_short)
{
    struct short_leases *leases = &node->short_leases;
    struct load load = load_of(node);
    if (load.longest_ms > 0 && !leases->is_prepared && !node->has_old_gate && node->lease != NULL) {
        leases->is_prepared = load.is_busy = true;
        channel_send(node->lease, "resident");
    }
    if (load.is_busy)
        leases->busy_ms = now_mono_ms();
    leases->sent_ms = is_short ? load.longest_ms : 0;
    leases->sent_until_ms = is_short ? node->received_ms + load.longest_ms : 0;
    if (!is_short)
        leases->until_ms = 0;
}

/* Answers are measured during a fallback as well, which lasts as long as they are slow. */
void short_lease_note_answer(struct actor_node *node, bool is_held)
{
    struct actor *actor = node->actor;
    struct short_leases *leases = &node->short_leases;
    int64_t now_ms = now_mono_ms(), expired_ms = leases->expired_ms;
    int64_t took_ms = node->phase == NODE_OPEN && node->sent_ms > 0 ? now_ms - node->sent_ms : 0;
    uint32_t lease_ms = took_ms > FAST_LEASE_MS / SLOW_PART ? possible_ms(node) : 0;
    if (is_held)
        leases->until_ms = leases->sent_until_ms;
    leases->expired_ms = 0;
    if (expired_ms > 0 && node->phase == NODE_OPEN)
        node_report_up(node);
    if (expired_ms > 0 && now_ms - expired_ms < RETURNED_MS)
        text_format(actor->overload, sizeof(actor->overload),
                    "%s answered %lld ms after its lease had expired", node->name,
                    (long long)(now_ms - expired_ms));
    else if (lease_ms > 0 && took_ms > lease_ms / SLOW_PART)
        text_format(actor->overload, sizeof(actor->overload), "%s took %lld ms to renew its leases",
                    node->name, (long long)took_ms);
    else
        return;
    actor->overloaded_ms = now_ms;
    node->has_news |= node->phase == NODE_OPEN && leases->sent_ms > 0;
}

void short_lease_note_lateness(struct actor *actor, int64_t late_ms)
{
    if (late_ms <= LATE_MS || !actor->is_leading)
        return;
    text_format(actor->overload, sizeof(actor->overload), "its actor was %lld ms late",
                (long long)late_ms);
    actor->overloaded_ms = now_mono_ms();
}

void short_lease_check(struct actor_node *node)
{
    struct short_leases *leases = &node->short_leases;
    int64_t now_ms = now_mono_ms();
    bool is_silent = node->phase != NODE_OPEN ||
                     (node->sent_ms > 0 && now_ms - node->sent_ms >= leases->sent_ms / 2);
    if (leases->until_ms == 0 || now_ms < leases->until_ms || !is_silent)
        return;
    leases->until_ms = 0;
    leases->expired_ms = now_ms;
    node->told = REACH_UNTOLD; /* also if its session has ended before */
    node->silence = EPHOR__CAUSE__CAUSE_SILENT;
    node_report_reach(node, false, "it no longer answers");
}
