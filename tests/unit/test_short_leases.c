/* When the actor gives short leases, and how long it waits for them. */
#include "tests/unit/actor_fixture.h"

#include "orchestrator/actor/lease_short.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "tests/harness/harness.h"

static void set_up_held(void)
{
    set_up();
    open_lease();
    actor.short_until_ms = actor.fresh_until_ms;
    node.short_leases.is_prepared = true;
    pending.acquire = false;
    pending.is_held = pending.guarded = true;
    pending.lease_ms = 1000;
    pending.short_lease_ms = FAST_LEASE_MS;
}

static void tear_down_held(void)
{
    close_lease();
    tear_down();
}

TEST(test_it_waits_for_what_the_lines_gave)
{
    lease_sender_beat(&node);
    wait_sent("~10.0.0.1@eth0/5020");
    ck_assert_int_eq(promised()->end_ms, node.received_ms + lease_wait_ms(FAST_LEASE_MS, true));
    actor.short_until_ms = 0;
    lease_sender_beat(&node);
    wait_sent("~10.0.0.1@eth0/5100");
    int64_t end_ms = node.received_ms + lease_wait_ms(1000, true);
    actor.short_until_ms = actor.fresh_until_ms;
    node.received_ms = end_ms - 1000;
    lease_sender_beat(&node);
    wait_sent("~10.0.0.1@eth0/5020");
    ck_assert_int_eq(promised()->end_ms, end_ms);
}

TEST(test_a_slow_answer_is_an_overload)
{
    lease_sender_beat(&node);
    clock_advance(FAST_LEASE_MS / 2);
    hear_held("10.0.0.1@eth0");
    ck_assert_ptr_nonnull(strstr(actor.overload, "n1 took"));
    ck_assert_uint_eq(short_lease_choose(&node), 0);
}

TEST(test_a_node_that_acquires_gets_the_granted_lease)
{
    ck_assert_uint_eq(short_lease_choose(&node), FAST_LEASE_MS);
    pending.acquire = true;
    ck_assert_uint_eq(short_lease_choose(&node), 0);
}

TEST(test_a_silent_node_is_reported_when_its_leases_expire)
{
    node.sent_ms = now_mono_ms() - FAST_LEASE_MS;
    node.short_leases.sent_ms = FAST_LEASE_MS;
    node.short_leases.until_ms = now_mono_ms() + FRESH_MS;
    short_lease_check(&node);
    ck_assert_ptr_null(actor.reports);
    node.short_leases.until_ms = now_mono_ms();
    short_lease_check(&node);
    ck_assert(actor.reports->fact->reach->short_leases_expired);
    hear_held("10.0.0.1@eth0");
    ck_assert(actor.reports->fact->reach->reachable);
}

SUITE(.setup = set_up_held, .teardown = tear_down_held);
