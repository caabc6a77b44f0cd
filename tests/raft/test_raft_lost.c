/* A server whose disk lost what it had acknowledged keeps the promises made with it. */
#include "tests/harness/harness.h"
#include "tests/raft/cluster.h"

#include <stdio.h>
#include <stdlib.h>

#define LOG_IS(c, id, expected)                                               \
    do {                                                                      \
        char text_[2048];                                                     \
        ck_assert_str_eq(cluster_log(c, id, text_, sizeof(text_)), expected); \
    } while (0)

static void damage(struct cluster *c, uint32_t id, uint64_t from)
{
    cluster_crash(c, id);
    cluster_drop(c, id, 0);
    cluster_drop(c, 0, id);
    cluster_damage(c, id, from);
    cluster_start(c, id);
}

/* 1 leads; 1 and 2 have agreed on what 3 does not have. */
static struct cluster *without_three(void)
{
    struct cluster *c = cluster_new(3);
    cluster_elect(c, 1);
    cluster_cut(c, 3, true);
    cluster_agree(c, 1, 5);
    cluster_agree(c, 1, 6);
    ck_assert_uint_eq(cluster_commit(c, 1), 3);
    return c;
}

TEST(test_the_leader_gives_back_what_was_lost)
{
    struct cluster *c = without_three();
    damage(c, 2, 2);
    ck_assert(raft_lost_index(cluster_server(c, 2)->raft));
    cluster_pass(c, 2 * HEARTBEAT_MS);
    LOG_IS(c, 2, "1/0 1/5 1/6");
    ck_assert(!raft_lost_index(cluster_server(c, 2)->raft));
    ck_assert_uint_eq(cluster_leader(c), 1);
    /* And what is lost again in the middle of that is still remembered. */
    damage(c, 2, 2);
    c->disk_is_slow[2] = true;
    cluster_pass(c, 2 * HEARTBEAT_MS);
    ck_assert(!raft_lost_index(cluster_server(c, 2)->raft));
    cluster_crash(c, 2);
    c->disk_is_slow[2] = false;
    cluster_start(c, 2);
    ck_assert(raft_lost_index(cluster_server(c, 2)->raft));
    cluster_pass(c, 2 * HEARTBEAT_MS);
    LOG_IS(c, 2, "1/0 1/5 1/6");
    cluster_free(c);
}

TEST(test_a_shorter_log_gets_no_vote_for_what_was_lost)
{
    struct cluster *c = without_three();
    cluster_crash(c, 1);
    damage(c, 2, 2);
    cluster_cut(c, 3, false);
    cluster_pass(c, 100 * ELECTION_MS);
    ck_assert_uint_eq(cluster_leader(c), 0); /* neither 3 nor 2: nobody left has 5 and 6 */
    cluster_start(c, 1);
    cluster_pass(c, 20 * ELECTION_MS);
    ck_assert_uint_eq(cluster_leader(c), 1);
    for (uint32_t id = 1; id <= 3; id++) {
        ck_assert_uint_eq(cluster_server(c, id)->machine[2], 5);
        ck_assert_uint_eq(cluster_server(c, id)->machine[3], 6);
        ck_assert(!raft_lost_index(cluster_server(c, id)->raft));
    }
    cluster_free(c);
}

TEST(test_who_lost_entries_does_not_stand)
{
    struct cluster *c = without_three();
    cluster_crash(c, 1);
    damage(c, 2, 2);
    cluster_cut(c, 3, false);
    for (int i = 0; i < 20; i++) {
        c->now_ms += 5 * ELECTION_MS;
        cluster_timeout(c, 2);
        cluster_settle(c);
        ck_assert_int_eq(cluster_role(c, 2), RAFT_FOLLOWER);
    }
    struct raft_message m = {
        .type = RAFT_TIMEOUT_NOW, .from = 1, .to = 2, .term = cluster_term(c, 2)};
    cluster_step(c, 2, (struct raft_event){.type = RAFT_RECEIVE, .message = &m});
    ck_assert_int_eq(cluster_role(c, 2), RAFT_FOLLOWER);
    cluster_free(c);
}

