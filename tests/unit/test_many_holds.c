/* The lease channel with many addresses: long lines, and "repeat" and "same", which stand for them
 * while nothing changes. */
#include "tests/unit/actor_fixture.h"

#include "orchestrator/base/buf.h"
#include "tests/harness/harness.h"

enum { MANY = 1000, TOO_MANY = 20000 };

static void beat(void)
{
    node.received_ms = now_mono_ms();
    lease_sender_beat(&node);
}

/* The line "hold 2" has extended the address, and the node has confirmed that. */
static void hold_steadily(const char *ready)
{
    char line[CHANNEL_LINE_MAX];
    open_lease();
    node.phase = NODE_OPENING;
    text_format(line, sizeof(line), "ready 5000 b1 %d %s", TERM, ready);
    lease_reply_parse(&node, line);
    wait_sent("hold 1 ");
    hear_held("10.0.0.1@eth0");
    outbox_close(&actor);
    beat();
    wait_sent("hold 2 7 b1 5300 310 =10.0.0.1@eth0\n");
    hear_held("10.0.0.1@eth0");
}

TEST(test_an_unchanged_line_is_repeated_with_a_new_date, .rows = 3)
{
    static const char *const ready[] = {"nft ephor-node", "- ephor-node the kernel lacks nftables",
                                        "nft repeat"};
    hold_steadily(ready[_i]);
    ck_assert_int_eq(node.has_program, _i < 2);
    ck_assert_str_eq(node.guard_text, _i == 1 ? "the kernel lacks nftables" : "");
    node.uptime_cs = 5060;
    beat();
    wait_sent("repeat 3 7 b1 2 5360\n");
    lease_reply_parse(&node, "same 3 5061 b1 7");
    beat();
    wait_sent("repeat 4 7 b1 2 5361\n");
    ck_assert_int_eq(told(), -1);
    close_lease();
}

TEST(test_an_older_shell_gets_every_line_in_full, .rows = 2)
{
    hold_steadily(_i == 0 ? "nft" : "- nft is not installed");
    beat();
    wait_sent("hold 3 7 b1 5300 310 =10.0.0.1@eth0\n");
    close_lease();
}

TEST(test_a_shell_with_many_addresses_may_answer_later, .rows = 4)
{
    open_lease();
    pending.is_held = true;
    pending.lease_ms = 1000;
    node.has_program = _i == 0;
    node.held_count = _i == 1 ? 1 : 5000;
    node.sent_ms = now_mono_ms() - (_i == 2 ? 1001 : lease_silent_ms(1000) + 10);
    ck_assert_int_eq(lease_sender_is_silent(&node), _i < 3);
    close_lease();
}

TEST(test_a_change_is_sent_in_full, .rows = 6)
{
    static const char *const lines[] = {
        "hold 3 7 b1 5400 410 =10.0.0.1@eth0\n", "hold 3 7 b1 5300 310 ~10.0.0.1@eth0/5300\n",
        "hold 3 7 b1 5300 310 -10.0.0.1@eth0\n", "hold 3 7 b1 5300 310\n",
        "hold 3 8 b1 5300 310 =10.0.0.1@eth0\n", "hold 3 7 b2 5300 310 =10.0.0.1@eth0\n"};
    hold_steadily("nft ephor-node");
    pending.lease_ms = _i == 0 ? 4000 : pending.lease_ms;
    pending.guarded = _i == 1;
    pending.kind = _i == 2 ? EPHOR__ORDER_KIND__RELEASE : pending.kind;
    actor.pending = _i == 3 ? NULL : &pending;
    actor.orders_version++;
    actor.term = actor.orders_term = _i == 4 ? TERM + 1 : TERM;
    text_copy(node.boot, sizeof(node.boot), _i == 5 ? "b2" : "b1");
    beat();
    wait_sent(lines[_i]);
    close_lease();
}

/* The node only extends by a repeated line, and reports a release only for a full one. */
TEST(test_a_line_that_acquires_or_releases_is_not_repeated, .rows = 2)
{
    open_lease();
    node.has_program = true;
    pending.kind = _i == 0 ? EPHOR__ORDER_KIND__HOLD : EPHOR__ORDER_KIND__RELEASE;
    beat();
    beat();
    wait_sent("hold 2 ");
    close_lease();
}

/* WAIT-OUT */
TEST(test_a_repeated_line_is_a_promise)
{
    hold_steadily("nft ephor-node");
    promised()->end_ms = 0;
    beat();
    wait_sent("repeat 3 ");
    ck_assert_int_eq(promised()->end_ms, node.received_ms + lease_wait_ms(3000, false));
    close_lease();
}

TEST(test_same_stands_for_the_addresses_of_the_last_held)
{
    hold_steadily("nft ephor-node");
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    pending.is_reported = false;
    lease_reply_parse(&node, "same 2 5000 b1 7");
    ck_assert_int_eq(told(), -1);
    hear_held("");
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_DONE);
    close_lease();
}

