/* All that a log tells, one after the other: the snapshot with which it begins, then the entries
 * behind it. The file is log.db of a state directory, also beside a running controller, or a copy
 * of one. Between two calls nothing in it is locked, however long that takes. */
#ifndef CONSENSUS_STORE_STORE_READER_H
#define CONSENSUS_STORE_STORE_READER_H

#include "orchestrator/consensus/store/store.h"

struct store_reader;

/* ERR_NOT_FOUND; ERR_DENIED; ERR_INVALID: it is no log of ours; ERR_UNSUPPORTED: written by a newer
 * version; ERR_CORRUPT; ERR_NOMEM. */
int store_reader_open(const char *path, struct store_reader **reader, struct errbuf *e);
void store_reader_close(struct store_reader *reader); /* NULL is fine */

/* Borrowed for as long as the reader is open; index 0: the log has its beginning still. */
const struct store_snapshot *store_reader_snapshot(const struct store_reader *reader);

/* *entry: borrowed until the next call; NULL: it was the last one. ERR_CORRUPT; ERR_STALE: the
 * controller has dropped what comes next meanwhile. */
int store_reader_next(struct store_reader *reader, const struct store_entry **entry,
                      struct errbuf *e);

/* What the journal tells of an entry, line by line; nothing where that was not kept. */
int store_reader_journal(struct store_reader *reader, uint64_t index, engine_journal_cb *cb,
                         void *data, struct errbuf *e);

#endif
