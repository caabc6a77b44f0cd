/* The leader's part in promises. The node of the fixture, n1, is a partner of the holder n2. */
#include "tests/unit/actor_fixture.h"

#include "orchestrator/actor/lease_promises.h"
#include "tests/harness/harness.h"

#define KEY "00112233445566778899aabbccddeeff"

enum { WAIT_MS = 1110 };

static struct actor_node holder;
static Ephor__Order order;
static char n1[] = "n1", n2[] = "n2", n3[] = "n3", front[] = "front", eth0[] = "eth0";
static char address[] = "10.0.0.1";
static char *partners[2];

static void begin(void)
{
    set_up();
    open_lease();
    actor.pending = NULL;
    actor.expiry = timer_new(actor.loop, on_beat, NULL);
    holder = (struct actor_node){.actor = &actor, .name = "n2", .told = REACH_TOLD_DOWN};
    holder.promises = (struct node_promises){.port = 7000, .key = KEY, .ip = "10.9.0.2"};
    node.promises = (struct node_promises){.port = PROMISE_PORT, .own_ip = "10.9.0.9"};
    node.has_program = true;
    node.next = &holder;
    ephor__order__init(&order);
    order.kind = EPHOR__ORDER_KIND__HOLD;
    order.node = n2;
    order.vip = front;
    order.address = address;
    order.interface = eth0;
    order.guarded = true;
    order.lease_ms = 1000;
    order.wait_ms = WAIT_MS;
    order.partners = partners;
    order.n_partners = 1;
    partners[0] = n1;
}

static void end(void)
{
    pending_orders_close(&actor);
    timer_free(actor.expiry);
    close_lease();
    free(holder.orders.list);
    tear_down();
}

static void release(void)
{
    order.kind = EPHOR__ORDER_KIND__RELEASE;
    order.id++;
    owe(&order);
}

/* n1 has promised since long ago. */
static void promise(void)
{
    owe(&order);
    wait_sent(" *n1,7490 *n2,7000,10.9.0.2," KEY " %10.0.0.1@eth0/1\n");
    hear_held("");
    node.promises.led_ms = 1;
}

TEST(test_a_holder_gets_all_of_its_partners_or_none, .rows = 3)
{
    order.node = n1;
    partners[0] = n2;
    partners[1] = n3; /* The actor does not know it. */
    order.n_partners = _i == 1 ? 2 : 1;
    if (_i == 2)
        text_copy(holder.promises.ip, ADDRESS_SIZE, "127.0.1.1");
    owe(&order);
    wait_sent(_i == 0   ? "10.9.0.2," KEY " ~10.0.0.1@eth0/5100/100,1\n"
              : _i == 1 ? "10.9.0.2," KEY " ~10.0.0.1@eth0/5100\n"
                        : "*n2,7000,10.9.0.9,");
}

TEST(test_the_shell_gets_no_word_about_promises)
{
    node.has_program = false;
    owe(&order);
    wait_sent("hold 1 7 b1 5300 310\n");
}

TEST(test_a_release_waits_for_a_line_without_the_promise)
{
    promise();
    lease_sender_beat(&node);
    release(); /* The line that is under way still has the promise. */
    hear_held("");
    ck_assert_int_eq(leases_end_ms(actor.pending), INT64_MAX);
    wait_sent("hold 3 7 b1 5300 310\n");
    hear_held("");
    ck_assert_int_le(leases_end_ms(actor.pending), now_mono_ms());
}

TEST(test_a_release_waits_for_the_last_promise_that_may_have_been_given, .rows = 2)
{
    promise();
    release();
    if (_i == 0)
        lease_reply_parse(&node, "promised n2");
    else /* Another session has led until now. */
        node.promises.led_ms = 0;
    hear_held("");
    ck_assert_int_eq(leases_end_ms(actor.pending), now_mono_ms() + WAIT_MS);
}

TEST(test_only_a_partner_ends_promises, .rows = 2)
{
    promise();
    release();
    if (_i == 0)
        promises_forget_node(&node);
    else
        node.has_old_gate = true;
    hear_held("");
    ck_assert_int_eq(leases_end_ms(actor.pending), INT64_MAX);
}

TEST(test_an_answer_of_an_earlier_term_does_not_show_that_this_session_leads)
{
    promise();
    lease_sender_beat(&node);
    node.promises.led_ms = 0;
    actor.term += 2;
    lease_reply_parse(&node, "held 2 5000 b1 7");
    ck_assert_uint_eq(node.answered_seq, node.seq);
    ck_assert_int_eq(node.promises.led_ms, 0);
}

static Ephor__Keeping reported(void)
{
    promises_check_keeping(&holder);
    return actor.reports == NULL ? EPHOR__KEEPING__KEEPING_UNTOLD
                                 : actor.reports->fact->reach->keeping;
}

TEST(test_whether_an_unreachable_holder_keeps_its_addresses_is_reported)
{
    promise();
    holder.down_since_ms = now_mono_ms() + FRESH_MS;
    ck_assert_int_eq(reported(), EPHOR__KEEPING__KEEPING_UNTOLD);
    actor.pending->lease_ms = FRESH_MS;
    lease_reply_parse(&node, "keeps n2");
    ck_assert_int_eq(reported(), EPHOR__KEEPING__KEEPING_YES);
    actor.pending->lease_ms = 1000;
    actor.pending->kept_ms -= 2000;
    node.phase = NODE_WAITING;
    ck_assert_int_eq(reported(), EPHOR__KEEPING__KEEPING_UNSEEN);
    node.phase = NODE_OPEN;
    node.received_ms = now_mono_ms();
    ck_assert_int_eq(reported(), EPHOR__KEEPING__KEEPING_NO);
}

TEST(test_a_peer_that_is_down_does_not_count_as_a_closed_port)
{
    promise();
    holder.promises.led_ms = 1;
    lease_reply_parse(&node, "unheard n2");
    ck_assert_int_eq(node_promising(&node), EPHOR__PROMISING__PROMISING_UNTESTED);
    holder.phase = NODE_OPEN;
    lease_reply_parse(&node, "unheard n2");
    ck_assert_int_eq(node_promising(&node), EPHOR__PROMISING__PROMISING_BLOCKED);
    lease_reply_parse(&node, "unheard");
    ck_assert_int_eq(node_promising(&node), EPHOR__PROMISING__PROMISING_WORKS);
}

SUITE(.setup = begin, .teardown = end);
