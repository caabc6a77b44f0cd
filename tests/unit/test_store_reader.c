/* Reading a log from its file: from the beginning or behind a snapshot, beside its controller, and
 * what is none. */
#include "tests/unit/store_fixture.h"

#include "orchestrator/consensus/store/store_reader.h"
#include "tests/harness/harness.h"

static struct store_reader *reader;
static uint64_t next_index;

static void open_reader(void)
{
    int err = store_reader_open(file_in(dir, "log.db"), &reader, &e);
    ck_assert_msg(err == 0, "store_reader_open: %s", e.text);
    next_index = store_reader_snapshot(reader)->index + 1;
}

/* So many entries one after the other; the error that comes instead of the next one. */
static int read_entries(uint64_t count)
{
    const struct store_entry *entry;
    for (uint64_t i = 0; i < count; i++) {
        int err = store_reader_next(reader, &entry, &e);
        if (err != 0)
            return err;
        ck_assert_ptr_nonnull(entry);
        on_entry(&next_index, entry);
    }
    return 0;
}

static void expect_end(void)
{
    const struct store_entry *entry;
    ck_assert_int_eq(store_reader_next(reader, &entry, &e), 0);
    ck_assert_ptr_null(entry);
}

static void expect_no_log(const char *name, int err, const char *part)
{
    ck_assert_int_eq(store_reader_open(file_in(dir, name), &reader, &e), err);
    ck_assert_ptr_null(reader);
    ck_assert_msg(strstr(e.text, part) != NULL, "'%s' is not in: %s", part, e.text);
}

static void cut_off(struct store *store, uint64_t index, uint64_t compact_to)
{
    struct store_snapshot snapshot = {.index = index, .term = 3, .bytes = "state", .size = 5};
    ck_assert_int_eq(
        write_it(store, &(struct store_write){.snapshot = &snapshot, .compact_to = compact_to}), 0);
}

TEST(a_log_from_its_beginning)
{
    fill_and_close();
    open_reader();
    ck_assert_uint_eq(store_reader_snapshot(reader)->index, 0);
    ck_assert_int_eq(read_entries(20), 0);
    expect_end();
    store_reader_close(reader);
}

TEST(a_log_behind_its_snapshot)
{
    struct store *store = open_in(dir);
    append(store, 1, 20, 3);
    cut_off(store, 10, 5);
    store_close(store);
    open_reader();
    ck_assert_uint_eq(store_reader_snapshot(reader)->index, 10);
    ck_assert_mem_eq(store_reader_snapshot(reader)->bytes, "state", 5);
    ck_assert_int_eq(read_entries(10), 0);
    expect_end();
    store_reader_close(reader);
}

/* However long the reader takes, the controller can take back its write-ahead log. */
TEST(nothing_is_locked_meanwhile)
{
    sqlite3 *db;
    int kept = -1, copied = -1;
    struct store *store = open_in(dir);
    append(store, 1, 500, 3);
    open_reader();
    ck_assert_int_eq(read_entries(1), 0);
    append(store, 501, 600, 3);
    ck_assert_int_eq(sqlite3_open(file_in(dir, "log.db"), &db), SQLITE_OK);
    ck_assert_int_eq(
        sqlite3_wal_checkpoint_v2(db, NULL, SQLITE_CHECKPOINT_TRUNCATE, &kept, &copied), SQLITE_OK);
    sqlite3_close(db);
    ck_assert_int_eq(read_entries(599), 0);
    expect_end();
    store_reader_close(reader);
    store_close(store);
}

TEST(what_was_dropped_meanwhile_is_missed)
{
    struct store *store = open_in(dir);
    append(store, 1, 500, 3);
    append(store, 501, 900, 3);
    open_reader();
    ck_assert_int_eq(read_entries(1), 0);
    cut_off(store, 880, 870);
    ck_assert_int_eq(read_entries(900), ERR_STALE);
    ck_assert_ptr_nonnull(strstr(e.text, "start again"));
    store_reader_close(reader);
    store_close(store);
}

static void on_row(void *data, const struct journal_row *row)
{
    snprintf(data, 64, "%u %s %s: %s", row->line, row->event, row->object, row->text);
}

TEST(what_the_journal_tells_of_an_entry)
{
    char text[64] = "";
    struct journal_row rows[] = {{.index = 1, .event = "a", .object = "b", .text = "c"},
                                 {.index = 2, .line = 1, .event = "d", .object = "e", .text = "f"}};
    struct store *store = open_in(dir);
    ck_assert_int_eq(append_and(store, 1, 2, 3, (struct store_write){.rows = rows, .row_count = 2}),
                     0);
    store_close(store);
    open_reader();
    ck_assert_int_eq(store_reader_journal(reader, 2, on_row, text, &e), 0);
    ck_assert_str_eq(text, "1 d e: f");
    store_reader_close(reader);
}

TEST(damage_and_other_files)
{
    FILE *file = fopen(file_in(dir, "LOCK"), "w");
    ck_assert_int_ge(fputs("This is a text of some length, and not a log at all.\n", file), 0);
    fclose(file);
    expect_no_log("LOCK", ERR_INVALID, "is not a log of ephord");
    expect_no_log("log.db", ERR_NOT_FOUND, "there is no");
    fill_and_close();
    change_file("UPDATE log SET bytes = 'entry 8' WHERE idx = 7");
    open_reader();
    ck_assert_int_eq(read_entries(20), ERR_CORRUPT);
    ck_assert_ptr_nonnull(strstr(e.text, "entry 7 "));
    store_reader_close(reader);
    change_file("UPDATE meta SET value = 99 WHERE name = 'format'");
    expect_no_log("log.db", ERR_UNSUPPORTED, "newer version");
}

SUITE(.setup = set_up, .teardown = tear_down);
