/* Clocks that do not depend on the speed or the load of the machine. They stand still while a
 * thread of the test, or a process that it has started, is runnable or waits for a disk. They move
 * only when all of these sleep, and the test itself waits in its event loop or in poll().
 *
 * sys/now.h, the timers of the loop, libraries and forked children follow the clock. The kernel and
 * programs that are executed keep real time, so a script must wait for an event instead of
 * sleeping. A process that never sleeps stops the clock. */
#ifndef TESTS_HARNESS_CLOCK_H
#define TESTS_HARNESS_CLOCK_H

#include <stdint.h>

enum time_kind {
    TIME_REAL,
    /* The clock jumps to the next timer, so waits are instant and durations exact. */
    TIME_VIRTUAL,
    /* The clock counts the real time in which all sleep, including the servers of `setup_once`.
     * This is for tests with real servers or timers of the kernel. The wall clock stays real. */
    TIME_IDLE,
};

/* These give the calling thread a new clock, until the end of the test. */
void clock_use_virtual(void);
void clock_use_idle(void);
enum time_kind clock_kind(void);

/* Timers that become due fire in the next turn of their loop. */
void clock_advance(int64_t ms);

/* From now on the wall clock moves with the test's clock. Timers are not affected. */
void clock_set_wall(int64_t wall_ms);

/* Returns when all other threads and processes sleep. The clock does not move. */
void clock_await_idle(void);

#endif
