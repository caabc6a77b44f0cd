/* What views make of trouble that the state does not tell: no quorum, an address on two nodes,
 * certificates that end. */
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/results.h"
#include "tests/harness/harness.h"
#include "tests/unit/view_fixture.h"

#include <unistd.h>

enum { DAY_S = 86400 };

/* web has an address with a lease of 3 s, batch has none. */
TEST(without_a_quorum_services_are_not_up)
{
    struct play play;
    play_open_well(&play);
    play_quorum_loss(&play, 500); /* as in every election */
    json_t *json = status_of(&play);
    ck_assert_str_eq(text_at(json, "services", 0, "state"), "ok");
    json_decref(json);
    play_quorum_loss(&play, 60000);
    json = status_of(&play);
    json_t *cluster = json_object_get(json, "cluster");
    ck_assert_str_eq(json_string_value(json_object_get(json, "state")), "critical");
    ck_assert_str_eq(json_string_value(json_object_get(json, "headline")),
                     "No quorum: 1 of 2 services is down, and no service is restarted or moved");
    ck_assert_int_eq(
        json_integer_value(json_object_get(json_object_get(cluster, "quorum"), "needed")), 2);
    ck_assert_str_eq(text_at(json, "problems", 0, "object"), "ephor");
    ck_assert_str_eq(kind_at(json, "problems", 0, "kind"), "no quorum");
    ck_assert_ptr_nonnull(strstr(kind_at(json, "problems", 0, "evidence"),
                                 "c1 reaches 1 of 3 controllers, but 2 are needed; missing: c2 "
                                 "(connection refused), c3 (connection refused)"));
    ck_assert_ptr_nonnull(strstr(kind_at(json, "problems", 0, "next"), "'ephorctl cluster "));
    ck_assert_str_eq(text_at(json, "services", 0, "state"), "critical");
    ck_assert_str_eq(kind_at(json, "services", 0, "kind"), "no quorum");
    ck_assert_ptr_nonnull(
        strstr(text_at(json, "services", 0, "reason"), "clients cannot reach it"));
    ck_assert_str_eq(text_at(json, "services", 1, "state"), "unknown");
    ck_assert_ptr_nonnull(
        strstr(text_at(json, "services", 1, "reason"), "c1 has no recent result"));
    const json_t *vips =
        json_object_get(json_array_get(json_object_get(json, "services"), 0), "vips");
    ck_assert_str_eq(json_string_value(json_object_get(json_array_get(vips, 0), "phase")), "lost");
    json_decref(json);
    ck_assert(page_says(&play, "/", "1 of 3 controllers are reachable, 2 are needed"));
    play_state(&play, true);
    json = status_of(&play);
    ck_assert_str_eq(json_string_value(json_object_get(json, "headline")), "All services are up");
    json_decref(json);
    feed_close(&play.feed);
}

/* A controller that joins knows no members until a leader reaches it. */
TEST(a_controller_behind_a_closed_port_was_not_removed, .rows = 2)
{
    struct play play;
    play_open_well(&play);
    play_quorum_loss(&play, 60000);
    Ephor__Membership *members = play.feed.state->members;
    play.feed.controller = 4;
    members->next_id = 5;
    members->n_members = _i == 0 ? 0 : 3;
    ck_assert_int_eq(quorum_loss_is_removed(&play.feed), _i == 1);
    members->n_members = 3;
    feed_close(&play.feed);
}

