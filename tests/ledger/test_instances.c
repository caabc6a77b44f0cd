/* The state of an instance, and the commands of a member alone: web is active on n1, not on n2. */
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/state/stale.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { N1, N2, TIMEOUT_MS = 7000 };

static struct bench b;
static struct service *web;

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.run = RUN_ACTIVE;
    bench_open(&b, &draft);
    bench_settle(&b);
    web = core_service(b.core, 0);
}

static void teardown(void)
{
    bench_close(&b);
}

SUITE(.setup = setup, .teardown = teardown);

/* In a move, n2 is the member that was left. */
static const struct state_case {
    int32_t member;
    enum instance_state probed;
    enum ledger_state state;
    bool needs_stop;
    bool is_unconfirmed, is_off, is_moving, is_isolated, is_spread, is_observed, has_no_stop;
} states[] = {
    {N1, INSTANCE_MANAGED, .state = LEDGER_ACTIVE},
    {N1, INSTANCE_MANAGED, LEDGER_ACTIVE, .is_unconfirmed = true},
    {N1, INSTANCE_MANAGED, LEDGER_INACTIVE, .is_off = true},

    {N2, INSTANCE_UNPROBED, .state = LEDGER_UNPROBED},
    {N2, INSTANCE_UNPROBED, LEDGER_INACTIVE, .has_no_stop = true},
    {N2, INSTANCE_ABSENT, .state = LEDGER_INACTIVE},
    {N2, INSTANCE_MANAGED, .state = LEDGER_INACTIVE},
    {N2, INSTANCE_POSSIBLE, .state = LEDGER_DOUBTFUL},
    {N2, INSTANCE_FOUND, .state = LEDGER_ACTIVE},
    {N2, INSTANCE_FOUND, LEDGER_INACTIVE, .is_off = true},

    {N2, INSTANCE_MANAGED, LEDGER_DOUBTFUL, true, .is_unconfirmed = true},
    {N2, INSTANCE_MANAGED, LEDGER_INACTIVE, true, .is_unconfirmed = true, .is_off = true},
    {N2, INSTANCE_MANAGED, LEDGER_DOUBTFUL, .is_unconfirmed = true, .is_moving = true},
    {N2, INSTANCE_MANAGED, LEDGER_ISOLATED, .is_unconfirmed = true, .is_moving = true,
     .is_isolated = true},
    {N2, INSTANCE_MANAGED, LEDGER_DOUBTFUL, .is_unconfirmed = true, .is_observed = true},
    {N2, INSTANCE_MANAGED, LEDGER_DOUBTFUL, .is_unconfirmed = true, .has_no_stop = true},

    {N2, INSTANCE_ABSENT, LEDGER_ACTIVE, .is_spread = true},
    {N2, INSTANCE_ABSENT, LEDGER_ACTIVE, .is_spread = true, .is_unconfirmed = true},
    {N2, INSTANCE_ABSENT, LEDGER_INACTIVE, .is_spread = true, .is_off = true},
};

TEST(an_instance_has_one_state, .rows = COUNT_OF(states))
{
    const struct state_case *row = &states[_i];
    struct member_more *more = core_change_member(b.core, core_member(b.core, row->member));
    more->probe.instance = (uint8_t)row->probed;
    more->unconfirmed_stop_ms = row->is_unconfirmed ? b.core->at_ms : 0;
    core_node(b.core, row->member)->fence = row->is_off ? FENCE_DONE : FENCE_IDLE;
    core_change_service(b.core, web)->is_isolated = row->is_isolated;
    web->phase = row->is_moving ? PHASE_ACQUIRING : PHASE_STEADY;
    web->from = N2;
    web->run = row->has_no_stop ? RUN_EVERYWHERE : RUN_ACTIVE;
    web->is_spread = row->is_spread;
    web->is_observed = row->is_observed;
    struct ledger_instance instance = ledger_instance(b.core, row->member);
    ck_assert_int_eq(instance.state, row->state);
    ck_assert_int_eq(instance.needs_stop, row->needs_stop);
}

static const struct {
    enum reach reach;
    enum fence fence;
    int32_t found;
} leftovers[] = {
    {REACH_UP, FENCE_IDLE, N2},
    {REACH_UP, FENCE_RUNNING, NONE},
    {REACH_UNKNOWN, FENCE_IDLE, NONE},
    {REACH_DOWN, FENCE_IDLE, NONE},
};

TEST(a_leftover_is_found_where_it_can_be_stopped, .rows = COUNT_OF(leftovers))
{
    ck_assert_int_eq(ledger_find_leftover(b.core, web), NONE);
    core_change_member(b.core, core_member(b.core, N2))->unconfirmed_stop_ms = b.core->at_ms;
    core_node(b.core, N2)->reach = (uint8_t)leftovers[_i].reach;
    core_node(b.core, N2)->fence = (uint8_t)leftovers[_i].fence;
    ck_assert_int_eq(ledger_find_leftover(b.core, web), leftovers[_i].found);
}

static const struct {
    enum step step;
    enum command_kind kind;
    bool runs_on_node;
} steps[] = {
    {STEP_IDLE, COMMAND_NONE, false},         {STEP_CLEARING, COMMAND_CLEAR, false},
    {STEP_RESTARTING, COMMAND_RESTART, true}, {STEP_CONFIRMING, COMMAND_CONFIRM, false},
    {STEP_STOPPING, COMMAND_STOP, true},      {STEP_REJOINING, COMMAND_REJOIN, true},
    {STEP_DETACHING, COMMAND_DETACH, true},
};

TEST(each_step_is_a_command, .rows = COUNT_OF(steps))
{
    struct member *m = core_member(b.core, N2);
    bool is_busy = steps[_i].kind != COMMAND_NONE;
    m->step = (uint8_t)steps[_i].step;
    m->wake_ms = b.core->at_ms + TIMEOUT_MS;
    struct ledger_command command = ledger_instance(b.core, N2).command;
    ck_assert_int_eq(command.kind, steps[_i].kind);
    ck_assert_int_eq(command.deadline_ms, is_busy ? m->wake_ms : NEVER_MS);
    ck_assert_int_eq(ledger_is_busy(m), is_busy);
    ck_assert_int_eq(activity_is_open(b.core, web), is_busy);
    ck_assert_int_eq(activity_has_commands(b.core, web), steps[_i].runs_on_node);
}

static const struct {
    enum command_kind kind;
    enum order_kind order;
    const char *name;
} openings[] = {
    {COMMAND_REJOIN, ORDER_REJOIN, "rejoining"},
    {COMMAND_DETACH, ORDER_DETACH, "detaching"},
};

TEST(a_command_is_an_order_until_it_is_closed, .rows = COUNT_OF(openings))
{
    struct member *m = core_member(b.core, N2);
    ledger_open(b.core, m, openings[_i].kind, TIMEOUT_MS);
    stale_note(b.core, m->service); /* A step ends with this. */
    struct ledger_command command = ledger_member_command(b.core, N2);
    ck_assert(command.kind == openings[_i].kind && command.id == b.core->index);
    ck_assert_int_eq(command.deadline_ms, b.core->at_ms + TIMEOUT_MS + ORDER_SLACK_MS);
    ck_assert_str_eq(ledger_member_name(m), openings[_i].name);
    ck_assert_uint_eq(bench_order(&b, openings[_i].order, "n2"), command.id);
    ledger_close(m);
    ck_assert(!ledger_is_busy(m) && m->wake_ms == NEVER_MS);
    ck_assert_uint_eq(bench_order(&b, openings[_i].order, "n2"), 0);
}
