/* What one scenario does to each service, and what is blamed. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/standbys.h"
#include "orchestrator/simulation/failure_outcome.h"
#include "orchestrator/simulation/interruptions.h"
#include "tests/harness/harness.h"

static struct bench b;
static struct draft draft;
static struct failure_outcome outcomes[2];
static const struct failure_outcome *const web = &outcomes[0];

static const struct failure n1 = {FAILURE_NODE, 0}, n2 = {FAILURE_NODE, 1};
static const struct failure web_on_n1 = {FAILURE_MEMBER, 0}, web_on_n2 = {FAILURE_MEMBER, 1};
static const struct failure c1 = {FAILURE_CONTROLLER, 1}, c2 = {FAILURE_CONTROLLER, 2};

static void play_scenario(struct failure_scenario scenario)
{
    static struct effects effects;
    struct core *copy = malloc(core_size(&b.core->shape));
    memcpy(copy, b.core, core_size(&b.core->shape));
    ck_assert(failure_play(copy, &scenario, &effects, outcomes).is_complete);
    free(copy);
}

static void play(struct failure failure, enum failure_commands commands)
{
    play_scenario((struct failure_scenario){{failure}, 1, commands, false});
}

static void play_pair(struct failure first, struct failure second)
{
    play_scenario((struct failure_scenario){{first, second}, 2, COMMANDS_SUCCEED, false});
}

#define assert_down(blamed_rule, blamed_setting)                        \
    do {                                                                \
        ck_assert_str_eq(failure_result_name(web->result), "down");     \
        ck_assert_str_eq(failure_setting_name(web->setting),            \
                         failure_setting_name(blamed_setting));         \
        ck_assert_str_eq(rule_name(web->rule), rule_name(blamed_rule)); \
    } while (0)

static void open_bench(void)
{
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void seat_controllers(const char *board)
{
    bench_board(&b, board);
    for (uint32_t seat = 1; seat <= strlen(board); seat++) {
        bench_presence(&b, seat, true, seat);
        for (int32_t i = 0; i < core_check_count(b.core); i++)
            bench_say(&b, seat, (uint32_t)i, STATE_OK);
        for (int32_t i = 0; i < core_node_count(b.core); i++)
            bench_reach_from(&b, seat, core_node(b.core, i)->name, true);
    }
}

static void setup(void)
{
    draft = draft_pair();
}

static void teardown(void)
{
    bench_close(&b);
}

TEST(test_a_failed_node_moves_its_service_after_the_lease)
{
    open_bench();
    play(n1, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_MOVED);
    ck_assert_int_eq(web->node, 1);
    ck_assert_int_eq(web->after_ms, 4925);
    play(n2, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_UNAFFECTED);
}

TEST(test_a_restart_helps_or_the_service_moves)
{
    draft.can_restart = true;
    open_bench();
    play(web_on_n1, COMMANDS_RESTART_HELPS);
    ck_assert_int_eq(web->result, OUTCOME_RESTARTED);
    ck_assert_int_eq(web->rule, RULE_RESTART_FIRST);
    play(web_on_n1, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_MOVED);
    ck_assert_int_eq(web->rule, RULE_MOVE);
}

TEST(test_both_members_of_a_pair_are_unavoidable)
{
    open_bench();
    play_pair(n1, web_on_n2);
    assert_down(RULE_NO_CANDIDATE, BLAME_MEMBERS);
    ck_assert(web->is_unavoidable);
}

TEST(test_the_state_of_the_standby_is_blamed)
{
    open_bench();
    bench_ready(&b, "web", "n2", "there is no interface eth0");
    play(n1, COMMANDS_SUCCEED);
    assert_down(RULE_NO_CANDIDATE, BLAME_READINESS);
    ck_assert_str_eq(web->reason, "n2 cannot take over: there is no interface eth0");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n2");
    play(n1, COMMANDS_SUCCEED);
    assert_down(RULE_NO_CANDIDATE, BLAME_MAINTENANCE);
    ck_assert(!web->is_unavoidable);
    bench_freeze(&b, 1, "audit");
    play(n1, COMMANDS_SUCCEED);
    assert_down(RULE_FROZEN, BLAME_FREEZE);
}

static void add_fence_devices(struct core *core)
{
    core->fences_max = 1;
    core->fences_window_ms = 3600000;
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->fence_timeout_ms = 5000;
}

TEST(test_a_service_that_may_still_run_needs_a_fence_device)
{
    draft.run = RUN_ACTIVE;
    open_bench();
    play(n1, COMMANDS_SUCCEED);
    assert_down(RULE_STOP_FAILED, BLAME_FENCE);
    play(web_on_n1, COMMANDS_STOP_FAILS);
    assert_down(RULE_STOP_FAILED, BLAME_FENCE);
}

TEST(test_fencing_works_within_its_budget)
{
    draft.run = RUN_ACTIVE;
    draft.nodes = 3;
    draft.members[0][2] = 3;
    draft.adjust = add_fence_devices;
    open_bench();
    play(web_on_n1, COMMANDS_STOP_FAILS);
    ck_assert_int_eq(web->result, OUTCOME_MOVED);
    play(n1, COMMANDS_START_FAILS);
    ck_assert_int_eq(web->node, 2);
    play_pair(n1, n2);
    assert_down(RULE_FENCE, BLAME_FENCES_MAX);
    play(n1, COMMANDS_FENCE_FAILS);
    assert_down(RULE_FENCE, BLAME_FENCE);
    ck_assert(web->is_unavoidable);
}

static void put_both_behind_n3(struct core *core)
{
    core_node(core, 0)->parents[0] = core_node(core, 1)->parents[0] = 2;
}

TEST(test_a_parent_takes_the_nodes_behind_it)
{
    draft.nodes = 3;
    draft.adjust = put_both_behind_n3;
    open_bench();
    play((struct failure){FAILURE_NODE, 2}, COMMANDS_SUCCEED);
    assert_down(RULE_NO_CANDIDATE, BLAME_MEMBERS);
}

TEST(test_a_new_leader_acts_and_leases_need_a_quorum)
{
    open_bench();
    seat_controllers("VVV");
    play(c1, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_UNAFFECTED);
    play_pair(c1, n1);
    ck_assert_int_eq(web->result, OUTCOME_MOVED);
    play_pair(c1, c2);
    assert_down(RULE_NONE, BLAME_CONTROLLERS);
    ck_assert_ptr_nonnull(strstr(web->reason, "leases expire"));
    play_scenario((struct failure_scenario){{c1, c2}, 2, COMMANDS_SUCCEED, true});
    ck_assert_int_eq(web->result, OUTCOME_UNAFFECTED);
}

TEST(test_three_controllers_with_a_tie_breaker_become_a_pair)
{
    open_bench();
    seat_controllers("VVV");
    for (int i = 0; i < 3; i++)
        b.core->controllers[i].may_take_over = true;
    play_pair(c1, c2);
    ck_assert_int_eq(web->result, OUTCOME_UNAFFECTED);
}

TEST(test_only_beacons_replace_a_controller_whose_machine_runs, .rows = 2)
{
    open_bench();
    seat_controllers("VV");
    b.core->controllers[0].may_take_over = true;
    b.core->controllers[0].uses_beacons = _i == 0;
    play_pair(c1, web_on_n1);
    ck_assert_int_eq(web->result == OUTCOME_MOVED, _i == 0);
}

TEST(test_promises_keep_an_address_while_its_partners_live)
{
    draft.guarded_lease_ms = 1000;
    open_bench();
    seat_controllers("V");
    for (int32_t i = 0; i < core_node_count(b.core); i++) {
        core_node(b.core, i)->promising = PROMISING_WORKS;
        bench_guard(&b, core_node(b.core, i)->name, GUARD_NFT);
    }
    for (int i = 0; i < 3 && core_vip(b.core, 0)->phase != VIP_HELD; i++)
        bench_done(&b, ORDER_HOLD, "n1");
    play(c1, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_UNAFFECTED);
    play_pair(c1, web_on_n1);
    ck_assert_str_eq(web->reason, "no quorum is left: nothing is restarted or moved");
    b.core->controllers[0].node = n2.index + 1;
    play(n2, COMMANDS_SUCCEED);
    assert_down(RULE_NONE, BLAME_CONTROLLERS);
    ck_assert_ptr_nonnull(strstr(web->reason, "leases expire"));
}

TEST(test_a_kept_address_has_no_lease_to_expire)
{
    draft.is_kept = true;
    open_bench();
    seat_controllers("VV");
    play_pair(c1, n1);
    ck_assert_str_eq(web->reason, "no quorum is left: nothing is restarted or moved");
}

static void shorten_window(struct core *core)
{
    add_fence_devices(core);
    service_settings(core_service(core, 0))->moves_window_ms = 30000;
}

TEST(test_failback_to_a_member_that_cannot_start_repeats_in_a_short_window, .rows = 2)
{
    draft.run = RUN_ACTIVE;
    draft.nodes = 3;
    draft.members[0][2] = 3;
    draft.failback_auto = true;
    draft.adjust = _i ? shorten_window : add_fence_devices;
    open_bench();
    play(n1, COMMANDS_START_FAILS);
    ck_assert_int_eq(web->result == OUTCOME_REPEATED, _i);
    ck_assert_int_eq(web->setting == BLAME_FAILBACK, _i);
}

static void replicate_synchronously(struct core *core)
{
    add_fence_devices(core);
    core_service(core, 0)->can_promote = core_service(core, 0)->can_demote = true;
    *replication_at(core, 0) = (struct replication){
        .synchronous = 1, .interval_ms = 2000, .position_timeout_ms = 1000, .catch_up_ms = 5000};
}

static void open_database(int32_t members)
{
    draft.nodes = members;
    draft.members[0][2] = members == 3 ? 3 : 0;
    draft.is_replicated = true;
    draft.adjust = replicate_synchronously;
    bench_open(&b, &draft);
    for (int32_t i = 0; i < members; i++)
        bench_reach(&b, draft.node_names[i], true);
    for (int32_t i = members; i-- > 0;)
        bench_say(&b, 1, (uint32_t)i, STATE_OK);
    ck_assert(forecast_run(b.core, &(struct forecast){.count = 0}, &b.effects, NULL, NULL));
    b.index = b.core->index;
    b.at_ms = b.core->at_ms;
    ck_assert_str_eq(bench_active(&b), "n1");
}

TEST(test_a_synchronous_pair_survives_no_failure, .rows = 4)
{
    const struct failure failures[] = {n1, n2, web_on_n1, web_on_n2};
    open_database(2);
    play(failures[_i], COMMANDS_SUCCEED);
    assert_down(RULE_NONE, BLAME_SYNCHRONOUS);
    ck_assert(!web->is_unavoidable);
    struct replication *r = replication_at(b.core, 0); /* The server waits for none. */
    r->seen.has_synchronous = replication_replica(b.core, r, 0)->position.has_synchronous = true;
    play(n2, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_UNAFFECTED);
}

