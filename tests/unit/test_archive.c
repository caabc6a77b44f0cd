/* What was: spans and shares of time that nobody looked at, results, and objects that are followed
 * from one policy to the next. The clock is the test's. */
#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/archive/archive_memory.h"
#include "orchestrator/status/archive/past.h"
#include "orchestrator/status/view/view.h"
#include "orchestrator/sys/results.h"
#include "tests/harness/harness.h"
#include "tests/unit/feed_fixture.h"

#include <unistd.h>

enum { GAP = 10000 };
static const int64_t START = INT64_C(1800000000000), HOUR = 3600000, DAY = 24 * HOUR;

/* ---------------------------------------------------------------- one object */

static struct past past;
static struct known known;

static void become(int64_t wall_ms, enum state state, uint32_t holder)
{
    struct change change = {.wall_ms = wall_ms, .state = (uint8_t)state, .holder = holder};
    known_extend(&known, wall_ms, GAP);
    past_add(&past, &change, &known);
}

static void look_until(int64_t from_ms, int64_t until_ms)
{
    for (int64_t at = from_ms; at < until_ms; at += GAP)
        known_extend(&known, at, GAP);
    known_extend(&known, until_ms, GAP);
}

static void begin_past(void)
{
    past_close(&past);
    known = (struct known){0};
}

static void assert_span(const struct numbered_span *span, int64_t from, int64_t until, int state,
                        uint32_t holder)
{
    ck_assert_int_eq(span->from_ms, from);
    ck_assert_int_eq(span->until_ms, until);
    ck_assert_int_eq(span->state, state);
    ck_assert_uint_eq(span->holder, holder);
}

TEST(spans_end_where_nobody_looked)
{
    struct numbered_span spans[PAST_SPANS];
    begin_past();
    become(START, STATE_OK, 1);
    look_until(START, START + HOUR);
    become(START + HOUR, STATE_CRITICAL, 1);
    look_until(START + HOUR, START + 2 * HOUR); /* then ephord is off for an hour */
    look_until(START + 3 * HOUR, START + 4 * HOUR);
    become(START + 4 * HOUR, STATE_OK, 2);
    ck_assert_uint_eq(past_spans(&past, &known, true, spans), 4);
    assert_span(&spans[0], START, START + HOUR, STATE_OK, 1);
    assert_span(&spans[1], START + HOUR, START + 2 * HOUR, STATE_CRITICAL, 1);
    assert_span(&spans[2], START + 3 * HOUR, START + 4 * HOUR, STATE_CRITICAL, 1);
    assert_span(&spans[3], START + 4 * HOUR, 0, STATE_OK, 2);
    ck_assert_uint_eq(past_spans(&past, &known, false, spans), 4);
    ck_assert_int_eq(spans[3].until_ms, START + 4 * HOUR);
}

TEST(time_off_is_neither_up_nor_down)
{
    struct shares shares;
    begin_past();
    become(START, STATE_OK, 0);
    look_until(START, START + 3 * HOUR);
    look_until(START + 9 * HOUR, START + 10 * HOUR);
    become(START + 10 * HOUR, STATE_CRITICAL, 0);
    look_until(START + 10 * HOUR, START + 11 * HOUR);
    become(START + 11 * HOUR, STATE_UNKNOWN, 0);
    look_until(START + 11 * HOUR, START + 12 * HOUR);
    past_share(&past, &known, START - DAY, START + 12 * HOUR, &shares);
    ck_assert_int_eq(shares.state_ms[STATE_OK], 4 * HOUR);
    ck_assert_int_eq(shares.state_ms[STATE_CRITICAL], HOUR);
    ck_assert_int_eq(shares.state_ms[STATE_UNKNOWN], HOUR);
    ck_assert_double_eq_tol(shares_uptime(&shares), 0.8, 1e-9);
    past_share(&past, &known, START + 4 * HOUR, START + 8 * HOUR, &shares);
    ck_assert_double_lt(shares_uptime(&shares), 0);
}

