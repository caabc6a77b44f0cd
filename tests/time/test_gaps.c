/* REAL-TIME: ages, dates and deadlines across times without a leader, in the state machine. */
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/machine/gap_facts.h"
#include "orchestrator/status/notify/notify_problems.h"
#include "orchestrator/status/view/findings.h"
#include "tests/harness/harness.h"
#include "tests/unit/view_fixture.h"

enum { MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS, WEEKS_MS = 14 * 24 * HOUR_MS, WEB_ON_N2 = 1 };

static struct play play;

static struct core *core(void)
{
    return play.feed.machine.core;
}

static void setup(void)
{
    play_open_well(&play);
    core()->rules = core_rules_max;
}

static void teardown(void)
{
    feed_close(&play.feed);
}

SUITE(.setup = setup, .teardown = teardown);

static void pass(int64_t ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Tick tick = EPHOR__TICK__INIT;
    play.at_ms += ms;
    fact.body_case = EPHOR__FACT__BODY_TICK;
    fact.tick = &tick;
    play_fact(&play, &fact);
}

/* The wall clock goes on, and the first entry of the next leader says how long that was. */
static void lose_leader(int64_t ms, bool is_bound)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Tick tick = EPHOR__TICK__INIT;
    Ephor__Gap gap = EPHOR__GAP__INIT;
    gap.length_ms = ms;
    gap.is_bound = is_bound;
    fact.gap = &gap;
    fact.body_case = EPHOR__FACT__BODY_TICK;
    fact.tick = &tick;
    play.at_ms++;
    play.ahead_ms += ms;
    play.elections++;
    play_fact(&play, &fact);
    play_fact(&play, &fact); /* The leader stamps all entries until it has applied one. */
}

static void request(Ephor__Verb verb, const char *node, int64_t for_ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Request body = EPHOR__REQUEST__INIT;
    body.verb = verb;
    body.service = body.node = (char *)(uintptr_t)node;
    body.author = (char *)(uintptr_t)"ann";
    body.for_ms = for_ms;
    fact.body_case = EPHOR__FACT__BODY_REQUEST;
    fact.request = &body;
    play_fact(&play, &fact);
}

/* ---------------------------------------------------------------- ages and dates */

TEST(an_age_includes_the_gaps_after_its_entry)
{
    lose_leader(HOUR_MS, true);
    int64_t at_ms = core()->at_ms;
    pass(1000);
    lose_leader(MINUTE_MS, true);
    struct age age = age_of_entry(core(), at_ms);
    ck_assert(age.is_known);
    ck_assert_int_eq(age.ms, 1001 + MINUTE_MS);
    ck_assert_int_eq(age_of_instant(core(), (struct instant){at_ms, 7}, at_ms + 1000).ms, 1007);
}

TEST(an_age_across_a_gap_without_a_bound_is_unknown)
{
    char text[32];
    int64_t at_ms = core()->at_ms;
    lose_leader(1000, false);
    ck_assert(age_may_exceed(age_of_entry(core(), at_ms), HOUR_MS));
    ck_assert_str_eq(age_text(age_of_entry(core(), at_ms), text), "an unknown time");
    ck_assert(!age_may_exceed(age_of_entry(core(), core()->at_ms), 0));
}

TEST(a_leader_that_stamps_nothing_leaves_the_gap_unknown)
{
    int64_t at_ms = core()->at_ms;
    play.elections++;
    pass(1);
    ck_assert(!age_of_entry(core(), at_ms).is_known);
}

static const uint32_t rules[] = {14, 17, RULES_REAL_TIME};

TEST(a_pause_keeps_its_date, .rows = COUNT_OF(rules))
{
    core()->rules = rules[_i];
    request(EPHOR__VERB__PAUSE, "", 0);
    int64_t wall_ms = core()->wall_ms;
    lose_leader(WEEKS_MS, false);
    ck_assert_int_eq(real_time_date(core(), core()->paused_since_ms), wall_ms);
}