TEST(test_a_synchronous_primary_needs_one_of_two_standbys)
{
    open_database(3);
    play(n1, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_MOVED);
    play(n2, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_UNAFFECTED);
    play_pair(n2, (struct failure){FAILURE_NODE, 2});
    assert_down(RULE_NONE, BLAME_SYNCHRONOUS);
    ck_assert(web->is_unavoidable);
    bench_say(&b, 1, 2, STATE_CRITICAL);
    play(n2, COMMANDS_SUCCEED);
    assert_down(RULE_NONE, BLAME_STANDBY);
}

TEST(test_a_primary_that_cannot_commit_is_already_down)
{
    static const char stuck[] = "primary synchronous=1 5\nconfirming=0";
    const struct member_position members[] = {{"n1", stuck, "", stuck, 0, 0, "", false},
                                              {"n2", "standby 5", "", "", 0, 0, "", false},
                                              {"n3", "standby 5", "", "", 0, 0, "", false}};
    open_database(3);
    bench_take(&b, (struct fact){.kind = FACT_POSITIONS,
                                 .positions = {b.core->leader, "web", 0, 0, members, 3, 0}});
    bench_wait(&b, 60000);
    play(n2, COMMANDS_SUCCEED);
    ck_assert_int_eq(web->result, OUTCOME_ALREADY_DOWN);
    ck_assert_int_eq(web->setting, BLAME_STANDBY);
}

