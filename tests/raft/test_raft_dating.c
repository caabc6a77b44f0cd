/* What the follower of a pair can prove about the time of its last contact with the leader. */
#include "tests/harness/harness.h"
#include "tests/raft/cluster.h"

#include <stdlib.h>

static int64_t proven_ms(struct cluster *c)
{
    return raft_proven_ms(cluster_server(c, 2)->raft, c->now_ms);
}

static struct cluster *new_pair(void)
{
    struct cluster *c = cluster_new(2);
    cluster_elect(c, 1);
    cluster_agree(c, 1, 1);
    cluster_pass(c, 2 * HEARTBEAT_MS);
    ck_assert_int_ne(proven_ms(c), INT64_MIN);
    return c;
}

/* Returns when the heartbeat was sent. */
static int64_t delay_heartbeat(struct cluster *c, int64_t delay_ms)
{
    cluster_timeout(c, 1);
    int64_t sent_ms = c->now_ms;
    c->now_ms += delay_ms;
    ck_assert_uint_gt(cluster_deliver(c, 1, 2), 0);
    return sent_ms;
}

/* It is dated from the last message before the entry, which may be one heartbeat older. */
static void expect_proof_by_commit(struct cluster *c)
{
    cluster_agree(c, 1, 2);
    cluster_pass(c, 2 * HEARTBEAT_MS);
    ck_assert_int_ge(proven_ms(c), c->now_ms - 2 * HEARTBEAT_MS);
}

TEST(test_heartbeats_keep_the_proof_fresh)
{
    struct cluster *c = new_pair();
    cluster_pass(c, 100 * ELECTION_MS);
    ck_assert_int_ge(proven_ms(c), c->now_ms - HEARTBEAT_MS);
    ck_assert_int_le(proven_ms(c), c->now_ms);
    cluster_free(c);
}

TEST(test_a_late_message_counts_from_when_it_was_sent)
{
    struct cluster *c = new_pair();
    int64_t sent_ms = delay_heartbeat(c, ELECTION_MS / 2);
    ck_assert_int_eq(raft_heard_ms(cluster_server(c, 2)->raft), c->now_ms);
    ck_assert_int_eq(proven_ms(c), sent_ms);
    cluster_free(c);
}

TEST(test_after_a_gap_only_a_new_commit_is_a_proof)
{
    struct cluster *c = new_pair();
    delay_heartbeat(c, 2 * ELECTION_MS);
    ck_assert_int_eq(proven_ms(c), INT64_MIN);
    cluster_pass(c, 5 * ELECTION_MS);
    if (cluster_leader(c) != 1)
        cluster_transfer(c, 2, 1);
    cluster_pass(c, ELECTION_MS);
    expect_proof_by_commit(c);
    cluster_free(c);
}

/* What it receives first may have waited in the network since before its restart. */
TEST(test_after_a_restart_heartbeats_prove_nothing)
{
    struct cluster *c = new_pair();
    cluster_crash(c, 2);
    cluster_start(c, 2);
    cluster_pass(c, 3 * HEARTBEAT_MS);
    ck_assert_int_gt(raft_contact_ms(cluster_server(c, 2)->raft, c->now_ms), 0);
    ck_assert_int_eq(proven_ms(c), INT64_MIN);
    expect_proof_by_commit(c);
    cluster_free(c);
}
