/* The checker process as a whole: opinions, acknowledgements, reloads, misbehaving plugins. */
#include "orchestrator/checker/urgency.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/checker_fixture.h"

#include <sys/stat.h>
#include <xxhash.h>

/* In virtual time, all durations of runs would be 0. */
static void set_up_idle(void)
{
    clock_use_idle();
    start_checker();
}

TEST(opinions_follow_the_target, .setup = set_up_idle)
{
    struct result result;
    touch("a");
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, OK);
    ck_assert_str_eq(t.seen[0].text, "a is there");
    WAIT_OPINION(1, CRITICAL);
    ck_assert_str_eq(t.seen[1].text, "b is gone");
    result = result_of(1);
    ck_assert_uint_eq(result.policy_index, POLICY_A);
    ck_assert_uint_ge(result.runs, 3); /* fall */
    ck_assert_uint_eq(result.runs, result.runs_by_state[2]);
    ck_assert_str_eq(result.output, "b is gone");
    ck_assert_int_gt(result.duration_us, 0);
    result = result_of(0);
    ck_assert_str_eq(result.perfdata, "n=1");

    take_away("a");
    touch("b");
    WAIT_OPINION(0, CRITICAL);
    WAIT_OPINION(1, OK);
    ck_assert_int_eq(t.seen[0].count, 2); /* unchanged opinions are not sent again */
    uint64_t counted = 0;
    for (int i = 0; i < RESULTS_LATENESS_BUCKETS; i++)
        counted += results_checker(t.results, 0)->lateness_counts[i];
    ck_assert_uint_gt(counted, 6);
    const struct results_durations *durations = results_checker(t.results, 0)->durations;
    int b = strcmp(durations[0].name, "b") == 0 ? 0 : 1; /* whichever ended first */
    ck_assert_str_eq(durations[1 - b].name, "a");
    ck_assert_str_eq(durations[b].name, "b");
    ck_assert_str_eq(durations[2].name, "");
    counted = 0;
    for (int i = 0; i < RESULTS_DURATION_BUCKETS; i++)
        counted += durations[b].counts[i];
    ck_assert_uint_ge(counted, 3);
    ck_assert_int_gt(durations[b].sum_us, 0);
}

TEST(a_reload_repeats_a_slow_check_that_fails)
{
    struct made hourly = {"a", 3600000, NULL};
    struct expected first = {0, EPHOR__STATE__STATE_CRITICAL};
    adopt(POLICY_A, &hourly, 1);
    ck_assert(wait_until(t.loop, is_seen, &first, 20000)); /* the first run may take 10 s */
    touch("a");
    send_setup(0, 1);
    WAIT_OPINION(0, OK);
}

static bool has_cause(void *data)
{
    return t.seen[0].cause == *(Ephor__Cause *)data;
}

/* A dead node comes back without its service: as critical as before, in another way. */
TEST(another_cause_is_told_although_the_opinion_stays)
{
    Ephor__Cause wanted = EPHOR__CAUSE__CAUSE_REFUSED;
    char path[128];
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, CRITICAL);
    ck_assert_int_eq(t.seen[0].cause, EPHOR__CAUSE__CAUSE_WRONG);
    snprintf(path, sizeof(path), "%s/a-why", dir);
    FILE *f = fopen(path, "we");
    fputs("TCP CRITICAL - Connection refused", f);
    fclose(f);
    ck_assert(wait_until(t.loop, has_cause, &wanted, 8000));
    ck_assert_int_eq(t.seen[0].state, EPHOR__STATE__STATE_CRITICAL);
    ck_assert_str_eq(t.seen[0].text, "TCP CRITICAL - Connection refused");
    ck_assert_int_eq(t.seen[0].count, 2); /* once for each */
}

static bool is_sent_ten_times(void *data)
{
    (void)data;
    return t.seen[0].count >= 10;
}

/* What is sent again is what the quorum will know, so it must be what this checker believes to have
 * told. Otherwise a cause that came and went while nothing was taken would stay there for good. */
