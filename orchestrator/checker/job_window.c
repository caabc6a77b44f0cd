/* Passes the results of a job through its window, schedules the runs that the window wants, and
 * reports the share that fails. */
#include "checks/cause.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

/* A longer `retry` asks for runs that do not follow each other closely. */
enum { REPEATED_RETRY_MAX_MS = 1000 };

enum { CONNECTION_REPEATS = 20, PROGRAM_REPEATS = 10, NOTIFYING_REPEATS = 4 };
enum { CHEAP_US = 50000, BUSY_LATE_MS = 100 };

/* The other kinds read a state, and send nothing that resembles the request of a client. */
static bool sends_requests(const Ephor__Check *check)
{
    return check->kind == EPHOR__CHECK_KIND__TCP || check->kind == EPHOR__CHECK_KIND__HTTP ||
           check->kind == EPHOR__CHECK_KIND__TALK || check->kind == EPHOR__CHECK_KIND__PLUGIN ||
           check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN;
}

static bool is_down(const struct job *job)
{
    if (job->has_verdict && job->verdict == STATE_CRITICAL)
        return true;
    return job->is_known ? job->opinion == STATE_CRITICAL : !job->is_presumed_ok;
}

static bool may_repeat(const struct job *job)
{
    return job->check->fall > 1 && job->item.retry_ms <= REPEATED_RETRY_MAX_MS;
}

static bool is_counted(const struct job *job, const struct observation *o)
{
    return o->state != EPHOR__STATE__STATE_UNKNOWN && sends_requests(job->check);
}

bool job_is_shared(const struct job *job)
{
    return job->check->confirm && (job->item.count >= 2 || job->duty != DUTY_NONE);
}

static uint8_t count_repeats(const struct job *job)
{
    if (!job->check->failover)
        return NOTIFYING_REPEATS;
    return job->item.takes == TAKES_CONNECTION ? CONNECTION_REPEATS : PROGRAM_REPEATS;
}

/* A crash, a hang and a dead node must be handled without delay. A plugin is too expensive to be
 * repeated without a reason if it can cause no action. */
static bool is_believed(const struct job *job, const struct observation *o)
{
    Ephor__Cause cause = cause_of(o);
    return cause == EPHOR__CAUSE__CAUSE_REFUSED || cause == EPHOR__CAUSE__CAUSE_HUNG ||
           cause == EPHOR__CAUSE__CAUSE_SILENT || cause == EPHOR__CAUSE__CAUSE_UNREACHABLE ||
           (job->item.takes != TAKES_CONNECTION && !job->check->failover);
}

static struct sample sample_of(const struct job *job, const struct observation *o)
{
    const Ephor__Check *check = job->check;
    bool replaces_beat =
        job->more->retry_due_ms == 0 && 2 * o->duration_us >= (int64_t)check->interval_ms * 1000;
    return (struct sample){
        .duration_us = o->duration_us,
        .repeats = count_repeats(job),
        .packets = o->packets,
        .lost_percent = (uint8_t)(o->packets == 0 ? 0 : 100 * o->lost_packets / o->packets),
        .is_failure = observation_vote(o) == EPHOR__STATE__STATE_CRITICAL,
        .is_shared = job_is_shared(job),
        .is_deciding = job->criticals + 1U >= check->fall,
        .is_extra = job->item.is_extra && !replaces_beat,
        .is_early = now_mono_ms() < job->more->retry_due_ms || job->more->timed_out != NULL,
        .is_down = is_down(job),
        .is_of_node = check->scope == EPHOR__SCOPE__NODE,
        .is_believed = is_believed(job, o),
        .may_repeat = may_repeat(job),
        .may_shorten = job->item.takes != TAKES_NOTHING && !check->resident && o->packets == 0};
}

/* A ping needs no text, because the share of lost packets says it all. */
static void note_error(struct job_more *more, const struct observation *o)
{
    const struct window *window = &more->window;
    bool is_ping = o->packets > 0;
    more->last_error_ms = now_mono_ms();
    if (window->failing < FAILING_PARTLY && window->wanted == 0 && window->run.results == 0)
        more->first_error_ms = more->last_error_ms - o->duration_us / 1000;
    more->failure_cause = (uint8_t)(is_ping ? EPHOR__CAUSE__CAUSE_LOSS : cause_of(o));
    text_format_words(more->failure, sizeof(more->failure), "%.*s",
                      is_ping ? 0 : (int)strcspn(o->output, "\n"), o->output);
}

