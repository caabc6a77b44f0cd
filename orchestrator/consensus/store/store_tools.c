#include "orchestrator/consensus/store/store_tools.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/consensus/store/store_file.h"
#include "orchestrator/consensus/store/store_verify.h"
#include "orchestrator/consensus/store/stored_snapshot.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/raft/raft.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

/* Nodes refuse orders of lower terms: the lost ones, should they come back, must be far below. */
enum { TERMS_AHEAD = 1000, READ_MAX = 1 << 24, COPY_SIZE = 1 << 16 };

static int open_log(const char *dir, sqlite3 **db, char path[PATH_MAX], struct errbuf *e)
{
    int err = store_file_path(path, dir, "log.db", e);
    return err == ERR_OK ? store_file_read(path, db, e) : err;
}

int store_owner(const char *dir, uint32_t *controller, struct errbuf *e)
{
    char path[PATH_MAX];
    sqlite3 *db;
    int64_t owner = 0;
    int err = open_log(dir, &db, path, e);
    if (err == ERR_OK)
        err = store_file_number(db, "SELECT value FROM meta WHERE name = 'controller'", &owner,
                                path, e);
    *controller = (uint32_t)owner;
    sqlite3_close(db);
    return err;
}

/* ---------------------------------------------------------------- looking */

int store_look(const char *dir, uint64_t count, store_entry_cb *cb, void *data, struct errbuf *e)
{
    char path[PATH_MAX];
    sqlite3 *db;
    sqlite3_stmt *row = NULL;
    struct store_entry entry;
    int err = open_log(dir, &db, path, e);
    if (err != ERR_OK)
        return err;
    int rc = sqlite3_prepare_v2(db,
                                "SELECT * FROM (SELECT idx, term, kind, checksum, bytes FROM log "
                                "ORDER BY idx DESC LIMIT ?1) ORDER BY idx",
                                -1, &row, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_bind_int64(row, 1, (sqlite3_int64)count);
    while (rc == SQLITE_OK && (rc = sqlite3_step(row)) == SQLITE_ROW) {
        err = store_verify_entry(row, path, &entry, e);
        if (err != ERR_OK)
            break;
        cb(data, &entry);
        rc = SQLITE_OK;
    }
    if (err == ERR_OK && rc != SQLITE_DONE)
        err = store_file_error(db, rc, "read", path, e);
    sqlite3_finalize(row);
    sqlite3_close(db);
    return err;
}

static int verify_entries(sqlite3 *db, const char *path, struct store_part *part, struct errbuf *e)
{
    struct store_entry entry = {.index = part->first};
    sqlite3_stmt *row = NULL;
    uint64_t seen = 0;
    int err = ERR_OK;
    int rc = sqlite3_prepare_v2(db,
                                "SELECT idx, term, kind, checksum, bytes FROM log WHERE idx >= ?1 "
                                "ORDER BY idx LIMIT ?2",
                                -1, &row, NULL);
    sqlite3_bind_int64(row, 1, (sqlite3_int64)part->first);
    sqlite3_bind_int64(row, 2, (sqlite3_int64)part->count);
    while (rc == SQLITE_OK && (rc = sqlite3_step(row)) == SQLITE_ROW) {
        part->damaged = (uint64_t)sqlite3_column_int64(row, 0);
        err = store_verify_entry(row, path, &entry, e);
        if (err != ERR_OK)
            break;
        seen++;
        rc = SQLITE_OK;
    }
    if (err == ERR_OK && rc != SQLITE_DONE)
        err = store_file_error(db, rc, "read", path, e);
    sqlite3_finalize(row);
    part->next = seen < part->count ? 0 : entry.index + 1;
    return err;
}

int store_verify_part(const char *dir, struct store_part *part, struct errbuf *e)
{
    char path[PATH_MAX];
    sqlite3 *db;
    part->damaged = 0;
    int err = open_log(dir, &db, path, e);
    if (err == ERR_OK && part->first == 0)
        err = store_verify_the_snapshot(db, path, &(struct store_state){0}, e);
    if (err == ERR_OK)
        err = verify_entries(db, path, part, e);
    sqlite3_close(db);
    return err;
}

/* ---------------------------------------------------------------- copies */

static int verify_file(const char *path, struct errbuf *e)
{
    struct store_state state;
    sqlite3 *db;
    int err = store_file_read(path, &db, e);
    if (err == ERR_OK)
        err = store_verify_all(db, path, &state, e);
    if (err == ERR_OK && state.lost_index != 0)
        err = err_set(e, ERR_STALE,
                      "%s is being repaired from the other controllers, up to entry %llu; copy "
                      "theirs instead",
                      path, (unsigned long long)state.lost_index);
    sqlite3_close(db);
    return err;
}

int store_backup(const char *dir, const char *path, struct errbuf *e)
{
    char from[PATH_MAX];
    sqlite3 *db;
    sqlite3_stmt *statement = NULL;
    if (access(path, F_OK) == 0)
        return err_set(e, ERR_EXISTS, "%s exists already", path);
    int err = open_log(dir, &db, from, e);
    if (err != ERR_OK)
        return err;
    mode_t mask = umask(0077);
    int rc = sqlite3_prepare_v2(db, "VACUUM INTO ?1", -1, &statement, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_bind_text(statement, 1, path, -1, SQLITE_STATIC);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(statement);
    umask(mask);
    if (rc != SQLITE_DONE)
        err = store_file_error(db, rc, "copy", from, e);
    sqlite3_finalize(statement);
    sqlite3_close(db);
    if (err == ERR_OK)
        err = verify_file(path, e);
    if (err == ERR_OK)
        return store_file_sync(path, e);
    if (rc != SQLITE_ERROR) /* that would be: somebody else has just put a file there */
        unlink(path);
    return err;
}

/* `to` is in dir. */
static int copy_file(const char *from, const char *to, const char *dir, struct errbuf *e)
{
    char *buffer = malloc(COPY_SIZE);
    unlink(to); /* left by a copy that did not end */
    int in = open(from, O_RDONLY | O_CLOEXEC);
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (out >= 0)
        store_file_give(out, dir, to);
    ssize_t n = in < 0 || out < 0 || buffer == NULL ? -1 : 1;
    while (n > 0) {
        n = read(in, buffer, COPY_SIZE);
        if (n > 0 && write(out, buffer, (size_t)n) != n)
            n = -1;
    }
    int err =
        n == 0 ? ERR_OK
               : err_set(e, err_from_errno(errno), "copy %s to %s: %s", from, to, strerror(errno));
    if (in >= 0)
        close(in);
    if (out >= 0)
        close(out);
    free(buffer);
    return err == ERR_OK ? store_file_sync(to, e) : err;
}

/* It is nobody's old self any more: it gets a number of its own, and a term above all that there
 * were since the copy was made. Minutes since 1970 are also above those after an earlier restoring,
 * maybe of the same copy. The next opening completes the checksum. */
static int make_new(const char *path, struct errbuf *e)
{
    sqlite3 *db = NULL;
    char sql[512];
    text_format(sql, sizeof(sql),
                "BEGIN; UPDATE meta SET value = 1 + (random() & 0x7ffffffffffffffe) "
                "WHERE name = 'incarnation'; "
                "UPDATE meta SET value = max(value + %d, strftime('%%s', 'now') / 60) "
                "WHERE name = 'term'; "
                "UPDATE meta SET value = 0 WHERE name IN ('voted_for', 'checksum'); "
                "DROP TABLE IF EXISTS " STORE_BACKUP_TABLE "; COMMIT; VACUUM",
                TERMS_AHEAD);
    int rc = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_exec(db, sql, NULL, NULL, NULL);
    int err = rc == SQLITE_OK ? ERR_OK : store_file_error(db, rc, "write", path, e);
    sqlite3_close(db);
    return err;
}

/* SQLite would replay a write-ahead log that is left of another log.db into the copy. */
static int check_absent(const char *dir, const char *name, struct errbuf *e)
{
    char path[PATH_MAX];
    int err = store_file_path(path, dir, name, e);
    if (err == ERR_OK && access(path, F_OK) == 0)
        err = err_set(e, ERR_EXISTS,
                      "%s exists; move log.db and log.db-wal away first, they are not overwritten",
                      path);
    return err;
}

int store_restore(const char *dir, const char *path, struct errbuf *e)
{
    char to[PATH_MAX], fresh[PATH_MAX];
    int lock = -1;
    int err = verify_file(path, e);
    if (err == ERR_OK)
        err = store_file_path(to, dir, "log.db", e);
    if (err == ERR_OK)
        err = store_file_path(fresh, dir, "log.db.restored", e);
    if (err == ERR_OK)
        err = store_file_lock(dir, &lock, e);
    if (err != ERR_OK)
        return err;
    err = check_absent(dir, "log.db", e);
    if (err == ERR_OK)
        err = check_absent(dir, "log.db-wal", e);
    if (err == ERR_OK)
        err = copy_file(path, fresh, dir, e);
    if (err == ERR_OK)
        err = make_new(fresh, e);
    if (err == ERR_OK && rename(fresh, to) != 0)
        err = err_set(e, err_from_errno(errno), "rename %s: %s", fresh, strerror(errno));
    if (err != ERR_OK)
        unlink(fresh);
    close(lock);
    return err;
}

/* ---------------------------------------------------------------- a majority that is lost */

static void on_entry(void *data, const struct store_entry *entry)
{
    Ephor__Membership **members = data;
    if (entry->kind != RAFT_ENTRY_CONFIG)
        return;
    Ephor__Membership *m = ephor__membership__unpack(NULL, entry->size, entry->bytes);
    if (m == NULL)
        return;
    ephor__membership__free_unpacked(*members, NULL);
    *members = m;
}

/* Those of the newest configuration entry, or else of the snapshot; NULL: it was always alone. */
static int members_of(struct store *store, Ephor__Membership **members, struct errbuf *e)
{
    struct store_snapshot snapshot;
    struct stored_snapshot stored = {0};
    *members = NULL;
    int err = store_snapshot_read(store, &snapshot, e);
    if (err != ERR_OK)
        return err;
    if (snapshot.index > 0)
        err = stored_snapshot_open(&stored, snapshot.bytes, snapshot.size, e);
    if (err == ERR_OK && stored.members != NULL)
        *members = message_copy(stored.members);
    stored_snapshot_close(&stored);
    free((void *)(uintptr_t)snapshot.bytes);
    if (err == ERR_OK)
        err = store_read(store, store_state(store)->first_index, READ_MAX, on_entry, members, e);
    return err;
}

static bool had_partners(const Ephor__Membership *before, uint32_t controller)
{
    for (size_t i = 0; before != NULL && i < before->n_members; i++)
        if (before->members[i]->id != controller &&
            before->members[i]->wanted == EPHOR__MEMBER_KIND__VOTER)
            return true;
    return false;
}

/* The stale generation holds services with data, which the other members may have moved. */
static int write_alone(struct store *store, const Ephor__Membership *before, uint32_t controller,
                       const char *author, int64_t wall_ms, struct errbuf *e)
{
    const struct store_state *state = store_state(store);
    const Ephor__ClusterMember *known = roster_find(before, controller);
    Ephor__Membership m = EPHOR__MEMBERSHIP__INIT;
    Ephor__ClusterMember self = EPHOR__CLUSTER_MEMBER__INIT;
    Ephor__ClusterMember *members[1] = {&self};
    Ephor__Generation stale = EPHOR__GENERATION__INIT, *generations[1] = {&stale};
    uint8_t bytes[1024];
    char text[256];
    bool is_unknown;
    if (known != NULL)
        self = *known;
    self.id = controller;
    self.is_set_aside = false;
    self.kind = self.wanted = EPHOR__MEMBER_KIND__VOTER;
    m.members = members;
    m.n_members = 1;
    m.next_id = before == NULL ? controller + 1 : before->next_id;
    if (before != NULL) {
        m.gateway = before->gateway;
        m.failed_gateway = before->failed_gateway;
        m.fences = before->fences;
        m.uses_beacons = before->uses_beacons;
    }
    if (getrandom(&m.cluster, sizeof(m.cluster), 0) != (ssize_t)sizeof(m.cluster))
        return err_set(e, ERR_IO, "no random numbers are available");
    stale.id = m.cluster;
    stale.origin = EPHOR__ORIGIN__ORIGIN_STALE;
    stale.voters = &controller;
    stale.n_voters = 1;
    m.generations = generations;
    m.n_generations = had_partners(before, controller) ? 1 : 0;
    if (ephor__membership__get_packed_size(&m) > sizeof(bytes))
        return err_set(e, ERR_LIMIT, "the entry of the member is too long");
    struct store_entry entry = {.index = state->last_index + 1,
                                .term = state->term + TERMS_AHEAD,
                                .kind = RAFT_ENTRY_CONFIG,
                                .bytes = bytes,
                                .size = ephor__membership__pack(&m, bytes)};
    text_format(text, sizeof(text),
                "%s made this controller continue alone; %zu other members were removed", author,
                before == NULL ? 0 : before->n_members - (known != NULL));
    struct journal_row row = {.index = entry.index,
                              .term = entry.term,
                              .wall_ms = wall_ms,
                              .severity = 1,
                              .event = "recovered",
                              .object = "cluster",
                              .text = text};
    struct store_write write = {.entries = &entry,
                                .entry_count = 1,
                                .term = entry.term,
                                .voters = 1,
                                .engine = state->log == 0 ? NULL : "raft",
                                .rows = &row,
                                .row_count = 1};
    return store_write(store, &write, &is_unknown, e);
}

int store_recover(const char *dir, const char *author, int64_t wall_ms, Ephor__Membership **before,
                  struct errbuf *e)
{
    struct store *store = NULL;
    uint32_t controller;
    *before = NULL;
    int err = store_owner(dir, &controller, e);
    if (err == ERR_OK)
        err = store_open(dir, controller, false, &store, e);
    if (err == ERR_OK)
        err = members_of(store, before, e);
    if (err == ERR_OK && store_state(store)->joins && *before == NULL)
        err = err_set(e, ERR_INVALID, "%s has no state yet: there is nothing to recover", dir);
    if (err == ERR_OK)
        err = write_alone(store, *before, controller, author, wall_ms, e);
    store_close(store);
    return err;
}
