/* Takeovers in the scenario "pair": one controller goes on alone, by the tie-breaker or because a
 * person asks for it, and the other one rejoins. The assumptions of SECURITY.md hold throughout:
 * the person is truthful, and machines that reach the gateway reach each other by ARP. */
#include "orchestrator/quorum/members/cluster.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_pair.h"

enum {
    ROUNDS_MAX = 3,
    SERVED_MS = 4000, /* from the failure of the active machine, or from the person's command */
    REJOINED_MS = 8000,
    FENCED_MS = 11000, /* more for both, until a device has switched a machine off, or on again */
    REPAIRED_MS = 250, /* A link that is up only between two probes would break the assumption. */
    MOVED_MS = 1200,   /* from a power-off until the new leader has decided to move the service */
    STORM_STEPS = 24,
};

enum outage { POWER, CABLE, PAUSE };

static const char *const outage_names[] = {"a loss of power", "a pulled cable", "a pause"};

static bool happens(const struct stage *s, uint32_t percent)
{
    return sim_percent(&s->whole->world->random, percent);
}

static void set_outage(struct whole_node *node, enum outage outage, bool begins)
{
    if (outage == CABLE) {
        whole_machine_set_unplugged(node, begins);
    } else if (outage == PAUSE && begins) {
        node->whole->totals->pauses++;
        whole_node_pause(node);
    } else if (outage == PAUSE) {
        whole_node_continue(node);
    } else if (begins) {
        whole_node_crash(node);
    } else if (node->is_down) {
        whole_trace(node->whole, "%s is started", node->name);
        whole_node_boot(node);
    }
}

/* ---- what a person does */

static void request(struct whole_controller *c, Ephor__ClusterVerb verb, bool has_tie_breaker)
{
    Ephor__ClusterRequest r = EPHOR__CLUSTER_REQUEST__INIT;
    char author[] = "ann";
    if (c == NULL || !whole_controller_is_usable(c))
        return;
    r.verb = verb;
    r.author = author;
    r.fences = has_tie_breaker && c->whole->profile.has_fences;
    r.address = (char *)(uintptr_t)(has_tie_breaker && !r.fences ? WHOLE_GATEWAY : "");
    r.strict = r.address[0] != '\0';
    struct process *before = whole_enter(&c->quorum);
    cluster_on_request(c->quorum.data, 0, &r);
    whole_enter(before);
}

static void set_tie_breaker(const struct stage *s, bool is_on)
{
    request(whole_leader(s->whole), EPHOR__CLUSTER_VERB__CLUSTER_TIE_BREAKER, is_on);
}

void takeover_set_up_tie_breaker(const struct stage *s)
{
    s->whole->link.hides_cable = happens(s, 50);
    set_tie_breaker(s, true);
    stage_watch(s, stage_between(s, 500, 1500), "the tie-breaker was chosen");
}

/* ---- what has to follow */

static int with_fencing(const struct stage *s, int ms)
{
    return s->whole->profile.has_fences ? ms + FENCED_MS : ms;
}

/* A machine that is switched on again before its service has moved gets the address back. */
static bool serves_after_reset(const struct whole_node *node, int64_t failed_us)
{
    int64_t off_us = node->boot_us - node->doomed_us;
    return node->doomed_us > failed_us && off_us > 0 && off_us / 1000 < MOVED_MS &&
           whole_node_holds(node, 0);
}

/* Returns false if the active machine serves again instead. */
static bool await_standby(const struct stage *s, const char *what)
{
    int limit_ms = with_fencing(s, SERVED_MS);
    int64_t failed_us = s->whole->world->now_us;
    for (int64_t at = 0; at < limit_ms && !whole_node_holds(s->standby, 0); at += 10)
        stage_run_for(s, 10);
    if (serves_after_reset(s->active, failed_us))
        return false;
    if (!whole_node_holds(s->standby, 0))
        sim_broken(s->whole->world, "LIVENESS", "%s does not have v1 %d ms after %s",
                   s->standby->name, limit_ms, what);
    return true;
}

static void await_pair(const struct stage *s)
{
    int limit_ms = with_fencing(s, REJOINED_MS);
    for (int64_t at = 0; at < limit_ms && !whole_pair_is_formed(s->whole); at += 100)
        stage_watch(s, 100, "the other machine came back");
    if (!whole_pair_is_formed(s->whole))
        sim_broken(s->whole->world, "LIVENESS", "the pair is not formed again after %d ms",
                   limit_ms);
    stage_watch(s, 3000, "the pair was formed again");
}

