/* What happens: facts for the core, and what they and the orders do to the world. */
#include "tests/explorer/world.h"

#include "tests/explorer/replicas.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/diagnosis/diagnose.h"

#include <stdio.h>
#include <string.h>

enum { LONG_MS = 100000 };

static struct fact fact_of(struct system sys, enum fact_kind kind)
{
    return (struct fact){.kind = kind,
                         .index = sys.core->index + 1,
                         .term = sys.core->term,
                         .at_ms = sys.core->at_ms};
}

/* ---------------------------------------------------------------- counting what the core spends */

static void spend(struct spent *spent, int64_t at_ms)
{
    memmove(&spent->at_ms[1], &spent->at_ms[0], sizeof(spent->at_ms) - sizeof(int64_t));
    spent->at_ms[0] = at_ms;
    if (spent->count < WORLD_SPENT)
        spent->count++;
}

/* Once for all services that leave a node in a window. */
static void leave(struct system sys, const struct service *s)
{
    const struct core *core = sys.core;
    bool is_failure = s->cause == RULE_MOVE; /* who leaves a node that is gone needs no budget */
    if (!is_failure || s->from == NONE || s->target == NONE || s->target == s->from)
        return;
    struct spent *left = &sys.world->left[core_member(core, s->from)->node];
    if (left->count == 0 || left->at_ms[0] + core->failed_nodes_window_ms <= core->at_ms)
        spend(left, core->at_ms);
}

static void feed(struct system sys, const struct fact *fact, struct effects *effects)
{
    struct core *core = sys.core;
    uint64_t restarts[WORLD_SERVICES * WORLD_NODES];
    bool were_clearing[WORLD_SERVICES * WORLD_NODES] = {false};
    uint8_t phases[WORLD_SERVICES];
    for (int32_t i = 0; i < core_service_count(core); i++)
        phases[i] = core_service(core, i)->phase;
    for (int32_t i = 0; i < core_member_count(core); i++) {
        restarts[i] = core_member_more(core, core_member(core, i))->order;
        were_clearing[i] = core_member(core, i)->step == STEP_CLEARING;
    }
    effects->diagnoser = &journal_diagnoser;
    core_step(core, fact, effects);
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        if (phases[i] == PHASE_STEADY && s->order == fact->index)
            leave(sys, s);
        if (phases[i] == PHASE_STEADY && s->order == fact->index && s->target != NONE &&
            (s->cause == RULE_MOVE || s->cause == RULE_FAILBACK))
            spend(&sys.world->moves[i], core->at_ms);
    }
    for (int32_t i = 0; i < core_member_count(core); i++)
        if (core_member_more(core, core_member(core, i))->order != restarts[i] &&
            core_member(core, i)->step != STEP_STOPPING &&
            core_member(core, i)->step != STEP_REJOINING &&
            core_member(core, i)->step != STEP_DETACHING)
            spend(&sys.world->restarts[i], core->at_ms);
    for (int32_t i = 0; i < core_member_count(core); i++) /* It was abandoned before its command. */
        if (were_clearing[i] && core_member(core, i)->step == STEP_IDLE &&
            sys.world->restarts[i].count > 0)
            sys.world->restarts[i].count--;
}

/* ---------------------------------------------------------------- facts */

void act_tick(struct system sys, int64_t at_ms, struct effects *effects)
{
    struct fact fact = fact_of(sys, FACT_TICK);
    fact.at_ms = at_ms;
    feed(sys, &fact, effects);
}

void act_opinion(struct system sys, uint32_t controller, uint32_t check, enum state state,
                 struct effects *effects)
{
    struct opinion_change change = {.check = check, .state = state, .text = ""};
    struct fact fact = fact_of(sys, FACT_OPINIONS);
    fact.opinions.controller = controller;
    fact.opinions.policy_index = sys.core->policy_index;
    fact.opinions.changes = &change;
    fact.opinions.count = 1;
    feed(sys, &fact, effects);
}