TEST(test_acting_is_advised_only_where_it_could_help, .rows = 4)
{
    open_bench();
    core_service(b.core, 0)->is_observed = true;
    core_node(b.core, 1)->is_seen_only = _i == 1;
    if (_i == 2)
        bench_reach(&b, "n2", false);
    if (_i == 3)
        bench_say(&b, 1, 1, STATE_CRITICAL);
    play(n1, COMMANDS_SUCCEED);
    assert_down(RULE_OBSERVE, BLAME_MODE);
    ck_assert_str_eq(failure_setting_help(web->setting), _i == 0 ? "set mode = \"act\"" : "");
}

/* Returns what the request means for the clients of web, or "". */
static const char *preview(enum forecast_kind kind, int32_t node)
{
    static char text[INTERRUPTION_TEXT_SIZE];
    const struct failure_scenario scenario = {.commands = COMMANDS_RESTART_HELPS};
    const struct forecast forecast = {
        {{kind, kind == FORECAST_MAINTENANCE ? NONE : 0, node}}, .count = 1, .is_planned = true};
    struct failure_world world;
    struct interruption list[2];
    failure_world_open(&world, b.core, &scenario, &b.effects, outcomes);
    interruptions_begin(&world, list);
    ck_assert(forecast_play(&world, &forecast, NULL, NULL));
    interruptions_end(&world);
    return interruption_is_news(list) ? interruption_describe(list, "web", text) : "";
}

