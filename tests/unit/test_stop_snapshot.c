/* The snapshot of an orderly stop, with Raft on real files and in virtual time. The state is the
 * text of all entries. engine_contract.c has the cases for several controllers and all engines. */
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/engine.h"
#include "orchestrator/consensus/store/store_reader.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/store_fixture.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>

static struct {
    struct loop *loop;
    struct engine *engine;
    char state[64];
    uint64_t index;
    uint32_t entries, snapshots;
    bool is_leading, is_failing;
} run;

static void on_snapshot(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    (void)data, (void)term;
    text_format(run.state, sizeof(run.state), "%.*s", (int)size, (const char *)bytes);
    run.index = index;
    run.snapshots++;
}

static void on_applied(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    size_t used = strlen(run.state);
    (void)data, (void)term;
    text_format(run.state + used, sizeof(run.state) - used, "%.*s", (int)size, (const char *)bytes);
    run.index = index;
    run.entries++;
}

static void on_leadership(void *data, bool is_leader, uint64_t term)
{
    (void)data, (void)term;
    run.is_leading = is_leader;
}

static void on_storage(void *data, int err, const char *text)
{
    (void)data, (void)text;
    run.is_failing = err != ERR_OK;
}

static void on_answer(void *data, int err, uint64_t index)
{
    (void)data, (void)err, (void)index;
}

static void start(void)
{
    static const struct engine_callbacks callbacks = {on_snapshot, on_applied, on_leadership,
                                                      on_storage,  NULL,       NULL};
    const struct engine_params params = {
        .state_dir = dir, .controller = 1, .callbacks = &callbacks};
    memset(&run, 0, sizeof(run));
    run.loop = loop_new();
    ck_assert_msg(engine_open(run.loop, &params, &run.engine, &e) == ERR_OK, "%s", e.text);
    ASSERT_EVENTUALLY(run.loop, run.is_leading);
}

/* Each letter is an entry. */
static void commit(const char *letters)
{
    size_t expected = run.entries + strlen(letters);
    for (const char *letter = letters; *letter != '\0'; letter++)
        engine_propose(run.engine, letter, 1, on_answer, NULL);
    ASSERT_EVENTUALLY(run.loop, run.entries == expected);
}

static struct engine_mark close_engine(void)
{
    struct engine_mark mark = engine_close_marked(run.engine);
    loop_free(run.loop);
    return mark;
}

static int keep(const struct engine_mark *mark)
{
    return engine_keep_stop_snapshot(dir, mark, run.state, strlen(run.state), &e);
}

static struct engine_mark stop(void)
{
    struct engine_mark mark = close_engine();
    ck_assert_uint_eq(mark.index, run.index);
    ck_assert_msg(keep(&mark) == ERR_OK, "%s", e.text);
    return mark;
}

static void expect_start(const char *state, uint32_t snapshots, uint32_t entries)
{
    start();
    ck_assert_str_eq(run.state, state);
    ck_assert_uint_eq(run.snapshots, snapshots);
    ck_assert_uint_eq(run.entries, entries);
    ck_assert_int_ne(access(file_in(dir, "stop.snapshot"), F_OK), 0);
}

TEST(a_start_applies_no_entry_and_a_crash_applies_all)
{
    commit("abc");
    stop();
    expect_start("abc", 1, 0);
    stop();
    expect_start("abc", 1, 0);
    commit("d");
    close_engine();
    expect_start("abcd", 0, 4);
}

TEST(it_has_the_entries_that_are_committed_during_the_close)
{
    engine_propose(run.engine, "a", 1, on_answer, NULL);
    stop();
    expect_start("a", 1, 0);
}

TEST(the_log_keeps_its_beginning_over_many_stops)
{
    struct store_reader *reader;
    const struct store_entry *entry;
    for (int i = 0; i < 5; i++) {
        commit("a");
        stop();
        start();
    }
    ck_assert_int_eq(store_reader_open(file_in(dir, "log.db"), &reader, &e), ERR_OK);
    ck_assert_int_eq(store_reader_next(reader, &entry, &e), ERR_OK);
    ck_assert_ptr_nonnull(entry);
    ck_assert_uint_eq(entry->index, 1);
    store_reader_close(reader);
}

/* An earlier version ignores the file, and leaves it behind. */
TEST(later_entries_follow_it_and_a_later_snapshot_replaces_it)
{
    commit("ab");
    struct engine_mark mark = close_engine();
    start();
    commit("c");
    close_engine();
    ck_assert_int_eq(engine_keep_stop_snapshot(dir, &mark, "ab", 2, &e), ERR_OK);
    expect_start("abc", 1, 1);
    engine_snapshot(run.engine, run.index, "ABC", 3);
    close_engine();
    ck_assert_int_eq(engine_keep_stop_snapshot(dir, &mark, "ab", 2, &e), ERR_OK);
    expect_start("ABC", 1, 0);
    ck_assert_uint_eq(close_engine().index, 0);
    start();
}

TEST(it_takes_the_place_of_an_earlier_snapshot)
{
    commit("ab");
    engine_snapshot(run.engine, run.index, "ab", 2);
    commit("c");
    stop();
    expect_start("abc", 1, 0);
}

/* The other log has the same terms, and is as long or shorter. */
TEST(that_of_another_history_is_ignored, .rows = 2)
{
    const char *other = _i == 0 ? "xy" : "x";
    commit("ab");
    struct engine_mark mark = close_engine();
    ck_assert_int_eq(unlink(file_in(dir, "log.db")), 0);
    start();
    commit(other);
    close_engine();
    ck_assert_int_eq(engine_keep_stop_snapshot(dir, &mark, "ab", 2, &e), ERR_OK);
    expect_start(other, 0, (uint32_t)strlen(other));
}

TEST(a_damaged_or_incomplete_one_is_ignored, .rows = 2)
{
    enum { FILE_SIZE = 40 + 2 };
    commit("ab");
    for (off_t at = 0; at < FILE_SIZE; at++) {
        unsigned char byte;
        stop();
        int fd = open(file_in(dir, "stop.snapshot"), O_RDWR);
        ck_assert_int_eq(pread(fd, &byte, 1, at), 1);
        byte ^= 1;
        ck_assert(_i == 0 ? pwrite(fd, &byte, 1, at) == 1 : ftruncate(fd, at) == 0);
        close(fd);
        expect_start("ab", 0, 2);
    }
}

TEST(none_is_taken_if_a_journal_row_was_not_written)
{
    commit("a");
    disk_fault_set(DISK_WRITE_EIO);
    engine_journal(run.engine, &(struct journal_row){
                                   .index = run.index, .event = "", .object = "", .text = ""});
    ck_assert_uint_eq(close_engine().index, 0);
    disk_fault_set(DISK_WORKS);
    expect_start("a", 0, 1);
}

TEST(one_that_does_not_fit_leaves_no_file)
{
    struct rlimit before;
    commit("a");
    struct engine_mark mark = close_engine();
    signal(SIGXFSZ, SIG_IGN);
    getrlimit(RLIMIT_FSIZE, &before);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){8, before.rlim_max});
    int err = keep(&mark);
    setrlimit(RLIMIT_FSIZE, &before);
    ck_assert_int_ne(err, ERR_OK);
    ck_assert_int_ne(access(file_in(dir, "stop.snapshot"), F_OK), 0);
    expect_start("a", 0, 1);
}

static void set_up_and_start(void)
{
    clock_use_virtual();
    set_up();
    start();
}

static void close_and_tear_down(void)
{
    close_engine();
    tear_down();
}

SUITE(.setup = set_up_and_start, .teardown = close_and_tear_down);