static const struct census_change crowds[CROWD_COUNT] = {
    [CROWD_SILENT] = {.watchers = 2, .silent = 2},
    [CROWD_OK] = {.watchers = 2, .votes = {2}, .newest = {2}, .answers = {2 * SETTLED}},
    [CROWD_DOUBT] =
        {.watchers = 2, .unconfirmed = 2, .votes = {2}, .newest = {0, 0, 2}, .answers = {0, 0, 2}},
    [CROWD_CRITICAL] = {.watchers = 2,
                        .votes = {0, 0, 2},
                        .newest = {0, 0, 2},
                        .answers = {0, 0, 2 * SETTLED}},
};

void act_census(struct system sys, uint32_t check, enum crowd crowd, struct effects *effects)
{
    struct census_change change = crowds[crowd];
    struct fact fact = fact_of(sys, FACT_CENSUS);
    change.check = check;
    fact.census.policy_index = sys.core->policy_index;
    fact.census.changes = &change;
    fact.census.count = 1;
    feed(sys, &fact, effects);
}

bool act_is_said(const struct core *core, uint32_t check, enum crowd crowd)
{
    const struct census *census = &core_check_more(core, core_check(core, (int32_t)check))->census;
    const struct census_change *said = &crowds[crowd];
    return census->watchers == said->watchers && census->silent == said->silent &&
           census->votes[STATE_OK] == said->votes[STATE_OK] &&
           census->unconfirmed == said->unconfirmed;
}

void act_reach(struct system sys, int32_t node, bool is_up, struct effects *effects)
{
    struct fact fact = fact_of(sys, FACT_REACH);
    fact.reach.node = core_node(sys.core, node)->name;
    fact.reach.reachable = is_up;
    fact.reach.text = "";
    fact.reach.frozen = world_is_frozen(sys.core, node) ? "f" : "";
    feed(sys, &fact, effects);
}

void act_freeze(struct system sys, int32_t i, bool is_frozen, struct effects *effects)
{
    bool is_node = i < core_node_count(sys.core);
    struct fact fact = fact_of(sys, is_node ? FACT_REACH : FACT_FREEZE);
    if (is_node) {
        fact.reach.node = core_node(sys.core, i)->name;
        fact.reach.reachable = true;
        fact.reach.text = "";
        fact.reach.frozen = is_frozen ? "f" : "";
    } else {
        fact.freeze.controller = sys.core->leader;
        fact.freeze.text = is_frozen ? "f" : "";
    }
    feed(sys, &fact, effects);
}

static struct fact request_of(struct system sys, enum verb verb, int32_t service, int32_t node)
{
    struct fact fact = fact_of(sys, FACT_REQUEST);
    fact.request.verb = verb;
    fact.request.service = service_name(core_service(sys.core, service));
    fact.request.node = core_node(sys.core, node)->name;
    fact.request.author = "ann";
    fact.request.reason = "";
    return fact;
}

void act_request(struct system sys, enum verb verb, int32_t service, int32_t node,
                 struct effects *effects)
{
    struct fact fact = request_of(sys, verb, service, node);
    feed(sys, &fact, effects);
}

static void tell_ready(struct system sys, int32_t i, struct effects *effects)
{
    const struct member *m = core_member(sys.core, i);
    struct member_ready member = {
        .service = service_name(core_service(sys.core, m->service)),
        .text = core_member_more(sys.core, m)->unready[0] == '\0' ? "no unit" : ""};
    struct fact fact = fact_of(sys, FACT_READY);
    fact.ready.controller = sys.core->leader;
    fact.ready.node = core_node(sys.core, m->node)->name;
    fact.ready.members = &member;
    fact.ready.count = 1;
    feed(sys, &fact, effects);
}