#define INTERRUPTED "Clients of web would be interrupted for "

static const struct {
    enum forecast_kind kind;
    int32_t node;
    bool has_provider;
    const char *text;
} previews[] = {
    {FORECAST_FAILOVER, 1, false, INTERRUPTED "less than a second."},
    {FORECAST_FAILOVER, 1, true, INTERRUPTED "as long as its provider needs to reroute clients."},
    {FORECAST_MAINTENANCE, 0, false, INTERRUPTED "less than a second."},
    {FORECAST_MAINTENANCE, 1, false, ""},
    {FORECAST_RESTART, 0, false, INTERRUPTED "about 1 s if each command takes a second."},
    {FORECAST_RESTART, 1, false, ""},
};

TEST(test_a_preview_states_the_interruption, .rows = COUNT_OF(previews))
{
    draft.can_restart = true;
    open_bench();
    core_vip(b.core, 0)->has_provider = previews[_i].has_provider;
    ck_assert_str_eq(preview(previews[_i].kind, previews[_i].node), previews[_i].text);
}

TEST(test_the_switchover_of_a_database_depends_on_its_commands, .rows = 2)
{
    open_database(2 + _i);
    const char *text = preview(FORECAST_FAILOVER, 1);
    ck_assert_msg(text_starts_with(text, INTERRUPTED "about "), "%s", text);
}

TEST(test_maintenance_counts_the_standbys_that_the_server_waits_for)
{
    open_database(3);
    replication_at(b.core, 0)->seen.has_synchronous = true;
    replication_at(b.core, 0)->seen.synchronous = 2;
    play(n2, COMMANDS_SUCCEED);
    assert_down(RULE_NONE, BLAME_SYNCHRONOUS);
    ck_assert_uint_eq(standbys_needed(b.core, 1), 2);
}

SUITE(.setup = setup, .teardown = teardown);
