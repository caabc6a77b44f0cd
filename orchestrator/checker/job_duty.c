/* Distributed checks (core/verdicts/distribution.h). A controller has a job for each of them, but
 * one that stands by is dormant: it only counts its beats until the primary's next result arrives.
 * If none does, it runs the check itself. That needs no leader, and covers whatever the log does
 * not show: a lost quorum, a broken link, a primary that cannot keep up. */
#include "checks/params.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/sys/now.h"

enum { OVERDUE_SLACK_MS = 3000 }; /* for a late start, the relay, and a handover */

enum schedule_takes job_takes(const struct job *job)
{
    const Ephor__Check *check = job->check;
    bool is_elsewhere =
        policy_is_remote_check(check) || check->kind == EPHOR__CHECK_KIND__PASSIVE ||
        check->kind == EPHOR__CHECK_KIND__COMPARE || check->kind == EPHOR__CHECK_KIND__HOLDER;
    if (is_elsewhere || job->is_dormant)
        return TAKES_NOTHING;
    return check->kind == EPHOR__CHECK_KIND__PLUGIN ? TAKES_PROGRAM : TAKES_CONNECTION;
}

static void set_dormant(struct jobs *jobs, struct job *job, bool is_dormant)
{
    struct schedule_item *item = &job->item;
    schedule_remove(&jobs->schedule, item);
    job->is_dormant = is_dormant;
    job->silent_beats = 0;
    item->takes = (uint8_t)job_takes(job);
    schedule_add(&jobs->schedule, item, item->hash, item->interval_ms, item->retry_ms,
                 now_mono_ms());
}

bool job_needs_readings(const struct job *job)
{
    return strcmp(job->check->type, "snmp") == 0 && check_param(job->check, "rate")[0] != '\0';
}

void job_suspend(struct jobs *jobs, struct job *job)
{
    job_cancel_run(job);
    if (job->more != NULL) {
        job->more->window = (struct window){.failing = FAILING_NOT};
        job_follow_up(jobs, job, NULL);
    }
    job_tidy(job);
    job->is_known = job->is_presumed_ok = false;
    job->attempt = job->criticals = 0;
    set_dormant(jobs, job, true);
}

void job_set_duty(struct jobs *jobs, struct job *job, enum duty duty)
{
    bool was_standby = job->duty == DUTY_STANDBY;
    job->duty = duty & 7U;
    if (duty == DUTY_PRIMARY)
        jobs_start_relay(jobs);
    if (was_standby == (duty == DUTY_STANDBY))
        return;
    if (duty == DUTY_STANDBY) {
        if (!job_needs_readings(job))
            job_suspend(jobs, job);
        return;
    }
    if (job->is_dormant)
        set_dormant(jobs, job, false);
    else if (job->is_known) /* the log has dropped what it reported while it stood by */
        reporter_add(jobs->reporter, &job->report);
    if (duty == DUTY_CONFIRMING)
        schedule_hasten(&jobs->schedule, &job->item, now_mono_ms());
}

void jobs_take_duties(struct jobs *jobs, const ProtobufCBinaryData *duties)
{
    for (size_t i = 0; i < jobs->count; i++) {
        uint32_t number = jobs->list[i]->report.check;
        uint8_t duty = number < duties->len ? duties->data[number] % DUTY_COUNT : DUTY_NONE;
        job_set_duty(jobs, jobs->list[i], (enum duty)duty);
    }
}

void job_wait_for_result(struct jobs *jobs, struct job *job)
{
    const Ephor__Check *check = job->check;
    uint64_t silent_ms = (uint64_t)job->silent_beats * check->interval_ms;
    if (silent_ms < (uint64_t)check->interval_ms + check->timeout_ms + OVERDUE_SLACK_MS) {
        job->silent_beats++; /* an hour of timeout at the shortest interval fits */
        schedule_finish(&jobs->schedule, &job->item, now_mono_ms(), false);
        return;
    }
    set_dormant(jobs, job, false);
    schedule_hasten(&jobs->schedule, &job->item, now_mono_ms());
}
