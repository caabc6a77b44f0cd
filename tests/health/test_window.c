/* The window of one check. */
#include "orchestrator/core/verdicts/window.h"
#include "orchestrator/core/words.h"
#include "tests/harness/harness.h"
#include "tests/health/random_errors.h"

#include <string.h>

static const struct sample http = {
    .duration_us = 2000, .is_shared = true, .repeats = 20, .may_repeat = true, .may_shorten = true};

/* A beat succeeds (.), fails (X), or fails while the target is down (D). A retry succeeds (,),
 * fails (x), or succeeds while the target is down (r). A ping loses one of three packets (L). */
static void play(struct window *w, struct sample s, const char *results, int times)
{
    for (int i = 0; i < times; i++) {
        for (const char *c = results; *c != '\0'; c++) {
            s.is_failure = strchr("XxD", *c) != NULL;
            s.is_extra = strchr(",xr", *c) != NULL;
            s.is_down = strchr("Dr", *c) != NULL;
            s.lost_percent = *c == 'L' ? 33 : 0;
            window_add(w, &s);
        }
    }
}

static const struct {
    const char *results;
    int times, percent;
    bool may_repeat, is_of_node;
} shares[] = {
    {"X,..", 10, 25, .may_repeat = true},
    {"X,", 100, 50, .may_repeat = true},
    {"X,........", 30, 10, .may_repeat = true},
    {"Xx,...", 100, .percent = 25}, /* Retries do not count. */
    {"L", 200, .percent = 33},
    {"L.........", 100, .percent = 0},
    {"XxxDDDDDDDDDDDDDDDDDDDrr..X,..X,..X,..", 1, 0, .is_of_node = true}, /* one outage */
    {"XxxDDDDrr..", 4, 0, .is_of_node = true},
    {"XxxDDDDrr.", 30, 71, .is_of_node = true},
    {"xxxrr", 60, 67, .is_of_node = true}, /* The cluster has requested every run. */
    {"XxxDDDDrr..", 30, .percent = 0},     /* restarts of a member */
    {"Xxrr..", 30, .percent = 0},          /* the same, if the other controllers confirm them */
};

TEST(the_share_is_that_of_the_requests, .rows = COUNT_OF(shares))
{
    struct window w = {.length = 0};
    struct sample s = http;
    s.may_repeat = shares[_i].may_repeat;
    s.is_of_node = shares[_i].is_of_node;
    play(&w, s, shares[_i].results, shares[_i].times);
    ck_assert_int_eq(w.failing >= FAILING_PARTLY, shares[_i].percent > 0);
    ck_assert_double_eq_tol(w.percent, shares[_i].percent, 2.5);
}

enum { TIMEOUT_US = 5000000 };

static const struct {
    int64_t error_us, failure_us; /* the durations of an earlier random error, and of the failure */
    bool is_shared;
    int held, repeats;
    bool is_believed, is_of_node;
} failures[] = {
    {0, 2000, false, .repeats = 20},
    {0, 2000, true, .repeats = 20},
    {0, 2000, true, .is_believed = true},
    {0, 50001, true, 0, .repeats = 20},
    {0, 250001, false, .repeats = 0},
    {2000, 2000, false, .repeats = 20},
    {2000, 2000, true, 8, 20, .is_believed = true},
    {2000, 50000, true, 5, .repeats = 20},
    {2000, TIMEOUT_US, true, .repeats = 0},
    {TIMEOUT_US, TIMEOUT_US, true, 4, .repeats = 20},
    {TIMEOUT_US, TIMEOUT_US, false, .repeats = 20},
    {TIMEOUT_US, TIMEOUT_US, true, .is_of_node = true},
};

TEST(a_real_failure_is_hardly_delayed, .rows = COUNT_OF(failures))
{
    struct window w = {.length = 0};
    struct sample s = http;
    s.duration_us = failures[_i].error_us;
    play(&w, s, "X", s.duration_us > 0);
    play(&w, http, ",", 1);
    s.duration_us = failures[_i].failure_us;
    s.is_shared = failures[_i].is_shared;
    s.is_believed = failures[_i].is_believed;
    s.is_of_node = failures[_i].is_of_node;
    s.is_failure = true;
    for (int i = 0; i < 300; i++) {
        ck_assert_int_eq(window_add(&w, &s), i < failures[_i].held);
        ck_assert_int_eq(window_wants_repetition(&w, 500000), i < failures[_i].repeats);
        ck_assert(i >= failures[_i].repeats || w.run.repeat_us <= 54000);
    }
}

static const struct {
    const char *results;
    int times, failures; /* So many in a row change the opinion. */
} slow_errors[] = {{".", 30, 3}, {"X,..........", 1, 9}, {"X,..", 30, 17}};

