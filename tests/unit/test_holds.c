/* The lease channel: what a node is told, and what its answers mean for leases that are granted and
 * ended. */
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/actor_fixture.h"

/* ONE-HOLDER: none of them is taken for released while the node names it. */
TEST(test_a_node_may_hold_as_many_as_a_line_names)
{
    char words[CHANNEL_LINE_MAX] = "";
    open_lease();
    lease_sender_beat(&node);
    for (int i = 0; i < 150; i++)
        text_format(words + strlen(words), sizeof(words) - strlen(words), "10.0.1.%d@eth0 ", i);
    size_t others = strlen(words);
    text_format(words + others, sizeof(words) - others, "10.0.0.1@eth0");
    hear_held(words);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_DONE);
    outbox_close(&actor);
    pending.is_reported = false;
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    hear_held(words);
    ck_assert_int_eq(told(), -1);
    words[others] = '\0';
    hear_held(words);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_DONE);
    close_lease();
}

/* A line may be lost, and the one before it not: WAIT-OUT counts from the lease that ends last. */
TEST(test_a_shorter_lease_does_not_end_a_longer_one)
{
    open_lease();
    int64_t end_ms = node.received_ms + lease_wait_ms(3000, false);
    lease_sender_beat(&node);
    ck_assert_int_eq(promised()->end_ms, end_ms);

    pending.guarded = true;
    pending.lease_ms = 1000;
    node.received_ms = now_mono_ms();
    lease_sender_beat(&node);
    ck_assert_int_eq(promised()->end_ms, end_ms);

    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    pending.wait_ms = 0;
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), -1);
    promised()->end_ms = now_mono_ms();
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_ENDED);
    close_lease();
}

/* A leader before this one may have promised more than this one, and this one's lines got lost. */
TEST(test_what_another_leader_promised_counts_until_the_node_has_confirmed, .rows = 2)
{
    open_lease();
    actor.blind_until_ms = now_mono_ms();
    lease_sender_beat(&node);
    bool is_received = _i == 1;
    if (is_received)
        hear_held("10.0.0.1@eth0");
    outbox_close(&actor);
    pending.is_reported = false;
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    pending.wait_ms = 60000;
    promised()->end_ms = now_mono_ms();
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), is_received ? EPHOR__RESULT__RESULT_ENDED : -1);
    close_lease();
}

TEST(test_what_is_kept_ends_by_no_time)
{
    open_lease();
    pending.is_kept = true;
    pending.lease_ms = 0;
    lease_sender_beat(&node);
    wait_sent(" +10.0.0.1@eth0/keep\n");
    hear_held("10.0.0.1@eth0");
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_DONE);
    lease_sender_beat(&node);
    wait_sent(" =10.0.0.1@eth0/keep\n");
    outbox_close(&actor);
    pending.is_reported = false;
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    actor.blind_until_ms = -LONG_AGO_MS;
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), -1);
    close_lease();
}

TEST(test_an_expired_address_is_removed_before_the_probe_for_a_rival)
{
    open_lease();
    actor.probes = pending.guarded = true;
    lease_sender_beat(&node);
    wait_sent(" ~10.0.0.1@eth0/");
    hear_held("");
    ck_assert_int_eq(told(), -1);
    wait_sent(" ?^10.0.0.1@eth0/");
    close_lease();
}

TEST(test_an_address_that_somebody_else_has_is_refused)
{
    open_lease();
    pending.probe = pending.guarded = true;
    lease_sender_beat(&node);
    wait_sent(" ?^10.0.0.1@eth0/");
    hear_held(""); /* it is still asking */
    ck_assert_int_eq(told(), -1);
    lease_reply_parse(&node, "taken 10.0.0.2@eth0 02:00:00:00:00:01");
    ck_assert_int_eq(told(), -1);
    pending.is_reported = true; /* it was out of reach before */
    pending.told = EPHOR__RESULT__RESULT_UNREACHABLE;
    lease_reply_parse(&node, "taken 10.0.0.1@eth0 02:00:00:00:00:01");
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_REFUSED);
    ck_assert_ptr_nonnull(strstr(actor.reports->fact->outcome->text, "02:00:00:00:00:01"));
    hear_held("10.0.0.1@eth0"); /* or nobody did */
    lease_sender_beat(&node);
    wait_sent(" ~10.0.0.1@eth0/");
    close_lease();
}

