/* Results of distributed checks go from the primary to the controllers that stand by, so that each
 * can show them. They bypass the log and may be lost: the primary therefore repeats those of slow
 * checks, at a limited rate. */
#include "orchestrator/checker/job.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/now.h"

enum {
    RELAY_DELAY_MS = 200,
    REPEAT_MS = 10000,     /* at most so often */
    REPEATS_MAX = 200,     /* results at a time, */
    REPEAT_JOBS_MAX = 8192 /* and jobs that are examined for them */
};

static void flush(struct jobs *jobs)
{
    struct buf *batch = &jobs->relay.batch;
    Ephor__RelayedResults results = EPHOR__RELAYED_RESULTS__INIT;
    results.list = (ProtobufCBinaryData){.data = (uint8_t *)batch->data, .len = batch->size};
    if (batch->size > 0 && jobs->reporter->link != NULL)
        link_send(jobs->reporter->link, MESSAGE_OF(RELAYED_RESULTS, relayed_results, &results), -1);
    buf_clear(batch);
}

/* Packed lists can be concatenated. */
void job_relay_result(struct jobs *jobs, const struct job *job, struct result *result)
{
    Ephor__RelayedResult to = EPHOR__RELAYED_RESULT__INIT, *pointer = &to;
    Ephor__RelayedList list = EPHOR__RELAYED_LIST__INIT;
    to.check = job->report.check;
    to.hash = job->item.hash;
    to.state = result->state;
    to.serves = result->serves;
    to.truncated = result->is_truncated;
    to.started_wall_ms = result->started_wall_ms;
    to.duration_us = result->duration_us;
    to.reason = result->reason;
    to.output = result->output;
    to.perfdata = result->perfdata;
    list.results = &pointer;
    list.n_results = 1;
    char *bytes = buf_reserve(&jobs->relay.batch, ephor__relayed_list__get_packed_size(&list));
    if (bytes != NULL)
        buf_commit(&jobs->relay.batch, ephor__relayed_list__pack(&list, (uint8_t *)bytes));
    if (jobs->relay.batch.size >= RELAY_BATCH_SIZE)
        flush(jobs);
}

static bool repeat(struct jobs *jobs, const struct job *job, int64_t now_wall)
{
    struct result result;
    if (job->duty != DUTY_PRIMARY || job->check->interval_ms <= REPEAT_MS)
        return false;
    results_look(jobs->results, job->entry, &result);
    int64_t age_ms = now_wall - result.started_wall_ms; /* negative: the clock was set back */
    if (result.runs == 0 || result.origin != 0 || (age_ms >= 0 && age_ms < REPEAT_MS))
        return false;
    job_relay_result(jobs, job, &result);
    return true;
}

static void repeat_some(struct jobs *jobs)
{
    struct relay *relay = &jobs->relay;
    int64_t now_wall = now_wall_ms();
    size_t repeated = 0;
    if (relay->next >= jobs->count && now_mono_ms() >= relay->round_ms + REPEAT_MS) {
        relay->next = 0;
        relay->round_ms = now_mono_ms();
    }
    for (int i = 0; i < REPEAT_JOBS_MAX && repeated < REPEATS_MAX && relay->next < jobs->count; i++)
        repeated += repeat(jobs, jobs->list[relay->next++], now_wall);
}

static void on_timer(void *data)
{
    struct jobs *jobs = data;
    if (jobs->results != NULL)
        repeat_some(jobs);
    flush(jobs);
}

int jobs_init_relay(struct jobs *jobs)
{
    buf_init(&jobs->relay.batch, 2 * RELAY_BATCH_SIZE);
    jobs->relay.timer = timer_new(jobs->context.loop, on_timer, jobs);
    return jobs->relay.timer == NULL ? ERR_NOMEM : ERR_OK;
}

void jobs_start_relay(struct jobs *jobs)
{
    if (!jobs->relay.is_started)
        timer_start(jobs->relay.timer, RELAY_DELAY_MS, RELAY_DELAY_MS);
    jobs->relay.is_started = true;
}
