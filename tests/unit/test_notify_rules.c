/* Who is owed which message: a test for each rule of notify_rules.h. What is owed is recorded by
 * the same functions as in the log, so that a play goes on as it would. */
#include "orchestrator/status/notify/notify_rules.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/view/view.h"
#include "tests/harness/harness.h"

#include <string.h>

enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, PROBLEMS_ROOM = 400 };

#define MONDAY INT64_C(1796601600000) /* 2026-12-07 00:00 UTC */

static Ephor__Receiver ops;
static struct notifications notifications;
static struct notify_problem problems[PROBLEMS_ROOM];
static uint32_t problem_count;
static struct notify_due owed;
static uint32_t items[PROBLEMS_ROOM];
static int64_t now_ms;

/* ---------------------------------------------------------------- the play */

static void setup(void)
{
    ephor__receiver__init(&ops);
    ops.name = (char *)(uintptr_t)"ops";
    ops.severity = EPHOR__STATE__STATE_WARNING;
    ops.after_ms = ops.group_wait_ms = 30 * SECOND;
    ops.repeat_ms = 4 * HOUR;
    now_ms = MONDAY + 12 * HOUR;
    problem_count = 0;
    owed.items = items;
}

static void teardown(void)
{
    notifications_close(&notifications);
}

static struct notify_problem *problem(const char *object)
{
    for (uint32_t i = 0; i < problem_count; i++)
        if (strcmp(problems[i].object, object) == 0)
            return &problems[i];
    struct notify_problem *fresh = &problems[problem_count++];
    *fresh = (struct notify_problem){.service = NONE, .node = NONE, .inhibited_by = NONE};
    text_copy(fresh->object, sizeof(fresh->object), object);
    return fresh;
}

/* It is in this state from now on; OK: it is over. */
static struct notify_problem *becomes(const char *object, enum state state)
{
    struct notify_problem *p = problem(object);
    if (p->course.since_wall_ms != 0 && p->state != STATE_OK && state_is_worse(state, p->state))
        p->course.worse_wall_ms = now_ms;
    if (state_is_worse(p->state, state))
        p->course.better_wall_ms = now_ms;
    if (p->course.since_wall_ms == 0 || (p->state == STATE_OK) != (state == STATE_OK))
        p->course.since_wall_ms = p->course.ended_wall_ms = now_ms;
    p->state = state;
    return p;
}

static void follows(struct notify_problem *p, const char *cause, enum dependence dependence)
{
    p->cause = cause == NULL ? NULL : problem(cause);
    p->dependence = dependence;
}

static bool ask(void)
{
    return notify_next(&ops, notifications_receiver(&notifications, "ops"), problems, problem_count,
                       (struct notify_time){.wall_ms = now_ms}, &owed);
}

/* It arrived. */
static void tell(void)
{
    static Ephor__NotifiedItem list[PROBLEMS_ROOM], *pointers[PROBLEMS_ROOM];
    Ephor__Notification told = EPHOR__NOTIFICATION__INIT;
    for (uint32_t i = 0; i < owed.count; i++) {
        ephor__notified_item__init(pointers[i] = &list[i]);
        list[i].object = problems[items[i]].object;
        if (i < owed.count - owed.ended)
            list[i].state = (Ephor__State)problems[items[i]].state;
    }
    told.receiver = ops.name;
    told.number = owed.number;
    told.incident = owed.incident;
    told.items = pointers;
    told.n_items = owed.count;
    notifications_report(&notifications, RULES_MANY_RECEIVERS, &told, now_ms, NULL);
}

/* "problem web,db"; "": nothing is owed. What is owed is told. */
static const char *next(void)
{
    static const char *const kinds[] = {"problem", "reminder", "recovery"};
    static char text[4096];
    if (!ask())
        return "";
    text_copy(text, sizeof(text), kinds[owed.kind]);
    for (uint32_t i = 0; i < owed.count; i++)
        text_format(text + strlen(text), sizeof(text) - strlen(text), "%s%s%s", i == 0 ? " " : ",",
                    problems[items[i]].object, i >= owed.count - owed.ended ? " ok" : "");
    tell();
    return text;
}