/* WAIT-OUT: the lease is over, and the address is there all the same. */
TEST(test_what_somebody_else_put_there_is_not_released)
{
    open_lease();
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    lease_sender_beat(&node);
    wait_sent(" -10.0.0.1@eth0\n");
    lease_reply_parse(&node, "foreign 1 10.0.0.2@eth0");
    ck_assert_int_eq(told(), -1);
    lease_reply_parse(&node, "foreign 1 10.0.0.1@eth0");
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_REFUSED);
    outbox_close(&actor);
    hear_held("");
    actor.blind_until_ms = -LONG_AGO_MS;
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), -1);
    lease_sender_beat(&node);
    hear_held("");
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_DONE);
    close_lease();
}

/* One that is back after it was out of reach has much to do at once, one that refuses has not. */
TEST(test_who_takes_addresses_gets_time_for_it)
{
    open_lease();
    ck_assert(node_takes_address(&node));
    outbox_outcome(&actor, &pending, EPHOR__RESULT__RESULT_UNREACHABLE, "");
    ck_assert(node_takes_address(&node));
    outbox_outcome(&actor, &pending, EPHOR__RESULT__RESULT_REFUSED, "");
    ck_assert(!node_takes_address(&node));
    close_lease();
}

/* Networks are set up anew, and services make their own devices. */
TEST(test_a_node_is_taken_at_its_word_when_it_has_said_it_for_a_while)
{
    static const char unable[] = "unable 1 10.0.0.1@eth0 Cannot find device \"eth0\"";
    open_lease();
    pending.since_ms = now_mono_ms();
    lease_sender_beat(&node);
    wait_sent(" +10.0.0.1@eth0");
    lease_reply_parse(&node, unable);
    hear_held("");
    ck_assert_int_eq(told(), -1);
    lease_sender_beat(&node); /* not with every line */
    lease_sender_ask(&node);
    wait_sent(" b1 5300 310\nclock\n");
    pending.since_ms -= LONG_AGO_MS;
    lease_reply_parse(&node, unable);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_DECLINED);
    hear_held("10.0.0.1@eth0");
    ck_assert(pending.is_held);
    close_lease();
}

TEST(test_an_address_that_somebody_else_has_too_is_told)
{
    open_lease();
    lease_sender_beat(&node);
    hear_held("10.0.0.1@eth0");
    wait_sent("announce 10.0.0.1@eth0\n");
    outbox_close(&actor);
    lease_reply_parse(&node, "contested 10.0.0.2@eth0 02:00:00:00:00:01");
    ck_assert_int_eq(told(), -1);
    lease_reply_parse(&node, "contested 10.0.0.1@eth0 02:00:00:00:00:01");
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_DONE);
    ck_assert_ptr_nonnull(strstr(actor.reports->fact->outcome->text, "02:00:00:00:00:01"));
    hear_held("10.0.0.1@eth0");
    wait_sent("announce 10.0.0.1@eth0\n"); /* anew */
    close_lease();
}

TEST(test_a_guard_is_opened_for_what_another_node_lets_go_of)
{
    open_lease();
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    text_copy(pending.node, sizeof(pending.node), "n2");
    lease_sender_beat(&node);
    wait_sent("hold 1 ");
    text_copy(pending.heir, sizeof(pending.heir), "n1");
    actor.orders_version++;
    pending.lease_ms = 4000;
    node.uptime_cs = 1000;
    lease_sender_beat(&node);
    wait_sent(" 410 !10.0.0.1@eth0/1400\n"); /* within the longest that the line allows */
    ck_assert_uint_eq(pending.first_seq, 0); /* no word to its holder */
    ck_assert_ptr_null(promised());
    close_lease();
}

