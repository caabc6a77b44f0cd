/* What is to be written next to the archive's file: made on the loop, handed to the worker. Objects
 * are known by their ids (ids.h); each is introduced once, with its name. */
#ifndef STATUS_ARCHIVE_BATCH_H
#define STATUS_ARCHIVE_BATCH_H

#include "orchestrator/base/buf.h"
#include "orchestrator/status/archive/past.h"
#include "orchestrator/status/view/lines.h"

enum { BATCH_MAX = 64 << 20 }; /* bytes of each part */

struct batch_object {
    uint64_t id;
    uint32_t kind;    /* enum archive_kind */
    uint32_t name_at; /* in `names` */
};

struct batch_change {
    uint64_t object;
    int64_t wall_ms;
    uint64_t holder; /* the id of a node; 0: none */
    uint8_t state;   /* of struct change */
    bool is_planned;
    uint8_t failing_percent;
};

/* The column "planned" of a change has that flag in its lowest bit, and the failing percentage
 * above it. With another column, the releases could not use the file after a downgrade. */
static inline int batch_write_planned(const struct batch_change *change)
{
    return change->failing_percent * 2 + change->is_planned;
}

static inline void batch_read_planned(struct change *change, int column)
{
    bool is_partly = change->state == STATE_WARNING && column > 0 && column / 2 < 100;
    change->is_planned = column % 2 != 0;
    change->failing_percent = (uint8_t)(is_partly ? column / 2 : 0);
}

struct batch_runs { /* of one check in a time of RUNS_S */
    uint64_t object;
    uint32_t runs[4]; /* by state */
    uint32_t min_ms, mean_ms, max_ms;
};
enum { RUNS_S = 300 };

struct batch_ring { /* the newest results of one check, packed; `count` of them follow it */
    uint64_t object;
    uint64_t count;
};

struct batch {
    struct buf objects, names, changes, runs, rings;
    struct buf lines;         /* of the journal: struct line_record; their texts are in `names` */
    struct buf times;         /* in which somebody looked: struct known_time */
    struct buf service_times; /* likewise, in which the states of services are known */
    int64_t runs_from_s;      /* the beginning of the time of `runs` */
    int64_t cut_ms; /* before all this, what is later goes from the file; 0: nothing does */
};

struct batch *batch_new(void);                  /* NULL: out of memory */
void batch_free(struct batch *batch);           /* NULL is fine */
bool batch_failed(const struct batch *batch);   /* something did not fit */
bool batch_is_empty(const struct batch *batch); /* but for times */

/* The clock was ahead until this moment. */
void batch_cut(struct batch *batch, int64_t wall_ms);

void batch_add_object(struct batch *batch, uint64_t id, int kind, const char *name);

#endif
