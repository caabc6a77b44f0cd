/* What root gives away, in a folder whose owner would like to have more. Needs root. */
#include "orchestrator/sys/process/own_dir.h"

#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { OWNER = 64102, HEIR = 64104 };

static char top[64], state[80], secret[80];

static const char *in(const char *dir, const char *name)
{
    static char paths[4][160];
    static int next;
    char *path = paths[next++ % 4];
    text_format(path, sizeof(paths[0]), "%s/%s", dir, name);
    return path;
}

static uid_t owner_of(const char *path)
{
    struct stat st;
    ck_assert_msg(lstat(path, &st) == 0, "%s is gone", path);
    return st.st_uid;
}

static void write_file(const char *path, uid_t owner)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(fchown(fd, owner, owner), 0);
    close(fd);
}

static void set_up(void)
{
    text_copy(top, sizeof(top), "/tmp/ephor-own-dir-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(top));
    chmod(top, 0755);
    text_copy(state, sizeof(state), in(top, "state"));
    text_copy(secret, sizeof(secret), in(top, "secret"));
    ck_assert_int_eq(mkdir(state, 0750), 0);
    ck_assert_int_eq(mkdir(secret, 0700), 0);
    ck_assert_int_eq(chown(state, OWNER, OWNER), 0);
    write_file(in(secret, "key"), 0);
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
    (void)st;
    (void)kind;
    (void)ftw;
    return remove(path);
}

static void tear_down(void)
{
    ck_assert_int_eq(nftw(top, remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static int give(const char *path)
{
    struct errbuf e = {.text = ""};
    int fd = own_dir_open(path, 0750, &e);
    if (fd < 0)
        return fd;
    int err = own_dir_give(fd, HEIR, HEIR);
    close(fd);
    return err;
}

TEST(a_directory_is_made_and_given)
{
    ck_assert_int_eq(give(in(state, "history")), ERR_OK);
    ck_assert_uint_eq(owner_of(in(state, "history")), HEIR);
    ck_assert_int_lt(give(in(state, "no/such")), 0);
}

TEST(no_link_of_the_owner_is_followed)
{
    ck_assert_int_eq(symlink(secret, in(state, "history")), 0);
    ck_assert_int_eq(symlink(top, in(state, "up")), 0);
    ck_assert_int_lt(give(in(state, "history")), 0);
    ck_assert_int_lt(give(in(state, "up/secret")), 0);
    ck_assert_uint_eq(owner_of(secret), 0);
    ck_assert_int_eq(symlink(state, in(top, "link")), 0); /* root's own */
    ck_assert_int_eq(give(in(top, "link")), ERR_OK);
    ck_assert_uint_eq(owner_of(state), HEIR);
}

/* When the processes had one user, all was that one's. */
TEST(files_go_with_their_directory)
{
    const char *dir = "history";
    char history[100];
    text_copy(history, sizeof(history), in(state, dir));
    ck_assert_int_eq(mkdir(history, 0750), 0);
    ck_assert_int_eq(chown(history, OWNER, OWNER), 0);
    write_file(in(history, "archive.db"), OWNER);
    write_file(in(history, "roots"), 0);
    ck_assert_int_eq(link(in(secret, "key"), in(history, "key")), 0);
    ck_assert_int_eq(symlink(in(secret, "key"), in(history, "soft")), 0);
    ck_assert_int_eq(give(history), ERR_OK);
    ck_assert_uint_eq(owner_of(in(history, "archive.db")), HEIR);
    ck_assert_uint_eq(owner_of(in(history, "roots")), 0);
    ck_assert_uint_eq(owner_of(in(secret, "key")), 0);
}

TEST(a_database_that_root_copied_there_is_given)
{
    ck_assert_int_eq(give(state), ERR_OK);
    write_file(in(state, "log.db"), 0);
    ck_assert_int_eq(link(in(secret, "key"), in(state, "key.db")), 0);
    ck_assert_int_eq(give(state), ERR_OK);
    ck_assert_uint_eq(owner_of(in(state, "log.db")), HEIR);
    ck_assert_uint_eq(owner_of(in(secret, "key")), 0);
}

static bool prepare_suite(void)
{
    return need_root();
}

SUITE(.prepare = prepare_suite, .setup = set_up, .teardown = tear_down);
