/* Services with data while the controllers of a pair are apart. c1 leads, and c2 is its partner. */
#include "tests/unit/replication_fixture.h"

#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

enum { GENERATION = 77, RUN = 5, BOOT = 9 };

static void add_fence(struct core *core)
{
    replicate(core);
    core_node(core, 0)->fence_timeout_ms = 1000;
}

static void report_boot(uint64_t boot)
{
    bench_take(&b, (struct fact){.kind = FACT_REACH,
                                 .reach = {1, "n1", true, GUARD_UNTOLD, "", "", boot}});
}

static void setup(void)
{
    begin(0, "primary a:100", "standby a:100", "standby a:100");
    draft.vips = 1;
    draft.adjust = add_fence;
    ck_assert(bench_adopt(&b, &draft));
    bench_done(&b, ORDER_HOLD, "n1");
    report_boot(BOOT);
    b.core->controllers[0].run = RUN;
}

SUITE(.setup = setup, .teardown = teardown);

/* Each change passes through a snapshot, which therefore has to contain all of it. */
static void change(struct history_change history)
{
    static uint8_t bytes[16384];
    uint64_t policy_index = b.core->policy_index;
    bench_take(&b, (struct fact){.kind = FACT_HISTORY, .history = history});
    size_t size = snapshot_write(b.core, bytes);
    free(b.core);
    b.core = draft_core(&draft, 0, 0);
    b.core->policy_index = policy_index;
    ck_assert(snapshot_read(b.core, bytes, size));
}

static void part(struct history_change how)
{
    how.generation = GENERATION;
    how.controller = 1;
    how.partner = 2;
    how.run += RUN;
    change(how);
}

#define PART(...) part((struct history_change){.kind = HISTORY_PARTING, __VA_ARGS__})
#define CHANGE(...) change((struct history_change){.kind = __VA_ARGS__})

static bool is_acquiring(void)
{
    struct bench_orders orders = bench_orders(&b);
    return orders.count > 0 && orders.list[0].kind == ORDER_HOLD && orders.list[0].acquire;
}

static void begin_promotion(void)
{
    crash();
    bench_done(&b, ORDER_RELEASE, "n1");
    confirm("standby a:100", "standby a:100", "standby a:99");
    ck_assert_str_eq(promoted(), "n2");
}

static const char *problem(void)
{
    static char text[LINE_SIZE];
    return replication_problem(b.core, 0, text) == NULL ? "" : text;
}

TEST(test_rule_46_holds_until_the_reunion_or_an_accepted_loss, .rows = 2)
{
    PART(.is_stale = true);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    accept_loss("n2");
    ck_assert(!b.effects.is_accepted);
    CHANGE(HISTORY_REUNION, GENERATION - 1);
    ck_assert_int_eq(bench_rule(&b), RULE_STALE_HISTORY);
    ck_assert(bench_orders(&b).count == 1 && bench_order(&b, ORDER_HOLD, "n1") != 0);
    ck_assert_int_eq(b.core->parting.stake, STAKE_NONE);
    CHANGE(_i == 0 ? HISTORY_REUNION : HISTORY_ACCEPTED, GENERATION, "ann");
    ck_assert_uint_ne(bench_order(&b, ORDER_DEMOTE, "n1"), 0);
}

TEST(an_accepted_loss_outlasts_a_restart)
{
    PART(.is_stale = true);
    CHANGE(HISTORY_ACCEPTED, .name = "ann");
    PART(.is_stale = true, .run = 1);
    ck_assert(!data_hold_applies(b.core, 0) && b.core->parting.is_accepted);
}

TEST(an_accepted_loss_needs_a_choice_only_if_the_primaries_differ, .rows = 2)
{
    PART(.is_stale = true);
    CHANGE(HISTORY_ACCEPTED, .name = "ann");
    CHANGE(HISTORY_DROPPED, .stake = _i == 0 ? STAKE_SERVED : STAKE_PROMOTED, .was_serving = true);
    ck_assert_int_eq(data_hold_applies(b.core, 0), _i == 1);
}

