/* Nodes: one SSH session and lease channel each (or the channel alone, when the node is this
 * machine), opened again with back-off for as long as the node is in the policy. Those that are
 * only looked at (transport "none") are not here.
 *   WAITING -> CONNECTING -> OPENING -> WARM -> ASKING -> OPEN
 * While another controller leads the channel is kept warm: it is asked for the time now and then,
 * so that a dead way is noticed, and nothing else is said. Whether a node can be worked on, every
 * controller tells for itself: the log then knows who would be able to lead. */
#include "orchestrator/actor/node.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/actor/lease_ports.h"
#include "orchestrator/actor/lease_promises.h"
#include "orchestrator/actor/lease_short.h"
#include "orchestrator/actor/monitored_hosts.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

/* One that is slow is not asked again while it is at the last line: it would fall behind more and
 * more. */
static void on_beat(void *data)
{
    struct actor_node *node = data;
    short_lease_check(node);
    if (node->phase == NODE_OPEN && node->answered_seq < node->seq)
        lease_sender_arm(node);
    else
        lease_sender_beat(node);
}

/* The session is ready, or needed none. */
static void on_ssh_ready(void *data)
{
    struct actor_node *node = data;
    node->phase = NODE_OPENING;
    node->silence = EPHOR__CAUSE__CAUSE_NONE;
    node->refusal[0] = '\0';
    if (node->ssh != NULL)
        ssh_addresses(node->ssh, node->promises.ip, node->promises.own_ip, ADDRESS_SIZE);
    if (!lease_channel_open(node))
        node_lost(node, "cannot open the lease channel");
}

/* A host key that the short search has missed may be listed with another type. And a gap in the
 * network must not make the monitor report a host that it has only just begun to try. */
static bool deserves_retry(struct actor_node *node, int err)
{
    if (err == ERR_DENIED && node->key_search.has_missed)
        return true;
    return node->actor->is_monitor && node->down_since_ms == 0 && err != ERR_DENIED &&
           err != ERR_REFUSED && node->login_ms - node->first_login_ms < MONITOR_GAP_MS;
}

/* sshd counts 5 s of penalty for each refused login, and from 15 s on answers this address no more
 * (PerSourcePenalties of sshd_config(5)). Tried less often, the login never gets there; and what is
 * said meanwhile is not the reason. */
static void on_ssh_close(void *data, int err, const char *text)
{
    struct actor_node *node = data;
    char why[TEXT_SIZE];
    if (deserves_retry(node, err)) {
        ssh_free(node->ssh);
        node->ssh = NULL;
        node->phase = NODE_WAITING;
        timer_start(node->retry, err == ERR_DENIED ? 0 : node_splay(node, MONITOR_RETRY_MS), 0);
        return;
    }
    if (err == ERR_DENIED)
        text_copy_words(node->refusal, sizeof(node->refusal), text);
    else if (err != ERR_AGAIN)
        node->refusal[0] = '\0';
    text_copy_words(why, sizeof(why), node->refusal[0] != '\0' ? node->refusal : text);
    node->silence = err == ERR_UNREACHABLE          ? EPHOR__CAUSE__CAUSE_UNREACHABLE
                    : ssh_was_unanswered(node->ssh) ? EPHOR__CAUSE__CAUSE_SILENT
                                                    : EPHOR__CAUSE__CAUSE_NONE;
    node_lost(node, why);
}

static bool knows_key(void *data, const char *key)
{
    struct actor_node *node = data;
    const struct identity *identity = identity_find(node->actor->identities, node->name);
    return identity != NULL &&
           known_index_has_key(identity->index, node->address, node->port, key, &node->key_search);
}

/* A lease may outlast a brief gap if the login follows at once. Later, the return of a node that
 * was paused must be noticed before it has used the rest of its lease. */
static int64_t choose_redial_ms(const struct actor_node *node)
{
    enum { FIRST_PACE_MS = 100, LATER_PACE_MS = 1000 };
    if (node->duty != DUTY_ADDRESSES || node->told != REACH_TOLD_DOWN)
        return 0;
    return node->back_off_ms <= 2 * NODE_BACK_OFF_MIN_MS ? FIRST_PACE_MS : LATER_PACE_MS;
}

