/* What a person behind a pager that deduplicates gets, through restarts, reloads and silences. */
#include "orchestrator/status/passive/waits.h"
#include "orchestrator/status/view/incidents.h"
#include "orchestrator/sys/now.h"
#include "tests/problems/on_call.h"

enum { LONG_S = 4 * ESCALATION_S };

static void begin(void)
{
    on_call_policy()->receivers[0]->kind = EPHOR__RECEIVER_KIND__WEBHOOK;
    on_call_policy()->receivers[0]->url = TEXT("http://127.0.0.1:1/");
    on_call_policy()->receivers[0]->pager = true;
    on_call_policy()->services[0]->observed = true;
    on_call_policy()->services[0]->flaps_max = 4;
    on_call_policy()->services[0]->flaps_window_ms = 600000;
    on_call_policy()->checks[PING_OF_N1]->failover = false;
    on_call_begin();
}

static void set_web(enum state state, int seconds)
{
    Ephor__Tick tick = EPHOR__TICK__INIT;
    if (state == STATE_OK) {
        play_opinion(&play, WEB_ON_N1, STATE_OK, "fine");
        play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    } else {
        report_failure(WEB_ON_N2, EPHOR__CAUSE__CAUSE_REFUSED);
        report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_REFUSED);
    }
    for (int i = 0; i < seconds; i++) {
        pass_seconds(1);
        play_fact(&play, FACT_OF(TICK, tick, &tick));
    }
}

static void set_disk(enum state state, int seconds)
{
    play_opinion_of(&play, PING_OF_N1, state, "/ is full",
                    state == STATE_OK ? EPHOR__CAUSE__CAUSE_NONE : EPHOR__CAUSE__CAUSE_WRONG);
    pass_seconds(seconds);
}

static void flap(int times, int down_s)
{
    for (int i = 0; i < times; i++) {
        set_web(STATE_CRITICAL, down_s);
        set_web(STATE_OK, 6);
    }
}

static void acknowledge(const char *object)
{
    ck_assert(ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, object, 0));
    pass_seconds(NOTIFIED_S);
}

TEST(a_worse_problem_rings_again_and_both_incidents_close)
{
    set_disk(STATE_WARNING, LONG_S);
    set_disk(STATE_CRITICAL, NOTIFIED_S);
    ck_assert_int_eq(pager.pages, 2);
    ck_assert_int_eq(boss.pages, 1); /* A script gets one thread. */
    replace_notifier();
    set_disk(STATE_OK, LONG_S);
    ck_assert_int_eq(pager.open_count, 0);
    ck_assert_int_eq(boss.recoveries, 1);
}

/* Programs were written for the messages of 0.4.0, and may alarm on every kind but a recovery. */
TEST(a_program_gets_one_incident_and_no_acknowledgement, .rows = 4)
{
    static char *command[] = {TEXT("/bin/true"), TEXT("$SERVICEPROBLEMID$")};
    static const char *const templates[] = {"", "generic", "/etc/ephor/own.json", ""};
    Ephor__Policy *policy = on_call_policy();
    policy->receivers[1]->kind =
        _i < 3 ? EPHOR__RECEIVER_KIND__WEBHOOK : EPHOR__RECEIVER_KIND__COMMAND;
    policy->receivers[1]->template_ = TEXT(templates[_i]);
    policy->receivers[1]->command = command;
    policy->receivers[1]->n_command = 2;
    play_policy(&play);
    set_disk(STATE_WARNING, LONG_S);
    set_disk(STATE_CRITICAL, LONG_S);
    acknowledge("n1");
    set_disk(STATE_OK, LONG_S);
    ck_assert_int_eq(boss.problems, 2);
    ck_assert_int_eq(boss.acknowledgements, _i == 2); /* Its delivery asks the template. */
    ck_assert_int_eq(boss.pages, 1);
    ck_assert_int_eq(boss.recoveries, 1);
}

TEST(an_improvement_is_reported_once_and_a_relapse_rings)
{
    set_disk(STATE_CRITICAL, LONG_S);
    set_disk(STATE_WARNING, LONG_S);
    ASSERT_CONTAINS(pager.title, "[PARTLY OK] n1: no longer critical, but warning");
    ck_assert_int_eq(pager.attempts, 2);
    replace_notifier();
    set_disk(STATE_CRITICAL, LONG_S);
    ck_assert_int_eq(pager.pages, 2);
}

