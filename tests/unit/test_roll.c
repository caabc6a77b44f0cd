/* Rolling maintenance in the state machine: named cases, and random histories. */
#include "tests/harness/harness.h"
#include "tests/unit/roll_steps.h"

enum { SEEDS = 40 };

static void assert_all_is_as_before(void)
{
    for (int32_t i = 0; i < NODES; i++) {
        ck_assert_uint_eq(w.nodes[i].runs, 1);
        ck_assert(!is_in_maintenance(i));
        ck_assert_int_eq(holder(i), i);
    }
}

/* ---------------------------------------------------------------- the usual way */

TEST(nodes_go_one_by_one_and_the_leader_last)
{
    start();
    assert_has(w.effects.lines[1].text, "roll command: upgrade");
    assert_finishes("123450");
    assert_all_is_as_before();
    ck_assert_uint_eq(w.widest, 1);
    ck_assert_uint_ne(w.leader, 0);
}

TEST(the_controller_that_reaches_most_nodes_leads_next)
{
    start();
    text_copy(w.machine.core->controllers[2].name, NAME_SIZE, "c2");
    core_node(w.machine.core, 1)->reach_by[2] = REACH_UP;
    assert_finishes("123450");
    ck_assert_uint_eq(w.leader, 2);
}

TEST(as_many_go_at_once_as_can_be_spared)
{
    w.plan.parallel = ROLL_NODES_MAX;
    w.plan.reboots = true;
    behave(REBOOTS_AT_ONCE);
    start();
    run_until(1, ROLL_PHASE(DONE));
    ck_assert_str_eq(w.order, "1");
    while (ROLL_IS(roll(), RUNNING)) {
        beat();
        for (int32_t i = 0; i < NODES; i++)
            ck_assert(!is_in_maintenance(i) || !is_in_maintenance((i + 1) % NODES));
    }
    assert_all_is_as_before();
    ck_assert_uint_ge(w.widest, 2);
}

TEST(services_may_stay_where_they_went)
{
    w.plan.stays = true;
    ck_assert(request(ROLL_VERB(START), "n3"));
    assert_finishes("3");
    ck_assert_int_eq(holder(3), 4);
}

TEST(the_remaining_time_follows_the_nodes_that_are_done)
{
    start();
    ck_assert_int_eq(roll_remaining_ms(roll(), w.now_ms), -1);
    run_until(2, ROLL_PHASE(DONE));
    int64_t estimate_ms = roll_remaining_ms(roll(), w.now_ms), from_ms = w.now_ms;
    run_until(0, ROLL_PHASE(DONE));
    ck_assert_int_gt(estimate_ms, (w.now_ms - from_ms) * 8 / 10);
    ck_assert_int_le(estimate_ms, w.now_ms - from_ms);
}

/* ---------------------------------------------------------------- reboots */

TEST(a_reboot_is_awaited_however_the_command_ends, .first = REBOOTS_LATER,
     .rows = SHUTS_DOWN + 1 - REBOOTS_LATER)
{
    w.plan.reboots = _i != SHUTS_DOWN;
    behave(_i);
    start();
    run_until(1, ROLL_PHASE(RETURNING));
    ck_assert_uint_eq(w.nodes[1].boots, 2);
    assert_finishes("123450");
    assert_all_is_as_before();
}

TEST(a_missing_reboot_is_a_problem)
{
    w.plan.reboots = true;
    start();
    assert_stops("timeout after 1m: n1 has not returned with a new boot id");
    ck_assert(is_in_maintenance(1));
}

TEST(an_unexpected_reboot_leaves_the_result_unknown)
{
    w.nodes[1].behaviour = REBOOTS_AT_ONCE;
    start();
    assert_stops("n1 rebooted during the command, whose result is unknown");
    ck_assert(request(ROLL_VERB(RESUME), NULL));
    assert_finishes("123450");
    assert_all_is_as_before();
}

TEST(a_start_that_no_leader_saw_is_not_repeated_after_the_reboot)
{
    w.plan.reboots = true;
    behave(REBOOTS_AT_ONCE);
    w.loss_percent = 100;
    start();
    while (!w.nodes[1].is_off)
        beat();
    w.loss_percent = 0;
    elect(2);
    assert_stops("it is unknown whether the command ran");
    ck_assert_uint_eq(w.nodes[1].runs, 1);
}

TEST(a_node_that_forgot_a_started_command_does_not_run_it_again)
{
    start();
    run_until(1, ROLL_PHASE(COMMAND));
    w.nodes[1].order = 0;
    assert_stops("its result is unknown");
    ck_assert_uint_eq(w.nodes[1].runs, 1);
}

/* ---------------------------------------------------------------- problems */

