/* From an observation to what the checker reports and relays. No check runs. */
#include "checks/figure.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/core/verdicts/item_set.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static struct loop *loop;
static struct reporter reporter;
static struct jobs jobs;
static struct results *results;
static struct job *job;
static Ephor__Check check = EPHOR__CHECK__INIT;

static const struct observation good = {.state = EPHOR__STATE__STATE_OK};
static const struct observation warning = {.state = EPHOR__STATE__STATE_WARNING};
static const struct observation urgent = {.state = EPHOR__STATE__STATE_CRITICAL, .serves = true};
static const struct observation high = {.state = EPHOR__STATE__STATE_CRITICAL,
                                        .reason = "threshold"};
static const struct observation silent = {.state = EPHOR__STATE__STATE_CRITICAL,
                                          .reason = "timeout"};
static const struct observation pending = {.state = EPHOR__STATE__STATE_UNKNOWN, .abstains = true};

static void set_up(void)
{
    static char id[] = "c";
    int fd = results_create();
    loop = loop_new();
    results = results_open(fd, true);
    close(fd);
    ck_assert_int_eq(reporter_init(&reporter, loop, 1), 0);
    ck_assert_int_eq(jobs_init(&jobs, loop, NULL, &reporter), 0);
    jobs_set_results(&jobs, results);
    check.id = check.name = id;
    check.interval_ms = 60000;
    check.fall = 3;
    check.rise = 2;
    check.confirm = true;
}

static void tear_down(void)
{
    reporter_close(&reporter);
    jobs_close(&jobs);
    results_close(results);
    loop_free(loop);
}

SUITE(.setup = set_up, .teardown = tear_down);

static void adopt(uint8_t duty)
{
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__Assignment assignment = EPHOR__ASSIGNMENT__INIT;
    Ephor__Check *pointer = &check;
    policy.checks = &pointer;
    policy.n_checks = assignment.count = 1;
    assignment.duties = (ProtobufCBinaryData){.data = &duty, .len = 1};
    ProtobufCBinaryData bytes = policy_pack(&policy);
    struct shared_bytes *shared = shared_bytes_new(&bytes);
    ck_assert_int_eq(jobs_adopt(&jobs, shared, 1, &assignment), 0);
    shared_bytes_drop(shared);
    free(bytes.data);
    job = jobs.list[0];
}

/* Returns the reported opinion, as users see it. */
static enum state learn(const struct observation *o, int times)
{
    for (int i = 0; i < times; i++)
        job_learn(&jobs, job, o, 1);
    return vote_shown(job->report.state, job->report.is_urgent);
}

TEST(urgency_is_damped_like_a_state)
{
    adopt(DUTY_NONE);
    ck_assert_int_eq(learn(&warning, 3), STATE_WARNING);
    ck_assert_int_eq(learn(&urgent, 2), STATE_WARNING);
    ck_assert_int_eq(learn(&warning, 1), STATE_WARNING);
    ck_assert_int_eq(learn(&urgent, 2), STATE_WARNING);
    ck_assert_int_eq(learn(&urgent, 1), STATE_CRITICAL);
    ck_assert(job->report.state == STATE_WARNING);
    ck_assert_int_eq(learn(&warning, 1), STATE_CRITICAL);
    ck_assert_int_eq(learn(&warning, 1), STATE_WARNING);
}

TEST(a_monitor_runs_early_after_a_start, .rows = 2)
{
    static const int64_t pauses_ms[] = {1000, 2000, 4000, 8000, 0};
    check.kind = _i == 0 ? EPHOR__CHECK_KIND__NODE_AGENT : EPHOR__CHECK_KIND__TCP;
    adopt(DUTY_NONE);
    learn(&good, 1);
    for (size_t i = 0; i < COUNT_OF(pauses_ms); i++) {
        int64_t late_ms, now_ms = job->item.due_ms;
        ck_assert_ptr_nonnull(schedule_take(&jobs.schedule, now_ms, &late_ms));
        schedule_finish(&jobs.schedule, &job->item, now_ms, false);
        job_follow_start(&jobs, job, i == 0, now_ms);
        if (_i == 0 && pauses_ms[i] != 0) /* The regular run may come even sooner. */
            ck_assert_int_le(job->item.due_ms - now_ms, pauses_ms[i]);
        else
            ck_assert(!job->item.is_extra);
    }
}

