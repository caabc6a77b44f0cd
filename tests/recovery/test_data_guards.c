/* DATA-FIRST and ONE-PRIMARY: may n2 succeed n1, by the positions of the three members? */
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/replication/promotion.h"
#include "tests/harness/harness.h"
#include "tests/unit/replication_fixture.h"

static struct replication *r;

static void setup(void)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    r = replication_of(b.core, 0);
}

SUITE(.setup = setup, .teardown = teardown);

enum verdict { ALLOWED, IF_ACCEPTED, NEVER };

/* max_lag is 10, and n1 was last seen at 100 unless the row says otherwise. */
static const struct promotion_case {
    const char *positions[3]; /* "" is unknown. */
    enum verdict verdict;
    const char *why, *seen, *floor;
    bool is_synchronous, waited_for_none, was_away, is_outdated, has_no_max_lag;
    bool is_planned, is_live, is_stalled, is_errant, is_first, has_old_rules;
} cases[] = {
    {{"", "90", "90"}, .verdict = ALLOWED},
    {{"", "89", "89"}, IF_ACCEPTED, .why = "max_lag is 10"},
    {{"", "100", "111"}, IF_ACCEPTED, .why = "lacks 11"},
    {{"", "", "100"}, IF_ACCEPTED, .why = "unknown position"},
    {{"", "100", "100"}, IF_ACCEPTED, "unknown amount", .seen = ""},
    {{"", "100", "100"}, IF_ACCEPTED, "unknown amount", .is_outdated = true},
    {{"99", "100", "100"}, IF_ACCEPTED, "unknown amount", .is_outdated = true},
    {{"100", "100", "100"}, ALLOWED, .is_outdated = true},
    {{"100", "100", "100"}, ALLOWED, .seen = ""},
    {{"primary 100", "100", "100"}, NEVER, .why = "second primary"},
    {{"primary 100", "100", "100"}, NEVER, "second primary", .has_old_rules = true},
    {{"", "100", "primary 100"}, NEVER, .why = "second primary"},
    {{"", "100", "primary 100"}, IF_ACCEPTED, "second primary", .has_old_rules = true},
    {{"", "primary 100", "100"}, .verdict = ALLOWED},

    {{"100", "100", ""}, ALLOWED, .is_planned = true},
    {{"100", "100", ""}, ALLOWED, .is_planned = true, .is_stalled = true},
    {{"a/1:5", "a/1:5 b/1:2", ""},
     IF_ACCEPTED,
     "never had",
     "a/1:5",
     .is_planned = true,
     .is_errant = true},
    {{"100", "99", ""}, IF_ACCEPTED, "loses nothing", .is_planned = true},
    {{"", "100", "100"}, IF_ACCEPTED, "cannot be compared", .is_planned = true},
    {{"primary 100", "90", ""}, ALLOWED, .is_planned = true, .is_live = true},
    {{"primary 100", "89", ""}, IF_ACCEPTED, "max_lag", .is_planned = true, .is_live = true},
    {{"primary 100", "99", ""},
     IF_ACCEPTED,
     "stopped replicating",
     .is_planned = true,
     .is_live = true,
     .is_stalled = true},

    {{"100", "100", "100"}, ALLOWED, .seen = "", .is_first = true, .is_synchronous = true},
    {{"100", "100", "101"}, IF_ACCEPTED, "is newer", .seen = "", .is_first = true},
    {{"100", "100", ""}, IF_ACCEPTED, "may be outdated", .seen = "", .is_first = true},
    {{"101", "primary 100", ""}, ALLOWED, .seen = "", .is_first = true},
    {{"a:5", "a:5 b:9", "a:7"}, IF_ACCEPTED, "other data", .seen = "", .is_first = true},
};

#define SWITCHOVER .is_planned = true, .is_live = true, .has_no_max_lag = true

/* Each write was acknowledged by one standby. */
static const struct promotion_case synchronous_cases[] = {
    {{"", "100", "99"}, .verdict = ALLOWED},
    {{"", "99", "100"}, NEVER, .why = "possibly acknowledged"},
    {{"", "99", "99"}, NEVER, "possibly acknowledged", .floor = "100"},
    {{"", "99", "99"}, ALLOWED, .floor = "99"},
    {{"", "89", "89"}, IF_ACCEPTED, .why = "max_lag"},
    {{"", "89", "89"}, ALLOWED, .has_no_max_lag = true},
    {{"", "89", "89"}, ALLOWED, .has_old_rules = true},
    {{"", "", "100"}, NEVER, .why = "unknown position"},
    {{"", "100", ""}, NEVER, .why = "1 of 2 required"},
    {{"", "100", "empty"}, NEVER, .why = "1 of 2 required"},
    {{"", "100", "100"}, NEVER, "cannot be verified", .seen = ""},
    {{"", "a:5 b:9", "a:7"}, NEVER, "cannot be verified", .seen = "a:7"},
    {{"", "100", "100"}, NEVER, "no standby", .waited_for_none = true},
    {{"primary 100", "99", ""}, ALLOWED, .is_live = true},
    {{"primary 100", "99", "98"}, ALLOWED, SWITCHOVER},
    {{"primary 100", "98", "99"}, IF_ACCEPTED, "max_lag", SWITCHOVER},
    {{"primary 100", "99", ""}, IF_ACCEPTED, "max_lag", SWITCHOVER},
    {{"primary 100", "99", "99"}, IF_ACCEPTED, "max_lag", SWITCHOVER, .waited_for_none = true},
    {{"primary 100", "99", "99"}, IF_ACCEPTED, "max_lag", SWITCHOVER, .has_old_rules = true},
    {{"100", "100", ""}, ALLOWED, .was_away = true},
    {{"100", "99", ""}, NEVER, .why = "1 of 2 required"},
    {{"100", "101", ""}, NEVER, .why = "1 of 2 required"},
    {{"100", "101", ""}, ALLOWED, .is_planned = true},
    {{"100", "101", ""}, ALLOWED, .has_old_rules = true},
    {{"100", "100", ""}, ALLOWED, .waited_for_none = true},
    {{"100", "100", ""}, NEVER, "no standby", .waited_for_none = true, .was_away = true},
    {{"100", "100", "100"}, ALLOWED, .waited_for_none = true, .was_away = true},
    {{"a:5 b:9", "a:5 b:9", "a:7"}, ALLOWED, .seen = "a:5"},
    {{"a:5 b:9", "a:5 b:9", "a:7"}, NEVER, "possibly acknowledged", "a:5", .has_old_rules = true},
};