TEST(slow_answers_that_fail_at_random_need_a_longer_run, .rows = COUNT_OF(slow_errors))
{
    struct window w = {.length = 0};
    struct sample s = {.duration_us = 300000, .repeats = 20, .may_repeat = true};
    int seen = 0, count = 0;
    play(&w, s, slow_errors[_i].results, slow_errors[_i].times);
    s.is_failure = true;
    for (; seen < 3; count++) {
        s.is_deciding = seen == 2;
        seen += !window_add(&w, &s);
    }
    ck_assert_int_eq(count, slow_errors[_i].failures);
}

TEST(a_share_is_clear_only_while_peers_could_have_shown_theirs)
{
    struct window w = {.length = 0};
    play(&w, http, "X,", 6 + 47);
    ck_assert_int_eq(w.failing, FAILING_PARTLY);
    play(&w, http, "X,", 1);
    ck_assert_int_eq(w.failing, FAILING_CLEARLY);
    ck_assert(!window_is_hurried(&w));
    play(&w, http, "X,", 20);
    play(&w, http, ".", 22);
    ck_assert_int_eq(w.failing, FAILING_PARTLY);
}

TEST(each_packet_counts_after_a_loss)
{
    struct window w = {.length = 0};
    play(&w, (struct sample){.packets = 3, .is_of_node = true}, "L", 7);
    ck_assert_int_eq(w.failing, FAILING_PARTLY);
    ck_assert_double_eq_tol(w.percent, 33, 6);
}

TEST(the_share_ends_after_a_repair_or_a_long_outage)
{
    struct window w = {.length = 0};
    play(&w, http, "X,.", 100);
    struct window down = w;
    play(&w, http, ".", 25);
    ck_assert_int_eq(w.failing, FAILING_CLEARLY);
    play(&w, http, ".", 7);
    ck_assert_int_eq(w.percent, 0);
    play(&w, http, ".", 90);
    ck_assert_int_eq(w.failing, FAILING_SUSPECT);
    play(&w, http, ".", 6);
    ck_assert_int_eq(w.failing, FAILING_NOT);
    play(&w, http, ".", 2048);
    ck_assert(window_is_empty(&w));
    play(&down, http, "D", 64);
    ck_assert_int_eq(down.failing, FAILING_NOT);
}

static void add_random(struct window *w, uint64_t *random, uint32_t per_mille)
{
    struct sample s = http;
    s.is_failure = fails_at_random(random, per_mille);
    s.is_extra = s.is_early = w->run.results > 0;
    window_add(w, &s);
}

/* No rule can notice them always: 40 such results are sometimes as good as those of 0.5 %. */
TEST(a_quarter_of_errors_is_noticed_within_40_results)
{
    uint64_t random = 1;
    int in_time = 0;
    for (int i = 0; i < 2000; i++) {
        struct window w = {.length = 0};
        int results = 0;
        for (; w.failing < FAILING_PARTLY && results < 128; results++)
            add_random(&w, &random, 250);
        ck_assert_int_ge(w.failing, FAILING_PARTLY);
        in_time += results <= 40;
    }
    ck_assert_int_ge(in_time, 1850);
}

/* Returns the number of runs. */
static int add_interval(struct window *w, uint64_t *random, uint32_t per_mille)
{
    int runs = 0;
    for (int i = 0; i == 0 || (i < WINDOW_HASTE && window_is_hurried(w)); i++) {
        do {
            add_random(w, random, per_mille);
            runs++;
        } while (w->run.results > 0);
    }
    return runs;
}

TEST(a_quarter_of_errors_is_noticed_within_40_intervals_after_rare_errors)
{
    uint64_t random = 1;
    struct window calm = {.length = 0};
    int runs = 0;
    for (int i = 0; i < 2000; i++) {
        for (int beat = 0; beat < 50; beat++)
            runs += add_interval(&calm, &random, 5);
        struct window w = calm;
        for (int beat = 0; w.failing < FAILING_PARTLY; beat++) {
            ck_assert_int_lt(beat, 40);
            add_interval(&w, &random, 250);
        }
    }
    ck_assert_int_lt(runs, 115000);
}

TEST(a_steady_share_makes_no_facts, .rows = 3, .first = 1)
{
    struct window w = {.length = 0};
    uint64_t random = 1;
    int changes = 0;
    for (int i = 0; i < 10000; i++) {
        uint8_t percent = w.percent;
        add_random(&w, &random, 120 * (uint32_t)_i);
        changes += i > 500 && w.percent != percent;
    }
    ck_assert_int_eq(w.failing, FAILING_CLEARLY);
    ck_assert_int_eq(changes, 0);
}