TEST(without_a_quorum_old_verdicts_are_not_shown_as_current)
{
    struct result down = {.policy_index = 1, .state = STATE_CRITICAL, .runs = 9};
    struct play play;
    int fd = results_create();
    play_open_well(&play);
    play.feed.results = results_open(fd, true);
    close(fd);
    down.started_wall_ms = INT64_MAX;
    results_write(play.feed.results, 0, &down);
    play_quorum_loss(&play, 60000);
    json_t *json = status_of(&play);
    const json_t *web = json_array_get(json_object_get(json, "services"), 0);
    const json_t *standby = json_array_get(json_object_get(web, "members"), 1);
    const json_t *node = json_array_get(json_object_get(json, "nodes"), 1);
    ck_assert_str_eq(text_at(json, "nodes", 1, "state"), "unknown");
    ck_assert(!json_is_true(json_object_get(node, "reachable")));
    ck_assert_str_eq(json_string_value(json_object_get(standby, "state")), "unknown");
    ck_assert(json_is_false(json_object_get(standby, "fit")));
    ck_assert_ptr_nonnull(
        strstr(json_string_value(json_object_get(standby, "unfit_reason")), "no leader since"));
    ck_assert_str_eq(text_at(json, "checks", 0, "state"), "critical");
    ck_assert_str_eq(text_at(json, "checks", 1, "state"), "unknown");
    json_decref(json);
    ck_assert(page_says(&play, "/services/web", "its state is not known"));
    feed_close(&play.feed);
}

enum { WEB_ON_N1 = 0, BATCH_ON_N2 = 2, ADDRESS = 5, LOST_MS = 60000 };

static void open_leaderless(struct play *play)
{
    int fd = results_create();
    play_open_well(play);
    play->feed.results = results_open(fd, true);
    close(fd);
    play_quorum_loss(play, LOST_MS);
}

static void observe(struct play *play, uint32_t check, enum state state, int64_t age_ms)
{
    struct result result = {.policy_index = 1, .state = (uint8_t)state, .runs = 9};
    result.started_wall_ms = NOW_WALL_MS + play->at_ms + 5000 - age_ms;
    results_write(play->feed.results, check, &result);
}

static void expect_web(struct play *play, const char *state, const char *reason,
                       const char *headline)
{
    json_t *json = status_of(play);
    const char *said = text_at(json, "services", 0, "reason");
    ck_assert_str_eq(text_at(json, "services", 0, "state"), state);
    ck_assert_msg(strstr(said, reason) != NULL, "%s", said);
    said = json_string_value(json_object_get(json, "headline"));
    ck_assert_msg(strstr(said, headline) != NULL, "%s", said);
    json_decref(json);
}

TEST(without_a_quorum_a_kept_address_may_be_up)
{
    struct play play;
    open_leaderless(&play);
    core_vip(play.feed.machine.core, 0)->granted_lease_ms = 0;
    observe(&play, WEB_ON_N1, STATE_OK, LOST_MS + 1000);
    expect_web(&play, "unknown", "no recent result", "the state of 2 services is unknown");
    observe(&play, WEB_ON_N1, STATE_OK, 0);
    expect_web(&play, "warning", "it still works", "the state of 1 service is unknown");
    observe(&play, WEB_ON_N1, STATE_CRITICAL, 0);
    expect_web(&play, "critical", "it is down on n1, and without a leader it cannot move",
               "1 of 2 services is down");
    feed_close(&play.feed);
}

TEST(without_a_quorum_an_address_is_judged_by_its_check)
{
    struct play play;
    open_leaderless(&play);
    observe(&play, WEB_ON_N1, STATE_OK, 0);
    observe(&play, BATCH_ON_N2, STATE_OK, 0);
    observe(&play, ADDRESS, STATE_OK, LOST_MS - 1000); /* during the last lease */
    expect_web(&play, "critical", "expired with its lease", "1 of 2 services is down");
    observe(&play, ADDRESS, STATE_OK, 0);
    expect_web(&play, "warning", "it still works, as checked from c1",
               "No quorum: all services still work, but none would be restarted or moved");
    ck_assert(page_says(&play, "/", "2 of 2 services are up. There is no quorum, so Ephor cannot"));
    ck_assert(!page_says(&play, "/services/web", "expired"));
    observe(&play, ADDRESS, STATE_CRITICAL, 0);
    expect_web(&play, "critical", "192.0.2.100 fails its check", "1 of 2 services is down");
    observe(&play, ADDRESS, STATE_UNKNOWN, 0);
    core_vip(play.feed.machine.core, 0)->granted_lease_ms = 2 * LOST_MS;
    expect_web(&play, "unknown", "c1 cannot see whether its address", "1 service is unknown");
    feed_close(&play.feed);
}

