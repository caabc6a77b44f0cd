/* Adopting a large policy: state goes over by name whatever the order, and in no time. */
#include "orchestrator/machine/machine.h"
#include "orchestrator/machine/policy/policy_pack.h"

#include "tests/harness/comparisons.h"
#include "tests/harness/harness.h"
#include "tests/unit/big_policy.h"

#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

enum { SERVICES = 5000, COMPARISONS_PER_CHECK_MAX = 20 };

static struct machine machine;
static struct effects effects;
static uint64_t next_index;

static void setup(void)
{
    machine_init(&machine);
    next_index = 0;
}

static void teardown(void)
{
    machine_close(&machine);
}

static void apply_fact(const Ephor__Fact *fact)
{
    size_t size = ephor__fact__get_packed_size(fact);
    uint8_t *bytes = malloc(size + 1);
    ephor__fact__pack(fact, bytes);
    machine_apply(&machine, ++next_index, 1, bytes, size, &effects, NULL);
    free(bytes);
}

/* Returns how many texts were compared. policy is taken. */
static int64_t adopt(Ephor__Policy *policy, char *digest)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    adopted.policy = policy_pack(policy);
    ephor__policy__free_unpacked(policy, NULL);
    adopted.digest = digest;
    fact.at_ms = 1000;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    comparisons = 0;
    apply_fact(&fact);
    free(adopted.policy.data);
    ck_assert_msg(effects.has_reply && effects.is_accepted, "%s", effects.reply);
    return comparisons;
}

/* Controller 1 about the checks from `first` on: each has its own evidence. */
static void say(int32_t first, int32_t count)
{
    static char texts[64][32];
    Ephor__OpinionChange changes[64], *pointers[64];
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    opinions.controller = 1;
    opinions.policy_index = machine.policy_index;
    for (int32_t i = 0; i < count; i++) {
        ephor__opinion_change__init(pointers[i] = &changes[i]);
        snprintf(texts[i], sizeof(texts[i]), "evidence %d", first + i);
        changes[i].check = (uint32_t)(first + i);
        changes[i].text = texts[i];
        changes[i].state = first + i == 7 ? EPHOR__STATE__STATE_WARNING : EPHOR__STATE__STATE_OK;
    }
    opinions.changes = pointers;
    opinions.n_changes = (size_t)count;
    fact.at_ms = 2000;
    fact.body_case = EPHOR__FACT__BODY_OPINIONS;
    fact.opinions = &opinions;
    apply_fact(&fact);
}

TEST(test_a_large_policy_is_adopted_in_no_time)
{
    char seventh[ID_SIZE];
    adopt(big_policy(SERVICES, false), "a");
    for (int32_t i = 0; i < 256; i += 64)
        say(i, 64);
    text_copy(seventh, sizeof(seventh), core_check_id(machine.core, core_check(machine.core, 7)));
    int64_t same = adopt(big_policy(SERVICES, false), "b");
    int64_t turned = adopt(big_policy(SERVICES, true), "c");
    int32_t known = 0, found = NONE;
    for (int32_t i = 0; i < core_check_count(machine.core); i++) {
        known += core_check(machine.core, i)->is_known;
        if (strcmp(core_check_id(machine.core, core_check(machine.core, i)), seventh) == 0)
            found = i;
    }
    ck_assert_int_eq(known, 256);
    ck_assert_int_gt(found, 7);
    ck_assert_str_eq(core_check_more(machine.core, core_check(machine.core, found))->text,
                     "evidence 7");
    ck_assert_int_eq(core_check(machine.core, found)->verdict, STATE_WARNING);
    int64_t checks = core_check_count(machine.core);
    ck_assert_int_ge(turned, checks);
    ck_assert_int_lt(turned, checks * COMPARISONS_PER_CHECK_MAX);
    ck_assert_int_lt(same, checks * COMPARISONS_PER_CHECK_MAX);
}

TEST(test_every_name_is_found)
{
    adopt(big_policy(300, true), "a");
    const struct core *core = machine.core;
    for (int32_t i = 0; i < core_service_count(core); i++)
        ck_assert_int_eq(core_find_service(core, service_name(core_service(core, i))), i);
    for (int32_t i = 0; i < core_node_count(core); i++)
        ck_assert_int_eq(core_find_node(core, core_node(core, i)->name), i);
    ck_assert_int_eq(core_find_service(core, "service-300"), NONE);
    ck_assert_int_eq(core_find_service(core, ""), NONE);
    ck_assert_int_eq(core_find_node(core, "n21"), NONE);
}

static Ephor__Policy *with_addresses(Ephor__Policy *policy)
{
    policy->vips = calloc(policy->n_services, sizeof(void *));
    for (size_t i = 0; i < policy->n_services; i++) {
        Ephor__Vip *vip = policy->vips[policy->n_vips++] = calloc(1, sizeof(*vip));
        ephor__vip__init(vip);
        vip->name = big_name("v", i);
        vip->address = big_name("fd00::", i);
        vip->interface = strdup("eth0");
        vip->service = (uint32_t)i;
        vip->lease_ms = 3000;
    }
    return policy;
}

static void lead(void)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    leader.controller = 1;
    fact.at_ms = 1000;
    fact.body_case = EPHOR__FACT__BODY_LEADER;
    fact.leader = &leader;
    apply_fact(&fact);
}

static void reach(char *node)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Reach body = EPHOR__REACH__INIT;
    body.node = node;
    body.reachable = true;
    fact.at_ms = 2000;
    fact.body_case = EPHOR__FACT__BODY_REACH;
    fact.reach = &body;
    apply_fact(&fact);
}

/* JOURNALED. One entry places all services of a node. */
TEST(test_the_journal_names_every_move_of_an_entry)
{
    enum { MOVES = 2 * EFFECTS_MAX };
    int moves = 0;
    adopt(with_addresses(big_policy((size_t)MOVES * BIG_NODES, false)), "a");
    lead();
    for (int32_t i = 0; i < MOVES; i++)
        say(i * BIG_NODES * BIG_MEMBERS * BIG_CHECKS, BIG_CHECKS);
    reach("n1");
    for (uint32_t i = 0; i < effects.count; i++)
        moves += effects_line(&effects, i)->event == EVENT_DECISION;
    ck_assert_int_eq(moves, MOVES);
    ck_assert_uint_eq(effects.dropped, 0);
}

#ifndef __SANITIZE_ADDRESS__ /* it takes address space as it likes */
/* The others adopt it: whoever cannot must not go on with the old one. _i: MiB that are left. */
TEST(test_without_memory_it_ends_and_refuses_nothing, .first = 3, .rows = 9, .signal = SIGABRT)
{
    Ephor__Policy *policy = big_policy(2 * SERVICES, false);
    struct rlimit limit;
    long pages = 0;
    FILE *file = fopen("/proc/self/statm", "r");
    ck_assert_int_eq(fscanf(file, "%ld", &pages), 1);
    fclose(file);
    getrlimit(RLIMIT_AS, &limit);
    limit.rlim_cur = (rlim_t)(pages * sysconf(_SC_PAGESIZE) + ((int64_t)_i << 20));
    ck_assert_int_eq(setrlimit(RLIMIT_AS, &limit), 0);
    adopt(policy, "a");
}
#endif

SUITE(.setup = setup, .teardown = teardown);