/* The controller that comes back learns the term of the takeover, but none of its entries. */
static void interrupt_return(const struct stage *s)
{
    struct sim_world *world = s->whole->world;
    for (int i = 0; i < 10000 && raft_term(s->far->server->raft) < raft_term(s->near->server->raft);
         i++)
        sim_world_run_until(world, world->now_us + 50);
    world->cut[1][2] = world->cut[2][1] = true;
    stage_watch(s, 2500, "the other controller heard of the term");
    sim_net_heal(world);
}

/* It fails again in the moment in which it gets its vote, as with a loose cable. */
static void interrupt_vote(const struct stage *s)
{
    struct sim_world *world = s->whole->world;
    for (int i = 0; i < 100000 && whole_members_of(s->near)->alone_wall_ms != 0; i++)
        sim_world_run_until(world, world->now_us + 50);
    sim_world_run_until(world, world->now_us + stage_between(s, 0, 5000));
    set_outage(s->standby, CABLE, true);
    stage_watch(s, 2500, "the other controller got its vote");
    set_outage(s->standby, CABLE, false);
}

/* The former standby serves, however long the other machine is away, and while that rejoins. */
static void rejoin(const struct stage *s, enum outage outage)
{
    const struct stage swapped = {.whole = s->whole,
                                  .active = s->standby,
                                  .standby = s->active,
                                  .near = s->far,
                                  .far = s->near};
    stage_watch(&swapped, stage_between(s, 10, 3000), "the takeover");
    whole_machines_set_filtered(s->whole, happens(s, 30));
    set_outage(s->active, outage, false);
    if (s->whole->is_filtered)
        stage_watch(&swapped, 1500, "the other machine came back behind a filter");
    whole_machines_set_filtered(s->whole, false);
    if (happens(s, 30))
        interrupt_return(&swapped);
    else if (happens(s, 30))
        interrupt_vote(&swapped);
    await_pair(&swapped);
}

static void repeat(const struct stage *first, void (*round)(const struct stage *s))
{
    struct stage s = *first;
    for (int64_t left = stage_between(first, 1, ROUNDS_MAX); left > 0; left--) {
        round(&s);
        if (left > 1 && !stage_arrange(&s))
            return;
    }
}

/* ---- the active machine fails */

static void fail_with_tie_breaker(const struct stage *s)
{
    enum outage outage = (enum outage)stage_between(s, POWER, PAUSE);
    set_outage(s->active, outage, true);
    if (await_standby(s, outage_names[outage]))
        rejoin(s, outage);
    else
        await_pair(s);
}

void takeover_run_tie_breaker(const struct stage *first)
{
    takeover_set_up_tie_breaker(first);
    repeat(first, fail_with_tie_breaker);
}

/* Without a gateway, an unplugged controller keeps its address, and nobody may take over. */
static void fail_without_gateway(const struct stage *s)
{
    set_outage(s->active, POWER, true);
    stage_run_for(s, stage_between(s, 1000, 4000));
    request(s->far, EPHOR__CLUSTER_VERB__CLUSTER_TAKE_OVER, false);
    await_standby(s, "the takeover by hand");
    rejoin(s, POWER);
}

void takeover_run_by_hand(const struct stage *first)
{
    repeat(first, fail_without_gateway);
}

/* ---- the scenario "sole_disk" */

/* The disk stays broken until the server is started. */
static void break_disk(struct sim_world *world, struct sim_server *server)
{
    int64_t down_us = world->profile.down_us;
    world->profile.down_us = WHOLE_NEVER_US;
    sim_server_fail(world, server);
    world->profile.down_us = down_us;
}

/* The disk of a sole voter works just long enough to store its vote. It wins terms in which it
 * never commits an entry, and has to go on extending leases in the last term in which it did. */
void takeover_run_sole_disk(const struct stage *s)
{
    struct sim_world *world = s->whole->world;
    struct sim_server *server = s->near->server;
    set_outage(s->standby, POWER, true);
    stage_watch(s, stage_between(s, 1000, 4000), "the standby lost power");
    request(s->near, EPHOR__CLUSTER_VERB__CLUSTER_TAKE_OVER, false);
    stage_watch(s, SERVED_MS, "the takeover by hand");
    break_disk(world, server);
    stage_watch(s, stage_between(s, 100, 2000), "the disk failed");
    for (int64_t left = stage_between(s, 1, ROUNDS_MAX); left > 0; left--) {
        sim_server_start(world, server);
        for (int i = 0; i < 100000 && raft_role(server->raft) != RAFT_LEADER; i++)
            sim_world_run_until(world, world->now_us + 50);
        break_disk(world, server);
        stage_watch(s, stage_between(s, 1500, 4000), "the disk failed again");
        if (s->active->epoch >= raft_term(server->raft))
            sim_broken(world, "LIVENESS", "the trap has missed the moment after the election");
    }
    sim_server_start(world, server);
    stage_watch(s, 2000, "the disk was repaired");
    set_outage(s->standby, POWER, false);
    await_pair(s);
}

