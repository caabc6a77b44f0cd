/* A thread that does one job after another for a loop. Unlike the pool of loop_work it is never
 * busy with the jobs of others, and starts one with a single wake-up. */
#ifndef SYS_LOOP_WORKER_H
#define SYS_LOOP_WORKER_H

#include "orchestrator/sys/loop/loop.h"

struct worker;

/* Each job is work(data) on the thread, then done(data) on the loop. NULL: out of memory. */
struct worker *worker_new(struct loop *loop, work_fn *work, work_fn *done, void *data);

/* NULL is fine; not while a job is under way, and before the loop is freed. */
void worker_free(struct worker *worker);

/* Not while a job is under way. Returns 0, or an error if there is no thread to be had. */
int worker_start(struct worker *worker);

/* Block until the job under way has ended. Its `done` is not called. */
void worker_wait(struct worker *worker);

#endif
