/* Every kind of problem escalates, unless its link is confirmed or its key gets a downtime. */
#include "orchestrator/core/rules/budget.h"
#include "tests/problems/on_call.h"

enum { FLAPS_MAX = 3 };
#define DAY_S INT64_C(86400)

static void report_share(uint32_t check, Ephor__Cause cause)
{
    Ephor__OpinionChange change = opinion_of(check, STATE_OK, EPHOR__CAUSE__CAUSE_NONE);
    change.failing = FAILING_PARTLY;
    change.failing_percent = 30;
    change.failure_cause = cause;
    report_opinion(&change);
}

static void service_is_down(void)
{
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_REFUSED);
}

static void service_warns(void)
{
    play_opinion(&play, WEB_ON_N1, STATE_WARNING, "slow");
}

static void service_warns_and_fails(void)
{
    service_warns();
    pass_seconds(NOTIFIED_S);
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_WRONG);
}

static void service_is_unknown(void)
{
    play_opinion(&play, WEB_ON_N1, STATE_UNKNOWN, "wrong password");
}

static void service_flaps(void)
{
    for (int i = 0; i < FLAPS_MAX; i++)
        budget_spend(&core_change_member(played_core(), core_member(played_core(), 0))->falls,
                     played_core()->at_ms);
}

static void certificate_expires(void)
{
    report_expiry(WEB_ON_N1);
    report_expiry(WEB_ON_N2);
}

static void requests_fail_at_times(void)
{
    report_share(WEB_ON_N1, EPHOR__CAUSE__CAUSE_WRONG);
}

static void changed_check_fails(void)
{
    core_check(played_core(), WEB_ON_N1)->probation = PROBATION_OPEN;
    service_is_down();
}

static void standby_is_down(void)
{
    report_failure(WEB_ON_N2, EPHOR__CAUSE__CAUSE_REFUSED);
}

static void standby_warns(void)
{
    play_opinion(&play, WEB_ON_N2, STATE_WARNING, "slow");
}

static void standby_is_unready(void)
{
    play_ready(&play, "web", "n2", "no such interface");
}

static void address_is_foreign(void)
{
    core_vip(played_core(), 0)->phase = VIP_FREE;
    core_vip(played_core(), 0)->is_foreign = true;
}

static void address_fails(void)
{
    report_failure(ADDRESS, EPHOR__CAUSE__CAUSE_WRONG);
}

static void node_is_down(void)
{
    report_failure(PING_OF_N1, EPHOR__CAUSE__CAUSE_SILENT);
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_SILENT);
    play_reach(&play, "n1", false, "timed out");
}

static void disk_is_full(void)
{
    core_check(played_core(), PING_OF_N1)->failover = false;
    report_failure(PING_OF_N1, EPHOR__CAUSE__CAUSE_WRONG);
}

static void node_loses_packets(void)
{
    report_share(PING_OF_N1, EPHOR__CAUSE__CAUSE_LOSS);
}

static void login_fails(void)
{
    play_reach(&play, "n3", false, "wrong key");
}

static void controller_is_absent(void)
{
    play_board(&play);
    play.controller = 2;
    for (uint32_t i = 0; i <= ADDRESS; i++)
        play_opinion(&play, i, STATE_OK, "fine");
}

static void controller_disagrees(void)
{
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    controller_is_absent();
    presence.controller = play.controller = 3;
    presence.there = true;
    presence.run = 1;
    play_fact(&play, FACT_OF(PRESENCE, presence, &presence));
    report_failure(ADDRESS, EPHOR__CAUSE__CAUSE_WRONG);
}

static void cluster_is_paused(void)
{
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
}

static void service_is_paused(void)
{
    play_request(&play, EPHOR__VERB__PAUSE_OBJECT, "web", "");
}

static void fence_fails(void)
{
    core_node(played_core(), 2)->fence = FENCE_FAILED;
}

static void log_is_full(void)
{
    play_state(&play, false);
}

static void own_certificate_expires(void)
{
    play_certificates(&play, DAY_S, 100 * DAY_S, "", "");
    play.feed.term = 1;
}

static void other_certificate_expires(void)
{
    play_certificates(&play, 100 * DAY_S, DAY_S, "", "");
    play.feed.term = 1;
}

static void resolver_fails(void)
{
    controller_is_absent();
    played_core()->controllers[0].resolver = STATE_CRITICAL;
}

static void moves_are_repeated(void)
{
    struct service_more *more = core_change_service(played_core(), core_service(played_core(), 0));
    more->stretches = 2;
    budget_spend(&more->lapses, played_core()->at_ms);
}

