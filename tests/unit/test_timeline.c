/* What happened to services is the same on every controller: availability, moves and incidents.
 * Each controller has an archive with a file of its own. The clock is that of the facts. */
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/archive/archive_memory.h"
#include "orchestrator/status/archive/tallies.h"
#include "orchestrator/status/notify/notify_moves.h"
#include "orchestrator/status/view/incidents.h"
#include "tests/harness/harness.h"
#include "tests/unit/view_fixture.h"

#include <unistd.h>

enum { WEB_ON_N1, WEB_ON_N2, BATCH_ON_N2, BATCH_ON_N3, PING_OF_N1, WEB_IP };
enum { MINUTE_MS = 60000, LEASE_MS = 3000 };

struct controller {
    struct archive *archive; /* NULL: it is off */
    struct archive_file file;
    char dir[32];
};

static struct play play;
static struct controller stays, returns;
static struct controller *const controllers[] = {&stays, &returns};
static struct errbuf e;
static int64_t begin_ms;

static int64_t now_ms(void)
{
    return NOW_WALL_MS + play.at_ms;
}

static void save(struct controller *c)
{
    save_times(c->archive);
    ck_assert_msg(archive_file_write(&c->file, c->archive->batch, &e) == ERR_OK, "%s", e.text);
    batch_free(c->archive->batch);
    c->archive->batch = batch_new();
}

static void start(struct controller *c)
{
    struct archive *loaded = archive_new();
    ck_assert_msg(archive_file_load(&c->file, loaded, now_ms(), &e) == ERR_OK, "%s", e.text);
    c->archive = archive_new();
    archive_restore(c->archive, loaded);
    archive_free(loaded);
    c->archive->batch = batch_new();
}

static void stop(struct controller *c)
{
    save(c);
    archive_free(c->archive);
    c->archive = NULL;
}

/* The controllers that run apply the last fact. */
static void follow(void)
{
    for (size_t i = 0; i < 2; i++)
        archive_take_fact(controllers[i]->archive, &play.feed.machine, play.feed.effects, now_ms(),
                          now_ms());
}

static void pass_with(const struct machine *machine, int64_t ms)
{
    for (int64_t end_ms = play.at_ms + ms; play.at_ms < end_ms;) {
        play.at_ms += 1000;
        for (size_t i = 0; i < 2; i++)
            archive_look(controllers[i]->archive, machine, NULL, now_ms());
    }
}

static void pass(int64_t ms)
{
    pass_with(&play.feed.machine, ms);
}

static void report_presence(uint32_t seat, bool is_there, int64_t led_until_ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    presence.controller = seat;
    presence.there = is_there;
    presence.run = 1;
    presence.rules = core_rules_max;
    presence.led_until_wall_ms = led_until_ms;
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    play_fact(&play, &fact);
    follow();
}

/* The controller in `seat` says when it lost the previous leader; the other ones have restarted. */
static void elect(uint32_t seat, int64_t led_until_ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    leader.controller = 1;
    leader.name = (char *)(uintptr_t)"c1";
    fact.body_case = EPHOR__FACT__BODY_LEADER;
    fact.leader = &leader;
    play.elections++;
    play_fact(&play, &fact);
    follow();
    for (uint32_t i = 1; i <= 3; i++)
        report_presence(i, true, i == seat ? led_until_ms : 0);
}

/* Sets the verdict of a check; controller 2 repeats what controller 1 says. */
static void judge(uint32_t check, enum state state)
{
    play_opinion(&play, check, (int)state, "so");
    follow();
    play.controller = 2;
    play_opinion(&play, check, (int)state, "so");
    play.controller = 0;
    follow();
    ck_assert_int_eq(core_check(play.feed.machine.core, (int32_t)check)->verdict, state);
}

static void break_web_for(int64_t ms)
{
    judge(WEB_IP, STATE_CRITICAL);
    pass(ms);
    judge(WEB_IP, STATE_OK);
}

