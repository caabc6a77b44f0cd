/* Goals and commands: web runs on n1, and is moved to n2. */
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { N1, N2, N3 };

static struct bench b;
static struct service *web;

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.run = RUN_ACTIVE;
    draft.nodes = 3;
    draft.members[0][N3] = N3 + 1;
    bench_open(&b, &draft);
    bench_settle(&b);
    web = core_service(b.core, 0);
}

static void teardown(void)
{
    bench_close(&b);
}

SUITE(.setup = setup, .teardown = teardown);

static const struct phase_case {
    enum goal_progress progress;
    enum command_kind kind;
    int32_t member; /* of the command */
} phases[PHASE_COUNT] = {
    [PHASE_PREPARING] = {GOAL_SET, COMMAND_HOOK, N2},
    [PHASE_CLEARING] = {GOAL_SET, COMMAND_CLEAR, NONE},
    [PHASE_STOPPING] = {GOAL_LEAVING, COMMAND_STOP, N1},
    [PHASE_ISOLATING] = {GOAL_LEAVING, COMMAND_ISOLATE, N1},
    [PHASE_FENCING] = {GOAL_LEAVING, COMMAND_FENCE, N1},
    [PHASE_RELEASING] = {GOAL_BETWEEN, COMMAND_RELEASE, NONE},
    [PHASE_WAITING] = {GOAL_BETWEEN, COMMAND_CLEAR, NONE},
    [PHASE_COMPARING] = {GOAL_BETWEEN, COMMAND_COMPARE, N2},
    [PHASE_ARMING] = {GOAL_BETWEEN, COMMAND_ARM, N2},
    [PHASE_ACQUIRING_FIRST] = {GOAL_BETWEEN, COMMAND_GRANT, N2},
    [PHASE_STARTING] = {GOAL_STARTING, COMMAND_START, N2},
    [PHASE_READING] = {GOAL_STARTING, COMMAND_COMPARE, N2},
    [PHASE_ACQUIRING] = {GOAL_STARTED, COMMAND_GRANT, N2},
    [PHASE_VERIFYING] = {GOAL_SERVING, COMMAND_CONFIRM, N2},
    [PHASE_STEADY] = {GOAL_SETTLED, COMMAND_NONE, NONE},
};

TEST(each_phase_is_a_progress_and_a_command, .rows = PHASE_COUNT)
{
    const struct phase_case *row = &phases[_i];
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    web->phase = (uint8_t)_i;
    struct ledger_goal goal = ledger_goal(web);
    ck_assert_int_eq(ledger_is_moving(web), row->progress != GOAL_SETTLED);
    ck_assert_int_eq(goal.progress, row->progress);
    ck_assert_int_eq(goal.member, row->progress == GOAL_SETTLED ? N1 : N2);
    ck_assert_int_eq(goal.origin, N1);
    ck_assert_int_eq(ledger_awaited(web), row->kind);
    ck_assert_int_eq(ledger_move_command(web).kind, row->kind);
    ck_assert_int_eq(ledger_move_command(web).member, row->member);
}

/* Each row is the state before its order ends. */
static const struct stage {
    enum order_kind order;
    int32_t node;
    enum goal_progress progress;
    enum ledger_state at_origin, at_goal;
} stages[] = {
    {ORDER_STOP, N1, GOAL_LEAVING, LEDGER_DOUBTFUL, LEDGER_INACTIVE},
    {ORDER_RELEASE, N1, GOAL_BETWEEN, LEDGER_INACTIVE, LEDGER_INACTIVE},
    {ORDER_START, N2, GOAL_STARTING, LEDGER_INACTIVE, LEDGER_DOUBTFUL},
    {ORDER_HOLD, N2, GOAL_STARTED, LEDGER_INACTIVE, LEDGER_ACTIVE},
};

static void finish_stages(int count)
{
    for (int i = 0; i < count; i++)
        bench_done(&b, stages[i].order, core_node(b.core, stages[i].node)->name);
}

TEST(the_ledger_follows_a_switchover, .rows = COUNT_OF(stages))
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    finish_stages(_i);
    ck_assert_int_eq(ledger_progress(web), stages[_i].progress);
    ck_assert_int_eq(ledger_instance(b.core, N1).state, stages[_i].at_origin);
    ck_assert_int_eq(ledger_instance(b.core, N2).state, stages[_i].at_goal);
    ck_assert(ledger_involves(web, N1) && ledger_involves(web, N2) && !ledger_involves(web, N3));
    ck_assert(activity_is_open(b.core, web) && activity_has_commands(b.core, web));
}

