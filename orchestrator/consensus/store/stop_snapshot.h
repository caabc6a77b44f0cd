/* The state at an orderly stop, in STATE_DIR/stop.snapshot. It only saves the next start from
 * applying the log again. It replaces neither entries nor the snapshot in log.db, so replays and
 * other controllers find there what they would without it, and earlier versions ignore it.
 *
 * Its checksum includes that of the entry after which it was taken, so it fits no other history.
 * Losing it is harmless, which is why it is not synced. All calls block. */
#ifndef CONSENSUS_STORE_STOP_SNAPSHOT_H
#define CONSENSUS_STORE_STOP_SNAPSHOT_H

#include "orchestrator/consensus/engine.h"
#include "orchestrator/consensus/store/pending.h"

/* After an error there is no file. ERR_NO_SPACE also if it would leave too little for the log. */
int stop_snapshot_write(const char *dir, const struct engine_mark *mark, const void *state,
                        size_t size, struct errbuf *e);

/* Reads the file and removes it, so that a state which cannot be used spoils one start at most.
 * The caller frees the result. NULL: There is none, or it is damaged. */
struct kept_snapshot *stop_snapshot_take(const char *dir, struct engine_mark *mark);

/* Was it taken after this entry, which the log has at its index? NULL is fine. */
bool stop_snapshot_follows(const struct engine_mark *mark, const struct log_entry *entry);

/* Describes an entry of the state machine. */
struct engine_mark stop_snapshot_mark(uint64_t index, uint64_t term, const void *bytes,
                                      size_t size);

#endif