TEST(what_is_sent_again_has_the_cause_that_was_told)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/alternate", dir);
    FILE *f = fopen(path, "we");
    fputs("#!/bin/sh\n"
          "if rm \"$0.odd\" 2>&-; then echo gone; else : >\"$0.odd\"; "
          "echo TCP CRITICAL - Connection refused; fi\n"
          "exit 2\n",
          f);
    fchmod(fileno(f), 0755);
    fclose(f);
    struct made alternating = {"a", 130, path}; /* no divisor of REPORT_RETRY_MS */
    t.answer_err = ERR_AGAIN;
    adopt(POLICY_A, &alternating, 1);
    WAIT_OPINION(0, CRITICAL);
    t.seen[0].cause_changes = 0;
    ck_assert(wait_until(t.loop, is_sent_ten_times, NULL, 20 * REPORT_RETRY_MS + 5000));
    ck_assert_int_eq(t.seen[0].cause_changes, 0);
}

TEST(refused_proposals_are_sent_again)
{
    touch("a");
    touch("b");
    t.answer_err = ERR_AGAIN;
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, OK);
    t.seen[0].count = 0;
    WAIT_OPINION(0, OK);
    t.answer_err = ERR_OK;
    t.seen[0].count = 0;
    WAIT_OPINION(0, OK); /* the one that is taken */
    run_for(t.loop, REPORT_RETRY_MS + 100);
    t.seen[0].count = 0;
    run_for(t.loop, 2 * REPORT_RETRY_MS);
    ck_assert_int_eq(t.seen[0].count, 0);
}

TEST(change_while_under_way_is_sent_after_the_answer)
{
    touch("a");
    t.answers = false;
    adopt(POLICY_A, two, 1);
    WAIT_OPINION(0, OK);
    uint64_t first = 1;
    take_away("a");
    run_for(t.loop, 1000);
    ck_assert_int_eq(t.seen[0].state, EPHOR__STATE__STATE_OK); /* held back until the answer */
    t.answers = true;
    answer(first);
    WAIT_OPINION(0, CRITICAL);
}

TEST(new_link_gets_every_known_opinion)
{
    touch("a");
    touch("b");
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, OK);
    WAIT_OPINION(1, OK);
    run_for(t.loop, 100);
    memset(t.seen, 0, sizeof(t.seen));
    connect_quorum(); /* as after a crash of the quorum process */
    WAIT_OPINION(0, OK);
    WAIT_OPINION(1, OK);
    ck_assert_uint_eq(t.last_index, POLICY_A);
}

static bool has_run_often(void *data)
{
    return result_of(*(uint32_t *)data).runs >= 20;
}

static bool is_moved(void *data)
{
    const struct result result = result_of(*(uint32_t *)data);
    return result.policy_index == t.policy_index && result.runs > 0;
}

/* The job of this number has a result under the policy adopted last. */
#define WAIT_MOVED(check_)                                       \
    do {                                                         \
        uint32_t number_ = check_;                               \
        ck_assert(wait_until(t.loop, is_moved, &number_, 8000)); \
    } while (0)

TEST(new_policy_keeps_what_still_asks_the_same)
{
    static const struct made slow[] = {{"a", 60000, NULL}, {"b", 60000, NULL}};
    static const struct made turned[] = {
        {"c", 60000, "/bin/true"}, {"b", 60000, NULL}, {"a", 60000, NULL}};
    static const struct made other[] = {{"a", 60000, "/bin/true"}, {"b", 30000, NULL}};
    struct result before, after;
    touch("a");
    touch("b");
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, OK);
    WAIT_OPINION(1, OK);
    adopt(POLICY_B, slow, 2);
    WAIT_MOVED(0); /* at once, though the check runs only much later */
    WAIT_MOVED(1);
    before = result_of(0);
    ck_assert_uint_eq(before.policy_index, POLICY_B);
    ck_assert_uint_gt(before.runs, 0);
    ck_assert_str_eq(before.output, "a is there");
    ck_assert_str_eq(before.perfdata, "n=1");

    adopt(POLICY_B + 1, turned, 3); /* other numbers */
    WAIT_MOVED(2);
    after = result_of(2);
    ck_assert_uint_eq(after.policy_index, POLICY_B + 1);
    ck_assert_uint_ge(after.runs, before.runs);
    ck_assert_str_eq(after.output, "a is there");
    ck_assert_str_eq(after.perfdata, "n=1");
    after = result_of(0);
    ck_assert_uint_le(after.runs, 1);

    adopt(POLICY_B + 2, other, 2); /* "a" asks something else now: no opinion before it ran */
    WAIT_MOVED(1);
    after = result_of(0);
    ck_assert_uint_le(after.runs, 1);
}

