/* Several engines: elections, members, messages and reads. */
#include "tests/harness/harness.h"
#include "tests/unit/engine_cluster_fixture.h"

static bool has_only_snapshot_of_first(void)
{
    struct engine_status status = {.first_index = 0};
    if (leader() != NULL)
        engine_status(leader()->engine, &status);
    return status.first_index > 1;
}

TEST(one_becomes_three_and_keeps_its_log)
{
    start(1);
    propose(30); /* more than it keeps behind a snapshot */
    run_until(has_only_snapshot_of_first);
    start(2);
    change(2, 1);
    change(2, 2);
    start(3);
    change(3, 2);
    change(3, 3);
    propose(5);
    run_until(all_agree);
    ck_assert_uint_eq(world.nodes[3].entries, 35);
    ck_assert_uint_gt(world.nodes[3].restored, 0);
}

TEST(a_second_change_is_refused_in_words)
{
    grow_to(3);
    world.failed = 0;
    ask_for_change(4, 3, 2);
    ck_assert_uint_eq(world.failed, 1);
}

TEST(no_snapshot_before_the_members_are_known)
{
    start(1);
    world.nodes[1].snapshots = false;
    propose(200);
    start(2);
    change(2, 1);
    change(2, 2);
    run_until(all_agree);
    ck_assert_uint_eq(world.nodes[2].entries, 200);
}

TEST(another_leads_when_the_leader_is_cut_off)
{
    grow_to(3);
    world.failed = 0;
    propose(3);
    struct node *old = await_leader();
    old->is_cut = true;
    propose(3);
    ck_assert_ptr_ne(leader(), old);
    old->is_cut = false;
    run_until(all_agree);
    ck_assert_uint_eq(old->entries, 6);
    ck_assert_uint_eq(world.failed, 0);
}

TEST(what_a_minority_took_is_given_up)
{
    grow_to(3);
    struct node *old = await_leader();
    for (uint32_t id = 1; id <= 3; id++)
        world.nodes[id].is_cut = true;
    world.failed = 0;
    wanted = world.answered + 1;
    engine_propose(old->engine, "lost", 4, on_answer, NULL);
    run_until(all_answered); /* it steps down */
    ck_assert_int_eq(world.last_err, ERR_CANCELED);
    for (uint32_t id = 1; id <= 3; id++)
        world.nodes[id].is_cut = &world.nodes[id] == old;
    propose(1);
    old->is_cut = false;
    run_until(all_agree);
    ck_assert_uint_eq(old->entries, 1);
}

TEST(all_restart_and_nothing_is_lost)
{
    grow_to(3);
    for (uint32_t round = 1; round <= 5; round++) {
        propose(7);
        for (uint32_t id = 1; id <= 3; id++)
            stop(id);
        for (uint32_t id = 1; id <= 3; id++)
            start(id);
        run_until(all_agree);
        ck_assert_uint_eq(world.nodes[1].entries, 7 * round);
    }
}

static uint64_t end_of_slow;

/* The snapshot is durable some time after its entries. */
static bool others_have_dropped_what_it_needs(void)
{
    struct engine_status status;
    for (uint32_t id = 1; id <= 3; id++) {
        engine_status(world.nodes[id].engine, &status);
        if (!world.nodes[id].is_cut && status.first_index <= end_of_slow + 1)
            return false;
    }
    return true;
}

TEST(a_follower_catches_up_by_snapshot)
{
    struct engine_status status;
    grow_to(3);
    struct node *slow = &world.nodes[await_leader()->id == 3 ? 2 : 3];
    slow->is_cut = true;
    engine_status(slow->engine, &status);
    end_of_slow = status.last_index;
    propose(100);
    run_until(others_have_dropped_what_it_needs);
    slow->is_cut = false;
    run_until(all_agree);
    ck_assert_uint_eq(slow->entries, 100);
    ck_assert_uint_gt(slow->restored, 0);
}

