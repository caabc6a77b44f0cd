/* The incidents that a controller without a quorum opens at a pager. */
#include "orchestrator/sys/results.h"
#include "tests/problems/on_call.h"

#include <unistd.h>

enum { STEP_S = 45, ABSENT_S = 900 };

static void begin(void)
{
    on_call_policy()->receivers[0]->pager = true;
    on_call_policy()->receivers[0]->severity = EPHOR__STATE__STATE_CRITICAL;
    on_call_policy()->receivers[1]->severity = EPHOR__STATE__STATE_CRITICAL;
    on_call_begin();
    play_board(&play); /* c3 is absent. */
    int fd = results_create();
    play.feed.results = results_open(fd, true);
    close(fd);
}

static void become(const char *controller)
{
    text_copy(play.feed.controller_name, sizeof(play.feed.controller_name), controller);
}

static void observe_batch(enum state state)
{
    for (int i = 0; i < STEP_S; i++) {
        struct result result = {.policy_index = play.feed.machine.policy_index,
                                .state = (uint8_t)state,
                                .started_wall_ms = NOW_WALL_MS + play.at_ms,
                                .runs = 9};
        results_write(play.feed.results, BATCH_ON_N2, &result);
        results_write(play.feed.results, BATCH_ON_N3, &result);
        pass_seconds(1);
    }
}

static void cut_off_c3(int outages)
{
    play_quorum_loss(&play, 0);
    become("c3");
    observe_batch(STATE_OK);
    for (int i = 1; i <= outages; i++) {
        observe_batch(STATE_CRITICAL);
        ck_assert_int_eq(pager.pages, 1 + i);
        observe_batch(STATE_OK);
        ck_assert_int_gt(pager.open_count, 0);
    }
    ck_assert_int_eq(pager.pages, 1 + outages);
}

TEST(each_outage_without_a_quorum_rings_and_the_sender_closes_all)
{
    cut_off_c3(70);
    play_state(&play, true);
    pass_seconds(STEP_S);
    ck_assert_int_eq(pager.open_count, 0);
    ck_assert_int_eq(boss.recoveries, 1);
}

TEST(the_leader_closes_the_incidents_of_a_sender_that_is_gone, .rows = 2)
{
    cut_off_c3(3);
    become("c1");
    play_state(&play, true);
    replace_notifier();
    pass_seconds(STEP_S);
    ck_assert_int_gt(pager.open_count, 0); /* It may only be restarting. */
    if (_i == 1)
        played_core()->controllers[2].is_member = false;
    pass_seconds(_i == 1 ? STEP_S : ABSENT_S);
    ck_assert_int_eq(pager.open_count, 0);
    int attempts = pager.attempts;
    pass_seconds(2 * ABSENT_S);
    ck_assert_int_eq(pager.attempts, attempts);
    ck_assert_int_eq(boss.recoveries, 0); /* Only a pager ignores what it does not know. */
}

SUITE(.setup = begin, .teardown = on_call_end);