static void node_connect(struct actor_node *node)
{
    static const struct ssh_ops ops = {on_ssh_ready, on_ssh_close};
    const struct identity *identity = identity_find(node->actor->identities, node->name);
    if (identity == NULL) {
        node_lost(node, "there is no SSH key for it");
        return;
    }
    struct ssh_params params = {.host = node->address,
                                .port = node->port,
                                .user = node->user,
                                .host_key = node->host_key,
                                .knows_key = knows_key,
                                .login_ms = node->actor->is_monitor ? MONITOR_SILENT_MS : 0,
                                .timeout_ms = node->connect_timeout_ms,
                                .redial_ms = choose_redial_ms(node),
                                .uses_sudo = node->uses_sudo};
    identity_fill(identity, &params, &node->key_search);
    node->phase = NODE_CONNECTING;
    node->ssh = ssh_connect(node->actor->loop, &params, &ops, node);
    if (node->ssh == NULL)
        node_lost(node, "out of memory");
}

static void on_logins(void *data)
{
    for (struct actor_node *node; (node = node_next_login(data)) != NULL;)
        node_connect(node);
}

static void on_retry(void *data)
{
    struct actor_node *node = data;
    struct actor *actor = node->actor;
    if (actor->logins == NULL)
        actor->logins = timer_new(actor->loop, on_logins, actor);
    PRE(actor->logins != NULL);
    if (node->is_local)
        on_ssh_ready(node);
    else
        node_queue_login(node);
}

/* ---------------------------------------------------------------- the policy */

static bool is_same(const struct actor_node *node, const Ephor__Node *policy)
{
    return strcmp(node->address, policy->address) == 0 && strcmp(node->user, policy->user) == 0 &&
           node->port == policy->port && node->uses_sudo == (policy->sudo != 0) &&
           node->is_local == (policy->transport == EPHOR__TRANSPORT__LOCAL) &&
           policy->transport != EPHOR__TRANSPORT__TRANSPORT_NONE;
}

static void free_node(struct actor_node *node)
{
    node_close_session(node);
    node_cancel_login(node);
    outbox_drop_reach(node);
    promises_forget_node(node);
    lease_ports_close(node);
    node_links_close(node);
    timer_free(node->retry);
    timer_free(node->beat);
    free(node->held);
    free(node->base.text);
    free(node->orders.list);
    free(node->host_key);
    free(node);
}

/* An open session stays; a node without one tries the new key at once. */
static void adopt_host_key(struct actor_node *node, const char *key)
{
    if (strcmp(node->host_key == NULL ? "" : node->host_key, key) == 0)
        return;
    free(node->host_key);
    node->host_key = strdup(key);
    PRE(node->host_key != NULL);
    if (node->phase == NODE_CONNECTING)
        node_close_session(node);
    if (node->phase == NODE_WAITING)
        timer_start(node->retry, 0, 0);
}

static uint16_t promise_port_of(const Ephor__Node *policy)
{
    return policy->promise_port > 0 ? (uint16_t)policy->promise_port : PROMISE_PORT;
}

static void add_node(struct actor *actor, const Ephor__Node *policy, uint32_t number)
{
    struct actor_node *node = calloc(1, sizeof(*node));
    PRE(node != NULL);
    node->actor = actor;
    node->next = actor->nodes;
    actor->nodes = node;
    node->number = number;
    node->previous_number = UINT32_MAX;
    text_copy(node->name, sizeof(node->name), policy->name);
    text_copy(node->address, sizeof(node->address), policy->address);
    text_copy(node->user, sizeof(node->user), policy->user);
    node->port = (uint16_t)policy->port;
    node->uses_sudo = policy->sudo;
    node->is_local = policy->transport == EPHOR__TRANSPORT__LOCAL;
    node->connect_timeout_ms = policy->connect_timeout_ms;
    node->promises.port = promise_port_of(policy);
    node->promises.promised_ms = now_mono_ms();
    node->needed_ms = now_mono_ms();
    node->is_listed = true;
    node->back_off_ms = NODE_BACK_OFF_MIN_MS;
    node->patience_ms = NODE_PATIENCE_MS;
    node->retry = timer_new(actor->loop, on_retry, node);
    node->beat = timer_new(actor->loop, on_beat, node);
    PRE(node->retry != NULL && node->beat != NULL);
    adopt_host_key(node, policy->host_key);
    timer_start(node->retry, 0, 0);
}

