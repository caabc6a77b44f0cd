/* The conditions of rules 35 to 37, one at a time. The service is active on n1 in the east; n2 is
 * in the west, and n3 in the east. */
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/sites.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { EAST = 1, WEST, NOW_MS = 1000000, WAIT_MS = 30000 };

static struct core *core;
static struct service *web;
static struct site_state *state;

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.nodes = draft.members[0][2] = 3;
    core = draft_core(&draft, 0, 0);
    core->at_ms = NOW_MS;
    core->sites.count = 2;
    for (int32_t i = 0; i < 3; i++)
        core_node(core, i)->site = i == 1 ? WEST : EAST;
    web = core_service(core, 0);
    web->active = 0;
    service_settings(web)->site_wait_ms = WAIT_MS;
    state = &core_change_service(core, web)->site;
}

static void teardown(void)
{
    free(core);
}

SUITE(.setup = setup, .teardown = teardown);

static const struct departure {
    enum rule cause;
    bool may_leave;
    bool is_early, is_budget_used, is_manual;
    int32_t drained_nodes; /* of the two in the east */
} departures[] = {
    {RULE_MOVE, .may_leave = true},
    {RULE_MOVE, false, .is_early = true},
    {RULE_MOVE, false, .is_budget_used = true},
    {RULE_MOVE, false, .is_manual = true, .drained_nodes = 1},
    {RULE_MOVE, true, .is_early = true, .is_manual = true, .drained_nodes = 2},
    {RULE_DENIED, false, .is_early = true},
    {RULE_DENIED, false, .is_budget_used = true},
    {RULE_OUT_OF_REACH, false, .is_early = true},
    {RULE_OUT_OF_REACH, true, .is_budget_used = true},
    {RULE_OUT_OF_REACH, false, .is_manual = true},
    {RULE_PLACE, false, .is_early = true},
    {RULE_PLACE, true, .is_budget_used = true},
    {RULE_FAILBACK, true, .is_early = true},
    {RULE_FAILBACK, false, .is_budget_used = true},
    {RULE_OPERATOR, true, .is_early = true, .is_manual = true},
    {RULE_SITE_RETURN, true, .is_early = true, .is_manual = true},
};

TEST(wait_and_budget_restrain_only_moves_out_of_the_site, .rows = COUNT_OF(departures))
{
    const struct departure *row = &departures[_i];
    struct decision d = {.wake_ms = NEVER_MS};
    state->failing_ms = NOW_MS - WAIT_MS + row->is_early;
    service_settings(web)->site_moves_max = row->is_manual ? 0 : 1;
    if (row->is_budget_used)
        budget_spend(&state->moves, NOW_MS);
    core_node(core, 0)->in_maintenance = row->drained_nodes >= 1;
    core_node(core, 2)->in_maintenance = row->drained_nodes >= 2;
    ck_assert_int_eq(site_allows_move(core, 1, row->cause, NULL, &d), row->may_leave);
    ck_assert(site_allows_move(core, 2, row->cause, NULL, &d));
}

static const struct {
    enum rule cause;
    int32_t target;
    bool ends_return, spends_budget;
} moves[] = {
    {RULE_MOVE, 1, false, true},
    {RULE_MOVE, 2, false, false},
    {RULE_SITE_RETURN, 1, true, false},
    {RULE_OPERATOR, 1, true, false},
};

TEST(a_return_is_tried_once_and_costs_no_budget, .rows = COUNT_OF(moves))
{
    static struct effects effects;
    state->drained = WEST;
    state->return_until_ms = NOW_MS + 1;
    site_note_move(core, web, moves[_i].cause);
    ck_assert_int_eq(site_of_return(core, web), moves[_i].ends_return ? NO_SITE : WEST);
    web->cause = (uint8_t)moves[_i].cause;
    web->active = moves[_i].target;
    site_note_steady(core, web, &effects);
    ck_assert_int_eq(state->moves.count, moves[_i].spends_budget);
}

static const struct {
    uint8_t site, phase, verdict;
    int32_t granted_ago_ms, verdict_ago_ms;
    bool is_excused;
} excuses[] = {
    {WEST, VIP_FREE, STATE_CRITICAL, ANNOUNCED_MS, 0, true},
    {NO_SITE, VIP_FREE, STATE_CRITICAL, ANNOUNCED_MS, 0, false},
    {EAST, VIP_HELD, STATE_CRITICAL, ANNOUNCED_MS - 1, ANNOUNCED_MS, true},
    {EAST, VIP_HELD, STATE_CRITICAL, ANNOUNCED_MS, ANNOUNCED_MS, false},
    {EAST, VIP_HELD, STATE_CRITICAL, 1, 0, false},
    {EAST, VIP_HELD, STATE_OK, 1, 1, false},
};

TEST(a_check_is_excused_only_while_its_address_is_unused_or_new, .rows = COUNT_OF(excuses))
{
    const struct check check = {.scope = SCOPE_VIP,
                                .verdict = excuses[_i].verdict,
                                .since_ms = NOW_MS - excuses[_i].verdict_ago_ms};
    core_vip(core, 0)->site = excuses[_i].site;
    core_vip(core, 0)->phase = excuses[_i].phase;
    core_vip(core, 0)->moved_ms = NOW_MS - excuses[_i].granted_ago_ms;
    ck_assert_int_eq(site_excuses_check(core, &check), excuses[_i].is_excused);
}