static void member_failed_through_address(void)
{
    struct core *core = played_core();
    core_service(core, 0)->cause = RULE_ADDRESS_CHECK;
    core_service(core, 0)->from = WEB_ON_N2;
    core_change_member(core, core_member(core, WEB_ON_N2))->left_until_ms = core->at_ms + 3600000;
}

static const struct {
    enum finding_kind kind;
    void (*provoke)(void);
} cases[] = {
    {FINDING_SERVICE, service_is_down},
    {FINDING_SERVICE, service_warns},
    {FINDING_SERVICE, service_warns_and_fails},
    {FINDING_SERVICE, service_is_unknown},
    {FINDING_SERVICE, service_flaps},
    {FINDING_SERVICE, certificate_expires},
    {FINDING_SERVICE, requests_fail_at_times},
    {FINDING_SERVICE, changed_check_fails},
    {FINDING_MEMBER, standby_is_down},
    {FINDING_MEMBER, standby_warns},
    {FINDING_UNREADY, standby_is_unready},
    {FINDING_VIP, address_is_foreign},
    {FINDING_CHECK, address_fails},
    {FINDING_NODE, node_is_down},
    {FINDING_NODE, disk_is_full},
    {FINDING_NODE, node_loses_packets},
    {FINDING_REACH, login_fails},
    {FINDING_NOTE, controller_is_absent},
    {FINDING_DISSENT, controller_disagrees},
    {FINDING_NOTE, cluster_is_paused},
    {FINDING_NOTE, service_is_paused},
    {FINDING_NOTE, fence_fails},
    {FINDING_NOTE, log_is_full},
    {FINDING_NOTE, own_certificate_expires},
    {FINDING_NOTE, other_certificate_expires},
    {FINDING_NOTE, resolver_fails},
    {FINDING_NOTE, moves_are_repeated},
    {FINDING_NOTE, member_failed_through_address},
};

static void provoke(int row)
{
    struct view view;
    bool is_found = false;
    cases[row].provoke();
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    for (uint32_t i = 0; i < view.problem_total; i++)
        is_found |= view.findings[i].kind == cases[row].kind;
    ck_assert_msg(is_found, "%s", view.headline);
    view_close(&view);
    ck_assert_int_gt(pager.problems, 0);
    ck_assert_int_eq(boss.problems, 0);
}

/* A repair is never notified as a problem. */
TEST(every_kind_has_a_case, .rows = FINDING_KINDS)
{
    bool has_case = _i == FINDING_REPAIRED;
    for (int row = 0; row < COUNT_OF(cases); row++)
        has_case |= (int)cases[row].kind == _i;
    ck_assert(has_case);
}

TEST(a_problem_escalates, .rows = COUNT_OF(cases))
{
    provoke(_i);
    pass_seconds(ESCALATION_S);
    ck_assert_int_gt(boss.problems, 0);
}

TEST(its_link_stops_the_escalation, .rows = COUNT_OF(cases))
{
    provoke(_i);
    confirm_link(&pager);
    pass_seconds(ESCALATION_S);
    ck_assert_msg(boss.problems == 0, "%s", boss.title);
}

TEST(a_downtime_of_its_key_stops_the_escalation, .rows = COUNT_OF(cases))
{
    provoke(_i);
    const struct notified_receiver *known =
        notifications_receiver(&play.feed.machine.notifications, "pager");
    for (uint32_t i = 0; i < known->count; i++)
        ck_assert(ask_silence(EPHOR__SILENCE_KIND__DOWNTIME, known->problems[i].object, 3600000));
    pass_seconds(ESCALATION_S);
    ck_assert_msg(boss.problems == 0, "%s", boss.title);
}

/* A receiver that cannot be notified of the end must not keep the acknowledgement alive. */
TEST(an_acknowledgement_without_an_object_ends_with_its_problem, .rows = 2)
{
    ck_assert(!ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "ephor", 0));
    cluster_is_paused();
    pass_seconds(NOTIFIED_S);
    confirm_link(&pager);
    pager.is_broken = _i == 1;
    play_request(&play, EPHOR__VERB__RESUME, "", "");
    pass_seconds(2);
    ck_assert_uint_eq(play.feed.machine.notifications.silence_count, 0);
}

TEST(an_acknowledged_note_that_becomes_critical_is_news, .rows = 2)
{
    for (int days = 20; days > 0; days -= 19) {
        play_certificates(&play, (_i == 0 ? days : 100) * DAY_S, (_i == 0 ? 100 : days) * DAY_S, "",
                          "");
        play.feed.term = 1;
        pass_seconds(NOTIFIED_S);
        confirm_link(&pager);
    }
    ck_assert_int_eq(pager.problems, 2);
}

