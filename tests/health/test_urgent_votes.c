/* Critical findings about a target that serves: votes, snapshots, and upgrades. */
#include "tests/unit/core_fixture.h"

#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/core/verdicts/health.h"
#include "tests/harness/harness.h"

static struct bench b;
static struct draft draft;

static void announce(uint32_t seat, uint32_t rules)
{
    bench_take(
        &b,
        (struct fact){
            .kind = FACT_PRESENCE,
            .presence = {
                .controller = seat, .is_there = true, .run = seat, .rules = rules, .text = ""}});
}

/* The third controller supports only these rules. */
static void open_cluster(uint32_t rules)
{
    draft = draft_pair();
    draft.observers = OBSERVERS_MAX;
    draft.can_restart = true;
    bench_open(&b, &draft);
    b.core->rules = rules;
    bench_board(&b, "VVV");
    for (uint32_t seat = 1; seat <= 3; seat++) {
        announce(seat, seat == 3 ? rules : RULES_HEALTH);
        bench_say(&b, seat, 0, STATE_OK);
        bench_say(&b, seat, 1, STATE_OK);
    }
    bench_settle(&b);
}

static void set_up(void)
{
    open_cluster(RULES_HEALTH);
}

static void set_up_mixed(void)
{
    open_cluster(RULES_HEALTH - 1);
}

static void tear_down(void)
{
    bench_close(&b);
}

SUITE(.setup = set_up, .teardown = tear_down);

static void report(uint32_t seat, struct opinion_change change)
{
    bench_take(&b, (struct fact){.kind = FACT_OPINIONS,
                                 .opinions = {seat, b.core->policy_index, &change, 1}});
}

/* Each letter is the opinion of a controller, and its text: OK, warning, critical, or urgent. */
static void vote(uint32_t check, const char *letters)
{
    static const char states[] = "owc";
    for (uint32_t i = 0; letters[i] != '\0'; i++) {
        bool is_urgent = letters[i] == 'u';
        const char text[] = {letters[i], '\0'}, *state = strchr(states, is_urgent ? 'w' : text[0]);
        report(i + 1, (struct opinion_change){.check = check,
                                              .state = (enum state)(state - states),
                                              .is_urgent = is_urgent,
                                              .text = text});
    }
}

static void count_observers(uint32_t warnings, uint32_t urgent)
{
    struct census_change change =
        bench_census_change(0, &(struct crowd){.watchers = warnings, .warning = warnings});
    change.urgent = urgent;
    bench_take(&b,
               (struct fact){.kind = FACT_CENSUS, .census = {b.core->policy_index, &change, 1}});
}

static const struct check_more *more(void)
{
    return core_check_more(b.core, core_check(b.core, 0));
}

#define ASSERT_CHECK(state, serves)                                   \
    do {                                                              \
        ck_assert_int_eq(core_check(b.core, 0)->verdict, state);      \
        ck_assert_int_eq(health_of_check(b.core, 0).serving, serves); \
    } while (0)

static void restore_snapshot(void)
{
    size_t size = snapshot_size(b.core);
    void *bytes = malloc(size);
    snapshot_write(b.core, bytes);
    free(b.core);
    b.core = draft_core(&draft, 0, 0);
    ck_assert(snapshot_read(b.core, bytes, size));
    free(bytes);
}

static const struct {
    const char *votes, *text;
    enum state verdict;
    enum serving serving;
} ballots[] = {
    {"uoo", "", STATE_OK, SERVING_YES},        {"uuo", "u", STATE_CRITICAL, SERVING_YES},
    {"wwu", "w", STATE_WARNING, SERVING_YES},  {"uuw", "u", STATE_CRITICAL, SERVING_YES},
    {"uuc", "u", STATE_CRITICAL, SERVING_YES}, {"cwu", "u", STATE_CRITICAL, SERVING_YES},
    {"ccu", "c", STATE_CRITICAL, SERVING_NO},
};

TEST(a_majority_decides_about_urgency_and_serving, .rows = COUNT_OF(ballots))
{
    vote(0, ballots[_i].votes);
    ASSERT_CHECK(ballots[_i].verdict, ballots[_i].serving);
    ck_assert_str_eq(more()->text, ballots[_i].text);
}

TEST(one_urgent_result_each_is_not_enough_for_fall)
{
    struct opinion_change doubt = {
        .suspect = STATE_WARNING, .attempts = 1, .is_urgent = true, .text = ""};
    core_check(b.core, 0)->confirm = true;
    core_check(b.core, 0)->fall = 3;
    report(1, doubt);
    report(2, doubt);
    ASSERT_CHECK(STATE_OK, SERVING_YES);
    report(3, doubt);
    ASSERT_CHECK(STATE_CRITICAL, SERVING_YES);
}

