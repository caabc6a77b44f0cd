/* The number of receivers, and of the problems that the log records for them. */
#include "tests/problems/on_call.h"

/* Records one message about the problems p0, p1 and so on, and returns how many the receiver knows.
 */
static uint32_t record(const char *receiver, uint32_t count, Ephor__State state)
{
    static uint64_t number = 1000;
    struct named_item {
        Ephor__NotifiedItem item;
        char name[16];
    } *items = calloc(count, sizeof(*items));
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    m.items = (Ephor__NotifiedItem **)calloc(count, sizeof(Ephor__NotifiedItem *));
    for (uint32_t i = 0; i < count; i++) {
        ephor__notified_item__init(m.items[m.n_items++] = &items[i].item);
        text_format(items[i].name, sizeof(items[i].name), "p%u", i);
        items[i].item.object = items[i].name;
        items[i].item.state = state;
    }
    m.receiver = TEXT(receiver);
    m.number = ++number;
    play_fact(&play, FACT_OF(NOTIFICATION, notification, &m));
    free((void *)m.items);
    free(items);
    return notifications_receiver(&play.feed.machine.notifications, receiver)->count;
}

TEST(earlier_rules_record_fewer_problems, .rows = 2)
{
    const struct notifications *all = &play.feed.machine.notifications;
    played_core()->rules = RULES_MANY_RECEIVERS - 1 + (uint32_t)_i;
    ck_assert_uint_eq(record("pager", 20, EPHOR__STATE__STATE_WARNING), 20);
    ck_assert_uint_eq(record("boss", 30, EPHOR__STATE__STATE_WARNING), 30);
    ck_assert_uint_eq(record("pager", TOLD_FIRST_MAX + 1, EPHOR__STATE__STATE_CRITICAL),
                      TOLD_FIRST_MAX + (uint32_t)_i);
    ck_assert_int_eq(notifications_find_notified(all, "p25")->state, STATE_CRITICAL);
    restore_from_snapshot();
    ck_assert_uint_eq(notifications_find_notified(all, "p5")->times, 2);
    ck_assert_uint_eq(record("pager", TOLD_FIRST_MAX + 1, EPHOR__STATE__STATE_OK), 0);
    ck_assert_int_eq(notifications_find_notified(all, "p25")->state, STATE_WARNING);
    ck_assert_ptr_null(notifications_find_notified(all, "p30"));
    ck_assert_uint_eq(all->told_count, 30);
}

static bool has_warned(const char *words)
{
    const struct effects *effects = play.feed.effects;
    for (uint32_t i = 0; i < effects->count; i++)
        if (effects_line(effects, i)->severity == SEVERITY_WARNING &&
            strstr(effects_line(effects, i)->text, words) != NULL)
            return true;
    return false;
}

static void store_records(uint32_t first, uint32_t count)
{
    Ephor__ProblemCourse course = EPHOR__PROBLEM_COURSE__INIT;
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    struct named_record {
        Ephor__ProblemRecord record;
        char key[16];
    } *records = calloc(count, sizeof(*records));
    m.problems = (Ephor__ProblemRecord **)calloc(count, sizeof(Ephor__ProblemRecord *));
    course.state = STATE_WARNING;
    for (uint32_t i = 0; i < count; i++) {
        ephor__problem_record__init(m.problems[m.n_problems++] = &records[i].record);
        text_format(records[i].record.key = records[i].key, sizeof(records[i].key), "p%06u",
                    first + i);
        records[i].record.course = &course;
    }
    play_fact(&play, FACT_OF(NOTIFICATION, notification, &m));
    free((void *)m.problems);
    free(records);
}

TEST(the_journal_names_the_limit_of_records)
{
    store_records(0, PROBLEM_RECORDS_MAX - 1);
    ck_assert(!has_warned("200000"));
    store_records(PROBLEM_RECORDS_MAX, 2);
    ck_assert(has_warned("200000"));
    ck_assert_uint_eq(play.feed.machine.problems.count, PROBLEM_RECORDS_MAX);
    store_records(0, 1);
    ck_assert(!has_warned("200000"));
}

TEST(the_journal_names_an_incident_that_is_forgotten)
{
    Ephor__NotifiedItem item = EPHOR__NOTIFIED_ITEM__INIT, *items = &item;
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    item.object = TEXT("web");
    item.state = EPHOR__STATE__STATE_CRITICAL;
    m.receiver = TEXT("pager");
    m.items = &items;
    m.n_items = 1;
    m.reassigns = true;
    for (uint32_t formers = 0; formers <= FORMER_INCIDENTS_MAX + 1; formers++) {
        m.incident = ++m.number;
        play_fact(&play, FACT_OF(NOTIFICATION, notification, &m));
        ck_assert_int_eq(has_warned("earlier incident of web"), formers > FORMER_INCIDENTS_MAX);
    }
}

TEST(many_receivers_wait_for_all_controllers, .rows = 2)
{
    enum { COUNT = RECEIVERS_FIRST_MAX + 1 };
    static Ephor__Receiver receivers[COUNT], *list[COUNT];
    static char names[COUNT][NAME_SIZE];
    Ephor__Policy *policy = on_call_policy();
    for (int i = 0; i < COUNT; i++) {
        *(list[i] = &receivers[i]) = *policy->receivers[0];
        text_format(receivers[i].name = names[i], NAME_SIZE, "r%d", i);
    }
    policy->receivers = list;
    policy->n_receivers = COUNT;
    played_core()->rules = RULES_MANY_RECEIVERS - 1 + (uint32_t)_i;
    play_policy(&play);
    ck_assert_uint_eq(play.feed.machine.policy->n_receivers, _i == 0 ? 2 : COUNT);
}

SUITE(.setup = on_call_begin, .teardown = on_call_end);
