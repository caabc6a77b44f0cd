/* At its start a controller applies old entries, from its own log or from the leader's. Their
 * policies must not reach the checkers and the actor, which would use replaced settings. */
#ifndef QUORUM_CATCH_UP_H
#define QUORUM_CATCH_UP_H

#include <stdbool.h>
#include <stdint.h>

struct quorum;

struct catch_up {
    bool is_running;
    uint64_t index;          /* at which it ends; 0: not known yet */
    int64_t leader_until_ms; /* Readiness waits so long for a leader; 0: no longer. */
};

void catch_up_begin(struct catch_up *catch_up);
void catch_up_work(struct quorum *q); /* after each entry, at each beat, and before it leads */

#endif
