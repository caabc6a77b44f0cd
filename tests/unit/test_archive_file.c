/* The archive's file: what is written comes back, also after damage, in another format, in a full
 * file, and after years. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/archive/archive_memory.h"
#include "tests/harness/harness.h"
#include "tests/unit/feed_fixture.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <jansson.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static const int64_t START = INT64_C(1800000000000), MINUTE = 60000, HOUR = 60 * MINUTE,
                     DAY = 24 * HOUR;
static const struct archive_limits usual = {
    .keep_ms = INT64_C(400) * 86400000, .keep_results_ms = INT64_C(8) * 86400000, 1 << 30};

static char dir[64], told[ERR_TEXT_SIZE], behind[ID_SIZE];
static struct archive_file file;
static struct errbuf e;

#define WELL(call) ck_assert_msg((call) == ERR_OK, "%s", e.text)

static void open_file(const struct archive_limits *limits)
{
    archive_file_close(&file);
    WELL(archive_file_open(&file, dir, limits, told, &e));
}

static void set_up(void)
{
    text_copy(dir, sizeof(dir), "/tmp/test_archive.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    file = (struct archive_file){0};
    open_file(&usual);
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st, (void)type, (void)ftw;
    return remove(path);
}

static void tear_down(void)
{
    archive_file_close(&file);
    ck_assert_int_eq(nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static int64_t number(const char *sql)
{
    int64_t value;
    WELL(archive_file_number(&file, sql, -1, &value, &e));
    return value;
}

/* ---------------------------------------------------------------- by hand */

static struct batch *batch;
static const uint64_t WEB = 11, NODE = 12;

static void begin_batch(void)
{
    batch = batch_new();
    batch_add_object(batch, WEB, ARCHIVE_SERVICE, "web");
    batch_add_object(batch, NODE, ARCHIVE_NODE, "n1");
}

static void add_change(int64_t wall_ms, int state, bool is_planned)
{
    struct batch_change change = {.object = WEB,
                                  .wall_ms = wall_ms,
                                  .holder = NODE,
                                  .state = (uint8_t)state,
                                  .is_planned = is_planned};
    buf_append(&batch->changes, &change, sizeof(change));
}

static void add_time(int64_t from_ms, int64_t until_ms)
{
    struct known_time time = {from_ms, until_ms};
    buf_append(&batch->times, &time, sizeof(time));
}

static void add_line(int64_t wall_ms, uint64_t index, const char *object)
{
    struct line line = {.index = index,
                        .wall_ms = wall_ms,
                        .severity = SEVERITY_INFO,
                        .event = "check",
                        .object = object,
                        .text = ""};
    line_record(&batch->lines, &batch->names, &line);
}

static void write_batch(void)
{
    WELL(archive_file_write(&file, batch, &e));
    batch_free(batch);
}

static json_t *ask(bool wants_shares, const char *object, int64_t from_ms, int64_t to_ms,
                   uint32_t count)
{
    struct archive_ask ask = {.question = wants_shares ? ARCHIVE_SHARES : ARCHIVE_HISTORY,
                              .from_ms = from_ms,
                              .to_ms = to_ms,
                              .count = count};
    struct buf out;
    text_copy(ask.object, sizeof(ask.object), object);
    text_copy(ask.after, sizeof(ask.after), behind);
    line_wish_about(&ask.wish, object);
    buf_init(&out, 1 << 20);
    WELL(archive_file_ask(&file, &ask, &out, &e));
    json_t *json = json_loads(buf_string(&out), JSON_REJECT_DUPLICATES, NULL);
    ck_assert_msg(json != NULL, "%s", buf_string(&out));
    buf_close(&out);
    return json;
}

static const json_t *element(const json_t *json, const char *list, size_t i)
{
    return json_array_get(json_object_get(json, list), i);
}

static void assert_number(const json_t *object, const char *key, int64_t value)
{
    ck_assert_msg(json_integer_value(json_object_get(object, key)) == value, "%s is %lld", key,
                  (long long)json_integer_value(json_object_get(object, key)));
}

