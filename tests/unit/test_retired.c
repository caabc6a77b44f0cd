/* An address that has left the policy: whose provider is to let go of it. */
#include "orchestrator/quorum/peers/retired.h"

#include "tests/harness/harness.h"
#include "tests/unit/big_policy.h"

#include <stdlib.h>

static struct machine machine;
static struct effects effects;
static struct retired retired;
static uint64_t next_index;

static void setup(void)
{
    machine_init(&machine);
    retired = (struct retired){.policy_index = 0};
    next_index = 0;
}

static void teardown(void)
{
    retired_close(&retired);
    machine_close(&machine);
}

/* Another policy: one address under this name, with this program as provider; NULL: none. */
static void adopt(const char *name, const char *address, const char *program)
{
    char digest[16];
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__Provider provider = EPHOR__PROVIDER__INIT;
    Ephor__Vip vip = EPHOR__VIP__INIT, *vips = &vip;
    Ephor__Policy *policy = big_policy(1, false);
    char *argv[] = {(char *)(uintptr_t)program};
    bool is_adopted;
    provider.argv = argv;
    provider.n_argv = 1;
    provider.timeout_ms = 1000;
    vip.name = (char *)(uintptr_t)name;
    vip.address = (char *)(uintptr_t)address;
    vip.interface = "eth0";
    vip.lease_ms = 3000;
    vip.provider = program == NULL ? NULL : &provider;
    policy->vips = &vips;
    policy->n_vips = 1;
    adopted.policy.len = ephor__policy__get_packed_size(policy);
    adopted.policy.data = malloc(adopted.policy.len);
    ephor__policy__pack(policy, adopted.policy.data);
    policy->vips = NULL;
    policy->n_vips = 0;
    ephor__policy__free_unpacked(policy, NULL);
    text_format(digest, sizeof(digest), "d%llu", (unsigned long long)next_index);
    adopted.digest = digest;
    fact.at_ms = fact.wall_ms = 1000;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    size_t size = ephor__fact__get_packed_size(&fact);
    uint8_t *bytes = malloc(size);
    ephor__fact__pack(&fact, bytes);
    machine_apply(&machine, ++next_index, 1, bytes, size, &effects, &is_adopted);
    ck_assert_msg(is_adopted, "%s", effects.reply);
    free(bytes);
    free(adopted.policy.data);
}

/* A node has the address. */
static void hold(void)
{
    core_vip(machine.core, 0)->holder = 0;
    core_vip(machine.core, 0)->phase = VIP_HELD;
}

static const char *program_of(int32_t vip)
{
    ck_assert(core_vip(machine.core, vip)->is_retired);
    const Ephor__Provider *provider = retired_provider(&retired, &machine, vip);
    return provider == NULL ? "none" : provider->argv[0];
}

TEST(the_policy_that_had_it_tells)
{
    adopt("a", "10.0.0.1", "/old");
    adopt("a", "10.0.0.1", "/new");
    hold();
    adopt("b", "10.0.0.2", "/other");
    ck_assert_str_eq(program_of(1), "/new");
    hold(); /* the second one goes before the first is released */
    adopt("c", "10.0.0.3", NULL);
    const char *first = program_of(1), *second = program_of(2);
    bool is_a_first = strcmp(core_vip(machine.core, 1)->name, "a") == 0;
    ck_assert_str_eq(is_a_first ? first : second, "/new");
    ck_assert_str_eq(is_a_first ? second : first, "/other");
}

TEST(one_without_a_provider_has_none)
{
    adopt("a", "10.0.0.1", "/old");
    adopt("a", "10.0.0.1", NULL);
    hold();
    adopt("b", "10.0.0.2", "/other");
    ck_assert_str_eq(program_of(1), "none");
}

/* The next `acquire` says where it is; a late `release` would undo that. */
TEST(an_address_with_another_name_is_not_released)
{
    adopt("a", "10.0.0.1", "/p");
    hold();
    adopt("b", "10.0.0.1", "/q");
    ck_assert_str_eq(program_of(1), "none");
    adopt("b", "10.0.0.1", NULL); /* now nobody will */
    ck_assert_str_eq(program_of(1), "/p");
}

TEST(another_controller_finds_the_same)
{
    struct errbuf e;
    size_t size;
    adopt("a", "10.0.0.1", "/p");
    hold();
    adopt("b", "10.0.0.2", NULL);
    uint8_t *bytes = machine_snapshot(&machine, &size);
    machine_close(&machine);
    ck_assert_int_eq(machine_restore(&machine, next_index, 1, bytes, size, &e), ERR_OK);
    free(bytes);
    ck_assert_str_eq(program_of(1), "/p");
}

SUITE(.setup = setup, .teardown = teardown);