static const int64_t steps_ms[] = {-HOUR_MS, HOUR_MS};

TEST(a_clock_that_is_set_in_a_measured_gap_changes_no_age, .rows = COUNT_OF(steps_ms))
{
    pass(HOUR_MS);
    int64_t at_ms = core()->at_ms;
    lose_leader(MINUTE_MS, false);
    play.ahead_ms += steps_ms[_i];
    lose_leader(MINUTE_MS, true);
    ck_assert_int_eq(core()->wall_ms - real_time_date(core(), at_ms), 2 * MINUTE_MS + 2);
}

TEST(many_elections_understate_no_age_and_keep_the_long_gaps)
{
    int64_t at_ms = core()->at_ms, wall_ms = core()->wall_ms;
    lose_leader(WEEKS_MS, true);
    for (int i = 0; i < 5 * GAPS_MAX; i++)
        lose_leader(300, true);
    int64_t recent_ms = core()->at_ms;
    lose_leader(300, true);
    ck_assert_int_eq(age_of_entry(core(), at_ms).ms, core()->wall_ms - wall_ms);
    ck_assert_int_eq(age_of_entry(core(), recent_ms).ms, 301);
    ck_assert_int_eq(real_time_date(core(), at_ms), wall_ms);
}

/* ---------------------------------------------------------------- deadlines */

static bool is_in_effect(int row)
{
    return row == 0   ? core()->is_paused
           : row == 1 ? core()->pause_count > 0
                      : core_node(core(), core_find_node(core(), "n3"))->in_maintenance;
}

TEST(a_pause_or_maintenance_ends_in_real_time, .rows = 3)
{
    static const Ephor__Verb verbs[] = {EPHOR__VERB__PAUSE, EPHOR__VERB__PAUSE_OBJECT,
                                        EPHOR__VERB__MAINTENANCE_ON};
    request(verbs[_i], _i == 0 ? "" : "n3", HOUR_MS);
    lose_leader(50 * (int64_t)MINUTE_MS, true);
    pass(9 * (int64_t)MINUTE_MS);
    ck_assert(is_in_effect(_i));
    pass(MINUTE_MS);
    ck_assert(!is_in_effect(_i));
}

TEST(a_pause_without_an_end_outlasts_any_gap)
{
    request(EPHOR__VERB__PAUSE, "", 0);
    lose_leader(WEEKS_MS, true);
    ck_assert(core()->is_paused);
}

/* ---------------------------------------------------------------- acknowledgements */

static uint32_t count_unhandled(void)
{
    struct view view;
    uint32_t count = 0;
    ck_assert_int_eq(view_init(&view, &play.feed, play.feed.machine.wall_ms), ERR_OK);
    for (uint32_t i = 0; i < view.problem_total; i++)
        count += !finding_is_handled(&view.findings[i]);
    view_close(&view);
    return count;
}

/* Returns how many problems are left. */
static uint32_t acknowledge_a_failure(int64_t for_ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__SilenceRequest ack = EPHOR__SILENCE_REQUEST__INIT;
    pass(HOUR_MS);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    uint32_t before = count_unhandled();
    ack.kind = EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT;
    ack.object = (char *)(uintptr_t)"web/n2";
    ack.for_ms = for_ms;
    fact.body_case = EPHOR__FACT__BODY_SILENCE_REQUEST;
    fact.silence_request = &ack;
    play.at_ms += 1000;
    play_fact(&play, &fact);
    ck_assert_msg(play.feed.effects->is_accepted, "%s", play.feed.effects->reply);
    ck_assert_uint_lt(count_unhandled(), before);
    return count_unhandled();
}

/* A controller that has restarted has no opinions, until its checks have run. */
static void restart_controller(void)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    lose_leader(WEEKS_MS, false);
    presence.controller = 1;
    presence.there = true;
    presence.run = play.elections + 1;
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    play_fact(&play, &fact);
    ck_assert_int_eq(core_check(core(), WEB_ON_N2)->verdict, STATE_UNKNOWN);
    pass(1000);
    for (uint32_t i = 0; i < core()->shape.checks; i++)
        if (i != WEB_ON_N2)
            play_opinion(&play, i, STATE_OK, "fine");
}