/* Down for one minute of ten, far more often than changes are kept. */
TEST(what_changes_often_keeps_its_share)
{
    struct shares shares;
    struct numbered_span spans[PAST_SPANS];
    int64_t at = START;
    begin_past();
    for (; at < START + 20 * DAY; at += 10 * 60000) {
        become(at, STATE_OK, 0);
        look_until(at, at + 9 * 60000);
        become(at + 9 * 60000, STATE_CRITICAL, 0);
        look_until(at + 9 * 60000, at + 10 * 60000);
    }
    ck_assert_uint_eq(past_spans(&past, &known, true, spans), PAST_SPANS);
    for (int days = 1; days <= 30; days += 29) {
        past_share(&past, &known, at - days * DAY, at, &shares);
        ck_assert_double_eq_tol(shares_uptime(&shares), 0.9, 0.001);
    }
    ck_assert_int_lt(llabs(shares.state_ms[STATE_CRITICAL] - 2 * DAY), HOUR);
}

/* An hour down, from one node to the next, and well for an hour: all within one piece. */
TEST(a_piece_that_has_just_begun)
{
    struct shares shares;
    int64_t at = START - START % (6 * HOUR), end = at + HOUR;
    begin_past();
    for (uint32_t holder = 1; at < end; at += 30000, holder = 3 - holder) {
        become(at, STATE_CRITICAL, holder);
        look_until(at, at + 30000);
    }
    become(end, STATE_OK, 1);
    look_until(end, end + HOUR);
    past_share(&past, &known, end - DAY, end + HOUR, &shares);
    ck_assert_int_eq(shares.state_ms[STATE_CRITICAL], HOUR);
    ck_assert_double_eq_tol(shares_uptime(&shares), 0.5, 1e-9);
    past_share(&past, &known, end - HOUR / 2, end + HOUR, &shares); /* half of the hour */
    ck_assert_int_eq(shares.state_ms[STATE_CRITICAL], HOUR / 2);
}

TEST(a_clock_that_is_put_back)
{
    struct numbered_span spans[PAST_SPANS];
    begin_past();
    become(START, STATE_OK, 0);
    look_until(START, START + HOUR);
    become(START + HOUR, STATE_CRITICAL, 0);
    become(START + HOUR / 2, STATE_OK, 0);
    become(-5, STATE_CRITICAL, 0); /* no time at all */
    uint32_t count = past_spans(&past, &known, true, spans);
    for (uint32_t i = 0; i + 1 < count; i++)
        ck_assert_int_le(spans[i].until_ms, spans[i + 1].from_ms);
    ck_assert_int_eq(spans[count - 1].state, STATE_OK);
    look_until(START + HOUR, START + 2 * DAY);
    ck_assert(!known_cut(&known, START + HOUR, DAY)); /* that much is rather right */
    ck_assert_int_eq(known_within(&known, START, START + 2 * DAY), 2 * DAY);
    ck_assert(known_cut(&known, START + 2 * DAY - HOUR, DAY));
    ck_assert_int_eq(known_within(&known, START, START + 2 * DAY), 2 * DAY - HOUR);
}

/* For two hours the clock is a day ahead; that day comes again. */
TEST(what_was_ahead_counts_no_more)
{
    struct shares shares;
    int64_t at = START + DAY;
    begin_past();
    for (uint32_t holder = 1; at < START + DAY + 2 * HOUR; at += 60000, holder = 3 - holder) {
        become(at, STATE_CRITICAL, holder);
        look_until(at, at + 60000);
    }
    ck_assert(known_cut(&known, START, DAY));
    past_cut(&past, START);
    at = START;
    for (uint32_t holder = 1; at < START + 2 * DAY; at += 600000, holder = 3 - holder) {
        become(at, STATE_OK, holder);
        look_until(at, at + 600000);
    }
    past_share(&past, &known, START - DAY, at, &shares);
    ck_assert_int_eq(shares.state_ms[STATE_CRITICAL], 0);
    ck_assert_int_eq(shares.state_ms[STATE_OK], 2 * DAY);
}

/* ---------------------------------------------------------------- objects of a policy */

static struct play play;
static struct archive *archive;
static int64_t wall_ms;

/* A second passes. */
static void look(const struct results *results)
{
    wall_ms += 1000;
    archive_look(archive, &play.feed.machine, results, wall_ms);
}

static void pass(int64_t ms)
{
    for (int64_t end = wall_ms + ms; wall_ms < end;)
        look(NULL);
}

static void set_up(void)
{
    play_open_well(&play);
    archive = archive_new();
    wall_ms = START;
    look(NULL);
    look(NULL); /* is the state that of now? */
}