static bool target_leads(void)
{
    return world.nodes[target].is_leading;
}

TEST(leadership_is_handed_over)
{
    grow_to(3);
    propose(3);
    struct node *old = await_leader();
    target = old->id % 3 + 1;
    ck_assert_int_eq(engine_transfer(old->engine, 99), ERR_NOT_FOUND);
    ck_assert_int_eq(engine_transfer(old->engine, target), ERR_OK);
    ck_assert_int_eq(engine_fresh_since(old->engine), 0);
    run_until(target_leads);
    propose(3);
    run_until(all_agree);
}

static bool has_new_entry(void)
{
    return leader()->entries > wanted;
}

TEST(a_leader_that_stops_hands_over_before_its_successor_has_answered, .rows = 2)
{
    grow_to(3);
    propose(3);
    run_until(all_agree);
    struct node *old = await_leader();
    target = world.muted = (old->id + (uint32_t)_i) % 3 + 1;
    wanted = old->entries;
    engine_propose(old->engine, "stopping", 8, on_answer, NULL);
    run_until(has_new_entry);
    ck_assert_int_eq(engine_transfer(old->engine, target), ERR_OK);
    stop(old->id);
    world.muted = 0;
    int64_t stopped_ms = now_mono_ms();
    ck_assert_uint_eq(await_leader()->id, target);
    ck_assert_int_lt(now_mono_ms() - stopped_ms,
                     10); /* No election timeout has passed in virtual time. */
}

/* The one that stays is alone before the other one knows that it leads no more; see on_send. */
TEST(a_leader_removes_itself_from_two)
{
    grow_to(2);
    target = await_leader()->id % 2 + 1;
    if (target == 2) {
        ck_assert_int_eq(engine_transfer(leader()->engine, target), ERR_OK);
        run_until(target_leads);
    }
    change(1, 1);
    stop(2);
    propose(3);
}

TEST(five_and_back_to_three)
{
    grow_to(5);
    propose(10);
    change(4, 4);
    stop(5);
    change(3, 3);
    stop(4);
    propose(10);
    run_until(all_agree);
    ck_assert_uint_eq(leader()->entries, 20);
}

/* What `from` says as the leader of that term: behind entry 1, the members are these. */
static void send_members(uint32_t from, uint64_t term, const char *name)
{
    Ephor__ClusterMember member = EPHOR__CLUSTER_MEMBER__INIT;
    Ephor__ClusterMember *members[] = {&member};
    Ephor__Membership membership = EPHOR__MEMBERSHIP__INIT;
    Ephor__LogEntry entries[2] = {EPHOR__LOG_ENTRY__INIT, EPHOR__LOG_ENTRY__INIT};
    struct raft_message m = {.type = RAFT_APPEND, .from = from, .to = 2, .term = term, .count = 2};
    struct raft_cargo cargo = {.entries = entries};
    unsigned char packed[128];
    struct buf bytes;
    member.id = 1;
    member.kind = member.wanted = EPHOR__MEMBER_KIND__VOTER;
    member.name = (char *)(uintptr_t)name;
    membership.members = members;
    membership.n_members = 1;
    entries[0].term = 1;
    entries[0].kind = RAFT_ENTRY_NOOP;
    entries[1].term = term;
    entries[1].kind = RAFT_ENTRY_CONFIG;
    entries[1].bytes.data = packed;
    entries[1].bytes.len = ephor__membership__pack(&membership, packed);
    buf_init(&bytes, 4096);
    ck_assert_int_eq(raft_message_pack(&m, &cargo, &bytes), ERR_OK);
    engine_receive(world.nodes[2].engine, from, bytes.data, bytes.size);
    buf_close(&bytes);
}

TEST(another_leaders_members_take_the_place_of_those_given_up)
{
    start(2);
    send_members(1, 1, "given-up");
    ck_assert_str_eq(engine_members(world.nodes[2].engine)->members[0]->name, "given-up");
    send_members(3, 2, "agreed");
    ck_assert_str_eq(engine_members(world.nodes[2].engine)->members[0]->name, "agreed");
}

