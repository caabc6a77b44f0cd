/* Several engines, and disks that are damaged, hang or forget. */
#include "tests/harness/harness.h"
#include "tests/unit/engine_cluster_fixture.h"

static void damage(uint32_t id, const char *sql)
{
    char path[128];
    char *text = NULL;
    sqlite3 *db = NULL;
    snprintf(path, sizeof(path), "%s/log.db", world.nodes[id].dir);
    ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
    int rc = sqlite3_exec(db, sql, NULL, NULL, &text);
    ck_assert_msg(rc == SQLITE_OK, "%s: %s", sql, text);
    ck_assert_int_eq(sqlite3_changes(db), 1);
    sqlite3_close(db);
}

static bool nothing_is_lost(void)
{
    struct engine_status status;
    for (uint32_t id = 1; id <= SIZE; id++) {
        if (world.nodes[id].engine == NULL)
            continue;
        engine_status(world.nodes[id].engine, &status);
        if (status.lost_index != 0)
            return false;
    }
    return all_agree();
}

TEST(damaged_entries_come_back)
{
    struct engine_status status;
    grow_to(3);
    propose(5);
    run_until(all_agree);
    for (uint32_t id = 1; id <= 3; id++) {
        engine_status(world.nodes[id].engine, &status);
        uint64_t last = status.last_index;
        stop(id);
        damage(id, "UPDATE log SET checksum = checksum + 1 WHERE idx = "
                   "(SELECT max(idx) - 1 FROM log)");
        start(id);
        engine_status(world.nodes[id].engine, &status);
        ck_assert_uint_eq(status.lost_index, last);
        ck_assert_uint_lt(status.last_index, last);
        run_until(nothing_is_lost);
    }
    ck_assert_uint_eq(world.nodes[1].entries, 5);
}

TEST(a_damaged_snapshot_comes_back)
{
    grow_to(3);
    propose(60);
    run_until(all_agree);
    for (uint32_t id = 1; id <= 3; id++) {
        stop(id);
        damage(id, "UPDATE snapshot SET checksum = checksum + 1");
        start(id); /* the founder, too, does not begin a cluster of its own */
        propose(3);
        run_until(nothing_is_lost);
        ck_assert_uint_gt(world.nodes[id].restored, 0);
    }
}

/* What is agreed goes on. */
static bool another_leads(void)
{
    if (world.nodes[target].is_leading)
        engine_propose(world.nodes[target].engine, "x", 1, on_answer, NULL);
    for (uint32_t id = 1; id <= SIZE; id++) {
        if (id != target && world.nodes[id].is_leading)
            return true;
    }
    return false;
}

TEST(another_leads_when_the_leaders_disk_hangs)
{
    grow_to(3);
    struct node *old = await_leader();
    target = old->id;
    disk_hang_set(old->dir);
    run_until(another_leads);
    disk_hang_set(NULL);
    propose(1);
    run_until(all_agree);
}

static bool another_began_to_lead(void)
{
    return leader() != NULL && leader()->id != target;
}

/* Nothing else happens while a service waits for this one decision. */
TEST(another_leads_when_one_entry_hangs)
{
    grow_to(3);
    struct node *old = await_leader();
    target = old->id;
    disk_hang_set(old->dir);
    engine_propose(old->engine, "x", 1, on_answer, NULL);
    run_until(another_began_to_lead);
    disk_hang_set(NULL);
    run_until(all_agree);
    ck_assert_uint_eq(leader()->entries, 1);
}

static bool is_agreed(void)
{
    return engine_commit_index(world.nodes[target].engine) >= wanted;
}

static bool is_told_of_storage(void)
{
    return world.storage_err == ERR_TIMEOUT && engine_fresh_since(world.nodes[target].engine) > 0;
}

/* It can still grant leases, and nobody else could. */
TEST(a_leader_whose_disk_hangs_stays_if_it_is_needed)
{
    grow_to(3);
    struct node *old = await_leader();
    target = old->id;
    disk_hang_set(old->dir);
    wanted = engine_commit_index(old->engine) + 1;
    engine_propose(old->engine, "x", 1, on_answer, NULL);
    run_until(is_agreed); /* by the others */
    stop(old->id % 3 + 1);
    run_until(is_told_of_storage);
    world.storage_err = 0;
    disk_hang_set(NULL);
    propose(1);
    ck_assert(old->is_leading);
}

static void copy_file(const char *from, const char *to)
{
    char bytes[65536];
    size_t size;
    FILE *in = fopen(from, "r"), *out = fopen(to, "w");
    ck_assert(in != NULL && out != NULL);
    while ((size = fread(bytes, 1, sizeof(bytes), in)) > 0)
        ck_assert_uint_eq(fwrite(bytes, 1, size, out), size);
    fclose(in);
    ck_assert_int_eq(fclose(out), 0);
}

/* As when a virtual machine is restored from a snapshot. No other leader comes to its help. */
TEST(a_reverted_follower_is_repaired)
{
    char log[192], copy[192];
    without_elections();
    grow_to(3);
    snprintf(log, sizeof(log), "%s/log.db", world.nodes[3].dir);
    snprintf(copy, sizeof(copy), "%s/copy", world.nodes[3].dir);
    propose(3);
    run_until(all_agree);
    stop(3);
    copy_file(log, copy);
    start(3);
    propose(5);
    run_until(all_agree);
    stop(3);
    copy_file(copy, log);
    start(3);
    run_until(all_agree);
    stop(2);
    propose(1); /* needs it */
    run_until(all_agree);
    ck_assert_uint_eq(world.nodes[3].entries, 9);
}

SUITE(.setup = set_up, .teardown = tear_down);