static void tell_positions(struct system sys, struct effects *effects)
{
    struct fact fact = fact_of(sys, FACT_POSITIONS);
    struct replicas_report report;
    replicas_fill_report(sys, &fact, &report);
    feed(sys, &fact, effects);
}

void act_calm(struct system sys, bool is_responsive, struct effects *effects)
{
    struct fact fact = fact_of(sys, FACT_CALM);
    fact.calm.controller = sys.core->leader;
    fact.calm.calm = is_responsive;
    fact.calm.reason = "";
    feed(sys, &fact, effects);
}

static void new_leader(struct system sys, struct effects *effects)
{
    struct fact fact = fact_of(sys, FACT_LEADER);
    fact.term++;
    fact.leader.controller = sys.core->leader;
    fact.leader.name = "c1";
    feed(sys, &fact, effects);
}

/* ---------------------------------------------------------------- orders */

static void send_note(struct system sys, const struct order *order, enum order_result result)
{
    struct world *world = sys.world;
    int32_t object = order->vip != NONE ? order->vip : order->service;
    if (world->note_count == WORLD_NOTES) { /* the oldest is lost */
        memmove(&world->notes[0], &world->notes[1], (WORLD_NOTES - 1) * sizeof(world->notes[0]));
        world->note_count--;
    }
    world->notes[world->note_count++] = (struct note){.order = order->id,
                                                      .kind = (uint8_t)order->kind,
                                                      .result = (uint8_t)result,
                                                      .object = object,
                                                      .node = order->node};
}

/* What is off runs nothing, answers for nothing, and what was under way to it is lost. */
static void switch_off(struct world *world, int32_t node)
{
    world->is_off[node] = true;
    world->wardens[node] = WARDEN_NONE;
    for (int32_t s = 0; s < WORLD_SERVICES; s++)
        world->runs[s][node] = false;
    for (int32_t v = 0; v < WORLD_VIPS; v++) {
        world->holds[node][v] = false;
        world->late[node][v] = 0;
    }
}

/* The first address is said to go with its lease, any other by somebody's hand. */
static enum order_result how_lost(int32_t vip)
{
    return vip == 0 ? RESULT_ENDED : RESULT_LOST;
}

static enum order_result arm(struct world *world, int32_t node, enum order_result result)
{
    if (world->wardens[node] == WARDEN_EXPIRED)
        return RESULT_DECLINED;
    if (!world->holds[node][0])
        return RESULT_REFUSED;
    world->wardens[node] = WARDEN_ARMED;
    return result;
}

static void expire_roles(struct world *world)
{
    for (int32_t n = 0; n < WORLD_NODES; n++) {
        if (world->wardens[n] != WARDEN_ARMED || world->holds[n][0])
            continue;
        world->wardens[n] = WARDEN_EXPIRED;
        world->runs[0][n] = false;
    }
}

static bool is_refused(const struct world *world, const struct order *o)
{
    bool starts = o->kind == ORDER_START || o->kind == ORDER_PROMOTE || o->kind == ORDER_RESTART ||
                  o->kind == ORDER_REJOIN;
    return (starts && world->wardens[o->node] == WARDEN_EXPIRED) ||
           (o->kind == ORDER_DETACH && world->runs[0][o->node]);
}

