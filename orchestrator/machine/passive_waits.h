/* Since when has a passive check been waiting for its next result? A checker knows that only until
 * it restarts, and a job that reports once a day must be missed even if controllers restart every
 * night. Frequent results have to cost the log nothing, so the leader records a wait only when it
 * has become long (status/passive/waits.h), and the next result ends it. */
#ifndef MACHINE_PASSIVE_WAITS_H
#define MACHINE_PASSIVE_WAITS_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum { PASSIVE_WAITS_OF_ENTRY = 512 };

struct passive_waits {         /* all zero: empty */
    Ephor__PassiveWait **list; /* by check */
    size_t count;
};

void passive_waits_close(struct passive_waits *waits);

/* Returns the date, or 0 if none is recorded. */
int64_t passive_waits_find(const struct passive_waits *waits, const char *check);

/* Waits of checks that the policy does not have are dropped, so their number is limited. */
void passive_waits_store(struct passive_waits *waits, const struct core *core,
                         Ephor__PassiveWait *const *changes, size_t count);

#endif
