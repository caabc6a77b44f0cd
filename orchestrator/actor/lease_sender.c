/* The leader's side of the lease channel.
 *   - A hold line names everything that the node is to hold, and is composed only while leadership
 *     is fresh (LEADER-FRESH). It is dated UNTIL = U + L in the node's own clock; each address that
 *     nft guards has a date of its own.
 *   - "+" (guarded: "^") acquires until the node has confirmed once, "=" ("~") extends ever after.
 *   - A controller that follows keeps the channel open and only asks for the time. To begin to
 *     lead it needs no new shell, but a new answer: U must be young to date a lease. */
#include "orchestrator/actor/lease.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/beat.h"
#include "orchestrator/actor/lease_ports.h"
#include "orchestrator/actor/lease_promises.h"
#include "orchestrator/actor/lease_short.h"
#include "orchestrator/actor/monitored_hosts.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/core/core.h"
#include "orchestrator/sys/now.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    PING_MS = 500,           /* between lines to a node that holds nothing */
    WARM_MS = 1000,          /* between questions to a node that somebody else leads, and a bit */
    WARM_SPREAD_MS = 512,    /* ... which differs from node to node */
    WARM_SILENT_MS = 2000,   /* a warm node without an answer for longer: it is cut off */
    DOUBTED_SILENT_MS = 400, /* ... that the leader cannot work on */
    DOUBTED_MS = 300,        /* between questions to such a node */
    SILENT_MS = 1000, /* one that holds nothing, without an answer for longer: it is cut off */
    SHELL_ADDRESS_US = 500, /* what each address may add to an answer of the shell loop */
    CAP_SLACK_CS = 10,
    UNABLE_AGAIN_MS = 500, /* a node that cannot have an address is not asked with every line */
    LEASE_DEFAULT_MS = 3000,
    SHORT_DATE_MS = 10, /* the oldest answer that dates one: asking again starts no program */
    HEIR_MS = 50,       /* a release waits so long at most for the next holder to be prepared */
    HOLD_WORD_SIZE = ADDRESS_SIZE + INTERFACE_SIZE + 64,
    CLUSTER_NAME_MAX = 24, /* what a node says of it has to fit into TEXT_SIZE */
};

static bool is_hold_of(const struct pending_order *pending, const struct actor_node *node)
{
    return pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD);
}

/* Should this node prepare its guard for it? ephor-node opens one too quickly to gain from that. */
static bool is_coming_to(const struct pending_order *pending, const struct actor_node *node)
{
    return pending->kind == EPHOR__ORDER_KIND__RELEASE && !node->has_program &&
           strcmp(pending->heir, node->name) == 0;
}

/* Does a line have to prolong it? */
static bool has_lease(const struct pending_order *pending, const struct actor_node *node)
{
    return is_hold_of(pending, node) && !pending->is_kept;
}

/* The shortest lease among what this node is to hold; 0: there is none. That of a role or a
 * database is long, but must not make the loss of its node take longer to notice than that of an
 * idle one. */
static uint32_t lease_of(const struct actor_node *node)
{
    uint32_t lease_ms = 0;
    FOR_EACH_ORDER (node, pending) {
        uint32_t own_ms =
            pending->is_patient ? (uint32_t)lease_pace_ms(pending->lease_ms) : pending->lease_ms;
        if (has_lease(pending, node) && (lease_ms == 0 || own_ms < lease_ms))
            lease_ms = own_ms;
    }
    return lease_ms;
}

static int64_t period_of(const struct actor_node *node)
{
    int64_t short_ms = short_lease_period_ms(node);
    if (short_ms > 0)
        return short_ms;
    uint32_t lease_ms = lease_of(node);
    int64_t period_ms = lease_ms == 0 ? PING_MS : lease_period_ms(lease_ms);
    /* Up to two periods of a lease are spent when its leader dies. The rest has to outlast an
     * election. */
    if (lease_ms != 0 && node->actor->is_distant)
        period_ms /= 2;
    return period_ms > PING_MS && node_takes_address(node) ? PING_MS : period_ms;
}

/* The leases of a line: the shortest of bare addresses, which share a date; the longest of all. */
static void leases_of(const struct actor_node *node, uint32_t *bare_ms, uint32_t *longest_ms)
{
    *bare_ms = *longest_ms = 0;
    FOR_EACH_ORDER (node, pending) {
        if (is_coming_to(pending, node) && pending->lease_ms > *longest_ms)
            *longest_ms = pending->lease_ms;
        if (!has_lease(pending, node))
            continue;
        if (!pending->guarded && (*bare_ms == 0 || pending->lease_ms < *bare_ms))
            *bare_ms = pending->lease_ms;
        if (pending->lease_ms > *longest_ms)
            *longest_ms = pending->lease_ms;
    }
    if (*longest_ms == 0)
        *longest_ms = LEASE_DEFAULT_MS;
    if (*bare_ms == 0)
        *bare_ms = *longest_ms;
}

