/* What happens in the scenario "forks": an opening that leads towards two histories, and then
 * faults, repairs and requests that overlap. The operator is truthful, but knows only which machine
 * is off, and not what that one did before. */
#include "tests/sim/whole_forks.h"

#include "orchestrator/base/text.h"
#include "orchestrator/quorum/members/cluster.h"
#include "tests/sim/whole_pair.h"

enum { STEPS_MAX = 8, SETTLED_MS = 10500, DECLARED_MS = 3000, RECONCILED_MS = 2000 };
enum { CLOCK_OFF_MS = 60000 };

enum fault {
    POWER,
    CABLE,
    HANG,
    KILL,
    STOP,
    DISK,
    GAP,
    WEB,
    ADDRESS,
    LINK,
    DEAF,
    /* These concern both machines. */
    GATEWAY,
    FILTER,
    PORT,
    SPLIT,
    FAULTS
};

static const char *const fault_names[FAULTS] = {"power", "cable",   "hang",   "kill",    "stop",
                                                "disk",  "gap",     "web",    "address", "link",
                                                "deaf",  "gateway", "filter", "port",    "split"};

static bool happens(struct whole *whole, uint32_t percent)
{
    return sim_percent(&whole->world->random, percent);
}

static int64_t between(struct whole *whole, int64_t least, int64_t most)
{
    return sim_between(&whole->world->random, least, most);
}

static void run_for(struct whole *whole, int64_t ms)
{
    sim_world_run_until(whole->world, whole->world->now_us + 1000 * ms);
}

static void run_a_while(struct whole *whole)
{
    static const int64_t pauses_ms[] = {20, 700, 1500, 3000, 6000};
    run_for(whole,
            happens(whole, 12) ? SETTLED_MS : between(whole, 0, pauses_ms[between(whole, 0, 4)]));
}

static struct whole_controller *other_of(const struct whole_controller *c)
{
    return &c->whole->controllers[3 - c->id];
}

static struct whole_controller *either(struct whole *whole)
{
    return &whole->controllers[between(whole, 1, FORKS_MACHINES)];
}

static void note_event(const struct whole_controller *c, const char *what, const char *detail)
{
    if (c->whole->world->violated == NULL)
        whole_trace(c->whole, "event on %s: %s %s", c->host->name, what, detail);
    c->whole->forks->event_us = c->whole->world->now_us;
}

/* ---- faults */

static void set_network(struct whole_controller *c, enum fault fault, bool begins)
{
    struct whole *whole = c->whole;
    if (fault == CABLE)
        whole_machine_set_unplugged(c->host, begins);
    if (fault == LINK)
        c->host->lacks_link = begins;
    if (fault == DEAF)
        c->host->is_deaf = begins;
    if (fault == GAP || fault == GATEWAY)
        whole->link.is_gateway_cut[c->id] = begins;
    if (fault == GATEWAY)
        whole->link.is_gateway_cut[other_of(c)->id] = begins;
    if (fault == FILTER)
        whole_machines_set_filtered(whole, begins);
    if (fault == PORT)
        whole->is_port_closed = begins;
    if (fault == SPLIT)
        whole->link.is_split = begins;
    whole->forks->was_split |= whole->link.is_split;
    whole_machines_cut_log(whole);
}

static void strike(struct whole_controller *c, enum fault fault)
{
    struct whole_node *node = c->host;
    note_event(c, "fault", fault_names[fault]);
    if (fault == POWER)
        whole_node_crash(node);
    else if (fault == HANG && c->server->state == SIM_RUNNING)
        whole_node_hang(node);
    else if (fault == KILL)
        whole_controller_power_off(c);
    else if (fault == STOP && whole_controller_is_usable(c))
        whole_controller_stop(c, WHOLE_NEVER_US);
    else if (fault == DISK)
        c->server->disk.is_failing = true;
    else if (fault == ADDRESS && whole_node_holds(node, FORKS_WEB))
        whole_node_drop(node, FORKS_WEB, "by hand");
    else
        set_network(c, fault, true);
    c->whole->forks->was_stopped[node->index] |= c->stop_down_us != 0;
    if (fault == WEB || (fault == DISK && happens(c->whole, 50))) {
        node->services[FORKS_WEB] = WHOLE_DEAD;
        node->is_broken[FORKS_WEB] = fault == DISK || happens(c->whole, 50);
    }
}

static void repair_machine(struct whole_controller *c)
{
    struct whole_node *node = c->host;
    note_event(c, "repair", "of the machine");
    c->server->disk.is_failing = node->is_broken[FORKS_WEB] = false;
    if (node->is_down)
        whole_node_boot(node);
    whole_node_continue(node);
    node->services[FORKS_WEB] = WHOLE_RUNS;
    if (c->server->state == SIM_CRASHED || c->server->state == SIM_FAILED)
        sim_server_start(c->whole->world, c->server);
}