TEST(an_acknowledgement_is_reported_once_and_its_end_rings)
{
    set_web(STATE_CRITICAL, NOTIFIED_S);
    ck_assert(ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "web", 2000 * (int64_t)LONG_S));
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.title, "[ACKNOWLEDGED] web is acknowledged");
    replace_notifier();
    pass_seconds(LONG_S);
    ck_assert_int_eq(pager.acknowledgements, 1);
    ck_assert_int_eq(boss.attempts, 0);
    pass_seconds(LONG_S);
    ck_assert_int_eq(pager.pages, 2);
}

TEST(flapping_hides_no_outage, .rows = 4)
{
    flap(6, (_i & 2) != 0 ? 45 : 4);
    int pages = pager.pages;
    ck_assert_int_ge(pages, 1);
    flap(4, (_i & 2) != 0 ? 45 : 4);
    ck_assert_int_eq(pager.pages, pages);
    if ((_i & 1) != 0)
        acknowledge("web");
    set_web(STATE_CRITICAL, 2 * ESCALATION_S);
    ck_assert_int_eq(pager.pages, pages + 1);
    ck_assert_ptr_null(strstr(pager.news, "flaps"));
}

TEST(a_long_outage_does_not_hide_the_next_one)
{
    flap(6, 4);
    set_web(STATE_CRITICAL, 200);
    set_web(STATE_OK, 6);
    acknowledge("web");
    int pages = pager.pages;
    set_web(STATE_CRITICAL, 60 + NOTIFIED_S);
    ck_assert_int_eq(pager.pages, pages + 1);
}

/* A standby that flapped is really excluded for a while, which remains a warning. */
TEST(failures_in_a_downtime_do_not_page_after_it)
{
    play.feed.machine.policy->receivers[0]->severity = EPHOR__STATE__STATE_CRITICAL;
    ck_assert(ask_silence(EPHOR__SILENCE_KIND__DOWNTIME, "web", 100000));
    flap(6, 4);
    set_web(STATE_OK, LONG_S / 2);
    flap(1, 4);
    set_web(STATE_OK, LONG_S / 2);
    ck_assert_msg(pager.attempts == 0, "%s", pager.details);
    flap(6, 4);
    ASSERT_CONTAINS(pager.news, "it flaps");
}

TEST(the_downtime_of_a_node_does_not_silence_clients)
{
    ck_assert(ask_silence(EPHOR__SILENCE_KIND__DOWNTIME, "n1", 3600000));
    report_failure(PING_OF_N1, EPHOR__CAUSE__CAUSE_SILENT);
    play_reach(&play, "n1", false, "no connection in time");
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_SILENT);
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.news, "[CRITICAL] web");
}

/* The state has no date for a service that flaps. */
TEST(an_escalation_survives_restarts)
{
    flap(4, 4);
    for (int i = 0; i < 4; i++) {
        replace_notifier();
        set_web(STATE_OK, ESCALATION_S / 3);
    }
    ck_assert_int_eq(boss.problems, 1);
    ck_assert_int_eq(pager.problems, 1);
}

TEST(an_outage_during_a_pause_of_the_receiver_is_reported)
{
    pager.is_broken = true;
    set_disk(STATE_WARNING, LONG_S + ESCALATION_S + NOTIFIED_S);
    int attempts = pager.attempts;
    set_web(STATE_CRITICAL, NOTIFIED_S);
    set_web(STATE_OK, 2);
    ck_assert_int_eq(pager.attempts, attempts);
    pager.is_broken = false;
    replace_notifier();
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.missed, "web is ok again after");
}

/* The pager opens the incident, but its answer never reaches the leader. */
TEST(an_unconfirmed_incident_is_closed_and_its_key_is_not_reused, .rows = 2)
{
    if (_i == 1)
        set_disk(STATE_WARNING, LONG_S);
    int pages = pager.pages;
    pager.is_silent = true;
    set_disk(STATE_CRITICAL, NOTIFIED_S);
    ck_assert_int_eq(pager.pages, pages + 1);
    pager.is_silent = false;
    pager.delivery = 0;
    set_disk(STATE_OK, 0);
    set_web(STATE_CRITICAL, AFTER_S);
    replace_notifier();
    pass_seconds(LONG_S);
    ck_assert_int_eq(pager.pages, pages + 2);
    ck_assert_int_eq(pager.open_count, 1);
}

TEST(an_acknowledgement_reaches_each_incident_of_its_problem)
{
    play.feed.machine.policy->receivers[1]->kind = EPHOR__RECEIVER_KIND__EMAIL;
    set_disk(STATE_WARNING, LONG_S);
    set_disk(STATE_CRITICAL, LONG_S);
    acknowledge("n1");
    replace_notifier();
    pass_seconds(LONG_S);
    ck_assert_int_eq(pager.acknowledgements, 2);
    ck_assert_int_eq(boss.acknowledgements, 1);
}