TEST(a_failed_command_stops_the_roll_with_its_output, .rows = 3)
{
    w.nodes[2].behaviour = FAILS;
    start();
    assert_stops("the command failed on n2 with exit status 100: E: disk full");
    assert_has(roll()->nodes[2]->output, "Reading package lists\n");
    ck_assert(is_in_maintenance(2));
    ck_assert_str_eq(w.order, "12");
    ck_assert(!request(ROLL_VERB(PAUSE), NULL));
    w.nodes[2].behaviour = SUCCEEDS;
    if (_i == 2)
        ck_assert(request(ROLL_VERB(SKIP), "n2"));
    ck_assert(request(_i == 1 ? ROLL_VERB(RETRY) : ROLL_VERB(RESUME), NULL));
    if (_i == 2) { /* s1 and s2 need the skipped node's neighbours */
        assert_stops("s2 cannot spare n3: n2: n2 is in maintenance");
        ck_assert(is_in_maintenance(2));
        return;
    }
    assert_finishes("123450");
    ck_assert_uint_eq(w.nodes[2].runs, _i == 1 ? 2 : 1);
    ck_assert_int_eq(holder(2), 2);
}

TEST(a_slow_command_is_not_run_again_and_its_late_failure_counts)
{
    w.nodes[1].behaviour = HANGS;
    start();
    assert_stops("the command has not ended on n1");
    ck_assert(!request(ROLL_VERB(RETRY), NULL));
    w.nodes[1].behaviour = FAILS;
    pass(2000);
    ck_assert(request(ROLL_VERB(RESUME), NULL));
    assert_stops("exit status 100");
    ck_assert_uint_eq(w.nodes[1].runs, 1);
}

TEST(a_refusal_returns_the_node_to_service)
{
    w.nodes[1].behaviour = REFUSES;
    start();
    assert_stops("n1 refused the command: the gate has no such line");
    ck_assert(!is_in_maintenance(1));
    ck_assert_int_eq(holder(1), 1);
}

TEST(a_critical_finding_about_a_member_that_serves_does_not_stop_the_roll)
{
    start();
    run_until(1, ROLL_PHASE(COMMAND));
    w.is_urgent = true;
    for (int32_t m = 0; m < core_member_count(w.machine.core); m++)
        report_check(m, STATE_WARNING);
    assert_finishes("123450");
}

TEST(an_unhealthy_node_gets_no_services)
{
    w.nodes[1].breaks = true;
    start();
    assert_stops("on n1 is critical, because check up is critical on n1: connection refused");
    ck_assert(is_in_maintenance(1));
    ck_assert_str_eq(w.order, "1");
}

TEST(a_node_that_is_not_ready_gets_no_services)
{
    Ephor__Readiness ready = EPHOR__READINESS__INIT;
    Ephor__MemberReady member = EPHOR__MEMBER_READY__INIT, *members = &member;
    start();
    run_until(1, ROLL_PHASE(COMMAND));
    member.service = "s1";
    member.text = "eth0 is missing";
    ready.controller = 1;
    ready.node = "n1";
    ready.members = &members;
    ready.n_members = 1;
    APPLY(READY, ready, &ready);
    assert_stops("s1 on n1 is not ready to take over: eth0 is missing");
}

TEST(a_service_that_cannot_return_stops_the_roll)
{
    start();
    run_until(1, ROLL_PHASE(COMMAND));
    w.nodes[1].fails_to_hold = true;
    assert_stops("s1 could not return to n1");
    ck_assert_int_eq(holder(1), 2);
}

TEST(a_drain_that_was_undone_stops_the_roll)
{
    w.nodes[3].fails_to_hold = true;
    ck_assert(request(ROLL_VERB(START), "n2"));
    assert_stops("s2 could not be started elsewhere");
    ck_assert(holder(2) == 2 && w.nodes[2].runs == 0);
}

TEST(a_dependant_on_another_node_has_to_survive_the_drain)
{
    w.has_lone_service = w.is_lone_user = true;
    adopt();
    pass(5000);
    ck_assert(request(ROLL_VERB(START), "n2"));
    run_until(0, ROLL_PHASE(DRAINING));
    w.nodes[0].is_broken = true;
    assert_stops("lone has not worked since s2 was moved");
    ck_assert_uint_eq(w.nodes[2].runs, 0);
}

TEST(a_node_that_fails_after_its_turn_stops_the_roll)
{
    start();
    run_until(3, ROLL_PHASE(COMMAND));
    w.nodes[1].is_broken = true;
    assert_stops("n1 has failed since its turn");
    ck_assert_str_eq(w.order, "123");
}

