/* What people and programs learn of a service that an operator stops and starts. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/machine/plan_facts.h"
#include "orchestrator/quorum/pair/repair_rule.h"
#include "orchestrator/simulation/failure_outcome.h"
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/api/balancer_state.h"
#include "orchestrator/status/public/public_status.h"
#include "orchestrator/status/view/stops.h"
#include "tests/problems/on_call.h"

enum { WEB, N1 = 0, ORDERS_MAX = 20 };

static struct view view;

static void plan(void)
{
    for (struct plan_draft *draft; (draft = plan_facts_draft(played_core())) != NULL; free(draft))
        play_fact(&play, FACT_OF(STEPS, steps, &draft->message));
}

static void carry_out(enum order_result result)
{
    plan();
    for (int i = 0; i < ORDERS_MAX && play_outcome(&play, result); i++)
        plan();
}

static void report(uint32_t check, enum state state)
{
    play_opinion(&play, check, state, state == STATE_OK ? "fine" : "refused");
    plan();
}

static void ask(Ephor__Verb verb)
{
    play_request(&play, verb, "web", "");
    ck_assert_msg(play.feed.effects->is_accepted, "%s", play.feed.effects->reply);
    plan();
}

static const struct view *look(void)
{
    view_close(&view);
    play_state(&play, true);
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    return &view;
}

static enum stop_stage stage(void)
{
    return stop_request_stage(played_core(), core_service(played_core(), WEB));
}

static void stop(void)
{
    ask(EPHOR__VERB__STOP_SERVICE);
    carry_out(RESULT_DONE);
    report(WEB_ON_N1, STATE_CRITICAL);
    report(ADDRESS, STATE_CRITICAL);
    ck_assert_int_eq(stage(), STOP_STAGE_STOPPED);
}

static bool has_incident(void)
{
    return play.feed.machine.timeline.statuses[WEB].has_incident;
}

static void expect_calm(void)
{
    ck_assert_msg(look()->problem_count == 0, "%s", view.headline);
    ck_assert(!has_incident());
    ck_assert_int_eq(pager.attempts, 0);
}

/* web runs on n1 alone, and has commands that start and stop it. */
static void setup(void)
{
    Ephor__Policy *policy = on_call_policy();
    policy->services[WEB]->run = EPHOR__RUN_MODE__ACTIVE_ONLY;
    policy->services[WEB]->start = policy->services[1]->start;
    policy->services[WEB]->stop = policy->services[1]->stop;
    on_call_begin();
    report(WEB_ON_N2, STATE_CRITICAL);
    report(BATCH_ON_N3, STATE_CRITICAL);
    carry_out(RESULT_DONE);
    pass_seconds(NOTIFIED_S);
    pager = boss = (struct inbox){0};
    ck_assert_str_eq(look()->headline, "All services are up");
}

static void teardown(void)
{
    view_close(&view);
    on_call_end();
}

SUITE(.setup = setup, .teardown = teardown);

TEST(a_stop_and_a_start_raise_no_alarm)
{
    ask(EPHOR__VERB__STOP_SERVICE);
    ck_assert_int_eq(stage(), STOP_STAGE_STOPPING);
    expect_calm();
    stop();
    pass_seconds(ESCALATION_S);
    restore_from_snapshot();
    expect_calm();
    ck_assert_str_eq(view.headline, "web is stopped on request; 1 other is up");
    ask(EPHOR__VERB__START_SERVICE);
    expect_calm();
    carry_out(RESULT_DONE);
    report(WEB_ON_N1, STATE_OK);
    expect_calm(); /* The check of the address still fails. */
    report(ADDRESS, STATE_OK);
    expect_calm();
    ck_assert_str_eq(view.headline, "All services are up");
}

TEST(an_address_that_stays_silent_after_the_start_is_a_problem)
{
    stop();
    ask(EPHOR__VERB__START_SERVICE);
    carry_out(RESULT_DONE);
    report(WEB_ON_N1, STATE_OK);
    ck_assert_int_le(core_next_deadline(played_core()), play.at_ms + ANNOUNCED_MS);
    play.at_ms += ANNOUNCED_MS;
    report(PING_OF_N1, STATE_OK);
    ck_assert_int_eq(look()->state, STATE_CRITICAL);
}

TEST(a_failed_stop_is_notified_also_while_a_standby_is_in_maintenance, .rows = 2)
{
    if (_i == 1)
        play_request(&play, EPHOR__VERB__MAINTENANCE_ON, "", "n2");
    ask(EPHOR__VERB__STOP_SERVICE);
    ck_assert(play_outcome(&play, RESULT_FAILED));
    plan();
    ck_assert_int_eq(stage(), STOP_STAGE_STUCK);
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(pager.problems, 1);
    ASSERT_CONTAINS(pager.details, "its stop has failed, so it may still run on n1");
    ASSERT_CONTAINS(pager.details, "said <b>so</b>");
}