/* Alone in what is left of its log, it is not alone. */
TEST(test_an_older_membership_makes_no_leader)
{
    struct raft_membership one = membership_of(1);
    struct cluster *c = cluster_new_with(&one, 3);
    cluster_timeout(c, 1);
    for (uint32_t id = 2; id <= 3; id++) {
        struct raft_membership m = membership_with(membership_of(id - 1), id, RAFT_LEARNER);
        ck_assert_int_eq(cluster_change(c, 1, &m), RAFT_OK);
        cluster_settle(c);
        m = membership_of(id);
        ck_assert_int_eq(cluster_change(c, 1, &m), RAFT_OK);
        cluster_settle(c);
    }
    cluster_agree(c, 1, 5);
    cluster_cut(c, 1, true);
    damage(c, 1, 2);
    cluster_pass(c, 50 * ELECTION_MS);
    ck_assert_int_eq(cluster_role(c, 1), RAFT_FOLLOWER);
    uint32_t leader = cluster_leader(c);
    ck_assert_uint_ge(leader, 2);
    cluster_cut(c, 1, false);
    cluster_pass(c, 20 * ELECTION_MS);
    ck_assert(!raft_lost_index(cluster_server(c, 1)->raft));
    ck_assert_uint_eq(raft_membership(cluster_server(c, 1)->raft)->count, 3);
    cluster_free(c);
}

TEST(test_a_lost_snapshot_is_sent_again)
{
    struct cluster *c = cluster_new(3);
    cluster_elect(c, 1);
    for (uint32_t i = 0; i < 10; i++)
        cluster_agree(c, 1, i + 1);
    cluster_pass(c, 2 * HEARTBEAT_MS);
    for (uint32_t id = 1; id <= 3; id++)
        cluster_snapshot(c, id);
    damage(c, 3, 0);
    ck_assert_uint_eq(raft_membership(cluster_server(c, 3)->raft)->count, 0);
    cluster_pass(c, 10 * HEARTBEAT_MS);
    ck_assert(!raft_lost_index(cluster_server(c, 3)->raft));
    ck_assert_uint_eq(raft_last_index(cluster_server(c, 3)->raft), 11);
    ck_assert_uint_eq(raft_membership(cluster_server(c, 3)->raft)->count, 3);
    cluster_free(c);
}

/* Only what is in the log now counts for what comes: a refusal takes the acknowledgement back. */
TEST(test_the_leader_forgets_what_a_server_had)
{
    struct cluster *c = without_three();
    struct raft_peer peer;
    damage(c, 2, 2);
    cluster_timeout(c, 1);
    cluster_deliver(c, 1, 2);
    cluster_deliver(c, 2, 1);
    ck_assert(raft_peer(cluster_server(c, 1)->raft, 2, &peer));
    ck_assert_uint_eq(peer.match_index, 0);
    ck_assert_uint_eq(cluster_commit(c, 1), 3);
    cluster_free(c);
}

/* Its disk is as it was when `disk` was copied, and nothing on it says so. */
static void revert(struct cluster *c, uint32_t id, const struct disk *disk)
{
    cluster_crash(c, id);
    cluster_drop(c, id, 0);
    cluster_drop(c, 0, id);
    cluster_revert(c, id, disk);
    cluster_start(c, id);
}

TEST(test_a_reverted_follower_is_repaired)
{
    struct cluster *c = without_three();
    struct disk before = cluster_server(c, 2)->disk;
    cluster_agree(c, 1, 7);
    cluster_agree(c, 1, 8);
    revert(c, 2, &before);
    cluster_pass(c, 3 * HEARTBEAT_MS);
    LOG_IS(c, 2, "1/0 1/5 1/6 1/7 1/8");
    cluster_agree(c, 1, 9);
    ck_assert_uint_eq(cluster_commit(c, 1), 6);
    ck_assert_uint_eq(c->reverted[2], 1);
    cluster_free(c);
}