/* ONE-HOLDER: it would confirm every release. */
TEST(test_same_is_refused_without_a_held_or_from_an_older_shell, .rows = 2)
{
    open_lease();
    node.retry = timer_new(actor.loop, on_beat, NULL);
    node.has_program = _i == 0;
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    if (!node.has_program)
        hear_held("");
    beat();
    lease_reply_parse(&node, "same 1 5000 b1 7");
    ck_assert_int_eq(node.phase, NODE_WAITING);
    ck_assert(!pending.is_reported);
    timer_free(node.retry);
    close_lease();
}

/* ---------------------------------------------------------------- long lines */

static struct pending_order *owe_many(size_t count)
{
    struct pending_order *many = calloc(count, sizeof(*many));
    ck_assert_ptr_nonnull(many);
    for (size_t i = 0; i < count; i++) {
        many[i] = pending;
        many[i].next = i + 1 < count ? &many[i + 1] : NULL;
        text_format(many[i].address, sizeof(many[i].address),
                    "fd00:1111:2222:3333:4444:5555:6666:%zx@bond0.1234.4000", i);
    }
    actor.pending = many;
    return many;
}

TEST(test_one_line_names_a_thousand_addresses)
{
    struct buf held;
    open_lease();
    struct pending_order *many = owe_many(MANY);
    beat();
    wait_sent(":3e7@bond0.1234.4000\n");
    buf_init(&held, CHANNEL_LEASE_LINE_MAX);
    buf_text(&held, "held 1 5000 b1 7");
    for (size_t i = MANY - 1; i > 0; i--)
        buf_format(&held, " %s", many[i].address);
    lease_reply_parse(&node, buf_string(&held));
    for (size_t i = 0; i < MANY; i++)
        ck_assert_int_eq(many[i].is_held, i > 0);
    buf_close(&held);
    free(many);
    close_lease();
}

/* What the node has comes first: to leave it out would take it away. */
TEST(test_what_does_not_fit_into_a_line_is_not_what_is_held)
{
    open_lease();
    struct pending_order *many = owe_many(TOO_MANY);
    many[TOO_MANY - 1].is_held = true;
    beat();
    wait_sent(" =fd00:1111:2222:3333:4444:5555:6666:4e1f@");
    ck_assert_int_eq(node.phase, NODE_OPEN);
    ck_assert(leases_were_promised(&node, many[0].address));
    ck_assert_uint_eq(many[TOO_MANY - 2].first_seq, 0);
    free(many);
    close_lease();
}

/* ---------------------------------------------------------------- outcomes */

/* The node confirms all. */
static struct pending_order *acquire_many(size_t count)
{
    struct buf held;
    open_lease();
    struct pending_order *many = owe_many(count);
    buf_init(&held, CHANNEL_LEASE_LINE_MAX);
    buf_text(&held, "held 1 5000 b1 7");
    for (size_t i = 0; i < count; i++) {
        many[i].id = i;
        text_format(many[i].vip, sizeof(many[i].vip), "v%zu", i);
        buf_format(&held, " %s", many[i].address);
    }
    beat();
    lease_reply_parse(&node, buf_string(&held));
    buf_close(&held);
    return many;
}

/* Controllers with earlier rules would read only the first outcome of a fact. */
TEST(test_outcomes_share_facts_if_all_controllers_know_that, .rows = 2)
{
    size_t facts = 0, outcomes = 0;
    actor.rules = RULES_MANY_ADDRESSES - (uint32_t)_i;
    struct pending_order *many = acquire_many(OUTCOMES_MAX + 2);
    for (const struct report *r = actor.reports; r != NULL; r = r->next, facts++) {
        const Ephor__Outcome *o = r->fact->outcome;
        ck_assert_uint_eq(o->order, outcomes);
        ck_assert_str_eq(o->object, many[outcomes++].vip);
        for (size_t i = 0; i < o->n_more_orders; i++) {
            ck_assert_uint_eq(o->more_orders[i], outcomes);
            ck_assert_str_eq(o->more_objects[i], many[outcomes++].vip);
        }
    }
    ck_assert_uint_eq(outcomes, OUTCOMES_MAX + 2);
    ck_assert_uint_eq(facts, _i == 0 ? 2 : outcomes);
    free(many);
    close_lease();
}

/* WAIT-OUT: a release must not be confirmed by the outcome of another order. */
TEST(test_outcomes_that_differ_do_not_share_a_fact, .rows = 3)
{
    struct outcomes outcomes = {.first = NULL};
    actor.rules = RULES_MANY_ADDRESSES;
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    text_copy(pending.vip, sizeof(pending.vip), "front");
    struct pending_order other = pending;
    other.kind = _i == 0 ? EPHOR__ORDER_KIND__HOLD : other.kind;
    text_copy(other.node, sizeof(other.node), _i == 1 ? "n2" : "n1");
    outcomes_add(&outcomes, &pending, EPHOR__RESULT__RESULT_DONE);
    outcomes_add(&outcomes, &other,
                 _i == 2 ? EPHOR__RESULT__RESULT_ENDED : EPHOR__RESULT__RESULT_DONE);
    outcomes_send(&outcomes);
    ck_assert_uint_eq(actor.reports->fact->outcome->n_more_orders, 0);
    ck_assert_ptr_nonnull(actor.reports->next);
}

SUITE(.setup = set_up, .teardown = tear_down);