TEST(other_question_of_the_same_length_starts_anew)
{
    static const struct made first[] = {{"a", 100, "/bin/true"}, {"b", 200, NULL}};
    static const struct made second[] = {{"a", 60000, "/bin/echo"}, {"b", 200, NULL}};
    uint32_t slot = 0;
    touch("b");
    adopt(POLICY_A, first, 2);
    WAIT_OPINION(1, OK);
    ck_assert(wait_until(t.loop, has_run_often, &slot, 15000));
    adopt(POLICY_B, second, 2);
    WAIT_MOVED(1); /* kept, so this comes when the policy is adopted */
    struct result after = result_of(0);
    ck_assert_uint_le(after.runs, 1);
}

static bool is_said(void *data)
{
    return strcmp(result_of(0).output, data) == 0;
}

/* Another checker has taken up the next policy already, in which the slot is its own. */
TEST(slots_of_the_next_policy_are_left_alone)
{
    struct results *table = results_open(t.table_fd, true);
    struct result other = {.policy_index = POLICY_B, .runs = 1, .output = "of another check"};
    touch("a");
    adopt(POLICY_A, two, 1);
    WAIT_OPINION(0, OK);
    results_write(table, 0, &other);
    results_close(table);
    take_away("a");
    WAIT_OPINION(0, CRITICAL);
    ck_assert_str_eq(result_of(0).output, "of another check");
    adopt(POLICY_B, two, 1);
    ck_assert(wait_until(t.loop, is_said, (void *)(uintptr_t)"a is gone", 8000));
}

/* The core keeps by name what it was told: 20,000 opinions need not go into the log again. */
TEST(new_policy_hears_only_what_was_not_acknowledged)
{
    static const struct made other[] = {{"b", 300, NULL}, {"a", 300, NULL}};
    touch("a");
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, OK);
    WAIT_OPINION(1, CRITICAL);
    run_for(t.loop, 100);
    t.answers = false; /* from now on nothing is acknowledged */
    touch("b");
    WAIT_OPINION(1, OK);
    t.answers = true;
    adopt(POLICY_B, other, 2);
    WAIT_OPINION(0, OK);
    WAIT_MOVED(1);
    run_for(t.loop, 3 * REPORT_DELAY_MS);
    ck_assert_int_eq(t.seen[1].count, 0);
    adopt(POLICY_B, other, 2); /* once more: somebody wants to hear all */
    WAIT_OPINION(0, OK);
    WAIT_OPINION(1, OK);
}

/* Which checker runs it follows from the identity, not from the place in the policy. */
TEST(each_checker_runs_its_share)
{
    static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    struct made made[8], turned[8];
    int own = 0;
    for (int i = 0; i < 8; i++) {
        touch(names[i]);
        made[i] = turned[7 - i] = (struct made){names[i], 200, NULL};
        own += (XXH3_64bits(names[i], 1) >> 32) % 2 == 1;
    }
    ck_assert(own > 0 && own < 8);
    send_setup(1, 2);
    adopt(POLICY_A, made, 8);
    for (uint32_t i = 0; i < 8; i++)
        if ((XXH3_64bits(names[i], 1) >> 32) % 2 == 1)
            WAIT_OPINION(i, OK);
    int seen = 0;
    for (int i = 0; i < 8; i++)
        seen += t.seen[i].count > 0;
    ck_assert_int_eq(seen, own);
    adopt(POLICY_B, turned, 8);
    for (uint32_t i = 0; i < 8; i++)
        if ((XXH3_64bits(names[i], 1) >> 32) % 2 == 1)
            WAIT_MOVED(7 - i);
    send_setup(0, 1); /* a reload gives it everything */
    for (uint32_t i = 0; i < 8; i++)
        WAIT_OPINION(i, OK);
}

static bool is_all_seen(void *data)
{
    for (size_t i = 0; i < *(size_t *)data; i++)
        if (t.seen[i].count == 0)
            return false;
    return true;
}