/* Of an address that nobody can ask for: a new policy says that the end of its lease is enough, and
 * the next one that it is not. */
TEST(test_a_policy_changes_what_ends_a_release)
{
    Ephor__Order order = EPHOR__ORDER__INIT;
    order.kind = EPHOR__ORDER_KIND__RELEASE;
    order.id = pending.id;
    order.node = (char *)(uintptr_t)"n9";
    order.vip = (char *)(uintptr_t)"front";
    order.strict = true;
    actor.pending = NULL;
    owe(&order);
    actor.blind_until_ms = -LONG_AGO_MS;
    actor.pending->since_ms -= LONG_AGO_MS;
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), -1);
    order.strict = false;
    owe(&order);
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_ENDED);
    order.strict = true;
    owe(&order);
    ck_assert(!actor.pending->is_reported);
    owe(NULL);
}

/* Without a leader, a grant that is not committed is extended behind the guard of the one before.
 */
TEST(test_a_new_leader_acquires_as_the_log_says)
{
    Ephor__Order order = EPHOR__ORDER__INIT;
    open_lease();
    actor.pending = NULL;
    order.kind = EPHOR__ORDER_KIND__HOLD;
    order.id = 1;
    order.node = node.name;
    order.vip = (char *)(uintptr_t)"web";
    order.address = (char *)(uintptr_t)"10.0.0.1";
    order.interface = (char *)(uintptr_t)"eth0";
    order.lease_ms = 1000;
    order.guarded = true;
    owe(&order);
    wait_sent(" ~10.0.0.1@eth0/");
    hear_held("");

    actor.orders_term = TERM - 1;
    order.lease_ms = 3000;
    order.guarded = false;
    order.acquire = true;
    owe(&order);
    ck_assert_uint_eq(actor.pending->lease_ms, 3000);
    wait_sent(" +10.0.0.1@eth0");
    owe(NULL);
    close_lease();
}

/* Leases that end together are told one after the other. */
TEST(test_a_node_that_is_at_a_line_gets_all_news_with_the_next_one)
{
    enum { MANY = 20 };
    Ephor__Order order[MANY], *list[MANY];
    Ephor__Orders orders = EPHOR__ORDERS__INIT;
    char vips[MANY][16], addresses[MANY][16];
    open_lease();
    actor.pending = NULL;
    orders.term = TERM;
    orders.orders = list;
    for (size_t i = 0; i < MANY; i++) {
        text_format(vips[i], sizeof(vips[i]), "vip%zu", i);
        text_format(addresses[i], sizeof(addresses[i]), "10.0.0.%zu", 100 + i);
        ephor__order__init(&order[i]);
        order[i].kind = EPHOR__ORDER_KIND__HOLD;
        order[i].id = i + 1;
        order[i].node = node.name;
        order[i].vip = vips[i];
        order[i].address = addresses[i];
        order[i].interface = (char *)(uintptr_t)"eth0";
        order[i].lease_ms = 3000;
        order[i].acquire = true;
        list[i] = &order[i];
        orders.n_orders = i + 1;
        pending_orders_take(&actor, &orders);
    }
    ck_assert_uint_eq(node.seq, 1);
    hear_held("10.0.0.100@eth0");
    ck_assert_uint_eq(node.seq, 2);
    for (const struct pending_order *o = actor.pending; o != NULL; o = o->next)
        ck_assert_uint_eq(o->first_seq, o->id == 1 ? 1 : 2);
    hear_held("10.0.0.100@eth0");
    ck_assert_uint_eq(node.seq, 2); /* nothing is new: its time comes with the beat */
    owe(NULL);
    close_lease();
}

