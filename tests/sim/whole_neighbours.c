/* ARP on the link of hosted controllers, below the product's probes for the gateway tie-breaker.
 * The machines are 10.1.0.N and the VIPs 10.0.0.N. A kernel answers without any process, and in
 * spite of packet filters. */
#include "orchestrator/sys/net/neighbours.h"

#include "tests/sim/whole.h"

enum target { GATEWAY, MACHINE, VIP };

static enum target target_of(const struct ip_address *address)
{
    return address->bytes[1] == 0 ? VIP : address->bytes[3] > WHOLE_NODES ? GATEWAY : MACHINE;
}

static struct process *find_caller(void)
{
    struct process *process = whole_enter(NULL);
    whole_enter(process);
    return process;
}

static bool has_address(const struct whole_node *node, const struct ip_address *address)
{
    int32_t number = address->bytes[3] - 1;
    if (target_of(address) == VIP)
        return whole_node_holds(node, number);
    return node->index == number && !node->is_down && (!node->is_paused || node->is_hung);
}

int segment_find(const struct ip_address *address, struct segment *segment)
{
    const struct whole_controller *c = find_caller()->controller;
    bool is_second = c->whole->link.has_second && target_of(address) == VIP;
    *segment =
        (struct segment){.index = 1 + is_second, .has_address = has_address(c->host, address)};
    return c->host->is_unplugged && !c->whole->link.hides_cable ? ERR_CLOSED : ERR_OK;
}

int segment_find_gateway(const struct ip_address *gateway, const struct ip_address *partner,
                         struct segment *segment)
{
    (void)partner;
    return segment_find(gateway, segment);
}

static bool is_neighbour(const struct whole_node *a, const struct whole_node *b)
{
    return a != b && !a->is_unplugged && !b->is_unplugged && !a->whole->link.is_split;
}

static bool is_answered(const struct whole_controller *c, const struct ip_address *address)
{
    const struct whole *whole = c->whole;
    if (c->host->is_unplugged)
        return false;
    if (target_of(address) == GATEWAY)
        return !whole->link.is_gateway_cut[c->id];
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        if (is_neighbour(c->host, &whole->nodes[n]) && has_address(&whole->nodes[n], address))
            return true;
    return false;
}

static bool is_lost(const struct whole_controller *c, enum target target)
{
    struct whole_link *link = &c->whole->link;
    uint32_t most = target == GATEWAY ? link->gateway_losses : link->machine_losses;
    uint32_t *lost = &link->lost[c->id][target];
    *lost = *lost < most && sim_percent(&c->whole->world->random, 60) ? *lost + 1 : 0;
    return *lost > 0;
}

static void on_answer(struct whole_call *call)
{
    static const uint8_t mac[MAC_SIZE] = {2};
    struct question *question = call->data;
    question->cb(question->data, mac);
}

static void on_beacon(struct whole_call *call)
{
    const struct whole_link *link = &call->whole->link;
    uint32_t id = call->process->controller->id;
    const struct question *question = link->listeners[id].question;
    if (question != NULL && link->listeners[id].life == call->process->life)
        question->on_beacon(question->data, call->bytes);
}

static void send_beacon(const struct process *process, struct question *question)
{
    const struct whole_controller *c = process->controller;
    struct whole *whole = c->whole;
    whole->link.listeners[c->id].question = question;
    whole->link.listeners[c->id].life = process->life;
    for (int32_t id = 1; id <= whole->controllers_count; id++) {
        struct whole_controller *to = &whole->controllers[id];
        if (to->host != NULL && is_neighbour(c->host, to->host) && to->checker.is_up &&
            (!to->host->is_paused || to->host->is_hung) && !is_lost(c, MACHINE))
            whole_send_in(whole, sim_between(&whole->world->random, 50, 2500), &to->checker,
                          on_beacon, NULL, question->beacon, BEACON_SIZE);
    }
}

/* The answer that is on its way is kept in `next`, so that the end of the question can stop it. */
int neighbours_ask(struct neighbours *neighbours, struct question *question,
                   const struct segment *segment)
{
    struct process *process = find_caller();
    const struct whole_controller *c = process->controller;
    (void)neighbours;
    question->segment = segment->index;
    if (question->beacon != NULL)
        send_beacon(process, question);
    if (is_lost(c, target_of(&question->address)) || !is_answered(c, &question->address))
        return ERR_OK;
    int64_t delay_us = sim_between(&c->whole->world->random, 100, 5000);
    question->next = (void *)whole_call_in(c->whole, delay_us, process, NULL, on_answer, question);
    return ERR_OK;
}

void neighbours_end(struct neighbours *neighbours, struct question *question)
{
    struct whole_call *answer = (void *)question->next;
    (void)neighbours;
    if (answer != NULL)
        answer->run = NULL;
    question->next = NULL;
}
