/* ONE-HOLDER, WAIT-OUT and GRANT-FIRST in the core: what frees an address that n1 holds. */
#include "orchestrator/core/addresses/vips.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

static struct bench b;
static struct draft draft;

static void setup(void)
{
    draft = draft_pair();
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void teardown(void)
{
    bench_close(&b);
}

SUITE(.setup = setup, .teardown = teardown);

static const struct release {
    enum order_result result;
    bool frees;
    bool is_of_earlier_order, is_of_other_vip, is_of_other_node;
    bool is_kept, has_lost_partners, was_refused;
} releases[] = {
    {RESULT_DONE, .frees = true},
    {RESULT_DONE, false, .is_of_earlier_order = true},
    {RESULT_DONE, false, .is_of_other_vip = true},
    {RESULT_DONE, false, .is_of_other_node = true},
    {RESULT_DONE, true, .is_kept = true},
    {RESULT_DONE, true, .was_refused = true},
    {RESULT_ENDED, .frees = true},
    {RESULT_ENDED, false, .is_kept = true},
    {RESULT_ENDED, false, .has_lost_partners = true},
    {RESULT_ENDED, false, .was_refused = true},
    {RESULT_FAILED, .frees = false},
    {RESULT_UNREACHABLE, .frees = false},
};

static void check_release(struct vip *vip, const struct release *row, const char *successor)
{
    ck_assert_int_eq(vip->phase, VIP_RELEASING);
    if (row->is_kept)
        vip->wait_ms = WAIT_NEVER_MS;
    if (row->has_lost_partners)
        vip->promises = PROMISES_USED;
    if (row->was_refused)
        vip_not_freed(b.core, vip, "it is still there", &b.effects);
    bench_tell(&b, ORDER_RELEASE, vip->order - row->is_of_earlier_order,
               row->is_of_other_vip ? "other" : "front", row->is_of_other_node ? "n2" : "n1",
               row->result);
    ck_assert_int_eq(bench_order(&b, ORDER_HOLD, successor) != 0, row->frees);
}

TEST(a_move_waits_for_the_release_or_the_end_of_the_lease, .rows = COUNT_OF(releases))
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    check_release(core_vip(b.core, 0), &releases[_i], "n2");
}

TEST(an_address_that_a_policy_has_changed_waits_in_the_same_way, .rows = COUNT_OF(releases))
{
    draft.vip[0].interface = "eth1";
    ck_assert(bench_adopt(&b, &draft));
    check_release(core_vip(b.core, 1), &releases[_i], "n1");
}

static const struct history {
    enum vip_phase phase;
    bool needs_probe;
    bool was_put_back, was_denied;
} histories[] = {
    {VIP_HELD, false, .was_put_back = true},   {VIP_GRANTED, .needs_probe = false},
    {VIP_GRANTED, true, .was_put_back = true}, {VIP_GRANTED, true, .was_denied = true},
    {VIP_LOST, .needs_probe = true},
};

TEST(the_next_holder_probes_for_an_address_that_has_vanished, .rows = COUNT_OF(histories))
{
    const struct history *row = &histories[_i];
    struct vip *vip = core_vip(b.core, 0);
    vip->phase = (uint8_t)row->phase;
    vip->put_backs.count = row->was_put_back;
    vip->denied_ms = row->was_denied ? b.at_ms : 0;
    vip_release(b.core, vip, &b.effects);
    ck_assert_int_eq(!vip->is_proven, row->needs_probe);
}

static const struct {
    uint8_t phase, fence;
    bool is_ordered;
} holds[] = {
    {VIP_GRANTED, FENCE_IDLE, true},    {VIP_GRANTED, FENCE_RUNNING, false},
    {VIP_GRANTED, FENCE_DONE, false},   {VIP_HELD, FENCE_IDLE, true},
    {VIP_HELD, FENCE_RUNNING, true},    {VIP_HELD, FENCE_DONE, false},
    {VIP_RELEASING, FENCE_IDLE, false}, {VIP_FREE, FENCE_IDLE, false},
};

TEST(a_hold_is_ordered_only_for_a_grant_to_a_node_that_stays_on, .rows = COUNT_OF(holds))
{
    core_vip(b.core, 0)->phase = holds[_i].phase;
    core_node(b.core, 0)->fence = holds[_i].fence;
    ck_assert_int_eq(bench_order(&b, ORDER_HOLD, "n1") != 0, holds[_i].is_ordered);
    ck_assert_uint_eq(bench_order(&b, ORDER_HOLD, "n2"), 0);
}

static const struct guarding {
    bool is_guarded;
    bool lacks_nft, is_off_for_node, is_off_for_vip, is_kept;
} guardings[] = {
    {.is_guarded = true},
    {false, .lacks_nft = true},
    {false, .is_off_for_node = true},
    {false, .is_off_for_vip = true},
    {false, .is_kept = true},
};

TEST(the_short_margin_and_promises_need_the_nft_guard, .rows = COUNT_OF(guardings))
{
    const struct guarding *row = &guardings[_i];
    struct vip *vip = core_vip(b.core, 0);
    core_node(b.core, 0)->promising = core_node(b.core, 1)->promising = PROMISING_WORKS;
    core_node(b.core, 0)->guard = row->lacks_nft ? GUARD_UNTOLD : GUARD_NFT;
    core_node(b.core, 0)->is_unguarded = row->is_off_for_node;
    vip->guarded_lease_ms = row->is_off_for_vip ? 0 : 1000;
    vip->is_kept = row->is_kept;
    vip_grant(b.core, vip, 0, &b.effects);
    vip_held(b.core, vip, &b.effects);
    ck_assert_uint_eq(vip->wait_ms, row->is_kept ? WAIT_NEVER_MS : row->is_guarded ? 1110 : 4905);
    ck_assert_int_eq(vip->partner_count, row->is_guarded);
}

static const struct {
    struct vip a, b;
    bool is_same;
} twins[] = {
    {{.address = "fd00::1", .interface = "eth0"},
     {.address = "fd00::2", .interface = "eth0"},
     false},
    {{.address = "fd00::1", .interface = "eth0"},
     {.address = "fd00::1", .interface = "eth1"},
     true},
    {{.address = "fe80::1", .interface = "eth0"},
     {.address = "fe80::1", .interface = "eth1"},
     false},
    {{.address = "fe80::1", .interface = "eth0"},
     {.address = "fe80::1", .interface = "eth0"},
     true},
};

TEST(only_link_local_addresses_differ_by_their_interface, .rows = COUNT_OF(twins))
{
    ck_assert_int_eq(vip_is_same_address(b.core, &twins[_i].a, &twins[_i].b), twins[_i].is_same);
}
