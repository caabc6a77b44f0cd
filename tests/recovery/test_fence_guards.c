/* FENCE-FIRST and ONE-PRIMARY: web has failed on n1, which is unreachable, and waits for its
 * power-off before it starts on n2. */
#include "orchestrator/core/past/move.h"
#include "orchestrator/core/recovery/fence.h"
#include "orchestrator/core/rules/budget.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { AFTER_MS = 20000, WINDOW_MS = 60000 };

static struct bench b;
static struct node *n1;

static void add_device(struct core *core)
{
    core->fence_after_ms = AFTER_MS;
    core->fences_max = 1;
    core->fences_window_ms = WINDOW_MS;
    core_node(core, 0)->fence_timeout_ms = 1000;
}

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.run = RUN_ACTIVE;
    draft.adjust = add_device;
    bench_open(&b, &draft);
    bench_settle(&b);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_reach(&b, "n1", false);
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_FENCING);
    n1 = core_node(b.core, 0);
}

static void teardown(void)
{
    bench_close(&b);
}

SUITE(.setup = setup, .teardown = teardown);

static const struct restraint {
    bool is_switched_off;
    bool is_early, is_frozen, is_leader_frozen, is_lagging, is_retry;
    int32_t fenced_ago_ms;
    const char *paused[2]; /* a service and a node, each of which may be "" */
} restraints[] = {
    {.is_switched_off = true},
    {false, .is_early = true},
    {false, .is_frozen = true},
    {false, .is_leader_frozen = true},
    {false, .is_lagging = true},
    {false, .paused = {"", ""}},
    {false, .paused = {"web", ""}},
    {false, .paused = {"", "n1"}},
    {false, .paused = {"web", "n1"}},
    {true, .fenced_ago_ms = WINDOW_MS},
    {false, .fenced_ago_ms = WINDOW_MS - 1},
    {true, .fenced_ago_ms = WINDOW_MS - 1, .is_retry = true},
};

TEST(each_restraint_prevents_the_power_off, .rows = COUNT_OF(restraints))
{
    const struct restraint *row = &restraints[_i];
    if (row->paused[0] != NULL)
        bench_ask(&b, VERB_PAUSE, row->paused[0], row->paused[1]);
    if (row->fenced_ago_ms > 0)
        budget_spend(&b.core->fences, b.at_ms + AFTER_MS - row->fenced_ago_ms);
    bench_freeze(&b, 1, row->is_leader_frozen ? "work" : "");
    bench_calm(&b, 1, !row->is_lagging);
    text_copy(n1->frozen, sizeof(n1->frozen), row->is_frozen ? "work" : "");
    n1->fence_tries = row->is_retry;
    bench_wait(&b, AFTER_MS - row->is_early);
    ck_assert_int_eq(bench_order(&b, ORDER_FENCE, "n1") != 0, row->is_switched_off);
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
}

TEST(a_node_that_is_off_already_needs_no_budget, .rows = 2)
{
    bench_reach(&b, "n1", true);
    b.core->rules = RULES_PLANNER;
    budget_spend(&b.core->fences, b.at_ms);
    bench_reach(&b, "n1", false);
    uint64_t id = bench_order(&b, ORDER_POWER, "n1");
    bench_tell(&b, ORDER_POWER, id, "n1", "n1", _i == 0 ? RESULT_DONE : RESULT_FAILED);
    bench_wait(&b, AFTER_MS);
    ck_assert_uint_eq(bench_order(&b, ORDER_POWER, "n1"), 0);
    ck_assert_int_eq(bench_order(&b, ORDER_FENCE, "n1") != 0, _i == 0);
    ck_assert_uint_eq(bench_order(&b, ORDER_START, "n2"), 0);
    ck_assert_uint_eq(budget_used(&b.core->fences, b.at_ms, WINDOW_MS), 1);
}

