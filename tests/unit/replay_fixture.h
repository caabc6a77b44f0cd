/* A log as ephord would write it: a machine that leads, ticks when it is asked to, and whose orders
 * are carried out. What checks say and operators ask for is the test's to record. */
#ifndef UNIT_REPLAY_FIXTURE_H
#define UNIT_REPLAY_FIXTURE_H

#include "orchestrator/base/text.h"
#include "orchestrator/machine/machine.h"
#include "tests/harness/leader.h"

#include <stdlib.h>
#include <string.h>

enum { SCENE_NODES = 3, SCENE_CHECKS = 6, SCENE_WALL_MS = 1700000000 };

/* web on n1, n2 and n3 with an address; of each member the checks http and deep. */
struct scene {
    Ephor__Policy policy;
    Ephor__Node node[SCENE_NODES], *nodes[SCENE_NODES];
    Ephor__Service service, *services[1];
    Ephor__Action restart, start, stop;
    Ephor__Member member[SCENE_NODES], *members[SCENE_NODES];
    Ephor__Check check[SCENE_CHECKS], *checks[SCENE_CHECKS];
    Ephor__Vip vip, *vips[1];
    char *argv[1];
};

static inline void scene_nodes(struct scene *s)
{
    static char *const names[] = {"n1", "n2", "n3"};
    for (uint32_t i = 0; i < SCENE_NODES; i++) {
        ephor__node__init(s->nodes[i] = &s->node[i]);
        s->node[i].name = s->node[i].address = names[i];
        ephor__member__init(s->members[i] = &s->member[i]);
        s->member[i].node = i;
        s->member[i].priority = 30 - 10 * i;
    }
}

static inline void scene_checks(struct scene *s)
{
    static char *const ids[] = {"web/n1/http", "web/n2/http", "web/n3/http",
                                "web/n1/deep", "web/n2/deep", "web/n3/deep"};
    for (uint32_t i = 0; i < SCENE_CHECKS; i++) {
        Ephor__Check *check = s->checks[i] = &s->check[i];
        ephor__check__init(check);
        check->id = ids[i];
        check->name = ids[i] + 7;
        check->target = i % SCENE_NODES;
        check->failover = true;
        check->interval_ms = check->timeout_ms = 1000;
        check->fall = check->rise = 2;
    }
}

static inline void scene_init(struct scene *s)
{
    static char word[] = "true";
    ephor__policy__init(&s->policy);
    scene_nodes(s);
    scene_checks(s);
    ephor__vip__init(s->vips[0] = &s->vip);
    s->vip.name = "front";
    s->vip.address = "192.0.2.100";
    s->vip.interface = "eth0";
    s->vip.lease_ms = 3000;
    ephor__action__init(&s->restart);
    s->argv[0] = word;
    s->restart.argv = s->argv;
    s->restart.n_argv = 1;
    s->restart.timeout_ms = 5000;
    s->start = s->stop = s->restart;
    ephor__service__init(s->services[0] = &s->service);
    s->service.name = "web";
    s->service.restart = &s->restart;
    s->service.restart_tries = 1;
    s->service.restart_budget = 3;
    s->service.restart_window_ms = 600000;
    s->service.restart_grace_ms = 5000;
    s->service.hold_down_ms = 30000;
    s->service.moves_max = 8;
    s->service.moves_window_ms = 60000;
    s->policy.version = 1;
    s->policy.name = "scene";
    s->policy.n_nodes = s->policy.n_members = SCENE_NODES;
    s->policy.n_checks = SCENE_CHECKS;
    s->policy.n_services = s->policy.n_vips = 1;
    s->policy.nodes = s->nodes;
    s->policy.members = s->members;
    s->policy.checks = s->checks;
    s->policy.services = s->services;
    s->policy.vips = s->vips;
}

static inline void scene_run_on_active(struct scene *s)
{
    s->service.run = EPHOR__RUN_MODE__ACTIVE_ONLY;
    s->service.start = &s->start;
    s->service.stop = &s->stop;
}

/* ---------------------------------------------------------------- the recorder */

struct entry {
    uint8_t *bytes;
    size_t size;
};

struct recorder {
    struct machine live;
    struct effects effects;
    struct entry *entries; /* the first has index 1 */
    uint64_t count;
    int64_t at_ms;
    uint32_t author; /* of what is recorded; 0: nobody's */
    uint32_t rules;  /* with which the log begins; 0: the oldest */
    uint64_t sequence;
    struct order order; /* the first that is owed */
    bool is_due_now;
    enum order_result result; /* of commands */
};

static inline void recorder_open(struct recorder *r)
{
    memset(r, 0, sizeof(*r));
    machine_init(&r->live);
    r->at_ms = 1000;
}

static inline void recorder_close(struct recorder *r)
{
    for (uint64_t i = 0; i < r->count; i++)
        free(r->entries[i].bytes);
    free(r->entries);
    machine_close(&r->live);
}

