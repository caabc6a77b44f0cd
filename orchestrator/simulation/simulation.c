#include "orchestrator/simulation/simulation.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/simulation/simulation_positions.h"

#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/diagnosis/diagnose.h"

enum {
    ANSWER_MS = 20,    /* of a lease shell */
    COMMAND_MS = 1000, /* start, stop, restart; nobody knows how long they need */
    LOOK_MS = 1000,    /* until checks see that something works */
    UNREACHABLE_MS = 2000,
};

void simulation_take(struct simulation *p, struct fact fact)
{
    struct core *core = p->core;
    fact.index = core->index + 1;
    fact.term = core->term;
    fact.wall_ms = core->wall_ms;
    if (fact.at_ms < core->at_ms)
        fact.at_ms = core->at_ms;
    p->effects->diagnoser = &journal_diagnoser;
    core_step(core, &fact, p->effects);
    for (uint32_t i = 0; i < p->effects->count && p->on_line != NULL; i++)
        p->on_line(p->data, core->at_ms - p->start_ms, effects_line(p->effects, i));
}

/* ---------------------------------------------------------------- what checks say */

void simulation_report(struct simulation *p, int32_t check, enum state state, enum cause cause,
                       int64_t at_ms)
{
    struct core *core = p->core;
    struct opinion_change change = {.check = (uint32_t)check,
                                    .state = state,
                                    .text = state == STATE_OK ? "it works" : "it fails",
                                    .cause = cause};
    /* Controllers that stand by are asked as soon as another one reports a failure. A check that
     * has not had its first turn runs after a start. */
    bool is_quiet = distribution_is_quiet(core, core_check(core, check)) ||
                    (state == STATE_OK && !core_check(core, check)->is_known);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (core_opinion(core, core_check(core, check), seat)->is_known ||
            (is_quiet && core_sees(core, seat)))
            simulation_take(p, (struct fact){.kind = FACT_OPINIONS,
                                             .at_ms = at_ms,
                                             .opinions = {seat, core->policy_index, &change, 1}});
    if (state == STATE_UNKNOWN) /* A census counts only results. */
        return;
    struct census_change census = {
        .check = (uint32_t)check,
        .watchers = core_check_more(core, core_check(core, check))->census.watchers};
    census.votes[state] = census.newest[state] = census.watchers;
    census.answers[state] = census.watchers * SETTLED;
    if (census.watchers > 0)
        simulation_take(p, (struct fact){.kind = FACT_CENSUS,
                                         .at_ms = at_ms,
                                         .census = {core->policy_index, &census, 1}});
}

/* A start does not cure a check that has failed ever since it was changed. */
static void report_list(struct simulation *p, int32_t first, enum state state, enum cause cause,
                        int64_t at_ms)
{
    for (int32_t i = first; i != NONE; i = core_check(p->core, i)->next)
        if (state != STATE_OK || !core_check_more(p->core, core_check(p->core, i))->has_failed)
            simulation_report(p, i, state, cause, at_ms);
}

void simulation_report_member(struct simulation *p, int32_t service, int32_t node, enum state state,
                              int64_t at_ms)
{
    int32_t member = dependency_member_on(p->core, service, node);
    if (member != NONE)
        report_list(p, core_member(p->core, member)->checks, state,
                    state == STATE_OK ? CAUSE_NONE : CAUSE_WRONG, at_ms);
}

void simulation_lose_node(struct simulation *p, int32_t node, int64_t at_ms)
{
    const struct node *n = core_node(p->core, node);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (n->reach_by[seat - 1] == REACH_UP)
            simulation_take(p, (struct fact){.kind = FACT_REACH,
                                             .at_ms = at_ms,
                                             .reach = {.controller = seat,
                                                       .node = n->name,
                                                       .guard = GUARD_UNTOLD,
                                                       .text = "it no longer answers",
                                                       .frozen = ""}});
}

static void silence_list(struct simulation *p, int32_t first, int64_t at_ms)
{
    for (int32_t i = first; i != NONE; i = core_check(p->core, i)->next)
        simulation_report(p, i,
                          core_check(p->core, i)->runs_on_node ? STATE_UNKNOWN : STATE_CRITICAL,
                          CAUSE_SILENT, at_ms);
}

void simulation_silence_node(struct simulation *p, int32_t node, int64_t at_ms)
{
    simulation_positions_lose_node(p->core, node);
    const struct core *core = p->core;
    silence_list(p, core_node(core, node)->checks, at_ms);
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        silence_list(p, core_member(core, i)->checks, at_ms);
}

/* Whoever asks who answers for this VIP sees it where it is now. */
static void see_holder(struct simulation *p, int32_t vip, int64_t at_ms)
{
    for (int32_t i = core_vip(p->core, vip)->checks; i != NONE; i = core_check(p->core, i)->next)
        if (core_check(p->core, i)->asks_holder)
            simulation_report(p, i, STATE_OK, CAUSE_NONE, at_ms);
}

