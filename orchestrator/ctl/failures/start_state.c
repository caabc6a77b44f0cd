#include "orchestrator/ctl/failures/start_state.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/simulation/simulation.h"

#include <stdlib.h>

enum {
    FIRST_MS = 1000,
    QUIET_MS = PLACING_MS + ADOPTED_MS, /* nothing is due for so long: the state has settled */
    SETTLE_MAX_MS = 60 * 60 * 1000,
};

static const struct forecast nothing_fails = {.count = 0};

static struct simulation simulation_of(struct core *core, struct effects *scratch)
{
    core->is_muted = true;
    return (struct simulation){
        .core = core, .forecast = &nothing_fails, .effects = scratch, .start_ms = core->at_ms};
}

static int adopt(struct machine *machine, const ProtobufCBinaryData *policy,
                 struct effects *scratch, struct errbuf *e)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    const struct core *old = machine->core;
    bool is_adopted;
    adopted.policy = *policy;
    fact.at_ms = old == NULL ? FIRST_MS : old->at_ms;
    fact.wall_ms = old == NULL ? FIRST_MS : old->wall_ms;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    machine->plans_itself = true;
    machine_take(machine, old == NULL ? 1 : old->index + 1, old == NULL ? 1 : old->term, &fact,
                 scratch, &is_adopted);
    return is_adopted ? ERR_OK : err_set(e, ERR_REFUSED, "%s", scratch->reply);
}

static bool has_members(const struct core *core, uint8_t site)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (core_node(core, i)->site == site && core_node(core, i)->members != NONE)
            return true;
    return false;
}

/* The controllers that the sites list replace the assumed ones. The file does not say which are
 * witnesses, so those in sites without members are, unless that leaves no leader. Returns the seat
 * of the leader. */
static uint32_t seat_by_sites(const struct core *core, struct seat seats[CONTROLLERS_MAX])
{
    const struct sites *sites = &core->sites;
    uint32_t leader = 0;
    for (uint32_t seat = sites->controller_count; seat > 0; seat--)
        leader = has_members(core, sites->controllers[seat - 1].site) ? seat : leader;
    for (uint32_t i = 0; i < CONTROLLERS_MAX && sites->controller_count > 0; i++) {
        bool is_taken = i < sites->controller_count;
        bool may_lead = is_taken && (leader == 0 || has_members(core, sites->controllers[i].site));
        seats[i] = (struct seat){is_taken, may_lead, may_lead, sites->controllers[i].name};
    }
    return leader == 0 ? 1 : leader;
}

/* Those that the policy names as vantage points, and others up to the assumed number. */
static void seat_controllers(struct simulation *simulation)
{
    const struct core *core = simulation->core;
    struct seat seats[CONTROLLERS_MAX];
    char names[CONTROLLERS_MAX][NAME_SIZE];
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        bool is_named = core->vantage_names[i][0] != '\0';
        bool is_taken = is_named || i < ASSUMED_CONTROLLERS;
        text_format(names[i], NAME_SIZE, "#%u", i + 1);
        seats[i] = (struct seat){is_taken, is_taken, is_taken,
                                 is_named ? core->vantage_names[i] : names[i]};
    }
    uint32_t leader = seat_by_sites(core, seats);
    simulation_take(simulation,
                    (struct fact){.kind = FACT_CONTROLLER_LIST, .controller_list = {seats}});
    simulation_take(simulation,
                    (struct fact){.kind = FACT_LEADER, .leader = {leader, seats[leader - 1].name}});
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && seats[seat - 1].is_taken; seat++)
        simulation_take(simulation, (struct fact){.kind = FACT_PRESENCE,
                                                  .presence = {.controller = seat,
                                                               .is_there = true,
                                                               .run = 1,
                                                               .rules = core_rules_max,
                                                               .text = ""}});
}

static void reach_new_nodes(struct simulation *simulation)
{
    const struct core *core = simulation->core;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        const struct node *node = core_node(core, i);
        if (node->reach != REACH_UNKNOWN || node->is_seen_only)
            continue;
        for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
            if (core->controllers[seat - 1].looks && core_sees(core, seat))
                simulation_take(simulation, (struct fact){.kind = FACT_REACH,
                                                          .reach = {.controller = seat,
                                                                    .node = node->name,
                                                                    .reachable = true,
                                                                    .guard = GUARD_NFT,
                                                                    .text = "",
                                                                    .frozen = ""}});
    }
}

/* A service that runs on its active member only is stopped on the others. */
static enum state healthy_state(const struct core *core, const struct check *check)
{
    if (check->scope != SCOPE_MEMBER)
        return STATE_OK;
    const struct service *s = core_service(core, core_member(core, check->target)->service);
    bool is_stopped = s->run == RUN_ACTIVE && s->active != check->target && !s->is_observed;
    return is_stopped ? STATE_CRITICAL : STATE_OK;
}

