/* The benchmark of an engine. Its test program runs it in place of the tests if ENGINE_BENCH is
 * set.
 */
#ifndef TESTS_ENGINE_BENCH_H
#define TESTS_ENGINE_BENCH_H

#include <check.h>

void engine_bench_add(TCase *tc);

#endif
