/* Rules 51 and 52: a primary is replaced without a fence device, and only when that is safe. */
#include "tests/harness/harness.h"
#include "tests/unit/replication_fixture.h"

#include "orchestrator/core/recovery/isolation.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/detach.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/state/snapshot.h"

SUITE(.teardown = teardown);

#define PRIMARY "primary 100\nboots=standby"
#define STANDBY "standby 100"

enum { GRACE_MS = 1000 };

static void with_detach(struct core *core)
{
    replicate(core);
    replication_at(core, 0)->detach_timeout_ms = 3000;
}

static void with_lease(struct core *core)
{
    with_detach(core);
    core_service(core, 0)->fencing = FENCING_LEASE;
    core_vip(core, 0)->role_grace_ms = GRACE_MS;
}

static void begin_synchronous(uint32_t copies, const char *primary)
{
    begin(copies, primary, STANDBY, STANDBY);
    draft.adjust = with_detach;
    ck_assert(bench_adopt(&b, &draft));
    bench_wait(&b, 60000);
}

static void begin_leased(uint32_t copies, const char *primary, enum order_result arming)
{
    begin(copies, primary, STANDBY, STANDBY);
    draft.adjust = with_lease;
    draft.vips = 1;
    draft.vip[0] = (struct draft_vip){"web.role", "role/web", "none", 0};
    ck_assert(bench_adopt(&b, &draft));
    bench_done(&b, ORDER_HOLD, "n1");
    bench_end(&b, ORDER_ARM, "n1", arming);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

/* The test goes on with what a restarted controller would have. */
static void restore(void)
{
    void *bytes = malloc(snapshot_size(b.core));
    size_t size = snapshot_write(b.core, bytes);
    struct core *copy = draft_core(&draft, 0, b.core->shape.vips - (uint32_t)draft.vips);
    ck_assert(snapshot_read(copy, bytes, size));
    free(bytes);
    free(b.core);
    b.core = copy;
}

static void lose_primary(void)
{
    restore();
    bench_reach(&b, "n1", false);
    bench_say(&b, 1, 0, STATE_CRITICAL);
    restore();
}

static void expect_person(const char *flaw)
{
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    ck_assert_int_eq(bench_rule(&b), RULE_STOP_FAILED);
    ck_assert_ptr_nonnull(strstr(isolation_find_flaw(b.core, 0), flaw));
}

TEST(test_rule_51_standbys_are_detached_before_they_are_compared)
{
    begin_synchronous(1, PRIMARY);
    lose_primary();
    bench_done(&b, ORDER_DETACH, "n2");
    restore();
    ck_assert_int_eq(web()->phase, PHASE_ISOLATING);
    bench_done(&b, ORDER_DETACH, "n3");
    confirm("", "standby 101", "standby 102");
    bench_done(&b, ORDER_PROMOTE, "n3");
    bench_done(&b, ORDER_REJOIN, "n2");
    bench_reach(&b, "n1", true);
    ck_assert_uint_ne(bench_order(&b, ORDER_DEMOTE, "n1"), 0);
}

TEST(test_a_standby_that_is_still_attached_is_no_witness)
{
    begin_synchronous(2, PRIMARY);
    lose_primary();
    bench_done(&b, ORDER_DETACH, "n2");
    bench_end(&b, ORDER_DETACH, "n3", RESULT_FAILED);
    confirm("", "", STANDBY);
    ck_assert_str_eq(promoted(), "");
}

TEST(test_a_failed_detach_promotes_nobody_and_is_repeated)
{
    begin_synchronous(1, PRIMARY);
    lose_primary();
    bench_done(&b, ORDER_DETACH, "n2");
    bench_end(&b, ORDER_DETACH, "n3", RESULT_FAILED);
    expect_person("has failed");
    ck_assert_int_le(core_next_deadline(b.core), b.at_ms + DETACH_AGAIN_MS);
    bench_wait(&b, DETACH_AGAIN_MS);
    ck_assert_uint_ne(bench_order(&b, ORDER_DETACH, "n3"), 0);
}

TEST(test_detached_standbys_return_to_a_primary_that_stays_even_in_a_pause, .rows = 2)
{
    begin_synchronous(1, PRIMARY);
    lose_primary();
    bench_done(&b, ORDER_DETACH, "n2");
    bench_end(&b, ORDER_DETACH, "n3", RESULT_UNKNOWN);
    bench_ask(&b, VERB_PAUSE, "", "");
    bench_say(&b, 1, 0, STATE_OK);
    bench_reach(&b, "n1", _i == 0);
    ck_assert_uint_ne(bench_order(&b, ORDER_REJOIN, "n2"), 0);
    ck_assert_uint_ne(bench_order(&b, ORDER_REJOIN, "n3"), 0);
}

TEST(test_a_primary_that_waits_for_no_standby_cannot_be_isolated)
{
    begin_synchronous(1, "primary synchronous=0 100");
    lose_primary();
    expect_person("does not wait");
}

TEST(test_a_switchover_whose_demotion_fails_leaves_the_primary_alone)
{
    begin_leased(1, PRIMARY, RESULT_DONE);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    bench_end(&b, ORDER_DEMOTE, "n1", RESULT_UNKNOWN);
    ck_assert_uint_eq(bench_order(&b, ORDER_DETACH, "n2"), 0);
    ck_assert_uint_eq(bench_order(&b, ORDER_RELEASE, "n1"), 0);
    /* The demotion may have succeeded, and disarmed the node. */
    ck_assert_ptr_nonnull(role_lease_find_flaw(b.core, 0));
    bench_done(&b, ORDER_ARM, "n1");
    ck_assert_ptr_null(role_lease_find_flaw(b.core, 0));
}

TEST(test_rule_52_a_promotion_waits_for_the_old_lease_and_the_new_one)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    lose_primary();
    ck_assert(!core_vip(b.core, 0)->role.dismisses);
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    restore();
    bench_wait(&b, GRACE_MS);
    ck_assert_int_eq(web()->phase, PHASE_ISOLATING);
    bench_wait(&b, core_next_deadline(b.core) - b.at_ms);
    confirm("", STANDBY, STANDBY);
    bench_done(&b, ORDER_HOLD, "n2");
    ck_assert_str_eq(promoted(), "");
    bench_done(&b, ORDER_ARM, "n2");
    ck_assert_str_eq(promoted(), "n2");
}

