/* What keeps a controller without a leader from restoring the address of web on n1, or from
 * restarting it there. */
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/machine/repair_facts.h"
#include "orchestrator/quorum/pair/give_way.h"
#include "orchestrator/quorum/pair/repair_rule.h"
#include "tests/harness/harness.h"
#include "tests/unit/core_fixture.h"

enum { WINDOW_MS = 60000, GRACE_MS = 10000 };

static struct bench b;

static void setup(void)
{
    struct draft draft = draft_pair();
    draft.can_restart = true;
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void teardown(void)
{
    bench_close(&b);
}

SUITE(.setup = setup, .teardown = teardown);

static const struct row {
    bool restores, restarts;
    bool is_stale, has_stop, has_roles, needs_fence, has_no_lease, has_provider, has_old_rules;
    bool is_paused, is_frozen, is_observed, in_maintenance, is_fenced, is_moving, is_standby;
    bool is_stop_failed, is_releasing, is_granted, is_uncommitted, has_no_command, is_restarting;
    bool needs_two, is_on_probation;
    uint32_t own_tries;
    int32_t own_ago_ms, logged_ago_ms, age_ms;
} rows[] = {
    {true, true, .is_stale = false},
    {true, true, .is_stale = true},
    {true, true, .has_stop = true},
    {false, false, .has_stop = true, .is_stale = true},
    {true, false, .has_roles = true},
    {false, false, .has_roles = true, .is_stale = true},
    {false, false, .needs_fence = true, .is_stale = true},
    {true, true, .has_no_lease = true},
    {false, true, .has_no_lease = true, .is_stale = true},
    {false, true, .has_provider = true, .is_stale = true},
    {false, false, .has_old_rules = true},
    {false, false, .is_paused = true},
    {false, false, .is_frozen = true},
    {false, false, .is_observed = true},
    {false, false, .in_maintenance = true},
    {false, false, .is_fenced = true},
    {false, false, .is_moving = true},
    {false, false, .is_standby = true},
    {false, false, .is_stop_failed = true},
    {false, true, .is_releasing = true},
    {true, true, .is_granted = true},
    {false, true, .is_granted = true, .is_uncommitted = true},
    {true, false, .has_no_command = true},
    {true, false, .is_restarting = true},
    {true, false, .needs_two = true},
    {true, false, .is_on_probation = true},
    {true, true, .own_ago_ms = GRACE_MS},
    {true, false, .own_ago_ms = GRACE_MS, .age_ms = 1},
    {true, false, .own_ago_ms = GRACE_MS, .own_tries = 1},
    {true, true, .own_ago_ms = 30000, .own_tries = 1},
    {true, true, .own_ago_ms = GRACE_MS, .logged_ago_ms = WINDOW_MS},
    {true, false, .own_ago_ms = GRACE_MS, .logged_ago_ms = WINDOW_MS - 1},
};

static void arrange_service(const struct row *row)
{
    struct service *web = core_service(b.core, 0);
    struct member *member = core_member(b.core, 0);
    struct check *check = core_check(b.core, 0);
    service_settings(web)->restart_budget = 2;
    service_settings(web)->restart_grace_ms = GRACE_MS;
    web->run = row->has_stop ? RUN_ACTIVE : web->run;
    web->can_promote = web->can_demote = row->has_roles;
    draft_empty_nodes(b.core);
    web->fencing = row->needs_fence ? FENCING_REQUIRED : web->fencing;
    web->is_observed = row->is_observed;
    web->phase = row->is_moving ? PHASE_STOPPING : PHASE_STEADY;
    web->active = row->is_standby ? 1 : 0;
    web->is_stop_failed = row->is_stop_failed;
    web->can_restart = !row->has_no_command;
    member->step = row->is_restarting ? STEP_RESTARTING : STEP_IDLE;
    if (row->logged_ago_ms > 0)
        budget_spend(&core_change_member(b.core, member)->restarts, b.at_ms - row->logged_ago_ms);
    check->agree = AGREE_NUMBER;
    check->agree_count = row->needs_two ? 2 : 1;
    check->probation = row->is_on_probation ? PROBATION_OPEN : PROBATION_NONE;
}

static void arrange_cluster(const struct row *row)
{
    struct vip *vip = core_vip(b.core, 0);
    b.core->rules = row->has_old_rules ? RULES_ALONE - 1 : RULES_ALONE;
    b.core->is_paused = row->is_paused;
    b.core->controllers[1].is_member = true;
    text_copy(b.core->controllers[1].frozen, TEXT_SIZE, row->is_frozen ? "work" : "");
    core_node(b.core, 0)->in_maintenance = row->in_maintenance;
    core_node(b.core, 0)->fence = row->is_fenced ? FENCE_RUNNING : FENCE_IDLE;
    vip->phase = row->is_releasing ? VIP_RELEASING : row->is_granted ? VIP_GRANTED : VIP_HELD;
    vip->order = b.core->index + row->is_uncommitted;
    vip->granted_lease_ms = row->has_no_lease ? 0 : 1000;
    vip->has_provider = row->has_provider;
}

TEST(each_obstacle_prevents_a_repair, .rows = COUNT_OF(rows))
{
    const struct row *row = &rows[_i];
    const struct keeper keeper = {b.core, b.core, 1, !row->is_stale, b.at_ms};
    struct own_restarts own = {.tries = row->own_tries};
    arrange_service(row);
    arrange_cluster(row);
    if (row->own_ago_ms > 0)
        budget_spend(&own.times, b.at_ms - row->own_ago_ms);
    ck_assert_int_eq(repair_may_restore(&keeper, 0), row->restores);
    ck_assert_int_eq(repair_may_restart(&keeper, 0, row->age_ms, &own), row->restarts);
}

TEST(a_default_budget_only_slows_the_restarts, .rows = 4)
{
    struct service_settings *settings = service_settings(core_service(b.core, 0));
    const struct keeper keeper = {b.core, b.core, 1, true, b.at_ms};
    struct own_restarts own = {.tries = DEFAULT_RESTARTS};
    arrange_service(&rows[0]);
    arrange_cluster(&rows[0]);
    settings->restart_budget = DEFAULT_RESTARTS;
    settings->restart_window_ms = DEFAULT_RESTART_WINDOW_MS;
    settings->written_budgets = _i / 2 ? WRITTEN_RESTARTS : 0;
    for (int i = 0; i < DEFAULT_RESTARTS; i++)
        budget_spend(&own.times, b.at_ms - 60000 + _i % 2);
    ck_assert_int_eq(repair_may_restart(&keeper, 0, 0, &own), _i == 0);
}

TEST(a_failed_command_is_repeated_as_soon_as_under_a_leader, .rows = 2)
{
    struct service_settings *settings = service_settings(core_service(b.core, 0));
    const struct keeper keeper = {b.core, b.core, 1, true, b.at_ms};
    struct own_restarts own = {.tries = 1, .has_failed = true};
    arrange_service(&rows[0]);
    arrange_cluster(&rows[0]);
    settings->restart_budget = DEFAULT_RESTARTS;
    settings->restart_window_ms = DEFAULT_RESTART_WINDOW_MS;
    settings->written_budgets = 0;
    budget_spend(&own.times, b.at_ms - 2000 + _i);
    ck_assert_int_eq(repair_may_restart(&keeper, 0, 0, &own), _i == 0);
}

TEST(restarts_without_a_leader_enter_the_journal_and_the_budget)
{
    Ephor__Repair repair = EPHOR__REPAIR__INIT;
    char service[] = "web", node[] = "n1";
    int64_t wall_ms = 1000;
    repair.service = service;
    repair.node = repair.controller = node;
    repair.wall_ms = &wall_ms;
    repair.n_wall_ms = 1;
    repair.count = 3;
    repair.recent = 2;
    repair_facts_apply(b.core, &repair, &b.effects);
    ck_assert(bench_told(&b, EVENT_MEMBER, "n1 ordered its restart 3 times, last at 1970"));
    ck_assert_uint_eq(core_member_more(b.core, core_member(b.core, 0))->restarts.count, 2);
    repair.restored = (char[]){"its rules"}; /* An actor must not be able to spend the budget. */
    repair_facts_apply(b.core, &repair, &b.effects);
    ck_assert(bench_told(&b, EVENT_NODE, "ephor-node has restored its rules (at 1970"));
    ck_assert_uint_eq(core_member_more(b.core, core_member(b.core, 0))->restarts.count, 2);
}

/* The service is active on node 0. */
static const struct standoff {
    bool gives_way;
    int32_t own, other;
    enum phase phase;
    bool sees_failure, has_data, is_lost, is_filtered, is_deaf, lacks_carrier;
    bool has_restart_failed, is_offline, is_outranked, is_leading;
} standoffs[] = {
    {false, 1, 0, .phase = PHASE_STEADY},
    {false, 0, 1, .phase = PHASE_STEADY},
    {true, 1, 0, .sees_failure = true},
    {true, 1, 0, .sees_failure = true, .has_data = true},
    {false, 1, 0, .sees_failure = true, .is_filtered = true},
    {true, 0, 1, .sees_failure = true},
    {false, 0, 1, .sees_failure = true, .has_data = true},
    {false, NONE, 0, .sees_failure = true},
    {false, 1, 0, .phase = PHASE_PREPARING},
    {true, 1, 0, .phase = PHASE_RELEASING},
    {false, 1, 0, .phase = PHASE_RELEASING, .is_outranked = true},
    {true, 0, 1, .phase = PHASE_RELEASING},
    {false, 0, NONE, .phase = PHASE_RELEASING},
    {false, 1, 0, .phase = PHASE_RELEASING, .has_data = true},
    {false, 1, 0, .phase = PHASE_VERIFYING},
    {true, 0, 1, .is_lost = true},
    {true, 0, 1, .is_deaf = true},
    {true, 0, 1, .is_offline = true},
    {true, 0, 1, .lacks_carrier = true},
    {true, 0, 1, .lacks_carrier = true, .has_data = true},
    {true, 1, 0, .lacks_carrier = true},
    {false, 0, 1, .sees_failure = true, .is_leading = true},
    {true, 0, 1, .sees_failure = true, .is_leading = true, .is_filtered = true},
    {true, 0, 1, .lacks_carrier = true, .is_leading = true},
};

static int64_t find_wait_ms(const struct standoff *row, bool goes_last)
{
    uint32_t check = 0;
    char *vip = core_vip(b.core, 0)->name;
    const Ephor__FailedChecks failed = {.checks = &check, .n_checks = row->sees_failure};
    const Ephor__Reach reach = {
        .reachable = !row->is_deaf, .unlinked = &vip, .n_unlinked = row->lacks_carrier};
    core_service(b.core, 0)->phase = (uint8_t)row->phase;
    core_service(b.core, 0)->can_promote = row->has_data;
    core_vip(b.core, 0)->phase = row->is_lost ? VIP_LOST : VIP_HELD;
    if (row->is_leading && row->is_filtered)
        core_member(b.core, row->other)->verdict = STATE_CRITICAL;
    return give_way_after_ms(&(struct stalemate){.core = b.core,
                                                 .own = row->own,
                                                 .other = row->other,
                                                 .reach = &reach,
                                                 .failed = &failed,
                                                 .reaches_holders = !row->is_filtered,
                                                 .is_outranked = row->is_outranked,
                                                 .is_leading = row->is_leading,
                                                 .is_offline = row->is_offline,
                                                 .has_restart_failed = row->has_restart_failed,
                                                 .goes_last = goes_last});
}

TEST(only_a_keeper_with_nothing_to_lose_gives_way, .rows = COUNT_OF(standoffs))
{
    ck_assert_int_eq(find_wait_ms(&standoffs[_i], false) != NEVER_MS, standoffs[_i].gives_way);
}

TEST(of_two_machines_without_a_carrier_the_standby_gives_way_first)
{
    ck_assert_int_lt(find_wait_ms(&(struct standoff){true, 1, 0, .lacks_carrier = true}, true),
                     find_wait_ms(&(struct standoff){true, 0, 1, .lacks_carrier = true}, false));
}

TEST(a_restart_that_has_failed_is_not_waited_for)
{
    struct standoff row = {true, 0, 1, .sees_failure = true};
    int64_t usual_ms = find_wait_ms(&row, false);
    row.has_restart_failed = true;
    ck_assert_int_lt(find_wait_ms(&row, true), usual_ms);
    row.sees_failure = false;
    ck_assert_int_eq(find_wait_ms(&row, false), NEVER_MS);
}
