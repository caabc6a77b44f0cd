#include "orchestrator/status/view/simulator.h"

#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/sys/loop/worker.h"

#include <stdlib.h>
#include <string.h>

enum { PLAY_MAX_MS = 20000 };

#define STOPPED "ephord is shutting down"

struct simulator {
    const struct feed *feed;
    struct worker *worker;
    struct timer *limit;
    struct simulator_job *jobs; /* the first one is running if there is a copy */
    struct core *copy;
    struct effects *scratch;
    bool is_starting, is_stopped;
};

static void play(void *data)
{
    struct simulator *s = data;
    s->jobs->play(s->jobs->data, s->copy, s->scratch);
}

static void end_job(struct simulator *s, const char *trouble)
{
    struct simulator_job *job = s->jobs;
    s->jobs = job->next;
    free(s->copy);
    free(s->scratch);
    s->copy = NULL;
    s->scratch = NULL;
    job->done(job->data, trouble);
}

static void start_job(struct simulator *s)
{
    const struct core *core = s->feed->machine.core;
    const Ephor__FeedState *state = s->feed->state;
    if (s->is_stopped || core == NULL) {
        end_job(s, s->is_stopped ? STOPPED : "there is no policy yet");
        return;
    }
    if (!s->jobs->begin(s->jobs->data, &s->feed->machine)) {
        end_job(s, NULL);
        return;
    }
    s->copy = malloc(core_size(&core->shape));
    s->scratch = calloc(1, sizeof(*s->scratch));
    if (s->copy == NULL || s->scratch == NULL) {
        end_job(s, "out of memory");
        return;
    }
    memcpy(s->copy, core, core_size(&core->shape));
    controller_hosts_locate(s->copy, state == NULL ? NULL : state->hosts);
    s->jobs->has_external_quorum =
        state != NULL && state->engine[0] != '\0' && strcmp(state->engine, "raft") != 0;
    if (s->worker == NULL) {
        play(s);
        end_job(s, NULL);
    } else if (worker_start(s->worker) == ERR_OK) {
        timer_start(s->limit, PLAY_MAX_MS, 0);
    } else {
        end_job(s, "no thread can be started");
    }
}

/* The end of a job may add another one, which the loop of the outer call starts. */
static void start_jobs(struct simulator *s)
{
    if (s->is_starting)
        return;
    s->is_starting = true;
    while (s->jobs != NULL && s->copy == NULL)
        start_job(s);
    s->is_starting = false;
}

static void on_played(void *data)
{
    struct simulator *s = data;
    timer_stop(s->limit);
    end_job(s, NULL);
    start_jobs(s);
}

static void abandon(void *data)
{
    struct simulator *s = data;
    s->copy->is_abandoned = true;
}

struct simulator *simulator_new(struct loop *loop, const struct feed *feed)
{
    struct simulator *s = calloc(1, sizeof(*s));
    if (s == NULL)
        return NULL;
    s->feed = feed;
    if (loop == NULL)
        return s;
    s->worker = worker_new(loop, play, on_played, s);
    s->limit = timer_new(loop, abandon, s);
    if (s->worker != NULL && s->limit != NULL)
        return s;
    simulator_stop(s);
    simulator_free(s);
    return NULL;
}

void simulator_add(struct simulator *s, struct simulator_job *job)
{
    struct simulator_job **last = &s->jobs;
    while (*last != NULL)
        last = &(*last)->next;
    job->next = NULL;
    *last = job;
    start_jobs(s);
}

void simulator_stop(struct simulator *s)
{
    s->is_stopped = true;
    if (s->copy != NULL) {
        abandon(s);
        worker_wait(s->worker);
        end_job(s, STOPPED);
    }
    start_jobs(s);
    worker_free(s->worker);
    timer_free(s->limit);
    s->worker = NULL;
    s->limit = NULL;
}

void simulator_free(struct simulator *s)
{
    free(s);
}
