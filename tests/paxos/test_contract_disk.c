/* test_contract_disk [1|3]: the suite of all engines on so many files (3), and what only disks do.
 */
#include "tests/unit/engine_world.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/external/disk/disk.h"
#include "orchestrator/consensus/external/disk/disk_tools.h"
#include "tests/harness/harness.h"
#include "tests/paxos/faulty_io.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SESSION_MS = 1000, AREA_BLOCKS = 2048 };

static uint32_t disks = 3;
static char names[PAXOS_DISKS_MAX + 1][128];
static char *endpoints[PAXOS_DISKS_MAX];
static const char *const *const paths = (const char *const *)endpoints;
static struct controller *const first = &world.controllers[1], *const second = first + 1;
static struct errbuf e;

/* ---------------------------------------------------------------- the disks */

static void erase(const char *path, uint32_t area_blocks)
{
    off_t blocks = (off_t)paxos_disk_blocks(&(struct paxos_label){.area_blocks = area_blocks});
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    ck_assert(fd >= 0 && ftruncate(fd, blocks * PAXOS_BLOCK_SIZE) == 0 && close(fd) == 0);
}

static void format_anew(uint32_t area_blocks)
{
    struct paxos_label label;
    for (uint32_t i = 0; i < disks; i++) {
        (void)unlink(paths[i]);
        erase(paths[i], area_blocks);
    }
    ck_assert_msg(disk_format(paths, disks, &label, &e) == ERR_OK, "%s", e.text);
    for (uint32_t i = 0; i < disks; i++)
        faulty_io_watch(i, paths[i]);
}

static void free_slot_of(uint32_t id)
{
    ck_assert_msg(disk_free_slot(paths, disks, paxos_slot_of(id), 0, &e) == ERR_OK, "%s", e.text);
}

static void prepare(Ephor__EngineSetup *setup, const char *dir)
{
    for (uint32_t i = 0; i <= PAXOS_DISKS_MAX; i++)
        text_format(names[i], sizeof(names[i]), "%s/disk%u", dir, i);
    for (uint32_t i = 0; i < disks; i++)
        endpoints[i] = names[i];
    setup->endpoints = endpoints;
    setup->n_endpoints = disks;
    world.after_restore = free_slot_of;
    format_anew(world_is_measured() ? 2 * AREA_BLOCKS : AREA_BLOCKS); /* it takes no snapshots */
}

static void set_all(enum io_fault fault)
{
    for (uint32_t i = 0; i < disks; i++)
        faulty_io_set(i, fault);
}

static void set_down(bool is_down)
{
    set_all(is_down ? IO_FAILS : IO_WORKS);
}

static void lose_data(void)
{
    for (uint32_t i = 0; i < disks; i++)
        erase(paths[i], AREA_BLOCKS);
    format_anew(AREA_BLOCKS);
}

static void overwrite(const char *path, uint64_t block)
{
    int fd = open(path, O_WRONLY | O_DSYNC);
    ck_assert(pwrite(fd, "damage", 6, (off_t)(block * PAXOS_BLOCK_SIZE + 20)) == 6);
    close(fd);
}

static struct disk_summary summary_of(uint32_t disk)
{
    struct disk_summary summary;
    ck_assert_msg(disk_inspect(paths[disk], &summary, &e) == ERR_OK, "%s", e.text);
    return summary;
}

static struct paxos_control control_of(uint32_t disk, uint32_t slot)
{
    struct disk_summary summary = summary_of(disk);
    return *paxos_newer(summary.controls.copies[slot]);
}

static void write_control(uint32_t disk, uint32_t slot, const struct paxos_control *control)
{
    struct paxos_label label = summary_of(disk).label;
    struct disk_transfer write = {true, paxos_control_block(slot, control->sequence % 2 != 0), 1};
    uint8_t *block = disk_buffer_new();
    int fd = open(paths[disk], O_WRONLY | O_DIRECT);
    paxos_encode_control(&label, slot, control, block);
    ck_assert_int_eq(disk_transfer("", fd, write, block, &e), ERR_OK);
    close(fd);
    free(block);
}

static void damage_image(uint32_t disk, uint32_t slot)
{
    struct paxos_label label = summary_of(disk).label;
    overwrite(paths[disk], paxos_image_block(&label, slot, control_of(disk, slot).area));
}

static void await_trouble(const struct controller *c, const char *text)
{
    AWAIT(c->storage_err != ERR_OK && strstr(c->storage_text, text) != NULL && !c->is_leading);
}

/* ---------------------------------------------------------------- one disk or three */

