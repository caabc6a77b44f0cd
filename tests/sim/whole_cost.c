/* The real processor time of the product's steps, for measurements. While it is charged, it also
 * passes as virtual time, as if each quorum process and actor had a core of its own. Such a history
 * cannot be repeated. */
#include "tests/sim/whole.h"

#include <time.h>

static int64_t began_ns; /* of the step that is charged; 0: none runs */

static int64_t processor_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

int64_t whole_cost_so_far_us(void)
{
    return began_ns == 0 ? 0 : (processor_ns() - began_ns) / 1000;
}

static void on_step_end(struct whole_call *call)
{
    struct process *process = call->data;
    process->is_stopped = false;
    whole_wake(call->whole, &process->wait);
}

void whole_cost_run(struct whole_call *call)
{
    struct whole *whole = call->whole;
    struct process *process = call->process;
    bool is_charged = whole->is_charged && process->role != EPHOR__ROLE__CHECKER;
    int64_t before_ns = processor_ns();
    began_ns = is_charged ? before_ns : 0;
    call->run(call);
    began_ns = 0;
    int64_t took_ns = processor_ns() - before_ns;
    process->spent_ns += took_ns;
    process->longest_ns = took_ns > process->longest_ns ? took_ns : process->longest_ns;
    if (!is_charged)
        return;
    process->is_stopped = true;
    whole_call_in(whole, took_ns / 1000, NULL, NULL, on_step_end, process);
}
