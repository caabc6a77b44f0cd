/* Many services, each with one address, two members and a check.
 *
 *   crowd           20 to 100 services for each node, and a few faults of nodes and of the leader
 *   crowd_failover  measures one failover, with CROWD_ADDRESSES on CROWD_NODES from the
 * environment; with CROWD_CHARGED, processor time counts as virtual time
 *
 * The tables of whole_check.c and whole_node.c have room for a few objects only. Here ONE-HOLDER,
 * GRANT-FIRST, WAIT-OUT, LEADER-FRESH and LIVENESS are checked. All nodes run the logic of
 * ephor-node; some answer late and without that name, so that leaders treat them like the shell. */
#include "actions/node/holder_await.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "tests/sim/whole_ports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    SECOND_US = 1000000,
    WELL_WITHIN_S = 120,
    INTERVAL_S = 5, /* of the checks */
    FAULTS = 4,
    ADDRESSES_MAX = 60000,
    MEMBERS = 2,
};

struct crowd_address {
    struct whole_node *holder;  /* that answered for it last; NULL: none did */
    struct whole_node *grantee; /* by the log; NULL: it is free */
};

struct whole_crowd {
    uint64_t index;        /* of the newest entry that a controller has applied */
    int64_t last_taken_us; /* when an address began to answer on another node than before */
    struct crowd_address addresses[]; /* by number */
};

/* ---- the policy */

__attribute__((format(printf, 2, 3))) static char *text(struct whole *whole, const char *format,
                                                        ...)
{
    char *to = whole_alloc(whole, ADDRESS_SIZE);
    va_list args;
    va_start(args, format);
    vsnprintf(to, ADDRESS_SIZE, format, args);
    va_end(args);
    return to;
}

static void add_node(struct whole *whole, Ephor__Policy *policy)
{
    Ephor__Node *node = policy->nodes[policy->n_nodes++] = whole_alloc(whole, sizeof(*node));
    ephor__node__init(node);
    node->name = text(whole, "n%zu", policy->n_nodes);
    node->address = text(whole, "10.1.0.%zu", policy->n_nodes);
    node->user = text(whole, "root");
    node->port = 22;
    node->connect_timeout_ms = 3000;
}

static void add_member(struct whole *whole, Ephor__Policy *policy, uint32_t node, uint32_t priority)
{
    Ephor__Check *check = policy->checks[policy->n_checks++] = whole_alloc(whole, sizeof(*check));
    ephor__check__init(check);
    check->id = text(whole, "s%zu/n%u/c", policy->n_services, node + 1);
    check->name = text(whole, "c");
    check->kind = EPHOR__CHECK_KIND__TCP;
    check->scope = EPHOR__SCOPE__MEMBER;
    check->target = (uint32_t)policy->n_members;
    check->interval_ms = 1000 * INTERVAL_S;
    check->timeout_ms = 1000;
    check->retry_ms = 250;
    check->fall = check->rise = 2;
    check->failover = check->confirm = check->stagger = true;
    Ephor__Member *member = whole_alloc(whole, sizeof(*member));
    ephor__member__init(member);
    member->service = (uint32_t)policy->n_services - 1;
    member->node = node;
    member->priority = priority;
    policy->members[policy->n_members++] = member;
}

/* The services of a node have their standbys on all other nodes. */
static void add_service(struct whole *whole, Ephor__Policy *policy)
{
    uint32_t i = (uint32_t)policy->n_services, nodes = (uint32_t)policy->n_nodes;
    PRE(nodes >= MEMBERS);
    Ephor__Service *s = policy->services[policy->n_services++] = whole_alloc(whole, sizeof(*s));
    ephor__service__init(s);
    s->name = text(whole, "s%u", i + 1);
    s->run = EPHOR__RUN_MODE__EVERYWHERE;
    s->restart_tries = s->restart_budget = 1;
    s->moves_max = 6;
    s->restart_window_ms = s->moves_window_ms = 20000;
    add_member(whole, policy, i % nodes, 100);
    add_member(whole, policy, (i + 1 + i / nodes % (nodes - 1)) % nodes, 50);
    Ephor__Vip *vip = policy->vips[policy->n_vips++] = whole_alloc(whole, sizeof(*vip));
    ephor__vip__init(vip);
    vip->name = text(whole, "v%u", i + 1);
    vip->address = whole_alloc(whole, ADDRESS_SIZE);
    kernel_address_text(&(struct kernel){.is_v6 = whole->profile.is_v6}, (int32_t)i + 1,
                        vip->address);
    vip->interface = text(whole, "eth0");
    vip->service = i;
    vip->lease_ms = whole->profile.lease_ms;
    vip->guarded_lease_ms = whole->profile.guarded_lease_ms;
}

