#include "tests/harness/wait.h"

#include <check.h>
#include <poll.h>

enum { LOOK_MAX_MS = 100 };

static void on_over(void *loop)
{
    loop_stop(loop);
}

/* A callback can end this early by stopping the loop. */
static void run_at_most(struct loop *loop, int64_t ms)
{
    if (loop == NULL) {
        poll(NULL, 0, (int)ms);
        return;
    }
    struct timer *timer = timer_new(loop, on_over, loop);
    timer_start(timer, ms, 0);
    loop_run(loop);
    timer_free(timer);
}

void run_for(struct loop *loop, int64_t ms)
{
    int64_t end_ms = now_mono_ms() + ms;
    do
        run_at_most(loop, ms);
    while ((ms = end_ms - now_mono_ms()) > 0);
}

bool wait_until(struct loop *loop, condition_fn *is_true, void *data, int64_t limit_ms)
{
    int64_t begin_ms = now_mono_ms();
    if (clock_kind() == TIME_REAL && limit_ms < HANG_MS)
        limit_ms = HANG_MS;
    run_for(loop, 0);
    while (!is_true(data)) {
        int64_t waited_ms = now_mono_ms() - begin_ms, pause_ms = 1 + waited_ms / 16;
        if (waited_ms >= limit_ms)
            return false;
        run_at_most(loop, pause_ms < LOOK_MAX_MS ? pause_ms : LOOK_MAX_MS);
    }
    return true;
}

void run_step(struct loop *loop, int64_t deadline_ms, const char *awaited)
{
    bool is_virtual = clock_kind() == TIME_VIRTUAL;
    if (now_mono_ms() > deadline_ms)
        ck_abort_msg("%swaited in vain for %s", is_virtual ? "" : MISSED_DEADLINE, awaited);
    if (is_virtual) {
        clock_await_idle();
        clock_advance(1);
    }
    run_for(loop, is_virtual ? 0 : 1);
}
