/* What is news about a problem that receivers already know. */
#include "orchestrator/checker/job.h"
#include "tests/problems/on_call.h"

enum { LINKS = PING_OF_N1 };

static Ephor__Check links = EPHOR__CHECK__INIT;
static struct job *job;
static char added_name[OBSERVATION_ITEM_SIZE];

/* Each character is a port that is down, except that a digit only warns. Returns whether the
 * checker has reported the result. */
static bool observe(const char *ports)
{
    struct observation o = {.state = EPHOR__STATE__STATE_CRITICAL};
    Ephor__OpinionChange change = opinion_of(LINKS, STATE_CRITICAL, EPHOR__CAUSE__CAUSE_WRONG);
    const char *added;
    for (; *ports != '\0'; ports++)
        observation_add_item(&o, (char[]){*ports, '\0'},
                             *ports <= '9' ? EPHOR__STATE__STATE_WARNING : o.state);
    if (!job_follow_items(NULL, job, &o, &added))
        return false;
    text_copy(added_name, sizeof(added_name), added == NULL ? "" : added);
    job_add_items(job, &change);
    report_opinion(&change);
    return true;
}

#define MANY "abcdefghijklmnopqrstuvwxyzABCDEFG"

static const struct {
    const char *known, *briefly, *lasting;
    bool is_news;
} changes[] = {
    {"a", "a", "ab", true},  {"a", "a", "b", true},    {"a", "ab", "b", true},
    {"ab", "a", "ab", true}, {"a", "abc", "ab", true}, {MANY, MANY, MANY "H", true},
    {"a", "a", "a", false},  {"ab", "ba", "b", false}, {"a", "ab", "a", false},
    {"a", "a", "a1", false}, {"a", "", "a", false},    {"H" MANY, MANY, "G", false},
};

TEST(a_further_item_is_news, .rows = 2 * COUNT_OF(changes))
{
    bool is_acknowledged = _i % 2 == 1, is_news = changes[_i / 2].is_news;
    observe(changes[_i / 2].known);
    pass_seconds(NOTIFIED_S);
    if (is_acknowledged)
        confirm_link(&pager);
    pass_seconds(ESCALATION_S);
    boss.problems = 0;
    observe(changes[_i / 2].briefly);
    pass_seconds(2);
    observe(changes[_i / 2].lasting);
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(boss.problems, 0);
    pass_seconds(ESCALATION_S);
    ck_assert_int_eq(pager.problems, 1 + is_news);
    ck_assert_int_eq(boss.problems, is_news);
}

TEST(items_follow_fall_and_rise)
{
    links.fall = 3;
    links.rise = 2;
    ck_assert(observe("a"));
    ck_assert(!observe("ab") && job_doubts_items(job));
    ck_assert(!observe("a") && !job_doubts_items(job));
    ck_assert(!observe("ab") && !observe("ba") && observe("ab"));
    ck_assert_str_eq(added_name, "b");
    ck_assert(!observe("ba") && !job_doubts_items(job));
    ck_assert(!observe("b"));
    ck_assert(observe("b"));
}

TEST(news_and_its_acknowledgement_survive_a_snapshot)
{
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    for (int count = 1; count <= 3; count++) {
        observe(&"abc"[3 - count]);
        pass_seconds(NOTIFIED_S);
        restore_from_snapshot();
        pass_seconds(NOTIFIED_S);
        confirm_link(&pager);
        restore_from_snapshot();
        pass_seconds(ESCALATION_S);
        ck_assert_int_eq(pager.problems, count);
        ck_assert_msg(boss.problems == 0, "%s", boss.title);
    }
}

static void report_share(uint32_t percent)
{
    for (uint32_t check = WEB_ON_N1; check <= WEB_ON_N2; check++) {
        Ephor__OpinionChange change = opinion_of(check, STATE_OK, EPHOR__CAUSE__CAUSE_NONE);
        change.failing = FAILING_CLEARLY;
        change.failing_percent = percent;
        change.failure_cause = CAUSE_WRONG;
        report_opinion(&change);
    }
    pass_seconds(NOTIFIED_S);
}

static const struct {
    uint32_t acknowledged, then, last;
    bool is_news;
} shares[] = {{18, 30, 70, true}, {18, 25, 30, false}, {60, 70, 80, false}, {60, 40, 60, false}};

TEST(a_share_that_becomes_critical_is_news, .rows = 2 * COUNT_OF(shares))
{
    play_request(&play, EPHOR__VERB__PAUSE, "", "");
    report_share(shares[_i / 2].acknowledged);
    if (_i % 2 == 0)
        confirm_link(&pager);
    else
        ck_assert(ask_silence(EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT, "web", 0));
    pass_seconds(ESCALATION_S);
    pager.problems = 0;
    report_share(shares[_i / 2].then);
    report_share(shares[_i / 2].last);
    ck_assert_int_eq(pager.problems, shares[_i / 2].is_news);
}

static int64_t read_down_since_ms(void)
{
    struct view view;
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    int64_t since_ms = 0;
    for (uint32_t i = 0; i < view.problem_count; i++)
        if (view.problems[i].is_dead_node)
            since_ms = view.problems[i].since_wall_ms;
    ck_assert_int_ne(since_ms, 0);
    view_close(&view);
    return since_ms;
}

static void lose_node(void)
{
    play_reach(&play, "n1", false, "timed out");
    report_failure(PING_OF_N1, EPHOR__CAUSE__CAUSE_SILENT);
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_SILENT);
}