/* ---------------------------------------------------------------- what is ordered */

static bool is_assumed(const struct simulation *p, enum forecast_kind kind, int32_t service,
                       int32_t node)
{
    for (uint32_t i = 0; i < p->forecast->count; i++) {
        const struct forecast_wish *w = &p->forecast->wishes[i];
        if (w->kind == kind && w->node == node && (service == NONE || w->service == service))
            return true;
    }
    return false;
}

static bool is_silent(const struct simulation *p, int32_t node)
{
    return is_assumed(p, FORECAST_DOWN, NONE, node) ||
           node_is_unreachable(core_node(p->core, node));
}

/* The leader does it, not the node. */
static bool is_of_leader(enum order_kind kind)
{
    return kind == ORDER_FENCE || kind == ORDER_BEFORE || kind == ORDER_AFTER;
}

/* A lease on a silent node ends by itself. One that has just failed was noticed a moment later. */
static int64_t lease_end_ms(const struct simulation *p, const struct order *order)
{
    const struct node *node = core_node(p->core, order->node);
    bool is_new = is_assumed(p, FORECAST_DOWN, NONE, order->node) &&
                  (!node_is_unreachable(node) || node->reach_since_ms > p->start_ms);
    int64_t since_ms = is_new ? p->start_ms : node->reach_since_ms;
    return since_ms + core_vip(p->core, order->vip)->wait_ms;
}

static int64_t due_ms(const struct simulation *p, const struct order *order)
{
    int64_t now_ms = p->core->at_ms;
    if (is_of_leader(order->kind) || order->kind == ORDER_POSITIONS)
        return now_ms + COMMAND_MS;
    if (is_silent(p, order->node) && order->kind == ORDER_RELEASE) {
        int64_t end_ms = lease_end_ms(p, order);
        return end_ms > now_ms ? end_ms : now_ms;
    }
    if (is_silent(p, order->node))
        return now_ms + UNREACHABLE_MS;
    return now_ms + (order->vip != NONE || order->kind == ORDER_PROBE || order->kind == ORDER_ARM
                         ? ANSWER_MS
                         : COMMAND_MS);
}

static bool goes_on(const struct simulated_order *o)
{
    return o->phase == PLAYED_ORDERED || o->phase == PLAYED_STARTED;
}

static struct simulated_order *find_order(struct simulation *p, const struct order *order)
{
    for (uint32_t i = 0; i < p->count; i++) {
        struct simulated_order *o = &p->orders[i];
        if (o->id == order->id && o->kind == order->kind && o->node == order->node &&
            o->vip == order->vip && o->service == order->service)
            return o;
    }
    return NULL;
}

/* A new place, or that of one that waits for nothing; NULL: there is none. */
static struct simulated_order *find_room(struct simulation *p)
{
    if (p->count < PLAY_ORDERS_MAX)
        return &p->orders[p->count++];
    for (uint32_t i = 0; i < PLAY_ORDERS_MAX; i++)
        if (!goes_on(&p->orders[i]))
            return &p->orders[i];
    return NULL;
}

/* It would find the same again. A first probe, or one after a start, is taken to find nothing. */
static bool is_repeated_probe(const struct core *core, const struct order *order)
{
    if (order->kind != ORDER_PROBE)
        return false;
    int32_t member = dependency_member_on(core, order->service, order->node);
    const struct member_probe *probe = probe_of(core, member);
    return (probe->instance != INSTANCE_UNPROBED && !probe_follows_launch(core, member)) ||
           probe->failure[0] != '\0';
}

void simulation_order(void *data, const struct order *order)
{
    struct simulation *p = data;
    bool is_held = order->kind == ORDER_HOLD && !order->acquire;
    /* It cannot end, and many of its kind would leave no room for the fence that they wait for. */
    bool is_stuck = order->kind == ORDER_RELEASE && order->is_strict && is_silent(p, order->node);
    if (is_held || is_stuck || is_repeated_probe(p->core, order) || order->kind == ORDER_CUTOVER)
        return;
    struct simulated_order *simulated_order = find_order(p, order);
    bool is_back = simulated_order != NULL && simulated_order->phase == PLAYED_UNREACHABLE &&
                   !is_silent(p, order->node);
    if (simulated_order != NULL && !is_back)
        return;
    if (simulated_order == NULL)
        simulated_order = find_room(p);
    if (simulated_order != NULL)
        *simulated_order = (struct simulated_order){.id = order->id,
                                                    .kind = order->kind,
                                                    .node = order->node,
                                                    .service = order->service,
                                                    .vip = order->vip,
                                                    .due_ms = due_ms(p, order)};
}

