/* Runs the jobs of one checker. job_opinion.c judges what they find, job_results.c records it, and
 * jobs_adopt.c replaces the jobs when the policy changes. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/core/words.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/process.h"

#include <jansson.h>
#include <stdlib.h>
#include <sys/param.h>

/* In-process checks that wait for answers at the same time: half of what the process may open,
 * since programs need some, too. */
enum { CONNECTIONS_MAX = 2000, FILES_MAX = 2 * CONNECTIONS_MAX };

/* Begun at once; then those are looked at that have an answer, so that none waits for long. */
enum { STARTS_MAX = 16 };

void job_follow_start(struct jobs *jobs, struct job *job, bool had_failed, int64_t now_ms)
{
    enum { EARLY_RUNS = 4, FIRST_PAUSE_MS = 1000 };
    if (job->check->kind != EPHOR__CHECK_KIND__NODE_AGENT || job->state != STATE_OK)
        job->early_runs = 0;
    else if (had_failed)
        job->early_runs = EARLY_RUNS;
    if (job->early_runs > 0)
        schedule_hasten(&jobs->schedule, &job->item,
                        now_ms + (FIRST_PAUSE_MS << (EARLY_RUNS - job->early_runs--)));
}

static void end_run(struct jobs *jobs, struct job *job, const struct observation *o)
{
    bool had_failed = job->state == STATE_CRITICAL;
    /* A run from before a recovery may time out after it, which is no new failure. */
    bool is_stale = job->more->is_superseded && observation_vote(o) == EPHOR__STATE__STATE_CRITICAL;
    if (job->more->began_ms == 0 || job->more->vote != observation_vote(o)) {
        job->more->failed_ms = job->more->vote == STATE_CRITICAL ? job->more->began_ms : 0;
        job->more->began_ms = now_mono_ms() - o->duration_us / 1000;
        /* A server that has only paused still answers those who have waited for less than that. */
        if (job->more->failed_ms != 0 && job->opinion == STATE_OK && job->cause == CAUSE_HUNG)
            job->more->began_ms = MAX(job->more->failed_ms, now_mono_ms() - job->check->timeout_ms);
    }
    job->more->vote = (uint8_t)observation_vote(o);
    if (is_stale || job_holds_back(jobs, job, o)) {
        job_write_observation(jobs, job, o, job->more->started_wall_ms, 0);
        job_count_duration(jobs, job, o->duration_us);
    } else {
        job_learn(jobs, job, o, job->more->started_wall_ms);
    }
    /* Not known of one that did not start or could not be killed. One that stays has begun already,
     * and what it does is little. */
    if (job->item.takes == TAKES_PROGRAM && (o->work_us > 0 || job->check->resident))
        schedule_set_work(&jobs->schedule, &job->item, o->work_us);
    schedule_finish(&jobs->schedule, &job->item, now_mono_ms(),
                    job->attempt > 0 || job_doubts_items(job) || job_awaits_trend(jobs, job, o));
    bool is_repeated = job->more->is_overtaken && job->state == STATE_CRITICAL;
    job->more->is_overtaken = job->more->is_superseded = false;
    job->is_outdated |= is_repeated;
    job_follow_up(jobs, job, is_stale || is_repeated ? NULL : o);
    job_follow_start(jobs, job, had_failed, now_mono_ms());
    if (is_stale || is_repeated)
        schedule_hasten(&jobs->schedule, &job->item, now_mono_ms());
    timer_start(jobs->timer, 0, 0); /* once for all that end in this turn of the loop */
    job_tidy(job);
}

static void on_observation(void *data, const struct observation *o)
{
    struct job_more *more = data;
    struct jobs *jobs = more->jobs;
    jobs->running--;
    more->run = NULL;
    if (more->job != NULL)
        end_run(jobs, more->job, job_result_of(more->job, o));
    else
        job_more_free(more);
    if (jobs->on_drained != NULL && jobs->running == 0)
        jobs->on_drained(jobs->on_drained_data);
}

/* False: out of memory. */
static bool run_job(struct jobs *jobs, struct job *job)
{
    Ephor__Check check = *job->check;
    struct job_more *more = job_change_more(jobs, job);
    if (more == NULL)
        return false;
    check.id = job->id;
    check.timeout_ms = job_timeout_ms(job);
    check.target = job->target;
    more->started_wall_ms = now_wall_ms();
    more->run = check_start(&jobs->context, &check, on_observation, more);
    jobs->running += more->run != NULL;
    return more->run != NULL;
}