/* The log would take that boot for one that ended whatever the node had. */
TEST(test_a_node_gets_nothing_new_before_the_log_knows_of_its_boot)
{
    open_lease();
    text_copy(node.logged_boot, sizeof(node.logged_boot), "b0");
    actor.pending = &pending;
    lease_sender_beat(&node);
    wait_sent(" =10.0.0.1@eth0");
    hear_held("10.0.0.1@eth0"); /* It may be there behind the guard of an earlier grant. */
    ck_assert(!pending.is_held);
    text_copy(node.logged_boot, sizeof(node.logged_boot), "b1");
    lease_sender_beat(&node);
    wait_sent(" +10.0.0.1@eth0");
    actor.pending = NULL;
    close_lease();
}

TEST(test_who_answers_an_older_line_is_not_silent)
{
    open_lease();
    node.seq = 5;
    node.sent_ms = now_mono_ms() - LONG_AGO_MS;
    lease_reply_parse(&node, "held 4 5000 b1 7 10.0.0.1@eth0");
    ck_assert_int_eq(node.sent_ms, now_mono_ms());
    close_lease();
}

/* It takes a few addresses with each line, and nobody waits for the next beat. */
TEST(test_what_a_node_has_not_taken_yet_is_said_again_at_once)
{
    struct pending_order other;
    open_lease();
    other = pending;
    other.id++;
    text_copy(other.address, sizeof(other.address), "10.0.0.2@eth0");
    pending.next = &other;
    lease_sender_beat(&node);
    hear_held("");
    ck_assert_uint_eq(node.seq, 1); /* perhaps it cannot */
    hear_held("10.0.0.1@eth0");
    ck_assert_uint_eq(node.seq, 2);
    hear_held("10.0.0.1@eth0 10.0.0.2@eth0");
    ck_assert_uint_eq(node.seq, 2);
    close_lease();
}

TEST(test_who_takes_a_long_lease_has_no_less_time_to_answer)
{
    open_lease();
    node.retry = timer_new(actor.loop, NULL, NULL);
    pending.lease_ms = 60000;
    node.sent_ms = now_mono_ms() - 1500;
    lease_channel_check(&actor);
    ck_assert_int_eq(node.phase, NODE_OPEN);
    timer_free(node.retry);
    close_lease();
}

/* It tells the time, and carries nothing out: its disk is full, say. */
TEST(test_a_node_that_obeys_nobody_cannot_be_worked_on)
{
    const char *outranked = "outranked 1 7 cannot write /run/ephor", *clock = "clock 5000 b1 7";
    open_lease();
    node.told = REACH_TOLD_UP;
    lease_sender_beat(&node);
    lease_reply_parse(&node, outranked);
    ck_assert_int_eq(node.told, REACH_TOLD_UP); /* another controller may lead by now */
    node.outranked_ms -= LONG_AGO_MS;
    for (int i = 0; i < 3; i++) {
        lease_reply_parse(&node, clock);
        ck_assert_int_eq(node.phase, NODE_OPEN);
        lease_reply_parse(&node, outranked);
        ck_assert_int_eq(node.told, REACH_TOLD_DOWN);
    }
    ck_assert_ptr_null(actor.reports->next); /* told once */
    lease_reply_parse(&node, clock);
    ck_assert_int_eq(node.told, REACH_TOLD_DOWN);
    hear_held("");
    ck_assert_int_eq(node.told, REACH_TOLD_UP);
    close_lease();
}

static const Ephor__Reach *newest_reach(void)
{
    const struct report *report = actor.reports;
    while (report != NULL && report->next != NULL)
        report = report->next;
    ck_assert(report != NULL && report->fact->body_case == EPHOR__FACT__BODY_REACH);
    return report->fact->reach;
}

