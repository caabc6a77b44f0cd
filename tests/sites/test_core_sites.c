/* Rules 35 to 37, and addresses that belong to a site. n1 and n3 are in the east, and n2, whose
 * priority is between theirs, is in the west. */
#include "tests/unit/replication_fixture.h"

#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/snapshot.h"
#include "tests/harness/harness.h"

enum { WAIT_MS = 30000, ADDRESS_CHECK = 3 };

static uint8_t east, west;
static uint32_t moves_max;

static void add_sites(struct core *core)
{
    core->sites.count = 2;
    text_copy(core->sites.names[east - 1], NAME_SIZE, "east");
    text_copy(core->sites.names[west - 1], NAME_SIZE, "west");
    for (int32_t i = 0; i < 3; i++)
        core_node(core, i)->site = i == 1 ? west : east;
    service_settings(core_service(core, 0))->site_wait_ms = WAIT_MS;
    service_settings(core_service(core, 0))->site_moves_max = moves_max;
    service_settings(core_service(core, 0))->moves_max = 8;
    if (draft.is_replicated) {
        replicate(core);
        return;
    }
    core_vip(core, 0)->site = east;
    core_vip(core, 1)->site = west;
    core_set_check_id(core, ADDRESS_CHECK, "vip/back/http");
    core_check(core, ADDRESS_CHECK)->scope = SCOPE_VIP;
    core_check(core, ADDRESS_CHECK)->target = 1;
}

static void setup(void)
{
    east = 1, west = 2, moves_max = 1;
    draft = draft_pair();
    draft.nodes = draft.members[0][2] = 3;
    draft.vip[draft.vips++] = (struct draft_vip){"back", "10.0.1.1", "eth0", 0};
    draft.more_checks = 1;
    draft.adjust = add_sites;
}

static void open_web(void)
{
    bench_open(&b, &draft);
    bench_settle(&b);
}

static void open_database(uint32_t copies)
{
    begin(copies, "primary 100", "standby 100", "standby 100");
    draft.adjust = add_sites;
    ck_assert(bench_adopt(&b, &draft));
    bench_wait(&b, ADOPTED_MS);
}

static void set_east(enum state state)
{
    bench_say(&b, 1, 2, state);
    bench_say(&b, 1, 0, state);
}

static void finish_move(const char *from, const char *to)
{
    bench_done(&b, ORDER_RELEASE, from);
    bench_done(&b, ORDER_HOLD, to);
    ck_assert_str_eq(bench_active(&b), to);
    ck_assert_int_eq(web()->phase, PHASE_STEADY);
}

/* The state has to survive a snapshot, and a policy that lists the sites in another order. */
static void reload(void)
{
    static uint8_t bytes[16384];
    size_t size = snapshot_write(b.core, bytes);
    free(b.core);
    b.core = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(b.core, bytes, size));
    east ^= 3, west ^= 3;
    ck_assert(bench_adopt(&b, &draft));
}

static void fail_over_to_west(void)
{
    open_web();
    set_east(STATE_CRITICAL);
    bench_wait(&b, WAIT_MS);
    finish_move("n1", "n2");
    ck_assert(bench_told(&b, EVENT_SERVICE, "has moved from site east to site west"));
    set_east(STATE_OK);
}

TEST(test_its_own_site_comes_before_priority)
{
    open_web();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    finish_move("n1", "n3");
}

TEST(test_a_refused_remote_member_hides_no_local_one)
{
    open_web();
    bench_ready(&b, "web", "n3", "no arping");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    finish_move("n1", "n3");
}

TEST(test_a_refused_remote_standby_hides_no_local_one)
{
    moves_max = 0;
    open_database(0);
    bench_ready(&b, "web", "n3", "no arping");
    crash();
    confirm("", "standby 100", "standby 100");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_what_may_not_leave_is_promoted_again_in_place)
{
    moves_max = 0;
    open_database(0);
    set_east(STATE_CRITICAL);
    ck_assert_int_eq(web()->target, 0);
}

TEST(test_the_leader_belongs_where_a_primary_can_commit)
{
    open_database(1);
    ck_assert(site_needs_leader_more(b.core, east, west));
    ck_assert(!site_needs_leader_more(b.core, west, east));
    core_node(b.core, 2)->site = west;
    ck_assert(!site_needs_leader_more(b.core, east, west));
}

TEST(test_rule_35_each_failure_has_a_whole_wait)
{
    open_web();
    set_east(STATE_CRITICAL);
    bench_wait(&b, WAIT_MS - 1);
    set_east(STATE_OK);
    finish_move("n1", "n3");
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_say(&b, 1, 2, STATE_CRITICAL);
    ck_assert_why("it leaves the site in 30s");
    bench_wait(&b, WAIT_MS / 2);
    reload();
    bench_wait(&b, WAIT_MS / 2 - 1);
    ck_assert_int_eq(bench_rule(&b), RULE_SITE_WAIT);
    ck_assert_int_eq(core_next_deadline(b.core), b.at_ms + 1);
    bench_wait(&b, 1);
    finish_move("n3", "n2");
}

TEST(test_a_failed_takeover_does_not_skip_the_wait)
{
    open_web();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_done(&b, ORDER_RELEASE, "n1");
    bench_end(&b, ORDER_HOLD, "n3", RESULT_FAILED);
    bench_done(&b, ORDER_RELEASE, "n3");
    reload();
    ck_assert_str_eq(bench_active(&b), "");
    ck_assert_why("no member in site east");
}