TEST(alertmanager_keeps_an_alert_that_is_handled, .rows = 2)
{
    Ephor__Receiver *receiver = play.feed.machine.policy->receivers[0];
    receiver->kind = EPHOR__RECEIVER_KIND__ALERTMANAGER;
    receiver->repeat_ms = 1000 * ESCALATION_S;
    set_disk(STATE_WARNING, NOTIFIED_S);
    ck_assert(ask_silence((Ephor__SilenceKind)_i, "n1", 3600000));
    set_disk(_i == EPHOR__SILENCE_KIND__DOWNTIME ? STATE_CRITICAL : STATE_WARNING, LONG_S);
    ck_assert_int_eq(pager.attempts, 1 + LONG_S / ESCALATION_S);
    ASSERT_CONTAINS(pager.title, "[STILL WARNING]");
}

TEST(a_standby_that_flaps_is_one_problem)
{
    for (int i = 0; i < 10; i++) {
        report_failure(WEB_ON_N2, EPHOR__CAUSE__CAUSE_REFUSED);
        pass_seconds(2 * AFTER_S);
        play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
        pass_seconds(AFTER_S / 2);
    }
    ck_assert_int_le(pager.recoveries, 3); /* until it counts as flapping */
}

TEST(a_problem_that_outlasts_a_downtime_is_reported_again, .rows = 2)
{
    set_web(STATE_CRITICAL, NOTIFIED_S);
    if (_i == 1)
        ck_assert(ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "web", 30000));
    pass_seconds(AFTER_S);
    ck_assert(ask_silence(EPHOR__SILENCE_KIND__DOWNTIME, "web", 60000));
    int attempts = pager.attempts;
    set_web(STATE_CRITICAL, LONG_S);
    ck_assert_int_eq(pager.attempts, attempts + 1);
    ck_assert_int_eq(pager.pages, 1 + _i); /* An acknowledged incident would wake no one. */
}

static void adopt(const Ephor__Policy *policy, const char *digest)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    uint8_t bytes[4096];
    ck_assert_uint_lt(ephor__policy__get_packed_size(policy), sizeof(bytes));
    adopted.policy = (ProtobufCBinaryData){ephor__policy__pack(policy, bytes), bytes};
    adopted.digest = TEXT(digest);
    play_fact(&play, FACT_OF(POLICY, policy, &adopted));
    ck_assert(play.feed.effects->is_accepted);
}

static void rename_web(void)
{
    Ephor__Policy *policy = on_call_policy();
    policy->services[0]->name = TEXT("shop");
    policy->checks[WEB_ON_N1]->id = TEXT("shop/n1/http");
    policy->checks[WEB_ON_N2]->id = TEXT("shop/n2/http");
    adopt(policy, "renamed");
    ck_assert_int_eq(core_find_service(played_core(), "shop"), 0);
}

TEST(a_renamed_service_keeps_its_silence, .rows = 3)
{
    set_web(STATE_CRITICAL, NOTIFIED_S);
    if (_i < 2)
        ck_assert(ask_silence((Ephor__SilenceKind)_i, "web", 3600000));
    pass_seconds(NOTIFIED_S);
    rename_web();
    pass_seconds(2);
    set_web(STATE_CRITICAL, LONG_S);
    ck_assert_int_eq(pager.problems, 1 + (_i == 2));
    ck_assert_int_eq(pager.open_count, _i == 2);
}

TEST(a_rename_does_not_delay_an_escalation)
{
    set_web(STATE_CRITICAL, ESCALATION_S - 20);
    ck_assert_int_eq(boss.problems, 0);
    rename_web();
    pass_seconds(2);
    set_web(STATE_CRITICAL, 40);
    ck_assert_int_eq(boss.problems, 1);
}

static bool has_in_timeline(const struct view *view, const struct incident *incident,
                            const char *text)
{
    for (uint32_t i = 0; i < lines_count(view->lines); i++)
        if (strstr(lines_at(view->lines, i)->text, text) != NULL &&
            incidents_has(view, incident, lines_at(view->lines, i)))
            return true;
    return false;
}