static void tear_down(void)
{
    archive_free(archive);
    feed_close(&play.feed);
}

static void tell(uint32_t check, enum state state)
{
    play_opinion(&play, check, (int)state, "so");
    archive_take_fact(archive, &play.feed.machine, play.feed.effects, wall_ms, wall_ms);
}

TEST(an_outage_is_seen_at_once)
{
    struct past_span spans[PAST_SPANS];
    pass(60000);
    wall_ms += 200;
    tell(4, STATE_CRITICAL); /* the node's ping, and well again before anybody looks around */
    wall_ms += 300;
    tell(4, STATE_OK);
    look(NULL);
    for (int kind = ARCHIVE_NODE; kind <= ARCHIVE_CHECK; kind += ARCHIVE_CHECK - ARCHIVE_NODE) {
        int32_t object = kind == ARCHIVE_NODE ? 0 : 4;
        ck_assert_uint_eq(archive_spans(archive, (enum archive_kind)kind, object, spans), 3);
        ck_assert_int_eq(spans[1].state, STATE_CRITICAL);
        ck_assert_int_eq(spans[1].until_wall_ms - spans[1].from_wall_ms, 300);
        ck_assert_int_eq(spans[2].until_wall_ms, 0);
    }
    ck_assert_double_lt(archive_uptime(archive, ARCHIVE_CHECK, 4, ARCHIVE_DAY), 1);
    ck_assert_double_eq(archive_uptime(archive, ARCHIVE_CHECK, 0, ARCHIVE_DAY), 1);
    ck_assert_double_lt(archive_uptime(archive, ARCHIVE_CHECK, 99, ARCHIVE_DAY), 0);
    ck_assert_uint_eq(archive_spans(NULL, ARCHIVE_CHECK, 0, spans), 0);
}

TEST(what_is_caught_up_with_was_not_seen)
{
    struct past_span spans[PAST_SPANS];
    pass(5000);
    for (int state = STATE_CRITICAL; state >= STATE_OK; state -= STATE_CRITICAL) {
        play_opinion(&play, 4, state, "an hour ago");
        wall_ms += 1000;
        archive_take_fact(archive, &play.feed.machine, play.feed.effects, wall_ms - HOUR, wall_ms);
    }
    pass(5000);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 1);
}

/* As on a machine whose clock is put right when it has found the network. */
TEST(a_clock_that_is_behind_at_first)
{
    struct past_span spans[PAST_SPANS];
    pass(3 * HOUR);
    wall_ms -= 2 * HOUR;
    pass(600000);
    wall_ms += 2 * HOUR;
    pass(5000);
    ck_assert_int_eq(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 2);
    ck_assert_int_le(spans[0].from_wall_ms, START + 2000);
    ck_assert_int_ge(spans[0].until_wall_ms, START + 3 * HOUR);
}

static void restart(void)
{
    struct archive *loaded = archive;
    archive = archive_new();
    archive_restore(archive, loaded);
    archive_free(loaded);
}

/* As on one without a battery for its clock, when the network is away for long. */
TEST(what_was_known_at_the_start_stays)
{
    struct past_span spans[PAST_SPANS];
    pass(3 * HOUR);
    restart();
    wall_ms -= HOUR;
    pass(HOUR / 2);
    wall_ms += HOUR;
    pass(5000);
    ck_assert_uint_ge(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 1);
    ck_assert_int_le(spans[0].from_wall_ms, START + 2000);
    ck_assert_int_ge(spans[0].until_wall_ms, START + 3 * HOUR);
}

static bool warns_about_history(void)
{
    struct view view;
    bool warns = false;
    play.feed.archive = archive;
    ck_assert_int_eq(view_init(&view, &play.feed, wall_ms), ERR_OK);
    for (uint32_t i = 0; i < view.problem_count; i++)
        warns |= strcmp(view.problems[i].object, "history") == 0;
    view_close(&view);
    play.feed.archive = NULL;
    return warns;
}

static const struct {
    int64_t ahead_s, wait_s; /* for how long the clock is a year ahead; until recording resumes */
    bool restarts;
} wrong_clocks[] = {{5, 900, true}, {7200, 7200, true}, {100000, 100000, false}};

