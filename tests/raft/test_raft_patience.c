/* How long a server waits for a leader: the minimum, unless the network often holds up its words.
 */
#include "tests/harness/harness.h"
#include "tests/raft/cluster.h"

#include <stdlib.h>

/* So many times the leader's words come just before anybody loses patience. */
static struct cluster *with_gaps(uint32_t count)
{
    struct cluster *c = cluster_new(3);
    cluster_elect(c, 1);
    for (uint32_t i = 0; i < count; i++) {
        cluster_pass(c, 2 * HEARTBEAT_MS);
        c->now_ms += ELECTION_MS - HEARTBEAT_MS;
        cluster_step(c, 1, (struct raft_event){.type = RAFT_TICK});
        cluster_settle(c);
        ck_assert_uint_eq(cluster_leader(c), 1);
    }
    return c;
}

TEST(test_a_leader_is_given_time_on_a_bad_network)
{
    struct cluster *c = with_gaps(20);
    int64_t cut_ms = c->now_ms;
    cluster_cut(c, 1, true);
    cluster_pass(c, 5 * ELECTION_MS);
    ck_assert_uint_eq(cluster_leader(c), 1);
    ck_assert_uint_eq(cluster_term(c, 2), cluster_term(c, 1));
    ck_assert_int_le(raft_fresh_since(cluster_server(c, 1)->raft, c->now_ms), cut_ms);
    cluster_pass(c, 20 * ELECTION_MS);
    ck_assert_int_ne(cluster_role(c, 1), RAFT_LEADER);
    ck_assert_uint_ge(cluster_leader(c), 2);
    cluster_free(c);
}

static void expect_quick_failover(struct cluster *c)
{
    cluster_cut(c, 1, true);
    cluster_pass(c, 4 * ELECTION_MS);
    ck_assert_uint_ge(cluster_leader(c), 2);
    cluster_free(c);
}

TEST(test_a_few_hiccups_delay_no_failover)
{
    expect_quick_failover(with_gaps(3));
}

/* Whoever follows a new leader has not heard from one for long, and that is no gap. */
TEST(test_failovers_do_not_delay_each_other)
{
    struct cluster *c = cluster_new(3);
    cluster_elect(c, 1);
    for (uint32_t i = 0; i < 20; i++) {
        uint32_t old = cluster_leader(c);
        cluster_cut(c, old, true);
        cluster_pass(c, 5 * ELECTION_MS);
        ck_assert_uint_ne(cluster_leader(c), 0);
        ck_assert_uint_ne(cluster_leader(c), old);
        cluster_cut(c, old, false);
        cluster_pass(c, ELECTION_MS);
    }
    cluster_free(c);
}

TEST(test_a_network_that_became_good_is_trusted_again)
{
    struct cluster *c = with_gaps(20);
    cluster_pass(c, 100 * ELECTION_MS);
    expect_quick_failover(c);
}

TEST(test_the_only_voter_waits_for_a_slow_disk)
{
    struct cluster *c = cluster_new(1);
    c->disk_is_slow[1] = true;
    cluster_pass(c, 10 * ELECTION_MS);
    ck_assert_uint_eq(cluster_term(c, 1), 1); /* The first write has all that it needs. */
    cluster_persist(c, 1);
    ck_assert_int_eq(cluster_role(c, 1), RAFT_LEADER);
    cluster_free(c);
}

/* No server has reached another one for a while. Server `ahead` has the longest log; 0: none has.
 */
static struct cluster *after_outage(uint32_t count, uint32_t ahead)
{
    struct cluster *c = cluster_new(count);
    cluster_elect(c, ahead == 0 ? 1 : ahead);
    for (uint32_t id = 1; id <= count; id++)
        cluster_cut(c, id, true);
    if (ahead != 0)
        cluster_propose(c, ahead, 1);
    cluster_pass(c, 10LL * ELECTION_MS);
    ck_assert_uint_eq(cluster_leader(c), 0);
    for (uint32_t id = 1; id <= count; id++)
        cluster_cut(c, id, false);
    return c;
}

TEST(test_links_that_return_together_elect_without_a_timeout, .rows = 4)
{
    uint32_t count = 2 + (uint32_t)_i;
    struct cluster *c = after_outage(count, 0);
    for (uint32_t id = count; id > 0; id--)
        cluster_step(c, id, (struct raft_event){.type = RAFT_CONNECTED, .peer = id % count + 1});
    cluster_settle(c);
    ck_assert_uint_eq(cluster_leader(c), 1);
    cluster_free(c);
}

TEST(test_the_longer_log_is_elected_when_the_shorter_one_asks)
{
    struct cluster *c = after_outage(2, 2);
    cluster_step(c, 1, (struct raft_event){.type = RAFT_CONNECTED, .peer = 2});
    cluster_settle(c);
    ck_assert_uint_eq(cluster_leader(c), 2);
    cluster_step(c, 1, (struct raft_event){.type = RAFT_CONNECTED, .peer = 2});
    ck_assert_int_eq(cluster_role(c, 1), RAFT_FOLLOWER);
    cluster_free(c);
}

TEST(test_a_late_link_and_a_higher_term_of_a_yielding_server_cost_no_timeout)
{
    struct cluster *c = after_outage(2, 0);
    cluster_step(c, 2, (struct raft_event){.type = RAFT_YIELD, .yields = true});
    c->is_cut[2][1] = true;
    cluster_step(c, 2, (struct raft_event){.type = RAFT_STAND});
    cluster_step(c, 1, (struct raft_event){.type = RAFT_CONNECTED, .peer = 2});
    cluster_settle(c);
    c->is_cut[2][1] = false;
    cluster_pass(c, HEARTBEAT_MS);
    ck_assert_uint_eq(cluster_leader(c), 1);
    cluster_free(c);
}

TEST(test_old_heartbeats_do_not_delay_the_election_of_their_sender)
{
    struct cluster *c = after_outage(2, 0);
    const struct raft_message old = {
        .type = RAFT_APPEND, .from = 1, .to = 2, .term = cluster_term(c, 1)};
    cluster_step(c, 2, (struct raft_event){.type = RAFT_RECEIVE, .message = &old});
    ck_assert_int_eq(cluster_role(c, 2), RAFT_FOLLOWER);
    cluster_step(c, 1, (struct raft_event){.type = RAFT_CONNECTED, .peer = 2});
    cluster_settle(c);
    ck_assert_uint_eq(cluster_leader(c), 1);
    cluster_free(c);
}