/* ---------------------------------------------------------------- lines to the node */

static int64_t warm_period_of(const struct actor_node *node)
{
    unsigned sum = 0;
    for (const char *s = node->name; *s != '\0'; s++)
        sum = sum * 31 + (unsigned char)*s;
    return WARM_MS + (int64_t)(sum % WARM_SPREAD_MS);
}

void lease_sender_arm(struct actor_node *node)
{
    if (!node->actor->is_monitor) /* That asks many nodes at each of its beats. */
        timer_start(node->beat, node->phase == NODE_OPEN ? period_of(node) : warm_period_of(node),
                    0);
}

static void send_line(struct actor_node *node, const char *line)
{
    beat_resume(node->actor);
    if (node->sent_ms == 0)
        node->sent_ms = now_mono_ms();
    if (!channel_send(node->lease, line))
        node_lost(node, "it does not read what is sent to it");
}

/* On each channel, before anything else that changes something. */
static void introduce_cluster(struct actor_node *node)
{
    const struct actor *actor = node->actor;
    const char *name = actor->policy == NULL ? "" : actor->policy->name;
    char line[CHANNEL_LINE_MAX], word[CLUSTER_NAME_MAX + 1];
    if (node->cluster == actor->cluster)
        return;
    node->cluster = actor->cluster;
    text_sanitize(word, sizeof(word), name, strcspn(name, "\n"));
    text_format(line, sizeof(line), "cluster %016" PRIx64 " %s", actor->cluster, word);
    channel_send(node->lease, line);
}

/* The channel may be older than the knowledge of the cluster, without which a node cannot say that
 * it belongs to another one. */
void lease_sender_ask(struct actor_node *node)
{
    introduce_cluster(node);
    send_line(node, "clock");
}

/* Does it take an address now? That is more work than to keep one, and nothing is lost yet. */
bool node_takes_address(const struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending)
        if (is_hold_of(pending, node) && pending->acquire && !pending->is_held &&
            !pending_was_denied(pending))
            return true;
    return false;
}

/* A third of a lease: so another controller has the time to go on before the address is gone. A
 * node that was too slow a moment ago gets more: a new session does not make it faster. */
static int64_t silent_max_ms(const struct actor_node *node)
{
    if (node->actor->is_monitor)
        return MONITOR_SILENT_MS;
    if (node->phase == NODE_WARM)
        return node->is_doubted ? DOUBTED_SILENT_MS : WARM_SILENT_MS;
    int64_t max_ms = lease_of(node) == 0 ? SILENT_MS : lease_silent_ms(lease_of(node));
    if (!node->has_program && max_ms < SILENT_MS) {
        max_ms += (int64_t)node->held_count * SHELL_ADDRESS_US / 1000;
        max_ms = max_ms < SILENT_MS ? max_ms : SILENT_MS;
    }
    return (node_takes_address(node) && max_ms < SILENT_MS ? SILENT_MS : max_ms) << node->slow;
}

bool lease_sender_is_silent(const struct actor_node *node)
{
    return (node->phase == NODE_OPEN || node->phase == NODE_WARM) && node->sent_ms > 0 &&
           now_mono_ms() - node->sent_ms > silent_max_ms(node);
}

/* Only a node that has reported its shutdown is sure to know this line. */
static void send_leave(struct actor_node *node, const char *line)
{
    if (node != NULL && node->is_leaving && node->phase == NODE_OPEN)
        channel_send(node->lease, line);
}

void lease_sender_answer_leaving(struct actor *actor, const Ephor__Lead *lead)
{
    for (size_t i = 0; i < lead->n_leaving; i++)
        send_leave(actor_find_node(actor, lead->leaving[i]), "leave wait");
    for (size_t i = 0; i < lead->n_dismissed; i++)
        send_leave(actor_find_node(actor, lead->dismissed[i]), "leave go");
}

void lease_sender_pause(struct actor_node *node, bool is_paused)
{
    if (node->phase == NODE_OPEN && node->is_paused != is_paused &&
        channel_send(node->lease, is_paused ? "resident paused" : "resident resumed"))
        node->is_paused = is_paused;
}