TEST(recording_resumes_after_a_clock_that_was_ahead, .rows = 3)
{
    struct past_span spans[PAST_SPANS];
    pass(HOUR);
    wall_ms += 365 * DAY;
    pass(wrong_clocks[_i].ahead_s * 1000);
    ck_assert(!warns_about_history());
    if (wrong_clocks[_i].restarts)
        restart();
    wall_ms -= 365 * DAY;
    pass(wrong_clocks[_i].wait_s * 1000 - 10000);
    ck_assert(warns_about_history());
    pass(20000);
    ck_assert(!warns_about_history());
    tell(4, STATE_CRITICAL);
    pass(6000);
    tell(4, STATE_OK);
    uint32_t count = archive_spans(archive, ARCHIVE_CHECK, 4, spans);
    ck_assert_int_eq(spans[count - 2].state, STATE_CRITICAL);
    ck_assert_int_eq(spans[count - 2].until_wall_ms - spans[count - 2].from_wall_ms, 6000);
    ck_assert_int_le(spans[0].from_wall_ms, START + 2000);
}

/* The jump from one wrong time to another is no evidence that the clock is right. */
TEST(a_clock_that_begins_years_ago_drops_nothing)
{
    struct past_span spans[PAST_SPANS];
    pass(3 * HOUR);
    restart();
    wall_ms -= 3650 * DAY;
    pass(HOUR);
    wall_ms += 3649 * DAY;
    pass(HOUR);
    wall_ms += DAY;
    pass(5000);
    ck_assert_uint_ge(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 1);
    ck_assert_int_le(spans[0].from_wall_ms, START + 2000);
    ck_assert_int_ge(spans[0].until_wall_ms, START + 3 * HOUR);
}

TEST(holders_have_names)
{
    struct past_span spans[PAST_SPANS];
    const struct core *core = play.feed.machine.core;
    const char *holder = core_node(core, core_vip(core, 0)->holder)->name;
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_VIP, 0, spans), 1);
    ck_assert_str_eq(spans[0].holder, holder);
    int32_t batch = core_find_service(core, "batch");
    int32_t active = core_member(core, core_service(core, batch)->active)->node;
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_SERVICE, batch, spans), 1);
    ck_assert_str_eq(spans[0].holder, core_node(core, active)->name);
}

/* The same checks in another order, without the first. */
static void play_other_policy(struct play *to)
{
    const Ephor__Policy *stage = stage_policy();
    Ephor__Policy policy = *stage;
    Ephor__Check *checks[] = {stage->checks[4], stage->checks[5], stage->checks[1],
                              stage->checks[2], stage->checks[3]};
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    policy.checks = checks;
    policy.n_checks = 5;
    adopted.policy.len = ephor__policy__get_packed_size(&policy);
    adopted.policy.data = malloc(adopted.policy.len);
    ephor__policy__pack(&policy, adopted.policy.data);
    adopted.digest = (char *)(uintptr_t)"beefbeef";
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    play_fact(to, &fact);
    free(adopted.policy.data);
    ck_assert_uint_eq(to->feed.machine.core->shape.checks, 5);
}

static void write_result(struct results *table, uint32_t slot, enum state state, uint64_t runs)
{
    struct result result = {.policy_index = play.feed.machine.policy_index,
                            .state = (uint8_t)state,
                            .started_wall_ms = wall_ms,
                            .duration_us = 12000,
                            .runs = runs,
                            .runs_by_state = {runs}};
    result.runs_by_state[STATE_OK] -= state == STATE_OK ? 0 : 1;
    result.runs_by_state[state] += state == STATE_OK ? 0 : 1;
    results_write(table, slot, &result);
}

/* It is a day ahead for ten minutes, with an outage in which it is put right. */
TEST(a_clock_that_was_ahead)
{
    struct past_span spans[PAST_SPANS];
    struct past_result results[PAST_RESULTS];
    int fd = results_create();
    struct results *table = results_open(fd, true);
    pass(60000);
    wall_ms += DAY;
    pass(600000);
    tell(4, STATE_CRITICAL);
    write_result(table, 4, STATE_CRITICAL, 1);
    look(table);
    wall_ms -= DAY;
    pass(1000000); /* whether this clock is right is not clear at first */
    ck_assert_int_eq(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 2);
    ck_assert_int_eq(spans[1].state, STATE_CRITICAL);
    ck_assert_int_lt(spans[1].from_wall_ms, wall_ms);
    tell(4, STATE_OK);
    write_result(table, 4, STATE_OK, 2);
    look(table);
    ck_assert_int_eq(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 3);
    ck_assert_int_eq(spans[2].from_wall_ms, wall_ms - 1000);
    ck_assert_uint_eq(archive_results(archive, 4, results), 1);
    ck_assert_int_eq(results[0].wall_ms, wall_ms - 1000);
    results_close(table);
    close(fd);
}