TEST(many_opinions_go_in_batches)
{
    static struct made many[500];
    static char ids[500][32];
    size_t count = 500;
    for (size_t i = 0; i < count; i++) {
        snprintf(ids[i], sizeof(ids[i]), "check%zu", i);
        many[i] = (struct made){ids[i], 2000, "/bin/true"};
    }
    adopt(POLICY_A, many, count);
    ck_assert(wait_until(t.loop, is_all_seen, &count, 20000));
    connect_quorum();
    t.proposals = 0;
    memset(t.seen, 0, sizeof(t.seen));
    ck_assert(wait_until(t.loop, is_all_seen, &count, 10000));
    ck_assert_int_eq(t.largest, REPORT_CHANGES_MAX);
    ck_assert_int_le(t.proposals, 16);
}

TEST(misbehaving_plugins_do_not_disturb_the_others)
{
    struct made checks[] = {{"a", 200, NULL},
                            {"x1", 200, TEST_PLUGINS "/hang.sh"},
                            {"x2", 200, TEST_PLUGINS "/hang.sh"},
                            {"x3", 200, TEST_PLUGINS "/missing"},
                            {"x4", 200, TEST_PLUGINS "/binary.sh"},
                            {"x5", 200, TEST_PLUGINS "/ignore_term.sh"}};
    struct result result;
    touch("a");
    adopt(POLICY_A, checks, 6);
    WAIT_OPINION(0, OK);
    WAIT_OPINION(3, UNKNOWN);
    WAIT_OPINION(4, WARNING);
    result = result_of(3);
    ck_assert_str_eq(result.reason, "not-found");
    take_away("a");
    WAIT_OPINION(0, CRITICAL);
    int alive = t.alive;
    run_for(t.loop, 2500);
    ck_assert_int_ge(t.alive, alive + 2); /* the loop is never held up */
} /* and tear_down stops it while three plugins hang: one of them must be killed */

/* This runs in real time, because the plugin never sleeps. */
TEST(endless_output_does_not_disturb_the_others, .setup = start_checker)
{
    struct made checks[] = {{"a", 200, NULL}, {"x", 100, TEST_PLUGINS "/flood_forever.sh"}};
    touch("a");
    adopt(POLICY_A, checks, 2);
    WAIT_OPINION(0, OK);
    take_away("a");
    WAIT_OPINION(0, CRITICAL);
    int alive = t.alive;
    ASSERT_EVENTUALLY(t.loop, t.alive > alive);
    ck_assert_uint_eq(result_of(1).runs, 0);
}

static int count_fds_of_checker(void)
{
    char path[64];
    int count = 0;
    snprintf(path, sizeof(path), "/proc/%ld/fd", (long)t.pid);
    DIR *folder = opendir(path);
    ck_assert_ptr_nonnull(folder);
    while (readdir(folder) != NULL)
        count++;
    closedir(folder);
    return count;
}

static bool has_fds(void *data)
{
    return count_fds_of_checker() == *(int *)data;
}

/* Of two services, the second one is only observed. */
TEST(checks_that_move_nothing_can_wait)
{
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__Service service = EPHOR__SERVICE__INIT, observed = EPHOR__SERVICE__INIT;
    Ephor__Member first = EPHOR__MEMBER__INIT, second = EPHOR__MEMBER__INIT;
    Ephor__Vip vip = EPHOR__VIP__INIT;
    Ephor__Check check = EPHOR__CHECK__INIT;
    struct lanes lanes;
    uint8_t bytes[256];
    observed.observed = true;
    second.service = vip.service = 1;
    policy.services = (Ephor__Service *[]){&service, &observed};
    policy.members = (Ephor__Member *[]){&first, &second};
    policy.vips = (Ephor__Vip *[]){&vip};
    policy.n_services = policy.n_members = 2;
    policy.n_vips = 1;
    ck_assert_uint_le(ephor__policy__get_packed_size(&policy), sizeof(bytes));
    const ProtobufCBinaryData packed = {.data = bytes, .len = ephor__policy__pack(&policy, bytes)};
    ck_assert(urgency_read(&lanes, &packed));
    ck_assert_int_eq(urgency_find(&lanes, &check, 0), LANE_OTHER); /* failover = false */
    check.failover = true;
    ck_assert_int_eq(urgency_find(&lanes, &check, 0), LANE_FAILOVER);
    ck_assert_int_eq(urgency_find(&lanes, &check, 1), LANE_OTHER);
    check.scope = EPHOR__SCOPE__VIP;
    ck_assert_int_eq(urgency_find(&lanes, &check, 0), LANE_OTHER);
    check.scope = EPHOR__SCOPE__NODE;
    ck_assert_int_eq(urgency_find(&lanes, &check, 1), LANE_FAILOVER);
    urgency_close(&lanes);
}

