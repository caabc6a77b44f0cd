/* Passes the results of a job through its window, and reports the share that fails. */
#include "checks/cause.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"

#include <string.h>

/* A longer `retry` asks for runs that do not follow each other closely. */
enum { REPEATED_RETRY_MAX_MS = 1000 };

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

static struct sample sample_of(const struct job *job, const struct observation *o)
{
    const Ephor__Check *check = job->check;
    bool replaces_beat = 2 * o->duration_us >= (int64_t)check->interval_ms * 1000;
    return (struct sample){
        .duration_us = o->duration_us,
        .lost_percent = (uint8_t)(o->packets == 0 ? 0 : 100 * o->lost_packets / o->packets),
        .is_failure = observation_vote(o) == EPHOR__STATE__STATE_CRITICAL,
        .is_extra = job->item.is_extra && !replaces_beat,
        .is_down = is_down(job),
        .is_of_node = check->scope == EPHOR__SCOPE__NODE,
        .may_repeat = check->fall > 1 && job->item.retry_ms <= REPEATED_RETRY_MAX_MS,
        .is_cheap = job->item.takes == TAKES_CONNECTION};
}

/* A ping needs no text, because the share of lost packets says it all. */
static void keep_failure(struct job_more *more, const struct observation *o)
{
    bool is_ping = o->packets > 0;
    more->failure_cause = (uint8_t)(is_ping ? EPHOR__CAUSE__CAUSE_LOSS : cause_of(o));
    text_format_words(more->failure, sizeof(more->failure), "%.*s",
                      is_ping ? 0 : (int)strcspn(o->output, "\n"), o->output);
}

bool job_holds_back(struct jobs *jobs, struct job *job, const struct observation *o)
{
    struct window *window = &job->more->window;
    uint8_t failing = window->failing, percent = window->percent;
    if (o->state == EPHOR__STATE__STATE_UNKNOWN || !sends_requests(job->check))
        return false;
    struct sample sample = sample_of(job, o);
    if (sample.is_failure || sample.lost_percent > 0)
        keep_failure(job->more, o);
    bool is_held = window_add(window, &sample);
    if (job->is_known && (window->failing != failing || window->percent != percent))
        reporter_add(jobs->reporter, &job->report);
    return is_held;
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
