/* Acknowledgements, downtimes and who was told, as the machine keeps them: asked for by facts,
 * ended by themselves, the same after a snapshot. */
#include "tests/unit/feed_fixture.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/proto/envelope.h"
#include "tests/harness/harness.h"

enum { MINUTE_MS = 60000, WEB_ON_N1 = 0, WEB_ON_N2 = 1, PING_OF_N1 = 4 };

static struct play play;

static void setup(void)
{
    play_open_well(&play);
    play.feed.machine.core->rules = core_rules_max;
}

static void teardown(void)
{
    feed_close(&play.feed);
}

static const struct notifications *notifications(void)
{
    return &play.feed.machine.notifications;
}

static int64_t now_wall_ms_of_play(void)
{
    return NOW_WALL_MS + play.at_ms;
}

/* What the machine answered. */
static const char *ask(Ephor__SilenceKind kind, const char *object, int64_t from_ms, int64_t for_ms,
                       bool off)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__SilenceRequest m = EPHOR__SILENCE_REQUEST__INIT;
    m.kind = kind;
    m.object = (char *)(uintptr_t)object;
    m.author = (char *)(uintptr_t)"root";
    m.reason = (char *)(uintptr_t)"on it";
    m.from_wall_ms = from_ms;
    m.for_ms = for_ms;
    m.off = off;
    fact.body_case = EPHOR__FACT__BODY_SILENCE_REQUEST;
    fact.silence_request = &m;
    play_fact(&play, &fact);
    return play.feed.effects->reply;
}

static const char *acknowledge(const char *object, int64_t for_ms)
{
    return ask(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, object, 0, for_ms, false);
}

static const char *plan(const char *object, int64_t in_ms, int64_t for_ms)
{
    return ask(EPHOR__SILENCE_KIND__DOWNTIME, object,
               in_ms == 0 ? 0 : now_wall_ms_of_play() + in_ms, for_ms, false);
}

static void tell(const char *receiver, uint64_t number, const char *object, Ephor__State state)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    Ephor__NotifiedItem item = EPHOR__NOTIFIED_ITEM__INIT, *items[] = {&item};
    item.object = (char *)(uintptr_t)object;
    item.state = state;
    m.receiver = (char *)(uintptr_t)receiver;
    m.number = number;
    m.items = items;
    m.n_items = 1;
    fact.body_case = EPHOR__FACT__BODY_NOTIFICATION;
    fact.notification = &m;
    play_fact(&play, &fact);
}

static enum quiet quiet_of(const char *object)
{
    return notifications_quiet(notifications(), play.feed.machine.core, object,
                               now_wall_ms_of_play(), NULL);
}

static void expect(const char *text, const char *wanted)
{
    ck_assert_msg(strstr(text, wanted) != NULL, "'%s' is not in '%s'", wanted, text);
}

/* ---------------------------------------------------------------- silences */

TEST(an_acknowledgement_ends_when_all_is_well)
{
    expect(acknowledge("web/n2", 0), "web/n2 is ok, there is nothing to acknowledge");
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    expect(acknowledge("web/n2", 0), "web/n2: acknowledgement until it is ok");
    ck_assert_int_eq(quiet_of("web on n2"), QUIET_ACKNOWLEDGED);
    ck_assert_int_eq(quiet_of("web"), QUIET_NOT);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "still");
    ck_assert_uint_eq(notifications()->silence_count, 1);
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    ck_assert_uint_eq(notifications()->silence_count, 0);
    expect(play.feed.effects->lines[play.feed.effects->count - 1].text,
           "the acknowledgement by root has ended: it is ok again");
}

TEST(an_acknowledgement_lasts_while_it_flaps)
{
    struct core *core = play.feed.machine.core;
    struct service *web = core_service(core, 0);
    struct member *active = core_member(core, web->active);
    service_settings(web)->flaps_max = 2;
    service_settings(web)->flaps_window_ms = 10 * MINUTE_MS;
    for (int i = 0; i < 2; i++)
        budget_spend(&core_change_member(core, active)->falls, core->at_ms);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken");
    acknowledge("web", 0);
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    ck_assert_uint_eq(notifications()->silence_count, 1);
    play.at_ms += 5 * MINUTE_MS; /* it has settled */
    play_reach(&play, "n3", true, "x");
    ck_assert_uint_eq(notifications()->silence_count, 0);
}