TEST(test_after_a_failed_stop_the_rest_of_the_lease_is_waited_out)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    int64_t wait_ms = core_vip(b.core, 0)->wait_ms;
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_end(&b, ORDER_DEMOTE, "n1", RESULT_FAILED);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_wait(&b, wait_ms + GRACE_MS);
    ck_assert_int_eq(web()->phase, PHASE_ISOLATING);
    bench_wait(&b, 100);
    ck_assert_int_eq(web()->phase, PHASE_COMPARING);
}

TEST(test_with_both_methods_a_move_waits_for_both)
{
    begin_leased(1, PRIMARY, RESULT_DONE);
    lose_primary();
    bench_done(&b, ORDER_DETACH, "n2");
    bench_done(&b, ORDER_DETACH, "n3");
    ck_assert_int_eq(web()->phase, PHASE_ISOLATING);
}

TEST(test_a_lease_does_not_count_on_a_node_that_is_not_armed)
{
    begin_leased(0, PRIMARY, RESULT_REFUSED);
    lose_primary();
    expect_person("");
}

TEST(test_a_lease_does_not_count_for_a_server_that_boots_writable)
{
    begin_leased(0, "primary 100", RESULT_DONE);
    lose_primary();
    expect_person("boots=standby");
}

TEST(test_a_lease_does_not_count_after_a_boot)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    core_node(b.core, 0)->boot++;
    lose_primary();
    expect_person("not confirmed");
}

