/* Services with random errors, through the real window, damping and core, with default settings.
 * Only the schedule and the reports of the checker are modelled. Each service has a core of its
 * own, so that no limit of the cluster can hide an action. */
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/verdicts/opinion.h"
#include "orchestrator/core/verdicts/window.h"
#include "tests/harness/harness.h"
#include "tests/health/random_errors.h"
#include "tests/unit/core_fixture.h"

SUITE(.timeout_s = 1800);

enum { INTERVAL_MS = 5000, RETRY_MS = 500, RUN_MS = 20, FALL = 3, RISE = 2 };
enum { HOUR = 3600000 / INTERVAL_MS, WEEK = 7 * 24 * HOUR };

struct checked {
    struct window window;
    struct damping damping;
};

static struct {
    struct bench bench;
    struct checked jobs[2][3];
    uint32_t controllers, per_mille[2];
    uint64_t random;
    uint32_t facts, problems, restarts, moves;
} w;

static void use_defaults(struct core *core)
{
    for (int32_t i = 0; i < 2; i++) {
        core_check(core, i)->fall = FALL;
        core_check(core, i)->rise = RISE;
        core_check(core, i)->confirm = true;
    }
}

static void open_service(void)
{
    struct draft draft = draft_pair();
    draft.can_restart = true;
    draft.adjust = use_defaults;
    bench_open(&w.bench, &draft);
    bench_settle(&w.bench);
    bench_board(&w.bench, w.controllers == 1 ? "V" : "VVV");
    for (uint32_t seat = 1; seat <= w.controllers; seat++) {
        bench_presence(&w.bench, seat, true, 1);
        for (uint32_t check = 0; check < 2; check++) {
            bench_say(&w.bench, seat, check, STATE_OK);
            w.jobs[check][seat - 1] = (struct checked){.damping.is_known = true};
        }
    }
    bench_reach(&w.bench, "n1", true);
    bench_reach(&w.bench, "n2", true);
    bench_wait(&w.bench, 700000);
}

static void compare(void *data, int32_t check)
{
    (void)data;
    for (uint32_t i = 0; i < w.controllers; i++)
        window_compare(&w.jobs[check][i].window);
}

static void report(uint32_t check, uint32_t controller, enum state newest)
{
    const struct checked *job = &w.jobs[check][controller];
    struct bench *b = &w.bench;
    struct opinion_change change = {.check = check,
                                    .state = job->damping.state,
                                    .text = "HTTP 500",
                                    .suspect = newest,
                                    .attempts = w.controllers > 1 ? job->damping.attempt : 0,
                                    .failing = job->window.failing,
                                    .failing_percent = job->window.percent};
    bench_take(b, (struct fact){.kind = FACT_OPINIONS,
                                .opinions = {controller + 1, b->core->policy_index, &change, 1}});
    better_member_list_peers(b->core, (int32_t)check, compare, NULL);
    w.facts++;
    w.problems += core_check(b->core, (int32_t)check)->verdict != STATE_OK;
    w.restarts += core_member(b->core, (int32_t)check)->step == STEP_RESTARTING;
    if (bench_order(b, ORDER_RELEASE, "n1") != 0) {
        w.moves++;
        bench_done(b, ORDER_RELEASE, "n1");
        bench_done(b, ORDER_HOLD, "n2");
    }
}

/* Returns whether the result contradicts the opinion. */
static bool run_check(uint32_t check, uint32_t controller, bool is_extra)
{
    struct checked *job = &w.jobs[check][controller];
    struct sample s = {.duration_us = (int64_t)RUN_MS * 1000,
                       .is_extra = is_extra,
                       .repeats = 20,
                       .may_repeat = true};
    int64_t spare_us = (int64_t)RETRY_MS * 1000;
    do {
        uint8_t failing = job->window.failing, percent = job->window.percent;
        uint32_t attempt = job->damping.attempt;
        s.is_shared = w.controllers > 1;
        s.is_deciding = job->damping.criticals + 1 >= FALL;
        s.is_failure = fails_at_random(&w.random, w.per_mille[check]);
        s.is_down = job->damping.state == STATE_CRITICAL;
        enum state state = s.is_failure ? STATE_CRITICAL : STATE_OK;
        if (!window_add(&job->window, &s) &&
            (opinion_observe(&job->damping, (uint8_t)state, FALL, RISE) ||
             (w.controllers > 1 && job->damping.attempt != attempt) ||
             job->window.failing != failing || job->window.percent != percent))
            report(check, controller, state);
        s.is_extra = s.is_early = true;
        spare_us -= s.duration_us;
    } while (window_wants_repetition(&job->window, spare_us));
    return job->damping.attempt > 0;
}

