/* The fast profile: its fallback, and moves after short leases. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/rules/profile.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

enum { CALM_MS = 60000, LEASE_MS = 1000 };

static struct bench b;

static void select_profile(struct core *core)
{
    core->calm_ms = CALM_MS;
    core_vip(core, 0)->short_lease_ms = FAST_LEASE_MS;
}

static struct draft draft_of(bool is_fast)
{
    struct draft draft = draft_pair();
    draft.guarded_lease_ms = LEASE_MS;
    draft.adjust = is_fast ? select_profile : NULL;
    return draft;
}

static struct vip *vip(void)
{
    return core_vip(b.core, 0);
}

static void setup(void)
{
    struct draft draft = draft_of(true);
    bench_open(&b, &draft);
    bench_guard(&b, "n1", GUARD_NFT);
    bench_guard(&b, "n2", GUARD_NFT);
    bench_settle(&b);
}

static void teardown(void)
{
    bench_close(&b);
}

static void overload(void)
{
    bench_take(&b, (struct fact){.kind = FACT_OVERLOAD, .overload = {1, "it was late"}});
}

static void expire_short_leases(void)
{
    struct fact fact = {.kind = FACT_REACH, .reach = {1, "n1", false, GUARD_UNTOLD, "silent", ""}};
    fact.reach.has_expired = true;
    bench_take(&b, fact);
    bench_wait(&b, 1);
}

TEST(test_the_grant_keeps_the_default_lease)
{
    ck_assert_uint_eq(profile_short_lease_ms(b.core, vip()), FAST_LEASE_MS);
    ck_assert_uint_eq(vip()->granted_lease_ms, LEASE_MS);
    ck_assert_uint_gt(vip()->wait_ms, LEASE_MS);
}

TEST(test_a_fallback_lasts_until_it_was_calm)
{
    overload();
    ck_assert(bench_told(&b, EVENT_PROFILE, "falling back"));
    bench_wait(&b, CALM_MS - 1);
    overload();
    ck_assert(!bench_told(&b, EVENT_PROFILE, "falling back"));
    ck_assert_int_le(core_next_deadline(b.core), b.at_ms + CALM_MS);
    bench_wait(&b, CALM_MS - 1);
    ck_assert(!profile_is_active(b.core));
    bench_wait(&b, 1);
    ck_assert(profile_is_active(b.core));
    ck_assert(bench_told(&b, EVENT_PROFILE, "returning"));
}

TEST(test_a_fallback_survives_a_policy_and_a_snapshot)
{
    struct draft fast = draft_of(true), plain = draft_of(false);
    overload();
    ck_assert(bench_adopt(&b, &fast));
    void *bytes = malloc(snapshot_size(b.core));
    struct core *restored = draft_core(&fast, 0, 0);
    ck_assert(snapshot_read(restored, bytes, snapshot_write(b.core, bytes)));
    ck_assert(!profile_is_active(restored));
    free(restored);
    free(bytes);
    ck_assert(bench_adopt(&b, &plain));
    ck_assert_int_eq(b.core->fallback.until_ms, 0);
}

TEST(test_the_move_begins_when_short_leases_have_expired)
{
    expire_short_leases();
    ck_assert_int_eq(vip()->phase, VIP_RELEASING);
    bench_wait(&b, 10 * LEASE_MS);
    ck_assert_int_eq(vip()->phase,
                     VIP_RELEASING); /* only the actor knows when the end is certain */
}

TEST(test_otherwise_it_waits_for_the_granted_lease)
{
    bench_reach(&b, "n1", false);
    bench_wait(&b, FAST_LEASE_MS);
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

TEST(test_a_short_lease_that_expired_does_not_double_the_granted_one)
{
    overload();
    bench_tell(&b, ORDER_HOLD, vip()->order, vip()->name, "n1", RESULT_ENDED);
    ck_assert_uint_eq(vip()->granted_lease_ms, LEASE_MS);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_wait(&b, LEASE_MS);
    bench_tell(&b, ORDER_HOLD, vip()->order, vip()->name, "n1", RESULT_ENDED);
    ck_assert_uint_eq(vip()->granted_lease_ms, 2 * LEASE_MS);
}

TEST(test_earlier_rules_ignore_it)
{
    b.core->rules = RULES_SAFE - 1;
    ck_assert_uint_eq(profile_short_lease_ms(b.core, vip()), 0);
    overload();
    ck_assert_int_eq(b.core->fallback.until_ms, 0);
    expire_short_leases();
    ck_assert_int_eq(vip()->phase, VIP_HELD);
}

SUITE(.setup = setup, .teardown = teardown);
