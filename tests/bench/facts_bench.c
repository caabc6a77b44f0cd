/* What it costs to take up what checkers say, with few and with many services: when they are first
 * looked at, when nothing is new, and when all fail. A mass outage is when it matters. One machine
 * (machine/machine.h), no processes; facts of four opinions each, 12 ms of core time apart.
 *
 *   facts_bench [SERVICES...] */
#include "orchestrator/machine/machine.h"

#include "tests/bench/result.h"
#include "tests/harness/leader.h"
#include "tests/unit/big_policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { PER_FACT = 4, STEP_MS = 12, STRIDE = 7919 /* a prime: neighbours do not fail together */ };

struct bench {
    struct machine machine;
    struct effects effects;
    uint64_t index;
    int64_t at_ms;
    uint32_t checks;
    int64_t worst_us;
};

static int64_t now_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void commit(void *data, Ephor__Fact *fact)
{
    struct bench *b = data;
    fact->at_ms = fact->wall_ms = b->at_ms;
    machine_take(&b->machine, ++b->index, 1, fact, &b->effects, NULL);
}

static void apply(struct bench *b, Ephor__Fact *fact)
{
    int64_t begin_us = now_us();
    commit(b, fact);
    leader_log_steps(&b->machine, commit, b);
    int64_t us = now_us() - begin_us;
    b->worst_us = us > b->worst_us ? us : b->worst_us;
}

static void say(struct bench *b, uint32_t first, Ephor__State state, Ephor__Cause cause)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__OpinionChange changes[PER_FACT], *pointers[PER_FACT];
    for (uint32_t i = 0; i < PER_FACT; i++) {
        pointers[i] = &changes[i];
        ephor__opinion_change__init(&changes[i]);
        changes[i].check = (uint32_t)((uint64_t)(first + i) * STRIDE % b->checks);
        changes[i].state = state;
        changes[i].cause = cause;
        changes[i].text = (char *)(uintptr_t)"what it said";
    }
    opinions.controller = 1;
    opinions.policy_index = b->machine.policy_index;
    opinions.changes = pointers;
    opinions.n_changes = PER_FACT;
    fact.body_case = EPHOR__FACT__BODY_OPINIONS;
    fact.opinions = &opinions;
    apply(b, &fact);
}

static void tick(struct bench *b)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Tick message = EPHOR__TICK__INIT;
    fact.body_case = EPHOR__FACT__BODY_TICK;
    fact.tick = &message;
    if (core_next_look(b->machine.core) <= b->at_ms)
        apply(b, &fact);
}

/* Returns the microseconds of processor time for each fact. */
static double all_say(struct bench *b, const char *what, Ephor__State state, Ephor__Cause cause)
{
    int64_t begin_us = now_us();
    uint32_t facts = b->checks / PER_FACT;
    b->worst_us = 0;
    for (uint32_t i = 0; i < facts; i++) {
        b->at_ms += STEP_MS;
        say(b, i * PER_FACT, state, cause);
        tick(b);
    }
    double fact_us = (double)(now_us() - begin_us) / facts;
    printf("  %-26s %8.1f us a fact, the worst %7.1f ms\n", what, fact_us,
           (double)b->worst_us / 1000);
    return fact_us;
}

/* As in a real cluster, the seats are known and the newest rules apply. */
static void take_seat(struct bench *b)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Seat seat = EPHOR__SEAT__INIT, *seats = &seat;
    Ephor__ControllerList list = EPHOR__CONTROLLER_LIST__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    seat.seat = presence.controller = 1;
    seat.name = (char *)(uintptr_t)"c1";
    seat.looks = seat.votes = presence.there = true;
    list.seats = &seats;
    list.n_seats = 1;
    fact.body_case = EPHOR__FACT__BODY_CONTROLLER_LIST;
    fact.controller_list = &list;
    apply(b, &fact);
    presence.run = 1;
    presence.rules = core_rules_max;
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    apply(b, &fact);
}

static void open_with(struct bench *b, const Ephor__Policy *policy)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    Ephor__Reach reach = EPHOR__REACH__INIT;
    adopted.policy.len = ephor__policy__get_packed_size(policy);
    adopted.policy.data = malloc(adopted.policy.len);
    ephor__policy__pack(policy, adopted.policy.data);
    adopted.digest = (char *)(uintptr_t)"1";
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    apply(b, &fact);
    free(adopted.policy.data);
    leader.controller = reach.controller = 1;
    leader.name = (char *)(uintptr_t)"c1";
    fact.body_case = EPHOR__FACT__BODY_LEADER;
    fact.leader = &leader;
    apply(b, &fact);
    take_seat(b);
    reach.reachable = true;
    fact.body_case = EPHOR__FACT__BODY_REACH;
    fact.reach = &reach;
    for (size_t i = 0; i < policy->n_nodes; i++) {
        reach.node = policy->nodes[i]->name;
        apply(b, &fact);
    }
}

static void measure(size_t services)
{
    static struct bench b;
    Ephor__Policy *policy = big_policy(services, false);
    b = (struct bench){.at_ms = 1000, .checks = (uint32_t)policy->n_checks};
    machine_init(&b.machine);
    open_with(&b, policy);
    printf("%zu services, %u checks, rules %u:\n", services, b.checks, b.machine.core->rules);
    all_say(&b, "first looked at", EPHOR__STATE__STATE_OK, EPHOR__CAUSE__CAUSE_NONE);
    all_say(&b, "well as before", EPHOR__STATE__STATE_OK, EPHOR__CAUSE__CAUSE_NONE);
    result_add(all_say(&b, "refused, one by one", EPHOR__STATE__STATE_CRITICAL,
                       EPHOR__CAUSE__CAUSE_REFUSED),
               "outage %zu", services);
    all_say(&b, "refused as before", EPHOR__STATE__STATE_CRITICAL, EPHOR__CAUSE__CAUSE_REFUSED);
    all_say(&b, "well again, one by one", EPHOR__STATE__STATE_OK, EPHOR__CAUSE__CAUSE_NONE);
    all_say(&b, "silent, one by one", EPHOR__STATE__STATE_CRITICAL, EPHOR__CAUSE__CAUSE_SILENT);
    machine_close(&b.machine);
    ephor__policy__free_unpacked(policy, NULL);
}

int main(int argc, char **argv)
{
    static const size_t sizes[] = {500, 5000, 50000};
    for (int i = 1; i < argc; i++)
        measure((size_t)strtoul(argv[i], NULL, 10));
    for (size_t i = 0; argc == 1 && i < sizeof(sizes) / sizeof(sizes[0]); i++)
        measure(sizes[i]);
    return 0;
}