TEST(runs_leave_no_descriptors)
{
    struct made checks[] = {{"a", 100, NULL},
                            {"b", 100, TEST_PLUGINS "/missing"},
                            {"c", 100, TEST_PLUGINS "/only_stderr.sh"}};
    uint32_t slot = 2;
    adopt(POLICY_A, checks, 1);
    WAIT_OPINION(0, CRITICAL); /* by now it has the link to the quorum and all that it needs */
    adopt(POLICY_A, checks, 0);
    run_for(t.loop, 300);
    int fds = count_fds_of_checker();
    adopt(POLICY_A, checks, 3);
    ck_assert(wait_until(t.loop, has_run_often, &slot, 15000));
    adopt(POLICY_B, checks, 0);
    ck_assert(wait_until(t.loop, has_fds, &fds, 5000));
}

TEST(garbage_and_strange_peers_are_ignored)
{
    int pair[2];
    Ephor__Adopted adopted = EPHOR__ADOPTED__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    uint8_t bytes[] = {0xff, 0xff, 0xff};
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
    send_peer(EPHOR__ROLE__STATUS, pair[1]);
    close(pair[1]);
    char byte;
    ck_assert_int_eq(read(pair[0], &byte, 1), 0); /* closed by the checker */
    close(pair[0]);
    adopted.index = 5;
    adopted.policy.data = bytes;
    adopted.policy.len = sizeof(bytes);
    m.body_case = EPHOR__MESSAGE__BODY_ADOPTED;
    m.adopted = &adopted;
    link_send(t.quorum, &m, -1);
    answer(99);
    touch("a");
    adopt(POLICY_A, two, 1);
    WAIT_OPINION(0, OK);
    adopt(POLICY_B, two, 0); /* a policy without checks is one, too */
    adopt(POLICY_B + 1, two, 1);
    WAIT_OPINION(0, OK);
}

enum { HOUR_MS = 3600000 };

/* A checker that ended has left what it was told. */
TEST(passive_results_outlive_a_checker)
{
    struct results *table = results_open(t.table_fd, true);
    int64_t now_ms = now_wall_ms();
    struct result old = {.policy_index = POLICY_A,
                         .started_wall_ms = now_ms - 2LL * HOUR_MS,
                         .runs = 1,
                         .runs_by_state = {1},
                         .output = "12 GB"};
    struct result recent = {.policy_index = POLICY_A,
                            .state = 2,
                            .started_wall_ms = now_ms - 1,
                            .runs = 7,
                            .runs_by_state = {4, 0, 3},
                            .output = "no tape",
                            .perfdata = "tapes=0"};
    results_write(table, 0, &old);
    results_write(table, 1, &recent);
    results_close(table);
    t.fresh_ms = HOUR_MS;
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, CRITICAL);
    ck_assert_str_eq(t.seen[0].text, "no result for 1h");
    WAIT_OPINION(1, CRITICAL);
    ck_assert_str_eq(t.seen[1].text, "no tape");
    struct result after = result_of(1);
    ck_assert_uint_eq(after.runs, 7);
    ck_assert_uint_eq(after.runs_by_state[2], 3);
    ck_assert_int_eq(after.started_wall_ms, recent.started_wall_ms);
    ck_assert_str_eq(after.perfdata, "tapes=0");
}

static void send_passive(const char *check, Ephor__State state, int64_t time_s, const char *output)
{
    Ephor__PassiveResult result = EPHOR__PASSIVE_RESULT__INIT, *pointer = &result;
    Ephor__PassiveResults results = EPHOR__PASSIVE_RESULTS__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    result.check = (char *)(uintptr_t)check;
    result.state = state;
    result.time_s = time_s;
    result.output = (char *)(uintptr_t)output;
    results.results = &pointer;
    results.n_results = 1;
    m.body_case = EPHOR__MESSAGE__BODY_PASSIVE_RESULTS;
    m.passive_results = &results;
    link_send(t.quorum, &m, -1);
}

