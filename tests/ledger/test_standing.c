/* The standing of a node, from its session, its fence devices and what was announced about it. */
#include "orchestrator/core/ledger/standing.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum answer {
    IS_REACHED = 1 << 0,
    TAKES_COMMANDS = 1 << 1,
    IS_UNREACHABLE = 1 << 2,
    IS_OFF = 1 << 3,
    IS_BEING_FENCED = 1 << 4,
    IS_CONDEMNED = 1 << 5,
    WORKS = IS_REACHED | TAKES_COMMANDS,
    IS_GOING = IS_BEING_FENCED | IS_CONDEMNED,
};

static unsigned answers_about(const struct node *node)
{
    return (node_is_reached(node) ? IS_REACHED : 0) |
           (node_takes_commands(node) ? TAKES_COMMANDS : 0) |
           (node_is_unreachable(node) ? IS_UNREACHABLE : 0) | (node_is_off(node) ? IS_OFF : 0) |
           (node_is_being_fenced(node) ? IS_BEING_FENCED : 0) |
           (node_is_condemned(node) ? IS_CONDEMNED : 0);
}

enum notice { NO_NOTICE, MAINTENANCE, SHUTDOWN };

static const struct standing_case {
    enum reach reach;
    enum fence fence;
    enum notice notice;
    enum node_standing standing;
    unsigned answers;
} cases[] = {
    {REACH_UP, FENCE_IDLE, NO_NOTICE, STANDING_USABLE, WORKS},
    {REACH_UP, FENCE_IDLE, MAINTENANCE, STANDING_LEAVING, WORKS},
    {REACH_UP, FENCE_IDLE, SHUTDOWN, STANDING_LEAVING, WORKS},
    {REACH_UP, FENCE_RUNNING, NO_NOTICE, STANDING_USABLE, IS_REACHED | IS_GOING},
    {REACH_UP, FENCE_FAILED, NO_NOTICE, STANDING_USABLE, WORKS | IS_CONDEMNED},

    {REACH_UNKNOWN, FENCE_IDLE, NO_NOTICE, STANDING_SILENT, 0},
    {REACH_UNKNOWN, FENCE_IDLE, MAINTENANCE, STANDING_SILENT, 0},
    {REACH_UNKNOWN, FENCE_DONE, NO_NOTICE, STANDING_OFF, IS_OFF | IS_CONDEMNED},

    {REACH_DOWN, FENCE_IDLE, NO_NOTICE, STANDING_LOST, IS_UNREACHABLE},
    {REACH_DOWN, FENCE_IDLE, SHUTDOWN, STANDING_LOST, IS_UNREACHABLE},
    {REACH_DOWN, FENCE_RUNNING, NO_NOTICE, STANDING_LOST, IS_UNREACHABLE | IS_GOING},
    {REACH_DOWN, FENCE_FAILED, NO_NOTICE, STANDING_LOST, IS_UNREACHABLE | IS_CONDEMNED},
    {REACH_DOWN, FENCE_DONE, NO_NOTICE, STANDING_OFF, IS_UNREACHABLE | IS_OFF | IS_CONDEMNED},
    {REACH_DOWN, FENCE_DONE, MAINTENANCE, STANDING_OFF, IS_UNREACHABLE | IS_OFF | IS_CONDEMNED},
};

TEST(a_node_has_one_standing, .rows = COUNT_OF(cases))
{
    const struct standing_case *row = &cases[_i];
    struct node node = {0};
    node.reach = (uint8_t)row->reach;
    node.fence = (uint8_t)row->fence;
    node.in_maintenance = row->notice == MAINTENANCE;
    node.leaving_ms = row->notice == SHUTDOWN ? 1 : 0;
    ck_assert_int_eq(node_standing(&node), row->standing);
    ck_assert_uint_eq(answers_about(&node), row->answers);
}

/* The table has no row for a node that is reached and off, because no fact leaves one behind. */
TEST(a_node_that_answers_is_no_longer_off)
{
    struct bench b;
    struct draft draft = draft_pair();
    bench_open(&b, &draft);
    const struct node *n2 = core_node(b.core, 1);
    ck_assert_int_eq(node_standing(n2), STANDING_SILENT);
    bench_settle(&b);
    bench_reach(&b, "n2", false);
    ck_assert_int_eq(node_standing(n2), STANDING_LOST);
    bench_ask(&b, VERB_FENCED, "", "n2");
    ck_assert_int_eq(node_standing(n2), STANDING_OFF);
    bench_reach(&b, "n2", true);
    ck_assert_int_eq(node_standing(n2), STANDING_USABLE);
    bench_close(&b);
}
