/* What an actor does for a replicated service without an order. */
#ifndef CORE_REPLICATION_DUTIES_H
#define CORE_REPLICATION_DUTIES_H

#include "orchestrator/core/replication/replication.h"

/* Each member has a bit, in their order. */
struct replication_duties {
    uint32_t active;     /* Every controller has to have read this one. */
    uint32_t maintained; /* On these, replication.maintain may run now. */
    bool hurries;        /* A decision could follow from the next positions. */
};

struct replication_duties replication_duties(const struct core *core, const struct replication *r,
                                             bool is_leader);

#endif