static void repair_network(struct whole_controller *c)
{
    note_event(c, "repair", "of the network");
    for (int fault = 0; fault < FAULTS; fault++)
        set_network(c, (enum fault)fault, false);
}

/* ---- the operator */

static void request(struct whole_controller *c, Ephor__ClusterRequest *r)
{
    if (c == NULL || !c->quorum.is_up || c->quorum.is_dark || c->quorum.is_stopped)
        return;
    r->author = (char *)(uintptr_t)"ann";
    struct process *before = whole_enter(&c->quorum);
    cluster_on_request(c->quorum.data, 0, r);
    whole_enter(before);
}

static void set_tie_breaker(struct whole *whole)
{
    enum forks_tie_breaker kind = whole->forks->tie_breaker;
    Ephor__ClusterRequest r = EPHOR__CLUSTER_REQUEST__INIT;
    r.verb = EPHOR__CLUSTER_VERB__CLUSTER_TIE_BREAKER;
    r.fences = kind == FORKS_FENCE;
    r.strict = kind == FORKS_STRICT;
    if (kind == FORKS_BEACONS || kind == FORKS_STRICT)
        r.address = (char *)(uintptr_t)WHOLE_GATEWAY;
    request(whole_leader(whole), &r);
}

/* A request is refused while the leadership changes, and an operator would repeat it. */
static bool lacks_tie_breaker(struct whole *whole)
{
    const struct whole_controller *leader = whole_leader(whole);
    if (leader == NULL || whole->forks->tie_breaker == FORKS_NO_TIE_BREAKER)
        return false;
    const Ephor__Membership *m = engine_members(((struct quorum *)leader->quorum.data)->engine);
    return !m->fences && m->gateway[0] == '\0';
}

static void take_over(struct whole_controller *c)
{
    Ephor__ClusterRequest r = EPHOR__CLUSTER_REQUEST__INIT;
    bool accepts_loss = happens(c->whole, 40);
    r.verb = EPHOR__CLUSTER_VERB__CLUSTER_TAKE_OVER;
    r.accept_loss = accepts_loss;
    note_event(c, "takeover", accepts_loss ? "--accept-loss" : "");
    c->whole->forks->accepts_loss[c->host->index] |= accepts_loss;
    request(c, &r);
}

/* The machine stays off until the commands have returned. */
static void declare_off(struct whole_controller *c)
{
    struct whole *whole = c->whole;
    struct whole_node *other = other_of(c)->host;
    if (!other->is_down)
        return;
    other->is_destroyed = true;
    if (happens(whole, 70))
        take_over(c);
    run_for(whole, between(whole, 100, DECLARED_MS));
    if (whole_leader(whole) == c && happens(whole, 70)) {
        note_event(c, "fence --done", other->name);
        whole_ask(c, (struct whole_request){.verb = VERB_FENCED, .node = other});
        run_for(whole, between(whole, 100, DECLARED_MS));
    }
    other->is_destroyed = false;
}

static void change_something(struct whole_controller *c)
{
    struct whole *whole = c->whole;
    bool is_policy = happens(whole, 60);
    text_format(whole->author, sizeof(whole->author), "bob%02u", whole->forks->author_count++);
    note_event(c, is_policy ? "config apply by" : "switchover by", whole->author);
    if (is_policy)
        whole_policy_offer(c, (int)between(whole, 1, WHOLE_POLICIES - 1));
    else
        whole_ask(c, (struct whole_request){.verb = VERB_FAILOVER,
                                            .service = (int32_t)between(whole, 0, 1)});
    text_copy(whole->author, sizeof(whole->author), "ann");
}

/* ---- the course of a seed */

static void work_alone(struct whole_controller *c)
{
    run_for(c->whole, between(c->whole, 500, 2500));
    if (happens(c->whole, c->whole->forks->tie_breaker == FORKS_BEACONS ? 50 : 90))
        declare_off(c);
    if (happens(c->whole, 40))
        change_something(c);
    run_a_while(c->whole);
}

static void open_history(struct whole *whole)
{
    struct whole_controller *a = either(whole), *b = other_of(a);
    int64_t kind = between(whole, 0, 9);
    if (kind < 4) { /* A fails, B works and fails, and A returns. */
        strike(a, kind < 2 ? POWER : (enum fault)between(whole, CABLE, DISK));
        work_alone(b);
        strike(b, happens(whole, 70) ? POWER : (enum fault)between(whole, CABLE, DISK));
        repair_network(a);
        repair_machine(a);
        work_alone(a);
    } else if (kind == 4) { /* Only A returns from a blackout. */
        strike(a, POWER);
        strike(b, POWER);
        repair_machine(a);
        work_alone(a);
    } else if (kind == 5) {
        strike(a, SPLIT);
        work_alone(a);
        work_alone(b);
    } else if (kind == 6 && whole->link.has_second) {
        strike(a, happens(whole, 50) ? LINK : DEAF);
        run_for(whole, SETTLED_MS);
    } else if (kind == 7 && whole->link.has_second) { /* The pair sets the gateway aside. */
        strike(a, happens(whole, 70) ? GATEWAY : GAP);
        run_for(whole, between(whole, SETTLED_MS, 2 * SETTLED_MS));
    }
}