ProtobufCBinaryData whole_crowd_pack_policy(struct whole *whole)
{
    size_t count = (size_t)whole->profile.crowd_vips, size = count * sizeof(void *);
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    policy.version = 1;
    policy.name = text(whole, "crowd");
    policy.nodes = whole_alloc(whole, WHOLE_CROWD_NODES * sizeof(void *));
    policy.services = whole_alloc(whole, size);
    policy.vips = whole_alloc(whole, size);
    policy.members = whole_alloc(whole, MEMBERS * size);
    policy.checks = whole_alloc(whole, MEMBERS * size);
    while (policy.n_nodes < (size_t)whole->profile.nodes)
        add_node(whole, &policy);
    while (policy.n_services < count)
        add_service(whole, &policy);
    return policy_pack(&policy);
}

/* ---- the invariants */

static bool answers(struct whole_node *node, int32_t number)
{
    return node != NULL && !node->is_down && kernel_answers(whole_kernel_of(node), number);
}

void whole_crowd_check(struct whole_node *node, const struct holder *holder)
{
    struct whole *whole = node->whole;
    FOR_EACH_LEASE (holder, lease) {
        int32_t number = kernel_number_of(&node->kernel, lease);
        struct whole_node **last = &whole->crowd->addresses[number].holder;
        if (!kernel_answers(&node->kernel, number))
            continue;
        if (whole->profile.scenario == WHOLE_CROWD &&
            whole->crowd->addresses[number].grantee != node)
            sim_broken(whole->world, "GRANT-FIRST",
                       "%s answers for v%d, which is not granted to it", node->name, number);
        if (*last == node)
            continue;
        if (answers(*last, number))
            sim_broken(whole->world, "ONE-HOLDER", "%s and %s answer for v%d", (*last)->name,
                       node->name, number);
        *last = node;
        whole->crowd->last_taken_us = whole->world->now_us;
        whole->totals->grants++;
    }
}

/* To look at all addresses after each entry would spoil a measurement. */
void whole_crowd_check_applied(struct whole *whole, const struct machine *machine)
{
    if (whole->profile.scenario != WHOLE_CROWD || machine->index <= whole->crowd->index ||
        machine->core == NULL)
        return;
    whole->crowd->index = machine->index;
    for (int32_t number = 1; number <= whole->profile.crowd_vips; number++) {
        struct crowd_address *address = &whole->crowd->addresses[number];
        int32_t holder = core_vip(machine->core, number - 1)->holder;
        address->grantee = holder == NONE ? NULL : &whole->nodes[holder];
        if (address->holder != address->grantee && answers(address->holder, number))
            sim_broken(whole->world, "WAIT-OUT", "v%d is taken from %s, which has it", number,
                       address->holder->name);
    }
}

static bool is_well(struct whole *whole, int32_t number, const struct whole_node *except)
{
    struct whole_controller *leader = whole_leader(whole);
    struct whole_node *holder = whole->crowd->addresses[number].holder;
    if (leader == NULL || holder == except || !answers(holder, number))
        return false;
    const struct core *core = whole_machine_of(leader)->core;
    const struct vip *vip = core_vip(core, number - 1);
    return vip->phase == VIP_HELD && vip->holder == holder->index &&
           core_service(core, vip->service)->phase == PHASE_STEADY;
}

/* Runs until all addresses are held on other nodes than `except`, and the log has that. */
static void get_well(struct whole *whole, const struct whole_node *except)
{
    struct sim_world *world = whole->world;
    int64_t until_us = world->now_us + WELL_WITHIN_S * (int64_t)SECOND_US;
    for (int32_t number = 1; number <= whole->profile.crowd_vips && world->violated == NULL;) {
        if (is_well(whole, number, except)) {
            number++;
            continue;
        }
        if (world->now_us >= until_us)
            sim_broken(world, "LIVENESS", "v%d is not held after %d s", number, WELL_WITHIN_S);
        sim_world_run_until(world, world->now_us + SECOND_US / 100);
        number = 1;
    }
}

/* ---- the scenarios */

static int32_t number_from(const char *variable, int32_t most, int32_t fallback)
{
    const char *value = getenv(variable);
    int64_t number = fallback;
    if (value != NULL && !text_parse_int(value, 2, most, &number)) {
        fprintf(stderr, "whole: %s must be a number from 2 to %d\n", variable, most);
        exit(2);
    }
    return (int32_t)number;
}

