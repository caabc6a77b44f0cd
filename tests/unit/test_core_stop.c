/* The long leases that a controller asks for when its stop leaves no leader. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

enum { LEASE_MS = 1000, STOP_MS = 300000 };

static struct bench b;
static struct draft draft;

static struct vip *vip(void)
{
    return core_vip(b.core, 0);
}

static void setup(void)
{
    draft = draft_pair();
    draft.guarded_lease_ms = LEASE_MS;
    bench_open(&b, &draft);
    bench_guard(&b, "n1", GUARD_NFT);
    bench_guard(&b, "n2", GUARD_NFT);
    bench_settle(&b);
}

static void teardown(void)
{
    bench_close(&b);
}

static void stop(uint32_t controller, uint32_t lease_ms)
{
    struct fact fact = {.kind = FACT_PRESENCE, .presence = {.controller = controller, .text = ""}};
    fact.presence.is_there = fact.presence.is_stopping = true;
    fact.presence.stop_lease_ms = lease_ms;
    bench_take(&b, fact);
}

static void expect_lease(uint32_t lease_ms)
{
    ck_assert_int_eq(vip()->phase, VIP_GRANTED);
    ck_assert_uint_eq(vip()->granted_lease_ms, lease_ms);
    ck_assert_uint_gt(vip()->wait_ms, STOP_MS);
    bench_done(&b, ORDER_HOLD, "n1");
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

TEST(test_leases_are_long_until_the_controller_is_back_or_absent, .rows = 2)
{
    stop(2, STOP_MS);
    expect_lease(STOP_MS);
    bench_presence(&b, 2, _i == 0, 7);
    expect_lease(LEASE_MS);
    ck_assert_uint_lt(vip()->wait_ms, (uintmax_t)2 * LEASE_MS);
}

TEST(test_a_stop_that_leaves_a_leader_changes_nothing)
{
    stop(2, 0);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
    ck_assert_uint_eq(vip()->granted_lease_ms, LEASE_MS);
}

TEST(test_a_lease_is_never_shortened_or_unbounded)
{
    stop(2, LEASE_MS / 2);
    ck_assert_uint_eq(vip()->granted_lease_ms, LEASE_MS);
    stop(2, UINT32_MAX);
    expect_lease(LEASE_MAX_MS);
}

TEST(test_a_holder_that_is_lost_meanwhile_is_waited_out)
{
    stop(2, STOP_MS);
    expect_lease(STOP_MS);
    bench_presence(&b, 2, true, 7);
    ck_assert_int_gt(vip_patience_ms(b.core, vip()), STOP_MS - LEASE_MS);
}

TEST(test_the_fast_profile_does_not_shorten_it)
{
    b.core->calm_ms = 60000;
    vip()->short_lease_ms = FAST_LEASE_MS;
    stop(2, STOP_MS);
    ck_assert_uint_eq(profile_short_lease_ms(b.core, vip()), 0);
}

TEST(test_it_survives_a_snapshot)
{
    stop(2, STOP_MS);
    void *bytes = malloc(snapshot_size(b.core));
    struct core *restored = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(restored, bytes, snapshot_write(b.core, bytes)));
    ck_assert(restored->controllers[1].is_stopping);
    ck_assert_uint_eq(restored->controllers[1].stop_lease_ms, STOP_MS);
    free(restored);
    free(bytes);
}

TEST(test_earlier_rules_ignore_it)
{
    b.core->rules = RULES_STOP_LEASE - 1;
    stop(2, STOP_MS);
    ck_assert_uint_eq(vip()->granted_lease_ms, LEASE_MS);
}

SUITE(.setup = setup, .teardown = teardown);
