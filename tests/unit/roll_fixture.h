/* A world for rolls: the real state machine, with nodes, an actor and a leader that are played.
 * Service sI has a VIP and members on nI (preferred) and the next node. Controller cI runs on nI.
 * The service db, if a test asks for it, is replicated from n3 (preferred) on.
 */
#ifndef TESTS_ROLL_FIXTURE_H
#define TESTS_ROLL_FIXTURE_H

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/machine.h"
#include "tests/harness/leader.h"

#include <stdlib.h>
#include <string.h>

enum { NODES = 6, CONTROLLERS = 3, BEAT_MS = 500, RUN_MS = 3000, BOOT_MS = 8000 };
enum { DB_FIRST = 3, DB_MAX_LAG = 5, REJOIN_MS = 4000 };
#define MONDAY_MS INT64_C(1797811200000) /* 2026-12-21 00:00 UTC */

enum behaviour { SUCCEEDS, FAILS, HANGS, REBOOTS_LATER, REBOOTS_AT_ONCE, SHUTS_DOWN, REFUSES };

struct played_replica {
    bool is_primary, fails_to_demote;
    bool is_stalled, stalls; /* it receives nothing; from the command on */
    uint32_t source, rows;
    uint64_t rejoin_order;
    int64_t rejoin_end_ms;
};

struct played_node {
    struct played_replica db;
    bool is_cut; /* only SSH fails */
    enum behaviour behaviour;
    bool is_broken, breaks; /* its members are down; from the command on */
    bool is_off, fails_to_hold;
    uint32_t boots, runs;
    int64_t end_ms, off_ms, on_ms; /* of the command, and of a reboot; 0: none */
    uint64_t order;                /* the record in /run */
    Ephor__RollResult result;
    uint32_t told_boots; /* 0: unreachable */
    int told_state;
};

static struct world {
    struct machine machine, twin; /* the twin is restored from snapshots */
    struct effects effects, twin_effects;
    struct played_node nodes[NODES];
    uint32_t node_count, controller_count, leader, rules;
    uint32_t widest, loss_percent;
    uint64_t index, term, random;
    int64_t now_ms;
    char *allowed;
    bool has_lone_service; /* with one member, on n0 */
    bool is_lone_user;     /* That service requires s2. */
    char order[NODES + 1]; /* in which commands ran: "1203" */
    Ephor__RollPlan plan;
    bool is_urgent;     /* Warnings stand for critical findings. */
    bool has_vip_check; /* of s3, as the last check */
    uint32_t db_members, synchronous;
    uint32_t voters; /* So many nodes from n3 on are members of "set", and have elected n3. */
    const char *second_line; /* of the primary's position; NULL: none */
    uint32_t blocked_beats;  /* in which a command ran while db could not commit */
} w;

static char *const names[] = {"n0", "n1", "n2", "n3", "n4", "n5"};

static inline uint32_t draw(uint32_t below)
{
    w.random = w.random * 6364136223846793005ULL + 1442695040888963407ULL;
    return (uint32_t)(w.random >> 33) % below;
}

static inline void commit(void *effects, Ephor__Fact *fact)
{
    fact->at_ms = w.now_ms;
    fact->wall_ms = MONDAY_MS + w.now_ms;
    machine_take(&w.machine, ++w.index, w.term, fact, effects, NULL);
    if (w.twin.core != NULL)
        machine_take(&w.twin, w.index, w.term, fact, &w.twin_effects, NULL);
}

static inline void apply(Ephor__Fact *fact)
{
    static struct effects of_steps;
    commit(&w.effects, fact);
    leader_log_steps(&w.machine, commit, &of_steps);
}

#define APPLY(BODY, field, message)                 \
    do {                                            \
        Ephor__Fact fact_ = EPHOR__FACT__INIT;      \
        fact_.body_case = EPHOR__FACT__BODY_##BODY; \
        fact_.field = message;                      \
        apply(&fact_);                              \
    } while (0)

/* ---------------------------------------------------------------- the policy */

struct drawn_policy {
    Ephor__Policy policy;
    Ephor__Node node[NODES], *nodes[NODES];
    Ephor__Service service[NODES + 2], *services[NODES + 2];
    Ephor__Member member[3 * NODES], *members[3 * NODES];
    Ephor__Check check[3 * NODES], *checks[3 * NODES];
    Ephor__Replication replication, *replications;
    Ephor__Action action;
    Ephor__Tie tie, *ties;
    Ephor__Vip vip[NODES], *vips[NODES];
    char texts[5 * NODES][24];
    size_t text_count;
};

