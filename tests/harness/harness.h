/* The harness of all tests in C. A test registers itself, and libcheck runs it in a process of its
 * own. harness.c has the main function:
 *
 *   test_NAME              runs all tests
 *   test_NAME PATTERN...   runs those whose names match, such as '*lease*'
 *   test_NAME --list       prints each name with its number of rows */
#ifndef TESTS_HARNESS_H
#define TESTS_HARNESS_H

#include "tests/harness/paths.h"

#include <check.h>
#include <stdbool.h>

#define COUNT_OF(array) ((int)(sizeof(array) / sizeof((array)[0])))

/* These apply to all tests of one source file. */
struct suite_options {
    const char *file;
    bool (*prepare)(void); /* It runs first. If it returns false, the tests are left out. */
    SFun setup, teardown;  /* They run around each test, in its process. */
    SFun setup_once, teardown_once;
    int timeout_s; /* A test that takes longer is considered to hang. The default is 120. */
};

struct test_options {
    const TTest *test;
    int rows, first;      /* The test runs `rows` times, with _i counting from `first`. */
    bool omit;            /* For example: .omit = !need_root() */
    bool on_request;      /* It runs only if an argument names it. */
    int signal;           /* It passes only if it ends by this signal. */
    SFun setup, teardown; /* They replace those of the suite. */
    const char *tags;     /* CK_INCLUDE_TAGS and CK_EXCLUDE_TAGS choose by them. */
};

/* If the machine lacks something, these print what to install and return 0, and the program ends as
 * skipped unless a test fails. Joining them with "&" reports all that is missing. */
int need_file(const char *path, const char *package);
int need_program(const char *name, const char *package);
int need_root(void);
int need_that(bool is_met, const char *what);

void harness_add_suite(struct suite_options options);
void harness_add_test(const char *file, struct test_options (*read_options)(void));

/* SUITE(.setup = f, ...); is optional. */
#define SUITE(...)                                                                     \
    __attribute__((constructor)) static void register_suite(void)                      \
    {                                                                                  \
        harness_add_suite((struct suite_options){.file = __BASE_FILE__, __VA_ARGS__}); \
    }                                                                                  \
    struct suite_options

/* TEST(name) { ... } or TEST(name, .rows = 3, ...) { ... }. The options are evaluated after the
 * suite's `prepare`, so they need not be constant. */
#define TEST(name, ...) TEST_VARIANT(name, name, __VA_ARGS__)

/* TEST_VARIANT(name, other, ...); runs the body of the test `other` with other options. */
#define TEST_VARIANT(name, body, ...)                                     \
    static void body##_fn(int _i);                                        \
    static struct test_options name##_options(void)                       \
    {                                                                     \
        static const TTest this = {#name, body##_fn, __FILE__, __LINE__}; \
        return (struct test_options){.test = &this, __VA_ARGS__};         \
    }                                                                     \
    __attribute__((constructor)) static void name##_register(void)        \
    {                                                                     \
        harness_add_test(__BASE_FILE__, name##_options);                  \
    }                                                                     \
    static void body##_fn([[maybe_unused]] int _i)

#endif