TEST(test_a_role_that_has_expired_in_place_is_given_back)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    bench_end(&b, ORDER_HOLD, "n1", RESULT_ENDED);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_end(&b, ORDER_ARM, "n1", RESULT_DECLINED);
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_done(&b, ORDER_RELEASE, "n1");
    confirm(STANDBY, STANDBY, STANDBY);
    bench_done(&b, ORDER_HOLD, "n1");
    bench_done(&b, ORDER_ARM, "n1");
    ck_assert_str_eq(promoted(), "n1");
}

TEST(test_removing_the_lease_leaves_the_service_alone)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    draft.adjust = replicate;
    draft.vips = 0;
    ck_assert(bench_adopt(&b, &draft));
    restore();
    ck_assert(core_vip(b.core, 0)->role.dismisses);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_uint_eq(bench_orders(&b).count, 0);
}

TEST(test_earlier_controllers_get_no_policy_that_they_would_misread)
{
    begin(1, PRIMARY, STANDBY, STANDBY);
    b.core->rules = RULES_ISOLATION - 1;
    draft.adjust = with_detach;
    ck_assert(!bench_adopt(&b, &draft));
}

TEST(test_a_rejoin_reports_what_it_has_discarded)
{
    begin(0, PRIMARY, STANDBY, STANDBY);
    crash();
    confirm(STANDBY, STANDBY, STANDBY);
    bench_done(&b, ORDER_PROMOTE, "n2");
    bench_take(&b, (struct fact){.kind = FACT_OUTCOME,
                                 .outcome = {.kind = ORDER_REJOIN,
                                             .order = bench_order(&b, ORDER_REJOIN, "n1"),
                                             .object = "web",
                                             .node = "n1",
                                             .text = "discarded 7 bytes"}});
    ck_assert(bench_told(&b, EVENT_OUTCOME, "the rejoin discarded 7 bytes"));
}

TEST(test_a_primary_that_has_booted_is_promoted_again_without_moves_left)
{
    begin(0, PRIMARY, STANDBY, STANDBY);
    for (uint32_t i = 0; i < service_settings(web())->moves_max; i++)
        budget_spend(&core_change_service(b.core, web())->moves, b.at_ms);
    bench_reach(&b, "n1", false);
    bench_reach(&b, "n1", true);
    report(STANDBY, STANDBY, STANDBY);
    bench_wait(&b, 10000);
    confirm(STANDBY, STANDBY, STANDBY);
    ck_assert_str_eq(promoted(), "n1");
}

TEST(test_a_new_history_is_a_loss_unless_it_continues_the_whole_old_one, .rows = 2)
{
    begin(0, "primary a:100", "standby a:100", "standby a:100");
    report(_i == 0 ? "primary b:5\ncontinues=a:100" : "primary b:5\ncontinues=a:99",
           "standby a:100", "standby a:100");
    ck_assert_int_eq(replication_at(b.core, 0)->lost.is_known, _i);
}

TEST(test_a_switchover_that_loses_its_primary_becomes_a_failover)
{
    begin_synchronous(1, PRIMARY);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    lose_primary();
    bench_done(&b, ORDER_DETACH, "n2");
    bench_done(&b, ORDER_DETACH, "n3");
    confirm("", "standby 101", "standby 102");
    ck_assert_str_eq(promoted(), "n3");
    bench_done(&b, ORDER_PROMOTE, "n3");
    bench_reach(&b, "n1", true);
    bench_end(&b, ORDER_DEMOTE, "n1", RESULT_FAILED);
    bench_wait(&b, REJOIN_AGAIN_MS);
    ck_assert_uint_ne(bench_order(&b, ORDER_DEMOTE, "n1"), 0);
}

TEST(test_a_primary_that_is_back_with_more_data_keeps_its_role)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    lose_primary();
    bench_wait(&b, 100);
    bench_reach(&b, "n1", true);
    bench_say(&b, 1, 0, STATE_OK);
    bench_done(&b, ORDER_DEMOTE, "n1");
    bench_wait(&b, CATCH_UP_BRIEFLY_MS);
    confirm("standby 105", STANDBY, STANDBY);
    ck_assert_int_eq(web()->target, 0);
}

