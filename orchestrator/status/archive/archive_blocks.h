/* Lets a search for one object skip most of the journal. Each block of about a thousand lines has a
 * Bloom filter of their words, which costs three bytes a line. Lines outside of blocks are read.
 *
 * The table is no part of the file's format: earlier versions ignore it, and a trigger removes a
 * block to which any version adds a line. */
#ifndef STATUS_ARCHIVE_BLOCKS_H
#define STATUS_ARCHIVE_BLOCKS_H

#include "orchestrator/status/archive/archive_file.h"
#include "orchestrator/status/view/lines.h"

#define ARCHIVE_BLOCKS_TABLE                                                  \
    "CREATE TABLE IF NOT EXISTS journal_blocks (last_ms INTEGER PRIMARY KEY," \
    " first_ms INTEGER NOT NULL, words BLOB NOT NULL);"                       \
    "CREATE TRIGGER IF NOT EXISTS reopen_block AFTER INSERT ON journal BEGIN" \
    " DELETE FROM journal_blocks WHERE last_ms >= new.wall_ms AND first_ms <= new.wall_ms; END"

/* Forms blocks of the lines before that time, a limited number in one call. */
int archive_blocks_add(struct archive_file *file, int64_t before_ms, struct errbuf *e);

/* Returns false if no line of the block with this filter has one of the wish's clues. */
bool archive_block_may_fit(const uint8_t *words, size_t size, const struct line_wish *wish);

#endif