static void start_job(struct jobs *jobs, struct job *job)
{
    if (job_rests(jobs, job)) {
        schedule_skip(&jobs->schedule, &job->item, now_mono_ms());
        return;
    }
    if (job->is_dormant) {
        job_wait_for_result(jobs, job);
        return;
    }
    if (job->check->kind == EPHOR__CHECK_KIND__PASSIVE) {
        job_look_at_age(jobs, job);
        schedule_finish(&jobs->schedule, &job->item, now_mono_ms(), false);
        return;
    }
    if (run_job(jobs, job))
        return;
    struct observation o = {.state = EPHOR__STATE__STATE_UNKNOWN};
    text_copy(o.reason, sizeof(o.reason), "local");
    text_copy(o.output, sizeof(o.output), "this controller is out of memory");
    job_learn(jobs, job, &o, now_wall_ms());
    schedule_finish(&jobs->schedule, &job->item, now_mono_ms(), job->attempt > 0);
}

void jobs_start_due(struct jobs *jobs)
{
    struct schedule_item *item = NULL;
    int64_t late_ms, now_ms = now_mono_ms();
    jobs->schedule.ahead_ms = now_wall_ms() - now_ms;
    for (int i = 0; i < STARTS_MAX; i++) {
        item = schedule_take(&jobs->schedule, now_ms, &late_ms);
        if (item == NULL)
            break;
        struct job *job = (struct job *)((char *)item - offsetof(struct job, item));
        if (!job->is_dormant)
            jobs_count_start(jobs, late_ms);
        start_job(jobs, job);
    }
    jobs_count_running(jobs);
    int64_t wait_ms = item != NULL ? 0 : schedule_wait_ms(&jobs->schedule, now_ms);
    if (wait_ms >= 0)
        timer_start(jobs->timer, wait_ms, 0);
    else
        timer_stop(jobs->timer);
}

static void on_timer(void *data)
{
    jobs_start_due(data);
}

int jobs_init(struct jobs *jobs, struct loop *loop, struct http_client *http,
              struct reporter *reporter)
{
    *jobs = (struct jobs){
        .context = {.loop = loop, .http = http}, .reporter = reporter, .checker_count = 1};
    jobs->started_ms = now_mono_ms();
    reporter->ops = &job_report_ops;
    schedule_init(&jobs->schedule, 1, process_raise_files(FILES_MAX) / 2);
    jobs->schedule.ahead_ms = now_wall_ms() - now_mono_ms();
    jobs->timer = timer_new(loop, on_timer, jobs);
    return jobs->timer == NULL ? ERR_NOMEM : jobs_init_relay(jobs);
}

void jobs_close(struct jobs *jobs)
{
    PRE(jobs->running == 0);
    for (size_t i = 0; i < jobs->count; i++)
        job_free(jobs->list[i]);
    free(jobs->list);
    timer_free(jobs->timer);
    timer_free(jobs->relay.timer);
    timer_free(jobs->postponed_timer);
    ephor__passive_results__free_unpacked(jobs->postponed, NULL);
    buf_close(&jobs->relay.batch);
    shared_bytes_drop(jobs->policy);
    ephor__policy__free_unpacked(jobs->compared, NULL);
    json_decref(jobs->trends);
    jobs->trends = NULL;
    shared_checks_free(jobs->questions);
    ephor__assignment__free_unpacked(jobs->assignment, NULL);
    *jobs = (struct jobs){.count = 0};
}

void jobs_repeat_failed(struct jobs *jobs)
{
    /* The delay lets the actor, which runs some of these checks, receive its own new secrets. */
    enum { SLOW_MS = 60000, DELAY_MS = 1000 };
    for (size_t i = 0; i < jobs->count; i++) {
        struct job *job = jobs->list[i];
        bool has_failed = job->is_known && job->opinion != STATE_OK;
        if (has_failed && !job->is_dormant && job->check->interval_ms > SLOW_MS)
            schedule_hasten(&jobs->schedule, &job->item, now_mono_ms() + DELAY_MS);
    }
}

void jobs_report_all(struct jobs *jobs)
{
    for (size_t i = 0; i < jobs->count; i++)
        if (jobs->list[i]->is_known)
            reporter_add(jobs->reporter, &jobs->list[i]->report);
}

void jobs_stop(struct jobs *jobs, void (*on_drained)(void *data), void *data)
{
    for (int takes = 0; takes < TAKES_COUNT; takes++)
        jobs->schedule.running_max[takes] = 0; /* nothing starts any more */
    timer_stop(jobs->timer);
    jobs->on_drained_data = data;
    for (size_t i = 0; i < jobs->count; i++)
        if (jobs->list[i]->more != NULL && jobs->list[i]->more->run != NULL)
            check_cancel(jobs->list[i]->more->run);
    jobs->on_drained = on_drained;
    if (jobs->running == 0)
        on_drained(data);
}
