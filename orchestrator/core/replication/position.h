/* Replication positions, as a position command prints them (doc/databases.md):
 *
 *   [primary|standby] [unit=bytes|transactions] [synchronous=N] [[STREAM/]BRANCH:]NUMBER... | empty
 *   [confirming=N] [unapplied=N] [writable=0] [boots=standby] [continues=BRANCH:NUMBER]
 *
 * A stream is a sequence of writes that is counted on its own: PostgreSQL and Redis have one,
 * MariaDB has one for each domain, MySQL one for each source. A branch is a stretch of a stream
 * that one primary wrote, such as a timeline, and its number is how far this copy has followed it.
 * Two copies agree up to the furthest point that both reached on the same branch. Positions are
 * therefore only partially ordered: each of two may have writes that the other lacks. */
#ifndef CORE_REPLICATION_POSITION_H
#define CORE_REPLICATION_POSITION_H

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
    bool has_confirming;
    uint8_t confirming; /* standbys that are able to confirm a write now */
    bool refuses_writes;
    uint8_t count;
    uint64_t unapplied; /* how much of it a standby has received but not applied */
    struct position_part parts[POSITION_PARTS_MAX];
};

/* Returns NULL, or what is wrong with the first line; the position is then unknown. Words of the
 * second line that are not understood are ignored. */
const char *position_parse(const char *text, struct position *position);

/* The same up to rules 15, which know neither the second line nor more than 16 parts. */
const char *position_parse_rules_15(const char *text, struct position *position);

/* Does the text say that the server would take no writes after a boot? */
bool position_boots_as_standby(const char *text);

/* Does the text say from which position this server has begun a new history? */
bool position_find_origin(const char *text, char word[TEXT_SIZE], struct position *origin);

/* How much of `want` is not in `have`. */
uint64_t position_missing(const struct position *have, const struct position *want);

/* Does each of them lack writes of the other? */
bool position_has_diverged(const struct position *a, const struct position *b);

/* Removes from `p` what is not in `other`. It becomes unknown if they have no common history. */
void position_keep_common(struct position *p, const struct position *other);

/* The branches on which `p` has writes that the primary lacks, each with the point up to which the
 * two agree on its stream. */
void position_find_surplus(const struct position *p, const struct position *primary,
                           struct position *surplus);

/* Removes those writes from `p`, and returns whether it had any. Streams that the primary has
 * continued since are left alone: they are either its own, or `p` has diverged on them. */
bool position_drop_surplus(struct position *p, const struct position *surplus,
                           const struct position *primary);

/* "4096 bytes", "1 transaction", "17". */
enum { POSITION_AMOUNT_SIZE = 40 };
const char *position_amount(enum position_unit unit, uint64_t amount,
                            char text[POSITION_AMOUNT_SIZE]);

#endif