/* A day: up, two hours off, down for 30 minutes with a planned part before, and well again. */
static void write_a_day(void)
{
    begin_batch();
    add_time(START, START + 10 * HOUR);
    add_time(START + 12 * HOUR, START + 24 * HOUR);
    add_change(START, STATE_OK, false);
    add_change(START + 14 * HOUR, STATE_CRITICAL, true);
    add_change(START + 15 * HOUR, STATE_CRITICAL, false);
    add_change(START + 15 * HOUR + 30 * MINUTE, STATE_OK, false);
    add_change(START + 20 * HOUR, STATE_CRITICAL, false);
    add_change(START + 20 * HOUR + MINUTE, STATE_WARNING, false);
    add_line(START + HOUR, 7, "web/n1/http");
    add_line(START + 2 * HOUR, 8, "mail");
    add_line(START + 3 * HOUR, 9, "web");
    write_batch();
}

TEST(shares_of_a_day)
{
    write_a_day();
    json_t *json = ask(true, "", START, START + 24 * HOUR, 9);
    const json_t *web = element(json, "objects", 0);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "objects")), 1);
    ck_assert_str_eq(json_string_value(json_object_get(web, "name")), "web");
    assert_number(web, "critical_ms", 31 * MINUTE);
    assert_number(web, "planned_ms", HOUR);
    assert_number(web, "not_watched_ms", 2 * HOUR);
    assert_number(web, "outages", 2);
    assert_number(web, "longest_outage_ms", 30 * MINUTE);
    assert_number(web, "warning_ms", 4 * HOUR - MINUTE);
    assert_number(web, "ok_ms", 22 * HOUR - HOUR - 31 * MINUTE - 4 * HOUR + MINUTE);
    json_decref(json);
    json = ask(true, "web", START + 10 * HOUR, START + 12 * HOUR, 9);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "objects")), 0);
    json_decref(json);
}

/* The file is what write_a_day made with the code of release 0.1.0. */
TEST(the_file_of_the_first_release_opens)
{
    sqlite3 *old;
    char *sql = sqlite3_mprintf("VACUUM INTO %Q", file.path);
    archive_file_close(&file);
    unlink(file.path);
    sqlite3_open_v2("file:" TEST_SRCDIR "/tests/unit/stored/archive.db?immutable=1", &old,
                    SQLITE_OPEN_READWRITE | SQLITE_OPEN_URI, NULL);
    ck_assert_int_eq(sqlite3_exec(old, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(old);
    sqlite3_free(sql);
    open_file(&usual);
    ck_assert_str_eq(told, "");
    json_t *json = ask(true, "", START, START + 24 * HOUR, 9);
    assert_number(element(json, "objects", 0), "critical_ms", 31 * MINUTE);
    json_decref(json);
    json = ask(false, "", START, START + 24 * HOUR, 9);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "lines")), 3);
    json_decref(json);
}

TEST(history_of_one_object)
{
    write_a_day();
    write_a_day(); /* after trouble all is written again */
    json_t *json = ask(false, "web", START, START + DAY, 2);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "changes")), 2);
    ck_assert_str_eq(json_string_value(json_object_get(element(json, "changes", 1), "state")),
                     "warning");
    ck_assert_str_eq(json_string_value(json_object_get(element(json, "changes", 1), "holder")),
                     "n1");
    ck_assert_uint_eq(json_array_size(json_object_get(json, "lines")), 2);
    assert_number(element(json, "lines", 0), "index", 7);
    assert_number(element(json, "lines", 1), "index", 9);
    json_decref(json);
    json = ask(false, "", START, START + DAY, 100);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "changes")), 6);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "lines")), 3);
    json_decref(json);
}

/* Ephord began anew every hour, for longer than memory keeps such times. */
TEST(shares_of_a_restless_month)
{
    begin_batch();
    add_change(START, STATE_OK, false);
    for (int64_t at = START; at < START + 30 * DAY; at += HOUR)
        add_time(at, at + 59 * MINUTE);
    write_batch();
    json_t *json = ask(true, "web", START, START + 30 * DAY, 9);
    assert_number(json, "watched_ms", 720 * 59 * MINUTE);
    assert_number(element(json, "objects", 0), "ok_ms", 720 * 59 * MINUTE);
    ck_assert(json_is_true(json_object_get(json, "complete")));
    json_decref(json);
}