TEST(it_ends_at_its_time_or_when_it_is_said)
{
    play_opinion(&play, PING_OF_N1, STATE_CRITICAL, "silent");
    acknowledge("n1", MINUTE_MS);
    ck_assert_int_eq(quiet_of("web on n1"), QUIET_ACKNOWLEDGED);
    ck_assert_int_eq(quiet_of("web-ip"), QUIET_NOT); /* that it holds is another matter */
    ck_assert_int_eq(quiet_of("web"), QUIET_NOT);
    acknowledge("n1", 2 * MINUTE_MS); /* in the place of the first */
    ck_assert_uint_eq(notifications()->silence_count, 1);
    play.at_ms += MINUTE_MS;
    play_reach(&play, "n3", true, "");
    ck_assert_uint_eq(notifications()->silence_count, 1);
    play.at_ms += MINUTE_MS;
    play_reach(&play, "n3", true, "x");
    ck_assert_uint_eq(notifications()->silence_count, 0);
    acknowledge("n1", 0);
    expect(ask(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "n1", 0, 0, true), "has ended");
    expect(ask(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "n1", 0, 0, true), "there is no");
}

TEST(a_downtime_may_be_planned)
{
    expect(plan("web", 0, 0), "a downtime needs an end");
    expect(plan("nobody", 0, MINUTE_MS), "there is no service, node, VIP, check or controller");
    expect(plan("web", MINUTE_MS, MINUTE_MS), "web: downtime from 1970-01-12 13:47 UTC until");
    ck_assert_int_eq(quiet_of("web"), QUIET_NOT);
    play.at_ms += MINUTE_MS;
    ck_assert_int_eq(quiet_of("web"), QUIET_DOWNTIME);
    ck_assert_int_eq(quiet_of("web on n2"), QUIET_DOWNTIME); /* what belongs to it */
    ck_assert_int_eq(quiet_of("vip/web-ip/answers"), QUIET_DOWNTIME);
    ck_assert_int_eq(quiet_of("batch"), QUIET_NOT);
    play.at_ms += MINUTE_MS;
    ck_assert_int_eq(quiet_of("web"), QUIET_NOT);
}

static const int64_t DAY_MS = 86400000;

TEST(a_clock_that_is_ahead_deletes_no_silence)
{
    play_opinion(&play, PING_OF_N1, STATE_CRITICAL, "silent");
    acknowledge("n1", 7 * DAY_MS);
    plan("web", 2 * DAY_MS, 10 * MINUTE_MS);
    play.ahead_ms = 365 * DAY_MS;
    for (int hour = 0; hour < 20; hour++, play.at_ms += 60 * MINUTE_MS)
        play_reach(&play, "n3", true, "");
    play.ahead_ms = 0;
    play.at_ms += 28 * 60 * MINUTE_MS;
    play_reach(&play, "n3", true, "");
    ck_assert_int_eq(quiet_of("n1"), QUIET_ACKNOWLEDGED);
    ck_assert_int_eq(quiet_of("web"), QUIET_DOWNTIME);
}

/* Controllers of an earlier version apply the same entries, and must come to the same state. */
TEST(earlier_rules_believe_the_clock_at_once)
{
    play.feed.machine.core->rules = RULES_SAFE;
    plan("web", 2 * DAY_MS, 10 * MINUTE_MS);
    play.ahead_ms = 365 * DAY_MS;
    play_reach(&play, "n3", true, "");
    ck_assert_uint_eq(notifications()->silence_count, 0);
}

/* Core time stands still while the cluster is off. */
TEST(a_clock_that_stays_ahead_is_believed)
{
    plan("web", 7 * DAY_MS, MINUTE_MS);
    play.ahead_ms = 8 * DAY_MS;
    play_reach(&play, "n3", true, "");
    ck_assert_uint_eq(notifications()->silence_count, 1);
    play.at_ms += DAY_MS;
    play_reach(&play, "n3", true, "");
    ck_assert_uint_eq(notifications()->silence_count, 0);
}

TEST(a_downtime_of_a_node_covers_what_runs_there)
{
    plan("n1", 0, MINUTE_MS);
    play_opinion(&play, WEB_ON_N1, STATE_CRITICAL, "broken");
    ck_assert_int_eq(quiet_of("n1"), QUIET_DOWNTIME);
    ck_assert_int_eq(quiet_of("web on n1"), QUIET_DOWNTIME);
    ck_assert_int_eq(quiet_of("web"), QUIET_NOT); /* Its clients wait for the move. */
    ck_assert_int_eq(quiet_of("web on n2"), QUIET_NOT);
    play.feed.machine.core->rules = RULES_PROBLEMS - 1;
    ck_assert_int_eq(quiet_of("web"), QUIET_DOWNTIME);
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "broken, too"); /* that was not planned */
    ck_assert_int_eq(quiet_of("web"), QUIET_NOT);
}

