/* The jobs of one checker: the running of them. job_results.c writes what they find, jobs_adopt.c
 * exchanges them when the policy changes. */
#include "checks/cause.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/core/words.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/process.h"

#include <stdlib.h>
#include <string.h>

/* In-process checks that wait for answers at the same time: half of what the process may open,
 * since programs need some, too. */
enum { CONNECTIONS_MAX = 2000, FILES_MAX = 2 * CONNECTIONS_MAX };

/* Begun at once; then those are looked at that have an answer, so that none waits for long. */
enum { STARTS_MAX = 16 };

struct job_more *job_change_more(struct jobs *jobs, struct job *job)
{
    if (job->more == NULL)
        job->more = calloc(1, sizeof(*job->more));
    if (job->more != NULL) {
        job->more->jobs = jobs;
        job->more->job = job;
    }
    return job->more;
}

static void free_more(struct job_more *more)
{
    if (more != NULL)
        free(more->text);
    free(more);
}

/* Keep only what is needed. */
static void tidy(struct job *job)
{
    const struct job_more *more = job->more;
    if (more == NULL || more->run != NULL || more->text != NULL || more->received_ms != 0 ||
        more->asked_from_s != 0)
        return;
    free_more(job->more);
    job->more = NULL;
}

void job_free(struct job *job)
{
    free_more(job->more);
    free(job);
}

/* ---------------------------------------------------------------- what is told */

static const char *text_of(const struct job *job)
{
    return job->more == NULL || job->more->text == NULL ? "" : job->more->text;
}

/* The first line, and who holds the VIP. True: the line says something else than before. Without
 * memory there is none, and the opinion counts all the same. */
static bool keep_text(struct jobs *jobs, struct job *job, const struct observation *o)
{
    char text[TEXT_SIZE];
    text_format_words(text, sizeof(text), "%.*s", (int)strcspn(o->output, "\n"), o->output);
    bool is_changed = strcmp(text_of(job), text) != 0;
    size_t size = strlen(text) + 1, holder_size = strlen(o->holder) + 1;
    struct job_more *more = job_change_more(jobs, job);
    if (more == NULL)
        return is_changed;
    free(more->text);
    more->text = malloc(size + holder_size);
    if (more->text != NULL) {
        memcpy(more->text, text, size);
        memcpy(more->text + size, o->holder, holder_size);
    }
    return is_changed;
}

static struct job *job_of(const struct report_item *item)
{
    return (struct job *)((uintptr_t)item - offsetof(struct job, report));
}

static void add_text(const struct report_item *item, Ephor__OpinionChange *change)
{
    const struct job *job = job_of(item);
    if (job->more == NULL || job->more->text == NULL)
        return;
    change->text = job->more->text;
    change->holder = change->text + strlen(change->text) + 1;
}

/* What is well needs no evidence. Only who holds a VIP is compared with the next answer. */
static void on_taken(struct report_item *item)
{
    struct job *job = job_of(item);
    if (job->more == NULL || item->state != EPHOR__STATE__STATE_OK || item->attempts > 0 ||
        job->check->kind == EPHOR__CHECK_KIND__HOLDER)
        return;
    free(job->more->text);
    job->more->text = NULL;
    tidy(job);
}

/* Who holds a VIP is not in the table. */
void job_recall_text(struct jobs *jobs, struct job *job)
{
    struct observation o = {.reason = ""};
    struct result newest;
    if (jobs->results == NULL || job->check->kind == EPHOR__CHECK_KIND__HOLDER)
        return;
    results_look(jobs->results, job->entry, &newest);
    text_copy(o.output, sizeof(o.output), newest.output);
    keep_text(jobs, job, &o);
}

void job_report_opinion(struct jobs *jobs, struct job *job)
{
    job->report.cause = job->cause;
    job->report.state = job->opinion;
    job->report.attempts = 0;
    reporter_add(jobs->reporter, &job->report);
    log_debug("opinion", "%s is %d: %s", job->id, job->opinion, text_of(job));
}

/* Where several look, a doubt is told at once: together they are sure sooner than each by itself.
 * When it has passed, or is nobody else's business any more, that is told, too: it counts until
 * then. */
static void report_doubt(struct jobs *jobs, struct job *job, const struct observation *o)
{
    bool is_shared = job->check->confirm && (job->item.count >= 2 || job->duty != DUTY_NONE);
    uint16_t attempts = job->state == STATE_CRITICAL ? job->criticals : job->attempt;
    if (!job->is_known)
        return;
    if (job->attempt == 0 || !is_shared)
        attempts = 0;
    if (attempts > UINT8_MAX)
        attempts = UINT8_MAX; /* more than any check asks for */
    if (attempts == job->report.attempts && (attempts == 0 || job->state == job->report.suspect))
        return;
    keep_text(jobs, job, o);
    job->report.cause = job->cause;
    job->report.state = job->opinion;
    job->report.suspect = job->state;
    job->report.attempts = (uint8_t)attempts;
    reporter_hasten(jobs->reporter, &job->report);
    log_debug("opinion", "%s is %d, and has been %u times %d: %s", job->id, job->opinion, attempts,
              job->state, text_of(job));
}

/* It is as bad as before, but in another way, twice in a row or when the cluster asked. */
static void report_cause(struct jobs *jobs, struct job *job, const struct observation *o,
                         uint8_t cause_before)
{
    if (job->attempt > 0 || !job->is_known || job->cause == job->report.cause ||
        (job->cause != cause_before && !job->is_outdated) || job->report.attempts > 0)
        return;
    keep_text(jobs, job, o);
    job->report.cause = job->cause;
    reporter_add(jobs->reporter, &job->report);
}

