/* Forecasts: what the rules would do on a copy, and that it is only a copy. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/simulation/forecast.h"
#include "tests/harness/harness.h"

#include <stdio.h>

static struct bench b;
static struct draft draft;
static struct core *copy;
static char history[32768];

static void on_line(void *data, int64_t after_ms, const struct journal_line *line)
{
    size_t used = strlen(history);
    (void)data;
    text_format(history + used, sizeof(history) - used, "%lld %s %s: %s\n", (long long)after_ms,
                event_name(line->event), line->object, line->text);
}

static bool play(struct forecast forecast)
{
    static struct effects effects;
    struct core_shape shape = b.core->shape;
    history[0] = '\0';
    free(copy);
    copy = malloc(core_size(&shape));
    memcpy(copy, b.core, core_size(&shape));
    return forecast_run(copy, &forecast, &effects, on_line, NULL);
}

static const char *active(void)
{
    const struct service *s = core_service(copy, 0);
    return s->active == NONE ? "" : core_node(copy, core_member(copy, s->active)->node)->name;
}

static bool tells(const char *text)
{
    return strstr(history, text) != NULL;
}

static void setup(void)
{
    draft = draft_pair();
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void teardown(void)
{
    free(copy);
    copy = NULL;
    bench_close(&b);
}

TEST(test_a_service_that_fails_moves)
{
    uint64_t index = b.core->index;
    ck_assert(play((struct forecast){{{FORECAST_FAIL, 0, 0}}, .count = 1}));
    ck_assert_str_eq(active(), "n2");
    ck_assert(tells("0 decision web: move from n1 to n2"));
    ck_assert(tells("is held by n2"));
    ck_assert_str_eq(bench_active(&b), "n1"); /* nothing happened */
    ck_assert_uint_eq(b.core->index, index);
}

TEST(test_a_restart_that_helps_or_not)
{
    bench_close(&b);
    draft.can_restart = true;
    bench_open(&b, &draft);
    bench_settle(&b);
    ck_assert(play((struct forecast){{{FORECAST_FAIL, 0, 0}}, .count = 1, .restart_helps = true}));
    ck_assert_str_eq(active(), "n1");
    ck_assert(tells("works again after the restart"));
    ck_assert(play((struct forecast){{{FORECAST_FAIL, 0, 0}}, .count = 1}));
    ck_assert_str_eq(active(), "n2");
    ck_assert(tells("the restart did not help"));
    ck_assert(play((struct forecast){
        {{FORECAST_FAIL, 0, 0}, {FORECAST_STUCK, NONE, 0}}, .count = 2, .restart_helps = true}));
    ck_assert_str_eq(active(), "n2");
    ck_assert(tells("exit 1"));
}

TEST(test_a_silent_node_keeps_its_address_for_as_long_as_its_lease)
{
    ck_assert(play((struct forecast){{{FORECAST_DOWN, NONE, 0}}, .count = 1}));
    ck_assert_str_eq(active(), "n2");
    ck_assert(tells("500 reach n1: unreachable over SSH"));
    ck_assert(tells("4905 vip front: 10.0.0.1 is free: n1 had it until its lease expired"));
}

TEST(test_with_nobody_to_move_to_it_says_so)
{
    ck_assert(play((struct forecast){{{FORECAST_FAIL, 0, 0}, {FORECAST_FAIL, 0, 1}}, .count = 2}));
    ck_assert(tells("nothing is done (rule 5, no-candidate)"));
    ck_assert(
        play((struct forecast){{{FORECAST_DOWN, NONE, 0}, {FORECAST_DOWN, NONE, 1}}, .count = 2}));
    ck_assert(tells("nothing is done (rule 5, no-candidate)"));
}

TEST(test_operators_plans)
{
    ck_assert(play((struct forecast){{{FORECAST_MAINTENANCE, NONE, 0}}, .count = 1}));
    ck_assert_str_eq(active(), "n2");
    ck_assert(tells("(rule 6, drain)"));
    ck_assert(play((struct forecast){{{FORECAST_FAILOVER, 0, NONE}}, .count = 1}));
    ck_assert_str_eq(active(), "n2");
    ck_assert(tells("(rule 17, operator)"));
}

/* Both are started at once, and the checks of both find that out. */
TEST(test_services_that_start_together_all_work)
{
    bench_close(&b);
    draft.run = RUN_ACTIVE;
    draft.services = 2;
    draft.members[1][0] = 1;
    draft.members[1][1] = 2;
    draft.vips = 0;
    bench_open(&b, &draft);
    for (uint32_t i = 0; i < 4; i++)
        bench_say(&b, 1, i, i % 2 == 0 ? STATE_OK : STATE_CRITICAL);
    bench_reach(&b, "n1", true);
    bench_reach(&b, "n2", true);
    bench_done(&b, ORDER_START, "n1");
    bench_done(&b, ORDER_START, "n1");
    ck_assert(play((struct forecast){{{FORECAST_MAINTENANCE, NONE, 0}}, .count = 1}));
    ck_assert_str_eq(active(), "n2");
    ck_assert(tells("member web on n2: is ok"));
    ck_assert(tells("member db on n2: is ok"));
}

TEST(test_a_pause_holds_in_a_forecast_too)
{
    bench_ask(&b, VERB_PAUSE, "", "");
    ck_assert(play((struct forecast){{{FORECAST_FAIL, 0, 0}}, .count = 1}));
    ck_assert_str_eq(active(), "n1");
    ck_assert(tells("(rule 3, paused)"));
}

static void seat_controller_on_n1(const char *board)
{
    bench_board(&b, board);
    for (uint32_t seat = 1; seat <= strlen(board); seat++) {
        bench_presence(&b, seat, true, seat);
        for (uint32_t i = 0; i < 2; i++) {
            bench_say(&b, seat, i, STATE_OK);
            bench_reach_from(&b, seat, draft.node_names[i], true);
        }
    }
    b.core->controllers[0].node = 1;
}

TEST(test_a_controller_fails_with_its_node)
{
    seat_controller_on_n1("VV");
    ck_assert(play((struct forecast){{{FORECAST_DOWN, NONE, 0}}, .count = 1}));
    ck_assert_str_eq(history, "0 controller c1: fails with its node: no quorum is left\n");
    seat_controller_on_n1("VVV");
    ck_assert(play((struct forecast){{{FORECAST_DOWN, NONE, 0}}, .count = 1}));
    ck_assert(tells("leader c2: leads"));
    ck_assert_str_eq(active(), "n2");
}

TEST(test_a_node_fails_with_its_only_parent)
{
    core_node(b.core, 0)->parents[0] = 1;
    ck_assert(play((struct forecast){{{FORECAST_DOWN, NONE, 1}}, .count = 1}));
    ck_assert(tells("reach n1: unreachable over SSH"));
}

SUITE(.setup = setup, .teardown = teardown);