TEST(an_accepted_loss_names_the_confirmation_that_is_still_needed, .rows = 2)
{
    PART(.is_stale = true);
    core_node(b.core, 0)->fence_timeout_ms = 0;
    bench_reach(&b, "n1", _i == 0);
    CHANGE(HISTORY_ACCEPTED, .name = "ann");
    ck_assert_ptr_nonnull(strstr(b.effects.reply, _i == 0 ? "go on" : "ephorctl fence n1 --done"));
}

TEST(a_service_without_data_is_not_held)
{
    bench_close(&b);
    draft = draft_pair();
    bench_open(&b, &draft);
    bench_settle(&b);
    PART(.is_stale = true);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert(is_acquiring() && b.core->parting.stake == STAKE_NONE);
}

TEST(a_pending_promotion_waits_and_does_not_expire)
{
    begin_promotion();
    PART(.is_stale = true);
    bench_wait(&b, 900000);
    ck_assert_uint_eq(bench_orders(&b).count, 0);
    ck_assert_int_gt(core_next_deadline(b.core), b.at_ms);
    CHANGE(HISTORY_REUNION, GENERATION);
    ck_assert_str_eq(promoted(), "n2");
}

TEST(a_pending_grant_is_only_extended)
{
    bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
    ck_assert(is_acquiring());
    PART(.is_stale = true);
    ck_assert(!is_acquiring() && bench_order(&b, ORDER_HOLD, "n1") != 0);
}

TEST(a_pending_power_off_waits)
{
    bench_ask(&b, VERB_FENCE, "", "n1");
    ck_assert_uint_ne(bench_order(&b, ORDER_FENCE, "n1"), 0);
    PART(.is_stale = true);
    ck_assert_uint_eq(bench_order(&b, ORDER_FENCE, "n1"), 0);
}

TEST(removing_the_partner_leaves_the_decision_to_a_person)
{
    PART(.is_stale = true);
    bench_board(&b, "V");
    ck_assert_why("a removed controller");
    CHANGE(HISTORY_ACCEPTED, .name = "ann");
    ck_assert(!data_hold_applies(b.core, 0));
}

static const struct restoration {
    const char *n1, *n2;
    uint64_t boot;
    bool is_restored, has_rival;
} restorations[] = {
    {"primary a:100", "", BOOT, .is_restored = true},
    {"primary a:100", "", BOOT, .has_rival = true},
    {"primary a:100", "", .boot = BOOT + 1},
    {"primary a:100", "", .boot = 0},
    {"standby a:100", "", .boot = BOOT},
    {"primary a:100", "primary a:100 b:120", .boot = BOOT},
    {.boot = BOOT},
};

TEST(an_address_returns_only_to_a_proven_primary, .rows = COUNT_OF(restorations))
{
    const struct restoration *row = &restorations[_i];
    PART(.is_stale = true, .run = 1, .has_rival = row->has_rival);
    report_boot(row->boot);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
    if (row->n1 != NULL)
        report(row->n1, row->n2, "");
    ck_assert_int_eq(is_acquiring(), row->is_restored);
    ck_assert_int_eq(b.core->parting.stake, row->is_restored ? STAKE_SERVED : STAKE_NONE);
}

static const struct restart {
    bool is_held, is_confirmed, was_orderly, lacks_device, has_fenced, has_same_boot;
} restarts[] = {
    {.is_held = true},      {.is_confirmed = true}, {.was_orderly = true},
    {.lacks_device = true}, {.has_fenced = true},   {.has_same_boot = true},
};

TEST(a_sole_voter_that_may_have_been_fenced_holds, .rows = COUNT_OF(restarts))
{
    const struct restart *row = &restarts[_i];
    draft.adjust = row->lacks_device ? replicate : add_fence;
    PART(.is_presumed = !row->is_confirmed);
    bench_reach(&b, "n2", false);
    if (row->has_fenced)
        bench_ask(&b, VERB_FENCED, "", "n2");
    b.core->controllers[0].is_stopping = row->was_orderly;
    PART(.is_presumed = !row->is_confirmed, .run = 1);
    ck_assert_int_eq(data_hold_applies(b.core, 0), row->is_held || row->has_same_boot);
    report_boot(BOOT + !row->has_same_boot);
    ck_assert_int_eq(data_hold_applies(b.core, 0), row->is_held);
}