TEST(without_a_quorum_a_critical_finding_is_no_outage)
{
    struct play play;
    struct result result = {.policy_index = 1, .state = STATE_CRITICAL, .serves = true, .runs = 9};
    open_leaderless(&play);
    result.started_wall_ms = NOW_WALL_MS + play.at_ms + 5000;
    results_write(play.feed.results, WEB_ON_N1, &result);
    observe(&play, BATCH_ON_N2, STATE_OK, 0);
    observe(&play, ADDRESS, STATE_OK, 0);
    expect_web(&play, "warning", "it still works", "all services still work");
    feed_close(&play.feed);
}

TEST(without_a_quorum_a_service_can_recover)
{
    struct play play;
    open_leaderless(&play);
    core_service(play.feed.machine.core, 0)->verdict = STATE_CRITICAL;
    observe(&play, WEB_ON_N1, STATE_OK, 0);
    observe(&play, ADDRESS, STATE_OK, 0);
    expect_web(&play, "critical", "it was down when", "1 of 2 services is down");
    core_member(play.feed.machine.core, 0)->verdict = STATE_CRITICAL;
    expect_web(&play, "warning", "it still works", "1 service is unknown");
    feed_close(&play.feed);
}

static void use_promises(struct core *core)
{
    struct vip *vip = core_vip(core, 0);
    vip->promises = PROMISES_USED;
    vip->partners[0] = 1;
    vip->partner_count = 1;
}

TEST(without_a_quorum_a_promised_address_is_not_assumed_to_expire)
{
    struct play play;
    open_leaderless(&play);
    use_promises(play.feed.machine.core);
    observe(&play, WEB_ON_N1, STATE_OK, 0);
    expect_web(&play, "unknown", "c1 cannot see whether its address", "2 services is unknown");
    core_node(play.feed.machine.core, 1)->reach = REACH_DOWN;
    expect_web(&play, "critical", "expired with its lease", "1 of 2 services is down");
    feed_close(&play.feed);
}

static void expect_weak_point(struct play *play, const char *expected)
{
    json_t *json = status_of(play);
    const json_t *points = json_object_get(json_object_get(json, "cluster"), "weak_points");
    const char *text = json_string_value(json_object_get(json_array_get(points, 0), "text"));
    ck_assert_uint_eq(json_array_size(points), expected != NULL);
    ck_assert_pstr_eq(text, expected);
    ck_assert(page_says(play, "/cluster", "Weak point") == (expected != NULL));
    json_decref(json);
}

TEST(a_service_that_would_stay_on_a_dead_node_is_a_weak_point)
{
    struct play play;
    play_open_well(&play);
    struct core *core = play.feed.machine.core;
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->fence_timeout_ms = 1000;
    ck_assert(!page_says(&play, "/cluster", "add a check that runs on the controllers"));
    for (int32_t i = 0; i < core_check_count(core); i++)
        core_check(core, i)->runs_on_node = core_check(core, i)->failover;
    ck_assert(page_says(&play, "/cluster", "batch would wait for a person"));
    ck_assert(page_says(&play, "/cluster", "add a check that runs on the controllers"));
    feed_close(&play.feed);
}