/* A queue brings old results behind newer ones; a sender whose clock is ahead is not ignored. */
TEST(late_passive_results_change_nothing)
{
    int64_t now_s = now_wall_ms() / 1000;
    t.fresh_ms = HOUR_MS;
    adopt(POLICY_A, two, 2);
    send_passive(two[0].id, EPHOR__STATE__STATE_OK, now_s - 10, "newer");
    WAIT_OPINION(0, OK);
    send_passive(two[0].id, EPHOR__STATE__STATE_CRITICAL, now_s - 7200, "two hours old");
    send_passive(two[1].id, EPHOR__STATE__STATE_CRITICAL, now_s + 7200, "ahead");
    WAIT_OPINION(1, CRITICAL);
    ck_assert_str_eq(result_of(0).output, "newer");
    send_passive(two[1].id, EPHOR__STATE__STATE_OK, now_s + 7201, "still ahead");
    WAIT_OPINION(1, OK);
    send_passive(two[0].id, EPHOR__STATE__STATE_CRITICAL, 0, "without a time");
    WAIT_OPINION(0, CRITICAL);
}

TEST(passive_results_count_after_a_clock_that_was_ahead)
{
    t.fresh_ms = HOUR_MS;
    adopt(POLICY_A, two, 1);
    int64_t today_ms = now_wall_ms();
    clock_set_wall(today_ms + 365LL * 24 * HOUR_MS);
    send_passive(two[0].id, EPHOR__STATE__STATE_OK, now_wall_ms() / 1000, "next year");
    WAIT_OPINION(0, OK);
    clock_set_wall(today_ms);
    send_passive(two[0].id, EPHOR__STATE__STATE_CRITICAL, now_wall_ms() / 1000, "today");
    WAIT_OPINION(0, CRITICAL);
}

TEST(results_outlive_a_checker)
{
    static const struct made one[] = {{"a", 3600000, NULL}};
    struct results *table = results_open(t.table_fd, true);
    struct result old = {
        .policy_index = POLICY_A, .runs = 7, .runs_by_state = {5, 0, 2}, .output = "as before"};
    results_write(table, 0, &old);
    results_close(table);
    touch("a");
    adopt(POLICY_A, one, 1);
    ck_assert_str_eq(result_of(0).output, "as before");
    WAIT_FIRST(0, OK);
    ck_assert_uint_eq(result_of(0).runs, 8);
    ck_assert_uint_eq(result_of(0).runs_by_state[0], 6);
}

/* ------------------------------------------------------------------ many eyes */

static void send_verdict(Ephor__CheckVerdict verdict)
{
    Ephor__CheckVerdict *list[] = {&verdict};
    Ephor__Verdicts verdicts = EPHOR__VERDICTS__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    verdicts.policy_index = t.policy_index;
    verdicts.n_verdicts = 1;
    verdicts.verdicts = list;
    m.body_case = EPHOR__MESSAGE__BODY_VERDICTS;
    m.verdicts = &verdicts;
    link_send(t.quorum, &m, -1);
}

static void tell_verdict(uint32_t check, Ephor__State state, bool doubted)
{
    Ephor__CheckVerdict verdict = EPHOR__CHECK_VERDICT__INIT;
    verdict.check = check;
    verdict.state = state;
    verdict.doubted = doubted;
    send_verdict(verdict);
}

/* The second request arrives during the run for the first one, whose result it cannot use. */
TEST(a_failure_is_repeated_for_each_request)
{
    Ephor__CheckVerdict verdict = EPHOR__CHECK_VERDICT__INIT;
    verdict.state = EPHOR__STATE__STATE_CRITICAL;
    verdict.outdated = t.may_fail_over = true;
    adopt(POLICY_A, &(struct made){"a", 3600000, NULL}, 1);
    WAIT_FIRST(0, CRITICAL);
    uint64_t runs = result_of(0).runs;
    int reports = t.seen[0].count;
    send_verdict(verdict);
    send_verdict(verdict);
    ASSERT_EVENTUALLY(t.loop, result_of(0).runs == runs + 2 && t.seen[0].count > reports);
}

static bool is_doubted(void *data)
{
    const struct seen *seen = data;
    return seen->attempts > 0;
}

static bool is_certain(void *data)
{
    const struct seen *seen = data;
    return seen->attempts == 0;
}

static const struct made slow[] = {{"a", 3600000, NULL}};

static void begin_a_doubt(void)
{
    touch("a");
    t.watchers = 3;
    t.retry_ms = 400;
    adopt(POLICY_A, two, 1);
    WAIT_OPINION(0, OK);
    take_away("a");
    ck_assert(wait_until(t.loop, is_doubted, &t.seen[0], 5000));
}