TEST(so_does_one_that_had_lost_its_own_node_before, .rows = 2)
{
    draft.adjust = add_fence;
    PART(.is_presumed = true);
    for (int32_t i = 0; i < core_node_count(b.core); i++)
        bench_reach(&b, core_node(b.core, i)->name, false);
    PART(.is_presumed = true, .run = 1);
    report_boot(BOOT + (uint64_t)_i);
    ck_assert_int_eq(data_hold_applies(b.core, 0), _i == 1);
}

TEST(the_gateway_alone_does_not_finish_a_move_without_a_primary, .rows = 2)
{
    crash();
    ck_assert_int_eq(core_service(b.core, 0)->phase, PHASE_RELEASING);
    PART(.is_presumed = _i == 1);
    ck_assert_int_eq(data_hold_applies(b.core, 0), _i == 1);
}

static const struct proof {
    uint32_t patience_ms;
    bool is_stale, has_rival, awaits_proof, stays_held;
} proofs[] = {
    {2 * PROOF_MS, .awaits_proof = true},
    {2 * PROOF_MS - 1, .awaits_proof = false},
    {2 * PROOF_MS, .is_stale = true, .stays_held = true},
    {2 * PROOF_MS, .has_rival = true, .awaits_proof = true, .stays_held = true},
};

TEST(a_patient_service_waits_for_the_proof_of_a_takeover, .rows = COUNT_OF(proofs))
{
    const struct proof *row = &proofs[_i];
    struct decision d = {.wake_ms = NEVER_MS};
    replication_of(b.core, 0)->patience_ms = row->patience_ms;
    PART(.is_presumed = !row->is_stale, .is_stale = row->is_stale, .uses_beacons = true);
    ck_assert_int_eq(data_hold_decides(b.core, 0, NULL, &d) && d.rule == RULE_PATIENCE,
                     row->awaits_proof);
    if (row->has_rival)
        PART(.has_rival = true);
    PART(.is_proven = true);
    ck_assert_int_eq(data_hold_applies(b.core, 0), row->stays_held);
}

TEST(a_stake_counts_from_the_decision_and_belongs_to_its_author)
{
    PART();
    ck_assert_int_eq(b.core->parting.stake, STAKE_SERVED);
    begin_promotion();
    PART(.run = 1);
    ck_assert_int_eq(b.core->parting.stake, STAKE_PROMOTED);
    CHANGE(HISTORY_PARTING, GENERATION + 1, .controller = 2, .partner = 1, .is_stale = true);
    ck_assert_int_eq(b.core->parting.stake, STAKE_NONE);
}

TEST(after_a_break_the_lag_behind_a_lost_primary_is_unknown, .rows = 3)
{
    PART();
    if (_i > 0)
        PART();
    if (_i == 2)
        report("primary a:100", "standby a:100", "");
    report("", "standby a:100", "");
    lose_node();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    if (_i == 1) {
        ck_assert_why("lacks an unknown amount");
        accept_loss("n2");
    }
    confirm("", "standby a:100", "");
    ck_assert_str_eq(promoted(), "n2");
}

static const struct conflict {
    enum stake own, dropped;
    bool is_conflict, was_serving, is_accepted;
} conflicts[] = {
    {STAKE_PROMOTED, STAKE_NONE, false, .is_accepted = true},
    {STAKE_PROMOTED, STAKE_SERVED, .is_conflict = false},
    {STAKE_PROMOTED, STAKE_SERVED, true, .was_serving = true},
    {STAKE_PROMOTED, STAKE_FENCED, true, .is_accepted = true},
    {STAKE_FENCED, STAKE_SERVED, false, .was_serving = true},
    {STAKE_NONE, STAKE_PROMOTED, .is_conflict = true},
};

TEST(histories_conflict_if_they_had_different_primaries, .rows = COUNT_OF(conflicts))
{
    const struct conflict *row = &conflicts[_i];
    const struct parting own = {.stake = (uint8_t)row->own, .is_accepted = row->is_accepted};
    ck_assert_int_eq(parting_conflicts(&own, row->dropped, row->was_serving), row->is_conflict);
}