static void plan(const char *object, int64_t in_ms, int64_t for_ms)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__SilenceRequest m = EPHOR__SILENCE_REQUEST__INIT;
    m.kind = EPHOR__SILENCE_KIND__DOWNTIME;
    m.object = (char *)(uintptr_t)object;
    m.author = m.reason = (char *)(uintptr_t)"root";
    m.from_wall_ms = now_ms() + in_ms;
    m.for_ms = for_ms;
    fact.body_case = EPHOR__FACT__BODY_SILENCE_REQUEST;
    fact.silence_request = &m;
    play_fact(&play, &fact);
    ck_assert_msg(play.feed.effects->is_accepted, "%s", play.feed.effects->reply);
    follow();
}

/* The status process begins again, with nothing but a snapshot. */
static void restore_snapshot(void)
{
    struct machine *machine = &play.feed.machine;
    size_t size, size_again;
    uint64_t term = machine->term;
    uint8_t *bytes = machine_snapshot(machine, &size);
    feed_close(&play.feed);
    ck_assert_int_eq(feed_init(&play.feed), ERR_OK);
    feed_begin(&play.feed);
    Ephor__FeedSnapshot m = EPHOR__FEED_SNAPSHOT__INIT;
    m.index = play.index;
    m.term = term;
    m.snapshot = ephor__snapshot__unpack(NULL, size, bytes);
    play_message(&play, EPHOR__MESSAGE__BODY_FEED_SNAPSHOT, &m.base);
    play_state(&play, true);
    ephor__snapshot__free_unpacked(m.snapshot, NULL);
    uint8_t *again = machine_snapshot(machine, &size_again);
    ck_assert_uint_eq(size_again, size);
    ck_assert_mem_eq(again, bytes, size);
    free(again);
    free(bytes);
}

static void come_back(void)
{
    restore_snapshot();
    start(&returns);
    report_presence(3, true, 0);
    pass(MINUTE_MS);
}

static struct tally tally_of(struct controller *c, const char *service)
{
    struct archive_ask ask = {.question = ARCHIVE_TALLIES, .tallies.name_count = 1};
    struct buf out;
    save(c);
    text_copy(ask.tallies.names[0], NAME_SIZE, service);
    tallies_ask_period(&ask, begin_ms, now_ms());
    buf_init(&out, 1 << 20);
    ck_assert_msg(archive_file_ask(&c->file, &ask, &out, &e) == ERR_OK, "%s", e.text);
    struct tally tally = tallies_row((const void *)out.data, 0)->periods[0];
    buf_close(&out);
    return tally;
}

struct expected {
    uint32_t outages;
    int64_t down_ms, planned_ms, unknown_ms;
};

static void assert_tally(struct controller *c, const char *service, struct expected expected)
{
    struct tally t = tally_of(c, service);
    ck_assert_uint_eq(t.outages, expected.outages);
    ck_assert_int_eq(tally_down_ms(&t) - t.shares.planned_ms, expected.down_ms);
    ck_assert_int_eq(t.shares.planned_ms, expected.planned_ms);
    ck_assert_int_eq(now_ms() - begin_ms - tally_up_ms(&t) - tally_down_ms(&t),
                     expected.unknown_ms);
}

static void assert_everywhere(const char *service, struct expected expected)
{
    assert_tally(&stays, service, expected);
    assert_tally(&returns, service, expected);
}

