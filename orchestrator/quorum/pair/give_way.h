/* Two controllers that hear only each other's beacons hold each other back. One of them then *gives
 * way*: its beacons stop counting, so that the other one goes on alone. This rule is pure. */
#ifndef QUORUM_PAIR_GIVE_WAY_H
#define QUORUM_PAIR_GIVE_WAY_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

struct stalemate {
    const struct core *core;
    int32_t own, other;                /* the nodes of the two controllers, or NONE */
    const Ephor__Reach *reach;         /* of the own node; NULL: It was not reported yet. */
    const Ephor__FailedChecks *failed; /* by this controller's own results; NULL: none */
    bool is_offline;                   /* No canary answers it. */
    bool cannot_keep;                  /* Its log does not mark the pair for it. */
    bool is_outranked;                 /* The other controller leads alone. */
    bool is_leading;                   /* The verdicts are current. */
    bool reaches_holders;              /* Behind a filter, all checks of the other node fail. */
    bool goes_last;                    /* Equal controllers must not give way together. */
    bool has_restart_failed;           /* Waiting for a repair in place is pointless. */
};

/* Returns for how long the stalemate has to last before this controller gives way, or NEVER_MS. */
int64_t give_way_after_ms(const struct stalemate *stalemate);

#endif