TEST(an_acknowledged_pause_does_not_cover_a_later_failure)
{
    service_is_paused();
    pass_seconds(NOTIFIED_S);
    confirm_link(&pager);
    standby_is_down();
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.title, "web on n2");
}

TEST(earlier_rules_acknowledge_only_objects)
{
    played_core()->rules = RULES_HEALTH - 1;
    cluster_is_paused();
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(pager.problems, 1);
    ck_assert_str_eq(pager.link, "");
    ck_assert(!ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "ephor", 0));
}

static const struct {
    const char *object;
    void (*provoke)(void);
} released[] = {
    {"web", service_is_down}, {"web", service_warns}, {"web/n2", standby_is_down},
    {"n1", node_is_down},     {"n3", login_fails},
};

/* Under earlier rules, a snapshot has the format of the releases. The upgrade repeats all results.
 */
TEST(an_acknowledgement_of_a_release_still_counts, .rows = COUNT_OF(released))
{
    played_core()->rules = RULES_HEALTH - 1;
    released[_i].provoke();
    pass_seconds(NOTIFIED_S);
    ck_assert(ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, released[_i].object, 0));
    restore_from_snapshot();
    ck_assert_int_eq(play.feed.machine.notifications.silences[0].since_at_ms, 0);
    played_core()->rules = RULES_HEALTH;
    released[_i].provoke();
    pass_seconds(2 * ESCALATION_S);
    ck_assert_msg(boss.problems == 0, "%s", boss.title);
}

static void all_controllers_are_blind(void)
{
    controller_is_absent();
    for (int i = 0; i < CONTROLLERS_MAX; i++)
        played_core()->controllers[i].is_blind = true;
}

static void checker_is_down(void)
{
    play.feed.processes[0] = (struct process_view){.role = EPHOR__ROLE__CHECKER};
    play.feed.process_count = 1;
}

static const struct {
    void (*provoke)(void);
    bool is_for_teams;
} own_problems[] = {
    {cluster_is_paused, false}, {controller_is_absent, false}, {all_controllers_are_blind, true},
    {checker_is_down, true},    {resolver_fails, true},        {own_certificate_expires, true},
};

/* The pager operates Ephor, and the boss is a team. */
TEST(teams_hear_only_of_own_problems_that_endanger_them, .rows = COUNT_OF(own_problems))
{
    const Ephor__Policy *policy = play.feed.machine.policy;
    char *selectors[] = {TEXT("ephor=itself"), TEXT("team=db")};
    for (size_t i = 0; i < policy->n_receivers; i++) {
        policy->receivers[i]->select = &selectors[strcmp(policy->receivers[i]->name, "pager") != 0];
        policy->receivers[i]->n_select = 1;
    }
    own_problems[_i].provoke();
    pass_seconds(NOTIFIED_S + ESCALATION_S);
    for (size_t i = 0; i < policy->n_receivers; i++) {
        policy->receivers[i]->select = NULL;
        policy->receivers[i]->n_select = 0;
    }
    ck_assert_int_gt(pager.problems, 0);
    ck_assert_msg((boss.problems > 0) == own_problems[_i].is_for_teams, "%s", pager.title);
}

static void complete_orders(enum order_result first)
{
    pass_seconds(1);
    for (enum order_result result = first; play_outcome(&play, result);)
        result = RESULT_DONE;
}

static void restart_fails(void)
{
    service_is_down();
    complete_orders(RESULT_FAILED);
}

static void service_is_down_during_a_pause(void)
{
    cluster_is_paused();
    service_is_down();
}

static void outage_is_acknowledged(void)
{
    service_is_down();
    ck_assert(ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "web", 0));
}

static void address_is_contested(void)
{
    core_check(played_core(), ADDRESS)->asks_holder = true;
    address_fails();
}

static void contested_service_is_down(void)
{
    address_is_contested();
    service_is_down();
}

static void former_member_fails_at_times(void)
{
    restart_fails();
    requests_fail_at_times();
}

static void standby_fails_after_a_switchover(void)
{
    play_request(&play, EPHOR__VERB__FAILOVER, "web", "n2");
    complete_orders(RESULT_DONE);
    pass_seconds(20);
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_REFUSED);
}

static void service_crashes_repeatedly(void)
{
    service_flaps();
    for (int i = 0; i < FLAPS_MAX; i++)
        budget_spend(&core_change_member(played_core(), core_member(played_core(), 0))->restarts,
                     played_core()->at_ms);
}

static void service_with_two_histories_is_down(void)
{
    struct service *web = core_service(played_core(), 0);
    web->fencing = FENCING_REQUIRED;
    core_change_service(played_core(), web)->is_contested = true;
    service_is_down();
}