static void open_cluster(void)
{
    static const struct archive_limits limits = {
        .keep_ms = INT64_C(400) * 86400000, .keep_results_ms = 86400000, .size_max = 16 << 20};
    char damage[ERR_TEXT_SIZE];
    play_open_well(&play);
    play_board(&play);
    for (uint32_t seat = 1; seat <= 3; seat++)
        report_presence(seat, true, 0);
    for (uint32_t check = 0; check <= WEB_IP; check++)
        judge(check, STATE_OK);
    ck_assert_uint_ge(play.feed.machine.core->rules, RULES_TIMELINE);
    for (size_t i = 0; i < 2; i++) {
        struct controller *c = controllers[i];
        text_copy(c->dir, sizeof(c->dir), P_tmpdir "/ephor-timeline-XXXXXX");
        ck_assert_ptr_nonnull(mkdtemp(c->dir));
        ck_assert_int_eq(archive_file_open(&c->file, c->dir, &limits, damage, &e), ERR_OK);
        start(c);
    }
    pass(MINUTE_MS);
    begin_ms = now_ms();
}

static void close_cluster(void)
{
    for (size_t i = 0; i < 2; i++) {
        struct controller *c = controllers[i];
        archive_free(c->archive);
        archive_file_close(&c->file);
        unlink(c->file.path);
        ck_assert_int_eq(rmdir(c->dir), 0);
        c->archive = NULL;
    }
    feed_close(&play.feed);
}

/* ---------------------------------------------------------------- availability */

/* The short absence is one that the archive would bridge. */
static const int64_t absences_ms[] = {1000, INT64_C(20) * MINUTE_MS};

TEST(an_outage_counts_on_a_controller_that_was_off, .rows = 2)
{
    int32_t web = core_find_service(play.feed.machine.core, "web");
    stop(&returns);
    pass(absences_ms[_i]);
    break_web_for(3000);
    pass(absences_ms[_i]);
    come_back();
    assert_everywhere("web", (struct expected){.outages = 1, .down_ms = 3000});
    assert_everywhere("batch", (struct expected){.outages = 0});
    stop(&returns);
    start(&returns);
    pass(2000);
    ck_assert_double_eq(archive_uptime(returns.archive, ARCHIVE_SERVICE, web, ARCHIVE_DAY),
                        archive_uptime(stays.archive, ARCHIVE_SERVICE, web, ARCHIVE_DAY));
}

/* Two of the three controllers report it. */
static void agree(uint32_t check, Ephor__OpinionChange change)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__OpinionChange *changes[] = {&change};
    change.check = check;
    opinions.policy_index = play.feed.machine.policy_index;
    opinions.changes = changes;
    opinions.n_changes = 1;
    fact.body_case = EPHOR__FACT__BODY_OPINIONS;
    fact.opinions = &opinions;
    for (opinions.controller = 1; opinions.controller <= 2; opinions.controller++) {
        play_fact(&play, &fact);
        follow();
    }
}

static void fail_partly(uint32_t percent)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    change.failing_percent = percent;
    agree(WEB_ON_N1, change);
}

TEST(a_share_of_failures_lowers_the_uptime, .rows = 2)
{
    int32_t web = core_find_service(play.feed.machine.core, "web");
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    if (_i == 1)
        plan("web", 0, INT64_C(10) * MINUTE_MS);
    stop(&returns);
    fail_partly(30);
    pass(100000);
    fail_partly(10);
    pass(100000);
    fail_partly(0);
    come_back();
    assert_everywhere("web", _i == 0 ? (struct expected){.down_ms = 40000}
                                     : (struct expected){.planned_ms = 40000});
    stop(&returns);
    start(&returns);
    pass(2000);
    double uptime = archive_uptime(stays.archive, ARCHIVE_SERVICE, web, ARCHIVE_DAY);
    ck_assert_double_lt(uptime, 0.9);
    ck_assert_double_eq(archive_uptime(returns.archive, ARCHIVE_SERVICE, web, ARCHIVE_DAY), uptime);
}

TEST(an_outage_counts_from_its_first_result_to_its_last)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    pass(MINUTE_MS);
    change.state = EPHOR__STATE__STATE_CRITICAL;
    change.age_ms = 16000;
    agree(WEB_ON_N1, change);
    pass(10000);
    change.state = EPHOR__STATE__STATE_OK;
    change.age_ms = 3000;
    agree(WEB_ON_N1, change);
    pass(MINUTE_MS);
    assert_everywhere("web", (struct expected){.down_ms = 23000, .outages = 1});
}