static const struct report {
    const char *node;
    enum order_result result;
    bool starts;
    bool is_of_earlier_order, is_unasked;
} reports[] = {
    {"n1", RESULT_DONE, .starts = true},
    {"n1", RESULT_FAILED, .starts = false},
    {"n1", RESULT_UNREACHABLE, .starts = false},
    {"n2", RESULT_DONE, .starts = false},
    {"n9", RESULT_DONE, .starts = false},
    {"n1", RESULT_DONE, false, .is_of_earlier_order = true},
    {"n1", RESULT_DONE, false, .is_unasked = true},
};

TEST(only_the_confirmation_of_this_power_off_starts_the_service, .rows = COUNT_OF(reports))
{
    const struct report *row = &reports[_i];
    bench_wait(&b, row->is_unasked ? 0 : AFTER_MS);
    bench_tell(&b, ORDER_FENCE, n1->fence_order - row->is_of_earlier_order, row->node, row->node,
               row->result);
    ck_assert_int_eq(bench_order(&b, ORDER_START, "n2") != 0, row->starts);
}

static const struct {
    enum verb verb;
    uint8_t reach, fence;
    bool has_device, is_accepted;
} requests[] = {
    {VERB_FENCED, REACH_DOWN, FENCE_IDLE, false, true},
    {VERB_FENCED, REACH_UP, FENCE_IDLE, false, false},
    {VERB_FENCED, REACH_DOWN, FENCE_RUNNING, true, true},
    {VERB_FENCED, REACH_DOWN, FENCE_DONE, true, false},
    {VERB_FENCE, REACH_UP, FENCE_IDLE, true, true},
    {VERB_FENCE, REACH_DOWN, FENCE_IDLE, false, false},
    {VERB_FENCE, REACH_DOWN, FENCE_RUNNING, true, false},
};

TEST(a_request_must_fit_the_state_of_the_node, .rows = COUNT_OF(requests))
{
    const struct fact fact = {
        .request = {.verb = requests[_i].verb, .node = "n1", .author = "ann", .reason = ""}};
    n1->reach = requests[_i].reach;
    n1->fence = requests[_i].fence;
    n1->fence_timeout_ms = requests[_i].has_device ? 1000 : 0;
    fence_request(b.core, &fact, &b.effects);
    ck_assert_int_eq(b.effects.is_accepted, requests[_i].is_accepted);
}

static const struct stop {
    uint8_t phase, next_phase;
    uint8_t fence;
    bool is_reachable, is_overdue, has_no_device;
} stops[] = {
    {PHASE_STOPPING, PHASE_STOPPING, FENCE_IDLE, .is_reachable = true},
    {PHASE_STOPPING, PHASE_FENCING, FENCE_IDLE, .is_reachable = true, .is_overdue = true},
    {PHASE_STOPPING, PHASE_FENCING, .fence = FENCE_IDLE},
    {PHASE_STOPPING, PHASE_STEADY, FENCE_IDLE, .is_overdue = true, .has_no_device = true},
    {PHASE_STOPPING, PHASE_RELEASING, .fence = FENCE_DONE},
    {PHASE_FENCING, PHASE_FENCING, .fence = FENCE_FAILED},
    {PHASE_FENCING, PHASE_FENCING, FENCE_RUNNING, .is_reachable = true},
    {PHASE_FENCING, PHASE_STOPPING, FENCE_IDLE, .is_reachable = true},
    {PHASE_FENCING, PHASE_STEADY, FENCE_IDLE, .has_no_device = true},
    {PHASE_FENCING, PHASE_RELEASING, .fence = FENCE_DONE},
};

TEST(only_a_power_off_replaces_the_confirmation_of_a_stop, .rows = COUNT_OF(stops))
{
    const struct stop *row = &stops[_i];
    struct service *web = core_service(b.core, 0);
    web->phase = row->phase;
    web->deadline_ms = b.at_ms + !row->is_overdue;
    n1->fence = row->fence;
    n1->reach = row->is_reachable ? REACH_UP : REACH_DOWN;
    n1->fence_timeout_ms = row->has_no_device ? 0 : 1000;
    move_advance(b.core, 0, &b.effects);
    ck_assert_int_eq(web->phase, row->next_phase);
}
