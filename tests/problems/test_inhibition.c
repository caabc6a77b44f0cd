/* An observed service that is inhibited by one in a downtime. */
#include "tests/problems/on_call.h"

enum { SLOW_S = 600, LONG_S = 400 };

static const struct {
    int before_s, after_s; /* "batch" fails so long before or after "web". */
    uint32_t interval_s;
    Ephor__CheckKind kind;
    bool is_planned, is_notified;
} cases[] = {
    {0, 5, 1, EPHOR__CHECK_KIND__TCP, true, false},
    {0, LONG_S, 1, EPHOR__CHECK_KIND__TCP, true, true},
    {0, LONG_S, 1, EPHOR__CHECK_KIND__TCP, false, false},
    {0, LONG_S, SLOW_S, EPHOR__CHECK_KIND__TCP, true, false},
    {0, LONG_S, 1, EPHOR__CHECK_KIND__PASSIVE, true, false},
    {LONG_S, 0, 1, EPHOR__CHECK_KIND__TCP, true, true},
};

static void begin(uint32_t interval_s, Ephor__CheckKind kind)
{
    static Ephor__Tie tie = EPHOR__TIE__INIT, *ties = &tie;
    Ephor__Policy *policy = on_call_policy();
    tie.kind = EPHOR__TIE_KIND__TIE_INHIBITED_BY;
    policy->services[0]->observed = true;
    policy->services[1]->run = EPHOR__RUN_MODE__EVERYWHERE;
    policy->services[1]->restart = policy->services[1]->start = policy->services[1]->stop = NULL;
    policy->services[1]->ties = &ties;
    policy->services[1]->n_ties = 1;
    policy->receivers[1]->after_ms = 1000 * (LONG_S + ESCALATION_S);
    for (int i = BATCH_ON_N2; i <= BATCH_ON_N3; i++) {
        policy->checks[i]->interval_ms = 1000 * interval_s;
        policy->checks[i]->kind = kind;
    }
    on_call_begin();
}

static void fail_service(uint32_t first_check, int seconds)
{
    report_failure(first_check + 1, EPHOR__CAUSE__CAUSE_WRONG);
    report_failure(first_check, EPHOR__CAUSE__CAUSE_WRONG);
    pass_seconds(seconds);
}

TEST(a_downtime_covers_only_what_fails_with_its_service, .rows = COUNT_OF(cases))
{
    begin(cases[_i].interval_s, cases[_i].kind);
    if (cases[_i].is_planned)
        ck_assert(ask_silence(EPHOR__SILENCE_KIND__DOWNTIME, "web", 3600000));
    if (cases[_i].before_s > 0)
        fail_service(BATCH_ON_N2, cases[_i].before_s);
    fail_service(WEB_ON_N1, cases[_i].after_s);
    fail_service(BATCH_ON_N2, 2 * LONG_S);
    const struct notified_receiver *escalation =
        notifications_receiver(&play.feed.machine.notifications, "boss");
    ck_assert_int_eq(notifications_notified(escalation, "batch") != NULL, cases[_i].is_notified);
    on_call_end();
}
