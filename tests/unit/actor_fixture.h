/* An actor that leads, with one node and one order; without quorum process. Its lease channel is a
 * program that gives back what is sent to it. */
#ifndef UNIT_ACTOR_FIXTURE_H
#define UNIT_ACTOR_FIXTURE_H

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/commands.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/readiness.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/core/core.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/wait.h"

#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { TERM = 7, FRESH_MS = 60000, LONG_AGO_MS = 10000 };

static struct actor actor;
static struct actor_node node;
static struct pending_order pending;

static inline void set_up(void)
{
    clock_use_virtual();
    int64_t now_ms = now_mono_ms();
    signal(SIGPIPE, SIG_IGN); /* as each process of ephord does */
    memset(&actor, 0, sizeof(actor));
    memset(&node, 0, sizeof(node));
    memset(&pending, 0, sizeof(pending));
    actor.is_leading = true;
    actor.cluster = 0xaa11;
    actor.term = actor.orders_term = TERM;
    actor.fresh_until_ms = now_ms + FRESH_MS;
    actor.confirmed_ms = now_ms + FRESH_MS; /* whatever nodes say meanwhile */
    node.actor = pending.actor = &actor;
    text_copy(node.name, sizeof(node.name), "n1");
    text_copy(pending.node, sizeof(pending.node), "n1");
    text_copy(pending.service, sizeof(pending.service), "web");
    pending.kind = EPHOR__ORDER_KIND__RESTART;
    pending.id = 42;
    pending.since_ms = now_ms;
    pending.deadline_ms = now_ms + FRESH_MS;
    actor.nodes = &node;
    actor.pending = &pending;
}

static inline void tear_down(void)
{
    free(node.held);
    free(node.base.text);
    free(node.orders.list);
    outbox_close(&actor);
}

/* The result of the only report; -1: there is none. */
static inline int told(void)
{
    if (actor.reports == NULL)
        return -1;
    ck_assert_ptr_null(actor.reports->next);
    ck_assert_int_eq(actor.reports->fact->body_case, EPHOR__FACT__BODY_OUTCOME);
    ck_assert_uint_eq(actor.reports->fact->outcome->order, pending.id);
    return (int)actor.reports->fact->outcome->result;
}

/* What the only address was promised; NULL: nothing. */
static inline struct grant *promised(void)
{
    for (size_t i = 0; i < GRANT_BUCKETS; i++)
        if (actor.grants[i] != NULL)
            return actor.grants[i];
    return NULL;
}

/* This order alone; NULL: none. */
static inline void owe(Ephor__Order *order)
{
    Ephor__Orders orders = EPHOR__ORDERS__INIT;
    orders.term = TERM;
    orders.orders = &order;
    orders.n_orders = order != NULL;
    pending_orders_take(&actor, &orders);
}

/* ---- the lease channel */

enum { PATIENCE_MS = 10000 };

static char sent[2 * CHANNEL_LEASE_LINE_MAX];

static inline void on_echo(void *data, const char *line)
{
    size_t used = strlen(sent);
    (void)data;
    text_format(sent + used, sizeof(sent) - used, "%s\n", line);
    loop_stop(actor.loop);
}

static inline void on_late(void *data)
{
    (void)data;
    ck_abort_msg("only this was sent:\n%.2000s", sent);
}

/* Wait until a line with these words was sent since the last one that was waited for. */
static inline void wait_sent(const char *words)
{
    struct timer *late = timer_new(actor.loop, on_late, NULL);
    timer_start(late, PATIENCE_MS, 0);
    while (strstr(sent, words) == NULL)
        loop_run(actor.loop);
    timer_free(late);
    sent[0] = '\0';
}

/* The tests send each line themselves. */
static inline void on_beat(void *data)
{
    (void)data;
}

static inline void open_lease(void)
{
    static const struct channel_ops ops = {on_echo, on_echo};
    sent[0] = '\0';
    actor.loop = loop_new();
    ck_assert_ptr_nonnull(actor.loop);
    node.lease = channel_open(actor.loop, NULL, CHANNEL_LEASE, "exec cat", &ops, NULL);
    ck_assert_ptr_nonnull(node.lease);
    node.beat = timer_new(actor.loop, on_beat, NULL);
    node.phase = NODE_OPEN;
    text_copy(node.boot, sizeof(node.boot), "b1");
    text_copy(node.logged_boot, sizeof(node.logged_boot), "b1");
    pending.kind = EPHOR__ORDER_KIND__HOLD;
    pending.acquire = true;
    text_copy(pending.vip, sizeof(pending.vip), "front");
    text_copy(pending.address, sizeof(pending.address), "10.0.0.1@eth0");
    pending.lease_ms = 3000;
    node.received_ms = now_mono_ms();
    node.uptime_cs = 5000;
}

static inline void close_lease(void)
{
    leases_close(&actor);
    channel_close(node.lease);
    timer_free(node.beat);
}

/* The node did what the last line said. */
static inline void hear_held(const char *words)
{
    char line[CHANNEL_LINE_MAX];
    text_format(line, sizeof(line), "held %llu 5000 b1 %d %s", (unsigned long long)node.seq, TERM,
                words);
    lease_reply_parse(&node, line);
}

#endif
