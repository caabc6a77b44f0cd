/* The operator: random requests while things fail, and the requests that end pauses, maintenance
 * and rolls once it is calm. */
#include "tests/sim/whole_database.h"

#include <stdio.h>

enum { TIDY_AGAIN_US = 300000, TIDY_LATER_US = 2000000 };

bool whole_controller_is_usable(const struct whole_controller *controller)
{
    const struct process *quorum = &controller->quorum;
    return quorum->is_up && !quorum->is_dark && !quorum->is_stopped &&
           whole_machine_of(controller)->core != NULL;
}

const struct machine *whole_machine_of(const struct whole_controller *controller)
{
    return &((const struct quorum *)controller->quorum.data)->machine;
}

struct whole_controller *whole_leader(struct whole *whole)
{
    const struct sim_server *server = sim_world_leader(whole->world);
    struct whole_controller *leader = server == NULL ? NULL : &whole->controllers[server->id];
    return leader != NULL && whole_controller_is_usable(leader) ? leader : NULL;
}

void whole_propose(struct whole_controller *controller, Ephor__Fact *fact)
{
    if (!whole_controller_is_usable(controller))
        return;
    struct process *before = whole_enter(&controller->quorum);
    proposals_add(controller->quorum.data, PROPOSAL_FORWARDED, fact, NULL, 0, NULL);
    whole_enter(before);
}

void whole_ask(struct whole_controller *controller, struct whole_request request)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Request message = EPHOR__REQUEST__INIT;
    char service[16], node[16];
    snprintf(service, sizeof(service), "s%d", request.service + 1);
    snprintf(node, sizeof(node), "%s", request.node == NULL ? "" : request.node->name);
    message.verb = (Ephor__Verb)request.verb;
    message.service = service;
    message.node = node;
    message.author = controller->whole->author;
    message.stopped = request.is_stopped;
    message.accept_loss = request.accepts_loss;
    fact.body_case = EPHOR__FACT__BODY_REQUEST;
    fact.request = &message;
    whole_propose(controller, &fact);
}

/* A failover may be a planned switchover, and may leave the target to Ephor. */
static void vary_failover(struct whole *whole, struct whole_request *request)
{
    struct sim_random *random = &whole->world->random;
    request->is_stopped = sim_percent(random, 30);
    /* Before the first primary is adopted, a member that does not answer may be that primary. */
    request->accepts_loss =
        whole->database != NULL && whole->database->has_primary && sim_percent(random, 15);
    if (sim_percent(random, 40))
        request->node = NULL;
    whole->totals->switchovers += !request->is_stopped;
}

static void ask_about_any(struct whole_controller *controller, enum verb verb)
{
    struct whole *whole = controller->whole;
    struct whole_request request = {.verb = verb, .is_stopped = verb == VERB_FAILOVER};
    if (!whole_controller_is_usable(controller))
        return;
    request.service = (int32_t)sim_below(&whole->world->random, (uint64_t)whole->profile.services);
    request.node = whole_some_node(whole);
    if (verb == VERB_FAILOVER && whole->profile.scenario != WHOLE_GENERAL)
        vary_failover(whole, &request);
    if (verb == VERB_RESTART && sim_percent(&whole->world->random, 40))
        request.node = NULL;
    whole_ask(controller, request);
}

static void on_restart(struct whole_call *call)
{
    if (!call->whole->is_responsive)
        ask_about_any(whole_some_controller(call->whole), VERB_RESTART);
}

static void on_operator(struct whole_call *call)
{
    struct whole *whole = call->whole;
    static const enum verb verbs[] = {
        VERB_FAILOVER, VERB_FAILOVER,       VERB_PAUSE,           VERB_RESUME,
        VERB_RESUME,   VERB_MAINTENANCE_ON, VERB_MAINTENANCE_OFF, VERB_MAINTENANCE_OFF};
    if (whole->is_responsive)
        return;
    enum verb verb = verbs[sim_below(&whole->world->random, 8)];
    struct whole_controller *controller = whole_some_controller(whole);
    if (verb == VERB_PAUSE && whole->profile.scenario != WHOLE_GENERAL &&
        sim_percent(&whole->world->random, 75))
        verb = VERB_FAILOVER; /* little happens during a pause */
    if (whole->profile.has_rolls && sim_percent(&whole->world->random, 50))
        whole_roll_operate(controller);
    else
        ask_about_any(controller, verb);
    if (whole->profile.has_restart && whole->profile.scenario != WHOLE_GENERAL &&
        sim_percent(&whole->world->random, 50))
        whole_call_in(whole, sim_between(&whole->world->random, 0, whole->profile.operator_us),
                      NULL, NULL, on_restart, NULL);
    whole_operator_next(whole);
}

void whole_operator_next(struct whole *whole)
{
    int64_t most_us = whole->profile.operator_us;
    if (most_us > 0)
        whole_call_in(whole, sim_between(&whole->world->random, most_us / 4, 2 * most_us), NULL,
                      NULL, on_operator, NULL);
}

/* What was requested earlier may arrive late, so this never ends. */
static void on_tidy_up(struct whole_call *call)
{
    struct whole *whole = call->whole;
    struct whole_controller *leader = whole_leader(whole);
    const struct machine *machine = leader == NULL ? NULL : whole_machine_of(leader);
    bool is_done = machine != NULL && !machine->core->is_paused;
    for (int32_t n = 0; is_done && n < whole->profile.nodes; n++)
        is_done = !core_node(machine->core, n)->in_maintenance;
    if (leader != NULL && !is_done) {
        ask_about_any(leader, VERB_RESUME);
        ask_about_any(leader, VERB_MAINTENANCE_OFF);
    }
    if (leader != NULL)
        whole_roll_end(leader);
    whole_call_in(whole, is_done ? TIDY_LATER_US : TIDY_AGAIN_US, NULL, NULL, on_tidy_up, NULL);
}

void whole_operator_tidy_up(struct whole *whole)
{
    whole_call_in(whole, 0, NULL, NULL, on_tidy_up, NULL);
}