static void drop_unlisted(struct actor *actor)
{
    free(actor->sorted_nodes); /* It would lead to freed nodes meanwhile. */
    actor->sorted_nodes = NULL;
    for (struct actor_node **at = &actor->nodes; *at != NULL;) {
        struct actor_node *node = *at;
        if (node->is_listed) {
            at = &node->next;
            continue;
        }
        *at = node->next;
        free_node(node);
    }
}

static void adopt(struct actor *actor, const Ephor__Policy *policy, bool is_graft)
{
    bool *is_kept = calloc(policy->n_nodes + 1, sizeof(*is_kept));
    PRE(is_kept != NULL);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        node->is_listed = false;
    for (size_t i = 0; i < policy->n_nodes; i++) {
        struct actor_node *node = actor_find_node(actor, policy->nodes[i]->name);
        if (node != NULL && !actor_owns(actor, i)) {
            remote_checks_hand_over(node);
        } else if (node != NULL && is_same(node, policy->nodes[i])) {
            node->is_listed = is_kept[i] = true;
            node->previous_number = node->number;
            node->number = (uint32_t)i;
            node->connect_timeout_ms = policy->nodes[i]->connect_timeout_ms;
            node->promises.port = promise_port_of(policy->nodes[i]);
            adopt_host_key(node, policy->nodes[i]->host_key);
            if (is_graft)
                continue;
            node->told = REACH_UNTOLD; /* the new policy's state is told anew */
            if (node->phase >= NODE_WARM)
                node_report_up(node);
        }
    }
    drop_unlisted(actor);
    for (size_t i = 0; i < policy->n_nodes; i++)
        if (policy->nodes[i]->transport != EPHOR__TRANSPORT__TRANSPORT_NONE &&
            actor_owns(actor, i) && !is_kept[i])
            add_node(actor, policy->nodes[i], (uint32_t)i);
    free(is_kept);
    actor_sort_nodes(actor);
}

void nodes_adopt(struct actor *actor, const Ephor__Policy *policy)
{
    adopt(actor, policy, false);
}

void nodes_graft(struct actor *actor, const Ephor__Policy *policy)
{
    adopt(actor, policy, true);
}

/* Only a node with a duty needs the lease loop. A running one stays, and watch.sh asks for it
 * again. */
void nodes_adopt_duties(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        const struct node_use *use = &actor->uses[node->number];
        node->duty = use->has_addresses  ? DUTY_ADDRESSES
                     : use->has_commands ? DUTY_COMMANDS
                                         : DUTY_NONE;
        lease_channel_upgrade(node);
        if (node->login_queue != NULL)
            node_queue_login(node);
    }
}

/* This controller leads from now on. What it told of nodes stands in the log, but for the reason
 * why one cannot be worked on, and whether it can promise: only the leader's report is kept. */
void nodes_lead(struct actor *actor, bool is_unrivalled)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->told == REACH_TOLD_DOWN || node->duty != DUTY_NONE)
            node->told = REACH_UNTOLD;
        node->promises.keeping = EPHOR__KEEPING__KEEPING_UNTOLD;
        node->promises.led_ms = 0;
        if (node->phase >= NODE_WARM) {
            if (is_unrivalled && node->patience_ms == NODE_PATIENCE_MS)
                node->patience_ms = NODE_TAKEOVER_PATIENCE_MS;
            node->phase = NODE_ASKING;
            node->sent_ms = 0;
            lease_sender_ask(node);
        } else if (node->phase == NODE_WAITING) {
            timer_start(node->retry, 0, 0);
        }
    }
}

void nodes_follow(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        node->short_leases = (struct short_leases){.sent_ms = 0};
        if (node->phase <= NODE_WARM)
            continue;
        node->phase = NODE_WARM;
        lease_sender_arm(node);
        node_send_status(node);
    }
}

void nodes_reconnect(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->phase >= NODE_WARM || node->is_local)
            continue;
        node_close_session(node);
        node->back_off_ms = NODE_BACK_OFF_MIN_MS;
        timer_start(node->retry, 0, 0);
    }
}

void nodes_close(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        node->is_listed = false;
    drop_unlisted(actor);
    timer_free(actor->logins);
    actor->logins = NULL;
}

void nodes_excuse(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->sent_ms > 0)
            node->sent_ms = now_ms;
        if (node->inquiry.channel != NULL && node->inquiry.due_ms <= now_ms)
            node->inquiry.due_ms = now_ms + NODE_PATIENCE_MS;
        remote_checks_excuse(node);
    }
}
