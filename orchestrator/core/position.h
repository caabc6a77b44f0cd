/* Replication positions, as a position command prints them (doc/databases.md):
 *
 *   [primary|standby] [unit=bytes|transactions] [synchronous=N] [[STREAM/]BRANCH:]NUMBER... | empty
 *
 * A stream is a sequence of writes that is counted on its own: PostgreSQL and Redis have one,
 * MariaDB has one for each domain, MySQL one for each source. A branch is a stretch of a stream
 * that one primary wrote, such as a timeline, and its number is how far this copy has followed it.
 * Two copies agree up to the furthest point that both reached on the same branch. Positions are
 * therefore only partially ordered: each of two may have writes that the other lacks. */
#ifndef CORE_POSITION_H
#define CORE_POSITION_H

#include "orchestrator/core/limits.h"

#include <stdbool.h>
#include <stdint.h>

enum position_role { POSITION_ANY_ROLE, POSITION_PRIMARY, POSITION_STANDBY };
enum position_unit { POSITION_NO_UNIT, POSITION_BYTES, POSITION_TRANSACTIONS };

/* As an amount: the positions have no common history, or one is not known. */
#define POSITION_UNKNOWN UINT64_MAX

struct position_part {
    uint64_t stream, branch; /* hashes of their names */
    uint64_t end;
};

struct position {
    bool is_known;
    uint8_t role, unit;
    bool has_synchronous;
    uint8_t synchronous; /* standbys that must confirm a write, as the server is configured */
    uint8_t count;
    struct position_part parts[POSITION_PARTS_MAX];
};

/* Reads the first line. Returns NULL, or what is wrong with it; the position is then unknown. */
const char *position_parse(const char *text, struct position *position);

/* How much of `want` is not in `have`. */
uint64_t position_missing(const struct position *have, const struct position *want);

/* Does each of them lack writes of the other? */
bool position_has_diverged(const struct position *a, const struct position *b);

/* "4096 bytes", "1 transaction", "17". */
enum { POSITION_AMOUNT_SIZE = 40 };
const char *position_amount(enum position_unit unit, uint64_t amount,
                            char text[POSITION_AMOUNT_SIZE]);

#endif
