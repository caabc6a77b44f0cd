/* Any lines as a node's words about addresses: an address counts as taken or given back only if the
 * newest line says so (ONE-HOLDER), and what is sent fits into a line and is sent by who may. The
 * channel, the outbox and what becomes of the node are played; the ends of leases are not. The
 * first byte says whether this controller leads, how far the channel is, and whether it leads to
 * ephor-node. The node is also a partner of n2, whose address is free only a lease after the last
 * promise (WAIT-OUT). */
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/beat.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/providers/providers.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ORDERS = 6, PARTNERED = 4, LEASE_MS = 3000, TERM = 7 };

static struct played { /* one input's world */
    struct actor actor;
    struct actor_node node, peer;
    struct pending_order pending[ORDERS];
    char line[CHANNEL_LINE_MAX + 1]; /* the newest of the node */
    char held[CHANNEL_LINE_MAX + 1]; /* its newest "held" */
    int64_t now_ms;
    int64_t promised_ms; /* when it last said so before the release was dated */
    bool may_act;
} world;

const char channel_lease_program[] = "", channel_start_program[] = "", channel_watch_program[] = "";

/* ---------------------------------------------------------------- what is played */

int64_t now_mono_ms(void)
{
    return world.now_ms;
}

void timer_start(struct timer *timer, int64_t after_ms, int64_t repeat_ms)
{
    (void)repeat_ms;
    if (after_ms <= 0 && timer != world.actor.expiry)
        abort();
}

void timer_stop(struct timer *timer)
{
    (void)timer;
}

void beat_resume(struct actor *actor)
{
    (void)actor;
}

void beat_rest_if_idle(struct actor *actor)
{
    (void)actor;
}

struct channel *channel_open(struct loop *loop, struct ssh *ssh, const char *name,
                             const char *program, const struct channel_ops *ops, void *data)
{
    (void)loop, (void)ssh, (void)name, (void)program, (void)ops, (void)data;
    return (struct channel *)&world;
}

void channel_close(struct channel *channel)
{
    (void)channel;
}

bool channel_send(struct channel *channel, const char *line)
{
    (void)channel;
    bool repeats = text_starts_with(line, "repeat ");
    if (strlen(line) >= CHANNEL_LINE_MAX || (repeats && !lease_can_repeat(&world.node)) ||
        ((repeats || text_starts_with(line, "hold ")) && !world.may_act))
        abort();
    return true;
}

void node_lost(struct actor_node *node, const char *why)
{
    (void)why;
    node->phase = NODE_WAITING;
}

void node_answers(struct actor_node *node, uint64_t epoch)
{
    node->phase = world.may_act && epoch <= TERM ? NODE_OPEN : NODE_WARM;
}

void node_note_repair(struct actor_node *node, const char *text)
{
    (void)node, (void)text;
}

void node_report_news(struct actor_node *unused)
{
    (void)unused;
}

void announce_changed_link(const struct actor_node *unused)
{
    (void)unused;
}

void node_report_up(struct actor_node *unused)
{
    (void)unused;
}

void node_report_reach(struct actor_node *unused, bool reachable, const char *text)
{
    (void)unused;
    (void)reachable;
    (void)text;
}

void node_obeys(struct actor_node *unused)
{
    (void)unused;
}

void node_outranked(struct actor_node *node, uint64_t epoch, const char *text)
{
    (void)epoch, (void)text;
    node->phase = NODE_WARM;
}

void node_note_leaving(struct actor_node *node, bool is_leaving)
{
    node->is_leaving = is_leaving;
}

void node_frozen(struct actor_node *node, const char *text)
{
    text_copy(node->frozen, sizeof(node->frozen), text);
}

void node_claimed(struct actor_node *node, const char *text)
{
    (void)node, (void)text;
}

void node_has_old_gate(struct actor_node *node)
{
    (void)node;
}

void node_guardless(struct actor_node *node, const char *why)
{
    text_copy(node->guard_text, sizeof(node->guard_text), why);
}

void announce_now(struct actor_node *node, struct pending_order *pending)
{
    (void)node;
    pending->announced++;
}

bool provider_report(struct pending_order *pending, Ephor__Result result)
{
    (void)pending, (void)result;
    return false;
}

/* Does the newest "held" name it? Looked at in another way than the actor does. */
static bool is_named(const char *word)
{
    size_t size = strlen(word);
    const char *at = world.held;
    for (int i = 0; i < 5 && at != NULL; i++) { /* held SEQ UPTIME BOOT EPOCH */
        at += strspn(at, " ");
        at = strchr(at, ' ');
    }
    while (at != NULL && (at = strstr(at, word)) != NULL) {
        if (at[-1] == ' ' && (at[size] == ' ' || at[size] == '\0'))
            return true;
        at++;
    }
    return false;
}

void outbox_outcome(struct actor *actor, struct pending_order *pending, Ephor__Result result,
                    const char *text)
{
    bool is_release = pending->kind == EPHOR__ORDER_KIND__RELEASE;
    bool is_answer = text_starts_with(world.line, "held ") ||
                     (text_starts_with(world.line, "same ") && world.held[0] != '\0');
    (void)actor;
    if (result == EPHOR__RESULT__RESULT_DONE && text[0] == '\0' &&
        (!is_answer || is_named(pending->address) == is_release))
        abort();
    if (is_release && pending->partner_count > 0 &&
        (world.held[0] == '\0' || world.now_ms < world.promised_ms + LEASE_MS))
        abort();
    pending->is_reported = true;
    pending->told = result;
}