/* Nothing is owed for so long, which is what it says itself. */
static void quiet_for(int64_t ms)
{
    int64_t end_ms = now_ms + ms;
    for (; now_ms < end_ms; now_ms += SECOND) {
        ck_assert_msg(!ask(), "%lld s too early", (long long)(end_ms - now_ms) / SECOND);
        ck_assert_int_gt(owed.next_wall_ms, now_ms);
        ck_assert_int_le(owed.next_wall_ms, end_ms);
    }
}

/* For ever, as far as time is concerned. */
static void quiet(void)
{
    ck_assert_str_eq(next(), "");
    ck_assert_int_eq(owed.next_wall_ms, INT64_MAX);
}

static void told(const char *object, enum state state)
{
    becomes(object, state);
    now_ms += 30 * SECOND;
    ck_assert_str_ne(next(), "");
}

/* ---------------------------------------------------------------- the rules */

TEST(an_overdue_result_does_not_end_a_failure)
{
    ops.severity = EPHOR__STATE__STATE_CRITICAL;
    told("backup", STATE_CRITICAL);
    becomes("backup", STATE_UNKNOWN)->is_stale = true;
    now_ms += HOUR;
    quiet();
}

TEST(alertmanager_gets_only_renewals_outside_of_its_hours)
{
    ops.kind = EPHOR__RECEIVER_KIND__ALERTMANAGER;
    ops.repeat_ms = MINUTE;
    told("web", STATE_CRITICAL);
    Ephor__Hours week = EPHOR__HOURS__INIT, night = EPHOR__HOURS__INIT, *hours[] = {&week, &night};
    week.days = 31; /* mon-fri */
    week.from_minute = 8 * 60;
    week.to_minute = 18 * 60;
    ops.hours = hours;
    ops.n_hours = 1;
    becomes("db", STATE_CRITICAL);
    now_ms += 8 * HOUR;
    ck_assert_str_eq(next(), "reminder web");
}

TEST(a_problem_is_told_after_it_has_lasted)
{
    quiet();
    becomes("web", STATE_CRITICAL);
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "problem web");
    ck_assert_uint_eq(owed.number, 1);
    ck_assert_uint_eq(owed.incident, 1);
    ck_assert_str_eq(next(), "");
}

TEST(a_blip_is_never_told)
{
    becomes("web", STATE_CRITICAL);
    now_ms += 29 * SECOND;
    becomes("web", STATE_OK);
    quiet();
    now_ms += HOUR;
    quiet();
}

TEST(what_begins_together_is_one_message)
{
    becomes("web", STATE_WARNING);
    now_ms += 10 * SECOND;
    becomes("db", STATE_CRITICAL);
    quiet_for(30 * SECOND); /* until both have lasted */
    ck_assert_str_eq(next(), "problem db,web");
    ck_assert_str_eq(next(), "");
}

TEST(nobody_waits_longer_than_group_wait_for_others)
{
    becomes("web", STATE_CRITICAL);
    now_ms += 29 * SECOND;
    becomes("db", STATE_CRITICAL);
    now_ms += 29 * SECOND;
    becomes("mail", STATE_CRITICAL);
    quiet_for(2 * SECOND); /* 60 s after the first began */
    ck_assert_str_eq(next(), "problem web,db");
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "problem mail");
    ck_assert_uint_eq(owed.incident, 2);
}

TEST(at_most_one_message_in_group_wait)
{
    ops.after_ms = 0;
    ops.group_wait_ms = 5 * MINUTE;
    becomes("web", STATE_CRITICAL);
    ck_assert_str_eq(next(), "problem web");
    becomes("db", STATE_CRITICAL);
    becomes("web", STATE_OK);
    quiet_for(5 * MINUTE);
    ck_assert_str_eq(next(), "problem db");
    quiet_for(5 * MINUTE);
    ck_assert_str_eq(next(), "recovery web ok");
}