TEST(maintenance_silences_as_well)
{
    play_request(&play, EPHOR__VERB__MAINTENANCE_ON, "", "n2");
    play_opinion(&play, WEB_ON_N2, STATE_CRITICAL, "off");
    ck_assert_int_eq(quiet_of("web on n2"), QUIET_MAINTENANCE);
    ck_assert_int_eq(quiet_of("n2"), QUIET_MAINTENANCE);
    play_opinion(&play, WEB_ON_N1, STATE_CRITICAL, "broken");
    ck_assert_int_eq(quiet_of("web"), QUIET_NOT);
}

/* ---------------------------------------------------------------- who was told */

TEST(the_log_knows_who_was_told)
{
    tell("ops", 1, "web", EPHOR__STATE__STATE_WARNING);
    expect(play.feed.effects->lines[0].text, "was notified: web warning");
    tell("ops", 2, "web", EPHOR__STATE__STATE_CRITICAL);
    tell("ops", 2, "db", EPHOR__STATE__STATE_CRITICAL); /* by a leader of before, too late */
    tell("ops", 3, "batch", EPHOR__STATE__STATE_WARNING);
    const struct notified_receiver *ops = notifications_receiver(notifications(), "ops");
    ck_assert_uint_eq(ops->count, 2);
    ck_assert_uint_eq(ops->number, 3);
    const struct notified_problem *web = notifications_notified(ops, "web");
    ck_assert_int_eq(web->state, STATE_CRITICAL);
    ck_assert_uint_eq(web->times, 2);
    ck_assert_uint_eq(web->incident, 1);
    ck_assert_ptr_null(notifications_notified(ops, "db"));
    tell("ops", 4, "web", EPHOR__STATE__STATE_OK);
    ck_assert_ptr_null(notifications_notified(ops, "web"));
    ck_assert_uint_eq(ops->count, 1);
}

TEST(a_snapshot_has_all_of_it)
{
    struct machine other;
    struct errbuf e = {.text = ""};
    char object[32];
    size_t size, none;
    free(machine_snapshot(&play.feed.machine, &none));
    play_opinion(&play, WEB_ON_N1, STATE_CRITICAL, "broken");
    acknowledge("web", 0);
    plan("n2", MINUTE_MS, MINUTE_MS);
    for (uint32_t i = 0; i < 40; i++) {
        text_format(object, sizeof(object), "s%u", i * 7 % 40);
        tell("ops", i + 1, object, EPHOR__STATE__STATE_CRITICAL);
    }
    uint8_t *bytes = machine_snapshot(&play.feed.machine, &size);
    machine_init(&other);
    ck_assert_msg(machine_restore(&other, play.index, 1, bytes, size, &e) == ERR_OK, "%s", e.text);
    ck_assert_uint_eq(other.notifications.silence_count, 2);
    ck_assert_str_eq(other.notifications.silences[0].reason, "on it");
    ck_assert_int_eq(other.notifications.silences[1].until_at_ms, play.at_ms + 2 * MINUTE_MS);
    const struct notified_receiver *ops = notifications_receiver(&other.notifications, "ops");
    ck_assert_uint_eq(ops->count, 40);
    ck_assert_uint_eq(ops->number, 40);
    ck_assert_uint_eq(notifications_notified(ops, "s39")->times, 1);
    size_t again;
    uint8_t *copy = machine_snapshot(&other, &again);
    ck_assert_uint_eq(again, size);
    ck_assert_mem_eq(copy, bytes, size);
    free(copy);
    free(bytes);
    machine_close(&other);
    play_policy(&play); /* it has no receiver */
    ck_assert_uint_eq(notifications()->receiver_count, 0);
    ck_assert_uint_eq(notifications()->silence_count, 2);
}

/* ---------------------------------------------------------------- recurring downtimes */

#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"

/* The hours, the zone, a moment, and the start and end of the next occurrence, all in UTC. */
static const char *const occurrences[][5] = {
    {"sun 02:00-04:00", BERLIN, "2027-01-04T00:00", "2027-01-10T01:00", "2027-01-10T03:00"},
    {"sun 02:00-04:00", BERLIN, "2027-07-04T01:59", "2027-07-04T00:00", "2027-07-04T02:00"},
    {"sun 02:00-04:00", BERLIN, "2027-07-04T02:00", "2027-07-11T00:00", "2027-07-11T02:00"},
    {"sun 02:30-03:00", BERLIN, "2027-03-27T00:00", "2027-03-28T01:30", "2027-03-28T02:00"},
    {"sun 02:00-04:00", BERLIN, "2027-10-30T00:00", "2027-10-31T00:00", "2027-10-31T03:00"},
    {"fri 23:00-22:00", "HST10", "2027-01-10T07:00", "2027-01-09T09:00", "2027-01-10T08:00"},
    {"fri 18:00-thu 06:00", BERLIN, "2027-04-01T03:00", "2027-03-26T17:00", "2027-04-01T04:00"},
    {"second tue", "UTC0", "2027-05-12T00:00", "2027-06-08T00:00", "2027-06-09T00:00"},
    {"first sun", "UTC0", "2027-02-08T00:00", "2027-03-07T00:00", "2027-03-08T00:00"},
    {"last tue 23:00-01:00", "UTC0", "2028-02-01T00:00", "2028-02-29T23:00", "2028-03-01T01:00"},
    {"mon", "<+14>-14", "2027-01-03T10:00", "2027-01-03T10:00", "2027-01-04T10:00"},
};

