/* What a keeper has done without a leader (quorum/pair/repairs.h) enters the journal and the
 * budget of restarts. What ephor-node has restored (actor/node_repairs.c) only enters the journal.
 */
#ifndef MACHINE_REPAIR_FACTS_H
#define MACHINE_REPAIR_FACTS_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

void repair_facts_apply(struct core *core, const Ephor__Repair *repair, struct effects *effects);

#endif