/* The node does as it is told; the actor tells `result` of it. */
static void carry_out(struct system sys, const struct order *order, enum order_result result)
{
    struct world *world = sys.world;
    switch (order->kind) {
    case ORDER_HOLD:
        if (order->acquire && world->is_unable[order->node])
            result = RESULT_DECLINED;
        else if (order->acquire)
            world->holds[order->node][order->vip] = true;
        else if (!world->holds[order->node][order->vip])
            result = how_lost(order->vip); /* extending never creates */
        break;
    case ORDER_RELEASE:
        if (core_vip(sys.core, order->vip)->role.dismisses)
            world->wardens[order->node] = WARDEN_NONE;
        world->holds[order->node][order->vip] = false;
        world->late[order->node][order->vip] = 0;
        break;
    case ORDER_RESTART:
        if (core_service(sys.core, order->service)->run == RUN_ACTIVE)
            world->runs[order->service][order->node] = true;
        break;
    case ORDER_START:
    case ORDER_PROMOTE:
        world->runs[order->service][order->node] = true;
        if (sys.core->shape.replications > 0)
            replicas_promote(world, order->node);
        break;
    case ORDER_REJOIN:
        replicas_rejoin(sys, order->node);
        break;
    case ORDER_DETACH:
        world->replicas.sources[order->node] = 0;
        break;
    case ORDER_ARM:
        result = arm(world, order->node, result);
        break;
    case ORDER_STOP:
    case ORDER_DEMOTE:
        world->wardens[order->node] = WARDEN_NONE;
        world->runs[order->service][order->node] = false;
        break;
    case ORDER_FENCE:
        switch_off(world, order->node);
        break;
    case ORDER_BEFORE:
    case ORDER_AFTER:
    case ORDER_ASK:
    case ORDER_PROBE:
    case ORDER_CUTOVER:
    case ORDER_POSITIONS:
    case ORDER_POWER:
    case ORDER_KIND_COUNT:
        break;
    }
    send_note(sys, order, result);
}

static void deliver(struct system sys, const struct note *note, struct effects *effects)
{
    struct fact fact = fact_of(sys, FACT_OUTCOME);
    bool is_vip = note->kind == ORDER_HOLD || note->kind == ORDER_RELEASE;
    fact.outcome.kind = (enum order_kind)note->kind;
    fact.outcome.order = note->order;
    fact.outcome.object = is_vip ? core_vip(sys.core, note->object)->name
                          : note->kind == ORDER_FENCE || note->kind == ORDER_ASK
                              ? core_node(sys.core, note->node)->name
                              : service_name(core_service(sys.core, note->object));
    fact.outcome.node = core_node(sys.core, note->node)->name;
    fact.outcome.result = (enum order_result)note->result;
    fact.outcome.text = "";
    feed(sys, &fact, effects);
}

static void take_note(struct system sys, struct action action, struct effects *effects)
{
    struct world *world = sys.world;
    struct note note = world->notes[action.a];
    if (action.act == ACT_REPEAT) {
        world->notes[action.a].is_repeated = true;
    } else {
        world->note_count--;
        memmove(&world->notes[action.a], &world->notes[action.a + 1],
                (world->note_count - action.a) * sizeof(note));
    }
    deliver(sys, &note, effects);
}

static void arrive(struct world *world, struct action action)
{
    world->holds[action.a][action.b] = true;
    world->late[action.a][action.b] = 0;
}

/* A lease certainly ended: nothing under way can prolong it, since every line is dated. */
static void end_lease(struct world *world, int32_t node, int32_t vip)
{
    world->holds[node][vip] = false;
    world->late[node][vip] = 0;
}

static void do_order(struct system sys, struct action action)
{
    struct owed owed;
    world_owed(sys.core, &owed);
    PRE(action.a < owed.count);
    const struct order *order = &owed.orders[action.a];
    if (action.act == ACT_CARRY && is_refused(sys.world, order)) {
        send_note(sys, order, RESULT_REFUSED);
    } else if (action.act == ACT_CARRY) {
        carry_out(sys, order, (enum order_result)action.c);
    } else if (action.act == ACT_DELAY) {
        sys.world->late[order->node][order->vip] = order->id;
    } else if (action.act == ACT_END) {
        end_lease(sys.world, order->node, order->vip);
        send_note(sys, order, RESULT_ENDED);
    } else {
        send_note(sys, order, (enum order_result)action.c);
    }
}