static inline void add_member(struct drawn_policy *p, uint32_t node, uint32_t priority)
{
    size_t i = p->policy.n_members++, service = p->policy.n_services - 1;
    ephor__member__init(p->members[i] = &p->member[i]);
    ephor__check__init(p->checks[p->policy.n_checks++] = &p->check[i]);
    p->member[i].service = (uint32_t)service;
    p->member[i].node = node;
    p->member[i].priority = priority;
    text_format(p->check[i].id = p->texts[p->text_count++], 24, "%s/n%u/up",
                p->service[service].name, node);
    p->check[i].name = "up";
    p->check[i].target = (uint32_t)i;
    p->check[i].failover = true;
    p->check[i].interval_ms = p->check[i].timeout_ms = 1000;
    p->check[i].fall = p->check[i].rise = 1;
}

static inline void add_service(struct drawn_policy *p, char *name)
{
    size_t i = p->policy.n_services++;
    ephor__service__init(p->services[i] = &p->service[i]);
    p->service[i].name = name;
    p->service[i].moves_max = 8;
    p->service[i].moves_window_ms = 1000;
}

static inline void add_vip_check(struct drawn_policy *p)
{
    size_t i = p->policy.n_checks++;
    *(p->checks[i] = &p->check[i]) = p->check[0];
    p->check[i].id = "vip/s3/up";
    p->check[i].scope = (Ephor__Scope)SCOPE_VIP;
    p->check[i].target = 3;
}

static inline void add_database(struct drawn_policy *p)
{
    static char *argv[] = {"/bin/db"};
    Ephor__Service *db = &p->service[p->policy.n_services];
    add_service(p, "db");
    for (uint32_t i = 0; i < w.db_members; i++)
        add_member(p, DB_FIRST + i, 100 - i);
    ephor__action__init(&p->action);
    p->action.argv = argv;
    p->action.n_argv = 1;
    p->action.timeout_ms = 10000;
    db->promote = db->demote = &p->action;
    db->failback_auto = true;
    db->failback_after_ms = db->hold_down_ms = 3600000;
    ephor__replication__init(p->replications = &p->replication);
    p->replication.service = (uint32_t)(db - p->service);
    p->replication.members = w.db_members;
    p->replication.position = p->replication.rejoin = &p->action;
    p->replication.max_lag = DB_MAX_LAG;
    p->replication.synchronous = w.synchronous;
    p->replication.interval_ms = BEAT_MS;
    p->replication.catch_up_ms = 5000;
    p->policy.replications = &p->replications;
    p->policy.n_replications = 1;
}

static inline void add_replica_set(struct drawn_policy *p)
{
    static char *role = "role=primary";
    add_service(p, "set");
    for (uint32_t i = 0; i < w.voters; i++) {
        add_member(p, DB_FIRST + i, 100);
        p->check[p->policy.n_checks - 1].params = &role;
        p->check[p->policy.n_checks - 1].n_params = 1;
    }
}

static inline void adopt(void)
{
    static char *const services[] = {"s0", "s1", "s2", "s3", "s4", "s5"};
    struct drawn_policy p = {.policy = EPHOR__POLICY__INIT};
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    for (uint32_t i = 0; i < w.node_count; i++) {
        ephor__node__init(p.nodes[i] = &p.node[i]);
        ephor__vip__init(p.vips[i] = &p.vip[i]);
        p.node[i].name = p.node[i].address = names[i];
        add_service(&p, p.vip[i].name = services[i]);
        add_member(&p, i, 100);
        add_member(&p, (i + 1) % w.node_count, 50);
        text_format(p.vip[i].address = p.texts[p.text_count++], 24, "10.0.0.%u", i + 1);
        p.vip[i].interface = "eth0";
        p.vip[i].service = i;
        p.vip[i].lease_ms = 3000;
    }
    if (w.has_lone_service) {
        add_service(&p, "lone");
        add_member(&p, 0, 100);
        ephor__tie__init(p.ties = &p.tie);
        p.tie.kind = EPHOR__TIE_KIND__TIE_REQUIRES;
        p.tie.other = 2;
        p.service[w.node_count].ties = &p.ties;
        p.service[w.node_count].n_ties = w.is_lone_user;
    }
    if (w.db_members > 0)
        add_database(&p);
    if (w.voters > 0)
        add_replica_set(&p);
    if (w.has_vip_check)
        add_vip_check(&p);
    p.policy.version = 1;
    p.policy.name = "demo";
    p.policy.n_nodes = p.policy.n_vips = w.node_count;
    p.policy.nodes = p.nodes;
    p.policy.services = p.services;
    p.policy.members = p.members;
    p.policy.checks = p.checks;
    p.policy.vips = p.vips;
    p.policy.roll_commands = &w.allowed;
    p.policy.n_roll_commands = w.allowed != NULL;
    adopted.policy.len = ephor__policy__get_packed_size(&p.policy);
    adopted.policy.data = malloc(adopted.policy.len);
    ephor__policy__pack(&p.policy, adopted.policy.data);
    adopted.digest = "d1";
    APPLY(POLICY, policy, &adopted);
    free(adopted.policy.data);
    PRE(w.effects.is_accepted);
    for (uint32_t i = 0; i < NODES; i++)
        w.nodes[i].told_state = -1;
}

