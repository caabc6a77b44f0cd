/* Running the event loop in a test. All times are those of the test's clock; see clock.h. */
#ifndef TESTS_HARNESS_WAIT_H
#define TESTS_HARNESS_WAIT_H

#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/clock.h"

/* A wait that takes longer is considered to hang. */
enum { HANG_MS = 60000 };

/* A failure whose message begins with this may be caused by a busy machine, and is tried again. */
#define MISSED_DEADLINE "missed deadline: "

/* With 0 ms the loop makes one turn. Without a loop, only the time passes. */
void run_for(struct loop *loop, int64_t ms);

/* Runs the loop until the condition is true, and returns false after `limit_ms`. Real time can only
 * show a hang, so the limit is at least HANG_MS there. The condition is tested at growing
 * intervals, and whenever a callback stops the loop. */
typedef bool condition_fn(void *data);
bool wait_until(struct loop *loop, condition_fn *is_true, void *data, int64_t limit_ms);

/* Runs the loop for a millisecond, or fails the test if the deadline has passed. In virtual time
 * that is a single turn, so that the caller also sees the states that do not last. */
void run_step(struct loop *loop, int64_t deadline_ms, const char *awaited);

#define ASSERT_EVENTUALLY(loop, expression)                           \
    for (int64_t deadline_ = now_mono_ms() + HANG_MS; !(expression);) \
    run_step(loop, deadline_, #expression)

#endif
