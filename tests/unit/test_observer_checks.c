/* What an observer looks at and tells: who of many looks, in turns; and what is known goes over to
 * the next policy. */
#include "orchestrator/quorum/observer/observer_checks.h"

#include "orchestrator/machine/registry.h"
#include "tests/harness/harness.h"
#include "tests/unit/big_policy.h"

#include <stdio.h>

enum { SERVICES = 20, CHECKS = SERVICES * BIG_MEMBERS * BIG_CHECKS, OTHERS = 6, WANTED = 3 };

static struct observer_checks looks;
static struct errbuf e;

static void teardown(void)
{
    observer_checks_close(&looks);
}

static void adopt(struct observer_checks *to, uint64_t index, uint32_t observers,
                  bool is_turned_around)
{
    Ephor__Policy *policy = big_policy(SERVICES, is_turned_around);
    for (size_t i = 0; i < policy->n_checks; i++)
        policy->checks[i]->observers = observers;
    size_t size = ephor__policy__get_packed_size(policy);
    uint8_t *bytes = malloc(size);
    ephor__policy__pack(policy, bytes);
    ck_assert_msg(observer_checks_adopt(to, index, bytes, size, &e) == ERR_OK, "%s", e.text);
    free(bytes);
    ephor__policy__free_unpacked(policy, NULL);
}

static uint32_t count_looks(const struct observer_checks *of)
{
    uint32_t count = 0;
    for (size_t i = 0; i < CHECKS; i++)
        count += of->list[i].assignment.count > 0;
    return count;
}

static void say(uint32_t check, enum state state, const char *text)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    Ephor__OpinionChange *list[] = {&change};
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    change.check = check;
    change.state = (Ephor__State)state;
    change.text = (char *)(uintptr_t)text;
    opinions.policy_index = looks.policy_index;
    opinions.changes = list;
    opinions.n_changes = 1;
    ck_assert(observer_checks_take(&looks, &opinions));
}

TEST(without_being_asked_nothing_is_looked_at)
{
    adopt(&looks, 5, 0, false);
    observer_checks_choose(&looks, 1001, NULL, 0);
    ck_assert_uint_eq(count_looks(&looks), 0);
}

TEST(where_all_look_they_take_turns)
{
    static const uint32_t present[] = {1004, 1001, 1009};
    adopt(&looks, 5, OBSERVERS_MAX, false);
    ck_assert(observer_checks_choose(&looks, 1004, present, 3));
    for (size_t i = 0; i < CHECKS; i++) {
        ck_assert_uint_eq(looks.list[i].assignment.count, 3);
        ck_assert_uint_eq(looks.list[i].assignment.rank, 1);
    }
    ck_assert(!observer_checks_choose(&looks, 1004, present, 3));
    say(0, STATE_OK, ""); /* and goes on knowing when its turn is another */
    ck_assert(observer_checks_choose(&looks, 1004, present, 1));
    ck_assert(looks.list[0].is_known);
}

/* Each observer works it out by itself: every check has as many as are wanted, and one rank each.
 */
TEST(as_many_look_as_are_wanted)
{
    static const uint32_t present[OTHERS] = {1001, 1002, 1005, 1007, 1011, 1012};
    static struct observer_checks all[OTHERS];
    for (int k = 0; k < OTHERS; k++) {
        adopt(&all[k], 5, WANTED, false);
        observer_checks_choose(&all[k], present[k], present, OTHERS);
    }
    for (size_t i = 0; i < CHECKS; i++) {
        uint32_t ranks = 0, count = 0;
        for (int k = 0; k < OTHERS; k++) {
            const struct assignment *o = &all[k].list[i].assignment;
            if (o->count == 0)
                continue;
            ck_assert_uint_eq(o->count, WANTED);
            ranks |= 1U << o->rank;
            count++;
        }
        ck_assert_uint_eq(count, WANTED);
        ck_assert_uint_eq(ranks, (1U << WANTED) - 1);
    }
    uint32_t count = 0; /* the same when there is one more than wanted */
    for (int k = 0; k <= WANTED; k++) {
        observer_checks_choose(&all[k], present[k], present, WANTED + 1);
        count += count_looks(&all[k]);
    }
    ck_assert_uint_eq(count, WANTED * CHECKS);
    for (int k = 0; k < OTHERS; k++)
        observer_checks_close(&all[k]);
}