static void set_position(struct position *position, const char *text)
{
    *position = (struct position){.is_known = false};
    if (text != NULL && text[0] != '\0')
        ck_assert_pstr_eq(position_parse(text, position), NULL);
}

static void check_promotion(const struct promotion_case *row, bool is_synchronous)
{
    struct promotion_terms terms = {.pinned = 1, .except = NONE, .is_planned = row->is_planned};
    struct promotion promotion;
    struct replica *n2 = replication_replica(b.core, r, 1);
    for (int32_t i = 0; i < 3; i++)
        set_position(&replication_replica(b.core, r, i)->position, row->positions[i]);
    set_position(&r->seen, row->seen == NULL ? "100" : row->seen);
    set_position(&r->floor, row->floor);
    n2->is_stalled = row->is_stalled;
    if (row->is_errant)
        position_find_surplus(&n2->position, &r->seen, &n2->errant);
    r->synchronous = is_synchronous;
    r->copies = is_synchronous && !row->waited_for_none;
    r->max_lag = row->has_no_max_lag ? 0 : 10;
    r->is_outdated = row->is_outdated;
    r->primary = row->is_first ? 0 : 1;
    web()->active = row->is_live ? 0 : NONE;
    core_node(b.core, 0)->reach_since_ms = r->seen_ms + row->was_away;
    b.core->rules = row->has_old_rules ? RULES_DATA - 1 : core_rules_max;
    promotion_choose(b.core, r, &terms, &promotion);
    ck_assert_msg((promotion.member == 1) == (row->verdict == ALLOWED), "%s", promotion.why);
    ck_assert_msg(row->why == NULL || strstr(promotion.why, row->why), "%s", promotion.why);
    terms.accepts_loss = true;
    promotion_choose(b.core, r, &terms, &promotion);
    ck_assert_int_eq(promotion.member == 1, row->verdict != NEVER);
}

TEST(a_loss_beyond_the_policy_needs_an_operator, .rows = COUNT_OF(cases))
{
    check_promotion(&cases[_i], cases[_i].is_synchronous);
}

TEST(no_operator_can_give_up_acknowledged_writes, .rows = COUNT_OF(synchronous_cases))
{
    check_promotion(&synchronous_cases[_i], true);
}

TEST(an_unknown_position_is_accepted_only_for_a_named_member)
{
    const struct promotion_terms terms = {.pinned = NONE, .except = 0, .accepts_loss = true};
    struct promotion promotion;
    replication_forget_positions(b.core, r);
    promotion_choose(b.core, r, &terms, &promotion);
    ck_assert_int_eq(promotion.member, NONE);
}

enum { RECENT_MS = 2000 + 1000 + POSITION_SLACK_MS, LATE_MS };

/* Times count from the last reading of the primary. */
static const struct {
    int32_t moved_ms, verdict_ms, reach_ms;
    uint8_t verdict, reach;
    bool is_outdated;
} readings[] = {
    {RECENT_MS, LATE_MS, LATE_MS, STATE_CRITICAL, REACH_DOWN, false},
    {LATE_MS, LATE_MS, LATE_MS, STATE_CRITICAL, REACH_DOWN, true},
    {LATE_MS, RECENT_MS, LATE_MS, STATE_CRITICAL, REACH_DOWN, false},
    {LATE_MS, RECENT_MS, LATE_MS, STATE_OK, REACH_DOWN, true},
    {LATE_MS, LATE_MS, RECENT_MS, STATE_CRITICAL, REACH_DOWN, false},
    {LATE_MS, LATE_MS, RECENT_MS, STATE_CRITICAL, REACH_UP, true},
};

static void compare_after(int row)
{
    r->seen_ms = web()->since_ms - readings[row].moved_ms;
    r->reading = r->serving = (struct instant){r->seen_ms, 0};
    core_member(b.core, 0)->verdict = readings[row].verdict;
    core_member(b.core, 0)->since_ms = r->seen_ms + readings[row].verdict_ms;
    core_node(b.core, 0)->reach = readings[row].reach;
    core_node(b.core, 0)->reach_since_ms = r->seen_ms + readings[row].reach_ms;
    r->is_answered = true;
    move_compare_end(b.core, 0, &b.effects);
}

TEST(a_reading_counts_if_the_first_failure_came_soon_after_it, .rows = COUNT_OF(readings))
{
    crash();
    b.core->rules = RULES_REAL_TIME - 1;
    compare_after(_i);
    ck_assert_int_eq(r->is_outdated, readings[_i].is_outdated);
}

/* In each row the node has been out of reach since the reading, and the service has no address. */
TEST(without_a_lease_only_the_stop_ends_the_writes, .rows = COUNT_OF(readings))
{
    crash();
    compare_after(_i);
    ck_assert_int_eq(r->is_outdated, readings[_i].moved_ms == LATE_MS);
}