/* The plugin runs these commands, with the number of its earlier runs in $n. */
static void adopt_script(uint32_t interval_ms, const char *commands)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/script", dir);
    int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0700);
    dprintf(fd, "#!/bin/sh\nread n <$0-runs; echo $((n + 1)) >$0-runs\n%s\n", commands);
    close(fd);
    touch("script-runs");
    adopt(POLICY_A, &(struct made){"a", interval_ms, path}, 1);
}

TEST(the_first_errors_of_a_plugin_are_repeated)
{
    t.may_fail_over = true;
    t.retry_ms = 500;
    adopt_script(1000, "exit $((n > 6 ? 1 : n > 0 && n < 6 ? 2 : 0))");
    WAIT_OPINION(0, WARNING);
    ck_assert_int_eq(t.seen[0].count, 2);
}

TEST(repetitions_do_not_move_the_retries)
{
    t.may_fail_over = true;
    t.retry_ms = 100;
    adopt_script(400, "exit $((n > 0 ? 2 : 0))");
    ASSERT_EVENTUALLY(t.loop, t.seen[0].count == 1);
    int64_t began_ms = now_mono_ms();
    ASSERT_EVENTUALLY(t.loop, t.seen[0].state == EPHOR__STATE__STATE_CRITICAL);
    ck_assert_double_eq_tol((double)(now_mono_ms() - began_ms), 400 + 2 * 100, 5);
}

TEST(a_hang_after_random_timeouts_is_repeated_only_briefly)
{
    t.watchers = 3;
    t.timeout_ms = 500;
    adopt_script(100, "case ${n:-0} in 0 | 2 | 4) echo well ;; *) exec sleep 1000; esac");
    ASSERT_EVENTUALLY(t.loop, t.seen[0].doubts == 1);
    struct seen first = t.seen[0];
    int64_t began_ms = now_mono_ms();
    ASSERT_EVENTUALLY(t.loop, t.seen[0].doubts == 2);
    ck_assert_int_eq((now_mono_ms() - began_ms) / t.timeout_ms, 2); /* those of runs 3 and 5 */
    ck_assert_str_eq(t.seen[0].text, first.text);
}

TEST(errors_now_and_then_are_reported_as_a_share)
{
    t.watchers = 3;
    adopt_script(200, "exit $((n % 3 == 2 ? 2 : 0))");
    ASSERT_EVENTUALLY(t.loop, t.seen[0].failing_percent > 0);
    ck_assert_double_eq_tol(t.seen[0].failing_percent, 33, 5);
    ck_assert_int_eq(t.seen[0].state, EPHOR__STATE__STATE_OK);
    ck_assert_uint_eq(t.seen[0].doubts, 1); /* Later errors are repeated first. */
}

/* Where several look, the first answer that contradicts is told, and when it has passed. */
TEST(a_doubt_is_told_at_once_and_taken_back)
{
    begin_a_doubt();
    ck_assert_int_eq(t.seen[0].state, EPHOR__STATE__STATE_OK);
    ck_assert_int_eq(t.seen[0].suspect, EPHOR__STATE__STATE_CRITICAL);
    ck_assert_uint_eq(t.seen[0].attempts, 1);
    ck_assert_int_eq(t.seen[0].cause, EPHOR__CAUSE__CAUSE_WRONG);
    ck_assert_str_eq(t.seen[0].text, "a is gone");
    touch("a");
    ck_assert(wait_until(t.loop, is_certain, &t.seen[0], 5000));
    ck_assert_int_eq(t.seen[0].state, EPHOR__STATE__STATE_OK);
}

static bool is_feared(void *data)
{
    const struct seen *seen = data;
    return seen->suspect == EPHOR__STATE__STATE_CRITICAL;
}

TEST(a_doubt_that_gets_worse_is_told_again)
{
    static const struct made calm[] = {{"a", 1000, NULL}};
    touch("a");
    t.watchers = 3;
    t.retry_ms = 1000;
    adopt(POLICY_A, calm, 1);
    WAIT_OPINION(0, OK);
    touch("a-half");
    take_away("a");
    ck_assert(wait_until(t.loop, is_doubted, &t.seen[0], 5000));
    ck_assert_int_eq(t.seen[0].suspect, EPHOR__STATE__STATE_WARNING);
    t.answers = false; /* what follows the next one is held back */
    take_away("a-half");
    ck_assert(wait_until(t.loop, is_feared, &t.seen[0], 5000));
    ck_assert_uint_eq(t.seen[0].attempts, 1);
}