TEST(a_clock_that_is_set_back_silences_nobody)
{
    told("web", STATE_CRITICAL);
    becomes("mail", STATE_CRITICAL);
    now_ms -= 365 * 24 * (int64_t)HOUR;
    ck_assert_str_eq(next(), "problem mail");
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "reminder web,mail");
    becomes("db", STATE_CRITICAL);
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "problem db");
}

TEST(many_at_once_are_one_message)
{
    char name[32];
    for (int i = 0; i < 300; i++) {
        text_format(name, sizeof(name), "s%03d", i);
        becomes(name, i == 250 ? STATE_CRITICAL : STATE_WARNING);
    }
    now_ms += 30 * SECOND;
    ck_assert(ask());
    ck_assert_uint_eq(owed.count, 300);
    ck_assert_str_eq(problems[items[0]].object, "s250"); /* the worst first */
    tell();
    ck_assert(!ask());
    for (uint32_t i = 0; i < 300; i++)
        becomes(problems[i].object, STATE_OK);
    now_ms += 30 * SECOND;
    ck_assert(ask());
    ck_assert_int_eq(owed.kind, NOTICE_RECOVERY);
    ck_assert_uint_eq(owed.count, 300);
    tell();
    quiet();
}

/* So many messages, a `group_wait` apart, until nothing is owed; of how many problems. */
static uint32_t count_told(uint32_t messages, enum state state)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < messages; i++, now_ms += 30 * SECOND) {
        ck_assert(ask());
        ck_assert_uint_le(owed.count, NOTICE_ITEMS_MAX);
        for (uint32_t k = 0; k < owed.count; k++)
            count += problems[items[k]].state == state;
        tell();
    }
    ck_assert(!ask());
    return count;
}

TEST(alertmanager_gets_each_of_many)
{
    char name[32];
    ops.kind = EPHOR__RECEIVER_KIND__ALERTMANAGER;
    for (int i = 0; i < 120; i++) {
        text_format(name, sizeof(name), "s%03d", i);
        becomes(name, STATE_CRITICAL);
    }
    now_ms += 30 * SECOND;
    ck_assert_uint_eq(count_told(3, STATE_CRITICAL), 120);
    now_ms += 4 * HOUR;
    ck_assert_uint_eq(count_told(3, STATE_CRITICAL), 120);
    for (uint32_t i = 0; i < 30; i++)
        becomes(problems[i].object, STATE_OK);
    now_ms += 30 * SECOND;
    ck_assert_uint_eq(count_told(1, STATE_OK), 30);
    for (uint32_t i = 0; i < problem_count; i++)
        becomes(problems[i].object, STATE_OK);
    now_ms += 30 * SECOND;
    ck_assert_uint_eq(count_told(3, STATE_OK), 90);
}

TEST(worse_is_told_at_once_and_better_is_not)
{
    told("web", STATE_WARNING);
    now_ms += MINUTE;
    becomes("web", STATE_CRITICAL);
    ck_assert_str_eq(next(), "problem web");
    ck_assert_uint_eq(owed.incident, 1); /* the same one */
    now_ms += MINUTE;
    becomes("web", STATE_WARNING);
    ck_assert_str_eq(next(), "");
    becomes("web", STATE_CRITICAL); /* that was said */
    ck_assert_str_eq(next(), "");
}

TEST(what_is_as_bad_again_is_told_when_it_lasts)
{
    told("web", STATE_CRITICAL);
    now_ms += MINUTE;
    becomes("web", STATE_WARNING);
    now_ms += HOUR;
    ck_assert_str_eq(next(), "");
    becomes("web", STATE_CRITICAL);
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "problem web");
    ck_assert_uint_eq(owed.incident, 1);
    quiet_for(4 * HOUR);
}

