/* Receives the results of distributed checks that another controller runs; see job_relay.c. */
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/sys/now.h"

/* Clocks of machines differ, and may be set back. */
static bool is_newer(const struct result *known, uint32_t origin, int64_t started_wall_ms)
{
    if (known->origin == origin)
        return started_wall_ms != known->started_wall_ms;
    return started_wall_ms > known->started_wall_ms || known->started_wall_ms > now_wall_ms();
}

static void receive(struct jobs *jobs, struct job *job, uint32_t origin,
                    const Ephor__RelayedResult *from)
{
    struct observation o = {.state = (Ephor__State)(from->state % 4),
                            .is_truncated = from->truncated,
                            .serves = from->serves,
                            .duration_us = from->duration_us};
    struct result known;
    results_look_numbers(jobs->results, job->entry, &known);
    if (!is_newer(&known, origin, from->started_wall_ms))
        return;
    if (!job->is_dormant)
        job_suspend(jobs, job);
    job->silent_beats = 0;
    job->state = observation_vote(&o) & 3U;
    text_copy(o.reason, sizeof(o.reason), from->reason);
    text_copy(o.output, sizeof(o.output), from->output);
    text_copy(o.perfdata, sizeof(o.perfdata), from->perfdata);
    job_write_observation(jobs, job, &o, from->started_wall_ms, origin);
}

/* The hash, because the sender may follow another policy, in which the number is another check. */
static bool is_expected(const struct job *job, uint32_t origin, const Ephor__RelayedResult *result)
{
    return job != NULL && job->duty == DUTY_STANDBY && job->item.hash == result->hash &&
           !job_needs_readings(job) && (origin <= CONTROLLERS_MAX || job->check->auto_observers) &&
           result->started_wall_ms > 0 && result->started_wall_ms <= TIME_MAX_MS;
}

void jobs_take_relayed(struct jobs *jobs, const Ephor__RelayedResults *results)
{
    if (results->origin == 0 || results->list.len > 2 * RELAY_BATCH_SIZE)
        return;
    Ephor__RelayedList *list =
        ephor__relayed_list__unpack(NULL, results->list.len, results->list.data);
    if (list == NULL)
        return;
    for (size_t i = 0; i < list->n_results; i++) {
        struct job *job = jobs_find(jobs, list->results[i]->check);
        if (is_expected(job, results->origin, list->results[i]))
            receive(jobs, job, results->origin, list->results[i]);
    }
    ephor__relayed_list__free_unpacked(list, NULL);
}
