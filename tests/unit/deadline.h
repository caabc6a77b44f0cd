/* Failures that a busy machine can cause: a wait that timed out, or a duration above its upper
 * bound. tests/runner/ runs a test program again if all of its failures are of this
 * kind. It also recognizes ck_assert(wait_until(...)) and the timeout of a test case. */
#ifndef TESTS_DEADLINE_H
#define TESTS_DEADLINE_H

#include <check.h>

/* The beginning of the message of such a failure. */
#define MISSED_DEADLINE "missed deadline: "

#define ASSERT_IN_TIME(condition) ck_assert_msg(condition, MISSED_DEADLINE "%s", #condition)

#endif