/* ---------------------------------------------------------------- the leader */

static inline char *boot_of(uint32_t i, char text[24])
{
    text_format(text, 24, "boot-%u-%u", i, w.nodes[i].boots);
    return text;
}

/* The core knows one seat, for any controller. */
static inline void elect(uint32_t controller)
{
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    w.leader = controller;
    w.term++;
    leader.controller = presence.controller = 1;
    leader.name = "c";
    presence.there = true;
    presence.rules = w.rules;
    APPLY(LEADER, leader, &leader);
    APPLY(PRESENCE, presence, &presence);
}

static inline void report_cluster(void)
{
    static char *const controllers[] = {"c0", "c1", "c2"};
    Ephor__RollCluster cluster = EPHOR__ROLL_CLUSTER__INIT;
    Ephor__RollController all[CONTROLLERS], *pointers[CONTROLLERS];
    char boots[CONTROLLERS][24];
    for (uint32_t i = 0; i < w.controller_count; i++) {
        ephor__roll_controller__init(pointers[i] = &all[i]);
        all[i].name = controllers[i];
        all[i].boot = boot_of(i, boots[i]);
        all[i].votes = all[i].can_lead = true;
        all[i].leads = i == w.leader;
        all[i].is_up = !w.nodes[i].is_off;
    }
    cluster.term = w.term;
    cluster.controllers = pointers;
    cluster.n_controllers = w.controller_count;
    cluster.quorum = w.controller_count / 2 + 1;
    APPLY(ROLL_CLUSTER, roll_cluster, &cluster);
}

static inline struct roll_view view_now(void)
{
    return roll_view_of(&w.machine.rolling, w.machine.core, w.machine.policy, w.term, w.now_ms,
                        MONDAY_MS + w.now_ms);
}

static inline void lead(void)
{
    Ephor__Tick tick = EPHOR__TICK__INIT;
    struct roll_decision d;
    report_cluster();
    struct roll_view view = view_now();
    const char *next = roll_next_leader(&view);
    roll_decide(&view, &d);
    if (d.action != ROLL_WAIT && !roll_step_is_withheld(&view, &d))
        APPLY(ROLL_STEP, roll_step, &tick);
    else if (next != NULL)
        elect((uint32_t)(next[1] - '0'));
}

/* ---------------------------------------------------------------- nodes and their services */

static inline void power_off(uint32_t i, int64_t for_ms)
{
    struct played_node *n = &w.nodes[i];
    n->is_off = true;
    n->on_ms = w.now_ms + for_ms;
    n->off_ms = n->end_ms = 0;
    n->order = 0;
}

static inline bool is_lost(uint32_t i)
{
    return w.nodes[i].is_off || w.nodes[i].is_cut;
}

static inline void report_check(int32_t check, int state)
{
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *changes = &change;
    opinions.controller = 1;
    opinions.policy_index = w.machine.policy_index;
    opinions.changes = &changes;
    opinions.n_changes = 1;
    change.check = (uint32_t)check;
    change.secondary = state == STATE_OK && core_check(w.machine.core, check)->wants_primary &&
                       core_member(w.machine.core, check)->node != DB_FIRST;
    change.state = (Ephor__State)(change.secondary ? STATE_CRITICAL : state);
    change.urgent = w.is_urgent;
    change.text = state == STATE_OK ? "" : "connection refused";
    APPLY(OPINIONS, opinions, &opinions);
}

