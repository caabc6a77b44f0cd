/* Who keeps the archive's file, with a played clock and a worker that works when it is told to: a
 * file that is full, and one that cannot be written. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/archive/archive_memory.h"
#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/clock.h"
#include "tests/harness/harness.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const int64_t DAY = INT64_C(86400000);
static const struct archive_limits small = {400 * DAY, 8 * DAY, 512 << 10},
                                   large = {400 * DAY, 8 * DAY, 64 << 20};

static char dir[64];
static struct archive *archive;
static struct lines *lines;
static uint64_t line_index;
static work_fn *work, *done;
static void *work_data;

int __wrap_loop_work(struct loop *loop, work_fn *work_, work_fn *done_, void *data);

int __wrap_loop_work(struct loop *loop, work_fn *work_, work_fn *done_, void *data)
{
    (void)loop;
    ck_assert_ptr_null(work); /* one at a time */
    work = work_;
    done = done_;
    work_data = data;
    return ERR_OK;
}

static void let_work(void)
{
    while (work != NULL) {
        work_fn *did = done;
        work(work_data);
        work = NULL;
        did(work_data);
    }
}

/* So much later somebody looks, and what is due is done. */
static void pass(int64_t ms)
{
    clock_advance(ms);
    archive_look(archive, NULL, NULL, now_wall_ms());
    let_work();
}

static void begin(const struct archive_limits *limits)
{
    ck_assert_int_eq(archive_keep(archive, NULL, lines, dir, limits), ERR_OK);
    let_work();
}

/* As after each fact. */
static void add_lines(uint32_t count)
{
    char text[201] = "";
    memset(text, 'x', 200);
    line_index++;
    for (uint32_t i = 0; i < count; i++) {
        struct line line = {.index = line_index,
                            .number = i,
                            .wall_ms = now_wall_ms(),
                            .event = "",
                            .object = "",
                            .text = text};
        lines_add(lines, &line);
    }
    archive_take_fact(archive, NULL, NULL, now_wall_ms(), now_wall_ms());
}

static bool is_ok(void)
{
    struct archive_health health;
    archive_health(archive, &health);
    ck_assert(health.is_kept);
    ck_assert_int_eq(health.is_ok, health.trouble[0] == '\0');
    return health.is_ok;
}

static int64_t count_lines(void)
{
    struct archive_file file;
    struct errbuf e;
    char told[ERR_TEXT_SIZE];
    int64_t count = -1;
    ck_assert_int_eq(archive_file_open(&file, dir, &large, told, &e), ERR_OK);
    archive_file_number(&file, "SELECT count(*) FROM journal", 0, &count, &e);
    archive_file_close(&file);
    return count;
}

static void set_up(void)
{
    text_copy(dir, sizeof(dir), "/tmp/test_keeper.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    archive = archive_new();
    lines = lines_new(LINES_MAX);
    clock_use_virtual();
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st, (void)type, (void)ftw;
    return remove(path);
}

static void tear_down(void)
{
    archive_end(archive);
    let_work();
    archive_free(archive);
    lines_free(lines);
    ck_assert_int_eq(nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

/* Results of so many checks in five minutes; whether there was room for them. */
static bool write_results(struct archive_file *file, int64_t at_s, uint32_t checks)
{
    struct errbuf e;
    struct batch *batch = batch_new();
    char name[32];
    batch->runs_from_s = at_s;
    for (uint32_t i = 0; i < checks; i++) {
        struct batch_runs runs = {1000 + i, {1}, 1, 1, 1};
        text_format(name, sizeof(name), "web/n%u/http", i);
        batch_add_object(batch, 1000 + i, ARCHIVE_CHECK, name);
        buf_append(&batch->runs, &runs, sizeof(runs));
    }
    int err = archive_file_write(file, batch, &e);
    ck_assert_msg(err == ERR_OK || err == ERR_NO_SPACE, "%s", e.text);
    batch_free(batch);
    return err == ERR_OK;
}

/* Days ago, up to so many bytes. */
static void fill_file(int64_t bytes)
{
    struct archive_file file;
    struct errbuf e;
    char told[ERR_TEXT_SIZE];
    int64_t at_s = (now_wall_ms() - 4 * DAY) / 1000 / RUNS_S * RUNS_S;
    ck_assert_int_eq(archive_file_open(&file, dir, &small, told, &e), ERR_OK);
    for (uint32_t checks = 100; checks > 0; checks /= 10)
        while (archive_file_bytes(&file) < bytes && write_results(&file, at_s, checks))
            at_s += RUNS_S;
    archive_file_close(&file);
}

TEST(a_full_file_makes_room, .rows = 2)
{
    static const int64_t left[] = {-1, 96 << 10}; /* nothing, or less than is needed */
    fill_file(small.size_max - left[_i]);
    begin(&small);
    add_lines(400);
    pass(6000);
    ck_assert(is_ok());
    ck_assert_int_eq(count_lines(), 400);
}

TEST(it_is_well_once_something_was_written)
{
    begin(&small);
    ck_assert(is_ok());
    add_lines(LINES_MAX);
    add_lines(LINES_MAX); /* more than there is room for, and nothing is old */
    pass(6000);
    ck_assert(!is_ok());
    pass(31000); /* the file can be opened: that is not all */
    ck_assert(!is_ok());
    begin(&large);
    pass(31000);
    add_lines(1);
    pass(6000);
    ck_assert(is_ok());
    ck_assert_int_eq(count_lines(), 1);
}

/* An incident says more within a second than memory has room for. */
TEST(no_line_is_missed)
{
    begin(&large);
    for (int i = 0; i < 30; i++)
        add_lines(LINES_MAX / 10);
    pass(6000);
    ck_assert_int_eq(count_lines(), 3 * LINES_MAX);
}

/* To the keeper, a line from 500 days ago looks the same as a clock that is so far ahead. */
TEST(nothing_expires_until_the_clock_is_steady)
{
    struct archive_file file;
    struct errbuf e;
    char told[ERR_TEXT_SIZE], sql[256];
    int64_t wall_ms = now_wall_ms();
    long long old_ms = wall_ms - 500 * DAY;
    text_format(sql, sizeof(sql),
                "INSERT INTO known VALUES (%lld, %lld);"
                "INSERT INTO journal VALUES (%lld, 1, 0, 1, 0, '', '', '')",
                old_ms, old_ms + 1, old_ms);
    ck_assert_int_eq(archive_file_open(&file, dir, &large, told, &e), ERR_OK);
    ck_assert_int_eq(archive_file_run(&file, sql, "test", &e), ERR_OK);
    archive_file_close(&file);
    clock_advance(DAY);
    begin(&large);
    for (int minute = 0; minute <= 25; minute++) {
        ck_assert_int_eq(count_lines(), 1);
        clock_advance(60000);
        wall_ms += minute == 10 ? DAY : 60000;
        archive_look(archive, NULL, NULL, wall_ms);
        let_work();
    }
    ck_assert_int_eq(count_lines(), 0);
}

SUITE(.setup = set_up, .teardown = tear_down);