TEST(an_address_has_time_to_answer_again_after_its_move, .rows = 2)
{
    w.has_vip_check = true;
    adopt();
    report_check(2 * NODES, STATE_OK);
    pass(5000);
    ck_assert(request(ROLL_VERB(START), "n3"));
    run_until(0, ROLL_PHASE(DRAINING));
    report_check(2 * NODES, STATE_CRITICAL);
    pass(ANNOUNCED_MS / 2);
    ck_assert_str_eq(w.order, "");
    if (_i == 0) {
        assert_stops("s3 is down, and only n3 can take it over");
        return;
    }
    report_check(2 * NODES, STATE_OK);
    assert_finishes("3");
}

TEST(a_service_that_needs_the_node_cuts_its_settling_short)
{
    w.plan.settle_ms = 3600000;
    ck_assert(request(ROLL_VERB(START), "n3"));
    run_until(0, ROLL_PHASE(SETTLING));
    w.nodes[4].is_broken = true;
    pass(10000);
    ck_assert_int_eq(holder(3), 3);
}

/* ---------------------------------------------------------------- operators */

TEST(pause_and_cancel_finish_a_started_node_and_undo_a_drain)
{
    start();
    run_until(1, ROLL_PHASE(COMMAND));
    ck_assert(request(ROLL_VERB(PAUSE), NULL));
    pass(120000);
    ck_assert_int_eq(roll()->nodes[1]->phase, ROLL_PHASE(DONE));
    ck_assert_str_eq(w.order, "1");
    assert_refused(NULL, "another roll is paused");
    ck_assert(request(ROLL_VERB(RESUME), NULL));
    run_until(2, ROLL_PHASE(DRAINING));
    ck_assert(request(ROLL_VERB(CANCEL), NULL));
    pass(20000);
    ck_assert(!roll_is_open(roll()) && !is_in_maintenance(2));
    ck_assert_int_eq(holder(2), 2);
    ck_assert_str_eq(w.order, "1");
    ck_assert(!request(ROLL_VERB(RESUME), NULL));
    start();
}

TEST(commands_start_only_within_the_hours)
{
    char *hours = "mon 00:10-00:11";
    w.plan.hours = &hours;
    w.plan.n_hours = 1;
    w.plan.settle_ms = 20000;
    start();
    pass(590000 - w.now_ms);
    ck_assert_str_eq(w.order, "");
    pass(600000);
    ck_assert_str_eq(w.order, "123");
    ck_assert(ROLL_IS(roll(), RUNNING) && !is_in_maintenance(3) && !is_in_maintenance(4));
}

TEST(a_paused_ephor_holds_the_roll_without_a_timeout)
{
    start();
    operate(EPHOR__VERB__PAUSE, "");
    pass(600000);
    ck_assert_str_eq(w.order, "");
    operate(EPHOR__VERB__RESUME, "");
    assert_finishes("123450");
}

TEST(the_maintenance_of_an_operator_stays, .rows = 2)
{
    if (_i == 0)
        operate(EPHOR__VERB__MAINTENANCE_ON, "n3");
    pass(5000);
    ck_assert(request(ROLL_VERB(START), "n3"));
    run_until(0, ROLL_PHASE(COMMAND));
    if (_i == 1)
        operate(EPHOR__VERB__MAINTENANCE_ON, "n3");
    assert_finishes("3");
    ck_assert(is_in_maintenance(3));
}

TEST(a_node_stays_drained_while_its_command_runs)
{
    start();
    run_until(1, ROLL_PHASE(COMMAND));
    operate(EPHOR__VERB__MAINTENANCE_OFF, "n1");
    beat();
    ck_assert(is_in_maintenance(1));
    assert_finishes("123450");
    assert_all_is_as_before();
}

/* ---------------------------------------------------------------- refusals, the policy */

TEST(only_allowed_commands_start)
{
    w.plan.command = "upgrade; id";
    assert_refused(NULL, "roll.commands");
    w.allowed = "*";
    adopt();
    pass(2000);
    assert_refused("n9", "there is no node 'n9'");
    w.plan.command = "upgrade\nid";
    assert_refused(NULL, "one line");
    w.plan.command = "upgrade; id";
    start();
}

TEST(earlier_controllers_prevent_a_roll_and_keep_the_same_state)
{
    size_t size, later_size;
    world_close();
    world_open_with(core_rules_first);
    uint8_t *before = machine_snapshot(&w.machine, &size);
    w.now_ms += 1000;
    report_cluster();
    assert_refused(NULL, "not all controllers support");
    uint8_t *later = machine_snapshot(&w.machine, &later_size);
    ck_assert(size == later_size && memcmp(before, later, size) == 0);
    free(before);
    free(later);
}

TEST(the_only_member_needs_consent)
{
    w.has_lone_service = true;
    adopt();
    pass(5000);
    assert_refused(NULL, "lone would be down with n0, its only member");
    w.plan.allows_outage = w.plan.reboots = true;
    behave(REBOOTS_AT_ONCE);
    start();
    assert_finishes("123450");
}

