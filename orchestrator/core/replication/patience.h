/* Rule 58. Replacing a primary ends all of its sessions and may lose writes, so a needless failover
 * is worse than a slow one. One time therefore covers every fault that may pass: the leases of the
 * service last that long, and its checks have to fail for that long. What the position command says
 * of its server makes that wait shorter or longer. */
#ifndef CORE_REPLICATION_PATIENCE_H
#define CORE_REPLICATION_PATIENCE_H

#include "orchestrator/core/rules/rule_trace.h"

enum { DEFAULT_PATIENCE_MS = 10000 };

/* Returns 0 unless this service, which may be NONE, is replicated or follows one that is. */
uint32_t patience_of(const struct core *core, int32_t service);

/* Settles the decision if the server of this member may still recover by itself. */
bool patience_holds(const struct core *core, int32_t member, struct rule_trace *trace,
                    struct decision *d);

#endif