static inline void report_node(uint32_t i)
{
    struct played_node *n = &w.nodes[i];
    const struct core *core = w.machine.core;
    Ephor__Reach reach = EPHOR__REACH__INIT;
    char boot[24];
    int state = n->is_off || n->is_broken ? STATE_CRITICAL : STATE_OK;
    reach.node = names[i];
    reach.controller = 1;
    reach.reachable = !is_lost(i);
    reach.boot = boot_of(i, boot);
    if (n->told_boots != (is_lost(i) ? 0 : n->boots))
        APPLY(REACH, reach, &reach);
    n->told_boots = is_lost(i) ? 0 : n->boots;
    for (int32_t m = 0; state != n->told_state && m < core_member_count(core); m++)
        if (core_member(core, m)->node == (int32_t)i)
            report_check(m, state);
    n->told_state = state;
}

/* ---------------------------------------------------------------- the database */

/* The command stops it. */
static inline bool db_runs(uint32_t i)
{
    return !w.nodes[i].is_off && !w.nodes[i].is_broken && w.nodes[i].end_ms == 0;
}

/* NONE while there is no primary. There must never be two. */
static inline int32_t db_primary(void)
{
    int32_t primary = NONE;
    for (uint32_t i = DB_FIRST; i < DB_FIRST + w.db_members; i++) {
        PRE(!w.nodes[i].db.is_primary || primary == NONE);
        primary = w.nodes[i].db.is_primary ? (int32_t)i : primary;
    }
    return primary;
}

static inline void db_replicate(void)
{
    int32_t primary = db_primary();
    uint32_t confirming = 0;
    bool has_command = false;
    if (primary != NONE && db_runs((uint32_t)primary))
        w.nodes[primary].db.rows++;
    for (uint32_t i = DB_FIRST; i < DB_FIRST + w.db_members; i++) {
        struct played_replica *db = &w.nodes[i].db;
        has_command |= w.nodes[i].end_ms != 0;
        PRE(w.nodes[i].end_ms == 0 || w.now_ms >= db->rejoin_end_ms || w.rules == RULES_SAFE);
        if (db->is_primary || db->is_stalled || !db_runs(i) || (int32_t)db->source != primary)
            continue;
        db->rows = w.nodes[primary].db.rows;
        confirming++;
    }
    w.blocked_beats += has_command && confirming < w.synchronous;
}

static inline void db_report(uint64_t order)
{
    Ephor__Positions positions = EPHOR__POSITIONS__INIT;
    Ephor__MemberPosition all[NODES], *members[NODES];
    char texts[NODES][32];
    for (uint32_t i = DB_FIRST; i < DB_FIRST + w.db_members; i++) {
        const struct played_replica *db = &w.nodes[i].db;
        ephor__member_position__init(members[positions.n_members++] = &all[i]);
        text_format(texts[i], 32, "%s %u\n%s", db->is_primary ? "primary" : "standby", db->rows,
                    db->is_primary && w.second_line != NULL ? w.second_line : "");
        all[i].node = names[i];
        if (!db_runs(i) || is_lost(i))
            all[i].problem = "no answer";
        else
            all[i].position = texts[i];
        if (db->is_primary)
            all[i].written = all[i].position;
    }
    positions.controller = 1;
    positions.service = "db";
    positions.order = order;
    positions.members = members;
    APPLY(POSITIONS, positions, &positions);
}

/* Returns whether the order has ended. */
static inline bool db_carry_out(const struct order *order, Ephor__Outcome *outcome)
{
    struct played_replica *db = &w.nodes[order->node].db;
    outcome->object = "db";
    if (order->kind == ORDER_POSITIONS) {
        db_report(order->id);
        return false;
    }
    if (is_lost((uint32_t)order->node))
        return true;
    if (order->kind == ORDER_DEMOTE && db->fails_to_demote) {
        outcome->result = EPHOR__RESULT__RESULT_FAILED;
    } else if (order->kind != ORDER_REJOIN) {
        db->is_primary = order->kind == ORDER_PROMOTE;
    } else {
        if (db->rejoin_order != order->id)
            db->rejoin_end_ms = w.now_ms + REJOIN_MS;
        db->rejoin_order = order->id;
        if (w.now_ms < db->rejoin_end_ms)
            return false;
        db->source = (uint32_t)db_primary();
    }
    return true;
}