static inline void record_entry(void *data, Ephor__Fact *fact)
{
    struct recorder *r = data;
    fact->at_ms = r->at_ms;
    fact->wall_ms = SCENE_WALL_MS + r->at_ms;
    fact->author = r->author;
    fact->run = 7;
    fact->sequence = r->author == 0 ? 0 : ++r->sequence;
    struct entry entry = {.size = ephor__fact__get_packed_size(fact)};
    entry.bytes = malloc(entry.size + 1);
    ephor__fact__pack(fact, entry.bytes);
    if ((r->count & (r->count + 1)) == 0)
        r->entries = realloc(r->entries, 2 * (size_t)(r->count + 1) * sizeof(entry));
    r->entries[r->count++] = entry;
    machine_apply(&r->live, r->count, 1, entry.bytes, entry.size, &r->effects, NULL);
}

static inline void record(struct recorder *r, Ephor__Fact *fact)
{
    record_entry(r, fact);
    leader_log_steps(&r->live, record_entry, r);
}

static inline void recorder_on_order(void *data, const struct order *order)
{
    struct recorder *r = data;
    if (r->is_due_now || (order->kind == ORDER_HOLD && !order->acquire))
        return;
    r->order = *order;
    r->is_due_now = true;
}

static inline void record_outcome(struct recorder *r)
{
    const struct core *core = r->live.core;
    const struct order *order = &r->order;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    outcome.kind = (Ephor__OrderKind)order->kind;
    outcome.order = order->id;
    outcome.object = order->vip != NONE
                         ? core_vip(core, order->vip)->name
                         : (char *)(uintptr_t)service_name(core_service(core, order->service));
    outcome.node = core_node(core, order->node)->name;
    outcome.result = order->vip != NONE ? EPHOR__RESULT__RESULT_DONE : (Ephor__Result)r->result;
    fact.body_case = EPHOR__FACT__BODY_OUTCOME;
    fact.outcome = &outcome;
    record(r, &fact);
}

/* Time goes on: orders are carried out, and the leader ticks a little late. */
static inline void record_time(struct recorder *r, int64_t ms)
{
    int64_t end_ms = r->at_ms + ms;
    for (int i = 0; i < 1000; i++) {
        r->is_due_now = false;
        core_orders(r->live.core, recorder_on_order, r);
        int64_t due_ms = core_next_deadline(r->live.core);
        bool is_due = due_ms <= end_ms;
        if (!r->is_due_now && !is_due)
            break;
        r->at_ms = r->is_due_now ? r->at_ms + 30 : (due_ms > r->at_ms ? due_ms : r->at_ms) + 3;
        Ephor__Fact fact = EPHOR__FACT__INIT;
        Ephor__Tick tick = EPHOR__TICK__INIT;
        fact.body_case = EPHOR__FACT__BODY_TICK;
        fact.tick = &tick;
        if (r->is_due_now)
            record_outcome(r);
        else
            record(r, &fact);
    }
    r->at_ms = r->at_ms > end_ms ? r->at_ms : end_ms;
}

static inline bool record_policy(struct recorder *r, const Ephor__Policy *policy, char *digest)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    adopted.policy.len = ephor__policy__get_packed_size(policy);
    adopted.policy.data = malloc(adopted.policy.len + 1);
    ephor__policy__pack(policy, adopted.policy.data);
    adopted.digest = digest;
    adopted.rules = r->rules;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    record(r, &fact);
    free(adopted.policy.data);
    return r->effects.has_reply && r->effects.is_accepted;
}

static inline void record_leader(struct recorder *r)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    leader.controller = 1;
    leader.name = "c1";
    fact.body_case = EPHOR__FACT__BODY_LEADER;
    fact.leader = &leader;
    record(r, &fact);
}

static inline void record_reach(struct recorder *r, char *node, bool is_up)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Reach reach = EPHOR__REACH__INIT;
    reach.node = node;
    reach.reachable = is_up;
    reach.controller = 1;
    fact.body_case = EPHOR__FACT__BODY_REACH;
    fact.reach = &reach;
    record(r, &fact);
}

/* The opinion of c1 about a check, by the id in the policy that is in force. */
static inline void record_opinion(struct recorder *r, const char *id, enum state state)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *changes[] = {&change};
    change.check = (uint32_t)core_find_check(r->live.core, id);
    change.state = (Ephor__State)state;
    change.text = state == STATE_OK ? "fine" : "refused";
    opinions.controller = 1;
    opinions.policy_index = r->live.policy_index;
    opinions.n_changes = 1;
    opinions.changes = changes;
    fact.body_case = EPHOR__FACT__BODY_OPINIONS;
    fact.opinions = &opinions;
    record(r, &fact);
}

/* All works, and web is active on n1. */
static inline void record_opening(struct recorder *r, const struct scene *scene)
{
    record_policy(r, &scene->policy, "first");
    record_leader(r);
    for (size_t i = 0; i < scene->policy.n_nodes; i++)
        record_reach(r, scene->policy.nodes[i]->name, true);
    for (size_t i = 0; i < scene->policy.n_checks; i++)
        record_opinion(r, scene->policy.checks[i]->id, STATE_OK);
    record_time(r, 60000);
}

#endif