TEST(what_makes_no_sense_is_ignored)
{
    grow_to(3);
    unsigned char bytes[64];
    for (uint32_t round = 0; round < 5000; round++) {
        for (size_t i = 0; i < sizeof(bytes); i++)
            bytes[i] = (unsigned char)((round * 2654435761u + i * 40503u) >> 7);
        engine_receive(world.nodes[1 + round % 3].engine, 1 + (round + 1) % 3, bytes,
                       round % sizeof(bytes));
    }
    propose(3);
    run_until(all_agree);
}

/* ---------------------------------------------------------------- reads */

/* How a read of that node ended. */
static int read_from(struct node *node)
{
    wanted = world.answered + 1;
    engine_read(node->engine, on_answer, NULL);
    ck_assert_uint_lt(world.answered, wanted); /* never from inside the call */
    run_until(all_answered);
    return world.last_err;
}

TEST(a_read_sees_what_was_acknowledged)
{
    without_elections();
    grow_to(3);
    for (uint64_t n = 1; n <= 20; n++) {
        propose(1);
        uint64_t acknowledged = world.last_index;
        ck_assert_int_eq(read_from(leader()), ERR_OK);
        ck_assert_uint_ge(world.last_index, acknowledged);
        ck_assert_uint_eq(leader()->entries, n);
    }
    struct engine_status before, after;
    engine_status(leader()->engine, &before);
    ck_assert_int_eq(read_from(leader()), ERR_OK);
    engine_status(leader()->engine, &after);
    ck_assert_uint_eq(before.last_index, after.last_index); /* nothing was written for it */
}

TEST(a_controller_alone_reads)
{
    start(1);
    propose(3);
    ck_assert_int_eq(read_from(&world.nodes[1]), ERR_OK);
    ck_assert_uint_eq(world.nodes[1].entries, 3);
}

TEST(a_read_does_not_wait_for_the_next_heartbeat)
{
    without_elections();
    for (uint32_t id = 1; id <= 3; id++)
        world.nodes[id].heartbeat_ms = 10 * READ_MAX_MS;
    grow_to(3);
    for (uint32_t round = 0; round < 20; round++)
        ck_assert_int_eq(read_from(leader()), ERR_OK);
}

/* The old leader goes on believing in itself, and the others have another one. */
TEST(a_deposed_leader_confirms_nothing)
{
    without_elections();
    world.nodes[2].election_ms = world.nodes[3].election_ms = 500;
    grow_to(3);
    struct node *old = &world.nodes[1];
    ck_assert_ptr_eq(leader(), old);
    propose(3);
    ck_assert_int_eq(read_from(old), ERR_OK);
    old->is_cut = true;
    ck_assert_int_eq(read_from(old), ERR_TIMEOUT);
    propose(3);
    ck_assert(old->is_leading);
    ck_assert_int_eq(read_from(old), ERR_TIMEOUT);
    ck_assert_uint_eq(old->entries, 3);
    wanted = world.answered + 1;
    engine_read(old->engine, on_answer, NULL);
    old->is_cut = false; /* it hears that it was deposed */
    run_until(all_answered);
    ck_assert_int_eq(world.last_err, ERR_AGAIN);
    ck_assert_int_eq(read_from(leader()), ERR_OK);
}

/* The read begins when a message has just left; that one is answered, and no later one arrives. */
TEST(answers_from_before_a_read_prove_nothing)
{
    without_elections();
    grow_to(3);
    for (uint32_t round = 0; round < 5; round++) {
        propose(1);
        wanted = world.answered + 1;
        world.read_behind = leader()->id;
        run_until(all_answered);
        ck_assert_int_eq(world.last_err, ERR_TIMEOUT);
        world.muted = 0;
    }
}

