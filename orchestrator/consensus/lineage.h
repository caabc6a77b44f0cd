/* Tells whether two logs have committed different entries, like the generation identifiers of DRBD.
 * From the first sole voter on, each change of the voters begins a generation with a random id. The
 * membership lists the newest ones, and each Raft message repeats them. Raft never sees a message
 * from another history; the lighter history is abandoned instead. These functions are pure. */
#ifndef CONSENSUS_LINEAGE_H
#define CONSENSUS_LINEAGE_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>

enum { GENERATIONS_MAX = 8, RIVAL_SILENCE_MS = 1000 };

/* Adds a generation to `m`, which owns its memory, if its voters are not those of `before`. */
void lineage_continue(Ephor__Membership *m, const Ephor__Membership *before, uint64_t id,
                      Ephor__Origin origin, uint64_t first_index);

const Ephor__Generation *lineage_newest(const Ephor__Membership *m); /* NULL: There is none. */

/* Did this controller go on alone from a log that may have been stale? */
bool lineage_is_stale(const Ephor__Membership *m);

struct rivalry {
    /* This must never fall while the histories differ, or both could lose. With 0 neither does. */
    uint32_t weight;
    uint32_t rival_weight;
    int64_t rival_ms;    /* when the last message of another history came */
    uint64_t rival_term; /* the last one in its log, once it has won; otherwise 0 */
};

struct claim { /* This is what a controller says about its log in each message. */
    uint32_t controller;
    int64_t alone_wall_ms;         /* It is 0 unless the controller is a sole voter. */
    const Ephor__Lineage *lineage; /* NULL: see RaftMessage. */
};

struct own_log {
    uint32_t controller;
    const Ephor__Membership *members;
    uint64_t last_term;
    bool is_incomplete; /* Its members may be those of long ago. */
};

/* The result points to `room` and into the members. */
struct claim lineage_claim(const struct rivalry *rivalry, const struct own_log *log,
                           Ephor__Lineage *room);

bool lineage_has_forked(const struct claim *one, const struct claim *other);

/* Returns true if the message is from another history, and notes whether that one wins.
 * `leader_term` is the term of the message if a leader has sent it, and otherwise 0. */
bool lineage_meet(struct rivalry *rivalry, const struct claim *own, const struct claim *other,
                  uint64_t leader_term, int64_t now_ms);

static inline uint32_t lineage_rival_weight(const struct rivalry *rivalry, int64_t now_ms)
{
    return now_ms - rivalry->rival_ms < RIVAL_SILENCE_MS ? rivalry->rival_weight : 0;
}

#endif
