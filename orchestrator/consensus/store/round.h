/* One round of writing: what is written together, in one transaction, on a worker thread. A round
 * is filled on the loop, belongs to the worker while it is under way, and is read on the loop
 * again when its done callback runs. There is one round an engine and at most one under way. */
#ifndef CONSENSUS_STORE_ROUND_H
#define CONSENSUS_STORE_ROUND_H

#include "orchestrator/consensus/store/pending.h"
#include "orchestrator/consensus/store/store.h"
#include "orchestrator/sys/loop/loop.h"

#include <stdbool.h>
#include <stdint.h>

struct round;

/* What a round did. */
struct round_result {
    int err;
    bool is_unknown; /* see store_write */
    struct errbuf text;
};

/* store is borrowed; done(data) runs on the loop after each round_start. NULL: out of memory. */
struct round *round_new(struct loop *loop, struct store *store, work_fn *done, void *data);
void round_free(struct round *round); /* NULL is fine; not while one is under way */

/* Empty it, and fill in: term, voted_for, truncate_from, compact_to as in store.h; the rest below.
 * needs_room: the file system was full; fail unless it has room again. */
struct store_write *round_begin(struct round *round, bool needs_room);

/* The entry is held until the round is cleared. False: it is full, keep it for the next. */
bool round_add_entry(struct round *round, uint64_t index, struct log_entry *entry);

/* The same for one that is in the file already, and damaged there. At most one a round. */
void round_mend_entry(struct round *round, uint64_t index, struct log_entry *entry);
void round_add_rows(struct round *round, struct row_queue *rows);         /* as many as it takes */
void round_add_snapshot(struct round *round, struct kept_snapshot *kept); /* taken */

/* Write. If the worker cannot be had, the error is returned and the round is over: take things back
 * from it. */
int round_start(struct round *round);

/* Write here and now; done callbacks do not run. */
void round_run(struct round *round);

/* Block until the round under way is written. Its done callback will not run. */
void round_wait(struct round *round);

const struct round_result *round_result(const struct round *round);
struct row_queue *round_rows(struct round *round);
struct kept_snapshot *round_take_snapshot(struct round *round); /* NULL if there is none */

/* Let go of what it held (but not of its rows). */
void round_clear(struct round *round);

#endif
