/* MOCK(f); declares mock_f with the type of f. A program that is linked with -Wl,--wrap=f calls it
 * instead of f. */
#ifndef TESTS_HARNESS_MOCK_H
#define TESTS_HARNESS_MOCK_H

#define MOCK(function) __typeof__(function) mock_##function __asm__("__wrap_" #function)

#endif