TEST(an_acknowledged_problem_is_not_new_after_an_election, .rows = COUNT_OF(rules))
{
    core()->rules = rules[_i];
    uint32_t left = acknowledge_a_failure(0);
    lose_leader(20000, false);
    ck_assert_uint_eq(count_unhandled(), left);
}

TEST(nor_after_the_clock_is_set_back, .rows = COUNT_OF(rules))
{
    core()->rules = rules[_i];
    uint32_t left = acknowledge_a_failure(0);
    play.ahead_ms -= 10 * (int64_t)MINUTE_MS;
    lose_leader(20000, true);
    ck_assert_uint_eq(count_unhandled(), left);
}

TEST(nor_after_restarts)
{
    uint32_t left = acknowledge_a_failure(0);
    for (int i = 0; i < 2; i++) {
        restart_controller();
        play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
        ck_assert_uint_eq(count_unhandled(), left);
    }
}

/* Returns how many problems have lost their acknowledgement since the look `before`. */
static uint32_t look(struct notify_problems *problems, const struct notify_problems *before)
{
    struct view view;
    uint32_t count = 0;
    ck_assert_int_eq(view_init(&view, &play.feed, play.feed.machine.wall_ms), ERR_OK);
    ck_assert(notify_problems_init(problems, &view, before));
    for (uint32_t i = 0; i < problems->count; i++)
        count += problems->list[i].course.unacked_wall_ms == play.feed.machine.wall_ms;
    view_close(&view);
    return count;
}

TEST(the_end_of_an_acknowledgement_is_dated)
{
    struct notify_problems first, second;
    acknowledge_a_failure(MINUTE_MS);
    ck_assert_uint_eq(look(&first, &(struct notify_problems){.count = 0}), 0);
    pass(MINUTE_MS);
    ck_assert_uint_gt(look(&second, &first), 0);
    notify_problems_close(&first);
    notify_problems_close(&second);
}

static const struct {
    enum state first, second; /* after the restart */
    bool is_same;
} returns[] = {{STATE_CRITICAL, STATE_CRITICAL, true},
               {STATE_OK, STATE_CRITICAL, false},
               {STATE_WARNING, STATE_WARNING, false},
               {STATE_WARNING, STATE_CRITICAL, false}};

TEST(a_problem_keeps_its_beginning_until_another_state_is_known, .rows = COUNT_OF(returns))
{
    pass(HOUR_MS);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    int64_t began_ms = core()->at_ms;
    restart_controller();
    play_opinion(&play, WEB_ON_N2, (int)returns[_i].first, "so");
    play_opinion(&play, WEB_ON_N2, (int)returns[_i].second, "so");
    int64_t wanted_ms = returns[_i].is_same ? began_ms : core()->at_ms;
    ck_assert_int_eq(onset_of_check(core(), core_check(core(), WEB_ON_N2)), wanted_ms);
    ck_assert_int_eq(onset_of_member(core(), core_member(core(), WEB_ON_N2)), wanted_ms);
}

/* ---------------------------------------------------------------- replication of the gaps */

static void restore(struct machine *copy)
{
    const struct machine *machine = &play.feed.machine;
    struct errbuf e = {.text = ""};
    size_t size;
    uint8_t *bytes = machine_snapshot(machine, &size);
    machine_init(copy);
    ck_assert_msg(machine_restore(copy, machine->index, machine->term, bytes, size, &e) == ERR_OK,
                  "%s", e.text);
    free(bytes);
}

TEST(a_snapshot_has_the_beginnings_of_problems)
{
    struct machine copy;
    pass(HOUR_MS);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    int64_t began_ms = core()->at_ms;
    restart_controller();
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    restore(&copy);
    ck_assert_int_eq(onset_of_check(copy.core, core_check(copy.core, WEB_ON_N2)), began_ms);
    ck_assert_int_eq(onset_of_member(copy.core, core_member(copy.core, WEB_ON_N2)), began_ms);
    machine_close(&copy);
}