TEST(what_lasts_is_reminded_of)
{
    told("web", STATE_CRITICAL);
    now_ms += HOUR;
    told("db", STATE_CRITICAL);
    quiet_for(3 * HOUR - 30 * SECOND);
    ck_assert_str_eq(next(), "reminder web,db"); /* of all, when the first is due */
    quiet_for(4 * HOUR);
    ops.repeat_ms = 0;
    quiet();
}

TEST(what_is_acknowledged_is_not_told)
{
    becomes("web", STATE_CRITICAL)->quiet = QUIET_ACKNOWLEDGED;
    now_ms += HOUR;
    quiet();
    problem("web")->quiet = QUIET_MAINTENANCE;
    quiet();
}

TEST(what_gets_worse_than_was_acknowledged_is_told)
{
    becomes("web", STATE_CRITICAL)->quiet = QUIET_ACKNOWLEDGED;
    problem("web")->is_worse_than_known = true;
    now_ms += 30 * SECOND;
    ops.ignores_worse = true;
    quiet();
    ops.ignores_worse = false;
    problem("web")->quiet = QUIET_DOWNTIME;
    quiet();
    problem("web")->quiet = QUIET_ACKNOWLEDGED;
    ck_assert_str_eq(next(), "problem web");
}

TEST(what_is_acknowledged_is_not_reminded_of)
{
    told("web", STATE_WARNING);
    problem("web")->quiet = QUIET_ACKNOWLEDGED;
    now_ms += 10 * HOUR;
    quiet();
    becomes("web", STATE_CRITICAL);
    quiet();
}

TEST(what_outlasts_its_acknowledgement_is_told_once_more)
{
    ops.repeat_ms = 0;
    told("web", STATE_CRITICAL);
    now_ms += HOUR;
    problem("web")->course.unacked_wall_ms = now_ms;
    ck_assert_str_eq(next(), "reminder web");
    now_ms += HOUR;
    quiet();
}

TEST(what_outlasts_its_downtime_is_told_then)
{
    becomes("web", STATE_CRITICAL)->quiet = QUIET_DOWNTIME;
    now_ms += 2 * HOUR;
    quiet();
    problem("web")->quiet = QUIET_NOT;
    ck_assert_str_eq(next(), "problem web");
}

TEST(an_escalation_hears_of_what_nobody_acknowledged)
{
    ops.after_ms = 15 * MINUTE;
    becomes("web", STATE_CRITICAL);
    becomes("db", STATE_CRITICAL);
    now_ms += 10 * MINUTE;
    problem("db")->quiet = QUIET_ACKNOWLEDGED;
    quiet_for(5 * MINUTE);
    ck_assert_str_eq(next(), "problem web");
}

TEST(whoever_was_told_hears_that_it_is_over)
{
    told("web", STATE_CRITICAL);
    problem("web")->quiet = QUIET_ACKNOWLEDGED; /* and so on: it makes no difference */
    ops.severity = EPHOR__STATE__STATE_CRITICAL;
    now_ms += HOUR;
    becomes("web", STATE_OK);
    becomes("db", STATE_OK); /* of which it never heard */
    ck_assert_str_eq(next(), "recovery web ok");
    ck_assert_uint_eq(owed.incident, 1);
    quiet();
}

TEST(what_is_over_in_part_is_told_after_group_wait)
{
    becomes("web", STATE_CRITICAL);
    told("db", STATE_CRITICAL);
    now_ms += HOUR;
    becomes("web", STATE_OK);
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "reminder db,web ok");
    now_ms += HOUR;
    becomes("db", STATE_OK);
    ck_assert_str_eq(next(), "recovery db ok");
    quiet();
}

TEST(what_inhibited_by_a_parent_is_not_told)
{
    becomes("switch", STATE_CRITICAL);
    follows(becomes("web", STATE_CRITICAL), "switch", DEPENDENCE_FULL);
    now_ms += 30 * SECOND;
    ck_assert_str_eq(next(), "problem switch");
    now_ms += HOUR;
    becomes("switch", STATE_OK);
    follows(problem("web"), NULL, DEPENDENCE_NONE); /* the parent is back, and it is not */
    ck_assert_str_eq(next(), "problem web");
    now_ms += MINUTE;
    ck_assert_str_eq(next(), "recovery switch ok");
}