/* Written directly: a fact for each would take a step of the whole core. */
static void answer_new_check(struct core *core, int32_t i)
{
    struct check *check = core_check(core, i);
    enum state state = healthy_state(core, check);
    struct assignment assignment;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (core->controllers[seat - 1].looks && core_sees(core, seat) &&
            core_runs_check(core, i, seat, &assignment))
            *core_change_opinion(core, check, seat) = (struct opinion){
                .since_ms = core->at_ms, .state = (uint8_t)state, .is_known = true};
    if (check->observers == 0)
        return;
    struct census *census = &core_change_check(core, check)->census;
    uint16_t count =
        check->observers < UINT16_MAX / SETTLED ? check->observers : UINT16_MAX / SETTLED;
    *census = (struct census){.watchers = count};
    census->votes[state] = census->newest[state] = count;
    census->answers[state] = (uint16_t)(count * SETTLED);
}

static void answer_new_checks(struct simulation *simulation)
{
    struct core *core = simulation->core;
    for (int32_t i = 0; i < core_check_count(core); i++) {
        probation_note_pass(core_check(core, i)); /* A changed check keeps its last result. */
        if (!core_check(core, i)->is_known)
            answer_new_check(core, i);
    }
    core_mark_all_stale(core);
    simulation_take(simulation, (struct fact){.kind = FACT_TICK});
}

/* A step of one tied service decides about all tied ones again, which takes seconds when thousands
 * start. Those that only wait for others are untied meanwhile, and looked at once in each round. */
static void untie_order(struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        s->is_tied = s->is_apart || s->has_followers || dependency_head(core, i) != i;
    }
}

static void wake_waiting(struct simulation *simulation)
{
    struct core *core = simulation->core;
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (core_service(core, i)->rule == RULE_ORDERED)
            stale_service(core, i);
    simulation_take(simulation, (struct fact){.kind = FACT_TICK});
}

static void run_until_quiet(struct simulation *simulation, int64_t quiet_ms)
{
    struct core *core = simulation->core;
    while (core->at_ms < simulation->start_ms + SETTLE_MAX_MS) {
        wake_waiting(simulation);
        core_orders(core, simulation_order, simulation);
        int64_t order_ms = simulation_next_ms(simulation), tick_ms = core_next_look(core);
        if (order_ms == NEVER_MS && tick_ms > quiet_ms)
            return;
        if (tick_ms < order_ms)
            simulation_take(simulation, (struct fact){.kind = FACT_TICK, .at_ms = tick_ms});
        while (order_ms <= tick_ms && simulation_next_ms(simulation) == order_ms)
            simulation_next(simulation);
    }
}

static void settle(struct simulation *simulation)
{
    struct core *core = simulation->core;
    untie_order(core);
    run_until_quiet(simulation, core->at_ms);
    stale_link(core);
    run_until_quiet(simulation, core->at_ms + QUIET_MS);
}

/* A policy without mode = "observe" is the last step of an adoption, and is judged by its result.
 */
static void end_adoptions(struct core *core)
{
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct cutover *c = cutover_of(core, core_service(core, i));
        if (c->stage == CUTOVER_NONE || c->stage == CUTOVER_RETURNED)
            continue;
        if (!c->is_return && !c->is_configured_observed)
            cutover_enter(core, c->group, CUTOVER_NONE);
    }
}

int start_state_make(struct machine *machine, const ProtobufCBinaryData *policy, struct errbuf *e)
{
    bool is_running = machine->core != NULL;
    struct effects *scratch = calloc(1, sizeof(*scratch));
    if (scratch == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    int err = policy == NULL ? ERR_OK : adopt(machine, policy, scratch, e);
    if (err == ERR_OK) {
        struct simulation simulation = simulation_of(machine->core, scratch);
        if (!is_running)
            seat_controllers(&simulation);
        if (policy != NULL)
            end_adoptions(machine->core);
        reach_new_nodes(&simulation);
        answer_new_checks(&simulation);
        settle(&simulation);
        controller_hosts_locate(machine->core, machine->rolling.cluster);
    }
    free(scratch);
    return err;
}

bool start_state_is_held(const struct core *core)
{
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        if (core->controllers[i].frozen[0] != '\0')
            return true;
    return core->is_paused;
}

bool start_state_resume(struct core *core)
{
    struct effects *scratch = calloc(1, sizeof(*scratch));
    if (scratch == NULL)
        return false;
    struct simulation simulation = simulation_of(core, scratch);
    core->is_paused = false;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        core->controllers[i].frozen[0] = '\0';
    answer_new_checks(&simulation);
    settle(&simulation);
    free(scratch);
    return true;
}