static void report_clock(uint32_t seat, int64_t mono_ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    presence.controller = seat;
    presence.there = true;
    presence.clock = 7;
    presence.clock_ms = mono_ms;
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    play_fact(&play, &fact);
}

TEST(a_snapshot_has_the_newest_reading_of_each_clock)
{
    struct machine copy;
    report_clock(2, 100);
    report_clock(3, 200);
    restore(&copy);
    const struct clock_reading *readings = copy.core->gaps.readings;
    ck_assert_uint_eq(readings[1].clock, 0);
    ck_assert_uint_eq(readings[2].clock, 7);
    ck_assert_int_eq(readings[2].mono_ms, 200);
    ck_assert_int_eq(readings[2].at_ms, core()->at_ms);
    machine_close(&copy);
}

TEST(a_snapshot_has_the_gaps)
{
    struct machine copy;
    int64_t at_ms = core()->at_ms, wall_ms = core()->wall_ms;
    lose_leader(HOUR_MS, true);
    restore(&copy);
    ck_assert_int_eq(age_of_entry(copy.core, at_ms).ms, HOUR_MS + 1);
    ck_assert_int_eq(real_time_date(copy.core, at_ms), wall_ms);
    machine_close(&copy);
}

static void take_on_both(struct machine *copy, Ephor__Fact *fact)
{
    static struct effects effects;
    play_fact(&play, fact);
    machine_take(copy, play.index, 1 + play.elections, fact, &effects, NULL);
}

TEST(the_upgrade_gives_all_controllers_the_gaps_of_its_last_one)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Seat seat = EPHOR__SEAT__INIT, *seats = &seat;
    Ephor__ControllerList list = EPHOR__CONTROLLER_LIST__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    struct gap_messages room;
    struct machine copy;
    core()->rules = RULES_REAL_TIME - 1;
    int64_t at_ms = core()->at_ms, wall_ms = core()->wall_ms;
    lose_leader(WEEKS_MS, false);
    restore(&copy);
    ck_assert_uint_eq(copy.core->gaps.count, 0);

    seat.seat = presence.controller = 1;
    seat.name = (char *)(uintptr_t)"c1";
    seat.looks = seat.votes = presence.there = true;
    list.seats = &seats;
    list.n_seats = 1;
    fact.body_case = EPHOR__FACT__BODY_CONTROLLER_LIST;
    fact.controller_list = &list;
    take_on_both(&copy, &fact);
    presence.rules = RULES_REAL_TIME;
    gap_facts_add_list(core(), &presence, &room);
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    take_on_both(&copy, &fact);

    ck_assert_uint_eq(copy.core->rules, RULES_REAL_TIME);
    ck_assert_int_eq(real_time_date(copy.core, at_ms), wall_ms);
    ck_assert_int_eq(real_time_date(core(), at_ms), wall_ms);
    ck_assert_uint_eq(snapshot_size(copy.core), snapshot_size(core()));
    machine_close(&copy);
}

static const struct {
    uint32_t named, rules;
} beginnings[] = {{0, 14}, {17, 14}, {RULES_NAMED, RULES_NAMED}};

TEST(only_the_first_entry_names_the_rules, .rows = COUNT_OF(beginnings))
{
    static struct effects effects;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    struct machine machine;
    machine_init(&machine);
    adopted.policy = machine_policy_bytes(&play.feed.machine);
    adopted.rules = beginnings[_i].named;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    machine_take(&machine, 1, 1, &fact, &effects, NULL);
    adopted.rules = RULES_NAMED + 1;
    machine_take(&machine, 2, 1, &fact, &effects, NULL);
    ck_assert_uint_eq(machine.policy_index, 2);
    ck_assert_uint_eq(machine.core->rules, beginnings[_i].rules);
    machine_close(&machine);
}