TEST(a_consequence_joins_the_incident_of_its_cause)
{
    told("n1", STATE_CRITICAL);
    now_ms += MINUTE;
    follows(becomes("web", STATE_CRITICAL), "n1", DEPENDENCE_NONE);
    follows(becomes("db on n1", STATE_WARNING), "n1", DEPENDENCE_MINOR);
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "problem web");
    ck_assert_uint_eq(owed.incident, 1);
    becomes("n1", STATE_OK);
    problem("web")->is_recovering = problem("db on n1")->is_recovering = true;
    now_ms += 5 * MINUTE;
    quiet();
    becomes("web", STATE_OK);
    ck_assert_str_eq(next(), "recovery n1 ok,web ok");
}

TEST(a_pager_counts_the_time_in_which_a_problem_is_critical)
{
    ops.severity = EPHOR__STATE__STATE_CRITICAL;
    becomes("web", STATE_WARNING);
    now_ms += HOUR;
    becomes("web", STATE_CRITICAL);
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "problem web");
    now_ms += MINUTE;
    becomes("web", STATE_UNKNOWN); /* as while a controller restarts */
    now_ms += 2 * MINUTE;
    ck_assert_str_eq(next(), "");
    becomes("web", STATE_WARNING);
    quiet_for(30 * SECOND);
    ck_assert_str_eq(next(), "recovery web ok");
    quiet();
}

TEST(what_inhibited_by_a_service_is_told_to_who_does_not_hear_of_that)
{
    uint32_t services[] = {3, 5};
    becomes("db", STATE_CRITICAL)->service = 3;
    becomes("web", STATE_CRITICAL)->service = 5;
    problem("web")->inhibited_by = 3;
    now_ms += 30 * SECOND;
    ck_assert_str_eq(next(), "problem db");
    now_ms += HOUR;
    ck_assert_str_eq(next(), "");
    problem("web")->inhibited_by = NONE;
    ck_assert_str_eq(next(), "problem web");
    notifications_close(&notifications);
    problem("web")->inhibited_by = 3;
    ops.n_select = 1;
    ops.services = services + 1;
    ops.n_services = 1;
    ck_assert_str_eq(next(), "problem web");
}

TEST(nobody_is_reminded_of_what_nobody_looks_at)
{
    told("web", STATE_CRITICAL);
    problem("web")->rests = true;
    now_ms += 24 * HOUR;
    quiet();
    ops.kind = EPHOR__RECEIVER_KIND__ALERTMANAGER; /* which would take it to be over */
    ck_assert_str_eq(next(), "reminder web");
    ops.kind = EPHOR__RECEIVER_KIND__EMAIL;
    now_ms += 24 * HOUR;
    quiet();
    becomes("db", STATE_UNKNOWN)->rests = true; /* since this began outside of the hours */
    now_ms += HOUR;
    quiet();
    problem("web")->rests = problem("db")->rests = false;
    ck_assert_str_eq(next(), "problem db");
    now_ms += 30 * SECOND;
    ck_assert_str_eq(next(), "reminder web,db");
}

