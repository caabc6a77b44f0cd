#include "orchestrator/actor/lease_promises.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { TESTED_MS = 4000 }; /* A node that was led for so long has had time to answer a test. */

static int64_t later(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

static bool is_partnered_hold(const struct pending_order *pending)
{
    return pending->kind == EPHOR__ORDER_KIND__HOLD && pending->partner_count > 0;
}

static bool has_peers(const struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending)
        if (is_partnered_hold(pending))
            return true;
    return false;
}

/* ---------------------------------------------------------------- lines to the node */

/* 0: the line does not name it. */
static int number_of(const struct line_peers *peers, const char *name)
{
    for (int i = 1; i < peers->count; i++)
        if (strcmp(peers->nodes[i]->name, name) == 0)
            return i;
    return 0;
}

/* They are sorted, so that the line does not depend on the sequence of the orders. */
static void list_peer(struct line_peers *peers, const char *name)
{
    if (number_of(peers, name) > 0 || peers->count == PEERS_MAX)
        return;
    const struct actor_node *peer = actor_find_node(peers->nodes[0]->actor, name);
    if (peer == NULL)
        return;
    int at = peers->count++;
    for (; at > 1 && strcmp(peers->nodes[at - 1]->name, name) > 0; at--)
        peers->nodes[at] = peers->nodes[at - 1];
    peers->nodes[at] = peer;
}

/* A peer on this controller's own machine is where the node sees this controller. */
static const char *ip_for(const struct actor_node *node, const struct actor_node *peer)
{
    const char *ip = peer->promises.ip;
    return text_starts_with(ip, "127.") || strcmp(ip, "::1") == 0 ? node->promises.own_ip : ip;
}

void promises_add_peers(const struct actor_node *node, struct line_peers *peers, struct buf *line)
{
    *peers = (struct line_peers){.nodes = {node}, .count = 1};
    if (!node->has_program)
        return;
    FOR_EACH_ORDER (node, pending) {
        if (!is_partnered_hold(pending))
            continue;
        if (strcmp(pending->node, node->name) != 0)
            list_peer(peers, pending->node);
        else
            for (uint8_t i = 0; i < pending->partner_count; i++)
                list_peer(peers, pending->partners[i]);
    }
    for (int i = 0; i < peers->count && peers->count > 1; i++) {
        const struct actor_node *peer = peers->nodes[i];
        const char *ip = ip_for(node, peer);
        buf_format(line, " *%s,%u", peer->name, peer->promises.port);
        if (i > 0 && ip[0] != '\0' && peer->promises.key[0] != '\0')
            buf_format(line, ",%s,%s", ip, peer->promises.key);
    }
}

/* The holder gets all partners or none, since a release relies on any one of them. */
void promises_add_partners(const struct line_peers *peers, const struct pending_order *hold,
                           char *word, size_t size)
{
    size_t plain = strlen(word);
    if (!is_partnered_hold(hold) || !hold->guarded)
        return;
    bool is_whole = text_format(word + plain, size - plain, "/%u", hold->lease_ms / 10);
    for (uint8_t i = 0; i < hold->partner_count && is_whole; i++) {
        int number = number_of(peers, hold->partners[i]);
        size_t used = strlen(word);
        is_whole = number > 0 && text_format(word + used, size - used, ",%d", number);
    }
    if (!is_whole)
        word[plain] = '\0';
}

void promises_add_promised(const struct line_peers *peers, struct buf *line)
{
    FOR_EACH_ORDER (peers->nodes[0], pending) {
        int holder = is_partnered_hold(pending) ? number_of(peers, pending->node) : 0;
        char name[LEASE_NAME_SIZE];
        if (holder > 0)
            buf_format(line, " %%%s/%d",
                       node_links_resolve(peers->nodes[holder], pending->address, name), holder);
    }
}

/* ---------------------------------------------------------------- releases */

/* Earlier sessions have promised until this one led, and this one reports a promise before it
 * answers the next line. A gate of the first release does not end other sessions in time. */
