/* The results table: a reader never sees half of a write, other versions are refused. */
#include "orchestrator/base/text.h"
#include "orchestrator/sys/results.h"
#include "tests/harness/harness.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static int fd;
static struct results *writer;
static struct results *reader;

static void set_up(void)
{
    fd = results_create();
    ck_assert_int_ge(fd, 0);
    writer = results_open(fd, true);
    reader = results_open(fd, false);
    ck_assert_ptr_nonnull(writer);
    ck_assert_ptr_nonnull(reader);
}

static void tear_down(void)
{
    results_close(writer);
    results_close(reader);
    close(fd);
}

TEST(what_is_written_is_read)
{
    struct result in = {.policy_index = 7, .state = 2, .reason = "timeout", .output = "bad"};
    struct result out;
    results_write(writer, 0, &in);
    in.state = 1;
    results_write(writer, RESULTS_SLOTS_MAX - 1, &in);
    ck_assert(results_read(reader, 0, &out));
    ck_assert_uint_eq(out.policy_index, 7);
    ck_assert_uint_eq(out.state, 2);
    ck_assert_str_eq(out.output, "bad");
    ck_assert(results_read(reader, RESULTS_SLOTS_MAX - 1, &out));
    ck_assert_uint_eq(out.state, 1);
    ck_assert(results_read(reader, 5, &out)); /* never written: zero */
    ck_assert_uint_eq(out.runs, 0);
    ck_assert(!results_read(reader, RESULTS_SLOTS_MAX, &out));
}

static void fill(char *text, size_t size, char c)
{
    memset(text, c, size - 1);
    text[size - 1] = '\0';
}

/* Whether its texts fit into the slot or not, and in turns. */
TEST(long_texts_are_kept_whole)
{
    struct result in = {.runs = 1, .reason = "signal:SEGV"}, out;
    for (int turn = 0; turn < 2; turn++) {
        fill(in.output, sizeof(in.output), 'o');
        fill(in.perfdata, sizeof(in.perfdata), 'p');
        in.is_truncated = turn == 0;
        results_write(writer, 3, &in);
        ck_assert(results_read(reader, 3, &out));
        ck_assert(out.is_truncated == in.is_truncated);
        ck_assert_str_eq(out.reason, in.reason);
        ck_assert_str_eq(out.output, in.output);
        ck_assert_str_eq(out.perfdata, in.perfdata);
        text_copy(in.output, sizeof(in.output), "short");
        text_copy(in.perfdata, sizeof(in.perfdata), "a=1");
        results_write(writer, 3, &in);
        ck_assert(results_read(reader, 3, &out));
        ck_assert_str_eq(out.reason, in.reason);
        ck_assert_str_eq(out.output, "short");
        ck_assert_str_eq(out.perfdata, "a=1");
    }
}

/* A new policy gives other numbers, at first in the eyes of one checker only. */
TEST(results_go_with_their_checks)
{
    struct result a = {.policy_index = 1, .runs = 1, .output = "a"}, out;
    struct result b = {.policy_index = 2, .runs = 1, .output = "b"};
    struct results *other = results_open(fd, true);
    uint32_t entry = results_put(writer, 0, 3, &a);
    results_move(writer, entry, 5, 2);
    ck_assert(results_read(reader, 5, &out));
    ck_assert_str_eq(out.output, "a");
    ck_assert_uint_eq(out.policy_index, 2);
    ck_assert(results_read(reader, 3, &out));
    ck_assert_uint_eq(out.runs, 0);
    results_put(other, 0, 3, &b);
    ck_assert_uint_eq(results_put(writer, entry, 3, &a), entry); /* it is late */
    ck_assert(results_read(reader, 3, &out));
    ck_assert_str_eq(out.output, "b");
    results_drop(writer, entry);
    ck_assert(results_read(reader, 5, &out));
    ck_assert_uint_eq(out.runs, 0);
    ck_assert_uint_eq(results_put(writer, 0, 7, &a), entry);
    results_close(other);
}

static size_t address_space(void)
{
    unsigned long pages = 0;
    FILE *file = fopen("/proc/self/statm", "r");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fscanf(file, "%lu", &pages), 1);
    fclose(file);
    return pages * (size_t)sysconf(_SC_PAGESIZE);
}

/* Processes of 32 bits have 2 or 3 GiB for all that they map. */
TEST(a_mapping_leaves_room_for_others)
{
    size_t before = address_space();
    struct results *other = results_open(fd, true);
    ck_assert_uint_lt(address_space() - before, 192 << 20);
    results_close(other);
    ck_assert_uint_le(address_space(), before + (1 << 20));
}

/* However often a checker dies. */
TEST(what_a_former_checker_left_makes_room)
{
    struct result result = {.policy_index = 1}, out;
    for (uint32_t i = 1; i < 1000; i++) {
        struct results *next = results_open(fd, true);
        results_set_checker(next, 2);
        ck_assert(results_read(next, 9, &out));
        ck_assert_uint_eq(out.runs, i - 1);
        result.runs = i;
        ck_assert_uint_ne(results_put(next, 0, 9, &result), 0);
        results_forget_former(next);
        results_close(next);
    }
}