/* Its addresses end with their leases, so it is out of reach. */
TEST(test_a_node_of_another_cluster_is_left_alone)
{
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    policy.name = (char *)(uintptr_t)"a name that is longer\nhold";
    actor.policy = &policy;
    open_lease();
    lease_sender_beat(&node);
    wait_sent("cluster 000000000000aa11 a name that is longer\nhold 1 ");
    lease_reply_parse(&node, "claimed it belongs to cluster prod");
    lease_reply_parse(&node, "outranked 1 9 it belongs to cluster prod");
    ck_assert_int_eq(node.phase, NODE_WARM);
    node.outranked_ms = -LONG_AGO_MS;
    uint64_t seq = node.seq;
    for (int i = 0; i < 2; i++) {
        lease_reply_parse(&node, "clock 5000 b1 9");
        lease_sender_beat(&node);
    }
    ck_assert_uint_eq(node.seq, seq);
    ck_assert(!newest_reach()->reachable);
    ck_assert_str_eq(newest_reach()->text, "it belongs to cluster prod");
    ck_assert_str_eq(node_trouble(&node), "it belongs to cluster prod");
    lease_reply_parse(&node, "claimed ");
    ck_assert(newest_reach()->reachable);
    lease_reply_parse(&node, "clock 5000 b1 0");
    ck_assert_uint_eq(node.seq, seq + 1);
    actor.policy = NULL;
    close_lease();
}

/* Others need it. */
TEST(test_a_node_of_another_cluster_is_not_switched_off)
{
    Ephor__Fence device = EPHOR__FENCE__INIT, *devices[] = {&device};
    Ephor__Order order = EPHOR__ORDER__INIT;
    order.fences = devices;
    order.n_fences = 1;
    pending.kind = EPHOR__ORDER_KIND__FENCE;
    pending.order = &order;
    pending.is_listed = true;
    text_copy(node.claimed, sizeof(node.claimed), "it belongs to cluster prod");
    local_programs_run(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_REFUSED);
    ck_assert_str_eq(actor.reports->fact->outcome->text, "it belongs to cluster prod");
}

/* What ran there before does so no more. */
TEST(test_a_node_that_was_booted_is_told_again)
{
    open_lease();
    node.phase = NODE_WARM;
    lease_reply_parse(&node, "claimed it belongs to cluster prod");
    lease_reply_parse(&node, "clock 5000 b1 9");
    ck_assert_str_eq(newest_reach()->boot, "b1");
    lease_reply_parse(&node, "clock 12 b2 9");
    ck_assert(!newest_reach()->reachable);
    ck_assert_str_eq(newest_reach()->boot, "b2");
    close_lease();
}

TEST(test_a_gate_of_an_earlier_version_is_told_with_what_it_lacks)
{
    open_lease();
    lease_reply_parse(&node, "error unknown line");
    ck_assert(newest_reach()->reachable);
    ck_assert_ptr_nonnull(strstr(newest_reach()->text, "config gate --program"));
    ck_assert_ptr_nonnull(strstr(newest_reach()->text, "then restart ephord"));
    ck_assert_str_eq(node.problem, "");
    close_lease();
}

TEST(test_nothing_is_done_before_the_cluster_is_known)
{
    open_lease();
    actor.cluster = 0;
    lease_sender_beat(&node);
    wait_sent("clock\n");
    ck_assert_uint_eq(node.seq, 0);
    close_lease();
}

/* It may have been handed over while nobody was there to hear it. */
TEST(test_whose_a_node_is_counts_for_one_channel)
{
    open_lease();
    lease_reply_parse(&node, "claimed it belongs to cluster prod");
    channel_close(node.lease);
    ck_assert(lease_channel_open(&node));
    ck_assert_str_eq(node.claimed, "");
    close_lease();
}

/* So many announcements, each when its time has come. Returns for how long it is quiet then; 0: for
 * good. */
static int64_t announce_times(int count)
{
    wait_sent("announce 10.0.0.1@eth0\n");
    for (int i = 1; i < count; i++) {
        ck_assert_int_gt(pending.announce_ms, now_mono_ms());
        pending.announce_ms = now_mono_ms();
        lease_channel_check(&actor);
        wait_sent("announce 10.0.0.1@eth0\n");
    }
    return pending.announce_ms == 0 ? 0 : pending.announce_ms - now_mono_ms();
}