static bool has_network_fault(const struct whole_controller *c)
{
    return c->whole->world->cut[1][2] || c->whole->link.is_gateway_cut[c->id] ||
           c->host->lacks_link;
}

static enum fault draw_fault(struct whole *whole)
{
    int64_t left_out = whole->link.has_second ? 0 : GATEWAY - LINK;
    int64_t drawn = between(whole, 0, FAULTS - 1 - left_out);
    return (enum fault)(drawn < LINK ? drawn : drawn + left_out);
}

static void step(struct whole *whole)
{
    struct whole_controller *c = either(whole);
    bool is_off = c->server->state != SIM_RUNNING;
    if ((is_off || c->host->services[FORKS_WEB] != WHOLE_RUNS) && happens(whole, is_off ? 70 : 30))
        repair_machine(c);
    else if (has_network_fault(c) && happens(whole, 30))
        repair_network(c);
    else if (!is_off && other_of(c)->host->is_down && happens(whole, 30))
        declare_off(c);
    else if (!is_off && happens(whole, 15))
        change_something(c);
    else
        strike(c, happens(whole, 10) ? POWER : draw_fault(whole));
    run_a_while(whole);
}

static void repair_all(struct whole *whole)
{
    for (uint32_t id = 1; id <= FORKS_MACHINES; id++) {
        repair_network(&whole->controllers[id]);
        repair_machine(&whole->controllers[id]);
    }
}

/* Either machine fails just when one of them gives up its history. */
static void interrupt_reconciliation(struct whole *whole)
{
    const struct whole_controller *c = whole->controllers;
    repair_all(whole);
    for (int ms = 0; ms < RECONCILED_MS && !c[1].is_restarting && !c[2].is_restarting; ms++)
        run_for(whole, 1);
    run_for(whole, between(whole, 0, happens(whole, 50) ? 100 : 1500));
    strike(either(whole), (enum fault)between(whole, POWER, KILL));
    run_a_while(whole);
}

void whole_forks_choose(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    uint64_t kind = whole->world->seed % 10;
    whole_profile_quiet(whole);
    whole_scenario_draw_database(whole, FORKS_MACHINES);
    whole->forks = whole_alloc(whole, sizeof(*whole->forks));
    whole->forks->tie_breaker =
        kind <= FORKS_NO_TIE_BREAKER ? (enum forks_tie_breaker)kind : FORKS_BEACONS;
    whole->world->may_fork = true;
    whole->world->profile.heartbeat_ms = 50;
    whole->world->profile.down_us = WHOLE_NEVER_US; /* A disk fails until it is repaired. */
    whole->world->profile.flush_us = happens(whole, 70) ? 1000 : 20000;
    whole->link.hides_cable = happens(whole, 50);
    whole->link.has_second = whole->profile.scenario == WHOLE_NETWORKS;
    whole->link.uses_second = whole->link.has_second && happens(whole, 50);
    p->nodes = FORKS_MACHINES;
    p->services = p->vips = 2;
    p->is_hosted = p->has_policies = true;
    p->checks_role = false;
    p->synchronous = happens(whole, 10);
    p->max_lag = happens(whole, 70) ? 1000 : p->max_lag;
    p->moves_max = 8;
    p->has_fences = whole->forks->tie_breaker == FORKS_FENCE || happens(whole, 50);
    p->has_node_checks = happens(whole, 30);
    p->has_restart = happens(whole, 50);
}

void whole_forks_run(struct whole *whole)
{
    static const char *const names[] = {"beacons", "strict", "fence", "none"};
    if (!whole_is_pair(whole)) {
        sim_broken(whole->world, "CONTRACT", "this scenario needs --servers 2");
        return;
    }
    either(whole)->set_ms = between(whole, -CLOCK_OFF_MS, CLOCK_OFF_MS);
    run_for(whole, 1500);
    for (int tries = 0; tries == 0 || (tries < 3 && lacks_tie_breaker(whole)); tries++) {
        set_tie_breaker(whole);
        whole_get_well(whole);
    }
    note_event(either(whole), "the tie-breaker is", names[whole->forks->tie_breaker]);
    whole_forks_watch(whole);
    open_history(whole);
    for (int64_t left = between(whole, 0, STEPS_MAX); left > 0; left--)
        step(whole);
    if (happens(whole, 30))
        interrupt_reconciliation(whole);
    while (whole->world->violated == NULL &&
           whole->controllers[1].stop_down_us + whole->controllers[2].stop_down_us != 0)
        run_for(whole, 100);
    repair_all(whole);
}
