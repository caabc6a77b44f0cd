/* Can a node be worked on? Each controller reports that for itself, so that the log knows who would
 * be able to lead. */
#include "orchestrator/actor/node.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/fence_devices.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/now.h"

#include <string.h>
#include <xxhash.h>

enum { TELL_AGAIN_MS = 5000, ALTERNATION_MS = 300000 };

/* It checks no cluster and does not guard against clients there. An open login keeps running it. */
#define OLD_GATE                                                                     \
    "its gate is outdated; install that of 'ephorctl config gate --program' there, " \
    "then restart ephord"

static bool needs_program(const struct actor_node *node)
{
    return !node->has_program && node->address_count > SHELL_ADDRESSES_MAX;
}

/* What the operator should improve on a node that works; "": nothing. */
static void format_advice(const struct actor_node *node, char text[TEXT_SIZE])
{
    const char *name = node->promises.unheard;
    const struct actor_node *unheard = name[0] == '\0' ? NULL : actor_find_node(node->actor, name);
    text[0] = '\0';
    if (node->has_old_gate) /* Such a gate would not start ephor-node. */
        text_copy(text, TEXT_SIZE, OLD_GATE);
    else if (needs_program(node))
        text_format(text, TEXT_SIZE,
                    "it may hold %zu addresses, but the shell script suits up to %d; "
                    "install ephor-node there",
                    node->address_count, SHELL_ADDRESSES_MAX);
    else if (unheard != NULL)
        text_format(text, TEXT_SIZE,
                    "%s does not answer it on UDP port %u: open that, or addresses expire without "
                    "a leader",
                    unheard->name, unheard->promises.port);
}

/* Returns false if there is nothing to warn about. */
static bool format_note(struct actor_node *node, char note[2 * TEXT_SIZE])
{
    char advice[TEXT_SIZE];
    bool is_unguarded = node->guard == EPHOR__GUARD__GUARD_NONE;
    format_advice(node, advice);
    text_format(note, 2 * (size_t)TEXT_SIZE, "%s%s%s%s",
                is_unguarded ? "addresses are not guarded: " : "", node->guard_text,
                is_unguarded && advice[0] != '\0' ? "; " : "", advice);
    return note[0] != '\0';
}

/* The round-trip time changes with each answer, so it is only news once a minute. */
static bool is_new_status(struct actor_node *node, const Ephor__NodeChannel *state)
{
    uint64_t before = node->status_hash,
             minute = (uint64_t)(node->received_ms - node->since_ms) / 60000;
    node->status_hash =
        XXH3_64bits_withSeed(state->text, strlen(state->text), state->up ? minute + 1 : 0);
    return node->status_hash != before;
}

void node_send_status(struct actor_node *node)
{
    Ephor__NodeChannel state = EPHOR__NODE_CHANNEL__INIT;
    char text[2 * TEXT_SIZE] = "connecting", note[2 * TEXT_SIZE] = "";
    const char *transport = node->is_local ? "local" : "ssh";
    bool is_led_here =
        node->phase > NODE_WARM ||
        (node->phase == NODE_WARM && node->actor->is_monitor && node->actor->is_leading);
    if (node->told == REACH_TOLD_DOWN)
        text_copy(text, sizeof(text), node->reported_text);
    else if (node->claimed[0] != '\0')
        text_copy(text, sizeof(text), node->claimed);
    else if (is_led_here)
        text_format(text, sizeof(text), "%s%s%s", transport, format_note(node, note) ? "; " : "",
                    note);
    else if (node->phase == NODE_WARM)
        text_copy(text, sizeof(text), "standing by");
    state.node = node->name;
    state.up = node->phase >= NODE_WARM && node->told != REACH_TOLD_DOWN;
    state.text = text;
    state.note = note[0] == '\0' ? note : text + strlen(transport) + strlen("; ");
    if (state.up && !node->is_watched)
        state.lease_program = (char *)(uintptr_t)(node->has_program ? "ephor-node" : "shell");
    state.rtt_us = node->rtt_us;
    state.holding = node->held;
    state.n_holding = node->phase > NODE_WARM ? node->held_count : 0;
    if (node->actor->is_monitor && !is_new_status(node, &state))
        return;
    link_send(node->actor->status, MESSAGE_OF(NODE_CHANNEL, node_channel, &state), -1);
}

static uint64_t hash_reason(const char *words)
{
    return XXH3_64bits(words, strlen(words));
}

/* A dead host alternates between "no route to host" and a timeout, as its neighbour entry comes and
 * goes. The previous reason is therefore news only once the reported one has ceased. */
static bool is_old_reason(struct actor_node *node, const char *words, int64_t now_ms)
{
    if (strcmp(node->reported_text, words) != 0)
        return hash_reason(words) == node->previous_reason && node->refusal[0] == '\0' &&
               node->claimed[0] == '\0' && now_ms - node->reason_seen_ms < ALTERNATION_MS;
    node->reason_seen_ms = now_ms;
    return true;
}

/* Report it once, and again when the node was booted: what ran there does so no more. The leader
 * also reports a changed reason, other controllers only that of a refused login; but not several
 * times a second. */
