/* "Check again now." The request goes through the log, so that it reaches every controller and
 * observer that runs one of the checks. It changes no state, and is not part of snapshots. */
#ifndef MACHINE_RECHECK_H
#define MACHINE_RECHECK_H

#include "orchestrator/machine/notifications.h"

enum { RECHECKS_MAX = 128 };

struct recheck {
    uint64_t index; /* of the entry that asked for it; 0: there was none */
    struct object object;
    uint32_t count; /* If it is not 0, these checks are meant instead of the object. */
    int32_t checks[RECHECKS_MAX];
};

/* The core has just taken the request. */
void recheck_apply(struct recheck *recheck, const struct core *core, const Ephor__Request *asked,
                   struct effects *effects);

/* The notifier needs no token for its request, so only failing checks are accepted. */
void recheck_for_notifier(struct recheck *recheck, const struct core *core, uint64_t index,
                          const Ephor__Notification *asked);

/* Is the check the object itself, or one of its checks, or of its members or addresses? */
bool recheck_includes(const struct core *core, const struct object *object, int32_t check);

/* Returns the node to which all controllers also log in again, or NONE. */
int32_t recheck_login_node(const struct core *core, const struct object *object);

#endif
