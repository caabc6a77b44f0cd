/* What a controller stores is the same on every architecture: a log that the first release wrote on
 * amd64, with a snapshot and entries behind it, opens here and leads to the same state, byte by
 * byte. `test_other_machines write_files` writes that state again after a change of its format; the
 * log stays as it is, for it must always open. */
#include "orchestrator/consensus/store/store.h"
#include "orchestrator/consensus/store/stored_snapshot.h"
#include "tests/harness/harness.h"
#include "tests/unit/replay_fixture.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define STORED TEST_SRCDIR "/tests/unit/stored"

enum { CONTROLLER = 2, TERM = 1, FILE_MAX = 1 << 20 };

static struct errbuf e;

static size_t read_file(const char *path, void *bytes)
{
    FILE *file = fopen(path, "r");
    ck_assert_msg(file != NULL, "%s cannot be read", path);
    size_t size = fread(bytes, 1, FILE_MAX, file);
    fclose(file);
    return size;
}

static void write_file(const char *path, const void *bytes, size_t size)
{
    FILE *file = fopen(path, "w");
    ck_assert_msg(file != NULL && fwrite(bytes, 1, size, file) == size && fclose(file) == 0,
                  "%s cannot be written", path);
}

/* ---------------------------------------------------------------- writing */

/* web fails on n1, is restarted in vain and moves to n2. */
static void record_all(struct recorder *r, struct scene *scene)
{
    scene_init(scene);
    recorder_open(r);
    r->author = 1;
    record_opening(r, scene);
    record_time(r, 1000);
    record_opinion(r, "web/n1/http", STATE_CRITICAL);
    record_time(r, 60000);
}

static void store_all(struct store *store, const struct recorder *r, uint64_t snapshot_index)
{
    static struct store_entry entries[1000];
    struct machine machine;
    struct effects *effects = calloc(1, sizeof(*effects));
    Ephor__Membership members = EPHOR__MEMBERSHIP__INIT;
    struct store_snapshot snapshot = {.index = snapshot_index, .term = TERM};
    size_t size, count = 0;
    bool is_unknown;
    machine_init(&machine);
    for (uint64_t i = 1; i <= snapshot_index; i++)
        machine_apply(&machine, i, TERM, r->entries[i - 1].bytes, r->entries[i - 1].size, effects,
                      NULL);
    for (uint64_t i = snapshot_index + 1; i <= r->count; i++)
        entries[count++] = (struct store_entry){i, TERM, STORE_KIND_DATA, r->entries[i - 1].bytes,
                                                r->entries[i - 1].size};
    uint8_t *state = machine_snapshot(&machine, &size);
    void *plain = stored_snapshot_pack(&members, 0, state, size, &size);
    void *packed = stored_snapshot_shrink(plain, size, &snapshot.size);
    snapshot.bytes = packed;
    struct store_write write = {.truncate_from = 1,
                                .snapshot = &snapshot,
                                .entries = entries,
                                .entry_count = count,
                                .term = TERM,
                                .voted_for = CONTROLLER};
    ck_assert_msg(store_write(store, &write, &is_unknown, &e) == ERR_OK, "%s", e.text);
    free(packed);
    free(plain);
    free(state);
    free(effects);
    machine_close(&machine);
}

static void write_log(void)
{
    struct scene scene;
    struct recorder r;
    struct store *store;
    record_all(&r, &scene);
    ck_assert_msg(store_open(STORED, CONTROLLER, false, &store, &e) == ERR_OK, "%s", e.text);
    store_all(store, &r, r.count / 2);
    store_close(store);
    recorder_close(&r);
    unlink(STORED "/LOCK");
}

/* ---------------------------------------------------------------- reading */

struct reading {
    struct machine machine;
    struct effects effects;
};

static void on_entry(void *data, const struct store_entry *entry)
{
    struct reading *r = data;
    machine_apply(&r->machine, entry->index, entry->term, entry->bytes, entry->size, &r->effects,
                  NULL);
}

static void read_all(struct store *store, struct reading *r)
{
    struct store_snapshot snapshot;
    struct stored_snapshot stored;
    ck_assert_msg(store_snapshot_read(store, &snapshot, &e) == ERR_OK, "%s", e.text);
    ck_assert_uint_gt(snapshot.index, 0);
    ck_assert_msg(stored_snapshot_open(&stored, snapshot.bytes, snapshot.size, &e) == ERR_OK &&
                      stored_snapshot_unpack(&stored, &e) == ERR_OK &&
                      machine_restore(&r->machine, snapshot.index, snapshot.term, stored.state,
                                      stored.size, &e) == ERR_OK,
                  "%s", e.text);
    stored_snapshot_close(&stored);
    free((void *)(uintptr_t)snapshot.bytes);
    ck_assert_uint_gt(store_state(store)->last_index, snapshot.index);
    ck_assert_int_eq(store_read(store, snapshot.index + 1, UINT32_MAX, on_entry, r, &e), ERR_OK);
}

/* Of a copy, since opening it writes. Returns the state, on the heap. */
static uint8_t *state_of_log(size_t *size)
{
    static struct reading r;
    static uint8_t bytes[FILE_MAX];
    char dir[] = P_tmpdir "/ephor-stored-XXXXXX", path[2][64];
    struct store *store;
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path[0], sizeof(path[0]), "%s/log.db", dir);
    snprintf(path[1], sizeof(path[1]), "%s/LOCK", dir);
    write_file(path[0], bytes, read_file(STORED "/log.db", bytes));
    ck_assert_msg(store_open(dir, CONTROLLER, false, &store, &e) == ERR_OK, "%s", e.text);
    machine_init(&r.machine);
    read_all(store, &r);
    uint8_t *state = machine_snapshot(&r.machine, size);
    machine_close(&r.machine);
    store_close(store);
    unlink(path[0]);
    unlink(path[1]);
    ck_assert_int_eq(rmdir(dir), 0);
    return state;
}

TEST(a_log_of_another_architecture_opens)
{
    static uint8_t want[FILE_MAX];
    size_t size;
    uint8_t *state = state_of_log(&size);
    ck_assert_uint_eq(size, read_file(STORED "/state", want));
    ck_assert_mem_eq(state, want, size);
    free(state);
}

TEST(write_files, .on_request = true)
{
    size_t size;
    if (access(STORED "/log.db", F_OK) != 0)
        write_log();
    uint8_t *state = state_of_log(&size);
    write_file(STORED "/state", state, size);
    free(state);
}