static enum order_result result_of(const struct simulation *p, const struct simulated_order *o)
{
    if (is_of_leader(o->kind))
        return RESULT_DONE;
    if (is_silent(p, o->node))
        return o->kind == ORDER_RELEASE ? RESULT_ENDED : RESULT_UNREACHABLE;
    if (o->kind == ORDER_HOLD && core_vip(p->core, o->vip)->provider.error[0] != '\0')
        return RESULT_UNKNOWN;
    bool is_stuck = o->vip == NONE && is_assumed(p, FORECAST_STUCK, NONE, o->node);
    return is_stuck ? RESULT_FAILED : RESULT_DONE;
}

static const char *text_of(enum order_result result)
{
    return result == RESULT_FAILED        ? "exit 1"
           : result == RESULT_UNKNOWN     ? "its provider fails"
           : result == RESULT_UNREACHABLE ? "it is unreachable"
                                          : "";
}

static bool has_position(const void *data, int32_t member)
{
    const struct simulation *p = data;
    const struct member *m = core_member(p->core, member);
    return !is_silent(p, m->node) && !is_assumed(p, FORECAST_FAIL, m->service, m->node);
}

/* They are read again for as long as the move waits for better ones. */
static void end_positions(struct simulation *p, struct simulated_order *o)
{
    const struct service *s = core_service(p->core, o->service);
    if (ledger_move_command(s).id == o->id)
        simulation_positions(p->core, o->service, p->start_ms, has_position, p);
    simulation_take(p, (struct fact){.kind = FACT_TICK, .at_ms = o->due_ms});
    struct ledger_command next = ledger_move_command(s);
    o->phase = next.kind == COMMAND_COMPARE && next.id == o->id ? PLAYED_ORDERED : PLAYED_OVER;
    o->due_ms = next.deadline_ms;
}

static void end_order(struct simulation *p, struct simulated_order *o)
{
    enum order_result result = result_of(p, o);
    if (result == RESULT_DONE && p->result_of != NULL)
        result = p->result_of(p->result_data, o);
    const char *node = core_node(p->core, o->node)->name;
    const char *object = o->vip != NONE       ? core_vip(p->core, o->vip)->name
                         : o->service != NONE ? service_name(core_service(p->core, o->service))
                                              : node;
    bool starts =
        o->kind == ORDER_START || (o->kind == ORDER_RESTART && p->forecast->restart_helps);
    o->phase = result == RESULT_UNREACHABLE      ? PLAYED_UNREACHABLE
               : starts && result == RESULT_DONE ? PLAYED_STARTED
                                                 : PLAYED_OVER;
    simulation_take(
        p, (struct fact){.kind = FACT_OUTCOME,
                         .at_ms = o->due_ms,
                         .outcome = {.kind = o->kind,
                                     .order = o->id,
                                     .object = object,
                                     .node = node,
                                     .result = result,
                                     .text = o->kind == ORDER_FENCE && result == RESULT_DONE
                                                 ? "its device confirms that"
                                                 : text_of(result)}});
    if (o->kind == ORDER_HOLD && result == RESULT_DONE)
        see_holder(p, o->vip, p->core->at_ms);
    o->due_ms = p->core->at_ms + LOOK_MS;
}

/* ---------------------------------------------------------------- the next step */

static struct simulated_order *next_order(const struct simulation *p)
{
    const struct simulated_order *next = NULL;
    for (uint32_t i = 0; i < p->count; i++) {
        const struct simulated_order *o = &p->orders[i];
        if (goes_on(o) && (next == NULL || o->due_ms < next->due_ms))
            next = o;
    }
    return (struct simulated_order *)(uintptr_t)next;
}

int64_t simulation_next_ms(const struct simulation *p)
{
    const struct simulated_order *next = next_order(p);
    return next == NULL ? NEVER_MS : next->due_ms;
}

/* Rule 39 has these checks run again at once. */
static void repeat_failures(struct simulation *p)
{
    for (uint32_t i = 0; i < p->forecast->count; i++) {
        const struct forecast_wish *w = &p->forecast->wishes[i];
        int32_t member =
            w->kind == FORECAST_FAIL ? dependency_member_on(p->core, w->service, w->node) : NONE;
        if (member != NONE && core_member(p->core, member)->rule == RULE_STALE)
            simulation_report_member(p, w->service, w->node, STATE_CRITICAL, p->core->at_ms);
    }
}

void simulation_tick(struct simulation *p, int64_t at_ms)
{
    simulation_take(p, (struct fact){.kind = FACT_TICK, .at_ms = at_ms});
    repeat_failures(p);
}

void simulation_next(struct simulation *p)
{
    struct simulated_order *next = next_order(p);
    if (next == NULL)
        return;
    if (next->kind == ORDER_POSITIONS) {
        end_positions(p, next);
        return;
    }
    if (next->phase == PLAYED_ORDERED) {
        end_order(p, next);
        return;
    }
    next->phase = PLAYED_OVER;
    if (is_silent(p, next->node))
        return;
    if (p->forecast->restart_helps || !is_assumed(p, FORECAST_FAIL, next->service, next->node))
        simulation_report_member(p, next->service, next->node, STATE_OK, next->due_ms);
    repeat_failures(p);
}