/* Only some services at a time, and each of them whole. */
TEST(shares_come_in_slices)
{
    static const char *const names[] = {"a", "b", "c"};
    begin_batch();
    add_time(START, START + DAY);
    for (uint64_t i = 0; i < 3; i++) {
        struct batch_change change = {.object = 100 + i, .wall_ms = START};
        batch_add_object(batch, 100 + i, ARCHIVE_SERVICE, names[i]);
        buf_append(&batch->changes, &change, sizeof(change));
    }
    write_batch();
    json_t *json = ask(true, "", START, START + DAY, 2);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "objects")), 2);
    ck_assert(json_is_false(json_object_get(json, "complete")));
    ck_assert_str_eq(json_string_value(json_object_get(json, "next")), "b");
    json_decref(json);
    text_copy(behind, sizeof(behind), "b");
    json = ask(true, "", START, START + DAY, 9);
    behind[0] = '\0';
    ck_assert_uint_eq(json_array_size(json_object_get(json, "objects")), 1);
    assert_number(element(json, "objects", 0), "ok_ms", DAY);
    ck_assert(json_is_true(json_object_get(json, "complete")));
    ck_assert(json_is_null(json_object_get(json, "next")));
    json_decref(json);
}

static const struct line_record *find_lines(const struct archive_ask *ask, struct buf *out,
                                            uint32_t count)
{
    buf_clear(out);
    WELL(archive_file_ask(&file, ask, out, &e));
    const struct archive_found *found = (const void *)out->data;
    ck_assert_uint_eq(found->count, count);
    ck_assert_int_eq(found->begins_ms, START + HOUR);
    ck_assert(!found->is_cut);
    return (const void *)(found + 1);
}

TEST(lines_that_are_asked_for)
{
    struct archive_ask ask = {.question = ARCHIVE_LINES, .to_ms = INT64_MAX, .count = 10};
    struct buf out;
    buf_init(&out, 1 << 20);
    write_a_day();
    const struct line_record *lines = find_lines(&ask, &out, 3);
    ck_assert_uint_eq(lines[0].index, 7);
    ck_assert_uint_eq(lines[2].index, 9);
    ck_assert_str_eq(line_recorded(&lines[0], (const char *)(lines + 3)).object, "web/n1/http");
    line_wish_about(&ask.wish, "web");
    ask.skip = 1; /* the newest */
    ck_assert_uint_eq(find_lines(&ask, &out, 1)->index, 7);
    ask = (struct archive_ask){
        .question = ARCHIVE_LINES, .to_ms = START + 3 * HOUR, .count = 1}; /* before that */
    ck_assert_uint_eq(find_lines(&ask, &out, 1)->index, 8);
    ask = (struct archive_ask){
        .question = ARCHIVE_LINES, .to_ms = INT64_MAX, .count = 10, .index = 8}; /* from it on */
    lines = find_lines(&ask, &out, 2);
    ck_assert_uint_eq(lines[0].index, 8);
    ck_assert_uint_eq(lines[1].index, 9);
    ask.index = 99;
    find_lines(&ask, &out, 0);
    buf_close(&out);
}

static uint32_t lines_read;

static bool count_line(const struct line_wish *wish, const struct line *line)
{
    lines_read++;
    return line_is_about(line, line_wish_next(wish, NULL));
}