void lease_sender_doubt(struct actor_node *node, bool is_doubted)
{
    /* Between sites the next answer is reported, so that the leader can hand over at once. */
    bool confirms = is_doubted && !node->is_doubted && node->phase == NODE_WARM &&
                    node->told == REACH_TOLD_UP && node->actor->policy->n_sites > 0;
    if (confirms)
        node->told = REACH_UNTOLD;
    node->is_doubted = is_doubted;
    if (is_doubted && node->phase == NODE_WARM && node->sent_ms == 0 &&
        (confirms || now_mono_ms() - node->received_ms > DOUBTED_MS))
        lease_sender_ask(node);
}

/* A node does not probe for an address that it still has behind an expired guard. An extension
 * removes such an address, so one comes first. */
static bool extends_first(const struct pending_order *pending)
{
    return pending->actor->probes && pending->guarded && !pending->was_in_line;
}

/* Without a carrier, a probe would miss the holder of another history. */
static bool may_acquire(const struct actor_node *node, const struct pending_order *pending)
{
    bool fears_rival = node->actor->probes || (node->actor->is_keeping && pending->probe);
    if (fears_rival && node_links_lack_carrier(node, pending->address))
        return false;
    return node->may_acquire && (pending->is_for_any_boot || node_boot_is_logged(node)) &&
           lease_ports_allow(node, pending) && !extends_first(pending);
}

/* " +ADDRESS@DEV", " +ADDRESS@DEV/keep", or " ^ADDRESS@DEV/UNTIL" where it is guarded; with "?" in
 * front it has to ask first whether somebody else has it; " !ADDRESS@DEV/UNTIL" opens the guard;
 * " -ADDRESS@DEV" is to be gone. */
static void hold_word(const struct actor_node *node, const struct pending_order *pending,
                      int64_t until_cs, char word[HOLD_WORD_SIZE])
{
    char name[LEASE_NAME_SIZE];
    node_links_resolve(node, pending->address, name);
    if (pending_is_for_node(pending, node, EPHOR__ORDER_KIND__RELEASE)) {
        if (pending->dismisses && node->has_program)
            text_format(word, HOLD_WORD_SIZE, " -%s !%s/dismiss", name, name);
        else
            text_format(word, HOLD_WORD_SIZE, " -%s", name);
        return;
    }
    if (pending->kind == EPHOR__ORDER_KIND__CUTOVER) {
        text_format(word, HOLD_WORD_SIZE, " &%s/%s", name, cutover_task_name(pending->task));
        return;
    }
    if (is_coming_to(pending, node)) {
        text_format(word, HOLD_WORD_SIZE, " !%s/%" PRId64, name, until_cs);
        return;
    }
    bool acquires = pending->acquire && !pending->is_held && may_acquire(node, pending);
    bool probes = pending->probe || (node->actor->probes && !pending->is_marker);
    const char *probe = acquires && probes ? "?" : "";
    if (pending->guarded)
        text_format(word, HOLD_WORD_SIZE, " %s%c%s/%" PRId64, probe, acquires ? '^' : '~', name,
                    until_cs);
    else
        text_format(word, HOLD_WORD_SIZE, " %s%c%s%s", probe, acquires ? '+' : '=', name,
                    pending->is_kept ? "/keep" : "");
}

/* What a line says of this node: first what is there already, so that to leave it out would take it
 * away; then what others wait for; then the rest. */
enum { TURN_STAYS, TURN_LEAVES, TURN_COMES, TURNS };

static int turn_of(const struct pending_order *pending, const struct actor_node *node)
{
    if (node->actor->withdraws)
        return TURNS;
    if (pending_is_for_node(pending, node, EPHOR__ORDER_KIND__RELEASE))
        return TURN_LEAVES;
    if (pending->kind == EPHOR__ORDER_KIND__CUTOVER) /* A repeated line would bring no report. */
        return node->has_program ? TURN_LEAVES : TURNS;
    if (is_hold_of(pending, node) && (!pending->acquire || pending->is_held))
        return TURN_STAYS;
    bool is_tried = pending->unable_ms > 0 && now_mono_ms() - pending->unable_ms < UNABLE_AGAIN_MS;
    return is_coming_to(pending, node) || (is_hold_of(pending, node) && !is_tried) ? TURN_COMES
                                                                                   : TURNS;
}