TEST(who_goes_makes_room_at_its_own_checks_only)
{
    static const uint32_t present[OTHERS] = {1001, 1002, 1005, 1007, 1011, 1012};
    static struct observer_checks before, after;
    adopt(&before, 5, WANTED, false);
    adopt(&after, 5, WANTED, false);
    observer_checks_choose(&before, 1001, present, OTHERS);
    observer_checks_choose(&after, 1001, present, OTHERS - 1);
    uint32_t more = 0;
    for (size_t i = 0; i < CHECKS; i++) {
        ck_assert(after.list[i].assignment.count > 0 || before.list[i].assignment.count == 0);
        more += after.list[i].assignment.count > 0 && before.list[i].assignment.count == 0;
    }
    ck_assert_uint_gt(more, 0);
    ck_assert_uint_lt(more, CHECKS / 3);
    observer_checks_close(&before);
    observer_checks_close(&after);
}

static bool knows(const char *id, enum state state)
{
    for (size_t i = 0; i < looks.policy->n_checks; i++)
        if (strcmp(looks.policy->checks[i]->id, id) == 0)
            return looks.list[i].is_known && looks.list[i].state == state;
    return false;
}

TEST(what_is_known_goes_over_by_identity)
{
    char id[200];
    adopt(&looks, 5, OBSERVERS_MAX, false);
    observer_checks_choose(&looks, 1001, NULL, 0);
    say(3, STATE_CRITICAL, "refused");
    text_copy(id, sizeof(id), looks.policy->checks[3]->id);
    adopt(&looks, 9, OBSERVERS_MAX, true);
    observer_checks_choose(&looks, 1001, NULL, 0);
    ck_assert(strcmp(looks.policy->checks[3]->id, id) != 0);
    ck_assert(knows(id, STATE_CRITICAL));
    adopt(&looks, 11, 0, true);
    observer_checks_choose(&looks, 1001, NULL, 0);
    ck_assert(!knows(id, STATE_CRITICAL));
}

TEST(a_report_says_all_and_a_feed_what_is_wrong)
{
    Ephor__Report report = EPHOR__REPORT__INIT;
    Ephor__FeedLooks feed;
    adopt(&looks, 5, OBSERVERS_MAX, false);
    observer_checks_choose(&looks, 1001, NULL, 0);
    say(0, STATE_OK, "fine");
    say(1, STATE_CRITICAL, "refused");
    looks.policy->checks[2]->kind = EPHOR__CHECK_KIND__HOLDER;
    say(2, STATE_UNKNOWN, "is not in a network of this controller"); /* no problem */
    observer_checks_report(&looks, &report);
    ck_assert(report.full);
    ck_assert_uint_eq(report.opinions->policy_index, 5);
    ck_assert_uint_eq(report.opinions->n_changes, 3);
    ck_assert_uint_eq(report.n_silent, CHECKS - 3);
    observer_checks_free_report(&report);
    observer_checks_feed(&looks, &feed);
    ck_assert_uint_eq(feed.states[STATE_OK], 1);
    ck_assert_uint_eq(feed.silent, CHECKS - 3);
    ck_assert_uint_eq(feed.n_wrong, 1);
    ck_assert_str_eq(feed.wrong[0]->text, "refused");
    observer_checks_free_feed(&feed);
}

TEST(an_urgent_finding_is_reported_and_shown_as_critical)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT, *list[] = {&change};
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__Report report = EPHOR__REPORT__INIT;
    Ephor__FeedLooks feed;
    adopt(&looks, 5, OBSERVERS_MAX, false);
    observer_checks_choose(&looks, 1001, NULL, 0);
    change.state = EPHOR__STATE__STATE_WARNING;
    change.urgent = true;
    opinions.policy_index = 5;
    opinions.changes = list;
    opinions.n_changes = 1;
    observer_checks_take(&looks, &opinions);
    observer_checks_report(&looks, &report);
    ck_assert(report.opinions->changes[0]->urgent);
    observer_checks_free_report(&report);
    observer_checks_feed(&looks, &feed);
    ck_assert_uint_eq(feed.states[STATE_CRITICAL], 1);
    observer_checks_free_feed(&feed);
}

TEST(a_policy_that_cannot_be_read_changes_nothing)
{
    static const uint8_t garbage[] = {0xff, 0xff, 0xff};
    adopt(&looks, 5, OBSERVERS_MAX, false);
    ck_assert_int_ne(observer_checks_adopt(&looks, 9, garbage, sizeof(garbage), &e), ERR_OK);
    ck_assert_uint_eq(looks.policy_index, 5);
}

TEST(opinions_of_another_policy_are_not_taken)
{
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    adopt(&looks, 5, OBSERVERS_MAX, false);
    opinions.policy_index = 4;
    ck_assert(!observer_checks_take(&looks, &opinions));
}

SUITE(.teardown = teardown);
