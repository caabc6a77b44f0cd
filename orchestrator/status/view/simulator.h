/* Runs simulations one after the other on a worker, each on its own copy of the state. A simulation
 * of thousands of services takes seconds, for which the loop cannot wait. */
#ifndef STATUS_VIEW_SIMULATOR_H
#define STATUS_VIEW_SIMULATOR_H

#include "orchestrator/status/view/feed.h"
#include "orchestrator/sys/loop/loop.h"

struct simulator_job {
    /* Runs on the loop, with the state that is about to be copied. Returns false to skip `play`. */
    bool (*begin)(void *data, const struct machine *machine);
    /* Runs on the worker. A simulation that takes too long is abandoned (core.is_abandoned). */
    void (*play)(void *data, struct core *copy, struct effects *scratch);
    /* Runs on the loop, exactly once. `trouble` says why the job could not be played, or is NULL.
     */
    void (*done)(void *data, const char *trouble);
    void *data;
    bool has_external_quorum; /* set before `play` */
    struct simulator_job *next;
};

struct simulator;

/* Without a loop, jobs run at once on the calling thread. Returns NULL when out of memory. */
struct simulator *simulator_new(struct loop *loop, const struct feed *feed);

/* The job is borrowed until its `done` is called, which may happen before this returns. */
void simulator_add(struct simulator *simulator, struct simulator_job *job);

/* Ends all jobs, also later ones, with a trouble. Call it before the loop is freed. */
void simulator_stop(struct simulator *simulator);
void simulator_free(struct simulator *simulator); /* NULL is fine */

#endif