TEST(occurrences_follow_the_zone, .rows = COUNT_OF(occurrences))
{
    struct recurrence r;
    int64_t ms[3];
    for (int i = 0; i < 3; i++)
        ck_assert(text_parse_wall(occurrences[_i][2 + i], &ms[i]));
    ck_assert(recurrence_set(&r, occurrences[_i][0], "there", occurrences[_i][1]));
    for (int64_t days = 9; days >= -9; days--) {
        recurrence_cache(&r, &r, ms[0] + days * 1440 * MINUTE_MS);
        ck_assert_int_eq(recurrence_next(&r, ms[0]).from_ms, ms[1]);
        ck_assert_int_eq(recurrence_next(&r, ms[0]).until_ms, ms[2]);
    }
}

static const char *repeat(const char *hours, bool off)
{
    Ephor__SilenceRequest m = EPHOR__SILENCE_REQUEST__INIT;
    m.kind = EPHOR__SILENCE_KIND__DOWNTIME;
    m.object = (char *)(uintptr_t)"web";
    m.hours = (char *)(uintptr_t)hours;
    m.zone_rules = (char *)(uintptr_t)BERLIN;
    m.off = off;
    play_fact(&play, FACT_OF(SILENCE_REQUEST, silence_request, &m));
    return play.feed.effects->reply;
}

TEST(a_recurring_downtime_lasts_until_it_is_ended)
{
    const struct core *core = play.feed.machine.core;
    Ephor__Snapshot snapshot = EPHOR__SNAPSHOT__INIT;
    struct notifications copy;
    expect(repeat("sunday", false), "cannot be used");
    repeat("sun 04:00-05:00", false);
    expect(repeat("sun 04:00-05:00", false), "recurring sun 04:00-05:00");
    plan("web", 0, MINUTE_MS);
    expect(repeat("", true), "has ended");
    expect(repeat("", true), "--off --hours 'sun 04:00-05:00'");
    ck_assert_uint_eq(notifications()->silence_count, 1);
    ck_assert(notifications_to_snapshot(notifications(), &snapshot));
    ck_assert(notifications_restore(&copy, core, &snapshot));
    for (int64_t week = 0, at_ms = now_wall_ms_of_play(); week < 60; week++) {
        int64_t from_ms = timeline_next_downtime_ms(&copy, at_ms);
        at_ms = timeline_next_downtime_ms(&copy, from_ms);
        ck_assert_int_eq(at_ms - from_ms, INT64_C(60) * MINUTE_MS);
        ck_assert_int_eq(notifications_quiet(&copy, core, "web/n1", from_ms, NULL), QUIET_DOWNTIME);
        ck_assert_int_eq(notifications_quiet(&copy, core, "web/n1", at_ms, NULL), QUIET_NOT);
    }
    notifications_free_snapshot(&snapshot);
    notifications_close(&copy);
    play.at_ms += INT64_C(3650) * 1440 * MINUTE_MS;
    play_opinion(&play, WEB_ON_N2, STATE_OK, "fine");
    expect(repeat("sun 04:00-05:00", true), "the recurring downtime of web has ended");
}

TEST(earlier_rules_know_neither_recurrence_nor_the_new_verbs, .rows = 2)
{
    Ephor__Request m = EPHOR__REQUEST__INIT;
    play.feed.machine.core->rules = RULES_RECURRENCE - 1;
    expect(repeat("sun", false), "needs an end");
    m.service = (char *)(uintptr_t)"web";
    m.verb = _i == 0 ? EPHOR__VERB__RECHECK : EPHOR__VERB__RESTART_MEMBER;
    play_fact(&play, FACT_OF(REQUEST, request, &m));
    expect(play.feed.effects->lines[0].text, "not known to this version");
}

SUITE(.setup = setup, .teardown = teardown);
