/* What the cluster says of a job, and what follows here: look at once when somebody doubts a
 * verdict that this controller has no doubts about; take over a verdict that its own newest answer
 * agrees with. */
#include "orchestrator/checker/job.h"
#include "orchestrator/sys/now.h"

/* A check may be so new, or taken over so recently, that it has not run here yet. */
static bool is_unsuspecting(const struct job *job)
{
    if (!job->is_known)
        return !job->is_dormant && job->attempt == 0;
    return job->attempt == 0 && job->opinion == job->verdict;
}

static void apply_verdict(struct jobs *jobs, struct job *job, const Ephor__Verdicts *verdicts,
                          const Ephor__CheckVerdict *verdict)
{
    if (job->has_verdict && job->verdict == STATE_CRITICAL &&
        verdict->state < EPHOR__STATE__STATE_CRITICAL && job->more != NULL &&
        job->more->run != NULL)
        job->more->is_superseded = true;
    job->has_verdict = true;
    job->verdict = verdict->state & 3U;
    if (verdicts->has_duties)
        job_set_duty(jobs, job, (enum duty)(verdict->duty % DUTY_COUNT));
    job->is_presumed_ok = job->duty != DUTY_NONE && !job->is_dormant && !job->is_known &&
                          job->attempt == 0 && job->verdict == STATE_OK;
    if (verdict->compared && !job->is_dormant)
        job_compare(jobs, job);
    if (verdict->requested && !job->is_dormant)
        schedule_hasten(&jobs->schedule, &job->item, now_mono_ms());
    if (job_agrees(job)) {
        job_recall_text(jobs, job);
        job_report_opinion(jobs, job);
    } else if (verdict->outdated && job->opinion == STATE_CRITICAL && job->more != NULL &&
               job->more->run != NULL) {
        job->more->is_overtaken = true;
    } else if (verdict->outdated && job->is_known && job->attempt == 0 && !job->is_dormant) {
        job->is_outdated = true;
        schedule_hasten(&jobs->schedule, &job->item, now_mono_ms());
    } else if (verdict->doubted && is_unsuspecting(job)) {
        schedule_hasten(&jobs->schedule, &job->item, now_mono_ms());
    }
}

void jobs_take_verdicts(struct jobs *jobs, const Ephor__Verdicts *verdicts)
{
    if (verdicts->policy_index != jobs->policy_index)
        return;
    for (size_t i = 0; verdicts->forget && i < jobs->count; i++)
        jobs->list[i]->has_verdict = false;
    for (size_t i = 0; i < verdicts->n_verdicts; i++) {
        struct job *job = jobs_find(jobs, verdicts->verdicts[i]->check);
        if (job != NULL)
            apply_verdict(jobs, job, verdicts, verdicts->verdicts[i]);
    }
    jobs_start_due(jobs);
}
