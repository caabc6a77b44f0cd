/* Trend alerts: the status process, which has the history, forecasts values. A forecast makes an
 * OK result WARNING, so it is agreed on, acknowledged and notified like any other, and never moves
 * a service. */
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { TRENDS_SIZE_MAX = 1 << 20, TREND_SIZE = 96, FIRST_LIST_MS = 20000 };

void jobs_take_trends(struct jobs *jobs, const Ephor__Forecasts *trends)
{
    char text[TREND_SIZE];
    buf_close(&jobs->trends);
    buf_init(&jobs->trends, TRENDS_SIZE_MAX);
    jobs->has_trends = true;
    for (size_t i = 0; i < trends->n_forecasts; i++) {
        const Ephor__Forecast *f = trends->forecasts[i];
        text_sanitize(text, sizeof(text), f->text, strcspn(f->text, "\n"));
        buf_format(&jobs->trends, "%s%c%s%c", f->check, '\0', text, '\0');
    }
}

bool job_awaits_trend(const struct jobs *jobs, const struct job *job, const struct observation *o)
{
    return job->check->trend_s > 0 && !job->is_known && !jobs->has_trends &&
           job->check->kind != EPHOR__CHECK_KIND__PASSIVE /* it cannot be run again */ &&
           o->state == EPHOR__STATE__STATE_OK && now_mono_ms() - jobs->started_ms < FIRST_LIST_MS;
}

/* NULL: there is no warning. */
static const char *find_trend(const struct jobs *jobs, const struct job *job)
{
    const char *at = buf_string(&jobs->trends), *end = at + jobs->trends.size;
    while (at < end) {
        const char *text = at + strlen(at) + 1;
        if (strcmp(at, job->id) == 0)
            return text;
        at = text + strlen(text) + 1;
    }
    return NULL;
}

const char *job_add_trend(const struct jobs *jobs, const struct job *job,
                          const struct observation *o, struct observation *warned)
{
    bool applies = job->check->trend_s > 0 && o->state <= EPHOR__STATE__STATE_WARNING;
    const char *forecast = applies ? find_trend(jobs, job) : NULL;
    if (forecast == NULL)
        return NULL;
    *warned = *o;
    warned->state = EPHOR__STATE__STATE_WARNING;
    if (o->state == EPHOR__STATE__STATE_OK)
        text_copy(warned->reason, sizeof(warned->reason), "trend");
    warned->is_truncated |=
        !text_format(warned->output, sizeof(warned->output), "%s; %s", forecast, o->output);
    return forecast;
}