/* ---------------------------------------------------------------- orders */

struct listed_orders {
    struct order all[8 * NODES];
    size_t count;
};

static inline void list_order(void *data, const struct order *order)
{
    struct listed_orders *list = data;
    if (order->kind != ORDER_HOLD || order->acquire)
        list->all[list->count++] = *order;
}

static inline void answer_orders(void)
{
    struct listed_orders list = {.count = 0};
    const struct core *core = w.machine.core;
    core_orders(core, list_order, &list);
    for (size_t i = 0; i < list.count; i++) {
        const struct order *order = &list.all[i];
        const struct played_node *n = &w.nodes[order->node];
        Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
        outcome.kind = (Ephor__OrderKind)order->kind;
        outcome.order = order->id;
        outcome.node = names[order->node];
        outcome.object = order->vip == NONE ? "" : core_vip(core, order->vip)->name;
        if (order->vip == NONE && order->service != NONE && !db_carry_out(order, &outcome))
            continue;
        if (is_lost((uint32_t)order->node))
            outcome.result = order->kind == ORDER_RELEASE ? EPHOR__RESULT__RESULT_ENDED
                                                          : EPHOR__RESULT__RESULT_UNREACHABLE;
        else if (n->fails_to_hold && order->kind == ORDER_HOLD)
            outcome.result = EPHOR__RESULT__RESULT_FAILED;
        APPLY(OUTCOME, outcome, &outcome);
    }
}

/* ---------------------------------------------------------------- the command */

static inline const Ephor__Roll *roll(void)
{
    return w.machine.rolling.roll;
}

/* What must hold whenever a command starts. */
static inline void check_start(uint32_t i)
{
    const struct core *core = w.machine.core;
    uint32_t votes = 0, busy = 0;
    PRE(core_node(core, (int32_t)i)->in_maintenance);
    PRE(ROLL_IS(roll(), RUNNING));
    for (int32_t v = 0; v < core_vip_count(core); v++)
        PRE(core_vip(core, v)->holder != (int32_t)i);
    for (uint32_t c = 0; c < w.controller_count; c++)
        votes += c != i && !w.nodes[c].is_off && w.nodes[c].off_ms == 0 && w.nodes[c].end_ms == 0;
    PRE(i >= w.controller_count || (i != w.leader && 2 * votes > w.controller_count));
    for (size_t k = 0; k < roll()->n_nodes; k++)
        busy += roll_node_is_in_progress(roll()->nodes[k]);
    w.widest = busy > w.widest ? busy : w.widest;
}

static inline void start_command(uint32_t i, const Ephor__RollOrder *order)
{
    struct played_node *n = &w.nodes[i];
    n->order = order->id;
    n->result = !order->may_start         ? ROLL_RESULT(NOT_RUN)
                : n->behaviour == REFUSES ? ROLL_RESULT(REFUSED)
                                          : ROLL_RESULT(STARTED);
    if (n->result != ROLL_RESULT(STARTED))
        return;
    check_start(i);
    if (n->runs++ == 0)
        w.order[strlen(w.order)] = (char)('0' + i);
    n->is_broken |= n->breaks;
    n->db.is_stalled |= n->db.stalls;
    n->end_ms = w.now_ms + RUN_MS;
}

static inline void run_node(uint32_t i)
{
    struct played_node *n = &w.nodes[i];
    if (n->end_ms != 0 && w.now_ms >= n->end_ms && n->behaviour != HANGS) {
        n->end_ms = 0;
        n->result = ROLL_RESULT(EXITED);
        if (n->behaviour >= REBOOTS_LATER && n->behaviour <= SHUTS_DOWN)
            n->off_ms = w.now_ms + (n->behaviour == REBOOTS_AT_ONCE ? 0 : 20000);
    }
    if (n->off_ms != 0 && w.now_ms >= n->off_ms)
        power_off(i, BOOT_MS);
    if (n->is_off && w.now_ms >= n->on_ms) {
        n->is_off = false;
        n->boots++;
    }
}

