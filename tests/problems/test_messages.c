/* What a message begins with, what it says about Ephor's actions, and receivers that fail. */
#include "tests/problems/on_call.h"

static void fail_service(int service)
{
    report_failure(2 * (uint32_t)service, EPHOR__CAUSE__CAUSE_WRONG);
    report_failure(2 * (uint32_t)service + 1, EPHOR__CAUSE__CAUSE_WRONG);
}

TEST(page_and_message_lead_with_the_service_that_failed_first, .rows = 2)
{
    struct view view;
    on_call_begin();
    fail_service(_i);
    pass_seconds(1);
    fail_service(1 - _i);
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    ck_assert_str_eq(view.problems[0].object, _i == 0 ? "web" : "batch");
    view_close(&view);
    ck_assert_int_eq(pager.problems, 1);
    ASSERT_CONTAINS(pager.title, _i == 0 ? "] web:" : "] batch:");
    ASSERT_CONTAINS(pager.details, _i == 0 ? "web failed first of 2" : "batch failed first of 2");
}

TEST(a_dead_backend_precedes_the_errors_that_it_causes)
{
    on_call_begin();
    fail_service(0);
    pass_seconds(1);
    report_failure(BATCH_ON_N2, EPHOR__CAUSE__CAUSE_REFUSED);
    report_failure(BATCH_ON_N3, EPHOR__CAUSE__CAUSE_REFUSED);
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.title, "] batch:");
    ck_assert_ptr_null(strstr(pager.details, "failed first"));
}

TEST(simultaneous_and_distant_failures_have_no_first, .rows = 2)
{
    on_call_begin();
    fail_service(0);
    pass_seconds(_i * 61);
    fail_service(1);
    pass_seconds(NOTIFIED_S);
    ck_assert_ptr_null(strstr(pager.details, "failed first"));
}

static void follow_orders(void)
{
    Ephor__Tick tick = EPHOR__TICK__INIT;
    pass_seconds(1);
    play_fact(&play, FACT_OF(TICK, tick, &tick));
    while (play_outcome(&play, RESULT_DONE))
        continue;
}

/* In the end, the member either flaps or stays down. With the short window, the crashes are too far
 * apart to be notified before the move. */
TEST(repeated_crashes_name_the_check_the_restarts_and_the_move, .rows = 2)
{
    on_call_policy()->services[0]->flaps_max = _i == 0 ? 4 : 5;
    on_call_policy()->services[0]->flaps_window_ms = _i == 0 ? 180000 : 600000;
    on_call_begin();
    for (int crash = 0; crash < 4; crash++) {
        report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_REFUSED);
        follow_orders();
        if (_i == 0 || crash < 3)
            play_opinion(&play, WEB_ON_N1, STATE_OK, "fine");
        for (int second = 0; second < 20; second++)
            follow_orders();
    }
    ASSERT_CONTAINS(pager.news, _i == 0 ? "no standby is ready" : "] web on n1");
    ASSERT_CONTAINS(pager.news, _i == 0 ? "web/n1/http was last" : "http fails");
    ASSERT_CONTAINS(pager.details,
                    "What Ephor did: restarted web on n1 3 times; moved web from n1 to n2\n");
    ASSERT_CONTAINS(pager.details, "\nFor clients: web is up on n2.\n");
}

TEST(actions_before_a_problem_are_left_out)
{
    on_call_begin();
    for (int outage = 0; outage < 2; outage++) {
        report_failure(WEB_ON_N2, EPHOR__CAUSE__CAUSE_REFUSED);
        follow_orders();
        pass_seconds(NOTIFIED_S);
        ASSERT_CONTAINS(pager.details, "What Ephor did: restarted web on n2\n");
        play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
        pass_seconds(ESCALATION_S);
        ck_assert_int_eq(pager.recoveries, outage + 1);
        ASSERT_CONTAINS(pager.details, "What Ephor did: restarted web on n2\n");
    }
}

/* A receiver of warnings is owed the message about its own failure, and so needs no probe. */
TEST(a_repaired_receiver_is_no_problem_any_more, .rows = 2)
{
    on_call_policy()->receivers[0]->severity = EPHOR__STATE__STATE_CRITICAL;
    on_call_begin();
    played_core()->rules = _i == 0 ? RULES_PROBLEMS - 1 : RULES_PROBLEMS;
    pager.is_broken = true;
    report_expiry(WEB_ON_N2);
    pass_seconds(40);
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    pass_seconds(2 * ESCALATION_S);
    ASSERT_CONTAINS(boss.title, "receiver pager: cannot be notified");
    ck_assert_int_le(pager.attempts, 12);
    pager.is_broken = false;
    pass_seconds(2 * ESCALATION_S);
    ASSERT_CONTAINS(boss.title, "[OK] receiver pager");
    ASSERT_CONTAINS(pager.details, _i == 0 ? "it has missed messages"
                                           : "expires in 2 days\"; the message about it may not");
    ck_assert_int_eq(pager.problems, 0);
    ck_assert_int_eq(pager.recoveries, 1);
}

SUITE(.teardown = on_call_end);

static void fail_briefly(int period_s)
{
    report_failure(WEB_ON_N2, EPHOR__CAUSE__CAUSE_HUNG);
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_HUNG);
    follow_orders();
    play_opinion(&play, WEB_ON_N1, STATE_OK, "fine");
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    for (int second = 1; second < period_s; second++)
        follow_orders();
}

static void begin_with_flaps_max(uint32_t flaps_max)
{
    on_call_policy()->services[0]->flaps_max = flaps_max;
    on_call_policy()->services[0]->flaps_window_ms = 600000;
    on_call_begin();
}

static const struct {
    uint32_t flaps_max;
    int failures, period_s, messages;
} series[] = {
    {5, 3, 22, 1}, {5, 4, 22, 1}, {5, 12, 22, 1}, {5, 3, 55, 1}, {5, 4, 65, 0},
    {5, 2, 40, 0}, {5, 3, 12, 0}, {8, 4, 22, 0},  {0, 4, 22, 0},
};

TEST(brief_outages_in_quick_succession_are_one_problem, .rows = COUNT_OF(series))
{
    begin_with_flaps_max(series[_i].flaps_max);
    for (int i = 0; i < series[_i].failures; i++)
        fail_briefly(series[_i].period_s);
    ck_assert_int_eq(pager.recoveries, 0);
    for (int second = 0; second < 600; second++)
        follow_orders();
    ck_assert_int_eq(pager.problems, series[_i].messages);
    ck_assert_int_eq(pager.recoveries, series[_i].messages);
}

TEST(brief_outages_name_all_restarts_and_can_be_acknowledged)
{
    begin_with_flaps_max(5);
    for (int i = 0; i < 3; i++)
        fail_briefly(22);
    ASSERT_CONTAINS(pager.title, "it flaps: down 3 times");
    ASSERT_CONTAINS(pager.details, "What Ephor did: restarted web on n1 3 times");
    confirm_link(&pager);
    for (int i = 0; i < 5; i++)
        fail_briefly(22);
    ck_assert_int_eq(pager.problems + boss.problems, 1);
}