TEST(one_that_does_not_lead_refuses)
{
    without_elections();
    grow_to(3);
    ck_assert_int_eq(read_from(&world.nodes[leader()->id % 3 + 1]), ERR_AGAIN);
}

TEST(a_follower_reads_at_the_index_of_the_leader)
{
    without_elections();
    grow_to(3);
    struct node *follower = &world.nodes[leader()->id % 3 + 1];
    for (uint64_t n = 1; n <= 10; n++) {
        propose(1);
        ck_assert_int_eq(read_from(leader()), ERR_OK);
        uint64_t index = world.last_index;
        wanted = world.answered + 1;
        engine_read_at(follower->engine, index, on_answer, NULL);
        run_until(all_answered);
        ck_assert_int_eq(world.last_err, ERR_OK);
        ck_assert_uint_eq(follower->entries, n);
    }
    follower->is_cut = true;
    propose(1);
    wanted = world.answered + 1;
    engine_read_at(follower->engine, world.last_index, on_answer, NULL);
    run_until(all_answered);
    ck_assert_int_eq(world.last_err, ERR_TIMEOUT);
    ck_assert_uint_eq(follower->entries, 10);
}

TEST(only_so_many_reads_wait)
{
    without_elections();
    grow_to(3);
    world.failed = 0;
    wanted = world.answered + READS_MAX + 1;
    for (uint32_t i = 0; i <= READS_MAX; i++)
        engine_read(leader()->engine, on_answer, NULL);
    run_until(all_answered);
    ck_assert_uint_eq(world.failed, 1);
    ck_assert_int_eq(world.last_failure, ERR_LIMIT);
    ck_assert_int_eq(read_from(leader()), ERR_OK); /* there is room again */
}

/* Asks again, though it was told that all is over. */
static void on_answer_again(void *data, int err, uint64_t index)
{
    struct node *node = data;
    on_answer(NULL, err, index);
    if (world.answered < wanted)
        engine_read(node->engine, on_answer_again, node);
}

TEST(closing_answers_those_that_wait)
{
    without_elections();
    grow_to(3);
    uint32_t id = leader()->id;
    struct node *node = &world.nodes[id];
    node->is_cut = true;
    world.failed = 0;
    wanted = world.answered + 4;
    engine_read(node->engine, on_answer, NULL);
    engine_read_at(node->engine, UINT64_MAX, on_answer, NULL);
    engine_read(node->engine, on_answer_again, node);
    stop(id);
    ck_assert(all_answered());
    ck_assert_uint_eq(world.failed, 4);
    ck_assert_int_eq(world.last_err, ERR_CANCELED);
}

SUITE(.setup = set_up, .teardown = tear_down);

TEST(a_learner_notices_that_its_leader_is_gone)
{
    grow_to(2);
    ck_assert_uint_eq(await_leader()->id, 1);
    change(2, 1);
    propose(1);
    run_until(all_agree);
    stop(1);
    ASSERT_EVENTUALLY(world.loop, engine_leader(world.nodes[2].engine) == 0);
}

/* In the second row the journal is that of another history. */
TEST(a_start_without_a_leader_applies_the_log_up_to_its_journal, .rows = 2)
{
    struct engine_status status;
    grow_to(3);
    world.nodes[2].snapshots = false;
    propose(4);
    run_until(all_agree);
    engine_status(world.nodes[2].engine, &status);
    const struct journal_row row = {.index = status.applied_index - 1,
                                    .term = status.term + (uint64_t)_i};
    engine_journal(world.nodes[2].engine, &row);
    for (uint32_t id = 3; id >= 1; id--)
        stop(id);
    start(2);
    ck_assert_uint_eq(engine_commit_index(world.nodes[2].engine),
                      _i == 0 ? row.index : status.snapshot_index);
    ASSERT_EVENTUALLY(world.loop, _i == 1 || world.nodes[2].index == row.index);
    start(1);
    propose(2 * TRAILING);
    run_until(all_agree);
}
