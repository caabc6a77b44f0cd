/* What a keeper may repair in place; pure. The planner sets the order and the pace of restarts. The
 * evidence is the keeper's own, because the verdicts in its log stand still. */
#ifndef QUORUM_PAIR_REPAIR_RULE_H
#define QUORUM_PAIR_REPAIR_RULE_H

#include "orchestrator/core/core.h"

struct keeper {
    const struct core *newest;    /* at the end of its log */
    const struct core *committed; /* as far as it knows */
    uint32_t seat;
    bool is_current; /* The other controller cannot have taken over. */
    int64_t at_ms;   /* the time of `newest`, had it gone on */
};

/* Would it do no harm if this service also ran on the other machine? */
bool repair_is_stateless(const struct core *core, int32_t service);

bool repair_is_paused(const struct keeper *keeper);
bool repair_may_restore(const struct keeper *keeper, int32_t vip);

struct own_restarts {    /* those of a member that the log lacks */
    struct budget times; /* in the time of at_ms */
    uint32_t tries;      /* since it last worked */
    bool has_failed;     /* the last of those commands */
};

/* The check has failed here `age_ms` ago. */
bool repair_may_restart(const struct keeper *keeper, int32_t check, int64_t age_ms,
                        const struct own_restarts *own);

#endif