void promises_note_answer(struct actor_node *node)
{
    struct actor *actor = node->actor;
    struct node_promises *promises = &node->promises;
    if (node->phase != NODE_OPEN || node->has_old_gate)
        return;
    if (promises->led_ms == 0)
        promises->led_ms = now_mono_ms();
    char none[] = "";
    if (promises->unheard[0] != '\0' && !has_peers(node)) /* It tests nothing any more. */
        promises_read_unheard(node, none);
    const struct actor_node *holder = NULL;
    FOR_EACH_ORDER (node, pending) {
        if (pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD))
            pending->kept_ms = 0; /* It has its lease from this controller again. */
        if (pending->kind != EPHOR__ORDER_KIND__RELEASE || pending->promises_end_ms > 0 ||
            pending->first_version > promises->line_version ||
            !pending_has_partner(pending, node->name))
            continue;
        if (holder == NULL || strcmp(holder->name, pending->node) != 0)
            holder = actor_find_node(actor, pending->node);
        int64_t last_ms = holder == NULL ? now_mono_ms() : holder->promises.promised_ms;
        pending->promises_end_ms = later(last_ms, promises->led_ms);
        timer_start(actor->expiry, 0, 0);
    }
}

void promises_read_promised(struct actor_node *node, const char *holder)
{
    struct actor_node *to = actor_find_node(node->actor, holder);
    if (to != NULL)
        to->promises.promised_ms = now_mono_ms();
}

/* Another machine may get its name before the orders say so. */
void promises_forget_node(const struct actor_node *node)
{
    for (struct pending_order *p = node->actor->pending; p != NULL; p = p->next)
        for (uint8_t i = 0; i < p->partner_count; i++)
            if (p->kind == EPHOR__ORDER_KIND__RELEASE && strcmp(p->partners[i], node->name) == 0)
                p->partners[i][0] = '\0';
}

/* ---------------------------------------------------------------- an unreachable holder */

static bool is_partnered_on(const struct pending_order *pending, const struct actor_node *holder)
{
    return is_partnered_hold(pending) && strcmp(pending->node, holder->name) == 0;
}

static bool holds_partnered(const struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending)
        if (is_partnered_on(pending, node))
            return true;
    return false;
}

/* After a new term or policy it is reported again, but connecting may outlast its leases. */
static bool is_lost(const struct actor_node *node)
{
    return node->told == REACH_TOLD_DOWN ||
           (node->phase < NODE_WARM && !node->was_reachable && node->reported_text[0] != '\0');
}

bool promises_may_keep(const struct actor_node *node)
{
    return node->actor->is_leading && is_lost(node) &&
           node->promises.keeping != EPHOR__KEEPING__KEEPING_NO && holds_partnered(node);
}

/* A partner that this leader has never reached is taken to know the grants of earlier leaders. */
static bool may_know(const struct actor_node *partner, const struct pending_order *hold)
{
    bool is_inherited = !hold->acquire && !hold->is_reported;
    return partner->promises.line_version >= hold->first_version ||
           (is_inherited && partner->told == REACH_TOLD_DOWN);
}

/* A node without addresses is given up later than a holder, whose lease may be over by then.
 * The shortest lease counts: a change of the leader may follow as soon as the holder is given up.
 */
static bool is_mute(const struct actor_node *partner, const struct actor_node *holder)
{
    if (partner->sent_ms <= 0)
        return false;
    FOR_EACH_ORDER (holder, pending)
        if (is_partnered_on(pending, holder) &&
            now_mono_ms() - partner->sent_ms > lease_silent_ms(pending->lease_ms))
            return true;
    return false;
}

