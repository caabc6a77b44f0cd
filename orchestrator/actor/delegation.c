#include "orchestrator/actor/delegation.h"

#include "orchestrator/actor/login_test.h"
#include "orchestrator/actor/monitored_hosts.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { RETURN_EVERY_MS = 2000 };

/* ---------------------------------------------------------------- to the monitor */

void delegation_send_lead(struct actor *actor)
{
    Ephor__Lead lead = EPHOR__LEAD__INIT;
    lead.leading = actor->is_leading;
    lead.term = actor->term;
    lead.cluster = actor->cluster;
    lead.rules = actor->rules;
    link_send(actor->monitor, MESSAGE_OF(LEAD, lead, &lead), -1);
}

void delegation_send(struct actor *actor, bool repeats)
{
    Ephor__Delegation delegation = EPHOR__DELEGATION__INIT;
    Ephor__Adopted adopted = EPHOR__ADOPTED__INIT;
    Ephor__Tick tick = EPHOR__TICK__INIT;
    if (actor->policy == NULL)
        return;
    if (actor->monitor == NULL && memchr(actor->delegated, 1, actor->policy->n_nodes) != NULL)
        process_send(actor->process, MESSAGE_OF(START_MONITOR, start_monitor, &tick), -1);
    adopted.index = actor->policy_index;
    if (actor->shared_policy->fd < 0)
        adopted.policy = actor->policy_bytes;
    delegation.adopted = &adopted;
    delegation.nodes = (ProtobufCBinaryData){actor->policy->n_nodes, actor->delegated};
    delegation.repeats = repeats;
    link_send(actor->monitor, MESSAGE_OF(DELEGATION, delegation, &delegation),
              actor->shared_policy->fd);
    remote_checks_send_routes(actor);
}

/* ---------------------------------------------------------------- who has which node */

/* A node that has lost its duty counts as borrowed, because it may still have to release. */
void delegation_divide(struct actor *actor, const Ephor__Policy *few,
                       const ProtobufCBinaryData *policy)
{
    free(actor->uses);
    free(actor->delegated);
    actor->uses = policy_list_uses(policy, few);
    actor->delegated = calloc(few->n_nodes + 1, 1);
    PRE(actor->delegated != NULL);
    for (size_t i = 0; i < few->n_nodes && !actor->keeps_all_nodes; i++)
        actor->delegated[i] = policy_is_monitored(few->nodes[i], actor->uses[i].is_needed) &&
                              actor_find_node(actor, few->nodes[i]->name) == NULL;
}

static void apply_division(struct actor *actor)
{
    nodes_graft(actor, actor->policy);
    remote_checks_adopt(actor);
    delegation_send(actor, false);
}

/* Returns whether the division has changed. */
static bool borrow(struct actor *actor, const char *name)
{
    if (actor->policy == NULL || name[0] == '\0' || actor_find_node(actor, name) != NULL)
        return false;
    for (size_t i = 0; i < actor->policy->n_nodes; i++)
        if (actor->delegated[i] && strcmp(actor->policy->nodes[i]->name, name) == 0) {
            actor->delegated[i] = false;
            return true;
        }
    return false;
}

/* An order also needs the partners of its node, because their promises have to end. */
static bool borrow_for_orders(struct actor *actor, const Ephor__Orders *orders)
{
    bool has_changed = false;
    for (size_t i = 0; i < orders->n_orders; i++) {
        has_changed |= borrow(actor, orders->orders[i]->node);
        for (size_t k = 0; k < orders->orders[i]->n_partners; k++)
            has_changed |= borrow(actor, orders->orders[i]->partners[k]);
    }
    return has_changed;
}

void delegation_on_quorum(struct actor *actor, const Ephor__Message *m)
{
    bool has_changed =
        m->body_case == EPHOR__MESSAGE__BODY_ORDERS && borrow_for_orders(actor, m->orders);
    if (m->body_case == EPHOR__MESSAGE__BODY_ROLL_ORDERS)
        for (size_t i = 0; i < m->roll_orders->n_orders; i++)
            has_changed |= borrow(actor, m->roll_orders->orders[i]->node);
    if (has_changed)
        apply_division(actor);
    if (m->body_case == EPHOR__MESSAGE__BODY_RECHECK_LOGIN ||
        (m->body_case == EPHOR__MESSAGE__BODY_PROPOSED &&
         m->proposed->sequence >= MONITOR_SEQUENCES))
        link_send(actor->monitor, m, -1);
}