TEST(a_dead_node_keeps_its_date_when_opinions_are_forgotten, .rows = 3)
{
    Ephor__Connectivity sight = EPHOR__CONNECTIVITY__INIT;
    core_check(played_core(), PING_OF_N1)->failover = _i == 1;
    lose_node();
    int64_t since_ms = read_down_since_ms();
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.title, "] n1 is down");
    if (_i == 2)
        restore_from_snapshot();
    sight.controller = 1;
    sight.sees = true;
    play_fact(&play, FACT_OF(CONNECTIVITY, connectivity, &sight));
    ck_assert(!core_check(played_core(), PING_OF_N1)->is_known);
    lose_node();
    ck_assert_int_lt(llabs(read_down_since_ms() - since_ms), 1000);
}

/* In the second row the ping has changed, too, as with a mistyped address. */
TEST(a_policy_is_not_blamed_for_a_dead_node, .rows = 2)
{
    struct view view;
    struct diagnosis d;
    play_policy(&play);
    struct core *core = played_core();
    core_check(core, WEB_ON_N1)->probation = PROBATION_OPEN;
    core_check(core, PING_OF_N1)->probation = _i == 0 ? PROBATION_NONE : PROBATION_OPEN;
    core_change_check(core, core_check(core, WEB_ON_N1))->changed_index = play.index;
    lose_node();
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    view_diagnose_check(&view, WEB_ON_N1, &d);
    view_close(&view);
    ck_assert_msg((strstr(d.next, "config rollback") != NULL) == (_i == 1), "%s", d.next);
}

TEST(a_recovery_quotes_the_problem)
{
    lose_node();
    pass_seconds(NOTIFIED_S);
    play_reach(&play, "n1", true, "");
    play_opinion(&play, PING_OF_N1, STATE_OK, "fine");
    play_opinion(&play, WEB_ON_N1, STATE_OK, "fine");
    pass_seconds(ESCALATION_S);
    ASSERT_CONTAINS(pager.title, "] n1 is ok again");
    ASSERT_CONTAINS(pager.details, "the problem was \"n1 is down (");
}

/* The texts are equal, so only the items can tell the certificates apart. */
TEST(one_certificate_is_one_problem, .rows = 2)
{
    struct view view;
    for (uint32_t check = WEB_ON_N1; check <= BATCH_ON_N2; check += BATCH_ON_N2) {
        Ephor__OpinionChange change =
            opinion_of(check, STATE_WARNING, EPHOR__CAUSE__CAUSE_CERTIFICATE);
        change.item_count = 1;
        change.first_item = 1 + check * (uint32_t)_i;
        report_opinion(&change);
    }
    ck_assert_int_eq(view_init(&view, &play.feed, now_wall_ms()), ERR_OK);
    ck_assert_int_eq(view.new_count, 1 + _i);
    view_close(&view);
}

TEST(a_switch_with_a_failed_port_ceases_to_answer)
{
    observe("a");
    pass_seconds(NOTIFIED_S);
    confirm_link(&pager);
    report_failure(LINKS, EPHOR__CAUSE__CAUSE_SILENT);
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(pager.problems, 2);
}

/* The bits of the row choose an acknowledgement, the kind of failure, and `failover`. */
TEST(an_outage_after_a_critical_finding_is_news, .rows = 8)
{
    bool decides = core_check(played_core(), WEB_ON_N1)->failover = (_i & 4) != 0;
    report_expiry(WEB_ON_N1);
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.title, "[CRITICAL] web: http on n1: the certificate");
    if ((_i & 1) != 0)
        confirm_link(&pager);
    report_failure(WEB_ON_N1,
                   (_i & 2) != 0 ? EPHOR__CAUSE__CAUSE_REFUSED : EPHOR__CAUSE__CAUSE_WRONG);
    pass_seconds(NOTIFIED_S);
    ASSERT_CONTAINS(pager.title, "[CRITICAL] web: http fails on n1: it is broken");
    report_expiry(WEB_ON_N1);
    pass_seconds(ESCALATION_S);
    ck_assert_int_eq(pager.problems, 2);
    ck_assert_int_eq(pager.recoveries, decides);
    ck_assert_int_eq(boss.problems, (_i & 1) == 0);
}

/* Earlier rules took the expiring certificate for an outage. */
TEST(the_upgrade_is_no_news, .rows = 2)
{
    played_core()->rules = RULES_HEALTH - 1;
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_CERTIFICATE);
    if (_i == 1)
        report_failure(WEB_ON_N2, EPHOR__CAUSE__CAUSE_CERTIFICATE);
    report_failure(LINKS, EPHOR__CAUSE__CAUSE_WRONG);
    pass_seconds(NOTIFIED_S);
    if (_i == 1)
        confirm_link(&pager);
    restore_from_snapshot();
    played_core()->rules = RULES_HEALTH;
    report_expiry(WEB_ON_N1);
    if (_i == 1)
        report_expiry(WEB_ON_N2);
    observe("ab");
    pass_seconds(2 * ESCALATION_S);
    ck_assert_msg(pager.attempts == 1, "%s", pager.title);
    ck_assert_int_eq(boss.problems, _i == 0);
    report_failure(WEB_ON_N1, EPHOR__CAUSE__CAUSE_WRONG);
    pass_seconds(NOTIFIED_S);
    ck_assert_int_eq(pager.problems, 2);
}

static void setup(void)
{
    on_call_policy()->checks[LINKS]->failover = false;
    on_call_policy()->services[0]->observed = true;
    on_call_begin();
    job = calloc(1, sizeof(*job));
    ck_assert_ptr_nonnull(job);
    job->check = &links;
    job->is_known = true;
    job->state = job->opinion = job->report.state = STATE_CRITICAL;
}

static void teardown(void)
{
    job_free(job);
    on_call_end();
}

SUITE(.setup = setup, .teardown = teardown);