TEST(single_failures_of_ephor_that_would_interrupt_a_service_are_named)
{
    struct play play;
    play_open_well(&play);
    struct core *core = play.feed.machine.core;
    core->rules = core_rules_max;
    for (uint32_t i = 0; i < 3; i++) {
        core->controllers[i] = (struct controller_state){
            .is_member = true, .looks = true, .votes = true, .presence = PRESENCE_THERE};
        text_format(core->controllers[i].name, NAME_SIZE, i == 1 ? "n%u" : "c%u", i + 1);
    }
    ck_assert(page_says(&play, "/cluster", "would wait for a person"));
    for (int32_t i = 0; i < core_node_count(core); i++)
        core_node(core, i)->fence_timeout_ms = 1000;
    expect_weak_point(&play, "a failure of SSH to the holder would interrupt web, because n1 does "
                             "not run a current ephor-node");
    core->controllers[2].presence = PRESENCE_ABSENT;
    core_vip(core, 0)->has_no_promises = true;
    expect_weak_point(&play, "a failure of controller c1, controller n2 or SSH to the holder would "
                             "interrupt web, because promises are switched off");
    use_promises(core);
    expect_weak_point(&play, "a failure of n2 would interrupt web, because the quorum and the "
                             "promises both need that machine");
    core->controllers[2].presence = PRESENCE_THERE;
    expect_weak_point(&play, NULL);
    core->controllers[2].is_member = false; /* a pair */
    expect_weak_point(&play, NULL);
    Ephor__RollCluster hosts = EPHOR__ROLL_CLUSTER__INIT;
    hosts.has_tie_breaker = true;
    play.feed.state->hosts = &hosts;
    expect_weak_point(
        &play, "a hang of the active machine would interrupt web, because the tie-breaker is "
               "strict; 'ephorctl cluster tie-breaker GATEWAY' changes that");
    hosts.uses_beacons = true;
    expect_weak_point(&play, NULL);
    play.feed.state->hosts = NULL;
    feed_close(&play.feed);
}

static void play_holding(struct play *play, const char *node, const char *address)
{
    Ephor__NodeChannel channel = EPHOR__NODE_CHANNEL__INIT;
    char *holding[] = {(char *)(uintptr_t)address};
    channel.node = (char *)(uintptr_t)node;
    channel.up = true;
    channel.holding = holding;
    channel.n_holding = 1;
    play_message(play, EPHOR__MESSAGE__BODY_NODE_CHANNEL, &channel.base);
}

/* Whoever sees it: the nodes themselves, or a controller on their link. */
TEST(an_address_on_two_nodes_is_told_of_its_service)
{
    struct play play;
    play_open_well(&play);
    play_holding(&play, "n1", "192.0.2.100@eth0");
    play_holding(&play, "n2", "192.0.2.10@eth0");
    json_t *json = status_of(&play);
    ck_assert_str_eq(kind_at(json, "services", 0, "kind"), "(null)");
    json_decref(json);
    play_holding(&play, "n2", "192.0.2.100@eth0");
    json = status_of(&play);
    ck_assert_str_eq(json_string_value(json_object_get(json, "state")), "critical");
    ck_assert_str_eq(text_at(json, "problems", 0, "text"), "192.0.2.100 is on n1 and n2");
    ck_assert_str_eq(kind_at(json, "services", 0, "kind"), "address taken");
    ck_assert_str_eq(kind_at(json, "services", 0, "evidence"), "192.0.2.100 is on n1 and n2");
    ck_assert_ptr_nonnull(strstr(kind_at(json, "services", 0, "next"), "only n1 was granted it"));
    json_decref(json);
    ck_assert(page_says(&play, "/services/web", "192.0.2.100 is on n1 and n2"));
    play_holding(&play, "n2", "192.0.2.10@eth0");
    core_check(play.feed.machine.core, 5)->asks_holder = true;
    play_opinion(&play, 5, STATE_CRITICAL, "n1 and n3 both answer for 192.0.2.100");
    json = status_of(&play);
    ck_assert_str_eq(kind_at(json, "services", 0, "kind"), "address taken");
    ck_assert_str_eq(kind_at(json, "services", 0, "evidence"),
                     "n1 and n3 both answer for 192.0.2.100");
    json_decref(json);
    feed_close(&play.feed);
}

TEST(the_end_of_a_certificate_is_a_problem)
{
    static const struct {
        int64_t left_s;
        const char *trouble, *state, *says;
    } cases[] = {
        {31 * DAY_S, "", "ok", "(null)"},
        {30 * DAY_S - 1, "", "warning", "it expires in 29 days: run 'ephorctl cluster renew'"},
        {7 * DAY_S, "", "warning", "it expires in 7 days: run 'ephorctl cluster renew'"},
        {7 * DAY_S - 1, "", "critical", "it expires in 6 days: run 'ephorctl cluster renew'"},
        {100 * DAY_S, "bad", "warning", "the previous one stays in use: bad"},
        {-5, "it expired", "critical", "no links to other controllers: it expired"},
    };
    struct play play;
    play_open_well(&play);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        play_certificates(&play, cases[i].left_s, 0, cases[i].trouble, "");
        json_t *json = status_of(&play);
        ck_assert_str_eq(json_string_value(json_object_get(json, "state")), cases[i].state);
        ck_assert_str_eq(text_at(json, "problems", 0, "text"), cases[i].says);
        json_decref(json);
    }
    feed_close(&play.feed);
}

