/* The memory of a job, and its end. */
#include "orchestrator/checker/job.h"

#include <stdlib.h>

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

void job_more_free(struct job_more *more)
{
    if (more == NULL)
        return;
    free(more->text);
    free(more->items);
    free(more->timed_out);
    free(more);
}

void job_tidy(struct job *job)
{
    const struct job_more *more = job->more;
    if (more == NULL || more->run != NULL || more->text != NULL || more->received_ms != 0 ||
        job->attempt > 0 || more->asked_from_s != 0 || !window_is_empty(&more->window) ||
        more->items != NULL)
        return;
    job_more_free(job->more);
    job->more = NULL;
}

void job_free(struct job *job)
{
    job_more_free(job->more);
    free(job);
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

/* Jobs are listed by number. */
struct job *jobs_find(const struct jobs *jobs, uint32_t number)
{
    size_t from = 0, to = jobs->count;
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (jobs->list[middle]->report.check == number)
            return jobs->list[middle];
        if (jobs->list[middle]->report.check < number)
            from = middle + 1;
        else
            to = middle;
    }
    return NULL;
}