TEST(test_the_time_for_which_a_primary_was_off_does_not_outdate_its_position, .rows = 2)
{
    begin(0, PRIMARY, STANDBY, STANDBY);
    bench_reach(&b, "n1", false);
    bench_wait(&b, 600000);
    core_node(b.core, 0)->boot += (uint64_t)_i;
    restore();
    bench_reach(&b, "n1", true);
    crash();
    confirm("standby 50", STANDBY, STANDBY);
    ck_assert_str_eq(promoted(), _i == 1 ? "n2" : "");
}

TEST(test_a_pause_suspends_the_lease)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    bench_ask(&b, VERB_PAUSE, "", "");
    ck_assert(!core_vip(b.core, 0)->role.dismisses); /* The node may have died unnoticed. */
    bench_done(&b, ORDER_ARM, "n1");
    ck_assert(core_vip(b.core, 0)->role.dismisses);
    bench_done(&b, ORDER_RELEASE, "n1");
    ck_assert_uint_eq(bench_orders(&b).count, 0);
    ck_assert_ptr_nonnull(role_lease_find_flaw(b.core, 0));
    bench_ask(&b, VERB_RESUME, "", "");
    bench_done(&b, ORDER_HOLD, "n1");
    bench_done(&b, ORDER_ARM, "n1");
}

TEST(test_a_gap_that_the_role_outlasts_moves_nothing)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    draft.guarded_lease_ms = 4000;
    draft.vip[draft.vips++] = (struct draft_vip){"front", "10.0.0.1", "eth0", 0};
    ck_assert(bench_adopt(&b, &draft));
    lose_primary();
    bench_wait(&b, 2999);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
    bench_wait(&b, 1);
    ck_assert_int_eq(web()->phase, PHASE_ISOLATING);
}

TEST(test_writes_that_were_given_up_do_not_block_the_choice_after_a_failed_promotion)
{
    begin(2, "primary a:100", "standby a:100", "standby a:100");
    draft.adjust = with_detach;
    ck_assert(bench_adopt(&b, &draft));
    lose_primary();
    bench_done(&b, ORDER_DETACH, "n2");
    bench_end(&b, ORDER_DETACH, "n3", RESULT_FAILED);
    confirm("", "standby a:100", "standby a:100");
    bench_end(&b, ORDER_PROMOTE, "n2", RESULT_FAILED);
    confirm("", "standby a:100", "standby a:100");
    bench_done(&b, ORDER_DEMOTE, "n2");
    confirm("standby a:100 b:102", "standby a:100", "standby a:101");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_a_removed_role_that_expires_is_ended_by_a_stop)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    draft.adjust = replicate;
    draft.vips = 0;
    ck_assert(bench_adopt(&b, &draft));
    bench_end(&b, ORDER_RELEASE, "n1", RESULT_ENDED);
    ck_assert_int_ne(core_member_more(b.core, core_member(b.core, 0))->unconfirmed_stop_ms, 0);
}

TEST(test_a_leader_that_has_never_read_the_primary_does_not_know_the_loss)
{
    begin_leased(0, PRIMARY, RESULT_DONE);
    bench_leader(&b, 1);
    bench_reach(&b, "n2", true);
    bench_reach(&b, "n3", true);
    report("", STANDBY, STANDBY);
    lose_primary();
    ck_assert_why("lacks an unknown amount");
    bench_reach(&b, "n1", true);
    bench_wait(&b, 60000);
    ck_assert_uint_ne(bench_order(&b, ORDER_DEMOTE, "n1"), 0);
}

TEST(test_a_standby_without_a_position_is_a_flaw_before_the_loss)
{
    begin_synchronous(1, PRIMARY);
    ck_assert_ptr_null(isolation_find_flaw(b.core, 0));
    report(PRIMARY, STANDBY, "");
    ck_assert_ptr_nonnull(isolation_find_flaw(b.core, 0));
}
