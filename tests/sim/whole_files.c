/* What a controller keeps in addition to its log if there may be two histories: the journal, and
 * the reports of what it has dropped. Here it also abandons its log, as store_abandon does. */
#include "orchestrator/consensus/store/store.h"
#include "orchestrator/quorum/pair/dropped_file.h"
#include "tests/sim/whole.h"

#include <string.h>

struct whole_row {
    struct whole_row *next;
    struct journal_row row;
};

static struct whole_controller *find_caller(void)
{
    struct process *process = whole_enter(NULL);
    whole_enter(process);
    return process->controller;
}

/* A process that is killed runs its end, too, to free its memory. */
static bool can_write(const struct whole_controller *c)
{
    return c->is_restarting && !c->server->disk.is_failing;
}

/* ---- the journal */

static const char *keep_text(struct whole *whole, const char *text)
{
    return memcpy(whole_alloc(whole, strlen(text) + 1), text, strlen(text));
}

void whole_files_add_row(struct whole_controller *c, const struct journal_row *row)
{
    struct whole_files *files = &c->files;
    const struct journal_row *last = files->last_row == NULL ? NULL : &files->last_row->row;
    if (!c->whole->world->may_fork ||
        (last != NULL &&
         (row->index != last->index ? row->index < last->index : row->line <= last->line)))
        return;
    struct whole_row *kept = whole_alloc(c->whole, sizeof(*kept));
    kept->row = *row;
    kept->row.object = keep_text(c->whole, row->object);
    kept->row.text = keep_text(c->whole, row->text);
    *(last == NULL ? &files->rows : &files->last_row->next) = kept;
    files->last_row = kept;
}

int engine_journal_read(struct engine *engine, uint32_t count, engine_journal_cb *cb, void *data)
{
    (void)engine, (void)count;
    for (const struct whole_row *r = find_caller()->files.rows; r != NULL; r = r->next)
        cb(data, &r->row);
    return ERR_OK;
}

/* ---- reports */

void dropped_file_name_copy(const char *state_dir, char path[PATH_MAX])
{
    (void)state_dir;
    memcpy(path, "copy", sizeof("copy"));
}

int dropped_file_prepare(const char *state_dir, const Ephor__DroppedHistories *list,
                         struct errbuf *e)
{
    struct whole_controller *c = find_caller();
    struct whole_blob *file = &c->files.prepared;
    if (!can_write(c))
        return err_set(e, ERR_IO, "%s cannot be written", state_dir);
    file->bytes = whole_alloc(c->whole, ephor__dropped_histories__get_packed_size(list));
    file->size = ephor__dropped_histories__pack(list, file->bytes);
    return ERR_OK;
}

int dropped_file_load(const char *state_dir, bool is_log_empty, Ephor__DroppedHistories **list,
                      struct errbuf *e)
{
    struct whole_files *files = &find_caller()->files;
    (void)state_dir, (void)e;
    if (is_log_empty && files->prepared.size > 0)
        files->dropped = files->prepared;
    files->prepared.size = 0;
    *list = files->dropped.size == 0
                ? NULL
                : ephor__dropped_histories__unpack(NULL, files->dropped.size, files->dropped.bytes);
    return ERR_OK;
}

void dropped_file_remove(const char *state_dir)
{
    (void)state_dir;
    find_caller()->files.dropped.size = 0;
}

/* ---- the log */

int store_abandon(const char *dir, uint32_t controller, uint64_t fork_index, uint64_t rival_term,
                  const char *copy, struct errbuf *e)
{
    struct whole_controller *c = find_caller();
    struct sim_disk *disk = &c->server->disk;
    uint64_t term = RAFT_ALONE_TERMS + (disk->term > rival_term ? disk->term : rival_term);
    (void)copy;
    if (!can_write(c) || sim_percent(&c->whole->world->random, 5))
        return err_set(e, ERR_IO, "%s cannot be written", dir);
    whole_trace(c->whole, "%u abandons its log", controller);
    c->whole->totals->abandoned++;
    sim_disk_reset(disk);
    disk->term = term;
    disk->lost_index = 1;
    disk->lost_term = rival_term;
    for (struct whole_row *r = c->files.rows; r != NULL; r = r->next)
        if (r->row.index >= fork_index)
            r->row.index = c->row_index = fork_index - 1;
    return ERR_OK;
}

int store_keep_undo(const char *dir, struct errbuf *e)
{
    struct whole_controller *c = find_caller();
    const struct sim_disk *disk = &c->server->disk;
    size_t size = disk->log.count * sizeof(disk->log.entries[0]);
    if (!can_write(c))
        return err_set(e, ERR_IO, "%s cannot be written", dir);
    c->files.undo = whole_alloc(c->whole, sizeof(*disk));
    *c->files.undo = (struct sim_disk){.log = disk->log, .snapshot = disk->snapshot};
    if (size > 0)
        c->files.undo->log.entries = memcpy(whole_alloc(c->whole, size), disk->log.entries, size);
    return ERR_OK;
}

int store_undo(const char *dir, uint32_t controller, struct errbuf *e)
{
    struct whole_controller *c = find_caller();
    struct sim_disk *disk = &c->server->disk, before = *disk;
    if (!can_write(c) || disk->lost_index != 1)
        return err_set(e, ERR_IO, "%s cannot be written", dir);
    whole_trace(c->whole, "%u returns to its abandoned log", controller);
    sim_disk_reset(disk);
    sim_log_copy(&disk->log, &c->files.undo->log);
    disk->snapshot = c->files.undo->snapshot;
    disk->term = before.term;
    disk->voted_for = before.voted_for;
    return ERR_OK;
}

bool store_has_undo(const char *dir)
{
    (void)dir;
    return find_caller()->files.undo != NULL;
}

void store_drop_undo(const char *dir)
{
    (void)dir;
    find_caller()->files.undo = NULL;
}