static bool is_needed(const struct actor_node *node)
{
    const struct actor *actor = node->actor;
    return !policy_is_monitored(actor->policy->nodes[node->number],
                                actor->uses[node->number].is_needed) ||
           *pending_orders_of(node) != NULL || (node->phase == NODE_OPEN && node->held_count > 0);
}

void delegation_run(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    bool has_changed = false;
    if (actor->keeps_all_nodes || now_ms - actor->borrowed_ms < RETURN_EVERY_MS)
        return;
    actor->borrowed_ms = now_ms;
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (is_needed(node))
            node->needed_ms = now_ms;
        if (now_ms - node->needed_ms >= MONITOR_LOAN_MS)
            actor->delegated[node->number] = has_changed = true;
    }
    if (has_changed)
        apply_division(actor);
}

/* ---------------------------------------------------------------- from the monitor */

static bool may_propose(const struct actor *actor, const Ephor__Propose *propose)
{
    const Ephor__Fact *fact = propose->fact;
    if (fact == NULL || propose->sequence < MONITOR_SEQUENCES)
        return false;
    if (fact->body_case == EPHOR__FACT__BODY_REACH)
        return actor_find_node(actor, fact->reach->node) == NULL;
    return fact->body_case == EPHOR__FACT__BODY_FRESH_LOGIN &&
           actor_find_node(actor, fact->fresh_login->node) == NULL;
}

/* A rejected report is confirmed, because it would otherwise hold up the following ones. */
static void pass_proposal(struct actor *actor, const Ephor__Message *m)
{
    Ephor__Proposed proposed = EPHOR__PROPOSED__INIT;
    proposed.sequence = m->propose->sequence;
    if (may_propose(actor, m->propose))
        link_send(actor->quorum, m, -1);
    else
        link_send(actor->monitor, MESSAGE_OF(PROPOSED, proposed, &proposed), -1);
}

static void borrow_led(struct actor *actor, const Ephor__Hosts *led)
{
    bool has_changed = false;
    for (size_t i = 0; i < led->n_hosts && i < MONITOR_LED_MAX; i++)
        has_changed |= borrow(actor, led->hosts[i]);
    if (has_changed)
        apply_division(actor);
}

static void on_message(void *data, const Ephor__Message *m, int fd)
{
    struct actor *actor = data;
    if (fd >= 0)
        close(fd);
    if (actor->policy == NULL) /* The monitor repeats everything when it gets one. */
        return;
    if (m->body_case == EPHOR__MESSAGE__BODY_PROPOSE)
        pass_proposal(actor, m);
    else if (m->body_case == EPHOR__MESSAGE__BODY_LED_HOSTS)
        borrow_led(actor, m->led_hosts);
    else if (m->body_case == EPHOR__MESSAGE__BODY_LOGIN_RESULT)
        login_tests_on_monitor(actor, m->login_result);
    else if (m->body_case == EPHOR__MESSAGE__BODY_NODE_CHANNEL &&
             actor_find_node(actor, m->node_channel->node) == NULL)
        link_send(actor->status, m, -1);
}

static void on_close(void *data, const char *reason)
{
    struct actor *actor = data;
    log_debug("link", "no link to the actor of monitored hosts: %s", reason);
    link_free(actor->monitor);
    actor->monitor = NULL;
}

void delegation_link(struct actor *actor, int fd)
{
    static const struct link_ops ops = {on_message, on_close};
    link_free(actor->monitor);
    actor->monitor = link_new(actor->loop, fd, &ops, actor);
    delegation_send_lead(actor);
    delegation_send(actor, true);
}

void delegation_close(struct actor *actor)
{
    link_free(actor->monitor);
    free(actor->uses);
    free(actor->delegated);
    actor->monitor = NULL;
    actor->uses = NULL;
    actor->delegated = NULL;
}
