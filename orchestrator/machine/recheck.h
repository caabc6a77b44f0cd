/* "Check again now." The request goes through the log, so that it reaches every controller and
 * observer that runs one of the checks. It changes no state, and is not part of snapshots. */
#ifndef MACHINE_RECHECK_H
#define MACHINE_RECHECK_H

#include "orchestrator/machine/notifications.h"

struct recheck {
    uint64_t index; /* of the entry that asked for it; 0: there was none */
    struct object object;
};

/* The core has just taken the request. */
void recheck_apply(struct recheck *recheck, const struct core *core, const Ephor__Request *asked,
                   struct effects *effects);

/* Is the check the object itself, or one of its checks, or of its members or addresses? */
bool recheck_includes(const struct core *core, const struct object *object, int32_t check);

#endif