/* The line behind its number, dated by `uptime_cs`. Marks the orders that it names. */
static void compose_hold(const struct actor_node *node, int64_t uptime_cs, bool is_short,
                         struct buf *line)
{
    uint32_t bare_ms, longest_ms;
    char word[HOLD_WORD_SIZE];
    struct line_peers peers;
    leases_of(node, &bare_ms, &longest_ms);
    buf_clear(line);
    buf_format(line, "%" PRIu64 " %s %" PRId64 " %" PRId64, node->actor->term, node->boot,
               lease_until_cs(uptime_cs, bare_ms), (int64_t)longest_ms / 10 + CAP_SLACK_CS);
    promises_add_peers(node, &peers, line);
    for (int turn = 0; turn < TURNS; turn++) {
        FOR_EACH_ORDER (node, pending) {
            pending->is_in_line &= turn > 0;
            if (turn_of(pending, node) != turn)
                continue;
            hold_word(node, pending, lease_until_cs(uptime_cs, short_lease_of(pending, is_short)),
                      word);
            if (is_hold_of(pending, node))
                promises_add_partners(&peers, pending, word, sizeof(word));
            pending->is_in_line = buf_text(line, word) == ERR_OK;
        }
    }
    promises_add_promised(&peers, line);
    if (line->failed)
        log_error("hold", "%s has more addresses than fit into one line of the lease protocol",
                  node->name);
}

/* Returns whether the line only extends. */
static bool note_hold(struct actor_node *node, bool is_short)
{
    uint32_t bare_ms, longest_ms;
    bool only_extends = true;
    leases_of(node, &bare_ms, &longest_ms);
    FOR_EACH_ORDER (node, pending) {
        if (!pending->is_in_line)
            continue;
        uint32_t lease_ms = short_lease_of(pending, is_short);
        only_extends &= turn_of(pending, node) == TURN_STAYS;
        if (is_coming_to(pending, node)) {
            pending->heir_seq = pending->heir_seq == 0 ? node->seq : pending->heir_seq;
            continue;
        }
        pending->sent_lease_ms = lease_ms;
        /* A word that extends finds what an earlier grant has left, and cannot confirm this one. */
        bool is_withheld = turn_of(pending, node) == TURN_COMES && !may_acquire(node, pending);
        if (pending->first_seq == 0 && !is_withheld)
            pending->first_seq = node->seq;
        node->has_news |= is_withheld && extends_first(pending);
        pending->was_in_line = true;
        if (pending->kind == EPHOR__ORDER_KIND__HOLD)
            leases_promise(node, pending, pending->guarded ? lease_ms : bare_ms);
    }
    return only_extends;
}

/* A later channel within one epoch has the higher number, also after this process was started anew:
 * whoever leads in an epoch does so within one boot. */
bool lease_sender_introduce(struct actor_node *node)
{
    struct actor *actor = node->actor;
    char line[CHANNEL_LINE_MAX];
    int64_t now_ms = now_mono_ms();
    actor->session = actor->session < now_ms ? now_ms : actor->session + 1;
    if (node->lease == NULL)
        return false;
    node->cluster = 0;
    node->has_old_gate = node->is_leaving = node->is_paused = false;
    node->claimed[0] = '\0'; /* or it says so again */
    introduce_cluster(node);
    node->links.support = LINKS_UNASKED;
    node_links_ask(node);
    text_format(line, sizeof(line), "serve %s %" PRId64, actor->name, actor->session);
    return channel_send(node->lease, line);
}

bool lease_can_repeat(const struct actor_node *node)
{
    return node->has_program || node->shell_repeats;
}

/* Would the line be the same as an earlier one, apart from the node's time? */
static bool can_repeat(const struct actor_node *node, bool is_short, struct buf *text)
{
    if (node->base.seq == 0)
        return false;
    compose_hold(node, node->base.uptime_cs, is_short, text);
    return strcmp(buf_string(text), node->base.text) == 0;
}

static void keep_base(struct actor_node *node, const char *text)
{
    free(node->base.text);
    node->base.text = text == NULL ? NULL : strdup(text);
    node->base.seq = node->base.text == NULL ? 0 : node->seq;
    node->base.uptime_cs = node->uptime_cs;
}

static void send_hold(struct actor_node *node, bool is_short)
{
    struct buf text, line;
    uint32_t bare_ms, longest_ms;
    buf_init(&text, CHANNEL_LEASE_LINE_MAX - HOLD_WORD_SIZE);
    buf_init(&line, CHANNEL_LEASE_LINE_MAX);
    introduce_cluster(node);
    lease_ports_send(node);
    node->has_news = false;
    node->may_acquire =
        node->actor->acquire_until_ms == 0 || now_mono_ms() < node->actor->acquire_until_ms;
    node->seq++;
    node->promises.line_version = node->actor->orders_version;
    if (can_repeat(node, is_short, &text)) {
        leases_of(node, &bare_ms, &longest_ms);
        note_hold(node, is_short);
        buf_format(&line, "repeat %" PRIu64 " %" PRIu64 " %s %" PRIu64 " %" PRId64, node->seq,
                   node->actor->term, node->boot, node->base.seq,
                   lease_until_cs(node->uptime_cs, bare_ms));
    } else {
        compose_hold(node, node->uptime_cs, is_short, &text);
        bool is_base = note_hold(node, is_short) && lease_can_repeat(node);
        keep_base(node, is_base ? buf_string(&text) : NULL);
        buf_format(&line, "hold %" PRIu64 " %s", node->seq, buf_string(&text));
    }
    send_line(node, buf_string(&line));
    short_lease_note_line(node, is_short);
    buf_close(&text);
    buf_close(&line);
}