TEST(a_blip_counts_if_most_controllers_have_seen_it)
{
    Ephor__OpinionChange doubt = EPHOR__OPINION_CHANGE__INIT, end = EPHOR__OPINION_CHANGE__INIT;
    struct check *check = core_check(play.feed.machine.core, WEB_ON_N1);
    check->is_request = true;
    pass(MINUTE_MS);
    doubt.suspect = EPHOR__STATE__STATE_CRITICAL;
    doubt.attempts = 1;
    end.blip_ms = 3000;
    end.age_ms = 1000;
    agree(WEB_ON_N1, doubt);
    ck_assert_int_eq(check->verdict, STATE_OK);
    agree(WEB_ON_N1, end);
    pass(MINUTE_MS);
    agree(WEB_ON_N1, end);
    pass(MINUTE_MS);
    assert_everywhere("web", (struct expected){.down_ms = 2000, .outages = 1});
}

TEST(missing_results_do_not_divide_an_outage)
{
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    judge(WEB_ON_N1, STATE_CRITICAL);
    pass(10000);
    judge(WEB_ON_N1, STATE_UNKNOWN);
    pass(2000);
    judge(WEB_ON_N1, STATE_CRITICAL);
    pass(10000);
    assert_everywhere("web", (struct expected){.down_ms = 20000, .unknown_ms = 2000, .outages = 1});
}

TEST(a_failing_check_that_has_never_passed_shows_no_uptime)
{
    core_check(play.feed.machine.core, WEB_ON_N1)->probation = PROBATION_CHANGED;
    judge(WEB_ON_N1, STATE_CRITICAL);
    pass(10000);
    assert_everywhere("web", (struct expected){.unknown_ms = 10000});
}

TEST(an_expiring_certificate_is_no_outage)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    change.state = EPHOR__STATE__STATE_WARNING;
    change.urgent = true;
    agree(WEB_ON_N1, change);
    agree(WEB_IP, change);
    ck_assert_int_eq(core_check(play.feed.machine.core, WEB_IP)->verdict, STATE_CRITICAL);
    pass(MINUTE_MS);
    assert_everywhere("web", (struct expected){.outages = 0});
}

TEST(a_silent_node_loses_uptime)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    change.state = EPHOR__STATE__STATE_CRITICAL;
    change.cause = EPHOR__CAUSE__CAUSE_SILENT;
    core_check(play.feed.machine.core, PING_OF_N1)->failover = false;
    memset(core_node(play.feed.machine.core, 0)->reach_by, REACH_DOWN, CONTROLLERS_MAX);
    agree(PING_OF_N1, change);
    pass(MINUTE_MS);
    ck_assert_double_lt(archive_uptime(stays.archive, ARCHIVE_NODE, 0, ARCHIVE_DAY), 0.6);
}

/* The feed of a controller that returns has a leader before it has the newest entries. */
TEST(a_gap_is_not_filled_from_an_old_state)
{
    struct machine old;
    size_t size;
    uint8_t *bytes = machine_snapshot(&play.feed.machine, &size);
    machine_init(&old);
    ck_assert_int_eq(machine_restore(&old, play.index, 1, bytes, size, &e), ERR_OK);
    stop(&returns);
    break_web_for(MINUTE_MS);
    pass(MINUTE_MS);
    start(&returns);
    for (int i = 0; i < 3; i++) {
        play.at_ms += 1000;
        archive_look(returns.archive, &old, NULL, now_ms());
    }
    report_presence(3, true, 0);
    pass(MINUTE_MS);
    assert_everywhere("web", (struct expected){.outages = 1, .down_ms = MINUTE_MS});
    machine_close(&old);
    free(bytes);
}