TEST(a_report_says_who_was_notified_and_why_an_outage_has_ended, .rows = 2)
{
    static struct incidents all;
    struct view view;
    Ephor__Policy *policy = on_call_policy();
    set_web(STATE_CRITICAL, NOTIFIED_S);
    if (_i == 0) {
        rename_web();
    } else {
        policy->checks[WEB_ON_N1]->id = TEXT("web/n1/other");
        policy->checks[WEB_ON_N2]->id = TEXT("web/n2/other");
        adopt(policy, "other checks");
    }
    set_web(STATE_OK, NOTIFIED_S);
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    incidents_find(&all, &view);
    ck_assert_uint_ge(all.count, 1);
    ck_assert_str_eq(all.list[0].name, "web");
    ASSERT_CONTAINS(all.list[0].end, _i == 0 ? "is now monitored as shop" : "is no longer checked");
    ck_assert(has_in_timeline(&view, &all.list[0], "was notified: web critical"));
    view_close(&view);
}

TEST(a_renamed_check_keeps_its_wait)
{
    Ephor__PassiveWait wait = EPHOR__PASSIVE_WAIT__INIT, *list = &wait;
    wait.check = TEXT("web/n2/http");
    wait.since_wall_ms = 5000;
    passive_waits_store(&play.feed.machine.passive_waits, played_core(), &list, 1);
    rename_web();
    ck_assert_int_eq(passive_waits_find(&play.feed.machine.passive_waits, "shop/n2/http"), 5000);
}

/* Every receiver but "pager" delivers to the inbox of the boss. */
TEST(a_renamed_receiver_closes_its_incidents)
{
    Ephor__Policy *policy = on_call_policy();
    set_disk(STATE_CRITICAL, LONG_S);
    for (int i = 0; i < 2; i++) {
        policy->receivers[1]->name = TEXT(i == 0 ? "chief" : "director");
        adopt(policy, policy->receivers[1]->name);
        replace_notifier();
        pass_seconds(LONG_S);
    }
    set_disk(STATE_OK, LONG_S);
    ck_assert_int_eq(boss.problems, 1);
    ck_assert_int_eq(boss.open_count, 0);
}

TEST(a_new_receiver_shares_no_key_with_the_one_that_had_its_name)
{
    Ephor__Policy *policy = on_call_policy();
    Ephor__Receiver *renamed = policy->receivers[0];
    set_disk(STATE_CRITICAL, LONG_S);
    set_disk(STATE_OK, LONG_S);
    renamed->name = TEXT("duty");
    adopt(policy, "first");
    policy->receivers[1]->name = TEXT("pager");
    policy->receivers[1]->url = TEXT("http://127.0.0.1:2/");
    adopt(policy, "second");
    set_disk(STATE_CRITICAL, LONG_S);
    ck_assert_int_eq(pager.open_count + boss.open_count, 2);
    ck_assert_str_ne(pager.open[0], boss.open[0]);
}

TEST(a_steady_problem_writes_nothing)
{
    set_disk(STATE_WARNING, 1);
    set_web(STATE_CRITICAL, LONG_S);
    uint64_t index = play.index;
    ck_assert_uint_eq(problem_records_find(&play.feed.machine.problems, "web")->course->impact,
                      IMPACT_DOWN);
    replace_notifier();
    pass_seconds(LONG_S);
    ck_assert_uint_eq(play.index, index);
}

/* The records begin with what the receivers know, and so the recovery has the key of the page. */
TEST(an_incident_stays_open_through_the_upgrade)
{
    played_core()->rules = RULES_PROBLEMS - 1;
    set_web(STATE_CRITICAL, LONG_S);
    ck_assert_uint_eq(play.feed.machine.problems.count, 0);
    played_core()->rules = RULES_PROBLEMS;
    replace_notifier();
    pass_seconds(LONG_S);
    ck_assert_int_eq(pager.attempts, 1);
    set_web(STATE_OK, LONG_S);
    ck_assert_int_eq(pager.open_count, 0);
}

static const struct {
    int64_t received_ms, logged_ms;
    uint32_t fresh_ms;
    int64_t expected_ms;
} waits[] = {
    {990000, 0, 60000, 0},           {970000, 0, 60000, 970000}, {990000, 500000, 60000, 0},
    {500000, 500000, 60000, 500000}, {0, 500000, 60000, 500000}, {0, 0, 60000, 1000000},
    {400000, 0, 86400000, 400000},   {400001, 0, 86400000, 0},   {100, 100, 0, 0},
};

TEST(only_a_long_wait_for_a_passive_result_is_recorded, .rows = COUNT_OF(waits))
{
    ck_assert_int_eq(
        wait_to_record_ms(waits[_i].received_ms, waits[_i].logged_ms, waits[_i].fresh_ms, 1000000),
        waits[_i].expected_ms);
}

SUITE(.setup = begin, .teardown = on_call_end);
