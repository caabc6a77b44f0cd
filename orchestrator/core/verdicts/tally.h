/* How bad a node, a member or an address is, by all of its checks. */
#ifndef CORE_VERDICTS_TALLY_H
#define CORE_VERDICTS_TALLY_H

#include "orchestrator/core/core.h"

struct tally {
    enum state state;
    bool is_known; /* all that may cause a failover have been answered */
    int32_t worst; /* check; NONE: all are OK */
};

/* first: of the checks of one target. */
struct tally tally_checks(const struct core *core, int32_t first);
int32_t tally_worst(const struct core *core, int32_t first);

#endif