TEST(a_new_controller_gets_the_history_of_services)
{
    archive_free(returns.archive); /* It has saved nothing. */
    returns.archive = NULL;
    break_web_for(MINUTE_MS);
    pass(MINUTE_MS);
    come_back();
    assert_everywhere("web", (struct expected){.outages = 1, .down_ms = MINUTE_MS});
}

TEST(time_before_the_timeline_is_not_known)
{
    stop(&returns);
    for (int i = 0; i < TIMELINE_MAX / 2 + 10; i++) {
        break_web_for(1000);
        pass(1000);
    }
    come_back();
    int64_t missing_ms = play.feed.machine.timeline.complete_from_wall_ms - begin_ms;
    struct tally t = tally_of(&returns, "web");
    ck_assert_int_gt(missing_ms, 0);
    ck_assert_int_eq(tally_up_ms(&t) + tally_down_ms(&t), now_ms() - begin_ms - missing_ms);
    ck_assert_int_eq(tally_down_ms(&t), INT64_C(1000) * t.outages);
    assert_tally(&returns, "batch", (struct expected){.unknown_ms = missing_ms});
}

static const struct {
    const char *object;
    int64_t planned_ms;
} downtimes[] = {{"web", MINUTE_MS}, {"n1", MINUTE_MS}, {"web/n1", MINUTE_MS}, {"n2", 0}};

/* No entry marks the beginning or the end of the downtime, and the outage outlasts both. */
TEST(only_the_time_within_a_downtime_is_planned, .rows = 4)
{
    int64_t planned_ms = downtimes[_i].planned_ms;
    stop(&returns);
    plan(downtimes[_i].object, 20500, MINUTE_MS);
    break_web_for(INT64_C(2) * MINUTE_MS);
    come_back();
    assert_everywhere("web", (struct expected){.outages = 1,
                                               .down_ms = INT64_C(2) * MINUTE_MS - planned_ms,
                                               .planned_ms = planned_ms});
}

TEST(leased_addresses_are_down_without_a_leader, .rows = 2)
{
    bool is_planned = _i == 1;
    int64_t down_ms = MINUTE_MS - LEASE_MS;
    stop(&returns);
    if (is_planned)
        plan("web", 0, INT64_C(10) * MINUTE_MS);
    pass(MINUTE_MS);
    int64_t lost_ms = now_ms();
    pass_with(NULL, MINUTE_MS);
    elect(2, lost_ms);
    come_back();
    assert_everywhere("web", is_planned ? (struct expected){.planned_ms = down_ms}
                                        : (struct expected){.outages = 1, .down_ms = down_ms});
    assert_everywhere("batch", (struct expected){.unknown_ms = MINUTE_MS});
}

TEST(addresses_last_for_the_lease_of_an_orderly_stop)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    presence.controller = 3;
    presence.there = presence.stopping = true;
    presence.run = 1;
    presence.rules = core_rules_max;
    presence.stop_lease_ms = 5 * MINUTE_MS;
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    stop(&returns);
    play_fact(&play, &fact);
    pass(MINUTE_MS);
    int64_t lost_ms = now_ms();
    pass_with(NULL, MINUTE_MS);
    elect(2, lost_ms);
    come_back();
    assert_everywhere("web", (struct expected){.outages = 0});
}

/* All controllers were off, or the only one that kept running had been cut off long before. */
TEST(time_without_a_witness_is_not_known, .rows = 2)
{
    report_presence(3, false, 0);
    pass_with(NULL, MINUTE_MS);
    elect(3, _i == 0 ? 0 : begin_ms);
    pass(MINUTE_MS);
    assert_everywhere("web", (struct expected){.unknown_ms = MINUTE_MS});
}

TEST(a_quick_election_interrupts_nothing)
{
    stop(&returns);
    pass(MINUTE_MS);
    int64_t lost_ms = now_ms();
    pass_with(NULL, 1000);
    elect(2, lost_ms);
    come_back();
    assert_everywhere("web", (struct expected){.outages = 0});
    assert_everywhere("batch", (struct expected){.outages = 0});
}