TEST(test_an_address_is_announced_until_it_is_seen)
{
    open_lease();
    lease_sender_beat(&node);
    hear_held("10.0.0.1@eth0");
    ck_assert_int_eq(announce_times(4), 0);
    hear_held("10.0.0.1@eth0");
    ck_assert_int_eq(pending.announced, 4);
    announce_missed(&pending, true);
    hear_held("10.0.0.1@eth0");
    ck_assert_int_gt(announce_times(12), 20000);
    announce_missed(&pending, true);
    ck_assert_int_eq(pending.announced, 12);
    announce_missed(&pending, false); /* whoever answered in its place is gone */
    hear_held("10.0.0.1@eth0");
    ck_assert_int_eq(announce_times(4), 0);
    close_lease();
}

TEST(test_an_address_is_announced_again_when_a_node_returns_that_had_it)
{
    struct actor_node other = {.actor = &actor, .name = "n2"};
    open_lease();
    lease_sender_beat(&node);
    hear_held("10.0.0.1@eth0");
    ck_assert_int_eq(announce_times(4), 0);
    announce_returned(&other, false);
    ck_assert_int_eq(pending.announced, 4);
    text_copy(pending.node, sizeof(pending.node), "n2"); /* it moved there */
    actor.orders_version++;
    announce_returned(&node, false);
    ck_assert_int_eq(pending.announced, 0);
    close_lease();
}

/* It got a lease since, and confirmed that. */
TEST(test_what_was_kept_once_may_end_later)
{
    open_lease();
    pending.is_kept = true;
    lease_sender_beat(&node);
    hear_held("10.0.0.1@eth0");
    ck_assert_int_eq(promised()->end_ms, INT64_MAX);
    pending.is_kept = pending.is_held = false;
    lease_sender_beat(&node);
    ck_assert_int_eq(promised()->end_ms, INT64_MAX);
    hear_held("10.0.0.1@eth0");
    ck_assert_int_eq(promised()->end_ms, node.received_ms + lease_wait_ms(3000, false));
    close_lease();
}

/* One who does not know what was sent waits for all that another may have sent. */
TEST(test_who_does_not_know_waits_from_its_own_start)
{
    pending.kind = EPHOR__ORDER_KIND__RELEASE;
    pending.wait_ms = 5000;
    actor.fresh_ms = 300;
    actor.blind_until_ms = now_mono_ms() - 5000;
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), -1);
    actor.blind_until_ms -= 300;
    lease_channel_check(&actor);
    ck_assert_int_eq(told(), EPHOR__RESULT__RESULT_ENDED);
}

/* It has no connect_timeout: without any patience, one shell after the other is started. */
TEST(test_this_machine_gets_more_time_to_answer_each_time)
{
    open_lease();
    node.retry = timer_new(actor.loop, on_beat, NULL);
    node.is_local = true;
    node.phase = NODE_ASKING;
    node.patience_ms = 800;
    node.sent_ms = now_mono_ms() - LONG_AGO_MS;
    lease_channel_check(&actor);
    ck_assert_int_eq(node.patience_ms, 1600);
    timer_free(node.retry);
    timer_free(node.beat);
}

/* Each new login would make a busy node slower, so that none of them would ever succeed. */
TEST(test_a_slow_start_of_the_channel_keeps_the_session)
{
    static const struct {
        int64_t waited_ms;
        int told, phase;
    } steps[] = {{1000, REACH_UNTOLD, NODE_OPENING},
                 {3100, REACH_TOLD_DOWN, NODE_OPENING},
                 {12100, REACH_TOLD_DOWN, NODE_WAITING}};
    open_lease();
    node.retry = timer_new(actor.loop, on_beat, NULL);
    node.phase = NODE_OPENING;
    node.told = REACH_UNTOLD;
    node.patience_ms = NODE_PATIENCE_MS;
    node.connect_timeout_ms = 3000;
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        node.sent_ms = now_mono_ms() - steps[i].waited_ms;
        lease_channel_check(&actor);
        ck_assert_int_eq(node.phase, steps[i].phase);
        ck_assert_int_eq(node.told, steps[i].told);
    }
    timer_free(node.retry);
    timer_free(node.beat);
}

