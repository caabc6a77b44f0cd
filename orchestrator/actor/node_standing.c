/* Does a node obey this controller? It obeys one cluster, and there the newest leader. */
#include "orchestrator/actor/node.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/commands.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>

enum {
    BACK_OFF_OPENED_MS = 400, /* it was there a moment ago */
    OUTRANKED_MS = 2000,      /* longer than it takes to learn that somebody else leads */
    HOLDER_FIRST_MS = 500,
    ASK_AGAIN_MS = 20,
};

/* It belongs to another cluster, and is asked for the time until it was handed over to ours. */
static void stand_aside(struct actor_node *node)
{
    node->phase = NODE_WARM;
    node->sent_ms = 0;
    node_report_up(node);
    lease_sender_arm(node);
}

void node_outranked(struct actor_node *node, uint64_t epoch, const char *text)
{
    struct actor *actor = node->actor;
    if (node->claimed[0] != '\0') {
        stand_aside(node);
        return;
    }
    char words[TEXT_SIZE];
    int64_t now_ms = now_mono_ms();
    node->rival_epoch = epoch;
    if (node->outranked_term != actor->term) {
        node->outranked_term = actor->term;
        node->outranked_ms = now_ms;
        log_info(
            "lease",
            "%s has seen epoch %llu, newer than this cluster's %llu: another leader manages it",
            node->name, (unsigned long long)epoch, (unsigned long long)actor->term);
    }
    node->phase = NODE_WARM;
    node->sent_ms = 0;
    lease_sender_arm(node);
    if (now_ms - node->outranked_ms < OUTRANKED_MS || !actor_may_act(actor))
        return;
    text_copy(words, sizeof(words), text); /* we lead, and it remembers another cluster */
    node_report_reach(node, false, words);
}

void node_obeys(struct actor_node *node)
{
    if (node->outranked_term == 0)
        return;
    node->outranked_term = 0;
    node_report_up(node);
}

static bool is_holder(const struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending)
        if (pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD))
            return true;
    return false;
}

/* Nodes that return together finish their logins in any order. If a standby were reported first,
 * services would leave a holder that is about to answer. */
static bool lets_holder_go_first(const struct actor_node *node)
{
    bool has_returned = node->down_since_ms != 0; /* It has been reported before. */
    if (!has_returned || node->duty != DUTY_ADDRESSES || is_holder(node) ||
        now_mono_ms() - node->since_ms >= HOLDER_FIRST_MS)
        return false;
    for (const struct actor_node *other = node->actor->nodes; other != NULL; other = other->next)
        if ((other->phase == NODE_OPENING ||
             (other->phase == NODE_CONNECTING && !ssh_is_dialing(other->ssh))) &&
            is_holder(other))
            return true;
    return false;
}

void node_answers(struct actor_node *node, uint64_t epoch)
{
    bool leads = node->actor->is_leading && !node->actor->is_monitor;
    if (node->since_ms == 0)
        node->since_ms = now_mono_ms();
    node->patience_ms = NODE_PATIENCE_MS;
    node->seen_epoch = epoch;
    if (node->back_off_ms > BACK_OFF_OPENED_MS)
        node->back_off_ms = BACK_OFF_OPENED_MS;
    node->problem[0] = '\0';
    if (node->claimed[0] != '\0') {
        stand_aside(node);
        return;
    }
    if (leads && epoch > node->actor->term) {
        char text[TEXT_SIZE];
        text_format(text, sizeof(text),
                    "it has seen epoch %llu; after a new installation, run there: "
                    "cd /run/ephor && rm -f epoch word order.*", /* ctl.sock may be there too */
                    (unsigned long long)epoch);
        node_outranked(node, epoch, text);
        return;
    }
    if (leads && lets_holder_go_first(node)) {
        node->phase = NODE_WARM;
        timer_start(node->beat, ASK_AGAIN_MS, 0);
        return;
    }
    node->phase = leads ? NODE_OPEN : NODE_WARM;
    bool was_away = node->told == REACH_TOLD_DOWN;
    node_report_up(node);
    if (leads) {
        announce_returned(node, was_away);
        lease_sender_beat(node);
        commands_run(node->actor);
    } else {
        lease_sender_arm(node);
    }
}

void nodes_describe_holders(const struct actor *actor, Ephor__LeadHeard *heard)
{
    for (const struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        uint32_t count = 0;
        FOR_EACH_ORDER (node, pending)
            count += pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD);
        bool answers = node->phase == NODE_WARM || node->phase == NODE_OPEN;
        *(answers ? &heard->holds_reached : &heard->holds_unreached) += count;
        heard->holds_present += node->phase == NODE_OPEN ? (uint32_t)node->held_count : 0;
        if ((count > 0 || !actor->is_keeping) && answers && actor->is_leading &&
            node->outranked_term == actor->term && node->rival_epoch > heard->outranked_epoch)
            heard->outranked_epoch = node->rival_epoch;
    }
}

uint64_t nodes_obeyed_term(const struct actor *actor)
{
    if (!actor->is_leading || actor->orders_term != actor->term)
        return 0;
    for (const struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->obeyed_term == actor->term)
            continue;
        FOR_EACH_ORDER (node, pending)
            if (pending->kind == EPHOR__ORDER_KIND__HOLD ||
                pending->kind == EPHOR__ORDER_KIND__RELEASE)
                return 0;
    }
    return actor->term;
}

static void add_name(char ***names, size_t *count, char *name)
{
    char **grown = realloc(*names, (*count + 1) * sizeof(*grown));
    if (grown == NULL)
        return;
    grown[(*count)++] = name;
    *names = grown;
}

void nodes_list_repairable(const struct actor *actor, Ephor__LeadHeard *heard)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->phase != NODE_OPEN || node->outranked_term != 0 || node->is_leaving ||
            node->frozen[0] != '\0')
            continue;
        add_name(&heard->obedient_nodes, &heard->n_obedient_nodes, node->name);
        FOR_EACH_ORDER (node, pending)
            if (pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD) && pending->is_absent)
                add_name(&heard->missing_vips, &heard->n_missing_vips, pending->vip);
    }
}