TEST(the_quorum_is_never_spent)
{
    w.controller_count = 2;
    beat();
    assert_refused("n1", "n1 runs controller c1: without it, 1 of the 2 votes");
    assert_refused("n1", "in a pair, drain one machine at a time");
    w.controller_count = 3;
    beat();
    ck_assert(request(ROLL_VERB(START), "n0"));
    w.nodes[2].is_off = true;
    w.nodes[2].on_ms = NEVER_MS;
    assert_stops("n0 runs controller c0: without it, 1 of the 2 votes");
    ck_assert_str_eq(w.order, "");
}

TEST(a_new_policy_applies_to_the_rest)
{
    start();
    run_until(2, ROLL_PHASE(COMMAND));
    w.allowed = NULL;
    adopt();
    assert_stops("roll.commands no longer allows the command");
    ck_assert_str_eq(w.order, "12");
    operate(EPHOR__VERB__MAINTENANCE_ON, "n5");
    pass(5000);
    w.allowed = "upgrade";
    w.node_count = 5;
    adopt();
    ck_assert(request(ROLL_VERB(RESUME), NULL));
    assert_finishes("12340");
    ck_assert_int_eq(roll()->nodes[5]->phase, ROLL_PHASE(SKIPPED));
}

TEST(a_node_that_is_removed_in_its_turn_stops_the_roll)
{
    start();
    run_until(5, ROLL_PHASE(COMMAND));
    w.node_count = 5;
    adopt();
    assert_stops("n5 was removed from the policy");
}

TEST(a_snapshot_with_an_invalid_roll_is_refused)
{
    struct errbuf e;
    size_t size;
    start();
    w.machine.rolling.roll->nodes[0]->phase = (Ephor__RollPhase)77;
    uint8_t *bytes = machine_snapshot(&w.machine, &size);
    ck_assert_int_eq(machine_restore(&w.twin, w.index, w.term, bytes, size, &e), ERR_CORRUPT);
    free(bytes);
}

/* ---------------------------------------------------------------- random histories */

static void disturb(void)
{
    uint32_t i = draw(NODES), what = draw(400);
    if (what < 3 && !w.nodes[i].is_off)
        power_off(i, 1000 + draw(30000));
    else if (what < 5 || (what < 60 && w.nodes[i].is_broken))
        w.nodes[i].is_broken = !w.nodes[i].is_broken;
    else if (what >= 60 && what < 70 && !w.nodes[i % CONTROLLERS].is_off)
        elect(i % CONTROLLERS);
    else if (what == 70)
        request(ROLL_VERB(PAUSE), NULL);
    else if (what == 71)
        operate(EPHOR__VERB__MAINTENANCE_OFF, names[i]);
    else if (what == 72)
        adopt();
    else if (what > 72 && what < 90)
        request(ROLL_VERB(RESUME), NULL);
    else if (what >= 300)
        compare_and_restore_twin();
}

static void play(uint64_t seed)
{
    world_close();
    world_open();
    w.random = seed;
    w.plan.parallel = 1 + draw(NODES);
    w.plan.reboots = draw(2) == 1;
    w.loss_percent = draw(60);
    for (int i = 0; i < NODES; i++)
        w.nodes[i].behaviour = w.plan.reboots ? REBOOTS_LATER + draw(3) : draw(2);
    start();
    for (int beats = 0; beats < 400 && roll_is_open(roll()); beats++) {
        disturb();
        beat();
    }
    for (int i = 0; i < NODES; i++)
        w.nodes[i].is_broken = false;
    for (int rounds = 0; roll_is_open(roll()); rounds++) { /* the faults have ended */
        ck_assert_msg(rounds < 20, "seed %llu: %s", (unsigned long long)seed, roll()->problem);
        request(ROLL_VERB(RESUME), NULL);
        run_while_running();
    }
    compare_and_restore_twin();
    ck_assert_uint_le(w.widest, w.plan.parallel);
    for (int32_t i = 0; i < NODES; i++) {
        ck_assert_uint_le(w.nodes[i].runs, 1);
        ck_assert(w.nodes[i].runs == 1 || roll()->nodes[i]->accepted == ROLL_RESULT(REBOOTED));
        ck_assert(!is_in_maintenance(i));
    }
}

TEST(no_history_runs_a_command_twice_or_unsafely)
{
    const char *seeds = getenv("SEEDS");
    for (uint64_t seed = 1; seed <= (seeds != NULL ? strtoull(seeds, NULL, 10) : SEEDS); seed++)
        play(seed);
}

SUITE(.setup = world_open, .teardown = world_close, .timeout_s = 600);

TEST(only_a_start_is_accepted_without_a_roll)
{
    ck_assert(!request(ROLL_VERB(RESUME), NULL));
    assert_has(w.effects.reply, "no roll is in progress");
}
