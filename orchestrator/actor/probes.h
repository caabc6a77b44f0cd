/* Probes ask the agent of a member whether it is active: see core/recovery/probe.h. */
#ifndef ACTOR_PROBES_H
#define ACTOR_PROBES_H

#include "orchestrator/actor/pending_order.h"

void probes_run(struct actor *actor);
void probe_cancel(struct pending_order *pending);

#endif