TEST(a_relayed_result_still_serves)
{
    Ephor__RelayedResults relayed = EPHOR__RELAYED_RESULTS__INIT;
    struct result result = {.state = STATE_CRITICAL, .serves = true, .started_wall_ms = 1};
    adopt(DUTY_STANDBY);
    job_relay_result(&jobs, job, &result);
    relayed.origin = 2;
    relayed.list = (ProtobufCBinaryData){jobs.relay.batch.size, (uint8_t *)jobs.relay.batch.data};
    jobs_take_relayed(&jobs, &relayed);
    result.serves = false;
    ck_assert(results_read(results, 0, &result));
    ck_assert(result.origin == 2 && result.state == STATE_CRITICAL && result.serves);
}

TEST(a_run_without_a_measurement_keeps_the_opinion)
{
    adopt(DUTY_ASSIGNED);
    learn(&pending, 5);
    ck_assert(reporter_is_idle(&reporter));
    learn(&good, 1);
    learn(&high, 1);
    ck_assert_int_eq(learn(&pending, 5), STATE_OK);
    ck_assert(job->attempt == 0 && job->report.attempts == 0);
    learn(&high, 3);
    ck_assert_int_eq(learn(&pending, 5), STATE_CRITICAL);
    learn(&silent, 3);
    ck_assert_int_eq(learn(&pending, 2), STATE_UNKNOWN);
}

TEST(an_old_measurement_causes_no_further_action)
{
    check.failover = true;
    adopt(DUTY_NONE);
    learn(&high, 3);
    ck_assert_int_eq(learn(&pending, 2), STATE_UNKNOWN);
}

TEST(a_service_need_not_wait_for_the_first_measurement)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    check.failover = true;
    adopt(DUTY_NONE);
    ck_assert_int_eq(learn(&pending, 1), STATE_OK);
    job_report_ops.add_text(&job->report, &change);
    ck_assert(!reporter_is_idle(&reporter) && change.provisional);
    learn(&good, 1);
    job_report_ops.add_text(&job->report, &change);
    ck_assert(!change.provisional);
    job_suspend(&jobs, job); /* The quorum would ignore a provisional recovery. */
    job_report_ops.add_text(&job->report, &change);
    ck_assert(!change.provisional);
}

TEST(a_standby_reads_counters, .rows = 2)
{
    static char type[] = "snmp", rate[] = "rate=60000", *params[] = {rate};
    check.type = type;
    check.params = params;
    check.n_params = (size_t)_i;
    adopt(DUTY_STANDBY);
    ck_assert(job->is_dormant == (_i == 0));
}

TEST(the_worst_file_system_comes_first)
{
    static char words[][20] = {"disk", "/", "/var", "/srv", "warning=80", "inodes_critical=30"};
    static char *list[] = {words[0], words[1], words[2], words[3], words[4], words[5]};
    struct exec_result answer = {.err = "",
                                 .out = "1024 100 90 90 0 0 /\n"
                                        "1024 100 15 15 0 0 /var\n"
                                        "1024 100 50 50 10 6 /srv\n"};
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    struct observation o = good;
    check.kind = EPHOR__CHECK_KIND__NODE_FIGURE;
    check.argv = list;
    check.n_argv = 4;
    check.params = list + 4;
    check.n_params = 2;
    figure_judge(&check, &answer, &o);
    ck_assert_str_eq(o.output, "/srv is 50% full, 50 KiB free, 40% of its inodes in use; "
                               "/var is 85% full, 15 KiB free; / is 10% full, 90 KiB free");
    ck_assert_uint_eq(o.item_count, 2);
    adopt(DUTY_NONE);
    ck_assert_int_eq(learn(&o, 3), STATE_CRITICAL);
    job_recall_text(&jobs, job);
    job_report_ops.add_text(&job->report, &change);
    ck_assert(change.resource == RESOURCE_DISK && change.offender_size == strlen("/srv"));
}