TEST(test_rule_36_the_budget_keeps_it_unless_its_node_is_gone)
{
    fail_over_to_west();
    reload();
    bench_say(&b, 1, 1, STATE_CRITICAL);
    bench_wait(&b, WAIT_MS);
    ck_assert_int_eq(bench_rule(&b), RULE_SITE_BUDGET);
    bench_reach(&b, "n2", false);
    bench_wait(&b, 5000);
    finish_move("n2", "n1");
}

TEST(test_an_automatic_failback_needs_the_budget)
{
    draft.failback_auto = true;
    fail_over_to_west();
    bench_wait(&b, 60000);
    ck_assert_int_eq(bench_rule(&b), RULE_SITE_BUDGET);
    bench_wait(&b, 600000);
    finish_move("n2", "n1");
}

TEST(test_without_a_budget_only_an_operator_moves_it)
{
    moves_max = 0;
    open_web();
    bench_reach(&b, "n3", false);
    bench_reach(&b, "n1", false);
    bench_wait(&b, 700000);
    ck_assert_why("run 'ephorctl switchover web'");
    bench_ask(&b, VERB_FAILOVER, "web", "");
    finish_move("n1", "n2");
}

TEST(test_an_unused_address_is_no_problem)
{
    open_web();
    bench_say(&b, 1, ADDRESS_CHECK, STATE_CRITICAL);
    ck_assert_int_eq(core_vip(b.core, 1)->holder, NONE);
    ck_assert_int_eq(web()->verdict, STATE_OK);
    bench_ask(&b, VERB_FAILOVER, "web", "n2");
    finish_move("n1", "n2");
    ck_assert_int_eq(core_vip(b.core, 0)->holder, NONE);
    ck_assert_int_eq(web()->verdict, STATE_OK);
    bench_wait(&b, ANNOUNCED_MS); /* Its check has had the time to recover. */
    ck_assert_int_eq(web()->verdict, STATE_CRITICAL);
}

static void put_n1_into_the_west(struct core *core)
{
    add_sites(core);
    core_node(core, 0)->site = west;
}

TEST(test_a_node_that_changes_its_site_changes_its_address)
{
    open_web();
    draft.adjust = put_n1_into_the_west;
    ck_assert(bench_adopt(&b, &draft));
    finish_move("n1", "n1");
    ck_assert_int_eq(core_vip(b.core, 0)->phase, VIP_FREE);
    ck_assert_int_eq(core_vip(b.core, 1)->phase, VIP_HELD);
}

TEST(test_rule_37_a_drained_site_gets_its_service_back)
{
    open_web();
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "n3");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "site/east");
    finish_move("n1", "n2");
    reload();
    bench_say(&b, 1, 0, STATE_CRITICAL);
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "site/east");
    ck_assert(core_node(b.core, 2)->in_maintenance);
    ck_assert_why("it returns to site east when");
    bench_say(&b, 1, 0, STATE_OK);
    finish_move("n2", "n1");
    ck_assert_int_eq(bench_rule(&b), RULE_HEALTHY);
}

TEST(test_nothing_returns_when_no_operator_expects_it)
{
    open_web();
    bench_ask_for(&b, VERB_MAINTENANCE_ON, "site/east", 60000);
    finish_move("n1", "n2");
    bench_wait(&b, 60000);
    ck_assert_int_eq(bench_rule(&b), RULE_FAILBACK_MANUAL);
    set_east(STATE_CRITICAL);
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "site/east");
    bench_wait(&b, SITE_RETURN_MS);
    set_east(STATE_OK);
    ck_assert_int_eq(bench_rule(&b), RULE_FAILBACK_MANUAL);
    bench_ask(&b, VERB_MAINTENANCE_OFF, "", "site/east");
    finish_move("n2", "n1");
}

TEST(test_a_drain_counts_on_no_standby_of_the_site)
{
    open_database(1);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "site/east");
    ck_assert(!b.effects.is_accepted && !core_node(b.core, 0)->in_maintenance);
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "site/north");
    ck_assert_str_eq(b.effects.reply, "there is no site 'north'");
    bench_ask(&b, VERB_MAINTENANCE_ON, "", "site/west");
    ck_assert(b.effects.is_accepted);
}

TEST(test_a_near_standby_within_max_lag_is_promoted)
{
    open_database(0);
    crash();
    confirm("", "standby 100", "standby 95");
    ck_assert_str_eq(promoted(), "n3");
}

TEST(test_acknowledged_writes_come_before_the_site_but_not_before_the_wait)
{
    open_database(1);
    crash();
    confirm("", "standby 101", "standby 100");
    bench_wait(&b, 5000);
    confirm("", "standby 101", "standby 100");
    ck_assert_int_eq(bench_rule(&b), RULE_SITE_WAIT);
    bench_wait(&b, WAIT_MS - 5000);
    confirm("", "standby 101", "standby 100");
    ck_assert_str_eq(promoted(), "n2");
}

TEST(test_max_lag_holds_between_sites)
{
    open_database(0);
    report("", "standby 89", "");
    set_east(STATE_CRITICAL);
    bench_wait(&b, WAIT_MS);
    ck_assert_why("n2 lacks 11 (max_lag is 10)");
}

TEST(test_older_rules_refuse_sites)
{
    begin(0, "primary 100", "standby 100", "standby 100");
    b.core->rules = RULES_SITES - 1;
    draft.adjust = add_sites;
    ck_assert(!bench_adopt(&b, &draft));
}

SUITE(.setup = setup, .teardown = teardown);
