/* What would another policy have done? Two histories of what one log tells, side by side: what was
 * made of it, worked out anew, and what the other policy makes of it. The other one begins in the
 * same state, gets every fact of the log but its policies, and then goes its own way: time asks it
 * when it wants to be asked, and orders that only it gives are played (simulation/simulation.h).
 *
 * What is recorded was seen in the world in which the one history was made. Of a service that runs
 * on its active member only and is active elsewhere in the other history, the record says nothing:
 * what was last thought of it stays, and what was started works. */
#ifndef MACHINE_REPLAY_H
#define MACHINE_REPLAY_H

#include "orchestrator/machine/decision_diff.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/simulation/simulation.h"

struct replay {
    struct machine made, other;
    bool has_begun;              /* the other one is there */
    const Ephor__Policy *policy; /* of the other one; NULL: those that were in force */
    int64_t since_wall_ms;
    int64_t at_ms, wall_ms; /* of the last entry */
    struct comparison comparison;
    struct effects *effects;      /* of the last entry on what was made */
    struct simulation simulation; /* of the other one */
    uint32_t *numbers;            /* of the other one's checks, by those that were in force */
    uint32_t number_count;
    bool *are_apart; /* by service of the other one: it is active elsewhere */
};

/* policy (borrowed for life) NULL: the policies that were in force, so that both must agree. The
 * other history begins with the first entry of since_wall_ms or later. ERR_NOMEM. */
int replay_open(struct replay *replay, const Ephor__Policy *policy, int64_t since_wall_ms,
                comparison_fn *on_decision, void *data);
void replay_close(struct replay *replay);

/* The next entry; before the first one `made` may be restored from a snapshot. ERR_REFUSED: the
 * policy could not have come into force then. */
int replay_apply(struct replay *replay, uint64_t index, uint64_t term, const void *bytes,
                 size_t size, struct errbuf *e);

/* It was the last one. The other history goes on for a while, to the end of what it has begun. */
void replay_end(struct replay *replay);

#endif
