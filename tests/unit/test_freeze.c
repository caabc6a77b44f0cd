/* The file "freeze": what counts as one. Links the file alone; nothing is told to anybody. */
#include "orchestrator/quorum/freeze.h"

#include "orchestrator/quorum/proposals.h"
#include "orchestrator/quorum/quorum.h"
#include "tests/harness/harness.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SECOND_MS = 1000, STRANGER = 64102 };

static char folder[64];
static struct freeze freeze;
static int64_t now_ms;

void proposals_add_state(struct quorum *quorum, enum proposal_kind kind, Ephor__Fact *fact,
                         bool *is_pending)
{
    (void)quorum, (void)kind, (void)fact, (void)is_pending;
    ck_abort_msg("nothing is told here");
}

static void set_up(void)
{
    snprintf(folder, sizeof(folder), "/tmp/ephor-freeze-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    memset(&freeze, 0, sizeof(freeze));
    now_ms = SECOND_MS;
    freeze_init(&freeze, folder);
}

static void tear_down(void)
{
    remove(freeze.path);
    rmdir(folder);
}

static const char *text(void)
{
    now_ms += SECOND_MS;
    freeze_look(&freeze, now_ms);
    return freeze.text;
}

static void write_file(const char *words)
{
    FILE *file = fopen(freeze.path, "w");
    ck_assert_ptr_nonnull(file);
    fputs(words, file);
    fclose(file);
}

TEST(test_its_first_line_is_the_reason)
{
    ck_assert_str_eq(text(), "");
    write_file("the rack is moved\nnobody reads this\n");
    ck_assert_str_eq(text(), "the rack is moved");
    write_file("");
    ck_assert_str_eq(text(), "it gives no reason");
    remove(freeze.path);
    ck_assert_str_eq(text(), "");
}

TEST(test_it_is_looked_at_once_a_second)
{
    ck_assert_str_eq(text(), "");
    write_file("now");
    freeze_look(&freeze, now_ms + SECOND_MS - 1);
    ck_assert_str_eq(freeze.text, "");
    ck_assert_str_eq(text(), "now");
}

TEST(test_whatever_has_that_name_counts)
{
    ck_assert_int_eq(mkdir(freeze.path, 0700), 0);
    ck_assert_str_eq(text(), "it gives no reason");
    rmdir(freeze.path);
    ck_assert_int_eq(mkfifo(freeze.path, 0600), 0); /* and nothing waits for a writer */
    ck_assert_str_eq(text(), "it gives no reason");
    remove(freeze.path);
    ck_assert_int_eq(symlink("freeze", freeze.path), 0);
    ck_assert_str_eq(text(), "it gives no reason");
}

TEST(test_much_text_is_cut_and_controls_are_not_taken)
{
    char words[4 * TEXT_SIZE];
    memset(words, 'x', sizeof(words));
    words[0] = '\033';
    words[sizeof(words) - 1] = '\0';
    write_file(words);
    ck_assert_uint_lt(strlen(text()), TEXT_SIZE);
    ck_assert_ptr_null(strchr(freeze.text, '\033'));
}

TEST(test_what_cannot_be_found_out_stays_as_it_was)
{
    struct rlimit all, none = {0, 0};
    ck_assert_str_eq(text(), "");
    getrlimit(RLIMIT_NOFILE, &all);
    none.rlim_max = all.rlim_max;
    setrlimit(RLIMIT_NOFILE, &none);
    const char *seen = text();
    setrlimit(RLIMIT_NOFILE, &all);
    ck_assert_str_eq(seen, "");
    write_file("frozen");
    ck_assert_str_eq(text(), "frozen");
    remove(freeze.path);
    setrlimit(RLIMIT_NOFILE, &none);
    seen = text();
    setrlimit(RLIMIT_NOFILE, &all);
    ck_assert_str_eq(seen, "frozen");
}

/* Permissions do not apply to root, so it reads the file as another user. */
static const char *text_without_privileges(void)
{
    bool is_root = geteuid() == 0;
    ck_assert(!is_root || seteuid(STRANGER) == 0);
    const char *seen = text();
    ck_assert(!is_root || seteuid(0) == 0);
    return seen;
}

TEST(test_an_inaccessible_directory_neither_freezes_nor_resumes)
{
    ck_assert_int_eq(chmod(folder, 0), 0);
    ck_assert_str_eq(text_without_privileges(), "");
    ck_assert_int_eq(freeze.error, EACCES);
    ck_assert_int_eq(chmod(folder, 0755), 0);
    write_file("frozen");
    ck_assert_str_eq(text(), "frozen");
    ck_assert_int_eq(freeze.error, 0);
    ck_assert_int_eq(chmod(folder, 0), 0);
    ck_assert_str_eq(text_without_privileges(), "frozen");
    ck_assert_int_eq(chmod(folder, 0755), 0);
}

TEST(test_an_unreadable_file_freezes)
{
    write_file("private");
    ck_assert_int_eq(chmod(folder, 0755), 0);
    ck_assert_int_eq(chmod(freeze.path, 0), 0);
    ck_assert_str_eq(text_without_privileges(), "its reason is not readable");
}

SUITE(.setup = set_up, .teardown = tear_down);
