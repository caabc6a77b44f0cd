/* The numbered rules: ephord(8) has the same as words.h, and each has a test under its number. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/core/words.h"
#include "tests/harness/harness.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FILE_MAX = 1 << 20 };

/* What stands in the files of this pattern, one after the other. malloc'ed. */
static char *read_all(const char *pattern)
{
    char *text = calloc(1, FILE_MAX);
    size_t size = 0;
    glob_t files;
    ck_assert_int_eq(glob(pattern, 0, NULL, &files), 0);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        FILE *f = fopen(files.gl_pathv[i], "r");
        ck_assert_ptr_nonnull(f);
        size += fread(text + size, 1, FILE_MAX - 1 - size, f);
        fclose(f);
    }
    ck_assert_uint_lt(size, FILE_MAX - 1);
    globfree(&files);
    return text;
}

TEST(test_the_manual_has_the_same_rules)
{
    char *manual = read_all(TEST_SRCDIR "/doc/ephord.8");
    char *section = strstr(manual, ".Sh WHEN EPHOR ACTS");
    char line[LINE_SIZE];
    ck_assert_ptr_nonnull(section);
    for (int rule = 1; rule < RULE_COUNT; rule++) {
        text_format(line, sizeof(line), "\n.It %d %s\n", rule, rule_name((enum rule)rule));
        ck_assert_msg(strstr(section, line) != NULL, "ephord(8) lacks: %s", line);
    }
    text_format(line, sizeof(line), "\n.It %d ", RULE_COUNT);
    ck_assert_msg(strstr(section, line) == NULL, "words.h lacks: %s", line);
    free(manual);
}

TEST(test_each_rule_has_a_test)
{
    char *tests = read_all(TEST_SRCDIR "/tests/*/test_core_*.c");
    char name[64];
    for (int rule = 1; rule < RULE_COUNT; rule++) {
        text_format(name, sizeof(name), "TEST(test_rule_%02d_", rule);
        ck_assert_msg(strstr(tests, name) != NULL, "there is no test_rule_%02d_...", rule);
    }
    free(tests);
}