TEST(disks_that_hang_or_drop_writes_end_freshness, .first = IO_HANGS,
     .rows = IO_DROPS_WRITES + 1 - IO_HANGS)
{
    world_grow(2);
    set_all((enum io_fault)_i);
    int64_t since_ms = now_mono_ms();
    await_trouble(first, _i == IO_HANGS ? "no answer" : "returns old data");
    await_trouble(second, names[0]);
    ck_assert_int_le(engine_fresh_since(first->engine), since_ms);
    world_stop(1); /* does not wait for them */
    world_start(1);
    set_all(IO_WORKS);
    world_commit(2, 1);
    AWAIT(world_agrees() && first->storage_err == ERR_OK);
}

TEST(the_leader_replaces_a_damaged_image)
{
    first->state_size = 0;
    world_start(1);
    world_commit(3, 10);
    for (uint32_t i = 0; i < disks; i++) {
        AWAIT(control_of(i, 0).image.last_index >= first->index);
        uint8_t area = control_of(i, 0).area;
        damage_image(i, 0);
        AWAIT(control_of(i, 0).area != area);
    }
    world_stop(1);
    world_grow(2);
    AWAIT(world_agrees() && second->entries > 3);
}

TEST(a_damaged_image_is_never_used)
{
    world_start(1);
    world_commit(3, 10);
    world_stop(1);
    for (uint32_t i = 0; i < disks; i++)
        damage_image(i, 0);
    await_trouble(world_start(1), "of the log is damaged");
}

TEST(either_copy_of_a_control_block_is_enough, .rows = 2)
{
    world_start(1);
    world_commit(3, 10);
    world_stop(1);
    for (uint32_t i = 0; i < disks; i++)
        overwrite(paths[i], paxos_control_block(0, (uint32_t)_i));
    world_start(1);
    world_commit(1, 10);
    ck_assert_uint_eq(first->entries, 4);
}

/* As if it had died between its acknowledgement and the next write. */
TEST(a_record_that_is_not_marked_as_committed_is_settled)
{
    world_start(1);
    world_commit(3, 10);
    world_stop(1);
    for (uint32_t i = 0; i < 2 * disks; i++) {
        struct paxos_control control = control_of(i / 2, 0);
        control.sequence++;
        control.image.commit = 1;
        write_control(i / 2, 0, &control);
    }
    world_start(1);
    world_commit(1, 10);
    ck_assert_uint_eq(first->entries, 4);
}

TEST(a_controller_that_finds_its_twin_stops)
{
    world_grow(2);
    while (first->is_leading) {
        struct paxos_control twin = control_of(0, 0);
        twin.run++;
        write_control(0, 0, &twin);
        world_turn(INT64_MAX, "");
    }
    await_trouble(first, "another process writes slot 1");
    uint64_t sequence = control_of(0, 0).sequence;
    world_commit(3, 1);
    ck_assert(second->is_leading && control_of(0, 0).sequence == sequence);
}

TEST(a_small_disk_gets_snapshots_early_and_says_when_it_is_full)
{
    struct answer answer;
    format_anew(PAXOS_AREA_BLOCKS_MIN);
    world_start(1);
    world_commit(4 * WORLD_TRAILING, 1);
    ck_assert_uint_gt(first->snapshots_taken, 4);
    world_propose(first, (size_t)PAXOS_AREA_BLOCKS_MIN * PAXOS_BLOCK_SIZE, &answer);
    AWAIT(first->storage_err == ERR_NO_SPACE);
    int64_t until_ms = now_mono_ms() + SESSION_MS;
    AWAIT(engine_fresh_since(first->engine) > until_ms);
    world_stop(1);
}

TEST(what_is_not_formatted_is_not_written)
{
    for (uint32_t i = 0; i < disks; i++)
        erase(paths[i], AREA_BLOCKS);
    uint64_t writes = faulty_io_writes(0);
    await_trouble(world_start(1), "ephorctl disk format");
    ck_assert_uint_eq(faulty_io_writes(0), writes);
}

TEST(only_zeros_are_formatted)
{
    struct paxos_label label = summary_of(0).label;
    const uint64_t end = paxos_disk_blocks(&label), places[] = {0, 70, end / 2, end - 1};
    ck_assert_int_eq(disk_format(paths, disks, &label, &e), ERR_EXISTS);
    ck_assert_ptr_nonnull(strstr(e.text, "already formatted"));
    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
        for (uint32_t d = 0; d < disks; d++)
            erase(paths[d], AREA_BLOCKS);
        overwrite(paths[disks - 1], places[i]);
        uint64_t writes = faulty_io_writes(0);
        ck_assert_int_eq(disk_format(paths, disks, &label, &e), ERR_EXISTS);
        ck_assert_uint_eq(faulty_io_writes(0), writes);
    }
    erase(paths[0], PAXOS_AREA_BLOCKS_MIN - 1);
    ck_assert_int_eq(disk_format(paths, disks, &label, &e), ERR_NO_SPACE);
    ck_assert_int_eq(disk_format(paths, 2, &label, &e), ERR_INVALID);
}