void whole_crowd_choose(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_profile *p = &whole->profile;
    whole_profile_quiet(whole);
    whole->world->profile.log_max = 1 << 17;
    /* Entries between snapshots; a measurement has none. */
    whole->world->profile.threshold = p->scenario == WHOLE_CROWD ? 256 : 1 << 15;
    p->vips = 0;
    p->has_one_network = p->scenario != WHOLE_CROWD || sim_percent(random, 50);
    if (p->scenario == WHOLE_CROWD) {
        p->nodes = (int32_t)sim_between(random, 2, 3);
        p->crowd_vips = p->nodes * (int32_t)sim_between(random, 20, 100);
        p->is_v6 = sim_percent(random, 50); /* Many of these get longer lifetimes. */
        p->guard = sim_percent(random, 75) ? 100 : 50;
    } else {
        p->programs = 100;
        p->nodes = number_from("CROWD_NODES", WHOLE_CROWD_NODES, WHOLE_CROWD_NODES);
        p->crowd_vips = number_from("CROWD_ADDRESSES", ADDRESSES_MAX, 500);
    }
    p->node_vips_max = MEMBERS * (p->crowd_vips / p->nodes + p->nodes);
    whole->crowd = whole_alloc(whole, sizeof(*whole->crowd) + (size_t)(p->crowd_vips + 1) *
                                                                  sizeof(struct crowd_address));
}

static void run_for(struct whole *whole, int64_t us)
{
    sim_world_run_until(whole->world, whole->world->now_us + us);
}

/* Each fault ends before the next one begins, while addresses may still be moving. */
static void strike(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_node *node = whole_some_node(whole);
    struct whole_controller *leader = whole_some_controller(whole);
    uint64_t kind = sim_below(random, 5);
    if (kind == 0)
        whole_node_crash(node);
    else if (kind == 1)
        whole_ask(leader, (struct whole_request){.verb = VERB_MAINTENANCE_ON, .node = node});
    else if (kind == 2)
        whole_split_rack(whole, node);
    else
        whole_cut_off(node, kind == 3);
    if (sim_percent(random, 25))
        sim_server_crash(whole->world, leader->server, SECOND_US);
    run_for(whole, sim_between(random, SECOND_US / 2, 6 * (int64_t)SECOND_US));
    whole_heal_racks(whole);
    if (node->is_down)
        whole_node_boot(node);
    whole_ask(leader, (struct whole_request){.verb = VERB_MAINTENANCE_OFF, .node = node});
    run_for(whole, sim_between(random, 0, 6 * (int64_t)SECOND_US));
}

/* A node loses SSH and one of its partners. What it cannot keep has to move, although another
 * partner goes on promising the rest. */
static void lose_partner(struct whole *whole)
{
    struct whole_node *node = whole_some_node(whole);
    node->is_ssh_cut = true;
    whole->cut_between[node->index][(node->index + 1) % whole->profile.nodes] = true;
    run_for(whole, 5 * (int64_t)SECOND_US);
    get_well(whole, NULL);
    whole_ports_heal(whole);
}

static void print_time(const char *name, struct process *process)
{
    printf("%s %.1f ms (longest step %.1f ms)", name, (double)process->spent_ns / 1e6,
           (double)process->longest_ns / 1e6);
    process->spent_ns = process->longest_ns = 0;
}

static void print_times(struct whole_controller *leader)
{
    print_time("    processor time of the leader: quorum", &leader->quorum);
    print_time(", actor", &leader->actor);
    putchar('\n');
}

static void measure_failover(struct whole *whole, const char *how)
{
    struct whole_controller *leader = whole_leader(whole);
    struct whole_node *node = whole->crowd->addresses[1].holder;
    uint64_t grants = whole->totals->grants, index = whole_machine_of(leader)->index;
    int64_t began_us = whole->world->now_us;
    whole->is_timed = true;
    whole_cut_off(node, true);
    get_well(whole, node);
    whole->is_timed = whole->is_charged = false;
    printf("  a node is cut off, and %s: %llu addresses move in %lld ms, with %llu entries\n", how,
           (unsigned long long)(whole->totals->grants - grants),
           (long long)(whole->crowd->last_taken_us - began_us) / 1000,
           (unsigned long long)(whole_machine_of(leader)->index - index));
    print_times(leader);
}

static void measure(struct whole *whole)
{
    printf("%d addresses on %d nodes\n  a second at rest\n", whole->profile.crowd_vips,
           whole->profile.nodes);
    whole->is_timed = true;
    run_for(whole, SECOND_US);
    print_times(whole_leader(whole));
    whole->is_charged = getenv("CROWD_CHARGED") != NULL;
    measure_failover(whole,
                     whole->is_charged ? "steps take their processor time" : "steps take no time");
}

void whole_crowd_run(struct whole *whole)
{
    get_well(whole, NULL);
    run_for(whole, (INTERVAL_S + 1) * (int64_t)SECOND_US); /* All standbys are checked. */
    if (whole->world->violated != NULL)
        return;
    if (whole->profile.scenario == WHOLE_CROWD_FAILOVER) {
        measure(whole);
        return;
    }
    if (whole->profile.programs == 100 && whole->profile.nodes > 2)
        lose_partner(whole);
    whole->is_responsive = false;
    for (int i = 0; i < FAULTS && whole->world->violated == NULL; i++)
        strike(whole);
    sim_world_calm(whole->world);
    whole_fault_end_all(whole);
    get_well(whole, NULL);
}