TEST(outside_its_hours_nobody_is_told)
{
    Ephor__Hours week = EPHOR__HOURS__INIT, night = EPHOR__HOURS__INIT, *hours[] = {&week, &night};
    week.days = 31; /* mon-fri */
    week.from_minute = 8 * 60;
    week.to_minute = 18 * 60;
    ops.hours = hours;
    ops.n_hours = 1;
    now_ms = MONDAY + 4 * 24 * HOUR + 18 * HOUR; /* friday evening */
    becomes("web", STATE_CRITICAL);
    becomes("db", STATE_CRITICAL);
    now_ms += 12 * HOUR;
    becomes("db", STATE_OK);
    ck_assert_str_eq(next(), "");
    ck_assert_int_eq(owed.next_wall_ms, MONDAY + 7 * 24 * HOUR + 8 * HOUR);
    now_ms = owed.next_wall_ms;
    ck_assert_str_eq(next(), "problem web");
    night.days = 64; /* the night from sunday */
    night.from_minute = 22 * 60;
    night.to_minute = 6 * 60;
    ops.n_hours = 2;
    ck_assert(!notify_is_open(&ops, (struct notify_time){MONDAY + 21 * HOUR, 0}));
    ck_assert(notify_is_open(&ops, (struct notify_time){MONDAY + 5 * HOUR, 0}));
    ck_assert(!notify_is_open(&ops, (struct notify_time){MONDAY + 5 * HOUR, HOUR}));
    ck_assert(notify_is_open(&ops, (struct notify_time){MONDAY - HOUR, 0}));
}

TEST(only_what_is_bad_enough_and_selected_is_told)
{
    uint32_t services[] = {3, 5};
    char *select[] = {(char *)(uintptr_t)"team=web"};
    ops.severity = EPHOR__STATE__STATE_CRITICAL;
    becomes("a", STATE_WARNING);
    becomes("b", STATE_UNKNOWN);
    becomes("c", STATE_CRITICAL)->service = 5;
    becomes("d", STATE_CRITICAL)->service = 4;
    becomes("e", STATE_CRITICAL)->node = 3;
    becomes("f", STATE_CRITICAL); /* about the cluster: for all */
    ops.select = select;
    ops.n_select = 1;
    ops.services = services;
    ops.n_services = 2;
    now_ms += 30 * SECOND;
    ck_assert_str_eq(next(), "problem c,f");
}

TEST(a_new_leader_says_nothing_twice)
{
    told("web", STATE_CRITICAL);
    uint64_t number = owed.number;
    ck_assert(!ask()); /* the log says so */
    becomes("db", STATE_CRITICAL);
    now_ms += 30 * SECOND;
    ck_assert(ask());
    ck_assert_uint_eq(owed.number, number + 1);
    ck_assert(ask()); /* the one who sent it died before the log knew: the same once more */
    ck_assert_uint_eq(owed.number, number + 1);
    tell();
    ck_assert(!ask());
    tell(); /* it comes again: nothing changes */
    ck_assert_uint_eq(
        notifications_notified(notifications_receiver(&notifications, "ops"), "db")->times, 1);
}

TEST(it_is_explained)
{
    char text[LINE_SIZE];
    struct notify_time now = {.wall_ms = now_ms};
    becomes("web", STATE_WARNING);
    notify_explain(&ops, NULL, problem("web"), now, text);
    ck_assert_str_eq(text, "ops will be notified in 30s if the problem lasts");
    problem("web")->quiet = QUIET_DOWNTIME;
    notify_explain(&ops, NULL, problem("web"), now, text);
    ck_assert_str_eq(text, "ops is not notified: it is in downtime");
    problem("web")->quiet = QUIET_NOT;
    ops.severity = EPHOR__STATE__STATE_CRITICAL;
    notify_explain(&ops, NULL, problem("web"), now, text);
    ck_assert_str_eq(text, "ops is not notified: it receives critical problems only");
    told("web", STATE_CRITICAL);
    now.wall_ms = now_ms + 5 * MINUTE;
    notify_explain(&ops, notifications_receiver(&notifications, "ops"), problem("web"), now, text);
    ck_assert_str_eq(text, "ops was notified 5m ago");
    now_ms += 4 * HOUR;
    ck_assert_str_eq(next(), "reminder web");
    now.wall_ms = now_ms + 2 * MINUTE;
    notify_explain(&ops, notifications_receiver(&notifications, "ops"), problem("web"), now, text);
    ck_assert_str_eq(text, "ops was notified 2m ago");
}

SUITE(.setup = setup, .teardown = teardown);
