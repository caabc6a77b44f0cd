#ifndef TESTS_HARNESS_WRAPPED_H
#define TESTS_HARNESS_WRAPPED_H

/* Declares both names that the linker's option --wrap gives to a function. */
#define WRAPPED(function) __typeof__(function) __wrap_##function, __real_##function

#endif