TEST(a_slot_is_taken_only_after_it_was_freed)
{
    world_grow(2);
    ck_assert_int_eq(disk_free_slot(paths, disks, 1, 0, &e), ERR_IO); /* it is locked here */
    world_stop(2);
    text_format(second->dir, sizeof(second->dir), "%s/other", world.dir);
    await_trouble(world_start(2), "ephorctl disk free 2");
    world_stop(2);
    free_slot_of(2);
    ck_assert_uint_eq(control_of(0, 1).controller, 0);
    world_start(2);
    AWAIT(control_of(0, 1).controller == 2);
}

/* ---------------------------------------------------------------- three disks */

TEST(any_two_disks_are_enough, .first = IO_FAILS, .rows = IO_DROPS_WRITES + 1 - IO_FAILS,
     .omit = disks == 1)
{
    world_grow(2);
    for (uint32_t i = 0; i < disks; i++) {
        faulty_io_set(i, (enum io_fault)_i);
        world_commit(WORLD_TRAILING, 10);
        uint32_t id = world_await_leader()->id;
        world_stop(id);
        world_commit(1, 10);
        world_start(id);
        AWAIT(world_agrees());
        faulty_io_set(i, IO_WORKS);
        AWAIT(control_of(i, world_await_leader()->id - 1).image.last_index >= first->index);
    }
}

TEST(a_damaged_image_is_loaded_from_another_disk, .omit = disks == 1)
{
    world_start(1);
    world_commit(3, 10);
    AWAIT(control_of(2, 0).image.last_index >= first->index);
    world_stop(1);
    damage_image(0, 0);
    damage_image(1, 0);
    world_start(1);
    world_commit(1, 10);
    ck_assert_uint_eq(first->entries, 4);
}

TEST(one_disk_does_not_count_twice, .omit = disks == 1)
{
    struct paxos_label label = summary_of(0).label;
    uint8_t *head = disk_buffer_new();
    struct disk_transfer how = {.count = PAXOS_HEAD_BLOCKS};
    int from = open(paths[0], O_RDONLY), to = open(paths[1], O_WRONLY | O_DSYNC);
    ck_assert_int_eq(disk_transfer("", from, how, head, &e), ERR_OK);
    how.is_write = true;
    ck_assert_int_eq(disk_transfer("", to, how, head, &e), ERR_OK);
    ck_assert(close(from) == 0 && close(to) == 0 && label.index == summary_of(1).label.index);
    free(head);
    faulty_io_set(2, IO_FAILS);
    await_trouble(world_start(1), "no other disk");
    faulty_io_set(2, IO_WORKS);
    world_commit(1, 1);
    faulty_io_set(2, IO_FAILS);
    await_trouble(first, "or a copy");
}

TEST(a_replacement_has_what_only_the_lost_disk_and_one_other_had, .rows = 2, .omit = disks == 1)
{
    uint32_t behind = (uint32_t)_i;
    const char *const replaced[] = {names[3], names[0], names[1]};
    world_start(1);
    world_commit(1, 10);
    faulty_io_set(behind, IO_FAILS);
    world_commit(3, 10);
    world_stop(1);
    faulty_io_set(behind, IO_WORKS);
    erase(names[3], AREA_BLOCKS);
    ck_assert_msg(disk_replace(replaced, 0, &e) == ERR_OK, "%s", e.text);
    endpoints[2] = names[3];
    faulty_io_set(!behind, IO_FAILS);
    world_start(1);
    world_commit(1, 10);
    ck_assert_uint_eq(first->entries, 5);
}

const struct engine_kind engine_kind = {.name = "disk",
                                        .backend = &disk_backend,
                                        .session_ms = SESSION_MS,
                                        .prepare = prepare,
                                        .set_down = set_down,
                                        .lose_data = lose_data};

bool engine_kind_prepare(void)
{
    const char *count = getenv("DISKS");
    if (count != NULL && strcmp(count, "1") == 0)
        disks = 1;
    int probe = open(P_tmpdir, O_TMPFILE | O_RDWR | O_DIRECT, 0600);
    if (probe >= 0)
        close(probe);
    return need_that(probe >= 0 || errno != EINVAL, "direct I/O in " P_tmpdir);
}

SUITE(ENGINE_SUITE);