TEST(objects_keep_their_past_in_a_new_policy)
{
    struct past_span spans[PAST_SPANS];
    struct past_result results[PAST_RESULTS];
    int fd = results_create();
    struct results *table = results_open(fd, true);
    write_result(table, 4, STATE_OK, 7);
    look(table);
    tell(4, STATE_CRITICAL);
    pass(5000);
    play_other_policy(&play);
    archive_take_fact(archive, &play.feed.machine, play.feed.effects, wall_ms, wall_ms);
    write_result(table, 0, STATE_OK, 8);
    look(table);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 0, spans), 2);
    ck_assert_int_eq(spans[1].state, STATE_CRITICAL);
    ck_assert_uint_eq(archive_results(archive, 0, results), 2);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 2, spans), 1);
    ck_assert_uint_eq(archive_results(archive, 2, results), 0);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 5, spans), 0);
    results_close(table);
    close(fd);
}

TEST(clocks_of_controllers_may_differ)
{
    struct past_span spans[PAST_SPANS];
    pass(5000);
    for (int i = 0; i < 5; i++) {
        play.ahead_ms = 0;
        play_opinion(&play, 0, STATE_OK, i % 2 == 0 ? "so" : "and so");
        archive_take_fact(archive, &play.feed.machine, play.feed.effects, wall_ms, wall_ms);
        play.ahead_ms = -15000;
        play_opinion(&play, 4, STATE_CRITICAL, i % 2 == 0 ? "so" : "and so");
        archive_take_fact(archive, &play.feed.machine, play.feed.effects, wall_ms - 15000, wall_ms);
        look(NULL);
    }
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 2);
    ck_assert_int_eq(spans[1].from_wall_ms, START + 8000);
}

/* A quorum process that begins anew brings the state of its last snapshot first. */
TEST(an_old_state_costs_no_past)
{
    struct past_span spans[PAST_SPANS];
    struct play old;
    play_open_well(&old);
    play_other_policy(&old); /* one check did not exist yet */
    play.at_ms += DAY;
    pass(5000);
    tell(4, STATE_CRITICAL);
    pass(5000);
    archive_take_fact(archive, &old.feed.machine, NULL, wall_ms - DAY, wall_ms);
    wall_ms += 1000;
    archive_look(archive, &old.feed.machine, NULL, wall_ms); /* more is on its way */
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 0, spans), 0);
    archive_take_fact(archive, &play.feed.machine, NULL, wall_ms - HOUR, wall_ms);
    pass(2000);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 0, spans), 1);
    ck_assert_int_le(spans[0].from_wall_ms, START + 2000);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 4, spans), 2);
    feed_close(&old.feed);
}

/* Seldom, often, and both in turns; each is told as it was, but for a thousandth of the distance to
 * the one before it. */
TEST(results_are_as_exact_as_a_bar_needs)
{
    enum { RUNS = 300 };
    struct past_result results[PAST_RESULTS];
    int64_t begun_ms[RUNS + 1] = {0}, lasted_ms[RUNS + 1] = {0}, gap_ms = 1;
    int fd = results_create();
    struct results *table = results_open(fd, true);
    for (uint64_t run = 1; run <= RUNS; run++) {
        gap_ms = gap_ms > 4000000 ? 7 : gap_ms * 3 + (int64_t)run;
        pass(gap_ms);
        begun_ms[run] = wall_ms;
        lasted_ms[run] = gap_ms / 3;
        struct result result = {.policy_index = play.feed.machine.policy_index,
                                .started_wall_ms = wall_ms,
                                .duration_us = gap_ms / 3 * 1000,
                                .runs = run,
                                .runs_by_state = {run}};
        results_write(table, 1, &result);
        look(table);
        uint32_t count = archive_results(archive, 1, results);
        ck_assert_uint_eq(count, run < PAST_RESULTS ? run : PAST_RESULTS);
        for (uint32_t i = 0; i < count; i++) {
            uint64_t of = run - count + 1 + i;
            int64_t exact_ms = (begun_ms[of] - begun_ms[of - 1]) / 1000 + 1;
            int64_t early_ms = begun_ms[of] - results[i].wall_ms;
            if (of > 1)
                ck_assert_msg(early_ms >= 0 && early_ms <= exact_ms, "%d: %d ms", (int)of,
                              (int)early_ms);
            int64_t shorter_ms = lasted_ms[of] - results[i].duration_ms;
            ck_assert(shorter_ms >= 0 && shorter_ms <= lasted_ms[of] / 500);
        }
    }
    results_close(table);
    close(fd);
}