/* It has stopped if a partner has heard nothing of it for a lease. UNTOLD: nothing is known yet. */
static Ephor__Keeping judge_address(const struct actor_node *node, const struct pending_order *hold)
{
    bool is_unseen = node->promises.keeping != EPHOR__KEEPING__KEEPING_NO;
    if (hold->kept_ms > 0 && now_mono_ms() - hold->kept_ms < hold->lease_ms)
        return EPHOR__KEEPING__KEEPING_YES;
    for (uint8_t i = 0; i < hold->partner_count; i++) {
        const struct actor_node *partner = actor_find_node(node->actor, hold->partners[i]);
        if (partner == NULL)
            continue;
        bool is_led = partner->phase == NODE_OPEN && partner->promises.led_ms > 0;
        int64_t since_ms = later(partner->promises.led_ms,
                                 hold->kept_ms > 0 ? hold->kept_ms : node->down_since_ms);
        if (is_led && partner->received_ms - since_ms >= hold->lease_ms)
            return EPHOR__KEEPING__KEEPING_NO;
        if (partner->told == REACH_TOLD_DOWN && !may_know(partner, hold))
            return EPHOR__KEEPING__KEEPING_NO;
        is_unseen &= (!is_led || is_mute(partner, node)) && may_know(partner, hold);
    }
    return is_unseen ? EPHOR__KEEPING__KEEPING_UNSEEN : EPHOR__KEEPING__KEEPING_UNTOLD;
}

/* Its addresses may have different partners, so the worst one counts. Until something is known of
 * all, the report stays as it is, also that of an earlier leader. */
static Ephor__Keeping judge_keeping(const struct actor_node *node)
{
    bool is_known = holds_partnered(node), is_unseen = false;
    FOR_EACH_ORDER (node, pending) {
        if (!is_partnered_on(pending, node))
            continue;
        Ephor__Keeping keeping = judge_address(node, pending);
        if (keeping == EPHOR__KEEPING__KEEPING_NO)
            return keeping;
        is_known &= keeping != EPHOR__KEEPING__KEEPING_UNTOLD;
        is_unseen |= keeping == EPHOR__KEEPING__KEEPING_UNSEEN;
    }
    if (!is_known)
        return node->promises.keeping;
    return is_unseen ? EPHOR__KEEPING__KEEPING_UNSEEN : EPHOR__KEEPING__KEEPING_YES;
}

void promises_check_keeping(struct actor_node *node)
{
    struct node_promises *promises = &node->promises;
    if (!is_lost(node) || !node->actor->is_leading) {
        promises->keeping = EPHOR__KEEPING__KEEPING_UNTOLD;
        return;
    }
    Ephor__Keeping keeping = judge_keeping(node);
    if (keeping == promises->keeping)
        return;
    promises->keeping = keeping;
    node->told = REACH_UNTOLD;
    node_report_reach(node, false, node->reported_text);
}

void promises_read_keeps(struct actor_node *node, const char *holder)
{
    struct actor_node *keeper = actor_find_node(node->actor, holder);
    if (keeper == NULL)
        return;
    FOR_EACH_ORDER (node, pending)
        if (is_partnered_on(pending, keeper) && pending_has_partner(pending, node->name))
            pending->kept_ms = now_mono_ms();
    promises_check_keeping(keeper);
}

/* ---------------------------------------------------------------- tests of the port */

/* That a node is down is reported by itself, and says nothing about the port. */
void promises_read_unheard(struct actor_node *node, char *names)
{
    Ephor__Promising was = node_promising(node);
    char *save = NULL, *name = strtok_r(names, " ", &save);
    node->promises.is_tested |= name == NULL;
    node->promises.unheard[0] = '\0';
    for (; name != NULL; name = strtok_r(NULL, " ", &save)) {
        const struct actor_node *peer = actor_find_node(node->actor, name);
        if (peer == NULL || peer->phase != NODE_OPEN || peer->promises.led_ms == 0 ||
            now_mono_ms() - peer->promises.led_ms < TESTED_MS)
            continue;
        text_copy(node->promises.unheard, sizeof(node->promises.unheard), name);
        node->promises.is_tested = true;
    }
    if (node_promising(node) == was || node->phase != NODE_OPEN || node->told != REACH_TOLD_UP)
        return;
    node->told = REACH_UNTOLD;
    node_report_up(node);
}
