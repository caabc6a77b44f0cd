/* The ledger refuses the steps of a planner that has gone wrong. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/steps.h"
#include "tests/plan/stack.h"

SUITE(.teardown = stack_close);

/* These are the states of web on its way from n1 to n2. */
enum stage { STEADY, STOPPING, RELEASING, STARTING };

static const struct {
    enum stage stage;
    enum action action;
    int32_t member;
    bool is_accepted;
} steps[] = {
    {STEADY, ACTION_SET_GOAL, WEB_N2, true},     {STEADY, ACTION_SET_GOAL, APP_N2, false},
    {STEADY, ACTION_START, WEB_N2, false},       {STEADY, ACTION_RESTART, WEB_N1, false},
    {STEADY, ACTION_WANT_RESTART, WEB_N1, true}, {STEADY, ACTION_COUNT, WEB_N1, false},
    {STOPPING, ACTION_SET_GOAL, WEB_N1, false},  {STOPPING, ACTION_WANT_RESTART, WEB_N1, false},
    {STOPPING, ACTION_SKIP_STOP, NONE, false},   {STOPPING, ACTION_ASSUME_STOP, NONE, false},
    {STOPPING, ACTION_ABANDON, NONE, false},     {STOPPING, ACTION_START, NONE, false},
    {STOPPING, ACTION_KEEP, NONE, true},         {RELEASING, ACTION_START, NONE, false},
    {RELEASING, ACTION_GRANT, NONE, false},      {RELEASING, ACTION_SETTLE, NONE, false},
    {RELEASING, ACTION_ABANDON, NONE, true},     {STARTING, ACTION_START, NONE, false},
    {STARTING, ACTION_ABANDON, NONE, false},     {STARTING, ACTION_GIVE_UP, NONE, true},
};

TEST(nothing_starts_while_another_instance_is_being_stopped, .rows = 2)
{
    stack_open((struct stack){.is_group = false});
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_done(&b, ORDER_STOP, "n1");
    b.effects.is_logged = true;
    bench_done(&b, ORDER_RELEASE, "n1");
    if (_i == 1)
        core_member(b.core, WEB_N1)->step = STEP_STOPPING;
    ck_assert_int_eq(
        ledger_accept(b.core, &(struct plan_step){.action = ACTION_START, .service = WEB}, NULL),
        _i == 0);
}

TEST(a_step_has_to_fit_the_state, .rows = COUNT_OF(steps))
{
    const struct plan_step step = {
        steps[_i].action, WEB, {.rule = RULE_OPERATOR, .target = steps[_i].member}, 0, 0};
    stack_open((struct stack){.is_group = false});
    if (steps[_i].stage >= STOPPING)
        bench_ask(&b, VERB_FAILOVER, "web", "n2");
    if (steps[_i].stage >= RELEASING)
        bench_done(&b, ORDER_STOP, "n1");
    if (steps[_i].stage >= STARTING)
        bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_int_eq(ledger_accept(b.core, &step, &b.effects), steps[_i].is_accepted);
}