/* ---------------------------------------------------------------- moves */

static Ephor__Receiver chat = EPHOR__RECEIVER__INIT;

static void open_alone(void)
{
    static Ephor__Policy policy;
    static Ephor__Receiver *receivers[] = {&chat};
    static char *argv[] = {(char *)(uintptr_t)"/bin/true"};
    chat.name = (char *)(uintptr_t)"chat";
    chat.kind = EPHOR__RECEIVER_KIND__COMMAND;
    chat.command = argv;
    chat.n_command = 1;
    chat.severity = EPHOR__STATE__STATE_WARNING;
    chat.timeout_ms = 1000;
    chat.moves = true;
    policy = *stage_policy();
    policy.receivers = receivers;
    policy.n_receivers = 1;
    stage_use_policy(&policy);
    play_open_well(&play);
    play.feed.machine.core->rules = core_rules_max;
}

static void close_alone(void)
{
    feed_close(&play.feed);
    stage_use_policy(NULL);
}

#define ALONE .setup = open_alone, .teardown = close_alone

static void work(void)
{
    while (play_outcome(&play, RESULT_DONE))
        continue;
}

TEST(the_first_start_is_no_outage, ALONE)
{
    const struct timeline *timeline = &play.feed.machine.timeline;
    feed_close(&play.feed);
    play_open(&play);
    play.feed.machine.core->rules = core_rules_max;
    play_reach(&play, "n1", true, "");
    play_reach(&play, "n2", true, "");
    for (uint32_t check = 0; check <= WEB_IP; check++)
        play_opinion(&play, check, STATE_OK, "fine");
    while (play_outcome(&play, RESULT_DONE))
        continue;
    ck_assert_int_eq(timeline->statuses[0].state, STATE_OK);
    for (uint32_t i = 0; i < timeline->count; i++)
        ck_assert_int_ne(timeline->events[i].state, STATE_CRITICAL);
}

TEST(leaving_a_lost_node_is_an_outage, ALONE)
{
    const struct timeline *t = &play.feed.machine.timeline;
    play.at_ms += MINUTE_MS;
    play_reach(&play, "n1", false, "no answer");
    int64_t lost_ms = now_ms();
    uint32_t first = t->count;
    for (int i = 0; i < 20; i++) {
        play.at_ms += 1000;
        play_opinion(&play, WEB_ON_N2, STATE_OK, "still fine");
        work();
    }
    while (first < t->count && t->events[first].state != STATE_CRITICAL)
        first++;
    ck_assert_uint_lt(first, t->count);
    ck_assert_int_lt(t->events[first].wall_ms - t->events[first].age_ms, lost_ms);
    ck_assert_str_eq(t->events[t->count - 1].node, "n2");
    ck_assert_int_ne(t->events[t->count - 1].state, STATE_CRITICAL);
}

/* The core does not date a move by this rule. */
static void drain_n1(void)
{
    play.at_ms += MINUTE_MS;
    play_request(&play, EPHOR__VERB__MAINTENANCE_ON, "", "n1");
    work();
    play_opinion(&play, WEB_ON_N2, STATE_OK, "still fine");
    play_opinion(&play, WEB_IP, STATE_OK, "still fine");
    ck_assert(page_says(&play, "/vips/web-ip", ">Held by</dt><dd><a href=\"/nodes/n2\""));
}

TEST(a_move_is_notified_after_a_restart, ALONE, .rows = 2)
{
    static struct notice_item items[NOTICE_ITEMS_MAX];
    struct notice notice = {.item_count = 0};
    struct view view;
    int64_t next_ms;
    drain_n1();
    if (_i == 1) /* The controller comes back with a changed configuration. */
        play_policy(&play);
    restore_snapshot();
    struct notify_time now = {.wall_ms = now_ms()};
    view_open(&view, &play);
    ck_assert_uint_ne(notify_moves_next(&view, &chat, now, &notice, items, &next_ms), 0);
    ck_assert_uint_eq(notice.item_count, 1);
    ck_assert_str_eq(items[0].text, "moved from n1 to n2");
    view_close(&view);
}

