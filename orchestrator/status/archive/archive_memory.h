/* The part of the archive that is in memory. Only the files of this folder use it. */
#ifndef STATUS_ARCHIVE_ARCHIVE_MEMORY_H
#define STATUS_ARCHIVE_ARCHIVE_MEMORY_H

#include "orchestrator/status/archive/archive.h"
#include "orchestrator/status/archive/archive_batch.h"
#include "orchestrator/status/archive/past.h"
#include "orchestrator/status/view/ids.h"

enum {
    GAP_MS = 10000,    /* without a look: nothing is known of this time */
    CUT_MS = 86400000, /* of history that a clock which is set back while ephord runs may drop */
};

struct objects { /* of one kind, by their number in the core */
    struct ids ids;
    struct past *pasts;
};

struct rings { /* the newest results of each check, by its number in the core */
    struct ring *heads;
    uint32_t *packed; /* `capacity` times `count` */
    uint32_t count, capacity;
};

struct keeper;

struct archive {
    uint64_t policy_index; /* for which the numbers hold; 0: for none */
    uint64_t seen_index;   /* of the last fact after which all was looked at */
    struct objects kinds[ARCHIVE_KINDS];
    struct rings rings;
    struct known known;
    struct known service_known; /* `known`, and the gaps that were filled from the timeline */
    uint64_t copied_index;      /* up to this entry, the timeline was copied */
    int64_t resuming_ms;        /* since when a gap waits for the log to catch up; 0: none does */
    int64_t wall_ms;            /* of the last look, whether anything could be seen or not */
    int64_t looked_ms;          /* of the last periodic one that saw something */
    int64_t state_at_ms; /* of the newest fact then: one clock for all, unlike the facts' own */
    int64_t loaded_ms;   /* until when the file knew of this time */
    int64_t behind_ms;   /* since when the clock is behind what is known; 0: it is not */
    int64_t waited_ms;   /* for how long it has been running since, without its jumps */
    int64_t judged_ms;   /* its time when these two were updated */
    struct ids holders;  /* nodes that held something, once and for all */
    char (*holder_names)[NAME_SIZE];
    bool is_loading;       /* what was before is being read: nothing is looked at until then */
    struct batch *batch;   /* for the file; NULL: nothing is written now */
    struct keeper *keeper; /* of the file; NULL: there is none */
};

/* The number of a node that holds something; 0: out of memory. */
uint32_t archive_holder(struct archive *archive, const char *name);

/* The past of an object that is new, or known already; NULL: out of memory. */
struct past *objects_add(struct objects *objects, uint64_t id);
int64_t objects_add_id(struct ids *ids, const char *name, enum archive_kind kind);
void objects_close(struct objects *objects);
void archive_free_memory(struct archive *archive); /* It has no keeper. NULL is allowed. */

/* What an object of the core is called. */
uint32_t archive_count(const struct core *core, enum archive_kind kind);
const char *archive_name(const struct core *core, enum archive_kind kind, int32_t i,
                         char text[ID_SIZE]);

/* Take over what was read from the file (left empty), before anything was looked at. */
void archive_restore(struct archive *archive, struct archive *from);

/* Records a change of an object of the active policy, or its present state as of wall_ms. */
void archive_add_change(struct archive *archive, enum archive_kind kind, int32_t i,
                        const struct change *change);
void archive_see(struct archive *archive, const struct machine *machine, enum archive_kind kind,
                 int32_t i, int64_t wall_ms);

static inline const struct known *archive_known(const struct archive *archive,
                                                enum archive_kind kind)
{
    return kind == ARCHIVE_SERVICE ? &archive->service_known : &archive->known;
}

/* ---- archive_timeline.c */

/* After a gap, recording resumes only when the timeline has caught up, because a gap is filled only
 * once. */
bool archive_may_resume(struct archive *archive, const struct machine *machine, int64_t wall_ms);

/* Copies the new changes of services, and fills the gap that ends at archive->wall_ms. */
void archive_copy_timeline(struct archive *archive, const struct machine *machine);

/* ---- archive_save.c: into archive->batch, if there is one */
void save_change(struct archive *archive, uint64_t object, const struct change *change);
void save_times(struct archive *archive);
void save_service_times(struct archive *archive);

/* ---- archive_results.c */

/* A new policy: numbers[i] is the number that check i had before, or IDS_NONE; NULL: none had one.
 */
void rings_adopt(struct rings *rings, uint32_t count, const int64_t *numbers);
void rings_close(struct rings *rings);

/* Take what ran since the last time. */
void rings_look(struct rings *rings, const struct results *results, uint64_t policy_index);

/* Forget what is later than this moment. */
void rings_cut(struct rings *rings, int64_t wall_ms);

/* Add what was saved of a check. */
void rings_fill(struct rings *rings, uint32_t check, const void *packed, size_t size);

/* What ran since the last time (batch NULL: forget it), and the newest results of all that ran, by
 * the ids of the checks. */
void rings_save_runs(struct rings *rings, const struct ids *ids, struct batch *batch);
void rings_save_newest(struct rings *rings, const struct ids *ids, struct batch *batch);

/* ---- archive_keeper.c: to be called every second; core as in archive_look */
void keeper_look(struct keeper *keeper, const struct core *core);
void keeper_free(struct keeper *keeper);

/* To be called after each fact: the journal in memory has room for the newest lines only. */
void keeper_take_lines(struct keeper *keeper);

#endif