static const json_t *problem_of(const json_t *json, const char *object)
{
    size_t i;
    const json_t *problem;
    json_array_foreach(json_object_get(json, "problems"), i, problem)
    {
        if (strcmp(json_string_value(json_object_get(problem, "object")), object) == 0)
            return problem;
    }
    ck_abort_msg("there is no problem of %s", object);
    return NULL;
}

static const char *reported_to(const json_t *problem, const char *key)
{
    return json_string_value(json_object_get(json_object_get(problem, "diagnosis"), key));
}

/* c1 warns of that of c2, weeks ahead; when it has ended, c2 is not only "cut off". */
TEST(a_certificate_is_named_by_all_controllers)
{
    struct play play;
    play_open_well(&play);
    play_board(&play);
    text_copy(play.feed.controller_name, sizeof(play.feed.controller_name), "c1");
    play_certificates(&play, 100 * DAY_S, 20 * DAY_S, "", "");
    json_t *json = status_of(&play);
    const json_t *problem = problem_of(json, "certificate of c2");
    ck_assert_str_eq(json_string_value(json_object_get(problem, "text")), "it expires in 20 days");
    ck_assert_str_eq(json_string_value(json_object_get(problem, "state")), "warning");
    ck_assert_str_eq(reported_to(problem, "next"),
                     "on c2, run 'ephorctl cluster renew', then 'systemctl reload ephor'");
    json_decref(json);
    play.feed.machine.core->controllers[1].presence = PRESENCE_ABSENT;
    play_certificates(&play, 100 * DAY_S, -DAY_S, "", "the peer's certificate expired");
    play.feed.state->peers[0]->connected = false;
    json = status_of(&play);
    problem = problem_of(json, "c2");
    ck_assert_str_eq(reported_to(problem, "kind"), "certificate");
    ck_assert_ptr_nonnull(
        strstr(reported_to(problem, "evidence"), "the certificate of c2 ended on"));
    json_decref(json);
    ephor__certificate__free_unpacked(play.feed.state->peers[0]->certificate, NULL);
    play.feed.state->peers[0]->certificate = NULL; /* c1 was restarted since */
    json = status_of(&play);
    ck_assert_ptr_nonnull(strstr(reported_to(problem_of(json, "c2"), "evidence"),
                                 "; no link from c1: the peer's certificate expired"));
    json_decref(json);
    feed_close(&play.feed);
}

/* To start ephord anew would not help. */
TEST(a_quorum_that_certificates_end_is_brought_back_by_renewing)
{
    struct play play;
    play_open_well(&play);
    play_quorum_loss(&play, 60000);
    Ephor__Certificate *own = malloc(sizeof(*own));
    ck_assert_ptr_nonnull(own);
    ephor__certificate__init(own);
    own->expires_s = 1;
    play.feed.state->certificate = own;
    json_t *json = status_of(&play);
    ck_assert_str_eq(kind_at(json, "services", 0, "next"),
                     "certificates have expired: on c1, run 'ephorctl cluster renew', then "
                     "'systemctl reload ephor'");
    json_decref(json);
    feed_close(&play.feed);
}

