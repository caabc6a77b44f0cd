/* The state from which failures are analysed: a policy, adopted by the current state of a cluster
 * or by a healthy one, after the moves that it causes. */
#ifndef CTL_FAILURES_START_STATE_H
#define CTL_FAILURES_START_STATE_H

#include "orchestrator/machine/machine.h"

enum { ASSUMED_CONTROLLERS = 3 }; /* the configuration does not list them */

/* `machine` is empty (machine_init), or restored from the cluster. policy NULL: keep the active
 * one. Nodes and checks without a result count as healthy. ERR_REFUSED: the cluster would reject
 * the policy. */
int start_state_make(struct machine *machine, const ProtobufCBinaryData *policy, struct errbuf *e);

/* Is the whole cluster paused, or a controller frozen? And end that; false: out of memory. */
bool start_state_is_held(const struct core *core);
bool start_state_resume(struct core *core);

#endif