TEST(an_urgent_finding_neither_causes_nor_prevents_an_action)
{
    vote(0, "uuu");
    vote(1, "uuu");
    bench_wait(&b, 60000);
    ck_assert_int_eq(bench_rule(&b), RULE_HEALTHY);
    ck_assert_uint_eq(bench_order(&b, ORDER_RESTART, "n1"), 0);
    ck_assert(!vip_is_down(b.core, &(struct vip){.checks = 0}));
    for (uint32_t seat = 1; seat <= 3; seat++)
        bench_reach_from(&b, seat, "n1", false);
    vote(0, "ccc");
    ck_assert_int_eq(core_service(b.core, 0)->target, 1);
}

TEST(a_provisional_result_ends_no_problem, .rows = 2)
{
    vote(0, _i == 0 ? "ooo" : "www");
    for (uint32_t seat = 1; seat <= 3; seat++)
        bench_presence(&b, seat, true, 10 + seat);
    for (uint32_t seat = 1; seat <= 3; seat++)
        report(seat, (struct opinion_change){.is_provisional = true, .text = ""});
    ck_assert_int_eq(core_check(b.core, 0)->verdict == STATE_OK, _i == 0);
}

TEST(observers_vote_on_urgency)
{
    count_observers(6, 4);
    ASSERT_CHECK(STATE_WARNING, SERVING_YES);
    count_observers(6, 5);
    ASSERT_CHECK(STATE_CRITICAL, SERVING_YES);
    ck_assert_str_eq(more()->text, "observers: 5 of 6 report critical, 1 warning");
}

TEST(a_snapshot_keeps_urgent_votes)
{
    vote(0, "uuw");
    count_observers(2, 1);
    restore_snapshot();
    ASSERT_CHECK(STATE_CRITICAL, SERVING_YES);
    bench_say(&b, 3, 0, STATE_OK); /* The votes are counted again. */
    ASSERT_CHECK(STATE_CRITICAL, SERVING_YES);
}

TEST(earlier_rules_ignore_what_earlier_releases_cannot_read, .setup = set_up_mixed)
{
    vote(0, "uuc");
    count_observers(2, 2);
    report(1, (struct opinion_change){.state = STATE_WARNING,
                                      .is_urgent = true,
                                      .resource = RESOURCE_DISK,
                                      .offender_size = 1,
                                      .text = "/"});
    ASSERT_CHECK(STATE_WARNING, SERVING_YES);
    ck_assert_str_eq(more()->text, "/");
    ck_assert(!core_opinion(b.core, core_check(b.core, 0), 1)->is_urgent);
    ck_assert(more()->census.urgent == 0 && more()->resource == 0 && more()->offender_size == 0);
}

TEST(the_last_upgrade_asks_for_all_opinions_again, .setup = set_up_mixed)
{
    vote(0, "uuc");
    restore_snapshot();
    announce(3, RULES_HEALTH);
    ck_assert_uint_eq(b.core->rules, RULES_HEALTH);
    for (int i = 0; i < 3; i++)
        ck_assert_uint_eq(b.core->controllers[i].forgotten_index, b.index);
    vote(0, "uuu");
    ASSERT_CHECK(STATE_CRITICAL, SERVING_YES);
}

static struct diagnosis diagnose_result(const char *text, uint32_t resource, uint32_t offender_size)
{
    struct diagnosis diagnosis;
    for (uint32_t seat = 1; seat <= 3; seat++)
        report(seat, (struct opinion_change){.state = STATE_WARNING,
                                             .cause = CAUSE_WRONG,
                                             .resource = resource,
                                             .offender_size = offender_size,
                                             .text = text});
    restore_snapshot();
    diagnose_check(b.core, 0, &diagnosis);
    return diagnosis;
}

TEST(advice_follows_the_stated_resource)
{
    struct diagnosis d = diagnose_result("/srv has no room", RESOURCE_DISK, 4);
    ck_assert_ptr_nonnull(strstr(d.next, "'du -xh /srv | sort -h'"));
    d = diagnose_result("/a;b has no room", RESOURCE_DISK, 4);
    ck_assert_ptr_null(strstr(d.next, "/a;b"));
    d = diagnose_result("/srv has no room", RESOURCE_DISK, 200);
    ck_assert_ptr_nonnull(strstr(d.next, "show which file system"));
    ck_assert_int_eq(diagnose_result("'9% full'", RESOURCE_NONE, 0).kind, DIAGNOSIS_WRONG);
    ck_assert_int_eq(diagnose_result("'9% full'", RESOURCE_COUNT, 0).kind, DIAGNOSIS_WRONG);
    ck_assert_int_eq(diagnose_result("/ is 9% full", RESOURCE_UNSTATED, 0).kind, DIAGNOSIS_LIMIT);
}
