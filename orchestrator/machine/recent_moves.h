/* The latest moves of services, for receivers that want to be notified of them. They are replicated
 * state, so that a notification survives a change of the leader and a restart of its sender. */
#ifndef MACHINE_RECENT_MOVES_H
#define MACHINE_RECENT_MOVES_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum { MOVES_MAX = 4096 }; /* then the oldest is forgotten */

struct move {
    uint64_t index; /* of the entry with which it ended */
    int64_t wall_ms;
    enum rule cause;
    char service[NAME_SIZE], from[NAME_SIZE], to[NAME_SIZE];
};

struct moves {         /* all zero: none */
    struct move *list; /* oldest first */
    uint32_t count;
};

void moves_close(struct moves *moves);

/* Add the moves that ended in the last step of the core. */
void moves_note(struct moves *moves, const struct core *core, const struct effects *effects,
                uint64_t index, int64_t wall_ms);

/* Returns 0 if there is no move. */
uint64_t moves_newest_index(const struct moves *moves);

/* When the service moved last; 0: it is not known. */
int64_t moves_last_wall_ms(const struct moves *moves, const struct core *core, int32_t service);

/* The messages borrow their texts, and the caller frees snapshot->moves. False: out of memory. */
bool moves_to_snapshot(const struct moves *moves, Ephor__Snapshot *snapshot);

/* Invalid moves are left out. */
void moves_restore(struct moves *moves, const Ephor__Snapshot *snapshot);

#endif