static inline void act_on(const Ephor__RollNode *entry)
{
    const struct roll_view view = view_now();
    uint32_t i = (uint32_t)(entry->name[1] - '0');
    struct played_node *n = &w.nodes[i];
    Ephor__RollReport report = EPHOR__ROLL_REPORT__INIT;
    Ephor__RollOrder order;
    if (n->is_off || !roll_order_of(&view, entry, &order))
        return;
    bool has_rebooted = core_node(view.core, (int32_t)i)->boot != order.boot;
    if (!has_rebooted && order.awaits_reboot)
        return;
    if (!has_rebooted && n->order != order.id)
        start_command(i, &order);
    report.node = names[i];
    report.order = order.id;
    report.result = has_rebooted ? ROLL_RESULT(REBOOTED) : n->result;
    report.status = n->behaviour == FAILS ? 100 : 0;
    report.is_shutting_down = n->behaviour == SHUTS_DOWN && n->result == ROLL_RESULT(EXITED);
    report.output = n->behaviour == FAILS     ? "Reading package lists\nE: disk full"
                    : n->behaviour == REFUSES ? "the gate has no such line"
                                              : "";
    if (draw(100) >= w.loss_percent)
        APPLY(ROLL_REPORT, roll_report, &report);
}

/* ---------------------------------------------------------------- time, operators */

static inline void beat(void)
{
    w.now_ms += BEAT_MS;
    for (uint32_t i = 0; i < w.node_count; i++) {
        run_node(i);
        report_node(i);
    }
    if (w.controller_count > 0 && w.nodes[w.leader].is_off)
        elect((w.leader + 1) % w.controller_count);
    if (w.db_members > 0) {
        db_replicate();
        db_report(0);
    }
    answer_orders();
    lead();
    for (size_t i = 0; roll_is_open(roll()) && i < roll()->n_nodes; i++)
        act_on(roll()->nodes[i]);
}

static inline void pass(int64_t ms)
{
    for (int64_t end_ms = w.now_ms + ms; w.now_ms < end_ms;)
        beat();
}

static inline bool request(Ephor__RollVerb verb, char *node)
{
    Ephor__RollRequest message = EPHOR__ROLL_REQUEST__INIT;
    message.verb = verb;
    message.author = "ann";
    message.plan = &w.plan;
    message.nodes = &node;
    message.n_nodes = node != NULL;
    APPLY(ROLL_REQUEST, roll_request, &message);
    PRE(w.effects.has_reply);
    return w.effects.is_accepted;
}

static inline void operate(Ephor__Verb verb, char *node)
{
    Ephor__Request message = EPHOR__REQUEST__INIT;
    message.verb = verb;
    message.node = node;
    message.author = "bob";
    APPLY(REQUEST, request, &message);
}

/* The twin must equal the machine, and goes on from a snapshot. */
static inline void compare_and_restore_twin(void)
{
    struct errbuf e = {.text = ""};
    size_t size, twin_size = 0;
    uint8_t *bytes = machine_snapshot(&w.machine, &size);
    uint8_t *twin = machine_snapshot(&w.twin, &twin_size);
    PRE(twin == NULL || (size == twin_size && memcmp(bytes, twin, size) == 0));
    int err = machine_restore(&w.twin, w.index, w.term, bytes, size, &e);
    PRE(err == ERR_OK);
    free(bytes);
    free(twin);
}

static inline void world_close(void)
{
    machine_close(&w.machine);
    machine_close(&w.twin);
}

static inline void world_open_with(uint32_t rules)
{
    Ephor__ControllerList board = EPHOR__CONTROLLER_LIST__INIT;
    Ephor__Seat seat = EPHOR__SEAT__INIT, *seats = &seat;
    memset(&w, 0, sizeof(w));
    machine_init(&w.machine);
    machine_init(&w.twin);
    ephor__roll_plan__init(&w.plan);
    w.allowed = w.plan.command = "upgrade";
    w.plan.parallel = 1;
    w.plan.timeout_ms = 60000;
    w.plan.settle_ms = 2000;
    w.node_count = NODES;
    w.controller_count = CONTROLLERS;
    w.rules = rules;
    w.now_ms = 1000;
    for (uint32_t i = 0; i < NODES; i++)
        w.nodes[i].boots = 1;
    adopt();
    seat.seat = 1;
    seat.name = "c";
    seat.looks = seat.votes = true;
    board.seats = &seats;
    board.n_seats = 1;
    APPLY(CONTROLLER_LIST, controller_list, &board);
    elect(0);
    pass(5000);
}

static inline void world_open(void)
{
    world_open_with(core_rules_max);
}

#endif
