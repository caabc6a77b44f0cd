/* ephorctl setup for replicating PostgreSQL servers; actions/scripts/postgres.sh runs on the nodes.
 * These functions return false if no service may be written; the reason was printed. */
#ifndef CTL_SETUP_POSTGRES_H
#define CTL_SETUP_POSTGRES_H

#include "orchestrator/ctl/setup/plan.h"

#define POSTGRES_SCRIPT "/usr/local/sbin/ephor-postgres"

/* Completes plan->postgres if the operator has asked for PostgreSQL, or if the nodes run it and the
 * plan describes nothing else that they run. It changes nothing on the nodes. */
bool postgres_recognize(const struct ctl *ctl, struct plan *plan);

/* Gives the nodes what the service needs, and prints what `verify` finds. */
bool postgres_prepare(const struct ctl *ctl, struct plan *plan);

#endif
