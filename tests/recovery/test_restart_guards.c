/* ONE-RECOVERY, BUDGET and OBSERVE: what prevents a restart of web on n1, and what a move costs. */
#include "orchestrator/core/past/move.h"
#include "orchestrator/core/past/restart.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/requests.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { WINDOW_MS = 60000 };

static struct bench b;
static struct service *web;

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.can_restart = true;
    bench_open(&b, &draft);
    bench_settle(&b);
    web = core_service(b.core, 0);
}

static void teardown(void)
{
    bench_close(&b);
}

SUITE(.setup = setup, .teardown = teardown);

struct obstacle {
    const char *refusal; /* With NULL, the member is restarted. */
    bool has_no_command, is_observed, is_moving, is_restarting, is_standby, runs_on_active;
    bool is_stop_failed, has_leftover, is_frozen, in_maintenance, is_node_down, is_unreachable;
    bool is_being_fenced, is_node_busy, has_just_returned, is_paused, has_no_budget;
    uint32_t tries;
    int32_t restarted_ago_ms;
};

static void arrange(const struct obstacle *row)
{
    struct node *node = core_node(b.core, 0);
    struct member *member = core_member(b.core, 0);
    struct member_more *more = core_change_member(b.core, member);
    b.core->is_paused = row->is_paused;
    web->can_restart = !row->has_no_command;
    web->is_observed = row->is_observed;
    web->phase = row->is_moving ? PHASE_RELEASING : PHASE_STEADY;
    web->active = row->is_standby ? 1 : 0;
    web->run = row->runs_on_active ? RUN_ACTIVE : web->run;
    draft_empty_nodes(b.core);
    web->is_stop_failed = row->is_stop_failed;
    service_settings(web)->restart_budget = row->has_no_budget ? 0 : 1;
    member->verdict = STATE_CRITICAL;
    member->step = row->is_restarting ? STEP_CONFIRMING : STEP_IDLE;
    more->tries = row->tries;
    more->instance.restarted_ms = row->tries > 0 ? b.at_ms - 1 : 0;
    if (row->restarted_ago_ms > 0)
        budget_spend(&more->restarts, b.at_ms - row->restarted_ago_ms);
    if (row->has_leftover)
        core_change_member(b.core, core_member(b.core, 1))->unconfirmed_stop_ms = b.at_ms;
    text_copy(node->frozen, sizeof(node->frozen), row->is_frozen ? "work" : "");
    node->in_maintenance = row->in_maintenance;
    node->verdict = row->is_node_down ? STATE_CRITICAL : STATE_OK;
    node->reach = row->is_unreachable ? REACH_DOWN : REACH_UP;
    node->reach_since_ms = b.at_ms - RETURN_MS + row->has_just_returned;
    node->fence = row->is_being_fenced ? FENCE_RUNNING : FENCE_IDLE;
    node->commands = row->is_node_busy ? 1000 : 0;
}

static const struct obstacle of_rules[] = {
    {.refusal = NULL},
    {"no restart command", .has_no_command = true},
    {"being moved", .is_moving = true},
    {"on n1", .is_restarting = true},
    {NULL, .is_standby = true},
    {NULL, .runs_on_active = true},
    {"active member only", .runs_on_active = true, .is_standby = true},
    {"paused", .is_paused = true},
    {"frozen", .is_frozen = true},
    {"in maintenance", .in_maintenance = true},
    {"node is down", .is_node_down = true},
    {"unreachable", .is_unreachable = true},
    {"commands", .is_node_busy = true},
    {NULL, .has_just_returned = true},
    {"returned a moment ago", .has_just_returned = true, .is_standby = true},
    {"try 1 has not helped", .tries = 1},
    {NULL, .restarted_ago_ms = WINDOW_MS},
    {"all 1 restarts", .restarted_ago_ms = WINDOW_MS - 1},
    {"allows no restarts", .has_no_budget = true},
};

TEST(each_obstacle_prevents_an_automatic_restart, .rows = COUNT_OF(of_rules))
{
    const struct obstacle *row = &of_rules[_i];
    struct decision d;
    arrange(row);
    decide_member(b.core, 0, NULL, &d);
    ck_assert_int_eq(d.acts, row->refusal == NULL);
    ck_assert_msg(row->refusal == NULL || strstr(d.text, row->refusal), "%s", d.text);
}

static const struct obstacle of_requests[] = {
    {NULL, .has_no_budget = true, .is_paused = true},
    {"no restart command", .has_no_command = true},
    {"only observed", .is_observed = true},
    {"in progress", .is_moving = true},
    {"in progress", .is_restarting = true},
    {NULL, .is_standby = true},
    {NULL, .runs_on_active = true},
    {"active member only", .runs_on_active = true, .is_standby = true},
    {"not been confirmed", .is_stop_failed = true},
    {"not been confirmed", .runs_on_active = true, .has_leftover = true},
    {"frozen", .is_frozen = true},
    {"in maintenance", .in_maintenance = true},
    {"unreachable", .is_unreachable = true},
    {"switched off", .is_being_fenced = true},
    {"too many commands", .is_node_busy = true},
};

TEST(each_obstacle_prevents_a_requested_restart, .rows = COUNT_OF(of_requests))
{
    const struct obstacle *row = &of_requests[_i];
    const struct fact fact = {
        .request = {.service = "web", .node = "n1", .author = "ann", .reason = ""}};
    arrange(row);
    restart_request(b.core, &fact, &b.effects);
    ck_assert_int_eq(core_member(b.core, 0)->step == STEP_CLEARING, row->refusal == NULL);
    ck_assert_msg(row->refusal == NULL || strstr(b.effects.reply, row->refusal), "%s",
                  b.effects.reply);
}

TEST(a_restart_is_journaled_and_ordered_unless_it_is_only_observed, .rows = 2)
{
    web->is_observed = _i == 1;
    bench_say(&b, 1, 0, STATE_CRITICAL);
    ck_assert(bench_told(&b, EVENT_DECISION, web->is_observed ? "would restart" : "restart it"));
    ck_assert_int_eq(bench_order(&b, ORDER_RESTART, "n1") == 0, web->is_observed);
}

static const struct {
    enum rule cause;
    int32_t target;
    uint32_t rules;
    bool spends_move, holds_down, counts_node;
} costs[] = {
    {RULE_MOVE, 1, RULES_SAFE, true, true, true},
    {RULE_MOVE, 0, RULES_SAFE, true, true, false},
    {RULE_MOVE, NONE, RULES_SAFE, true, false, true},
    {RULE_DENIED, 1, RULES_SAFE, true, true, true},
    {RULE_OUT_OF_REACH, 1, RULES_SAFE, false, false, true},
    {RULE_OUT_OF_REACH, 1, RULES_SAFE - 1, true, true, true},
    {RULE_FAILBACK, 1, RULES_SAFE, true, false, false},
    {RULE_OPERATOR, 1, RULES_SAFE, false, false, false},
};

TEST(the_cause_of_a_move_decides_what_it_costs, .rows = COUNT_OF(costs))
{
    b.core->rules = costs[_i].rules;
    move_begin(b.core, 0, costs[_i].target, costs[_i].cause, "", &b.effects);
    ck_assert_int_eq(core_service_more(b.core, web)->moves.count, costs[_i].spends_move);
    ck_assert_int_eq(core_service_more(b.core, web)->moved_ms == b.at_ms, costs[_i].holds_down);
    ck_assert_int_eq(b.core->left[0].node == 0, costs[_i].counts_node);
}