TEST(a_doubt_does_not_outlive_those_who_share_it)
{
    begin_a_doubt();
    t.watchers = 1;
    adopt(POLICY_B, two, 1);
    WAIT_MOVED(0);
    touch("a");
    WAIT_OPINION(0, OK);
    ck_assert(wait_until(t.loop, is_certain, &t.seen[0], 5000));
}

TEST(alone_there_is_nobody_to_tell_doubts)
{
    touch("a");
    adopt(POLICY_A, two, 1);
    WAIT_OPINION(0, OK);
    take_away("a");
    WAIT_OPINION(0, CRITICAL);
    ck_assert_int_eq(t.seen[0].count, 2); /* no doubts in between */
}

/* Somebody else doubts a check whose turn would come in an hour. */
TEST(a_doubt_of_others_makes_it_look_at_once)
{
    touch("a");
    t.watchers = 3;
    t.retry_ms = 3600000;
    adopt(POLICY_A, slow, 1);
    tell_verdict(0, EPHOR__STATE__STATE_OK, false);
    WAIT_FIRST(0, OK);
    take_away("a");
    tell_verdict(0, EPHOR__STATE__STATE_OK, true);
    ck_assert(wait_until(t.loop, is_doubted, &t.seen[0], 5000));
    /* All together are sure: its own newest answer agrees. */
    tell_verdict(0, EPHOR__STATE__STATE_CRITICAL, false);
    WAIT_OPINION(0, CRITICAL);
    ck_assert_uint_eq(t.seen[0].attempts, 0);
}

static bool is_critical(void *data)
{
    (void)data;
    return result_of(0).state == EPHOR__STATE__STATE_CRITICAL;
}

TEST(a_verdict_is_taken_over_with_the_newest_answer)
{
    touch("a");
    t.retry_ms = 3600000;
    adopt(POLICY_A, slow, 1);
    tell_verdict(0, EPHOR__STATE__STATE_OK, false);
    WAIT_FIRST(0, OK);
    take_away("a");
    tell_verdict(0, EPHOR__STATE__STATE_OK, true);
    ck_assert(wait_until(t.loop, is_critical, NULL, 5000));
    tell_verdict(0, EPHOR__STATE__STATE_CRITICAL, false);
    WAIT_OPINION(0, CRITICAL);
    ck_assert_str_eq(t.seen[0].text, "a is gone");
}

static uint64_t runs_of(uint32_t check)
{
    return result_of(check).runs;
}

static bool has_run_more(void *data)
{
    return runs_of(0) > *(uint64_t *)data;
}

static bool has_told_state(void *data)
{
    (void)data;
    return t.states > 0;
}

TEST(what_others_look_at_does_not_run_here)
{
    Ephor__Assignment assignment = EPHOR__ASSIGNMENT__INIT;
    Ephor__CheckAssignment other = EPHOR__CHECK_ASSIGNMENT__INIT;
    Ephor__CheckAssignment *others[] = {&other};
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    touch("a");
    touch("b");
    t.watchers = 2;
    adopt(POLICY_A, two, 2);
    WAIT_OPINION(0, OK);
    WAIT_OPINION(1, OK);
    assignment.policy_index = POLICY_A;
    assignment.rank = 1;
    assignment.count = 2;
    other.check = 1; /* not here: count 0 */
    assignment.others = others;
    assignment.n_others = 1;
    m.body_case = EPHOR__MESSAGE__BODY_ASSIGNMENT;
    m.assignment = &assignment;
    link_send(t.quorum, &m, -1);
    uint64_t other_runs = runs_of(1);
    for (int i = 0; i < 4; i++) {
        uint64_t runs = runs_of(0);
        ck_assert(wait_until(t.loop, has_run_more, &runs, 5000));
    }
    ck_assert_uint_le(runs_of(1), other_runs + 1); /* it may have been running */
    assignment.n_others = 0;
    t.seen[1].count = 0;
    link_send(t.quorum, &m, -1);
    WAIT_OPINION(1, OK); /* learned anew */
    ck_assert(wait_until(t.loop, has_told_state, NULL, 5000));
}

SUITE(.setup = set_up, .teardown = tear_down);