/* Rule 16: an operator who declares a service stopped has stopped it. */
static void request_move(struct system sys, struct action action, struct effects *effects)
{
    struct fact fact = request_of(sys, VERB_FAILOVER, action.b, action.a);
    fact.request.is_stopped = action.c;
    if (fact.request.is_stopped)
        memset(sys.world->runs[action.b], 0, sizeof(sys.world->runs[0]));
    feed(sys, &fact, effects);
}

void act_do(struct system sys, const struct plan *plan, struct action action,
            struct effects *effects)
{
    struct core *core = sys.core;
    bool is_cut = action.a < plan->nodes && world_is_silent(sys.world, action.a);
    effects_clear(effects);
    if (action.is_accident)
        sys.world->accidents--;
    switch ((enum act)action.act) {
    case ACT_NONE:
        break;
    case ACT_TICK:
        act_tick(sys, core_next_deadline(core), effects);
        break;
    case ACT_LATER:
        act_tick(sys, core->at_ms + LONG_MS, effects);
        break;
    case ACT_OPINION:
        act_opinion(sys, action.b + 1U, action.a, (enum state)action.c, effects);
        break;
    case ACT_CENSUS:
        act_census(sys, action.a, (enum crowd)action.c, effects);
        break;
    case ACT_REACH:
        act_reach(sys, action.a, !is_cut, effects);
        break;
    case ACT_CUT:
        sys.world->is_cut[action.a] = !sys.world->is_cut[action.a];
        break;
    case ACT_PAUSE:
        act_request(sys, core->is_paused ? VERB_RESUME : VERB_PAUSE, 0, 0, effects);
        break;
    case ACT_MAINTAIN:
        act_request(sys,
                    core_node(core, action.a)->in_maintenance ? VERB_MAINTENANCE_OFF
                                                              : VERB_MAINTENANCE_ON,
                    0, action.a, effects);
        break;
    case ACT_FAILOVER:
        request_move(sys, action, effects);
        break;
    case ACT_POWER:
        if (sys.world->is_off[action.a])
            sys.world->is_off[action.a] = sys.world->is_cut[action.a] = false;
        else
            switch_off(sys.world, action.a);
        break;
    case ACT_OFF:
        act_request(sys, VERB_FENCED, 0, action.a, effects);
        break;
    case ACT_FREEZE:
        act_freeze(sys, action.a, !world_is_frozen(core, action.a), effects);
        break;
    case ACT_READY:
        tell_ready(sys, action.a, effects);
        break;
    case ACT_DENY:
        sys.world->is_unable[action.a] = !sys.world->is_unable[action.a];
        memset(sys.world->holds[action.a], 0, sizeof(sys.world->holds[0]));
        break;
    case ACT_WRITE:
        replicas_write(sys.world, plan, action.a);
        break;
    case ACT_FOLLOW:
        replicas_follow(sys.world, action.a);
        break;
    case ACT_POSITIONS:
        tell_positions(sys, effects);
        break;
    case ACT_LEAD:
        new_leader(sys, effects);
        break;
    case ACT_LAG:
        act_calm(sys, core->controllers[core->leader - 1].is_lagging, effects);
        break;
    case ACT_CARRY:
    case ACT_FAIL:
    case ACT_DELAY:
    case ACT_END:
        do_order(sys, action);
        break;
    case ACT_ARRIVE:
        arrive(sys.world, action);
        break;
    case ACT_EXPIRE:
        sys.world->holds[action.a][action.b] = false;
        break;
    case ACT_REMOVE:
        sys.world->holds[action.a][action.b] = false;
        break;
    case ACT_DELIVER:
    case ACT_REPEAT:
        take_note(sys, action, effects);
        break;
    case ACT_FORGET:
        sys.world->note_count = 0;
        break;
    }
    expire_roles(sys.world);
}

/* ---------------------------------------------------------------- for people */