TEST(a_search_for_one_object_skips_most_lines)
{
    enum { LINES = 50000, RARE = 20000 };
    struct archive_ask ask = {.question = ARCHIVE_LINES, .to_ms = INT64_MAX, .count = 10};
    struct buf out;
    buf_init(&out, 1 << 20);
    begin_batch();
    for (uint32_t i = 0; i < LINES; i++)
        add_line(START + HOUR + i / 3, i + 1, i % RARE == 0 ? "web/n1/http" : "web-2/n1/http");
    write_batch();
    line_wish_about(&ask.wish, "web");
    ask.wish.fits = count_line;
    const struct line_record *lines = find_lines(&ask, &out, 3);
    for (uint32_t i = 0; i < 3; i++)
        ck_assert_uint_eq(lines[i].index, i * RARE + 1);
    ck_assert_uint_lt(lines_read, LINES / 10);

    begin_batch(); /* a clock that was set back adds a line to a block that was skipped */
    add_line(START + HOUR + RARE / 6, LINES + 1, "web");
    write_batch();
    ck_assert_uint_eq(find_lines(&ask, &out, 4)[1].index, LINES + 1);
    ask.from_ms = START + HOUR + 1;
    ask.to_ms = START + HOUR + RARE / 2; /* within a block that is skipped */
    ck_assert_uint_eq(find_lines(&ask, &out, 2)[1].index, RARE + 1);
    buf_close(&out);
}

TEST(a_file_of_before_gets_what_is_new)
{
    write_a_day();
    WELL(archive_file_run(&file,
                          "DROP INDEX changes_by_time; DROP INDEX journal_by_index;"
                          " PRAGMA user_version = 1",
                          "test", &e)); /* format 1 */
    open_file(&usual);
    ck_assert_int_eq(number("PRAGMA user_version"), 3);
    ck_assert_int_eq(number("SELECT count(*) FROM sqlite_schema WHERE name = 'changes_by_time'"),
                     1);
    ck_assert_int_eq(number("SELECT count(*) FROM changes"), 6);
    ck_assert(!file.is_new);
    WELL(archive_file_run(&file, "PRAGMA user_version = 99", "test", &e));
    archive_file_close(&file);
    ck_assert_int_eq(archive_file_open(&file, dir, &usual, told, &e), ERR_UNSUPPORTED);
    ck_assert_str_eq(told, "");
}

/* ---------------------------------------------------------------- damage */

TEST(a_format_that_cannot_be_is_damage)
{
    write_a_day();
    WELL(archive_file_run(&file, "PRAGMA user_version = -7", "test", &e));
    open_file(&usual);
    ck_assert_ptr_nonnull(strstr(told, "the file was damaged"));
    ck_assert_int_eq(number("PRAGMA user_version"), 3);
}

static int is_damaged_one(const struct dirent *entry)
{
    return strstr(entry->d_name, "damaged") != NULL && strstr(entry->d_name, "-wal") == NULL;
}

static int damaged_files(void)
{
    struct dirent **list;
    int count = scandir(dir, &list, is_damaged_one, alphasort);
    for (int i = 0; i < count; i++)
        free(list[i]);
    free(list);
    return count;
}