/* What was heard last is too old to date a lease, since this process slept or the way is slow. */
void lease_sender_ask_first(struct actor_node *node)
{
    node->is_stale = true;
    lease_sender_ask(node);
}

/* Opening a guard takes longer than the rest of a move. Clients that are still served need not wait
 * for it: the time for which the release may wait instead; 0: it does not. */
static int64_t heir_wait_ms(const struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending) {
        if (!pending->serves || pending->first_seq != 0 ||
            !pending_is_for_node(pending, node, EPHOR__ORDER_KIND__RELEASE))
            continue;
        const struct actor_node *heir = actor_find_node(node->actor, pending->heir);
        int64_t left_ms = pending->since_ms + HEIR_MS - now_mono_ms();
        if (heir != NULL && heir->phase == NODE_OPEN && !heir->has_program && left_ms > 0 &&
            (pending->heir_seq == 0 || heir->answered_seq < pending->heir_seq))
            return left_ms;
    }
    return 0;
}

/* Is the last answer too old to date the leases of a line? */
static bool is_outdated(const struct actor_node *node, bool is_short)
{
    int64_t age_ms = now_mono_ms() - node->received_ms, lease_ms = lease_of(node);
    return is_short ? age_ms > SHORT_DATE_MS : lease_ms > 0 && age_ms > lease_ms / 2;
}

/* Two nodes that exchange addresses would wait for each other: an heir does not wait. */
static bool is_heir(const struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending)
        if (is_coming_to(pending, node))
            return true;
    return false;
}

/* A sole voter that has just started has no report yet, but may have left a long lease in its
 * previous term. A line to any other node could remove the addresses of the other controller. */
static bool may_hold_for_us(const struct actor_node *node)
{
    bool is_untouched = node->seen_epoch + 1 == node->actor->term;
    for (const struct pending_order *pending = node->actor->pending;
         pending != NULL && is_untouched; pending = pending->next)
        if (is_hold_of(pending, node))
            return true;
    return node->held_count > 0;
}

void lease_sender_beat(struct actor_node *node)
{
    bool is_open = node->phase == NODE_OPEN;
    if (!is_open && node->phase != NODE_WARM)
        return; /* what it waits for has a limit of its own */
    int64_t wait_ms = is_open && !is_heir(node) ? heir_wait_ms(node) : 0;
    node->awaits_heir = wait_ms > 0;
    if (node->awaits_heir) {
        timer_start(node->beat, wait_ms, 0);
        return;
    }
    bool is_short = short_lease_choose(node) > 0;
    lease_sender_arm(node);
    bool withdraws = node->actor->withdraws && may_hold_for_us(node);
    if (!is_open || node->is_watched || !(actor_may_extend(node->actor) || withdraws))
        lease_sender_ask(node);
    else if (is_outdated(node, is_short))
        lease_sender_ask_first(node);
    else if (node_clock_is_trusted(node))
        send_hold(node, is_short);
    else /* not asked again: each answer may be doubted, too */
        node->awaits_quorum = true;
}

/* Each line names all addresses, and each of them costs the node time. When many move at once, a
 * line for each change would keep it busy until leases run out: while it is at one, the next one
 * waits for the answer, and then has all that is new. */
void lease_sender_beat_all(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        if (node->phase == NODE_OPEN && node->answered_seq < node->seq)
            node->has_news = true;
        else if (node->phase == NODE_OPEN)
            lease_sender_beat(node);
}

void lease_sender_resume(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->awaits_heir && heir_wait_ms(node) == 0)
            lease_sender_beat(node);
        if (!node->awaits_quorum || !node_clock_is_trusted(node))
            continue;
        node->awaits_quorum = false;
        lease_sender_beat(node);
    }
}

void lease_sender_lengthen(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        if (node->short_leases.sent_ms > 0 && node->sent_ms == 0 && short_lease_choose(node) == 0)
            lease_sender_beat(node);
}