TEST(a_failed_start_is_notified_and_is_an_incident)
{
    stop();
    pass_seconds(ESCALATION_S);
    ask(EPHOR__VERB__START_SERVICE);
    ck_assert(play_outcome(&play, RESULT_FAILED));
    plan();
    ck_assert(has_incident());
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(pager.problems, 1);
    ASSERT_CONTAINS(pager.title, "web");
}

TEST(a_stop_ends_an_outage_without_claiming_a_recovery)
{
    report(WEB_ON_N1, STATE_CRITICAL);
    pass_seconds(NOTIFIED_S);
    ck_assert(has_incident() && pager.problems == 1);
    stop();
    pass_seconds(ESCALATION_S);
    ck_assert(!has_incident());
    ck_assert_int_eq(pager.recoveries, 1);
    ASSERT_CONTAINS(pager.title, "is stopped on request");
    ASSERT_CONTAINS(pager.title, "[CLOSED]");
}

TEST(the_api_names_the_author_and_the_reason)
{
    struct buf out;
    stop();
    buf_init(&out, 1 << 16);
    api_service(look(), WEB, &out);
    ASSERT_CONTAINS(buf_string(&out), "\"stop\":{\"stage\":\"stopped\",\"text\":\"stopped by ");
    ASSERT_CONTAINS(buf_string(&out), "\"with\":null");
    ASSERT_CONTAINS(buf_string(&out), "\"phase\":\"unused\"");
    buf_close(&out);
}

TEST(the_gap_of_a_drain_is_planned_also_while_the_target_starts)
{
    const struct service *web = core_service(played_core(), WEB);
    play_request(&play, EPHOR__VERB__MAINTENANCE_ON, "", "n1");
    carry_out(RESULT_DONE);
    const struct service_status *last = &play.feed.machine.timeline.statuses[WEB];
    ck_assert(ledger_is_moving(web) && core_member(played_core(), web->active)->node != N1);
    ck_assert(last->state == STATE_CRITICAL && last->is_planned);
}

TEST(its_time_is_planned_and_customers_see_maintenance)
{
    static struct public_status status;
    Ephor__PublicService service = EPHOR__PUBLIC_SERVICE__INIT, *services[] = {&service};
    Ephor__PublicPage page = EPHOR__PUBLIC_PAGE__INIT;
    service.service = TEXT("web");
    page.services = services;
    page.n_services = 1;
    stop();
    const struct service_status *last = &play.feed.machine.timeline.statuses[WEB];
    ck_assert(last->state == STATE_CRITICAL && last->is_planned);
    play.feed.machine.policy->public_page = &page;
    public_status_read(&status, look()->feed, NULL, now_wall_ms());
    play.feed.machine.policy->public_page = NULL;
    ck_assert_int_eq(status.services[0].state, PUBLIC_MAINTENANCE);
}

TEST(load_balancers_send_no_clients_although_its_checks_still_pass)
{
    char why[LINE_SIZE];
    ask(EPHOR__VERB__STOP_SERVICE);
    ck_assert_int_eq(balancer_state_of_member(played_core(), "web", "n1", why), BALANCER_DRAIN);
    carry_out(RESULT_DONE);
    ck_assert_int_eq(balancer_state_of_member(played_core(), "web", "n1", why),
                     BALANCER_MAINTENANCE);
    ck_assert_int_eq(balancer_state_of_service(played_core(), "web", why), BALANCER_MAINTENANCE);
    ASSERT_CONTAINS(why, "stopped by <root>");
}

TEST(a_loss_of_the_quorum_does_not_make_it_a_problem)
{
    stop();
    play_quorum_loss(&play, 60000);
    view_close(&view);
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    ck_assert(view.loss.is_lost);
    ck_assert_int_eq(view_service_state(&view, WEB), STATE_OK);
}

/* The leader was lost before it could plan the first step. */
TEST(a_pair_without_a_leader_repairs_nothing_of_it, .rows = 2)
{
    const struct own_restarts own = {.tries = 0};
    if (_i == 1)
        play_request(&play, EPHOR__VERB__STOP_SERVICE, "web", "");
    const struct keeper keeper = {played_core(), played_core(), 1, true, play.at_ms};
    ck_assert_int_eq(repair_may_restore(&keeper, 0), _i == 0);
    ck_assert_int_eq(repair_may_restart(&keeper, WEB_ON_N1, 0, &own), _i == 0);
}

TEST(the_failure_analysis_blames_no_setting)
{
    static struct effects scratch;
    const struct failure_scenario scenario = {.failures = {{FAILURE_NODE, N1}}, .count = 1};
    struct failure_outcome outcomes[2] = {0};
    stop();
    void *block = calloc(1, core_size(&played_core()->shape));
    failure_play(core_copy(block, played_core()), &scenario, &scratch, outcomes);
    free(block);
    ck_assert_int_eq(outcomes[WEB].rule, RULE_STOPPED);
    ck_assert_int_eq(outcomes[WEB].setting, BLAME_NONE);
}