TEST(test_time_in_which_it_slept_is_not_the_nodes_silence)
{
    node.sent_ms = now_mono_ms() - LONG_AGO_MS;
    nodes_excuse(&actor);
    ck_assert_int_eq(node.sent_ms, now_mono_ms());
    node.sent_ms = 0;
    nodes_excuse(&actor);
    ck_assert_int_eq(node.sent_ms, 0); /* nothing is awaited */
}

static void hear_clock(int64_t uptime_cs)
{
    char line[64];
    text_format(line, sizeof(line), "held %llu %lld b1 %d 10.0.0.1@eth0",
                (unsigned long long)node.seq, (long long)uptime_cs, TERM);
    lease_reply_parse(&node, line);
}

/* LEADER-FRESH: this machine was paused, and its own clock does not show it. */
TEST(test_a_node_whose_clock_is_ahead_waits_until_leadership_is_confirmed)
{
    open_lease();
    actor.fresh_ms = 300;
    actor.confirmed_ms = now_mono_ms();
    hear_clock(5001); /* jitter */
    ck_assert(node_clock_is_trusted(&node));
    hear_clock(5300);
    ck_assert(!node_clock_is_trusted(&node) && actor_was_paused(&actor));
    uint64_t seq = node.seq;
    lease_sender_beat(&node);
    lease_sender_resume(&actor); /* confirmed by answers to what was asked before the pause */
    ck_assert_uint_eq(node.seq, seq);
    ck_assert_int_eq(node.sent_ms, 0); /* another answer could be doubted, too */
    actor.confirmed_ms = now_mono_ms() + 1;
    lease_sender_resume(&actor);
    ck_assert_uint_eq(node.seq, seq + 1);
    ck_assert(!actor_was_paused(&actor));
    hear_clock(5301); /* it is that last answer that counts */
    ck_assert(node_clock_is_trusted(&node));
    close_lease();
}

/* Or with many nodes none of them would ever be told anything. */
TEST(test_a_node_with_jitter_holds_up_no_other)
{
    struct actor_node other;
    open_lease();
    actor.fresh_ms = 300;
    actor.confirmed_ms = now_mono_ms();
    other = node;
    hear_clock(5005);
    ck_assert(!node_clock_is_trusted(&node) && node_clock_is_trusted(&other));
    ck_assert(!actor_was_paused(&actor));
    close_lease();
}

/* Both were paused, the node for longer: its clock seems to be behind. */
TEST(test_a_node_whose_clock_is_behind_shows_nothing)
{
    open_lease();
    actor.fresh_ms = 300;
    actor.confirmed_ms = now_mono_ms();
    node.received_ms -= 1000;
    hear_clock(5050);
    ck_assert(!node_clock_is_trusted(&node) && !actor_was_paused(&actor));
    actor.confirmed_ms = now_mono_ms() + 1;
    ck_assert(node_clock_is_trusted(&node));
    close_lease();
}

TEST(test_nothing_is_known_of_a_clock_after_long_or_a_boot)
{
    open_lease();
    actor.confirmed_ms = now_mono_ms();
    node_clock_compare(&node, 5000, "b2");
    ck_assert(!node_clock_is_trusted(&node));
    node.doubted_ms = 0;
    node.received_ms -= LONG_AGO_MS;
    node_clock_compare(&node, 5000 + LONG_AGO_MS / 10, "b1");
    ck_assert(!node_clock_is_trusted(&node) && !actor_was_paused(&actor));
    close_lease();
}

/* Else the node of another cluster would seem to be left over from an earlier installation. */
TEST(test_a_node_that_is_only_asked_learns_the_cluster)
{
    open_lease();
    lease_sender_ask(&node);
    wait_sent("cluster 000000000000aa11 \nclock\n");
    close_lease();
}

SUITE(.setup = set_up, .teardown = tear_down);
