/* The latest moves of services, for receivers that want to be notified of them. Every controller
 * collects them from the log, so that a new leader can send what the last one did not. */
#ifndef STATUS_VIEW_MOVES_H
#define STATUS_VIEW_MOVES_H

#include "orchestrator/core/core.h"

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

#endif