TEST(the_newest_results_are_kept)
{
    struct past_result results[PAST_RESULTS];
    int fd = results_create();
    struct results *table = results_open(fd, true);
    for (uint64_t run = 1; run <= 100; run++) {
        if (run != 90) /* two runs between two looks */
            write_result(table, 1, STATE_OK, run);
        look(table);
    }
    ck_assert_uint_eq(archive_results(archive, 1, results), PAST_RESULTS);
    write_result(table, 1, STATE_CRITICAL, 102); /* the newer of two was OK */
    look(table);
    look(table); /* nothing ran */
    ck_assert_uint_eq(archive_results(archive, 1, results), PAST_RESULTS);
    ck_assert_int_eq(results[PAST_RESULTS - 1].state, STATE_CRITICAL);
    ck_assert_uint_eq(results[PAST_RESULTS - 1].duration_ms, 12);
    ck_assert_int_eq(results[PAST_RESULTS - 1].wall_ms, wall_ms - 2000);
    ck_assert_int_eq(results[0].state, STATE_OK);
    ck_assert_int_eq(results[0].wall_ms, wall_ms - 62000); /* one look found nothing */
    results_close(table);
    close(fd);
}

static void assert_runs(struct rings *rings, struct results *table, const struct result *result,
                        const uint32_t runs[4], uint32_t lasted_ms)
{
    uint64_t id = 1;
    struct ids ids = {.list = &id, .count = 1};
    struct batch *batch = batch_new();
    results_write(table, 0, result);
    rings_look(rings, table, 1);
    rings_save_runs(rings, &ids, batch);
    ck_assert_uint_eq(batch->runs.size, sizeof(struct batch_runs));
    const struct batch_runs *saved = (const void *)batch->runs.data;
    for (int state = 0; state < 4; state++)
        ck_assert_uint_eq(saved->runs[state], runs[state]);
    ck_assert_uint_eq(saved->min_ms, lasted_ms);
    ck_assert_uint_eq(saved->mean_ms, lasted_ms);
    ck_assert_uint_eq(saved->max_ms, lasted_ms);
    batch_free(batch);
}

/* What ran between two looks, also when whoever counts has begun anew. */
TEST(runs_are_counted_by_state)
{
    static const struct {
        struct result result;
        uint32_t runs[4], lasted_ms;
    } looks[] = {
        /* of those before the first look only the newest is known */
        {{.runs = 70000, .runs_by_state = {4470, 0, 65530}, .duration_us = 1000}, {1}, 1},
        {{.runs = 70030, .runs_by_state = {4485, 5, 65540}, .duration_us = 1025000},
         {15, 5, 10},
         1024},
        {{.runs = 4, .runs_by_state = {1, 0, 3}}, {1, 0, 3}, 0},    /* fewer than before */
        {{.runs = 6, .runs_by_state = {4, 1, 1}}, {4, 1, 1, 0}, 0}, /* fewer were CRITICAL */
    };
    struct rings rings = {0};
    int fd = results_create();
    struct results *table = results_open(fd, true);
    rings_adopt(&rings, 1, NULL);
    for (size_t i = 0; i < sizeof(looks) / sizeof(looks[0]); i++) {
        struct result result = looks[i].result;
        result.policy_index = 1;
        result.started_wall_ms = START + (int64_t)i * 1000;
        assert_runs(&rings, table, &result, looks[i].runs, looks[i].lasted_ms);
    }
    rings_close(&rings);
    results_close(table);
    close(fd);
}

SUITE(.setup = set_up, .teardown = tear_down);