/* While one controller doubts, all look again: the others at once, and then each with its retry. */
static void run_with_retries(uint32_t check, uint32_t controller, bool is_extra)
{
    for (bool doubts = run_check(check, controller, is_extra); doubts; w.bench.at_ms += RETRY_MS) {
        doubts = false;
        for (uint32_t i = 1; i <= w.controllers; i++)
            doubts |= run_check(check, (controller + i) % w.controllers, true);
    }
}

static void run_interval(void)
{
    bool is_hurried = true;
    for (int step = 0; step < WINDOW_HASTE && is_hurried; step++) {
        is_hurried = false;
        for (uint32_t i = 0; i < 2 * w.controllers; i++) {
            const struct window *window = &w.jobs[i % 2][i / 2].window;
            if (step == 0 || window_is_hurried(window))
                run_with_retries(i % 2, i / 2, step > 0);
            is_hurried |= window_is_hurried(window);
        }
    }
}

static void run(int row, int services, int beats, uint32_t active, uint32_t standby)
{
    memset(&w, 0, sizeof(w));
    w.controllers = row == 0 ? 1 : 3;
    w.per_mille[0] = active;
    w.per_mille[1] = standby;
    for (int service = 0; service < services; service++) {
        open_service();
        for (int beat = 0; beat < beats; beat++, w.bench.at_ms += INTERVAL_MS)
            run_interval();
        bench_close(&w.bench);
    }
}

/* Without a problem, there is nothing to notify. */
static void assert_calm(int row, int services, int beats)
{
    run(row, services, beats, 5, 5);
    ck_assert_uint_eq(w.restarts, 0);
    ck_assert_uint_eq(w.moves, 0);
    ck_assert_uint_eq(w.problems, 0);
    uint64_t jobs = UINT64_C(2) * w.controllers * (uint64_t)services;
    uint64_t first_doubts = w.controllers > 1 ? jobs : 0; /* Each is reported and withdrawn. */
    ck_assert_uint_lt(w.facts, 2 * first_doubts + jobs * (uint64_t)beats / 10000);
}

TEST(rare_errors_cause_nothing, .rows = 2)
{
    assert_calm(_i, 20, 24 * HOUR);
}

TEST(rare_errors_cause_nothing_in_a_week, .rows = 2, .on_request = true)
{
    assert_calm(_i, 1000, WEEK);
}

TEST(errors_on_both_members_cause_no_action)
{
    run(1, 10, 12 * HOUR, 50, 50);
    ck_assert_uint_eq(w.restarts, 0);
    ck_assert_uint_eq(w.moves, 0);
}

TEST(frequent_errors_on_both_members_are_only_a_problem)
{
    run(1, 10, HOUR, 200, 200);
    ck_assert_uint_gt(w.problems, 0);
    ck_assert_uint_eq(w.restarts, 0);
    ck_assert_uint_eq(w.moves, 0);
}

TEST(the_member_whose_errors_are_noticed_last_is_no_better, .rows = 2)
{
    run(_i, 300, 60, 200, 200);
    ck_assert_uint_eq(w.restarts, 0);
    ck_assert_uint_eq(w.moves, 0);
}

TEST(errors_on_the_active_member_move_the_service, .rows = 2)
{
    run(_i, 10, 30, 250, 0);
    ck_assert_uint_eq(w.moves, 10);
}

TEST(a_clean_failure_is_restarted_in_its_first_interval, .rows = 2)
{
    run(_i, 1, 1, 1000, 0);
    ck_assert_uint_gt(w.restarts, 0);
}