TEST(a_goal_outlasts_its_move)
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    finish_stages(COUNT_OF(stages));
    struct ledger_goal goal = ledger_goal(web);
    ck_assert(goal.progress == GOAL_SETTLED && goal.member == N2 && goal.origin == N1);
    ck_assert(goal.rule == RULE_OPERATOR && goal.urgency == MOVE_PLANNED);
    ck_assert_int_eq(goal.since_ms, b.core->at_ms);
    ck_assert(!ledger_involves(web, N1) && ledger_involves(web, N2));
    ck_assert(!activity_is_open(b.core, web));
}

TEST(the_command_of_a_move_is_its_order)
{
    bench_say(&b, 1, N1, STATE_CRITICAL);
    ck_assert_int_eq(ledger_goal(web).urgency, MOVE_FAILURE);
    ck_assert(ledger_was_moved_by(web, RULE_MOVE) && !ledger_was_moved_by(web, RULE_OPERATOR));
    struct ledger_command command = ledger_instance(b.core, N1).command;
    ck_assert(command.kind == COMMAND_STOP && command.member == N1 && command.id == b.index);
    ck_assert_uint_eq(command.id, bench_order(&b, ORDER_STOP, "n1"));
    ck_assert_int_eq(command.deadline_ms,
                     b.core->at_ms + service_settings(web)->stop_timeout_ms + ORDER_SLACK_MS);
    ck_assert_int_eq(ledger_instance(b.core, N2).command.kind, COMMAND_NONE);
}

TEST(a_failed_stop_leaves_the_move_unfinished)
{
    bench_say(&b, 1, N1, STATE_CRITICAL);
    bench_end(&b, ORDER_STOP, "n1", RESULT_FAILED);
    ck_assert(!ledger_is_moving(web) && ledger_has_failed_stop(web));
    ck_assert_int_eq(ledger_instance(b.core, N1).state, LEDGER_DOUBTFUL);
    ledger_forget_move(web);
    ck_assert(ledger_goal(web).origin == N1 && ledger_was_moved_by(web, RULE_MOVE));
    ledger_forget_place(web);
    ck_assert(!ledger_has_failed_stop(web) && !ledger_involves(web, N1));
    ck_assert(ledger_goal(web).member == NONE && ledger_goal(web).origin == NONE);
}

static const struct {
    enum rule rule, after_drop, after_forget;
} endings[] = {
    {RULE_MOVE, RULE_NONE, RULE_NONE},
    {RULE_OPERATOR, RULE_NONE, RULE_OPERATOR},
    {RULE_ADDRESS_CHECK, RULE_ADDRESS_CHECK, RULE_NONE},
};

TEST(a_dropped_move_has_no_command, .rows = COUNT_OF(endings))
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    web->cause = (uint8_t)endings[_i].rule;
    ledger_drop_move(web);
    struct ledger_command command = ledger_move_command(web);
    ck_assert(command.kind == COMMAND_NONE && command.id == 0 && command.deadline_ms == NEVER_MS);
    ck_assert(ledger_goal(web).member == N1 && ledger_goal(web).origin == N1);
    ck_assert_int_eq(ledger_goal(web).rule, endings[_i].after_drop);
}

TEST(only_a_finished_move_is_forgotten, .rows = COUNT_OF(endings))
{
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    finish_stages(COUNT_OF(stages));
    web->cause = (uint8_t)endings[_i].rule;
    web->phase = PHASE_VERIFYING;
    ledger_forget_move(web);
    ck_assert_int_eq(ledger_goal(web).origin, N1);
    web->phase = PHASE_STEADY;
    ledger_forget_move(web);
    ck_assert(ledger_goal(web).member == N2 && ledger_goal(web).origin == NONE);
    ck_assert_int_eq(ledger_goal(web).rule, endings[_i].after_forget);
}

static const struct {
    enum rule rule;
    enum phase phase;
    enum run_mode run;
    bool is_handover;
} handovers[] = {
    {RULE_DRAIN, PHASE_RELEASING, RUN_EVERYWHERE, true},
    {RULE_DRAIN, PHASE_ACQUIRING, RUN_EVERYWHERE, true},
    {RULE_DRAIN, PHASE_VERIFYING, RUN_EVERYWHERE, false},
    {RULE_DRAIN, PHASE_STEADY, RUN_EVERYWHERE, false},
    {RULE_DRAIN, PHASE_RELEASING, RUN_ACTIVE, false},
    {RULE_MOVE, PHASE_RELEASING, RUN_EVERYWHERE, false},
};

TEST(a_handover_moves_only_addresses, .rows = COUNT_OF(handovers))
{
    web->cause = (uint8_t)handovers[_i].rule;
    web->phase = (uint8_t)handovers[_i].phase;
    web->run = (uint8_t)handovers[_i].run;
    ck_assert_int_eq(activity_is_handover(web), handovers[_i].is_handover);
}