static void tell_order(struct system sys, struct action action, const char *what, char *text,
                       size_t size)
{
    struct owed owed;
    world_owed(sys.core, &owed);
    const struct order *o = &owed.orders[action.a];
    const char *object = o->vip != NONE       ? core_vip(sys.core, o->vip)->name
                         : o->service != NONE ? service_name(core_service(sys.core, o->service))
                                              : "node";
    text_format(
        text, size, "%s: %s order %llu, %s on n%d, told as \"%s\"", what, order_kind_name(o->kind),
        (unsigned long long)o->id, object, o->node + 1,
        action.act == ACT_DELAY
            ? "nothing yet"
            : result_name(action.act == ACT_END ? RESULT_ENDED : (enum order_result)action.c));
}

void act_tell(struct system sys, struct action action, char *text, size_t size)
{
    static const char *const words[] = {"nothing",
                                        "time goes on to the next deadline",
                                        "a long time passes",
                                        "opinion",
                                        "census",
                                        "the actor tells whether it reaches",
                                        "the network to it is cut, or mended:",
                                        "pause, or resume",
                                        "maintenance begins, or ends, on",
                                        "an operator asks for a failover to",
                                        "a new leader",
                                        "the leader lags, or is calm again",
                                        "carried out",
                                        "not carried out",
                                        "under way",
                                        "arrives late",
                                        "lease certainly ended",
                                        "the lease runs out",
                                        "removed by hand",
                                        "outcome delivered",
                                        "outcome delivered, to come again",
                                        "the actor restarts",
                                        "the power goes off, or on again, on",
                                        "an operator says that it is off:",
                                        "a file freezes, or does so no more,",
                                        "readiness changes of member",
                                        "the network device goes, or is back, on",
                                        "a write on the primary reaches",
                                        "the primary's writes reach",
                                        "positions are reported"};
    static const char *const says[CROWD_COUNT] = {"do not look at", "have not seen yet", "find OK",
                                                  "begin to doubt", "find CRITICAL"};
    const char *what = words[action.act];
    if (action.act >= ACT_CARRY && action.act <= ACT_END && action.act != ACT_ARRIVE)
        tell_order(sys, action, what, text, size);
    else if (action.act == ACT_OPINION)
        text_format(text, size, "controller %d finds %s %s", action.b + 1,
                    core_check_id(sys.core, core_check(sys.core, action.a)),
                    state_name((enum state)action.c));
    else if (action.act == ACT_CENSUS)
        text_format(text, size, "the observers %s web on n%d", says[action.c], action.a + 1);
    else if (action.act == ACT_DELIVER || action.act == ACT_REPEAT)
        text_format(text, size, "%s: %s order %llu on n%d: %s", what,
                    order_kind_name((enum order_kind)sys.world->notes[action.a].kind),
                    (unsigned long long)sys.world->notes[action.a].order,
                    sys.world->notes[action.a].node + 1,
                    result_name((enum order_result)sys.world->notes[action.a].result));
    else if (action.act == ACT_ARRIVE || action.act == ACT_EXPIRE || action.act == ACT_REMOVE)
        text_format(text, size, "%s: v%d on n%d", what, action.b + 1, action.a + 1);
    else if (action.act == ACT_FREEZE && action.a == core_node_count(sys.core))
        text_format(text, size, "%s the leader", what);
    else if (action.act == ACT_FAILOVER && action.c)
        text_format(text, size, "%s n%d, having stopped the service", what, action.a + 1);
    else if (action.act == ACT_READY)
        text_format(text, size, "%s %d", what, action.a + 1);
    else if (action.act == ACT_REACH || action.act == ACT_FREEZE || action.act == ACT_CUT ||
             action.act == ACT_MAINTAIN || action.act == ACT_FAILOVER || action.act == ACT_POWER ||
             action.act == ACT_OFF || action.act == ACT_DENY || action.act == ACT_WRITE ||
             action.act == ACT_FOLLOW)
        text_format(text, size, "%s n%d", what, action.a + 1);
    else
        text_format(text, size, "%s", what);
}
