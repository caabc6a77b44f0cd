/* LEADER-FRESH and WAIT-OUT in the actor: when it may act, and when a lease has certainly ended. */
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"

enum { NOW_MS = 100000, LATER_MS, X_MS = 300 };

static struct actor actor;

WRAPPED(now_mono_ms);
int64_t __wrap_now_mono_ms(void)
{
    return NOW_MS;
}

enum { ACT = 1, EXTEND = 2, RUN = 4 };

static const struct authority {
    int may;
    int32_t fresh_until_ms, extend_until_ms, fence_until_ms;
    bool is_follower, has_no_cluster, has_old_orders, is_keeping;
} authorities[] = {
    {ACT | EXTEND | RUN, .fresh_until_ms = LATER_MS},
    {0, .fresh_until_ms = NOW_MS},
    {EXTEND, .extend_until_ms = LATER_MS},
    {0, .extend_until_ms = NOW_MS},
    {0, LATER_MS, LATER_MS, .is_follower = true},
    {0, LATER_MS, LATER_MS, .has_no_cluster = true},
    {0, LATER_MS, LATER_MS, .has_old_orders = true},
    {RUN, .fence_until_ms = LATER_MS, .is_keeping = true},
    {0, .fence_until_ms = NOW_MS, .is_keeping = true},
    {0, .fence_until_ms = LATER_MS},
};

TEST(only_a_fresh_leader_with_the_orders_of_its_term_acts, .rows = COUNT_OF(authorities))
{
    const struct authority *row = &authorities[_i];
    actor.is_leading = !row->is_follower;
    actor.is_keeping = row->is_keeping;
    actor.cluster = row->has_no_cluster ? 0 : 11;
    actor.term = 7;
    actor.orders_term = row->has_old_orders ? 6 : 7;
    actor.fresh_until_ms = row->fresh_until_ms;
    actor.extend_until_ms = row->extend_until_ms;
    actor.fence_until_ms = row->fence_until_ms;
    ck_assert_int_eq(actor_may_act(&actor), (row->may & ACT) != 0);
    ck_assert_int_eq(actor_may_extend(&actor), (row->may & EXTEND) != 0);
    ck_assert_int_eq(actor_may_run(&actor), (row->may & RUN) != 0);
}

static const struct {
    int64_t own_ms, node_ms; /* Each clock has advanced so far since the previous answer. */
    const char *boot;
    bool is_trusted, was_paused;
} clocks[] = {
    {1000, 1030, "b", true, false},  {1000, 1040, "b", false, false},
    {1000, 970, "b", true, false},   {1000, 960, "b", false, false},
    {1000, 1070, "b", false, false}, {1000, 1080, "b", false, true},
    {5000, 5000, "b", true, false},  {5010, 5010, "b", false, false},
    {1000, 1000, "c", false, false}, {1000, 9000, "c", false, false},
};

TEST(clocks_that_disagree_need_a_new_confirmation, .rows = COUNT_OF(clocks))
{
    struct actor_node node = {
        .actor = &actor, .boot = "b", .received_ms = NOW_MS - clocks[_i].own_ms};
    ck_assert(!actor_was_paused(&actor));
    actor.fresh_ms = X_MS;
    actor.confirmed_ms = NOW_MS;
    node_clock_compare(&node, clocks[_i].node_ms / 10, clocks[_i].boot);
    ck_assert_int_eq(node_clock_is_trusted(&node), clocks[_i].is_trusted);
    ck_assert_int_eq(actor_was_paused(&actor), clocks[_i].was_paused);
    actor.confirmed_ms = LATER_MS;
    ck_assert(node_clock_is_trusted(&node) && !actor_was_paused(&actor));
}

/* The leader was elected at 1000. A guarded lease of 1000 ms has ended after 1110 ms. */
static const struct ending {
    int64_t end_ms;
    int64_t dated_ms; /* The answer that dated this leader's lines came then; 0: it sent none. */
    int64_t promises_end_ms;
    uint32_t earlier_lease_ms, longest_x_ms;
    bool is_confirmed, is_bare, is_kept, is_strict, has_partner;
} endings[] = {
    {.end_ms = 1000 + X_MS + 1110},
    {1000 + 900 + 1110, .longest_x_ms = 900},
    {1000 + X_MS + 1110, .dated_ms = 1100},
    {1100 + 1110, .dated_ms = 1100, .is_confirmed = true},
    {5000 + 1110, .dated_ms = 5000},
    {5000 + 1010 + 1625, .dated_ms = 5000, .is_bare = true},
    {5000 + 3130, .dated_ms = 5000, .earlier_lease_ms = 3000},
    {5000 + 1110, .dated_ms = 5000, .earlier_lease_ms = 3000, .is_confirmed = true},
    {INT64_MAX, .dated_ms = 5000, .is_kept = true},
    {INT64_MAX, .dated_ms = 5000, .is_strict = true},
    {INT64_MAX, .dated_ms = 5000, .has_partner = true},
    {6000 + 1110, .dated_ms = 5000, .has_partner = true, .promises_end_ms = 6000},
    {5000 + 1110, .dated_ms = 5000, .has_partner = true, .promises_end_ms = 4000},
};

TEST(a_lease_ends_after_everything_that_may_have_extended_it, .rows = COUNT_OF(endings))
{
    const struct ending *row = &endings[_i];
    struct actor_node node = {.actor = &actor, .name = "n1", .received_ms = row->dated_ms};
    const struct pending_order order = {.actor = &actor,
                                        .node = "n1",
                                        .address = "10.0.0.1",
                                        .lease_ms = 1000,
                                        .wait_ms = 1110,
                                        .guarded = !row->is_bare,
                                        .is_kept = row->is_kept,
                                        .strict = row->is_strict,
                                        .partner_count = row->has_partner,
                                        .promises_end_ms = row->promises_end_ms};
    actor.blind_until_ms = 1000;
    actor.fresh_ms = X_MS;
    actor.longest_fresh_ms = row->longest_x_ms;
    if (row->earlier_lease_ms > 0)
        leases_promise(&node, &order, row->earlier_lease_ms);
    if (row->dated_ms > 0)
        leases_promise(&node, &order, order.lease_ms);
    if (row->is_confirmed)
        leases_confirm(&node, &order);
    ck_assert_int_eq(leases_end_ms(&order), row->end_ms);
    leases_close(&actor);
}