TEST(a_failed_restart_is_named_until_one_works)
{
    struct play play;
    play_open_well(&play);
    play_opinion(&play, 0, STATE_CRITICAL, "HTTP 502");
    play_opinion(&play, 1, STATE_CRITICAL, "HTTP 502"); /* so that it cannot move */
    ck_assert(play_outcome(&play, RESULT_FAILED));
    lines_clear(play.feed.lines); /* as if thousands of lines had followed */
    json_t *json = status_of(&play);
    ck_assert_str_eq(text_at(json, "problems", 0, "text"),
                     "http fails on n1: HTTP 502; restart: failed: said <b>so</b>");
    ck_assert(
        text_starts_with(kind_at(json, "problems", 0, "next"), "fix what the failed command"));
    json_decref(json);
    while (play_outcome(&play, RESULT_DONE))
        continue;
    play_opinion(&play, 0, STATE_OK, "fine");
    play.at_ms += 60000;
    play_opinion(&play, 0, STATE_WARNING, "slow");
    ck_assert(page_says(&play, "/", "http warns on n1: slow"));
    ck_assert(!page_says(&play, "/", "slow; restart: failed"));
    feed_close(&play.feed);
}

TEST(a_node_without_ssh_is_a_warning_in_all_tables)
{
    struct play play;
    play_open_well(&play);
    play_reach(&play, "n3", false, "connection refused");
    json_t *json = status_of(&play);
    const json_t *counts = json_object_get(json_object_get(json, "summary"), "nodes");
    ck_assert_str_eq(text_at(json, "problems", 0, "object"), "n3");
    ck_assert_str_eq(text_at(json, "problems", 0, "state"), "warning");
    ck_assert_str_eq(text_at(json, "nodes", 2, "state"), "warning");
    ck_assert_int_eq(json_integer_value(json_object_get(counts, "warning")), 1);
    json_decref(json);
    ck_assert(page_says(&play, "/nodes", "state warning"));
    ck_assert(page_says(&play, "/nodes/n3", "n3 <span class=\"state warning"));
    feed_close(&play.feed);
}

static const struct {
    const char *advice;
    bool can_take_over, risks_data, is_disk_full, has_no_vote;
} remedies[] = {
    {"'ephorctl cluster recover'", .can_take_over = false},
    {"'ephorctl cluster takeover' here", .can_take_over = true},
    {"'ephorctl cluster takeover' here", .can_take_over = true, .has_no_vote = true},
    {"takeover' here, which moves no service with data", .can_take_over = true, .risks_data = true},
    {"free some space", .can_take_over = true, .is_disk_full = true},
};

TEST(without_a_leader_the_advice_fits_the_state, .rows = COUNT_OF(remedies))
{
    struct play play;
    struct quorum_loss loss;
    struct diagnosis d;
    open_leaderless(&play);
    Ephor__FeedState *state = play.feed.state;
    state->can_take_over = remedies[_i].can_take_over;
    state->takeover_risks_data = remedies[_i].risks_data;
    play.feed.is_storage_ok = !remedies[_i].is_disk_full;
    for (size_t i = 0; i < 2 && remedies[_i].has_no_vote; i++)
        state->members->members[i]->kind = EPHOR__MEMBER_KIND__LEARNER;
    quorum_loss_read(&play.feed, &loss);
    quorum_loss_diagnose(&play.feed, &loss, &d);
    ck_assert_msg(strstr(d.next, remedies[_i].advice) != NULL, "%s", d.next);
    feed_close(&play.feed);
}

TEST(a_controller_that_waits_to_join_was_not_removed)
{
    struct play play;
    open_leaderless(&play);
    play.feed.state->members->next_id = 2;
    play.feed.state->members->n_members = 0;
    ck_assert(!quorum_loss_is_removed(&play.feed));
    play.feed.state->members->n_members = 3;
    feed_close(&play.feed);
}

TEST(a_controller_that_does_not_join_is_shown_after_a_while)
{
    struct play play;
    play_open_well(&play);
    play_certificates(&play, 999L * DAY_S, 0, "", "");
    Ephor__FeedState *state = play.feed.state;
    play.feed.state = NULL;
    state->members->members[1]->kind = EPHOR__MEMBER_KIND__LEARNER;
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_STATE, &state->base);
    ephor__feed_state__free_unpacked(state, NULL);
    ck_assert(!page_says(&play, "/", "it has not joined yet"));
    play.feed.unjoined_ms -= 60000;
    ck_assert(page_says(&play, "/", "it has not joined yet"));
    feed_close(&play.feed);
}

