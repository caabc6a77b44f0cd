/* Whether a tree of processes has nothing to do; clock.c moves the time only then. */
#ifndef TESTS_HARNESS_IDLE_H
#define TESTS_HARNESS_IDLE_H

#include <stdbool.h>
#include <sys/types.h>

/* Returns true if all threads of `root` and of its descendants, except the caller, were asleep,
 * stopped or dead at one moment. An orphan is no longer a descendant. */
bool others_are_idle(pid_t root);

#endif