/* Other checkers write into the same memory, and one of them may be in the wrong hands. */
TEST(a_free_list_that_leads_elsewhere_is_not_followed)
{
    struct results *other = results_open(fd, true);
    const struct result result = {.policy_index = 1};
    uint32_t theirs = results_put(other, 0, 7, &result);
    uint32_t first = results_put(writer, 0, 8, &result);
    const uint64_t elsewhere[] = {theirs, UINT32_MAX, UINT64_MAX};
    for (size_t i = 0; i < sizeof(elsewhere) / sizeof(elsewhere[0]); i++) {
        results_drop(writer, first);
        results_move(other, first, 9, elsewhere[i]);
        ck_assert_uint_eq(results_put(writer, 0, 8, &result), first);
        uint32_t second = results_put(writer, 0, 10, &result);
        ck_assert_uint_ne(second, 0);
        ck_assert_uint_ne(second, theirs);
    }
    results_close(other);
}

/* Of the descriptor of a process that only reads, the kernel makes one for writing if the file's
 * mode allows that. */
TEST(another_user_cannot_open_it_for_writing, .omit = !need_root())
{
    int open_to_all = memfd_create("for comparison", MFD_CLOEXEC);
    ck_assert_int_eq(fchmod(open_to_all, 0777), 0);
    pid_t pid = fork();
    if (pid == 0) {
        char ours[40], theirs[40];
        text_format(ours, sizeof(ours), "/proc/self/fd/%d", fd);
        text_format(theirs, sizeof(theirs), "/proc/self/fd/%d", open_to_all);
        bool is_other = setgid(65534) == 0 && setuid(65534) == 0 && prctl(PR_SET_DUMPABLE, 1) == 0;
        _exit(!is_other || open(theirs, O_RDWR) < 0 ? 1 : open(ours, O_RDWR) >= 0 ? 2 : 0);
    }
    int status = -1;
    waitpid(pid, &status, 0);
    ck_assert_int_eq(WEXITSTATUS(status), 0);
    close(open_to_all);
}

TEST(statistics_are_shared)
{
    results_checker(writer, 3)->lateness_counts[2] = 9;
    ck_assert_uint_eq(results_checker(reader, 3)->lateness_counts[2], 9);
}

TEST(other_sizes_are_refused)
{
    int other = memfd_create("other", MFD_CLOEXEC);
    ck_assert_int_eq(ftruncate(other, 4096), 0);
    ck_assert_ptr_null(results_open(other, false));
    close(other);
    ck_assert_int_ne(ftruncate(fd, 4096), 0); /* sealed: a reader can never fault */
}

TEST(memory_is_sparse)
{
    char status[4096] = "";
    struct result in = {.state = 1};
    for (uint32_t i = 0; i < 100; i++)
        results_write(writer, i, &in);
    int file = open("/proc/self/statm", O_RDONLY);
    ck_assert_int_gt(read(file, status, sizeof(status) - 1), 0);
    close(file);
    long shared = strtol(strchr(strchr(status, ' ') + 1, ' ') + 1, NULL, 10) * 4096;
    ck_assert_int_lt(shared, 32 << 20);
}

/* Every field says the same, and so do texts that fit into the slot in one write of two. */
static struct result uniform(unsigned char byte)
{
    struct result result = {.policy_index = byte,
                            .state = byte,
                            .started_wall_ms = byte,
                            .duration_us = byte,
                            .runs = byte,
                            .runs_by_state = {byte, byte, byte, byte},
                            .timeouts = byte,
                            .attempt = byte};
    fill(result.reason, 8, (char)('a' + byte % 16));
    fill(result.output, byte % 2 == 0 ? 40 : 1000, (char)('a' + byte % 16));
    fill(result.perfdata, byte % 2 == 0 ? 40 : 500, (char)('a' + byte % 16));
    return result;
}

static bool is_same(const struct result *a, const struct result *b)
{
    return a->policy_index == b->policy_index && a->state == b->state &&
           a->started_wall_ms == b->started_wall_ms && a->duration_us == b->duration_us &&
           a->runs == b->runs && a->runs_by_state[3] == b->runs_by_state[3] &&
           a->timeouts == b->timeouts && a->attempt == b->attempt &&
           strcmp(a->reason, b->reason) == 0 && strcmp(a->output, b->output) == 0 &&
           strcmp(a->perfdata, b->perfdata) == 0;
}

/* A writer process at full speed: all of what a reader gets is of one write. */
TEST(readers_never_see_half_a_write)
{
    struct result out;
    int whole = 0;
    struct result first = uniform(0);
    results_write(writer, 1, &first);
    pid_t pid = fork();
    if (pid == 0) {
        for (unsigned char byte = 0;; byte++) {
            struct result in = uniform(byte);
            results_write(writer, 1, &in);
        }
    }
    /* A writer that is preempted in a write blocks all reads, so only successful ones count. */
    for (int i = 0; i < 200000 || whole < 1000; i++) {
        if (!results_read(reader, 1, &out))
            continue;
        struct result one = uniform(out.state);
        if (!is_same(&out, &one))
            ck_abort_msg("of several writes: state %u, attempt %u, runs %llu, output %.10s",
                         out.state, out.attempt, (unsigned long long)out.runs, out.output);
        whole++;
    }
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    /* the writer died somewhere: the next one makes the slot readable in any case */
    struct result in = {.state = 3};
    results_write(writer, 1, &in);
    ck_assert(results_read(reader, 1, &out));
    ck_assert_uint_eq(out.state, 3);
}

SUITE(.setup = set_up, .teardown = tear_down);
