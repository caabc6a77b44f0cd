/* The lease channel of a session: what goes through it, and how long each end may be silent. */
#include "orchestrator/actor/lease.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/beat.h"
#include "orchestrator/actor/lease_ports.h"
#include "orchestrator/actor/lease_promises.h"
#include "orchestrator/actor/lease_short.h"
#include "orchestrator/actor/monitored_hosts.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum {
    LOCAL_PATIENCE_MS = 10000, /* for this machine, which has no connect_timeout */
    UNREACHABLE_MS = 2000,     /* an acquire that waits for a session this long is reported */
    RESTART_MS = 500,          /* The whole node may be dying, so a restart gets little time. */
    RESTART_AGAIN_MS = 5000,
    SLOW_MAX = 2, /* doublings of the time that a node gets */
};

static const char no_answer[] = "the lease channel does not answer";

static void reopen(struct actor_node *node)
{
    channel_close(node->lease);
    if (!lease_channel_open(node))
        node_lost(node, "cannot open the lease channel");
}

static void on_line(void *data, const char *line)
{
    struct actor_node *node = data;
    if (node->actor->is_monitor && node->phase == NODE_OPENING && strcmp(line, "led") == 0) {
        node->is_led = true;
        lease_sender_ask(node);
    } else if (node->is_watched && !node->actor->is_monitor && strcmp(line, "led") == 0) {
        node_add_duty(node, DUTY_COMMANDS);
        lease_channel_upgrade(node);
    } else if (node->has_program && node->phase == NODE_OPENING && strcmp(line, "absent") == 0) {
        node->has_program = false;
        reopen(node);
    } else {
        lease_reply_parse(node, line);
    }
    beat_rest_if_idle(node->actor);
}

/* A new login may take longer than a lease, so a killed ephor-node is started in the same session.
 * SIGTERM comes from a shutdown, or from an operator who wants a new login. */
static void on_end(void *data, const char *text)
{
    struct actor_node *node = data;
    bool is_repeated =
        node->restarted_ms > 0 && now_mono_ms() - node->restarted_ms < RESTART_AGAIN_MS;
    node->lease = NULL;
    if (node->phase != NODE_OPEN || !node->has_program || is_repeated ||
        !text_starts_with(text, "ended by signal") || strcmp(text, "ended by signal TERM") == 0) {
        node_lost(node, text);
        return;
    }
    log_warning("lease", "%s: ephor-node was %s, and is started again", node->name, text);
    timer_stop(node->beat);
    node->phase = NODE_OPENING;
    node->held_count = 0;
    reopen(node);
    node->restarted_ms = node->sent_ms;
}

static bool needs_lease_loop(const struct actor_node *node)
{
    return node->duty > DUTY_NONE || *pending_orders_of(node) != NULL;
}

bool lease_channel_open(struct actor_node *node)
{
    static const struct channel_ops ops = {on_line, on_end};
    struct actor *actor = node->actor;
    beat_resume(actor);
    node->seq = node->answered_seq = 0;
    node->chatter = 0;
    node->base.seq = 0;
    node->has_held = node->promises.is_tested = false;
    node->promises.led_ms = 0;
    node->promises.unheard[0] = '\0';
    node->sent_ms = now_mono_ms();
    for (struct pending_order *pending = actor->pending; pending != NULL; pending = pending->next)
        if (strcmp(pending->node, node->name) == 0)
            pending->first_seq = pending->foreign_seq = 0; /* numbers begin anew */
    node->short_leases.busy_ms = now_mono_ms();
    node->short_leases.is_prepared = false;
    lease_ports_note_new_channel(node);
    node->is_watched = !needs_lease_loop(node);
    const char *program = node->has_program ? channel_start_program : channel_lease_program;
    node->lease =
        channel_open(actor->loop, node->ssh, node->is_watched ? CHANNEL_WATCH : CHANNEL_LEASE,
                     node->is_watched ? channel_watch_program : program, &ops, node);
    return lease_sender_introduce(node);
}