/* It holds entries that were replaced since, and as many as it acknowledged. */
TEST(test_entries_of_a_reverted_disk_do_not_count)
{
    struct cluster *c = cluster_new(3);
    cluster_elect(c, 2);
    cluster_cut(c, 2, true);
    for (uint32_t size = 1; size <= 3; size++)
        cluster_propose(c, 2, size);
    struct disk before = cluster_server(c, 2)->disk;
    cluster_elect(c, 1);
    cluster_agree(c, 1, 7);
    cluster_cut(c, 2, false);
    cluster_pass(c, 3 * HEARTBEAT_MS);
    LOG_IS(c, 2, "1/0 2/0 2/7");
    cluster_cut(c, 3, true);
    revert(c, 2, &before);
    LOG_IS(c, 2, "1/0 1/1 1/2 1/3");
    cluster_propose(c, 1, 8);
    cluster_pass(c, 3 * HEARTBEAT_MS);
    LOG_IS(c, 2, "1/0 2/0 2/7 2/8");
    ck_assert_uint_eq(cluster_commit(c, 1), 4);
    ck_assert_uint_eq(c->reverted[2], 1);
    cluster_free(c);
}

/* What it is reminded of holds as soon as the first piece of it is back. */
TEST(test_a_reverted_follower_makes_no_leader_without_it)
{
    struct cluster *c = without_three();
    struct disk before = cluster_server(c, 2)->disk;
    struct raft *raft = cluster_server(c, 2)->raft;
    for (uint32_t i = 0; i < 3; i++)
        cluster_agree(c, 1, 900); /* one a message */
    revert(c, 2, &before);
    for (uint32_t i = 0; i < 10 && raft_lost_index(raft) == 0; i++) {
        cluster_timeout(c, 1);
        cluster_deliver(c, 1, 2);
        cluster_deliver(c, 2, 1);
    }
    ck_assert_uint_eq(raft_lost_index(raft), 6);
    ck_assert_uint_lt(raft_last_index(raft), 6);
    cluster_crash(c, 1);
    cluster_drop(c, 0, 0);
    cluster_cut(c, 3, false);
    cluster_pass(c, 100 * ELECTION_MS);
    ck_assert_uint_eq(cluster_leader(c), 0);
    cluster_start(c, 1);
    cluster_pass(c, 20 * ELECTION_MS);
    ck_assert_uint_eq(cluster_leader(c), 1);
    ck_assert_uint_eq(raft_lost_index(raft), 0);
    ck_assert_uint_eq(cluster_server(c, 3)->machine[6], 900);
    cluster_free(c);
}

/* A refusal that was late, or of a request sent before, proves nothing. */
TEST(test_a_late_refusal_is_no_loss)
{
    struct cluster *c = cluster_new(3);
    struct raft_peer peer;
    cluster_elect(c, 1);
    cluster_pass(c, 2 * HEARTBEAT_MS);
    int64_t sent_ms = c->now_ms;
    cluster_agree(c, 1, 5);
    struct raft *raft = cluster_server(c, 1)->raft;
    ck_assert(raft_peer(raft, 2, &peer));
    for (uint32_t flight = 0; flight < 4; flight++) {
        struct raft_message m = {.type = RAFT_APPEND_REPLY,
                                 .from = 2,
                                 .to = 1,
                                 .term = cluster_term(c, 1),
                                 .index = 1,
                                 .index_term = 1,
                                 .refused = 2,
                                 .sent_ms = sent_ms,
                                 .flight = flight};
        cluster_step(c, 1, (struct raft_event){.type = RAFT_RECEIVE, .message = &m});
    }
    ck_assert_uint_eq(c->reverted[2], 0);
    ck_assert(raft_peer(raft, 2, &peer));
    ck_assert_uint_eq(peer.match_index, 2);
    cluster_free(c);
}