static const struct {
    void (*provoke)(void);
    const char *text, *counts;
} situations[] = {
    {service_is_down, "web is down. Ephor is restarting it on n1.", "1 new problem"},
    {outage_is_acknowledged, "web is down. Ephor is restarting it on n1.",
     "Nothing new; 1 acknowledged"},
    {service_is_down_during_a_pause,
     "web is down. It stays on n1, because automatic actions are paused.", "2 new problems"},
    {service_with_two_histories_is_down, "web is down. Ephor waits, because data could be lost.",
     "2 new problems"},
    {restart_fails, "web is up on n2. It moved from n1, where it could not be restarted.",
     "1 new problem"},
    {node_is_down, "web is down. Ephor is moving it to n2. The node n1 is down.", "1 new problem"},
    {standby_is_down, "2 of 2 services are up. The standby of web on n2 does not work.",
     "1 new problem"},
    {standby_fails_after_a_switchover,
     "2 of 2 services are up. The standby of web on n1 does not work.", "1 new problem"},
    {service_is_unknown, "It is not known whether web works.", "1 new problem"},
    {service_flaps, "web fails at times.", "1 new problem"},
    {requests_fail_at_times, "web fails at times.", "1 new problem"},
    {changed_check_fails, "web fails a check.", "1 new problem"},
    {address_is_contested,
     "web may be unreachable. Another machine answers for its address 192.0.2.100.",
     "1 new problem"},
    {contested_service_is_down, "web is down. Ephor is restarting it on n1.", "2 new problems"},
    {former_member_fails_at_times, "web is up on n2. It moved from n1, where some requests fail.",
     "1 new problem"},
    {service_crashes_repeatedly, "web fails at times. Ephor has restarted it 3 times on n1.",
     "1 new problem"},
    {standby_warns, "2 of 2 services are up. The check http of web on n2 reports \"slow\".",
     "1 new problem"},
    {standby_is_unready, "2 of 2 services are up. No standby of web is ready.", "1 new problem"},
    {node_loses_packets, "2 of 2 services are up. The check ping on n1 fails at times.",
     "1 new problem"},
    {login_fails, "2 of 2 services are up. The node n3 is unreachable over SSH.", "1 new problem"},
    {all_controllers_are_blind, "", ""},
    {checker_is_down, "", ""},
};

TEST(the_situation_begins_with_what_clients_experience, .rows = COUNT_OF(situations))
{
    struct view view;
    struct situation situation;
    situations[_i].provoke();
    pass_seconds(1);
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    view_describe_situation(&view, &situation);
    view_close(&view);
    ck_assert_str_eq(situation.text, situations[_i].text);
    ck_assert_str_eq(situation.counts, situations[_i].counts);
}

static const struct {
    void (*provoke)(void);
    const char *line;
} impacts[] = {
    {node_is_down, "For clients: web is down.\n"},
    {standby_is_down, "For clients: web is up on n1.\n"},
    {address_is_contested, "For clients: web may be unreachable.\n"},
};

TEST(a_message_says_what_clients_experience, .rows = COUNT_OF(impacts))
{
    impacts[_i].provoke();
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.details, impacts[_i].line);
}

static void standby_is_drained(void)
{
    play_request(&play, EPHOR__VERB__MAINTENANCE_ON, "", "n2");
}

static void active_node_is_frozen(void)
{
    text_copy(core_node(played_core(), 0)->frozen, TEXT_SIZE, "disk swap");
}

static const struct {
    void (*hold)(void), (*provoke)(void);
    const char *advice;
} holds[] = {
    {cluster_is_paused, service_is_down, "'ephorctl resume'"},
    {service_is_paused, service_is_down, "'ephorctl resume web'"},
    {cluster_is_paused, node_is_down, "'ephorctl resume'"},
    {active_node_is_frozen, service_is_down, "/run/ephor/freeze on n1"},
    {standby_is_drained, node_is_down, "'ephorctl drain n2 --off'"},
};

TEST(the_advice_for_an_outage_names_what_holds_ephor_back, .rows = COUNT_OF(holds))
{
    struct view view;
    holds[_i].hold();
    holds[_i].provoke();
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    ASSERT_CONTAINS(view.problems[0].diagnosis.next, holds[_i].advice);
    view_close(&view);
}

TEST(a_message_claims_nothing_about_clients_while_no_check_runs)
{
    standby_is_down();
    checker_is_down();
    pass_seconds(NOTIFIED_S);
    ck_assert_int_gt(pager.problems, 0);
    ck_assert_ptr_null(strstr(pager.details, "For clients"));
}

static void setup(void)
{
    on_call_policy()->services[0]->flaps_max = FLAPS_MAX;
    on_call_policy()->services[0]->flaps_window_ms = 3600000;
    on_call_begin();
}

SUITE(.setup = setup, .teardown = on_call_end);