void lease_channel_upgrade(struct actor_node *node)
{
    if (!node->is_watched || node->phase < NODE_OPENING || !needs_lease_loop(node))
        return;
    timer_stop(node->beat);
    node->phase = NODE_OPENING;
    node->told = REACH_UNTOLD; /* The next report says whether the node can guard addresses. */
    reopen(node);
}

static int64_t longest_patience_ms(const struct actor_node *node)
{
    if (node->actor->is_monitor && node->connect_timeout_ms < MONITOR_SILENT_MS)
        return MONITOR_SILENT_MS;
    return node->is_local ? LOCAL_PATIENCE_MS : node->connect_timeout_ms;
}

/* The login has just succeeded, so the node is busy rather than cut off. Another login would only
 * add to its load, and discard what it has done so far. */
static void check_start(struct actor_node *node, int64_t now_ms)
{
    int64_t waited_ms = now_ms - node->sent_ms;
    bool is_restart = node->sent_ms == node->restarted_ms;
    if (waited_ms > (is_restart ? RESTART_MS : longest_patience_ms(node) << SLOW_MAX))
        node_lost(node, no_answer);
    else if (waited_ms > longest_patience_ms(node) && node->told != REACH_TOLD_DOWN)
        node_report_reach(node, false, no_answer);
}

/* A new leader's session may have been dead for a while, so it is replaced soon. */
static void check_patience(struct actor_node *node, int64_t now_ms)
{
    if (now_ms - node->sent_ms <= node->patience_ms)
        return;
    node->patience_ms *= 2;
    if (node->patience_ms > longest_patience_ms(node))
        node->patience_ms = longest_patience_ms(node);
    node->back_off_ms = 0;
    node_lost(node, no_answer);
}

int64_t leases_report_ended(struct actor *actor)
{
    struct outcomes outcomes = {.first = NULL};
    int64_t now_ms = now_mono_ms(), next_ms = INT64_MAX;
    for (struct pending_order *pending = actor->pending; pending != NULL && actor->is_leading;
         pending = pending->next) {
        if (pending->kind != EPHOR__ORDER_KIND__RELEASE || pending->is_reported)
            continue;
        int64_t end_ms = leases_end_ms(pending);
        if (now_ms >= end_ms)
            lease_reply_done(&outcomes, pending, EPHOR__RESULT__RESULT_ENDED);
        else if (end_ms < next_ms)
            next_ms = end_ms;
    }
    outcomes_send(&outcomes);
    return next_ms;
}

void lease_channel_check(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    leases_report_ended(actor);
    for (struct pending_order *pending = actor->pending; pending != NULL && actor->is_leading;
         pending = pending->next) {
        bool is_awaited = pending->acquire && !pending->is_reported;
        bool is_due =
            pending->is_held && pending->announce_ms > 0 && now_ms >= pending->announce_ms;
        if (pending->kind != EPHOR__ORDER_KIND__HOLD || (!is_awaited && !is_due))
            continue;
        struct actor_node *node = actor_find_node(actor, pending->node);
        bool is_open = node != NULL && node->phase == NODE_OPEN;
        if (is_awaited && !is_open && actor_may_act(actor) &&
            now_ms - pending->since_ms > UNREACHABLE_MS)
            outbox_outcome(actor, pending, EPHOR__RESULT__RESULT_UNREACHABLE, node_trouble(node));
        if (is_open && is_due)
            announce_now(node, pending);
    }
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        lease_channel_upgrade(node);
        short_lease_check(node);
        promises_check_keeping(node);
        if (lease_sender_is_silent(node)) {
            node->silence = EPHOR__CAUSE__CAUSE_SILENT;
            node_lost(node, "it no longer answers");
            if (node->slow < SLOW_MAX)
                node->slow++;
        }
        if (node->phase == NODE_OPENING)
            check_start(node, now_ms);
        else if (node->phase == NODE_ASKING)
            check_patience(node, now_ms);
    }
}