/* Overwrite all pages but the first `kept` bytes. */
static void damage(off_t kept)
{
    static const char noise[4096] = "noise";
    struct stat st;
    int fd = open(file.path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(fstat(fd, &st), 0);
    for (off_t at = kept; at < st.st_size; at += (off_t)sizeof(noise))
        ck_assert_int_eq(pwrite(fd, noise, sizeof(noise), at), sizeof(noise));
    close(fd);
}

TEST(a_damaged_file_is_moved_aside)
{
    char old[128];
    write_a_day();
    archive_file_close(&file);
    damage(0);
    for (int year = 1; year <= 3; year++) { /* left by trouble of before */
        text_format(old, sizeof(old), "%s/archive.db.damaged-200%d0101T000000Z", dir, year);
        close(open(old, O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    }
    WELL(archive_file_open(&file, dir, &usual, told, &e));
    ck_assert_ptr_nonnull(strstr(told, "archive.db.damaged-"));
    ck_assert_ptr_nonnull(strstr(told, "nothing of it could be read"));
    ck_assert(file.is_new);
    ck_assert_int_eq(damaged_files(), 2);
    write_a_day();
    ck_assert_int_eq(number("SELECT count(*) FROM changes"), 6);
}

TEST(damage_within_is_found)
{
    int err = ERR_OK;
    write_a_day();
    WELL(archive_file_check(&file, 0, &e));
    archive_file_close(&file);
    damage(4 * 4096);
    WELL(archive_file_open(&file, dir, &usual, told, &e)); /* its head is sound */
    for (int step = 0; err == ERR_OK; step++)
        err = archive_file_check(&file, step, &e);
    ck_assert_int_eq(err, ERR_CORRUPT);
    WELL(archive_file_renew(&file, told, &e));
    ck_assert_int_eq(damaged_files(), 1);
    write_a_day();
    for (int step = 0; err != ERR_NOT_FOUND; step++)
        ck_assert((err = archive_file_check(&file, step, &e)) == ERR_OK || err == ERR_NOT_FOUND);
}

/* One table is lost, the others come along. */
TEST(what_can_be_read_of_a_damaged_file_is_kept)
{
    static const char noise[4096] = "noise";
    write_a_day();
    off_t at = (off_t)(number("SELECT rootpage FROM sqlite_schema WHERE name = 'changes'") - 1) *
               (off_t)sizeof(noise);
    archive_file_close(&file);
    int fd = open(file.path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, noise, sizeof(noise), at), sizeof(noise));
    close(fd);
    WELL(archive_file_open(&file, dir, &usual, told, &e));
    WELL(archive_file_renew(&file, told, &e));
    ck_assert_ptr_nonnull(strstr(told, "with 3 lines of the journal"));
    ck_assert_int_eq(number("SELECT count(*) FROM known"), 2);
    ck_assert_int_eq(number("SELECT count(*) FROM objects WHERE name = 'web'"), 1);
    ck_assert_int_eq(number("SELECT count(*) FROM changes"), 0);
    write_a_day();
    ck_assert_int_eq(number("SELECT count(*) FROM changes"), 6);
}

TEST(a_clock_that_was_ahead_does_not_hinder_the_copy)
{
    char later[128];
    begin_batch();
    add_line(now_wall_ms() - DAY, 1, "web");
    add_line(now_wall_ms() + 3650 * DAY, 2, "web");
    write_batch();
    for (int year = 1; year <= 2; year++) {
        text_format(later, sizeof(later), "%s/archive.db.damaged-300%d0101T000000Z", dir, year);
        close(open(later, O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    }
    WELL(archive_file_renew(&file, told, &e));
    ck_assert_int_eq(number("SELECT count(*) FROM journal"), 2);
}

TEST(a_copy_without_room_says_so)
{
    begin_batch();
    for (uint64_t i = 0; i < 5000; i++)
        add_line(START, i, "web");
    write_batch();
    file.limits.size_max = 96 << 10;
    WELL(archive_file_renew(&file, told, &e));
    ck_assert_ptr_nonnull(strstr(told, "there was no room to copy"));
}

/* ---------------------------------------------------------------- much, and long ago */

static void write_runs(int64_t at_s, uint32_t checks)
{
    char name[32];
    begin_batch();
    batch->runs_from_s = at_s;
    for (uint32_t i = 0; i < checks; i++) {
        struct batch_runs runs = {1000 + i, {299, 0, 1, 0}, 2, 4, 9};
        text_format(name, sizeof(name), "web/n%u/http", i);
        batch_add_object(batch, 1000 + i, ARCHIVE_CHECK, name);
        struct batch_change change = {.object = 1000 + i, .wall_ms = START};
        buf_append(&batch->changes, &change, sizeof(change));
        buf_append(&batch->runs, &runs, sizeof(runs));
    }
    write_batch();
}

TEST(a_full_file_refuses_and_goes_on)
{
    struct archive_limits small = usual;
    int64_t at_s = START / 1000;
    int err = ERR_OK;
    small.size_max = 512 << 10;
    open_file(&small);
    for (; err == ERR_OK && at_s < START / 1000 + 86400; at_s += RUNS_S) {
        begin_batch();
        for (uint64_t i = 0; i < 400; i++)
            add_line(at_s * 1000, i, "web");
        err = archive_file_write(&file, batch, &e);
        batch_free(batch);
    }
    ck_assert_int_eq(err, ERR_NO_SPACE);
    ck_assert_ptr_nonnull(strstr(e.text, "no space left"));
    ck_assert_int_le(archive_file_bytes(&file), small.size_max);
    open_file(&usual); /* more is allowed now */
    write_a_day();
}

TEST(the_oldest_goes_when_the_file_fills)
{
    struct archive_limits small = usual;
    small.size_max = 512 << 10;
    open_file(&small);
    for (int64_t at = 0; at < 12 * DAY; at += 6 * HOUR) {
        write_runs((START + at) / 1000, 240);
        WELL(archive_file_trim(&file, START + at + 6 * HOUR, &e));
    }
    ck_assert_int_gt(number("SELECT min(at_s) FROM minutes"), (START + DAY) / 1000);
    ck_assert_int_eq(number("SELECT max(at_s) FROM minutes"), (START + 12 * DAY - 6 * HOUR) / 1000);
}

TEST(only_the_latest_removed_objects_are_kept)
{
    open_file(&(struct archive_limits){usual.keep_ms, usual.keep_results_ms, 16 << 20});
    begin_batch();
    add_change(START, PAST_GONE, false);
    buf_append(&batch->changes, &(struct batch_change){NODE, START, 0, PAST_GONE, false, 0},
               sizeof(struct batch_change));
    batch->runs_from_s = START / 1000;
    for (uint32_t i = 100; i < 1100; i++) {
        char name[NAME_SIZE];
        struct batch_change changes[] = {{.object = i, .wall_ms = START + i, .state = PAST_GONE},
                                         {.object = i, .wall_ms = i == 100 ? START + 101 : START}};
        struct batch_runs runs = {.object = i, .runs = {1}};
        text_format(name, sizeof(name), "web/p%u/tcp", i);
        batch_add_object(batch, i, ARCHIVE_CHECK, name);
        buf_append(&batch->changes, changes, sizeof(changes));
        buf_append(&batch->runs, &runs, sizeof(runs));
        add_line(START, i, name);
    }
    write_batch();
    WELL(archive_file_trim(&file, START + DAY, &e));
    /* The service, its holder, and the check that has come back stay, too. */
    ck_assert_int_eq(number("SELECT count(*) FROM objects WHERE hash <= 100"), 3);
    ck_assert_int_eq(number("SELECT min(hash) FROM objects WHERE hash > 100"), 1100 - 320);
    ck_assert_int_eq(number("SELECT count(*) FROM minutes"), 321);
    ck_assert_int_eq(number("SELECT count(*) FROM journal"), 321);
}

TEST(results_of_one_check)
{
    for (int64_t at = 0; at < 2 * HOUR; at += 5 * MINUTE)
        write_runs((START + at) / 1000, 3);
    WELL(archive_file_trim(&file, START + 3 * HOUR, &e));
    json_t *json = ask(false, "web/n1/http", START, START + 2 * HOUR, 10);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "results")), 24);
    assert_number(element(json, "results", 0), "ok", 299);
    assert_number(element(json, "results", 23), "max_ms", 9);
    json_decref(json);
    json = ask(false, "web/n1/http", 0, START + 2 * HOUR, 10); /* so long a time: by the hour */
    ck_assert_uint_eq(json_array_size(json_object_get(json, "results")), 2);
    assert_number(element(json, "results", 0), "critical", 12);
    json_decref(json);
}

TEST(what_is_old_goes_a_day_at_a_time)
{
    struct archive_limits long_ago = usual;
    long_ago.keep_ms = 490 * DAY;
    open_file(&long_ago);
    write_a_day();
    begin_batch();
    add_time(START + DAY, START + 500 * DAY);
    add_change(START + 450 * DAY, STATE_OK, false);
    write_batch();
    write_runs(START / 1000, 1);
    write_runs(START / 1000, 1); /* the same five minutes again: they add up */
    ck_assert_int_eq(number("SELECT ok FROM minutes"), 598);
    WELL(archive_file_trim(&file, START + 2 * HOUR, &e));
    ck_assert_int_eq(number("SELECT critical FROM hours"), 2);
    WELL(archive_file_trim(&file, START + 500 * DAY, &e)); /* if the clock is wrong, it was a day */
    ck_assert_int_eq(number("SELECT count(*) FROM journal"), 0);
    ck_assert_int_eq(number("SELECT min(from_ms) FROM known"), START + DAY);
    for (int day = 0; day < 12; day++)
        WELL(archive_file_trim(&file, START + 500 * DAY, &e));
    ck_assert_int_eq(number("SELECT min(from_ms) FROM known"), START + 10 * DAY);
    ck_assert_int_eq(number("SELECT count(*) FROM hours"), 0);
    ck_assert_int_eq(number("SELECT count(*) FROM changes JOIN objects ON id = object WHERE"
                            " name = 'web'"),
                     2);
    ck_assert_int_eq(number("SELECT state FROM changes JOIN objects ON id = object WHERE"
                            " name = 'web' ORDER BY at_ms"),
                     STATE_WARNING); /* since long ago, and still */
}

TEST(what_a_clock_said_that_was_ahead_goes)
{
    write_a_day();
    write_runs(START / 1000 + 86400, 1);
    begin_batch();
    add_time(START + 12 * HOUR, START + 15 * HOUR);
    add_change(START + 16 * HOUR, STATE_OK, false); /* gathered a moment before */
    batch_cut(batch, START + 15 * HOUR);
    write_batch();
    ck_assert_int_eq(number("SELECT max(until_ms) FROM known"), START + 15 * HOUR);
    ck_assert_int_eq(number("SELECT max(at_ms) FROM changes"), START + 15 * HOUR);
    ck_assert_int_eq(number("SELECT state FROM changes ORDER BY at_ms DESC"), STATE_OK);
    ck_assert_int_eq(number("SELECT count(*) FROM minutes"), 0);
    ck_assert_int_eq(number("SELECT count(*) FROM journal"), 3);
}

/* ---------------------------------------------------------------- from memory to memory */

TEST(the_past_survives_a_restart)
{
    struct play play;
    struct past_span before[PAST_SPANS], after[PAST_SPANS];
    int64_t wall_ms = START;
    play_open_well(&play);
    struct archive *archive = archive_new();
    archive->batch = batch_new();
    archive_take_fact(archive, &play.feed.machine, NULL, wall_ms, wall_ms);
    play_opinion(&play, 4, STATE_CRITICAL, "so");
    wall_ms += 5000;
    archive_take_fact(archive, &play.feed.machine, play.feed.effects, wall_ms, wall_ms);
    archive_look(archive, &play.feed.machine, NULL, wall_ms += 5000);
    archive_look(archive, &play.feed.machine, NULL, wall_ms += 5000);
    uint32_t count = archive_spans(archive, ARCHIVE_VIP, 0, before);
    save_times(archive);
    WELL(archive_file_write(&file, archive->batch, &e));
    archive_free(archive);
    open_file(&usual);

    archive = archive_new();
    struct archive *loaded = archive_new();
    WELL(archive_file_load(&file, loaded, wall_ms, &e));
    archive_restore(archive, loaded);
    archive_free(loaded);
    archive->batch = batch_new();
    archive_take_fact(archive, &play.feed.machine, NULL, wall_ms + HOUR, wall_ms + HOUR);
    ck_assert_uint_eq(archive->batch->objects.size + archive->batch->changes.size, 0);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_CHECK, 4, after), 3);
    ck_assert_int_eq(after[1].from_wall_ms, START + 5000);
    ck_assert_int_eq(after[1].until_wall_ms, wall_ms);
    ck_assert_int_eq(after[2].from_wall_ms, wall_ms + HOUR);
    ck_assert_int_eq(after[2].state, STATE_CRITICAL);
    ck_assert_uint_eq(archive_spans(archive, ARCHIVE_VIP, 0, after), count + 1);
    ck_assert_str_ne(after[0].holder, "");
    ck_assert_str_eq(after[0].holder, before[0].holder);
    archive_free(archive);
    feed_close(&play.feed);
}

SUITE(.setup = set_up, .teardown = tear_down);
