/* What the status process keeps of what the quorum process tells it. */
#include "tests/harness/harness.h"
#include "tests/unit/feed_fixture.h"

TEST(old_lines_make_room)
{
    struct lines *lines = lines_new(LINES_MAX);
    for (uint64_t i = 1; i <= LINES_MAX + 10; i++)
        lines_add(lines, &(struct line){
                             .index = i, .event = "service", .object = "x", .text = "web is down"});
    ck_assert_uint_eq(lines_count(lines), LINES_MAX);
    ck_assert_uint_eq(lines_at(lines, 0)->index, 11);
    ck_assert_uint_eq(lines_at(lines, LINES_MAX - 1)->index, LINES_MAX + 10);
    lines_add(lines, &(struct line){.index = 5}); /* known already */
    ck_assert_uint_eq(lines_at(lines, LINES_MAX - 1)->index, LINES_MAX + 10);
    ck_assert_uint_eq(lines_after(lines, 0, 0), 0);
    ck_assert_uint_eq(lines_after(lines, 11, 0), 1);
    ck_assert_uint_eq(lines_after(lines, LINES_MAX + 10, 0), LINES_MAX);
    ck_assert(line_is_about(lines_at(lines, 0), "web"));
    ck_assert(!line_is_about(lines_at(lines, 0), "we"));
    lines_free(lines);
}

TEST(facts_that_are_known_are_left_out)
{
    struct play play;
    play_open_well(&play);
    uint64_t index = play.feed.machine.index;
    uint32_t count = lines_count(play.feed.lines);
    play.index = 0; /* the same numbers again */
    play_opinion(&play, 0, STATE_CRITICAL, "late");
    ck_assert_uint_eq(play.feed.machine.index, index);
    ck_assert_uint_eq(lines_count(play.feed.lines), count);
    feed_close(&play.feed);
}

/* Another controller is heard of, and no more: whoever has the tag of before asks again. */
TEST(who_leads_is_something_new)
{
    struct play play;
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    play_open_well(&play);
    state.storage_ok = state.calm = true;
    state.leader = 2;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    ck_assert_str_eq(feed_leader(&play.feed), "ctl1");
    uint64_t changes = play.feed.changes;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    ck_assert_uint_eq(play.feed.changes, changes);
    state.leader = 0;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state.base);
    ck_assert_uint_eq(play.feed.changes, changes + 1);
    ck_assert_ptr_null(feed_leader(&play.feed));
    feed_close(&play.feed);
}

/* It comes as a file, which is not there if this process may not open another one. */
TEST(a_policy_that_did_not_arrive_is_missed)
{
    struct play play;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    play_open_well(&play);
    ck_assert(!play.feed.has_missed);
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    play_fact(&play, &fact);
    ck_assert(play.feed.has_missed);
    feed_close(&play.feed);
}