TEST(every_move_is_shown_and_counted, ALONE)
{
    static const char *const dated = ">Last move</dt><dd><time";
    ck_assert(!page_says(&play, "/services/web", dated));
    drain_n1();
    ck_assert(page_says(&play, "/services/web", dated));
    ck_assert_uint_eq(
        counts_move(&play.feed.counts, core_find_service(play.feed.machine.core, "web"))->ok, 1);
    restore_snapshot();
    ck_assert(page_says(&play, "/services/web", dated));
    ck_assert(!page_says(&play, "/services/batch", dated));
}

/* ---------------------------------------------------------------- incidents */

static const struct incidents *find_incidents(void)
{
    static struct incidents all;
    struct view view;
    view_open(&view, &play);
    incidents_find(&all, &view);
    view_close(&view);
    return &all;
}

/* A reboot in maintenance, or a failure with a restart that fails. */
TEST(a_standby_causes_no_incident, ALONE, .rows = 2)
{
    if (_i == 0)
        play_request(&play, EPHOR__VERB__MAINTENANCE_ON, "", "n2");
    work();
    uint32_t before = find_incidents()->count; /* batch has left n2 */
    play.at_ms += MINUTE_MS;
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "connection refused");
    ck_assert(play_outcome(&play, RESULT_FAILED) || _i == 0);
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    ck_assert_uint_eq(find_incidents()->count, before);
}

TEST(only_the_failed_member_ends_its_incident, ALONE)
{
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "standby");
    play_opinion(&play, WEB_ON_N1, STATE_CRITICAL, "active");
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    const struct incidents *all = find_incidents();
    ck_assert_uint_eq(all->count, 1);
    ck_assert_ptr_nonnull(strstr(all->list[0].cause, "active"));
    ck_assert_int_eq(all->list[0].over_wall_ms, 0);
    play_opinion(&play, WEB_ON_N1, STATE_WARNING, "slow");
    ck_assert_int_ne(find_incidents()->list[0].over_wall_ms, 0);
}

static const struct incident *assert_one_incident(int64_t lasted_ms)
{
    const struct incidents *all = find_incidents();
    ck_assert_uint_eq(all->count, 1);
    ck_assert_int_eq(all->list[0].over_wall_ms - all->list[0].seen_wall_ms, lasted_ms);
    return &all->list[0];
}

/* The second row has the journal of a release. */
TEST(an_incident_ends_when_the_backend_returns, ALONE, .rows = 2)
{
    play.feed.machine.core->rules = _i == 0 ? RULES_HEALTH : RULES_HEALTH - 1;
    play.at_ms += MINUTE_MS;
    play_reach(&play, "n2", false, "silent");
    play_opinion(&play, WEB_ON_N1, STATE_CRITICAL, "HTTP 503");
    for (int minute = 0; minute < 3; minute++) {
        while (play_outcome(&play, RESULT_FAILED))
            continue;
        play.at_ms += MINUTE_MS;
    }
    play_opinion(&play, WEB_ON_N1, STATE_OK, "fine");
    ck_assert_int_ne(assert_one_incident(INT64_C(3) * MINUTE_MS)->decided_wall_ms, 0);
    play.feed.machine.core->rules = RULES_HEALTH;
    play.at_ms += MINUTE_MS;
    play_opinion(&play, WEB_ON_N1, STATE_OK, "fine");
    assert_one_incident(INT64_C(3) * MINUTE_MS);
}

TEST(an_incident_lasts_while_the_address_is_gone, ALONE)
{
    play.at_ms += MINUTE_MS;
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    play_reach(&play, "n1", false, "silent");
    play.at_ms = vip_expiry_ms(play.feed.machine.core, core_vip(play.feed.machine.core, 0));
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    play.at_ms += 68000;
    play_request(&play, EPHOR__VERB__RESUME, "", "");
    work();
    ck_assert_str_eq(assert_one_incident(68000)->end, "is active on n2");
}