/* Who answers is what was asked: it is told when somebody else does, though all is as well as
 * before. */
static void report_holder(struct jobs *jobs, struct job *job, const struct observation *o)
{
    if (job->check->kind != EPHOR__CHECK_KIND__HOLDER || job->attempt > 0 || !job->is_known)
        return;
    if (keep_text(jobs, job, o))
        reporter_add(jobs->reporter, &job->report);
}

/* "Full in 9 days" must not stay in the problem's text for 9 days. */
static void report_trend(struct jobs *jobs, struct job *job, const struct observation *o,
                         const char *forecast)
{
    if (forecast == NULL || job->attempt > 0 || !job->is_known ||
        text_starts_with(text_of(job), forecast))
        return;
    if (keep_text(jobs, job, o))
        job_report_opinion(jobs, job);
}

/* ---------------------------------------------------------------- runs */

static uint16_t cut(uint32_t number)
{
    return number > UINT16_MAX ? UINT16_MAX : (uint16_t)number;
}

/* True: the opinion changed. */
static bool observe(struct job *job)
{
    struct damping opinion = {.state = job->opinion,
                              .is_known = job->is_known,
                              .attempt = job->attempt,
                              .criticals = job->criticals};
    bool is_changed = opinion_observe(&opinion, job->state, job->check->fall, job->check->rise);
    job->opinion = opinion.state & 3U;
    job->is_known = opinion.is_known;
    job->attempt = cut(opinion.attempt);
    job->criticals = cut(opinion.criticals);
    return is_changed;
}

void job_judge(struct jobs *jobs, struct job *job, const struct observation *o)
{
    uint8_t cause_before = job->cause;
    job->cause = (uint8_t)cause_of(o);
    job->state = o->state & 3U;
    if (job->is_presumed_ok && job->state != STATE_OK) { /* a doubt, which is reported at once */
        job->is_known = true;
        job->opinion = STATE_OK;
        job->report.attempts = 0;
    }
    job->is_presumed_ok = false;
    if (observe(job) || job_agrees(job)) {
        keep_text(jobs, job, o);
        job_report_opinion(jobs, job);
    } else {
        report_doubt(jobs, job, o);
        report_cause(jobs, job, o, cause_before);
        report_holder(jobs, job, o);
    }
    job->is_outdated = false;
}

void job_learn(struct jobs *jobs, struct job *job, const struct observation *o,
               int64_t started_wall_ms)
{
    struct observation warned;
    const char *forecast = job_add_trend(jobs, job, o, &warned);
    o = forecast == NULL ? o : &warned;
    if (job_awaits_trend(jobs, job, o))
        job->state = STATE_OK;
    else
        job_judge(jobs, job, o);
    report_trend(jobs, job, o, forecast);
    job_write_observation(jobs, job, o, started_wall_ms, 0);
    job_count_duration(jobs, job, o->duration_us);
}

static void end_run(struct jobs *jobs, struct job *job, const struct observation *o)
{
    job_learn(jobs, job, o, job->more->started_wall_ms);
    /* Not known of one that did not start or could not be killed. One that stays has begun already,
     * and what it does is little. */
    if (job->item.takes == TAKES_PROGRAM && (o->work_us > 0 || job->check->resident))
        schedule_set_work(&jobs->schedule, &job->item, o->work_us);
    schedule_finish(&jobs->schedule, &job->item, now_mono_ms(),
                    job->attempt > 0 || job_awaits_trend(jobs, job, o));
    timer_start(jobs->timer, 0, 0); /* once for all that end in this turn of the loop */
    tidy(job);
}

static void on_observation(void *data, const struct observation *o)
{
    struct job_more *more = data;
    struct jobs *jobs = more->jobs;
    jobs->running--;
    more->run = NULL;
    if (more->job != NULL)
        end_run(jobs, more->job, o);
    else
        free_more(more);
    if (jobs->on_drained != NULL && jobs->running == 0)
        jobs->on_drained(jobs->on_drained_data);
}

void job_cancel_run(struct job *job)
{
    struct job_more *more = job->more;
    if (more == NULL || more->run == NULL)
        return;
    job->more = NULL;
    more->job = NULL;
    check_cancel(more->run);
}

void job_remove(struct jobs *jobs, struct job *job)
{
    schedule_remove(&jobs->schedule, &job->item);
    if (jobs->results != NULL)
        results_drop(jobs->results, job->entry);
    job_cancel_run(job);
    job_free(job);
}

/* False: out of memory. */
static bool run_job(struct jobs *jobs, struct job *job)
{
    Ephor__Check check = *job->check;
    struct job_more *more = job_change_more(jobs, job);
    if (more == NULL)
        return false;
    check.id = job->id;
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
    static const struct report_ops report_ops = {add_text, on_taken};
    *jobs = (struct jobs){
        .context = {.loop = loop, .http = http}, .reporter = reporter, .checker_count = 1};
    jobs->started_ms = now_mono_ms();
    reporter->ops = &report_ops;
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
    buf_close(&jobs->relay.batch);
    shared_bytes_drop(jobs->policy);
    if (jobs->compared != NULL)
        ephor__policy__free_unpacked(jobs->compared, NULL);
    buf_close(&jobs->trends);
    shared_checks_free(jobs->questions);
    if (jobs->outlook != NULL)
        ephor__outlook__free_unpacked(jobs->outlook, NULL);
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