void outcomes_add(struct outcomes *outcomes, struct pending_order *pending, Ephor__Result result)
{
    (void)outcomes;
    outbox_outcome(pending->actor, pending, result, "");
}

void outcomes_send(struct outcomes *outcomes)
{
    (void)outcomes;
}

struct pending_order *const *pending_orders_of(const struct actor_node *of)
{
    static struct pending_order *const all[ORDERS + 1] = {&world.pending[5], &world.pending[4],
                                                          &world.pending[3], &world.pending[2],
                                                          &world.pending[1], &world.pending[0]};
    (void)of;
    return all;
}

/* ---------------------------------------------------------------- an input */

/* n2 is out of reach. It holds one address and has to release another. */
static void add_peer(void)
{
    world.peer = (struct actor_node){.actor = &world.actor, .name = "n2", .told = REACH_TOLD_DOWN};
    world.peer.promises = (struct node_promises){.port = PROMISE_PORT, .key = "00", .ip = "::1"};
    world.node.next = &world.peer;
    world.actor.expiry = (struct timer *)&world;
    world.promised_ms = world.now_ms;
    world.pending[PARTNERED].kind = EPHOR__ORDER_KIND__HOLD;
    for (struct pending_order *p = world.pending + PARTNERED; p < world.pending + ORDERS; p++) {
        text_copy(p->node, sizeof(p->node), "n2");
        text_copy(p->partners[p->partner_count++], NAME_SIZE, "n1");
        p->wait_ms = LEASE_MS;
    }
    text_copy(world.pending[1].partners[world.pending[1].partner_count++], NAME_SIZE, "n2");
}

static void set_up(uint8_t how)
{
    static const char *const words[ORDERS] = {"10.0.0.1@eth0", "10.0.0.2@eth0", "10.0.0.3@eth0",
                                              "fd00::4@eth0",  "10.0.0.5@eth0", "10.0.0.6@eth0"};
    memset(&world, 0, sizeof(world));
    world.now_ms = 100000;
    world.may_act = (how & 1) != 0;
    world.actor.nodes = &world.node;
    world.actor.is_leading = world.may_act;
    world.actor.cluster = 1;
    world.actor.fresh_until_ms = INT64_MAX;
    world.actor.term = world.actor.orders_term = TERM;
    world.node.actor = &world.actor;
    world.node.phase = (how & 2) != 0 ? NODE_OPEN : NODE_OPENING;
    world.node.has_program = (how & 4) != 0;
    world.node.patience_ms = LEASE_MS;
    world.node.received_ms = world.now_ms;
    text_copy(world.node.name, sizeof(world.node.name), "n1");
    text_copy(world.node.boot, sizeof(world.node.boot), "b");
    text_copy(world.node.logged_boot, sizeof(world.node.logged_boot), "b");
    for (int i = 0; i < ORDERS; i++) {
        struct pending_order *pending = &world.pending[i];
        pending->actor = &world.actor;
        pending->kind = i < 2 ? EPHOR__ORDER_KIND__HOLD : EPHOR__ORDER_KIND__RELEASE;
        pending->acquire = i == 0;
        pending->guarded = pending->probe = i == 1;
        pending->lease_ms = LEASE_MS;
        pending->since_ms = world.now_ms;
        pending->next = world.actor.pending;
        text_copy(pending->node, sizeof(pending->node), "n1");
        text_copy(pending->address, sizeof(pending->address), words[i]);
        world.actor.pending = pending;
    }
    add_peer();
    lease_sender_beat(&world.node);
}

/* As a channel gives them. A line "t" lets time pass. */
static void give_lines(const uint8_t *data, size_t size)
{
    while (size > 0 && world.node.phase >= NODE_OPENING) {
        const uint8_t *end = memchr(data, '\n', size);
        size_t piece = end == NULL ? size : (size_t)(end - data);
        size_t kept = piece < CHANNEL_LINE_MAX ? piece : CHANNEL_LINE_MAX;
        memcpy(world.line, data, kept);
        world.line[kept] = '\0';
        if (text_starts_with(world.line, "held "))
            text_copy(world.held, sizeof(world.held), world.line);
        if (strcmp(world.line, "promised n2") == 0 &&
            world.pending[ORDERS - 1].promises_end_ms == 0)
            world.promised_ms = world.now_ms;
        if (strcmp(world.line, "t") == 0) {
            world.now_ms += 700;
            lease_sender_beat(&world.node);
            lease_channel_check(&world.actor);
        } else {
            lease_reply_parse(&world.node, world.line);
        }
        const char *key = world.node.promises.key; /* It is passed on to other nodes. */
        if (key[strspn(key, "0123456789abcdefABCDEF")] != '\0')
            abort();
        piece += end != NULL;
        data += piece;
        size -= piece;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    log_init("fuzz", LOG_LEVEL_ERROR);
    set_up(data[0]);
    give_lines(data + 1, size - 1);
    leases_close(&world.actor);
    node_links_close(&world.node);
    free(world.node.held);
    free(world.node.base.text);
    return 0;
}