TEST(an_automatic_move_is_an_incident, ALONE, .rows = 2)
{
    play.feed.machine.core->rules = _i == 0 ? RULES_HEALTH : RULES_HEALTH - 1;
    drain_n1();
    ck_assert_ptr_nonnull(strstr(assert_one_incident(0)->cause, "maintenance"));
    play_request(&play, EPHOR__VERB__MAINTENANCE_OFF, "", "n1");
    play_request(&play, EPHOR__VERB__FAILOVER, "web", "n1");
    ck_assert(play.feed.effects->is_accepted);
    ck_assert_str_eq(assert_one_incident(0)->end, "is active on n2");
}

TEST(an_incident_lasts_until_all_requests_succeed)
{
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    judge(WEB_ON_N1, STATE_CRITICAL);
    pass(MINUTE_MS);
    judge(WEB_ON_N1, STATE_UNKNOWN);
    pass(MINUTE_MS);
    fail_partly(30);
    pass(MINUTE_MS);
    fail_partly(0);
    assert_one_incident(INT64_C(3) * MINUTE_MS);
}

TEST(an_incident_ends_on_a_controller_that_missed_its_end)
{
    judge(WEB_IP, STATE_CRITICAL);
    struct lines *kept = play.feed.lines;
    play.feed.lines = lines_new(LINES_MAX);
    restore_snapshot();
    ck_assert(play.feed.machine.timeline.statuses[0].has_incident);
    pass(5000);
    judge(WEB_IP, STATE_OK);
    lines_free(play.feed.lines);
    play.feed.lines = kept;
    assert_one_incident(5000);
}

TEST(an_incident_includes_the_time_without_a_leader)
{
    int64_t lost_ms = now_ms();
    play.at_ms += MINUTE_MS;
    elect(1, lost_ms);
    break_web_for(1000);
    assert_one_incident(MINUTE_MS - LEASE_MS + 1000);
    struct vip *vip = core_vip(play.feed.machine.core, 0);
    vip->promises = PROMISES_USED; /* The other node has returned since. */
    vip->partners[0] = 1;
    vip->partner_count = 1;
    ck_assert_int_eq(timeline_lease_ms(play.feed.machine.core, 0), 0);
    assert_one_incident(MINUTE_MS - LEASE_MS + 1000);
}

/* ---------------------------------------------------------------- forecasts */

TEST(a_lease_that_becomes_shorter_interrupts_nothing, ALONE)
{
    struct core *core = play.feed.machine.core;
    struct vip *vip = core_vip(core, 0);
    budget_spend(&vip->put_backs, core->at_ms);
    vip->stretches = 1;
    core_mark_all_stale(core);
    play_reach(&play, "n1", true, "");
    work();
    ck_assert_uint_eq(vip->granted_lease_ms, UINT64_C(2) * LEASE_MS);
    ck_assert(page_says(&play, "/nodes/n3", "No service that works now is interrupted."));
}

TEST(the_forecast_of_a_failed_switch_lists_what_is_down, ALONE)
{
    core_node(play.feed.machine.core, 1)->parents[0] = 0; /* n2 is behind n1 */
    core_node(play.feed.machine.core, 1)->parents[1] = NONE;
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    play_opinion(&play, PING_OF_N1, STATE_CRITICAL, "silent");
    play_opinion(&play, BATCH_ON_N2, STATE_CRITICAL, "silent");
    ck_assert(page_says(&play, "/nodes/n1", "2 services are already down."));
    ck_assert(!page_says(&play, "/nodes/n1", "No service that works now"));
    ck_assert(page_says(&play, "/nodes/n3", "1 service is already down."));
}

SUITE(.setup = open_cluster, .teardown = close_cluster);