TEST(a_forecast_names_its_file_system)
{
    static char disk[] = "disk", root[] = "/", srv[] = "/srv", *argv[] = {disk, root, srv};
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    struct observation o = {.state = EPHOR__STATE__STATE_WARNING, .output = "/srv full in 3 days"};
    check.kind = EPHOR__CHECK_KIND__NODE_FIGURE;
    check.trend_s = 864000;
    check.argv = argv;
    check.n_argv = COUNT_OF(argv);
    adopt(DUTY_NONE);
    learn(&o, 3);
    job_report_ops.add_text(&job->report, &change);
    ck_assert_uint_eq(change.offender_size, strlen(srv));
}

static struct item_set learn_items(Ephor__State of_array)
{
    Ephor__OpinionChange change = EPHOR__OPINION_CHANGE__INIT;
    struct observation o = {.state = EPHOR__STATE__STATE_CRITICAL, .has_unrelated_items = true};
    observation_add_item(&o, "/srv", EPHOR__STATE__STATE_CRITICAL);
    observation_add_item(&o, "md0", of_array);
    learn(&o, 3);
    job_report_ops.add_text(&job->report, &change);
    return (struct item_set){.bits = change.item_bits, .count = change.item_count};
}

TEST(an_unrelated_item_is_news_whenever_it_gets_worse)
{
    adopt(DUTY_NONE);
    struct item_set alone = learn_items(EPHOR__STATE__STATE_OK);
    struct item_set warned = learn_items(EPHOR__STATE__STATE_WARNING);
    struct item_set failed = learn_items(EPHOR__STATE__STATE_CRITICAL);
    ck_assert(item_set_exceeds(warned, alone) && item_set_exceeds(failed, warned));
    ck_assert(!item_set_exceeds(learn_items(EPHOR__STATE__STATE_WARNING), failed));
}

TEST(the_worst_items_are_kept)
{
    struct observation o = good;
    char name[16];
    for (int i = 0; i <= OBSERVATION_ITEMS_MAX; i++) {
        text_format(name, sizeof(name), "port%d", i);
        observation_add_item(&o, name, EPHOR__STATE__STATE_WARNING);
    }
    observation_add_item(&o, "fine", EPHOR__STATE__STATE_OK);
    observation_add_item(&o, "port7", EPHOR__STATE__STATE_UNKNOWN);
    observation_add_item(&o, "uplink", EPHOR__STATE__STATE_CRITICAL);
    observation_add_item(&o, "uplink", EPHOR__STATE__STATE_WARNING);
    ck_assert(o.item_count == OBSERVATION_ITEMS_MAX && o.omitted_items == 2);
    char first[3 * OBSERVATION_ITEM_SIZE];
    text_format(first, sizeof(first), "%s %s %s", o.items[0].name, o.items[1].name,
                o.items[2].name);
    ck_assert_str_eq(first, "uplink port7 port0");
}

static void add_no_text(const struct report_item *item, Ephor__OpinionChange *change)
{
    (void)item;
    (void)change;
}

TEST(collected_opinions_share_a_fact_and_delay_no_other)
{
    static const struct link_ops unheard;
    static const struct report_ops ops = {.add_text = add_no_text};
    static struct report_item items[5];
    int fds[2];
    clock_use_virtual();
    clock_advance(2 * REPORT_COLLECT_MS - now_mono_ms() % REPORT_COLLECT_MS);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    reporter.ops = &ops;
    reporter_set_link(&reporter, link_new(loop, fds[0], &unheard, NULL));
    for (size_t i = 0; i < 3; i++) {
        reporter_collect(&reporter, &items[i]);
        run_for(loop, 2 * REPORT_DELAY_MS);
        ck_assert(items[i].is_sent == (i == 0));
    }
    run_for(loop, REPORT_COLLECT_MS);
    ck_assert_uint_eq(reporter.batches[1].count, 2);
    reporter_collect(&reporter, &items[3]);
    reporter_add(&reporter, &items[4]);
    run_for(loop, 2 * REPORT_DELAY_MS);
    ck_assert_uint_eq(reporter.batches[2].count, 2);
    link_free(reporter.link);
    close(fds[1]);
}