/* ---- failures that clients must not notice */

static void set_gateway_away(const struct stage *s, bool is_away)
{
    whole_trace(s->whole, "the gateway is %s", is_away ? "away" : "back");
    s->whole->link.is_gateway_cut[1] = s->whole->link.is_gateway_cut[2] = is_away;
}

static void fail_harmlessly(const struct stage *s)
{
    struct whole_link *link = &s->whole->link;
    int64_t kind = stage_between(s, 0, 5), ms = stage_between(s, 100, happens(s, 50) ? 1200 : 6000);
    link->gateway_losses = (uint32_t)stage_between(s, 0, 1);
    if (kind <= PAUSE) {
        set_outage(s->standby, (enum outage)kind, true);
        stage_watch(s, ms, outage_names[kind]);
        set_outage(s->standby, (enum outage)kind, false);
    } else if (kind == 3) {
        set_gateway_away(s, true);
        stage_watch(s, ms, "the gateway went away");
        set_gateway_away(s, false);
    } else {
        link->machine_losses = (uint32_t)stage_between(s, 0, 4);
        whole_machines_set_filtered(s->whole, true);
        stage_watch(s, ms, "a filter separated the machines");
        whole_machines_set_filtered(s->whole, false);
        link->machine_losses = 0;
    }
    await_pair(s);
}

void takeover_run_harmless(const struct stage *first)
{
    takeover_set_up_tie_breaker(first);
    repeat(first, fail_harmlessly);
}

/* ---- anything, in quick succession; only safety counts until it is over */

static void on_continue(struct whole_call *call)
{
    struct process *process = call->data;
    if (!process->controller->host->is_paused)
        whole_process_continue(process);
}

static void strike_controller(const struct stage *s, struct whole_controller *c)
{
    struct process *process = happens(s, 50) ? &c->actor : &c->checker;
    int64_t us = 1000 * stage_between(s, 50, 1500);
    if (c->server->state != SIM_RUNNING)
        return;
    if (happens(s, 40)) {
        stage_restart(s, c);
    } else if (happens(s, 40)) {
        sim_server_stop(s->whole->world, c->server, us);
    } else {
        whole_process_stop(process);
        whole_call_in(s->whole, us, NULL, NULL, on_continue, process);
    }
}

/* The person also knows whether the machine that is off had taken over. */
static void operate(const struct stage *s, struct whole_controller *c)
{
    const struct whole_controller *other = &s->whole->controllers[3 - c->id];
    struct whole_controller *leader = whole_leader(s->whole);
    if (other->host->is_down && whole_members_of(other)->alone_wall_ms == 0)
        request(c, EPHOR__CLUSTER_VERB__CLUSTER_TAKE_OVER, false);
    else if (leader != NULL && happens(s, 60))
        whole_ask(leader, (struct whole_request){.verb = VERB_FAILOVER});
    else
        set_tie_breaker(s, happens(s, 70));
}

static void strike(const struct stage *s, struct whole_controller *c)
{
    int64_t kind = stage_between(s, 0, 9);
    if (kind <= 3)
        set_outage(c->host, kind == 3 ? CABLE : (enum outage)kind, true);
    else if (kind == 4)
        whole_machines_set_filtered(s->whole, true);
    else if (kind == 5)
        s->whole->link.is_gateway_cut[c->id] = true;
    else if (kind == 6)
        strike_controller(s, c);
    else
        operate(s, c);
}

static void repair(const struct stage *s, const struct whole_controller *c)
{
    for (int outage = POWER; outage <= PAUSE; outage++)
        set_outage(c->host, (enum outage)outage, false);
    s->whole->link.is_gateway_cut[c->id] = false;
    if (happens(s, 70))
        whole_machines_set_filtered(s->whole, false);
}

void takeover_run_storm(const struct stage *s)
{
    static const int64_t pauses_ms[] = {5, 200, 800, 2500};
    if (happens(s, 80))
        takeover_set_up_tie_breaker(s);
    s->whole->link.gateway_losses = happens(s, 70) ? 0 : 6;
    s->whole->world->profile.flush_us = happens(s, 50) ? 1000 : 20000;
    for (int step = 0; step < STORM_STEPS && s->whole->world->violated == NULL; step++) {
        struct whole_controller *c = happens(s, 50) ? s->near : s->far;
        if (happens(s, 45)) {
            strike(s, c);
        } else {
            repair(s, c);
            stage_run_for(s, REPAIRED_MS);
        }
        int64_t pause_ms = pauses_ms[stage_between(s, 0, 3)];
        stage_run_for(s,
                      stage_between(s, 0, s->whole->profile.has_fences ? 4 * pause_ms : pause_ms));
    }
}