void node_report_reach(struct actor_node *node, bool reachable, const char *text)
{
    int told = reachable ? REACH_TOLD_UP : REACH_TOLD_DOWN;
    int64_t now_ms = now_mono_ms();
    char words[TEXT_SIZE];
    text_copy_words(words, sizeof(words), text);
    if ((int)node->told == told && strcmp(node->told_boot, node->boot) == 0 &&
        node->was_leaving == node->is_leaving &&
        ((!node->actor->is_leading && node->refusal[0] == '\0') ||
         is_old_reason(node, words, now_ms) || now_ms - node->down_since_ms < TELL_AGAIN_MS)) {
        node_send_status(node);
        return;
    }
    if (reachable && !node->was_reachable)
        log_info("reach", "%s is reachable over SSH", node->name);
    else if (!reachable && (node->was_reachable || strcmp(node->reported_text, words) != 0))
        log_warning("reach", "%s is unreachable over SSH: %s", node->name, text);
    if (!reachable && node->was_reachable && !node->actor->is_monitor)
        fence_devices_renew_hosts(node->actor, node->name);
    if (reachable || node->was_reachable || node->refusal[0] != '\0')
        node->previous_reason = 0;
    else if (strcmp(node->reported_text, words) != 0)
        node->previous_reason = hash_reason(node->reported_text);
    node->reason_seen_ms = now_ms;
    node->told = reachable ? REACH_TOLD_UP : REACH_TOLD_DOWN;
    node->was_reachable = reachable;
    node->was_leaving = node->is_leaving;
    node->down_since_ms = now_ms;
    memcpy(node->reported_text, words, sizeof(words));
    memcpy(node->told_boot, node->boot, sizeof(node->boot));
    outbox_reach(node, reachable, words);
    node_send_status(node);
}

/* Where others have the word, or its memory cannot be written, a node still tells the time. What
 * another cluster owns is out of reach for this one. */
void node_report_up(struct actor_node *node)
{
    char text[TEXT_SIZE] = "";
    node->silence = EPHOR__CAUSE__CAUSE_NONE;
    if (node->claimed[0] != '\0') {
        node_report_reach(node, false, node->claimed);
        return;
    }
    if (node->actor->is_leading && node->outranked_term == node->actor->term)
        return;
    if (node->guard == EPHOR__GUARD__GUARD_NONE)
        text_format(text, sizeof(text), "leases on it are 3s or longer: %s", node->guard_text);
    else
        format_advice(node, text);
    node_report_reach(node, true, text);
}

void node_report_news(struct actor_node *node)
{
    if (node->phase < NODE_WARM)
        return; /* It is reported with the first answer. */
    node->told = REACH_UNTOLD;
    node_report_up(node);
    /* A keeper has to know of a lost carrier also while the node obeys the other controller. */
    if (node->told == REACH_UNTOLD && node->was_reachable)
        node_report_reach(node, true, node->reported_text);
}

/* Why nothing is done there has changed. */
static void take_reason(struct actor_node *node, char reason[TEXT_SIZE], const char *text)
{
    char words[TEXT_SIZE];
    text_copy(words, sizeof(words), text);
    if (strcmp(reason, words) == 0)
        return;
    memcpy(reason, words, sizeof(words));
    node_report_news(node);
}

void node_frozen(struct actor_node *node, const char *text)
{
    take_reason(node, node->frozen, text);
}

void node_claimed(struct actor_node *node, const char *text)
{
    take_reason(node, node->claimed, text);
}

void node_note_leaving(struct actor_node *node, bool is_leaving)
{
    node->is_leaving = is_leaving;
    if (node->phase >= NODE_WARM)
        node_report_up(node);
}

void node_has_old_gate(struct actor_node *node)
{
    node->has_old_gate = true;
    node_report_news(node);
}

/* The advice is part of the node's reachability, so it makes no member unfit. */
void node_note_address_count(struct actor_node *node, size_t count)
{
    bool was_advised = needs_program(node), is_same = count == node->address_count;
    node->address_count = count;
    if (is_same || node->told != REACH_TOLD_UP || !(was_advised || needs_program(node)))
        return;
    node->told = REACH_UNTOLD;
    node_report_up(node);
}

/* It says so with each line, until it is told to hold the address otherwise. Told again after a
 * while: another controller may have said since that it can. */
void node_guardless(struct actor_node *node, const char *why)
{
    if (node->guard == EPHOR__GUARD__GUARD_NONE &&
        now_mono_ms() - node->down_since_ms < TELL_AGAIN_MS)
        return;
    log_warning("lease", "%s can no longer guard addresses: %s", node->name, why);
    node->guard = EPHOR__GUARD__GUARD_NONE;
    text_copy(node->guard_text, sizeof(node->guard_text), why);
    node->told = REACH_UNTOLD;
    node_report_up(node);
}

void nodes_report(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->phase < NODE_WARM || node->told != REACH_TOLD_UP)
            continue;
        node->told = REACH_UNTOLD;
        node_report_up(node);
    }
}