TEST(without_a_leader_a_fresh_result_ends_an_old_problem)
{
    enum { STANDBY = 1 };
    struct play play;
    open_leaderless(&play);
    play_opinion(&play, STANDBY, STATE_CRITICAL, "HTTP 502");
    json_t *before = status_of(&play);
    observe(&play, STANDBY, STATE_OK, 0);
    json_t *after = status_of(&play);
    ck_assert_uint_eq(json_array_size(json_object_get(after, "problems")) + 1,
                      json_array_size(json_object_get(before, "problems")));
    json_decref(before);
    json_decref(after);
    feed_close(&play.feed);
}

static void play_login(struct play *play, uint32_t seat, uint32_t weight)
{
    char node[] = "n2", error[] = "check PermitRootLogin";
    Ephor__FreshLogin result = EPHOR__FRESH_LOGIN__INIT;
    result.controller = seat;
    result.node = node;
    result.weight = weight;
    if (weight > 0)
        result.error = error;
    play_fact(play, FACT_OF(FRESH_LOGIN, fresh_login, &result));
}

TEST(a_confirmed_failure_of_new_logins_lasts_until_one_works, .rows = 2)
{
    const char *text = "a new SSH login from c1 and c2 fails: check PermitRootLogin";
    struct play play;
    struct machine *machine = &play.feed.machine, copy;
    Ephor__Reach reach = EPHOR__REACH__INIT;
    struct errbuf e;
    size_t size;
    play_open_well(&play);
    play_board(&play);
    machine->core->rules = RULES_ALONE;
    play_login(&play, 1, 1);
    ck_assert(!page_says(&play, "/", "a new SSH login"));
    play_login(&play, 2, 1);
    reach.controller = 2;
    reach.node = core_node(machine->core, 1)->name;
    reach.reachable = reach.fresh_login_fails = true;
    play_fact(&play, FACT_OF(REACH, reach, &reach));
    ck_assert(page_says(&play, "/", text));

    uint8_t *snapshot = machine_snapshot(machine, &size);
    machine_init(&copy);
    ck_assert_int_eq(machine_restore(&copy, machine->index, 1, snapshot, size, &e), ERR_OK);
    ck_assert_uint_eq(copy.logins.count, 2);
    machine_close(&copy);
    free(snapshot);

    reach.fresh_login_fails = false; /* The actor has restarted. */
    if (_i == 0)
        play_fact(&play, FACT_OF(REACH, reach, &reach));
    else
        play_login(&play, 2, 0);
    ck_assert(!page_says(&play, "/", "a new SSH login"));
    feed_close(&play.feed);
}

/* The stage has three nodes, so a snapshot fills the list with copies of one failure. */
TEST(the_limit_of_failed_logins_is_a_problem, .rows = 2)
{
    char nodes[][3] = {"n1", "n2", "n3"}, error[] = "denied", text[64];
    size_t limit = _i == 0 ? LOGIN_MONITORED_MAX : LOGIN_RESULTS_MAX;
    Ephor__FreshLogin result = EPHOR__FRESH_LOGIN__INIT, *earlier[LOGIN_RESULTS_MAX];
    struct play play;
    play_open_well(&play);
    play.feed.machine.core->rules = RULES_ALONE;
    result.controller = 1;
    result.node = nodes[0];
    result.error = error;
    result.weight = LOGIN_WEIGHT_SURE;
    result.has_duty = _i == 1;
    for (size_t i = 0; i < limit; i++)
        earlier[i] = &result;
    login_results_restore(&play.feed.machine.logins,
                          &(Ephor__Snapshot){.fresh_logins = earlier, .n_fresh_logins = limit - 1});
    text_format(text, sizeof(text), "the limit of %zu is reached", limit);
    ck_assert(!page_says(&play, "/", text));
    for (int i = 1; i < COUNT_OF(nodes); i++) {
        result.node = nodes[i];
        play_fact(&play, FACT_OF(FRESH_LOGIN, fresh_login, &result));
    }
    ck_assert_uint_eq(play.feed.machine.logins.count, limit);
    ck_assert(page_says(&play, "/", text));
    feed_close(&play.feed);
}
