#include "tests/harness/harness.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FILES_MAX = 16, TESTS_MAX = 256, TIMEOUT_S = 120, EXIT_SKIP = 77 };

struct test_file {
    struct suite_options options;
    struct test_options (*tests[TESTS_MAX])(void);
    int count;
};

static struct test_file files[FILES_MAX];
static int file_count;
static bool has_skipped;
static pid_t main_process;

int need_that(bool is_met, const char *what)
{
    if (!is_met)
        fprintf(stderr, "SKIPPED: the tests that need %s\n", what);
    has_skipped |= !is_met;
    return is_met;
}

int need_root(void)
{
    return need_that(geteuid() == 0, "root");
}

static int need_package(bool is_met, const char *name, const char *package)
{
    char what[PATH_MAX];
    snprintf(what, sizeof(what), "%s, which is missing: apt-get install %s", name, package);
    return need_that(is_met, what);
}

int need_file(const char *path, const char *package)
{
    return need_package(access(path, R_OK) == 0, path, package);
}

int need_program(const char *name, const char *package)
{
    for (const char *dir = getenv("PATH"); dir != NULL; dir = strchr(dir, ':')) {
        char file[PATH_MAX];
        dir += *dir == ':';
        snprintf(file, sizeof(file), "%.*s/%s", (int)strcspn(dir, ":"), dir, name);
        if (access(file, X_OK) == 0)
            return true;
    }
    return need_package(false, name, package);
}

/* Debian keeps servers in folders that only root has in its PATH. */
static void extend_path(void)
{
    const char *before = getenv("PATH");
    char *path = NULL;
    if (asprintf(&path, "%s:/usr/sbin:/sbin", before == NULL ? "/usr/bin:/bin" : before) < 0)
        abort();
    setenv("PATH", path, 1);
    free(path);
}

static void require_room(int count, int max, const char *what)
{
    if (count < max)
        return;
    fprintf(stderr, "more than %d %s: divide them by subject\n", max, what);
    exit(EXIT_FAILURE);
}

static struct test_file *find_file(const char *name)
{
    for (int i = 0; i < file_count; i++)
        if (strcmp(files[i].options.file, name) == 0)
            return &files[i];
    require_room(file_count, FILES_MAX, "files of tests in one program");
    files[file_count].options.file = name;
    return &files[file_count++];
}

void harness_add_suite(struct suite_options options)
{
    find_file(options.file)->options = options;
}

void harness_add_test(const char *file, struct test_options (*read_options)(void))
{
    struct test_file *f = find_file(file);
    require_room(f->count, TESTS_MAX, "tests in one file");
    f->tests[f->count++] = read_options;
}

static bool is_chosen(const struct test_options *test, char **patterns)
{
    for (char **p = patterns; *p != NULL; p++)
        if ((test->on_request ? strcmp(*p, test->test->name) : fnmatch(*p, test->test->name, 0)) ==
            0)
            return true;
    return patterns[0] == NULL && !test->on_request;
}

/* libcheck would next report the duration, and fails if that exceeds 35 minutes of virtual time. */
static void end_test_process(void)
{
    if (getpid() != main_process)
        exit(EXIT_SUCCESS);
}

static TCase *add_case(Suite *suite, const struct suite_options *file,
                       const struct test_options *test)
{
    TCase *tcase = tcase_create(basename(file->file));
    tcase_add_unchecked_fixture(tcase, file->setup_once, file->teardown_once);
    tcase_add_checked_fixture(tcase, NULL, end_test_process); /* The first teardown runs last. */
    tcase_add_checked_fixture(tcase, test->setup != NULL ? test->setup : file->setup,
                              test->teardown != NULL ? test->teardown : file->teardown);
    tcase_set_timeout(tcase, file->timeout_s > 0 ? file->timeout_s : TIMEOUT_S);
    tcase_set_tags(tcase, test->tags);
    suite_add_tcase(suite, tcase);
    return tcase;
}

/* libcheck keeps fixtures and tags in a TCase, so only tests without their own can share one. */
static void add_file(Suite *suite, const struct test_file *file, char **patterns, bool is_listed)
{
    TCase *shared = NULL;
    if (file->options.prepare != NULL && !file->options.prepare())
        return;
    for (int i = 0; i < file->count; i++) {
        struct test_options test = file->tests[i]();
        if (test.omit || !is_chosen(&test, patterns))
            continue;
        int rows = test.rows > 0 ? test.rows : 1;
        bool is_plain = test.setup == NULL && test.teardown == NULL && test.tags == NULL;
        if (is_plain && shared == NULL)
            shared = add_case(suite, &file->options, &test);
        _tcase_add_test(is_plain ? shared : add_case(suite, &file->options, &test), test.test,
                        test.signal, 0, test.first, test.first + rows);
        if (is_listed)
            printf("%s %d\n", test.test->name, rows);
    }
}

static int run_tests(SRunner *runner)
{
    srunner_run_all(runner, CK_ENV);
    if (srunner_ntests_failed(runner) > 0)
        return EXIT_FAILURE;
    if (has_skipped)
        return EXIT_SKIP;
    if (srunner_ntests_run(runner) > 0)
        return EXIT_SUCCESS;
    fputs("no test has run; --list prints their names\n", stderr);
    return EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    bool is_listed = argc > 1 && strcmp(argv[1], "--list") == 0;
    Suite *suite = suite_create(program_invocation_short_name);
    main_process = getpid();
    extend_path();
    for (int i = 0; i < file_count; i++)
        add_file(suite, &files[i], argv + 1 + is_listed, is_listed);
    SRunner *runner = srunner_create(suite);
    int status = is_listed ? EXIT_SUCCESS : run_tests(runner);
    srunner_free(runner);
    return status;
}