/* Only n3 has nothing that the new primary lacks. */
TEST(a_member_with_writes_of_its_own_does_not_rejoin_unasked, .rows = 3)
{
    PART();
    begin_promotion();
    report("standby a:150", "primary a:100 b:110", "standby a:99");
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_uint_ne(bench_order(&b, ORDER_REJOIN, "n3"), 0);
    if (_i == 2) {
        CHANGE(HISTORY_DROPPED, .stake = STAKE_SERVED);
        CHANGE(HISTORY_REUNION, GENERATION);
    }
    ck_assert_uint_eq(bench_order(&b, ORDER_REJOIN, "n1"), 0);
    ck_assert_msg(strstr(problem(), "n1 may have the only copy"), "%s", problem());
    if (_i == 0)
        CHANGE(HISTORY_REUNION, GENERATION);
    else
        bench_take(&b,
                   (struct fact){.kind = FACT_REQUEST,
                                 .request = {VERB_RESUME_OBJECT, "web", "", "ann", "", 0, true}});
    ck_assert_uint_ne(bench_order(&b, ORDER_REJOIN, "n1"), 0);
}

TEST(a_move_from_a_primary_that_served_in_the_other_history_loses_nothing, .rows = 2)
{
    PART();
    crash();
    CHANGE(HISTORY_DROPPED, .stake = STAKE_SERVED, .was_serving = _i == 1);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_wait(&b, replication_at(b.core, 0)->catch_up_ms);
    confirm("standby a:105", "standby a:100", "standby a:99");
    ck_assert_str_eq(promoted(), _i == 1 ? "n1" : "n2");
}

TEST(no_advice_overwrites_a_second_primary_that_has_more)
{
    report("primary a:100", "primary a:90 b:500", "");
    ck_assert_msg(strstr(problem(), "back it up") && !strstr(problem(), "standby"), "%s",
                  problem());
}

static void contest(void)
{
    PART();
    CHANGE(HISTORY_DROPPED, .stake = STAKE_PROMOTED);
    CHANGE(HISTORY_REUNION, GENERATION);
    report("primary a:130", "primary a:100 b:500", "");
}

TEST(test_rule_47_waits_for_a_choice_and_shows_each_copy)
{
    contest();
    CHANGE(HISTORY_ACCEPTED, .name = "ann");
    ck_assert(!b.effects.is_accepted);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    accept_loss("");
    bench_reach(&b, "n2", false);
    accept_loss("n1");
    ck_assert_int_eq(bench_rule(&b), RULE_TWO_HISTORIES);
    ck_assert_msg(strstr(problem(), "n1 has 30 ") && strstr(problem(), "n2 has 400 "), "%s",
                  problem());
}

TEST(a_hold_during_a_comparison_takes_the_regular_readings)
{
    crash();
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_int_eq(web()->phase, PHASE_COMPARING);
    PART(.is_stale = true);
    report("standby a:100", "standby a:100", "standby a:99");
    ck_assert_uint_eq(replication_lag(b.core, 2), 1);
    CHANGE(HISTORY_REUNION, GENERATION);
    ck_assert_int_eq(web()->phase, PHASE_COMPARING); /* They are no answer to the comparison. */
}

TEST(the_chosen_copy_becomes_the_only_primary, .rows = 2)
{
    const char *chosen = draft.node_names[_i], *other = draft.node_names[1 - _i];
    contest();
    accept_loss(chosen);
    bench_done(&b, ORDER_DEMOTE, other);
    bench_done(&b, ORDER_DEMOTE, "n3");
    if (_i == 1) {
        bench_done(&b, ORDER_RELEASE, "n1");
        bench_done(&b, ORDER_PROMOTE, "n2");
    }
    ck_assert_str_eq(bench_active(&b), chosen);
    ck_assert(bench_order(&b, ORDER_HOLD, chosen) != 0 &&
              bench_order(&b, ORDER_REJOIN, other) != 0);
}