bool job_holds_back(struct jobs *jobs, struct job *job, const struct observation *o)
{
    struct window *window = &job->more->window;
    uint8_t failing = window->failing, percent = window->percent;
    if (!is_counted(job, o))
        return false;
    struct sample sample = sample_of(job, o);
    if (sample.is_failure || sample.lost_percent > 0)
        note_error(job->more, o);
    bool is_held = window_add(window, &sample);
    if ((window->percent == 0) != (percent == 0))
        job->more->began_ms = percent == 0 ? job->more->first_error_ms : job->more->last_error_ms;
    if (job->is_known && (window->failing != failing || window->percent != percent))
        reporter_add(jobs->reporter, &job->report);
    return is_held;
}

uint32_t job_timeout_ms(const struct job *job)
{
    const struct job_more *more = job->more;
    return more->timed_out == NULL ? job->check->timeout_ms : more->window.run.repeat_us / 1000;
}

const struct observation *job_result_of(const struct job *job, const struct observation *o)
{
    bool is_success = observation_vote(o) <= EPHOR__STATE__STATE_WARNING;
    return is_success || job->more->timed_out == NULL ? o : job->more->timed_out;
}

/* Without memory, the repetition has the usual timeout. */
static void keep_timed_out(struct job_more *more, const struct observation *o)
{
    struct observation *copy = o == NULL ? NULL : malloc(sizeof(*copy));
    if (copy != NULL)
        *copy = *o;
    free(more->timed_out);
    more->timed_out = copy;
}

/* Optional runs must not delay the checks that are due. */
static bool is_busy(const struct jobs *jobs, const struct job *job, int64_t now_ms)
{
    return schedule_late_ms(&jobs->schedule, job->item.lane, now_ms) > BUSY_LATE_MS;
}

static void hurry(struct jobs *jobs, struct job *job)
{
    const struct window *window = &job->more->window;
    bool is_cheap = job->item.takes == TAKES_CONNECTION || window->usual_us <= CHEAP_US;
    if (window_is_hurried(window) && is_cheap && may_repeat(job) && job->attempt == 0 &&
        !is_down(job) && !is_busy(jobs, job, now_mono_ms()))
        schedule_hasten(&jobs->schedule, &job->item,
                        now_mono_ms() + job->item.interval_ms / WINDOW_HASTE);
}

/* Returns whether the check is repeated at once. Its retry stays due at the same time. */
static bool repeat(struct jobs *jobs, struct job *job)
{
    struct job_more *more = job->more;
    int64_t now_ms = now_mono_ms();
    schedule_hasten(&jobs->schedule, &job->item,
                    now_ms < more->retry_due_ms ? more->retry_due_ms : now_ms + job->item.retry_ms);
    int64_t spare_ms = is_busy(jobs, job, now_ms) ? 0 : job->item.due_ms - now_ms;
    if (!window_wants_repetition(&more->window, 1000 * spare_ms))
        return false;
    more->retry_due_ms = job->item.due_ms;
    schedule_hasten(&jobs->schedule, &job->item, now_ms);
    return true;
}

void job_follow_up(struct jobs *jobs, struct job *job, const struct observation *o)
{
    struct job_more *more = job->more;
    bool counts = o != NULL && is_counted(job, o);
    bool repeats = counts && more->window.run.results > 0 && !is_down(job) && repeat(jobs, job);
    if (counts)
        hurry(jobs, job);
    if (!repeats)
        more->retry_due_ms = 0;
    keep_timed_out(more, repeats && more->window.run.is_shortened ? o : NULL);
}

void job_compare(struct jobs *jobs, struct job *job)
{
    if (!sends_requests(job->check) || job_change_more(jobs, job) == NULL)
        return;
    window_compare(&job->more->window);
    hurry(jobs, job);
}

void job_add_share(const struct job *job, Ephor__OpinionChange *change)
{
    if (job->more == NULL || job->more->window.failing == FAILING_NOT)
        return;
    change->failing = job->more->window.failing;
    change->failing_percent = job->more->window.percent;
    change->failure_cause = job->more->failure_cause;
    change->failure = job->more->failure;
}
